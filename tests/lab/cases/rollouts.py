"""Rollouts: the same archive on every node, one node at a time, and what comes of archives that are not well. In every
case clients feel nothing, and in the end every node serves the same."""
import re
import time

import bad_days
from drill_steps import Steps, time_of
from follow import Visitors
from half_made import YAML
from harness import check
from labkit import wars
from pacemaker import idle, is_online
from suite import harm

TARGET = "/var/lib/jetty9/webapps/counter.war"
STORE = "/var/lib/jettyfleet-coordinator/archives"
PASSED, FAILED, REFUSED = (f"OPERATION_STATE_{word}" for word in ("PASSED", "FAILED", "REFUSED"))


def push(lab, war, version=None):
    """Under a version that no run before has used; the archive as `rollout start` wants it."""
    version = version or f"1.{time.time_ns() // 1_000_000}"
    lab.put("ops-01", "/root/pushed.war", war)
    pushed = lab.jettyfleet("archive", "push", "/root/pushed.war", "--name", "counter", "--version", version)
    check(pushed.code == 0, str(pushed))
    return f"counter:{version}"


def _new(lab, slow_ms=0):
    """A counter that is well."""
    version = f"1.{time.time_ns() // 1_000_000}"
    return push(lab, wars.counter(version, slow_ms), version)


def digests(lab):
    target = f"{lab.settings.places.jetty_base}/webapps/counter.war"
    return {node: lab.must(node, "sha256sum", target).split()[0] for node in lab.nodes}


def same_everywhere(lab):
    seen = digests(lab)
    check(len(set(seen.values())) == 1, f"not the same everywhere: {seen}")
    return next(iter(seen.values()))


def nobody_felt_it(lab, report):
    """No request failed, and where nodes share their sessions, none was lost nor went back."""
    felt = report.get("traffic", {})
    check(int(felt.get("requests", 0)) > 100, f"no traffic to judge by: {felt}")
    check(int(felt.get("failures", 0)) == 0, f"clients felt it: {felt}")
    if lab.settings.sessions == "jdbc":
        lost, regressed, kept = (int(felt.get(f"sessions{word}", 0)) for word in ("Lost", "Regressed", "Kept"))
        check(lost == 0 and regressed == 0 and kept > 0, f"not all sessions were kept: {felt}")


def _begin(lab, archive, *options, bake="5s"):
    return lab.rollout_in_background("--archive", archive, "--bake", bake, "--why", "lab test", *options)


def _roll_out(lab, archive, *options, state=PASSED, bake="5s"):
    rollout = _begin(lab, archive, *options, bake=bake)
    report = lab.wait_for_end(rollout, 400)
    check(report["state"] == state, str(report))
    return rollout, report


def back_of(lab, rollout):
    """The rollback of that rollout, by itself or asked for; None: there is none."""
    listed = lab.json("rollout", "list").get("operations", [])
    return next((operation["id"] for operation in listed
                 if operation["spec"].get("rollout", {}).get("rollsBack") == rollout), None)


def _taken_back(lab, rollout, before):
    """The rollback that follows a failed rollout by itself."""
    back = lab.wait_until("the rollback to begin", lambda: back_of(lab, rollout), 30)
    report = lab.wait_for_end(back, 300)
    check(report["state"] == PASSED, str(report))
    check(same_everywhere(lab) == before, "the rollback left something else than was there before")
    return report


STEPS = ["GATE", "BASELINE", "DRAIN", "MAINT", "ACT", "LEAVE", "RESTORE", "HTTP_READY", "LB_READY", "AUDIT"]


def _goes_on_after_the_coordinators_death(lab, begin, *at):
    """`begin` begins the rollout, or has it go on, and returns its id. Returns its report."""
    with Steps(lab, STEPS) as steps:
        rollout = begin()
        for step in at:
            steps.wait_for(step)
            lab.kill_coordinator()
    report = lab.wait_for_end(rollout, 400)
    check(report["state"] == PASSED, str(report))
    return report


