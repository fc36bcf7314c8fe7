"""Two clusters under one coordinator (`lab up --nodes 2 --clusters 2`): what is done to one holds up the other in nothing."""
import contextlib
import datetime
import time

import maintenance
from beginning import on_a_bare_cluster
from harness import BRIEF, check
from labkit import wars
from rollouts import TARGET, digests, nobody_felt_it, push

DESCRIPTIONS = ("/root/cluster.yaml", "/root/cluster-2.yaml")


def _ids(result):
    """Of the rollouts that were begun, one on each cluster."""
    check(result.code == 0, str(result))
    return list(dict.fromkeys(word for word in result.out.split() if word.startswith("ro-")))


def _side_by_side(lab, rollouts):
    """All of them pass, were under way at the same time, and neither cluster's clients felt anything."""
    reports = [lab.wait_for_end(rollout, 400) for rollout in rollouts]
    check({report["spec"]["cluster"] for report in reports} == {cluster.name for cluster in lab.clusters},
          f"not one on each cluster: {reports}")
    for report in reports:
        check(report["state"] == "OPERATION_STATE_PASSED", str(report))
        nobody_felt_it(lab, report)
    check(max(report["beganAt"] for report in reports) < min(report["endedAt"] for report in reports),
          f"one after the other: {[(report['beganAt'], report['endedAt']) for report in reports]}")


@on_a_bare_cluster
def test_both_are_set_up_and_seen_at_a_glance(lab):
    for path, cluster in zip(DESCRIPTIONS, lab.clusters):
        applied = lab.jettyfleet("apply", "-f", path, "--why", "lab test")
        check(applied.code == 0, f"{cluster.name}: {applied}")
    seen = lab.jettyfleet("clusters")
    check(seen.code == 0 and all(cluster.name in seen.out for cluster in lab.clusters), str(seen))
    chosen = lab.jettyfleet("clusters", "-l", "part=2")
    lines = [line.split()[0] for line in chosen.out.splitlines() if line.strip()]
    check(lab.clusters[1].name in lines and lab.clusters[0].name not in lines, str(chosen))
    nothing = lab.jettyfleet("clusters", "-l", "part=3")
    check(nothing.code == 2 and "part=3" in nothing.err, str(nothing))


def test_rollouts_go_side_by_side_and_back(lab):
    before = digests(lab)
    version = f"1.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    # A cluster of two has one left while the other is out.
    rollouts = _ids(lab.jettyfleet("rollout", "start", "-l", "site=lab", "--archive", archive, "--bake", "5s", "--detach",
                                   "--why", "lab test"))
    check(len(rollouts) == len(lab.clusters), str(rollouts))
    again = lab.jettyfleet("rollout", "start", lab.clusters[0].name, "--archive", archive, "--why", "lab test")
    check(again.code == 4 and rollouts[0] in again.err, f"a second one on the same cluster: {again}")
    _side_by_side(lab, rollouts)
    check(lab.versions() == {version} and len(set(digests(lab).values())) == 1, f"served: {lab.versions()}")
    back = [id for rollout in rollouts
            for id in _ids(lab.jettyfleet("rollout", "rollback", rollout, "--detach", "--why", "lab test"))
            if id not in rollouts]
    _side_by_side(lab, back)
    check(digests(lab) == before, f"{digests(lab)} is not what was there before, {before}")


def test_a_drained_server_of_one_holds_up_no_other(lab):
    """They share the load balancer: what is held out of one backend says nothing of the other's servers."""
    drained, other = lab.clusters
    node = drained.nodes[0]
    out = lab.jettyfleet("route", "drain", node, "--cluster", drained.name, "--lease", "2h", "--why", "lab test")
    check(out.code == 0, str(out))
    try:
        for scenario in ("evict", "unit-kill"):
            drill = lab.jettyfleet("drill", "start", other.name, "--scenario", scenario, "--node", other.nodes[0], "--why",
                                   "lab test", *BRIEF)
            check(drill.code == 0, str(drill))
        nothing = lab.jettyfleet("restore", other.name, "--why", "lab test")
        check(nothing.code == 0, str(nothing))
        shown = lab.jettyfleet("route", "show", drained.name)
        check("maint" in shown.out, f"the other cluster's drill or restore has ended it: {shown}")
    finally:
        back = lab.jettyfleet("route", "restore", node, "--cluster", drained.name, "--why", "lab test")
    check(back.code == 0, str(back))


def test_a_drill_on_one_and_a_rollout_on_the_other(lab):
    version = f"1.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    rolled, drilled = lab.clusters
    # Both share this machine's processors, so that answer times say nothing of the archive.
    rollout = lab.rollout_in_background(rolled.name, "--archive", archive, "--bake", "5s",
                                        "--why", "lab test")
    drill = lab.drill_in_background(drilled.name, "--scenario", "evict", "--why", "lab test")
    _side_by_side(lab, [rollout, drill])


