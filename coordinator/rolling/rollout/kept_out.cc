#include "coordinator/rolling/rollout/kept_out.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

bool InstallsReleaseUnderTest(const Policy& policy) { return policy.changes_release() && policy.runs_smoke_tests(); }

bool AwaitsRollback(const Operation& operation, const std::string& node) {
  const NodeVisit* const run = FindBy(operation.visits, &NodeVisit::node, node);
  return run != nullptr && MayBeLeftForRollback(operation, *run);
}

}  // namespace

bool IsReleaseSuspect(const Operation& operation) {
  if (!InstallsReleaseUnderTest(operation.policy) || !operation.stop.has_value()) return false;
  const v1::StopRequested::Cause cause = operation.stop->cause();
  if (cause != v1::StopRequested::CAUSE_BUDGET && cause != v1::StopRequested::CAUSE_ALERT) return false;
  // What went wrong before any updated node could get clients says nothing about the release.
  return absl::c_any_of(operation.visits, [&operation](const NodeVisit& run) {
    return MayHaveChanged(operation, run.node) && run.entered.contains(v1::NODE_STEP_LB_READY);
  });
}

bool WasFoundWorse(const Operation& operation, const std::string& node) {
  return operation.stop.has_value() && absl::c_linear_search(operation.stop->worse_nodes(), node);
}

bool IsKeptOut(const Operation& operation, const std::string& node) {
  if (operation.HasSent(v1::ActionIssued::ROLE_KEEP_OUT, node)) return true;
  // The lease was neither renewed nor ended if the agent of its load balancer was not connected.
  const NodeVisit* const run = FindBy(operation.visits, &NodeVisit::node, node);
  if (run == nullptr || !run->ended || !operation.is_stopped()) return false;
  return absl::c_any_of(LeasesOf(operation), [run](const Lease& lease) {
    return lease.at_balancer() && lease.node == run->node && lease.undos.empty() && lease.earliest_end > run->ended_at;
  });
}

std::vector<std::string> NodesKeptOut(const Operation& operation) {
  std::vector<std::string> nodes;
  for (const NodeVisit& run : operation.visits) {
    if (IsKeptOut(operation, run.node)) nodes.push_back(run.node);
  }
  return nodes;
}

bool KeepsAddressesAway(const Operation& operation, const v1::ClusterDescription& description, const NodeVisit& run) {
  if (!operation.is_stopped() || !operation.policy.runs_smoke_tests()) return false;
  if (IsKeptOut(operation, run.node)) return true;
  const SmokeState test = SmokeStateOf(operation, description, run.node, operation.spec.resource());
  if (test == SmokeState::kFailed) return true;
  return MayBeLeftForRollback(operation, run) &&
         (!run.HasReached(v1::NODE_STEP_HTTP_READY) || test != SmokeState::kCleared);
}

std::vector<const NodeVisit*> NodesToWithdraw(const Operation& operation) {
  std::vector<const NodeVisit*> runs;
  const auto is_worse = [&operation](const NodeVisit& run) { return WasFoundWorse(operation, run.node); };
  const auto worse = std::find_if(operation.visits.rbegin(), operation.visits.rend(), is_worse);
  for (const NodeVisit& run : operation.visits) {
    if (!MayHaveChanged(operation, run.node)) continue;
    if (worse != operation.visits.rend() && run.Group() != worse->Group()) continue;
    if (!runs.empty() && runs.front()->Group() != run.Group()) runs.clear();
    runs.push_back(&run);
  }
  return runs;
}

v1::QuarantinedNode QuarantineAfter(const Operation& operation, const v1::ClusterDescription& description,
                                    const std::string& node, const std::string& resource) {
  v1::QuarantinedNode quarantine;
  quarantine.set_node(node);
  quarantine.set_resource(resource);
  quarantine.set_operation_id(operation.id);
  quarantine.set_has_new_release(InstallsReleaseUnderTest(operation.policy) && MayHaveChanged(operation, node));
  quarantine.set_cause(v1::QUARANTINE_CAUSE_UNTESTED);
  if (SmokeStateOf(operation, description, node, resource) == SmokeState::kFailed) {
    const v1::ActionResult& result = operation.LastAttempt(SmokeTestPurpose(operation, node, resource))->result;
    quarantine.set_cause(v1::QUARANTINE_CAUSE_FAILED_TEST);
    quarantine.set_problem(absl::StrCat("it ", DescribeSmokeTestProblem(result)));
    *quarantine.mutable_output() = result.smoke_test().output();
  } else if (quarantine.has_new_release() && (IsReleaseSuspect(operation) || AwaitsRollback(operation, node))) {
    quarantine.set_cause(IsReleaseSuspect(operation) ? v1::QUARANTINE_CAUSE_FAILED_RELEASE
                                                     : v1::QUARANTINE_CAUSE_FAILED_TEST);
    quarantine.set_problem(absl::StrCat("it has the release of a failed rollout: ", operation.stop->reason()));
  } else if (HasFailedCheckBeforeUndrain(operation, node)) {
    // This application has passed its own smoke test or had none, so a failed verdict belongs to another application on
    // the node, and changes nothing here.
    const v1::SmokeTestResult* const verdict = SmokeVerdictOn(operation, node);
    if (verdict != nullptr && !verdict->passed()) return quarantine;
    quarantine.set_cause(v1::QUARANTINE_CAUSE_FAILED_TEST);
    quarantine.set_problem(operation.stop->reason());
  }
  return quarantine;
}

std::vector<std::string> KeptOutRemarks(const Operation& operation, const v1::ClusterDescription& description) {
  std::vector<std::string> remarks;
  for (const std::string& node : NodesKeptOut(operation)) {
    if (AwaitsRollback(operation, node)) continue;
    const bool has_problem = absl::c_any_of(description.resources(), [&](const v1::ResourceDescription& resource) {
      return !QuarantineAfter(operation, description, node, resource.name()).problem().empty();
    });
    if (!has_problem) {
      remarks.push_back(absl::StrCat(node, " returns to service as soon as it passes its health check and smoke test"));
    } else if (InstallsReleaseUnderTest(operation.policy) && MayHaveChanged(operation, node)) {
      remarks.push_back(absl::StrCat(node, " stays in quarantine until a rollback or another rollout repairs it"));
    } else {
      remarks.push_back(absl::StrCat(node, " stays in quarantine; when you have repaired it, 'jettyfleet node back ",
                                     node, "' tests it again"));
    }
  }
  return remarks;
}

}  // namespace jettyfleet
