"""results.txt, with a line for each time that a drawn site was made, and what follows from all of them."""
from __future__ import annotations

import collections
import dataclasses
import pathlib
import re
import statistics

from rules import Verdict

# A site that is wrong is made again while no other one is, and is wrong for good if one of so many tries is.
TRIES_ALONE = 3
AFTER = "  after: "


@dataclasses.dataclass(frozen=True)
class Result:
    seed: int
    verdict: Verdict
    seconds: int
    operation: str
    traits: list[str]

    def __str__(self) -> str:
        after = AFTER + self.verdict.after if self.verdict.after else ""
        return (
            f"{self.seed} {self.verdict.kind} {self.seconds} {self.operation} {','.join(self.traits)}"
            f"  {self.verdict.why}{after}"
        )


def parse(text: str) -> dict[int, list[Result]]:
    """Each seed's tries, the first one first."""
    tries = collections.defaultdict(list)
    for line in text.splitlines():
        site, _, words = line.partition("  ")
        seed, kind, seconds, operation, traits = site.split()
        why, _, after = words.partition(AFTER)
        result = Result(int(seed), Verdict(kind, why, after), int(seconds), operation, traits.split(","))
        tries[result.seed].append(result)
    return dict(tries)


def read(file: pathlib.Path) -> dict[int, list[Result]]:
    return parse(file.read_text(encoding="utf-8")) if file.exists() else {}


def add(file: pathlib.Path, result: Result) -> None:
    with open(file, "a", encoding="utf-8") as lines:
        lines.write(f"{result}\n")


def is_doubtful(tries: list[Result]) -> bool:
    """It was wrong at first, and has to be tried again."""
    first, *again = (one.verdict for one in tries)
    return first.is_wrong and len(again) < TRIES_ALONE and not any(one.is_wrong for one in again)


def counts(tries: list[Result]) -> Result:
    """The try by which the site is judged. A repeat that could not be made clears nothing."""
    is_unsettled = is_doubtful(tries) or any(one.verdict.kind == "unmade" for one in tries[1:])
    return tries[0] if is_unsettled else tries[-1]


def summary(sites: dict[int, list[Result]]) -> list[str]:
    """The last line is for CI."""
    made = [counts(tries) for tries in sites.values() if counts(tries).verdict.kind != "unmade"]
    at_first = collections.Counter(tries[0].verdict.kind for tries in sites.values() if tries[0].verdict.is_wrong)
    right = [one for one in made if one.verdict.kind == "right"]
    wrong = [one for one in made if one.verdict.is_wrong]
    seconds = [one.seconds for one in made] or [0]
    lines = [
        f"{len(made)} sites, in {min(seconds)} to {max(seconds)} s each, {statistics.mean(seconds):.0f} s on average; "
        f"{len(sites) - len(made)} more could not be made",
        f"{len(right)} operations were carried out to their end, {sum(bool(one.verdict.after) for one in right)} of "
        "them after the cause of a refusal was remedied",
        *(f"{count} were {kind} at first" for kind, count in sorted(at_first.items())),
    ]
    causes = collections.defaultdict(list)
    for one in made:
        if one.verdict.kind == "refused":
            causes[re.sub(r"node-\d+", "NODE", one.verdict.why)].append(str(one.seed))
    lines += [f"not carried out, seed {', '.join(seeds)}: {cause}" for cause, seeds in causes.items()]
    lines += [f"WRONG, seed {one.seed}: {one.verdict.why}" for one in wrong]
    return [*(f"  sites  {line}" for line in lines), f"sites: {len(made) - len(wrong)} passed, {len(wrong)} failed"]
