"""The judge's rules, as README.md has them in words."""
from __future__ import annotations

import dataclasses
from typing import Optional

from operations import Operation
from site_model import Site

PASSED, FAILED = 0, 1


@dataclasses.dataclass(frozen=True)
class Verdict:
    """`kind`: right, refused (with a true cause), wrong-…, or unmade: there was no such site, which says nothing."""

    kind: str
    why: str = ""
    after: str = ""  # the refusals whose causes were remedied before

    @property
    def is_wrong(self) -> bool:
        return self.kind.startswith("wrong")


@dataclasses.dataclass(frozen=True)
class Seen:
    """What came of an operation. Texts are empty where nothing is to be said."""

    code: Optional[int]  # of the client; None: it did not end
    words: str  # the client's last
    is_good: bool = True  # what was asked for ought to work
    restarted: str = ""  # instances
    left: str = ""  # what is not as it was before
    harm: str = ""  # of clients, until everything was back
    harm_after: str = ""  # and since then
    hides_harm: bool = False  # no health page of the site could have told that release from a good one
    left_out: str = ""  # what was asked for and not done, or done and not asked for
    is_no_release: bool = False  # anybody can see that without touching a node
    true_cause: str = ""  # words in the answer that name what the site does have


def judge(seen: Seen) -> Verdict:
    passed, refused = seen.code == PASSED, seen.code not in (PASSED, FAILED, None)
    may_harm = (not passed and not refused and seen.is_good) or (not seen.is_good and seen.hides_harm)
    broken = {
        "wrong-passed": "it passed" if passed and not seen.is_good else "",
        "wrong-refused": f"refused, and {seen.restarted} was restarted" if refused and seen.restarted else "",
        "wrong-failed": "it was tried on a node" if seen.code == FAILED and seen.is_no_release else "",
        "wrong-left": seen.left,
        "wrong-harm": seen.harm_after or ("" if may_harm else seen.harm),
        "wrong-endless": "it has no end" if seen.code is None else "",
        "wrong-left-out": seen.left_out if passed else "",
    }
    for kind, why in broken.items():
        if why:
            return Verdict(kind, f"{why} ({seen.words})")
    if seen.true_cause and not passed:
        return Verdict("refused", seen.true_cause)
    # A release that no node has tried cannot have been the reason.
    if passed or (seen.code == FAILED and not seen.is_good and seen.restarted):
        return Verdict("right")
    return Verdict("wrong-failed" if seen.code == FAILED else "wrong-refused", seen.words)


def judge_advised(code: Optional[int], words: str, left: str, harm: str) -> Verdict:
    """Judges an operation that a message advised. The try after it shows whether it helped."""
    verdict = judge(Seen(code, words, left=left, harm_after=harm))  # also if it failed
    return Verdict("right") if verdict.kind in ("wrong-failed", "wrong-refused") else verdict


def misdone(
    site: Site, operation: Operation, serving: list[str], restarted: list[str], rebooted: list[str], no_task: list[str]
) -> str:
    """What an operation that passed should have done and has not, or has done unasked; empty: nothing."""
    to_reboot = site.nodes if "always" in operation.argv else site.waits_for_reboot
    found = {
        "the task was not done on": set(no_task),
        "there was no reboot of": set(to_reboot) - set(rebooted),
        "nobody asked for a reboot of": set(rebooted) - set(to_reboot),
    }
    if not operation.task:
        to_restart = [operation.node] if operation.node else serving
        found["Jetty was not restarted on"] = set(to_restart) - set(restarted)
        found["nobody asked for a restart on"] = set(restarted) - set(to_restart)
    return "; ".join(f"{words} {', '.join(sorted(nodes))}" for words, nodes in found.items() if nodes)
