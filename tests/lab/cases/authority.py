"""The fleet's CA is replaced by the commands of the manual, while the runner's clients send requests."""
from __future__ import annotations

import re

from harness import REPOSITORY, Lab, check

AUTHORITY = "/etc/jettyfleet/authority"
WORK = "/root/replace-authority"
OLD_COORDINATOR = f"{WORK}/old-coordinator"
OLD_OPERATOR = f"{WORK}/old-operator"
UNIT = "jettyfleet-coordinator"


def _manual_steps(lab: Lab) -> list[str]:
    """Returns the section's blocks of commands, with the names of this lab."""
    page = (REPOSITORY / "docs/reference/access.md").read_text(encoding="utf-8")
    section = page.split("\n## Replace the authority\n")[1].split("\n## ")[0]
    names = {"node-01 node-02 node-03 lb-01": " ".join(_hosts(lab)), "--fleet example": "--fleet lab",
             "operator-alice": "operator-admin"}
    for printed, ours in names.items():
        check(printed in section, f"the manual no longer says {printed!r}")
        section = section.replace(printed, ours)
    return re.findall(r"```sh\n(.*?)```", section, re.S)


def _hosts(lab: Lab) -> list[str]:
    return [*lab.nodes, *lab.load_balancers]


def _agent_status(lab: Lab, host: str) -> str:
    return lab.must(host, "systemctl", "show", "-P", "StatusText", "jettyfleet-agent")


def _wait_for_agents(lab: Lab) -> None:
    lab.wait_until("every agent to be connected", lambda: lab.jettyfleet("verify").code == 0 and all(
        _agent_status(lab, host).startswith("connected") for host in _hosts(lab)), 30)


def _check_old_coordinator_is_refused(lab: Lab) -> None:
    """Runs a coordinator with the old certificate at the real one's address. It would accept everybody."""
    lab.must("ops-01", "sh", "-c", f"cat {AUTHORITY}/ca.pem >> {OLD_COORDINATOR}/ca.pem")
    lab.must("ops-01", "systemctl", "stop", UNIT)
    try:
        lab.must("ops-01", "systemd-run", "--quiet", "--collect", "--unit=old-coordinator", "--service-type=notify",
                 UNIT, "--pki", OLD_COORDINATOR, "--state", f"{WORK}/old-state")
        accepted = lab.jettyfleet("--certs", OLD_OPERATOR, "archive", "list")
        check(accepted.code == 0, f"the old coordinator does not run: {accepted}")
        refused = lab.jettyfleet("archive", "list")
        check(refused.code == 3, f"the client accepts the old coordinator: {refused}")
        for host in _hosts(lab):
            lab.wait_until(f"the agent on {host} to refuse the old certificate",
                           lambda host=host: "handshake failed" in _agent_status(lab, host).lower(), 30)
    finally:
        lab.run("ops-01", "systemctl", "stop", "old-coordinator")
        lab.must("ops-01", "systemctl", "start", UNIT)


def test_full_the_authority_is_replaced_by_the_manual(lab: Lab) -> None:
    lab.must("ops-01", "sh", "-c", f"rm -rf {WORK} && mkdir {WORK} && cp -r /etc/jettyfleet/coordinator "
                                   f"{OLD_COORDINATOR} && cp -r /root/.config/jettyfleet {OLD_OPERATOR}")
    serial = lab.json("pki", "show", f"{OLD_COORDINATOR}/cert.pem")["serial"]
    denial = lab.jettyfleet("pki", "deny", "--dir", AUTHORITY, "--serial", serial)
    check(denial.code == 2 and "Replace the authority" in denial.err, str(denial))

    try:
        for host in _hosts(lab):
            lab.must(host, "systemctl", "start", "ssh")
        for step in _manual_steps(lab):
            lab.must("ops-01", "bash", "-e", "-c", f"cd {WORK}\n{step}", timeout=300)
            _wait_for_agents(lab)
            # A fleet may stay between two steps for days, so new connections have to work there, too.
            lab.must(lab.nodes[0], "systemctl", "restart", "jettyfleet-agent")
            _wait_for_agents(lab)

        # This operator trusts the new coordinator, so it is the coordinator that refuses.
        lab.must("ops-01", "sh", "-c", f"cat {AUTHORITY}/ca.pem >> {OLD_OPERATOR}/ca.pem")
        refused = lab.jettyfleet("--certs", OLD_OPERATOR, "archive", "list")
        check(refused.code == 3, f"the coordinator accepts a certificate of the old authority: {refused}")
        confirmed = lab.jettyfleet("pki", "deny", "--dir", AUTHORITY)
        check(confirmed.code == 0, f"the coordinator does not obey the new authority: {confirmed}")
        _check_old_coordinator_is_refused(lab)
        _wait_for_agents(lab)
    finally:
        for host in _hosts(lab):
            lab.must(host, "systemctl", "stop", "ssh")
        lab.must("ops-01", "rm", "-rf", WORK)
