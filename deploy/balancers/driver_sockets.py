"""Finds a balancer's connections to its servers in the kernel's table of TCP sockets."""
from __future__ import annotations

import os
import re
import socket
import sys
import time

TABLES = ("/proc/net/tcp", "/proc/net/tcp6")
LOOKUP_SECONDS = 2
# The states are established, connecting and listening.
ROW = re.compile(r" *\d+: \S+ (\S+) (01|02|0A) \S+ \S+ \S+ +(\d+) +\S+ (\d+)")


def split_address(text: str, default_port: int) -> tuple[str, int]:
    match = re.fullmatch(r"(.+):([0-9]{1,5})", text)
    return (match[1].strip("[]"), int(match[2])) if match else (text.strip("[]"), default_port)


def _packed(host: str) -> bytes:
    try:
        return socket.inet_pton(socket.AF_INET6 if ":" in host else socket.AF_INET, host)
    except (OSError, ValueError):
        return b""


def ip_address(host: str) -> str | None:
    """Returns None for a name, since the balancer may have resolved it differently."""
    return host if _packed(host) else None


def resolve(hosts: list[str]) -> dict[str, set[str]]:
    """Leaves out the names that cannot be resolved in time."""
    found = {host: {host} for host in hosts if _packed(host)}
    names = set(hosts) - set(found)
    if not names:
        return found
    import threading

    def look_up(name: str) -> None:
        try:
            found[name] = {str(entry[4][0]) for entry in socket.getaddrinfo(os.fsencode(name), None)}
        except OSError:
            return

    threads = [threading.Thread(target=look_up, args=(name,), daemon=True) for name in names]
    deadline = time.monotonic() + LOOKUP_SECONDS
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join(max(0, deadline - time.monotonic()))
    return dict(found)


class Sockets:
    """Holds the inodes of all listening sockets, and of the connections that the given users have opened."""

    def __init__(self, hosts: list[str], uids: set[int]) -> None:
        self._addresses = resolve(hosts)
        self._by_peer: dict[str, set[str]] = {}
        self.listeners: set[str] = set()
        for table in filter(os.path.exists, TABLES):
            with open(table, encoding="utf-8") as rows:
                for row in filter(None, map(ROW.match, rows)):
                    peer, state, uid, inode = row.groups()
                    if state == "0A":
                        self.listeners.add(inode)
                    elif int(uid) in uids:
                        self._by_peer.setdefault(peer, set()).add(inode)

    def connected_to(self, host: str, port: int) -> set[str] | None:
        """Returns None if the host's address is unknown."""
        if host not in self._addresses:
            return None
        inodes: set[str] = set()
        for packed in map(_packed, self._addresses[host]):
            words = "".join(f"{int.from_bytes(packed[at:at + 4], sys.byteorder):08X}"
                            for at in range(0, len(packed), 4))
            inodes |= self._by_peer.get(f"{words}:{port:04X}", set())
        return inodes
