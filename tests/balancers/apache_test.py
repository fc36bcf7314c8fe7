#!/usr/bin/python3 -B
"""Tests the Apache driver against a server on loopback that replays the balancer-manager's pages."""
import http.server
import subprocess
import threading
import unittest
import urllib.parse
from unittest import mock

from fake_host import CAPTURED, CONNECTION, DRIVERS, LISTENER, DriverTest

import apache_driver

KEY = "0123456789abcdef"
MEMBERS = (b"BalancerMember http://127.0.0.2:28181 route=a\r\n# BalancerMember http://old\r\n"
           b'# name=b\r\n  BalancerMember "http://[::1]:28181" status=+I \\\r\n    retry=5\r\n')
# On the first page b is disabled and has failed its checks. On the second it has a stale error flag.
B_DISABLED = (CAPTURED / "manager-with-checks.html").read_bytes()
B_READY = (CAPTURED / "manager-without-checks.html").read_bytes()


class Manager(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        status = 200 if self.headers["X-Jettyfleet-Key"] == KEY else 403
        self.wfile.write(b"HTTP/1.1 %d X\r\n\r\n%s" % (status, self.server.page))

    def do_POST(self):
        self.server.form = dict(urllib.parse.parse_qsl(self.rfile.read(int(self.headers["Content-Length"])).decode()))
        if f'nonce={self.server.form["nonce"]}"'.encode() in self.server.page and self.headers["Referer"]:
            self.server.page = B_DISABLED if self.server.form["w_status_D"] == "1" else B_READY
        self.do_GET()


class ApacheTest(DriverTest):
    driver = apache_driver

    def setUp(self):
        super().setUp()
        self.server = self.enterContext(http.server.HTTPServer(("127.0.0.1", 0), Manager))
        self.server.page = B_READY
        threading.Thread(target=self.server.serve_forever, args=(0.01,)).start()
        self.addCleanup(self.server.shutdown)
        self.patch("apache_driver.SETTINGS", str(self.root / "settings"))
        (self.root / "settings").write_text(f"# This is a comment.\nserver-root = {self.root}\n")
        (self.root / "jettyfleet/manager.conf").write_text(f"Listen 127.0.0.1:{self.server.server_port}\n")
        (self.root / "jettyfleet/manager.key").write_text(f"Define JETTYFLEET_KEY {KEY}\n")
        self.file = self.root / "jettyfleet/jetty.members"
        self.file.write_bytes(MEMBERS)

    def test_status_comes_from_apache_and_health_only_from_checks(self):
        self.assertRegex(self.call("status jetty"),
                         r"b ready address=::1 port=28181 connections=0 requests=\d+ source=local\n")
        self.server.page = B_DISABLED
        self.assertRegex(self.call("status jetty"), "a ready .*health=up.*\nb maint .*health=down")

    def test_connections_count_in_processes_from_before_a_reload(self):
        process = self.process(100, "httpd", "/usr/sbin/httpd")
        (process / "fd/9").symlink_to(f"socket:[{CONNECTION}]")
        self.assertRegex(self.call("status jetty"), "b ready .*connections=1")
        (process / "fd/3").symlink_to(f"socket:[{LISTENER}]")
        self.assertRegex(self.call("status jetty"), "b ready .*connections=0")

    def test_a_round_trip_preserves_the_file(self):
        self.call("set jetty b maint")
        self.call("set jetty b maint")
        self.assertEqual(self.server.form["w"], "http://[::1]:28181")
        self.assertEqual(self.file.read_bytes(),
                         MEMBERS.replace(b"+I", b"+I+D").replace(b"=b\r\n", b"=b\r\n# jettyfleet-maint\r\n"))
        self.call("set jetty b ready")
        self.assertEqual(self.file.read_bytes(), MEMBERS)

    def test_an_ignored_drain_leaves_nothing_behind(self):
        self.assertIn("did not set", self.call("set jetty a drain", 1))
        self.assertEqual((self.server.form["w_status_N"], self.file.read_bytes()), ("1", MEMBERS))

    def test_a_failed_restore_stays_in_the_file(self):
        self.call("set jetty b maint")
        self.server.page = b""
        self.assertIn("at the next reload", self.call("set jetty b ready", 1))
        self.assertEqual(self.file.read_bytes(), MEMBERS)

    def test_a_full_disk_does_not_keep_a_member_out(self):
        self.call("set jetty b maint")
        self.patch("os.fsync", mock.Mock(side_effect=OSError(28, "No space left on device")))
        self.assertIn("No space", self.call("set jetty b ready", 1))
        self.assertIn("b ready", self.call("status jetty"))

    def test_unexpected_pages(self):
        for old, message in (b"//jetty", "has not loaded balancer"), (b"Busy", "unknown format"):
            self.server.page = B_READY.replace(old, b"other")
            self.assertIn(message, self.call("status jetty", 1))

    def test_bad_files(self):
        for name, text, message in [
            ("jettyfleet/jetty.members", "BalancerMember http://127.0.0.3 route=b", "has not loaded the member"),
            ("jettyfleet/manager.key", f"Define JETTYFLEET_KEY {KEY}0", "403"),
            ("jettyfleet/manager.key", "", "needs the line"),
            ("jettyfleet/manager.conf", f"Listen {self.server.server_port}\n", "loopback"),
            ("settings", f"server-root = {self.root}/other", "there is no jettyfleet/jetty.members"),
            ("settings", "root = /", "the only setting allowed"),
        ]:
            (self.root / name).write_text(text)
            self.assertIn(message, self.call("set jetty b maint", 1))

    def test_no_member_is_taken_out_if_its_users_cannot_fail_over(self):
        self.server.page = B_READY.replace(b"<td>Off</td>", b"<td>On</td>")
        self.assertIn("nofailover=On", self.call("set jetty b maint", 1))
        self.call("set jetty b ready")

    def test_the_program_starts(self):
        self.assertIn(b"usage", subprocess.run([DRIVERS / "apache"], capture_output=True).stderr)


if __name__ == "__main__":
    unittest.main()
