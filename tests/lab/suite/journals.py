"""What a lab's hosts and its coordinator recorded while a test ran, kept before the lab is gone."""
from __future__ import annotations

import pathlib
import subprocess

from labkit import layout, machine
from labkit.shell import LabError

# Everything in it: the coordinator's and the agents' words make sense beside Pacemaker's, Jetty's and HAProxy's.
FORMAT = ("--no-pager", "--output=short-precise", "--utc")


def keep(lab_name: str, since: float, folder: pathlib.Path) -> None:
    """One file a host. Read from its disk, since the host may be off; a machine is asked."""
    lab = layout.Lab(lab_name)
    for host in lab.hosts:
        read = ["journalctl", f"--since=@{int(since)}", *FORMAT]
        if not lab.is_machine(host):
            read.append(f"--directory={lab.root(host)}/var/log/journal")
        elif machine.is_on(lab, host):
            read = machine.enter(lab, host, read)
        else:
            continue
        with open(folder / f"{host}.journal", "w", encoding="utf-8") as out:
            subprocess.run(read, stdin=subprocess.DEVNULL, stdout=out, stderr=subprocess.STDOUT, timeout=60,
                           check=False)
    try:
        events = machine.execute(lab, "ops-01", "jettyfleet", "events", check=False, timeout=60)
        said = events.stdout + events.stderr
    except LabError as error:
        said = f"{error}\n"
    (folder / "events").write_text(said, encoding="utf-8")
