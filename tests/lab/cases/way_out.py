"""From every state in which an operation can leave a cluster, the command that `status` prints leads to one release."""
import contextlib
import re
import shlex
import time

from clients import OTHERS
from follow import Follower, Visitors
from half_made import YAML
from harness import check
from labkit import examples, wars
from maintenance import installed
from pacemaker import idle, pcs
from rollouts import FAILED, PASSED, back_of, push, same_everywhere
from suite import harm

CHANGED = "/root/changed.yaml"
PROGRAM = "/etc/jettyfleet/tests.d/checkout"
FLAG = "/srv/checkout-is-broken"
NEWER_SCHEMA = "/srv/schema-is-newer"
ABORTED = "OPERATION_STATE_ABORTED"


def _succeeds(lab, *argv):
    answer = lab.jettyfleet(*argv, timeout=600)
    check(answer.code == 0, str(answer))


@contextlib.contextmanager
def _described(lab, change):
    lab.write("ops-01", CHANGED, change(lab.must("ops-01", "cat", YAML)))
    _succeeds(lab, "apply", "-f", CHANGED, "--why", "lab test")
    try:
        yield
    finally:
        _succeeds(lab, "apply", "-f", YAML, "--why", "lab test")


def _begin(lab, make, *options):
    version = f"1.{time.time_ns() // 1_000_000}"
    return lab.rollout_in_background("--archive", push(lab, make(version), version), "--why", "lab test", *options)


def _ends(lab, rollout, state):
    report = lab.wait_for_end(rollout, 400)
    check(report["state"] == state, str(report))
    return report


def _causes(lab):
    """Returns the cause of each node's quarantine, such as FAILED_TEST."""
    quarantined = lab.json("status")["clusters"][0].get("quarantined", [])
    return {entry["node"]: entry["cause"].removeprefix("QUARANTINE_CAUSE_") for entry in quarantined}


def _plugin(lab):
    return lab.jettyfleet("status", "--plugin").out.split()[1]


def _follow_status(lab, shown, command):
    """Checks that `status` shows the state and names the command, and runs that command as it is printed."""
    status = lab.jettyfleet("status").out
    print(re.sub(r"(?m)^", "    | ", status.split("\n\n")[0]), flush=True)
    named = re.search(r"(?m)^ *next: jettyfleet (.*)$", status)
    check(shown in status and named and named[1].startswith(command), status)
    _succeeds(lab, *shlex.split(named[1], comments=True))


def _is_healthy_on_one_release(lab):
    def is_settled():
        status = lab.jettyfleet("status")
        return status.code == 0 and "next:" not in status.out and "running:" not in status.out
    lab.wait_until("status to name nothing more", is_settled, 400, pause=1)
    lab.assert_whole()
    check(len(lab.versions()) == 1 and _plugin(lab) == "OK", str(lab.jettyfleet("status")))
    return same_everywhere(lab)


def _tell_haproxy(lab, command):
    return lab.must("lb-01", "sh", "-c", f"echo '{command}' | socat - {lab.settings.places.haproxy_socket}")


def _set_server(lab, node, setting):
    error = _tell_haproxy(lab, f"set server jetty/{node} {setting}")
    check(not error.strip(), error)


def _is_in_rotation(lab, node):
    servers = _tell_haproxy(lab, "show stat").splitlines()
    return "MAINT" not in next(line for line in servers if line.startswith(f"jetty,{node},"))


def _pause_after_the_canary(lab):
    rollout = _begin(lab, wars.counter, "--bake", "0s", "--canary", "1", "--pause-after-canaries")
    lab.wait_until("the rollout to pause", lambda: lab.report(rollout)["state"].endswith("_PAUSED"), 240)
    return rollout


def test_full_a_paused_rollout_is_resumed(lab):
    before = same_everywhere(lab)
    rollout = _pause_after_the_canary(lab)
    check(_plugin(lab) == "OK", "a planned pause raises an alarm")
    _follow_status(lab, "paused:", "deploy --continue")
    _ends(lab, rollout, PASSED)
    check(_is_healthy_on_one_release(lab) != before, "nothing was deployed")


def test_full_an_aborted_rollout_is_rolled_back(lab):
    before = same_everywhere(lab)
    rollout = _pause_after_the_canary(lab)
    lab.jettyfleet("rollout", "abort", rollout, "--why", "lab test")
    _ends(lab, rollout, ABORTED)
    check(_plugin(lab) == "WARNING", "two releases raise no warning")
    _follow_status(lab, "unfinished:", "rollback")
    check(_is_healthy_on_one_release(lab) == before, "the release was not rolled back")
    again = lab.jettyfleet("rollout", "rollback", "--why", "lab test")
    check(again.code != 0 and same_everywhere(lab) == before, str(again))


