#!/usr/bin/env python3
"""Holds that the programs' messages and the first guides name the everyday commands."""
import pathlib
import re
import unittest

PROGRAMS = ("client/jettyfleet", "coordinator/jettyfleet-coordinator", "agent/jettyfleet-agent")
GUIDES = ("README.md", "docs/start.md", "docs/deploy.md", "docs/patch.md")
HINT = re.compile(rb"(?:jettyfleet |(?:run|use|with) ')(?:rollout [a-z]*|drill (?:watch|abort|report))[ -~]*")
# No everyday command can act on many clusters, or deploy several archives together. An id or a cluster follows the
# first three, which common/hints.cc builds.
WITHOUT_EVERYDAY_COMMAND = {b"jettyfleet rollout resume ", b"jettyfleet rollout rollback ",
                            b"jettyfleet rollout start ", b"jettyfleet rollout list'"}


class HintsTest(unittest.TestCase):
    def test_no_message_recommends_a_command_that_an_everyday_one_replaces(self):
        found = {hint for program in PROGRAMS for hint in HINT.findall(pathlib.Path(program).read_bytes())}
        self.assertEqual(found, WITHOUT_EVERYDAY_COMMAND)

    def test_the_first_guides_have_no_rollout_command(self):
        for guide in GUIDES:
            text = pathlib.Path(guide).read_text(encoding="utf-8")
            self.assertEqual(re.findall(r"(?:`|jettyfleet )rollout \w+", text), [], guide)


if __name__ == "__main__":
    unittest.main()
