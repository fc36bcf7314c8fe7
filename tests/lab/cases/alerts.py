"""Tests alerts.stop_on and --despite-alerts with Debian's Prometheus, using the manual's queries."""
import contextlib
import json
import re
import time
from typing import Any, Iterator

from harness import Lab, check
from labkit import layout, wars
from rollouts import FAILED, PASSED, back_of, push, same_everywhere
from schedules import _put_prometheus, _start_prometheus

CONFIGURATION = """
global: {scrape_interval: 1s, evaluation_interval: 1s}
rule_files: [rules.yml]
scrape_configs:
  - {job_name: jettyfleet, static_configs: [{targets: ["127.0.0.1:7412"]}]}
  - {job_name: shop, static_configs: [{targets: ["127.0.0.1:8097"]}]}
  - {job_name: haproxy, static_configs: [{targets: ["lb-01:8405"]}]}
"""
RULES = """
groups:
  - name: shop
    rules:
      - {alert: DiskAlmostFull, expr: vector(1), labels: {team: shop}}
      - {alert: CheckoutFails, expr: checkout_fails > 0, labels: {team: shop}}
      - {alert: JettyDown, expr: jettyfleet_node_serving == 0, for: 2s, labels: {team: shop}}
"""
HAPROXY_EXPORTER = """cd /etc/haproxy && cp haproxy.cfg alerts.before &&
printf '%s\\n' 'frontend metrics' 'mode http' 'bind :8405' 'http-request use-service prometheus-exporter' \\
  >>haproxy.cfg &&
systemctl reload haproxy"""
CHECKOUT = 'ALERTS{alertstate="firing", alertname="CheckoutFails"}'
WHY = ("--why", "lab test")


def _queries_of_the_manual() -> list[str]:
    page = (layout.REPOSITORY / "docs/reference/monitoring.md").read_text()
    return re.findall(r"^  stop_on: '(.*)'$", page, re.MULTILINE)


def _returns(lab: Lab, query: str) -> bool:
    answer = lab.run("ops-01", "curl", "-sfG", "--data-urlencode", f"query={query}", "127.0.0.1:9090/api/v1/query").out
    return bool(answer and json.loads(answer)["data"]["result"])


def _set_checkout(lab: Lab, fails: bool) -> None:
    lab.write("ops-01", "/run/prom/shop/metrics", f"checkout_fails {int(fails)}\n")
    lab.wait_until("the alert to follow", lambda: _returns(lab, CHECKOUT) == fails, 30)


def _describe(lab: Lab, stop_on: str) -> None:
    alerts = f"alerts: {{prometheus: 'http://127.0.0.1:9090', none_of: '{CHECKOUT}', stop_on: '{stop_on}'}}\n"
    lab.write("ops-01", "/root/alerts.yaml", f"{lab.must('ops-01', 'cat', '/root/cluster.yaml')}\n{alerts}")
    applied = lab.jettyfleet("apply", "-f", "/root/alerts.yaml", *WHY)
    check(applied.code == 0, str(applied))


@contextlib.contextmanager
def _starts_slowly(lab: Lab, node: str) -> Iterator[None]:
    """Keeps an evicted node out for long enough that an alert fires and the coordinator's next query sees it."""
    folder = "/run/systemd/system/jetty9.service.d"
    lab.must(node, "mkdir", "-p", folder)
    lab.write(node, f"{folder}/slow.conf", "[Service]\nExecStartPre=/bin/sleep 12\n")
    try:
        lab.must(node, "systemctl", "daemon-reload")
        yield
    finally:
        lab.must(node, "sh", "-c", f"rm {folder}/slow.conf; systemctl daemon-reload")


@contextlib.contextmanager
def _prometheus(lab: Lab) -> Iterator[None]:
    _put_prometheus(lab)
    lab.must("ops-01", "mkdir", "-p", "/run/prom/shop")
    lab.write("ops-01", "/run/prom/prometheus.yml", CONFIGURATION)
    lab.write("ops-01", "/run/prom/rules.yml", RULES)
    lab.write("ops-01", "/run/prom/shop/metrics", "checkout_fails 0\n")
    try:
        lab.must("ops-01", "sh", "-c", "echo 'metrics = \"127.0.0.1:7412\"' >>/etc/jettyfleet/coordinator.conf && "
                                       "systemctl restart jettyfleet-coordinator")
        lab.must("ops-01", "systemd-run", "--unit=shop-metrics", "--collect", "python3", "-m", "http.server", "8097",
                 "--bind", "127.0.0.1", "-d", "/run/prom/shop")
        _start_prometheus(lab)
        is_ready = 'count(jettyfleet_node_serving == 1) >= 3 and on() count(ALERTS) == 1 and on() checkout_fails'
        lab.wait_until("Prometheus to know all nodes", lambda: _returns(lab, is_ready), 60)
        yield
    finally:
        lab.run("ops-01", "systemctl", "stop", "prometheus", "shop-metrics")
        lab.jettyfleet("apply", "-f", "/root/cluster.yaml", *WHY)
        lab.run("ops-01", "sh", "-c", "sed -i /^metrics/d /etc/jettyfleet/coordinator.conf; "
                                      "rm -rf /run/prom* /root/alerts.yaml; systemctl restart jettyfleet-coordinator")


