"""Finds the test functions in tests/lab/cases, and describes one run of a test."""
from __future__ import annotations

import dataclasses
import importlib
import pathlib
import re
import sys
from typing import Callable

CASES = pathlib.Path(__file__).absolute().parent.parent / "cases"
REPOSITORY = CASES.parents[2]
# A test without a result is assumed to take this long, so that it starts before most others.
UNKNOWN_SECONDS = 150.0


@dataclasses.dataclass(frozen=True)
class Test:
    name: str  # MODULE.FUNCTION
    bare: bool = False  # The test begins on a cluster without any resource, as a new lab has it.
    seconds: float = UNKNOWN_SECONDS
    shape: str = "plain"  # This names a row of the table.
    seed: int = 1  # Both tries of the test draw from this seed.
    rank: int = 0  # Tests of a lower rank run first.

    @property
    def key(self) -> str:
        return f"{self.shape}/{self.name}"


def defined(folder: pathlib.Path = CASES) -> list[str]:
    """Returns MODULE.FUNCTION for every test in the folder, without importing anything."""
    return [f"{path.stem}.{name}" for path in sorted(folder.rglob("*.py"))
            for name in re.findall(r"(?m)^def (test_\w+)", path.read_text(encoding="utf-8"))]


def function(name: str) -> Callable[..., None]:
    module, _, test = name.partition(".")
    if str(CASES) not in sys.path:
        sys.path.insert(0, str(CASES))
    found: Callable[..., None] = getattr(importlib.import_module(module), test)
    return found


def test_of(name: str, shape: str = "plain") -> Test:
    return Test(name, getattr(function(name), "bare", False), shape=shape)
