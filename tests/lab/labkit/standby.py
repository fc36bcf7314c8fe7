"""The coordinator's state directory on one disk for two hosts, of which only one has it at a time, as with DRBD or a
SAN.

Containers may not mount anything. The cluster's resource agent therefore asks the power switch, which is a process of
this machine: it mounts the disk in the host's own mount namespace, and refuses while another host has it."""
from __future__ import annotations

import contextlib
import fcntl
import os
import pathlib
import time

from . import machine, network
from .disk import EXT4_IOC_SHUTDOWN, LOOP_MAJOR, MIB, NO_FLUSH
from .layout import Lab
from .shell import LabError, run

FOLDER = "/var/lib/jettyfleet-coordinator"
DEVICE = "/dev/coordinator-state"
ACTIONS = ("mount", "unmount")
# Of the last processes of a host that was switched off.
LETS_GO_SECONDS = 20

AGENT = "ocf:jettylab:disk"
RESOURCE_AGENT = f'''#!/bin/sh
# Resource agent of the lab: the disk with the coordinator's state directory.
ask() {{
    name=/var/lib/jettyfleet-power/$(uname -n)-disk-$$
    echo "$1 $(uname -n)" >"$name.new"
    mv "$name.new" "$name.request"
    while [ ! -e "$name.answer" ]; do sleep 0.1; done
    code=$(cat "$name.answer")
    rm "$name.answer"
    return "$code"
}}
case $1 in
    start) ask mount ;;
    stop) ask unmount ;;
    monitor) mountpoint -q {FOLDER} || exit 7 ;;
    validate-all) ;;
    meta-data) cat <<'XML'
<?xml version="1.0"?>
<resource-agent name="disk" version="1.0">
<version>1.0</version>
<longdesc lang="en">Mounts the lab's disk for the coordinator's state directory.</longdesc>
<shortdesc lang="en">the coordinator's disk</shortdesc>
<parameters/>
<actions><action name="start" timeout="30s"/><action name="stop" timeout="30s"/>
<action name="monitor" timeout="20s" interval="10s" depth="0"/><action name="meta-data" timeout="5s"/>
<action name="validate-all" timeout="5s"/></actions>
</resource-agent>
XML
        ;;
    *) exit 3 ;;
esac
'''


def make(lab: Lab, hosts: list[str]) -> None:
    """An empty disk, and the resource agent on both hosts."""
    image = _image(lab)
    with open(image, "wb") as file:
        file.truncate(MIB << 20)
    run("mkfs.ext4", "-q", str(image))
    for host in hosts:
        agent = lab.root(host) / "usr/lib/ocf/resource.d/jettylab/disk"
        agent.parent.mkdir(parents=True, exist_ok=True)
        agent.write_text(RESOURCE_AGENT, encoding="utf-8")
        agent.chmod(0o755)


def fill(lab: Lab, host: str) -> None:
    """Copies the host's state directory to the disk."""
    mount(lab, host, "/mnt")
    try:
        _in_host(lab, host, f"cp -a {FOLDER}/. /mnt/")
    finally:
        unmount(lab, host, "/mnt")


def empty(lab: Lab, host: str) -> None:
    """The other way round; the disk is not used again."""
    mount(lab, host, "/mnt")
    try:
        _in_host(lab, host, f"find {FOLDER} -mindepth 1 -delete && cp -a /mnt/. {FOLDER}/ && rmdir {FOLDER}/lost+found")
    finally:
        unmount(lab, host, "/mnt")
    _image(lab).unlink()


def answer(lab: Lab, action: str, host: str) -> int:
    """The resource agent's exit code."""
    try:
        (mount if action == "mount" else unmount)(lab, host)
    except LabError as error:
        print(error, flush=True)
        return 1
    return 0


def mount(lab: Lab, host: str, folder: str = FOLDER) -> None:
    if _is_mounted(lab, host, folder):
        return
    end = time.monotonic() + LETS_GO_SECONDS
    while run("losetup", "--associated", str(_image(lab))).stdout.strip():
        if time.monotonic() > end:
            raise LabError(f"{host} cannot have the disk {_image(lab)}: another host has it")
        time.sleep(0.05)
    loop = run("losetup", "--find", "--show", str(_image(lab))).stdout.strip()
    try:
        number = os.minor(os.stat(loop).st_rdev)
        _in_host(lab, host, f"mkdir -p {folder} && rm -f {DEVICE} && mknod {DEVICE} b {LOOP_MAJOR} {number} && "
                            f"mount -t ext4 {DEVICE} {folder}")
    finally:
        # The kernel does it once the file system is gone, also where the host ends without a word.
        run("losetup", "--detach", loop)


def unmount(lab: Lab, host: str, folder: str = FOLDER) -> None:
    if _is_mounted(lab, host, folder):
        _in_host(lab, host, f"umount {folder}")


def cut_power(lab: Lab, host: str) -> None:
    """What the host has not synced is lost."""
    # The link goes first, or the coordinator could notice its failed disk and still send an undo.
    network.power_off(lab, host)
    if _is_mounted(lab, host, FOLDER):
        with contextlib.suppress(FileNotFoundError):  # it has ended by itself
            place = os.open(f"/proc/{machine.init(lab, host)}/root{FOLDER}", os.O_RDONLY | os.O_DIRECTORY)
            try:
                fcntl.ioctl(place, EXT4_IOC_SHUTDOWN, NO_FLUSH)
            finally:
                os.close(place)
    machine.kill(lab, host)


def _image(lab: Lab) -> pathlib.Path:
    return lab.state / "coordinator-state.img"


def _is_mounted(lab: Lab, host: str, folder: str) -> bool:
    try:
        mounts = pathlib.Path(f"/proc/{machine.init(lab, host)}/mountinfo").read_text(encoding="utf-8").splitlines()
    except OSError:  # it is switched off, or just ends
        return False
    return any(line.split()[4] == folder and f" {DEVICE} " in line for line in mounts)


def _in_host(lab: Lab, host: str, script: str) -> None:
    pid = machine.init(lab, host)
    if not pid:
        raise LabError(f"{host} is switched off")
    run("nsenter", "-t", str(pid), "-m", "--", "sh", "-c", script)
