"""The events of year.py. Each gets the site and the random generator, and returns the most harm that it may do."""
import contextlib
import time

import package_archive
from harness import check
from labkit import wars
from suite import harm
from year_site import tree

PARTS = ("counter", "docs")
OUTAGE_SECONDS = 10
REBOOT_SECONDS = 30
# A release that only real clients can show to be bad is stopped after errors in five separate seconds.
BAD_RELEASE = harm.errors(5)


@contextlib.contextmanager
def _during_a_deployment(site, draw):
    """Enters at a random moment of a good deployment, which has to reach all nodes."""
    part = draw.choice(PARTS)
    version, file = site.build(part)
    client = site.lab.start("ops-01", "jettyfleet", "deploy", file)
    time.sleep(draw.uniform(5, 40))
    yield
    printed = "".join(client.communicate(timeout=1200))
    check("rolled back:" not in printed and "refused:" not in printed, f"a good release was not deployed: {printed}")
    site.note_deployment(part, version, printed)


def _deploy(site, part):
    version, file = site.build(part)
    site.note_deployment(part, version, site.succeeds("deploy", file))
    return harm.NONE


def _deploy_bad(site, part, make):
    done = site.lab.jettyfleet("deploy", site.build(part, make)[1], timeout=1200)
    check(done.code == 1 and done.out.splitlines()[-1].startswith("rolled back:"), str(done))
    site.undoable = None
    return harm.NONE


def _roll_back(site, draw, command):
    if site.undoable is None:
        _deploy(site, draw.choice(PARTS))
    part, earlier, deployment = site.undoable
    site.intended[part] = earlier
    site.succeeds(*command(deployment))
    site.undoable = None
    return harm.NONE


def _status_reports_the_outage(site):
    site.lab.wait_until("status to report what clients see", lambda: site.lab.jettyfleet("status").code == 1, 25)


def good_war(site, draw):
    return _deploy(site, "counter")


def good_tree(site, draw):
    return _deploy(site, "docs")


def war_that_fails_its_tests(site, draw):
    return _deploy_bad(site, "counter", draw.choice([wars.refuses_uploads, lambda _: wars.does_not_deploy()]))


def war_that_fails_real_clients(site, draw):
    return _deploy_bad(site, "counter", wars.fails_in_long_sessions) + BAD_RELEASE


def bad_tree(site, draw):
    return _deploy_bad(site, "docs", lambda version: tree(version, "<web-app><broken"))


def rollback(site, draw):
    return _roll_back(site, draw, lambda _: ["rollback"])


def rollback_by_id(site, draw):
    return _roll_back(site, draw, lambda deployment: ["rollout", "rollback", deployment])


def abort(site, draw):
    client = site.lab.start("ops-01", "jettyfleet", "deploy", site.build(draw.choice(PARTS))[1])
    time.sleep(draw.uniform(3, 30))
    site.succeeds("rollout", "abort", "--why", "wrong file")
    client.communicate(timeout=600)
    site.undoable = None
    return harm.NONE


def canary_pause(site, draw):
    part = draw.choice(PARTS)
    version, file = site.build(part)
    site.note_deployment(part, version, site.succeeds("deploy", file, "--pause-after-canaries"))
    time.sleep(draw.uniform(0, 20))
    return harm.NONE


def patch_night(site, draw):
    lab = site.lab
    before = package_archive.version(lab, lab.nodes[0], "zlib1g")
    package_archive.make(lab, ["zlib1g"])
    site.succeeds("rollout", "start", "--task", "os-update")
    package_archive.remove(lab)
    check(all(package_archive.version(lab, node, "zlib1g") != before for node in lab.nodes), "a node was not patched")
    return harm.NONE


def drill(site, draw):
    scenario = draw.choice(["evict", "standby", "unit-kill"])
    site.succeeds("drill", "start", "--scenario", scenario)
    return len(site.lab.nodes) * harm.OF_SCENARIO[scenario]


def node_out_during_a_deployment(site, draw):
    node = draw.choice(site.lab.nodes)
    site.succeeds("node", "out", node, "--for", "1h", "--why", "memory module")
    _deploy(site, draw.choice(PARTS))
    site.succeeds("node", "back", node)
    return harm.NONE


def coordinator_restart(site, draw):
    with _during_a_deployment(site, draw):
        site.lab.kill_coordinator()
    return harm.NONE


def balancer_reboot(site, draw):
    site.lab.do("crash", "lb-01")
    _status_reports_the_outage(site)
    site.lab.do("boot", "lb-01")
    return harm.errors(REBOOT_SECONDS)


def database_outage(site, draw):
    with _during_a_deployment(site, draw):
        site.lab.must("ops-01", "systemctl", "stop", "postgresql")
        time.sleep(OUTAGE_SECONDS)
        site.lab.must("ops-01", "systemctl", "start", "postgresql")
    # PostgreSQL needs some seconds to stop and to start, and HAProxy to see that.
    return harm.errors(OUTAGE_SECONDS + 10)


def full_disk(site, draw):
    base = site.lab.settings.places.jetty_base
    node, filler = draw.choice(site.lab.nodes), f"{base}/filler"
    site.lab.must(node, "sh", "-c", f"fallocate -l $(df --output=avail -B1 {base} | tail -n 1) {filler}")
    refused = site.lab.jettyfleet("deploy", site.build("counter")[1], timeout=600)
    site.lab.must(node, "rm", filler)
    check(refused.code == 4 and node in refused.out + refused.err, str(refused))
    return harm.NONE


def upgrade_of_jettyfleet(site, draw):
    lab = site.lab
    units = {"ops-01": "jettyfleet-coordinator", **dict.fromkeys([*lab.nodes, "lb-01"], "jettyfleet-agent")}

    def processes():
        return {(host, lab.must(host, "systemctl", "show", "-P", "InvocationID", unit)) for host, unit in units.items()}
    before = processes()
    with _during_a_deployment(site, draw):
        for host, package in units.items():
            lab.write(host, "/root/repack", package_archive.REPACK)
            lab.must(host, "sh", "-ec", f"sh /root/repack {package}; dpkg -i /srv/archive/{package}.deb; "
                     "rm -r /srv/archive", timeout=300)
    lab.wait_until("every program to have restarted", lambda: not processes() & before, 180, pause=3)
    return harm.NONE


EVENTS = [good_war, good_tree, war_that_fails_its_tests, war_that_fails_real_clients, bad_tree, rollback,
          rollback_by_id, abort, canary_pause, patch_night, drill, node_out_during_a_deployment, coordinator_restart,
          balancer_reboot, database_outage, full_disk, upgrade_of_jettyfleet]
