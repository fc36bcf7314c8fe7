"""Runs HAProxy with the files that `route render haproxy --out` writes, unchanged."""
import contextlib
import time
from collections.abc import Iterator

from harness import Lab, check
from suite import harm
from web_servers import install_rendered

MAIN = "/etc/haproxy/haproxy.cfg"
DIRECTORY = "/etc/haproxy/conf.d"
DROP_INS = "/etc/systemd/system/haproxy.service.d"
SAVE_STATES = "/usr/local/sbin/save-server-states"
CHECKS_ONE_FILE = """[Service]
ExecReload=
ExecReload=/usr/sbin/haproxy -Ws -f $CONFIG -c -q $EXTRAOPTS
ExecReload=/bin/kill -USR2 $MAINPID
"""
SIZES = (50_000, 200_000, 1_000_000, 20_000_000)
BREAKS_OFF = '<% out.print("first half"); out.flush(); Thread.sleep(200); if (true) throw new Error("lab test"); %>'
CURL_PARTIAL_FILE = 18


def _restart(lab: Lab, balancer: str) -> None:
    lab.harms(harm.errors(1))
    lab.must(balancer, "sh", "-c", "systemctl daemon-reload && systemctl restart haproxy")
    lab.wait_until("every server to be up", lambda: lab.jettyfleet("route", "show").code == 0, 30)


def rendered_backend(lab: Lab, balancer: str) -> str:
    return lab.must("ops-01", "jettyfleet", "route", "render", "haproxy", "-f", "/root/cluster.yaml",
                    "--host", balancer)


@contextlib.contextmanager
def rendered_haproxy(lab: Lab, description: str = "/root/cluster.yaml") -> Iterator[str]:
    """Replaces the lab's backend, drop-in and script on the first load balancer, and yields its name."""
    balancer = lab.load_balancers[0]
    lab.must(balancer, "sh", "-c", f"cp -p {MAIN} /root/main.kept; mv {DROP_INS} /root/drop-ins.kept; "
             f"mv {SAVE_STATES} /root/script.kept")
    try:
        install_rendered(lab, "haproxy", description, "/", balancer)
        # Only the rendered files may provide what keeps states and protects against a power cut.
        lab.must(balancer, "sed", "-i", "-E", "-e", "/^backend jetty$/,/^$/d",
                 "-e", "/srvtcpka|http-server-close|redispatch|retry-on|timeout check|server-state-file/d", MAIN)
        _restart(lab, balancer)
        yield balancer
    finally:
        lab.must(balancer, "sh", "-c", f"rm -rf {DIRECTORY} {DROP_INS}; mv /root/drop-ins.kept {DROP_INS}; "
                 f"mv /root/main.kept {MAIN}; mv /root/script.kept {SAVE_STATES}")
        _restart(lab, balancer)


def description_with_connections_per_request(lab: Lab) -> str:
    path = "/root/per-request.yaml"
    lab.write("ops-01", path, lab.must("ops-01", "cat", "/root/cluster.yaml").replace(
        "    backend:", "    connections: per-request\n    backend:"))
    return path


def _start_uploads(lab: Lab, balancer: str, node: str, query: str) -> dict:
    return {size: lab.start("ops-01", "sh", "-c",
                            f"head -c {size} /dev/zero | curl -sS -m 40 -H Expect: -H Content-Type:application/zip "
                            f"-b JFSRV={node} --data-binary @- 'http://{balancer}/counter/upload.jsp{query}'")
            for size in SIZES}


def _check_arrived(uploads: dict, when: str) -> None:
    for size, upload in uploads.items():
        out, err = upload.communicate(timeout=60)
        check(out.strip() == str(size), f"an upload of {size} bytes {when} got {out[:80]!r} {err}")


def _finding(lab: Lab, name: str) -> str:
    return lab.jettyfleet("check", "--only", name).out


def test_uploads_reach_a_slow_reader_and_a_paused_jvm(lab):
    node = lab.nodes[0]
    with rendered_haproxy(lab) as balancer:
        _check_arrived(_start_uploads(lab, balancer, node, "?wait=5"), "that is read after 5 s")
        # The uploads have chosen their server before its health checks can fail.
        uploads = _start_uploads(lab, balancer, node, "?wait=3")
        time.sleep(2)
        lab.must(node, "sh", "-c", "pid=$(systemctl show -P MainPID jetty9); kill -STOP $pid; sleep 4; kill -CONT $pid")
        _check_arrived(uploads, "to a JVM that paused for 4 s")
        check("tcp-ut" not in lab.run(balancer, "jettyfleet-agent", "doctor").out, "doctor speaks of tcp-ut")
        lab.must(balancer, "sh", "-c",
                 f"sed -i '/^    server /s/$/ tcp-ut 2500ms/' {DIRECTORY}/jettyfleet-*.cfg; systemctl reload haproxy")
        doctor = lab.run(balancer, "jettyfleet-agent", "doctor").out
        check("breaks uploads: jetty" in doctor, doctor)
        finding = _finding(lab, "routing.uploads")
        check(f"{node} has tcp-ut 2500ms" in finding, finding)


def test_full_a_client_notices_a_truncated_response_with_connections_per_request(lab):
    node, application = lab.nodes[0], "/var/lib/jetty9/webapps/download"
    lab.must(node, "mkdir", application)
    try:
        lab.write(node, f"{application}/index.jsp", BREAKS_OFF)
        lab.wait_until("Jetty to deploy the page",
                       lambda: lab.run(node, "curl", "-s", "localhost:8080/download/").out == "first half", 60)
        with rendered_haproxy(lab, description_with_connections_per_request(lab)) as balancer:
            fetched = lab.run("ops-01", "curl", "-sS", "-b", f"JFSRV={node}", f"http://{balancer}/download/")
        check((fetched.out, fetched.code) == ("first half", CURL_PARTIAL_FILE), str(fetched))
    finally:
        lab.must(node, "rm", "-r", application)


def test_a_reload_checks_the_files_that_haproxy_reads(lab):
    with rendered_haproxy(lab) as balancer:
        lab.must(balancer, "systemctl", "reload", "haproxy")
        check(DIRECTORY not in _finding(lab, "routing.saved-states"), "the printed drop-in is found wanting")
        lab.write(balancer, f"{DIRECTORY}/mistake.cfg", "backend other\n    no-such-keyword\n")
        check(lab.run(balancer, "systemctl", "reload", "haproxy").code != 0, "a broken file passed the reload")
        check(lab.run(balancer, "test", "-e", "/var/lib/haproxy/server-state").code != 0, "states were left behind")
        lab.write(balancer, f"{DROP_INS}/jettyfleet-keep-states.conf", CHECKS_ONE_FILE)
        lab.must(balancer, "systemctl", "daemon-reload")
        finding = _finding(lab, "routing.saved-states")
        check(f"HAProxy reads {DIRECTORY}" in finding, finding)
