"""Starts, replaces and removes the labs of a run, and runs each test on one of them as a process of its own."""
from __future__ import annotations

import pathlib
import subprocess
import time
from typing import Sequence

from suite import journals
from suite.catalogue import CASES, Test
from suite.processes import Processes
from suite.worker import NoLab, Try

LAB = CASES.parent / "lab"
START_S, DOWN_S = 1500.0, 120.0  # The first lab of a shape may have to make its root file system.
TEST_S, LONG_TEST_S = 900.0, 5400.0
ATTEMPTS = 2


class SuiteLab:
    """One thread uses the lab; any thread may call `end`."""

    def __init__(self, name: str, shape: Sequence[str], install: Sequence[str], logs: pathlib.Path) -> None:
        """`shape` has the options of `lab up`, and `install` those of `lab install`."""
        self.name, self.bare = name, False
        self._shape, self._install, self._logs = shape, install, logs
        self._processes = Processes()

    def renew(self) -> None:
        for attempt in range(1, ATTEMPTS + 1):
            code, output = self._processes.run([str(LAB), "--name", self.name, "up", *self._shape], START_S)
            # In these two shapes, installing the product is part of the test.
            if code == 0 and not {"empty", "uninstalled"} & set(self._shape):
                code, output = self._processes.run([str(LAB), "--name", self.name, "install", *self._install], START_S)
            if code == 0:
                self.bare = True
                return
            if attempt == ATTEMPTS:
                raise NoLab(output.strip().splitlines()[-1] if output.strip() else f"exit {code}")

    def run(self, test: Test, number: int) -> Try:
        began, since = time.monotonic(), time.time()
        limit = LONG_TEST_S if ".test_full_" in test.name else TEST_S
        code, output = self._processes.run(
            [str(CASES / "run.py"), "--name", self.name, "--test", test.name, "--seed", str(test.seed)], limit)
        self.bare = False
        seconds = time.monotonic() - began
        if code == 0:
            return Try(True, seconds, output)
        folder = self._logs / test.shape / f"{test.name}-{number}"
        folder.mkdir(parents=True, exist_ok=True)
        (folder / "test.log").write_text(output, encoding="utf-8")
        journals.keep(self.name, since, folder)
        return Try(False, seconds, output, folder)

    def end(self) -> None:
        """Stops what is running, and takes the lab down."""
        self._processes.stop()
        subprocess.run([str(LAB), "--name", self.name, "down"], stdin=subprocess.DEVNULL, capture_output=True,
                       timeout=DOWN_S, check=False, start_new_session=True)
