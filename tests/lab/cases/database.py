"""The database that holds the sessions is away at the worst moment of a deployment with the default options."""
import time

from harness import check
from labkit import wars
from rollouts import PASSED, push, same_everywhere
from suite import harm

# The outage ends when the application has failed to start, and the test waits for that at most this long.
LONGEST_OUTAGE = 30


def test_full_a_node_that_starts_during_an_outage_does_not_roll_a_good_release_back(lab):
    # PostgreSQL needs some seconds to stop and to start.
    lab.harms(harm.errors(LONGEST_OUTAGE + 10))
    version = f"2.{time.time_ns() // 1_000_000}"
    started = lab.rollout_in_background("--archive", push(lab, wars.counter(version), version))
    node = lab.wait_for_step(started, "PORT_BOUND")
    lab.must("ops-01", "systemctl", "stop", "postgresql")
    try:
        curl = ("curl", "-so", "/dev/null", "-m", "2", "-w", "%{http_code}", f"{lab.url(node)}/counter/")
        lab.wait_until(f"the application to fail on {node}", lambda: lab.run("ops-01", *curl).out == "503",
                       LONGEST_OUTAGE)
    finally:
        lab.must("ops-01", "systemctl", "start", "postgresql")
    report = lab.wait_for_end(started)
    check("had a problem while the node started" in report["reason"], str(report))

    check(report["consequence"]["next"] == "NEXT_RETRY", f"the rollout does not go on by itself: {report}")
    check(lab.wait_for_end(f"{started}-part2", 600)["state"] == PASSED, "the second start has not helped")
    same_everywhere(lab)
    check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")
