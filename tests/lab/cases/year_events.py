"""The events of year.py. Each gets the site and the random generator, and returns the most harm that it may do."""
import contextlib
import re
import time

import package_archive
from harness import check
from labkit import wars
from maintenance import TASKS
from observed_releases import RELOAD
from suite import harm
from year_site import tree

PARTS = ("counter", "docs")
OUTAGE_SECONDS = 10
REBOOT_SECONDS = 30
BAD_UPDATE = "/srv/update-is-bad"
DAMAGE = "/srv/library-is-broken"
NEWER_SCHEMA = "/srv/schema-is-newer"
BACKUPS = "/var/backups/jettyfleet"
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


def _deploy(site, part, make=None):
    version, file = site.build(part, make)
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


def _on_every_node(site, *command):
    for node in site.lab.nodes:
        site.lab.must(node, *command)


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


def rollback_that_fails(site, draw):
    """The new release has migrated the database, so that the earlier one no longer starts."""
    _deploy(site, "counter", lambda version: wars.fails_if_exists(version, DAMAGE, NEWER_SCHEMA))
    _deploy(site, "counter")
    _on_every_node(site, "touch", NEWER_SCHEMA)
    failed = site.lab.jettyfleet("rollback", timeout=1200)
    check(failed.code == 1, str(failed))
    site.undoable = None
    site.follow_status()
    _on_every_node(site, "rm", NEWER_SCHEMA)
    return harm.NONE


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


def patch_that_breaks_a_node(site, draw):
    """After the update, Jetty either does not start, or fails for real clients only. The administrator then repairs
    the node and the update."""
    lab = site.lab
    make, most_harm = draw.choice([(lambda version: wars.fails_if_exists(version, DAMAGE, DAMAGE), harm.NONE),
                                   (lambda version: wars.fails_in_long_sessions(version, DAMAGE), BAD_RELEASE)])
    _deploy(site, "counter", make)
    for node in lab.nodes:
        lab.write(node, f"{TASKS}/library", f'#!/bin/sh\n[ "$1" = plan ] || [ ! -e {BAD_UPDATE} ] || touch {DAMAGE}\n')
    _on_every_node(site, "sh", "-ec", f"chmod 755 {TASKS}/library; touch {BAD_UPDATE}")
    night = lab.jettyfleet("rollout", "start", "--task", "library", "--why", "new library", timeout=1200)
    damaged = [node for node in lab.nodes if lab.run(node, "test", "-e", DAMAGE).code == 0]
    check(night.code == 1 and len(damaged) == 1, f"the update has damaged {damaged}: {night}")
    _on_every_node(site, "rm", "-f", BAD_UPDATE, DAMAGE)
    return most_harm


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


def replaced_file(site, draw):
    """A configuration tool puts an old WAR on one node, which Jetty may load at once."""
    lab = site.lab
    _deploy(site, "counter")
    node, target = draw.choice(lab.nodes), f"{lab.settings.places.jetty_base}/webapps/counter.war"
    lab.put(node, "/root/old.war", wars.counter("0.9"))
    lab.must(node, "sh", "-ec", f"install -m 644 /root/old.war {target}.new; mv {target}.new {target}")
    remedy = re.compile(r"the nodes differ .* 'jettyfleet (deploy [^']+)'")
    lab.wait_until("status to report the file", lambda: remedy.search(lab.jettyfleet("status").out), 60)
    site.succeeds(*remedy.search(lab.jettyfleet("status").out)[1].split())
    site.undoable = None
    return RELOAD


def edit_by_a_colleague(site, draw):
    """Somebody adds a resource with pcs during a deployment, and must not lose it."""
    lab, node = site.lab, draw.choice(site.lab.nodes)
    with _during_a_deployment(site, draw):
        lab.must(node, "pcs", "resource", "create", "reports", "ocf:pacemaker:Dummy")
    check('id="reports"' in lab.cib(), "the colleague's resource has disappeared")
    lab.must(node, "pcs", "resource", "delete", "reports")
    return harm.NONE


def restored_backup(site, draw):
    """The backup knows nothing of the latest deployment, which has to stay."""
    site.succeeds("backup", "--all", BACKUPS)
    _deploy(site, draw.choice(PARTS))
    site.lab.must("ops-01", "sh", "-ec", f"systemctl stop jettyfleet-coordinator; jettyfleet restore-backup {BACKUPS}; "
                  f"systemctl start jettyfleet-coordinator; rm -r {BACKUPS}/*")
    site.undoable = None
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
          balancer_reboot, database_outage, full_disk, upgrade_of_jettyfleet, patch_that_breaks_a_node,
          rollback_that_fails, replaced_file, edit_by_a_colleague, restored_backup]
