#!/usr/bin/env python3
"""Tests the check of the last step of ./quickstart with captured events."""
import pathlib
import subprocess
import unittest

ROOT = pathlib.Path(__file__).absolute().parents[2]
EVENTS = (ROOT / "tests/fixtures/quickstart/events.jsonl").read_text(encoding="utf-8")


def check(events):
    return subprocess.run([ROOT / "scripts/check-stopped-release"], input=events, text=True, capture_output=True)


class StoppedReleaseTest(unittest.TestCase):
    def test_a_release_that_its_smoke_test_stopped_without_harm_passes(self):
        self.assertEqual(check(EVENTS).returncode, 0)

    def test_every_other_end_fails_with_one_line(self):
        for old, new in (("CAUSE_SMOKE_TEST", "CAUSE_BUDGET"),
                         ('"requests":"1033","failures":"0"', '"requests":"1033","failures":"59"'),
                         ('"requests":"1239","failures":"0"', '"requests":"1239","failures":"1"'),
                         ('"requests":"1033"', '"requests":"0"'),
                         ("OPERATION_STATE_PASSED", "OPERATION_STATE_FAILED"),
                         ("f4e8-back", "aaaa"),
                         (EVENTS, "")):
            done = check(EVENTS.replace(old, new))
            self.assertEqual((done.returncode, done.stderr.count("\n")), (1, 1), new)


if __name__ == "__main__":
    unittest.main()
