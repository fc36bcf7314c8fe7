"""Finds the upstreams in nginx's configuration, and the virtual hosts that pass requests to them."""
from __future__ import annotations

import dataclasses
import glob
import os
import re
from collections.abc import Iterator

import driver_files
import nginx_includes
import nginx_servers
from driver_sockets import split_address
from found_backend import Backend, Listener

TOKEN = re.compile(r"""#.*|"((?:\\.|[^"\\])*)"|'((?:\\.|[^'\\])*)'|([{};])|((?:\$\{\w+\}|\\.|[^\s{};])+)""")
MAX_DEPTH = 16
CLIENT_KEY = re.compile(
    r"\$\{?(cookie_|http_cookie|remote_addr|binary_remote_addr|http_x_forwarded_for|jettyfleet_key)")


@dataclasses.dataclass
class Directive:
    words: list[str]
    block: list[Directive] = dataclasses.field(default_factory=list)


class Reader:
    """Reads a configuration with its includes. Each file is read once, so a loop of includes ends."""

    def __init__(self, configuration: str) -> None:
        self._folder = glob.escape(os.path.dirname(configuration))
        self._files: dict[str, list[Directive]] = {}

    def read(self, path: str, depth: int = 0) -> list[Directive]:
        if path in self._files or depth > MAX_DEPTH or len(self._files) >= nginx_includes.MAX_FILES:
            return self._files.get(path, [])
        self._files[path] = []
        blocks: list[list[Directive]] = [[]]
        words: list[str] = []
        for token in TOKEN.finditer(driver_files.read(path)):
            if token[3] is None:
                words += [word for word in token.groups() if word is not None]
                continue
            if token[3] == "}":
                del blocks[max(1, len(blocks) - 1):]
            elif words[:1] == ["include"] and len(words) == 2:
                for included in sorted(glob.glob(os.path.join(self._folder, words[1]))):
                    blocks[-1] += self.read(included, depth + 1)
            else:
                blocks[-1].append(Directive(words or [""]))
                if token[3] == "{":
                    blocks.append(blocks[-1][-1].block)
            words = []
        self._files[path] = blocks[0]
        return blocks[0]


def _named(block: list[Directive], name: str) -> list[Directive]:
    return [directive for directive in block if directive.words[0] == name and len(directive.words) > 1]


def _blocks(block: list[Directive], name: str) -> list[list[Directive]]:
    return [directive.block for directive in block if directive.words == [name]]


def _upstream(directive: Directive, configuration: str) -> Backend:
    backend = Backend("nginx", directive.words[1])
    backend.has_affinity = any(one.words[0] in ("ip_hash", "sticky")
                               or (one.words[0] == "hash" and CLIENT_KEY.search(" ".join(one.words)) is not None)
                               for one in directive.block)
    path = f"{os.path.dirname(configuration)}/jettyfleet/{backend.name}.servers"
    if nginx_includes.chain(configuration, backend.name, path):
        servers = nginx_servers.parse(driver_files.read(path), path)
        backend.servers = {server.name: (server.host, server.port) for server in servers}
        return backend
    endpoints = [split_address(server.words[1], 80) for server in _named(directive.block, "server")]
    backend.servers = {host: (host, port) for host, port in endpoints}
    backend.needed_change = (f"create {path}, move the upstream's server lines there, give each max_fails=0, put "
                             f"'include jettyfleet/{backend.name}.servers;' in their place, and reload nginx")
    return backend


def _proxied_paths(block: list[Directive], depth: int = 0) -> Iterator[tuple[str, str, str]]:
    """Yields the upstream, the clients' path and the upstream's path of each location that matches by a prefix."""
    for location in _named(block, "location") if depth < MAX_DEPTH else []:
        path = location.words[-1]
        if not path.startswith("/") or location.words[1:-1] not in ([], ["^~"]):
            continue
        for proxy_pass in _named(location.block, "proxy_pass"):
            if target := re.fullmatch(r"https?://([^/$]+)(/[^$]*)?", proxy_pass.words[1]):
                yield target[1], path, target[2] or path
        yield from _proxied_paths(location.block, depth + 1)


def _listens(server: list[Directive]) -> list[tuple[str, int, list[str]]]:
    """Returns the address, the port and the parameters of each TCP port."""
    found = []
    for listen in _named(server, "listen") or [Directive(["listen", "80"])]:
        where, *parameters = listen.words[1:]
        if not where.startswith("unix:") and not {"quic", "proxy_protocol"}.intersection(parameters):
            found.append((*split_address(f"*:{where}" if where.isdigit() else where, 80), parameters))
    return found


def find(configuration: str) -> list[Backend]:
    http = [one for block in _blocks(Reader(configuration).read(configuration), "http") for one in block]
    backends = {upstream.words[1]: _upstream(upstream, configuration) for upstream in _named(http, "upstream")}
    servers = _blocks(http, "server")
    defaults: dict[tuple[str, int], list[Directive]] = {}
    for server in servers:
        for address, port, parameters in _listens(server):
            if "default_server" in parameters or (address, port) not in defaults:
                defaults[address, port] = server
    for server in servers:
        # Such a server redirects before it looks at its locations.
        if _named(server, "return"):
            continue
        names = [name for directive in _named(server, "server_name") for name in directive.words[1:]]
        for upstream, path, backend_path in _proxied_paths(server):
            for address, port, parameters in _listens(server) if upstream in backends else []:
                site = Listener(address, port, "ssl" in parameters, path=path, backend_path=backend_path)
                backends[upstream].add_site(site, names, defaults[address, port] is server)
    return list(backends.values())
