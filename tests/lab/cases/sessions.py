"""What sessions go through without affinity, by the store that the lab was made with: the drill has to tell."""
from balancers import edited
from half_made import YAML
from harness import check

# HAProxy sends each request to the next server.
NO_AFFINITY = ("/^    cookie /d", "s/ cookie node-[0-9]*//")
IN_REDIS = "store: application"


def _every_node_has_every_session(description):
    return "cache_null: true" in description or IN_REDIS in description


def test_sessions_without_affinity_are_told_of(lab):
    described = lab.must("ops-01", "cat", "/root/cluster.yaml")
    node = lab.other_than_dc()
    with edited(lab, *NO_AFFINITY):
        drill = lab.jettyfleet("drill", "start", "--scenario", "evict", "--node", node, "--why", "lab test",
                               "--budget-lost", "0", "--budget-regressed", "0")
        report = lab.json("drill", "report")
    felt = report["traffic"]
    lost, regressed = int(felt.get("sessionsLost", 0)), int(felt.get("sessionsRegressed", 0))
    if "store: memory" in described:
        check(lost > 0 and drill.code != 0, f"sessions in memory were not told lost: {drill}")
    elif _every_node_has_every_session(described):
        check(lost == 0 and regressed == 0 and drill.code == 0, f"lost {lost}, went back {regressed}: {drill}")
    else:
        check(regressed > 0 and drill.code != 0, f"the cache's old sessions were not told of: {drill}")


def test_the_applications_own_store_is_judged_by_measuring_alone(lab):
    """Jetty is told of no store, which says nothing: only clients know whether the application has one."""
    described = lab.must("ops-01", "cat", YAML)
    start = described.index("sessions: {")
    sessions = described[start:described.index("}", start) + 1]
    lab.write("ops-01", "/root/own.yaml", described.replace(sessions, f"sessions: {{affinity: none, {IN_REDIS}}}", 1))
    try:
        with edited(lab, *NO_AFFINITY):
            lab.must("ops-01", "jettyfleet", "apply", "-f", "/root/own.yaml", "--why", "lab test")
            wrong = {one["id"]: one["summary"] for one in lab.json("check")["findings"]
                     if one["id"].startswith("sessions.") and one["passed"] != "ANSWER_YES"}
    finally:
        lab.must("ops-01", "jettyfleet", "apply", "-f", YAML, "--why", "lab test")
    expected = [] if _every_node_has_every_session(described) else ["sessions.affinity"]
    check(list(wrong) == expected, f"check says {wrong}")
