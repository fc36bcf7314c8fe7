"""Runs docs/start.md as it is printed, on a cluster that has Pacemaker, Jetty and HAProxy but no jettyfleet."""
import re

from beginning import on_a_bare_cluster
from follow import Visitors
from harness import REPOSITORY, check
from labkit import product, wars

# The operator's own keys are in .ssh and .config/jettyfleet.
HOSTS_KEYS = "grep -rlI 'PRIVATE KEY' /root /tmp /var/tmp --exclude-dir=.ssh --exclude-dir=jettyfleet"


def _commands():
    text = (REPOSITORY / "docs/start.md").read_text(encoding="utf-8")
    return [line for block in re.findall(r"```sh\n(.*?)```", text, re.S) for line in block.splitlines()]


def _type(lab, command, code=0):
    """Only the cluster's name differs from the page."""
    done = lab.run("ops-01", "bash", "-c", "cd /root; " + re.sub(r"\bblue\b", lab.name, command), timeout=600)
    check(done.code == code, f"{command}: {done}")
    return done.out


def _prepare(lab):
    for package in product.PACKAGES.glob("*.deb"):
        lab.put("ops-01", f"/root/{package.name}", package.read_bytes())
    lab.put("ops-01", "/root/app.war", wars.with_manifest("1.1"))
    lab.put("ops-01", "/root/app-1.2.war", wars.does_not_deploy())
    for host in [*lab.nodes, *lab.load_balancers]:
        check(lab.run(host, "test", "-e", "/usr/bin/jettyfleet-agent").code != 0, f"{host} has jettyfleet already")
        lab.must(host, "systemctl", "start", "ssh")
    # Debian's units are installed beside the site's own there, so `setup` goes by the one that runs.
    for node in lab.nodes if lab.settings.jetty == "12" else []:
        lab.must(node, "systemctl", "start", lab.settings.places.jetty_unit)
        lab.wait_until(f"Jetty on {node}", lambda node=node: node in lab.serving(), 90)


def _site(lab):
    configuration = lab.must(lab.nodes[0], "cibadmin", "--query", "--scope", "configuration")
    return configuration, lab.must("lb-01", "cat", "/etc/haproxy/haproxy.cfg")


def _set_up_after_a_failure_and_again(lab, setup):
    before = _site(lab)
    lab.must("node-02", "systemctl", "stop", "ssh")
    check("node-02  FAILED while connecting" in _type(lab, setup, code=1), "the unreachable host is not named")
    lab.must("node-02", "systemctl", "start", "ssh")
    _type(lab, setup)
    certificates = lab.must("ops-01", "jettyfleet", "pki", "list")
    check("wrote cluster.yaml." in _type(lab, setup), "a repeated setup describes the cluster differently")
    check(lab.must("ops-01", "jettyfleet", "pki", "list") == certificates, "a repeated setup has issued certificates")
    check(_site(lab) == before, "setup has changed Pacemaker or HAProxy")
    for host in ["ops-01", *lab.nodes, *lab.load_balancers]:
        left = lab.run(host, "sh", "-c", HOSTS_KEYS).out
        check(not left, f"keys are left on {host}: {left}")


@on_a_bare_cluster
def test_full_the_first_page_as_it_is_printed(lab):
    install, setup, apply, deploy, releases, rollback, deploy_broken = _commands()
    _prepare(lab)
    _type(lab, install)
    _set_up_after_a_failure_and_again(lab, setup)
    _type(lab, apply)
    first = lab.versions()
    with Visitors(lab) as visitors:
        printed = _type(lab, deploy)
        check(printed.endswith(f"deployed: {lab.name} runs app 1.1; 3 of 3 nodes serving\n"), printed)
        check(all(f"{node}: drained" in printed for node in lab.nodes) and lab.versions() == {"1.1"}, printed)
        printed = _type(lab, releases)
        check(re.search(r"app 1\.1 +3 .* operator root +sha256 ", printed), printed)
        printed = _type(lab, rollback)
        check(re.search(r"\nrolled back: .*; 3 of 3 nodes serving\n$", printed) and lab.versions() == first, printed)
        printed = _type(lab, deploy_broken, code=1)
        check(re.search(r"\nrolled back: .*; 3 of 3 nodes serving\n$", printed) and lab.versions() == first, printed)
        visitors.check_that_nobody_felt_it()
