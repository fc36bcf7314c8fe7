"""What an operator may get wrong, and what may be wrong underneath: one clear line each, the right exit code, nothing lost."""
import contextlib
import re

from half_made import YAML
from harness import BRIEF, check


def _one_line(result, code, *says):
    check(result.code == code, f"exit {result.code}, not {code}: {result}")
    lines = [line for line in result.err.splitlines() if line.strip()]
    check(len(lines) == 1, f"not one line: {result}")
    for text in says:
        check(text in lines[0], f"{text!r} is not in {lines[0]!r}")


def test_an_unknown_node(lab):
    _one_line(lab.jettyfleet("drill", "start", "--scenario", "evict", "--node", "node-99"), 2, "node-99", "node-01")


@contextlib.contextmanager
def replaced_tool(lab, tool, text):
    """Puts a program before the real one, which is then /run/real-TOOL, on every node."""
    for node in lab.nodes:
        lab.write(node, f"/run/broken-{tool}", text)
        lab.must(node, "sh", "-c", f"cp -p $(realpath /usr/sbin/{tool}) /run/real-{tool} && chmod 755 /run/broken-{tool} "
                 f"&& mount --bind /run/broken-{tool} /usr/sbin/{tool}")
    try:
        yield
    finally:
        for node in lab.nodes:
            lab.must(node, "umount", f"/usr/sbin/{tool}")


def _drill_with_cibadmin(lab, instead, code_says):
    """`instead` is what it does where it is to keep an instance off a node; all else works."""
    text = ("#!/bin/sh\ncase \"$*\" in *'--create --scope constraints'*) " + instead + ";; esac\n"
            "exec /run/real-cibadmin \"$@\"\n")
    with replaced_tool(lab, "cibadmin", text):
        drill = lab.jettyfleet("drill", "start", "--scenario", "evict", "--lease", "40s", *BRIEF, timeout=400)
        check(drill.code == 1, f"the drill should have failed: {drill}")
        report = lab.json("drill", "report")
        check(code_says in report.get("reason", ""), f"the reason does not say {code_says!r}: {report.get('reason')}")


def test_a_cibadmin_that_fails(lab):
    _drill_with_cibadmin(lab, "echo 'Call failed: Timer expired' >&2; exit 124", "Timer expired")


def test_full_a_cibadmin_that_prints_garbage_and_does_nothing(lab):
    _drill_with_cibadmin(lab, "head -c 100000 /dev/urandom; exit 0", "")


def test_full_a_cibadmin_that_hangs(lab):
    _drill_with_cibadmin(lab, "sleep 1000", "")


def test_a_pcs_that_fails(lab):
    changed = "/root/other-interval.yaml"
    lab.write("ops-01", changed, lab.must("ops-01", "cat", YAML).replace("monitor_interval: 10s", "monitor_interval: 20s"))
    try:
        with replaced_tool(lab, "pcs", "#!/bin/sh\necho 'Error: unable to get cib' >&2\nexit 1\n"):
            applied = lab.jettyfleet("apply", "-f", changed, "--why", "lab test")
            check(applied.code == 1 and "unable to get cib" in applied.out + applied.err, str(applied))
    finally:
        applied = lab.jettyfleet("apply", "-f", YAML, "--why", "lab test")
        check(applied.code == 0, str(applied))


def test_a_full_disk_under_the_journal(lab):
    """The journal's disk fills up while a node is out: it still comes back, and the coordinator says what is wrong."""
    lab.must("ops-01", "sh", "-c", "systemctl stop jettyfleet-coordinator && mkdir -p /run/keep && "
             "cp -a /var/lib/jettyfleet-coordinator/. /run/keep/ && "
             "mount -t tmpfs -o size=8M,mode=0700 tmpfs /var/lib/jettyfleet-coordinator && "
             "cp -a /run/keep/. /var/lib/jettyfleet-coordinator/ && systemctl start jettyfleet-coordinator")
    try:
        lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("verify").code == 0, 60)
        drill = lab.drill_in_background("--scenario", "evict")
        lab.wait_for_step(drill, "LEAVE")
        lab.run("ops-01", "sh", "-c", "dd if=/dev/zero of=/var/lib/jettyfleet-coordinator/ballast bs=64k 2>/dev/null")
        lab.wait_until("every node to serve again", lambda: len(lab.serving()) == len(lab.nodes) and not [
            left for left in lab.leftovers() if left.startswith(("HAProxy", "CIB: <rsc_location", "CIB: <rule"))], 150)
        ended = lab.wait_for_end(drill, 60)
        check(ended["state"] == "OPERATION_STATE_FAILED" and "disk full" in ended["reason"], ended.get("reason"))
        refused = lab.jettyfleet("apply", "-f", "/root/cluster.yaml")
        check("disk full" in refused.err or refused.code == 0, str(refused))
    finally:
        lab.must("ops-01", "sh", "-c", "rm -f /var/lib/jettyfleet-coordinator/ballast; "
                 "systemctl stop jettyfleet-coordinator; rm -rf /run/keep/*; "
                 "cp -a /var/lib/jettyfleet-coordinator/. /run/keep/; umount /var/lib/jettyfleet-coordinator; "
                 "cp -a /run/keep/. /var/lib/jettyfleet-coordinator/; systemctl start jettyfleet-coordinator")
    lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("status").code in (0, 1), 30)


def test_plan_notices_a_new_schedule_and_unknown_names(lab):
    stored = lab.must("ops-01", "jettyfleet", "describe", "--stored")
    schedule = "schedules: [{name: night, opens: 'Sun 03:00', lasts: 8h, task: %s}]\n"
    mistyped = re.sub(r"(?m)^nodes:.*\n", "", stored).replace("node-01: node-01", "node-1: node-01")
    for text, code, says in ((stored, 0, "nothing to change"),
                             (stored + schedule % "os-update", 5, "the stored description changes"),
                             (stored + schedule % "os_update", 4, "os-update, reboot"),
                             (mistyped, 4, "no node node-1")):
        lab.write("ops-01", "/root/planned.yaml", text)
        planned = lab.jettyfleet("plan", "--exit-code", "-f", "/root/planned.yaml")
        check(planned.code == code and says in planned.out + planned.err, str(planned))
        if code == 4:
            applied = lab.jettyfleet("apply", "-f", "/root/planned.yaml", "--why", "lab test")
            check(applied.code == 4 and says in applied.err, str(applied))
    check(lab.must("ops-01", "jettyfleet", "describe", "--stored") == stored, "a refused description was stored")
