"""Lists awkward but legal traffic. Each function takes an address, and returns what the client has seen there."""
import functools
import pathlib
import socket
import time

from site_under_test import connect

HOST = {"Host": "shop.example"}
MEGABYTE = bytes(range(256)) * 4096


def send(connection, method, path, body=None, headers=None):
    connection.request(method, path, body, HOST | (headers or {}))
    response = connection.getresponse()
    # A load balancer adds its own cookie.
    cookies = [cookie for cookie in response.headers.get_all("Set-Cookie", []) if "JETTYFLEET" not in cookie]
    return response.status, response.read(), response.headers["Location"], response.headers["X-Test-Policy"], cookies


def exchange(address, method, path, body=None, headers=None):
    with connect(address) as connection:
        return send(connection, method, path, body, headers)


def request(*arguments, **options):
    return lambda address: exchange(address, *arguments, **options)


def chunked_upload(address):
    return exchange(address, "POST", "/upload", iter([MEGABYTE] * 3))


def two_responses_without_a_length(address):
    with connect(address) as connection:
        first = send(connection, "GET", "/no-length")
        # The client would open another connection by itself.
        connection.auto_open = False
        return first, send(connection, "GET", "/no-length")


def read_header(stream):
    return list(iter(stream.readline, b"\r\n"))


def early_hints(address):
    with socket.create_connection(address, 15) as connection, connection.makefile("rb") as stream:
        connection.sendall(b"GET /early-hints HTTP/1.1\r\nHost: shop.example\r\nConnection: close\r\n\r\n")
        received = stream.read()
    return b"HTTP/1.1 200" in received, received.endswith(b"after the hints")


def event_stream(address):
    """The node sends the last event only after the client has received the first."""
    signal = f"first-event-at-{address[0]}"
    with connect(address) as connection:
        connection.request("GET", f"/events/{signal}", headers=HOST | {"Accept-Encoding": "gzip"})
        response = connection.getresponse()
        first = response.readline()
        pathlib.Path("/tmp", signal).touch()
        return first, response.read()


def silent_websocket(address):
    frame = b"\x81\x82\0\0\0\0hi"
    with socket.create_connection(address, 15) as connection, connection.makefile("rb") as stream:
        connection.sendall(b"GET /websocket HTTP/1.1\r\nHost: shop.example\r\nUpgrade: websocket\r\n"
                           b"Connection: keep-alive, Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                           b"Sec-WebSocket-Key: MDEyMzQ1Njc4OWFiY2RlZg==\r\n\r\n")
        seen = [stream.readline().split()[1]]
        read_header(stream)
        for pause in (0, 5):
            time.sleep(pause)
            connection.sendall(frame)
            seen.append(stream.read(len(frame)))
        return seen


def each(paths, method="GET"):
    return lambda address: list(map(functools.partial(exchange, address, method), paths))


TRAFFIC = {
    "an upload of 20 MB": request("POST", "/upload", MEGABYTE * 20),
    "an upload without a length": chunked_upload,
    "an upload that expects 100 Continue": request("PUT", "/upload", MEGABYTE, {"Expect": "100-continue"}),
    "an upload that is read late": request("POST", "/slow", MEGABYTE * 20),
    "a request header of 7 kB": request("GET", "/", headers={"X-Test-Token": "x" * 7000}),
    "a request header with an underscore": request("GET", "/", headers={"X-Test_Key": "1"}),
    "response headers of 7 kB": request("GET", "/large-headers"),
    "a query of 7 kB": request("GET", "/search?q=" + "x" * 7000),
    "encoded paths": each(["/npm/@shop%2Fcart", "/a%3Bb", "/100%25", "/gr%C3%B6%C3%9Fe", "/a%20b+c", "/a%3Fb?c=%26"]),
    "unusual paths": each(["/a//b", "/cart;jsessionid=1.node0", "/a/./b", "/a?", "/a?b=[1]&c=|"]),
    "unusual methods": lambda address: [exchange(address, method, "/a", b"body")
                                        for method in ("PATCH", "DELETE", "OPTIONS", "PROPFIND")],
    "a HEAD request": request("HEAD", "/"),
    "the application's error pages": each(["/status/404", "/status/500", "/status/503"]),
    "a redirect": request("GET", "/redirect"),
    "a slow page": request("GET", "/slow"),
    "early hints": early_hints,
    "responses without a length on one connection": two_responses_without_a_length,
    "an event stream": event_stream,
    "a silent WebSocket": silent_websocket,
}
