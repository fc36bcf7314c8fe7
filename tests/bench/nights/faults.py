"""What goes wrong in a night, on the first node that comes to it. All hosts of a lab see one folder, by which the
others know that it has happened."""
from __future__ import annotations

import package_archive
from harness import Lab

PACKAGE = "zlib1g"
HAPPENED = "/var/lib/jettyfleet-power/night"
SCRIPT = f"/var/lib/dpkg/info/{PACKAGE}:amd64.postinst"  # packed with the files that the package has there
BOOT = "/etc/systemd/system/waits-for-somebody.service"

FAILS_ONCE = f"#!/bin/sh\n! mkdir {HAPPENED} 2>/dev/null\n"
# As a file system whose check asks a question at the console.
WAITS_ONCE = f"""[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=sh -c 'if mkdir {HAPPENED}; then exec sleep infinity; fi'
"""
WANTED = "/etc/systemd/system/sysinit.target.wants/waits-for-somebody.service"
ANSWER = "systemctl stop waits-for-somebody"


def updates_wait(lab: Lab, script_fails: bool) -> None:
    """Every node has an update to install, and has to be rebooted for it."""
    for node in lab.nodes:
        if script_fails:
            lab.write(node, SCRIPT, FAILS_ONCE)
            lab.must(node, "chmod", "755", SCRIPT)
        lab.must(node, "touch", "/run/reboot-required")
    package_archive.make(lab, [PACKAGE])


def a_boot_waits(lab: Lab) -> None:
    for node in lab.nodes:
        lab.write(node, BOOT, WAITS_ONCE)
        lab.must(node, "ln", "-s", BOOT, WANTED)


def has_happened(lab: Lab) -> float | None:
    """When, or None."""
    at = lab.run(lab.load_balancers[0], "stat", "-c", "%.Y", HAPPENED)
    return float(at.out) if at.code == 0 else None


def removed(lab: Lab) -> None:
    for node in lab.nodes:
        lab.run(node, "rm", "-f", SCRIPT, BOOT, WANTED, "/run/reboot-required")
    lab.run(lab.load_balancers[0], "rmdir", HAPPENED)
    package_archive.remove(lab)
