"""Who had clients, and when. Pure: `changes` is [(time, has clients)] of one node, oldest first; times are seconds of
one clock."""
from __future__ import annotations

Changes = list[tuple[float, bool]]


def outages(changes: Changes, begin: float, end: float) -> list[tuple[float, float]]:
    """The node's times without clients between the two moments."""
    known = [(max(at, begin), serves) for at, serves in changes if at < end]
    found: list[tuple[float, float]] = []
    for (at, serves), until in zip(known, [*(at for at, _ in known[1:]), end]):
        if serves or until <= at:
            continue
        if found and found[-1][1] == at:
            at = found.pop()[0]
        found.append((at, until))
    return found


def seconds_out(changes: Changes, begin: float, end: float) -> float:
    return sum(until - at for at, until in outages(changes, begin, end))


def left_after(nodes: dict[str, Changes], moment: float, end: float) -> list[str]:
    """The nodes that had clients at that moment, and were without any later."""
    return [node for node, changes in nodes.items()
            if any(at > moment for at, _ in outages(changes, moment, end))]


def all_back(nodes: dict[str, Changes], moment: float, end: float) -> float | None:
    """How long after that moment every node had clients, and kept them until the end. None: one of them has none."""
    last = max((until for changes in nodes.values() for _, until in outages(changes, moment, end)), default=moment)
    return None if last >= end else last - moment
