from __future__ import annotations

import unittest

from suite.harm import CUT, HANG, NONE, Harm, errors


def felt(failed=0, broken_reports=0, broken_uploads=0):
    return {"answers": 900, "failed": failed, "broken_reports": broken_reports, "broken_uploads": broken_uploads}


class HarmTest(unittest.TestCase):
    def test_no_harm_but_what_is_named(self) -> None:
        self.assertEqual(NONE.exceeded_by(felt()), "")
        self.assertEqual(NONE.exceeded_by(felt(broken_reports=2)), "2 broken reports, at most 0 are expected")
        named = Harm(failed=40, broken_reports=1)
        self.assertEqual(named.exceeded_by(felt(40, 1)), "")
        self.assertEqual(named.exceeded_by(felt(41, 1, 1)),
                         "41 failed, at most 40 are expected, 1 broken uploads, at most 0 are expected")

    def test_harms_add_up(self) -> None:
        self.assertEqual(2 * CUT + HANG, Harm(6, 3, 3))
        self.assertEqual(errors(10), Harm(300, 51, 51))
