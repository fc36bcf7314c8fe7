"""Access rules in a fleet of four clusters, three of which have only one agent. tests/loopback/access_test.py tries
every command and page."""
import contextlib

from harness import check
from people import CONF, _issue, _restart

FILE = "/etc/jettyfleet/access.yaml"
AGENT = "/root/jettyfleet-agent"  # ops-01 has no package of it
OTHERS = ("shop-1", "shop-2", "bank")
RULES = """groups:
  - {name: shop, members: [alice]}
rules:
  - {who: [apprentice], may: [drill], labels: site=lab}
  - {who: [pipeline], may: [deploy], labels: site=lab, archives: [counter]}
  - {who: [shop], may: [drill, deploy, patch], clusters: [shop-1, shop-2]}
  - {who: [auditor], may: [look]}
  - {who: [chief], may: [administer]}
"""
# "configure": to deploy something else than the archive `counter` at its described target.
MAY = {"apprentice": {"look"}, "pipeline": {"look"}, "alice": set(), "auditor": {"look"},
       "chief": {"look", "patch", "configure"}}
# Everybody who may look gets these plans, but the nodes are asked only for those with the right to start the rollout.
PLANS = [("patch", "--task", "access"), ("configure", "--archive", "settings:access", "--target", "/etc/jetty9"),
         ("configure", "--archive", "counter:folder", "--target", "/etc/jetty9")]
TASK = "/etc/jettyfleet/tasks.d/access"


def _clusters(lab, certificate):
    shown = lab.jettyfleet("--certs", certificate, "clusters").out
    return [name for name in (lab.name, *OTHERS) if f"{name} " in shown]


@contextlib.contextmanager
def _rules(lab):
    before = lab.must("ops-01", "cat", CONF)
    lab.write("ops-01", FILE, RULES)
    lab.write("ops-01", CONF, before + f'access = "{FILE}"\n')
    try:
        _restart(lab)
        for who in MAY:
            _issue(lab, f"/root/{who}", "operator", "--name", who)
        lab.copy("agent/jettyfleet-agent", "ops-01", AGENT)
        for cluster in OTHERS:
            _issue(lab, f"/root/{cluster}", "agent", "--cluster", cluster, "--name", "node")
            lab.must("ops-01", "mkdir", f"/root/{cluster}/state")
            lab.must("ops-01", "systemd-run", "--quiet", "--collect", f"--unit=other-{cluster}", AGENT, "--coordinator",
                     "ops-01:7411", "--cluster", cluster, "--node", "node", "--pki", f"/root/{cluster}", "--state",
                     f"/root/{cluster}/state", "run")
        lab.wait_until("four clusters to be there", lambda: _clusters(lab, "/root/chief") == [lab.name, *OTHERS], 30)
        yield
    finally:
        for cluster in OTHERS:
            lab.run("ops-01", "systemctl", "stop", f"other-{cluster}")
        lab.write("ops-01", CONF, before)
        _restart(lab)
        lab.must("ops-01", "rm", "-f", FILE)


def _wrong_plans(lab, who, rights):
    wrong = []
    for right, *options in PLANS:
        lab.must(lab.nodes[0], "rm", "-f", "/root/task-ran")
        said = lab.jettyfleet("--certs", f"/root/{who}", "rollout", "plan", lab.name, *options)
        ran = lab.run(lab.nodes[0], "test", "-e", "/root/task-ran").code == 0
        was_asked = ran or "site.set.by" in said.out
        if was_asked != (right in rights) or (said.code == 3) != ("look" not in rights) or "PLAINTEXT" in said.out:
            wrong.append(f"{who}: {said}")
    return wrong


@contextlib.contextmanager
def _something_to_plan(lab):
    lab.must("ops-01", "mkdir", "-p", "/root/settings/start.d")
    lab.write("ops-01", "/root/settings/start.d/access.ini", "site.set.by=test\n")
    for name, version in (("settings", "access"), ("counter", "folder")):
        lab.must("ops-01", "jettyfleet", "archive", "push", "/root/settings", "--name", name, "--version", version)
    for node in lab.nodes:
        lab.write(node, TASK, "#!/bin/sh\ntouch /root/task-ran\necho db.password=PLAINTEXT\n"
                              "echo warning: https://user:PLAINTEXT@mirror/ is slow\n")
        lab.must(node, "chmod", "755", TASK)
    try:
        yield
    finally:
        for node in lab.nodes:
            lab.must(node, "rm", "-f", TASK, "/root/task-ran")


def test_each_person_sees_their_clusters_and_gets_their_plans(lab):
    every = [lab.name, *OTHERS]
    sees = {"apprentice": [lab.name], "pipeline": [lab.name], "alice": ["shop-1", "shop-2"], "auditor": every,
            "chief": every}
    with _something_to_plan(lab), _rules(lab):
        wrong = []
        for who, rights in MAY.items():
            wrong += _wrong_plans(lab, who, rights)
            clusters = _clusters(lab, f"/root/{who}")
            if clusters != sees[who]:
                wrong.append(f"{who} sees {clusters}")
            for command in (("rollout", "history"), ("drill", "compare", "d-none", "d-other")):
                answer = lab.jettyfleet("--certs", f"/root/{who}", *command)
                if answer.code == 3:
                    wrong.append(f"{who}: {answer}")
        check(not wrong, "\n".join(wrong))


def test_a_right_that_is_taken_away_ends_at_once_and_a_broken_file_changes_nothing(lab):
    with _rules(lab):
        follows = lab.start("ops-01", "jettyfleet", "--certs", "/root/auditor", "events", lab.name, "--follow")
        lab.write("ops-01", FILE, "rules: [\n")
        lab.wait_until("status to name the file", lambda: FILE in lab.jettyfleet("status").out, 30)
        check(lab.jettyfleet("--certs", "/root/auditor", "status", lab.name).code == 0, "the auditor is shut out")
        check(follows.poll() is None, "the auditor's view has ended")
        lab.write("ops-01", FILE, RULES.replace("[auditor], may: [look]", "[auditor], may: [look], clusters: [other]"))
        follows.communicate(timeout=20)
        check(follows.returncode == 3, f"the view ended with {follows.returncode}")
