"""The packages: removed with all that is in force, and installed again by docs/reference/install.md, word for word."""
import contextlib
import re
import shutil
import tempfile
import time

from harness import REPOSITORY, check
from main_job import passed_on_every_node
from labkit.product import PROGRAMS
from pacemaker import clone_of

PAGE = REPOSITORY / "docs/reference/install.md"
HERE = "/root/packages"
MARK = "jettyfleet-release-jetty-counter.war"
LEFT = r"""
ls -d /etc/jettyfleet/* /var/lib/jettyfleet-[acn]* /run/jettyfleet* /usr/bin/jettyfleet* 2>/dev/null
ls -d /etc/systemd/system/*/jettyfleet* 2>/dev/null
systemctl list-units --all --plain --no-legend 'jettyfleet*'
"""
# Requests through the load balancer, ten a second; each that fails leaves a line.
TRAFFIC = "while sleep 0.1; do curl -sf -m 5 -o /dev/null http://lb-01/counter/ || date +%T; done"


def _blocks():
    """The page's commands in their order, and the description in it."""
    section = PAGE.read_text(encoding="utf-8").split("## From packages to the first drill")[1].split("\n## ")[0]
    commands = [line for block in re.findall(r"```sh\n(.*?)```", section, re.S) for line in block.splitlines()]
    return commands, re.search(r"```yaml\n(.*?)```", section, re.S).group(1)


@contextlib.contextmanager
def _clients(lab):
    """No request fails meanwhile."""
    lab.must("ops-01", "systemd-run", "--quiet", "--unit=clients", "sh", "-c", f"{TRAFFIC} > /run/failed 2>&1")
    try:
        yield
    finally:
        lab.must("ops-01", "systemctl", "stop", "clients")
    failed = lab.must("ops-01", "cat", "/run/failed")
    check(not failed, f"requests failed at {failed.split()}")


def _ours(host):
    return ["jettyfleet", "jettyfleet-coordinator"] if host == "ops-01" else ["jettyfleet-agent"]


def _refused(lab, node, words):
    removed = lab.run(node, "apt-get", "remove", "-y", "jettyfleet-agent")
    check(removed.code != 0 and words in removed.out + removed.err, f"{words!r} is not why it was refused: {removed}")
    alive = lab.run(node, "systemctl", "is-active", "jettyfleet-agent")
    check(alive.code == 0, "the agent of a refused removal is gone")


def _mark_releases(lab):
    """As a rollout leaves it, unless one has been here."""
    if MARK in lab.cib():
        return
    for node in lab.nodes:
        lab.must(node, "crm_attribute", "--type", "nodes", "--node", node, "--name", MARK, "--update", "a" * 64)
    _, clone = clone_of(lab)
    expression = f'<expression id="{MARK}-1" attribute="{MARK}" operation="ne" type="string" value="{"a" * 64}"/>'
    lab.must(lab.nodes[0], "cibadmin", "--create", "--scope", "constraints", "--xml-text",
             f'<rsc_location id="{MARK}" rsc="{clone}"><rule id="{MARK}-rule" score="-INFINITY" boolean-op="and">'
             f"{expression}</rule></rsc_location>")


def _remove_all(lab):
    drill = lab.drill_in_background("--scenario", "standby", "--node", lab.other_than_dc(), "--why", "lab test")
    lab.wait_for_step(drill, "LEAVE")
    _refused(lab, lab.dc(), f"jettyfleet abort {drill}")
    check(lab.wait_for_end(drill)["state"] == "OPERATION_STATE_PASSED", "the drill did not pass")
    _mark_releases(lab)
    # One node has had a check port.
    lab.must(lab.nodes[0], "systemctl", "start", "jettyfleet-check@8079.service")
    lab.must(lab.nodes[0], "systemctl", "stop", "jettyfleet-check@8079.socket", "jettyfleet-check@8079.service")
    lab.must(lab.nodes[0], "test", "-d", "/run/jettyfleet-check")
    drained = lab.jettyfleet("route", "drain", lab.nodes[0], "--why", "lab test")
    check(drained.code == 0, str(drained))
    _refused(lab, lab.nodes[0], "leave --release-rules")
    lab.must(lab.nodes[0], "jettyfleet-agent", "leave", "--release-rules")
    check(MARK not in lab.cib(), "the rule, or a node's mark, is still in the CIB")
    for host in [*lab.load_balancers, *lab.nodes, "ops-01"]:
        lab.must(host, "apt-get", "purge", "-y", *_ours(host))
        left = lab.run(host, "sh", "-c", LEFT).out.split("\n")
        wrong = [line for line in left if line and line != "/etc/jettyfleet/authority"]
        check(not wrong, f"left on {host}: {wrong}")
    check(not lab.leftovers(), str(lab.leftovers()))


