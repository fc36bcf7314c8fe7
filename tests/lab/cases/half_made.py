"""Clusters that somebody left half made, each made so with pcs: apply mends them, stops no healthy instance that need not
stop, and plans nothing afterwards."""
from harness import check
from pacemaker import clone_of, idle, pcs
from suite import harm

YAML = "/root/cluster.yaml"
BROKEN = "/run/systemd/system/jetty9.service.d/broken.conf"


def _processes(lab):
    """Node to the main process of its Jetty, for nodes where it runs."""
    found = {}
    for node in lab.nodes:
        pid = lab.run(node, "systemctl", "show", "--property=MainPID", "--value", "jetty9").out.strip()
        if pid not in ("", "0"):
            found[node] = pid
    return found


def _mends(lab, *steps, running_go_on=True):
    """Plans what `steps` say (part of each step's words), applies, and finds nothing left to plan."""
    idle(lab)
    before = _processes(lab)
    plan = lab.jettyfleet("plan", "-f", YAML)
    check(plan.code == 1, f"plan should have found something: {plan}")
    for step in steps:
        check(step in plan.out, f"the plan does not say {step!r}: {plan}")
    apply = lab.jettyfleet("apply", "-f", YAML, "--why", "lab test")
    check(apply.code == 0, f"apply: {apply}")
    after = _processes(lab)
    check(sorted(after) == lab.nodes, f"not every node runs Jetty: {after}")
    if running_go_on:
        stopped = {node: (pid, after[node]) for node, pid in before.items() if after[node] != pid}
        check(not stopped, f"healthy instances were stopped: {stopped}; {apply}")
    again = lab.jettyfleet("plan", "-f", YAML)
    check(again.code == 0, f"the second plan is not empty: {again}")


def test_full_the_clones_name_is_nobodys_business_but_a_clone_has_to_be_there(lab):
    _, clone = clone_of(lab)
    before = _processes(lab)
    # pcs can rename a clone only by removing it, which stops every instance. One change of the CIB stops none.
    configuration = lab.must("node-01", "cibadmin", "--query", "--scope", "configuration")
    lab.must("node-01", "cibadmin", "--replace", "--scope", "configuration", "--xml-text",
             configuration.replace(f'"{clone}', '"jetty-everywhere'))
    idle(lab)
    check(clone_of(lab)[1] == "jetty-everywhere", f"the clone was not renamed: {clone_of(lab)}")
    check(_processes(lab) == before, f"renaming the clone stopped an instance: {before} became {_processes(lab)}")
    plan = lab.jettyfleet("plan", "-f", YAML)
    check(plan.code == 0, f"the name of the clone is nobody's business: {plan}")
    lab.harms(harm.errors(25))  # without its clone, no instance serves for a while
    pcs(lab, "resource", "unclone", "jetty-everywhere")
    _mends(lab, "clone ")


def test_several_leftovers_are_mended_by_one_apply(lab):
    primitive, clone = clone_of(lab)
    pcs(lab, "resource", "meta", primitive, "clone-max=2")
    pcs(lab, "resource", "update", primitive, "op", "monitor", "interval=30s")
    lab.harms(harm.STOP)
    pcs(lab, "resource", "ban", clone, "node-02")
    lab.must("node-02", "systemctl", "enable", "jetty9")
    _mends(lab, f"remove clone-max from {primitive}", "set interval=10s for the monitor operation", "interval is 30s",
           f"remove the constraint cli-ban-{clone}-on-node-02", "disable jetty9 at boot on node-02")
    state = lab.run("node-02", "systemctl", "is-enabled", "jetty9").out.strip()
    check(state == "disabled", f"jetty9 is {state}")


def test_full_a_disabled_resource(lab):
    _, clone = clone_of(lab)
    lab.harms(harm.errors(30))
    pcs(lab, "resource", "disable", clone)
    _mends(lab, "remove target-role")


def test_an_unmanaged_resource(lab):
    _, clone = clone_of(lab)
    pcs(lab, "resource", "unmanage", clone)
    _mends(lab, "remove is-managed")


def _break(lab, node):
    lab.must(node, "sh", "-c", f"mkdir -p $(dirname {BROKEN}) && printf '[Service]\\nExecStart=\\nExecStart=/bin/false\\n' "
             f"> {BROKEN} && systemctl daemon-reload")


def _kill(lab, node):
    pid = _processes(lab).get(node)  # 0 would be a process group: the caller's
    check(pid, f"{node} runs no Jetty that could be killed")
    lab.harms(harm.CUT)
    lab.must(node, "kill", "-9", pid)


def _repair(lab, node):
    lab.must(node, "sh", "-c", f"rm -f {BROKEN} && systemctl daemon-reload")


def test_an_instance_that_cannot_start_is_said_with_its_journal(lab):
    """Apply does not pretend: what Pacemaker was expected to do did not happen, and the unit's own words say why. Once the
    unit is well again, apply has the failures forgotten."""
    _break(lab, "node-03")
    try:
        _kill(lab, "node-03")
        lab.wait_until("Pacemaker to give the instance up",
                       lambda: "<failures" in lab.run("node-01", "crm_mon", "-1", "--output-as=xml").out, 60)
        idle(lab)
        apply = lab.jettyfleet("apply", "-f", YAML)
        check(apply.code == 1, f"apply should have failed: {apply}")
        check("node-03" in apply.err, f"the error does not name the node: {apply}")
    finally:
        _repair(lab, "node-03")
    _mends(lab, "clean up the failures of", "node-03")


