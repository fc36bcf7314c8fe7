#!/usr/bin/env python3
"""What the clients beside a lab test may feel of it: nothing, but for what stands in harm.txt.

`harm.py LOG...` enters there what they felt in runs of the lab tests (the output of run-tests, suite/run.py or
cases/run.py), and prints the tests that harmed them. A test that nobody felt needs no line.
"""
from __future__ import annotations

import ast
import pathlib
import re
import sys
from typing import Iterator, Mapping

KINDS = ("failed", "broken_reports", "broken_uploads")  # as tests/lab/client.py counts them
# "MODULE.NAME KIND=N ..." a line: a test that harms clients, and the most that it may. "MODULE.NAME unknown": nobody
# has measured it.
ALLOWED = pathlib.Path(__file__).resolve().parent / "harm.txt"


def excess(test: str, felt: Mapping[str, int], allowed: str) -> str:
    """What was felt beyond what `allowed` (the file's text) grants the test, in words; empty: nothing."""
    lines = [line.split() for line in allowed.splitlines() if line.strip()]
    granted: list[str] = next((words[1:] for words in lines if words[0] == test), [])
    if granted == ["unknown"]:
        return ""
    most = _most(granted)
    return ", ".join(f"{felt.get(kind, 0)} {kind.replace('_', ' ')}, at most {most.get(kind, 0)} are expected"
                     for kind in KINDS if felt.get(kind, 0) > most.get(kind, 0))


def entered(log: str, allowed: str) -> str:
    """`allowed` with the most of what it grants and what was felt in the log's tests."""
    entries = {line.split()[0]: line.split()[1:] for line in allowed.splitlines() if line.strip()}
    for test, felt in _felt(log):
        before = _most([word for word in entries.get(test, []) if word != "unknown"])
        most = {kind: max(felt.get(kind, 0), before.get(kind, 0)) for kind in KINDS}
        entries[test] = [f"{kind}={number}" for kind, number in most.items() if number]
    return "".join(f"{' '.join([test, *words])}\n" for test, words in entries.items() if words)


def _most(words: list[str]) -> dict[str, int]:
    return {kind: int(number) for kind, number in (word.split("=") for word in words)}


def _felt(log: str) -> Iterator[tuple[str, dict[str, int]]]:
    """Of tests that passed, or had not failed until then."""
    test = None
    for line in log.splitlines():
        if ran := re.match(r"  lab  (RUN|PASS|FAIL) +(\S+)", line):
            test = ran[2] if ran[1] != "FAIL" else None
        elif test and line.startswith("    clients: "):
            yield test, ast.literal_eval(line.split(": ", 1)[1])


def main() -> None:
    allowed = ALLOWED.read_text(encoding="utf-8")
    for log in sys.argv[1:]:
        allowed = entered(pathlib.Path(log).read_text(encoding="utf-8"), allowed)
    ALLOWED.write_text(allowed, encoding="utf-8")
    print("".join(line for line in allowed.splitlines(keepends=True) if "=" in line), end="")


if __name__ == "__main__":
    main()
