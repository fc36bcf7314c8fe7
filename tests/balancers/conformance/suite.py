"""Runs both lists against one load balancer, inside the root file system that run.py has made: suite.py KIND."""
import concurrent.futures
import functools
import pathlib
import sys

from faults import FAULTS
from site_under_test import BALANCER, NODES, Site
from traffic import TRAFFIC

# The load balancer itself cannot do these things. Each maps to words with which its rendered files say so.
LIMITS = {
    ("nginx", "a request header with an underscore"): "underscores_in_headers",
    ("nginx", "early hints"): "103 Early Hints",
    ("nginx", "a frozen node, and new clients"): "a frozen node",
    ("apache", "a frozen node, and new clients"): "a frozen node",
}


def compare_with_direct(exchange):
    with concurrent.futures.ThreadPoolExecutor() as pool:
        direct, balanced = pool.map(exchange, [(NODES["node-01"], 8080), BALANCER])
    assert balanced == direct, f"the client got {str(balanced)[:500]}, but directly {str(direct)[:500]}"


def judge(kind, name, test):
    """Returns the line for the test. A limit that is stated has to be real."""
    try:
        test()
        problem = ""
    except Exception as error:
        problem = f"{type(error).__name__}: {error}"
    words = LIMITS.get((kind, name))
    if words is None:
        return f"  FAIL  {kind}: {name}: {problem}" if problem else f"  PASS  {kind}: {name}"
    if not problem:
        return f"  FAIL  {kind}: {name}: this works; remove the limit from the rendered comment and the manual"
    if not any(words in file.read_text(encoding="utf-8") for file in pathlib.Path("/etc").glob("*/jettyfleet/*")):
        return f"  FAIL  {kind}: {name}: the rendered files do not state this limit: {problem}"
    return f"  LIMIT  {kind}: {name}"


def main(kind):
    site = Site(kind)
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        lines = [pool.submit(judge, kind, name, functools.partial(compare_with_direct, exchange))
                 for name, exchange in TRAFFIC.items()]
    for line in lines:
        print(line.result())
    for name, fault in FAULTS.items():
        site.wait_for_all_nodes()
        print(judge(kind, name, functools.partial(fault, site)))


if __name__ == "__main__":
    main(sys.argv[1])
