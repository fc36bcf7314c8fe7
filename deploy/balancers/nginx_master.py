"""Finds running instances of nginx, and reloads them."""
from __future__ import annotations

import os
import re
import time

import driver_processes
from driver_command import DriverError
from driver_processes import Process

PROGRAMS = ("nginx", "openresty")
MASTER = "nginx: master process "
WORKER = "nginx: worker process"


class Master:
    def __init__(self, process: Process, processes: list[Process]) -> None:
        self.process = process
        self._adopt(processes)

    def _adopt(self, processes: list[Process]) -> None:
        self.children = [one for one in processes if one.parent == self.process.pid]
        # A worker appends "is shutting down" to its title when it stops accepting connections.
        self.workers = {one.identity: one for one in self.children if one.title == WORKER}

    def _option(self, letter: str) -> str:
        values = re.findall(rf" -{letter} ?(.+?)(?= -[a-zA-Z]|$)", self.process.title)
        return str(values[-1]) if values else ""

    def _run(self, *arguments: str) -> str:
        """Runs the master's own program, even if an update has replaced its file."""
        import subprocess
        try:
            return os.fsdecode(subprocess.run(
                [f"{self.process.folder}/exe", *arguments], cwd=f"{self.process.folder}/cwd",
                stdin=subprocess.DEVNULL, capture_output=True, timeout=4).stderr)
        except subprocess.TimeoutExpired as error:
            raise DriverError(f"'nginx {arguments[0]}' did not finish within 4 s; see nginx's error log") from error

    def configuration(self) -> str:
        path = self._option("c")
        if os.path.isabs(path):
            return path
        built = dict(re.findall(r" --(prefix|conf-path)=(\S+)", self._run("-V")))
        return os.path.join(os.readlink(f"{self.process.folder}/cwd"),
                            self._option("p") or built.get("prefix", "/usr/local/nginx"),
                            path or built.get("conf-path", "conf/nginx.conf"))

    def command_line_directives(self) -> str:
        return self._option("g")

    def request_reload(self) -> None:
        import signal
        os.kill(self.process.pid, signal.SIGHUP)

    def reload(self, deadline: float) -> None:
        """Returns when only new workers accept connections. The deadline is a time of the monotonic clock."""
        # nginx redirects its standard error to its main error log.
        log = f"{self.process.folder}/fd/2"
        offset = os.path.getsize(log) if os.path.isfile(log) else None
        self._adopt(driver_processes.named(*PROGRAMS))
        old = {child.identity for child in self.children}
        self.request_reload()
        while time.monotonic() < deadline:
            time.sleep(0.1)
            self._adopt(driver_processes.named(*PROGRAMS))
            if self.workers and old.isdisjoint(self.workers):
                return
            if not os.path.exists(self.process.folder):
                raise DriverError("nginx has exited; start it")
            if offset is not None:
                with open(log, "rb") as file:
                    file.seek(offset)
                    logged = os.fsdecode(file.read(1 << 20))
                if cause := re.search(rf"\[emerg\] {self.process.pid}#\d+: (.+)\n", logged):
                    raise DriverError(f"nginx refused to reload: {cause[1][:400]}; correct that and reload nginx")
        raise DriverError(self._explain_timeout())

    def _explain_timeout(self) -> str:
        options = [word for letter in "cpge" if self._option(letter) for word in (f"-{letter}", self._option(letter))]
        cause = re.search(r"\[emerg\] (?:\d+#\d+: )?(.+)", self._run("-t", *options))
        # The test binds nginx's ports, which the agent is not allowed to do.
        if cause and not cause[1].startswith("bind()"):
            return f"nginx refused to reload: {cause[1][:400]}; correct that and reload nginx"
        return "nginx did not replace its workers in time; see its error log"


def running() -> list[Master]:
    """Ignores other users' processes, since anybody can choose a title and the master's program is executed."""
    processes = driver_processes.named(*PROGRAMS)
    masters = {one.pid: one for one in processes
               if one.title.startswith(MASTER) and one.uid == os.geteuid() and one.shares_our_files()}
    found = [Master(one, processes) for one in masters.values()]
    # A worker has its master's title for a moment, and a master that an upgrade has replaced has no workers.
    return [master for master in found if master.workers]
