"""keepalived checks the check ports, and IPVS routes clients directly to the nodes. IPVS needs a machine's kernel."""
import contextlib
import pathlib
import subprocess
import tempfile
import time

import package_archive
from beginning import on_machines
from check_port import PORT, QUICK, daemons_killed, described_ports, unsteered_haproxy
from follow import Follower, Visitors
from harness import LAB_COMMAND, check
from labkit import image, layer, layout, wars
from rollouts import push

ADDRESS = "10.99.0.100"
URL = f"http://{ADDRESS}:8080/counter/"
VIRTUAL_SERVER = """virtual_server {address} 8080 {{
    protocol TCP
    lvs_sched wrr
    lvs_method DR
    delay_loop 2
    retry 1
    delay_before_retry 1
    inhibit_on_failure
{servers}}}
"""
REAL_SERVER = """    real_server {address} 8080 {{
        HTTP_GET {{
            connect_port {port}
            url {{
                path /counter/
            }}
        }}
    }}
"""


class IpvsClients(Visitors):
    """These clients use the virtual address. Each of the three users keeps its connection as long as Jetty allows."""

    def __init__(self, lab):
        client = (LAB_COMMAND.parent / "client.py").read_text(encoding="utf-8")
        Follower.__init__(self, lab, "ops-01", "python3", "-u", "-c", client, URL, "--users", "3", "--long", "8",
                          "--report", "/counter/report.jsp?s=8", "--upload", "/counter/upload.jsp")
        self.first_line()


def _install(lab):
    if lab.run("lb-01", "test", "-x", "/usr/sbin/keepalived").code == 0:
        return
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        layer.Archive(image.path(lab.settings)).fetch(["keepalived", "ipvsadm"], folder)
        for number, package in enumerate(folder.glob("*.deb")):
            lab.put("lb-01", f"/root/keepalived-{number}.deb", package.read_bytes())
    lab.must("lb-01", "sh", "-c", "dpkg --install /root/keepalived-*.deb && rm /root/keepalived-*.deb", timeout=600)


@contextlib.contextmanager
def _keepalived(lab):
    servers = "".join(REAL_SERVER.format(address=layout.Lab(lab.name).address(node), port=PORT) for node in lab.nodes)
    lab.write("lb-01", "/etc/keepalived/keepalived.conf", VIRTUAL_SERVER.format(address=ADDRESS, servers=servers))
    with contextlib.ExitStack() as undo:
        for node in lab.nodes:
            # A node accepts packets for the virtual address, but only the balancer may announce it.
            subprocess.run(["ip", "netns", "exec", lab.namespace(node), "sysctl", "-q",
                            "net.ipv4.conf.all.arp_ignore=1", "net.ipv4.conf.all.arp_announce=2"], check=True)
        for host in (*lab.nodes, "lb-01"):
            lab.must(host, "ip", "address", "add", f"{ADDRESS}/32", "dev", "lo")
            undo.callback(lab.run, host, "ip", "address", "del", f"{ADDRESS}/32", "dev", "lo")
        # Without this, a client that reuses a source port still reaches a drained node.
        lab.must("lb-01", "sh", "-c", "modprobe ip_vs && sysctl -q net.ipv4.vs.expire_nodest_conn=1")
        lab.must("lb-01", "systemctl", "start", "keepalived")
        undo.callback(lab.run, "lb-01", "systemctl", "stop", "keepalived")
        lab.wait_until("IPVS to use all nodes", lambda: _nodes_with_clients(lab) == set(lab.nodes), 30)
        yield


@contextlib.contextmanager
def _site(lab):
    """HAProxy checks the same ports, because the runner's own clients go through it."""
    _install(lab)
    with described_ports(lab, "5s", URL), _keepalived(lab), unsteered_haproxy(lab):
        yield


@contextlib.contextmanager
def _without_keep_alive(lab):
    file = f"{lab.settings.places.jetty_settings}/start.d/no-keep-alive.ini"
    try:
        for node in lab.nodes:
            lab.write(node, file, "jetty.httpConfig.persistentConnectionsEnabled=false\n")
        _passes(lab, "rollout", "start", "--restart", *QUICK)
        yield
    finally:
        for node in lab.nodes:
            lab.must(node, "rm", "-f", file)
    _passes(lab, "rollout", "start", "--restart", *QUICK)


def _nodes_with_clients(lab):
    pages = lab.run("ops-01", "curl", "-s", "-m", "3", "-H", "Connection: close", *[URL] * 12).out
    return {node for node in lab.nodes if f"node={node}" in pages}


def _passes(lab, *argv):
    result = lab.jettyfleet(*argv, "--why", "lab test", timeout=900)
    check(result.code == 0, str(result))


@on_machines("lb-01")
def test_full_no_request_fails_in_a_drill_a_rollout_and_a_patch_night(lab):
    version = f"6.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    package_archive.make(lab, ["zlib1g"])
    try:
        # The restarts use the check ports too, because the emulated machine is often too slow to arm a lease in time.
        with _site(lab), _without_keep_alive(lab), IpvsClients(lab) as clients:
            for argv in (["drill", "start", "--scenario", "evict", "--node", lab.other_than_dc()],
                         ["rollout", "start", "--archive", archive, *QUICK],
                         ["rollout", "start", "--task", "os-update", *QUICK]):
                _passes(lab, *argv)
                print(f"    clients of IPVS after {argv[0]} {argv[2]}: {clients.felt()}", flush=True)
                clients.check_that_nobody_felt_it()
        check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")
        installed = [package_archive.version(lab, node, "zlib1g") for node in lab.nodes]
        check(all(one.endswith("+lab1") for one in installed), f"zlib1g is {installed}")
    finally:
        package_archive.remove(lab)


@on_machines("lb-01")
def test_full_a_node_has_clients_again_when_its_lease_ends_without_jettyfleet(lab):
    with _site(lab):
        node = lab.other_than_dc()
        drill = lab.drill_in_background("--scenario", "evict", "--node", node, "--lease", "60s")
        unit = lab.settings.places.jetty_unit
        lab.wait_until("Jetty to stop", lambda: lab.run(node, "systemctl", "is-active", unit).code != 0, 60, pause=0.2)
        with daemons_killed(lab):
            check(_nodes_with_clients(lab) == set(lab.nodes) - {node}, f"IPVS does not use exactly the peers of {node}")
            lab.wait_until(f"{node} to have clients again", lambda: node in _nodes_with_clients(lab), 90, pause=3)
        lab.wait_for_end(drill, 300)


@on_machines("lb-01")
def test_full_a_client_that_keeps_its_connection_fails_the_drain_and_is_not_cut_off(lab):
    with _site(lab), IpvsClients(lab) as clients:
        result = lab.jettyfleet("drill", "start", "--scenario", "evict", "--why", "lab test", timeout=900)
        check(result.code == 1 and "--budget-cut-connections" in result.out, str(result))
        lab.wait_until("IPVS to use all nodes", lambda: _nodes_with_clients(lab) == set(lab.nodes), 30)
        clients.check_that_nobody_felt_it()
