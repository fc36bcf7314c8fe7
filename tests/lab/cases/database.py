"""The database that holds the sessions is away at the worst moment of a deployment with the default options."""
import re
import time

from harness import check
from labkit import wars
from rollouts import PASSED, push, same_everywhere
from suite import harm

# Jetty needs at most this long to try its database, and HAProxy and PostgreSQL to notice that it is back.
OUTAGE_SECONDS = 40


def test_full_a_node_that_starts_during_an_outage_does_not_roll_a_good_release_back(lab):
    lab.harms(harm.errors(OUTAGE_SECONDS))
    version = f"2.{time.time_ns() // 1_000_000}"
    started = lab.rollout_in_background("--archive", push(lab, wars.counter(version), version))
    node = lab.wait_for_step(started, "PORT_BOUND")
    lab.must("ops-01", "systemctl", "stop", "postgresql")
    try:
        lab.wait_until(f"the application to fail on {node}", lambda: "503" == lab.run(
            "ops-01", "curl", "-so", "/dev/null", "-m", "2", "-w", "%{http_code}", f"{lab.url(node)}/counter/").out, 30)
    finally:
        lab.must("ops-01", "systemctl", "start", "postgresql")
    report = lab.wait_for_end(started)
    check("had a problem while the node started" in report["reason"], str(report))

    status = lab.jettyfleet("status")
    check(re.search(rf"next: jettyfleet rollout resume {started}\b", status.out), str(status))
    resumed = lab.jettyfleet("rollout", "resume", started, timeout=600)
    check(resumed.code == 0 and lab.wait_for_end(f"{started}-part2", 600)["state"] == PASSED, str(resumed))
    same_everywhere(lab)
    check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")
