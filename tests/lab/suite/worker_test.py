from __future__ import annotations

import unittest
from typing import Optional

from suite.catalogue import Test
from suite.work_queue import MOST_SECOND_TRIES_IN_VAIN, Queue, Verdict
from suite.worker import NoLab, Stopped, Try, work


class FakeLab:
    """`outcomes`: of each test, one a try; without one it passes. `starts`: how often the lab can be made."""

    def __init__(self, outcomes: Optional[dict[str, list[bool]]] = None, starts: int = 1000) -> None:
        self.name, self.bare = "fake", False
        self.seen: list[str] = []
        self._outcomes = {name: list(tries) for name, tries in (outcomes or {}).items()}
        self._starts = starts

    def renew(self) -> None:
        if self._starts == 0:
            raise NoLab("no more")
        self._starts -= 1
        self.bare = True
        self.seen.append("(anew)")

    def run(self, test: Test, number: int) -> Try:
        self.bare = False
        self.seen.append(test.name)
        tries = self._outcomes.get(test.name)
        return Try(tries.pop(0) if tries else True, 1.0, "")


class Silent:
    def __init__(self) -> None:
        self.lost_labs: list[str] = []

    def tried(self, lab: str, test: Test, verdict: Verdict, one: Try) -> None:
        pass

    def lost(self, lab: str, why: NoLab) -> None:
        self.lost_labs.append(lab)


def run(lab: FakeLab, *tests: Test) -> tuple[dict[str, Verdict], Queue, Silent]:
    queue, listener = Queue(tests), Silent()
    work(lab, queue, listener)
    return {one.test.name: one.verdict for one in queue.ended}, queue, listener


class WorkerTest(unittest.TestCase):
    def test_longest_first_and_what_wants_a_bare_cluster_before_them(self) -> None:
        lab = FakeLab()
        run(lab, Test("short", seconds=1), Test("bare", bare=True, seconds=2), Test("long", seconds=9),
            Test("bare-too", bare=True, seconds=1))
        self.assertEqual(lab.seen, ["(anew)", "bare", "long", "short", "bare-too"])

    def test_a_lower_rank_goes_before_a_longer_test(self) -> None:
        lab = FakeLab()
        run(lab, Test("long", bare=True, seconds=9, rank=1), Test("failed", seconds=1, rank=0))
        self.assertEqual(lab.seen, ["(anew)", "failed", "long"])

    def test_only_the_first_test_starts_when_the_time_is_up(self) -> None:
        lab = FakeLab()
        work(lab, Queue([Test("a", seconds=2), Test("b", seconds=1)], lambda: True), Silent())
        self.assertEqual(lab.seen, ["(anew)", "a"])

    def test_what_fails_once_is_flaky_and_the_run_goes_on(self) -> None:
        lab = FakeLab({"a": [False, True]})
        verdicts, _, _ = run(lab, Test("a", seconds=2), Test("b", seconds=1))
        self.assertEqual(lab.seen, ["(anew)", "a", "(anew)", "a", "b"])
        self.assertEqual(verdicts, {"a": Verdict.FLAKY, "b": Verdict.PASSED})

    def test_what_fails_twice_has_failed_and_the_next_gets_a_new_lab(self) -> None:
        lab = FakeLab({"a": [False, False]})
        verdicts, _, _ = run(lab, Test("a", seconds=2), Test("b", seconds=1))
        self.assertEqual(lab.seen, ["(anew)", "a", "(anew)", "a", "(anew)", "b"])
        self.assertEqual(verdicts, {"a": Verdict.FAILED, "b": Verdict.PASSED})

    def test_no_lab_is_made_for_nobody(self) -> None:
        lab = FakeLab({"a": [False, False]})
        run(lab, Test("a"))
        self.assertEqual(lab.seen, ["(anew)", "a", "(anew)", "a"])

    def test_where_everything_fails_second_tries_end(self) -> None:
        tests = [Test(str(number)) for number in range(MOST_SECOND_TRIES_IN_VAIN + 3)]
        lab = FakeLab({test.name: [False, False] for test in tests})
        verdicts, _, _ = run(lab, *tests)
        self.assertEqual(set(verdicts.values()), {Verdict.FAILED})
        self.assertEqual(len(verdicts), len(tests))
        self.assertEqual(len([name for name in lab.seen if name != "(anew)"]), len(tests) + MOST_SECOND_TRIES_IN_VAIN)

    def test_a_lab_that_cannot_be_had_leaves_its_tests_to_others(self) -> None:
        _, queue, listener = run(FakeLab(starts=0), Test("a"))
        self.assertEqual(([test.name for test in queue.left()], listener.lost_labs), (["a"], ["fake"]))

    def test_without_a_lab_for_its_second_try_a_test_has_failed(self) -> None:
        lab = FakeLab({"a": [False, True]}, starts=1)
        verdicts, queue, listener = run(lab, Test("a", seconds=2), Test("b", seconds=1))
        self.assertEqual(verdicts, {"a": Verdict.FAILED})
        self.assertEqual(([test.name for test in queue.left()], listener.lost_labs), (["b"], ["fake"]))

    def test_a_failure_is_not_forgotten_when_its_second_try_is_interrupted(self) -> None:
        class InterruptedLab(FakeLab):
            def run(self, test: Test, number: int) -> Try:
                if number == 2:
                    raise Stopped()
                return super().run(test, number)
        _, queue, _ = run(InterruptedLab({"a": [False]}), Test("a"))
        self.assertEqual([(one.verdict, one.seconds) for one in queue.ended], [(Verdict.FAILED, 1.0)])


if __name__ == "__main__":
    unittest.main()
