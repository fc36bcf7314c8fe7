"""Tests `patch`, `restart`, `watch` and the closing lines, as a person at a terminal meets them."""
import re
import shlex
import time

from follow import Visitors
from harness import check
from labkit import wars
from maintenance import installed

CHANGED = "/root/changed.yaml"
# It runs a command on a terminal of 100 columns, and prints what the terminal is sent.
ON_TERMINAL = """
import fcntl, os, pty, struct, sys, termios
child, terminal = pty.fork()
if child == 0:
    fcntl.ioctl(1, termios.TIOCSWINSZ, struct.pack("4H", 50, 100, 0, 0))
    os.execvpe(sys.argv[1], sys.argv[1:], {**os.environ, "TERM": "xterm"})
try:
    while data := os.read(terminal, 65536):
        sys.stdout.buffer.write(data)
except OSError:
    pass
sys.exit(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
"""
# The exit codes say that there is something to do, and then that a reboot is needed.
NEEDS_A_REBOOT = '#!/bin/sh\necho one update\ntest "$1" = plan || touch /run/reboot-required\n'


def _screen(sent):
    """Returns the lines that remain on a terminal, which obeys the orders to move up and to erase."""
    lines = []
    for up, text in re.findall(r"(?:\x1b\[(\d+)A\s?\x1b\[J)?([^\n]*?\n)", re.sub(r"\x1b\[[?\d;]*[mlh]", "", sent)):
        lines = [*lines[:len(lines) - int(up or 0)], text.rstrip()]
    return lines


def _on_terminal(lab, command):
    done = lab.run("ops-01", "python3", "-c", ON_TERMINAL, "jettyfleet", *shlex.split(command), timeout=900)
    lines = _screen(done.out)
    print("\n".join(f"    | {line}" for line in lines), flush=True)
    check(done.code == 0, f"{command} exits with {done.code}")
    return lines


def test_full_a_patch_night_fits_into_fifteen_lines(lab):
    with installed(lab, "update", NEEDS_A_REBOOT), Visitors(lab) as visitors:
        lines = _on_terminal(lab, "patch --task update")
        visitors.check_that_nobody_felt_it()
    check(len(lines) <= 15 and re.fullmatch(r"patched: .*3 of 3 nodes serving", lines[-1]), str(lines))
    check(all(sum(line.startswith(f"  {node} ") and "rebooted" in line for line in lines) == 1 for node in lab.nodes),
          str(lines))


def test_full_a_restart_names_the_sessions_that_it_has_ended(lab):
    lines = _on_terminal(lab, "restart")
    check(len(lines) <= 15 and lines[-1].startswith("restarted: "), str(lines))
    check(any(re.search(r"lost \d+ sessions.*--drain-idle", line) for line in lines), str(lines))
    watched = lab.jettyfleet("watch")
    check(watched.code == 0 and watched.out.splitlines()[-1] == lines[-1], str(watched))


def test_full_the_health_page_moves_as_the_guide_says(lab):
    version = f"5.{time.time_ns() // 1_000_000}"
    lab.put("ops-01", f"/root/counter-{version}.war", wars.with_health_page(version, "alive.jsp"))
    description = lab.must("ops-01", "cat", "/root/cluster.yaml")
    configuration = lab.must("lb-01", "cat", "/etc/haproxy/haproxy.cfg")
    check("/counter/health.jsp" in configuration, "HAProxy does not check the page that is to move")

    def check_health_at(path):
        health = f"health: {{port: 8080, path: {path}}}"
        lab.write("ops-01", CHANGED, re.sub(r"health: .*", health, description))
        lab.must("ops-01", "jettyfleet", "apply", "-f", CHANGED)
        lab.write("lb-01", "/etc/haproxy/haproxy.cfg", configuration.replace("/counter/health.jsp", path))
        lab.must("lb-01", "systemctl", "reload", "haproxy")

    check_health_at("/counter/")
    try:
        with Visitors(lab) as visitors:
            lab.must("ops-01", "jettyfleet", "deploy", f"/root/counter-{version}.war", timeout=600)
            visitors.check_that_nobody_felt_it()
        check_health_at("/counter/alive.jsp")
        lab.assert_whole()
        check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")
        check_health_at("/counter/")
        lab.must("ops-01", "jettyfleet", "rollback", timeout=600)
    finally:
        check_health_at("/counter/health.jsp")
        lab.must("ops-01", "jettyfleet", "apply", "-f", "/root/cluster.yaml")
