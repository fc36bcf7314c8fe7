"""Finds the balancers in Apache's configuration, and the virtual hosts that pass requests to them."""
from __future__ import annotations

import dataclasses
import glob
import os
import re
from collections.abc import Iterator

import apache_members
import driver_files
from driver_sockets import split_address
from found_backend import Backend, Listener

MAIN_FILES = ("apache2.conf", "conf/httpd.conf")
MAX_FILES = 20000
MAX_DEPTH = 16
WORD = re.compile(r""""([^"]*)"|'([^']*)'|(\S+)""")
BALANCER = re.compile(r"balancer://([^/\s]+)(/.*)?", re.IGNORECASE)


@dataclasses.dataclass
class Site:
    """Holds a <VirtualHost>, or what stands outside all of them."""

    addresses: list[tuple[str, int]]
    names: list[str] = dataclasses.field(default_factory=list)
    tls: bool = False
    # Each entry has the balancer, the clients' path and the balancer's path.
    proxied: list[tuple[str, str, str]] = dataclasses.field(default_factory=list)


def _lines(root: str, path: str, seen: set[str], depth: int = 0) -> Iterator[list[str]]:
    """Yields the words of each directive, with its name in lower case. Conditions such as <IfModule> count as true."""
    if depth > MAX_DEPTH or len(seen) >= MAX_FILES:
        return
    seen.add(path)
    for line in re.sub(r"\\\r?\n", " ", driver_files.read(path)).splitlines():
        words = ["".join(groups) for groups in WORD.findall(re.sub(r"^(\s*<.*)>\s*$", r"\1", line))]
        if not words or words[0].startswith("#"):
            continue
        words[0] = words[0].lower()
        if words[0] in ("include", "includeoptional") and len(words) > 1:
            pattern = os.path.join(glob.escape(root), words[1])
            for included in sorted(glob.glob(f"{pattern}/*" if os.path.isdir(pattern) else pattern)):
                if os.path.isfile(included):
                    yield from _lines(root, included, seen, depth + 1)
        else:
            yield words


class Reader:
    def __init__(self) -> None:
        self.backends: dict[str, Backend] = {}
        self.main = Site([])
        self.hosts: list[Site] = []
        self._site = self.main
        self._proxy = self._location = ""

    def _backend(self, name: str) -> Backend:
        return self.backends.setdefault(name, Backend("apache", name))

    def _read_section(self, name: str, arguments: list[str]) -> None:
        if name == "<virtualhost":
            self._site = Site([split_address(address, 80) for address in arguments])
            self.hosts.append(self._site)
        elif name == "</virtualhost":
            self._site = self.main
        elif name in ("<proxy", "</proxy"):
            balancer = BALANCER.fullmatch("".join(arguments[:1]))
            self._proxy = balancer[1] if balancer else ""
        elif name in ("<location", "</location"):
            self._location = "".join(arguments[:1])

    def read(self, name: str, arguments: list[str]) -> None:
        self._read_section(name, arguments)
        balancer = next(filter(None, map(BALANCER.fullmatch, arguments[:2])), None)
        target = balancer[1] if balancer else self._proxy
        if target and any(argument.lower().startswith("stickysession=") for argument in arguments):
            self._backend(target).has_affinity = True
        if name == "balancermember" and target:
            for url in arguments[bool(balancer):][:1]:
                host, port = apache_members.endpoint(url)
                routes = [argument[6:] for argument in arguments if argument.lower().startswith("route=")]
                self._backend(target).servers[routes[0] if routes else host] = host, port
        elif name == "proxypass" and balancer:
            path = self._location or arguments[0]
            self._site.proxied.append((target, path, balancer[2] or ("/" if path.endswith("/") else "")))
        elif name == "servername" and arguments:
            self._site.names.append(split_address(arguments[0].rpartition("//")[2], 0)[0])
        elif name == "sslengine" and arguments:
            self._site.tls = arguments[0].lower() == "on"
        elif name == "listen" and arguments:
            where = f"*:{arguments[0]}" if arguments[0].isdigit() else arguments[0]
            self.main.addresses.append(split_address(where, 80))


def find(root: str) -> list[Backend]:
    """`root` is Apache's ServerRoot."""
    reader = Reader()
    files: set[str] = set()
    for main_file in [path for name in MAIN_FILES if os.path.isfile(path := f"{root}/{name}")][:1]:
        for name, *arguments in _lines(root, main_file, files):
            reader.read(name, arguments)
    taken_ports: set[int] = set()
    for site in [*reader.hosts, reader.main]:
        for address, port in site.addresses:
            # A virtual host inherits the ProxyPass lines that stand outside.
            for name, path, backend_path in site.proxied + reader.main.proxied:
                if name in reader.backends and (site is not reader.main or port not in taken_ports):
                    listener = Listener(address, port, site.tls, path=path, backend_path=backend_path)
                    reader.backends[name].add_site(listener, site.names, port not in taken_ports)
            taken_ports.add(port)
    for backend in reader.backends.values():
        members = f"{root}/jettyfleet/{backend.name}.members"
        if members in files:
            backend.servers = apache_members.endpoints(driver_files.read(members), members)
        else:
            backend.needed_change = (f"move its BalancerMember lines to {members}, include that file, and install the "
                                     "balancer-manager (reference/balancers.md, Apache)")
    return list(reader.backends.values())
