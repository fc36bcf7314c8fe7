#!/usr/bin/env python3
"""Draws sites, has jettyfleet work on them, and judges: `run.py --name LAB [--minutes N] [--seed N]`, or one site
alone: `run.py --name LAB --operation NAME --traits A,B,C`. README.md says more.

A lab of that name that is up and installed is used as it is; otherwise one is made, and taken down at the end. Prints a
line for each site, and at the end `sites: N passed, N failed`. Exit code 1 when one was wrong.
"""
from __future__ import annotations

import argparse
import fcntl
import pathlib
import random
import signal
import sys
import time

sys.dont_write_bytecode = True
sys.path.insert(0, str(pathlib.Path(__file__).resolve().parent))

import results  # noqa: E402
import taking_off  # noqa: E402
import traits  # noqa: E402
from administrator import Administrator  # noqa: E402
from lab_hosts import Failure, Lab, LabError, Layout  # noqa: E402
from making import make  # noqa: E402
from operations import OPERATIONS, Operation  # noqa: E402
from rules import Verdict  # noqa: E402
from site_model import Site  # noqa: E402
from suite import journals  # noqa: E402
from suite.labs import SuiteLab  # noqa: E402
from suite.worker import NoLab  # noqa: E402
from visit import visit  # noqa: E402

LOGS = pathlib.Path("/var/log/jettyfleet-lab/sites")


class Runner:
    def __init__(self, name: str, logs: pathlib.Path) -> None:
        self._name, self._logs = name, logs
        self._own = SuiteLab(name, [], [], logs)
        self._is_own = False

    def lab(self) -> Lab:
        try:
            return Lab(self._name)
        except LabError:  # there is none of this name
            self._is_own = True
            self._renew()
            return Lab(self._name)

    def _renew(self) -> None:
        print("  sites  a new lab", flush=True)
        self._own.renew()

    def end(self) -> None:
        if self._is_own:
            self._own.end()

    def visit(self, names: list[str], operation: str) -> Verdict:
        """One site from its making to its end."""
        lab = self.lab()
        site = traits.site_with(names, lab.nodes, {node: Layout(self._name).address(node) for node in lab.nodes})
        person = Administrator(lab, site)
        began = time.time()
        try:
            verdict = _verdict_of(lab, site, OPERATIONS[operation], person)
            if verdict.kind != "right":
                self._keep(verdict, began, [command(self._name, names, operation), *map(str, person.transcript)])
        finally:
            self._end_site(lab, site)
        seconds = time.time() - began
        print(
            f"  sites  {verdict.kind:<14} {seconds:4.0f} s  {operation}: {' '.join(names)}  {verdict.why}", flush=True
        )
        return verdict

    def _keep(self, verdict: Verdict, since: float, typed: list[str]) -> None:
        """What was typed and answered; and the hosts' journals, unless the site was rightly refused."""
        folder = self._logs / f"{time.strftime('%m%d-%H%M%S')}-{self._name}-{verdict.kind}"
        folder.mkdir(exist_ok=True)
        (folder / "typed").write_text("\n".join([f"{verdict.kind}: {verdict.why}", *typed]), encoding="utf-8")
        if verdict.kind != "refused":
            journals.keep(self._name, since, folder)

    def _end_site(self, lab: Lab, site: Site) -> None:
        try:
            taking_off.take_off(lab, site)
        except Failure as failure:
            print(f"  sites  it cannot be taken off: {' '.join(str(failure).split())[-300:]}", flush=True)
            self._renew()


def _verdict_of(lab: Lab, site: Site, operation: Operation, person: Administrator) -> Verdict:
    try:
        taking_off.save(lab)
        if make(lab, site):
            return visit(lab, site, operation, person)
        return Verdict("unmade", "Jetty does not serve there, without jettyfleet")
    except Failure as failure:
        return Verdict("unmade", " ".join(str(failure).split())[:400])


