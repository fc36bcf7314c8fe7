"""Steers nginx by marking servers as `down` in an included file and reloading.

nginx cannot be asked what it has loaded. Workers that started after the file's last change have loaded that file.
A record keeps its text for as long as those workers run, whatever happens to the file.
"""
from __future__ import annotations

import json
import os
import re
import sys
import time

import driver_files
import nginx_includes
import nginx_master
import nginx_servers
from driver_command import DriverError, status_line
from driver_sockets import Sockets, ip_address
from nginx_master import Master

RECORDS = "/var/lib/jettyfleet-agent/nginx"
LOCK_SECONDS = 8
SET_SECONDS = 14


class Upstream:
    def __init__(self, backend: str) -> None:
        self._backend = backend
        self._record = f"{RECORDS}/{backend}.json"
        with open("/proc/sys/kernel/random/boot_id", encoding="utf-8") as boot:
            self._boot = boot.read()
        try:
            record = json.loads(driver_files.read(self._record))
            self._configuration, self._text = str(record["configuration"]), str(record["text"])
            self._workers = set(record["workers"] if record["boot"] == self._boot else [])
        except (OSError, ValueError, KeyError, TypeError):
            self._configuration, self._text, self._workers = "/etc/nginx/nginx.conf", "", set()
        self._chain: list[str] = []

    def _file_beside(self, configuration: str) -> str:
        return f"{os.path.dirname(configuration)}/jettyfleet/{self._backend}.servers"

    @property
    def path(self) -> str:
        """Until a master is found, this is where the file was last seen."""
        return self._file_beside(self._configuration)

    def find_master(self) -> Master:
        masters = nginx_master.running()
        for master in masters:
            if self._workers.intersection(master.workers):
                return master
        return self.search(masters)

    def search(self, masters: list[Master]) -> Master:
        """Returns the master whose configuration on disk includes the file."""
        if not masters:
            raise DriverError("nginx is not running on this host with a master process owned by root; start it")
        configurations = {master: master.configuration() for master in masters}
        chains = {master: chain for master, path in configurations.items()
                  if (chain := nginx_includes.chain(path, self._backend, self._file_beside(path)))}
        if not chains:
            path = configurations[masters[0]]
            raise DriverError(f"{path} has no 'upstream {self._backend}' that includes {self._file_beside(path)}; "
                              "move its server lines into that file, include it and reload nginx")
        if len(chains) > 1:
            raise DriverError(f"the nginx processes {', '.join(str(one.process.pid) for one in chains)} all have "
                              f"'upstream {self._backend}'; stop all but one, or give the upstreams different names")
        master, self._chain = chains.popitem()
        self._configuration = configurations[master]
        return master

    def shutdown_timeout(self, master: Master) -> str | None:
        """Returns how long after a reload nginx cuts the requests in progress, or None if it lets them finish."""
        directives = f"{master.command_line_directives()}\n{nginx_includes.main_context(self._configuration)}"
        found = re.search(r"""(?<![^\s;])worker_shutdown_timeout\s+["']?([\w ]{1,32}?)["']?\s*;""", directives)
        return found[1].replace(" ", "") if found and re.search("[1-9]", found[1]) else None

    def loaded(self, master: Master, may_record: bool) -> str:
        """Returns the text of the file as the master's workers have it."""
        if self._workers.intersection(master.workers):
            return self._text
        text = driver_files.read_protected(self.path)
        started = min(worker.started_by() for worker in master.workers.values())
        for path in self._chain:
            if max(os.stat(path).st_ctime, os.lstat(path).st_ctime) > started:
                raise DriverError(f"{path} has changed since nginx loaded it, so the state of the servers is "
                                  "unknown; reload nginx")
        if may_record:
            self.record(master, text)
        return text

    def record(self, master: Master, text: str) -> None:
        try:
            driver_files.replace(self._record, json.dumps({
                "configuration": self._configuration, "boot": self._boot, "workers": list(master.workers),
                "text": text}))
        except DriverError:
            return  # A full disk must not block a restore. The times of the files still say what is loaded.


def _lock(seconds: float) -> driver_files.Lock:
    os.makedirs(RECORDS, 0o700, exist_ok=True)
    return driver_files.Lock(f"{RECORDS}/lock", seconds)


def status(backend: str) -> list[str]:
    def observe(lock_seconds: float) -> tuple[Upstream, Master, list[nginx_servers.Server]]:
        with _lock(lock_seconds) as lock:
            upstream = Upstream(backend)
            master = upstream.find_master()
            return upstream, master, nginx_servers.parse(upstream.loaded(master, lock.held), upstream.path)

    try:
        upstream, master, servers = observe(0)
    except DriverError:
        # A change or a reload may have been under way.
        time.sleep(0.2)
        upstream, master, servers = observe(3)
    sockets = Sockets([server.host for server in servers], {worker.uid for worker in master.workers.values()})
    shutdown_timeout = upstream.shutdown_timeout(master)
    lines = []
    for server in servers:
        connections = sockets.connected_to(server.host, server.port)
        lines.append(status_line(
            server.name, "maint" if server.down else "ready", address=ip_address(server.host), port=server.port,
            connections=None if connections is None else len(connections), backup="yes" if server.backup else None,
            source="local", worker_shutdown_timeout=shutdown_timeout,
            # nginx counts no failures in an upstream with a single server.
            max_fails=server.max_fails if server.max_fails and len(servers) > 1 else None))
    return lines


def _edit(path: str, name: str, down: bool) -> bool:
    """Returns whether the file had to be changed."""
    before = driver_files.read_protected(path)
    after = nginx_servers.with_state(before, path, name, down)
    if after != before:
        driver_files.replace(path, after)
    return after != before


def _has_loaded(upstream: Upstream, master: Master, name: str, down: bool) -> bool:
    try:
        servers = nginx_servers.parse(upstream.loaded(master, True), upstream.path)
    except DriverError:
        return False
    return any(server.name == name and server.down == down for server in servers)


def set_state(backend: str, name: str, state: str) -> None:
    down = state != "ready"
    deadline = time.monotonic() + SET_SECONDS
    with _lock(LOCK_SECONDS) as lock:
        lock.require()
        upstream = Upstream(backend)
        try:
            master = upstream.search(nginx_master.running())
        except DriverError:
            if not down and os.path.exists(upstream.path):
                _edit(upstream.path, name, False)
            raise
        has_loaded = _has_loaded(upstream, master, name, down)
        edited = _edit(upstream.path, name, down)
        if has_loaded:
            return
        text = driver_files.read(upstream.path)
        try:
            master.reload(deadline)
        except (DriverError, OSError) as error:
            if not down:
                raise DriverError(f"{error}; {name} returns to service at the next reload") from error
            if edited:
                _edit(upstream.path, name, False)
                if time.monotonic() >= deadline:
                    # A slow nginx may still be loading the file that had the server down.
                    master.request_reload()
            raise
        upstream.record(master, text)
        if timeout := upstream.shutdown_timeout(master):
            print(f"nginx has worker_shutdown_timeout {timeout}, so this reload cuts longer requests to all of its "
                  "sites", file=sys.stderr)
