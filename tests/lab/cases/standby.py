"""The coordinator on two hosts, by the manual: the nodes of the second cluster stand for the page's hosts, and
operations go on in the first cluster."""
from __future__ import annotations

import contextlib
import json
import random
import re
import time
from typing import Any, Callable, Iterator, Optional

from follow import Follower, Visitors
from harness import REPOSITORY, Failure, Lab, check
from labkit import layout, standby, wars
from rollouts import PASSED, push
from two_clusters import whole

PAGE = REPOSITORY / "docs/reference/standby.md"
HERE = "/root/standby"
UNIT = "jettyfleet-coordinator"
SETTINGS = "/root/.config/jettyfleet/client.conf"
HAPROXY = "/etc/haproxy/haproxy.cfg"
ROUNDS = 20
SEED = 38
# A Jetty that starts while this machine boots another host takes longer than usual.
PATIENT = ("--step-deadline", "4m", "--lease", "5m")
# Longer than fencing, a boot and a start take together.
SPLIT_SECONDS = 45.0
# The power is cut within so many seconds after the operation's beginning.
LATEST_CUT = 25.0
# In a large journal.
EVENTS = 1_000_000


# ---- the page --------------------------------------------------------------------------------------------------------
def blocks(heading: str) -> list[str]:
    section = PAGE.read_text(encoding="utf-8").split(f"\n## {heading}\n")[1].split("\n## ")[0]
    return re.findall(r"```sh\n(.*?)```", section, re.S)


class Pair:
    """Both hosts, and the page's commands as they are typed on the first."""

    def __init__(self, lab: Lab) -> None:
        self.lab = lab
        self.disk = layout.Lab(lab.name)
        self.first, self.second = lab.clusters[1].nodes[:2]

    def type(self, block: str) -> None:
        # The page's node-03 is not the lab's.
        block = block.replace("node-01 node-02 node-03 lb-01", "ALL").replace("ops-01", self.first)
        agents = " ".join([*self.lab.nodes, *self.lab.load_balancers])
        block = block.replace("ops-02", self.second).replace("ALL", agents)
        done = self.lab.run(self.first, "bash", "-e", "-c", f"cd {HERE}\n{block}", timeout=600)
        check(done.code == 0, f"{block}: {done}")

    def move_to_the_disk(self, state: str, group: str) -> None:
        """In place of the page's steps 4 and 5: containers may not mount anything."""
        standby.make(self.disk, [self.first, self.second])
        standby.fill(self.disk, self.first)
        self.type(re.sub(r"ocf:heartbeat:Filesystem .* --group", f"{standby.AGENT} --group", group))

    def move_from_the_disk(self, state: str) -> None:
        standby.empty(self.disk, self.first)

    def active(self) -> Optional[str]:
        """The host on which Pacemaker runs the coordinator."""
        for host in (self.first, self.second):
            if self.lab.run(host, "systemctl", "is-active", UNIT).out.strip() == "active":
                return host
        return None

    def other(self, host: str) -> str:
        return self.second if host == self.first else self.first

    def wait_until_both_are_there(self) -> None:
        def whole() -> bool:
            seen = self.lab.run(self.first, "crm_mon", "-1", "--output-as=xml").out
            return all(re.search(rf'<node name="{host}"[^>]* online="true"[^>]* pending="false"', seen)
                       for host in (self.first, self.second))
        self.lab.wait_until("both hosts to be in their cluster", whole, 120)


def _answers(lab: Lab) -> bool:
    return lab.jettyfleet("status", lab.clusters[0].name).code in (0, 1)


def _ssh(lab: Lab, verb: str) -> None:
    for host in [*lab.nodes, *lab.load_balancers]:
        lab.must(host, "systemctl", verb, "ssh")


def _agents(lab: Lab, coordinator: str) -> None:
    for host in [*lab.nodes, *lab.load_balancers]:
        lab.must(host, "sh", "-c", f"sed -i 's/^coordinator = .*/coordinator = \"{coordinator}:7411\"/' "
                                   "/etc/jettyfleet/agent.conf && systemctl restart jettyfleet-agent")


