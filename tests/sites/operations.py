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

    @property
    def node(self) -> str:
        """The only one that it is about; empty: it is about all."""
        return self.argv[-1] if "--node" in self.argv else ""


OPERATIONS = {
    one.name: one
    for one in [
        Operation("drill-evict", ["drill", "start", "--scenario", "evict", "--node", "node-02"]),
        Operation("drill-standby", ["drill", "start", "--scenario", "standby", "--node", "node-02"]),
        Operation("restart", ["rollout", "start", "--restart", "--bake", "1s"]),
        Operation("rollout", ["rollout", "start", "--archive", f"counter:{SECOND}", "--bake", "2s"], SECOND),
        Operation(
            "broken-release", ["rollout", "start", "--archive", f"counter:{SECOND}", "--bake", "2s"], SECOND, good=False
        ),
        Operation(
            "failing-release",
            ["rollout", "start", "--archive", f"counter:{SECOND}", "--bake", "2s"],
            SECOND,
            good=False,
        ),
        Operation("patch-night", ["rollout", "start", "--task", "firmware", "--bake", "1s"], task="firmware"),
        Operation("updates", ["rollout", "start", "--task", "os-update", "--bake", "1s"], task="os-update"),
        Operation(
            "patch-night-reboot",
            ["rollout", "start", "--task", "firmware", "--reboot", "always", "--bake", "1s"],
            task="firmware",
        ),
    ]
}
