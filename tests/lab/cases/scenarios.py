"""Drills, those that hit a node without warning above all: each passes and leaves nothing. That each ends without us
is shown in kills_faults.py."""
import time

from harness import BRIEF, check
from suite import harm


def _report(lab, scenario, *options):
    drill = lab.jettyfleet("drill", "start", "--scenario", scenario, "--why", "lab test", *BRIEF, *options)
    report = lab.json("drill", "report")
    return drill, report


def _leaves_nothing(lab):
    failures = lab.must(lab.nodes[0], "crm_mon", "-1", "--output-as=xml")
    check("<failure " not in failures, f"a failed action is left: {failures[-3000:]}")
    for host in lab.nodes:
        tables = lab.must(host, "nft", "list", "tables")
        check("jettyfleet" not in tables, f"{host}: {tables}")


def _every_scenario(lab, nodes, *options):
    lab.harms(nodes * sum(harm.OF_SCENARIO.values(), harm.NONE))
    series = lab.jettyfleet("drill", "start", "--scenario", "all", "--allow-fencing", "--why", "lab test", *BRIEF,
                            *options, timeout=2400)
    check(series.code == 0, str(series))
    not_run = [line.split()[0] for line in series.out.splitlines() if line.split()[1:3] == ["not", "run"]]
    check(not_run == ([] if lab.settings.sessions == "jdbc" else ["store-outage"]), str(series))
    _leaves_nothing(lab)
    return series


def test_a_fault_of_each_kind_on_one_node(lab):
    """One that the cluster mends, one that a lease ends, and one that ends in fencing."""
    node = lab.other_than_dc()
    for scenario in ("unit-kill", "unit-freeze", "node-crash"):
        lab.harms(harm.OF_SCENARIO[scenario])
        drill, _ = _report(lab, scenario, "--allow-fencing", "--node", node)
        check(drill.code == 0, str(drill))
    _leaves_nothing(lab)


def test_full_every_scenario_on_one_node(lab):
    _every_scenario(lab, 1, "--node", lab.other_than_dc())
    drills = reversed(lab.json("drill", "list")["operations"])
    killed = next(drill["id"] for drill in drills if drill["spec"]["scenario"] == "SCENARIO_UNIT_KILL")
    visit = lab.report(killed)["nodes"][0]
    for milestone in ("leave", "noticed", "returnUnit", "returnHttp", "returnLb", "returnIdle"):
        check(milestone in visit, f"no {milestone} in {visit}")


def test_full_every_scenario_on_every_node(lab):
    _every_scenario(lab, len(lab.nodes))


def test_without_consent_nothing_is_fenced(lab):
    refused = lab.jettyfleet("drill", "start", "--scenario", "node-crash", "--why", "lab test")
    check(refused.code == 2 and "--allow-fencing" in refused.err, str(refused))


def test_a_node_that_would_not_come_back_is_not_fenced(lab):
    node = lab.other_than_dc()
    lab.must(node, "systemctl", "disable", "pacemaker.service")
    try:
        drill, report = _report(lab, "node-crash", "--allow-fencing", "--node", node)
        check(drill.code == 4, str(drill))
        check("start at boot" in report["reason"] and "pacemaker" in report["reason"], str(report))
    finally:
        lab.must(node, "systemctl", "enable", "pacemaker.service")


def test_a_budget_too_tight_restores(lab):
    lab.harms(harm.HANG)
    drill, report = _report(lab, "unit-freeze", "--node", lab.other_than_dc(), "--budget-lost", "0")
    check(drill.code == 1, str(drill))
    check(report["state"] == "OPERATION_STATE_FAILED" and "lost; the limit is 0" in report["reason"], str(report))


def _goes_on_after_the_coordinators_death(lab, scenario, step):
    lab.harms(harm.OF_SCENARIO[scenario])
    drill = lab.drill_in_background("--scenario", scenario, "--node", lab.other_than_dc(), "--allow-fencing", "--why",
                                    "lab test")
    lab.wait_for_step(drill, step)
    lab.kill_coordinator()
    report = lab.wait_for_end(drill)
    check(report["state"] == "OPERATION_STATE_PASSED", str(report))
    check(any("was restarted" in remark for remark in report["remarks"]), str(report))
    _leaves_nothing(lab)


