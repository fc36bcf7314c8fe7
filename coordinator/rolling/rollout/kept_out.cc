#include "coordinator/rolling/rollout/kept_out.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

std::string WhyHeld(const Operation& operation, const std::string& node) {
  const v1::Consequence& consequence = ConsequenceOf(operation);
  if (consequence.blame() != v1::BLAME_CHANGE) return absl::StrCat("it may have caused the stop of ", operation.id);
  if (operation.policy.release == Policy::Release::kNew) return "it has the release of a failed rollout";
  return absl::c_linear_search(consequence.failed_nodes(), node)
             ? absl::StrCat("it has failed in ", operation.id)
             : absl::StrCat("it has the change with which ", operation.id, " has failed");
}

}  // namespace

bool AwaitsRollback(const Operation& operation, const std::string& node) {
  if (ConsequenceOf(operation).next() != v1::Consequence::NEXT_ROLLBACK || !MayHaveChanged(operation, node))
    return false;
  return operation.spec.rollout().has_continues() || HasChanged(PartChangesOnNode(operation, node));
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
  if (!operation.is_stopped() || !operation.policy.changes_nodes) return false;
  if (IsKeptOut(operation, run.node)) return true;
  const SmokeState test = SmokeStateOf(operation, description, run.node, operation.spec.resource());
  const v1::Consequence::HeldNode* const held = FindHeldNode(operation, run.node);
  if (test == SmokeState::kFailed || (held != nullptr && !HasFailedWithClients(held->cause()))) return true;
  return AwaitsRollback(operation, run.node) &&
         (!run.HasReached(v1::NODE_STEP_HTTP_READY) || test != SmokeState::kCleared);
}

v1::QuarantinedNode DescribeHold(const Operation& operation, const v1::ClusterDescription& description,
                                 const std::string& node, const std::string& resource) {
  v1::QuarantinedNode quarantine;
  quarantine.set_node(node);
  quarantine.set_resource(resource);
  quarantine.set_operation_id(operation.id);
  quarantine.set_has_new_release(operation.policy.changes_nodes && MayHaveChanged(operation, node));
  quarantine.set_cause(v1::QUARANTINE_CAUSE_UNTESTED);
  if (SmokeStateOf(operation, description, node, resource) == SmokeState::kFailed) {
    const v1::ActionResult& result = operation.LastAttempt(SmokeTestPurpose(operation, node, resource))->result;
    quarantine.set_cause(v1::QUARANTINE_CAUSE_FAILED_TEST);
    quarantine.set_problem(absl::StrCat("it ", DescribeSmokeTestProblem(result)));
    *quarantine.mutable_output() = result.smoke_test().output();
  } else if (const v1::Consequence::HeldNode* const held = FindHeldNode(operation, node, resource)) {
    quarantine.set_cause(held->cause());
    quarantine.set_problem(absl::StrCat(WhyHeld(operation, node), ": ", operation.stop->reason()));
  }
  return quarantine;
}

std::vector<std::string> KeptOutRemarks(const Operation& operation, const v1::ClusterDescription& description) {
  std::vector<std::string> remarks;
  for (const std::string& node : NodesKeptOut(operation)) {
    if (AwaitsRollback(operation, node)) continue;
    const bool has_problem = absl::c_any_of(description.resources(), [&](const v1::ResourceDescription& resource) {
      return !DescribeHold(operation, description, node, resource.name()).problem().empty();
    });
    if (!has_problem) {
      remarks.push_back(absl::StrCat(node, " returns to service as soon as it passes its health check and smoke test"));
    } else if (operation.policy.release == Policy::Release::kNew && MayHaveChanged(operation, node)) {
      remarks.push_back(absl::StrCat(node, " stays in quarantine until a rollback or another rollout repairs it"));
    } else {
      remarks.push_back(absl::StrCat(node, " stays in quarantine; when you have repaired it, 'jettyfleet status ",
                                     operation.cluster, "' names the command that tests it again"));
    }
  }
  return remarks;
}

}  // namespace jettyfleet