def test_every_node_serves_the_new_version_and_then_the_old_one(lab):
    """With a rest after the canary, and a coordinator that dies while the next node is switched."""
    before = same_everywhere(lab)
    old = lab.versions()
    archive = _new(lab)
    with Visitors(lab) as visitors:
        rollout = _begin(lab, archive, "--canary", "1", "--pause-after-canaries", "--lease", "5m")

        def rests():
            report = lab.report(rollout)
            check(report["state"] not in (PASSED, FAILED), f"it ended instead of resting: {report.get('reason')}")
            return report if report["state"].endswith("_PAUSED") else None
        # The bake time may be extended by two minutes to compare the visitors' requests.
        resting = lab.wait_until("the rollout to rest", rests, 120 + 120)
        canary = resting["nodes"][0]["node"]
        changed = [node for node, digest in digests(lab).items() if digest != before]
        check(changed == [canary], f"the canary is {canary}, changed are {changed}")

        def resume():
            lab.jettyfleet("rollout", "resume", rollout, "--why", "lab test")
            return rollout
        report = _goes_on_after_the_coordinators_death(lab, resume, "LEAVE")
        visitors.check_that_nobody_felt_it()
    check(any("was restarted" in remark for remark in report["remarks"]), str(report["remarks"]))
    check(same_everywhere(lab) != before, "nothing was changed")
    check(lab.versions() == {archive.split(":")[1]}, f"served: {lab.versions()}")
    back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)
    check(back.code == 0, str(back))
    nobody_felt_it(lab, lab.report(back_of(lab, rollout)))
    check(same_everywhere(lab) == before and lab.versions() == old, f"served: {lab.versions()}")
    again = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test")
    check(again.code in (2, 4) and "nothing to roll back to" in again.err, str(again))


def test_full_a_restart_changes_nothing(lab):
    before = digests(lab)
    restarted = lab.jettyfleet("rollout", "start", "--restart", "--bake", "0s", "--why", "lab test", timeout=400)
    check(restarted.code == 0, str(restarted))
    check(digests(lab) == before, "a restart changed an archive")


def _is_taken_back(lab, war):
    before = same_everywhere(lab)
    rollout, report = _roll_out(lab, push(lab, war), "--step-deadline", "30s", state=FAILED)
    nobody_felt_it(lab, report)
    nobody_felt_it(lab, _taken_back(lab, rollout, before))
    return report


def test_a_war_that_does_not_deploy_is_taken_back(lab):
    report = _is_taken_back(lab, wars.does_not_deploy())
    check(report["code"] == "RESULT_CODE_START_FAILED" and "the context /counter" in report["reason"], report["reason"])


def test_full_a_war_that_fails_its_health_check_is_taken_back(lab):
    report = _is_taken_back(lab, wars.fails_its_health_check())
    check("the expected HTTP response (answered 500" in report["reason"], report["reason"])


def test_full_a_war_that_is_twice_as_slow_is_taken_back(lab):
    first = same_everywhere(lab)
    slow, _ = _roll_out(lab, _new(lab, slow_ms=60), "--budget-slower", "10000")
    before = same_everywhere(lab)
    rollout, report = _roll_out(lab, _new(lab, slow_ms=120), bake="10s", state=FAILED)
    check("is not getting faster" in report["reason"], report["reason"])
    nobody_felt_it(lab, report)
    _taken_back(lab, rollout, before)
    back = lab.jettyfleet("rollout", "rollback", slow, "--why", "lab test", timeout=400)
    check(back.code == 0 and same_everywhere(lab) == first, str(back))


def test_full_only_the_new_release_is_allowed_after_a_long_warm_up_of_the_last_node(lab):
    before = same_everywhere(lab)
    version = f"1.{time.time_ns() // 1_000_000}"
    last = lab.dc()
    rollout = _begin(lab, push(lab, wars.warms_up(version, last, 220), version), bake="5s")
    report = lab.wait_for_end(rollout, 700)
    check(report["state"] == PASSED and report["nodes"][-1]["node"] == last, str(report))
    shown = lab.jettyfleet("report", rollout).out
    check(re.search(r"bake [3-5]m", shown), f"the warm-up was not waited for: {shown}")
    check("earlier releases are still allowed" not in shown, shown)
    rules = lab.must(last, "cibadmin", "--query", "--scope", "constraints")
    check(same_everywhere(lab) in rules and before not in rules, f"the rule does not allow just the new one: {rules}")
    back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)
    check(back.code == 0 and same_everywhere(lab) == before, str(back))


