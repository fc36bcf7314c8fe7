"""Runs a list of tests, or a slice of it, one shape after the other."""
from __future__ import annotations

import math
import signal
import threading
import time
from typing import Callable, Mapping, Protocol, Sequence

from suite import slices
from suite.catalogue import Test
from suite.report import Report
from suite.work_queue import Queue
from suite.worker import TestLab, work


class RemovableLab(TestLab, Protocol):
    def end(self) -> None:
        """Stops what is running, and takes the lab down. Any thread may call this."""


class Runner:
    def __init__(self, report: Report, make_lab: Callable[[str, int], RemovableLab], labs: Mapping[str, int],
                 start_seconds: float) -> None:
        """`make_lab` gets a shape and the lab's number. `labs` says how many labs each shape gets at most."""
        self._report, self._make_lab, self._labs, self._start_seconds = report, make_lab, labs, start_seconds
        self._without_lab: list[Test] = []
        # The deadline of ./run-tests and a closed terminal take the labs down as Ctrl-C does. nohup keeps its effect.
        signal.signal(signal.SIGTERM, signal.default_int_handler)
        if signal.getsignal(signal.SIGHUP) is not signal.SIG_IGN:
            signal.signal(signal.SIGHUP, signal.default_int_handler)

    def run_all(self, tests: Sequence[Test]) -> bool:
        """Returns whether every test was run and none failed."""
        try:
            for shape, group in slices.by_shape(tests).items():
                self._run_shape(shape, group, math.inf)
        except KeyboardInterrupt:
            print("  interrupted", flush=True)
        return self._report.finish(self._unfinished(tests))

    def run_slice(self, tests: Sequence[Test], seconds: float) -> bool:
        """Runs the first of the tests, and starts none after `seconds`. Returns False if one failed or had no lab, or
        if the run was interrupted."""
        end = time.monotonic() + seconds
        try:
            chosen = slices.fitting(tests, seconds, self._labs, self._start_seconds)
            for number, (shape, group) in enumerate(slices.by_shape(chosen).items()):
                if number > 0 and time.monotonic() + self._start_seconds >= end:
                    break
                self._run_shape(shape, group, end)
        except KeyboardInterrupt:
            print("  interrupted; the results so far are stored", flush=True)
            self._report.finish(self._without_lab)
            return False
        return self._report.finish(self._without_lab)

    def _unfinished(self, tests: Sequence[Test]) -> list[Test]:
        return [test for test in tests if test.key not in self._report.verdicts]

    def _run_shape(self, shape: str, tests: Sequence[Test], end: float) -> None:
        print(f"{shape}: {len(tests)} to run", flush=True)
        queue = Queue(tests, lambda: time.monotonic() >= end)
        labs = [self._make_lab(shape, number) for number in range(1, min(self._labs[shape], len(tests)) + 1)]
        try:
            _side_by_side([threading.Thread(target=work, args=(lab, queue, self._report), daemon=True) for lab in labs])
        finally:
            _side_by_side([threading.Thread(target=lab.end) for lab in labs])
        if not queue.is_empty():
            self._without_lab += self._unfinished(tests)


def _side_by_side(threads: Sequence[threading.Thread]) -> None:
    for thread in threads:
        thread.start()
    for thread in threads:
        # A wait without a limit would miss a signal that arrives just before it, or in another thread.
        while thread.is_alive():
            thread.join(0.2)
