"""The disks of a host that is a machine: the containers' root file system with a kernel and what else a machine needs.

The host is prepared in an overlay as any other, and then copied to a disk."""
from __future__ import annotations

import os
import pathlib
import re

from . import layer
from .layout import Lab
from .settings import Settings
from .shell import LabError, run

KERNEL = "linux-image-cloud-amd64"
# tiny-initramfs makes an initrd in seconds on an emulated processor.
PACKAGES = ["tiny-initramfs", "udev", "kmod", "e2fsprogs", "drbd-utils", "sbd", "corosync-qdevice"]
INITRD = "AUTO_MODULES=no\nMICROCODE=no\nINCLUDE_MODULES=virtio_pci,virtio_blk\n"
SELINUX = ["selinux-basics", "selinux-policy-default", "auditd"]
FOR_JAVA = "setsebool -P -N allow_execmem 1"
# Under Debian 12's own rules for it Corosync cannot open its log, and does not start.
UNCONFINED = ["usr/sbin/corosync", "usr/sbin/pacemakerd"]
# Beside the root, as /dev/vda: Jetty's data, and an empty one for tests. All are sparse files.
ROOT, DATA, SPARE = "root.img", "data.img", "spare.img"
DATA_DEVICE, SPARE_DEVICE = "/dev/disk/by-id/virtio-data", "/dev/disk/by-id/virtio-spare"
# The host's second network leads to the lab's commands alone. It stays when the host is cut off from the others.
CONSOLE_ADDRESS, CONSOLE_PEER = "10.99.1.2", "10.99.1.1"
CONSOLE_MAC = "52:54:00:99:01:02"
CONSOLE_KEY = "console-key"
POWER_TAG = "power"

CONSOLE_UNIT = f"""\
[Unit]
Description=The lab's way into this machine
After=network-online.target
Wants=network-online.target

[Service]
ExecStart=/usr/sbin/sshd -D -f /dev/null -o ListenAddress={CONSOLE_ADDRESS} -o MaxSessions=200 -o PidFile=none \\
    -h /etc/ssh/ssh_host_ed25519_key -o AuthorizedKeysFile=/etc/ssh/{CONSOLE_KEY}.pub
RuntimeDirectory=sshd
RuntimeDirectoryPreserve=yes
Restart=always

[Install]
WantedBy=multi-user.target
"""
NETWORK = "[Match]\nMACAddress={}\n\n[Network]\nAddress={}\nLinkLocalAddressing=no\nIPv6AcceptRA=no\n"


def mac(lab: Lab, host: str) -> str:
    return f"52:54:00:99:00:{int(lab.address(host).rsplit('.', 1)[1]):02x}"


def layers(settings: Settings, lower: str) -> str:
    """What a machine's overlay has below it."""
    lower = layer.above(lower, "machine", " ".join([KERNEL, INITRD, *PACKAGES]).encode(), _add_kernel)
    if not settings.selinux:
        return lower
    return layer.above(lower, "selinux", " ".join([*SELINUX, FOR_JAVA]).encode(), _add_policy)


def _add_policy(root: pathlib.Path) -> None:
    layer.Archive(root).install(SELINUX, root)
    layer.in_root(root, FOR_JAVA)


def _add_kernel(root: pathlib.Path) -> None:
    """The oldest that Debian offers, so that there is an update for it."""
    settings = root / "etc/tiny-initramfs"
    settings.mkdir()
    (settings / "tiny-initramfs.conf").write_text(INITRD, encoding="utf-8")
    archive = layer.Archive(root)
    archive.install([*PACKAGES, f"{KERNEL}={archive.versions(KERNEL)[-1]}"], root)


def make(lab: Lab, host: str) -> None:
    """Of the host's overlay, which is gone afterwards."""
    root, folder = lab.root(host), lab.folder(host)
    _configure(lab, host)
    if lab.settings.selinux:
        layer.in_root(root, "setfiles -F -e /proc /etc/selinux/default/contexts/files/file_contexts /")
        for program in UNCONFINED:
            os.setxattr(root / program, "security.selinux", b"system_u:object_r:bin_t:s0\0")
    if host in lab.nodes:
        # A copy: a container that has started meanwhile may keep the mounted one, with what is not written out yet.
        base = f"{root}{lab.settings.places.jetty_base}"
        run("mke2fs", "-q", "-t", "ext4", "-d", base, str(folder / DATA), "256M")
        run("umount", base)
    run("mke2fs", "-q", "-t", "ext4", "-d", str(root), str(folder / ROOT), "6G")
    run("umount", str(root))
    run("truncate", "-s", "2G", str(folder / SPARE))


def _configure(lab: Lab, host: str) -> None:
    root, key = lab.root(host), lab.folder(host) / CONSOLE_KEY
    run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", str(key))
    (root / "var/lib/jettyfleet-power").mkdir()
    mounts = ["/dev/vda / ext4 defaults 0 0"]
    if not lab.settings.selinux:  # Debian's policy mounts no virtiofs: the other nodes do the fencing then
        mounts.append(f"{POWER_TAG} /var/lib/jettyfleet-power virtiofs defaults 0 0")
    if host in lab.nodes:
        mounts.append(f"{DATA_DEVICE} {lab.settings.places.jetty_base} ext4 defaults 0 0")
    for name, text in {
        "etc/fstab": "\n".join(mounts) + "\n",
        "etc/systemd/network/10-lab.network": NETWORK.format(mac(lab, host), f"{lab.address(host)}/24"),
        "etc/systemd/network/10-console.network": NETWORK.format(CONSOLE_MAC, f"{CONSOLE_ADDRESS}/30"),
        "etc/systemd/system/lab-console.service": CONSOLE_UNIT,
        f"etc/ssh/{CONSOLE_KEY}.pub": key.with_suffix(".pub").read_text(encoding="utf-8"),
        "etc/ssh/sshd_config.d/lab.conf": f"ListenAddress {lab.address(host)}\n",
        "etc/modules-load.d/watchdog.conf": "softdog\n",
    }.items():
        (root / name).write_text(text, encoding="utf-8")
    run("systemctl", f"--root={root}", "enable", "-q", "lab-console", "systemd-networkd")
    # pcsd is half of the boot on an emulated processor; a test that needs it starts it.
    run("systemctl", f"--root={root}", "disable", "-q", "sbd", "corosync-qdevice", "pcsd", "pcsd-ruby", "e2scrub_reap")
    run("systemctl", f"--root={root}", "mask", "-q", "getty.target")


def boot_files(folder: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """Copies of the newest kernel in the disk's /boot and of its initrd, as a boot loader would choose them."""
    disk = str(folder / ROOT)
    run("e2fsck", "-p", "-E", "journal_only", disk, check=False)  # the power may have been cut
    listed = run("debugfs", "-R", "ls -p /boot", disk).stdout
    versions = [version for version in re.findall(r"/vmlinuz-([^/]+)/", listed) if f"/initrd.img-{version}/" in listed]
    if not versions:
        raise LabError(f"{disk} has no kernel with an initrd in /boot")
    newest = max(versions, key=lambda version: [int(number) for number in re.findall(r"\d+", version)])
    for name in ("vmlinuz", "initrd.img"):
        run("debugfs", "-R", f"dump /boot/{name}-{newest} {folder / name}", disk)
    return folder / "vmlinuz", folder / "initrd.img"
