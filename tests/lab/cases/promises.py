"""Tests those promises of the guides that need a real cluster and fit no other module, and runs the runbook."""
import contextlib
import hashlib
import io
import re
import signal
import textwrap
import zipfile

import configuration
from deploy import new_war
from drill_steps import Steps, clean_again
from follow import SERVER_STATES, Follower, States
from harness import BRIEF, REPOSITORY, STAYS, check
from killers import Killers
from labkit import wars
from maintenance import TASKS, installed
from rollouts import PASSED, digests
from suite import harm

NO_BAKE = ("--bake", "0s")
# It runs a command on a terminal until it reads "interrupt" or "close", does that, and prints the command's exit code.
ON_TERMINAL = r"""
import contextlib, os, pty, select, signal, sys
child, terminal = pty.fork()
if child == 0:
    signal.signal(signal.SIGHUP, signal.SIG_DFL)
    signal.signal(signal.SIGINT, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])
while sys.stdin not in select.select([terminal, sys.stdin], [], [])[0]:
    os.read(terminal, 65536)
if sys.stdin.readline().strip() == "close":
    os.close(terminal)
else:
    os.write(terminal, b"\x03")
    with contextlib.suppress(OSError):
        while os.read(terminal, 65536):
            pass
print(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]), flush=True)
"""
EXIT_CODE_AFTER = {"interrupt": 1, "close": -signal.SIGHUP}
# This task adds a line to a file in each run.
COUNTS_ITS_RUNS = '#!/bin/sh\n[ "$1" = plan ] || echo ran >>/root/noted\n'
HAS_NOTHING_TO_DO = "#!/bin/sh\nexit 101\n"


def _expect(done, code, outcome):
    check(done.code == code and done.out.rstrip().rpartition("\n")[2].startswith(f"{outcome}: "), str(done))


def _invocations(lab, nodes):
    """Returns an ID for each node that changes whenever its Jetty is started."""
    unit = lab.settings.places.jetty_unit
    return [lab.must(node, "systemctl", "show", "-P", "InvocationID", unit) for node in nodes]


def _passes_without_its_client(lab, how, *command):
    """Ends the client while the first node is out of service, and follows the operation again."""
    with Follower(lab, "ops-01", "python3", "-c", ON_TERMINAL, "jettyfleet", *command) as terminal:
        def running():
            terminal.check_alive()
            return lab.json("status")["clusters"][0].get("runningOperation")
        operation = lab.wait_until("the operation to begin", running, 60, pause=0.1)
        lab.wait_for_step(operation, "LEAVE")
        terminal.say(how)
        code = int(terminal.first_line())
    watched = lab.jettyfleet("watch", timeout=600)
    report = lab.wait_for_end(operation)
    check(code == EXIT_CODE_AFTER[how], f"the client has ended with {code}")
    check(watched.code == 0 and report["state"] == PASSED, f"{watched}\n{report}")


def _deploys_without_its_client(lab, how):
    version, file = new_war(lab)
    _passes_without_its_client(lab, how, "deploy", file, *NO_BAKE)
    check(lab.versions() == {version}, f"the nodes serve {lab.versions()}")


def test_ctrl_c_does_not_stop_a_deployment(lab):
    _deploys_without_its_client(lab, "interrupt")


def test_closing_the_terminal_does_not_stop_a_deployment(lab):
    _deploys_without_its_client(lab, "close")


def test_closing_the_terminal_does_not_stop_a_drill(lab):
    _passes_without_its_client(lab, "close", "drill", "start", "--scenario", "evict", "--node", lab.other_than_dc(),
                               *BRIEF)


def test_a_dry_run_of_a_deployment_changes_no_node(lab):
    def state():
        return (digests(lab), _invocations(lab, lab.nodes), lab.leftovers(),
                lab.must(lab.nodes[0], "cibadmin", "--query", "--scope", "configuration"))
    version, file = new_war(lab)
    before = state()
    planned = lab.jettyfleet("deploy", file, "--dry-run")
    check(planned.code == 0 and all(word in planned.out for word in (version, *lab.nodes)), str(planned))
    after = state()
    check(after == before, f"{before} has become {after}")
    war = wars.counter(version)
    for node in lab.nodes:
        found = lab.run(node, "sh", "-c", f"find /var/lib/jetty* -type f -size {len(war)}c -exec sha256sum {{}} +").out
        check(hashlib.sha256(war).hexdigest() not in found, f"the release was copied to {node}: {found}")


