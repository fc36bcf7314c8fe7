"""Follows the pcs commands that jettyfleet recommends, beside clones, a group and a promotable resource of other
people, and shows that no instance stops."""
import contextlib
import json
import re
import shlex

from harness import BRIEF, REPOSITORY, check
from pacemaker import clone_of, idle, pcs
from suite import harm

NODE = "node-02"
YES = "ANSWER_YES"

# Each kind of step in proto/action.proto needs a test that follows its command.
FOLLOWED_BY_DEFAULT = {
    "INTERLEAVE_CLONE": r"pcs resource meta \S+ interleave=true",
    "MANAGE_RESOURCE": r"pcs resource manage \S+",
    "END_RESOURCE_MAINTENANCE": r"pcs resource meta \S+ maintenance=",
    "ENABLE_RESOURCE": r"pcs resource enable \S+",
    "CLEAN_UP_RESOURCE": r"pcs resource cleanup mail-log",
    "DELETE_CONSTRAINT": r"pcs constraint delete cli-ban-mail",
    "MAKE_ORDER_OPTIONAL": r"pcs constraint order promote db-clone then start \S+ kind=Optional id=db-first",
    "END_STANDBY": rf"pcs node unstandby {NODE}",
    "END_NODE_MAINTENANCE": rf"pcs node unmaintenance {NODE}",
    "END_MAINTENANCE_MODE": r"pcs property set maintenance-mode=false",
    "ENABLE_FENCING": r"pcs property set stonith-enabled=true",
    "RESET_RECHECK_INTERVAL": r"pcs property set cluster-recheck-interval=15min",
}
FOLLOWED_ELSEWHERE = {
    "START_NODE": "test_full_a_node_is_started_only_if_nothing_restarts",
    "SET_DEFAULT_STICKINESS": "test_full_stickiness_is_recommended_against_a_move",
    "RAISE_MIGRATION_THRESHOLD": "other_clusters.test_full_a_failure_that_would_keep_an_instance_off_is_refused",
}
# These commands of pcs change nothing, so any text may name them.
ONLY_SHOWS = re.compile(r"pcs (status|config|stonith list|resource status|constraint( --full| location)?')")

OTHERS = """<resources>
  <clone id="db-clone">
    <primitive id="db" class="ocf" provider="pacemaker" type="Stateful"><operations>
      <op id="db-primary" name="monitor" interval="10s" role="Promoted"/>
      <op id="db-others" name="monitor" interval="11s" role="Unpromoted"/>
    </operations></primitive>
    <meta_attributes id="db-meta"><nvpair id="db-promotable" name="promotable" value="true"/></meta_attributes>
  </clone>
  <clone id="core-clone"><primitive id="core" class="ocf" provider="pacemaker" type="Dummy"/></clone>
  <group id="mail">
    <primitive id="mail-address" class="ocf" provider="pacemaker" type="Dummy"/>
    <primitive id="mail-log" class="ocf" provider="pacemaker" type="Dummy"/>
  </group>
</resources>
<constraints><rsc_location id="mail-home" rsc="mail" node="node-02" score="100"/></constraints>"""


def _sh(lab, script):
    return lab.must("node-01", "sh", "-ec", script)


def _settle(lab):
    _sh(lab, "crm_resource --wait --timeout 90s")


def _configure(lab, xml):
    """Makes one change of the CIB, which is much faster than several calls of pcs."""
    lab.must("node-01", "cibadmin", "--modify", "--allow-create", "--xml-text",
             f"<cib><configuration>{xml}</configuration></cib>")
    _settle(lab)


def _constrain(lab, xml):
    _configure(lab, f"<constraints>{xml}</constraints>")


@contextlib.contextmanager
def _beside_other_resources(lab):
    """Yields the ids of Jetty's primitive and clone."""
    primitive, clone = clone_of(lab)
    try:
        _configure(lab, OTHERS)
        yield primitive, clone
    finally:
        _sh(lab, f"""
            cibadmin --delete-all --force --xpath "//constraints/*[not(starts-with(@id,'jettyfleet-'))]"
            cibadmin --delete-all --force --xpath "//nvpair[@name='is-managed' or @name='cluster-recheck-interval']"
            crm_resource --resource {clone} --meta --delete-parameter interleave
            cibadmin --delete-all --force --xpath "//resources/*[@id='db-clone' or @id='core-clone' or @id='mail']"
            crm_resource --wait --timeout 90s
            crm_resource --cleanup""")
        idle(lab)


