import unittest
from xml.etree import ElementTree

from nights import picture, service, tables

UP, OUT = True, False


class ServiceTest(unittest.TestCase):
    def test_outages(self):
        changes = [(0, UP), (5, OUT), (6, OUT), (9, UP), (20, OUT)]
        self.assertEqual(service.outages(changes, 0, 30), [(5, 9), (20, 30)])
        self.assertEqual(service.outages(changes, 7, 21), [(7, 9), (20, 21)])
        self.assertEqual(service.outages(changes, 10, 15), [])
        self.assertEqual(service.seconds_out(changes, 0, 30), 14)

    def test_who_was_touched_after_the_fault(self):
        nodes = {"first": [(0, UP), (5, OUT)], "second": [(0, UP), (12, OUT), (15, UP)], "third": [(0, UP)]}
        self.assertEqual(service.left_after(nodes, 10, 30), ["second"])
        self.assertEqual(service.left_after(nodes, 16, 30), [])

    def test_when_all_are_back(self):
        nodes = {"first": [(0, UP), (5, OUT), (12, UP)], "second": [(0, UP)]}
        self.assertEqual(service.all_back(nodes, 10, 30), 2)
        self.assertEqual(service.all_back(nodes, 13, 30), 0)
        self.assertIsNone(service.all_back(nodes, 10, 11))

    def test_only_cuts_that_met_a_node_count_for_its_return(self):
        def cut(out, back):
            return {"contender": "playbook", "fault": "power", "out_at_fault": out, "back_after": back, "failed": 1,
                    "requests": 1000, "minutes_out": 2.0, "typed": ["again"]}
        shown = tables.power_cuts([cut([], 0), cut(["first"], None), cut(["first"], 7)])
        self.assertIn("| a careful playbook | 3 | 2 | 1 | median 7 s, at most 7 s | 3 of 3,000 | 2.0 | 1.0 |", shown)

    def test_the_picture_has_a_night_with_a_node_out_until_its_host_is_back(self):
        def night(out, outages):
            return {"contender": "jettyfleet", "work": "patch", "fault": "power", "out_at_fault": out, "began": 100,
                    "fault_at": 110, "person_at": 140, "back_after": 20, "outages": outages}
        drawn = ElementTree.fromstring(picture.picture([
            night([], {"missed": []}), night(["<first>"], {"<first>": [(110, 130), (150, 160)]})]))
        self.assertIn("<first>", [part.text for part in drawn])
        serves, out = [float(part.get("width")) for part in drawn
                       if part.get("fill") in (picture.SERVES, picture.OUT)][:-2]  # the last two are the legend
        self.assertAlmostEqual(out / serves, 20 / 40, places=2)


if __name__ == "__main__":
    unittest.main()
