"""Makes the reference of limits from limits.md.in, where {FILE NAME} stands for the value of that C++ constant."""
from __future__ import annotations

import math
import pathlib
import re

SECONDS = {"Seconds": 1, "Minutes": 60, "Hours": 3600}


def _number(expression: str) -> int:
    """Reads products and shifts, such as `21 * 24` and `uint64_t{4} << 30`."""
    factors, _, shift = re.sub(r"uint64_t|[{}']", "", expression).partition("<<")
    return math.prod(int(factor) for factor in factors.split("*")) << int(shift or 0)


def _in_largest_unit(value: int, units: dict[str, int]) -> str:
    unit = next(unit for unit, size in units.items() if value % size == 0)
    return f"{value // units[unit]:,} {unit}"


def _value(root: pathlib.Path, file: str, name: str) -> str:
    found = re.findall(rf"\b{name} = ([^;]+);", (root / file).read_text(encoding="utf-8"))
    if len(found) != 1:
        raise SystemExit(f"{file} has {len(found)} definitions of {name}; correct scripts/reference/limits.md.in")
    if duration := re.fullmatch(r"absl::(\w+)\((.*)\)", found[0]):
        seconds = SECONDS[duration[1]] * _number(duration[2])
        days = {"days": 86400} if seconds > 86400 else {}
        return _in_largest_unit(seconds, {**days, "h": 3600, "min": 60, "s": 1})
    if name.lower().endswith("bytes"):
        return _in_largest_unit(_number(found[0]), {"GiB": 1 << 30, "MiB": 1 << 20, "KiB": 1 << 10, "bytes": 1})
    return f"{_number(found[0]):,}"


def page(root: pathlib.Path) -> str:
    template = (root / "scripts/reference/limits.md.in").read_text(encoding="utf-8")
    return re.sub(r"\{(\S+) (\w+)\}", lambda match: _value(root, match[1], match[2]), template)
