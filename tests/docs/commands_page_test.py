#!/usr/bin/env python3
"""Checks the rows that the reference of commands makes of the client's help. Run it from the repository's root."""
import sys
import unittest

sys.dont_write_bytecode = True
sys.path.insert(0, "scripts/reference")

import commands_page  # noqa: E402

HELP = """Start something
Usage: jettyfleet start [OPTIONS]

Options:
  --why TEXT                  The reason,
                              for the journal
  --start-it-by-then DURATION One blank is enough
  --budget-slower UINT:INT in [0 - 10000]
                              How much slower
  --max-failed UINT:INT in [1 - 10000]
                              How many
  --within INT:INT in [1 - 3650]=30
                              Days
  --scenario TEXT:{all, evict, standby,
  node-crash, dc-loss}
  REQUIRED
                              How
  --daemon TEXT:{pacemaker-based,
  corosync}
                              Which
"""


class OptionRowsTest(unittest.TestCase):
    def test_each_option_is_one_row_with_its_whole_name(self):
        self.assertEqual(commands_page._option_rows(HELP), [
            "| `--why TEXT` | The reason, for the journal |",
            "| `--start-it-by-then DURATION` | One blank is enough |",
            "| `--budget-slower 0..10000` | How much slower |",
            "| `--max-failed 1..10000` | How many |",
            "| `--within 1..3650=30` | Days |",
            "| `--scenario {all, evict, standby, node-crash, dc-loss} REQUIRED` | How |",
            "| `--daemon {pacemaker-based, corosync}` | Which |",
        ])


if __name__ == "__main__":
    unittest.main()
