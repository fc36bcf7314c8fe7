#!/usr/bin/env python3
"""The clients of an application behind a load balancer: people with sessions and keep-alive, long answers and uploads.

`client.py URL [--report PATH] [--upload PATH] [--body TEXT] [--users N]`, until it is killed. Once a second it prints
what they got since its start, as one line of JSON; the last line counts. It needs nothing but Python 3.9, and asks only
the URL's host.

    answers, failed    pages of people, each of whom has a session and asks five times a second; failed: another status
                       than 200, no answer in 10 s, or one without --body
    reports, broken_reports    answers that take --long seconds, such as PATH?s=3, and end with "end of report"
    uploads, broken_uploads    bodies that are sent for --long seconds, and answered with their number of bytes
    sessions_lost      answers in which "count=N" was not above the one before: the session was lost, or an update of it
    longest_gap        seconds without a good page, the longest
    first              what went wrong first, with the time: ten of each kind
"""
from __future__ import annotations

import argparse
import http.client
import json
import re
import ssl
import sys
import threading
import time
import urllib.parse
from typing import Callable, Optional

PAUSE = 0.2
PATIENCE = 10.0
CHUNK = b"x" * 1000
ANY_CERTIFICATE = ssl._create_unverified_context()  # whose it is was not the question


class Totals:
    """What all of them got. Any thread."""

    def __init__(self) -> None:
        self._lock = threading.Lock()
        self._counts = dict.fromkeys(("answers", "failed", "reports", "broken_reports", "uploads", "broken_uploads",
                                      "sessions_lost"), 0)
        self._first: list[str] = []
        self._good_at: Optional[float] = None
        self._longest_gap = 0.0

    def add(self, what: str, wrong: str = "") -> None:
        with self._lock:
            self._counts[what] += 1
            now = time.monotonic()
            if what == "answers":
                self._longest_gap = max(self._longest_gap, now - (self._good_at or now))
                self._good_at = now
            if wrong and self._counts[what] <= 10:
                self._first.append(f"{time.strftime('%H:%M:%S')} {what}: {wrong}")

    def line(self) -> str:
        with self._lock:
            gap = max(self._longest_gap, time.monotonic() - (self._good_at or time.monotonic()))
            return json.dumps({**self._counts, "longest_gap": round(gap, 1), "first": self._first})


class Browser:
    """One connection that is kept alive, and its cookies. A request whose connection the server had closed while
    nothing was under way is sent again, as browsers do."""

    def __init__(self, url: urllib.parse.SplitResult) -> None:
        self._url = url
        self._line: Optional[http.client.HTTPConnection] = None
        self._cookies: dict[str, str] = {}

    def get(self, path: str, patience: float = PATIENCE) -> str:
        """The body of an answer 200; otherwise OSError or HTTPException says what came."""
        while True:
            is_new = self._line is None
            line = self._line = self._line or self.connect(patience)
            try:
                line.request("GET", path, headers={"Cookie": "; ".join(f"{k}={v}" for k, v in self._cookies.items())})
                answer = line.getresponse()
            except (ConnectionError, http.client.BadStatusLine):
                self.close()
                if is_new:
                    raise
                continue
            except (OSError, http.client.HTTPException):
                self.close()
                raise
            return self._read(answer)

    def _read(self, answer: http.client.HTTPResponse) -> str:
        for cookie in answer.headers.get_all("Set-Cookie") or []:
            name, _, value = cookie.split(";")[0].partition("=")
            self._cookies[name.strip()] = value.strip()
        try:
            return body_of(answer)
        except (OSError, http.client.HTTPException):
            self.close()
            raise

    def connect(self, patience: float) -> http.client.HTTPConnection:
        host, port = self._url.hostname or "", self._url.port
        if self._url.scheme == "https":
            return http.client.HTTPSConnection(host, port, timeout=patience, context=ANY_CERTIFICATE)
        return http.client.HTTPConnection(host, port, timeout=patience)

    def close(self) -> None:
        if self._line is not None:
            self._line.close()
        self._line = None


def body_of(answer: http.client.HTTPResponse) -> str:
    body = answer.read().decode("utf-8", "replace")
    if answer.status != 200:
        raise http.client.HTTPException(f"status {answer.status}")
    return body


def visit(totals: Totals, url: urllib.parse.SplitResult, expected: str) -> None:
    browser, count = Browser(url), 0
    while True:
        try:
            body = browser.get(urllib.parse.urlunsplit(("", "", url.path or "/", url.query, "")))
            if expected not in body:
                raise http.client.HTTPException(f"not the application's answer: {body[:80]!r}")
            totals.add("answers")
            counted = re.search(r"count=(\d+)", body)
            if counted and int(counted[1]) <= count:
                totals.add("sessions_lost", f"count={counted[1]} after {count}")
            count = int(counted[1]) if counted else 0
        except (OSError, http.client.HTTPException) as error:
            totals.add("failed", repr(error))
        time.sleep(PAUSE)


def read_reports(totals: Totals, url: urllib.parse.SplitResult, path: str, seconds: int) -> None:
    while True:
        try:
            body = Browser(url).get(path, seconds + PATIENCE)
            if not body.rstrip().endswith("end of report"):
                raise http.client.HTTPException(f"it ends with {body[-40:]!r}")
            totals.add("reports")
        except (OSError, http.client.HTTPException) as error:
            totals.add("broken_reports", repr(error))
            time.sleep(PAUSE)


def upload(totals: Totals, url: urllib.parse.SplitResult, path: str, seconds: int) -> None:
    pieces = 5 * seconds
    while True:
        line = Browser(url).connect(seconds + PATIENCE)
        try:
            line.putrequest("POST", path)
            line.putheader("Content-Type", "application/octet-stream")
            line.putheader("Content-Length", str(pieces * len(CHUNK)))
            line.endheaders()
            for _ in range(pieces):
                line.send(CHUNK)
                time.sleep(1 / 5)
            answered = body_of(line.getresponse()).strip()
            if answered != str(pieces * len(CHUNK)):
                raise http.client.HTTPException(f"{pieces * len(CHUNK)} bytes sent, answered: {answered[:40]!r}")
            totals.add("uploads")
        except (OSError, http.client.HTTPException) as error:
            totals.add("broken_uploads", repr(error))
            time.sleep(PAUSE)
        line.close()


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    arguments.add_argument("url", help="the application's page, through the load balancer")
    arguments.add_argument("--report", help="path of a page that takes --long seconds and ends with 'end of report'")
    arguments.add_argument("--upload", help="path of a page that answers a POST with the number of its bytes")
    arguments.add_argument("--long", type=int, default=3, help="seconds that a report and an upload take (3)")
    arguments.add_argument("--body", default="", help="a text that each page has")
    arguments.add_argument("--users", type=int, default=6, help="people with a session each (6)")
    options = arguments.parse_args()
    url = urllib.parse.urlsplit(options.url)
    totals = Totals()

    def begin(what: Callable[..., None], *given: object) -> None:
        threading.Thread(target=what, args=[totals, url, *given], daemon=True).start()
    for _ in range(options.users):
        begin(visit, options.body)
    if options.report:
        begin(read_reports, options.report, options.long)
    if options.upload:
        begin(upload, options.upload, options.long)
    while True:
        time.sleep(1)
        print(totals.line(), flush=True)


if __name__ == "__main__":
    sys.exit(main())
