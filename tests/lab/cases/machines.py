"""What only a machine shows: a kernel of its own, a reboot that is one, and a power cut that takes the page cache."""
import contextlib
import time

import bad_days
import package_archive
from beginning import on_machines, without_ops_01
from follow import SERVER_STATES, States
from harness import BRIEF, check
from labkit import image, layer, layout, machine, virtual_disks, wars
from rollouts import PASSED, push
from suite import harm

NODE = "node-03"
WHY = ("--why", "lab test")
# Jetty takes a minute to start on an emulated processor.
PATIENT = ("--step-deadline", "8m", "--lease", "15m", "--gate-deadline", "3m", "--change-timeout", "2m")
# A JVM that has just started there answers more slowly than the one before it, for minutes.
ROLL_OUT = ("rollout", "start", "--bake", "1s")
LONG = 1800


def passes(lab, *argv):
    done = lab.jettyfleet(*argv, *PATIENT, *WHY, timeout=LONG)
    check(done.code == 0, str(done))
    print(*(f"    {line}" for line in done.out.splitlines() if ": done after" in line), sep="\n", flush=True)


def boot_id(lab, host):
    return lab.must(host, "cat", "/proc/sys/kernel/random/boot_id").strip()


def power_on(lab, host):
    lab.do("boot", host)
    machine.wait_booted(layout.Lab(lab.name), host)


@on_machines("ops-01")
@without_ops_01
def test_a_drill_goes_on_when_the_coordinators_machine_has_power_again(lab):
    node, boot = lab.other_than_dc(), boot_id(lab, "ops-01")
    lab.must("ops-01", "sync")
    with States(lab, lab.load_balancers[0], SERVER_STATES, node) as server:
        drill = lab.drill_in_background("--scenario", "evict", "--node", node, *WHY)
        server.wait_for(f"{node} to be out", lambda line: "MAINT" in line or None, 60)
        lab.must("ops-01", "sh", "-c", "echo lost >/root/not-synced")
        lab.do("crash", "ops-01")
    power_on(lab, "ops-01")
    check(boot_id(lab, "ops-01") != boot, "it is the same boot")
    check("lost" not in lab.run("ops-01", "cat", "/root/not-synced").out, "the page cache has outlived the power cut")
    report = lab.wait_for_end(drill)
    check(report["state"] == PASSED, str(report))


@on_machines(NODE)
def test_full_a_machine_is_evicted_and_gets_a_release(lab):
    lab.harms(harm.Harm(broken_reports=1))
    passes(lab, "drill", "start", "--scenario", "evict", "--node", NODE, *BRIEF)
    version = f"1.{time.time_ns() // 1_000_000}"
    passes(lab, *ROLL_OUT, "--archive", push(lab, wars.counter(version), version))
    check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")
    if lab.settings.selinux:
        check(lab.must(NODE, "getenforce").strip() == "Enforcing", "SELinux does not enforce")
        labels = lab.must(NODE, "stat", "-c", "%C", "/var/lib/jetty9/webapps", "/var/lib/jetty9/webapps/counter.war")
        check(len({label.split(":")[2] for label in labels.split()}) == 1, f"the archive has another type: {labels}")


@on_machines(NODE)
def test_full_a_machine_crashes_and_returns(lab):
    boot = boot_id(lab, NODE)
    lab.harms(harm.CUT)
    passes(lab, "drill", "start", "--scenario", "node-crash", "--allow-fencing", "--node", NODE, *BRIEF)
    check(boot_id(lab, NODE) != boot, "it is the same boot")


@contextlib.contextmanager
def _newer_kernel(lab):
    """On the lab's mirror."""
    packages = layer.fetched(image.make_for_machines(lab.settings), virtual_disks.KERNEL)
    check(packages, "Debian offers one kernel only, as it does right after a point release")
    # apt keeps a package back whose recommendations the mirror lacks.
    lab.write(NODE, "/etc/apt/apt.conf.d/no-recommends", 'APT::Install-Recommends "false";\n')
    with package_archive.on_the_mirror(lab, packages):
        yield


@on_machines(NODE)
def test_full_a_patch_night_boots_a_newer_kernel(lab):
    before = lab.must(NODE, "uname", "-r").strip()
    with _newer_kernel(lab):
        passes(lab, *ROLL_OUT, "--task", "os-update")
    after = lab.must(NODE, "uname", "-r").strip()
    print(f"    uname -r: {before} before, {after} after", flush=True)
    check(lab.run(NODE, "dpkg", "--compare-versions", after, "gt", before).code == 0, f"{after} runs")


@on_machines(NODE)
def test_full_a_machine_returns_with_a_wrong_clock(lab):
    """As with an empty battery, or a hardware clock in local time."""
    with bad_days.clock_is_wrong_at_boot(lab, NODE, 2 * 3600):
        lab.must(NODE, "touch", "/run/reboot-required")
        night = lab.jettyfleet(*ROLL_OUT, "--task", "os-update", "--node", NODE, *PATIENT, *WHY, timeout=LONG)
        check(night.code == 1 and f"FAILED: the clock of {NODE} is off by " in night.out, str(night))
        lab.wait_until("it to have clients all the same", lambda: not lab.leftovers(), 90)
        ahead = float(lab.must(NODE, "date", "+%s")) - time.time()
        check(abs(ahead - 2 * 3600) < 60, f"its clock is {ahead} s ahead")
        found = lab.jettyfleet("check", "--only", "cluster.clocks")
        check(found.code == 1 and NODE in found.out, str(found))
        refused = lab.jettyfleet("drill", "start", "--scenario", "evict", "--node", lab.nodes[0], *WHY)
        check(refused.code == 4 and "clock" in refused.out, str(refused))


@on_machines(NODE)
def test_full_a_machine_far_away_is_drilled(lab):
    with bad_days.packets_are_delayed(lab, NODE, 40):
        there_and_back = float(lab.must("ops-01", "ping", "-qc3", NODE).split(" = ")[1].split("/")[0])
        check(there_and_back >= 80, f"a packet takes {there_and_back} ms")
        passes(lab, "drill", "start", "--scenario", "evict", "--node", NODE, *BRIEF)
