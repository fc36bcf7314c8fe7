"""Tasks of rollouts: each node does them with the cluster stopped on it, reboots if that is due, and serves again."""
import contextlib
import time

import package_archive
from harness import check
from pacemaker import idle

TASKS = "/etc/jettyfleet/tasks.d"
BRIEF = ("--bake", "1s", "--why", "lab test")
PACKAGES = ["jetty9", "zlib1g", "pacemaker", "jettyfleet-agent"]
# An agent that has a record of a lease reconnects after 22 s without a message, and the last ping can be 5 s late.
LONGER_THAN_AGENTS_WAIT_SECONDS = 30

# Notes what it found, and does as it was told by the file beside it.
NOTE = r"""#!/bin/sh
if [ "$1" = plan ]; then echo "would look around"; exit 0; fi
{
    systemctl is-active pacemaker corosync jetty9
    echo "$JETTYFLEET_CLUSTER $JETTYFLEET_NODE $JETTYFLEET_WHY"
} >/root/noted
echo "looked around, password=topsecret"
sleep "$(cat /root/note-takes 2>/dev/null || echo 0)"
exit "$(cat /root/note-exits 2>/dev/null || echo 0)"
"""


@contextlib.contextmanager
def installed(lab, name, text):
    for node in lab.nodes:
        lab.write(node, f"{TASKS}/{name}", text)
        lab.must(node, "chmod", "0755", f"{TASKS}/{name}")
    try:
        yield
    finally:
        for node in lab.nodes:
            lab.run(node, "rm", "-f", f"{TASKS}/{name}", "/root/noted", "/root/note-exits", "/root/note-takes")


def _boot_id(lab, node):
    return lab.must(node, "cat", "/proc/sys/kernel/random/boot_id").strip()


def test_a_task_runs_where_the_cluster_is_stopped(lab):
    with installed(lab, "note", NOTE):
        planned = lab.jettyfleet("rollout", "plan", "--task", "note")
        check(planned.code == 0 and "would look around" in planned.out, str(planned))
        done = lab.jettyfleet("rollout", "start", "--task", "note", "--node", "node-02", *BRIEF)
        check(done.code == 0 and "note done" in done.out, str(done))
        noted = lab.must("node-02", "cat", "/root/noted").splitlines()
        check("active" not in noted[:3], f"something of the cluster ran: {noted}")
        check(noted[3] == f"{lab.clusters[0].name} node-02 lab test", str(noted))
        report = lab.jettyfleet("-o", "json", "rollout", "show")
        check("topsecret" not in report.out and "looked around" in report.out, str(report))


def test_a_task_with_unfinished_downloads_has_something_to_do(lab):
    with installed(lab, "download", "#!/bin/sh\necho 'unfinished: 1 of 2 files'\nexit 101\n"):
        planned = lab.jettyfleet("rollout", "plan", "--task", "download")
        check(planned.code == 0 and "1 of 2 files" in planned.out and "nothing to do" not in planned.out, str(planned))


def test_full_a_task_that_fails_touches_no_other_node(lab):
    with installed(lab, "note", NOTE):
        for node in lab.nodes:
            lab.write(node, "/root/note-exits", "7")
        failed = lab.jettyfleet("rollout", "start", "--task", "note", *BRIEF)
        check(failed.code == 1 and "exited with 7" in failed.out, str(failed))
        noted = [node for node in lab.nodes if lab.run(node, "test", "-e", "/root/noted").code == 0]
        check(len(noted) == 1, f"{noted} ran it")
        lab.wait_until("all to be healthy", lambda: lab.jettyfleet("status").code == 0, 60)


def _check_that_agents_stay_connected(lab):
    """The former DC still has the record of its own standby, which the next DC has ended."""
    since = f"@{time.time():.0f}"
    time.sleep(LONGER_THAN_AGENTS_WAIT_SECONDS)
    for node in lab.nodes:
        log = lab.must(node, "journalctl", "--unit", "jettyfleet-agent", "--since", since)
        check("ending the stream" not in log, f"the agent on {node} has reconnected:\n{log}")


def test_full_a_patch_night(lab):
    """Newer packages of Jetty, a library and Pacemaker, and a reboot of the one node that needs it."""
    package_archive.make(lab, PACKAGES)
    boots = {node: _boot_id(lab, node) for node in lab.nodes}
    try:
        lab.must("node-02", "sh", "-c", "echo libc6 >/run/reboot-required.pkgs; touch /run/reboot-required")
        for node in lab.nodes:
            lab.write(node, "/etc/jettyfleet/os-update.conf", "LOCK_WAIT=60\n")
        planned = lab.jettyfleet("rollout", "plan", "--task", "os-update")
        check(planned.code == 0 and planned.out.count("pacemaker") >= len(lab.nodes), str(planned))
        night = lab.jettyfleet("rollout", "start", "--task", "os-update", *BRIEF, timeout=1200)
        check(night.code == 0, str(night))
        for node in lab.nodes:
            for package in PACKAGES:
                installed = package_archive.version(lab, node, package)
                check(installed.endswith("+lab1"), f"{package} on {node} is {installed}")
        check(_boot_id(lab, "node-02") != boots["node-02"], "node-02 was not rebooted")
        check(lab.json("rollout", "show")["traffic"].get("failures", 0) in (0, "0"), str(night))
        again = lab.jettyfleet("rollout", "start", "--task", "os-update", "--why", "lab test", timeout=300)
        check(again.code == 0 and again.out.count("nothing to do") >= len(lab.nodes), str(again))
        _check_that_agents_stay_connected(lab)
    finally:
        for node in lab.nodes:
            lab.run(node, "rm", "-f", "/etc/jettyfleet/os-update.conf")
        package_archive.remove(lab)
        idle(lab)


