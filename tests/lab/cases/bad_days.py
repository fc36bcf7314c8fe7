"""What goes wrong around a cluster on a bad day, for tests to ask for: `with bad_days.mirror_is_down(lab): …`. Each
ends what it began; tests/lab/README.md has a line on each."""
from __future__ import annotations

import concurrent.futures
import contextlib
import time
import typing

from follow import Follower
from harness import Lab, check
from labkit import layout, mirror, virtual
from labkit.disk import Disk

SOURCES = "/etc/apt/sources.list"
BROKEN = "/etc/apt/sources.list.d/broken.list"
FULL = "bad-day-filler"


def _on_all(lab: Lab, *command: str) -> None:
    with concurrent.futures.ThreadPoolExecutor(len(lab.nodes)) as pool:
        list(pool.map(lambda node: lab.must(node, *command), lab.nodes))


@contextlib.contextmanager
def by_the_mirror(lab: Lab) -> typing.Iterator[None]:
    """After `package_archive.make`: the nodes ask the lab's mirror for those packages, and no longer their own disk."""
    first = lab.nodes[0]
    shared = "/var/lib/jettyfleet-power/archive.tar"  # the one folder that all hosts see
    lab.must(first, "tar", "-C", "/srv/archive", "-cf", shared, ".")
    lab.must("ops-01", "tar", "-C", mirror.FOLDER, "-xf", shared)
    lab.must(first, "rm", shared)
    own = lab.must(first, "cat", SOURCES)
    for node in lab.nodes:
        lab.write(node, SOURCES, mirror.SOURCE)
    try:
        yield
    finally:
        for node in lab.nodes:
            lab.write(node, SOURCES, own)
        lab.must("ops-01", "sh", "-c", f"rm {mirror.FOLDER}/*; touch {mirror.FOLDER}/Packages")


@contextlib.contextmanager
def mirror_is_down(lab: Lab) -> typing.Iterator[None]:
    """Nobody answers at its port."""
    lab.must("ops-01", "systemctl", "stop", mirror.UNIT)
    try:
        yield
    finally:
        lab.must("ops-01", "systemctl", "start", mirror.UNIT)


@contextlib.contextmanager
def mirror_takes(lab: Lab, seconds: float) -> typing.Iterator[None]:
    """So long for each file: once for the lists, and for each package."""
    lab.write("ops-01", mirror.DELAY, str(seconds))
    try:
        yield
    finally:
        lab.must("ops-01", "rm", mirror.DELAY)


@contextlib.contextmanager
def one_source_is_broken(lab: Lab) -> typing.Iterator[None]:
    """The nodes have a second source, as of another vendor, whose files are gone."""
    for node in lab.nodes:
        lab.must(node, "mkdir", "-p", BROKEN.rsplit("/", 1)[0])
        lab.write(node, BROKEN, f"deb [trusted=yes] http://ops-01:{mirror.PORT}/another-vendor ./\n")
    try:
        yield
    finally:
        _on_all(lab, "rm", BROKEN)


# Takes the locks of dpkg and apt, says so, and keeps them until its standard input ends.
_INSTALLS = """
import fcntl, sys
held = [open(f"/var/lib/{name}", "w") for name in ("dpkg/lock-frontend", "dpkg/lock", "apt/lists/lock")]
for file in held:
    fcntl.lockf(file, fcntl.LOCK_EX)
print("held", flush=True)
sys.stdin.read()
"""


@contextlib.contextmanager
def packages_are_locked(lab: Lab, node: str) -> typing.Iterator[None]:
    """Another program installs packages there."""
    with Follower(lab, node, "python3", "-c", _INSTALLS) as holder:
        holder.wait_for("the locks", lambda line: line == "held" or None, 30)
        yield


