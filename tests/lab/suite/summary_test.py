import datetime
import unittest

from suite import summary
from suite.results import Result


def summarise(verdict, reasons="", on_landing=()):
    known = {key: Result(word, "3baea0cb", datetime.datetime(2027, 1, 4), 1)
             for key, word in (("plain/a", verdict), ("plain/b", "PASS"), ("plain/removed", "FAIL"))}
    lines, passed = summary.summarise(["plain/a", "plain/b", "plain/new"], known, summary.read_reasons(reasons),
                                      on_landing)
    return "\n".join(lines), passed


class SummaryTest(unittest.TestCase):
    def test_a_failure_needs_a_reason(self):
        for reasons in ("", "plain/a\n", "# plain/a is slow\n", "plain/b the disk is slow\n"):
            text, passed = summarise("FAIL", reasons)
            self.assertFalse(passed, reasons)
            self.assertIn("FAIL plain/a", text)
        text, passed = summarise("FAIL", "plain/a\tthe disk is slow\r\n")
        self.assertTrue(passed)
        self.assertIn("FAIL plain/a: the disk is slow", text)

    def test_a_test_that_the_landing_runs_again_needs_none(self):
        self.assertTrue(summarise("FAIL", on_landing={"plain/a"})[1])

    def test_the_loss_of_all_results_is_a_failure(self):
        self.assertFalse(summary.summarise(["plain/a"], {}, {}, ())[1])

    def test_flaky_and_never_run_tests_are_counted(self):
        text, passed = summarise("FLAKY")
        self.assertTrue(passed)
        self.assertIn("PASS 1, FLAKY 1, FAIL 0, never run 1", text)
        self.assertIn("FLAKY plain/a", text)
