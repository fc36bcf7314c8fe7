#!/usr/bin/env python3
"""Runs the lab tests on a lab that is up: `run.py --name NAME [--only TEXT]… [--repeat N] [--full]
[--seed N] [--rounds N]`.

Prints one line a test, and at the end `lab: N passed, N failed`. Exit code 1 when one failed.
"""
import argparse
import sys
import time
import traceback

import harness
from suite import catalogue, harm, table

import beginning
import follow


def main():
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--name", default="lab")
    arguments.add_argument("--only", action="append",
                           help="tests whose MODULE.NAME holds this text; again: or this one")
    arguments.add_argument("--test", help="this one, by its whole MODULE.NAME")
    arguments.add_argument("--repeat", type=int, default=1)
    arguments.add_argument("--full", action="store_true", help="with the tests that take long (test_full_...)")
    arguments.add_argument("--seed", type=int, help="for tests that draw at random: the same draws again")
    arguments.add_argument("--rounds", type=int, help="for tests that go in rounds: so many")
    options = arguments.parse_args()

    lab = harness.Lab(options.name, options.seed, options.rounds)
    names = [options.test] if options.test else [
        name for name in suited_to(lab.settings)
        if (options.full or ".test_full_" not in name) and any(text in name for text in options.only or [""])]
    tests = [catalogue.test_of(name) for name in names]
    if not tests:
        arguments.error(f"no test's name holds any of {options.only}")
    passed, failed = [], []
    waiting = tests * options.repeat
    while waiting:
        test = waiting.pop(0)
        if run(lab, test):
            passed.append(test.name)
            continue
        failed.append(test.name)
        if not waiting:
            break
        try:
            lab.assert_whole()
        except harness.Failure as broken:
            print(f"  lab  STOP  the cluster was left broken; the tests after this one are not run: {broken}")
            failed.append("(cluster left broken)")
            break
    for name in failed:
        print(f"  lab  failed: {name}")
    print(f"lab: {len(passed)} passed, {len(failed)} failed")
    return 1 if failed else 0


def suited_to(settings):
    """Returns the tests that the table runs on labs with these hosts."""
    def value(options, name, default):
        return options[options.index(name) + 1] if name in options else default

    def is_suited(options):
        machines = {host for option, host in zip(options, options[1:]) if option == "--machine"}
        # What runs on the plain shape also runs beside further applications, and behind TLS.
        shapes = {settings.shape, "plain"} if settings.shape in ("site", "several") else {settings.shape}
        return (machines == set(settings.machines) and value(options, "--shape", "plain") in shapes
                and value(options, "--clusters", "1") == str(settings.clusters)
                and value(options, "--family", "debian") == settings.family)

    patterns = [pattern for shape in table.SHAPES if is_suited(shape.options.split()) for pattern in shape.tests]
    return [name for name in table.matching(patterns, catalogue.defined())
            if not (settings.shape == "site" and getattr(catalogue.function(name), "alike", False))]


def with_causes(failure):
    """Returns the failure's text. If it happened during the cleanup after another one, that one comes first."""
    earlier = failure.__context__
    if not isinstance(earlier, harness.Failure) or failure.__suppress_context__ or str(earlier) in str(failure):
        return str(failure)
    return f"{with_causes(earlier)}\nand afterwards: {failure}"


def run(lab, test):
    """Whether the test passed and left the cluster whole."""
    began = time.monotonic()
    print(f"  lab  RUN   {test.name}", flush=True)
    try:
        beginning.bring_there(lab, test.bare)
        if test.bare:  # there is nobody to serve clients
            catalogue.function(test.name)(lab)
            lab.assert_whole()
        else:
            with_clients(lab, test)
    except harness.Failure as failure:
        print(f"  lab  FAIL  {test.name} ({time.monotonic() - began:.1f} s)\n{with_causes(failure)}", flush=True)
        return False
    except Exception:  # a defect of the test itself
        print(f"  lab  FAIL  {test.name} ({time.monotonic() - began:.1f} s)\n{traceback.format_exc()}", flush=True)
        return False
    print(f"  lab  PASS  {test.name} ({time.monotonic() - began:.1f} s)", flush=True)
    return True


def with_clients(lab, test):
    """Beside clients, who are to be served whole."""
    lab.assert_whole()
    beginning.compile_pages_on_machines(lab)
    function = catalogue.function(test.name)
    lab.harm = harm.NONE
    with follow.Visitors(lab, host=getattr(function, "clients_host", "ops-01")) as visitors:
        function(lab)
        lab.assert_whole()
        felt = visitors.felt()
    print(f"    clients: {felt}", flush=True)
    too_much = lab.harm.exceeded_by(felt)
    harness.check(not too_much, f"{too_much}: {felt['first']}")


if __name__ == "__main__":
    sys.exit(main())
