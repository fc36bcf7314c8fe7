#!/usr/bin/env python3
"""The units that run as root beside the agent have the agent's sandbox."""
import pathlib
import unittest

SANDBOX = ("CapabilityBoundingSet", "NoNewPrivileges", "Protect", "Private", "Lock", "Restrict", "SystemCall")


def sandbox_of(name: str) -> list[str]:
    lines = pathlib.Path(f"deploy/jettyfleet-{name}.service").read_text(encoding="utf-8").splitlines()
    return [line for line in lines if line.startswith(SANDBOX)]


class UnitsTest(unittest.TestCase):
    def test_they_have_the_sandbox_of_the_agent(self) -> None:
        self.assertIn("NoNewPrivileges=yes", sandbox_of("agent"))
        # Only the agent counts responses.
        without_packet_sockets = [line.removesuffix(" AF_PACKET") for line in sandbox_of("agent")]
        for name in ("sweep", "settle", "standby"):
            with self.subTest(name):
                self.assertEqual(sandbox_of(name), without_packet_sockets)

    def test_no_unit_needs_a_user_namespace(self) -> None:
        for unit in pathlib.Path("deploy").glob("*.service"):
            self.assertNotRegex(unit.read_text(encoding="utf-8"), r"(?m)^PrivateUsers=", unit)


if __name__ == "__main__":
    unittest.main()
