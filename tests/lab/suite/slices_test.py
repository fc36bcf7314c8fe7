import datetime
import unittest

from suite import changes, slices
from suite.catalogue import Test
from suite.results import Result

NOW = datetime.datetime(2027, 1, 4, 12, 0)


def result(verdict="PASS", days_ago=1, commit="same", seed=None):
    return Result(verdict, commit, NOW - datetime.timedelta(days=days_ago), 42, seed)


def names(tests):
    return [test.name for test in tests]


class SlicesTest(unittest.TestCase):
    def test_failed_tests_come_first_then_changed_code_then_the_oldest(self):
        known = {"recent": result(), "older": result(days_ago=5), "changed": result(commit="other"),
                 "overdue": result(days_ago=15), "flaky": result("FLAKY"), "failed": result("FAIL", days_ago=2)}
        ordered = slices.by_priority([Test(name) for name in (*known, "new")],
                                     {f"plain/{name}": one for name, one in known.items()},
                                     lambda test, commit: commit == "other", NOW)
        self.assertEqual(names(ordered), ["failed", "flaky", "new", "overdue", "changed", "older", "recent"])

    def test_a_failed_test_gets_its_seed_again_and_a_passed_one_a_new_seed(self):
        known = {"plain/failed": result("FAIL", seed=17), "plain/passed": result()}
        self.assertEqual(slices.with_history(Test("failed"), known), Test("failed", seconds=42, seed=17))
        self.assertGreater(len({slices.with_history(Test("passed"), known).seed for _ in range(5)}), 1)

    def test_a_slice_counts_the_labs_of_a_shape_and_their_start(self):
        tests = [Test("a", seconds=200), Test("too-long", seconds=900), Test("other", seconds=150, shape="big"),
                 Test("b", seconds=200), Test("c", seconds=200)]
        labs = {"plain": 2, "big": 1}
        self.assertEqual(names(slices.fitting(tests, 300, labs, 60)), ["a", "b"])
        chosen = slices.fitting(tests, 470, labs, 60)
        self.assertEqual({shape: names(group) for shape, group in slices.by_shape(chosen).items()},
                         {"plain": ["a", "b"], "big": ["other"]})

    def test_a_test_that_is_longer_than_the_slice_runs_when_it_is_first(self):
        tests = [Test("long", seconds=3000), Test("short", seconds=1)]
        self.assertEqual(names(slices.fitting(tests, 600, {"plain": 2}, 60)), ["long"])

    def test_a_guard_covers_its_folder_but_no_longer_name(self):
        self.assertTrue(changes.touches(["agent/act/cib/lock.cc"], ["client", "agent/act"]))
        self.assertTrue(changes.touches(["quickstart"], ["quickstart"]))
        self.assertFalse(changes.touches(["agent/actor.cc"], ["agent/act"]))
