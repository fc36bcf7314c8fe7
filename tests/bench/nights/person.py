"""A person comes in the morning and types what is needed until all is whole: alike for every contender, and nothing for
what has come back by itself meanwhile."""
from __future__ import annotations

import time
from collections.abc import Callable, Iterator

from harness import Failure, Lab

from nights import faults

Command = tuple[str, str]  # the host, and what is typed there
PATIENCE = 30  # seconds that things are given to come back by themselves; the person then types without a pause
SOCKET = "/run/haproxy/admin.sock"


def wrong(lab: Lab) -> Iterator[Command]:
    """What has to be typed, the first thing first."""
    for node in lab.nodes:
        if lab.run(node, "pgrep", "-f", "^sleep infinity").code == 0:
            yield node, faults.ANSWER
    for node in lab.nodes:
        if lab.run(node, "dpkg", "--audit").out:
            yield node, "dpkg --configure -a"
    members = [node for node in lab.nodes if lab.run(node, "systemctl", "is-active", "-q", "pacemaker").code == 0]
    for node in lab.nodes:
        if node not in members:
            yield node, "pcs cluster start --wait=120"
    for node in lab.nodes if members else []:
        standby = lab.run(members[0], "timeout", "20", "crm_attribute", "--node", node, "--name", "standby", "--query",
                          "--quiet")
        if standby.out.strip() == "on":
            yield node, f"pcs node unstandby {node}"
    shown = lab.must(lab.load_balancers[0], "sh", "-c", f"echo 'show stat' | socat - {SOCKET}")
    for cells in (line.split(",") for line in shown.splitlines()):
        if len(cells) > 17 and cells[1] in lab.nodes and cells[17].split()[0] in ("MAINT", "DRAIN"):
            yield lab.load_balancers[0], f"echo 'set server {cells[0]}/{cells[1]} state ready' | socat - {SOCKET}"


def mend(lab: Lab, works: Callable[[], bool], is_done: Callable[[], bool], again: Callable[[], str]) -> list[str]:
    """Returns what was typed. `works`: the operation is under way; `is_done`: on every node; `again` begins it anew,
    and returns the command."""
    typed: list[str] = []
    end, patience = time.monotonic() + 1800, time.monotonic() + PATIENCE
    while time.monotonic() < end:
        while (command := next(wrong(lab), None)) and command[1] != faults.ANSWER and (
                works() or time.monotonic() < patience):
            time.sleep(1)
        if command:
            typed.append(f"{command[0]}: {command[1]}")
            lab.run(command[0], "sh", "-c", command[1], timeout=180)
            if command[1] == faults.ANSWER:
                patience = time.monotonic() + PATIENCE  # the node boots on
        elif works():
            time.sleep(2)
        elif is_done():
            return typed
        else:
            typed.append(f"ops-01: {again()}")
    raise Failure(f"it is not whole after {len(typed)} commands: {typed}")
