"""The coordinator dies during a node's switch, and returns after the cluster has started Jetty there again."""
import contextlib
import time

from follow import Visitors
from harness import check
from labkit import wars
from rollouts import FAILED, PASSED, back_of, push, same_everywhere
from smoke_tests import _described

STAGER = "/usr/bin/jettyfleet-stager"
SWITCHES = "/var/lib/jettyfleet-agent/switches-of-the-test"
# The first switch waits, so that the test has the time to stop the coordinator.
SLOW_STAGER = f"""#!/bin/sh
case "$*" in *switchArchive*)
    echo switch >> {SWITCHES}
    if [ "$(wc -l < {SWITCHES})" = 1 ]; then sleep 5; %s; fi
esac
exec {STAGER}.real "$@"
"""


@contextlib.contextmanager
def _slow_first_switch(lab, node, then):
    lab.must(node, "mv", STAGER, f"{STAGER}.real")
    try:
        lab.write(node, STAGER, SLOW_STAGER % then)
        lab.must(node, "chmod", "755", STAGER)
        yield
    finally:
        lab.must(node, "mv", f"{STAGER}.real", STAGER)
        lab.must(node, "rm", "-f", SWITCHES)


def _roll_out_without_the_answer(lab, archive, then):
    """Returns the rollout's id and its report. The first node's stager runs the command `then` before it switches."""
    node = lab.other_than_dc()
    with _slow_first_switch(lab, node, then):
        rollout = lab.rollout_in_background("--archive", archive, "--why", "lab test")
        lab.wait_until("the switch to begin", lambda: lab.run(node, "test", "-e", SWITCHES).code == 0, 200, pause=0.2)
        lab.must("ops-01", "systemctl", "stop", "jettyfleet-coordinator")
        try:
            lab.wait_until(f"Jetty to run on {node} again", lambda: node in lab.serving(), 300)
        finally:
            lab.must("ops-01", "systemctl", "start", "jettyfleet-coordinator")
        return rollout, lab.wait_for_end(rollout, 400)


def test_full_a_release_that_is_in_place_is_tested_before_it_gets_clients(lab):
    before, version = same_everywhere(lab), f"1.{time.time_ns() // 1_000_000}"
    with _described(lab), Visitors(lab) as visitors:
        rollout, report = _roll_out_without_the_answer(lab, push(lab, wars.refuses_uploads(version), version), "true")
        check(report["state"] == FAILED and "upload.jsp returned 403" in report["reason"], str(report))
        back = lab.wait_until("the rollback to begin", lambda: back_of(lab, rollout), 30)
        check(lab.wait_for_end(back, 300)["state"] == PASSED, back)
        visitors.check_that_nobody_felt_it()
    check(same_everywhere(lab) == before, "the release was not rolled back")


def test_full_a_node_that_still_has_its_old_release_starts_over(lab):
    version = f"1.{time.time_ns() // 1_000_000}"
    with Visitors(lab) as visitors:
        _, report = _roll_out_without_the_answer(lab, push(lab, wars.counter(version), version), "exit 1")
        check(report["state"] == PASSED, str(report))
        visitors.check_that_nobody_felt_it()
    check(lab.versions() == {version}, f"served: {lab.versions()}")
