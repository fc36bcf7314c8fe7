"""What the clients beside a lab test may feel of it: nothing, but for the harm that the test names (`lab.harms`).

The numbers follow from tests/lab/client.py: six people ask five times a second each, and one report and one upload are
under way at any time.
"""
from __future__ import annotations

import dataclasses
from typing import Mapping

PEOPLE, PER_SECOND = 6, 5


@dataclasses.dataclass(frozen=True)
class Harm:
    """The greatest numbers, by the names under which the client counts."""
    failed: int = 0
    broken_reports: int = 0
    broken_uploads: int = 0

    def __add__(self, other: Harm) -> Harm:
        return Harm(*(mine + theirs for mine, theirs in zip(dataclasses.astuple(self), dataclasses.astuple(other))))

    def __rmul__(self, times: int) -> Harm:
        return Harm(*(times * most for most in dataclasses.astuple(self)))

    def exceeded_by(self, felt: Mapping[str, int]) -> str:
        """Says in words what the clients felt beyond it. Empty: nothing."""
        return ", ".join(f"{felt[kind]} {kind.replace('_', ' ')}, at most {most} are expected"
                         for kind, most in dataclasses.asdict(self).items() if felt[kind] > most)


NONE = Harm()
# An instance dies under its clients. HAProxy or the browser asks for pages again.
CUT = Harm(broken_reports=1, broken_uploads=1)
# An instance is stopped without a drain. In its last moment it answers 503.
STOP = Harm(failed=PEOPLE) + CUT
# An instance falls silent. Everybody who asks it before HAProxy has noticed waits in vain, once.
HANG = Harm(failed=PEOPLE) + CUT


def errors(seconds: int) -> Harm:
    """Every request may fail for so long: an instance answers wrongly, or none serves."""
    return seconds * Harm(PEOPLE * PER_SECOND, PER_SECOND, PER_SECOND) + CUT


# An instance answers wrongly until two checks of HAProxy, half a second apart, have failed.
WRONG_ANSWERS = errors(2)

# The harm of a drill on one node. A scenario that drains first has none.
OF_SCENARIO = {"evict": NONE, "standby": NONE, "slow-stop": NONE, "disk-full": NONE, "unit-kill": CUT,
               "node-crash": CUT, "dc-loss": CUT, "unit-stop": STOP, "peer-partition": STOP, "daemon-kill": STOP,
               "unit-freeze": HANG, "port-blackhole": HANG, "store-outage": HANG}
