"""What there is on the hosts, in the cluster and in HAProxy, read with their own tools: lines that are compared before
an operation and after it."""
from __future__ import annotations

import concurrent.futures
from xml.etree import ElementTree

from cluster_facts import configured, states
from lab_hosts import Lab
from site_model import COOKIE, Site

# One line for each thing. What Jetty itself writes is no matter, nor are earlier archives, which jettyfleet keeps
# as its manual says.
OF_HOST = r"""
systemctl list-timers --all --no-legend --plain | awk 'NF {print "timer " $(NF - 1)}'
find /run/systemd/transient /run/systemd/system /run/systemd/system.control /etc/systemd/system -type f \
    ! -name 50-pacemaker.conf ! -name mirror.service \
    -exec md5sum {} + 2>/dev/null | awk '{print "unit file " $2 " " $1}'
nft -s list ruleset | sed 's/^/nft /'
tc qdisc show | grep -v noqueue | sed 's/^/tc /'
find /sys/fs/cgroup -name cgroup.events -exec grep -ls 'frozen 1' {} + | sed 's/^/frozen /'
ps -eo state,comm | awk '$1 == "T" {print "stopped process " $2}'
grep -sH '^ours' /etc/*.conf
grep -sH . /etc/nginx/jettyfleet/*.servers /etc/apache2/jettyfleet/*.members
ls /var/lib/jettyfleet-agent/leases 2>/dev/null | sed 's/^/lease /'
for unit in corosync pacemaker pcsd haproxy; do
    echo "$unit is $(systemctl is-enabled $unit) $(systemctl is-active $unit)"; done 2>/dev/null
"""
OF_JETTY = r"""
echo "Jetty's unit is $(systemctl is-enabled {unit} 2>/dev/null) $(systemctl is-active {unit})"
cd {base} && find -L . -maxdepth 3 \( -name .jettyfleet -o -path ./tmp -o -path ./work -o -path ./logs \) \
    -prune -o -printf 'file %p of %u:%g %m %y\n'
ls -ld {archive} | awk '{{print "archive " substr($1, 1, 10) " of " $3 ":" $4}}'
"""


def read(lab: Lab, site: Site) -> set[str]:
    jetty = site.jetty
    of_jetty = OF_JETTY.format(unit=jetty.unit, base=jetty.base, archive=jetty.archive_path)

    def look(host: str) -> list[str]:
        script = OF_HOST + (of_jetty if host in site.runs_on else "")
        return [f"{host}: {line}" for line in lab.run(host, "sh", "-c", script).out.splitlines()]

    hosts = [*site.nodes, "lb-01"]
    with concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:
        lines = [line for host in pool.map(look, hosts) for line in host]
    return {*lines, *_cluster(lab, site.nodes), *_haproxy(lab), *_reached(lab, site)}


def _cluster(lab: Lab, nodes: list[str]) -> list[str]:
    """As the first node has it that can tell: one may be on its way up."""
    for node in nodes:
        cib = lab.run(node, "cibadmin", "--query", "--scope", "configuration")
        state = lab.run(node, "crm_mon", "--one-shot", "--output-as=xml")
        if cib.code == 0 and state.code == 0:
            return [*configured(ElementTree.fromstring(cib.out)), *states(state.out)]
    return ["no node can tell of the cluster"]


def _haproxy(lab: Lab) -> list[str]:
    """Addresses, weights, and who is held out; `show servers state` is described in HAProxy's management guide."""
    found = []
    for line in lab.run(
        "lb-01", "sh", "-c", "echo 'show servers state' | socat - /run/haproxy/admin.sock"
    ).out.splitlines():
        cells = line.split()
        if len(cells) > 18 and cells[0] != "#":
            found.append(
                f"HAProxy: {cells[1]}/{cells[3]} at {cells[4]}:{cells[18]} state {cells[5]} "
                f"held {cells[6]} weight {cells[7]}"
            )
    return found


def _reached(lab: Lab, site: Site) -> list[str]:
    """Finds the nodes to which nginx or Apache sends clients, without trusting the driver."""
    if not site.balancer.driver:
        return []
    # Apache may send all new clients to one node for a while, so a cookie asks for each in turn.
    cookies = [f"{COOKIE}=.{site.balancer.server(node)}" for node in site.runs_on]
    urls = [f"{site.url}health.jsp"] * 10
    pages = "".join(lab.run("ops-01", "curl", "-s", "-m", "3", "-b", cookie, *urls).out for cookie in cookies)
    return [f"clients reach {node}" for node in site.nodes if f"at={site.addresses[node]} " in pages]


def processes(lab: Lab, site: Site) -> dict[str, str]:
    """When each node's Jetty was started: another text if it was stopped in between."""

    def look(node: str) -> str:
        return str(
            lab.run(node, "systemctl", "show", "-P", "InactiveExitTimestampMonotonic", site.jetty.unit).out.strip()
        )

    return {node: look(node) for node in site.runs_on}


def boots(lab: Lab, site: Site) -> dict[str, str]:
    return {node: lab.run(node, "cat", "/proc/sys/kernel/random/boot_id").out for node in site.nodes}
