"""The load balancers, by hand: a node out and back on a lease, what others did to a server, HAProxy reloaded and
restarted, or checking seldom, traffic shifted onto a node that comes back. With one load balancer and with more: all are
kept the same."""
import contextlib
import time

from half_made import YAML
from harness import BRIEF, check
from killers import check_all_dead, kill_everything_of_ours, start_everything_of_ours
from suite import harm

NODE = "node-02"
SAFE = "/root/parallel-safe.yaml"
CONFIGURATION = "/etc/haproxy/haproxy.cfg"
USUAL = "check inter 500 fall 2 rise 2"
# So that nothing that HAProxy shows by itself tells a check of before from one made since.
SELDOM = "check inter 15s fall 1 rise 1"


def _ask_haproxy(lab, balancer, command):
    return lab.must(balancer, "sh", "-c", f"echo '{command}' | socat - /run/haproxy/admin.sock")


def _status(lab, balancer, node=NODE):
    for line in _ask_haproxy(lab, balancer, "show stat").splitlines():
        cells = line.split(",")
        if cells[0] == "jetty" and cells[1] == node:
            return cells[17]
    check(False, f"{balancer} knows no {node}")


def _statuses(lab):
    return [_status(lab, balancer) for balancer in lab.load_balancers]


def _everywhere(lab, status):
    return [status] * len(lab.load_balancers)


def _answered_by(lab, balancer, requests=20):
    """The nodes that answer clients without a cookie."""
    bodies = lab.must("ops-01", "sh", "-c", f"for i in $(seq {requests}); do curl -sf -m 5 http://{balancer}/counter/; done")
    return {node for node in lab.nodes if f"node={node}" in bodies}


@contextlib.contextmanager
def _drained(lab, *options):
    out = lab.jettyfleet("route", "drain", NODE, "--why", "lab test", "--deadline", "1s", *options)
    check(out.code == 0, str(out))
    try:
        yield out
    finally:
        lab.jettyfleet("route", "restore", NODE, "--why", "lab test")


def test_a_drained_node_gets_no_traffic_and_comes_back(lab):
    with _drained(lab):
        check(_statuses(lab) == _everywhere(lab, "MAINT"), f"not out everywhere: {_statuses(lab)}")
        for balancer in lab.load_balancers:
            others = set(lab.nodes) - {NODE}
            check(_answered_by(lab, balancer) == others, f"{balancer}: answered by {_answered_by(lab, balancer)}")
        show = lab.jettyfleet("route", "show")
        check("maint" in show.out and "state until" in show.out, f"route show names no lease: {show}")
        # The description does not say that a new node may serve beside the old ones.
        shift = lab.jettyfleet("route", "shift", NODE, "--why", "lab test")
        check(shift.code == 4 and "parallel_safe" in shift.err, str(shift))
        back = lab.jettyfleet("route", "restore", NODE, "--why", "lab test")
        check(back.code == 0, str(back))
    check(_statuses(lab) == _everywhere(lab, "UP"), f"not back everywhere: {_statuses(lab)}")
    for balancer in lab.load_balancers:
        check(_answered_by(lab, balancer) == set(lab.nodes), f"{balancer}: answered by {_answered_by(lab, balancer)}")


def test_what_somebody_did_to_one_load_balancer_is_shown_and_mended(lab):
    odd = lab.load_balancers[-1]
    _ask_haproxy(lab, odd, f"set server jetty/{NODE} state drain")
    try:
        lab.wait_until("route show to disagree", lambda: lab.jettyfleet("route", "show").code == 1, 30)
        show = lab.jettyfleet("route", "show")
        check("set outside jettyfleet" in show.out, str(show))
        if len(lab.load_balancers) > 1:
            check("differs between load balancers" in show.out, str(show))
        mended = lab.jettyfleet("route", "apply", "--why", "lab test", "--take-over")
        check(mended.code == 0 and _status(lab, odd) == "UP", f"{_status(lab, odd)}: {mended}")
    finally:
        _ask_haproxy(lab, odd, f"set server jetty/{NODE} state ready")


