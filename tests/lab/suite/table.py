"""The table of lab shapes, and of the tests that run on each. Every test in tests/lab/cases must be in a row."""
from __future__ import annotations

import collections
import dataclasses
import fnmatch
from typing import Iterable, Sequence


@dataclasses.dataclass(frozen=True)
class Shape:
    name: str
    options: str  # These are passed to `lab up`.
    tests: Sequence[str]  # Each is a shell pattern for MODULE.FUNCTION.
    labs: int = 2  # So many labs of this shape fit on two cores.


APPLY = "main_job.test_apply_*"
EVICT = "main_job.test_full_evict_*"
EVERY_SCENARIO = "scenarios.test_full_every_scenario_on_one_node"
ROLLOUTS = ["rollouts.test_every_node_serves_*", "rollouts.test_a_war_that_does_not_deploy_*"]
# The power cut replaces the directory of Jetty's settings with a disk of its own, so it needs them apart from the WAR.
CONFIGURATIONS = ["configuration.test_what_*", "configuration.test_an_archive_*", "configuration.test_full_a_jetty_*",
                  "configuration.test_full_a_rollback_*", "configuration.test_full_what_*"]
PLAIN_MODULES = """
    access advice alerts apply_faults authority bad_input bad_nights before_clients by_hand chance check_port checks
    clients clocks configuration defaults deploy drivers dying everyday faults fronts guides half_made kills
    kills_faults lost_switch main_job maintenance new_owner observed_releases other_clusters others_files outages
    overwritten owners packages pages people power_cut prober promises real_applications recover rendered rollouts
    routes scenarios schedules sessions smoke_tests tree_data upgrades watchdog way_out""".split()
POOLED = "--sessions jdbc --database-pool"

SHAPES = [
    Shape("plain", "", [f"{module}.*" for module in PLAIN_MODULES]),
    Shape("site", "--shape site", [APPLY, EVICT, "checks.test_a_healthy_cluster_*", *ROLLOUTS]),
    Shape("several", "--shape several", ["several.*", APPLY, EVICT, *ROLLOUTS]),
    Shape("two-balancers", "--load-balancers 2", [EVICT, "routes.test_what_somebody_did_to_one_*", "two_balancers.*"],
          labs=1),
    Shape("jdbc", "--sessions jdbc", ["sessions.*", APPLY, EVERY_SCENARIO, *ROLLOUTS, "database.*"]),
    Shape("redis", "--sessions redis", ["sessions.*"], labs=1),
    Shape("session-files", "--sessions file", [APPLY], labs=1),
    Shape("two-clusters", "--nodes 2 --clusters 2 --sessions jdbc", ["two_clusters.*", "standby.*"], labs=1),
    Shape("five-nodes", "--nodes 5", ["dying.*"]),
    Shape("debian-13", "--debian trixie",
          ["main_job.*", EVERY_SCENARIO, *ROLLOUTS, "rollouts.test_full_a_node_that_was_off_*"]),
    Shape("jetty-12", "--debian trixie --jetty 12", [APPLY, EVICT, *ROLLOUTS, *CONFIGURATIONS], labs=1),
    Shape("jetty-12-jdbc", "--debian trixie --jetty 12 --sessions jdbc", ["sessions.*", EVERY_SCENARIO], labs=1),
    Shape("enterprise", "--family enterprise", ["enterprise.*"]),
    # No other test can use the lab after the one test of each of the following rows, up to the years.
    Shape("uninstalled", "--shape uninstalled", ["first_day.*"], labs=1),
    Shape("new-jetty-12", "--shape uninstalled --debian trixie --jetty 12", ["first_day.*"], labs=1),
    Shape("new-enterprise", "--shape uninstalled --family enterprise", ["distributions.*_enterprise_linux"], labs=1),
    Shape("new-ubuntu", "--shape uninstalled --debian trixie --ubuntu-defaults", ["distributions.*_ubuntus_*"], labs=1),
    Shape("empty", "--shape empty", ["first_cluster.*"]),
    Shape("two-empty", "--shape empty --nodes 2", ["first_cluster.*"]),
    Shape("upgrade", "--shape spare", ["node_changes.test_full_debian_12_*"]),
    Shape("shrinking", "--shape spare", ["node_changes.test_full_three_nodes_become_two"]),
    Shape("dead-node", "--shape spare", ["node_changes.test_full_three_nodes_become_two_after_*"]),
    Shape("sbd", "--shape spare", ["node_changes.test_full_a_replaced_node_gets_sbd"]),
    *(Shape(f"year-{seed}", POOLED, [f"year.test_full_seed_{seed}"], labs=1) for seed in range(1, 5)),
    Shape("year-nginx", "--sessions jdbc", ["year.test_full_behind_nginx"], labs=1),
    Shape("year-jetty-12", f"--debian trixie --jetty 12 {POOLED}", ["year.test_full_seed_1"], labs=1),
    Shape("spare", "--shape spare", ["node_changes.*_a_fourth_node_*", "node_changes.*_a_dead_disk_*"], labs=1),
    Shape("machine", "--machine node-03", ["machines.test_full_*"], labs=1),
    Shape("selinux", "--machine node-03 --selinux", ["machines.*_gets_a_release"], labs=1),
    Shape("two-machines", "--nodes 2 --clusters 2 --machine node-03 --machine node-04", ["two_machines.*"], labs=1),
    Shape("balancer-machine", "--nodes 2 --machine lb-01", ["keepalived.*"], labs=1),
    Shape("coordinator-machine", "--nodes 2 --machine ops-01", ["machines.test_a_drill_goes_on_*"], labs=1),
]
BY_NAME = {shape.name: shape for shape in SHAPES}

