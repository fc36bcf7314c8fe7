"""Others write the whole configuration back as they had read it a while ago, which is what many commands of pcs do.
What is ours is lost or comes back, and that is noticed; what is theirs stays."""
import re
import time

from follow import Follower
from half_made import YAML
from harness import check
from pacemaker import clone_of, idle
from rollouts import digests, push
from labkit import wars
from suite import harm

PASSED = "OPERATION_STATE_PASSED"
LOCK = r'cluster_property_set id="jettyfleet-lock"'
LOCKS_END = r'name="jettyfleet-ends" value="[^"]*"'
RULE = r'rsc_location id="jettyfleet-d-'
MARK = "jettyfleet-release-jetty-counter.war"

# Writes the configuration back as it was right before PATTERN came (gone), went (there) or changed (changed) in it.
WRITE_BACK = """
import re, subprocess, sys, time
pattern, was = sys.argv[1:]
QUERY = ["cibadmin", "--query", "--scope", "configuration"]
def read():
    while True:
        text = subprocess.run(QUERY, capture_output=True, text=True).stdout
        if text:
            return text, re.findall(pattern, text)
        time.sleep(0.05)
old, found = read()
while bool(found) == (was == "gone"):
    time.sleep(0.02)
    old, found = read()
print("looks on", flush=True)
while True:
    new, now = read()
    if now != found and bool(now) == (was != "there"):
        break
    old, found = new, now
    time.sleep(0.02)
subprocess.run(["cibadmin", "--replace", "--scope", "configuration", "--xml-pipe"], input=old, text=True, check=True)
print("wrote it back", flush=True)
"""

# The same command with one score after the other, and whether the one of the time before is still there.
# A constraint of this name is an operator's own affair to every audit.
COMMANDS = """
import re, subprocess, sys, time
clone, node, count = sys.argv[1], sys.argv[2], int(sys.argv[3])
QUERY = ["cibadmin", "--query", "--xpath", "//rsc_location[@id='cli-prefer-lab']"]
def score():
    out = subprocess.run(QUERY, capture_output=True, text=True).stdout
    return (re.findall('score="([0-9]+)"', out) or ["none"])[0]
for number in range(1, count + 1):
    if number > 1 and score() != str(number - 1):
        print("undone:", number - 1, "is", score(), flush=True)
    done = subprocess.run(["pcs", "--", "constraint", "location", "add", "cli-prefer-lab", clone, node, str(number)],
                          capture_output=True, text=True)
    print("command", number, "exit", done.returncode, done.stderr.strip().replace(chr(10), " "), flush=True)
print("over", flush=True)
"""


class _WriteBack(Follower):
    """In a `with`, around what writes."""

    def __init__(self, lab, pattern, was):
        super().__init__(lab, lab.other_than_dc(), "python3", "-c", WRITE_BACK, pattern, was)
        if was != "there":
            self.first_line()

    def wrote(self, seconds=120):
        self.wait_for("an old configuration written back", lambda line: "wrote" in line or None, seconds)


def _drill(lab, baseline="1s"):
    """Of one node; its id."""
    began = lab.jettyfleet("drill", "start", "--detach", "--baseline", baseline, "--scenario", "evict", "--node",
                           lab.other_than_dc(), "--why", "lab test")
    check(began.code == 0, f"the drill was not taken: {began}")
    return re.search(r"\bd-[0-9a-f-]+", began.out)[0]


def _backs_out(lab, pattern, was, *words):
    """A drill whose write is undone ends, says so, and leaves nothing."""
    with _WriteBack(lab, pattern, was) as old:
        drill = _drill(lab)
        old.wrote()
        report = lab.wait_for_end(drill, 120)
    check(report["state"] != PASSED and any(word in report["reason"] for word in words), f"{was} {pattern}: {report}")
    print(f"    {report['reason']}", flush=True)
    lab.assert_whole()


