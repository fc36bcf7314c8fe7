"""Hosts with rpm, /etc/sysconfig and a Jetty of the site's own below /opt: from `doctor` to the packages' removal."""
from __future__ import annotations

import contextlib
import io
import pathlib
import re
import tarfile
import tempfile
from typing import Iterator

from beginning import on_a_bare_cluster
from configuration import go_together, pushed_with, write
from harness import REPOSITORY, Lab, Result, check
from labkit.shell import run
from main_job import passed_on_every_node

DEBIANS_COMMAND = re.compile(r"\b(apt|dpkg|deb-systemd|update-alternatives)\b")
# These must outlive the package, because the deployed application may be a link to one of them.
KEPT_RELEASES = "/opt/jetty-base/.jettyfleet"
# Settings, certificates and the coordinator's state stay, as do logs; the power switch is the lab's.
STAYS = ["/etc/jettyfleet", "/root/.config/jettyfleet", "/var/lib/jettyfleet-coordinator", "/var/lib/jettyfleet-notify",
         "/var/lib/jettyfleet-power", "/var/log", "/run/log", "/proc", "/sys", KEPT_RELEASES]
LEFT = f"""find / {' -o '.join(f"-path {path} -prune" for path in STAYS)} -o -name '*jettyfleet*' -print
systemctl list-units --all --plain --no-legend 'jettyfleet*'
"""
NEWER = "99.0"
UPDATES = """[updates]
name=updates
baseurl=file:///srv/updates
gpgcheck=0
"""
# In the place of deploy/rpm/install-files: the files of packages that were built, and their lists.
INSTALL_FILES = """#!/bin/sh
cp -a {files}/. "$1" && cp {lists}/*.files "$2"
"""


def _ours(host: str) -> list[str]:
    return ["jettyfleet", "jettyfleet-coordinator"] if host == "ops-01" else ["jettyfleet-agent"]


def _names_no_command_of_debian(result: Result) -> None:
    found = DEBIANS_COMMAND.search(result.out + result.err)
    check(not found, f"{found and found[0]!r} is no command of such a host: {result}")


def test_doctor_finds_what_each_host_has(lab: Lab) -> None:
    for host in [*lab.nodes, *lab.load_balancers]:
        examined = lab.run(host, "jettyfleet-agent", "doctor")
        check(examined.code == 0 and "Enterprise Linux 9" in examined.out, str(examined))
        # A lab's clock is kept by its machine.
        check("dnf install chrony" in examined.out, str(examined))
        _names_no_command_of_debian(examined)


@on_a_bare_cluster
def test_full_applied_checked_and_advised_in_its_own_words(lab: Lab) -> None:
    applied = lab.jettyfleet("apply", "-f", "/root/cluster.yaml", "--why", "lab test")
    check(applied.code == 0, str(applied))
    check('type="jetty"' in lab.cib(), "the resource is not the site's own unit")
    checked = lab.json("check", "--all")
    wrong = [finding for finding in checked["findings"]
             if finding["severity"] == "SEVERITY_FATAL" and finding["passed"] != "ANSWER_YES"]
    check(not wrong, f"fatal on such hosts: {wrong}")
    # The list has every remedy, also of what has passed.
    for argv in (("check", "--all"), ("-o", "json", "check", "--list"), ("status",),
                 ("route", "render", "haproxy", "-f", "/root/cluster.yaml")):
        said = lab.jettyfleet(*argv)
        check(said.code in (0, 1) and said.out, str(said))
        _names_no_command_of_debian(said)


def test_full_evict_passes_without_a_failed_request(lab: Lab) -> None:
    dc = lab.dc()
    drill = lab.jettyfleet("drill", "start", "--scenario", "evict", "--why", "lab test")
    check(drill.code == 0, str(drill))
    passed_on_every_node(lab, dc)


def test_full_a_release_and_its_configuration_below_opt(lab: Lab) -> None:
    broken = pushed_with(lab, write("start.d/more.ini", "--module=nosuch"))
    refused = lab.jettyfleet("rollout", "start", "--archive", broken, "--why", "lab test")
    check(refused.code == 4 and "nosuch" in refused.out, str(refused))
    go_together(lab, lab.other_than_dc())


