#include "tests/simulation/calm.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/simulation/alert_outcome.h"
#include "tests/simulation/sim_releases.h"

namespace jettyfleet {
namespace {

// Returns ": " and the reason for which the operation has stopped, or an empty string.
std::string WhyStopped(const History& history, const std::string& operation_id) {
  for (const HistoryEvent& event : history.events()) {
    if (event.record.operation_id() != operation_id || !event.record.has_stop_requested()) continue;
    return absl::StrCat(": ", event.record.stop_requested().reason());
  }
  return "";
}

void Expect(const std::string& what, v1::OperationState due, const SimWorld& world,
            std::vector<std::string>* violations) {
  const bool is_rollback = what == "rollback";
  const v1::OperationState outcome = is_rollback ? world.rollback_outcome() : world.outcome();
  if (outcome == due) return;
  violations->push_back(absl::StrCat(
      "calm: the ", what, "'s outcome is ", v1::OperationState_Name(outcome), ", not ", v1::OperationState_Name(due),
      WhyStopped(world.history(), is_rollback ? FollowingRollbackId(kSimOperation) : kSimOperation)));
}

// A longer alert may close the gate.
constexpr absl::Duration kShortAlert = absl::Seconds(10);

// A rollout to all nodes must leave no earlier release allowed, or a node that was off would come back with it.
void CheckOnlyOwnRelease(const History& history, std::vector<std::string>* violations) {
  bool is_for_all = false;
  for (const HistoryEvent& event : history.events()) {
    if (event.record.has_operation_began()) {
      const v1::DrillSpec& spec = event.record.operation_began().spec();
      is_for_all = spec.nodes().empty() && spec.rollout().sha256() == kSimNew;
    }
    if (event.kind != HistoryEvent::kAllowed || !is_for_all) continue;
    for (const std::string& release : event.nodes) {
      if (release == kSimNew || release == kSimNewPart) continue;
      violations->push_back(absl::StrCat("calm: the rollout has passed, but ", event.text,
                                         " still allows the earlier release ", release.substr(0, 4)));
    }
  }
}

// The virtual IP must be moved by a step of its own before Jetty's eviction or the standby would take it along.
void CheckAddressMovesFirst(const SimSetup& setup, const History& history, std::vector<std::string>* violations) {
  std::string holder;
  bool repairs = false;
  for (const HistoryEvent& event : history.events()) {
    if (event.kind == HistoryEvent::kAddressMoved) holder = event.host;
    // A repair or a rollback does not wait for the prediction that shows the move.
    repairs = repairs || event.record.step_entered().health() != v1::NODE_HEALTH_UNSPECIFIED ||
              !event.record.operation_began().spec().rollout().rolls_back().empty();
    if (event.kind != HistoryEvent::kBegun || holder.empty() || repairs) continue;
    const v1::EvictNode& evict = event.action.evict_node();
    const bool evicts_it = setup.address_follows_jetty && evict.clone() == kSimClone && evict.node() == holder;
    if (evicts_it || event.action.standby_node().node() == holder) {
      violations->push_back(absl::StrCat("calm: ", holder, " is taken out while it has the virtual IP"));
    }
  }
}

bool HasRollbackBegun(const History& history) {
  return absl::c_any_of(history.events(), [](const HistoryEvent& event) {
    return event.record.operation_id() == FollowingRollbackId(kSimOperation);
  });
}

void CheckFaultyReleaseServesNobody(const SimSetup& setup, const History& history,
                                    std::vector<std::string>* violations) {
  for (const HistoryEvent& event : history.events()) {
    if (!setup.archive_is_faulty || event.kind != HistoryEvent::kServing || event.text != kSimNew) continue;
    violations->push_back(absl::StrCat("calm: ", event.host, " has clients with a release that fails its smoke test"));
  }
}

// An operation may end because its window is too short for the next node, and then it has to say so.
bool EndedForWindow(const History& history) {
  for (const HistoryEvent& event : history.events()) {
    if (event.record.stop_requested().cause() == v1::StopRequested::CAUSE_WINDOW) return true;
  }
  return false;
}

bool EndedForConnections(const History& history) {
  for (const HistoryEvent& event : history.events()) {
    if (event.record.stop_requested().cause() == v1::StopRequested::CAUSE_CONNECTIONS) return true;
  }
  return false;
}

std::vector<std::string> CheckNodeOut(const SimSetup& setup, SimWorld* world) {
  std::vector<std::string> violations;
  Expect("node out", v1::OPERATION_STATE_PASSED, *world, &violations);
  const std::string& node = setup.targets.front();
  const bool has_no_spare = setup.clone_max == setup.nodes;
  const bool serves = world->cluster().Serves(node) && world->balancers().InRotationEverywhere(node);
  if (!world->cluster().node(node).member || (has_no_spare && !serves)) {
    violations.push_back(absl::StrCat("calm: ", node, " is not in service after node back"));
  }
  return violations;
}

// Returns true if the nodes count the responses because no HAProxy does. A driver takes the first HAProxy's place.
bool DoNodesCountResponses(const SimSetup& setup) {
  const int haproxies = (setup.has_check_port ? 0 : 1) + (setup.has_second_balancer ? 1 : 0);
  return haproxies <= (setup.has_driver ? 1 : 0);
}

// The nodes cannot distinguish missing pages from lost sessions, so the rollout pauses for a person to decide.
std::vector<std::string> CheckPausedForMissingPages(const SimWorld& world) {
  std::vector<std::string> violations;
  Expect("rollout", v1::OPERATION_STATE_FAILED, world, &violations);
  const bool has_paused = absl::c_any_of(world.history().events(), [](const HistoryEvent& event) {
    const v1::StopRequested& stop = event.record.stop_requested();
    return stop.code() == v1::RESULT_CODE_UNEXPLAINED_ERRORS &&
           stop.consequence().next() == v1::Consequence::NEXT_PAUSE;
  });
  if (!has_paused || HasRollbackBegun(world.history())) {
    violations.push_back(absl::StrCat("calm: the rollout did not pause for the 4xx that the nodes have counted",
                                      WhyStopped(world.history(), kSimOperation)));
  }
  return violations;
}

std::vector<std::string> CheckRollout(const SimSetup& setup, bool stays_away, const SimWorld& world) {
  std::vector<std::string> violations;
  if (setup.rollout == SimSetup::Rollout::kTask) {
    // One in ten tasks fails by itself, and with a spare node nothing is touched where the instance has to come back.
    const bool task_fails = absl::StrContains(WhyStopped(world.history(), kSimOperation), "task os-update failed");
    // A node that is out by hand may leave no vote to spare, and its return changes the cluster under the operation.
    if (task_fails || stays_away || setup.off_by_hand) return violations;
  }
  // Who is off is done without, and where nobody could take an instance over nobody does.
  if (setup.rollout == SimSetup::Rollout::kRestart && stays_away) return violations;
  // A release that fails its smoke test gets no clients who could miss a page.
  if (setup.clients.release_lacks_pages && !setup.archive_is_faulty && DoNodesCountResponses(setup)) {
    return CheckPausedForMissingPages(world);
  }
  const bool dies = setup.unit_lives != absl::InfiniteDuration();
  const bool is_bad = setup.archive_is_bad || setup.archive_is_faulty || setup.clients.release_lacks_pages;
  const bool fails = is_bad && setup.rollout == SimSetup::Rollout::kForward;
  // What lives long enough passes; its end comes later.
  if (!dies) {
    Expect("rollout", fails ? v1::OPERATION_STATE_FAILED : v1::OPERATION_STATE_PASSED, world, &violations);
  }
  if (dies || fails) Expect("rollback", v1::OPERATION_STATE_PASSED, world, &violations);
  return violations;
}

// A node's own data is no fault of the release, so the nodes that have it by then keep it.
std::vector<std::string> CheckStoppedForSiteData(const SimWorld& world) {
  std::vector<std::string> violations;
  const bool has_changed_a_node = absl::c_any_of(world.history().events(), [](const HistoryEvent& event) {
    return event.kind == HistoryEvent::kBegun && event.action.has_switch_archive();
  });
  Expect("rollout", has_changed_a_node ? v1::OPERATION_STATE_FAILED : v1::OPERATION_STATE_REFUSED, world, &violations);
  if (HasRollbackBegun(world.history())) violations.emplace_back("calm: a node's data has started a rollback");
  return violations;
}

// Failing orders may begin too late to be noticed, so only a failed smoke test has to stop the operation.
std::vector<std::string> CheckHarmfulChange(const SimSetup& setup, const SimWorld& world) {
  const bool has_harmed_a_node = absl::c_any_of(
      world.history().events(), [](const HistoryEvent& event) { return event.kind == HistoryEvent::kHarmed; });
  std::vector<std::string> violations;
  if (has_harmed_a_node && setup.change_harm == SimSetup::Harm::kFailsSmokeTest) {
    Expect("rollout", v1::OPERATION_STATE_FAILED, world, &violations);
  }
  return violations;
}

// The instance stays broken until it is started again, which is no fault of the release.
std::vector<std::string> CheckPausedWithoutRollback(const SimWorld& world) {
  std::vector<std::string> violations;
  Expect("rollout", v1::OPERATION_STATE_FAILED, world, &violations);
  if (HasRollbackBegun(world.history())) {
    violations.push_back(absl::StrCat("calm: a good release was rolled back after an outage",
                                      WhyStopped(world.history(), kSimOperation)));
  }
  return violations;
}

std::vector<std::string> CheckOutcome(const SimSetup& setup, SimWorld* world) {
  if (setup.alert_lasts > kShortAlert || (setup.window < absl::Hours(1) && EndedForWindow(world->history()))) return {};
  if (setup.most_cut_connections.has_value() && EndedForConnections(world->history())) return {};
  if (!setup.leaves_files_behind &&
      absl::StrContains(WhyStopped(world->history(), kSimOperation), kSimSiteDataRefusal)) {
    return CheckStoppedForSiteData(*world);
  }
  if (world->cluster().has_outage_broken_a_start) return CheckPausedWithoutRollback(*world);
  if (setup.change_harm != SimSetup::Harm::kNone) return CheckHarmfulChange(setup, *world);
  // Not where a node cannot be fenced, or where the coordinator would go with it; where an instance would not come back
  // as it has to, nothing is touched.
  const Policy& policy = PolicyOf(world->spec());
  const bool held_out = !policy.injects_fault;
  const bool stays_away = setup.clone_max < setup.nodes && setup.return_policy == v1::RETURN_POLICY_REQUIRE;
  if (policy.may_fence && (stays_away || !setup.coordinator_node.empty() || world->cluster().fencing_fails > 0)) {
    return {};
  }
  if (setup.rollout == SimSetup::Rollout::kNodeOut)
    return stays_away ? std::vector<std::string>() : CheckNodeOut(setup, world);
  if (world->spec().has_rollout()) return CheckRollout(setup, stays_away, *world);
  const bool has_no_spare = setup.clone_max == setup.nodes;
  const bool is_kept_off = setup.migration_threshold == 1 && (stays_away || has_no_spare);
  std::vector<std::string> violations;
  Expect("drill", (held_out && stays_away) || is_kept_off ? v1::OPERATION_STATE_REFUSED : v1::OPERATION_STATE_PASSED,
         *world, &violations);
  return violations;
}

}  // namespace

std::vector<std::string> CheckCalm(const SimSetup& setup, SimWorld* world) {
  if (setup.change.has_value()) {
    const absl::Status ended = world->change_ended().value_or(absl::UnknownError("it has not ended"));
    if (ended.ok()) return {};
    return {absl::StrCat("calm: the change has failed: ", ended.message())};
  }
  std::vector<std::string> violations = CheckAlertOutcome(setup, *world);
  if (violations.empty() && !WasStoppedByAlerts(world->history())) violations = CheckOutcome(setup, world);
  CheckOnlyOwnRelease(world->history(), &violations);
  CheckAddressMovesFirst(setup, world->history(), &violations);
  CheckFaultyReleaseServesNobody(setup, world->history(), &violations);
  return violations;
}

}  // namespace jettyfleet
