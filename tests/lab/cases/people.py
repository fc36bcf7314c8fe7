"""Who is let in: denials, and certificates that are renewed the ways in which people put files into place."""
from harness import check

AUTHORITY = "/etc/jettyfleet/authority"
CONF = "/etc/jettyfleet/coordinator.conf"
PKI = "/etc/jettyfleet/coordinator"
GIVE = "systemctl reload jettyfleet-coordinator"
# As people put a new folder of certificates into the place of the old files; the last may leave them root's alone.
WAYS = ("cp /root/new/* {to}/", "install /root/new/* {to}/", "mv -f /root/new/* {to}/")


def _restart(lab):
    lab.must("ops-01", "systemctl", "restart", "jettyfleet-coordinator")
    lab.wait_until("the coordinator to be back", lambda: lab.jettyfleet("status").code in (0, 1), 30)


def _issue(lab, out, *who):
    lab.must("ops-01", "rm", "-rf", out)
    lab.must("ops-01", "jettyfleet", "pki", "issue", "--dir", AUTHORITY, "--out", out, "--role", *who)


def test_who_is_denied_is_out_at_once_and_nobody_else(lab):
    before = lab.must("ops-01", "cat", CONF)
    # As the manual of version 0.2 had it: the list in the authority's folder, which is root's alone.
    lab.must("ops-01", "chmod", "700", AUTHORITY)
    lab.write("ops-01", CONF, before + f'deny-list = "{AUTHORITY}/denied"\n')
    bob = ("--certs", "/root/bob")
    try:
        _restart(lab)
        _issue(lab, "/root/bob", "viewer", "--name", "bob")
        follows = lab.start("ops-01", "jettyfleet", *bob, "events", "--follow")
        lab.wait_until("bob to be let in", lambda: lab.jettyfleet(*bob, "status").code in (0, 1), 10)
        check(follows.poll() is None, "bob cannot follow the journal")
        denied = lab.jettyfleet("pki", "deny", "--dir", AUTHORITY, "--name", "bob")
        check(denied.code == 0 and "confirmed" in denied.out, str(denied))
        follows.communicate(timeout=10)
        refused = lab.jettyfleet(*bob, "status")
        check(refused.code == 3 and "deny list" in refused.err, str(refused))
        lab.wait_until("every agent to be there", lambda: "no answer" not in lab.jettyfleet("status").out, 30)
        allowed = lab.jettyfleet("pki", "allow", "--dir", AUTHORITY, "--name", "bob")
        check(allowed.code == 0, str(allowed))
        check(lab.jettyfleet(*bob, "status").code in (0, 1), "bob is not let in again")
    finally:
        lab.write("ops-01", CONF, before)
        _restart(lab)


def test_full_a_renewed_certificate_is_taken_or_it_is_said_what_to_do(lab):
    def taken(serial):
        log = lab.must("ops-01", "journalctl", "-u", "jettyfleet-coordinator", "-o", "cat")
        return f"new certificate {serial}" in log

    for way in WAYS:
        _issue(lab, "/root/new", "coordinator", "--dns", "ops-01")
        shown = lab.must("ops-01", "jettyfleet", "pki", "show", "/root/new/cert.pem")
        serial = next(line.split()[1] for line in shown.splitlines() if line.startswith("serial"))
        lab.must("ops-01", "sh", "-c", way.format(to=PKI))
        lab.wait_until(f"the coordinator to take it or to say why not, after {way}",
                       lambda s=serial: taken(s) or GIVE in lab.jettyfleet("status").out, 60)
        if not taken(serial):
            lab.must("ops-01", *GIVE.split())
            lab.wait_until("the coordinator to take what was given to it", lambda s=serial: taken(s), 30)
        lab.wait_until("nothing to be amiss", lambda: GIVE not in lab.jettyfleet("status").out, 30)
