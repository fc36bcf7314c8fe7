"""Three applications on the same nodes, and a database that is not described: who takes a node out cares for all."""
import contextlib

from follow import Visitors
from harness import check
from pacemaker import idle
from labkit import several, wars
from suite import harm

OTHERS = list(several.UNITS)
OWN = "counter"  # as its clients call it


@contextlib.contextmanager
def _nobody_feels_it(lab, *applications, but=harm.NONE):
    """No request of their clients fails meanwhile."""
    with contextlib.ExitStack() as stack:
        visitors = [stack.enter_context(Visitors(lab, f"/{name}/")) for name in applications]
        yield
        for each in visitors:
            each.check_that_nobody_felt_it(but)


def _ends(lab, code, *argv, timeout=600):
    done = lab.jettyfleet(*argv, "--why", "lab test", timeout=timeout)
    check(done.code == code, str(done))
    return lab.json("drill", "report")


def _processes(lab, unit, nodes):
    return {node: lab.must(node, "systemctl", "show", "-P", "MainPID", unit).strip() for node in nodes}


def _others_felt_nothing(report):
    felt = {one["resource"]: one.get("traffic", {}) for one in report.get("applications", [])}
    for name in OTHERS:
        check(int(felt.get(name, {}).get("requests", 0)) > 50, f"{name} has no clients in {report}")
        check(int(felt[name].get("failures", 0)) == 0, f"{name}: {felt[name]}")


def test_full_a_standby_drill_takes_care_of_every_application(lab):
    before = _processes(lab, "jetty@blog", lab.nodes[:-1])
    report = _ends(lab, 0, "drill", "start", "--scenario", "standby")
    _others_felt_nothing(report)
    for node, process in _processes(lab, "jetty@blog", lab.nodes[:-1]).items():
        check(process != before[node], f"blog never left {node}")
    moved = {one["resource"] for visit in report["nodes"]
             for one in visit.get("applications", []) if one.get("undescribed")}
    check(several.DATABASE in moved, f"no word of the database: {moved}")


def test_full_an_evicted_application_leaves_the_others_alone(lab):
    before = _processes(lab, "jetty-shop", lab.nodes)
    with _nobody_feels_it(lab, *OTHERS):
        _ends(lab, 0, "drill", "start", "--scenario", "evict", "--resource", "jetty")
    check(before == _processes(lab, "jetty-shop", lab.nodes), "shop was stopped")


def test_full_a_node_that_loses_power_costs_no_request(lab):
    node = lab.other_than_dc()
    # Enough of them that some are under way on the node at any moment.
    with _nobody_feels_it(lab, *[OWN, *OTHERS] * 3, but=harm.CUT):
        lab.harms(harm.CUT)
        lab.do("crash", node)
        try:
            lab.wait_until("the others to go on alone", lambda: node not in lab.serving(), 60)
        finally:
            # The switch may have fenced it, which boots it too.
            lab.command("boot", node)
        lab.wait_until("the node to serve again", lambda: lab.serving() == lab.nodes, 180)


def test_full_a_bad_release_of_one_is_taken_back(lab):
    try:
        for version, content in (("2", wars.counter("2")), ("3", wars.does_not_deploy())):
            lab.put("ops-01", "/root/shop.war", content)
            pushed = lab.jettyfleet("archive", "push", "/root/shop.war", "--name", "shop", "--version", version,
                                    "--why", "lab test")
            check(pushed.code == 0, str(pushed))
        with _nobody_feels_it(lab, OWN, "blog"):
            _ends(lab, 0, "rollout", "start", "--archive", "shop:2", "--resource", "shop", "--bake", "2s")
            _ends(lab, 1, "rollout", "start", "--archive", "shop:3", "--resource", "shop", "--bake", "2s")
        lab.wait_until("shop 2 to serve everywhere", lambda: all(
            "version=2" in lab.run(node, "curl", "-s", "-m", "2", f"http://{node}:8081/shop/").out
            for node in lab.nodes), 120)
        check(lab.versions() == {"1"}, "jetty has another release")
    finally:
        idle(lab)


def test_a_missing_resource_is_answered_with_the_names(lab):
    asked = lab.run("ops-01", "jettyfleet", "drill", "start", "--scenario", "evict", "--why", "lab test")
    check(asked.code == 2 and all(name in asked.out + asked.err for name in ("jetty", *OTHERS)), str(asked))


def test_our_own_program_for_votes_agrees_with_corosyncs(lab):
    """Agents ask Corosync's tool where ours does not answer, so nothing else would show that it does not."""
    node = lab.nodes[-1]
    ours = lab.must(node, "jettyfleet-votes", lab.must(node, "crm_node", "--cluster-id").strip())
    theirs = [" ".join(line.split()) for line in lab.must(node, "corosync-quorumtool", "-s").splitlines()]
    lines = ours.splitlines()
    check(len(lines) == 6 and all(line in theirs for line in lines), f"{lines} are not all in {theirs}")