def _stops(lab):
    """Returns each stop and demotion that Pacemaker has logged. The fence device may move."""
    logs = "".join(lab.must(node, "journalctl", "-o", "cat", "-t", "pacemaker-controld") for node in lab.nodes)
    return sorted(re.findall(r"Result of (?:stop|demote) operation for (?!switch)\S+ on [\w-]+", logs))


def _findings(lab):
    """Returns the findings by id, and makes sure that they name no command that was not tried."""
    findings = {finding["id"]: finding for finding in lab.json("check")["findings"]}
    for finding in findings.values():
        text = f"{finding['summary']} {finding['evidence']} {finding['remedy']}"
        for command in finding["commands"]:
            check(f"run: {command}" in text, f"{command} is not in the remedy: {finding}")
            text = text.replace(f"run: {command}", "")
        check(not re.search(r"pcs (resource|constraint|node|property|cluster|stonith) ", ONLY_SHOWS.sub("", text)),
              f"a command was not tried: {finding}")
    return findings


def _follow(lab, findings, *ids):
    """Runs the commands of each of these findings, and returns the commands."""
    before = _stops(lab)
    followed = []
    for name in ids:
        check(findings[name]["commands"], f"no command is offered: {findings[name]}")
        for command in findings[name]["commands"]:
            lab.must("node-01", *shlex.split(command))
            followed.append(command)
    _settle(lab)
    check(_stops(lab) == before, f"after {followed}, {before} became {_stops(lab)}")
    return followed


def _are_gone(findings, *ids):
    left = [findings[name] for name in ids if findings[name]["passed"] != YES]
    check(not left, f"the advice was followed, and there is still {left}")


def _offers_nothing(finding, *words):
    check(finding["passed"] != YES and not finding["commands"], f"a command is offered: {finding}")
    for word in words:
        check(word in finding["remedy"], f"{word!r} is not said: {finding}")


def _refusal(lab, *argv):
    """Returns the text of a refusal in one line, once it is clear that nothing has stopped."""
    before = _stops(lab)
    refused = lab.jettyfleet(*argv, "--why", "lab test")
    check(refused.code == 4 and _stops(lab) == before, f"not refused in time: {refused}")
    return " ".join((refused.out + refused.err).split())


def _standby_drill(node):
    return "drill", "start", "--scenario", "standby", "--node", node, *BRIEF


def _follow_refusal(lab, node, *words):
    """Runs the commands with which a standby drill of the node is refused, after which its gate must be open."""
    said = _refusal(lab, *_standby_drill(node))
    for word in words:
        check(word in said, f"{word!r} is not said: {said}")
    before = _stops(lab)
    for command in dict.fromkeys(re.findall(r"(?:run|then) '(pcs [^']+)'", said)):
        lab.must("node-01", *shlex.split(command))
    _settle(lab)
    check(_stops(lab) == before, f"the advice has stopped something: {said}")
    lab.wait_until("an open gate", lambda: lab.jettyfleet(*_standby_drill(node), "--dry-run").code == 0, 20)


