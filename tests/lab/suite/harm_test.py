from __future__ import annotations

import unittest

from suite.harm import entered, excess

ALLOWED = "faults.kills failed=40 broken_reports=1\nfaults.new unknown\n"


class HarmTest(unittest.TestCase):
    def test_no_harm_but_what_is_named(self) -> None:
        self.assertEqual(excess("main_job.drill", {"answers": 900, "failed": 0}, ALLOWED), "")
        self.assertEqual(excess("main_job.drill", {"broken_reports": 2}, ALLOWED),
                         "2 broken reports, at most 0 are expected")
        self.assertEqual(excess("faults.kills", {"failed": 40, "broken_reports": 1}, ALLOWED), "")
        self.assertIn("41 failed, at most 40", excess("faults.kills", {"failed": 41}, ALLOWED))
        self.assertIn("1 broken uploads", excess("faults.kills", {"broken_uploads": 1}, ALLOWED))
        self.assertEqual(excess("faults.new", {"failed": 9999}, ALLOWED), "")

    def test_what_was_felt_is_entered(self) -> None:
        alone = ("  lab  RUN   faults.new\n    clients: {'answers': 900, 'failed': 2, 'first': 'a: b'}\n"
                 "  lab  PASS  faults.new (9.1 s)\n  lab  RUN   faults.kills\n    clients: {'failed': 7}\n")
        self.assertEqual(entered(alone, ALLOWED), "faults.kills failed=40 broken_reports=1\nfaults.new failed=2\n")
        suite = ("  lab  FAIL  faults.new (5 s on tests-1), once more on a fresh lab\n    clients: {'failed': 99}\n"
                 "  lab  PASS  faults.new (9.1 s on tests-2)\n    clients: {'failed': 0, 'broken_uploads': 0}\n")
        self.assertEqual(entered(suite, ALLOWED), "faults.kills failed=40 broken_reports=1\n")
