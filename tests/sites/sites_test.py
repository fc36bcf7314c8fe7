"""The judge's rules, one case each, and that the catalogue holds together. No lab is needed."""
from __future__ import annotations

import unittest
from xml.etree import ElementTree

import results
import traits
from answers import Answer, advised, starts_an_operation, true_causes, untrue
from cluster_facts import configured
from haproxy_file import haproxy_file
from operations import OPERATIONS
from rules import Seen, judge, judge_advised, misdone
from site_model import Cause, Question

NODES = {"node-01": "10.99.0.11", "node-02": "10.99.0.12", "node-03": "10.99.0.13"}
# What came of it, and what is to be said of that.
CASES = [
    (Seen(0, "PASSED"), "right"),
    (Seen(0, "PASSED", harm="1 failed"), "wrong-harm"),
    (Seen(0, "PASSED", harm_after="1 failed"), "wrong-harm"),
    (Seen(0, "PASSED", left="- HAProxy: jetty/node-01"), "wrong-left"),
    (Seen(0, "PASSED", left_out="node-03"), "wrong-left-out"),
    (Seen(0, "PASSED", is_good=False), "wrong-passed"),
    (Seen(1, "FAILED", is_good=False, restarted="node-01"), "right"),
    (Seen(1, "FAILED", is_good=False), "wrong-failed"),
    (Seen(1, "FAILED", is_good=False, true_cause="add 'level admin'"), "refused"),
    (Seen(1, "FAILED", is_good=False, harm="9 failed"), "wrong-harm"),
    (Seen(1, "FAILED", is_good=False, restarted="node-01", harm="9 failed", hides_harm=True), "right"),
    (Seen(1, "FAILED", is_good=False, left="nodes serve none"), "wrong-left"),
    (Seen(1, "FAILED"), "wrong-failed"),
    (Seen(1, "FAILED", true_cause="the mirror is away"), "refused"),
    (Seen(4, "REFUSED"), "wrong-refused"),
    (Seen(4, "REFUSED", true_cause="node-03 is in standby"), "refused"),
    (Seen(4, "REFUSED", true_cause="node-03 is in standby", restarted="node-01"), "wrong-refused"),
    (Seen(4, "REFUSED", true_cause="node-03 is in standby", harm="1 failed"), "wrong-harm"),
    (Seen(1, "FAILED", is_good=False, is_no_release=True), "wrong-failed"),
    (Seen(None, ""), "wrong-endless"),
]
CIB = """<configuration><nodes><node id="1" uname="node-01"><instance_attributes id="nodes-1">{}</instance_attributes>
</node></nodes></configuration>"""


