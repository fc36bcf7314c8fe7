"""Runs another application on a bare lab, behind the backend that jettyfleet renders, with wrk and the JDK's client."""
import concurrent.futures
import contextlib
import json
import pathlib
import re
import time

from beginning import bring_there
from harness import check
from pacemaker import idle, pcs
from rollouts import PASSED, back_of

JAVA_OPTIONS = "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"
RESOURCE = "real"
DESCRIPTION = "/root/real.yaml"
HAPROXY = "/etc/haproxy/haproxy.cfg"
AGENT_CONF = "/etc/jettyfleet/agent.conf"
WRK_SCRIPT = """wrk.method = "POST"
wrk.body = "firstname=Ada"
wrk.headers["Content-Type"] = "application/x-www-form-urlencoded"
function delay() return 300 end
"""


def on_nodes(lab, script, files=None):
    """Copies `files`, which maps paths to contents, to every node, and runs a shell script there."""
    def run(node):
        for path, content in (files or {}).items():
            lab.put(node, path, content if isinstance(content, bytes) else content.encode())
        return lab.must(node, "sh", "-ec", script, timeout=300).strip()
    with concurrent.futures.ThreadPoolExecutor(len(lab.nodes)) as pool:
        return list(pool.map(run, lab.nodes))


def succeeds(lab, *argv):
    result = lab.jettyfleet(*argv, timeout=900)
    check(result.code == 0, str(result))
    return result.out


@contextlib.contextmanager
def consent(lab, path):
    """Lets rollouts replace what is at `path`."""
    def change(command):
        on_nodes(lab, f"{command}; systemctl restart jettyfleet-agent")
        lab.wait_until("the agents to be back", lambda: lab.jettyfleet("status").code == 0, 60)
    change(f"echo 'archives-below = \"{path}\"' >> {AGENT_CONF}")
    yield
    change(f"sed -i /^archives-below/d {AGENT_CONF}")


def _describe(lab, resource, page):
    hosts = lab.must("ops-01", "getent", "hosts", *lab.nodes).splitlines()
    lab.write("ops-01", DESCRIPTION, json.dumps({
        "apiVersion": "jettyfleet/v1", "kind": "Cluster", "cluster": lab.name,
        "addresses": {line.split()[1]: line.split()[0] for line in hosts},
        "resources": [{"name": RESOURCE, "sessions": {"affinity": "none", "store": "none"}, **resource}],
        "load_balancers": [{"host": "lb-01", "resource": RESOURCE, "backend": RESOURCE,
                            "servers": {node: node for node in lab.nodes}}],
        "traffic": {"url": f"http://lb-01{page}", "requests_per_second": 5, "timeout": "20s"}}))


def _restart_haproxy(lab, configuration):
    lab.write("lb-01", HAPROXY, configuration)
    lab.must("lb-01", "systemctl", "restart", "haproxy")


@contextlib.contextmanager
def running(lab, resource, page, uninstall):
    """Applies a description with these keys of a resource. After a passed test, the lab runs its own Jetty again."""
    before = lab.must("lb-01", "cat", HAPROXY)
    _describe(lab, resource, page)
    frontend = f"\nfrontend real\n    bind :80\n    default_backend {RESOURCE}\n"
    backend = succeeds(lab, "route", "render", "haproxy", "-f", DESCRIPTION)
    # The rendered backend reuses connections by default, and would inherit the lab's opposite setting.
    defaults = before.split("\nfrontend ")[0].replace("    option http-server-close\n", "")
    _restart_haproxy(lab, defaults + frontend + backend)
    succeeds(lab, "apply", "-f", DESCRIPTION, "--why", "lab test")
    yield
    succeeds(lab, "verify")
    pcs(lab, "resource", "delete", RESOURCE)
    on_nodes(lab, f"{uninstall}; systemctl daemon-reload; systemctl reset-failed")
    marks = f"//nvpair[starts-with(@name, 'jettyfleet-release-{RESOURCE}-')]"
    lab.must(lab.dc(), "cibadmin", "--delete-all", "--force", "--xpath", marks)
    idle(lab)
    _restart_haproxy(lab, before)
    bring_there(lab, bare=False)


@contextlib.contextmanager
def real_clients(lab, page):
    """Posts to the page meanwhile, and fails if a single request does."""
    url = f"http://lb-01:80{page}"  # wrk would look the port up in /etc/services, which the hosts lack.
    lab.write("ops-01", "/root/post.lua", WRK_SCRIPT)
    lab.write("ops-01", "/root/RealClient.java", pathlib.Path(__file__).with_name("RealClient.java").read_text())
    clients = {"wrk": ["wrk", "-t1", "-c3", "-d1h", "--timeout", "30s", "-s", "/root/post.lua", url],
               "jdk": ["java", "-Xmx96m", *JAVA_OPTIONS.split(), "/root/RealClient.java", url]}
    for name, argv in clients.items():
        lab.must("ops-01", "systemd-run", "--quiet", "--collect", f"--unit=real-{name}", "-p", "KillSignal=SIGINT",
                 "-p", f"StandardOutput=truncate:/root/{name}.out", *argv)
    try:
        lab.wait_until("the JDK's client to start", lambda: lab.run("ops-01", "cat", "/root/jdk.out").out, 90)
        yield
    finally:
        lab.run("ops-01", "systemctl", "stop", "real-wrk", "real-jdk")
    wrk, jdk = lab.must("ops-01", "cat", "/root/wrk.out"), lab.must("ops-01", "cat", "/root/jdk.out").splitlines()
    sent = re.search(r"(\d+) requests in", wrk)
    check(sent and int(sent[1]) > 20 and "Non-2xx" not in wrk and "Socket errors" not in wrk, wrk)
    check(len(jdk) > 20 and set(jdk) == {"200"}, f"the JDK's client got {set(jdk)} in {len(jdk)} requests")
    print(f"    no request failed: {sent[1]} of wrk, {len(jdk)} of the JDK's client", flush=True)


def push(lab, path, name, version=None):
    """Pushes a file of ops-01, and returns the options that roll it out."""
    version = version or str(time.time_ns() // 1_000_000)
    succeeds(lab, "archive", "push", path, "--name", name, "--version", version)
    return "--archive", f"{name}:{version}"


def roll_out(lab, *options):
    rollout = lab.rollout_in_background(*options, "--bake", "0s", "--baseline", "1s",
                                        "--why", "lab test")
    succeeds(lab, "rollout", "watch", rollout)
    return rollout


def roll_back(lab, rollout):
    succeeds(lab, "rollout", "rollback", rollout, "--why", "lab test")
    check(lab.report(back_of(lab, rollout))["state"] == PASSED, f"{rollout} was not rolled back")


def nodes_that_show(lab, port, path, text):
    return [node for node in lab.nodes
            if text in lab.run("ops-01", "curl", "-sf", "-m", "20", f"http://{node}:{port}{path}").out]
