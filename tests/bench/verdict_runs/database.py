"""Stands in for the shop's database on ops-01. It answers one line for each connection."""
import socketserver

started_versions: set[str] = set()


class Query(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        line = self.rfile.readline().decode()
        is_first_start = line.startswith("start ") and line not in started_versions
        started_versions.add(line)
        self.wfile.write(b"due\n" if is_first_start else b"ok\n")


class Database(socketserver.TCPServer):
    allow_reuse_address = True
    request_queue_size = 128


if __name__ == "__main__":
    Database(("", 5544), Query).serve_forever()
