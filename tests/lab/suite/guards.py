"""The code that each slow test guards. A slice prefers the tests whose code has changed since they ran."""
from __future__ import annotations

ENGINE = "coordinator/rolling coordinator/server/rolling"
HOLDS = "coordinator/readmission coordinator/server/readmission coordinator/clearance"
RELEASES = "agent/archive common/archive coordinator/archive coordinator/releases"
TASKS = "agent/act/maintain common/maintenance deploy/tasks"
APPLY = "coordinator/plan coordinator/change coordinator/server/apply agent/act/cib"
LEASES = "agent/act coordinator/hold coordinator/claim"
CHECKS = "coordinator/check coordinator/server/check agent/inspect agent/pacemaker"
PACKAGES = "debian deploy agent/doctor agent/link"
SIMULATION = (f"{ENGINE} {HOLDS} coordinator/change coordinator/fleet coordinator/hold coordinator/releases "
              "tests/simulation")

# The code that each module of lab tests guards in addition to the engine.
GUARDS = {
    "access": "coordinator/access coordinator/server/access common/tls",
    "advice": "coordinator/check coordinator/plan",
    "alerts": "coordinator/probe",
    "apply_faults": f"{APPLY} agent/votes",
    "authority": "common/pki common/tls docs/reference/access.md",
    "bad_input": "agent/act/cib coordinator/journal coordinator/plan common/description",
    "bad_nights": TASKS,
    "before_clients": "coordinator/clearance agent/observe agent/sockets agent/act/smoke",
    "by_hand": f"{TASKS} {HOLDS}",
    "chance": f"{RELEASES} {APPLY} tests/sites",
    "check_port": "agent/check_port agent/act/balancer coordinator/fleet",
    "checks": CHECKS,
    "clients": "agent/inspect/evidence",
    "clocks": "coordinator/core coordinator/schedule coordinator/server/schedule agent/link",
    "configuration": f"{RELEASES} agent/configuration common/configuration",
    "database": "coordinator/readmission coordinator/probe",
    "defaults": f"{RELEASES} client common/render coordinator/probe",
    "deploy": f"{RELEASES} client common/render coordinator/claim coordinator/readmission docs/ci.md",
    "distributions": f"{PACKAGES} client/setup agent/act/maintain docs/start.md",
    "drivers": "agent/driver agent/sockets deploy/balancers coordinator/fleet common/render",
    "dying": RELEASES,
    "enterprise": f"{PACKAGES} agent/act/maintain",
    "everyday": "client common/render",
    "faults": LEASES,
    "first_cluster": f"{PACKAGES} docs/cluster.md",
    "first_day": f"{PACKAGES} {RELEASES} {APPLY} client agent/inspect/balancer docs/start.md",
    "fronts": "agent/act/cib",
    "guides": "client coordinator/backup " + " ".join(
        f"docs/{guide}.md" for guide in ("administer", "ci", "cluster", "deploy", "drills", "load-balancers", "patch")),
    "half_made": APPLY,
    "keepalived": "agent/driver agent/sockets deploy/balancers",
    "kills": LEASES,
    "kills_faults": LEASES,
    "lost_switch": RELEASES,
    "machines": f"{TASKS} {PACKAGES} coordinator/journal",
    "main_job": f"{APPLY} coordinator/verify",
    "maintenance": TASKS,
    "new_owner": RELEASES,
    "node_changes": f"{APPLY} {HOLDS} docs/cluster.md docs/reference/nodes.md",
    "observed_releases": f"{RELEASES} agent/observe coordinator/verify",
    "other_clusters": "",
    "others_files": "agent/guarded agent/archive agent/inspect",
    "outages": RELEASES,
    "overwritten": LEASES,
    "owners": "coordinator/claim coordinator/change",
    "packages": f"{PACKAGES} docs/reference/install.md",
    "pages": "coordinator/page coordinator/server/page coordinator/http",
    "people": "common/pki common/tls",
    "power_cut": "coordinator/journal agent/archive agent/act/lease common/haproxy",
    "prober": "agent/observe common/http",
    "promises": f"{LEASES} client agent/archive agent/link deploy/jettyfleet-coordinator.service docs/runbook.md",
    "real_applications": f"{RELEASES} agent/inspect",
    "tree_data": RELEASES,
    "recover": "coordinator/recover coordinator/server/recover agent/observe",
    "rendered": "common/render common/haproxy agent/haproxy",
    "rollouts": RELEASES,
    "routes": "coordinator/route coordinator/server/route agent/act/balancer agent/haproxy",
    "scenarios": "agent/act/fault common/drill",
    "schedules": "coordinator/schedule coordinator/server/schedule coordinator/notify coordinator/metrics "
                 "deploy/prometheus",
    "sessions": "coordinator/probe coordinator/check",
    "several": "agent/votes",
    "smoke_tests": f"{HOLDS} agent/act/smoke",
    "standby": "deploy/standby coordinator/server/standby coordinator/backup coordinator/journal "
               "docs/reference/standby.md",
    "two_balancers": "coordinator/readmission coordinator/route",
    "two_clusters": "coordinator/wave coordinator/server/wave coordinator/schedule coordinator/fleet",
    "two_machines": "deploy/standby agent/votes docs/reference/standby.md",
    "upgrades": f"{PACKAGES} proto agent/check_port common/settings common/upgrade.cc tests/lab/labkit/releases.py",
    "watchdog": "coordinator/core deploy/jettyfleet-coordinator.service",
    "way_out": HOLDS,
    "year": "agent client common coordinator debian deploy proto tests/lab/cases/year_events.py "
            "tests/lab/cases/year_site.py",
}

# The code that is guarded by those checks of host_checks.py that run operations.
HOST_GUARDS = {
    "quickstart": f"{ENGINE} quickstart scripts tests/lab/labkit",
    "simulation.absence": SIMULATION,
    "simulation.aftermath": SIMULATION,
    "simulation.model_sites": f"{ENGINE} tests/coordinator/rolling/real_traffic",
    "simulation.new_seeds": SIMULATION,
    "simulation.releases": SIMULATION,
}


def guarded_by(test: str) -> list[str]:
    """Returns the files and folders that MODULE.FUNCTION guards, including the test's own file.

    Every lab test guards the engine. Nearly all of them run an operation, many only through a helper or a guide's
    commands, so a list of exceptions would save little and could become wrong unnoticed."""
    module = test.partition(".")[0]
    return [f"tests/lab/cases/{module}.py", *ENGINE.split(), *GUARDS[module].split()]