def test_a_failure_that_is_not_undone_ends_with_failed_and_the_next_command(lab):
    before = digests(lab)
    _, file = new_war(lab, lambda _: wars.does_not_deploy())
    failed = lab.jettyfleet("deploy", file, "--on-failure", "pause", "--step-deadline", "30s", timeout=400)
    left = digests(lab)
    rollback = lab.jettyfleet("rollback", timeout=400)
    _expect(failed, 1, "failed")
    check(re.search(r"(?m)^next: jettyfleet rollback\b", failed.out), str(failed))
    check(left != before, "the deployment was undone")
    _expect(rollback, 0, "rolled back")
    check(digests(lab) == before, "the command has not restored the earlier release")


def _breakable_counter(version):
    """Returns the counter, which fails from a request for `break.jsp` until Jetty is restarted."""
    guard = b'<% if (Boolean.getBoolean("broken")) { response.sendError(500); return; } %>'
    content = io.BytesIO()
    with zipfile.ZipFile(io.BytesIO(wars.counter(version))) as counter, zipfile.ZipFile(content, "w") as war:
        for name in counter.namelist():
            war.writestr(name, (guard if name in ("index.jsp", "health.jsp") else b"") + counter.read(name))
        war.writestr("break.jsp", '<% System.setProperty("broken", "true"); %>')
    return content.getvalue()


def test_a_restart_ends_an_outage_of_all_nodes(lab):
    _, file = new_war(lab, _breakable_counter)
    _expect(lab.jettyfleet("deploy", file, *NO_BAKE, timeout=400), 0, "deployed")
    lab.harms(harm.errors(60))
    for node in lab.nodes:
        lab.must(node, "curl", "-fsSkm20", f"{lab.url(node)}/counter/break.jsp")
    lab.wait_until("HAProxy to find every node down",
                   lambda: sum(line.endswith(" is DOWN") for line in lab.leftovers()) == len(lab.nodes), 30)
    _expect(lab.jettyfleet("restart", *NO_BAKE, timeout=400), 0, "restarted")
    check(lab.serving() == lab.nodes, f"only {lab.serving()} serve")


def _task_runs(lab):
    return {node: lab.run(node, "cat", "/root/noted").out.count("ran") for node in lab.nodes}


def test_a_patch_night_that_another_node_has_paused_is_continued(lab):
    first, second, other = lab.nodes

    def set_other_server(state):
        socket = lab.settings.places.haproxy_socket
        lab.must("lb-01", "sh", "-c", f"echo 'set server jetty/{other} state {state}' | socat - {socket}")
    with installed(lab, "count", COUNTS_ITS_RUNS):
        # The pause after the canary lets the trouble begin exactly between two nodes.
        _expect(lab.jettyfleet("patch", "--task", "count", "--node", first, "--node", second, "--canary", first,
                               "--pause-after-canaries", "--gate-deadline", "20s", *NO_BAKE), 0, "paused")
        set_other_server("drain")
        try:
            lab.wait_until("the drain to be noticed", lambda: lab.jettyfleet("route", "show").code == 1, 30)
            stopped = lab.jettyfleet("patch", "--continue")
        finally:
            set_other_server("ready")
        runs = _task_runs(lab)
        lab.wait_until("the drain's end to be noticed", lambda: lab.jettyfleet("route", "show").code == 0, 30)
        # A restart is a usual repair, and must not hide the paused night.
        _expect(lab.jettyfleet("restart", "--node", other, *NO_BAKE, timeout=400), 0, "restarted")
        continued = lab.jettyfleet("patch", "--continue")
        _expect(stopped, 1, "failed")
        check("patch --continue" in stopped.out and runs == {first: 1, second: 0, other: 0}, f"{runs}: {stopped}")
        _expect(continued, 0, "patched")
        check(_task_runs(lab) == {first: 1, second: 1, other: 0}, f"the task's runs are {_task_runs(lab)}")


def test_a_node_with_nothing_to_patch_stays_in_service(lab):
    outdated = lab.other_than_dc()
    current = [node for node in lab.nodes if node != outdated]
    before = _invocations(lab, current)
    with installed(lab, "count", COUNTS_ITS_RUNS), States(lab, "lb-01", SERVER_STATES, current[0]) as server:
        for node in current:
            lab.write(node, f"{TASKS}/count", HAS_NOTHING_TO_DO)
        _expect(lab.jettyfleet("patch", "--task", "count", *NO_BAKE), 0, "patched")
        check(_task_runs(lab)[outdated] == 1, f"the task's runs are {_task_runs(lab)}")
        server.check_alive()
        check(all(state.startswith("ready") for _, state in server.timeline()), str(server.timeline()))
    check(_invocations(lab, current) == before, "a node with nothing to do was restarted")


def test_agents_listen_on_no_port(lab):
    for host in (*lab.nodes, *lab.load_balancers):
        connected = lab.must(host, "ss", "-Hntp")
        check('"jettyfleet' in connected, f"ss does not name the agent on {host}: {connected}")
        listening = lab.must(host, "ss", "-Hlntup")
        check('"jettyfleet' not in listening, f"on {host}: {listening}")