def test_full_a_release_that_has_failed_its_test_stays_out_and_is_rolled_back(lab):
    """The quarantine outlasts a restart of the coordinator, `route restore`, and a load balancer that forgets it."""
    before = same_everywhere(lab)
    with _described(lab, examples.with_smoke_test):
        rollout = _begin(lab, wars.refuses_uploads, "--bake", "0s", "--on-failure", "pause")
        node = _ends(lab, rollout, FAILED)["keptOut"][0]
        lab.kill_coordinator()
        lab.wait_until("the agents to report", lambda: f"{node} gets no traffic" in lab.jettyfleet("status").out, 30)
        check(_causes(lab) == {node: "FAILED_TEST"}, str(lab.jettyfleet("status")))
        restored = lab.jettyfleet("route", "restore", node, "--why", "lab test")
        check("in quarantine" in restored.out + restored.err and not _is_in_rotation(lab, node), str(restored))
        # The quarantine looks only at the state. With weight 0, this step does not itself send clients to the node.
        _set_server(lab, node, "weight 0")
        _set_server(lab, node, "state ready")
        lab.wait_until("the server to be taken out again", lambda: not _is_in_rotation(lab, node), 10)
        _set_server(lab, node, "weight 100%")
        _follow_status(lab, "paused:", "rollback")
        resumed = lab.jettyfleet("rollout", "resume", rollout)
        check(resumed.code != 0 and "cannot be resumed" in resumed.err, str(resumed))
        check(_is_healthy_on_one_release(lab) == before, "the release was not rolled back")


def test_full_a_release_that_has_failed_with_clients_needs_more_than_a_test(lab):
    before = same_everywhere(lab)
    with Follower(lab, "ops-01", "python3", "-c", OTHERS):
        time.sleep(10)
        rollout = _begin(lab, lambda version: wars.with_errors(version, 10), "--bake", "3m", "--on-failure", "stop")
        node = _ends(lab, rollout, FAILED)["keptOut"][0]
    check(_causes(lab) == {node: "FAILED_RELEASE"}, str(lab.jettyfleet("status")))
    back = lab.jettyfleet("node", "back", node)
    check(back.code != 0 and "--force" in back.err and not _is_in_rotation(lab, node), str(back))
    _follow_status(lab, "unfinished:", "rollback")
    check(_is_healthy_on_one_release(lab) == before, "the release was not rolled back")


def _deploy_release_that_depends_on_its_host(lab):
    _ends(lab, _begin(lab, lambda version: wars.fails_if_exists(version, FLAG, NEWER_SCHEMA), "--bake", "0s"), PASSED)


def test_full_a_node_that_a_task_has_made_worse_is_held_until_it_is_repaired(lab):
    _deploy_release_that_depends_on_its_host(lab)
    with installed(lab, "breaks", f'#!/bin/sh\n[ "$1" = plan ] || touch {FLAG}\n'):
        with Follower(lab, "ops-01", "python3", "-c", OTHERS):
            time.sleep(10)
            node = _ends(lab, lab.rollout_in_background("--task", "breaks", "--why", "lab test"), FAILED)["keptOut"][0]
        check(_causes(lab) == {node: "WORSE"} and not _is_in_rotation(lab, node), str(lab.jettyfleet("status")))
        again = lab.jettyfleet("rollout", "start", "--task", "breaks", "--why", "lab test", timeout=200)
        changed = [host for host in lab.nodes if lab.run(host, "test", "-e", FLAG).code == 0]
        check(again.code == 4 and changed == [node], f"the task has run on {changed}: {again}")
    lab.must(node, "rm", FLAG)
    _follow_status(lab, f"{node} gets no traffic", f"node back {node}")
    _is_healthy_on_one_release(lab)


def test_full_a_node_that_crashes_since_a_task_is_restarted_when_it_is_repaired(lab):
    _deploy_release_that_depends_on_its_host(lab)
    with installed(lab, "breaks", f'#!/bin/sh\n[ "$1" = plan ] || touch {NEWER_SCHEMA}\n'):
        for is_repaired_at_once in (True, False):
            node = _ends(lab, lab.rollout_in_background("--task", "breaks", "--why", "lab test"), FAILED)["keptOut"][0]
            if not is_repaired_at_once:
                lab.wait_until("Pacemaker to record the crash",
                               lambda: "failed action" in lab.jettyfleet("status").out, 60)
            lab.must(node, "rm", NEWER_SCHEMA)
            _follow_status(lab, f"{node} gets no traffic", f"restart {lab.name} --node {node}")
            _is_healthy_on_one_release(lab)


