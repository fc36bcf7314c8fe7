"""Runs one command at a time with a time limit, so that another thread can stop it."""
from __future__ import annotations

import os
import signal
import subprocess
import threading
from typing import Optional, Sequence

from suite.worker import Stopped


class Processes:
    """One thread calls `run`; any thread may call `stop`."""

    def __init__(self, stop_signal: signal.Signals = signal.SIGKILL) -> None:
        self._stop_signal = stop_signal
        self._lock = threading.Lock()
        self._running: Optional[subprocess.Popen[str]] = None
        self._is_stopped = False

    def run(self, argv: Sequence[str], seconds: float) -> tuple[int, str]:
        """Returns the exit code and the output. Raises Stopped once `stop` has been called."""
        with self._lock:
            if self._is_stopped:
                raise Stopped()
            # In a process group of its own, everything that the command starts can be ended with it.
            process = subprocess.Popen(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                       text=True, errors="replace", process_group=0)
            self._running = process
        try:
            output, _ = process.communicate(timeout=seconds)
        except subprocess.TimeoutExpired:
            self._end(process)
            output = f"{process.communicate()[0]}\nkilled after {seconds:.0f} s, which is its time limit\n"
        with self._lock:
            self._running = None
            if self._is_stopped:
                raise Stopped()
        return process.returncode, output

    def stop(self) -> None:
        with self._lock:
            self._is_stopped = True
            if self._running is not None:
                self._end(self._running)
                self._running.wait()

    def _end(self, process: subprocess.Popen[str]) -> None:
        try:
            os.killpg(process.pid, self._stop_signal)
        except ProcessLookupError:
            pass