def _install(lab):
    lab.must("ops-01", "sh", "-c", f"rm -rf /etc/jettyfleet /root/.config/jettyfleet {HERE}; mkdir {HERE}")
    for package in (REPOSITORY / "packages").glob("*.deb"):
        lab.put("ops-01", f"{HERE}/{package.name}", package.read_bytes())
    for host in [*lab.nodes, *lab.load_balancers]:
        lab.must(host, "systemctl", "start", "ssh")
    commands, description = _blocks()
    name = lab.clusters[0].name
    dc = lab.dc()
    began = time.monotonic()
    lab.write("ops-01", f"{HERE}/cluster.yaml", description.replace("cluster: blue", f"cluster: {name}"))
    for command in commands:
        done = lab.run("ops-01", "bash", "-c", f"cd {HERE} && {command.replace(' blue ', f' {name} ')}", timeout=600)
        check(done.code == 0, f"{command}: {done}")
    passed_on_every_node(lab, dc)
    print(f"    {len(commands)} commands and {time.monotonic() - began:.0f} s from packages to a passed drill")
    check(len(commands) + 1 <= 12, "an administrator types more than 12 commands, the description being one")
    # A node's certificate is not the coordinator's, whose package may be there, too.
    package = next((REPOSITORY / "packages").glob("jettyfleet-coordinator_*.deb"))
    lab.put(lab.nodes[0], "/root/coordinator.deb", package.read_bytes())
    lab.must(lab.nodes[0], "apt-get", "install", "-y", "/root/coordinator.deb")
    state = lab.must(lab.nodes[0], "systemctl", "show", "-P", "ActiveState", "jettyfleet-coordinator").strip()
    check(state == "inactive", f"a coordinator without a certificate is {state}")
    lab.must(lab.nodes[0], "apt-get", "purge", "-y", "jettyfleet-coordinator")
    fatal = [finding for finding in lab.json("check")["findings"]
             if finding["severity"] == "SEVERITY_FATAL" and finding["passed"] != "ANSWER_YES"]
    check(not fatal, f"fatal with the page's own description: {fatal}")


def _apply(lab):
    """After an installation: an agent whose program was replaced starts anew, and is away for a moment."""
    lab.wait_until("the description to be applied", lambda: lab.jettyfleet(
        "apply", "-f", "/root/cluster.yaml", "--why", "lab test").code == 0, 60, pause=2)


def test_full_removed_and_installed_again_by_the_manual(lab):
    try:
        with _clients(lab):
            _remove_all(lab)
        _install(lab)
    finally:
        # As other tests know it.
        lab.must("ops-01", "sh", "-c", f"rm -rf /root/.config/jettyfleet {HERE}")
        for host in [*lab.nodes, *lab.load_balancers]:
            lab.must(host, "systemctl", "stop", "ssh")
        lab.do("install")
        _apply(lab)


def _copied_as_by_version_0_1(lab):
    """Its units in /etc, and certificates and settings as its manual had them; the programs are today's."""
    # The agent's package stays while the rule of an earlier rollout is there.
    lab.must(lab.nodes[0], "jettyfleet-agent", "leave", "--release-rules")
    for host in [*lab.load_balancers, *lab.nodes, "ops-01"]:
        lab.must(host, "apt-get", "purge", "-y", *_ours(host))
    lab.must("ops-01", "rm", "-rf", "/root/.config/jettyfleet")
    with tempfile.TemporaryDirectory() as folder:
        for program in PROGRAMS:
            shutil.copy(REPOSITORY / "bazel-bin" / program, folder)
        for unit in (REPOSITORY / "tests/fixtures/version-0.1").glob("*.service"):
            shutil.copy(unit, folder)
        lab.do("install", "--bin", folder)
    _apply(lab)


