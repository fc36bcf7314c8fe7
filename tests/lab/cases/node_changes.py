"""Nodes are added, replaced and removed by docs/cluster.md while clients are served (`lab up --shape spare`)."""
import collections
import contextlib
import re
import time

import package_archive
from cluster_manual import Shell, blocks
from follow import Follower
from harness import BRIEF, Failure, check
from labkit import hosts, image, layer, wars
from rollouts import push
from suite import harm

HAPROXY = "/etc/haproxy/haproxy.cfg"
DESCRIPTION = "/root/cluster.yaml"
# The runner's clients stay with their nodes. These have no cookie, so they reach a node as soon as it is in service.
NEW_CLIENTS = """
import http.client, time, urllib.request
while True:
    try:
        node, _, version = urllib.request.urlopen("http://lb-01/counter/", timeout=10).read().decode().split()
        print(node, version, flush=True)
    except (OSError, ValueError, http.client.HTTPException) as error:
        print(repr(error), flush=True)
    time.sleep(0.1)
"""


def _current_release(lab):
    """Returns the version that was rolled out last, after a first rollout if the lab has had none."""
    if "jettyfleet-release-" in lab.cib():
        (version,) = lab.versions()
        return version
    version = f"1.{time.time_ns() // 1_000_000}"
    done = lab.jettyfleet("rollout", "start", "--archive", push(lab, wars.counter(version), version), *BRIEF,
                          "--bake", "1s", "--why", "lab test", timeout=600)
    check(done.code == 0, str(done))
    return version


@contextlib.contextmanager
def _clients_get_only(lab, version):
    """Yields a function that waits for the next answer from a node."""
    with Follower(lab, "ops-01", "python3", "-c", NEW_CLIENTS) as clients:
        def wait_for_answer(node):
            seen = len(clients.lines())
            lab.wait_until(f"{node} to answer a client",
                           lambda: any(line.startswith(f"node={node} ") for line in clients.lines()[seen:]), 30)
        clients.first_line()
        yield wait_for_answer
        clients.check_alive()
        answers = dict(collections.Counter(clients.lines()))
    print(f"    new clients: {answers}", flush=True)
    check(all(answer.endswith(f" version={version}") for answer in answers), f"not only version {version}: {answers}")


def _wait_until_healthy(lab):
    try:
        lab.wait_until("status to say healthy", lambda: lab.jettyfleet("status").code == 0, 90, pause=2)
    except Failure as failure:
        raise Failure(f"{failure}: {lab.jettyfleet('status')}") from None


def _lose_disk(lab, node):
    lab.harms(harm.CUT)
    lab.do("crash", node)
    lab.wait_until(f"fencing to boot {node}", lambda: lab.run(node, "true").code == 0, 120, pause=0.1)
    lab.do("reinstall", node)


def test_full_a_fourth_node_is_added_and_removed(lab):
    shell = Shell(lab)
    haproxy, description = lab.must("lb-01", "cat", HAPROXY), lab.must("ops-01", "cat", DESCRIPTION)
    lab.do("reinstall", "node-04")
    with _clients_get_only(lab, _current_release(lab)) as wait_for_answer:
        lab.write("lb-01", HAPROXY, haproxy + blocks("Add a node", "haproxy")[0])
        lab.write("ops-01", DESCRIPTION, re.sub(r" +servers: .*\n", blocks("Add a node", "yaml")[0], description))
        shell.run("".join(blocks("Add a node")))
        wait_for_answer("node-04")
        _wait_until_healthy(lab)

        lab.write("lb-01", HAPROXY, haproxy)
        lab.write("ops-01", DESCRIPTION, description)
        shell.run("".join(blocks("Remove a node")))
        _wait_until_healthy(lab)
        shell.run("jettyfleet drill start --scenario evict --node node-02 --baseline 1s --why 'lab test'")
    for node in lab.nodes:
        check("node-04" not in lab.must(node, "crm_node", "--list"), f"{node} would add the removed node again as DC")
    status = lab.jettyfleet("status")
    check("node-04" not in status.out, f"the removed node is still shown: {status}")


def test_full_a_dead_disk_is_replaced_and_never_serves_its_old_release(lab):
    shell, node = Shell(lab), "node-03"
    with _clients_get_only(lab, _current_release(lab)) as wait_for_answer:
        _lose_disk(lab, node)
        shell.run(blocks("Replace a node")[2] + blocks("After a disk failure")[0], node)
        _wait_until_healthy(lab)
        wait_for_answer(node)


