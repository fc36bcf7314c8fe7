#!/usr/bin/env python3
"""responder_test.py PROGRAM: runs jettyfleet-check as systemd does, in front of a fake application on loopback."""
import contextlib
import http.server
import pathlib
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
import unittest

PROGRAM = sys.argv.pop(1)


def bound_socket(host):
    """A socket keeps its port after shutdown only if it was bound to that port by number."""
    family = socket.AF_INET6 if ":" in host else socket.AF_INET
    with socket.create_server((host, 0), family=family, reuse_port=True) as first:
        return socket.create_server(first.getsockname()[:2], family=family, reuse_port=True, backlog=1024)


class Handler(http.server.BaseHTTPRequestHandler):
    def handle(self):
        if not self.server.wants_proxy_header or self.rfile.readline().startswith(b"PROXY TCP"):
            super().handle()

    def do_GET(self):
        self.data = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status = self.server.status
        self.server.requests.append(self)
        time.sleep(self.server.delay)
        self.send_response(status)
        self.send_header("Set-Cookie", "JSESSIONID=one; Path=/")
        self.end_headers()
        self.wfile.write(self.server.body)

    do_POST = do_GET

    def log_message(self, *_):
        """The requests are kept in a list instead."""


class Application:
    def __init__(self, host="127.0.0.1"):
        self.status, self.body, self.delay, self.tls, self.wants_proxy_header = 200, b"state=UP", 0, None, False
        self.requests = []
        self.listener = bound_socket(host)
        self.port = self.listener.getsockname()[1]
        self.start()

    def start(self):
        self.listener.listen()
        threading.Thread(target=self.accept, daemon=True).start()

    def stop(self):
        self.listener.shutdown(socket.SHUT_RD)

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=self.listener.accept(), daemon=True).start()

    def serve(self, connection, peer):
        with contextlib.suppress(OSError), connection:
            with self.tls.wrap_socket(connection, server_side=True) if self.tls else connection as stream:
                Handler(stream, peer, self)