def test_an_archive_that_is_damaged_in_the_store_goes_nowhere(lab):
    before = digests(lab)
    archive = _new(lab)
    digest = lab.must("ops-01", "sha256sum", "/root/pushed.war").split()[0]
    lab.must("ops-01", "sh", "-c", f"printf X | dd of={STORE}/content/{digest} bs=1 seek=100 conv=notrunc status=none")
    rollout = lab.jettyfleet("rollout", "start", "--archive", archive, "--why", "lab test", timeout=200)
    check(rollout.code != 0 and digests(lab) == before, str(rollout))
    lab.jettyfleet("archive", "remove", *archive.split(":"))


def test_a_full_disk_stops_it_before_anything_is_touched(lab):
    before = digests(lab)
    node = lab.nodes[2]
    lab.must(node, "sh", "-c", "fallocate -l $(($(df --output=avail -B1 /var/lib/jetty9 | tail -n 1) - 20000000)) "
                               "/var/lib/jetty9/filler")
    try:
        refused = lab.jettyfleet("rollout", "start", "--archive", _new(lab), "--why", "lab test", timeout=200)
        check(refused.code == 4 and "free space there" in refused.out + refused.err, str(refused))
        check(digests(lab) == before, "something was changed")
    finally:
        lab.must(node, "rm", "-f", "/var/lib/jetty9/filler")


def test_a_slow_reload_of_systemd_does_not_fail_a_good_release(lab):
    archive = _new(lab)
    with bad_days.systemd_is_reloading(lab, lab.other_than_dc(), 6):
        report = lab.wait_for_end(lab.rollout_in_background("--archive", archive), 400)
    check(report["state"] == PASSED and lab.versions() == {archive.split(":")[1]}, str(report))


def test_where_nodes_share_jettys_work_folder_no_release_begins(lab):
    before = digests(lab)
    archive = _new(lab)
    shared, work = "/var/lib/jettyfleet-power/lab-shared", "/usr/share/jetty9/work"
    sharing = lab.nodes[:2]
    try:
        for node in sharing:
            lab.must(node, "sh", "-c", f"install -d -o jetty {shared} {work} && mount --bind {shared} {work}")
        planned = lab.jettyfleet("rollout", "plan", "--archive", archive)
        refused = lab.jettyfleet("rollout", "start", "--archive", archive, "--why", "lab test", timeout=200)
        for said in (planned, refused):
            check(said.code == 4 and f"{work} is shared by" in said.out + said.err, str(said))
        check(digests(lab) == before, "something was changed")
    finally:
        for node in sharing:
            lab.run(node, "sh", "-c", f"umount {work}; rmdir {work} {shared} 2>/dev/null")


def test_full_a_node_that_crashes_after_the_switch_is_taken_back(lab):
    before = same_everywhere(lab)
    node = lab.other_than_dc()
    rollout = lab.rollout_in_background("--archive", _new(lab), "--bake", "5s", "--canary", node, "--why", "lab test")
    lab.wait_for_step(rollout, "RESTORE", node)
    lab.do("crash", node)
    report = lab.wait_for_end(rollout, 400)
    check(report["state"] == FAILED, str(report))
    nobody_felt_it(lab, report)
    lab.wait_until("the node to be back", lambda: lab.run(node, "true").code == 0, 90)
    lab.assert_whole(120)
    if digests(lab)[node] != before:
        if back_of(lab, rollout) is None:
            back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)
            check(back.code == 0, str(back))
        lab.wait_for_end(back_of(lab, rollout), 300)
    check(same_everywhere(lab) == before, "the crash left two versions")


def test_full_what_paused_at_a_failure_goes_on_and_back(lab):
    before = same_everywhere(lab)
    node = lab.other_than_dc()
    archive = _new(lab)
    rollout = _begin(lab, archive, "--canary", node, "--on-failure", "pause")
    lab.wait_for_step(rollout, "RESTORE", node)
    lab.do("crash", node)
    report = lab.wait_for_end(rollout, 400)
    check(report["state"] == FAILED, str(report))
    hint = f"'jettyfleet deploy --continue {lab.name} --version {report['spec']['rollout']['version']}' continues with"
    check(any(hint in remark for remark in report["remarks"]), str(report["remarks"]))
    lab.wait_until("the node to be back", lambda: lab.run(node, "true").code == 0, 90)
    lab.assert_whole(120)
    resumed = lab.jettyfleet("rollout", "resume", rollout, "--why", "lab test")
    second = f"{rollout}-part2"
    check(resumed.code == 0 and second in resumed.out, str(resumed))
    report = lab.wait_for_end(second, 400)
    check(report["state"] == PASSED and lab.versions() == {archive.split(":")[1]}, str(report))
    back = lab.jettyfleet("rollout", "rollback", second, "--why", "lab test", timeout=400)
    check(back.code == 0 and same_everywhere(lab) == before, str(back))


