"""Runs the first day, a backup and a patch night with the defaults of Enterprise Linux and of Ubuntu."""
import re
import subprocess
import tempfile

from beginning import on_a_bare_cluster
from enterprise import UPDATES
from follow import Visitors
from harness import REPOSITORY, check
from labkit import product, ubuntu, wars

SERVING = "3 of 3 nodes serving\n"


class Administrator:
    """Types commands on ops-01 as that user, in whose home the packages and a release lie."""

    def __init__(self, lab, user, packages):
        self._lab, self._user = lab, user
        home = "/root" if user == "root" else f"/home/{user}"
        for package in product.PACKAGES.glob(packages):
            lab.put("ops-01", f"{home}/{package.name}", package.read_bytes())
        lab.put("ops-01", f"{home}/app.war", wars.with_manifest("1.1"))
        for host in [*lab.nodes, *lab.load_balancers]:
            lab.must(host, "systemctl", "start", "ssh")
        text = (REPOSITORY / "docs/start.md").read_text(encoding="utf-8")
        commands = [line for block in re.findall(r"```sh\n(.*?)```", text, re.S) for line in block.splitlines()]
        self.install, self.setup, self._apply, self._deploy = commands[:4]
        self.install_rpm = re.search(r"`(dnf install .*?)`", text)[1]

    def types(self, command, code=0):
        done = self._lab.run("ops-01", "runuser", "--login", self._user, "-c",
                             re.sub(r"\bblue\b", self._lab.name, command), timeout=900)
        print(f"$ {command}\n{done.out[-2000:]}", flush=True)
        check(done.code == code, f"{command}: {done}")
        return done.out

    def deploys_and_patches(self):
        self.types(self._apply)
        self._lab.must("node-02", "touch", "/run/reboot-required")
        with Visitors(self._lab) as visitors:
            check(self.types(self._deploy).endswith(SERVING), "the deployment has left a node out")
            patched = self.types("jettyfleet patch")
            check("rebooted" in patched and patched.endswith(SERVING), patched)
            visitors.check_that_nobody_felt_it()


def _add_empty_repository(lab):
    with tempfile.TemporaryDirectory() as folder:
        subprocess.run(["createrepo_c", "--quiet", folder], check=True)
        packed = subprocess.check_output(["tar", "-C", folder, "-c", "."])
    for node in lab.nodes:
        lab.put(node, "/srv/updates.tar", packed)
        lab.must(node, "sh", "-ec", "mkdir /srv/updates; tar -C /srv/updates -xf /srv/updates.tar")
        lab.write(node, "/etc/yum.repos.d/updates.repo", UPDATES)


@on_a_bare_cluster
def test_full_the_first_day_on_enterprise_linux(lab):
    for host in ["ops-01", *lab.nodes, *lab.load_balancers]:
        lab.must(host, "sh", "-ec", "firewall-cmd --state; systemctl is-active dbus-broker")
        # ops-01 is in nobody's list of hosts, and knows its own name by myhostname.
        lab.must(host, "sed", "-i", "/ ops-01$/d", "/etc/hosts")
    _add_empty_repository(lab)
    root = Administrator(lab, "root", "rpm/*.rpm")
    root.types(root.install_rpm)
    blocked = root.types(root.setup, code=1)
    advice = re.search(r"firewall-cmd .*", blocked)
    check(advice and advice.start() < blocked.index("node-01"), "the firewall is not named before the first host")
    root.types(advice[0])
    check("firewall" not in root.types(root.setup), "the firewall is still named")
    root.deploys_and_patches()


@on_a_bare_cluster
def test_full_the_first_day_with_ubuntus_defaults(lab):
    # An update has replaced one of Corosync's libraries, and the restart was put off.
    for node in lab.nodes:
        lab.must(node, "sh", "-ec", "f=$(readlink -f /usr/lib/*/libknet.so.1); cp -p $f $f.new; mv $f.new $f")
        check("corosync" in lab.must(node, "needrestart", "-b", "-l", "-r", "l"), f"no restart is pending on {node}")

    def starts():
        return [lab.must(node, "systemctl", "show", "-P", "InvocationID", "corosync") for node in lab.nodes]

    before = starts()
    user = Administrator(lab, ubuntu.USER, "*.deb")
    user.types("echo RequestTTY force >>.ssh/config")
    user.types(f"sudo {user.install}")
    user.types(user.setup)
    check(starts() == before, "setup has restarted Corosync")
    user.types("sudo jettyfleet backup --all /var/backups/jettyfleet")
    user.types("sudo systemctl start jettyfleet-backup.service")
    user.deploys_and_patches()