class ResponderTest(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.listener = self.enterContext(bound_socket("127.0.0.1"))
        self.application = Application()

    def describe(self, *lines, name="port-8079"):
        usual = [f"address 127.0.0.1:{self.application.port}", "method GET", "target /health?full"]
        (self.directory / "new").write_text("\n".join([*usual, *lines]))
        (self.directory / "new").rename(self.directory / name)

    def start(self, host="localhost"):
        process = self.enterContext(subprocess.Popen(
            ["sh", "-c", 'LISTEN_PID=$$ LISTEN_FDS=1 exec "$@" 3<&0 </dev/null', "sh", PROGRAM, "8079",
             f"{host}:{self.application.port}", self.directory], stdin=self.listener))
        self.addCleanup(process.kill)
        return process

    def connect(self):
        return socket.create_connection(self.listener.getsockname(), timeout=8)

    def send(self, request, connection=None):
        with connection or self.connect() as stream, stream.makefile("rb") as response:
            stream.sendall(request)
            head, _, body = response.read().partition(b"\r\n\r\n")
        return int(head.split()[1]), body

    def get(self, path="/health", connection=None):
        return self.send(f"GET {path} HTTP/1.1\r\nHost: balancer\r\n\r\n".encode(), connection)

    def is_open(self):
        with contextlib.suppress(ConnectionError), self.connect():
            return True
        return False

    def until(self, condition):
        deadline = time.monotonic() + 20
        while not condition():
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)

    def assert_port_follows(self, application):
        self.assertEqual(self.get()[0], 200)
        application.stop()
        self.until(lambda: not self.is_open())
        application.start()
        self.until(self.is_open)
        self.assertEqual(self.get()[0], 200)

    def use_tls(self):
        if not shutil.which("openssl"):
            self.skipTest("the program openssl is not installed")
        pem = self.directory / "pem"
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=jetty",
                        "-keyout", pem, "-out", pem], check=True, capture_output=True)
        self.application.tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=pem)
        self.application.tls.load_cert_chain(pem)
        return pem

    def test_all_forms_of_a_check_are_answered(self):
        self.describe()
        self.start()
        page, verdict = (200, b"state=UP"), (200, b"OK\n")
        for request, expected in [
                (b"GET /health HTTP/1.0\r\n\r\n", page),
                (b"HEAD /health HTTP/1.1\r\n\r\n", (200, b"")),
                (b"OPTIONS * HTTP/1.0\r\n\r\n", verdict),
                (b"POST /health?other HTTP/1.1\r\nContent-Length: 20000\r\n\r\n" + b"x" * 20000, page),
                (b"GET http://node/health HTTP/1.1\r\n\r\n", page),
                (b"GET /\r\n", verdict),
                (b"GET /health/../admin HTTP/1.1\r\n\r\n", verdict),
                (b"GET /health HTTP/1.1\r\n\r\nGET /admin HTTP/1.1\r\n\r\n", page),
                (b"PROXY TCP4 127.0.0.1 127.0.0.1 1 2\r\nGET /health HTTP/1.0\r\n\r\n", page),
                (b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" + b"\n" * 12 + b"GET /health HTTP/1.0\r\n\r\n", page)]:
            self.assertEqual(self.send(request), expected, request[:60])
        for request in (b"\0\1\n", b"GET /" + b"x" * 9000, b"PRI * HTTP/2.0\r\n"):
            self.assertEqual(self.send(request)[0], 400, request[:60])
        self.assertEqual({one.requestline for one in self.application.requests}, {"GET /health?full HTTP/1.1"})

    def test_an_undescribed_port_refuses_other_paths_until_it_is_described(self):
        self.describe(name=f"application-{self.application.port}")
        self.start()
        self.assertEqual([self.get(path)[0] for path in ("/", "/health", "/admin")], [200, 200, 404])
        self.describe()
        self.until(lambda: self.get("/admin") == (200, b"OK\n"))

    def test_without_valid_settings_the_port_follows_that_of_the_application(self):
        self.describe("status none")
        self.start()
        self.assert_port_follows(self.application)
        self.assertEqual(self.application.requests, [])

    def test_an_application_may_listen_only_on_ipv6(self):
        try:
            self.application = Application("::1")
        except OSError:
            self.skipTest("this host has no IPv6")
        self.start()
        self.assert_port_follows(self.application)

    def test_an_application_may_listen_on_one_address(self):
        self.application = Application("127.0.0.2")
        self.start("127.0.0.2")
        self.assert_port_follows(self.application)

    def test_both_the_management_port_and_the_client_port_count(self):
        clients = Application()
        self.describe(f"client_address localhost:{clients.port}")
        self.start()
        self.assert_port_follows(clients)
        self.assert_port_follows(self.application)

    def test_a_page_that_keeps_failing_closes_the_port(self):
        self.application.status = 500
        self.describe()
        self.start()
        self.assertEqual(self.get(), (500, b"state=UP"))
        self.until(lambda: not self.is_open())
        self.application.status = 200
        self.until(self.is_open)

    def test_the_described_body_counts(self):
        self.describe("body state=READY")
        self.start()
        self.assertEqual(self.get("/")[0], 503)

    def test_rejected_credentials_and_rate_limits_do_not_fail_a_check(self):
        self.describe()
        self.start()
        for self.application.status in (401, 403, 429):
            self.application.requests.clear()
            self.until(lambda: self.get() and len(self.application.requests) > 1)
            self.assertEqual(self.get(), (200, b"OK\n"))

    def test_a_slow_page_delays_checks_but_not_the_agent(self):
        self.application.delay = 3
        self.describe()
        self.start()
        self.assertEqual(self.get(), (200, b"state=UP"))
        self.application.delay = 60
        self.assertEqual(self.get("/.jettyfleet-check")[0], 200)

    def test_checks_share_requests_and_one_session(self):
        self.describe()
        began = time.monotonic()
        self.start()
        self.until(lambda: self.get() and len(self.application.requests) >= 4)
        self.assertGreater(time.monotonic() - began, 1)
        self.assertEqual(self.application.requests[-1].headers["Cookie"], "JSESSIONID=one")

    def test_a_long_page_is_cut_off(self):
        self.application.body = b"x" * 1000000
        self.describe()
        self.start()
        self.assertEqual(self.get(), (200, b"x" * 65536))

    def test_idle_connections_make_room_for_checks(self):
        self.start()
        idle = [self.enterContext(self.connect()) for _ in range(400)]
        self.assertEqual(self.get()[0], 200)
        self.assertEqual(idle[0].recv(1), b"")

    def test_the_proxy_protocol_is_detected(self):
        self.application.wants_proxy_header = True
        self.describe()
        self.start()
        self.assertEqual(self.get(), (200, b"state=UP"))

    def test_the_described_request_is_sent_by_tls_with_a_certificate(self):
        pem = self.use_tls().read_text().replace("\n", "\\n")
        self.application.tls.verify_mode = ssl.CERT_REQUIRED
        self.describe("tls yes", f"certificate {pem}", "method POST", "data ping", "header Host: shop")
        self.start()
        self.assertEqual(self.get(), (200, b"state=UP"))
        request = self.application.requests[0]
        self.assertEqual((request.command, request.data, request.headers["Host"]), ("POST", b"ping", "shop"))

    def test_only_a_legacy_port_passes_tls_on(self):
        client = ssl.create_default_context(cafile=self.use_tls())
        self.start()
        with self.assertRaises(OSError):
            client.wrap_socket(self.connect(), server_hostname="jetty")
        (self.directory / "legacy-8079").touch()
        self.assertEqual(self.get("/", client.wrap_socket(self.connect(), server_hostname="jetty")), (200, b"state=UP"))

    def test_a_legacy_port_relays_the_balancers_own_pages_until_its_file_is_removed(self):
        self.describe()
        (self.directory / "legacy-8079").touch()
        self.start()
        for status in (204, 503, 404):
            self.application.status = status
            self.assertEqual(self.get("/ready")[0], status)
        self.assertEqual({request.path for request in self.application.requests}, {"/ready"})
        self.assertEqual(self.get("/.jettyfleet-check"), (200, b"jettyfleet-check\n"))
        self.application.status = 200
        (self.directory / "legacy-8079").unlink()
        self.until(lambda: self.get("/ready") == (200, b"OK\n"))

    def test_a_relay_answers_a_peer_that_has_ended_its_half(self):
        (self.directory / "legacy-8079").touch()
        self.application.delay = 0.3
        self.start()
        with self.connect() as stream, stream.makefile("rb") as response:
            stream.sendall(b"GET /ping HTTP/1.0\r\n\r\n")
            stream.shutdown(socket.SHUT_WR)
            self.assertTrue(response.read().endswith(b"state=UP"))

    def test_a_legacy_port_that_has_answered_by_itself_goes_on_doing_so(self):
        self.describe()
        for name in ("legacy-8079", "answers-8079"):
            (self.directory / name).touch()
        self.start()
        self.assertEqual(self.get("/ready"), (200, b"OK\n"))

    def test_a_check_that_waits_at_the_start_does_not_pass_for_a_dead_application(self):
        self.application.stop()
        with self.connect() as early, self.assertRaises(ConnectionError):
            early.sendall(b"GET /\r\n")
            self.start()
            early.recv(1)

    def test_the_socket_listens_again_after_a_stop(self):
        self.application.stop()
        process = self.start()
        self.until(lambda: not self.is_open())
        process.terminate()
        self.assertEqual(process.wait(20), 0)
        self.assertTrue(self.is_open())


if __name__ == "__main__":
    unittest.main(warnings="ignore")
