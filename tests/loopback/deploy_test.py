#!/usr/bin/env python3
"""Tests what `deploy` does before it needs an agent: names, JUnit, and a pipeline's one secret."""
import json
import subprocess
import unittest
import xml.etree.ElementTree
import zipfile

from fleet import CLUSTER, FleetTest

REFUSED = 4
NO_WAIT = ("--wait", "0", "--gate-deadline", "1s", "--target", "/srv/webapps/app.war")


class DeployTest(FleetTest):
    def setUp(self):
        super().setUp()
        self.start_coordinator()

    def war(self, name, content, manifest=""):
        with zipfile.ZipFile(self.folder / name, "w") as war:
            war.writestr(zipfile.ZipInfo("META-INF/MANIFEST.MF"), manifest)
            war.writestr(zipfile.ZipInfo("WEB-INF/web.xml"), content)
        return name

    def stored(self):
        entries = json.loads(self.succeeds("archive", "list", "-o", "json"))["entries"]
        return [f"{entry['name']} {entry['version']}".replace(entry["sha256"][:8], "DIGEST") for entry in entries]

    def test_each_build_gets_a_version_of_its_own(self):
        for file in (("a-1.0.war", "1"), ("a-1.0.war", "1"), ("a-1.0.war", "2"), ("b-2-SNAPSHOT.war", "3"),
                     ("b-2-SNAPSHOT.war", "4"), ("c.war", "5"), ("d.war", "6", "Implementation-Version: 3.1\n")):
            self.client("deploy", self.war(*file), *NO_WAIT)
        self.assertEqual(self.stored(), ["a 1.0", "a 1.0+DIGEST", "b 2-SNAPSHOT+DIGEST", "b 2-SNAPSHOT+DIGEST",
                                         "c build+DIGEST", "d 3.1"])

    def test_a_dry_run_uses_up_no_version(self):
        self.client("deploy", self.war("a-1.0.war", "1"), "--dry-run", "--cannot-go-back")
        self.client("deploy", self.war("a-1.0.war", "2"), *NO_WAIT)
        self.assertEqual(self.stored(), ["a 1.0"])
        entry = json.loads(self.succeeds("archive", "list", "-o", "json"))["entries"][0]
        self.assertFalse(entry.get("cannotGoBack"))

    def test_cannot_go_back_is_not_ignored_for_a_stored_version(self):
        file = self.war("a-1.0.war", "1")
        self.client("deploy", file, *NO_WAIT)
        unmarked = self.client("deploy", "a:1.0", "--cannot-go-back", *NO_WAIT)
        self.assertEqual(unmarked.returncode, 2, unmarked)
        self.assertIn("deploy its file", unmarked.stderr)
        self.client("deploy", file, "--cannot-go-back", *NO_WAIT)
        # The command now gets as far as the cluster, which has no agents.
        self.assertEqual(self.client("deploy", "a:1.0", "--cannot-go-back", *NO_WAIT).returncode, REFUSED)

    def test_only_a_web_application_replaces_a_war(self):
        with zipfile.ZipFile(self.folder / "app-1.0-javadoc.jar", "w") as jar:
            jar.writestr("index.html", "<p>Javadoc</p>")
        refused = self.client("deploy", "app-1.0-javadoc.jar", *NO_WAIT)
        self.assertEqual(refused.returncode, REFUSED, refused)
        self.assertIn("--kind file", refused.stderr)
        self.assertNotIn("--kind file", self.client("deploy", "app-1.0-javadoc.jar", "--kind", "file", *NO_WAIT).stderr)

    def test_a_refusal_has_a_last_line_and_a_junit_failure(self):
        refused = self.client("deploy", self.war("app.war", "1"), *NO_WAIT, "--junit", "out.xml")
        self.assertEqual(refused.returncode, REFUSED, refused)
        self.assertEqual(refused.stdout.splitlines()[-1], f"refused: the release on {CLUSTER} is unchanged")
        self.assertEqual(xml.etree.ElementTree.parse(self.folder / "out.xml").find("testsuite").get("failures"), "1")

    def test_a_junit_file_that_cannot_be_written_stops_it_before_the_upload(self):
        self.assertEqual(self.client("deploy", self.war("app.war", "1"), "--junit", "no/out.xml").returncode, 2)
        self.assertEqual(self.stored(), [])

    def test_one_secret_is_enough_in_any_form(self):
        self.succeeds("pki", "issue", "--dir", "authority", "--role", "operator", "--name", "ci", "--bundle", "secret")
        bundle = (self.folder / "secret").read_text()
        self.assertEqual((bundle.count("\n"), (self.folder / "secret").stat().st_mode & 0o777), (1, 0o600))
        wrapped = "\r\n".join(bundle[at:at + 76] for at in range(0, len(bundle), 76))
        for value in ("secret", bundle, f'"{bundle.strip()}"', wrapped):
            shown = self.client_with({"JETTYFLEET_CREDENTIALS": value}, "releases")
            self.assertEqual(shown.returncode, 0, shown)
            self.assertIn(CLUSTER, shown.stdout)
        cut = self.client_with({"JETTYFLEET_CREDENTIALS": bundle[:len(bundle) // 2]}, "releases")
        self.assertEqual(cut.returncode, 2, cut)
        self.assertNotIn(bundle[:20], cut.stderr)

    def test_a_secret_in_the_wrong_place_is_not_printed(self):
        self.succeeds("pki", "issue", "--dir", "authority", "--role", "operator", "--name", "ci", "--bundle", "secret")
        bundle, key = (self.folder / "secret").read_text().strip(), (self.folder / "admin/key.pem").read_text()
        wrapped = "\n".join(bundle[at:at + 76] for at in range(0, len(bundle), 76))
        for secret, piece in ((bundle, bundle[600:620]), (wrapped, bundle[608:628]), (key, key.splitlines()[1])):
            for argv in ([f"--certs={secret}", "releases"], ["releases", "u", "--", secret],
                         ["validate", "--", secret], ["-o", "json", "validate", "--", secret],
                         ["--certs=admin", f"--coordinator={secret}", "releases"],
                         ["--certs=admin", f"--coordinator={self.address}", "deploy", "--", secret]):
                refused = self.client_with({}, *argv)
                self.assertNotEqual(refused.returncode, 0, refused)
                self.assertNotIn(piece, refused.stdout + refused.stderr)

    def test_the_printed_setup_survives_a_pipe_into_a_shell(self):
        for program, script in (("ssh", 'echo "$3" >>visited; cat >/dev/null'), ("sudo", ":"), ("systemctl", ":")):
            (self.folder / program).write_text(f"#!/bin/sh\n{script}\n")
            (self.folder / program).chmod(0o755)
        printed = self.succeeds("setup", "blue", "--nodes", "n1,n2", "--print")
        # The steps on this host would change its /etc.
        steps = printed[printed.index("# n1: "):printed.index("# If the release")]
        subprocess.run(["bash"], input=steps, cwd=self.folder, env={"PATH": f"{self.folder}:/usr/bin:/bin"},
                       text=True, capture_output=True, check=False)
        self.assertEqual(set((self.folder / "visited").read_text().split()), {"n1", "n2"})

    def test_cluster_is_an_option_wherever_it_is_an_argument(self):
        for command in ("releases", "rollout list", "drill list", "describe --stored", "schedule list"):
            words = command.split()
            self.assertEqual(self.succeeds(*words, "--cluster", CLUSTER), self.succeeds(*words, CLUSTER))


if __name__ == "__main__":
    unittest.main()
