"""A cluster of two machines, the second of `lab up --nodes 2 --clusters 2`: DRBD, a quorum device, and SBD."""
import contextlib
import re

import package_archive
import standby
from beginning import on_machines
from harness import BRIEF, check
from labkit import image, layer, virtual_disks
from machines import WHY, boot_id, passes, power_on

MACHINES = ("node-03", "node-04")
COROSYNC = "/etc/corosync/corosync.conf"
# SBD must wait for longer than the device may take to answer (sync_timeout), and Pacemaker for longer than SBD.
DEVICE = r"device {\n model: net\n votes: 1\n timeout: 10000\n sync_timeout: 15000\n" \
         r" net {\n host: ops-01\n algorithm: ffsplit\n tls: off\n }\n }"
WATCHDOG_SECONDS = 20
# The steps after LEAVE in which the node is still drained. LEAVE itself can be over before an emulated coordinator has
# answered one query.
BEFORE_READMISSION = ("RESTORE", "CLUSTER_START", "UNIT_ACTIVE", "PORT_BOUND", "HTTP_READY")


class OnDrbd(standby.Pair):
    """The page's commands for DRBD, with the lab's disk and addresses."""

    def move_to_the_disk(self, state, group):
        device, group = standby.blocks("With DRBD")
        for number, host in enumerate((self.first, self.second), 1):
            self.lab.must(host, "blkdiscard", "--force", "--zeroout", virtual_disks.SPARE_DEVICE)
            device = device.replace(f"192.0.2.{number}", self.disk.address(host))
        for block in (device.replace("/dev/vdc", virtual_disks.SPARE_DEVICE), state, group):
            self.type(block)

    def move_from_the_disk(self, state):
        check(self.lab.must(self.first, "drbdadm", "role", "coordinator").startswith("Primary"), "it is secondary")
        self.type(state)
        self.type("pcs resource delete coordinator-disk")


@contextlib.contextmanager
def _stays_off_when_fenced(lab, host, survivor):
    """An emulated machine that boots takes processor time from the survivor, which would not happen on real hosts."""
    lab.must(survivor, "pcs", "property", "set", "stonith-action=off")
    try:
        yield
    finally:
        lab.must(survivor, "pcs", "property", "set", "stonith-action=")
        power_on(lab, host)


@on_machines(*MACHINES)
def test_full_the_coordinator_moves_with_drbd_when_its_machine_loses_power(lab):
    cluster = lab.clusters[0]
    with standby.on_two_hosts(lab, OnDrbd) as pair:
        def wait_for_the_other(host):
            lab.wait_until(f"{host} to report", lambda: f"{host} can take over" in lab.jettyfleet("status").out, 90)
        active = pair.active()
        wait_for_the_other(pair.other(active))
        with _stays_off_when_fenced(lab, active, pair.other(active)):
            drill = lab.drill_in_background(cluster.name, "--scenario", "evict", *standby.PATIENT, *WHY)
            lab.wait_for_step(drill, "LEAVE", later=BEFORE_READMISSION)
            lab.do("crash", active)
            ended = lab.wait_until("the drill to end on the other host", lambda: re.search(
                r"(PASSED|FAILED|ABORTED) after .*", lab.jettyfleet("drill", "show", drill).out, re.S), 120, pause=3)
            check(ended[1] == "PASSED" and pair.active() == pair.other(active), ended[0])
            remarks = {remark["code"] for remark in lab.report(drill).get("codedRemarks", [])}
            check("REMARK_CODE_COORDINATOR_RESTARTED" in remarks, f"the drill ended before the power cut: {ended[0]}")
        wait_for_the_other(active)


def _restart_with(lab, script):
    for command in ("systemctl stop pacemaker corosync", script, "systemctl start --no-block pacemaker"):
        for started in [lab.start(host, "sh", "-ec", command) for host in MACHINES]:
            said = started.communicate(timeout=600)
            check(started.returncode == 0, f"{command}: {said}")
    lab.wait_until("the two to have met", lambda: lab.run(MACHINES[0], "crm_mon", "-1", "--output-as=xml").out.count(
        'online="true"') == 2, 90)


@contextlib.contextmanager
def _quorum_device_and_sbd(lab):
    """In place of two_node and the power switch: a node that loses quorum is reset by its watchdog."""
    with package_archive.on_the_mirror(lab, layer.fetched(str(image.make(lab.settings)), "corosync-qnetd")):
        lab.must("ops-01", "sh", "-ec", "apt-get update; apt-get install -y corosync-qnetd")
    lab.must("ops-01", "systemctl", "start", "corosync-qnetd")
    lab.must(MACHINES[0], "pcs", "stonith", "delete", "switch")
    _restart_with(lab, f"""sed -i.before 's/two_node: 1/{DEVICE}/' {COROSYNC}
        sed -i 's/^SBD_WATCHDOG_TIMEOUT=.*/SBD_WATCHDOG_TIMEOUT={WATCHDOG_SECONDS}/' /etc/default/sbd
        systemctl enable -q sbd corosync-qdevice; systemctl start corosync-qdevice""")
    lab.must(MACHINES[0], "pcs", "property", "set", f"stonith-watchdog-timeout={2 * WATCHDOG_SECONDS}", "--force")
    try:
        yield
    finally:
        lab.must(MACHINES[0], "pcs", "property", "set", "stonith-watchdog-timeout=0", "--force")
        lab.must(MACHINES[0], "pcs", "stonith", "create", "switch", "fence_jettylab",
                 f"pcmk_host_list={' '.join(MACHINES)}")
        _restart_with(lab, f"mv {COROSYNC}.before {COROSYNC}; systemctl disable -q sbd corosync-qdevice")


@on_machines(*MACHINES)
def test_full_a_quorum_device_decides_and_a_watchdog_fences(lab):
    cluster, node = lab.clusters[1].name, MACHINES[1]
    crash = ("drill", "start", cluster, "--scenario", "node-crash", "--allow-fencing", "--node", node, *BRIEF)
    with _quorum_device_and_sbd(lab):
        lab.assert_whole()
        for one in ("cluster.fencing", "cluster.quorum-margin"):
            found = lab.jettyfleet("check", cluster, "--only", one)
            check(found.code == 0, str(found))
        lab.must("ops-01", "systemctl", "stop", "corosync-qnetd")
        lab.wait_until("the drill to be refused without the device's vote",
                       lambda: "only 2 of 3 votes" in lab.jettyfleet(*crash, "--dry-run").out, 30)
        lab.must("ops-01", "systemctl", "start", "corosync-qnetd")
        boot = boot_id(lab, node)
        passes(lab, *crash)
        check(boot_id(lab, node) != boot, "it is the same boot")