def _releases(lab):
    """What the cluster keeps: by node, and what may serve."""
    member = lab.online()[0]
    rule = lab.must(member, "pcs", "constraint", "location", "config", "--full")
    marks = lab.must(member, "pcs", "node", "attribute")
    nodes = {node: re.findall(rf"{node}:.*jettyfleet-release-jetty-counter.war=([0-9a-f]+)", marks) for node in lab.nodes}
    return nodes, re.findall(r"jettyfleet-release-jetty-counter.war ne (?:string )?([0-9a-f]+)", rule)


def test_full_a_node_that_was_off_serves_only_once_it_has_caught_up(lab):
    old = same_everywhere(lab)
    node = lab.other_than_dc()
    lab.harms(harm.STOP)
    # It leaves the cluster first, so that nobody fences it, which would switch it on again.
    lab.must(node, "pcs", "cluster", "stop", timeout=180)
    lab.do("crash", node)
    try:
        lab.wait_until(f"{node} to be off", lambda: node not in lab.online(), 60)
        archive = _new(lab)
        new = lab.must("ops-01", "sha256sum", "/root/pushed.war").split()[0]
        # Of three nodes, with one off and one out, one is left.
        _, report = _roll_out(lab, archive, "--min-serving", "1")
        nobody_felt_it(lab, report)
        check(any(node in remark and "cannot start one until" in remark for remark in report["remarks"]), str(report["remarks"]))
        nodes, allowed = _releases(lab)
        check(allowed == [new] and nodes[node] == [], f"{allowed} may serve; {nodes}")
        # With nobody there who could catch it up, the cluster alone holds it back.
        lab.must("ops-01", "systemctl", "stop", "jettyfleet-coordinator")
    finally:
        lab.do("boot", node)
    try:
        lab.wait_until(f"{node} to be online", lambda: is_online(lab, node), 120)
        idle(lab)
        check(node not in lab.serving(), f"{node} serves {old}")
    finally:
        lab.must("ops-01", "systemctl", "start", "jettyfleet-coordinator")
    lab.wait_until(f"{node} to serve", lambda: node in lab.serving(), 90)
    check(lab.versions() == {archive.split(":")[1]} and same_everywhere(lab) == new, f"served: {lab.versions()}")
    caught_up = lab.json("rollout", "list")["operations"][-1]
    check(caught_up["spec"]["rollout"].get("catchesUp") and caught_up["state"] == PASSED, str(caught_up))


def test_a_node_that_returns_during_the_download_is_updated_too(lab):
    node = lab.other_than_dc()
    archive = _new(lab)
    download_seconds = 30
    rate = int(lab.must("ops-01", "stat", "-c", "%s", "/root/pushed.war")) // download_seconds
    lab.harms(harm.STOP)
    lab.must(node, "pcs", "node", "standby", node, "--wait", timeout=180)
    try:
        rollout = lab.rollout_in_background("--archive", archive, "--rate", str(rate), "--min-serving", "1")
        lab.wait_until("the download to begin", lambda: "downloaded" in str(lab.report(rollout).get("waits")), 60)
    finally:
        lab.must(node, "pcs", "node", "unstandby", node)
    report = lab.wait_for_end(rollout, 400)
    check(node in [entry["node"] for entry in report["nodes"]] and node in lab.serving(), str(report))
    check(report["state"] == PASSED and lab.versions() == {archive.split(":")[1]}, str(report))


