"""Root file systems that all hosts of a lab share as the lower layer of their overlays: one for each recipe, made once
and kept under the cache. What only some labs need is in a recipe of its own, so that a plain lab does not wait for it."""
import fcntl
import hashlib
import shutil

from . import ansible, enterprise, jetty12, layout, redis, ssh, ubuntu, virtual_disks
from .progress import say
from .shell import LabError, run

PACKAGES = """systemd systemd-sysv dbus pacemaker pacemaker-cli-utils corosync pcs jetty9 {java} haproxy caddy
iproute2 nftables procps curl python3 libsystemd0 {libarchive} {libssl} libsqlite3-0 zlib1g socat wrk iputils-ping faketime tzdata"""
# Debian 13 renamed some libraries' packages with its 64-bit times; the libraries' own names stayed.
NAMES = {
    "bookworm": {"java": "openjdk-17-jre-headless", "libarchive": "libarchive13", "libssl": "libssl3"},
    "trixie": {"java": "openjdk-21-jre-headless", "libarchive": "libarchive13t64", "libssl": "libssl3t64"},
}
DATABASE = ["postgresql", "pgbouncer", "libpostgresql-jdbc-java"]


def packages(settings):
    return (PACKAGES.format(**NAMES[settings.debian]).split() + ssh.PACKAGES + (DATABASE if settings.sessions == "jdbc" else [])
            + (redis.PACKAGES if settings.sessions == "redis" else [])
            + (ansible.PACKAGES if settings.ansible else [])
            + (ubuntu.PACKAGES if settings.ubuntu_defaults else [])
            + (enterprise.PACKAGES if settings.family == "enterprise" else [])
            + (jetty12.PACKAGES if settings.jetty == "12" else []))


def path(settings):
    """Where the root file system of this recipe is, or will be."""
    recipe = "\n".join([settings.debian, *packages(settings)])
    features = {"jdbc": "-postgresql", "redis": "-redis"}.get(settings.sessions, "") + ("-ansible" if settings.ansible else "") + (
        "-dnf" if settings.family == "enterprise" else "") + ("-jetty12" if settings.jetty == "12" else "")
    return layout.CACHE / f"root-{settings.debian}{features}-{hashlib.sha256(recipe.encode()).hexdigest()[:12]}"


def make(settings):
    """Makes it unless it is there, and returns what the hosts' overlays have below them. A broken attempt is never
    used: it is built under another name. Labs that start side by side wait for the one that makes it."""
    layout.CACHE.mkdir(parents=True, exist_ok=True)
    target = path(settings)
    with open(layout.CACHE / f"{target.name}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        lower = target if target.is_dir() else _make(settings, target)
        return enterprise.above(lower) if settings.family == "enterprise" else lower


def make_for_machines(settings):
    """Likewise, for the hosts that are machines."""
    lower = make(settings)
    with open(layout.CACHE / "machine.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        return virtual_disks.layers(settings, str(lower))


def _make(settings, target):
    building = target.with_name(target.name + ".building")
    shutil.rmtree(building, ignore_errors=True)
    wanted = packages(settings)
    say(f"root file system: Debian {settings.debian} with {len(wanted)} packages and what they need (about a minute)")
    # /usr/share/man stays: the Java package's installation needs it.
    done = run("mmdebstrap", "--variant=minbase", f"--include={','.join(wanted)}",
               "--dpkgopt=path-exclude=/usr/share/doc/*", "--dpkgopt=path-exclude=/usr/share/locale/*",
               settings.debian, str(building), check=False, timeout=1200)
    if done.returncode != 0:
        shutil.rmtree(building, ignore_errors=True)
        last = (done.stderr.strip().splitlines() or ["no output"])[-1]
        raise LabError(f"mmdebstrap failed: {last}; are Debian's packages reachable from here?")
    building.rename(target)
    say(f"root file system: {target}")
    return target