def _comes_back(lab):
    """A rule is back after it was removed: it is removed again, in time or not, and either way it is told."""
    with _WriteBack(lab, RULE, "there") as old:
        drill = _drill(lab)
        old.wrote()
        report = lab.wait_for_end(drill, 120)
    told = [report.get("reason", ""), *report.get("remarks", [])]
    check(any("reappeared in the CIB" in text or "CIB still holds" in text for text in told), str(report))
    print(f"    {report['state']}: {next(text for text in told if 'CIB' in text)}", flush=True)
    lab.assert_whole()


def test_full_what_was_read_before_the_lock_or_a_rule_is_written_back_after_it(lab):
    _backs_out(lab, LOCK, "gone", "lock is gone", "lock is not in the CIB", "operation's lock")
    _backs_out(lab, RULE, "gone", "is gone from the CIB", "the CIB does not contain")
    _comes_back(lab)


def test_full_what_was_read_before_the_lock_was_released_or_renewed_is_written_back_after_it(lab):
    # Released: the next drill takes its place at once.
    with _WriteBack(lab, LOCK, "there") as old:
        drill = _drill(lab)
        report = lab.wait_for_end(drill, 120)
        check(report["state"] == PASSED, str(report))
        old.wrote()
    began = time.monotonic()
    second = _drill(lab, baseline="62s")
    lab.wait_for_step(second, "BASELINE", seconds=30)
    print(f"    the next drill had its lock after {time.monotonic() - began:.1f} s", flush=True)
    events = lab.must("ops-01", "jettyfleet", "events")
    # Back so soon that the first drill has seen it, or after its end.
    told = f"jettyfleet-lock of operation {drill}, which has ended" in events
    check(told or events.count(f"({drill}/lock/release/") > 1, "nobody was told of the old lock")
    # Renewed, a minute after it was taken, while nothing else is written.
    with _WriteBack(lab, LOCKS_END, "changed") as old:
        old.wrote()
        report = lab.wait_for_end(second, 180)
    check(report["state"] == PASSED, str(report))


def _without_mark(configuration, lab, node):
    """As it stood before that node was marked."""
    element = re.search(rf'<node [^>]*uname="{node}".*?</node>', configuration, re.S)[0]
    return configuration.replace(element, re.sub(rf'<nvpair [^>]*name="{MARK}"[^>]*/>', "", element))


def test_a_node_that_loses_the_mark_of_its_release_gets_it_back(lab):
    """The mark written: without it the cluster's own rule keeps Jetty off."""
    served = set(digests(lab).values())
    check(len(served) == 1, f"not the same everywhere: {served}")
    digest = served.pop()
    _, clone = clone_of(lab)
    dc = lab.dc()
    for node in lab.nodes:
        lab.must(dc, "pcs", "node", "attribute", node, f"{MARK}={digest}")
    lab.run(dc, "cibadmin", "--delete", "--xpath", f"//rsc_location[@id='{MARK}']")
    lab.must(dc, "cibadmin", "--create", "--scope", "constraints", "--xml-text",
             f'<rsc_location id="{MARK}" rsc="{clone}"><rule id="{MARK}-rule" score="-INFINITY" boolean-op="and">'
             f'<expression id="{MARK}-1" attribute="{MARK}" operation="ne" type="string" value="{digest}"/></rule>'
             '</rsc_location>')
    idle(lab)
    node = lab.other_than_dc()
    old = _without_mark(lab.must(dc, "cibadmin", "--query", "--scope", "configuration"), lab, node)
    lab.write(dc, "/run/old-configuration", old)
    lab.harms(harm.STOP)
    lab.must(dc, "sh", "-c", "cibadmin --replace --scope configuration --xml-pipe < /run/old-configuration")
    began = time.monotonic()
    lab.wait_until(f"{node} to be kept off", lambda: node not in lab.serving(), 30, pause=0.2)
    lab.wait_until(f"{node} to serve again", lambda: node in lab.serving(), 90)
    print(f"    {node} serves again {time.monotonic() - began:.1f} s after its mark was lost", flush=True)
    check(f"{MARK}={digest}" in lab.must(dc, "pcs", "node", "attribute", node), "it serves without its mark")
    lab.wait_until("that operation to end", lambda: not lab.json("status")["clusters"][0].get("runningOperation"), 60)