def test_a_cluster_whose_agents_are_gone_holds_up_no_other(lab):
    gone, well = lab.clusters
    for node in gone.nodes:
        lab.must(node, "systemctl", "stop", "jettyfleet-agent")
    try:
        drill = lab.jettyfleet("drill", "start", well.name, "--scenario", "evict", "--node", well.nodes[0], "--why",
                               "lab test")
        check(drill.code == 0, str(drill))
        refused = lab.jettyfleet("drill", "start", gone.name, "--scenario", "evict", "--node", gone.nodes[0], "--why",
                                 "lab test")
        check(refused.code != 0 and (refused.out + refused.err).strip(), str(refused))
    finally:
        for node in gone.nodes:
            lab.must(node, "systemctl", "start", "jettyfleet-agent")


def whole(lab, operation, seconds=400):
    """One that goes through both clusters, when it has ended."""
    def ended():
        whole = lab.json("rollout", "show", operation)
        return whole if whole.get("endedAt") else None
    return lab.wait_until(f"{operation} to end", ended, seconds)


def _in_waves(lab, archive):
    begun = lab.jettyfleet("rollout", "start", "-l", "site=lab", "--waves", "1,100%", "--wave-bake", "5s",
                           "--take-back", "--archive", archive, "--bake", "5s", "--detach", "--why", "lab test")
    check(begun.code == 0, str(begun))
    return next(word for word in begun.out.split() if word.startswith("fr-"))


@contextlib.contextmanager
def _starts_with_no_other_archive(lab, cluster, digests_by_node):
    """A release fails on this cluster alone. One that a cluster refuses would pause the waves instead."""
    drop_in = "/run/systemd/system/jetty9.service.d/picky.conf"
    try:
        for node in cluster.nodes:
            lab.must(node, "mkdir", "-p", drop_in.rsplit("/", 1)[0])
            lab.write(node, drop_in,
                      f"[Service]\nExecStartPre=/bin/sh -c 'sha256sum {TARGET} | grep -q {digests_by_node[node]}'\n")
            lab.must(node, "systemctl", "daemon-reload")
        yield
    finally:
        for node in cluster.nodes:
            lab.must(node, "sh", "-c", f"rm -f {drop_in} && systemctl daemon-reload")


def test_waves_follow_each_other_and_a_failure_takes_back_what_had_passed(lab):
    before = digests(lab)
    version = f"1.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    with _starts_with_no_other_archive(lab, lab.clusters[1], before):
        failing = _in_waves(lab, archive)
        failed = whole(lab, failing)
        back = whole(lab, f"{failing}-back")
    check(failed["state"] == "OPERATION_STATE_FAILED" and lab.clusters[1].name in failed["reason"], str(failed))
    check(failed["parts"][0]["state"] == "OPERATION_STATE_PASSED", str(failed))
    check(back["state"] == "OPERATION_STATE_PASSED" and digests(lab) == before, str(back))

    passing = _in_waves(lab, archive)
    lab.wait_until("the first wave", lambda: lab.json("rollout", "show", passing)["parts"][0]["operationId"], 30)
    lab.kill_coordinator()
    passed = whole(lab, passing)
    check(passed["state"] == "OPERATION_STATE_PASSED" and lab.versions() == {version}, str(passed))
    first, second = (lab.report(part["operationId"]) for part in passed["parts"])
    check(first["endedAt"] < second["beganAt"], f"too soon: {first['endedAt']} {second['beganAt']}")
    for report in (first, second):
        nobody_felt_it(lab, report)
    rollback = lab.jettyfleet("rollout", "rollback", passing, "--why", "lab test", timeout=400)
    check(rollback.code == 0 and digests(lab) == before, str(rollback))


NIGHT = """
schedules:
  - {{name: night, opens: "{opens}", lasts: 1h, task: note, task_limit: 1m, reboot: always, quiet: 0s, spread: 0s}}
"""


def _night_of(lab, cluster):
    def begun():
        openings = lab.json("schedule", "history", cluster.name).get("openings", [])
        return next(iter(openings[0]["opening"].get("operationIds", [])), None) if openings else None
    return lab.wait_until(f"the night of {cluster.name} to begin", begun, 600)


def test_full_patch_nights_by_schedule_follow_each_other(lab):
    """One cluster at a time (`drills-at-once`), though both windows open at the same moment."""
    opens = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=60)
    night = NIGHT.format(opens=opens.strftime("%Y-%m-%d %H:%M:%S UTC"))
    with maintenance.installed(lab, "note", maintenance.NOTE):
        try:
            for file in DESCRIPTIONS:
                lab.write("ops-01", "/root/night.yaml", lab.must("ops-01", "cat", file) + night)
                applied = lab.jettyfleet("apply", "-f", "/root/night.yaml", "--why", "lab test")
                check(applied.code == 0, str(applied))
            reports = [lab.wait_for_end(_night_of(lab, cluster), 600) for cluster in lab.clusters]
            check(all(report["state"] == "OPERATION_STATE_PASSED" for report in reports), str(reports))
            check(all(int(report["traffic"].get("failures", 0)) == 0 for report in reports), str(reports))
            first, second = sorted(reports, key=lambda report: report["beganAt"])
            check(first["endedAt"] <= second["beganAt"], f"{first['id']} and {second['id']} ran at the same time")
        finally:
            for file in DESCRIPTIONS:
                lab.jettyfleet("apply", "-f", file, "--why", "lab test")