def _carry(pair: Pair, source: str, target: str, *folders: str) -> None:
    """Folders with all that is in them."""
    for folder in folders:
        packed = "/var/lib/jettyfleet-power/carried.tar"  # the one folder that all hosts see
        pair.lab.must(source, "tar", "-C", folder, "-cf", packed, ".")
        pair.lab.must(target, "sh", "-c", f"mkdir -p {folder} && tar -C {folder} -xf {packed} && rm {packed}")


def _move_to_the_first(pair: Pair) -> None:
    """As the page finds it: a coordinator on one host, which has the packages and the authority."""
    lab = pair.lab
    lab.must(pair.first, "sh", "-c", f"rm -rf {HERE}; mkdir {HERE}")
    for package in (REPOSITORY / "packages").glob("*.deb"):
        lab.put(pair.first, f"{HERE}/{package.name}", package.read_bytes())
    lab.must(pair.first, "sh", "-c", f"cd {HERE} && apt-get install -y ./jettyfleet_*.deb ./{UNIT}_*.deb")
    lab.must("ops-01", "systemctl", "disable", "--now", UNIT)
    _carry(pair, "ops-01", pair.first, "/etc/jettyfleet/authority", "/etc/jettyfleet/coordinator", standby.FOLDER,
           "/root/.ssh")
    lab.must(pair.first, "systemctl", "enable", "--now", UNIT)


def _move_back(pair: Pair) -> None:
    lab = pair.lab
    lab.must(pair.first, "systemctl", "disable", "--now", UNIT)
    lab.must("ops-01", "sh", "-c", f"rm -f {SETTINGS}; find {standby.FOLDER} -mindepth 1 -delete")
    _carry(pair, pair.first, "ops-01", standby.FOLDER)
    lab.must("ops-01", "systemctl", "enable", "--now", UNIT)
    for host in (pair.first, pair.second):
        lab.must(host, "sh", "-c", f"apt-get purge -y {UNIT} jettyfleet; rm -rf {HERE} /etc/jettyfleet/authority "
                                   "/root/.ssh/id_ed25519 /root/.ssh/config; userdel jettyfleet")
    _agents(lab, "ops-01")
    _ssh(lab, "stop")


def _to_two_hosts(pair: Pair) -> None:
    lab = pair.lab
    _move_to_the_first(pair)
    _ssh(lab, "start")
    second_host, agents, unit, state, group, reports, move = blocks("Set up")
    for block in (second_host, agents, unit):
        pair.type(block)
    pair.move_to_the_disk(state, group)
    lab.write("ops-01", SETTINGS, f'coordinator = "{pair.first}:7411, {pair.second}:7411"\n')
    lab.wait_until("the coordinator to be back", lambda: _answers(lab), 60)
    pair.type(reports)
    pair.type(move)
    lab.wait_until("the coordinator to have moved", lambda: _answers(lab), 60)


def _to_one_host(pair: Pair) -> None:
    pair.wait_until_both_are_there()
    pair.lab.wait_until("one of them to run the coordinator", pair.active, 120)
    # Pacemaker records a start some seconds after systemd has finished it, and until then pcs refuses a move.
    pair.type("crm_resource --wait --timeout=120s")
    if pair.active() != pair.first:
        pair.type("pcs resource move coordinator ops-01")
    stop, state, one_host = blocks("Back to one host")
    # Not on a host that has booted since.
    _ssh(pair.lab, "start")
    pair.type(stop)
    pair.move_from_the_disk(state)
    pair.type(one_host)
    _move_back(pair)


def _set_check_timeout(lab: Lab, time_limit: str) -> None:
    """Sets the time limit of HAProxy's health checks."""
    for host in lab.load_balancers:
        lab.must(host, "sh", "-c", f"sed -i 's/timeout check .*/timeout check {time_limit}/' {HAPROXY} && "
                                   "systemctl reload haproxy")


