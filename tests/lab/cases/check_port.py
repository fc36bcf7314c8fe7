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
from rollouts import PASSED, TARGET, push
from smoke_tests import PROGRAM
from suite import harm

PORT = 8079
SOCKET = f"jettyfleet-check@{PORT}.socket"
UNRELATED_UNIT = "jetty-exporter.service"
# The response-time check can fail a good release on a busy machine.
QUICK = ("--bake", "1s")
CURL_CANNOT_CONNECT = 7
NOBODY_CHECKS = "no load balancer has checked it"
UNOBSERVED = "cannot observe"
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


def _description(lab, notices_within, url):
    text = lab.must("ops-01", "cat", "/root/cluster.yaml")
    text = re.sub(r"^load_balancers:\n(?:[ -].*\n)+", "load_balancers:\n"
                  f"  - {{resource: jetty, check_port: {PORT}, notices_within: {notices_within}}}\n", text, flags=re.M)
    if url:
        text = re.sub(r"^  url: .*", f"  url: {url}", text, flags=re.M)
    nodes = f"\nnodes: [{', '.join(lab.nodes)}]\nresources:"
    return text if "\nnodes:" in text else text.replace("\nresources:", nodes)


def _apply(lab, file):
    return lab.jettyfleet("apply", "-f", file, "--why", "lab test")


def _ask(lab, node, path="/"):
    return lab.run("lb-01", "curl", "-fs", "-m", "5", f"http://{node}:{PORT}{path}")


def _dry_run(lab):
    return lab.jettyfleet("drill", "start", "--dry-run", "--scenario", "evict")


@contextlib.contextmanager
def described_ports(lab, notices_within="3s", url=None):
    """The ports are open, and the description names no other balancer. Nobody checks them yet."""
    for node in lab.nodes:
        lab.must(node, "systemctl", "enable", "--now", "-q", SOCKET)
    lab.write("ops-01", "/root/check-port.yaml", _description(lab, notices_within, url))
    try:
        applied = _apply(lab, "/root/check-port.yaml")
        check(applied.code == 0, str(applied))
        lab.must("lb-01", "systemctl", "stop", "jettyfleet-agent")
        yield
    finally:
        lab.must("lb-01", "systemctl", "start", "jettyfleet-agent")
        # Refused until that agent is connected.
        lab.wait_until("the lab's own description to be back", lambda: _apply(lab, "/root/cluster.yaml").code == 0, 60)
        for node in lab.nodes:
            lab.must(node, "systemctl", "disable", "--now", "-q", SOCKET)
            lab.must(node, "rm", "-f", f"/var/lib/jettyfleet-check/port-{PORT}")


@contextlib.contextmanager
def unsteered_haproxy(lab):
    with edited(lab, "/stats socket/d", "/server-state/d", f"s/ check inter 500/ check port {PORT} inter 1s/"):
        lab.wait_until("the gate to open", lambda: _dry_run(lab).code == 0, 60, pause=2)
        yield


@contextlib.contextmanager
def _others(lab):
    """Both balancers on lb-01, and a description that knows of their checks alone."""
    lab.write("lb-01", "/etc/caddy/Caddyfile", CADDY.format(" ".join(f"{node}:8080" for node in lab.nodes)))
    with described_ports(lab), unsteered_haproxy(lab):
        lab.must("lb-01", "systemctl", "start", "caddy")
        try:
            yield
        finally:
            lab.must("lb-01", "systemctl", "stop", "caddy")


@contextlib.contextmanager
def daemons_killed(lab):
    """The coordinator and the nodes' agents are killed, and stay down."""
    daemons = [("ops-01", "jettyfleet-coordinator"), *((node, "jettyfleet-agent") for node in lab.nodes)]
    try:
        for host, unit in daemons:
            lab.must(host, "sh", "-c", f"systemctl kill -s KILL {unit}; systemctl stop {unit}")
        yield
    finally:
        for host, unit in reversed(daemons):
            lab.must(host, "systemctl", "start", unit)


def test_no_request_fails_in_a_restart_behind_check_ports(lab):
    with _others(lab), Visitors(lab, port=81) as of_caddy:
        restart = lab.jettyfleet("rollout", "start", "--restart", *QUICK, "--why", "lab test")
        check(restart.code == 0 and UNOBSERVED in restart.out, str(restart))
        of_caddy.check_that_nobody_felt_it()


def test_no_request_fails_in_a_drill_behind_check_ports(lab):
    with _others(lab), Visitors(lab, port=81) as of_caddy:
        drill = lab.jettyfleet("drill", "start", "--scenario", "evict", "--node", lab.other_than_dc(),
                               "--why", "lab test")
        check(drill.code == 0 and UNOBSERVED in drill.out, str(drill))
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
                said = lab.jettyfleet("rollout", *what, *QUICK, "--why", "lab test", timeout=900)
                check(said.code == 0 and UNOBSERVED in said.out, str(said))
            check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")
            installed = [package_archive.version(lab, node, "zlib1g") for node in lab.nodes]
            check(all(version.endswith("+lab1") for version in installed), f"zlib1g is {installed}")
            print(f"    clients of Caddy: {of_caddy.felt()}", flush=True)
            of_caddy.check_that_nobody_felt_it()
    finally:
        package_archive.remove(lab)


