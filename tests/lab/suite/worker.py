"""What is done with each lab: tests from the queue until it is empty, and the lab made anew after each that failed."""
from __future__ import annotations

import dataclasses
import pathlib
from typing import Optional, Protocol

from suite.catalogue import Test
from suite.work_queue import Queue, Verdict


@dataclasses.dataclass
class Try:
    passed: bool
    seconds: float
    output: str
    kept: Optional[pathlib.Path] = None  # where the logs of one that failed are


class NoLab(Exception):
    """The lab cannot be brought up. Says why."""


class Stopped(Exception):
    """The run was interrupted, so the try that was running has no result."""


class TestLab(Protocol):
    name: str
    bare: bool

    def renew(self) -> None:
        """Takes it down if it is up, and brings it up with the product installed. Raises NoLab."""

    def run(self, test: Test, number: int) -> Try:
        """`number`: 1 for a first try."""


class Listener(Protocol):
    def tried(self, lab: str, test: Test, verdict: Verdict, one: Try) -> None: ...

    def lost(self, lab: str, why: NoLab) -> None: ...


def work(lab: TestLab, queue: Queue, listener: Listener) -> None:
    """Ends when nothing is left in the queue, or when the lab cannot be had any more."""
    usable = False
    try:
        while not queue.is_empty():
            if not usable:
                lab.renew()
            test = queue.take(lab.bare)
            if test is None:
                return
            # Whatever failed may have left the cluster broken.
            usable = _settle(lab, queue, listener, test) is not Verdict.FAILED
    except NoLab as why:
        listener.lost(lab.name, why)
    except Stopped:
        pass


def _settle(lab: TestLab, queue: Queue, listener: Listener, test: Test) -> Verdict:
    """Runs the test, and if it fails once more on a fresh lab."""
    def judged(one: Try) -> Verdict:
        verdict = queue.judge(test, one.passed, one.seconds)
        listener.tried(lab.name, test, verdict, one)
        return verdict
    first = lab.run(test, 1)
    verdict = judged(first)
    if verdict is not Verdict.AGAIN:
        return verdict
    try:
        lab.renew()
        second = lab.run(test, 2)
    except NoLab as why:
        judged(Try(False, first.seconds, f"there was no lab for its second try: {why}\n"))
        raise
    except Stopped:
        judged(Try(False, first.seconds, "the run was interrupted before its second try ended\n"))
        raise
    return judged(second)
