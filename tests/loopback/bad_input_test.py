#!/usr/bin/env python3
"""An operator's mistake gets its exit code, and one line that names what is wrong."""
import unittest

from fleet import CLUSTER, FleetTest, free_port


class BadInputTest(FleetTest):
    def setUp(self):
        super().setUp()
        self.start_coordinator()

    def assert_one_line(self, done, code, *names):
        self.assertEqual((done.returncode, len(done.stderr.strip().splitlines())), (code, 1), done)
        for name in names:
            self.assertIn(name, done.stderr)

    def test_a_malformed_description(self):
        good = self.succeeds("describe", "--stored")
        line = good.splitlines().index("    min_serving: 2") + 1
        for text, names in ((good.replace("min_serving", "min_servings"), ("min_servings", f"bad.yaml:{line}:5")),
                            ("a: [", ("bad.yaml:",)),
                            (good.replace("apiVersion: jettyfleet/v1\n", ""), ("apiVersion",)),
                            (good.replace("interval: 10s", "interval: soon"), ("interval", "soon"))):
            (self.folder / "bad.yaml").write_text(text)
            self.assert_one_line(self.client("apply", "-f", "bad.yaml"), 2, *names)
        self.assert_one_line(self.client("apply", "-f", "nowhere.yaml"), 2, "nowhere.yaml")
        self.assertEqual(self.succeeds("describe", "--stored"), good)

    def test_an_unknown_cluster_and_drill(self):
        status = self.client("status", "nosuch")
        self.assert_one_line(status, 2, "nosuch")
        self.assertRegex(status.stderr, rf"\b{CLUSTER}\b")
        self.assert_one_line(self.client("drill", "report", "d-nosuch"), 2, "d-nosuch")

    def test_a_certificate_of_the_wrong_role(self):
        self.issue("eve", "--role", "viewer", "--name", "eve")
        self.issue("node", "--role", "agent", "--cluster", CLUSTER, "--name", "node-01")
        self.assertIn(f"cluster {CLUSTER}", self.client("status", who="eve").stdout)
        self.assert_one_line(self.client("drill", "start", "--scenario", "evict", "--detach", who="eve"), 3, "viewer")
        self.assert_one_line(self.client("status", who="node"), 3, "agent")

    def test_an_unreachable_coordinator(self):
        address = f"127.0.0.1:{free_port()}"
        self.assert_one_line(self.client("status", address=address), 3, address)


if __name__ == "__main__":
    unittest.main()