def test_no_command_of_check_stops_an_instance(lab):
    kinds = re.search(r"message RemedyStep \{.*?\}", (REPOSITORY / "proto/action.proto").read_text(), re.DOTALL)[0]
    uncovered = set(re.findall(r"KIND_(\w+) = [1-9]", kinds)) ^ {*FOLLOWED_BY_DEFAULT, *FOLLOWED_ELSEWHERE}
    check(not uncovered, f"proto/action.proto and this test disagree about {uncovered}")
    texts = ONLY_SHOWS.sub("", json.dumps([one["remedy"] for one in lab.json("check", "--list")["checks"]]))
    check("pcs " not in texts, f"a fixed remedy has a command: {re.findall('pcs .{1,60}', texts)}")
    with _beside_other_resources(lab) as (primitive, clone):
        _constrain(lab, f'''<rsc_order id="db-first" first="db-clone" first-action="promote" then="{clone}"
            then-action="start"/><rsc_location id="cli-ban-mail" rsc="mail" node="node-03" score="-INFINITY"/>''')
        _sh(lab, f"""crm_resource --fail --resource mail-log --node {NODE}
            crm_attribute --name cluster-recheck-interval --update 0
            crm_attribute --name stonith-enabled --update false""")
        lab.wait_until("the failure", lambda: "<failure " in _sh(lab, "crm_mon -1 --output-as=xml"), 20)
        _settle(lab)
        check(any("mail-log" in stop for stop in _stops(lab)), "this test does not notice a stop")
        first = "resource.interleave", "cluster.leftovers", "cluster.failures", "cluster.fencing"
        followed = _follow(lab, _findings(lab), *first, "cluster.recheck-interval")
        _are_gone(_findings(lab), *first, "cluster.recheck-interval")

        # The group is held away from the node that it prefers, so it would move back without the constraint.
        _constrain(lab, f'''<rsc_order id="core-first" first="core-clone" then="{clone}"/>
            <rsc_location id="cli-prefer-mail" rsc="mail" node="node-01" score="INFINITY"/>''')
        findings = _findings(lab)
        _offers_nothing(findings["cluster.leftovers"], "cli-prefer-mail would stop mail-address on node-01")
        followed += _follow(lab, findings, "resource.interleave")
        _sh(lab, "cibadmin --delete-all --force --xpath \"//*[@id='mail-home' or @id='cli-prefer-mail']\"")
        # The group may now move to a less busy node. Maintenance mode would put off that move until it ends.
        _settle(lab)

        # Jetty keeps running in all of these states, as long as it is unmanaged.
        _sh(lab, f"""crm_resource --resource {primitive} --meta --set-parameter is-managed --parameter-value false
            crm_resource --resource {clone} --meta --set-parameter maintenance --parameter-value true
            crm_resource --resource {clone} --meta --set-parameter target-role --parameter-value Stopped
            crm_attribute --name maintenance-mode --update true
            crm_attribute --node {NODE} --name maintenance --update on
            crm_attribute --node {NODE} --name standby --update on""")
        followed += _follow(lab, _findings(lab), "cluster.nodes", "cluster.maintenance")
        followed += _follow(lab, _findings(lab), "resource.healthy")
        _are_gone(_findings(lab), "resource.interleave", "cluster.nodes", "cluster.maintenance", "resource.healthy")
    missed = [kind for kind, command in FOLLOWED_BY_DEFAULT.items()
              if not any(re.fullmatch(command, one) for one in followed)]
    check(not missed, f"{missed} were not among {followed}")


def test_full_interleave_is_not_recommended_where_it_would_stop_instances(lab):
    with _beside_other_resources(lab) as (_, clone):
        _sh(lab, "crm_resource --resource core-clone --meta --set-parameter clone-max --parameter-value 2")
        _settle(lab)
        _constrain(lab, f'''<rsc_order id="core-first"><resource_set id="core-first-set">
            <resource_ref id="core-clone"/><resource_ref id="{clone}"/></resource_set></rsc_order>''')
        findings = _findings(lab)
        remedy = findings["resource.interleave"]["remedy"]
        check(f"interleaving {clone} would stop" in remedy, remedy)
        followed = _follow(lab, findings, "resource.interleave")
        check("kind=Optional" in followed[-1], str(followed))
        _are_gone(_findings(lab), "resource.interleave")


def test_full_apply_and_a_drill_work_beside_a_promoted_database(lab):
    with _beside_other_resources(lab) as (primitive, clone):
        pcs(lab, "resource", "update", primitive, "op", "monitor", "interval=15s")
        _settle(lab)
        applied = lab.jettyfleet("apply", "-f", "/root/cluster.yaml", "--why", "lab test")
        check(applied.code == 0 and "monitor" in applied.out, str(applied))
        _constrain(lab, f'''<rsc_order id="db-first" first="db-clone" first-action="promote" then="{clone}"
            then-action="start"/>''')
        primary = re.search(r"on: (\S+) Promoted", _sh(lab, "crm_resource --resource db-clone --locate"))[1]
        _follow_refusal(lab, primary, "order db-first", "kind=Optional")
        passed = lab.jettyfleet(*_standby_drill(primary), "--why", "lab test")
        check(passed.code == 0, str(passed))


