"""Booting, entering and killing the hosts: containers here, and machines by virtual.py."""
import contextlib
import fcntl
import os
import pathlib
import signal
import subprocess
import time

from . import control_group, network, virtual
from .progress import say
from .shell import LabError, run

INOTIFY_INSTANCES = 1024
# Where the nodes see the directory of the lab's session files; within what the unit of Jetty may write to.
SESSION_FILES = "/var/lib/jetty9/sessions"
# Where the coordinator runs. The other hosts have UTC.
OPERATORS_ZONE = "Europe/Berlin"


def prepare(lab, host, lower):
    """The host's overlay on the shared root file system, mounted, and what every host has."""
    folder, root = lab.folder(host), lab.root(host)
    for part in ("upper", "work", "root"):
        (folder / part).mkdir(parents=True, exist_ok=True)
    run("mount", "-t", "overlay", "overlay", "-o",
        f"lowerdir={lower},upperdir={folder}/upper,workdir={folder}/work", str(root))
    (root / "etc/resolv.conf").unlink(missing_ok=True)
    (root / "etc/hostname").write_text(host + "\n")
    (root / "etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(
        f"{lab.address(other)} {other}\n" for other in lab.hosts))
    (root / "etc/machine-id").write_text("")
    if host == "ops-01":
        (root / "etc/localtime").unlink(missing_ok=True)
        (root / "etc/localtime").symlink_to(f"/usr/share/zoneinfo/{OPERATORS_ZONE}")
    # A lab is lost with its machine anyway, and one beside it would wait for each sync of the disk.
    if lab.settings.family == "debian":
        (root / "etc/dpkg/dpkg.cfg.d/lab").write_text("force-unsafe-io\n")


def make_room():
    """Every booted container takes some of the machine's inotify instances, of which the kernel allows 128 by default;
    without one its init ends with "Too many open files"."""
    limit = pathlib.Path("/proc/sys/fs/inotify/max_user_instances")
    if int(limit.read_text()) < INOTIFY_INSTANCES:
        say(f"{limit}: {limit.read_text().strip()} is too few for several labs; setting {INOTIFY_INSTANCES} until the next boot")
        limit.write_text(str(INOTIFY_INSTANCES))


def disable(root, *units):
    for unit in units:
        run("systemctl", f"--root={root}", "disable", "-q", unit, check=False)


def enable(root, *units):
    run("systemctl", f"--root={root}", "enable", "-q", *units)


# systemd-nspawn --keep-unit ends so when the host has asked for a reboot, and leaves it to its caller.
_UNTIL_POWER_OFF = ["sh", "-c", 'while "$@"; test $? = 133; do sleep 1; done', "boot"]


@contextlib.contextmanager
def power_lock(lab, host):
    """Keeps the power switch from booting a host while its disk is being replaced."""
    with open(lab.state / f"{host}.lock", "w", encoding="utf-8") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        yield


def boot(lab, host):
    """Power on. Returns when the container's init exists, not when it has booted."""
    if lab.is_machine(host):
        virtual.boot(lab, host)
        return
    if init(lab, host):
        return
    network.power_on(lab, host)
    console = open(lab.folder(host) / "console.log", "a", encoding="utf-8")
    process = subprocess.Popen(
        [*_UNTIL_POWER_OFF, "systemd-nspawn", "--register=no", "--keep-unit", "-q", "-D", str(lab.root(host)), "-M", lab.machine(host),
         f"--hostname={host}", "--timezone=off", f"--network-namespace-path=/run/netns/{lab.machine(host)}",
         # Kept by itself only with --private-network; the agent drops packets with nft.
         "--capability=CAP_NET_ADMIN",
         # Linking the journal needs this machine's ID, which a chroot or a container may not have.
         "--link-journal=no",
         f"--bind={lab.power}:/var/lib/jettyfleet-power", *_shared_sessions(lab, host), "--boot"],
        stdin=subprocess.DEVNULL, stdout=console, stderr=console, start_new_session=True,
        preexec_fn=lambda: control_group.enter(lab.machine(host)))
    end = time.monotonic() + 20
    while not init(lab, host):
        if process.poll() is not None or time.monotonic() > end:
            said = (lab.folder(host) / "console.log").read_text(errors="replace").strip().splitlines()
            raise LabError(f"{host} did not boot: {said[-1] if said else 'it said nothing'} "
                           f"({lab.folder(host)}/console.log)")
        time.sleep(0.02)