def test_a_rebooted_node_keeps_its_port_closed_until_it_is_tested(lab):
    """The smoke test fails if it finds the port open after the reboot, which removes /run/reboot-required. The agent
    also reports a unit that starts at boot and has nothing to do with the port."""
    node, file = lab.other_than_dc(), "/root/check-port.yaml"
    lab.must(node, "mkdir", "-p", PROGRAM.rsplit("/", 1)[0])
    lab.write(node, PROGRAM, f"""#!/bin/sh
        [ ! -e /run/reboot-required ] || exit 0
        sleep 3
        if curl -fso /dev/null http://{node}:{PORT}/; then echo "the port is open"; exit 1; fi\n""")
    lab.must(node, "sh", "-c", f"chmod 755 {PROGRAM}; touch /run/reboot-required")
    lab.write(node, f"/etc/systemd/system/{UNRELATED_UNIT}",
              "[Service]\nExecStart=/bin/sleep infinity\n[Install]\nWantedBy=multi-user.target\n")
    lab.must(node, "systemctl", "enable", "--now", "-q", UNRELATED_UNIT)
    try:
        with described_ports(lab), unsteered_haproxy(lab):
            text = lab.must("ops-01", "cat", file)
            lab.write("ops-01", file, text.replace("    ports:", "    smoke_test: {program: checkout}\n    ports:", 1))
            applied = _apply(lab, file)
            check(applied.code == 0, str(applied))
            night = lab.jettyfleet("rollout", "start", "--task", "reboot", "--node", node, timeout=600)
            check(night.code == 0, str(night))
            check(lab.run(node, "test", "-e", "/run/reboot-required").code == 1, f"{node} was not rebooted")
            check(_ask(lab, node).code == 0, f"the port of {node} is still closed")
    finally:
        lab.must(node, "systemctl", "disable", "--now", "-q", UNRELATED_UNIT)
        lab.must(node, "rm", "-f", PROGRAM, "/run/reboot-required", f"/etc/systemd/system/{UNRELATED_UNIT}")


def test_full_a_fix_is_deployed_while_every_port_is_closed(lab):
    """Jetty listens and answers 500 on all nodes, and no balancer can be asked to confirm that they are down."""
    version = f"5.{time.time_ns() // 1_000_000}"
    archive = push(lab, wars.counter(version), version)
    with described_ports(lab), unsteered_haproxy(lab):
        lab.harms(harm.errors(90))
        for node in lab.nodes:
            lab.put(node, TARGET, wars.lacks_its_database())
            lab.must(node, "systemctl", "restart", "--no-block", "jetty9")

        def is_closed_for_errors(node):
            page = lab.run("lb-01", "curl", "-fsS", "-m", "5", f"http://{node}:8080/counter/health.jsp")
            return "error: 500" in page.err and _ask(lab, node).code == CURL_CANNOT_CONNECT
        lab.wait_until("every node to be broken", lambda: all(map(is_closed_for_errors, lab.nodes)), 90)
        deployed = lab.jettyfleet("deploy", archive, timeout=600)
        check(deployed.code == 0 and lab.versions() == {version}, str(deployed))


def test_full_a_bad_release_is_taken_back_behind_a_closed_port(lab):
    """It answers with another version than it was pushed as."""
    archive, before = push(lab, wars.counter("0.1")), lab.versions()
    with _others(lab), Visitors(lab, port=81) as of_caddy:
        said = lab.jettyfleet("rollout", "start", "--archive", archive, "--step-deadline", "20s", "--why", "lab test")
        check(said.code == 1, str(said))
        failed = lab.report(re.findall(r"(ro-\S+)-back", said.out)[0])
        check(failed.get("keptOut") == [failed["nodes"][0]["node"]], f"the changed node was not kept out: {failed}")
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
        with daemons_killed(lab):
            lab.wait_until(f"{node} to have clients again", lambda: _ask(lab, node, "/counter/").code == 0, 60)
        lab.wait_for_end(drill, 300)


def test_full_the_gate_is_shut_while_no_balancer_checks(lab):
    with described_ports(lab):
        lab.wait_until("the gate to be shut", lambda: _dry_run(lab).code != 0, 60, pause=2)
        refused = lab.jettyfleet("drill", "start", "--scenario", "evict", "--gate-deadline", "5s", "--why", "lab test")
        check(refused.code != 0 and NOBODY_CHECKS in " ".join((refused.out + refused.err).split()), str(refused))
        with unsteered_haproxy(lab):
            check(len(lab.serving()) == len(lab.nodes), "the refused drill has stopped a node")


def test_full_the_port_shows_only_the_health_page_and_closes_for_a_dead_jetty(lab):
    node = lab.other_than_dc()
    with described_ports(lab), unsteered_haproxy(lab), daemons_killed(lab):
        page, other = _ask(lab, node, "/counter/"), _ask(lab, node, "/counter/report.jsp?s=1")
        check(f"node={node}" in page.out and other.out == "OK\n", f"{page}\n{other}")
        lab.harms(harm.STOP)
        lab.must(node, "pcs", "node", "standby", node, "--wait=60")
        try:
            lab.wait_until("the port to refuse connections", lambda: _ask(lab, node).code == CURL_CANNOT_CONNECT, 2)
            # systemd now gets back a socket that does not listen, and has to recover from that.
            lab.must(node, "systemctl", "kill", "-s", "KILL", f"jettyfleet-check@{PORT}.service")
        finally:
            lab.must(node, "pcs", "node", "unstandby", node)
        lab.wait_until("the port to open", lambda: _ask(lab, node).code == 0, 90)
