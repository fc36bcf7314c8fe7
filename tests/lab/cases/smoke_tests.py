"""The smoke test keeps clients away from a release that starts well and is broken, and from a node that returns so."""
import contextlib
import time

from follow import Visitors
from half_made import YAML
from harness import check
from labkit import examples, wars
from rollouts import FAILED, PASSED, back_of, push, same_everywhere

TESTED = "/root/tested.yaml"
PROGRAM = "/etc/jettyfleet/tests.d/checkout"
FLAG = "/srv/checkout-is-broken"


def _apply(lab, text):
    lab.write("ops-01", TESTED, text)
    applied = lab.jettyfleet("apply", "-f", TESTED, "--why", "lab test")
    check(applied.code == 0, str(applied))


@contextlib.contextmanager
def _described(lab, change=examples.with_smoke_test):
    plain = lab.must("ops-01", "cat", YAML)
    _apply(lab, change(plain))
    try:
        yield
    finally:
        _apply(lab, plain)


def _release(lab, make):
    version = f"1.{time.time_ns() // 1_000_000}"
    return push(lab, make(version), version)


def _roll_out(lab, archive, *options, state):
    rollout = lab.rollout_in_background("--archive", archive, "--bake", "0s", "--why", "lab test", *options)
    report = lab.wait_for_end(rollout, 400)
    check(report["state"] == state, str(report))
    return rollout, report


def _quarantined(lab):
    return [entry["node"] for entry in lab.json("status")["clusters"][0].get("quarantined", [])]


def test_a_release_that_refuses_posts_gets_no_client(lab):
    before = same_everywhere(lab)
    with _described(lab), Visitors(lab) as visitors:
        rollout, report = _roll_out(lab, _release(lab, wars.refuses_uploads), state=FAILED)
        check("POST /counter/upload.jsp returned 403" in report["reason"], report["reason"])
        back = lab.wait_until("the rollback to begin", lambda: back_of(lab, rollout), 30)
        check(lab.wait_for_end(back, 300)["state"] == PASSED, back)
        visitors.check_that_nobody_felt_it()
    check(same_everywhere(lab) == before, "the release was not rolled back")


def test_full_a_wrong_test_is_refused_before_a_node_is_touched(lab):
    with _described(lab, lambda text: examples.with_smoke_test(text).replace("upload.jsp", "uplaod.jsp")):
        refused = lab.jettyfleet("rollout", "start", "--restart", "--why", "lab test")
    check(refused.code == 4 and "uplaod.jsp returned 404" in refused.out, str(refused))


def test_full_a_node_stays_in_quarantine_until_a_fix_is_rolled_out(lab):
    """The quarantine outlasts the rollout's lease and a restart of the coordinator."""
    with _described(lab), Visitors(lab) as visitors:
        options = ("--on-failure", "stop", "--lease", "60s")
        _, report = _roll_out(lab, _release(lab, wars.refuses_uploads), *options, state=FAILED)
        node = report["keptOut"][0]
        lab.kill_coordinator()
        time.sleep(70)
        check(_quarantined(lab) == [node], str(lab.jettyfleet("status")))
        drill = lab.jettyfleet("drill", "start", "--scenario", "evict", "--gate-deadline", "3s", "--why", "lab test")
        check(drill.code == 4 and "jettyfleet rollback" in " ".join(drill.out.split()), str(drill))
        back = lab.jettyfleet("node", "back", node)
        check(back.code == 1 and "returned 403" in back.err, str(back))
        _, report = _roll_out(lab, _release(lab, wars.refuses_uploads), state=FAILED)
        check(any("the changed nodes are not rolled back" in remark for remark in report["remarks"]), str(report))
        _, report = _roll_out(lab, _release(lab, wars.counter), state=PASSED)
        check(report["nodes"][0]["node"] == node and not _quarantined(lab), str(report))
        visitors.check_that_nobody_felt_it()


def test_full_node_back_runs_the_sites_program(lab):
    node = lab.other_than_dc()
    for host in lab.nodes:
        lab.write(host, PROGRAM, f'#!/bin/sh\n[ ! -e {FLAG} ] || {{ echo "no checkout"; exit 1; }}\n'
                                 'exec curl -fsS "$JETTYFLEET_URL/counter/"\n')
        lab.must(host, "chmod", "755", PROGRAM)
    with _described(lab, lambda text: text.replace("    ports:", "    smoke_test: {program: checkout}\n    ports:", 1)):
        out = lab.jettyfleet("node", "out", node, "--for", "1h", "--why", "lab test")
        check(out.code == 0, str(out))
        lab.must(node, "touch", FLAG)
        back = lab.jettyfleet("node", "back", node, timeout=600)
        check(back.code == 1 and "no checkout" in back.err and _quarantined(lab) == [node], str(back))
        out = lab.jettyfleet("node", "out", node, "--for", "1h", "--why", "repair")
        check(out.code == 0, str(out))
        lab.must(node, "rm", FLAG)
        back = lab.jettyfleet("node", "back", node, timeout=600)
        check(back.code == 0 and not _quarantined(lab), str(back))
    for host in lab.nodes:
        lab.must(host, "rm", PROGRAM)
