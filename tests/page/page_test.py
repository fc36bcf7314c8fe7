#!/usr/bin/env python3
"""The page in a real browser, against a coordinator whose journal is a recorded one. Prints a line for each test and,
at the end, `N passed, N failed`."""
import pathlib
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import traceback

import axe
from browser import Browser, free_port

REPOSITORY = pathlib.Path(__file__).resolve().parent.parent.parent
PROGRAMS = REPOSITORY / "bazel-bin"
JOURNAL = REPOSITORY / "tests/fixtures/version-0.1/journal.db"
VIEWS = ("/", "/?search=lab", "/operations", "/schedules", "/journal")


class Coordinator:
    def __init__(self, folder):
        self._port, self.page_port = free_port(), free_port()
        self._argv = [PROGRAMS / "coordinator/jettyfleet-coordinator", "--insecure", f"--listen=127.0.0.1:{self._port}",
                      f"--page=127.0.0.1:{self.page_port}", f"--state={folder}", "--config=/dev/null"]
        self._process = None

    def start(self):
        self._process = subprocess.Popen(self._argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def kill(self):
        self._process.kill()
        self._process.wait()

    def client(self, *argv):
        for _ in range(100):
            done = subprocess.run([PROGRAMS / "client/jettyfleet", "--insecure",
                                   f"--coordinator=127.0.0.1:{self._port}", *argv],
                                  capture_output=True, text=True, timeout=30)
            if done.returncode != 3:
                return done.stdout.strip()
            time.sleep(0.1)
        raise AssertionError(done.stderr)


def links_in(browser, where):
    return browser.run(f"return [...document.querySelectorAll('{where}')].map(link => link.getAttribute('href'))")


def sign_in(browser, coordinator):
    browser.open(coordinator.client("ui"))
    assert "Sign out" in browser.text(), browser.text()


def test_every_view_opens_without_a_complaint_of_the_browsers(coordinator):
    with Browser() as browser:
        sign_in(browser, coordinator)
        links = links_in(browser, "td a, th a")
        assert any(link.startswith("/cluster/") for link in links), links
        browser.open(f"http://127.0.0.1:{coordinator.page_port}/operations")
        links += links_in(browser, "td a, th a")
        assert any(link.startswith("/operation/") for link in links), links
        for view in (*VIEWS, *links):
            browser.open(f"http://127.0.0.1:{coordinator.page_port}{view}")
            assert browser.run("return document.querySelectorAll('h1').length") == 1, view
            wide = browser.run("return document.documentElement.scrollWidth - document.documentElement.clientWidth")
            assert wide <= 0, f"{view} is {wide} pixels too wide"
        assert not browser.log("browser"), browser.log("browser")


def test_no_column_is_cut_off_in_a_desktop_window(coordinator: Coordinator) -> None:
    with Browser(width=1300) as browser:
        sign_in(browser, coordinator)
        for view in VIEWS:
            browser.open(f"http://127.0.0.1:{coordinator.page_port}{view}")
            cut = browser.run("return [...document.querySelectorAll('.wide')].map(t => t.scrollWidth - t.clientWidth)")
            assert not any(cut), f"{view}: tables are too wide by {cut} pixels"


def test_axe_finds_nothing(coordinator):
    for dark in (False, True):
        with Browser(dark=dark) as browser:
            sign_in(browser, coordinator)
            links = links_in(browser, "th a")
            browser.open(f"http://127.0.0.1:{coordinator.page_port}/operations")
            links += links_in(browser, "th a")
            for view in (*VIEWS, *links[:2], "/nothing"):
                browser.open(f"http://127.0.0.1:{coordinator.page_port}{view}")
                found = axe.violations(browser)
                assert not found, view + "\n" + "\n".join(found)


def test_nobody_gets_in_twice_by_one_address(coordinator):
    address = coordinator.client("ui")
    for expected in ("Sign out", "has already been used"):
        with Browser() as browser:
            browser.open(address)
            assert expected in browser.text(), browser.text()


def test_all_tabs_say_when_the_coordinator_is_gone_and_go_on(coordinator):
    with Browser() as browser:
        sign_in(browser, coordinator)
        for _ in range(9):
            browser.open_tab(f"http://127.0.0.1:{coordinator.page_port}/")
        coordinator.kill()
        for tab in browser.tabs():
            browser.choose(tab)
            browser.wait_for("The coordinator is not responding", 20)
        coordinator.start()
        for tab in browser.tabs():
            browser.choose(tab)
            browser.wait_for_no("The coordinator is not responding", 20)


def main():
    # At the deadline of ./run-tests, the browser and the coordinator are ended as after Ctrl-C.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    tests = [(name, test) for name, test in globals().items() if name.startswith("test_")]
    failed = 0
    for name, test in tests:
        began = time.monotonic()
        folder = tempfile.mkdtemp(prefix="jettyfleet-page-")
        pathlib.Path(shutil.copy(JOURNAL, folder)).chmod(0o600)
        coordinator = Coordinator(folder)
        coordinator.start()
        try:
            test(coordinator)
            result = "PASS"
        except Exception:  # whatever it is, the others are run
            traceback.print_exc()
            result = "FAIL"
            failed += 1
        finally:
            coordinator.kill()
            shutil.rmtree(folder, ignore_errors=True)
        print(f"{result} {time.monotonic() - began:5.1f} s  page.{name}", flush=True)
    print(f"{len(tests) - failed} passed, {failed} failed")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