@contextlib.contextmanager
def _newer_packages(lab: Lab) -> Iterator[None]:
    """Every host has a repository: the packages that were built, packed again by the same spec as a newer version."""
    built = sorted((REPOSITORY / "packages/rpm").glob("*.rpm"))
    with tempfile.TemporaryDirectory() as name:
        work = pathlib.Path(name)
        files, lists, made = work / "files", work / "lists", work / "made"
        (work / "checkout/deploy/rpm").mkdir(parents=True)
        (work / "checkout/debian").symlink_to(REPOSITORY / "debian")
        (work / "checkout/deploy/rpm/changelog").symlink_to(REPOSITORY / "deploy/rpm/changelog")
        script = work / "checkout/deploy/rpm/install-files"
        script.write_text(INSTALL_FILES.format(files=files, lists=lists), encoding="utf-8")
        script.chmod(0o755)
        lists.mkdir()
        bundled: list[str] = []
        run("rpm", "--install", "--root", str(files), "--dbpath", "/database", "--nodeps", "--noscripts",
            *map(str, built))
        run("rm", "-r", str(files / "database"))
        for package in built:
            asked = run("rpm", "--query", "--package", "--queryformat",
                        r"%{NAME}\n[%{FILEFLAGS:fflags}|%{FILEMODES:perms}|%{FILENAMES}\n]", str(package))
            own, *lines = asked.stdout.splitlines()
            (lists / f"{own}.files").write_text("".join(map(_listed, lines)), encoding="utf-8")
            bundled += ["--define", _bundled_macro(own, package)]
        run("rpmbuild", "-bb", "--quiet", "--define", f"_topdir {work}/top", "--define", f"_rpmdir {made}", *bundled,
            "--define", f"jettyfleet_version {NEWER}", "--define", f"jettyfleet_checkout {work}/checkout",
            str(REPOSITORY / "deploy/rpm/jettyfleet.spec"))
        run("createrepo_c", "--quiet", str(made))
        hosts = [*lab.nodes, *lab.load_balancers, "ops-01"]
        try:
            for host in hosts:
                lab.must(host, "mkdir", "-p", "/srv/updates")
                lab.put(host, "/srv/updates.tar", _packed(made))
                lab.must(host, "tar", "-C", "/srv/updates", "-xf", "/srv/updates.tar")
                lab.write(host, "/etc/yum.repos.d/updates.repo", UPDATES)
            yield
        finally:
            for host in hosts:
                lab.run(host, "sh", "-c", "rm -rf /srv/updates* /etc/yum.repos.d/updates.repo; dnf clean all")


def _bundled_macro(name: str, package: pathlib.Path) -> str:
    """Returns the definition that makes the spec list the same bundled libraries as in this package."""
    provides = run("rpm", "--query", "--package", "--provides", str(package)).stdout.splitlines()
    libraries = ", ".join(line for line in provides if line.startswith("bundled("))
    return f"jettyfleet_bundled_{name.partition('-')[2] or 'client'} {libraries}"


def _packed(folder: pathlib.Path) -> bytes:
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        archive.add(folder, ".")
    return content.getvalue()


def _listed(line: str) -> str:
    """A line of a spec's list of files."""
    flags, mode, path = line.split("|")
    return f"{'%config(noreplace) ' if 'c' in flags else ''}{'%dir ' if mode.startswith('d') else ''}{path}\n"


def _are_newer(lab: Lab, hosts: list[str]) -> None:
    """The packages, and the daemons, which start anew when they are idle."""
    for host in hosts:
        for package in _ours(host):
            version = lab.must(host, "rpm", "--query", "--queryformat", "%{VERSION}", package)
            check(version == NEWER, f"{package} on {host} is {version}")
    _run_what_is_installed(lab, hosts)


def _run_what_is_installed(lab: Lab, hosts: list[str]) -> None:
    for host in hosts:
        daemon = _ours(host)[-1]
        running = f"readlink /proc/$(systemctl show -P MainPID {daemon})/exe"
        lab.wait_until(f"{daemon} on {host} to run the new program",
                       lambda: lab.run(host, "sh", "-c", running).out.strip() == f"/usr/bin/{daemon}", 90)


