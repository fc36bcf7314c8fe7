#!/usr/bin/python3 -B
"""Tests the nginx driver with processes that answer SIGHUP as those of nginx 1.22.1 do."""
import os
import shutil
import signal
import subprocess
import time
import unittest

from fake_host import DRIVERS, DriverTest

import driver_files
import nginx_driver

SERVERS = (b"# caf\xe9\r\nserver 127.0.0.2 backup;\r\n"
           b"\tserver [::1]:28181 weight=2 fail_timeout=60s ; # name=b slows down\r\n# server old;")
REFUSAL = '2026/12/28 05:32:49 [emerg] 100#100: unknown directive "oops" in /etc/nginx/z.conf:1\n'


class NginxTest(DriverTest):
    driver = nginx_driver

    def setUp(self):
        super().setUp()
        self.patch("nginx_driver.RECORDS", str(self.root / "records"))
        self.patch("os.kill", self.reload)
        self.file = self.root / "jettyfleet/jetty.servers"
        self.file.write_bytes(SERVERS)
        self.file.chmod(0o640)
        (self.root / "nginx.conf").write_text("http { include *.site; include nginx.conf; }")
        (self.root / "a.site").write_text('upstream jetty { # }\n include "jettyfleet/jetty.servers"; }')
        self.title = f"nginx: master process nginx -c {self.root}/nginx.conf -g daemon on;"
        self.master = self.process(100, "nginx", self.title, uid=os.geteuid())
        (self.master / "fd/2").write_text(REFUSAL)
        self.workers, self.broken = [], False
        self.reload()

    def reload(self, pid=100, number=signal.SIGHUP):
        self.assertEqual((pid, number), (100, signal.SIGHUP))
        if self.broken:
            with open(self.master / "fd/2", "a") as log:
                log.write(REFUSAL)
            return
        for worker in self.workers:
            (worker / "cmdline").write_text("nginx: worker process is shutting down\0")
        self.workers.append(self.process(101 + len(self.workers), "nginx", "nginx: worker process", 100))
        # Later changes of files must fall into another clock tick.
        time.sleep(0.03)

    def program_prints(self, text):
        (self.master / "exe").write_text(f"#!/bin/sh\necho '{text}' >&2\n")
        (self.master / "exe").chmod(0o755)

    def test_status(self):
        self.assertEqual(self.call("status jetty"),
                         "127.0.0.2 ready address=127.0.0.2 port=80 connections=0 backup=yes source=local max_fails=1\n"
                         "b ready address=::1 port=28181 connections=1 source=local max_fails=1\n")

    def test_status_names_harmful_settings(self):
        self.file.write_bytes(b"server a max_fails=0;\nserver b max_fails=3;\n")
        main = self.root / "nginx.conf"
        for text, expected in (("# worker_shutdown_timeout 1s;", ""), ("worker_shutdown_timeout 0;", ""),
                               ("http { a { worker_shutdown_timeout 1s; } }", ""),
                               ("include main.d;", " worker_shutdown_timeout=1m30s")):
            (self.root / "main.d").write_text('env "}"; worker_shutdown_timeout "1m 30s";')
            main.write_text(f"{text}\nhttp {{ include *.site; }}")
            time.sleep(0.03)
            self.reload()
            endings = [line.split("source=local")[1] for line in self.call("status jetty").splitlines()]
            self.assertEqual(endings, [expected, expected + " max_fails=3"], text)

    def test_a_round_trip_reloads_twice_and_preserves_the_file(self):
        self.call("set jetty b drain")
        self.call("set jetty b maint")
        self.assertIn(b"60s  down; # name=b slows down # jettyfleet-maint\r\n", self.file.read_bytes())
        self.assertIn("b maint", self.call("status jetty"))
        self.call("set jetty b ready")
        self.assertEqual((self.file.read_bytes(), self.file.stat().st_mode & 0o777), (SERVERS, 0o640))
        self.assertEqual(len(self.workers), 3)

    def test_a_drain_alone_takes_the_server_out(self):
        self.call("set jetty b drain")
        self.assertIn(b"60s  down; # name=b", self.file.read_bytes())
        self.assertIn("b maint", self.call("status jetty"))
        self.assertEqual(len(self.workers), 2)

    def test_status_reports_what_is_loaded(self):
        self.call("status jetty")
        self.file.write_bytes(SERVERS.replace(b"weight=2", b"down"))
        self.assertIn("b ready", self.call("status jetty"))
        (self.root / "records/jetty.json").write_text("[")
        self.assertIn("has changed since nginx loaded it", self.call("status jetty", 1))
        self.reload()
        self.assertIn("b maint", self.call("status jetty"))

    def test_a_refused_drain_leaves_nothing_behind(self):
        self.broken = True
        self.assertIn('unknown directive "oops"', self.call("set jetty b maint", 1))
        self.assertEqual(self.file.read_bytes(), SERVERS)
        self.assertIn("b ready", self.call("status jetty"))

    def test_a_refused_restore_stays_in_the_file_and_is_tried_again(self):
        self.call("set jetty b maint")
        self.broken = True
        self.assertIn("at the next reload", self.call("set jetty b ready", 1))
        self.assertEqual(self.file.read_bytes(), SERVERS)
        self.assertIn("b maint", self.call("status jetty"))
        self.broken = False
        self.call("set jetty b ready")
        self.assertIn("b ready", self.call("status jetty"))

    def test_without_a_log_the_configuration_test_names_the_cause(self):
        self.broken = True
        self.patch("nginx_driver.SET_SECONDS", 0)
        self.program_prints('nginx: [emerg] unknown directive "other"')
        self.assertIn('"other"', self.call("set jetty b maint", 1))
        self.assertEqual(self.file.read_bytes(), SERVERS)

    def test_a_restore_reaches_the_file_while_nginx_is_stopped(self):
        self.call("set jetty b maint")
        shutil.rmtree(self.master)
        self.assertIn("not running", self.call("set jetty b ready", 1))
        self.assertEqual(self.file.read_bytes(), SERVERS)

    def test_the_build_names_the_configuration(self):
        (self.master / "cmdline").write_text("nginx: master process /usr/sbin/nginx\0")
        self.program_prints(f"configure arguments: --prefix={self.root} --conf-path=nginx.conf --with-debug")
        self.assertIn("b ready", self.call("status jetty"))

    def test_only_one_master_of_the_same_user_is_steered(self):
        for pid, uid, code in (200, os.geteuid() + 1, 0), (300, os.geteuid(), 1):
            self.process(pid, "nginx", self.title, uid=uid)
            self.process(pid + 1, "nginx", "nginx: worker process", pid)
            self.call("set jetty b maint", code)

    def test_the_upstream_must_include_the_file(self):
        (self.root / "a.site").write_text("upstream jetty {\n# include jettyfleet/*;\n}"
                                          "upstream other { include jettyfleet/*; }")
        self.assertIn("has no 'upstream jetty' that includes", self.call("status jetty", 1))

    def test_a_change_blocks_other_changes_but_not_status(self):
        self.call("status jetty")
        self.patch("nginx_driver.LOCK_SECONDS", 0)
        with driver_files.Lock(str(self.root / "records/lock"), 0):
            self.assertIn("another change", self.call("set jetty b maint", 1))
            self.assertIn("b ready", self.call("status jetty"))

    def test_bad_files(self):
        for text, message in [("", "lists no server"), ("server a; server b;", ":1: expected"),
                              ("server b:1;\nserver b:2;", "used twice"), ("server a;", "has no server b")]:
            self.file.write_text(text)
            self.assertIn(message, self.call("set jetty b maint", 1))
        self.file.parent.chmod(0o777)
        self.assertIn("other than root", self.call("set jetty a maint", 1))

    def test_bad_arguments(self):
        for command in "status ../jetty", "set jetty b off", "status":
            self.assertIn("usage", self.call(command, 2))
        self.assertIn(b"usage", subprocess.run([DRIVERS / "nginx"], capture_output=True).stderr)


if __name__ == "__main__":
    unittest.main()
