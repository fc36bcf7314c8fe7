"""The code that each module of lab tests guards. A slice prefers the tests whose code has changed since they ran."""
from __future__ import annotations

ENGINE = "coordinator/rolling coordinator/server/rolling"
HOLDS = "coordinator/readmission coordinator/server/readmission coordinator/clearance"
RELEASES = f"{ENGINE} agent/archive common/archive coordinator/archive coordinator/releases"
TASKS = f"{ENGINE} agent/act/maintain common/maintenance deploy/tasks"
APPLY = "coordinator/plan coordinator/change coordinator/server/apply agent/act/cib"
LEASES = "agent/act coordinator/hold coordinator/claim"
CHECKS = "coordinator/check coordinator/server/check agent/inspect agent/pacemaker"
PACKAGES = "debian deploy agent/doctor agent/link"

GUARDS = {
    "access": "coordinator/access coordinator/server/access common/tls",
    "advice": "coordinator/check coordinator/plan coordinator/rolling/prediction",
    "alerts": "coordinator/rolling/alerts coordinator/probe",
    "apply_faults": f"{APPLY} agent/votes",
    "authority": "common/pki common/tls docs/reference/access.md",
    "bad_input": "agent/act/cib coordinator/journal coordinator/plan common/description",
    "bad_nights": TASKS,
    "before_clients": "coordinator/rolling/real_traffic coordinator/rolling/smoke coordinator/clearance agent/observe "
                      "agent/sockets agent/act/smoke",
    "by_hand": f"{TASKS} {HOLDS}",
    "chance": f"{RELEASES} {APPLY} tests/sites",
    "check_port": "agent/check_port agent/act/balancer coordinator/fleet",
    "checks": CHECKS,
    "clients": "coordinator/rolling/real_traffic coordinator/rolling/abort agent/inspect/evidence",
    "clocks": "coordinator/core coordinator/schedule coordinator/server/schedule agent/link",
    "configuration": f"{RELEASES} agent/configuration common/configuration",
    "database": f"{ENGINE} coordinator/readmission coordinator/probe",
    "defaults": f"{RELEASES} client common/render coordinator/probe",
    "deploy": f"{RELEASES} client common/render coordinator/claim coordinator/readmission docs/ci.md",
    "distributions": f"{PACKAGES} client/setup agent/act/maintain docs/start.md",
    "drivers": "agent/driver agent/sockets deploy/balancers coordinator/fleet common/render",
    "dying": RELEASES,
    "enterprise": f"{PACKAGES} agent/act/maintain",
    "everyday": f"{ENGINE} client common/render",
    "faults": f"{ENGINE} {LEASES}",
    "first_cluster": f"{PACKAGES} docs/cluster.md",
    "first_day": f"{PACKAGES} {RELEASES} {APPLY} client agent/inspect/balancer docs/start.md",
    "fronts": f"{ENGINE} agent/act/cib",
    "guides": "client coordinator/backup " + " ".join(
        f"docs/{guide}.md" for guide in ("administer", "ci", "cluster", "deploy", "drills", "load-balancers", "patch")),
    "half_made": APPLY,
    "keepalived": "agent/driver agent/sockets deploy/balancers",
    "kills": f"{ENGINE} {LEASES}",
    "kills_faults": f"{ENGINE} {LEASES}",
    "lost_switch": RELEASES,
    "machines": f"{TASKS} {PACKAGES} coordinator/journal",
    "main_job": f"{ENGINE} {APPLY} coordinator/verify",
    "maintenance": TASKS,
    "new_owner": RELEASES,
    "node_changes": f"{APPLY} {HOLDS} coordinator/rolling/rollout docs/cluster.md docs/reference/nodes.md",
    "observed_releases": f"{RELEASES} agent/observe coordinator/verify",
    "other_clusters": "coordinator/rolling/prediction coordinator/rolling/gate",
    "others_files": "agent/guarded agent/archive agent/inspect",
    "outages": RELEASES,
    "overwritten": LEASES,
    "owners": "coordinator/claim coordinator/change",
    "packages": f"{PACKAGES} docs/reference/install.md",
    "pages": "coordinator/page coordinator/server/page coordinator/http",
    "people": "common/pki common/tls",
    "power_cut": "coordinator/journal agent/archive agent/act/lease common/haproxy",
    "prober": "agent/observe common/http",
    "real_applications": f"{RELEASES} agent/inspect",
    "tree_data": RELEASES,
    "recover": "coordinator/recover coordinator/server/recover agent/observe",
    "rendered": "common/render common/haproxy agent/haproxy",
    "rollouts": RELEASES,
    "routes": "coordinator/route coordinator/server/route agent/act/balancer agent/haproxy",
    "scenarios": f"{ENGINE} agent/act/fault common/drill",
    "schedules": "coordinator/schedule coordinator/server/schedule coordinator/notify coordinator/metrics "
                 "deploy/prometheus",
    "sessions": "coordinator/probe coordinator/check",
    "several": f"{ENGINE} agent/votes",
    "smoke_tests": f"{HOLDS} coordinator/rolling/smoke coordinator/server/rolling agent/act/smoke",
    "standby": "deploy/standby coordinator/server/standby coordinator/backup coordinator/journal "
               "docs/reference/standby.md",
    "two_balancers": "coordinator/readmission coordinator/route",
    "two_clusters": "coordinator/wave coordinator/server/wave coordinator/schedule coordinator/fleet",
    "two_machines": "deploy/standby agent/votes docs/reference/standby.md",
    "upgrades": f"{PACKAGES} proto agent/check_port common/settings common/upgrade.cc tests/lab/labkit/releases.py",
    "watchdog": "coordinator/core deploy/jettyfleet-coordinator.service",
    "way_out": f"{HOLDS} coordinator/rolling/rollout",
    "year": "agent client common coordinator debian deploy proto tests/lab/cases/year_events.py "
            "tests/lab/cases/year_site.py",
}


def guarded_by(test: str) -> list[str]:
    """Returns the files and folders that MODULE.FUNCTION guards, including the test's own file."""
    module = test.partition(".")[0]
    return [f"tests/lab/cases/{module}.py", *GUARDS[module].split()]