# Every landing runs these tests on the plain shape: one for each mechanism that only a real cluster shows. Together
# they have to end within 15 minutes on two labs, so a new one needs a mechanism that none of these covers.
CORE = [
    # A new user takes this path, without any option.
    "main_job.test_apply_*",
    "checks.test_a_healthy_cluster_*",
    "defaults.*",
    # Each of these has another way to find a bad release.
    "rollouts.test_a_war_that_does_not_deploy_*",
    "smoke_tests.test_a_release_that_refuses_posts_*",
    "clients.test_a_new_page_that_fails_*",
    "before_clients.test_the_nodes_count_*",
    "configuration.test_what_jetty_would_not_start_with_*",
    # These are the other operations, and the other parts of a release.
    "real_applications.test_a_real_war_and_a_jetty_home_*",
    "scenarios.test_a_fault_of_each_kind_*",
    "maintenance.test_a_task_runs_*",
    "by_hand.test_a_node_without_power_*",
    "recover.test_a_failure_is_told_at_once_*",
    # These are the ways to control a load balancer.
    "routes.test_a_drained_node_gets_no_traffic_*",
    "routes.test_a_drained_server_stays_out_*",
    "drivers.test_no_request_fails_in_a_drill_behind_nginx",
    "check_port.test_no_request_fails_in_a_drill_*",
    # Here jettyfleet itself is killed, cut off or without power.
    "faults.test_killed_for_good_in_evict_*",
    "routes.test_a_lease_ends_over_a_restart_*",
    "apply_faults.test_in_a_minority_*",
    "power_cut.test_a_node_that_loses_power_*",
    "power_cut.test_an_archive_that_was_put_in_place_*",
    # These show who may act, and with which privileges.
    "access.test_a_right_that_is_taken_away_*",
    "people.test_who_is_denied_*",
    "owners.test_a_drill_has_the_cluster_to_itself",
    "prober.test_it_is_not_root_*",
    # These are refusals that depend on what the real tools report.
    "scenarios.test_a_node_that_would_not_come_back_*",
    "scenarios.test_without_consent_*",
    "rollouts.test_a_full_disk_stops_it_*",
    "routes.test_no_node_is_stopped_where_*",
    "bad_input.test_a_pcs_that_fails",
    "half_made.test_an_existing_cluster_is_adopted",
    "sessions.test_sessions_without_affinity_*",
]


def matching(patterns: Sequence[str], names: Iterable[str]) -> list[str]:
    return [name for name in names if any(fnmatch.fnmatchcase(name, pattern) for pattern in patterns)]


def rows(names: Sequence[str]) -> list[tuple[str, str]]:
    """Returns the shape and the name of each run that the table asks for. `names` are the tests that exist."""
    return [(shape.name, name) for shape in SHAPES for name in matching(shape.tests, names)]


def is_on_landing(shape: str, name: str) -> bool:
    """Returns whether `./run-tests --all` runs the test. All others run in slices."""
    return shape == "plain" and bool(matching(CORE, [name]))


def problems(names: Sequence[str]) -> list[str]:
    """Returns a line for each test that would not run, and for each pattern that matches no test."""
    listed = {name for _, name in rows(names)}
    return [*(f"{name} is in no row of tests/lab/suite/table.py; add it to one"
              for name in names if name not in listed),
            *(f"{name} is defined twice, so that only one of them runs; rename the other"
              for name, count in collections.Counter(names).items() if count > 1),
            *(f"{pattern} in the row {shape.name} of tests/lab/suite/table.py matches no test; correct or remove it"
              for shape in SHAPES for pattern in shape.tests if not matching([pattern], names)),
            *(f"{pattern} in CORE of tests/lab/suite/table.py matches no test of the plain shape; correct or remove it"
              for pattern in CORE if not matching([pattern], matching(BY_NAME["plain"].tests, names)))]