def test_a_drained_server_stays_out_over_a_reload_and_a_restart_of_haproxy(lab):
    with _drained(lab, "--lease", "5m"):
        lab.harms(harm.errors(1))  # HAProxy's restart
        for act in ("reload", "restart"):
            for balancer in lab.load_balancers:
                lab.must(balancer, "systemctl", act, "haproxy")
            lab.wait_until("HAProxy to answer", lambda: all(
                lab.run(balancer, "curl", "-s", "-o", "/dev/null", "-m", "2", "http://127.0.0.1/counter/").code == 0
                for balancer in lab.load_balancers), 30)
            check(_statuses(lab) == _everywhere(lab, "MAINT"), f"after the {act}: {_statuses(lab)}")
    check(_statuses(lab) == _everywhere(lab, "UP"), f"not back everywhere: {_statuses(lab)}")


def test_a_drain_waits_for_clients_that_a_reload_has_left_to_the_process_before(lab):
    balancer = lab.load_balancers[0]
    report = lab.start("ops-01", "curl", "-s", "-m", "60", "-b", f"JFSRV={NODE}",
                       f"http://{balancer}/counter/report.jsp?s=15")
    time.sleep(1)
    lab.must(balancer, "systemctl", "reload", "haproxy")
    drill = lab.jettyfleet("drill", "start", "--scenario", "evict", "--node", NODE, "--why", "lab test", *BRIEF)
    out, _ = report.communicate(timeout=60)
    check(drill.code == 0, str(drill))
    check(out.rstrip().endswith("end of report"), f"the client's report ends with {out[-40:]!r}")


def test_no_node_is_stopped_where_a_server_leads_elsewhere(lab):
    """As DNS may have it: two servers have changed places."""
    balancer, other = lab.load_balancers[0], next(node for node in lab.nodes if node != NODE)
    rows = [line.split() for line in _ask_haproxy(lab, balancer, "show servers state").splitlines()]
    address = {row[3]: row[4] for row in rows if len(row) > 4 and row[1] == "jetty"}

    def lead(node, to):
        _ask_haproxy(lab, balancer, f"set server jetty/{node} addr {address[to]} port 8080")
    try:
        lead(NODE, other)
        lead(other, NODE)
        drill = lab.jettyfleet("drill", "start", "--scenario", "evict", "--node", NODE, "--why", "lab test", *BRIEF)
        check(drill.code == 4 and f"is {other}'s address" in drill.out + drill.err, str(drill))
        check("leads to" in lab.jettyfleet("route", "show").out, "route show says something else than the gate")
    finally:
        lead(NODE, NODE)
        lead(other, other)


def test_a_lease_ends_over_a_restart_of_haproxy_with_all_of_ours_dead(lab):
    with _drained(lab, "--lease", "40s"):
        drained = time.time()
        kill_everything_of_ours(lab)
        try:
            check_all_dead(lab)
            lab.harms(harm.errors(1))  # HAProxy's restart
            for balancer in lab.load_balancers:
                lab.must(balancer, "systemctl", "restart", "haproxy")
            lab.wait_until("every server to be up again", lambda: _statuses(lab) == _everywhere(lab, "UP"), 90)
            check(time.time() - drained > 20, "it was up before its lease ended")
            check_all_dead(lab)
        finally:
            start_everything_of_ours(lab)


@contextlib.contextmanager
def _parallel_safe(lab):
    text = lab.must("ops-01", "cat", YAML)
    lab.write("ops-01", SAFE, text.replace(
        "    min_serving:", "    parallel_safe: {by: lab test, date: 2026-11-01, evidence: its counter counts}\n    min_serving:"))
    try:
        check(lab.jettyfleet("apply", "-f", SAFE, "--why", "lab test").code == 0, "the description was not taken")
        yield
    finally:
        check(lab.jettyfleet("apply", "-f", YAML, "--why", "lab test").code == 0, "the description was not taken back")


def test_traffic_is_shifted_onto_a_node_that_comes_back(lab):
    with _parallel_safe(lab), _drained(lab):
        shift = lab.jettyfleet("route", "shift", NODE, "--why", "lab test", "--steps", "25,100", "--hold", "6s")
        check(shift.code == 0, str(shift))
        check(_statuses(lab) == _everywhere(lab, "UP"), f"not in everywhere: {_statuses(lab)}")


@contextlib.contextmanager
def _others_down(lab):
    """For HAProxy, which cannot reach them."""
    others = [node for node in lab.nodes if node != NODE]

    def check_port(port, status):
        for balancer in lab.load_balancers:
            for node in others:
                _ask_haproxy(lab, balancer, f"set server jetty/{node} check-port {port}")
        lab.wait_until(f"the others to be {status}", lambda: all(
            _status(lab, balancer, node).startswith(status) for balancer in lab.load_balancers for node in others), 20)
    try:
        check_port(9, "DOWN")
        yield
    finally:
        check_port(8080, "UP")


