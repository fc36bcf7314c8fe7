"""Parses and edits the file of `server` lines that an upstream includes."""
from __future__ import annotations

import re

from driver_command import DriverError, check_names
from driver_sockets import split_address

MARK = " # jettyfleet-maint"
LINE = re.compile(r"(\s*server\s+([\w.:\[\]-]+))((?:\s[^;#]*)?);([ \t]*(?:#[^\r]*)?)(\r?)")


class Server:
    def __init__(self, index: int, line: re.Match[str]) -> None:
        self.index = index
        self._start, address, self._parameters, self._comment, self._end = line.groups()
        self.host, self.port = split_address(address, 80)
        name = re.search(r"#\s*name=(\S+)", self._comment)
        self.name = name[1] if name else self.host
        self.down = "down" in self._parameters.split()
        self.backup = "backup" in self._parameters.split()
        max_fails = re.search(r"\smax_fails=(\d+)", self._parameters)
        self.max_fails = int(max_fails[1]) if max_fails else 1

    def toggled(self) -> str:
        comment = self._comment.replace(MARK, "")
        if self.down:
            parameters = re.sub(r"\sdown(?!\S)", "", self._parameters)
            return f"{self._start}{parameters};{comment}{self._end}"
        return f"{self._start}{self._parameters} down;{comment}{MARK}{self._end}"


def parse(text: str, path: str) -> list[Server]:
    servers = []
    for index, line in enumerate(text.split("\n")):
        if match := LINE.fullmatch(line):
            servers.append(Server(index, match))
        elif line.partition("#")[0].strip():
            raise DriverError(f"{path}:{index + 1}: expected one 'server HOST:PORT [PARAMETERS];' or a comment; "
                              "move anything else into the upstream block")
    check_names([server.name for server in servers], path)
    return servers


def with_state(text: str, path: str, name: str, down: bool) -> str:
    servers = {server.name: server for server in parse(text, path)}
    if name not in servers:
        raise DriverError(f"{path} has no server {name}; it has {', '.join(servers)}")
    lines = text.split("\n")
    if servers[name].down != down:
        lines[servers[name].index] = servers[name].toggled()
    return "\n".join(lines)