def _reinstall(lab: Lab) -> None:
    """Installs the built packages, and waits for the restart of the daemons, which would disturb the next test."""
    lab.do("install")
    _run_what_is_installed(lab, [*lab.nodes, *lab.load_balancers, "ops-01"])
    lab.assert_whole()


def test_full_upgraded_during_a_drill(lab: Lab) -> None:
    hosts = [*lab.nodes, *lab.load_balancers, "ops-01"]
    with _newer_packages(lab):
        drill = lab.drill_in_background("--scenario", "evict", "--why", "lab test")
        lab.wait_for_step(drill, "LEAVE")
        for host in hosts:
            lab.must(host, "dnf", "--assumeyes", "upgrade")
        report = lab.wait_for_end(drill)
    check(report["state"] == "OPERATION_STATE_PASSED", str(report))
    check(int(report["traffic"].get("failures", 0)) == 0, f"failed requests: {report['traffic']}")
    _are_newer(lab, hosts)
    _reinstall(lab)


def test_full_a_patch_night(lab: Lab) -> None:
    with _newer_packages(lab):
        planned = lab.jettyfleet("rollout", "plan", "--task", "os-update")
        check(planned.code == 0 and planned.out.count("jettyfleet-agent") >= len(lab.nodes), str(planned))
        night = lab.jettyfleet("rollout", "start", "--task", "os-update", "--bake", "1s", "--why", "lab test",
                               timeout=900)
        check(night.code == 0, str(night))
        check(int(lab.json("rollout", "show")["traffic"].get("failures", 0)) == 0, str(night))
        _are_newer(lab, lab.nodes)
        again = lab.jettyfleet("rollout", "start", "--task", "os-update", "--why", "lab test", timeout=300)
        check(again.code == 0 and again.out.count("nothing to do") >= len(lab.nodes), str(again))
    _reinstall(lab)


def _is_refused(lab: Lab, node: str, words: str) -> None:
    removed = lab.run(node, "rpm", "--erase", "jettyfleet-agent")
    check(removed.code != 0 and words in removed.out + removed.err, f"{words!r} is not why it was refused: {removed}")
    lab.must(node, "rpm", "--query", "jettyfleet-agent")
    lab.must(node, "systemctl", "is-active", "jettyfleet-agent")


def test_full_removed_unless_something_is_in_force(lab: Lab) -> None:
    updated = lab.other_than_dc()
    go_together(lab, updated)
    lab.must(updated, "test", "-d", KEPT_RELEASES)
    drill = lab.drill_in_background("--scenario", "standby", "--node", lab.other_than_dc(), "--why", "lab test")
    lab.wait_for_step(drill, "LEAVE")
    _is_refused(lab, lab.dc(), f"jettyfleet abort {drill}")
    check(lab.wait_for_end(drill)["state"] == "OPERATION_STATE_PASSED", "the drill did not pass")
    jettys = {node: lab.must(node, "systemctl", "show", "-P", "InvocationID", "jetty") for node in lab.nodes}
    try:
        # The agent's package stays while the rollout's rule is there.
        lab.must(lab.nodes[0], "jettyfleet-agent", "leave", "--release-rules")
        for host in [*lab.load_balancers, *lab.nodes, "ops-01"]:
            kept = lab.run(host, "find", KEPT_RELEASES).out
            lab.must(host, "rpm", "--erase", *_ours(host))
            check(lab.run(host, "find", KEPT_RELEASES).out == kept, f"the removal changed the releases on {host}")
            left = lab.run(host, "sh", "-c", LEFT).out.splitlines()
            check(not left, f"left on {host}: {left}")
        check(not lab.leftovers(), str(lab.leftovers()))
        for node, invocation in jettys.items():
            now = lab.must(node, "systemctl", "show", "-P", "InvocationID", "jetty")
            check(now == invocation, f"Jetty on {node} was started again")
    finally:
        _reinstall(lab)