def test_full_a_coordinator_that_dies_goes_on_with_a_frozen_unit(lab):
    _goes_on_after_the_coordinators_death(lab, "unit-freeze", "LEAVE")


def test_full_a_coordinator_that_dies_goes_on_with_a_killed_unit(lab):
    _goes_on_after_the_coordinators_death(lab, "unit-kill", "CLUSTER_START")


def test_full_a_coordinator_that_dies_goes_on_with_a_fenced_node(lab):
    _goes_on_after_the_coordinators_death(lab, "node-crash", "LEAVE")


def test_full_an_abort_restores_at_once(lab):
    lab.harms(harm.HANG)
    drill = lab.drill_in_background("--scenario", "port-blackhole", "--node", lab.other_than_dc(), "--why", "lab test")
    lab.wait_for_step(drill, "LEAVE")
    began = time.monotonic()
    abort = lab.jettyfleet("drill", "abort", drill, "--why", "enough")
    check(abort.code == 0, str(abort))
    report = lab.wait_for_end(drill)
    took = time.monotonic() - began
    check(report["state"] == "OPERATION_STATE_ABORTED", str(report))
    check(took < 10, f"it took {took:.1f} s until everything was restored")
    _leaves_nothing(lab)


def test_a_coordinator_whose_journal_is_lost_is_taken_over_from(lab):
    node = lab.other_than_dc()
    lab.harms(harm.HANG)
    drill = lab.drill_in_background("--scenario", "unit-freeze", "--node", node, "--why", "lab test")
    lab.wait_for_step(drill, "LEAVE")
    lab.must("ops-01", "sh", "-c", "systemctl stop jettyfleet-coordinator && cd /var/lib/jettyfleet-coordinator && "
                                   "mkdir lost && mv journal.* lost/ && systemctl start jettyfleet-coordinator")
    try:
        lab.wait_until("status to say whom the agents obey",
                       lambda: "accepts only another coordinator" in lab.jettyfleet("status").out, 30)
        check(lab.leftovers(), "the new coordinator, not asked to take over, has undone what the other did")
        lab.wait_until("the takeover", lambda: lab.jettyfleet("takeover", "--why", "journal lost").code == 0, 60)
        lab.wait_until("nothing of ours to be left", lambda: not lab.leftovers(), 30)
    finally:
        lab.must("ops-01", "sh", "-c", "systemctl stop jettyfleet-coordinator && cd /var/lib/jettyfleet-coordinator && "
                                       "rm -f journal.* && mv lost/* . && rmdir lost && "
                                       "systemctl start jettyfleet-coordinator")

        def obeyed():
            # Agents have obeyed the other one since; its drill goes on once they obey this one again.
            lab.jettyfleet("takeover", "--why", "the journal was found")
            return "quorum yes" in lab.jettyfleet("status").out
        lab.wait_until("the first coordinator to be obeyed again", obeyed, 60)
    lab.wait_for_end(drill)


def test_full_a_dc_whose_pcs_takes_18_seconds(lab):
    dc = lab.dc()
    lab.must(dc, "mv", "/usr/sbin/pcs", "/usr/sbin/pcs.quick")
    try:
        lab.write(dc, "/usr/sbin/pcs", '#!/bin/sh\nsleep 18\nexec /usr/sbin/pcs.quick "$@"\n')
        lab.must(dc, "chmod", "755", "/usr/sbin/pcs")
        drill, report = _report(lab, "evict", "--node", lab.other_than_dc())
        check(drill.code == 0, str(drill))
        check(report["nodes"][0].get("problem", "") == "", str(report))
    finally:
        lab.must(dc, "mv", "/usr/sbin/pcs.quick", "/usr/sbin/pcs")
