"""Lists faults of one page or one node. Each function takes the site, and fails if other clients notice the fault."""
import collections
import concurrent.futures
import contextlib
import pathlib
import signal
import subprocess
import time

from site_under_test import NODES, ask

FAULTY, *HEALTHY = NODES


def assert_users_stay(site, nodes):
    for node in nodes:
        answers = collections.Counter(ask(cookie=site.cookies[node]) for _ in range(10))
        assert set(answers) == {node}, f"the user of {node} got {dict(answers)}"


def assert_healthy_nodes_answer(**request):
    with concurrent.futures.ThreadPoolExecutor(12) as pool:
        answers = collections.Counter(pool.map(lambda _: ask(timeout=8, **request), range(12)))
    assert set(answers) <= set(HEALTHY), f"clients got {dict(answers)}"


def broken_pages(site):
    for page in ("/closes", "/garbage", "/cut-off", "/status/500", "/status/503"):
        for cookie in site.cookies.values():
            assert ask(page, cookie) not in NODES, f"{page} is not broken"
        assert_users_stay(site, NODES)


def post_without_a_response(_site):
    assert ask("/closes?order", method="POST") not in NODES
    times = pathlib.Path("/tmp/closed-requests").read_text(encoding="utf-8").count("?order")
    assert times == 1, f"the nodes got the POST {times} times"


def scattered_failed_checks(site):
    marker = pathlib.Path("/tmp/scattered-failures")
    marker.touch()
    try:
        for _ in range(60):
            assert ask(cookie=site.cookies[FAULTY]) == FAULTY, "the user was moved to another node"
            time.sleep(0.2)
    finally:
        marker.unlink()


def dead_node(site):
    site.processes[FAULTY].kill()
    site.processes[FAULTY].wait()
    try:
        assert_healthy_nodes_answer(method="POST", cookie=site.cookies[FAULTY])
        assert_healthy_nodes_answer()
        assert_users_stay(site, HEALTHY)
    finally:
        site.start_node(FAULTY)


def node_without_power(site):
    rule = f"ip daddr {NODES[FAULTY]} drop"
    subprocess.run(["nft", f"table ip power {{ chain cut {{ type filter hook input priority 0; {rule}; }}; }}"],
                   check=True)
    try:
        assert_healthy_nodes_answer(method="POST")
        assert_users_stay(site, HEALTHY)
    finally:
        subprocess.run(["nft", "delete table ip power"], check=True)


@contextlib.contextmanager
def frozen(site):
    site.processes[FAULTY].send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        site.processes[FAULTY].send_signal(signal.SIGCONT)


def frozen_node_and_users_of_the_others(site):
    with frozen(site):
        ask(cookie=site.cookies[FAULTY], timeout=1)
        assert_users_stay(site, HEALTHY)


def frozen_node_and_new_clients(site):
    with frozen(site):
        # Two health checks have timed out by then.
        time.sleep(7)
        assert_healthy_nodes_answer()


FAULTS = {
    "broken pages": broken_pages,
    "a POST without a response is not repeated": post_without_a_response,
    "scattered failed checks": scattered_failed_checks,
    "a dead node": dead_node,
    "a node without power": node_without_power,
    "a frozen node, and the users of the others": frozen_node_and_users_of_the_others,
    "a frozen node, and new clients": frozen_node_and_new_clients,
}