# Has the locks of dpkg and apt until it is let go.
INSTALLS = """
import fcntl, os, time
held = [open(f"/var/lib/{name}", "w") for name in ("dpkg/lock-frontend", "dpkg/lock", "apt/lists/lock")]
for file in held:
    fcntl.lockf(file, fcntl.LOCK_EX)
open("/root/has-locks", "w").close()
while os.path.exists("/root/has-locks"):
    time.sleep(0.1)
"""


def test_full_another_program_may_be_installing_packages(lab):
    """It is waited for, and for no longer than LOCK_WAIT; meanwhile the node serves."""
    node = "node-02"
    old = package_archive.version(lab, node, "zlib1g")
    package_archive.make(lab, ["zlib1g"])

    def night(let_go):
        holder = lab.start(node, "python3", "-c", INSTALLS)
        lab.wait_until("the locks to be held", lambda: lab.run(node, "test", "-e", "/root/has-locks").code == 0, 10)
        try:
            begun = lab.rollout_in_background("--task", "os-update", "--node", node, *BRIEF)
            if let_go:
                lab.wait_until("its plan to wait",
                               lambda: lab.run(node, "pgrep", "-f", "os-update plan").code == 0, 120)
                lab.must(node, "rm", "/root/has-locks")
            return lab.wait_for_end(begun, 400)
        finally:
            lab.run(node, "rm", "-f", "/root/has-locks")
            holder.communicate()
    try:
        lab.write(node, "/etc/jettyfleet/os-update.conf", "LOCK_WAIT=5\n")
        report = night(let_go=False)
        check(report["state"] == "OPERATION_STATE_REFUSED", str(report))
        check("held by process" in str(report), str(report))
        check(package_archive.version(lab, node, "zlib1g") == old, "it was installed")
        lab.write(node, "/etc/jettyfleet/os-update.conf", "LOCK_WAIT=300\n")
        report = night(let_go=True)
        check(report["state"] == "OPERATION_STATE_PASSED", str(report))
        check(package_archive.version(lab, node, "zlib1g") != old, "it was not installed")
    finally:
        lab.run(node, "rm", "-f", "/etc/jettyfleet/os-update.conf")
        package_archive.remove(lab)
        idle(lab)


def test_full_only_those_that_wait_for_it_are_rebooted(lab):
    boots = {node: _boot_id(lab, node) for node in lab.nodes}
    kernel = "/boot/vmlinuz-99.0.0-1-amd64"
    lab.must("node-02", "touch", kernel)
    try:
        done = lab.jettyfleet("rollout", "start", "--task", "reboot", *BRIEF, timeout=600)
        check(done.code == 0, str(done))
        rebooted = [node for node in lab.nodes if _boot_id(lab, node) != boots[node]]
        check(rebooted == ["node-02"], f"{rebooted} were rebooted: {done}")
    finally:
        lab.run("node-02", "rm", "-f", kernel)


# Says something all the time, and ends when it is let go.
ENDLESS = r"""#!/bin/sh
[ "$1" = run ] || exit 0
while [ ! -e /root/let-go ]; do echo "still at it"; sleep 0.01; done
"""


def test_full_a_task_that_hangs_is_told_of_and_not_killed(lab):
    with installed(lab, "endless", ENDLESS):
        night = lab.rollout_in_background("--task", "endless", "--task-limit", "1m", "--node", "node-02", *BRIEF)
        node = lab.wait_for_step(night, "LEAVE")
        try:
            lab.wait_until("its limit to be named",
                           lambda: "has exceeded its time limit" in lab.jettyfleet("rollout", "show", night).out, 150)
            state = lab.must(node, "systemctl", "is-active", "jettyfleet-task").strip()
            check(state == "active", f"the task was killed: {state}")
            others = [other for other in lab.nodes if other != node]
            check(all(other in lab.serving() for other in others), "another node was touched")
        finally:
            lab.must(node, "touch", "/root/let-go")
        lab.wait_for_end(night, 400)
        lab.must(node, "rm", "/root/let-go")
    lab.wait_until("the node to be back", lambda: lab.jettyfleet("status").code == 0, 180)


def _wait_for_phase(lab, night, phase):
    """The node whose task is there."""
    def look():
        report = lab.report(night)
        check(report["state"] == "OPERATION_STATE_RUNNING", f"{night} ended before {phase}: {report.get('reason')}")
        return next((visit["node"] for visit in report["nodes"]
                     if visit.get("maintenance", {}).get("phase") == phase), None)
    return lab.wait_until(f"a task to be at {phase}", look, 300, pause=0.1)


def test_full_coordinator_and_agent_may_die_during_a_task(lab):
    """During the task, and during the reboot: the night goes on to its end."""
    with installed(lab, "note", NOTE):
        for node in lab.nodes:
            lab.write(node, "/root/note-takes", "10")
        night = lab.rollout_in_background("--task", "note", "--reboot", "always", *BRIEF)
        for phase in ("PHASE_TASK", "PHASE_REBOOT"):
            visited = _wait_for_phase(lab, night, phase)
            lab.run(visited, "systemctl", "kill", "--signal=KILL", "--kill-whom=main", "jettyfleet-agent")
            lab.kill_coordinator()
        report = lab.wait_for_end(night, 900)
        check(report["state"] == "OPERATION_STATE_PASSED", str(report))
        check(all(visit["maintenance"].get("rebooted") for visit in report["nodes"]), str(report))
        check(int(report["traffic"].get("failures", 0)) == 0, str(report["traffic"]))