def _archive(lab: Lab, slow_ms: int = 0) -> str:
    version = f"1.{time.time_ns() // 1_000_000}"
    return push(lab, wars.counter(version, slow_ms), version)


def _await_nodes(lab: Lab, rollout: str, count: int) -> None:
    def are_done() -> bool:
        report = lab.report(rollout)
        check(report["state"] not in (PASSED, FAILED), f"it has ended early: {report.get('reason')}")
        return sum(node["step"] == "NODE_STEP_DONE" for node in report.get("nodes", [])) >= count
    lab.wait_until(f"{count} nodes to be done", are_done, 200)


def _check_rolled_back(lab: Lab, rollout: str, before: str) -> dict[str, Any]:
    report = lab.wait_for_end(rollout, 300)
    check(report["state"] == FAILED and "alerts.stop_on" in report["reason"], str(report))
    back = lab.wait_until("the rollback to begin", lambda: back_of(lab, rollout), 30)
    check(lab.wait_for_end(back, 300)["state"] == PASSED, "the rollback has not passed")
    check(same_everywhere(lab) == before, "the rollback has not restored the earlier archive")
    check(lab.report(rollout)["rollback"]["state"] == PASSED, "the report does not say how its rollback ended")
    return report


def test_full_a_new_alert_stops_a_bake_a_pause_and_the_last_node(lab: Lab) -> None:
    before = same_everywhere(lab)
    archive = _archive(lab)
    with _prometheus(lab):
        _describe(lab, _queries_of_the_manual()[0])
        for nodes, options in ((1, ("--bake", "5m")),
                               (1, ("--bake", "0s", "--canary", "1", "--pause-after-canaries")),
                               (len(lab.nodes), ("--bake", "8s"))):
            rollout = lab.rollout_in_background("--archive", archive, *options, *WHY)
            _await_nodes(lab, rollout, nodes)
            if "--canary" in options:
                lab.wait_until("the pause", lambda: lab.report(rollout)["state"].endswith("_PAUSED"), 30)
                lab.must("ops-01", "systemctl", "stop", "jettyfleet-coordinator")
            _set_checkout(lab, fails=True)
            # After a restart, the alert is new only if the journal has kept the baseline.
            lab.must("ops-01", "systemctl", "start", "jettyfleet-coordinator")
            reason = _check_rolled_back(lab, rollout, before)["reason"]
            check("CheckoutFails" in reason and "more" not in reason, reason)
            _set_checkout(lab, fails=False)


def test_full_a_fix_is_rolled_out_while_its_alert_fires(lab: Lab) -> None:
    start = ("rollout", "start", "--archive", _archive(lab), "--bake", "1s", "--gate-deadline", "10s")
    with _prometheus(lab):
        _describe(lab, _queries_of_the_manual()[0])
        _set_checkout(lab, fails=True)
        refused = lab.jettyfleet(*start, *WHY)
        check(refused.code == 4 and "--despite-alerts" in refused.out, str(refused))
        without_reason = lab.jettyfleet(*start, "--despite-alerts")
        check(without_reason.code == 2 and "--why" in without_reason.err, str(without_reason))
        fixed = lab.jettyfleet(*start, "--despite-alerts", *WHY, timeout=400)
        check(fixed.code == 0 and "started with --despite-alerts" in fixed.out, str(fixed))
        check("with --despite-alerts" in lab.jettyfleet("events").out, "the events do not name the flag")


def test_full_the_manuals_query_ignores_the_node_that_is_out(lab: Lab) -> None:
    node = lab.other_than_dc()
    drill = ("drill", "start", "--scenario", "evict", "--node", node, *WHY)
    example = _queries_of_the_manual()[0]
    with _prometheus(lab), _starts_slowly(lab, node):
        for query, code, words in ((example, 0, "PASSED"), (example.split(" unless ")[0], 1, "JettyDown")):
            _describe(lab, query)
            lab.wait_until("JettyDown to clear", lambda: not _returns(lab, 'ALERTS{alertname="JettyDown"}'), 30)
            drilled = lab.jettyfleet(*drill)
            check(drilled.code == code and words in drilled.out, f"{query}: {drilled}")


def test_full_the_manuals_query_finds_a_slow_canary(lab: Lab) -> None:
    before = same_everywhere(lab)
    lab.must("lb-01", "sh", "-c", HAPROXY_EXPORTER)
    try:
        with _prometheus(lab):
            _describe(lab, _queries_of_the_manual()[1])
            # The other clients stick to their nodes, so only new ones reach the canary.
            lab.must("ops-01", "systemd-run", "--unit=new-clients", "--collect", "sh", "-c",
                     "while sleep 0.2; do curl -so /dev/null http://lb-01/counter/; done")
            metric = 'haproxy_server_response_time_average_seconds{server="node-01"}'
            lab.wait_until("HAProxy's metrics", lambda: _returns(lab, metric), 30)
            rollout = lab.rollout_in_background("--archive", _archive(lab, slow_ms=400), "--bake", "5m", *WHY)
            _check_rolled_back(lab, rollout, before)
    finally:
        lab.run("ops-01", "systemctl", "stop", "new-clients")
        lab.run("lb-01", "sh", "-c", "cd /etc/haproxy && mv alerts.before haproxy.cfg && systemctl reload haproxy")
