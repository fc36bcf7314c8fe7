"""What was measured in nights, as the tables of docs/reference/performance.md."""
from __future__ import annotations

from benchkit.stats import quantile

from nights.picture import TITLES

WORKS = {"restart": "rolling restart", "patch": "patch night", "drill": "evict drill"}
FAULTS = {"well": "all is well", "script": "a package's script fails on the first node",
          "boot": "the first node does not boot", "power": "the driver's host loses power"}


def _table(heads: list[str], rows: list[list[object]]) -> str:
    lines = [f"| {' | '.join(map(str, row))} |" for row in (heads, *rows)]
    return "\n".join([lines[0], "|" + "---|" * len(heads), *lines[1:]]) + "\n"


def nights(results: list[dict]) -> str:
    """A row for each night in which the driver kept its power."""
    heads = ["night", "by", "took", "requests failed", "node-minutes out", "nodes touched after the fault", "commands"]
    return _table(heads, [
        [f"{WORKS[one['work']]}, {FAULTS[one['fault']]}", TITLES[one["contender"]], f"{one['seconds']:.0f} s",
         f"{one['failed']} of {one['requests']:,}", f"{one['minutes_out']:.1f}",
         "" if one["fault"] == "well" else len(one["touched_after"]), len(one["typed"])]
        for one in results if one["fault"] != "power"])


def _cuts_of(contender: str, cuts: list[dict]) -> list[object]:
    met = [cut for cut in cuts if cut["out_at_fault"]]
    back = [cut["back_after"] for cut in met if cut["back_after"] is not None]
    return [TITLES[contender], len(cuts), len(met), len(back),
            f"median {quantile(back, 0.5):.0f} s, at most {max(back):.0f} s" if back else "",
            f"{sum(cut['failed'] for cut in cuts)} of {sum(cut['requests'] for cut in cuts):,}",
            f"{sum(cut['minutes_out'] for cut in cuts) / len(cuts):.1f}",
            f"{sum(len(cut['typed']) for cut in cuts) / len(cuts):.1f}"]


def power_cuts(results: list[dict]) -> str:
    """A row for each contender."""
    cuts = {name: [one for one in results if (one["contender"], one["fault"]) == (name, "power")] for name in TITLES}
    return _table(["by", "power cuts", "with a node out", "it came back by itself", "after", "requests failed",
                   "node-minutes out, each", "commands, each"],
                  [_cuts_of(name, own) for name, own in cuts.items() if own])
