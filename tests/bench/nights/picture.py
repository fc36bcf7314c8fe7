"""Nights on one time axis: for each contender a line for each node, and a bar where it had no clients."""
from __future__ import annotations

from html import escape

WIDTH, LEFT, RIGHT, ROW, HEAD, GAP = 820, 76, 24, 16, 20, 14
SERVES, OUT = "#bfdcc3", "#b3261e"
TITLES = {"jettyfleet": "jettyfleet", "playbook": "a careful playbook", "loop": "a loop over ssh"}


def picture(results: list[dict]) -> str:
    """Of the first patch night of each contender in which the driver's host lost power while a node was out."""
    chosen: dict[str, dict] = {}
    for result in results:
        if (result["work"], result["fault"]) == ("patch", "power") and result["out_at_fault"]:
            chosen.setdefault(result["contender"], result)
    return drawn([chosen[name] for name in TITLES if name in chosen])


def _text(x: float, y: float, words: str, more: str = "") -> str:
    return f'<text x="{x:.1f}" y="{y:.0f}"{more}>{escape(words)}</text>'


def _bar(left: float, right: float, y: float, colour: str) -> str:
    return f'<rect x="{left:.1f}" y="{y:.0f}" width="{right - left:.1f}" height="{ROW - 4}" fill="{colour}"/>'


def _outcome(night: dict) -> str:
    if night["back_after"] is None:
        return f"the node is still out when a person comes, after {night['person_at'] - night['fault_at']:.0f} s"
    return f"the node serves again after {night['back_after']:.0f} s, with that host still dark"


def drawn(nights: list[dict]) -> str:
    """The axis has its zero where the power was cut. A night ends where the host gets its power back."""
    before = max((night["fault_at"] - night["began"] for night in nights), default=0.0)
    after = max((night["person_at"] - night["fault_at"] for night in nights), default=1.0)
    scale = (WIDTH - LEFT - RIGHT) / (before + after)
    zero, middle = LEFT + before * scale, ' text-anchor="middle"'
    parts, top = [], 34.0
    for night in nights:
        def x(at: float, night: dict = night) -> float:
            return zero + (min(at, night["person_at"]) - night["fault_at"]) * scale
        parts += [_text(10, top + 12, TITLES[night["contender"]], ' font-weight="bold"'),
                  _text(zero + 8, top + 12, _outcome(night))]
        top += HEAD
        for node, outages in night["outages"].items():
            parts += [_text(10, top + 11, node), _bar(x(night["began"]), x(night["person_at"]), top, SERVES)]
            parts += [_bar(x(since), x(until), top, OUT) for since, until in outages if since < night["person_at"]]
            top += ROW
        top += GAP
    parts += [f'<line x1="{zero:.1f}" y1="26" x2="{zero:.1f}" y2="{top:.0f}" stroke="#222" stroke-dasharray="4 3"/>',
              _text(zero, 19, "the host that drives the patch night loses power", middle)]
    for left, colour, words in ((WIDTH - 230, SERVES, "has clients"), (WIDTH - 130, OUT, "out of service")):
        parts += [_bar(left, left + 16, 9, colour), _text(left + 20, 19, words)]
    parts += [_text(zero + seconds * scale, top + 14, f"{seconds} s", middle)
              for seconds in range(-int(before // 30) * 30, int(after) + 1, 30)]
    return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {top + 24:.0f}" width="{WIDTH}" '
            f'font-family="sans-serif" font-size="12">\n<rect width="100%" height="100%" fill="#fff"/>\n'
            + "\n".join(parts) + "\n</svg>\n")
