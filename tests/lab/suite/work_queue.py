"""One queue of tests for all labs: who takes what next, and what the tries of a test come to. Knows nothing of labs."""
from __future__ import annotations

import collections
import dataclasses
import enum
import threading
from typing import Callable, Iterable, Optional

from suite.catalogue import Test

# Once so many tests have failed on a fresh lab, too, it is the product: later failures are believed at once, or a run
# in which everything fails would take hours.
MOST_SECOND_TRIES_IN_VAIN = 5


class Verdict(enum.Enum):
    PASSED = "PASS"
    FLAKY = "FLAKY"  # failed, and passed on a fresh lab
    FAILED = "FAIL"
    AGAIN = "again"  # to be run once more, on a fresh lab


@dataclasses.dataclass
class Ended:
    test: Test
    verdict: Verdict
    seconds: float  # of the last try


class Queue:
    """For several threads."""

    def __init__(self, tests: Iterable[Test], is_time_up: Callable[[], bool] = lambda: False) -> None:
        """Once the time is up, the queue counts as empty. It always hands out its first test."""
        self._is_time_up = is_time_up
        self._has_started = False
        self._lock = threading.Lock()
        self._waiting = list(tests)
        self._tries: collections.Counter[str] = collections.Counter()
        self._in_vain = 0
        self.ended: list[Ended] = []

    def take(self, bare: bool) -> Optional[Test]:
        """Returns the longest test of the lowest rank, or None if none is left. If the lab is `bare`, it prefers a test
        that begins without any resource."""
        with self._lock:
            if self._is_empty():
                return None
            self._has_started = True
            test = max(self._waiting, key=lambda test: (-test.rank, bare and test.bare, test.seconds))
            self._waiting.remove(test)
            return test

    def judge(self, test: Test, passed: bool, seconds: float) -> Verdict:
        """What comes of a test whose try has just ended."""
        with self._lock:
            self._tries[test.name] += 1
            second = self._tries[test.name] > 1
            if passed:
                verdict = Verdict.FLAKY if second else Verdict.PASSED
            elif second or self._in_vain >= MOST_SECOND_TRIES_IN_VAIN:
                verdict = Verdict.FAILED
                self._in_vain += 1
            else:
                return Verdict.AGAIN
            self.ended.append(Ended(test, verdict, seconds))
            return verdict

    def is_empty(self) -> bool:
        with self._lock:
            return self._is_empty()

    def _is_empty(self) -> bool:
        return not self._waiting or (self._has_started and self._is_time_up())

    def left(self) -> list[Test]:
        with self._lock:
            return list(self._waiting)
