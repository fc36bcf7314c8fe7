"""Gives Debian's hosts the defaults of Ubuntu's servers: a user with sudo in place of root's login, needrestart in
automatic mode, and unattended-upgrades."""
from __future__ import annotations

from . import ssh
from .layout import Lab
from .shell import run

PACKAGES = ["sudo", "needrestart", "unattended-upgrades"]
USER = "ubuntu"
# The rule for sudo is the one that cloud-init writes.
FILES = {
    f"etc/sudoers.d/{USER}": f"{USER} ALL=(ALL) NOPASSWD:ALL\n",
    "etc/ssh/sshd_config.d/no-root.conf": "PermitRootLogin no\n",
    "etc/needrestart/conf.d/automatic.conf": "$nrconf{restart} = 'a';\n",
    "etc/apt/apt.conf.d/20auto-upgrades": 'APT::Periodic::Update-Package-Lists "1";\n'
                                          'APT::Periodic::Unattended-Upgrade "1";\n',
}


def prepare(lab: Lab, host: str) -> None:
    """Call it after `ssh.prepare`, because the user takes over root's keys."""
    root = lab.root(host)
    for name, text in FILES.items():
        (root / name).write_text(text, encoding="utf-8")
    keys = "/" + ssh.KEY.rpartition("/")[0]
    run("chroot", str(root), "sh", "-ec",
        f"useradd -m -s /bin/bash -p '*' {USER}; mv {keys} /home/{USER}; chown -R {USER}: /home/{USER}")
