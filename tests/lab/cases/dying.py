"""Archives with which Jetty does not stay up: whatever they do, every node goes back to what it had."""
import time

from follow import Visitors
from harness import check
from labkit import wars
from pacemaker import pcs
from rollouts import FAILED, PASSED, back_of, push, same_everywhere
from suite import harm


def _version():
    return f"1.{time.time_ns() // 1_000_000}"


def _ends(lab, rollout):
    """The rollback that follows by itself, in as many tries as it takes."""
    back = lab.wait_until("the rollback to begin", lambda: back_of(lab, rollout), 30)
    report = lab.wait_for_end(back, 400)
    check(report["state"] == PASSED, str(report))
    return report


def _is_taken_back(lab, war, reason):
    """Nobody ever gets a node on which it does not serve, so nobody feels it."""
    before = same_everywhere(lab)
    with Visitors(lab) as visitors:
        rollout = lab.rollout_in_background("--archive", push(lab, war), "--bake", "5s", "--step-deadline", "40s",
                                            "--why", "lab test")
        report = lab.wait_for_end(rollout, 400)
        check(report["state"] == FAILED, str(report))
        check(any(word in report["reason"] for word in reason), f"the report does not say why: {report['reason']}")
        _ends(lab, rollout)
        visitors.check_that_nobody_felt_it()
    check(same_everywhere(lab) == before, "the rollback left something else than was there before")


def test_full_one_that_ends_jetty_at_its_start_is_taken_back(lab):
    _is_taken_back(lab, wars.ends_jetty(_version()), ["failed on node-", "exited while"])


def test_full_one_that_is_killed_as_for_memory_is_taken_back(lab):
    _is_taken_back(lab, wars.ends_jetty(_version(), by_kill=True), ["failed on node-", "exited while"])


def test_full_one_that_needs_a_newer_java_is_taken_back(lab):
    _is_taken_back(lab, wars.needs_newer_java(), ["could not start the context"])


def test_full_one_that_lives_on_without_memory_is_taken_back(lab):
    _is_taken_back(lab, wars.runs_out_of_memory(), ["the expected HTTP response"])


def test_full_one_that_dies_after_it_has_passed_goes_back_at_the_first_try(lab):
    """On every node, one after the other, and again and again; and one node is off by then."""
    before = same_everywhere(lab)
    lab.harms(harm.errors(60))  # all instances may be dead at once
    # The lab's own min_serving would let no serving node leave while another is off.
    margin = ("--min-serving", str(len(lab.nodes) - 2))
    version = _version()
    archive = push(lab, wars.ends_jetty(version, after_s=90), version)
    began = time.monotonic()
    rollout = lab.rollout_in_background("--archive", archive, "--bake", "0s", "--baseline", "1s", *margin,
                                        "--why", "lab test")
    report = lab.wait_for_end(rollout, 400)
    if report["state"] == FAILED:  # on a slow lab the first dies while the last is visited
        check(time.monotonic() - began > 90, f"it failed before its time: {report['reason']}")
        _ends(lab, rollout)
    else:
        check(report["state"] == PASSED, str(report))
        off = lab.other_than_dc()
        lab.must(off, "pcs", "cluster", "stop")
        try:
            lab.wait_until("it to die", lambda: "failed on node-" in lab.jettyfleet("status").out, 200, pause=2)
            back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=600)
            check(back.code == 0, str(back))
        finally:
            lab.must(off, "pcs", "cluster", "start")
        lab.wait_until("the node that was off to catch up", lambda: len(lab.serving()) == len(lab.nodes), 120)
    check(same_everywhere(lab) == before, "not every node went back")


def test_full_a_node_that_is_in_standby_during_the_rollback_serves_again(lab):
    """Unlike a reboot, a standby keeps the failures that Pacemaker has recorded for the node."""
    before = same_everywhere(lab)
    node = lab.other_than_dc()
    rollout = lab.rollout_in_background("--archive", push(lab, wars.ends_jetty(_version())), "--canary", node,
                                        "--on-failure", "pause", "--why", "lab test")
    report = lab.wait_for_end(rollout, 400)
    check(report["state"] == FAILED, str(report))
    lab.wait_until("Pacemaker to record the failure", lambda: f"failed on {node}" in lab.jettyfleet("status").out, 90)
    pcs(lab, "node", "standby", node, "--wait=120")
    try:
        back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)
        check(back.code == 0, str(back))
    finally:
        pcs(lab, "node", "unstandby", node)
    lab.assert_whole(180)
    check(same_everywhere(lab) == before, "not every node went back")
