"""Chooses the tests of a slice: failed tests first, then those that guard changed code, then the oldest."""
from __future__ import annotations

import dataclasses
import datetime
import random
from typing import Callable, Iterable, Mapping, Sequence

from suite.catalogue import Test
from suite.results import Result

FAILED, DUE, UP_TO_DATE = range(3)
# Without this limit, a test of code that rarely changes would never get its turn.
DUE_AFTER = datetime.timedelta(days=14)
# The fixed seeds of the simulation are below this range.
NEW_SEEDS = range(1_000_000, 2_000_000_000)


def with_history(test: Test, results: Mapping[str, Result]) -> Test:
    """Returns the test with its last duration, and with the seed of its last failure or else a new one."""
    last = results.get(test.key)
    if last is None:
        return dataclasses.replace(test, seed=random.choice(NEW_SEEDS))
    return dataclasses.replace(test, seconds=last.seconds,
                               seed=random.choice(NEW_SEEDS) if last.seed is None else last.seed)


def by_priority(tests: Iterable[Test], results: Mapping[str, Result], guards_change: Callable[[Test, str], bool],
                now: datetime.datetime) -> list[Test]:
    """Ranks and sorts the tests. `guards_change` says whether a test's code has changed since a commit."""
    def rank(test: Test) -> int:
        last = results.get(test.key)
        if last is None:
            return DUE
        if last.verdict != "PASS":
            return FAILED
        return DUE if now - last.date > DUE_AFTER or guards_change(test, last.commit) else UP_TO_DATE

    def date(test: Test) -> datetime.datetime:
        return results[test.key].date if test.key in results else datetime.datetime.min

    ranked = [dataclasses.replace(test, rank=rank(test)) for test in tests]
    return sorted(ranked, key=lambda test: (test.rank, date(test)))


def fitting(tests: Sequence[Test], seconds: float, labs: Mapping[str, int], start_seconds: float) -> list[Test]:
    """Returns the first tests that fit into the time. `labs` says how many tests of each shape run at once, and
    `start_seconds` how long labs take to start. The first test is always chosen, or a long one would never run."""
    chosen: list[Test] = []
    for test in tests:
        start = 0 if any(other.shape == test.shape for other in chosen) else start_seconds
        cost = start + test.seconds / labs[test.shape]
        if chosen and cost > seconds:
            continue
        chosen.append(test)
        seconds -= cost
    return chosen


def by_shape(tests: Iterable[Test]) -> dict[str, list[Test]]:
    """Groups the tests. The shapes keep the order of their first tests."""
    groups: dict[str, list[Test]] = {}
    for test in tests:
        groups.setdefault(test.shape, []).append(test)
    return groups
