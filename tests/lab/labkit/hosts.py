"""Puts a system on a host's disk, when the lab starts and when a node is reinstalled."""
from __future__ import annotations

import dataclasses
import shutil

from . import (ansible, balancer, cluster, database, enterprise, image, jetty, machine, mirror, redis, several, ssh,
               ubuntu, wars)
from .layout import Lab
from .settings import Settings
from .shell import LabError, run

# The application's version on a reinstalled node, which is older than that of the other nodes.
IMAGE_RELEASE = "0.9"


def prepare(lab: Lab, host: str, lower: str) -> None:
    """Prepares the disk with which the lab starts the host."""
    _prepare_system(lab, host, lower)
    if host not in lab.nodes:
        machine.disable(lab.root(host), *jetty.UNITS, *cluster.DAEMONS)
    elif lab.settings.shape == "empty":
        _prepare_empty_node(lab, host)
    else:
        cluster.prepare(lab, host)
        jetty.prepare(lab, host)
        if lab.settings.shape == "several":
            several.prepare(lab, host)


def reinstall(lab: Lab, node: str, debian: str | None) -> None:
    """Cuts the node's power, discards its disk, and boots it from a new one."""
    if node not in lab.nodes + lab.spares:
        raise LabError(f"reinstall {node}: name one of {', '.join(lab.nodes + lab.spares)}")
    supported = Settings(nodes=lab.settings.nodes, debian=lab.settings.debian, shape=lab.settings.shape)
    if lab.settings != supported or lab.settings.shape not in ("plain", "empty", "spare"):
        raise LabError("reinstall: start the lab with no options but --nodes, --debian and --shape empty or spare")
    lower = image.make(dataclasses.replace(lab.settings, debian=debian or lab.settings.debian))
    with machine.power_lock(lab, node):
        machine.kill(lab, node)
        run("umount", "--recursive", "--lazy", str(lab.root(node)))
        shutil.rmtree(lab.folder(node))
        _prepare_system(lab, node, lower)
        _prepare_empty_node(lab, node)
        webapps = lab.root(node) / lab.settings.places.jetty_base.lstrip("/") / "webapps"
        (webapps / "counter.war").write_bytes(wars.counter(IMAGE_RELEASE))
        machine.boot(lab, node)
    machine.wait_booted(lab, node)


def _prepare_system(lab: Lab, host: str, lower: str) -> None:
    machine.prepare(lab, host, lower)
    mirror.prepare(lab, host)
    # Tests start Caddy where they want another balancer.
    machine.disable(lab.root(host), "caddy.service")
    if host in lab.load_balancers:
        balancer.prepare(lab, host)
    else:
        machine.disable(lab.root(host), "haproxy.service")
    if lab.settings.sessions == "jdbc":
        database.prepare(lab, host)
    if lab.settings.sessions == "redis":
        redis.prepare(lab, host)
    ssh.prepare(lab, host)
    if lab.settings.ubuntu_defaults:
        ubuntu.prepare(lab, host)
    if lab.settings.family == "enterprise":
        enterprise.open_firewall(lab, host)
    if lab.settings.ansible:
        ansible.prepare(lab, host)


def _prepare_empty_node(lab: Lab, node: str) -> None:
    """Corosync, Pacemaker and pcsd stay as Debian's packages leave them."""
    cluster.install_fence_agent(lab.root(node))
    jetty.prepare(lab, node)
    machine.enable(lab.root(node), "ssh.service")