@contextlib.contextmanager
def disk_is_full(lab: Lab, host: str, folder: str) -> typing.Iterator[None]:
    """The file system of that folder, which gets one of its own unless it has: the hosts share this machine's disk."""
    is_own = lab.run(host, "mountpoint", "-q", folder).code == 0
    disk = None if is_own else Disk(layout.Lab(lab.name), host, folder)
    try:
        # Until nothing more fits, and with the last few blocks as well.
        lab.run(host, "sh", "-c",
                f"dd if=/dev/zero of={folder}/{FULL} bs=1M; dd if=/dev/zero of={folder}/{FULL}-2 bs=1k")
        check(lab.run(host, "sh", "-c", f"echo x >{folder}/{FULL}-3").code != 0, f"{folder} on {host} is not full")
        yield
    finally:
        lab.must(host, "sh", "-c", f"rm -f {folder}/{FULL}*")
        if disk is not None:
            disk.remove()


@contextlib.contextmanager
def coordinator_is_away(lab: Lab) -> typing.Iterator[None]:
    """It is down, for as long as the test wants. The client works again at the end."""
    lab.must("ops-01", "systemctl", "stop", "jettyfleet-coordinator")
    try:
        yield
    finally:
        lab.must("ops-01", "systemctl", "start", "jettyfleet-coordinator")
        lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("status").code in (0, 1), 60)


@contextlib.contextmanager
def packets_are_lost(lab: Lab, host: str, percent: int) -> typing.Iterator[None]:
    """So many of a hundred, to the host and from it, at random; a container cannot delay any."""
    drop = f"numgen random mod 100 < {percent} drop"
    lab.must(host, "nft",
             f"table inet bad_day {{\nchain in {{ type filter hook input priority 0; iif != lo {drop}; }}\n"
             f"chain out {{ type filter hook output priority 0; oif != lo {drop}; }}\n}}")
    try:
        yield
    finally:
        lab.run(host, "nft", "delete", "table", "inet", "bad_day")  # a host that was fenced has it no longer


@contextlib.contextmanager
def packets_are_delayed(lab: Lab, machine: str, milliseconds: int) -> typing.Iterator[None]:
    """By so much to the machine, and as much from it. netem delays only what leaves, so what comes leaves by ifb0."""
    lab.must(machine, "sh", "-ec", f"""modprobe ifb numifbs=1; ip link set ifb0 up
        tc qdisc add dev eth0 ingress
        tc filter add dev eth0 ingress u32 match u32 0 0 action mirred egress redirect dev ifb0
        for device in eth0 ifb0; do tc qdisc add dev $device root netem delay {milliseconds}ms; done""")
    try:
        yield
    finally:
        lab.run(machine, "sh", "-c", "tc qdisc del dev eth0 ingress; tc qdisc del dev eth0 root; rmmod ifb")


@contextlib.contextmanager
def clock_is_wrong_at_boot(lab: Lab, machine: str, seconds: int) -> typing.Iterator[None]:
    """Its hardware clock is ahead by so much whenever it boots. At the end a time service corrects it, by a step."""
    error = layout.Lab(lab.name).folder(machine) / virtual.CLOCK_ERROR
    error.write_text(str(seconds), encoding="utf-8")
    try:
        yield
    finally:
        error.unlink()
        lab.run(machine, "date", f"--set=@{time.time()}")


@contextlib.contextmanager
def systemd_is_reloading(lab: Lab, node: str, seconds: int) -> typing.Iterator[None]:
    """A slow reload begins just before the node stages or switches a release. systemd answers no request until its
    generators have ended."""
    stager, generator = "/usr/bin/jettyfleet-stager", "/run/systemd/system-generators/bad-day"
    reload = "systemctl --no-pager --quiet daemon-reload"
    lab.must(node, "mv", stager, f"{stager}.real")
    try:
        lab.write(node, stager, f"""#!/bin/sh
            if printf %s "$*" | grep -Eq '(stage|switch)_?[aA]rchive'; then {reload} >/dev/null 2>&1 & sleep 1; fi
            exec {stager}.real "$@"\n""")
        lab.must(node, "mkdir", "-p", generator.rsplit("/", 1)[0])
        # Pacemaker's own reloads stay fast.
        lab.write(node, generator, f"#!/bin/sh\n! pgrep -xf '{reload}' || sleep {seconds}\n")
        lab.must(node, "chmod", "755", stager, generator)
        yield
    finally:
        lab.must(node, "sh", "-c", f"mv {stager}.real {stager}; rm -f {generator}")
