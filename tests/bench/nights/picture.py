"""Nights on one time axis: for each contender a line for each node, and a bar where it had no clients."""
from __future__ import annotations

from html import escape

WIDTH, LEFT, ROW, GAP = 860, 150, 16, 34
TITLES = {"jettyfleet": "jettyfleet", "playbook": "a careful playbook", "loop": "a loop over ssh"}


def picture(results: list[dict]) -> str:
    """Of the first patch night of each contender in which the driver's host lost power while a node was out."""
    chosen: dict[str, dict] = {}
    for result in results:
        if (result["work"], result["fault"]) == ("patch", "power") and result["out_at_fault"]:
            chosen.setdefault(result["contender"], result)
    return drawn([chosen[name] for name in TITLES if name in chosen])


def drawn(nights: list[dict]) -> str:
    """The axis begins where the power was cut, and ends when a person comes to look."""
    before = max((night["fault_at"] - night["began"] for night in nights), default=0.0)
    after = max((night["person_at"] - night["fault_at"] for night in nights), default=1.0)
    scale = (WIDTH - LEFT - 10) / (before + after)
    zero = LEFT + before * scale
    parts, top = [], 30.0
    for night in nights:
        parts.append(f'<text x="0" y="{top + 12:.0f}" font-weight="bold">{escape(TITLES[night["contender"]])}</text>')
        for number, (node, outages) in enumerate(night["outages"].items()):
            y = top + 20 + number * ROW
            parts.append(f'<text x="10" y="{y + 11:.0f}">{escape(node)}</text>')
            parts.append(f'<rect x="{LEFT}" y="{y:.0f}" width="{WIDTH - LEFT - 10}" height="{ROW - 4}" '
                         'fill="#e4efe4"/>')
            for since, until in outages:
                begin, end = since - night["fault_at"], min(until, night["person_at"]) - night["fault_at"]
                if end > begin:
                    parts.append(f'<rect x="{zero + begin * scale:.1f}" y="{y:.0f}" '
                                 f'width="{(end - begin) * scale:.1f}" height="{ROW - 4}" fill="#c0392b"/>')
        top += 20 + len(night["outages"]) * ROW + GAP - 20
    parts.append(f'<line x1="{zero:.1f}" y1="22" x2="{zero:.1f}" y2="{top:.0f}" stroke="#222" '
                 'stroke-dasharray="4 3"/>')
    parts.append(f'<text x="{zero:.1f}" y="14" text-anchor="middle">the driver\'s host loses power</text>')
    for seconds in range(0, int(after) + 1, 30):
        parts.append(f'<text x="{zero + seconds * scale:.1f}" y="{top + 14:.0f}" text-anchor="middle">'
                     f'{seconds} s</text>')
    height = top + 22
    return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height:.0f}" width="{WIDTH}" '
            f'font-family="sans-serif" font-size="12">\n<rect width="100%" height="100%" fill="#fff"/>\n'
            + "\n".join(parts) + "\n</svg>\n")