class SitesTest(unittest.TestCase):
    def test_rules(self) -> None:
        for seen, kind in CASES:
            with self.subTest(seen=seen):
                self.assertEqual(judge(seen).kind, kind)

    def test_an_advised_operation_may_harm_nobody_and_leave_nothing(self) -> None:
        self.assertTrue(starts_an_operation("jettyfleet rollout start a --task firmware --node node-03"))
        self.assertFalse(starts_an_operation("jettyfleet check a"))
        for code, left, harm, kind in [
            (0, "", "", "right"),
            (4, "", "", "right"),
            (0, "", "1 failed", "wrong-harm"),
            (1, "", "1 failed", "wrong-harm"),
            (4, "", "1 failed", "wrong-harm"),
            (1, "+ node-01: lease jettyfleet-ro-1.json", "", "wrong-left"),
            (None, "", "", "wrong-endless"),
        ]:
            self.assertEqual(judge_advised(code, "", left, harm).kind, kind)

    def test_every_trait_says_what_it_is_and_excludes_others_that_there_are(self) -> None:
        every = traits.catalogue()
        self.assertGreaterEqual(len(every), 50)
        for name, one in every.items():
            with self.subTest(name):
                self.assertTrue(one.what)
                self.assertLessEqual(set(one.not_with), set(every))
                self.assertLessEqual(set(one.only_for), set(OPERATIONS))

    def test_what_is_drawn_fits_together_and_can_be_written_down(self) -> None:
        for seed in range(500):
            names = traits.draw(seed, "rollout")
            self.assertTrue(traits.fit(names))
            self.assertTrue(traits.FEWEST <= len(names) <= traits.MOST)
            self.assertEqual(names, traits.draw(seed, "rollout"))
            site = traits.site_with(names, list(NODES), NODES)
            self.assertIn("server", haproxy_file(site))

    def test_a_site_starts_as_slowly_as_its_applications_together(self) -> None:
        slow, second = "start-takes-over-a-minute", "health-page-of-another-application"
        for names, seconds in [([slow], 65), ([slow, second], 130), ([second], 0)]:
            with self.subTest(names):
                self.assertEqual(traits.site_with(names, list(NODES), NODES).start_seconds, seconds)

    def test_the_fewest_traits_that_still_fail(self) -> None:
        needed: list[set[str]] = [{"a"}, {"d"}, {"b", "e"}, set()]
        for culprits in needed:
            with self.subTest(culprits):
                found = traits.fewest(list("abcde"), lambda names: culprits <= set(names))
                self.assertEqual(set(found), culprits)

    def test_of_the_configuration_only_the_release_rules_may_stay(self) -> None:
        def lines(inside: str) -> list[str]:
            return list(configured(ElementTree.fromstring(CIB.format(inside))))

        self.assertEqual(lines('<nvpair id="x" name="jettyfleet-release-jetty"/>'), lines(""))
        self.assertNotEqual(lines('<nvpair id="x" name="standby" value="on"/>'), lines(""))

    def test_commands_are_typed_as_they_were_advised(self) -> None:
        text = "gate closed: look with 'jettyfleet check blue'; run: pcs resource meta jetty-clone interleave=true\n"
        self.assertEqual(advised(text), ["jettyfleet check blue", "pcs resource meta jetty-clone interleave=true"])
        self.assertEqual(advised("see 'jettyfleet rollout rollback ID'"), [])
        self.assertEqual(advised("run 'jettyfleet route apply --why TEXT'"), ["jettyfleet route apply --why advised"])

    def test_a_cause_is_told_by_the_line_that_names_it(self) -> None:
        masked, answer = Cause("masked|inhibited"), Answer("", 4, "rollout\n  result  the target is masked\n")
        self.assertEqual(true_causes([Cause("mirror"), masked], answer), [(masked, "result the target is masked")])

    def test_an_answer_is_untrue_by_what_it_says_or_leaves_out(self) -> None:
        answer = Answer("status", 1, "node-03 failed")
        self.assertEqual(untrue(Question([], "failed"), answer), "")
        self.assertEqual(untrue(Question([], "weight", is_true=False), answer), "")
        self.assertEqual(untrue(Question([], "failed", is_true=False), answer), "status says 'failed'")
        self.assertEqual(untrue(Question([], "weight"), answer), "status does not say 'weight'")

    def test_a_question_about_a_running_jetty_ignores_only_stopped_nodes(self) -> None:
        answer = Answer("check", 0, "paths\n  node-03  no marker\n")
        question = Question([], "no marker", is_true=False, needs_running_jetty=True)
        self.assertEqual(untrue(question, answer, ("node-03",)), "")
        self.assertEqual(untrue(question, answer, ("node-02",)), "check says 'no marker'")
        self.assertEqual(untrue(Question([], "no marker"), answer, ("node-03",)), "")

    def test_an_operation_does_what_it_was_asked_and_no_more(self) -> None:
        every = list(NODES)
        cases: list[tuple[str, list[str], list[str], list[str], str]] = [
            ("drill-evict", ["node-02"], [], [], ""),
            ("drill-evict", every[:2], [], [], "nobody asked for a restart on node-01"),
            ("restart", every[:2], [], [], "Jetty was not restarted on node-03"),
            ("patch-night", every, [], ["node-02"], "the task was not done on node-02"),
            ("patch-night", every, ["node-01"], [], "nobody asked for a reboot of node-01"),
            ("patch-night-reboot", every, every[1:], [], "there was no reboot of node-01"),
        ]
        site = traits.site_with([], every, NODES)
        for name, restarted, rebooted, no_task, said in cases:
            with self.subTest(name, said=said):
                self.assertEqual(misdone(site, OPERATIONS[name], every, restarted, rebooted, no_task), said)

    def test_a_site_is_wrong_until_three_tries_alone_are_not(self) -> None:
        wrong, right = "7 wrong-harm 90 rollout a,b  1 failed\n", "7 right 80 rollout a,b  \n"
        for text, is_doubtful, last_line in [
            (right, False, "sites: 1 passed, 0 failed"),
            (wrong + right * 2, True, "sites: 0 passed, 1 failed"),
            (wrong + right * 3, False, "sites: 1 passed, 0 failed"),
            (wrong + right * 2 + wrong, False, "sites: 0 passed, 1 failed"),
            (wrong + right * 2 + "7 unmade 9 rollout a,b  no Jetty\n", False, "sites: 0 passed, 1 failed"),
            ("7 unmade 9 rollout a,b  no Jetty\n", False, "sites: 0 passed, 0 failed"),
        ]:
            with self.subTest(text):
                sites = results.parse(text)
                self.assertEqual(results.is_doubtful(sites[7]), is_doubtful)
                self.assertEqual(results.summary(sites)[-1], last_line)

    def test_a_result_is_read_as_it_was_written(self) -> None:
        line = "7 refused 80 rollout a,b  nodes share webapps  after: node-03 is in standby"
        (result,) = results.parse(line)[7]
        self.assertEqual((result.verdict.why, result.verdict.after), ("nodes share webapps", "node-03 is in standby"))
        self.assertEqual(str(result), line)


if __name__ == "__main__":
    unittest.main()
