import argparse
import unittest
from unittest import mock

from suite import catalogue, changes, guards, results, selection, slices, table

ENGINE_FILES = ("coordinator/rolling/decide.cc", "coordinator/rolling/steps/drain.cc",
                "coordinator/server/rolling/operation_runner.cc")


class TableTest(unittest.TestCase):
    def setUp(self):
        self.names = catalogue.defined()

    def test_every_lab_test_is_in_a_row(self):
        self.assertGreater(len(self.names), 200)
        self.assertEqual(table.problems(self.names), [])

    def test_a_test_in_no_row_is_named(self):
        for name in ("new_module.test_one", "machines.test_one"):
            [problem] = table.problems([*self.names, name])
            self.assertIn(name, problem)

    def test_a_test_that_hides_another_is_named(self):
        [problem] = table.problems([*self.names, self.names[0]])
        self.assertIn(self.names[0], problem)

    def test_a_pattern_without_a_test_is_named(self):
        [problem] = table.problems([name for name in self.names if not name.startswith("keepalived.")])
        self.assertIn("keepalived.*", problem)

    def test_a_renamed_test_does_not_leave_the_core_unnoticed(self):
        renamed = [name.replace("smoke_tests.test_a_release_", "smoke_tests.test_one_") for name in self.names]
        [problem] = table.problems(renamed)
        self.assertIn("CORE", problem)
        self.assertIn("smoke_tests.test_a_release_", problem)

    def test_a_new_test_is_slow_until_it_is_added_to_the_core(self):
        self.assertFalse(table.is_on_landing("plain", "rollouts.test_something_new"))

    def test_a_landing_uses_only_the_plain_shape(self):
        shapes = {shape for shape, name in table.rows(self.names) if table.is_on_landing(shape, name)}
        self.assertEqual(shapes, {"plain"})

    def test_every_module_guards_some_code(self):
        self.assertEqual({name.partition(".")[0] for name in self.names}, set(guards.GUARDS))

    def test_a_change_of_the_engine_makes_every_lab_test_due(self) -> None:
        tests = [catalogue.Test(name, shape=shape) for shape, name in table.rows(self.names)]
        known = {test.key: results.Result("PASS", "3baea0cb", results.now(), 1) for test in tests}
        for file, rank in (*((file, slices.DUE) for file in ENGINE_FILES), ("README.md", slices.UP_TO_DATE)):
            with mock.patch.object(changes, "_changed_files", return_value=[file]):
                ranked = selection.most_due(tests, known)
            self.assertGreater(len(ranked), 200)
            self.assertEqual([test.key for test in ranked if test.rank != rank], [], file)

    def test_the_simulation_and_the_quickstart_guard_the_engine(self) -> None:
        for check in ("simulation.new_seeds", "simulation.aftermath", "simulation.absence", "simulation.releases",
                      "quickstart"):
            for file in ENGINE_FILES:
                self.assertTrue(changes.touches([file], guards.HOST_GUARDS[check].split()), (check, file))

    def test_a_landing_runs_the_core_whatever_has_changed(self) -> None:
        options = argparse.Namespace(site=False, full=False, slice=None, only=None, shape="")
        core = [("plain", name) for name in table.matching(table.CORE, self.names)]
        for files in ([], ENGINE_FILES):
            with mock.patch.object(changes, "_changed_files", return_value=files):
                self.assertEqual(selection.select(options, table.rows(self.names)), core)

    def test_a_landing_runs_a_drill_and_a_rollout_with_the_defaults(self):
        landing = [name for shape, name in table.rows(self.names) if table.is_on_landing(shape, name)]
        self.assertIn("defaults.test_a_drill_passes_on_every_node", landing)
        self.assertIn("defaults.test_a_good_release_reaches_every_node", landing)
