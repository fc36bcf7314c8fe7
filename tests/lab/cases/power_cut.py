"""What a power cut leaves of what the product has promised: file systems that are stopped without being written out.
And what clients feel of it: a host without power closes no connection."""
import contextlib
import time

import real_site
from follow import SERVER_STATES, Follower, States
from harness import check
from labkit import layout, wars
from rendered import description_with_connections_per_request, rendered_haproxy
from suite import harm
from labkit.disk import Disk

AUTHORITY = "/etc/jettyfleet/authority"
COORDINATOR = ("ops-01", "jettyfleet-coordinator", "/var/lib/jettyfleet-coordinator")
AGENT_STATE = "/var/lib/jettyfleet-agent"
PLACE = "/srv/power-cut"
# Nobody hears that the service has died: what it says by its connections is lost. The host's other services go on.
SILENCE = "table inet power_cut {\n" + "".join(
    f"chain {hook} {{ type filter hook {hook} priority 0; tcp dport 7411 drop; tcp sport 7411 drop; }}\n"
    for hook in ("input", "output")) + "}"

# HAProxy hands a request on within this time of calling the node down.
THEN_SECONDS = 2
CLIENTS_THAT_KEEP_CONNECTIONS = 15
# 30 clients without a cookie: "TIME SECONDS STATUS" for each answer. Every other one keeps its connection, and pauses
# between its requests, so that connections are idle at the moment of the cut.
GETS = """
import http.client, threading, time
def visit(keeps_connection):
    line = http.client.HTTPConnection("lb-01", timeout=10)
    while True:
        began = time.time()
        try:
            line.request("GET", "/counter/slow.jsp")
            answer = line.getresponse()
            answer.read()
            status = answer.status
        except (OSError, http.client.HTTPException) as error:
            status = type(error).__name__
        if not keeps_connection or status != 200:
            line.close()
        print(f"{began} {time.time() - began} {status}\\n", end="", flush=True)
        time.sleep(0.2 if keeps_connection else 0)
for user in range(30):
    threading.Thread(target=visit, args=[user % 2 == 1]).start()
"""


class Machine:
    """A service of a host with its state on a disk of its own."""

    def __init__(self, lab, host, service, *folders):
        self.lab, self.host, self.service = lab, host, service
        self._systemctl("stop")
        self.disks = [Disk(layout.Lab(lab.name), host, folder) for folder in folders]
        self._systemctl("start")

    def _systemctl(self, verb):
        self.lab.must(self.host, "systemctl", verb, self.service)

    def cut(self):
        """Nothing of the service notices: it stands still meanwhile."""
        self.lab.must(self.host, "nft", SILENCE)
        for signal in ("STOP", "KILL"):
            self.lab.must(self.host, "systemctl", "kill", f"--signal={signal}", self.service)
            if signal == "STOP":
                for disk in self.disks:
                    disk.cut()

    def power_on(self):
        self._systemctl("stop")
        for disk in self.disks:
            disk.power_on()
        self.lab.must(self.host, "nft", "delete", "table", "inet", "power_cut")
        self._systemctl("start")

    def remove(self):
        self._systemctl("stop")
        for disk in self.disks:
            disk.remove()
        self._systemctl("start")


@contextlib.contextmanager
def _on_disks_of_their_own(lab, *services):
    machines = []
    try:
        for service in services:
            machines.append(Machine(lab, *service))
        lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("status").code == 0, 60)
        yield machines
    finally:
        for machine in machines:
            machine.remove()


def _power_cut(lab, machines):
    for machine in machines:
        machine.cut()
    for machine in machines:
        machine.power_on()
    lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("status").code in (0, 1), 60)


