"""What every lab test stands on: the lab's hosts, the product's client on ops-01, and the check that all is whole.

A test is a function `test_...(lab)` in a module of this folder. It may break what it likes; when it returns, the
cluster must be whole again, and the runner checks that it is.
"""
import concurrent.futures
import json
import pathlib
import subprocess
import sys
import time

LAB_COMMAND = pathlib.Path(__file__).resolve().parent.parent / "lab"
sys.path.insert(0, str(LAB_COMMAND.parent))

from labkit import layout, machine  # noqa: E402
from labkit.shell import LabError  # noqa: E402
from suite import harm  # noqa: E402

REPOSITORY = LAB_COMMAND.parent.parent.parent
# A lab with a machine waits so many times as long: its processor is emulated.
SLOWER = 4


# Each thing of ours that is in force on a host, or lies about there, one line each.
LEFT_ON_HOST = r"""
systemctl list-timers --all --no-legend 'jettyfleet-*' | awk 'NF {print "timer " $(NF - 1)}'
systemctl list-units --all --no-legend --plain 'jettyfleet-undo-*.service' | awk 'NF {print "unit " $1}'
nft list tables | grep jettyfleet | sed 's/^/nft /'
grep -ls 'frozen 1' /sys/fs/cgroup/system.slice/jetty*/cgroup.events \
    /sys/fs/cgroup/unified/system.slice/jetty*/cgroup.events | sed 's/^/frozen /'
ls /var/lib/jettyfleet-agent/leases 2>/dev/null | sed 's/^/lease record /'
"""


# Options of a drill whose traffic is not held against what it was before.
BRIEF = ("--baseline", "1s")

STAYS = ("jettyfleet-release-", "jettyfleet-avoid-", "jettyfleet-allow-")
# With several applications it has to be said which one.
NEED_A_RESOURCE = (("drill", "start"), ("rollout", "start"), ("rollout", "plan"))


class Failure(Exception):
    """A test's claim did not hold."""


def check(condition, message):
    if not condition:
        raise Failure(message)


class Result:
    def __init__(self, argv, code, out, err):
        self.argv, self.code, self.out, self.err = argv, code, out, err

    def __str__(self):
        return f"{' '.join(self.argv)}: exit {self.code}\n{self.out[-3000:]}{self.err[-3000:]}"


