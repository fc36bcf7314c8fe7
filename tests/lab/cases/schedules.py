"""Drills that begin by themselves, and who is told of them: people, and Prometheus."""
import datetime
import json
import subprocess
import time

from harness import Failure, check
from labkit import layout
from suite import harm

RECEIVER = """
import http.server
class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        text = self.rfile.read(int(self.headers["Content-Length"]))
        with open("/run/notices", "ab") as out:
            out.write(text + b"\\n")
        self.send_response(204)
        self.end_headers()
http.server.ThreadingHTTPServer(("127.0.0.1", 8099), Handler).serve_forever()
"""
RECIPIENTS = "[records]\nprogram = webhook\nrecipient = http://127.0.0.1:8099/\n"
SCHEDULE = """
schedules:
  - {{name: {name}, opens: "{opens}", lasts: 10m, scenarios: [unit-freeze], nodes: random, quiet: 0s, spread: 0s}}
"""
PROMETHEUS = """
global: {{scrape_interval: 2s, evaluation_interval: 2s}}
rule_files: [rules.yml]
scrape_configs:
  - job_name: jettyfleet
    scheme: https
    tls_config: {{ca_file: {pki}/ca.pem, cert_file: {pki}/cert.pem, key_file: {pki}/key.pem, server_name: ops-01}}
    static_configs: [{{targets: ["ops-01:7412"]}}]
"""
METRICS_ARE_RIGHT = """cd /run/prom/viewer
curl -sSf --cacert ca.pem --cert cert.pem --key key.pem https://ops-01:7412/metrics >/run/metrics &&
/run/promtool check metrics </run/metrics
"""


def _schedule_soon(lab):
    """In half a minute, so that it can be applied before. Returns its name, which no earlier test has used."""
    opens = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(seconds=30)
    name = f"soon-{opens:%H%M%S}"
    schedule = SCHEDULE.format(name=name, opens=opens.strftime("%Y-%m-%d %H:%M:%S UTC"))
    lab.write("ops-01", "/root/scheduled.yaml", lab.must("ops-01", "cat", "/root/cluster.yaml") + schedule)
    applied = lab.jettyfleet("apply", "-f", "/root/scheduled.yaml", "--why", "lab test")
    check(applied.code == 0, str(applied))
    return name


def _its_drill(lab, schedule):
    def look():
        return next(iter(_opening(lab, schedule).get("operationIds", [])), None)
    try:
        return lab.wait_until("the schedule to open and to drill", look, 120)
    except Failure as failure:
        raise Failure(f"{failure}: {lab.json('schedule', 'list')} {lab.json('schedule', 'history')}") from None


def _opening(lab, schedule):
    """Returns an empty dictionary until the schedule has opened."""
    openings = [one["opening"] for one in lab.json("schedule", "history").get("openings", [])]
    return next((opening for opening in openings if opening["schedule"] == schedule), {})


def _unscheduled(lab):
    lab.must("ops-01", "rm", "-f", "/etc/jettyfleet/notify.conf", "/run/notices")
    lab.run("ops-01", "systemctl", "stop", "receiver")
    applied = lab.jettyfleet("apply", "-f", "/root/cluster.yaml", "--why", "lab test")
    check(applied.code == 0, str(applied))


def test_a_schedule_drills_by_itself_and_tells(lab):
    lab.write("ops-01", "/etc/jettyfleet/notify.conf", RECIPIENTS)
    lab.harms(harm.HANG)
    schedule = _schedule_soon(lab)
    try:
        drill = _its_drill(lab, schedule)
        lab.wait_for_step(drill, "LEAVE")
        lab.kill_coordinator()
        report = lab.wait_for_end(drill)
        check(report["state"] == "OPERATION_STATE_PASSED", str(report))
        check(any("was restarted" in remark for remark in report["remarks"]), str(report))
        lab.wait_until("its window to be over", lambda: _opening(lab, schedule)["result"] == "RESULT_PASSED", 20)
        # Nobody was there to take the notices.
        lab.write("ops-01", "/run/receiver.py", RECEIVER)
        lab.must("ops-01", "systemd-run", "--unit=receiver", "--collect", "python3", "/run/receiver.py")

        def told():
            lines = lab.run("ops-01", "cat", "/run/notices").out.splitlines()
            kinds = [notice["kind"] for notice in map(json.loads, lines) if notice.get("operation") == drill]
            return kinds if len(kinds) >= 2 else None
        kinds = lab.wait_until("who was away to be told", told, 90)
        check(sorted(kinds) == ["drill-began", "drill-passed"], f"told of {kinds}")
    finally:
        _unscheduled(lab)


def _prometheus():
    """The packaged one, taken out of its package: installed, it would run on this machine."""
    folder = layout.CACHE / "prometheus"
    if not (folder / "usr/bin/promtool").exists():
        folder.mkdir(parents=True, exist_ok=True)
        subprocess.run("apt-get download prometheus && dpkg -x prometheus_*.deb . && rm prometheus_*.deb",
                       shell=True, cwd=folder, check=True, capture_output=True)
    return folder / "usr/bin"


def _put_prometheus(lab):
    programs = _prometheus()
    for program in ("prometheus", "promtool"):
        lab.put("ops-01", f"/run/{program}", (programs / program).read_bytes())
        lab.must("ops-01", "chmod", "755", f"/run/{program}")
    lab.must("ops-01", "mkdir", "-p", "/run/prom/tested")