@contextlib.contextmanager
def on_two_hosts(lab: Lab, kind: type[Pair] = Pair) -> Iterator[Pair]:
    pair = kind(lab)
    # Hosts that boot take this machine's time from the others. The Jetty on them serves nobody meanwhile, and the rest
    # may take longer to answer than HAProxy gives them in a lab.
    lab.must(pair.first, "pcs", "resource", "disable", "jetty-clone")
    _set_check_timeout(lab, "3s")
    try:
        _to_two_hosts(pair)
        yield pair
    except Failure as failure:
        # The way back may fail for the same reason, and would be all that is seen.
        print(f"    {failure}", flush=True)
        raise
    finally:
        _to_one_host(pair)
        _set_check_timeout(lab, "2s")
        lab.must(pair.first, "pcs", "resource", "enable", "jetty-clone")


def test_full_it_starts_with_its_disk_alone_and_is_upgraded_by_a_move(lab: Lab) -> None:
    program = f"/usr/bin/{UNIT}"
    newer = f"newer version of {program} is installed"
    with on_two_hosts(lab) as pair:
        active = str(pair.active())
        idle = pair.other(active)
        check(lab.run(idle, "/usr/lib/ocf/resource.d/jettylab/disk", "start").code != 0, "both hosts have the disk")
        started = lab.run(idle, "systemctl", "start", UNIT)
        check(started.code != 0 and "Assertion failed" in started.err, f"it starts without its disk: {started}")

        def process() -> str:
            return lab.must(active, "systemctl", "show", "-P", "MainPID", UNIT)
        before = process()
        lab.must(active, "sh", "-c", f"cp -a {program} {program}.new && mv {program}.new {program}")
        lab.wait_until("status to name the newer version", lambda: newer in lab.jettyfleet("status").out, 40)
        # Without Pacemaker it would end at the next look.
        time.sleep(25)
        check(process() == before, "it has restarted by itself")
        pair.type("pcs resource move coordinator")
        lab.wait_until("the coordinator to have moved", lambda: _answers(lab), 60)
        check(newer not in lab.jettyfleet("status").out, "the newer version is still not used")


def test_full_a_drill_moves_it_to_a_host_that_can_take_over(lab: Lab) -> None:
    drill = ("drill", "start", "--scenario", "coordinator", "--why", "lab test")
    with on_two_hosts(lab) as pair:
        for _ in range(2):
            active = str(pair.active())
            other = pair.other(active)
            lab.wait_until("the other host to report", lambda: f"{other} can take over" in lab.jettyfleet("status").out,
                           60)
            moved = lab.jettyfleet(*drill, timeout=400)
            check(moved.code == 0 and f"{other} took over after" in moved.out, str(moved))
            check(pair.active() == other, f"it runs on {pair.active()}")
        status = lab.jettyfleet("status").out
        check("last drill" in status and f"{other} took over after" in status, status)
        lab.wait_until("nothing of it to be left in the CIB",
                       lambda: "jettyfleet-takeover" not in lab.must(pair.first, "cibadmin", "--query"), 60)
        lab.wait_until("its former host to report",
                       lambda: f"{active} can take over" in lab.jettyfleet("status").out, 90)
        hosts = lab.json("status")["coordinatorHosts"]["standbys"]
        check([host["report"]["host"] for host in hosts] == [active], f"the JSON of status: {hosts}")
        lab.must(active, "systemctl", "stop", "jettyfleet-standby")
        lab.wait_until("that to be noticed", lambda: "it no longer reports" in lab.jettyfleet("status").out, 120)
        refused = lab.jettyfleet(*drill)
        check(refused.code == 4 and "it no longer reports" in refused.err, str(refused))