class Lab:
    def __init__(self, name, seed=None, rounds=None):
        self.name = name
        self._layout = laid_out = layout.Lab(name)
        laid_out.require()
        self.settings = laid_out.settings
        self.clusters = laid_out.clusters
        self.nodes = laid_out.nodes
        self.load_balancers = laid_out.load_balancers
        # For tests that draw at random; None: their own.
        self.seed, self.rounds = seed, rounds
        self._slower = SLOWER if self.settings.machines else 1
        self.harm = harm.NONE

    def harms(self, most):
        """The test is about to do what clients feel. The runner fails it if they feel more than it has named so."""
        self.harm += most

    # ---- the lab itself ------------------------------------------------------------------------------------------
    def namespace(self, host):
        """The network that a program of this machine sees what the host sees in."""
        return self._layout.machine(host)

    def url(self, node):
        """Its Jetty, as any host of the lab reaches it."""
        return self._layout.url(node)

    def command(self, *argv, timeout=300):
        return self._ended([str(LAB_COMMAND), "--name", self.name, *argv], timeout)

    @staticmethod
    def _ended(argv, timeout):
        done = subprocess.run(argv, capture_output=True, text=True, timeout=timeout, stdin=subprocess.DEVNULL)
        return Result(argv, done.returncode, done.stdout, done.stderr)

    def do(self, *argv, timeout=300):
        result = self.command(*argv, timeout=timeout)
        check(result.code == 0, f"the lab could not {argv[0]}: {result}")
        return result

    def run(self, host, *argv, timeout=120):
        """A command on a host; its exit code is the caller's to judge. As `lab exec`, without a program in between: tests
        ask hosts some thousand times."""
        try:
            entered = machine.enter(self._layout, host, argv)
        except LabError as error:  # it is switched off
            return Result(list(argv), 1, "", str(error))
        return self._ended(entered, timeout * self._slower)

    def must(self, host, *argv, timeout=120):
        result = self.run(host, *argv, timeout=timeout)
        check(result.code == 0, f"on {host}: {result}")
        return result.out

    def start(self, host, *argv):
        """A command on a host in the background: a Popen whose output is read by communicate()."""
        return subprocess.Popen([str(LAB_COMMAND), "--name", self.name, "exec", host, *argv], text=True,
                                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def write(self, host, path, text):
        done = subprocess.run([str(LAB_COMMAND), "--name", self.name, "exec", host, "tee", path], input=text, text=True,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=60)
        check(done.returncode == 0, f"cannot write {path} on {host}: {done.stderr}")

    def put(self, host, path, content):
        """The same of bytes."""
        done = subprocess.run([str(LAB_COMMAND), "--name", self.name, "exec", host, "tee", path], input=content,
                              stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, timeout=60)
        check(done.returncode == 0, f"cannot write {path} on {host}: {done.stderr}")

    def copy(self, program, host, path):
        """A program of the build (its path below bazel-bin) to a host."""
        built = REPOSITORY / "bazel-bin" / program
        check(built.is_file(), f"{built} is not there; scripts/build //{pathlib.PurePath(program).parent}")
        self.put(host, path, built.read_bytes())
        self.must(host, "chmod", "0755", path)

    # ---- the product ---------------------------------------------------------------------------------------------
    def jettyfleet(self, *argv, timeout=300):
        if self.settings.shape == "several" and argv[:2] in NEED_A_RESOURCE and "--resource" not in argv:
            argv = (*argv, "--resource", "jetty")
        return self.run("ops-01", "jettyfleet", *argv, timeout=timeout)

    def json(self, *argv):
        result = self.jettyfleet("-o", "json", *argv)
        check(result.out.strip(), f"no JSON: {result}")
        return json.loads(result.out)

    def drill_in_background(self, *argv):
        """Starts a drill and returns its id as soon as the coordinator has taken it."""
        result = self.jettyfleet("drill", "start", "--detach", *BRIEF, *argv)
        check(result.code == 0, f"the drill was not taken: {result}")
        return result.out.split()[0] if result.out.split()[0].startswith("d-") else next(
            word for word in result.out.replace(",", " ").split() if word.startswith("d-"))

    def kill_coordinator(self):
        """SIGKILL; systemd starts it again."""
        self.must("ops-01", "systemctl", "kill", "--signal=KILL", "--kill-whom=main", "jettyfleet-coordinator")
        self.wait_until("the coordinator to be back", lambda: self.jettyfleet("status").code in (0, 1), 30)

    def rollout_in_background(self, *argv):
        """The same with a rollout."""
        result = self.jettyfleet("rollout", "start", "--detach", *argv)
        check(result.code == 0, f"the rollout was not taken: {result}")
        return next(word for word in result.out.split() if word.startswith("ro-"))

    def report(self, operation):
        return self.json("drill", "report", operation)

    def wait_for_end(self, operation, seconds=240):
        ended = ("OPERATION_STATE_PASSED", "OPERATION_STATE_FAILED", "OPERATION_STATE_ABORTED",
                 "OPERATION_STATE_REFUSED")
        return self.wait_until(
            f"operation {operation} to end",
            lambda: (lambda report: report if report.get("state") in ended else None)(self.report(operation)), seconds)

    def wait_for_step(self, operation, step, node=None, seconds=120, later=()):
        """Waits until a node of the operation is at `step` (e.g. LEAVE), or at one of the `later` steps, and returns
        the node. A step that is shorter than one query can pass unseen."""
        wanted = {f"NODE_STEP_{name}" for name in (step, *later)}

        def look():
            report = self.report(operation)
            for visit in report.get("nodes", []):
                if visit.get("step") in wanted and node in (None, visit["node"]):
                    return visit["node"]
            check(report.get("state") in ("OPERATION_STATE_RUNNING", "OPERATION_STATE_RESTORING"),
                  f"{operation} ended before it came to {step}: {report.get('reason')}")
            return None
        return self.wait_until(f"{operation} to come to {step}", look, seconds, pause=0.05)

    # ---- looking -------------------------------------------------------------------------------------------------
    def wait_until(self, what, look, seconds, pause=0.5):
        seconds *= self._slower
        end = time.monotonic() + seconds
        while True:
            seen = look()
            if seen:
                return seen
            check(time.monotonic() < end, f"waited {seconds} s for {what}")
            time.sleep(pause)

    def dc(self, ask=None):
        """As `ask` has it, or the first node that can tell: one may be off."""
        for node in [ask] if ask else self.nodes:
            # A node that has just booted may never answer a request from before it joined the cluster.
            for line in self.run(node, "crmadmin", f"--timeout={5 * self._slower}s", "-D").out.splitlines():
                if ":" in line:
                    return line.rsplit(":", 1)[1].strip().split()[0]
        raise Failure("crmadmin names no DC")

    def other_than_dc(self):
        dc = self.dc()
        return next(node for node in self.nodes if node != dc)

    def cib(self, ask=None):
        return self.must(ask or self.nodes[0], "cibadmin", "--query")

    def serving(self):
        """Nodes whose Jetty answers 200 when asked directly."""
        def serves(node):
            return self.run(node, "curl", "-sk", "-o", "/dev/null", "-m", "2", "-f", f"{self.url(node)}/counter/").code == 0
        with concurrent.futures.ThreadPoolExecutor(len(self.nodes)) as pool:
            return [node for node, answer in zip(self.nodes, pool.map(serves, self.nodes)) if answer]

    def versions(self):
        """Of the application, as each node's own Jetty says."""
        return {self.must(node, "curl", "-sk", "-m", "5", f"{self.url(node)}/counter/").split("version=")[-1].strip()
                for node in self.nodes}

    def online(self):
        """Members of the cluster, as the first node says that can tell."""
        for node in self.nodes:
            members = self.run(node, "crm_node", "--partition")
            if members.code == 0:
                return members.out.split()
        return []

    def leftovers(self):
        """Everything of ours that is in force or lying about, one line each."""
        found = []
        # Who may serve which release, and which nodes a resource has, is meant to stay.
        found += [f"CIB of {cluster.name}: {line.strip()}" for cluster in self.clusters
                  for line in self.cib(cluster.nodes[0]).splitlines()
                  if "jettyfleet-" in line and not any(stays in line for stays in STAYS)]
        socket = self.settings.places.haproxy_socket
        for balancer in self.load_balancers:
            servers = self.must(balancer, "sh", "-c", f"echo 'show stat' | socat - {socket}")
            for line in servers.splitlines():
                cells = line.split(",")
                if len(cells) > 17 and cells[1].startswith("node-") and not cells[17].startswith("UP"):
                    found.append(f"HAProxy on {balancer}: {cells[0]}/{cells[1]} is {cells[17]}")
        hosts = [*self.nodes, *self.load_balancers]
        with concurrent.futures.ThreadPoolExecutor(len(hosts)) as pool:
            looks = pool.map(lambda host: self.run(host, "sh", "-c", LEFT_ON_HOST).out, hosts)
            found += [f"{host}: {line}" for host, look in zip(hosts, looks) for line in look.splitlines()]
        return found

    def assert_whole(self, seconds=90):
        """Every node online and serving, the cluster idle and quorate, nothing of ours left."""
        def look():
            verified = all(self.jettyfleet("verify", cluster.name).code == 0 for cluster in self.clusters)
            return verified and len(self.serving()) == len(self.nodes) and not self.leftovers()
        try:
            self.wait_until("the cluster to be whole", look, seconds, pause=1)
        except Failure:
            raise Failure(f"the cluster is not whole: serving {self.serving()}; left {self.leftovers()}; "
                          f"{[str(self.jettyfleet('verify', cluster.name)) for cluster in self.clusters]}") from None