def test_full_a_rollback_to_a_release_that_no_longer_starts_stops_at_its_first_node(lab):
    _deploy_release_that_depends_on_its_host(lab)
    _ends(lab, _begin(lab, wars.counter, "--bake", "0s"), PASSED)
    current = same_everywhere(lab)
    lab.harms(harm.STOP)
    for host in lab.nodes:
        lab.must(host, "touch", NEWER_SCHEMA)
    try:
        with Visitors(lab) as visitors:
            rollback = lab.jettyfleet("rollback", "--why", "lab test", timeout=400)
            check(rollback.code == 1 and list(_causes(lab).values()) == ["FAILED_TEST"], str(rollback))
            _follow_status(lab, "gets no traffic", "deploy")
            check(_is_healthy_on_one_release(lab) == current, "the node did not get the release of its peers")
            visitors.check_that_nobody_felt_it()
    finally:
        for host in lab.nodes:
            lab.must(host, "rm", NEWER_SCHEMA)


def test_full_a_node_that_is_out_by_hand_and_fails_its_test_is_returned(lab):
    node = lab.other_than_dc()
    for host in lab.nodes:
        lab.write(host, PROGRAM, f"#!/bin/sh\n[ ! -e {FLAG} ]\n")
        lab.must(host, "chmod", "755", PROGRAM)

    def with_program(text):
        return text.replace("    ports:", "    smoke_test: {program: checkout}\n    ports:", 1)
    with _described(lab, with_program), Visitors(lab) as visitors:
        _succeeds(lab, "node", "out", node, "--for", "1h", "--why", "lab test")
        check(_plugin(lab) == "OK", "a planned absence raises an alarm")
        _follow_status(lab, "lab test", f"node back {node}")
        _is_healthy_on_one_release(lab)

        lab.must(node, "touch", FLAG)
        restart = ("--restart", "--node", node, "--smoke-test", "no-trial", "--bake", "0s", "--why", "lab test")
        _ends(lab, lab.rollout_in_background(*restart), FAILED)
        check(_causes(lab) == {node: "FAILED_TEST"} and _plugin(lab) == "CRITICAL", str(lab.jettyfleet("status")))
        lab.must(node, "rm", FLAG)
        _follow_status(lab, f"{node} gets no traffic", f"node back {node}")
        _is_healthy_on_one_release(lab)
        visitors.check_that_nobody_felt_it()
    for host in lab.nodes:
        lab.must(host, "rm", PROGRAM)


def test_full_a_reinstalled_node_with_a_wrong_release_is_held_and_corrected(lab):
    """No command is needed, so `status` names none."""
    _ends(lab, _begin(lab, wars.counter, "--bake", "0s"), PASSED)
    current, node = same_everywhere(lab), lab.other_than_dc()
    lab.harms(harm.STOP)
    lab.put(node, f"{lab.settings.places.jetty_base}/webapps/counter.war", wars.counter("0.1"))
    lab.must(node, "sh", "-c", "rm /var/lib/jettyfleet-agent/installation-id && systemctl restart jettyfleet-agent")
    lab.wait_until("the quarantine", lambda: _causes(lab) == {node: "WRONG_RELEASE"}, 60, pause=0.2)
    check(_is_healthy_on_one_release(lab) == current, "the release was not corrected")


def test_full_a_node_whose_task_outlasts_the_night_returns_when_it_is_tested(lab):
    node, task = lab.other_than_dc(), "/etc/jettyfleet/tasks.d/slow"
    lab.write(node, task, '#!/bin/sh\n[ "$1" = plan ] || sleep 25\n')
    lab.must(node, "chmod", "755", task)
    night = lab.rollout_in_background("--task", "slow", "--node", node, "--why", "lab test")
    lab.wait_until("the task to run", lambda: lab.run(node, "pgrep", "-fx", "sleep 25").code == 0, 120)
    lab.jettyfleet("rollout", "abort", night, "--why", "lab test")
    lab.wait_until("the quarantine", lambda: _causes(lab) == {node: "UNTESTED"}, 120, pause=0.2)
    _is_healthy_on_one_release(lab)
    lab.must(node, "rm", task)