def test_full_a_dead_disk_is_replaced_and_corrected_when_its_agent_joins_late(lab):
    shell, node, version = Shell(lab), "node-02", _current_release(lab)
    join = "install_agent $NODE\n"
    _lose_disk(lab, node)
    shell.run(blocks("Replace a node")[2].replace(join, "") + "ssh $NODE pcs cluster start --wait=180", node)

    def serves(wanted):
        return lab.run(node, "curl", "-s", "-m", "5", f"{lab.url(node)}/counter/").out.endswith(f"version={wanted}\n")
    lab.wait_until(f"{node} to serve the release of its image", lambda: serves(hosts.IMAGE_RELEASE), 120, pause=2)
    shell.run(join, node)
    status = lab.jettyfleet("status")
    check(status.code != 0 or "rollout" in status.out, f"different releases are called healthy: {status}")
    lab.wait_until(f"{node} to serve the current release", lambda: serves(version), 300, pause=2)
    _wait_until_healthy(lab)


def _on_the_mirror(lab, *packages):
    lower = str(image.make(lab.settings))
    return package_archive.on_the_mirror(lab, [file for name in packages for file in layer.fetched(lower, name)])


def _shrink_to_two(lab, shell, third, last_steps):
    """`last_steps` removes the third node and adds the device."""
    # The manual has one fence device for each node, and the lab has one for all.
    lab.must("node-01", "pcs", "stonith", "create", f"fence-{third}", "fence_jettylab", f"pcmk_host_list={third}")
    lab.must("lb-01", "sed", "-i", f"/server {third} /d", HAPROXY)
    lab.must("ops-01", "sed", "-i", "-E", f"s/, {third}(: {third})?//; s/min_serving: 2/min_serving: 1/", DESCRIPTION)
    with _on_the_mirror(lab, "corosync-qnetd", "corosync-qdevice"):
        shell.run(f"NODES='{' '.join(lab.online())}'\n" + blocks("From three nodes to two")[0] + blocks("Two nodes")[0])
    shell.run(last_steps, third)
    lab.nodes.remove(third)
    lab.wait_until("two nodes and the device to have three votes", lambda: re.search(
        r"Total votes: +3\n.*Flags: +Quorate Qdevice", lab.must("node-01", "corosync-quorumtool", "-s"), re.S), 60)
    _wait_until_healthy(lab)
    version = f"2.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    shell.run("jettyfleet drill start --scenario evict --why 'lab test'")
    shell.run(f"jettyfleet rollout start --archive {archive} --why 'lab test'")
    check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")
    check(third not in lab.jettyfleet("status").out, "the removed node is still shown")


def test_full_three_nodes_become_two(lab):
    _shrink_to_two(lab, Shell(lab), "node-03", blocks("Two nodes")[1] + blocks("Remove a node")[1])


def test_full_three_nodes_become_two_after_one_has_died(lab):
    shell, dead = Shell(lab), "node-03"
    lab.harms(harm.CUT)
    lab.must("node-01", "pcs", "property", "set", "stonith-action=off")
    lab.do("crash", dead)
    lab.wait_until(f"{dead} to be fenced", lambda: f"OFFLINE: [ {dead} ]" in lab.must("node-01", "crm_mon", "-1"), 90)
    _shrink_to_two(lab, shell, dead, blocks("Remove a dead node")[1] + blocks("Two nodes")[1])


def test_full_a_replaced_node_gets_sbd(lab):
    """A container has no watchdog, so SBD only watches Pacemaker and Corosync."""
    shell, node = Shell(lab), "node-03"
    _current_release(lab)
    with _on_the_mirror(lab, "sbd"):
        shell.run("""for n in $NODES; do ssh $n 'apt-get update && apt-get install -y sbd'; done
            ssh node-01 pcs stonith sbd enable watchdog=/dev/null --no-watchdog-validation
            for n in $NODES; do jettyfleet node out $n --for 1h --why SBD && jettyfleet node back $n; done
            ssh node-01 pcs property set stonith-watchdog-timeout=20""")
        _wait_until_healthy(lab)
        _, take_out, set_up, bring_back = blocks("Replace a node")
        shell.run(take_out, node)
        lab.do("reinstall", node)
        shell.run(set_up + blocks("With SBD")[0] + bring_back, node)
    check(lab.run(node, "systemctl", "is-active", "sbd").code == 0, f"SBD does not run on {node}")
    check(node in lab.serving(), f"{node} does not serve")


def test_full_debian_12_becomes_debian_13_node_by_node(lab):
    def releases():
        return {lab.must(node, "cat", "/etc/debian_version").split(".")[0] for node in lab.nodes}
    check(releases() == {"12"}, "the test needs a lab of Debian 12")
    lab.do("image", "--debian", "trixie", timeout=1500)
    shell = Shell(lab)
    with _clients_get_only(lab, _current_release(lab)) as wait_for_answer:
        for node in lab.nodes:
            shell.replace(node, "--debian", "trixie")
            wait_for_answer(node)
        _wait_until_healthy(lab)
    check(releases() == {"13"}, f"the nodes have Debian {releases()}")