def test_a_tree_is_unpacked_as_nobody(lab):
    """The stager changes the owners afterwards, so this runs only its unpacking process, which it starts as root."""
    node, folder = lab.nodes[0], "/var/tmp/unpacked"
    try:
        owners = lab.must(node, "sh", "-ec", f"""mkdir -p {folder}/app/lib {folder}/out; cd {folder}
            echo code >app/lib/app.jar; tar -czf app.tgz app
            jettyfleet-stager unpack {folder}/app.tgz {folder}/out >/dev/null
            find out -type f -printf '%f %u\\n'""")
    finally:
        lab.must(node, "rm", "-rf", folder)
    check(owners == "app.jar nobody\n", f"the files and their owners are: {owners}")


def test_the_coordinator_has_no_capabilities(lab):
    process = lab.must("ops-01", "systemctl", "show", "-P", "MainPID", "jettyfleet-coordinator").strip()
    user = lab.must("ops-01", "ps", "-p", process, "-o", "user:32=").strip()
    status = lab.must("ops-01", "cat", f"/proc/{process}/status")
    sets = re.findall(r"(?m)^Cap(?:Prm|Eff|Bnd|Amb):\s+(\w+)$", status)
    check(user == "jettyfleet" and [int(bits, 16) for bits in sets] == [0] * 4, f"it runs as {user} with {sets}")


def _block(section, words):
    """Returns the first code block with these words in a numbered section of the runbook."""
    page = (REPOSITORY / "docs/runbook.md").read_text(encoding="utf-8")
    text = page.partition(f"\n## {section}. ")[2].partition("\n## ")[0]
    blocks = [textwrap.dedent(block) for block in re.findall(r"(?m)(?:^    .*\n)+", text) if words in block]
    check(blocks, f"section {section} of the runbook has no command with {words}")
    return blocks[0]


def _line(section, words):
    return next(line for line in _block(section, words).splitlines() if words in line)


def _type(lab, host, commands):
    return lab.must(host, "bash", "-ec", commands)


@contextlib.contextmanager
def _abandoned_drill(lab, scenario):
    """Yields the node that a drill holds out of service. jettyfleet stays dead until the caller has undone that."""
    node = lab.other_than_dc()
    lab.harms(harm.OF_SCENARIO[scenario])
    with Killers(lab) as killers, Steps(lab, ["LEAVE"]) as steps:
        drill = lab.drill_in_background("--scenario", scenario, "--node", node)
        steps.wait_for("LEAVE")
        killers.fire()
    try:
        lab.wait_until(f"{node} to stop serving", lambda: node not in lab.serving(), 30)
        yield node
        lab.wait_until("nothing of the drill to be left", lambda: not lab.leftovers(), 30)
        check(lab.serving() == lab.nodes, f"only {lab.serving()} serve")
    finally:
        clean_again(lab, drill, 120)


def _clean_the_cib(lab, removals):
    """Follows section 1. `removals` has words from the command for each kind of element besides the lock."""
    host = lab.dc()
    removals = {**removals, "cluster_property_set": "//crm_config/"}

    def entries():
        listed = lab.run(host, "bash", "-c", _line(1, "--node-path"))
        check(listed.code in (0, 105), str(listed))
        found = re.findall(r"(?m)/(rsc_location|instance_attributes|cluster_property_set)\[@id='([^']+)'\]$",
                           listed.out)
        return [(kind, name) for kind, name in found if not name.startswith(STAYS)]
    quorum = _type(lab, host, _block(1, "corosync-quorumtool"))
    check(quorum.startswith("quorate\n") and quorum.rstrip().endswith("partition with quorum"), quorum)
    left = entries()
    check({kind for kind, _ in left} == set(removals), f"the query lists {left}")
    for kind, name in left:
        _type(lab, host, _line(1, removals[kind]).replace("ID", name))
    check(not entries(), f"the query still lists {entries()}")
    for node in lab.nodes:
        _type(lab, node, _block(1, "rm -f"))


def _undo_a_planned_drill(lab, scenario, removals):
    """Follows sections 1 and 2."""
    with _abandoned_drill(lab, scenario) as node:
        def server_state():
            return int(re.search(rf"(?m)^jetty {node} (\d+)$", _type(lab, "lb-01", _block(2, "show servers state")))[1])
        _clean_the_cib(lab, removals)
        lab.wait_until(f"{node} to serve", lambda: node in lab.serving(), 60)
        targets = re.findall(r'"target": "(.*)"', _type(lab, "lb-01", _block(2, "grep -H")))
        check(targets == [f"jetty/{node}"] and server_state() % 2 == 1, f"{targets} has the state {server_state()}")
        printed = _type(lab, "lb-01", _block(2, "state ready").replace("BACKEND/SERVER", targets[0]))
        check(not printed.strip() and server_state() in (0, 4), f"the state is {server_state()}: {printed}")
        units = _type(lab, "lb-01", _block(2, "systemctl list-units"))
        check("jettyfleet-undo-" in units, f"no timer is listed: {units}")


