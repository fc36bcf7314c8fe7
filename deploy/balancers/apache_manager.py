"""Reads and changes a balancer through Apache's balancer-manager on loopback.

It reads the HTML page, because the XML has neither the nonce nor the health checks.
"""
from __future__ import annotations

import re
import socket
import time

import driver_files
from apache_members import endpoint
from driver_command import DriverError
from driver_sockets import split_address

PAGE = "/jettyfleet-manager"
REQUEST_SECONDS = 5


class Member:
    def __init__(self, cells: dict[str, str]) -> None:
        self.url = cells["Worker URL"]
        self.busy = int(cells["Busy"])
        self.requests = int(cells["Elected"])
        flags = set(cells["Status"].split())
        self.state = "maint" if flags & {"Dis", "Stop"} else "drain" if "Drn" in flags else "ready"
        self.backup = bool(flags & {"Stby", "Spar"})
        self.set = int(cells["Set"])
        # Without checks only a client's request clears "Err", so the flag says nothing about the present.
        self.health: str | None = None
        if cells.get("HC Method", "NONE") != "NONE" and "Stop" not in flags:
            self.health = "down" if flags & {"HcFl", "Err"} else "up"


class Balancer:
    def __init__(self, page: str, backend: str) -> None:
        self.name = backend.lower()
        section = re.search(rf"""nonce=([^"'<>]*)["']>balancer://{re.escape(self.name)}</a>(.*?)<hr""", page, re.DOTALL)
        if not section:
            raise DriverError(f"Apache has not loaded balancer://{backend}; define it outside every <VirtualHost> "
                              "and reload Apache")
        self.nonce = section[1]
        # The cells after the number of members are StickySession and DisableFailover.
        sticky = re.search(r"Used\]</td>\s*<td>([^<]*)</td><td>On</td>", section[2])
        self.fails_over = sticky is None or sticky[1].strip() == "(None)"
        head, *rows = section[2].rpartition("<table")[2].split("</tr>")
        columns = re.findall(r"<th>(.*?)</th>", head)
        try:
            members = [Member(dict(zip(columns, re.findall(r"<td>(?:<a [^>]*>)?([^<]*)", row))))
                       for row in rows if "<td>" in row]
        except (KeyError, ValueError) as error:
            raise DriverError(f"the page of Apache's balancer-manager has an unknown format ({error})") from error
        self.members = {endpoint(member.url): member for member in members}
        if len(self.members) != len(members):
            raise DriverError(f"two members of balancer://{backend} have the same host and port; keep one of them")


class Manager:
    def __init__(self, folder: str) -> None:
        self._path = f"{folder}/manager.conf"
        listen = re.search(r"^\s*Listen\s+((?:127(?:\.[0-9]{1,3}){3}|\[::1\]):[0-9]{1,5})\s",
                           driver_files.read_protected(self._path), re.MULTILINE)
        if not listen:
            raise DriverError(f"{self._path} needs a line such as 'Listen 127.0.0.1:488', with a loopback address")
        key = re.search(r"^Define JETTYFLEET_KEY ([A-Za-z0-9-]{16,128})\s*$",
                        driver_files.read_protected(f"{folder}/manager.key"), re.MULTILINE)
        if not key:
            raise DriverError(f"{folder}/manager.key needs the line 'Define JETTYFLEET_KEY KEY', with 16 to 128 "
                              "random letters and digits")
        self._address, self._key = listen[1], key[1]

    def _exchange(self, request: str) -> str:
        deadline = time.monotonic() + REQUEST_SECONDS
        answer = bytearray()
        with socket.create_connection(split_address(self._address, 0), REQUEST_SECONDS) as connection:
            connection.sendall(request.encode())
            while part := connection.recv(1 << 16):
                answer += part
                if len(answer) > driver_files.MAX_BYTES or time.monotonic() > deadline:
                    raise OSError("the response does not end")
        return answer.decode("latin-1")

    def _request(self, form: str) -> str:
        # Apache ignores a form that does not come from the manager's own page.
        request = (f"{'POST' if form else 'GET'} {PAGE} HTTP/1.0\r\nHost: {self._address}\r\n"
                   f"Referer: http://{self._address}{PAGE}\r\nX-Jettyfleet-Key: {self._key}\r\n"
                   f"Content-Type: application/x-www-form-urlencoded\r\nContent-Length: {len(form)}\r\n\r\n{form}")
        try:
            answer = self._exchange(request)
        except OSError as error:
            raise DriverError(f"Apache does not answer at {self._address} ({error.strerror or error}); check that it "
                              f"is running and that its configuration includes {self._path}") from error
        status = answer.partition("\r")[0]
        if status.split()[1:2] != ["200"] or "Balancer Manager" not in answer:
            raise DriverError(f"http://{self._address}{PAGE} answers '{status[:80]}' without the balancer-manager's "
                              f"page; reload Apache if {self._path} or manager.key has changed")
        return answer

    def read(self, backend: str) -> Balancer:
        return Balancer(self._request(""), backend)

    def change(self, balancer: Balancer, member: Member, state: str) -> Balancer:
        """Returns the balancer as it is afterwards."""
        from urllib.parse import urlencode
        form = {"b": balancer.name, "w": member.url, "nonce": balancer.nonce, "w_status_D": int(state == "maint"),
                "w_status_N": int(state == "drain"), "w_status_S": 0}
        if member.health == "down":
            # In older versions a passed check clears "Err" only together with the flag of a failed check.
            form["w_status_C"] = 1
        return Balancer(self._request(urlencode(form)), balancer.name)