def test_full_a_coordinator_that_dies_at_any_step_goes_on(lab):
    archive = _new(lab)
    with Visitors(lab) as visitors:
        # All of them while the first node is out.
        _goes_on_after_the_coordinators_death(lab, lambda: _begin(lab, archive, "--lease", "5m"), *STEPS)
        requests = visitors.check_that_nobody_felt_it()
    print(f"    0 of {requests} requests failed, those without a coordinator among them", flush=True)
    check(lab.versions() == {archive.split(":")[1]}, f"served: {lab.versions()}")
    same_everywhere(lab)


def test_bad_input_changes_nothing(lab):
    before = digests(lab)
    lab.put("ops-01", "/root/pushed.war", b"no zip at all")
    no_zip = lab.jettyfleet("archive", "push", "/root/pushed.war", "--name", "counter", "--version", "9")
    check(no_zip.code == 2 and "is not a zip" in no_zip.err, str(no_zip))
    archive = _new(lab)
    lab.put("ops-01", "/root/pushed.war", wars.counter("other"))
    taken = lab.jettyfleet("archive", "push", "/root/pushed.war", "--name", "counter", "--version",
                           archive.split(":")[1])
    check(taken.code == 2 and "already exists with different content" in taken.err, str(taken))
    missing = lab.jettyfleet("rollout", "start", "--archive", "counter:none", "--why", "lab test")
    check(missing.code == 2 and "there is no archive" in missing.err, str(missing))
    nowhere = lab.jettyfleet("rollout", "start", "--archive", archive, "--node", "node-99", "--why", "lab test")
    check(nowhere.code == 2 and "node-99" in nowhere.err, str(nowhere))
    first = lab.rollout_in_background("--archive", archive, "--node", lab.nodes[0], "--why", "lab test")
    second = lab.jettyfleet("rollout", "start", "--archive", archive, "--why", "lab test")
    check(second.code == 4 and first in second.err, str(second))
    no_drill = lab.jettyfleet("drill", "abort", "--why", "lab test")
    check(no_drill.code == 2 and first in no_drill.err, str(no_drill))
    lab.jettyfleet("rollout", "abort", first, "--why", "lab test")
    lab.wait_for_end(first)
    lab.assert_whole()
    if digests(lab) != before:
        back = lab.jettyfleet("rollout", "rollback", first, "--why", "lab test", timeout=400)
        check(back.code == 0 and digests(lab) == before, str(back))


def test_full_the_next_node_leaves_once_the_application_says_so(lab):
    """Each node is filled for a time of its own. A page that never says yes ends the rollout with its words."""
    before = same_everywhere(lab)
    described = lab.must("ops-01", "cat", YAML)
    version = f"1.{time.time_ns() // 1_000_000}"

    def ask(page):
        lab.write("ops-01", "/root/next.yaml", described.replace("    min_serving", f"    ready_for_next: {page}\n    min_serving", 1))
        lab.must("ops-01", "jettyfleet", "apply", "-f", "/root/next.yaml", "--why", "lab test")
    try:
        ask("{path: /counter/filled.jsp, within: 1m}")
        rollout, report = _roll_out(lab, push(lab, wars.has_to_be_filled(version, 20), version), bake="0s")
        left = [time_of(node["beganAt"]) for node in report["nodes"]] + [time_of(report["endedAt"])]
        for node, began, next_left in zip(report["nodes"], left, left[1:]):
            page = lab.must(node["node"], "curl", "-s", "http://127.0.0.1:8080/counter/filled.jsp")
            filled = int(page.split()[-1]) / 1000
            check(began < filled <= next_left < filled + 10, f"{node['node']}: {page}, and the next one left at {next_left}")
        lab.must("ops-01", "jettyfleet", "apply", "-f", YAML, "--why", "lab test")
        back = lab.jettyfleet("rollout", "rollback", rollout, "--why", "lab test", timeout=400)
        check(back.code == 0, str(back))
        ask("{path: /counter/never, within: 5s}")
        refused = lab.jettyfleet("drill", "start", "--scenario", "evict", "--why", "lab test", timeout=200)
        check(refused.code != 0 and "/counter/never did not confirm within 5s" in refused.out + refused.err, str(refused))
        check(len([node for node in lab.json("drill", "report")["nodes"] if "beganAt" in node]) == 1, "a second node left")
    finally:
        lab.must("ops-01", "jettyfleet", "apply", "-f", YAML, "--why", "lab test")
    check(same_everywhere(lab) == before, "the archive from before did not come back")
