"""These tests need a lab with two load balancers (`lab up --load-balancers 2`)."""
import time

from harness import check

NODE = "node-02"
WHY = ("--why", "lab test")


def _succeeds(lab, *argv):
    result = lab.jettyfleet(*argv)
    check(result.code == 0, str(result))


def _reaches_node(lab, balancer):
    return f"node={NODE}" in lab.must("ops-01", "curl", "-fs", *[f"http://{balancer}/counter/"] * 12)


def test_full_a_balancer_that_returns_learns_of_a_drain(lab):
    _succeeds(lab, "node", "out", "lb-02", "--for", "1h", *WHY)
    _succeeds(lab, "route", "drain", NODE, *WHY)
    check(_reaches_node(lab, "lb-02"), "a load balancer that is out was steered")
    time.sleep(10)
    # The command ends with `verify`, whose exit code reports the drained server.
    back = lab.jettyfleet("node", "back", "lb-02")
    check(f"server jetty/{NODE} on lb-02" in back.out, f"lb-02 did not return:\n{back.out}")
    lab.wait_until(f"lb-02 to drain {NODE} too", lambda: not _reaches_node(lab, "lb-02"), 20)
    _succeeds(lab, "route", "restore", NODE, *WHY)
    time.sleep(5)
    check(_reaches_node(lab, "lb-01") and _reaches_node(lab, "lb-02"), f"{NODE} was drained again")
