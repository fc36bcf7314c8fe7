"""Each upgrade of Debian's jetty9 gives all of /var/lib/jetty9 to Jetty's user. In the lab that directory is a file
system of its own, so the kept releases are in it."""
import time

from follow import Visitors
from harness import check
from labkit import wars
from rollouts import push

BASE = "/var/lib/jetty9"
LINKED = f"{BASE}/linked"


def _change_owner(lab, node):
    lab.must(node, "chown", "-Rh", "jetty:adm", BASE)


def _deploy(lab):
    version = f"1.{time.time_ns() // 1_000_000}"
    deployed = lab.jettyfleet("deploy", push(lab, wars.counter(version), version), timeout=600)
    check(deployed.code == 0 and lab.versions() == {version}, str(deployed))
    return version


def test_full_a_release_from_before_the_change_of_owner_is_restored(lab):
    with Visitors(lab) as visitors:
        first = _deploy(lab)
        for node in lab.nodes:
            _change_owner(lab, node)
        _deploy(lab)
        for node in lab.nodes:
            _change_owner(lab, node)
        back = lab.jettyfleet("rollback", timeout=600)
        check(back.code == 0 and lab.versions() == {first}, str(back))
        visitors.check_that_nobody_felt_it()


def test_a_link_into_the_kept_releases_outlasts_a_change_of_owner(lab):
    node, target = lab.other_than_dc(), f"{LINKED}/app.war"

    def digest():
        return lab.must(node, "sha256sum", target).split()[0]

    def stager(command, sha256, *options):
        done = lab.run(node, "jettyfleet-stager", command, f"--target={target}", f"--sha256={sha256}", *options)
        check(done.code == 0 and "OUTCOME_DONE" in done.out, str(done))

    def keep_deployed():
        stager("stage", digest(), "--size=0", "--keep=3", "--coordinator=unix:/nobody")
        return digest()

    def link_by_hand(version):
        lab.put(node, f"{LINKED}/app-{version}.war", wars.counter(version))
        lab.must(node, "ln", "-sfn", f"app-{version}.war", target)
        return keep_deployed()

    def switch(sha256):
        stager("switch", sha256, "--unit=emergency", f"--before-us={1 << 60}")
        check(digest() == sha256, f"{target} is not {sha256}")
        return lab.must(node, "readlink", "-f", target).strip()

    lab.must(node, "mkdir", LINKED)
    try:
        first = link_by_hand("1")
        link_by_hand("2")
        old_place = switch(first)
        check("/.jettyfleet/" in old_place, old_place)
        _change_owner(lab, node)
        check(keep_deployed() == first, "the link has lost its release")
        link_by_hand("3")
        new_place = switch(first)
        check(new_place != old_place, "a directory of Jetty's user was trusted")
        check(lab.run(node, "test", "-f", old_place).code == 0, f"{old_place} was removed")
    finally:
        lab.must(node, "rm", "-rf", LINKED)