def _serves_alone(lab):
    for balancer in lab.load_balancers:
        check(_status(lab, balancer) == "UP", f"{NODE} is {_status(lab, balancer)} on {balancer}")
        check(_answered_by(lab, balancer) == {NODE}, f"{balancer}: answered by {_answered_by(lab, balancer)}")


def test_a_drain_under_way_gives_back_the_last_server(lab):
    drain = lab.start("ops-01", "jettyfleet", "route", "drain", NODE, "--why", "lab test", "--lease", "5m", "--min",
                      "60s")
    lab.wait_until("the node to be drained", lambda: _statuses(lab) == _everywhere(lab, "DRAIN"), 20)
    lab.harms(harm.errors(2))  # no server is left until the drained one is given back
    with _others_down(lab):
        out, err = drain.communicate(timeout=30)
        check(drain.returncode == 4 and f"{NODE} stays in service" in err, f"exit {drain.returncode}: {out}{err}")
        _serves_alone(lab)


def test_a_shift_that_fails_leaves_the_last_server_in(lab):
    """Clients lose their sessions on the others, which is more than a shift allows."""
    with _parallel_safe(lab), _drained(lab):
        shift = lab.start("ops-01", "jettyfleet", "route", "shift", NODE, "--why", "lab test", "--steps", "50,100",
                          "--hold", "60s")
        lab.wait_until("the node to be back", lambda: _statuses(lab) == _everywhere(lab, "UP"), 40)
        with _others_down(lab):
            out, err = shift.communicate(timeout=90)
            check(shift.returncode == 1, f"exit {shift.returncode}: {out}{err}")
            check(f"{NODE} stays in service" in err, err)
            _serves_alone(lab)


def _checks_have_passed(lab):
    stats = [_ask_haproxy(lab, balancer, "show stat").splitlines() for balancer in lab.load_balancers]
    servers = [line.split(",") for lines in stats for line in lines if line.startswith("jetty,node-")]
    return len(servers) == len(lab.load_balancers) * len(lab.nodes) and all("L7OK" in cells for cells in servers)


def _configure(lab, before, after):
    for balancer in lab.load_balancers:
        check(before in lab.must(balancer, "cat", CONFIGURATION), f"{balancer} does not {before}")
        lab.must(balancer, "sed", "-i", f"s/{before}/{after}/", CONFIGURATION)
        lab.must(balancer, "systemctl", "reload", "haproxy")
    lab.wait_until("HAProxy to have checked every server", lambda: _checks_have_passed(lab), 40)


@contextlib.contextmanager
def _checked_seldom(lab):
    _configure(lab, USUAL, SELDOM)
    try:
        yield
    finally:
        _configure(lab, SELDOM, USUAL)


def _check_port(lab, port):
    """Where HAProxy asks whether the node serves. The node itself is not touched."""
    for balancer in lab.load_balancers:
        _ask_haproxy(lab, balancer, f"set server jetty/{NODE} check-port {port}")


def test_full_a_check_of_before_brings_no_node_back(lab):
    with _checked_seldom(lab), _drained(lab):
        _check_port(lab, 9)
        try:
            restore = lab.start("ops-01", "jettyfleet", "route", "restore", NODE, "--why", "lab test")
            lab.wait_until("the node to be made ready", lambda: "MAINT" not in _statuses(lab), 20)
            while restore.poll() is None:
                for balancer in lab.load_balancers:
                    check(NODE not in _answered_by(lab, balancer), f"{balancer} sends clients there without a check")
                time.sleep(1)
            out, err = restore.communicate()
            check(restore.returncode != 0 and "has not passed the load balancer's health check since" in err,
                  f"exit {restore.returncode}: {out}{err}")
        finally:
            _check_port(lab, 8080)
        lab.wait_until("the next check", lambda: _statuses(lab) == _everywhere(lab, "UP"), 40)


def test_a_drill_waits_for_haproxys_next_check(lab):
    with _checked_seldom(lab):
        drill = lab.jettyfleet("drill", "start", "--scenario", "evict", "--node", NODE, "--baseline", "1s")
        check(drill.code == 0, str(drill))
        check(_statuses(lab) == _everywhere(lab, "UP"), f"not back everywhere: {_statuses(lab)}")