def test_full_an_orphan(lab):
    """A resource that failed to start and was deleted lives on in the cluster's history."""
    primitive, clone = clone_of(lab)
    lab.harms(harm.errors(60))
    pcs(lab, "resource", "delete", clone)
    idle(lab)
    for node in lab.nodes:
        _break(lab, node)
    try:
        pcs(lab, "resource", "create", "old-jetty", "systemd:jetty9", "op", "monitor", "interval=30s")
        lab.wait_until("it to fail", lambda: "<failures" in lab.run("node-01", "crm_mon", "-1", "--output-as=xml").out, 60)
        lab.run(lab.dc(), "pcs", "resource", "delete", "old-jetty", "--force")
    finally:
        for node in lab.nodes:
            _repair(lab, node)
    _mends(lab, "create jetty")


def test_full_units_that_run_outside_of_the_cluster_go_on(lab):
    _, clone = clone_of(lab)
    lab.harms(harm.errors(30))
    pcs(lab, "resource", "delete", clone)
    idle(lab)

    def started():
        # In a container systemd was seen to fail a start right after a stop, once: 219/CGROUP, the group was just going.
        for node in lab.nodes:
            if lab.run(node, "systemctl", "is-active", "jetty9").code != 0:
                lab.run(node, "systemctl", "start", "jetty9")
        return lab.serving() == lab.nodes
    lab.wait_until("every node to serve", started, 60, pause=2)
    _mends(lab, "create jetty as systemd:jetty9, unmanaged", "remove is-managed")
    # Pacemaker turns off the unit's Restart= only when it starts the unit itself, which later tests rely on.
    lab.must("ops-01", "jettyfleet", "drill", "start", "--scenario", "evict", timeout=300)
    restarts = lab.jettyfleet("check", "--only", "unit.restart")
    check(restarts.code == 0, str(restarts))


def test_what_stops_an_instance_needs_to_be_allowed_and_is_drained_first(lab):
    good = lab.must("ops-01", "cat", YAML)
    lab.write("ops-01", "/root/two.yaml", good.replace("clone: {node_max: 1}", "clone: {max: 2, node_max: 1}")
              .replace("min_serving: 2", "min_serving: 1"))
    before = _processes(lab)
    plan = lab.jettyfleet("plan", "-f", "/root/two.yaml")
    check("STOPS" in plan.out and "clone-max=2" in plan.out, str(plan))
    refused = lab.jettyfleet("apply", "-f", "/root/two.yaml")
    check(refused.code == 4 and "--allow-disruption" in refused.err, str(refused))
    check(_processes(lab) == before, "a refused apply stopped something")
    allowed = lab.jettyfleet("apply", "-f", "/root/two.yaml", "--allow-disruption", "--why", "lab test")
    check(allowed.code == 0 and "drain node-" in allowed.out, str(allowed))
    after = _processes(lab)
    check(len(after) == 2 and all(before[node] == pid for node, pid in after.items()), f"{before} became {after}")
    _mends(lab, "set clone-max=3")


def test_full_an_instance_that_has_recovered_from_a_failure_is_drained_first_too(lab):
    # Pacemaker chooses the instance that stops, so each of them gets a failure on record.
    lab.harms(len(lab.nodes) * harm.CUT)
    for node in lab.nodes:
        lab.must(node, "systemctl", "kill", "--signal=KILL", "jetty9")
        lab.wait_until("Pacemaker to record the crash", lambda node=node: "value=0" not in lab.must(
            node, "crm_failcount", "--query", "--resource", "jetty", "--node", node), 90)
        lab.wait_until("the node to serve again", lambda: lab.serving() == lab.nodes, 90)
        idle(lab)
    test_what_stops_an_instance_needs_to_be_allowed_and_is_drained_first(lab)


def test_an_existing_cluster_is_adopted(lab):
    """describe prints what somebody made by hand; its plan is empty, and applying it changes nothing."""
    _, clone = clone_of(lab)
    pcs(lab, "resource", "meta", clone, "interleave=true")
    try:
        idle(lab)
        before = lab.must("node-01", "cibadmin", "--query", "--scope", "resources")
        lab.must("ops-01", "sh", "-c", "jettyfleet describe > /root/found.yaml")
        check("interleave: true" in lab.must("ops-01", "cat", "/root/found.yaml"), "interleave is not described")
        plan = lab.jettyfleet("plan", "-f", "/root/found.yaml")
        check(plan.code == 0, f"its plan is not empty: {plan}")
        apply = lab.jettyfleet("apply", "-f", "/root/found.yaml")
        check(apply.code == 0, str(apply))
        check(before == lab.must("node-01", "cibadmin", "--query", "--scope", "resources"), "apply changed resources")
    finally:
        pcs(lab, "resource", "meta", clone, "interleave=")
        lab.jettyfleet("apply", "-f", YAML)