def test_full_it_moves_away_before_its_own_host_is_drilled(lab: Lab) -> None:
    cluster = lab.clusters[1]
    with on_two_hosts(lab) as pair:
        lab.must(pair.first, "pcs", "resource", "enable", "jetty-clone", "--wait=120")
        lab.wait_until("its cluster to be healthy", lambda: lab.jettyfleet("status", cluster.name).code == 0, 120)
        active = pair.active()
        drill = lab.drill_in_background(cluster.name, "--scenario", "standby", *PATIENT, "--why", "lab test")

        def has_ended() -> bool:
            shown = lab.jettyfleet("drill", "show", drill, "--cluster", cluster.name)
            return shown.code == 0 and "running for" not in shown.out
        # The coordinator is away for some seconds.
        lab.wait_until("the drill to end", has_ended, 900, pause=5)
        report = lab.wait_for_end(drill, 60)
        check(report["state"] == PASSED, str(report))
        check(report["nodes"][-1]["node"] == active, f"{active} was to come last: {report['nodes']}")
        check(pair.active() == pair.other(str(active)), f"the coordinator runs on {pair.active()}")
        events = lab.jettyfleet("events").out
        check(f"the coordinator has moved from {active}" in events, events)


def test_full_hosts_that_lose_each_other_never_both_run_it(lab: Lab) -> None:
    with on_two_hosts(lab) as pair:
        cut_off = str(pair.active())
        lab.do("partition", cut_off)
        try:
            end = time.monotonic() + SPLIT_SECONDS
            while time.monotonic() < end:
                running = [host for host in (pair.first, pair.second)
                           if lab.run(host, "systemctl", "is-active", UNIT).out.strip() == "active"]
                check(len(running) < 2, "both hosts run the coordinator")
                time.sleep(0.1)
            fenced = [host for host in (pair.first, pair.second)
                      if float(lab.must(host, "ps", "-o", "etimes=", "-p", "1")) < SPLIT_SECONDS]
            check(fenced, "neither host was fenced")
        finally:
            lab.do("heal", cut_off)
        lab.wait_until("the coordinator to be back", lambda: _answers(lab), 120)
        print(f"    {' and '.join(fenced)} fenced after the split", flush=True)


# ---- what the coordinator is doing when its host loses power ---------------------------------------------------------
class Work:
    """Something under way in the first cluster."""

    def __init__(self, lab: Lab) -> None:
        self.lab, self.cluster = lab, lab.clusters[0]
        self.began = time.time()

    def check_end(self) -> None:
        """That it came to its end, with the coordinator on the other host."""
        raise NotImplementedError


class Drill(Work):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.id = lab.drill_in_background(self.cluster.name, "--scenario", "evict", *PATIENT, "--why", "lab test")

    def check_end(self) -> None:
        report = self.lab.wait_for_end(self.id, 400)
        check(report["state"] == PASSED, str(report))
        for node in self.cluster.nodes:
            ends = [line for line in _log(self.lab, node, "jetty9", self.began) if "Stopped jetty9.service" in line]
            check(len(ends) == 1, f"{self.id} was to stop Jetty on {node} once: {ends}")


class Rollout(Work):
    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.version = f"1.{time.time_ns() // 1_000_000}"
        self.options = ("--archive", push(lab, wars.counter(self.version), self.version), "--bake", "5s", *PATIENT,
                        "--why", "lab test")
        self.began = time.time()
        self.id = self.begin()

    def begin(self) -> str:
        return str(self.lab.rollout_in_background(self.cluster.name, *self.options))

    def wait_for_end(self) -> dict[str, Any]:
        return dict(self.lab.wait_for_end(self.id, 400))

    def check_end(self) -> None:
        report = self.wait_for_end()
        check(report["state"] == PASSED, str(report))
        for node in self.cluster.nodes:
            served = self.lab.must(node, "curl", "-sk", "-m", "5", f"{self.lab.url(node)}/counter/")
            check(f"version={self.version}" in served, f"{node} serves {served}, not {self.version}")


class Wave(Rollout):
    """Through all clusters with a label, which this one has alone."""

    def begin(self) -> str:
        begun = self.lab.jettyfleet("rollout", "start", "-l", "part=1", "--waves", "100%", "--detach", *self.options)
        check(begun.code == 0, str(begun))
        return next(word for word in begun.out.split() if word.startswith("fr-"))

    def wait_for_end(self) -> dict[str, Any]:
        return dict(whole(self.lab, self.id))