def test_full_a_drill_passes_where_every_node_is_promoted(lab):
    with _beside_other_resources(lab) as (_, clone):
        _sh(lab, "crm_resource --resource db-clone --meta --set-parameter promoted-max --parameter-value 3")
        _settle(lab)
        _constrain(lab, f'''<rsc_order id="db-first" first="db-clone" first-action="promote" then="{clone}"
            then-action="start"/>''')
        followed = _follow(lab, _findings(lab), "resource.interleave")
        check(followed == [f"pcs resource meta {clone} interleave=true"], str(followed))
        passed = lab.jettyfleet(*_standby_drill(NODE), "--why", "lab test")
        check(passed.code == 0, str(passed))


def test_full_an_unmanaged_group_member_is_named_before_a_node_leaves(lab):
    with _beside_other_resources(lab):
        pcs(lab, "resource", "unmanage", "mail-log")
        for command in ("rollout start --task os-update --reboot always", f"node out {NODE} --for 1h"):
            said = _refusal(lab, *command.split())
            check(f"mail-log on {NODE} is unmanaged" in said, said)
        _follow_refusal(lab, NODE, "would be unable to stop mail-address", "pcs resource manage mail-log")


def test_full_a_node_is_started_only_if_nothing_restarts(lab):
    with _beside_other_resources(lab) as (_, clone):
        _sh(lab, "cibadmin --delete --xpath \"//*[@id='mail-home']\"")
        lab.harms(harm.CUT)
        lab.must(NODE, "pcs", "cluster", "stop", timeout=240)
        try:
            _constrain(lab, f'<rsc_order id="core-first" first="core-clone" then="{clone}"/>')
            findings = _findings(lab)
            _offers_nothing(findings["cluster.nodes"], f"starting the cluster on {NODE} would stop")
            _follow(lab, findings, "resource.interleave")
            before = _stops(lab)
            commands = _findings(lab)["cluster.nodes"]["commands"]
            check(commands == [f"pcs cluster start {NODE}"], str(commands))
            lab.must("node-01", *shlex.split(commands[0]))
        finally:
            lab.must(NODE, "pcs", "cluster", "start", "--wait=90", timeout=240)
            lab.wait_until("every node to serve", lambda: lab.serving() == lab.nodes, 90)
        check(_stops(lab) == before, f"{before} became {_stops(lab)}")


def test_full_pacemaker_is_asked_why_an_instance_does_not_run(lab):
    with _beside_other_resources(lab) as (_, clone):
        lab.harms(harm.CUT)
        _constrain(lab, f'''<rsc_location id="no-core" rsc="core-clone" node="{NODE}" score="-INFINITY"/>
            <rsc_colocation id="with-core" rsc="{clone}" with-rsc="core-clone" score="INFINITY"/>''')
        _offers_nothing(_findings(lab)["resource.instances"],
                        "is prevented from starting an instance by constraint with-core")
    lab.wait_until("every node to serve", lambda: lab.serving() == lab.nodes, 90)


def test_full_stickiness_is_recommended_against_a_move(lab):
    spares = [f"spare-{number}" for number in range(1, 5)]
    pcs(lab, "resource", "defaults", "update", "resource-stickiness=0")
    try:
        for spare in spares:
            pcs(lab, "resource", "create", spare, "ocf:pacemaker:Dummy")
        _settle(lab)
        node = next((node for node in lab.nodes if lab.jettyfleet(*_standby_drill(node), "--dry-run").code == 4), None)
        check(node, "no resource would move to balance the load")
        _follow_refusal(lab, node, "pcs resource defaults update resource-stickiness=1")
    finally:
        pcs(lab, "resource", "defaults", "update", "resource-stickiness=1")
        for spare in spares:
            lab.run("node-01", "pcs", "resource", "delete", spare)
        idle(lab)
