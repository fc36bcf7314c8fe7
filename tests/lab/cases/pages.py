"""The coordinator's page in a real browser, which runs in the network of ops-01."""
import calendar
import contextlib
import json
import subprocess
import tempfile
import threading
import time

from clients import OTHERS
from follow import SERVER_STATES, Follower, States
from harness import REPOSITORY, check
from labkit import wars
from pacemaker import idle
from suite import harm

CONF = "/etc/jettyfleet/coordinator.conf"
PAGE = "https://localhost:7413"


class Onlooker:
    """What a page says, from `with` to its end."""

    def __init__(self, lab, view, *who):
        address = lab.jettyfleet(*who, "ui")
        check(address.code == 0, str(address))
        self.seen = []
        program = REPOSITORY / "tests/page/look_on.py"
        self._process = subprocess.Popen(
            ["ip", "netns", "exec", lab.namespace("ops-01"), program, address.out.strip(), PAGE + view],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self):
        for line in self._process.stdout:
            self.seen.append(json.loads(line))

    def __enter__(self):
        self.wait_for(lambda said: said["asOf"], 30)
        return self

    def __exit__(self, *unused):
        self._process.stdin.close()
        self._process.wait(timeout=30)

    def wait_for(self, holds, seconds):
        """How long it took until the page said so."""
        began = time.time()
        while time.time() - began < seconds:
            if self.seen and self.seen[-1]["at"] > began - 1 and holds(self.seen[-1]):
                return time.time() - began
            time.sleep(0.1)
        raise AssertionError(f"not within {seconds} s: {self.seen[-1:]}")


@contextlib.contextmanager
def _page(lab):
    before = lab.must("ops-01", "cat", CONF)
    lab.write("ops-01", CONF, before + 'page = "0.0.0.0:7413"\ndeny-list = "/etc/jettyfleet/denied"\n')
    lab.write("ops-01", "/etc/jettyfleet/denied", "")
    lab.must("ops-01", "sh", "-c", "rm -rf /root/looker && jettyfleet pki issue --dir /etc/jettyfleet/authority "
             "--role viewer --name ann --out /root/looker")
    lab.must("ops-01", "systemctl", "restart", "jettyfleet-coordinator")
    try:
        lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("status").code == 0, 30)
        yield
    finally:
        lab.write("ops-01", CONF, before)
        lab.must("ops-01", "systemctl", "restart", "jettyfleet-coordinator")
        lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("status").code == 0, 30)


def test_full_the_first_screen_of_a_deployment_that_real_errors_have_stopped(lab):
    version = f"6.{time.time_ns() // 1_000_000}"
    for name, one_in in ((f"{version}.1", 0), (f"{version}.2", 3)):
        lab.put("ops-01", f"/root/counter-{name}.war", wars.with_errors(name, one_in))
    lab.must("ops-01", "jettyfleet", "deploy", f"/root/counter-{version}.1.war", "--bake", "1s", timeout=600)
    with _page(lab), Follower(lab, "ops-01", "python3", "-c", OTHERS):
        deployed = lab.jettyfleet("deploy", f"/root/counter-{version}.2.war", "--canary", "node-02", timeout=600)
        print(deployed.out, flush=True)
        check(deployed.code == 1 and "rolled back: " in deployed.out, str(deployed))
        failed = lab.json("rollout", "list")["operations"][-2]["id"]
    with _page(lab):
        picture = f"{tempfile.gettempdir()}/jettyfleet-first-screen.png"
        shown = json.loads(subprocess.check_output(
            ["ip", "netns", "exec", lab.namespace("ops-01"), REPOSITORY / "tests/page/first_screen.py",
             lab.jettyfleet("ui").out.strip(), f"{PAGE}/operation/{failed}", picture], timeout=120))
    print(f"the picture is {picture}", flush=True)
    check(len(shown["reasons"]) == 1 and "node-02" in shown["reasons"][0] and "5xx" in shown["reasons"][0], str(shown))
    check(shown["errorBars"] > 0 and any(f"{version}.1" in entry for entry in shown["entries"]), str(shown))
    check(shown["commands"] == [f"jettyfleet deploy FILE {lab.name}"], str(shown))


def test_full_a_browser_follows_a_drill_the_coordinators_absence_and_its_own_denial(lab):
    with _page(lab):
        # The drill of a single node can be nearly over before the browser has started.
        drill = lab.drill_in_background("--scenario", "evict")
        with Onlooker(lab, f"/operation/{drill}") as page:
            began = time.time()
            page.wait_for(lambda said: said["verdict"].startswith("PASSED"), 120)
            lags = [said["at"] - calendar.timegm(time.strptime(said["asOf"], "%Y-%m-%d %H:%M:%S"))
                    for said in page.seen if said["at"] > began and not said["verdict"].startswith("PASSED")]
            # Whole seconds are shown.
            check(len(lags) > 20 and max(lags) < 3, f"{len(lags)} looks; the page was {max(lags):.1f} s behind")
        with Onlooker(lab, "/", "--certs", "/root/looker") as page:
            lab.must("ops-01", "systemctl", "stop", "jettyfleet-coordinator")
            page.wait_for(lambda said: "is not responding" in said["state"], 15)
            lab.must("ops-01", "systemctl", "start", "jettyfleet-coordinator")
            page.wait_for(lambda said: not said["state"], 15)
            serial = lab.must("ops-01", "openssl", "x509", "-noout", "-serial", "-in", "/root/looker/cert.pem")
            lab.write("ops-01", "/etc/jettyfleet/denied", serial.strip().split("=")[1] + "\n")
            took = page.wait_for(lambda said: "signed out" in said["state"], 10)
            check(took < 5, f"shut out after {took:.1f} s")


def test_full_the_page_names_an_application_soon_after_its_load_balancer_has_left_it(lab):
    """A frozen JVM, one that answers 500, and one whose pages are gone."""
    node, war = lab.nodes[1], "/var/lib/jetty9/webapps/counter.war"

    def deploy(content):
        lab.put(node, f"{war}.new", content)
        lab.must(node, "mv", f"{war}.new", war)
    before = lab.must(node, "sh", "-c", f"cp -p {war} /root/kept.war; sha256sum < {war}")
    faults = {"frozen": lambda: lab.must(node, "systemctl", "kill", "--signal=STOP", "jetty9"),
              "500": lambda: deploy(wars.lacks_its_database()), "404": lambda: lab.must(node, "rm", war)}
    lab.harms(harm.HANG + 3 * harm.WRONG_ANSWERS)
    with _page(lab), Onlooker(lab, f"/cluster/{lab.clusters[0].name}") as page:
        for fault, begin in faults.items():
            with States(lab, lab.load_balancers[0], SERVER_STATES, node) as server:
                begin()
                page.wait_for(lambda said: f"jetty on {node}" in said["text"], 90)
                named = time.time()
                left = server.wait_for("DOWN", lambda line: float(line.split()[0]) if "DOWN" in line else None, 60)
            print(f"    {fault}: named {named - left:.1f} s after HAProxy had left it", flush=True)
            check(named - left < 10, f"{fault}: the page named it {named - left:.1f} s after HAProxy had left it")
            lab.must(node, "sh", "-c", f"systemctl kill --signal=CONT jetty9; cp -p /root/kept.war {war}.new && "
                     f"mv {war}.new {war}")
            lab.wait_until("the page to be content", lambda: lab.jettyfleet("status").code == 0, 120)
    check(lab.must(node, "sh", "-c", f"rm /root/kept.war; sha256sum < {war}") == before, "the archive is another one")
    idle(lab)