class Apply(Work):
    """Another interval of Pacemaker's monitor."""

    def __init__(self, lab: Lab) -> None:
        super().__init__(lab)
        self.interval = next(text for text in ("11s", "10s") if f'interval="{text}"' not in self._monitors())
        described = lab.must("ops-01", "cat", "/root/cluster.yaml")
        described = re.sub(r"monitor_interval: \S+", f"monitor_interval: {self.interval}", described)
        lab.write("ops-01", "/root/other.yaml", described)
        self.command = ("apply", "-f", "/root/other.yaml", "--why", "lab test")
        self.first = lab.start("ops-01", "jettyfleet", *self.command)

    def _monitors(self) -> str:
        primitive = self.lab.cib(self.cluster.nodes[0]).split('type="jetty9"')[1].split("</primitive>")[0]
        return " ".join(re.findall(r'<op [^>]*name="monitor"[^>]*>', primitive))

    def check_end(self) -> None:
        out, err = self.first.communicate(timeout=300)
        if self.first.returncode == 0:
            check(f'interval="{self.interval}"' in self._monitors(), f"it was confirmed, and is not so: {out}")
        # What was not answered can be repeated.
        self.lab.wait_until("the same apply to be taken", lambda: self.lab.jettyfleet(*self.command).code == 0, 300)
        monitors = self._monitors()
        check(monitors.count("<op ") == 1 and f'interval="{self.interval}"' in monitors, f"{monitors}; {err}")


# ---- the power cut ---------------------------------------------------------------------------------------------------
def _log(lab: Lab, host: str, unit: str, since: float) -> list[str]:
    """Lines of the unit's journal that begin with their time."""
    lines = lab.run(host, "journalctl", "-q", "-u", unit, "-o", "short-unix", "--since", f"@{int(since)}").out
    return [line for line in lines.splitlines() if line[:1].isdigit() and float(line.split()[0]) >= since]


def _first(lines: list[str], words: str) -> Optional[float]:
    return next((float(line.split()[0]) for line in lines if re.search(words, line)), None)


def _events(lines: list[str]) -> list[str]:
    """With their fields in one order: that of maps changes from time to time."""
    return [json.dumps(json.loads(line), sort_keys=True) for line in lines]


class Takeover:
    """When the other host went on. Waits for it."""

    def __init__(self, pair: Pair) -> None:
        lab = pair.lab
        dead = pair.active()
        check(dead, "no host runs the coordinator")
        self.host = pair.other(str(dead))
        self.cut = time.time()
        standby.cut_power(pair.disk, str(dead))
        hosts = [*lab.clusters[0].nodes, *lab.load_balancers]
        seen: dict[str, float] = {}

        def connected() -> bool:
            for host in hosts:
                at = _first(_log(lab, host, "jettyfleet-agent", self.cut), f"connected to coordinator {self.host}:")
                if at is not None:
                    seen[host] = at
            return len(seen) == len(hosts)
        lab.wait_until(f"the agents to be connected to {self.host}", connected, 120)
        fenced = _first(_log(lab, self.host, "pacemaker", self.cut), f"targeting {dead}.*: OK")
        check(fenced, f"{self.host} has not fenced {dead}")
        self.fenced = float(fenced or 0)
        self.started = _first(_log(lab, self.host, UNIT, self.cut), "listening on")
        self.connected = max(seen.values())

    def __str__(self) -> str:
        started = f"{self.started - self.cut:.1f}" if self.started else "?"
        return (f"fencing confirmed {self.fenced - self.cut:.1f} s after the power cut, {self.host} listens after "
                f"{started} s, all agents are there after {self.connected - self.cut:.1f} s")


