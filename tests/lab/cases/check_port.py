"""Balancers that nobody steers ask a port of each node, which is closed from the drain on: an HAProxy without a socket
and an agent, and Caddy, which has checks of its own kind."""
import contextlib
import re
import time

import package_archive
from balancers import edited
from follow import Visitors
from harness import check
from labkit import wars
from rollouts import PASSED, push

PORT = 8079
SOCKET = f"jettyfleet-check@{PORT}.socket"
CADDY = """{{
    auto_https off
    admin off
}}
:81 {{
    reverse_proxy {} {{
        health_uri /counter/health.jsp
        health_port %d
        health_interval 1s
        lb_try_duration 5s
    }}
}}
""" % PORT


def _description(lab):
    text = lab.must("ops-01", "cat", "/root/cluster.yaml")
    text = re.sub(r"^load_balancers:\n(?:[ -].*\n)+", "load_balancers:\n"
                  f"  - {{resource: jetty, check_port: {PORT}, notices_within: 3s}}\n", text, flags=re.M)
    nodes = f"\nnodes: [{', '.join(lab.nodes)}]\nresources:"
    return text if "\nnodes:" in text else text.replace("\nresources:", nodes)


def _apply(lab, file):
    return lab.jettyfleet("apply", "-f", file, "--why", "lab test")


@contextlib.contextmanager
def _others(lab):
    """Both balancers on lb-01, and a description that knows of their checks alone."""
    for node in lab.nodes:
        lab.must(node, "systemctl", "enable", "--now", "-q", SOCKET)
    lab.write("ops-01", "/root/check-port.yaml", _description(lab))
    lab.write("lb-01", "/etc/caddy/Caddyfile", CADDY.format(" ".join(f"{node}:8080" for node in lab.nodes)))
    try:
        with edited(lab, "/stats socket/d", "/server-state/d", f"s/ check inter 500/ check port {PORT} inter 1s/"):
            lab.must("lb-01", "systemctl", "stop", "jettyfleet-agent")
            lab.must("lb-01", "systemctl", "start", "caddy")
            applied = _apply(lab, "/root/check-port.yaml")
            check(applied.code == 0, str(applied))
            yield
    finally:
        lab.must("lb-01", "systemctl", "start", "jettyfleet-agent")
        lab.must("lb-01", "systemctl", "stop", "caddy")
        # Refused until that agent is connected.
        lab.wait_until("the lab's own description to be back", lambda: _apply(lab, "/root/cluster.yaml").code == 0, 60)
        for node in lab.nodes:
            lab.must(node, "systemctl", "disable", "--now", "-q", SOCKET)


def test_clients_of_balancers_that_nobody_steers_feel_nothing(lab):
    with _others(lab), Visitors(lab, port=81) as of_caddy:
        for what in (["drill", "start", "--scenario", "evict", "--node", lab.other_than_dc()],
                     ["rollout", "start", "--restart", "--bake", "1s"]):
            said = lab.jettyfleet(*what, "--why", "lab test")
            check(said.code == 0 and "is not observed" in said.out, str(said))
        of_caddy.check_that_nobody_felt_it()
        for what, says in ((["status"], "check port open"), (["route", "show"], "not observed"),
                           (["check", "--only", "routing"], "passed")):
            said = lab.jettyfleet(*what)
            check(said.code == 0 and says in said.out and "LOAD BALANCER" not in said.out, str(said))


def test_full_they_feel_neither_a_release_nor_a_patch_night(lab):
    version = f"5.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    package_archive.make(lab, ["zlib1g"])
    try:
        with _others(lab), Visitors(lab, port=81) as of_caddy:
            lab.must(lab.nodes[0], "touch", "/run/reboot-required")
            for what in (["start", "--archive", archive], ["start", "--task", "os-update"]):
                said = lab.jettyfleet("rollout", *what, "--bake", "1s", "--why", "lab test", timeout=900)
                check(said.code == 0 and "is not observed" in said.out, str(said))
            check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")
            installed = [package_archive.version(lab, node, "zlib1g") for node in lab.nodes]
            check(all(version.endswith("+lab1") for version in installed), f"zlib1g is {installed}")
            print(f"    clients of Caddy: {of_caddy.felt()}", flush=True)
            of_caddy.check_that_nobody_felt_it()
    finally:
        package_archive.remove(lab)


def test_full_a_bad_release_is_taken_back_behind_a_closed_port(lab):
    """It answers with another version than it was pushed as."""
    archive, before = push(lab, wars.counter("0.1")), lab.versions()
    with _others(lab), Visitors(lab, port=81) as of_caddy:
        said = lab.jettyfleet("rollout", "start", "--archive", archive, "--step-deadline", "20s", "--why", "lab test")
        check(said.code == 1 and "for the rollback that follows" in said.out, str(said))
        check("systemctl stop" not in said.out, f"that timer is what opens the port again: {said}")
        back = lab.wait_for_end(re.findall(r"ro-\S+-back", said.out)[0])
        check(back["state"] == PASSED and lab.versions() == before, str(back))
        of_caddy.check_that_nobody_felt_it()


def test_full_a_closed_port_opens_when_everything_of_ours_is_dead(lab):
    with _others(lab):
        node = lab.other_than_dc()
        drill = lab.drill_in_background("--scenario", "evict", "--node", node, "--lease", "40s")
        lab.wait_until("the port to be closed", lambda: lab.run(node, "systemctl", "is-active", SOCKET).code != 0, 60,
                       pause=0.2)
        lab.must("ops-01", "systemctl", "stop", "jettyfleet-coordinator")
        for host in lab.nodes:
            lab.must(host, "systemctl", "kill", "-s", "KILL", "jettyfleet-agent")
            lab.must(host, "systemctl", "stop", "jettyfleet-agent")
        try:
            page = f"http://{node}:{PORT}/counter/"
            lab.wait_until(f"{node} to have clients again",
                           lambda: lab.run("lb-01", "curl", "-fs", "-m", "2", page).code == 0, 60)
        finally:
            for host in lab.nodes:
                lab.must(host, "systemctl", "start", "jettyfleet-agent")
            lab.must("ops-01", "systemctl", "start", "jettyfleet-coordinator")
        lab.wait_for_end(drill, 300)