def command(name: str, names: list[str], operation: str) -> str:
    return f"tests/sites/run.py --name {name} --operation {operation}" + (
        f" --traits {','.join(names)}" if names else ""
    )


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--name", default="sites", help="the lab's")
    parser.add_argument("--minutes", type=float, default=60.0, help="no site begins later (default: 60)")
    parser.add_argument("--seed", type=int, default=1, help="of the first site; those after it count on (default: 1)")
    parser.add_argument("--sites", type=int, default=10000, help="so many seeds at most")
    parser.add_argument("--logs", type=pathlib.Path, default=LOGS, help=f"the folder for results (default: {LOGS})")
    parser.add_argument("--anew", action="store_true", help="begin with the first seed, whatever was run before")
    parser.add_argument("--once", action="store_true", help="neither repeat what is wrong, nor make it small")
    parser.add_argument("--operation", choices=sorted(OPERATIONS), help="one site alone")
    parser.add_argument("--traits", default="", help="with --operation: its traits, separated by commas")
    parser.add_argument("--list", action="store_true", help="print the catalogue")
    options = parser.parse_args()
    every = traits.catalogue()
    if options.list:
        print(*(f"{one.name}: {one.what}" for one in every.values()), sep="\n")
        return 0
    chosen = [name for name in options.traits.split(",") if name]
    unknown = [name for name in chosen if name not in every]
    if unknown or (chosen and not options.operation):
        parser.error(
            f"no such traits: {', '.join(unknown)}; --list has them" if unknown else "--traits goes with --operation"
        )
    if not traits.fit(chosen):
        parser.error("no site has all of these traits; `one_of` and `not_with` in tests/sites/traits say why")

    # As at Ctrl-C: the site is taken off.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    options.logs.mkdir(parents=True, exist_ok=True)
    runner = Runner(options.name, options.logs)
    try:
        if options.operation:
            return 1 if runner.visit(chosen, options.operation).is_wrong else 0
        return draw_and_settle(runner, options)
    except KeyboardInterrupt:
        return 130
    except NoLab as why:
        print(f"sites: there is no lab any more: {why}", file=sys.stderr)
        return 1
    finally:
        runner.end()


def site_of(seed: int) -> tuple[list[str], str]:
    operation = random.Random(f"operation {seed}").choice(sorted(OPERATIONS))
    return traits.draw(seed, operation), operation


def try_seed(runner: Runner, seed: int, file: pathlib.Path) -> Verdict:
    names, operation = site_of(seed)
    began = time.monotonic()
    verdict = runner.visit(names, operation)
    results.add(file, results.Result(seed, verdict, round(time.monotonic() - began), operation, names))
    return verdict


def draw(runner: Runner, options: argparse.Namespace, file: pathlib.Path) -> None:
    """Takes the seeds that have no line yet, and that no other runner works on."""
    end = time.monotonic() + 60 * options.minutes
    with open(options.logs / "seeds.lock", "w", encoding="utf-8") as seeds:
        for seed in range(options.seed, options.seed + options.sites):
            if time.monotonic() > end:
                return
            try:
                fcntl.lockf(seeds, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, seed)
            except OSError:
                continue
            if seed not in results.read(file):
                try_seed(runner, seed, file)


def settle(runner: Runner, name: str, file: pathlib.Path) -> None:
    """Repeats what was wrong. What is wrong again is made small: the fewest traits that are wrong in the same way."""
    for seed in results.read(file):
        while results.is_doubtful(results.read(file)[seed]):
            verdict = try_seed(runner, seed, file)
            if verdict.is_wrong:
                names, operation = site_of(seed)
                fewest = traits.fewest(names, lambda fewer: runner.visit(fewer, operation).kind == verdict.kind)
                print(f"  sites  WRONG {verdict.why}\n         {command(name, fewest, operation)}", flush=True)


def draw_and_settle(runner: Runner, options: argparse.Namespace) -> int:
    """Several runners may draw side by side. The last of them is alone, and settles what was wrong."""
    file = options.logs / "results.txt"
    if options.anew:
        file.unlink(missing_ok=True)
    with open(options.logs / "runners.lock", "w", encoding="utf-8") as runners:
        fcntl.flock(runners, fcntl.LOCK_SH)
        draw(runner, options, file)
        fcntl.flock(runners, fcntl.LOCK_UN)
        try:
            fcntl.flock(runners, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            print("  sites  another runner still draws, and will repeat what was wrong", flush=True)
        else:
            if not options.once:
                settle(runner, options.name, file)
    sites = results.read(file)
    print(*results.summary(sites), sep="\n")
    return 1 if any(results.counts(tries).verdict.is_wrong for tries in sites.values()) else 0


if __name__ == "__main__":
    sys.exit(main())