def _cut_power(lab: Lab, rounds: int) -> None:
    """In the middle of one kind of work after the other."""
    seed = SEED if lab.seed is None else lab.seed
    draws = random.Random(seed)
    after_fencing, after_cut = [], []
    kinds: list[Callable[[Lab], Work]] = [Drill, Rollout, Apply, Wave]
    with on_two_hosts(lab) as pair, Visitors(lab) as visitors:
        for number in range(rounds):
            kind = kinds[number % len(kinds)]
            with Follower(lab, "ops-01", "jettyfleet", "-o", "json", "events", "--follow") as events:
                work = kind(lab)
                # An apply takes some seconds.
                time.sleep(draws.uniform(0, 4 if isinstance(work, Apply) else LATEST_CUT))
                told = events.lines()
                takeover = Takeover(pair)
            print(f"    {number + 1}: {type(work).__name__}, cut after {takeover.cut - work.began:.1f} s: {takeover}",
                  flush=True)
            work.check_end()
            kept = set(_events(lab.jettyfleet("-o", "json", "events").out.splitlines()))
            missing = [event for event in _events(told) if event not in kept]
            check(not missing, f"{len(missing)} events are gone that were told before the power cut: {missing[:3]}")
            after_fencing.append(takeover.connected - takeover.fenced)
            after_cut.append(takeover.connected - takeover.cut)
            pair.wait_until_both_are_there()
        requests = visitors.check_that_nobody_felt_it()
        described = lab.jettyfleet("apply", "-f", "/root/cluster.yaml", "--why", "lab test")
        check(described.code == 0, str(described))
    print(f"    seed {seed}: {len(after_cut)} power cuts, {requests} requests, none failed; the other host goes on at "
          f"most {max(after_cut):.1f} s after the power cut, {max(after_fencing):.1f} s after the confirmed fencing",
          flush=True)


# ---- a large journal -------------------------------------------------------------------------------------------------
JOURNAL = f"""
import sqlite3, zlib
journal = sqlite3.connect("{standby.FOLDER}/journal.db", isolation_level=None)
"""
# Events of a host, each as long as a line of Pacemaker's log: a second host_event (29) whose text (2) of 300 bytes
# replaces that of the first.
ADD_EVENTS = JOURNAL + f"""
last, at_us = journal.execute("SELECT max(sequence), max(at_us) FROM records").fetchone()
cluster, event = journal.execute("SELECT cluster, payload FROM records WHERE kind = 'host_event'").fetchone()
event += bytes([0xea, 1, 0xaf, 2, 0x12, 0xac, 2]) + b"x" * 300
journal.execute("BEGIN")
journal.executemany("INSERT INTO records VALUES (?, ?, ?, '', 'host_event', ?, ?)",
                    ((last + number, at_us, cluster, zlib.crc32(event), event) for number in range(1, {EVENTS} + 1)))
journal.execute("COMMIT")
print(journal.execute("PRAGMA page_count").fetchone()[0] * journal.execute("PRAGMA page_size").fetchone()[0] // 10**6)
"""
DELETE_EVENTS = JOURNAL + """
journal.execute("DELETE FROM records WHERE length(payload) > 300 AND kind = 'host_event'")
journal.execute("VACUUM")
"""


def _change_journal(pair: Pair, script: str) -> str:
    """While the coordinator does not run."""
    host = str(pair.active())
    pair.lab.must(host, "pcs", "resource", "unmanage", "coordinator", "--monitor")
    pair.lab.must(host, "systemctl", "stop", UNIT)
    changed = pair.lab.run(host, "python3", "-c", script, timeout=300)
    pair.lab.must(host, "systemctl", "start", UNIT)
    pair.lab.must(host, "pcs", "resource", "manage", "coordinator", "--monitor")
    check(changed.code == 0, str(changed))
    pair.lab.wait_until("the coordinator to be back", lambda: _answers(pair.lab), 60)
    return str(changed.out).strip()


def test_full_a_large_journal_is_taken_over(lab: Lab) -> None:
    with on_two_hosts(lab) as pair:
        megabytes = _change_journal(pair, ADD_EVENTS)
        pair.wait_until_both_are_there()
        print(f"    {EVENTS} events, {megabytes} MB: {Takeover(pair)}", flush=True)
        lab.wait_until("the coordinator to answer", lambda: _answers(lab), 10)
        pair.wait_until_both_are_there()
        # The way back copies the journal.
        _change_journal(pair, DELETE_EVENTS)


def test_another_host_goes_on_when_one_loses_power(lab: Lab) -> None:
    _cut_power(lab, 2)


def test_full_another_host_goes_on_when_one_loses_power_at_any_moment(lab: Lab) -> None:
    _cut_power(lab, lab.rounds or ROUNDS)