class _Theirs(Follower):
    """Commands of pcs on another node than the DC, for the length of a `with`."""

    def __init__(self, lab, count):
        self._lab, self._count = lab, count
        _, clone = clone_of(lab)
        # No drill and no rollout here takes out the preferred node: at its return Pacemaker would restart the others'
        # instances, and the gate says no.
        self.preferred = lab.dc()
        super().__init__(lab, lab.other_than_dc(), "python3", "-c", COMMANDS, clone, self.preferred, str(count))
        self.first_line(60)

    def are_over(self):
        return "over" in self.lines()

    def check_that_nothing_was_undone(self):
        self.wait_for("the end of the commands", lambda line: line if line == "over" else None, 900)
        lines = self.lines()
        wrong = [line for line in lines if line != "over" and " exit 0" not in line]
        check(not wrong, f"theirs: {wrong[:5]}")
        check(f'score="{self._count}"' in self._lab.cib(), "their last command was undone")


def _passes_or_says_so(state, passed, reason, ended):
    """Whether it passed. One that was hit names what was lost, or is back."""
    if state == passed:
        return True
    named = any(word in reason for word in ("lock", "jettyfleet-", "older copy of the configuration"))
    check(named, f"{ended} ended without a word of what it lost: {reason}")
    return False


def _change_and_back(lab):
    """Two applies: another monitor interval, and the described one."""
    results = []
    for interval in ("20s", "10s"):
        lab.must("ops-01", "sh", "-c",
                 f"sed 's/monitor_interval: 10s/monitor_interval: {interval}/' {YAML} > /run/changed.yaml")
        applied = lab.jettyfleet("apply", "-f", "/run/changed.yaml", "--why", "lab test")
        results.append(_passes_or_says_so(applied.code, 0, applied.out + applied.err, "an apply"))
    return results


def _roll_out(lab, nodes):
    version = f"1.{time.time_ns() // 1_000_000}"
    rollout = lab.rollout_in_background("--archive", push(lab, wars.counter(version), version), "--bake", "1s",
                                        "--on-failure", "stop", "--why", "lab test",
                                        *(word for node in nodes for word in ("--node", node)))
    return lab.wait_for_end(rollout, 400)


def _beside_commands(lab, count, with_rollouts):
    results = {"applies": [], "drills": [], "rollouts": []}
    with _Theirs(lab, count) as theirs:
        while not theirs.are_over():
            results["applies"] += _change_and_back(lab)
            reports = {"drills": lab.wait_for_end(_drill(lab), 180)}
            if with_rollouts:
                reports["rollouts"] = _roll_out(lab, [node for node in lab.nodes if node != theirs.preferred])
            for kind, report in reports.items():
                results[kind].append(
                    _passes_or_says_so(report["state"], PASSED, report.get("reason", ""), f"one of {kind}"))
        theirs.check_that_nothing_was_undone()
    lab.must(lab.dc(), "pcs", "constraint", "delete", "cli-prefer-lab")
    applied = lab.jettyfleet("apply", "-f", YAML, "--why", "lab test")
    check(applied.code == 0, str(applied))
    if with_rollouts:
        report = _roll_out(lab, lab.nodes)
        check(report["state"] == PASSED, f"with nobody in the way: {report}")
    for kind, passed in results.items():
        if passed:
            print(f"    {kind}: {sum(passed)} of {len(passed)} passed, the others named what they had lost", flush=True)


def test_full_beside_commands_of_pcs_on_another_node(lab):
    _beside_commands(lab, 50, with_rollouts=False)


def test_full_beside_many_commands_of_pcs_on_another_node(lab):
    _beside_commands(lab, 500, with_rollouts=True)