def test_full_a_virtual_ip_stays_away_from_a_node_in_quarantine(lab):
    own = lab.must("node-01", "sh", "-c", "getent ahostsv4 node-01 | head -1 | cut -d' ' -f1").strip()
    address = f"{own.rsplit('.', 1)[0]}.250"
    clone = re.search(r'<clone id="([^"]+)"', lab.cib())[1]

    def holders():
        return [node for node in lab.nodes if address in lab.must(node, "ip", "-4", "addr")]
    pcs(lab, "resource", "create", "vip", "ocf:heartbeat:IPaddr2", f"ip={address}", "cidr_netmask=24")
    pcs(lab, "constraint", "colocation", "add", "vip", "with", clone)
    try:
        with _described(lab, examples.with_smoke_test):
            rollout = _begin(lab, wars.refuses_uploads, "--bake", "0s", "--on-failure", "stop")
            node = _ends(lab, rollout, FAILED)["keptOut"][0]
            lab.wait_until("the ban", lambda: "jettyfleet-quarantine-" in lab.cib(), 30)
            pcs(lab, "constraint", "location", "add", "vip-prefers", "vip", node, "1000")
            idle(lab)
            check(holders() and node not in holders(), f"the address is on {holders()}")
            pcs(lab, "constraint", "delete", "vip-prefers")
            _follow_status(lab, "unfinished:", "rollback")
            _is_healthy_on_one_release(lab)
    finally:
        lab.run(lab.dc(), "pcs", "resource", "delete", "vip")
        idle(lab)


def test_full_a_canary_that_misses_the_second_attempt_returns_and_is_rolled_back(lab):
    before = same_everywhere(lab)
    node = lab.other_than_dc()
    lab.harms(harm.STOP)
    version = f"1.{time.time_ns() // 1_000_000}"
    # With one of three nodes off and one out, one is left.
    options = ["--archive", push(lab, wars.counter(version), version), "--min-serving", "1", "--why", "lab test"]
    first = lab.rollout_in_background(*options, "--canary", node, "--on-failure", "rollback", "--gate-deadline", "30s")
    lab.wait_for_step(first, "DONE", node)
    lab.must(node, "pcs", "cluster", "stop", timeout=180)
    try:
        _ends(lab, first, FAILED)
        _ends(lab, lab.wait_until("the rollback to begin", lambda: back_of(lab, first), 30), PASSED)
        _ends(lab, lab.rollout_in_background(*options), PASSED)
        status = lab.jettyfleet("status").out
        check("next:" not in status, status)
    finally:
        lab.must(node, "pcs", "cluster", "start")
    lab.wait_until("the node to catch up", lambda: node in lab.serving(), 120)
    check(_is_healthy_on_one_release(lab) != before, "nothing was deployed")
    _succeeds(lab, "rollback", "--why", "lab test")
    check(_is_healthy_on_one_release(lab) == before, "the release was not rolled back")


@contextlib.contextmanager
def _switched_off(lab, node):
    """Stops the cluster on the node, and afterwards waits until the node has caught up."""
    lab.harms(harm.STOP)
    lab.must(node, "pcs", "cluster", "stop", timeout=180)
    try:
        yield
    finally:
        lab.must(node, "pcs", "cluster", "start")
    lab.wait_until("the node to catch up", lambda: node in lab.serving(), 120)


def test_full_a_node_that_misses_two_deployments_is_rolled_back_with_its_peers(lab):
    before = same_everywhere(lab)
    with _switched_off(lab, lab.other_than_dc()):
        # With one of three nodes off and one out, one is left.
        reports = [_ends(lab, _begin(lab, wars.counter, "--min-serving", "1"), PASSED) for _ in range(2)]
    first, second = (report["spec"]["rollout"]["sha256"] for report in reports)
    check(_is_healthy_on_one_release(lab) == second, "the node did not catch up")
    for release in (first, before):
        _succeeds(lab, "rollout", "rollback", "--why", "lab test")
        check(_is_healthy_on_one_release(lab) == release, f"the nodes did not go back to {release}")


def test_full_a_rollback_without_a_node_goes_by_the_lowered_min_serving(lab):
    before = same_everywhere(lab)
    _ends(lab, _begin(lab, wars.counter), PASSED)
    with _described(lab, lambda text: text.replace("min_serving: 2", "min_serving: 1")):
        with _switched_off(lab, lab.other_than_dc()):
            _succeeds(lab, "rollback", "--why", "lab test")
        check(_is_healthy_on_one_release(lab) == before, "the release was not rolled back")


def test_full_refused_deployments_do_not_keep_a_node_out_after_its_standby(lab):
    before = same_everywhere(lab)
    node = lab.other_than_dc()
    lab.harms(harm.STOP)

    def has_release_attribute():
        return before in lab.must(lab.dc(), "pcs", "node", "attribute", node)
    pcs(lab, "node", "standby", node, "--wait=120")
    try:
        for _ in range(2):
            _ends(lab, _begin(lab, wars.counter), "OPERATION_STATE_REFUSED")
            check(has_release_attribute(), "the refused deployment has removed the node's release attribute")
    finally:
        pcs(lab, "node", "unstandby", node)
    check(_is_healthy_on_one_release(lab) == before, "a release was deployed")
