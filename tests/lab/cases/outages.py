"""The worst hour: nodes that serve nobody get what mends them, by a rollout as on any other day; and the coordinator's
host loses power while a node is out."""
import time

from balancers import edited
from beginning import without_ops_01
from follow import Visitors
from harness import check
from labkit import wars
from rollouts import PASSED, TARGET, nobody_felt_it, push, same_everywhere
from suite import harm

# These scripts run on the load balancer, with the nodes as their arguments.
ASK_HAPROXY = 'ask() { echo "$1" | socat - /run/haproxy/admin.sock; }\n'
RESET_HEALTH = ASK_HAPROXY + 'for node; do ask "set server jetty/$node health up"; done'
MARK_PEERS_DOWN_AT_DRAIN = ASK_HAPROXY + """
    until drained=$(ask "show stat" | grep ,DRAIN); do sleep 0.05; done
    for node; do echo "$drained" | grep -q ",$node," || ask "set server jetty/$node health down"; done"""


def _copied_by_hand(lab, war, nodes):
    """As somebody does who is in a hurry: without a drain, a record or a way back."""
    for node in nodes:
        lab.put(node, TARGET, war)
        lab.must(node, "systemctl", "restart", "--no-block", lab.settings.places.jetty_unit)


def _mended(lab, war, nodes):
    """Returns the report of the rollout that brings all of them back."""
    version = f"1.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    _copied_by_hand(lab, war, nodes)

    def plan():
        return lab.jettyfleet("rollout", "plan", "--archive", archive).out
    lab.wait_until("the plan to name who serves nobody",
                   lambda: all(f"{node} is not serving" in plan() for node in nodes), 90, pause=2)
    started = lab.rollout_in_background("--archive", archive, "--bake", "5s", "--why", "lab test")
    report = lab.wait_for_end(started, 300)
    check(report["state"] == PASSED, str(report))
    same_everywhere(lab)
    check(lab.versions() == {version}, f"served: {lab.versions()}")
    visited = [visit["node"] for visit in report["nodes"]]
    check(set(visited[:len(nodes)]) == set(nodes), f"those that serve nobody come first, not {visited}")
    return report


def test_a_release_mends_nodes_that_serve_nobody(lab):
    lab.harms(harm.errors(45))
    _mended(lab, wars.does_not_deploy(), lab.nodes)


def test_full_a_release_mends_nodes_whose_jetty_does_not_start(lab):
    lab.harms(harm.errors(60))
    _mended(lab, wars.ends_jetty("0"), lab.nodes)


def test_full_a_release_mends_one_node_and_nobody_feels_it(lab):
    lab.harms(harm.CUT)  # the copy by hand
    nobody_felt_it(lab, _mended(lab, wars.does_not_deploy(), [lab.other_than_dc()]))


def test_full_a_fix_is_deployed_if_haproxy_confirms_the_outage_during_the_first_drain(lab):
    version = f"1.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    lab.harms(harm.errors(120))
    with edited(lab, "s/ fall 2 / fall 400 /"):
        lab.must("lb-01", "sh", "-ec", RESET_HEALTH, "sh", *lab.nodes)
        _copied_by_hand(lab, wars.lacks_its_database(), lab.nodes)

        def returns_errors(node):
            return "error: 500" in lab.run("lb-01", "curl", "-fsSm5", f"{lab.url(node)}/counter/health.jsp").err
        lab.wait_until("every node to be broken", lambda: all(map(returns_errors, lab.nodes)), 90)
        started = lab.rollout_in_background("--archive", archive)
        lab.must("lb-01", "timeout", "90", "sh", "-ec", MARK_PEERS_DOWN_AT_DRAIN, "sh", *lab.nodes, timeout=100)
        report = lab.wait_for_end(started, 400)
    check(report["state"] == PASSED and lab.versions() == {version}, str(report))


def test_the_budget_applies_again_once_the_broken_node_serves(lab):
    lab.harms(harm.errors(60))
    node = lab.other_than_dc()
    version = f"1.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.fails_in_long_sessions(version), version)
    _copied_by_hand(lab, wars.does_not_deploy(), [node])
    lab.wait_until("the plan to name the broken node",
                   lambda: f"{node} is not serving" in lab.jettyfleet("rollout", "plan", "--archive", archive).out, 90)
    report = lab.wait_for_end(lab.rollout_in_background("--archive", archive), 300)
    # A good release ends the node's quarantine, which the next test needs whether this one passes or not.
    _mended(lab, war=None, nodes=[])
    check(report["code"] == "RESULT_CODE_BUDGET_EXCEEDED" and "test requests" in report["reason"], str(report))
    check([(one["node"], one["verdict"]) for one in report["realTraffic"]] == [(node, "VERDICT_WORSE")], str(report))
    check(report["keptOut"] == [node], str(report))
    check("REMARK_CODE_ROLLBACK_OMITTED" in {remark["code"] for remark in report["codedRemarks"]}, str(report))


def _has_no_power(lab):
    lab.do("crash", "ops-01")
    return lambda: lab.do("boot", "ops-01")


def _hears_no_agent(lab):
    """Its own connections stay, as those of the client on its host."""
    own = lab.must("ops-01", "hostname", "-I").split()[0]
    others = f"!= {{ 127.0.0.1, {own} }}"
    lab.must("ops-01", "nft", "table inet cut_off {" + "".join(
        f"chain {hook} {{ type filter hook {hook} priority 0; tcp {port} 7411 ip {other} {others} drop; }}\n"
        for hook, port, other in (("input", "dport", "saddr"), ("output", "sport", "daddr"))) + "}")
    return lambda: lab.must("ops-01", "nft", "delete", "table", "inet", "cut_off")


def _goes_on(lab, minutes, *what, without=_has_no_power):
    with Visitors(lab, host="lb-01") as visitors:
        rollout = lab.rollout_in_background(*what, "--bake", "5s", "--why", "lab test")
        node = lab.wait_for_step(rollout, "LEAVE")
        end = without(lab)
        try:
            # Its lease would last for another 90 s.
            lab.wait_until(f"{node} to serve without a coordinator", lambda: len(lab.serving()) == len(lab.nodes), 60)
            time.sleep(minutes * 60)
        finally:
            end()
        lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("status").code in (0, 1), 120)
        report = lab.wait_for_end(rollout, 600)
        check(report["state"] == PASSED, str(report))
        visitors.check_that_nobody_felt_it()


@without_ops_01
def test_full_a_rollout_goes_on_after_the_coordinators_host_lost_power(lab):
    version = f"1.{time.time_ns() // 1_000_000}"
    _goes_on(lab, 2, "--archive", push(lab, wars.counter(version), version))
    check(lab.versions() == {version}, f"served: {lab.versions()}")


@without_ops_01
def test_full_a_restart_goes_on_after_the_coordinators_host_lost_power(lab):
    _goes_on(lab, 2, "--restart")


def test_full_a_restart_goes_on_after_the_coordinator_heard_no_agent(lab):
    _goes_on(lab, 2, "--restart", without=_hears_no_agent)
