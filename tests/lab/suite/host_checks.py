#!/usr/bin/env python3
"""Runs the slow checks that the table of lab shapes does not cover, and stores each result in tests/results.tsv:
new seeds and long runs of the simulation, the modelled sites, clang-tidy for each folder, the includes, the rpm
packages and ./quickstart.
Run it as the owner of the checkout, after `scripts/build //...`."""
from __future__ import annotations

import argparse
import collections
import dataclasses
import os
import pathlib
import signal
import sys
import time
from typing import Sequence

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent.parent))
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[3] / "scripts"))
sys.dont_write_bytecode = True

import new_files  # noqa: E402
from suite import changes, guards, results, slices  # noqa: E402
from suite.catalogue import REPOSITORY, UNKNOWN_SECONDS, Test  # noqa: E402
from suite.processes import Processes  # noqa: E402
from suite.report import Report  # noqa: E402
from suite.runner import Runner  # noqa: E402
from suite.worker import Try  # noqa: E402

SHAPE = "host"
NEW_SEEDS = "simulation.new_seeds"
LIMIT_SECONDS = 5400.0
TIDY_SECONDS_PER_FILE = 6.0
# These programs have the Bazel tag `slow`, which keeps them out of the unit tests of ./run-tests.
SLOW_BAZEL_TESTS = {
    "simulation.absence": "//tests/simulation:absence_test",
    "simulation.model_sites": "//tests/coordinator/rolling/real_traffic:model_sites_test",
    "simulation.releases": "//tests/simulation:releases_test",
}


@dataclasses.dataclass(frozen=True)
class Check:
    argv: Sequence[str]  # The test's seed replaces "{seed}".
    guards: Sequence[str]
    seconds: float = UNKNOWN_SECONDS  # A slice plans with this estimate until the check has a result.


def checks() -> dict[str, Check]:
    commit, _ = new_files.compared_with()
    sources = [name for name in new_files.new_since(commit) if new_files.kind(name) == "C++"] if commit else []
    return {
        NEW_SEEDS: Check(
            ["scripts/in-debian12", "bazel-bin/tests/simulation/simulation_test", "--first={seed}", "--schedules=1500"],
            guards.HOST_GUARDS[NEW_SEEDS].split()),
        "simulation.aftermath": Check(
            ["scripts/in-debian12", "bazel-bin/tests/simulation/aftermath_test", "--first={seed}", "--schedules=400"],
            guards.HOST_GUARDS["simulation.aftermath"].split()),
        **{name: Check(["scripts/bazel", "test", "--noshow_progress", "--nocache_test_results", label],
                       guards.HOST_GUARDS[name].split())
           for name, label in SLOW_BAZEL_TESTS.items()},
        "quickstart": Check(["tests/lab/quickstart_test.sh"], guards.HOST_GUARDS["quickstart"].split()),
        "rpmlint": Check(["tests/scripts/rpmlint_test.sh"], ["deploy", "debian", "scripts/build-packages"]),
        "includes": Check(["scripts/bazel", "build", "--config=alone", "--noshow_progress", "//common/description/...",
                           "//coordinator/plan/..."], ["common/description", "coordinator/plan"]),
        **{f"clang-tidy:{folder}": Check(["scripts/in-debian12", "scripts/lint", "--tidy", folder],
                                         [folder, ".clang-tidy"], files * TIDY_SECONDS_PER_FILE)
           for folder, files in sorted(collections.Counter(map(os.path.dirname, sources)).items())},
    }


class Host:
    """This machine takes the place of a lab."""
    name, bare = SHAPE, False

    def __init__(self, known: dict[str, Check]) -> None:
        self._checks = known
        # This signal lets a check remove its lab and its temporary files.
        self._processes = Processes(signal.SIGTERM)

    def renew(self) -> None:
        """The checks leave nothing behind that would have to be replaced."""

    def run(self, test: Test, number: int) -> Try:
        began = time.monotonic()
        argv = [word.replace("{seed}", str(test.seed)) for word in self._checks[test.name].argv]
        code, output = self._processes.run(argv, LIMIT_SECONDS)
        return Try(code == 0, time.monotonic() - began, output if code else "")

    def end(self) -> None:
        self._processes.stop()


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--slice", type=int, metavar="MINUTES",
                        help="new seeds, and then the checks that are most due, for this long")
    parser.add_argument("--only", action="append", metavar="TEXT",
                        help="the checks whose name contains this text; may be repeated")
    options = parser.parse_args()
    os.chdir(REPOSITORY)
    every = checks()
    names = [name for name in every if any(text in name for text in options.only or [""])]
    if not names:
        parser.error(f"no check matches --only; they are {', '.join(every)}")
    # A clone without the history cannot tell which folders have new sources.
    if new_files.compared_with()[0] == new_files.FIRST:
        results.remove(lambda key: key.startswith(f"{SHAPE}/") and key.partition("/")[2] not in every)
    known = results.read()
    tests = [slices.with_history(Test(name, seconds=every[name].seconds, shape=SHAPE), known) for name in names]
    runner = Runner(Report(SHAPE, changes.tested_commit()), lambda shape, number: Host(every), {SHAPE: 1}, 0)
    if options.slice is None:
        return 0 if runner.run_all(tests) else 1

    due = slices.by_priority([test for test in tests if test.name != NEW_SEEDS], known,
                             lambda test, commit: changes.has_changed(every[test.name].guards, commit), results.now())
    # The new seeds come first and take none of the slice's time, so that the check that is most due always runs.
    seeds = [dataclasses.replace(test, rank=slices.FAILED - 1, seconds=0) for test in tests if test.name == NEW_SEEDS]
    chosen = slices.fitting(due, options.slice * 60, {SHAPE: 1}, 0)
    return 0 if runner.run_all([*seeds, *chosen]) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (results.BadResults, new_files.GitError) as error:
        sys.exit(str(error))
