"""What jettyfleet is asked to do on a site, one of these on each."""
from __future__ import annotations

import dataclasses

SECOND = "2.0"
RELEASES = ("rollout", "broken-release", "failing-release")
# A task of the site's own, which leaves a trace on each node where it was carried out.
TASK, DONE = "/etc/jettyfleet/tasks.d/firmware", "/var/tmp/firmware-written"


@dataclasses.dataclass(frozen=True)
class Operation:
    name: str
    argv: list[str]
    release: str = ""  # pushed before, under this version
    good: bool = True  # a release that is not must not pass
    task: str = ""
    bake: str = ""  # This replaces the default bake time, so that more sites fit into a run.

    @property
    def node(self) -> str:
        """The only one that it is about; empty: it is about all."""
        return self.argv[-1] if "--node" in self.argv else ""


DEPLOY = ["rollout", "start", "--archive", f"counter:{SECOND}"]
OPERATIONS = {
    one.name: one
    for one in [
        Operation("drill-evict", ["drill", "start", "--scenario", "evict", "--node", "node-02"]),
        Operation("drill-standby", ["drill", "start", "--scenario", "standby", "--node", "node-02"]),
        Operation("restart", ["rollout", "start", "--restart"], bake="1s"),
        Operation("rollout", DEPLOY, SECOND, bake="2s"),
        Operation("broken-release", DEPLOY, SECOND, good=False, bake="2s"),
        Operation("failing-release", DEPLOY, SECOND, good=False, bake="2s"),
        Operation("patch-night", ["rollout", "start", "--task", "firmware"], task="firmware", bake="1s"),
        Operation("updates", ["rollout", "start", "--task", "os-update"], task="os-update", bake="1s"),
        Operation(
            "patch-night-reboot",
            ["rollout", "start", "--task", "firmware", "--reboot", "always"],
            task="firmware",
            bake="1s",
        ),
    ]
}
