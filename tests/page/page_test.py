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
from recorded_site import FAILED, PASSED, REASON, RUNNING, RecordedSite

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


def rows_in(browser):
    """Returns the rows of the page's last table by their first cell. Each maps a column to its text and colour."""
    return browser.run("""
        const table = [...document.querySelectorAll('table')].pop();
        const titles = [...table.tHead.rows[0].cells].map(cell => cell.textContent);
        return Object.fromEntries([...table.tBodies[0].rows].map(row => [row.cells[0].textContent, Object.fromEntries(
            [...row.cells].map((cell, i) => [titles[i], {text: cell.textContent, colour: getComputedStyle(cell).color}])
        )]))""")


def boxes_in(browser):
    """Returns the lines of each node's box, and the boxes' colours."""
    boxes = browser.run("return [...document.querySelectorAll('.nodes li')]"
                        ".map(box => [box.innerText, getComputedStyle(box).backgroundColor])")
    return [text.split("\n") for text, _ in boxes], [colour for _, colour in boxes]


def figures_in(browser):
    return browser.run("return [...document.querySelectorAll('.figure')].map(figure => figure.textContent)")


def test_the_start_page_has_each_release_and_its_progress(_):
    with Browser() as browser, RecordedSite() as site:
        site.sign_in(browser)
        rows = rows_in(browser)
        assert rows["shop"]["RELEASE"]["text"] == "counter 1.1 on 2 nodes, counter 1.2 on 1 node", rows
        assert "1 of 3 nodes done, about 5 min left" in rows["shop"]["PROGRESS"]["text"], rows
        assert rows["search"]["RELEASE"]["text"] == "counter 1.1", rows
        assert rows["search"]["PROGRESS"]["text"] == "counter 1.2 failed, rolled back", rows
        assert (rows["wiki"]["RELEASE"]["text"], rows["wiki"]["PROGRESS"]["text"]) == ("counter 1.2", ""), rows
        site.open(browser, "/?search=1.1")
        assert set(rows_in(browser)) == {"shop", "search"}, rows_in(browser)


def test_an_open_page_follows_a_rollout(_):
    with Browser() as browser, RecordedSite() as site:
        site.sign_in(browser)
        site.open(browser, f"/operation/{RUNNING}")
        assert figures_in(browser) == ["switch", "about 5 min", "0 of 1840 requests"], figures_in(browser)
        lines, (new, old, also_old) = boxes_in(browser)
        assert lines == [["node-01", "counter 1.2", "done"], ["node-03", "counter 1.1", "in progress"],
                         ["node-02", "counter 1.1", "waiting"]], lines
        assert new != old == also_old, (new, old, also_old)

        site.release["groups"] = [{"release": "counter 1.2", "nodes": ["node-01", "node-03"]}]
        site.rollout["seconds"]["spans"][-1]["step"] = "start"
        site.rollout.update(state="OPERATION_STATE_RESTORING", clients={"requests": 1900, "errors": 31, "unusual": 29})
        site.publish()
        browser.wait_for("31 of 1900", 10)
        browser.wait_for_no("counter 1.1", 10)
        assert figures_in(browser) == ["start", "-", "31 of 1900 requests"], figures_in(browser)
        lines, colours = boxes_in(browser)
        assert [line[1] for line in lines] == ["counter 1.2", "counter 1.2", "-"], lines
        assert colours[:2] == [new, new] and colours[2] not in (new, old), colours


def test_a_failed_deployment_and_its_rollback_are_one_row_that_is_not_green(_):
    with Browser() as browser, RecordedSite() as site:
        site.sign_in(browser)
        site.open(browser, "/operations")
        green = rows_in(browser)[PASSED]["RESULT"]["colour"]
        for view, operations in (("/operations", {RUNNING, FAILED, PASSED}), ("/cluster/search", {FAILED})):
            site.open(browser, view)
            rows = rows_in(browser)
            assert set(rows) == operations, rows
            assert rows[FAILED]["RESULT"]["text"] == f"1.2 failed, rolled back to 1.1: {REASON}", rows
            assert all(cell["colour"] != green for cell in rows[FAILED].values()), rows
        site.open(browser, f"/operation/{FAILED}")
        assert f"/operation/{FAILED}-back" in links_in(browser, "main a"), browser.text()


def test_releases_fit_and_are_accessible_on_a_desktop_and_a_phone(_):
    for width, dark in ((1300, False), (390, True)):
        with Browser(width=width, dark=dark) as browser, RecordedSite() as site:
            browser.command("Emulation.setDeviceMetricsOverride", width=width, height=900, deviceScaleFactor=1,
                            mobile=False)
            # Each node gets another colour, and one has a red line, so that axe checks these contrasts too.
            site.release["groups"] = [{"release": f"counter 1.{n}", "nodes": [f"node-0{n}"]} for n in range(1, 5)]
            site.rollout["nodes"][0]["problem"] = REASON
            site.cluster.update(healthy="ANSWER_NO", unplannedProblems=[REASON])
            site.publish()
            site.sign_in(browser)
            for view in ("/", "/operations", f"/operation/{RUNNING}"):
                site.open(browser, view)
                # On a phone, tables scroll inside the page.
                parts = "html, .wide" if width > 1000 else "html"
                cut = browser.run("return [...document.querySelectorAll(arguments[0])]"
                                  ".map(part => part.scrollWidth - part.clientWidth)", parts)
                assert not any(cut), f"{view} is too wide for {width} pixels by {cut}"
                found = axe.violations(browser)
                assert not found, view + "\n" + "\n".join(found)
            assert len(set(boxes_in(browser)[1])) == 4, boxes_in(browser)
            assert not browser.log("browser"), browser.log("browser")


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