def test_what_was_answered_stands(lab):
    bob = ("--certs", "/root/bob")
    war = "/root/power-cut.war"
    with _on_disks_of_their_own(lab, (*COORDINATOR, AUTHORITY)) as machines:
        lab.must("ops-01", "rm", "-rf", "/root/bob")
        lab.must("ops-01", "jettyfleet", "pki", "issue", "--dir", AUTHORITY, "--role", "viewer", "--name", "bob",
                 "--out", "/root/bob")
        check(lab.jettyfleet(*bob, "status").code == 0, "bob is not let in")
        lab.put("ops-01", war, wars.counter("power-cut"))
        pushed = lab.jettyfleet("archive", "push", war, "--name", "power-cut", "--version", "1")
        check(pushed.code == 0, str(pushed))
        denied = lab.jettyfleet("pki", "deny", "--dir", AUTHORITY, "--name", "bob")
        check(denied.code == 0, str(denied))
        _power_cut(lab, machines)
        refused = lab.jettyfleet(*bob, "status")
        check(refused.code == 3 and "deny list" in refused.err, f"bob was denied before the power cut: {refused}")
        listed = lab.must("ops-01", "jettyfleet", "pki", "list", "--dir", AUTHORITY)
        check(any("bob" in line and "denied" in line for line in listed.splitlines()), listed)
        lab.wait_until("every agent to be there again", lambda: lab.jettyfleet("status").code == 0, 60)
        removed = lab.jettyfleet("archive", "remove", "power-cut", "1", "--why", "lab test")
        check(removed.code == 0, f"the archive that was pushed: {removed}")


def test_an_archive_that_was_put_in_place_is_whole(lab):
    node = lab.other_than_dc()
    target = f"{PLACE}/app.war"
    disk = Disk(layout.Lab(lab.name), node, PLACE)
    try:
        def digest():
            return lab.must(node, "sha256sum", target).split()[0]

        def stager(command, *options):
            done = lab.run(node, "jettyfleet-stager", command, f"--target={target}", *options)
            check(done.code == 0 and "OUTCOME_DONE" in done.out, str(done))

        def keep(version):
            """As what is in place when something else is rolled out."""
            lab.put(node, target, wars.counter(version))
            stager("stage", f"--sha256={digest()}", "--size=0", "--keep=3", "--coordinator=unix:/nobody")
            return digest()

        def put_in_place(sha256):
            stager("switch", f"--sha256={sha256}", "--unit=emergency", f"--before-us={1 << 60}")
        one, two = keep("1"), keep("2")
        for wanted in (one, two):
            put_in_place(wanted)
            disk.cut()
            disk.power_on()
            check(digest() == wanted, f"{target} is {digest()} after the power cut, not {wanted}")
        left = lab.must(node, "sh", "-c", f"ls {PLACE}/.jettyfleet/WEB-INF/app.war-*").split()
        check({f"{one}.war", f"{two}.war"} <= set(left), f"what was kept is gone: {left}")
    finally:
        disk.remove()
        lab.must(node, "rm", "-rf", PLACE)


def test_full_a_tree_of_500_mb_is_the_old_one_or_the_new_one(lab):
    node, link = lab.other_than_dc(), f"{PLACE}/tree"
    listing = "find . -type f | sort | xargs cksum | cksum"
    new = lab.must("ops-01", "sh", "-ec", f"""mkdir /root/tree; cd /root/tree; head -c 300M /dev/urandom > large
        head -c 200M /dev/urandom | split -b 40k -a 4; tar -cf ../tree.tar .; {listing}; rm -r /root/tree""")
    archive = real_site.push(lab, "/root/tree.tar", "tree")
    options = (*archive, "--target", link, "--node", node)
    real_site.on_nodes(lab, f"mkdir -p {PLACE}/first; echo 1 > {PLACE}/first/version; ln -s first {link}")
    disk = Disk(layout.Lab(lab.name), node, PLACE)

    def content():
        return lab.must(node, "sh", "-ec", f"cd {link}; {listing}")
    old = content()
    with real_site.consent(lab, link):
        rollout = lab.rollout_in_background(*options, "--why", "lab test")
        # The stager is stopped while the process that unpacks is at work.
        processes = lab.must(node, "sh", "-c", f"""
            until [ "$(du -sm {PLACE}/.jettyfleet-tree-* 2>/dev/null | cut -f1)" -gt 100 ] 2>/dev/null
            do sleep 0.05; done
            child=$(pgrep -f '^/proc/self/exe unpack'); parent=$(ps -o ppid= -p $child); kill -STOP $parent $child
            for id in $parent $child; do echo $id $(awk '/^(Uid|VmHWM)/ {{print $2}}' /proc/$id/status); done
            """, timeout=300)
        stager, unpacker = (line.split() for line in processes.splitlines())
        print(f"    peak memory: stager {stager[2]} KiB, unpacking {unpacker[2]} KiB", flush=True)
        check(unpacker[1] != "0" and int(stager[2]) + int(unpacker[2]) < 100 << 10, processes)
        disk.cut()
        lab.must(node, "kill", "-KILL", stager[0])
        check(lab.wait_for_end(rollout, 300)["state"] == "OPERATION_STATE_REFUSED", str(lab.report(rollout)))
        disk.power_on()
        check(content() == old, "the old tree has changed")
        lab.wait_until("the other nodes to finish",
                       lambda: not any(real_site.on_nodes(lab, "pidof jettyfleet-stager || :")), 300)
        real_site.roll_out(lab, *options)
        disk.cut()
        disk.power_on()
        check(content() == new, "the new tree is not complete")
        check(".jettyfleet-tree" not in lab.must(node, "ls", "-A", PLACE), "the interrupted tree is left")
    disk.remove()
    real_site.on_nodes(lab, f"rm -rf {PLACE}")
    lab.must(lab.dc(), "pcs", "constraint", "delete", "jettyfleet-release-jetty-tree")
    real_site.succeeds(lab, "archive", "remove", *archive[1].split(":"))
    lab.must("ops-01", "rm", "/root/tree.tar")


