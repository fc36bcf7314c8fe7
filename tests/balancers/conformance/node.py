"""Stands in for Jetty on one node: node.py NAME ADDRESS. The path of a request chooses an awkward way to answer it."""
import base64
import hashlib
import http.server
import itertools
import json
import pathlib
import sys
import time

NAME, ADDRESS = sys.argv[1:]
WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"
# Longer than every time limit that the rendered configurations set themselves.
SECONDS_OF_SILENCE = 5
checks = itertools.count(1)


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def answer(self):
        page = getattr(self, "page_" + self.path.split("?")[0].split("/")[1].replace("-", "_"), self.page_echo)
        page()

    do_GET = do_HEAD = do_POST = do_PUT = do_PATCH = do_DELETE = do_OPTIONS = do_PROPFIND = answer

    def parse_request(self):
        is_valid = super().parse_request()
        # The base class shortens a path that begins with two slashes.
        self.path = self.requestline.split()[1] if is_valid else ""
        return is_valid

    def log_message(self, *_):
        pass

    def read_body(self):
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        chunks = []
        while size := int(self.rfile.readline(), 16):
            chunks.append(self.rfile.read(size + 2)[:-2])
        self.rfile.readline()
        return b"".join(chunks)

    def begin(self, status, *headers):
        self.send_response(status)
        for name, value in (("X-Node", NAME), *headers):
            self.send_header(name, value)
        self.end_headers()

    def reply(self, status, body, *headers):
        self.begin(status, ("Content-Length", len(body)), *headers)
        if self.command != "HEAD":
            self.wfile.write(body)

    def stream(self, content_type, pieces):
        """Like Jetty, it sends chunks unless the client has asked it to close the connection."""
        is_chunked = not self.close_connection
        self.begin(200, ("Content-Type", content_type),
                   ("Transfer-Encoding", "chunked") if is_chunked else ("Connection", "close"))
        for piece in itertools.chain(pieces, [b""]):
            self.wfile.write(b"%x\r\n%s\r\n" % (len(piece), piece) if is_chunked else piece)

    def page_echo(self):
        headers = {name.lower(): value for name, value in self.headers.items() if name.lower().startswith("x-test")}
        seen = [self.command, self.path, self.headers["Host"], headers, hashlib.sha256(self.read_body()).hexdigest()]
        self.reply(200, json.dumps(seen, sort_keys=True).encode())

    def page_health(self):
        is_scattering = NAME == "node-01" and pathlib.Path("/tmp/scattered-failures").exists()
        self.reply(503 if is_scattering and next(checks) % 4 == 0 else 200, b"ok")

    def page_slow(self):
        time.sleep(SECONDS_OF_SILENCE)
        self.page_echo()

    def page_status(self):
        self.reply(int(self.path.split("/")[2]), b"the application's own page")

    def page_redirect(self):
        self.reply(302, b"", ("Location", f"http://{self.headers['Host']}/login?next=%2Fa"))

    def page_large_headers(self):
        self.reply(200, b"ok", ("X-Test-Policy", "x" * 7000), ("Set-Cookie", "a=1"), ("Set-Cookie", "b=2"))

    def page_early_hints(self):
        self.wfile.write(b"HTTP/1.1 103 Early Hints\r\nLink: </a.css>; rel=preload\r\n\r\n")
        time.sleep(0.2)
        self.reply(200, b"after the hints")

    def page_no_length(self):
        self.stream("text/plain", [b"x" * 50_000] * 3)

    def page_events(self):
        def events():
            yield b"data: first\n\n"
            while not pathlib.Path("/tmp", self.path.split("/")[2]).exists():
                time.sleep(0.05)
            yield b"data: last\n\n"
        self.stream("text/event-stream", events())

    def page_websocket(self):
        accept = hashlib.sha1((self.headers["Sec-WebSocket-Key"] + WEBSOCKET_GUID).encode()).digest()
        self.begin(101, ("Upgrade", "websocket"), ("Connection", "Upgrade"),
                   ("Sec-WebSocket-Accept", base64.b64encode(accept).decode()))
        while frame := self.rfile.read1(1024):
            self.wfile.write(frame)
        self.close_connection = True

    def page_closes(self):
        self.read_body()
        with open("/tmp/closed-requests", "a", encoding="utf-8") as log:
            log.write(self.path + "\n")
        self.close_connection = True

    def page_garbage(self):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: 1\r\nContent-Length: 2\r\nno header\r\n\r\n")
        self.close_connection = True

    def page_cut_off(self):
        self.begin(200, ("Content-Length", 1000))
        self.close_connection = True


class Server(http.server.ThreadingHTTPServer):
    request_queue_size = 128

    def handle_error(self, *_):
        """Clients and health checks go away at any moment."""


Server((ADDRESS, 8080), Handler).serve_forever()