def _start_prometheus(lab):
    """With /run/prom/prometheus.yml."""
    lab.must("ops-01", "systemd-run", "--unit=prometheus", "--collect", "--working-directory=/run/prom",
             "/run/prometheus", "--config.file=prometheus.yml", "--storage.tsdb.path=/run/prom/data",
             "--web.listen-address=127.0.0.1:9090")


def test_full_no_node_goes_while_prometheus_has_an_alert(lab):
    _put_prometheus(lab)
    lab.write("ops-01", "/run/prom/prometheus.yml", "scrape_configs: []\n")
    _start_prometheus(lab)
    described = lab.must("ops-01", "cat", "/root/cluster.yaml")
    drill = ("drill", "start", "--scenario", "evict", "--node", lab.other_than_dc(), "--gate-deadline", "10s", "--why",
             "lab test")
    try:
        ready = ("curl", "-sf", "http://127.0.0.1:9090/-/ready")
        lab.wait_until("Prometheus", lambda: lab.run("ops-01", *ready).code == 0, 30)
        for query, code, words in (("vector(1) > 0", 4, "alerts are firing in Prometheus"),
                                   ("vector(1) > 2", 0, "PASSED")):
            alerts = f"\nalerts: {{prometheus: 'http://127.0.0.1:9090', none_of: '{query}'}}\n"
            lab.write("ops-01", "/root/alerts.yaml", described + alerts)
            applied = lab.jettyfleet("apply", "-f", "/root/alerts.yaml", "--why", "lab test")
            check(applied.code == 0, str(applied))
            drilled = lab.jettyfleet(*drill)
            check(drilled.code == code and words in drilled.out + drilled.err, f"{query}: {drilled}")
    finally:
        lab.run("ops-01", "systemctl", "stop", "prometheus")
        lab.run("ops-01", "sh", "-c", "rm -rf /run/prom* /root/alerts.yaml")
        lab.jettyfleet("apply", "-f", "/root/cluster.yaml", "--why", "lab test")


def test_full_prometheus_scrapes_and_the_shipped_alert_fires(lab):
    _put_prometheus(lab)
    rules = lab.must("ops-01", "cat", "/usr/share/jettyfleet/prometheus/rules.yml")
    lab.write("ops-01", "/run/prom/tested/rules.yml", rules)
    lab.write("ops-01", "/run/prom/tested/rules_test.yml",
              (layout.REPOSITORY / "deploy/prometheus/rules_test.yml").read_text())
    lab.must("ops-01", "/run/promtool", "test", "rules", "/run/prom/tested/rules_test.yml")
    lab.write("ops-01", "/run/prom/rules.yml", rules.replace("for: 5m", "for: 10s"))
    lab.write("ops-01", "/run/prom/prometheus.yml", PROMETHEUS.format(pki="/run/prom/viewer"))
    for out, identity in (("viewer", "--role viewer --name prometheus"), ("own", "--role coordinator --dns ops-01")):
        lab.must("ops-01", "sh", "-c",
                 f"jettyfleet pki issue --dir /etc/jettyfleet/authority {identity} --out /run/prom/{out}")
    lab.must("ops-01", "sh", "-c", "cp /run/prom/own/*.pem /etc/jettyfleet/coordinator/ && "
                                   "echo 'metrics = \"0.0.0.0:7412\"' >>/etc/jettyfleet/coordinator.conf && "
                                   "systemctl restart jettyfleet-coordinator")
    node = lab.other_than_dc()
    try:
        lab.wait_until("the metrics to be right",
                       lambda: lab.run("ops-01", "sh", "-c", METRICS_ARE_RIGHT).code == 0, 30)
        _start_prometheus(lab)

        def firing():
            answer = lab.run("ops-01", "curl", "-sS", "http://127.0.0.1:9090/api/v1/alerts").out
            alerts = json.loads(answer)["data"]["alerts"] if answer else []
            return [alert["labels"]["alertname"] for alert in alerts if alert["state"] == "firing"]
        time.sleep(20)
        check("JettyClusterNotHealthy" not in firing(), "it fires for a healthy cluster")
        lab.harms(harm.HANG)
        lab.do("partition", node)
        lab.wait_until("the alert", lambda: "JettyClusterNotHealthy" in firing(), 120)
        lab.do("heal", node)
        lab.do("boot", node)
        lab.wait_until("the alert to clear", lambda: "JettyClusterNotHealthy" not in firing(), 240)
    finally:
        lab.run("ops-01", "systemctl", "stop", "prometheus")
        lab.run("ops-01", "sh", "-c", "sed -i /^metrics/d /etc/jettyfleet/coordinator.conf; rm -rf /run/prom* "
                                      "/run/metrics; systemctl restart jettyfleet-coordinator")


def test_full_a_dead_coordinator_misses_the_window_and_says_so(lab):
    schedule = _schedule_soon(lab)
    try:
        lab.must("ops-01", "systemctl", "stop", "jettyfleet-coordinator")
        # A drill could begin until 3 min 35 s before the window's end.
        time.sleep(30 + 390)
        lab.must("ops-01", "systemctl", "start", "jettyfleet-coordinator")
        lab.wait_until("the window to be missed", lambda: _opening(lab, schedule), 60)
        opening = _opening(lab, schedule)
        check(opening["result"] == "RESULT_MISSED" and "coordinator was not running" in opening["reason"], str(opening))
        check("missed its window" in lab.jettyfleet("events").out, "no event tells of it")
    finally:
        lab.run("ops-01", "systemctl", "start", "jettyfleet-coordinator")
        _unscheduled(lab)
