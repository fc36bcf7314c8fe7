#!/usr/bin/env python3
"""Tries each command of the client and each page of the web interface as each person whom the access file names."""
import ssl
import unittest
import urllib.error
import urllib.parse
import urllib.request
import zipfile

from fleet import CLUSTER, DRILL, UNREACHABLE_OR_REFUSED, FleetTest, free_port

RULES = """groups:
  - {name: shop, members: [alice]}
rules:
  - {who: [apprentice], may: [drill], labels: site=lab}
  - {who: [pipeline], may: [deploy], labels: site=lab, archives: [counter]}
  - {who: [shop], may: [drill, deploy, patch], clusters: [shop-1, shop-2]}
  - {who: [auditor], may: [look]}
  - {who: [chief, admin], may: [administer]}
"""
# "store" and "shop": to change these archives, as those who may deploy them anywhere.
# "configure": to deploy something else than the archive `counter` at its described target.
# "any": of no single cluster; "change": whoever may change something there.
MAY = {"apprentice": {"any", "look", "change", "drill"}, "pipeline": {"any", "look", "change", "deploy", "store"},
       "alice": {"any", "store", "shop"}, "auditor": {"any", "look"},
       "chief": {"any", "look", "change", "drill", "deploy", "patch", "administer", "store", "shop", "configure"}}
# An allowed command finds nothing to do, no node of that name, or no agent.
HERE = ("--cluster", "{cluster}", "--why", "test")
NO_NODE = ("--node", "nobody", "--gate-deadline", "1s", "--why", "test")
COMMANDS = [
    ("look", "status", "{cluster}"), ("look", "verify", "{cluster}"), ("look", "describe", "{cluster}"),
    ("look", "describe", "--stored", "{cluster}"), ("look", "discover", "{cluster}"), ("look", "check", "{cluster}"),
    ("look", "events", "{cluster}", "--last", "1"), ("look", "evidence", "list", "{cluster}"),
    ("look", "plan", "-f", "cluster.yaml"), ("look", "drill", "list", "{cluster}"),
    ("look", "drill", "start", "{cluster}", "--scenario", "evict", "--dry-run"), ("look", "route", "show", "{cluster}"),
    ("look", "rollout", "plan", "{cluster}", "--restart"), ("look", "schedule", "list", "{cluster}"),
    ("drill", "drill", "start", "{cluster}", "--scenario", "evict", *NO_NODE),
    ("drill", "route", "drain", "nobody", *HERE), ("drill", "route", "restore", "nobody", *HERE),
    ("drill", "route", "shift", "nobody", *HERE),
    ("deploy", "rollout", "start", "{cluster}", "--archive", "counter:none", "--why", "test"),
    ("configure", "rollout", "start", "{cluster}", "--archive", "counter:none", "--target", "/etc/any.war",
     "--why", "test"),
    ("store", "archive", "remove", "counter", "none"), ("shop", "archive", "remove", "shop", "none"),
    ("patch", "rollout", "start", "{cluster}", "--task", "none", *NO_NODE),
    ("administer", "apply", "-f", "cluster.yaml", "--why", "test"),
    ("administer", "restore", "{cluster}", "--why", "test"),
    ("administer", "route", "apply", "{cluster}", "--why", "test"),
    ("administer", "schedule", "resume"), ("administer", "evidence", "show", "none"),
    ("administer", "notify", "test"), ("administer", "backup", "{who}.db"),
    ("any", "drill", "scenarios"), ("any", "archive", "list"),
    ("any", "report", "--since", "2026-01-01"), ("any", "access", "test"), ("any", "ui"), ("any", "version"),
    ("look", "drill", "show", "{drill}"), ("look", "drill", "watch", "{drill}"), ("look", "drill", "report", "{drill}"),
    ("look", "rollout", "list", "{cluster}"),
    ("look", "rollout", "show", "{drill}"), ("look", "rollout", "watch", "{drill}"),
    ("look", "schedule", "history", "{cluster}"), ("change", "abort", "{drill}", "--why", "test"),
    ("change", "drill", "abort", "{drill}", "--why", "test"), ("change", "rollout", "pause", "{drill}"),
    ("change", "rollout", "abort", "{drill}", "--why", "test"), ("drill", "rollout", "resume", "{drill}"),
    ("deploy", "rollout", "rollback", "{drill}"), ("administer", "schedule", "pause", "{cluster}", "--why", "test"),
    ("administer", "schedule", "resume", "{cluster}"), ("administer", "schedule", "run-now", "{cluster}"),
    ("administer", "describe", "{cluster}", "--configuration", "--out", "{who}/files"),
    ("administer", "drill", "start", "--scenario", "coordinator", "--why", "test"),
    ("administer", "takeover", "{cluster}", "--why", "test"),
    ("store", "archive", "push", "pushed.war", "--name", "counter", "--version", "access"),
    ("look", "releases", "{cluster}"), ("look", "rollout", "report", "{drill}"),
    ("deploy", "deploy", "pushed.war", "{cluster}", "--name", "counter", "--wait", "0", *NO_NODE),
    ("deploy", "deploy", "counter:none", "{cluster}"),
    # The recorded cluster has no deployment, so these two end after a look. The lab's deploy.py has them with one.
    ("look", "deploy", "--continue", "{cluster}"), ("look", "rollback", "{cluster}"),
    ("any", "setup", "{cluster}", "--nodes", "nobody", "--print"),
    # These name no cluster. In a fleet of one they mean that one; tests/lab/cases/access.py has a larger fleet.
    ("look", "clusters"), ("look", "rollout", "history"), ("look", "drill", "compare", "{drill}", "{drill}"),
]
ADDRESSES = ("/cluster/{cluster}", "/journal/{cluster}", "/operation/{drill}", "/report/{drill}", "/", "/operations",
             "/schedules", "/journal")


