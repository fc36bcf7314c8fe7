"""Describes a backend that was found in a web server's configuration."""
from __future__ import annotations

import dataclasses
import re

from driver_sockets import resolve

HOST_NAME = re.compile(r"[A-Za-z0-9][A-Za-z0-9.-]{0,252}")
MAX_LISTENERS = 16


@dataclasses.dataclass(frozen=True)
class Listener:
    """Says how clients reach a backend. The fields are those of BackendFact.Listener."""

    address: str
    port: int
    tls: bool
    name: str = ""
    path: str = ""
    backend_path: str = ""


@dataclasses.dataclass
class Backend:
    driver: str
    name: str
    # This maps each server's name to its host and port.
    servers: dict[str, tuple[str, int]] = dataclasses.field(default_factory=dict)
    listeners: list[Listener] = dataclasses.field(default_factory=list)
    has_affinity: bool = False
    needed_change: str = ""

    def add_site(self, site: Listener, names: list[str], is_default: bool) -> None:
        """Adds the ways to reach a virtual host. Its address alone leads to it only if it is the port's default."""
        address = "" if site.address in ("*", "0.0.0.0", "::", "_default_") else site.address
        usable = [name for name in names if HOST_NAME.fullmatch(name) and name != "localhost"]
        for name in [""] * is_default + usable[:1]:
            listener = dataclasses.replace(site, address=address, name=name)
            if listener not in self.listeners and len(self.listeners) < MAX_LISTENERS and 0 < site.port < 65536:
                self.listeners.append(listener)

    def as_json(self) -> dict[str, object]:
        """Returns the JSON form of a BackendFact."""
        addresses = resolve([host for host, _ in self.servers.values()])
        servers = [{"name": name, "address": address, "port": port}
                   for name, (host, port) in self.servers.items() for address in sorted(addresses.get(host, ()))]
        return {"driver": self.driver, "name": self.name, "servers": servers, "has_affinity": self.has_affinity,
                "listeners": [dataclasses.asdict(listener) for listener in self.listeners],
                "needed_change": self.needed_change}