def _install_packages(lab, host):
    """What the installation says."""
    lab.must(host, "mkdir", "-p", HERE)
    paths = []
    for package in (REPOSITORY / "packages").glob("*.deb"):
        if package.name.split("_")[0] in _ours(host):
            paths.append(f"{HERE}/{package.name}")
            lab.put(host, paths[-1], package.read_bytes())
    done = lab.run(host, "apt-get", "install", "-y", *paths, timeout=300)
    check(done.code == 0, str(done))
    return done.out + done.err


def _replace_version_0_1(lab):
    """Restores the lab's usual installation. Every host got all programs, so some belong to none of its packages."""
    for host in [*lab.load_balancers, *lab.nodes, "ops-01"]:
        lab.run(host, "sh", "-c",
                f"rm -rf {HERE}; apt-get purge -y {' '.join(_ours(host))} && rm -f /usr/bin/jettyfleet*")
    lab.must("ops-01", "rm", "-rf", "/root/.config/jettyfleet")
    lab.do("install")
    _apply(lab)


def test_full_hosts_of_version_0_1_are_upgraded_during_a_drill(lab):
    own = lab.nodes[0]
    copied = "/etc/systemd/system/jettyfleet-agent.service"
    try:
        _copied_as_by_version_0_1(lab)
        lab.must(own, "sh", "-c", f"echo '# of this site' >>{copied} && systemctl daemon-reload")
        with _clients(lab):
            drill = lab.drill_in_background("--scenario", "evict", "--why", "lab test")
            lab.wait_for_step(drill, "LEAVE")
            for host in [*lab.nodes, *lab.load_balancers, "ops-01"]:
                said = _install_packages(lab, host)
                check((f"{copied} was changed" in said) == (host == own), f"{host} says {said}")
            report = lab.wait_for_end(drill)
        check(report["state"] == "OPERATION_STATE_PASSED", str(report))
        for host, unit in [*((node, "jettyfleet-agent") for node in lab.nodes), ("ops-01", "jettyfleet-coordinator")]:
            path = lab.must(host, "systemctl", "show", "-P", "FragmentPath", unit).strip()
            check(path.startswith("/etc") == (host == own), f"{unit} on {host} is {path}")
        owner = lab.must("ops-01", "stat", "-c", "%U", "/var/lib/jettyfleet-coordinator/journal.db").strip()
        check(owner == "jettyfleet", f"the journal is {owner}'s")
        check(lab.jettyfleet("drill", "show", drill).code == 0, "its drill is forgotten")
    finally:
        lab.run(own, "sh", "-c", f"rm -f {copied}; systemctl daemon-reload")
        _replace_version_0_1(lab)


def test_full_removing_the_agent_ends_its_pending_restart_after_an_upgrade_from_0_1(lab):
    host = lab.load_balancers[0]
    pending = ("systemctl", "list-units", "--all", "--plain", "--no-legend", "jettyfleet-agent-upgrade.service")
    try:
        _copied_as_by_version_0_1(lab)
        drained = lab.jettyfleet("route", "drain", lab.nodes[0], "--why", "lab test")
        check(drained.code == 0, str(drained))
        _install_packages(lab, host)
        lab.wait_until("the restart to wait for the drain", lambda: "auto-restart" in lab.must(host, *pending), 20)
        lab.must(host, "apt-get", "purge", "-y", "jettyfleet-agent")
        left = lab.must(host, *pending)
        check(not left, f"left on {host}: {left}")
    finally:
        for one in [*lab.load_balancers, *lab.nodes, "ops-01"]:
            _install_packages(lab, one)
        _replace_version_0_1(lab)