def test_the_runbook_undoes_an_eviction(lab):
    _undo_a_planned_drill(lab, "evict", {"rsc_location": "pcs constraint delete"})


def test_the_runbook_undoes_an_eviction_without_pcs(lab):
    _undo_a_planned_drill(lab, "evict", {"rsc_location": "//constraints/"})


def test_the_runbook_undoes_a_standby(lab):
    _undo_a_planned_drill(lab, "standby", {"instance_attributes": "//nodes/"})


@contextlib.contextmanager
def _abandoned_fault(lab, scenario):
    """Yields the node and what section 3 lists of its fault. Afterwards it removes the timer, record and lock."""
    with _abandoned_drill(lab, scenario) as node:
        record = _type(lab, node, _block(3, "grep -H"))
        check(f'"kind": "{scenario}"' in record, record)
        yield node, record
        lab.wait_until(f"{node} to serve", lambda: node in lab.serving(), 30)
        _type(lab, node, _block(3, "systemctl stop 'jettyfleet-undo-"))
        _clean_the_cib(lab, {})


def test_the_runbook_ends_a_freeze(lab):
    with _abandoned_fault(lab, "unit-freeze") as (node, record):
        group = re.search(r'"controlGroup": "(.*)"', record)[1]
        commands = re.sub(r"(?m)^G=.*", f"G={group}", _block(3, "cgroup.freeze"))
        if '"stoppedBySignal": true' in record:
            commands += _block(3, "kill -CONT")
        # The loops end with 1 if the host lacks their last hierarchy.
        thawed = lab.run(node, "bash", "-c", commands)
        check(not thawed.err, str(thawed))


def test_the_runbook_ends_the_dropping_of_packets(lab):
    with _abandoned_fault(lab, "port-blackhole") as (node, record):
        lease = re.search(r"/leases/(.*?)\.json:", record)[1]
        tables = _type(lab, node, _block(3, "nft delete").replace("LEASE", lease))
        check(lease in tables, f"the table is not listed: {tables}")


def test_full_the_runbook_returns_a_node_that_is_out(lab):
    node = lab.other_than_dc()
    out = lab.jettyfleet("node", "out", node, "--for", "1h", "--why", "memory module")
    check(out.code == 0, str(out))
    _type(lab, node, _block(3, "pcs cluster start"))
    lab.wait_until(f"{node} to serve", lambda: node in lab.serving(), 120)
    lab.wait_until("status to be healthy", lambda: lab.jettyfleet("status", "--plugin").code == 0, 120)
    check("memory module" not in lab.jettyfleet("status").out, "status still shows the node as out")
    lab.wait_until("nothing of it to be left", lambda: not lab.leftovers(), 60)


def test_full_the_runbook_ends_an_interrupted_rollout(lab):
    """The record of the switch is damaged, so nothing can complete it."""
    node = lab.other_than_dc()
    archives = [configuration.pushed_with(lab, f"printf '<!-- {number} -->' >> jetty.xml") for number in (1, 2)]
    first = configuration.stands_on(lab, node, archives[0])
    first_files = lab.must(node, "sh", "-c", configuration.DIGEST)
    configuration.stands_on(lab, node, archives[1])
    lab.harms(harm.STOP)
    lab.must(node, "pcs", "cluster", "stop", timeout=180)
    lab.must(node, "systemctl", "stop", "jettyfleet-agent")
    try:
        _type(lab, node, f"""
            jettyfleet-stager switch --target={configuration.BASE} --sha256={first} --unit=jetty9 \\
                --place-unit=jetty9 --place-node={node} --before-us={1 << 60} >/dev/null &
            until [ -e /etc/systemd/system/jetty9.service.d/jettyfleet-settle.conf ]; do kill -0 $!; done
            kill -KILL $!
            truncate -s 10 {configuration.AGENT_STATE}/switch/jetty9.json
            systemctl daemon-reload""")
        blocked = lab.run(node, "systemctl", "start", "jetty9")
        check(blocked.code != 0 and "dependency" in blocked.err, str(blocked))
        _type(lab, node, _block(3, "jettyfleet-settle.conf").replace("UNIT", "jetty9"))
    finally:
        lab.must(node, "systemctl", "start", "jettyfleet-agent")
        lab.must(node, "pcs", "cluster", "start", timeout=180)
    lab.assert_whole(120)
    configuration.stands_on(lab, node, archives[0])
    check(lab.must(node, "sh", "-c", configuration.DIGEST) == first_files, "the next rollout left other files")