class AccessTest(FleetTest):
    def setUp(self):
        super().setUp()
        (self.folder / "access.yaml").write_text(RULES)
        for who in MAY:
            self.issue(who, "--role", "operator", "--name", who)
        self.page = f"127.0.0.1:{free_port()}"
        self.start_coordinator(f"--access={self.folder}/access.yaml", f"--page={self.page}")

    def test_each_command_is_refused_exactly_for_those_without_its_right(self):
        (self.folder / "cluster.yaml").write_text(self.succeeds("describe", "--stored"))
        with zipfile.ZipFile(self.folder / "pushed.war", "w") as war:
            war.writestr("WEB-INF/web.xml", "<web-app/>")
        for who, rights in MAY.items():
            for right, *command in COMMANDS:
                with self.subTest(who=who, command=command):
                    done = self.client(*(word.format(cluster=CLUSTER, who=who, drill=DRILL) for word in command),
                                       who=who)
                    is_refused = done.returncode == UNREACHABLE_OR_REFUSED and " may not " in done.stderr
                    self.assertEqual(is_refused, right not in rights, done)
        events = self.succeeds("events")
        for names in ("refused.* pipeline .*patch", "access rule .* auditor .*look", "counter access .*pushed"):
            self.assertRegex(events, names)

    def test_only_those_who_may_look_find_the_cluster_on_a_page(self):
        for who, rights in MAY.items():
            with self.subTest(who=who):
                self.assertEqual(bool(self.pages_with_the_cluster(who)), "look" in rights)

    def pages_with_the_cluster(self, who):
        browser = urllib.request.build_opener(
            urllib.request.ProxyHandler({}), urllib.request.HTTPCookieProcessor(),
            urllib.request.HTTPSHandler(context=ssl._create_unverified_context()))
        sign_in = urllib.parse.urlsplit(self.succeeds("ui", who=who).strip())._replace(netloc=self.page)
        browser.open(sign_in.geturl(), timeout=60).close()

        def shows_the_cluster(address):
            try:
                response = browser.open(f"{sign_in.scheme}://{self.page}{address}", timeout=60)
            except urllib.error.HTTPError as error:
                response = error
            with response:
                page = response.read().decode()
            return f"/cluster/{CLUSTER}" in page or f" on {CLUSTER}<" in page or f" on {CLUSTER} " in page

        return [address for address in ADDRESSES if shows_the_cluster(address.format(cluster=CLUSTER, drill=DRILL))]


class HiddenClustersTest(FleetTest):
    """Twelve clusters that the users may not see are ranked before their own."""

    def setUp(self):
        super().setUp()
        (self.folder / "access.yaml").write_text(f"""rules:
  - {{who: [one], may: [administer], clusters: [{CLUSTER}]}}
  - {{who: [two], may: [deploy], clusters: [a-00, {CLUSTER}]}}
  - {{who: [admin], may: [administer]}}
""")
        for who in ("one", "two"):
            self.issue(who, "--role", "operator", "--name", who)
        self.start_coordinator(f"--access={self.folder}/access.yaml",
                               other_clusters=[f"a-{number:02}" for number in range(12)])

    def test_status_shows_and_counts_only_the_users_clusters(self):
        self.assertIn("Total 13", self.client("status", who="admin").stdout)
        shown = self.client("status", who="one").stdout
        self.assertIn(f"cluster {CLUSTER}: health unknown", shown)
        self.assertNotIn("Total", shown)

    def test_a_command_without_a_cluster_means_the_users_only_one(self):
        self.assertIn("has not deployed", self.client("rollback", who="one").stderr)
        self.assertIn("more than one cluster", self.client("rollback", who="two").stderr)

    def test_the_administrator_of_one_cluster_may_read_its_evidence(self):
        self.assertIn("there is no evidence",
                      self.client("evidence", "show", "none", "--cluster", CLUSTER, who="one").stderr)
        self.assertIn(" may not ", self.client("evidence", "show", "none", "--cluster", "a-00", who="one").stderr)


if __name__ == "__main__":
    unittest.main()
