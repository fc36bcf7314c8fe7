"""Sends about 12 requests a second to the shop from ops-01, and logs each: its start, sender, status and duration.

A visit keeps its cookies for about nine pages. The file of the first argument may name a mode: with "bots", bots ask
for missing pages; with "lost sessions", visitors are logged in, and get a 401 once their session has ended.
"""
from __future__ import annotations

import http.client
import pathlib
import random
import sys
import threading
import time
from collections.abc import Callable

VISITS_PER_SECOND = 1.35
PAGES = ["item"] * 4 + ["search", "basket", "checkout"]
PATIENCE_SECONDS = 8


def request(sender: str, page: str, cookies: dict[str, str], is_logged_in: bool = False) -> int:
    """Returns the status, or 0 if no response came."""
    headers = {"Cookie": "; ".join(f"{name}={value}" for name, value in cookies.items())} if cookies else {}
    if is_logged_in:
        headers["X-Logged-In"] = "yes"
    began = time.time()
    status = 0
    connection = http.client.HTTPConnection("lb-01", timeout=PATIENCE_SECONDS)
    try:
        connection.request("GET", f"/counter/{page}.jsp", headers=headers)
        response = connection.getresponse()
        response.read()
        status = response.status
        for header in response.headers.get_all("Set-Cookie") or []:
            name, _, value = header.split(";")[0].partition("=")
            cookies[name] = value
    except (OSError, http.client.HTTPException):
        pass
    finally:
        connection.close()
    sys.stdout.write(f"{began:.3f} {sender} {status} {time.time() - began:.3f}\n")
    sys.stdout.flush()
    return status


def mode() -> str:
    return pathlib.Path(sys.argv[1]).read_text(encoding="utf-8").strip()


def visit() -> None:
    cookies: dict[str, str] = {}
    request("visitor", "index", cookies)
    for _ in range(random.randint(2, 14)):
        time.sleep(random.uniform(1, 3))
        if request("visitor", random.choice(PAGES), cookies, mode() == "lost sessions") == 401:
            cookies.clear()


def scan() -> None:
    for _ in range(0 if mode() != "bots" else 12 if random.random() < 0.05 else 1):
        request("bot", "admin", {})
        time.sleep(0.2)


def start_at_random(per_second: float, work: Callable[[], None]) -> None:
    while True:
        time.sleep(random.expovariate(per_second))
        threading.Thread(target=work, daemon=True).start()


if __name__ == "__main__":
    threading.Thread(target=start_at_random, args=(0.35, scan), daemon=True).start()
    start_at_random(VISITS_PER_SECOND, visit)
