"""What real clients get, as HAProxy counts it, and what is kept of an instance that answers nobody."""
import time

from follow import Follower
from harness import check
from labkit import wars
from recover import after_failed_probes, cleanup, described, until_another_serves
from rollouts import FAILED, PASSED, back_of, push
from suite import harm

NODE = "node-02"
# 300 requests/s to a page that the test traffic never asks for: "SECONDS REQUESTS ERRORS" every half second.
OTHERS = """
import http.client, sys, threading, time
counts = [[0, 0] for _ in range(30)]
def visit(user):
    line = None
    while True:
        began = time.monotonic()
        try:
            line = line or http.client.HTTPConnection("lb-01", timeout=5)
            line.request("GET", "/counter/other.jsp")
            answer = line.getresponse()
            answer.read()
            counts[user][1] += answer.status >= 500
        except (OSError, http.client.HTTPException):
            line, counts[user][1] = None, counts[user][1] + 1
        counts[user][0] += 1
        time.sleep(max(0, 0.1 - time.monotonic() + began))
for user in range(len(counts)):
    threading.Thread(target=visit, args=[user], daemon=True).start()
while True:
    time.sleep(0.5)
    print(time.time(), sum(c[0] for c in counts), sum(c[1] for c in counts), flush=True)
"""


def _rolled_out(lab, one_in, *options, state):
    version = f"1.{time.time_ns() // 1_000_000}"
    rollout = lab.rollout_in_background("--archive", push(lab, wars.with_errors(version, one_in), version), "--why",
                                        "lab test", *options)
    report = lab.wait_for_end(rollout, 600)
    check(report["state"] == state, str(report))
    return rollout, report


def _errors_of_real_clients_cause_a_rollback(lab, seconds_before):
    canary = lab.other_than_dc()
    with Follower(lab, "ops-01", "python3", "-c", OTHERS) as others:
        time.sleep(seconds_before)
        rollout, report = _rolled_out(lab, 50, "--canary", canary, "--bake", "3m", "--budget-client-errors", "20",
                                      state=FAILED)
        check("real" in report["reason"] and canary in report["reason"], report["reason"])
        check(int(report["traffic"].get("failures", 0)) == 0, "the test traffic met them, too")
        back = lab.wait_until("the rollback to begin", lambda: back_of(lab, rollout), 30)
        check(lab.wait_for_end(back, 300)["state"] == PASSED, back)
        seen = [tuple(map(float, line.split())) for line in others.lines()]
        spent = next(at for at, _, errors in seen if errors > 20)
        last = max(at for (at, _, errors), (_, _, before) in zip(seen[1:], seen) if errors > before)
        print(f"    the last error came {last - spent:.1f} s after the budget was spent", flush=True)
        check(last - spent < 10, "it took too long")


def test_a_new_page_that_fails_for_real_clients_causes_a_rollback(lab):
    before = lab.versions()
    _errors_of_real_clients_cause_a_rollback(lab, seconds_before=10)
    check(lab.versions() == before, f"the nodes serve {lab.versions()}, and served {before}")


def test_full_errors_that_only_real_clients_see_take_a_release_back(lab):
    first, _ = _rolled_out(lab, 0, "--bake", "0s", state=PASSED)
    _errors_of_real_clients_cause_a_rollback(lab, seconds_before=60)
    lab.jettyfleet("rollout", "rollback", first, "--why", "lab test", timeout=400)


def test_full_a_site_that_always_has_errors_is_not_disturbed(lab):
    first, _ = _rolled_out(lab, 50, "--bake", "0s", state=PASSED)
    with Follower(lab, "ops-01", "python3", "-c", OTHERS):
        time.sleep(60)
        second, report = _rolled_out(lab, 50, "--bake", "20s", state=PASSED)
        clients = report["clients"]
        print(f"    {clients['errors']} errors, {clients['expected']} were expected", flush=True)
        check(int(clients["errors"]) > 40, str(clients))
    for rollout in (second, first):
        lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)


def test_full_of_an_instance_whose_threads_are_blocked_the_dumps_are_kept(lab):
    first, _ = _rolled_out(lab, 0, "--bake", "0s", state=PASSED)

    def block(_):
        ask = "curl -s -m 300 http://localhost:8080/counter/block.jsp >/dev/null 2>&1"
        lab.must(NODE, "sh", "-c", f"for i in $(seq 260); do {ask} & done")
    with described(lab, after_failed_probes(lab, 5)):
        lab.harms(harm.HANG)
        events = until_another_serves(lab, block, 200)
        cleanup(lab)
    check("evidence" in events, events)
    kept = lab.json("evidence", "list")["evidence"][-1]["evidence"]
    check(int(kept["threadDumps"]) == 3, str(kept))
    shown = lab.jettyfleet("evidence", "show", kept["id"])
    check(shown.code == 0 and shown.out.count("block_jsp") > 100, shown.out[:2000])
    lab.jettyfleet("rollout", "rollback", first, "--why", "lab test", timeout=400)
