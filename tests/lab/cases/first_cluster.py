"""From hosts without a cluster (`lab up --shape empty`) to a passed drill, by the commands of the manual."""
import re

import package_archive
from beginning import on_a_bare_cluster
from cluster_manual import Shell, blocks
from harness import check
from labkit import image, layer

INSTALL = "From packages to the first drill"


def _boot_id(lab, node):
    return lab.must(node, "cat", "/proc/sys/kernel/random/boot_id")


def _build_cluster(lab, shell):
    set_up, try_fencing = blocks("The first cluster")
    shell.run(set_up)
    before = _boot_id(lab, "node-02")
    shell.run(try_fencing)
    check(_boot_id(lab, "node-02") != before, "fencing did not reboot node-02")


def _install_and_drill(lab, shell):
    def for_this_lab(text):
        text = re.sub(r"\bblue\b", lab.name, text)
        return text if "node-03" in lab.nodes else re.sub(r",? ?node-03(: node-03)?", "", text)
    lab.write("ops-01", "/root/cluster.yaml", for_this_lab(blocks(INSTALL, "yaml")[0]))
    printed = shell.run(for_this_lab("".join(blocks(INSTALL))))
    check(re.search(r"result +PASSED", printed), printed)
    for name in ("cluster.fencing", "cluster.quorum-margin"):
        checked = lab.jettyfleet("check", "--only", name)
        check(checked.code == 0, str(checked))


def _wait_for_three_votes(lab):
    for node in lab.nodes:
        lab.wait_until(f"{node} to have the quorum device's vote", lambda: re.search(
            r"Total votes: +3\n.*Quorate Qdevice", lab.run(node, "corosync-quorumtool", "-s").out, re.S), 60)


def _with_a_quorum_device(lab):
    lower = str(image.make(lab.settings))
    packages = [*layer.fetched(lower, "corosync-qnetd"), *layer.fetched(lower, "corosync-qdevice")]
    shell = Shell(lab, "corosync-qdevice")
    with package_archive.on_the_mirror(lab, packages):
        _build_cluster(lab, shell)
        shell.run("".join(blocks("Two nodes")))
        _wait_for_three_votes(lab)
        _install_and_drill(lab, shell)
        shell.replace("node-02")
    _wait_for_three_votes(lab)
    # The replaced node keeps quorum alone only if it, too, is connected to the device.
    shell.run("jettyfleet node out node-01 --for 1h --why 'lab test'")
    check(lab.must("node-02", "crm_node", "--quorum").strip() == "1", "node-02 has no quorum without node-01")
    check(lab.serving() == ["node-02"], "node-02 does not serve without node-01")
    shell.run("jettyfleet node back node-01")
    _wait_for_three_votes(lab)


@on_a_bare_cluster
def test_full_empty_hosts_become_a_cluster_that_passes_a_drill(lab):
    check(len(lab.nodes) in (2, 3), "the manual is written for two or three nodes")
    if len(lab.nodes) == 2:
        _with_a_quorum_device(lab)
        return
    shell = Shell(lab)
    _build_cluster(lab, shell)
    _install_and_drill(lab, shell)