def test_full_in_the_middle_of_a_drill(lab):
    node = lab.other_than_dc()
    agents = [(host, "jettyfleet-agent", AGENT_STATE) for host in (node, lab.dc(), *lab.load_balancers)]
    with _on_disks_of_their_own(lab, COORDINATOR, *agents) as machines:
        for step in ("LEAVE", "HTTP_READY"):
            drill = lab.drill_in_background("--scenario", "evict", "--node", node, "--why", "lab test")
            lab.wait_for_step(drill, step, node)
            _power_cut(lab, machines)
            report = lab.wait_for_end(drill)
            check(report["state"] in ("OPERATION_STATE_PASSED", "OPERATION_STATE_FAILED"), str(report))
            lab.assert_whole()


def _cut_power_under_gets(lab):
    """Returns the GETs that failed or waited too long."""
    node = lab.other_than_dc()
    for other in lab.nodes:
        lab.must(other, "curl", "-sf", "-m", "30", f"http://{other}:8080/counter/slow.jsp")  # compiles it
    with States(lab, lab.load_balancers[0], SERVER_STATES, node) as server, \
            Follower(lab, "ops-01", "python3", "-c", GETS) as gets:
        gets.first_line()
        time.sleep(1)
        cut = time.time()
        lab.harms(harm.CUT)
        lab.do("crash", node)
        try:
            down = lab.wait_until("HAProxy to call it down", lambda: next(
                (at for at, state in server.timeline() if at > cut and "DOWN" in state), None), 30)
            time.sleep(10)  # By then those have given up that nobody answers.
        finally:
            lab.command("boot", node)
        answers = [line.split() for line in gets.lines()]
    met = [answer for answer in answers if float(answer[0]) + float(answer[1]) > cut and float(answer[0]) < down]
    bad = [answer for answer in met if answer[2] != "200" or float(answer[1]) > down - cut + THEN_SECONDS]
    slowest = max(float(answer[1]) for answer in met)
    print(f"    HAProxy called {node} down after {down - cut:.1f} s; of {len(met)} GETs {len(bad)} failed or waited "
          f"too long; the slowest took {slowest:.1f} s", flush=True)
    return bad


def test_a_node_that_loses_power_costs_no_get(lab):
    bad = _cut_power_under_gets(lab)
    check(not bad, f"{bad[:5]}")


def test_full_rendered_connections_per_request_cost_no_get(lab):
    with rendered_haproxy(lab, description_with_connections_per_request(lab)):
        bad = _cut_power_under_gets(lab)
    check(not bad, f"{bad[:5]}")


def test_full_rendered_reused_connections_cost_at_most_one_get_each(lab):
    with rendered_haproxy(lab):
        bad = _cut_power_under_gets(lab)
    check(len(bad) <= CLIENTS_THAT_KEEP_CONNECTIONS, f"{bad}")