def _shared_sessions(lab, host):
    if lab.settings.sessions != "file" or host not in lab.nodes:
        return []
    return [f"--bind={lab.sessions}:{SESSION_FILES}"]


def containers(lab, host):
    """Process ids of systemd-nspawn for this very host of this very lab."""
    return [int(name) for name in os.listdir("/proc") if name.isdigit() and _is_container(lab, host, name)]


def _is_container(lab, host, pid):
    try:
        with open(f"/proc/{pid}/cmdline", "rb") as cmdline:
            argv = cmdline.read().split(b"\0")
    except OSError:
        return False
    return argv[0].endswith(b"systemd-nspawn") and lab.machine(host).encode() in argv


# Where a host's container was found last: to look through all processes takes longer than most commands on a host.
_last_found = {}


def init(lab, host):
    """The process id of the container's init as seen on this machine, or None."""
    last = _last_found.get(lab.machine(host))
    for container in [last] if last and _is_container(lab, host, last) else containers(lab, host):
        try:
            children = pathlib.Path(f"/proc/{container}/task/{container}/children").read_text().split()
        except OSError:
            continue
        for child in children:
            try:
                if pathlib.Path(f"/proc/{child}/comm").read_text().strip() in ("systemd", "init"):
                    _last_found[lab.machine(host)] = container
                    return int(child)
            except OSError:
                continue
    return None


def is_on(lab, host):
    return bool(virtual.process(lab, host) if lab.is_machine(host) else init(lab, host))


def kill(lab, host):
    """Power cut: its link first, then SIGKILL for its init, and for systemd-nspawn should it not notice."""
    network.power_off(lab, host)
    virtual.kill(lab, host)  # also of an earlier lab of this name
    pid = init(lab, host)
    if pid:
        _signal(pid)
    end = time.monotonic() + 10
    while containers(lab, host):
        if time.monotonic() > end:
            for container in containers(lab, host):
                _signal(container)
        time.sleep(0.02)
        if time.monotonic() > end + 10:
            raise LabError(f"the container of {host} does not end")


def _signal(pid):
    try:
        os.kill(pid, signal.SIGKILL)
    except ProcessLookupError:
        pass


def enter(lab, host, command):
    """argv that runs `command` inside the host."""
    pid = virtual.process(lab, host) if lab.is_machine(host) else init(lab, host)
    if not pid:
        raise LabError(f"{host} is switched off; tests/lab/lab --name {lab.name} boot {host}")
    there = ["env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root",
             "LC_ALL=C.UTF-8", f"TERM={os.environ.get('TERM', 'dumb')}", *command]
    if lab.is_machine(host):
        return virtual.enter(lab, host, there)
    return ["nsenter", "-t", str(pid), "-m", "-u", "-i", "-n", "-p", "-C", "--", *there]


def execute(lab, host, *command, check=True, text=None, timeout=300):
    return run(*enter(lab, host, command), check=check, text=text, timeout=timeout)


def put(lab, host, path, source):
    """A file of this machine to the host."""
    with open(source, "rb") as content:
        if subprocess.call(enter(lab, host, ["sh", "-c", 'cat >"$0"', path]), stdin=content) != 0:
            raise LabError(f"cannot write {path} on {host}")


def wait_booted(lab, host):
    seconds = virtual.BOOT_SECONDS if lab.is_machine(host) else 180
    end = time.monotonic() + seconds
    while True:
        if lab.is_machine(host) and not is_on(lab, host):
            raise LabError(f"{host} has ended while it booted; see {lab.folder(host)}/console.log")
        if is_on(lab, host):
            state = execute(lab, host, "systemctl", "is-system-running", check=False).stdout.strip()
            if state in ("running", "degraded"):
                return
        if time.monotonic() > end:
            raise LabError(f"{host} has not booted within {seconds} s; see {lab.folder(host)}/console.log")
        time.sleep(0.2)
