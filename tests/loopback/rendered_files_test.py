#!/usr/bin/env python3
"""Tests the files that `route render --out` writes."""
import unittest

from fleet import CLUSTER, FleetTest

DESCRIPTION = """apiVersion: jettyfleet/v1
kind: Cluster
cluster: {cluster}
resources: [{{name: jetty, unit: jetty9, health: {{port: 8080, {health}}}}}]
addresses: {{n1: 10.0.0.1}}
load_balancers: [{{host: lb-01, driver: {driver}, resource: jetty, backend: web, servers: {{n1: n1}}}}]
"""


class RenderedFilesTest(FleetTest):
    def render(self, kind, health="path: /"):
        (self.folder / "cluster.yaml").write_text(DESCRIPTION.format(cluster=CLUSTER, driver=kind, health=health))
        return self.client("route", "render", kind, "-f", "cluster.yaml", "--out", "out")

    def test_the_managers_key_is_private_and_stays_the_same(self):
        self.assertIn("wrote out/jettyfleet/manager.key", self.render("apache").stdout)
        key = self.folder / "out/jettyfleet/manager.key"
        first = key.read_text()
        self.assertIn("replaced out/jettyfleet/web.members", self.render("apache", "path: /health").stdout)
        self.assertEqual((key.read_text(), key.stat().st_mode & 0o777), (first, 0o600))

    def test_a_file_with_a_secret_is_private(self):
        files = {"haproxy": f"etc/haproxy/conf.d/jettyfleet-{CLUSTER}.cfg", "apache": "jettyfleet/web.members"}
        for kind, path in files.items():
            file = self.folder / "out" / path
            self.render(kind)
            self.assertEqual(file.stat().st_mode & 0o777, 0o644)
            self.render(kind, "path: '/health?token=hunter2'")
            self.assertEqual(file.stat().st_mode & 0o777, 0o600)

    def test_a_replaced_file_stays_closed_to_other_users(self):
        self.render("apache")
        members = self.folder / "out/jettyfleet/web.members"
        members.chmod(0o640)
        self.assertIn("replaced", self.render("apache", "path: /health").stdout)
        self.assertEqual(members.stat().st_mode & 0o777, 0o640)

    def test_a_server_that_is_out_stays_out(self):
        self.render("nginx")
        servers = self.folder / "out/jettyfleet/web.servers"
        servers.write_text("server 10.0.0.1:8080 down; # jettyfleet-maint\n")
        refused = self.render("nginx")
        self.assertEqual(refused.returncode, 2, refused)
        self.assertIn("down", servers.read_text())

    def test_credentials_that_haproxy_needs_are_mentioned(self):
        self.assertNotIn("credentials", self.render("haproxy").stdout)
        self.assertIn("provide the credentials", self.render("haproxy", "credentials: probe").stdout)
        self.assertEqual((self.folder / "out/usr/local/sbin/save-server-states").stat().st_mode & 0o777, 0o755)


if __name__ == "__main__":
    unittest.main()
