"""One cluster lives through a random sequence of ordinary events, under steady clients and with the default options.
After each event the test does only what `status` says. No other test can use the lab afterwards."""
import random
import time

import drivers
import web_servers
from follow import Follower, Visitors
from harness import Failure, check
from node_changes import NEW_CLIENTS
from year_events import EVENTS
from year_site import Site

EVENTS_IN_A_YEAR = 40
# It prints a daemon's private memory in kB, its open files, and the kB of its files.
USAGE = """pid=$(systemctl show -P MainPID $0); awk '/RssAnon/ {print $2}' /proc/$pid/status; ls /proc/$pid/fd | wc -l
    du -skc /var/lib/$0 /var/lib/jettyfleet-releases $1/.jettyfleet /opt 2>/dev/null |
    tail -n 1 | cut -f1"""
# These are the amounts by which the second half of the year may exceed the first, beyond a quarter.
TOLERANCE = {"memory in kB": 2048, "open files": 8, "disk in kB": 1024}
# The journal keeps a year of operations, so it has to grow.
JOURNAL_KB_PER_EVENT = 300


def _sequence(draw, length):
    """Every kind of event occurs once before any occurs again."""
    events = []
    while len(events) < length:
        events += draw.sample(EVENTS, len(EVENTS))
    return events[:length]


def _usage(lab):
    units = {"ops-01": "jettyfleet-coordinator", **dict.fromkeys([*lab.nodes, "lb-01"], "jettyfleet-agent")}
    base = lab.settings.places.jetty_base
    return {(host, what): int(amount) for host, unit in units.items()
            for what, amount in zip(TOLERANCE, lab.must(host, "sh", "-c", USAGE, unit, base).split(), strict=True)}


def _check_that_usage_levels_off(samples):
    middle = len(samples) // 2
    for key in samples[0]:
        first, second = (max(sample[key] for sample in half) for half in (samples[:middle], samples[middle:]))
        print(f"    {key[0]}, {key[1]}: at most {first} in the first half, and {second} in the second", flush=True)
        growth = JOURNAL_KB_PER_EVENT * middle if key == ("ops-01", "disk in kB") else 0
        check(second <= 1.25 * first + TOLERANCE[key[1]] + growth, f"{key} keeps growing: {[s[key] for s in samples]}")


def _live_through(event, site, draw):
    site.add_document()
    with Visitors(site.lab) as visitors:
        most_harm = event(site, draw)
        site.lab.harms(most_harm)
        site.follow_status()
        site.check_releases()
        site.check_documents()
        harm = visitors.felt()
    check(not most_harm.exceeded_by(harm), f"{most_harm.exceeded_by(harm)}: {harm['first']}")
    return harm


def _live_a_year(lab, seed, description="/root/cluster.yaml"):
    draw = random.Random(seed)
    site = Site(lab, description)
    samples = []
    with Follower(lab, "ops-01", "python3", "-c", NEW_CLIENTS):
        for number, event in enumerate(_sequence(draw, lab.rounds or EVENTS_IN_A_YEAR), 1):
            began = time.monotonic()
            try:
                harm = _live_through(event, site, draw)
            except Failure as failure:
                raise Failure(f"event {number}, {event.__name__}: {failure}\n{lab.jettyfleet('status')}") from None
            samples.append(_usage(lab))
            print(f"    {number:2} {event.__name__}: {time.monotonic() - began:.0f} s, {harm['failed']} of "
                  f"{harm['answers'] + harm['failed']} requests failed, {site.intended}", flush=True)
    _check_that_usage_levels_off(samples)


def test_full_seed_1(lab):
    _live_a_year(lab, 1)


def test_full_seed_2(lab):
    _live_a_year(lab, 2)


def test_full_seed_3(lab):
    _live_a_year(lab, 3)


def test_full_seed_4(lab):
    _live_a_year(lab, 4)


def test_full_behind_nginx(lab):
    with drivers.behind(lab, "nginx"):
        web_servers.start_at_boot(lab)
        # The nodes do not count requests for the health page, so it must not be the page that the clients use.
        lab.must("ops-01", "sed", "-i", "-e", "s|path: /counter/,|path: /counter/index.jsp,|",
                 "-e", "s|^  url: .*/counter/$|&index.jsp|", drivers.DESCRIPTION)
        _live_a_year(lab, 5, drivers.DESCRIPTION)
