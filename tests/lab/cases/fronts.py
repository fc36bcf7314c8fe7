"""HAProxy on the cluster nodes behind a virtual IP: one agent speaks for a node and its HAProxy, and the address leaves
a node before anything there stops."""
import contextlib

from half_made import YAML
from harness import check
from pacemaker import idle, pcs
from suite import harm

ON_NODES = "/root/on-nodes.yaml"
FILES = "/run/both"


def _description(lab, address):
    text = lab.must("ops-01", "cat", YAML)
    before, rest = text.split("load_balancers:\n")
    balancer, traffic = rest.split("traffic:")
    own = "".join(balancer.replace(lab.load_balancers[0], node) for node in lab.nodes)
    return f"{before}load_balancers:\n{own}traffic:{traffic}".replace(f"//{lab.load_balancers[0]}/", f"//{address}/")


def _join(lab):
    lab.must("ops-01", "rm", "-rf", FILES)
    nodes = ",".join(lab.nodes)
    lab.must("ops-01", "jettyfleet", "pki", "hosts", "--dir", "/etc/jettyfleet/authority",
             "--coordinator", "ops-01:7411",
             "--cluster", lab.clusters[0].name, "--nodes", nodes, "--lb", nodes, "--out", FILES)
    for node in lab.nodes:
        lab.write(node, "/root/host.file", lab.must("ops-01", "cat", f"{FILES}/{node}.host"))
        lab.must(node, "jettyfleet-agent", "join", "/root/host.file")
        lab.must(node, "rm", "/root/host.file")
    lab.must("ops-01", "rm", "-r", FILES)


@contextlib.contextmanager
def _haproxy_on_nodes(lab):
    configuration = lab.must(lab.load_balancers[0], "cat", "/etc/haproxy/haproxy.cfg")
    own = lab.must("node-01", "sh", "-c", "getent ahostsv4 node-01 | head -1 | cut -d' ' -f1").strip()
    address = f"{own.rsplit('.', 1)[0]}.250"
    try:
        for node in lab.nodes:
            lab.write(node, "/etc/haproxy/haproxy.cfg", configuration)
            lab.must(node, "systemctl", "restart", "haproxy")
        pcs(lab, "resource", "create", "vip", "ocf:heartbeat:IPaddr2", f"ip={address}", "cidr_netmask=24")
        _join(lab)
        lab.write("ops-01", ON_NODES, _description(lab, address))
        yield address
    finally:
        lab.must("ops-01", "jettyfleet", "apply", "-f", YAML, "--why", "lab test")
        lab.run(lab.dc(), "pcs", "resource", "delete", "vip")
        for node in lab.nodes:
            lab.must(node, "sh", "-c",
                     "sed -i /haproxy-socket/d /etc/jettyfleet/agent.conf && systemctl stop haproxy && "
                     "systemctl restart jettyfleet-agent")
        idle(lab)


def test_full_a_virtual_ip_leaves_its_node_first(lab):
    with _haproxy_on_nodes(lab) as address:
        applied = lab.jettyfleet("apply", "-f", ON_NODES, "--why", "lab test")
        check(applied.code == 0, str(applied))
        lab.wait_until("all to be healthy", lambda: lab.jettyfleet("status").code == 0, 30)
        holder = next(node for node in lab.nodes if address in lab.must(node, "ip", "-4", "addr"))
        seen = lab.jettyfleet("drill", "start", "--scenario", "standby", "--node", holder, "--dry-run")
        check(seen.code == 0 and f"{address}) is on {holder}" in seen.out, str(seen))
        lab.harms(harm.STOP)  # the tests' clients come by lb-01, which this description leaves out
        drill = lab.jettyfleet("drill", "start", "--scenario", "standby", "--node", holder, "--why", "lab test")
        check(drill.code == 0 and "the address that clients connect to, moved off" in drill.out, str(drill))


def test_full_requests_in_progress_on_a_moving_virtual_ip_fail_no_drill(lab):
    with _haproxy_on_nodes(lab) as address:
        # This page takes a second, so some test requests are always in progress when the address moves.
        slow = f"traffic:\n  url: http://{address}/counter/upload.jsp?wait=1\n  timeout: 5s\n"
        lab.write("ops-01", ON_NODES, _description(lab, address).split("traffic:")[0] + slow)
        applied = lab.jettyfleet("apply", "-f", ON_NODES, "--why", "lab test")
        check(applied.code == 0, str(applied))
        lab.wait_until("all to be healthy", lambda: lab.jettyfleet("status").code == 0, 30)
        lab.harms(2 * harm.STOP)

        def drill_the_holder(*options):
            holder = next(node for node in lab.nodes if address in lab.must(node, "ip", "-4", "addr"))
            return lab.jettyfleet("drill", "start", "--scenario", "standby", "--node", holder, "--why", "lab test",
                                  *options)
        drill = drill_the_holder()
        check(drill.code == 0, str(drill))
        report = lab.json("drill", "report")
        check(int(report["traffic"].get("failures", 0)) > 0, f"the report shows no lost request: {report}")
        strict = drill_the_holder("--budget-failed", "0")
        check(strict.code == 1 and "BUDGET_EXCEEDED" in strict.out + strict.err, str(strict))
