"""Runs the commands of docs/cluster.md on ops-01 as they are printed, with the lab's values for the variables."""
import re
import time

from harness import REPOSITORY, check
from labkit import product


def blocks(heading, language="sh"):
    pages = ("cluster.md", "reference/nodes.md", "reference/install.md")
    text = "".join((REPOSITORY / "docs" / page).read_text(encoding="utf-8") for page in pages)
    section = text.split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(rf"```{language}\n(.*?)```", section, re.S)


class Shell:
    """The operator's shell, after the section "Before you begin"."""

    def __init__(self, lab, packages=""):
        self._lab = lab
        self._definitions = "".join(blocks("Before you begin")) + (
            f"CLUSTER={lab.name} NODES='{' '.join(lab.nodes)}' PACKAGES='{packages}'\n"
            "fence_device() { echo fence_jettylab; }\n")
        for package in product.PACKAGES.glob("*.deb"):
            lab.put("ops-01", f"/root/{package.name}", package.read_bytes())
        for host in [*lab.nodes, *lab.load_balancers]:
            lab.must(host, "systemctl", "start", "ssh")
            lab.must("ops-01", "ssh", host, "true")

    def run(self, commands, node=None):
        """Fails at the first command that fails. `node` becomes NODE, and another node PEER."""
        names = f"NODE={node} PEER={next(peer for peer in self._lab.nodes if peer != node)}\n" if node else ""
        began = time.monotonic()
        self._lab.write("ops-01", "/root/commands", f"cd /root\n{self._definitions}{names}set -x\n{commands}")
        done = self._lab.run("ops-01", "timeout", "600", "bash", "-eu", "-o", "pipefail", "/root/commands", timeout=660)
        check(done.code == 0, str(done))
        print(f"    {time.monotonic() - began:3.0f} s  {node or ''} {commands.splitlines()[-1][:80]}", flush=True)
        return done.out

    def replace(self, node, *reinstall_options):
        _, take_out, set_up, bring_back = blocks("Replace a node")
        self.run(take_out, node)
        self._lab.do("reinstall", node, *reinstall_options)
        self.run(set_up, node)
        self.run(bring_back, node)
