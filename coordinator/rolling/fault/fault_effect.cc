#include "coordinator/rolling/fault/fault_effect.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/fault/node_loss.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

// Returns when the fault began, by the node's own clock if its answer says so, or InfiniteFuture if none was sent.
absl::Time FaultBeganAt(const NodeRun& run, const StepContext& context) {
  const std::vector<const IssuedAction*> attempts = ActAttempts(context.op, run);
  if (attempts.empty()) return absl::InfiniteFuture();
  const IssuedAction& first = *attempts.front();
  return first.ended && first.result.has_began_at() ? FromProto(first.result.began_at()) : first.issued_at;
}

bool IsFaultObserved(const NodeRun& run, absl::Time since, const StepContext& context) {
  const ScenarioTraits traits = TraitsOf(context.op.spec);
  const bool may_fence = context.op.policy.may_fence;
  if (may_fence && (NodeIsGone(run, context.view, since) || InstanceHasEnded(run, context))) return true;
  const HostView* const host = ConnectedNode(context.view, run.node);
  if (host == nullptr) return false;
  if (!traits.leased_on_node) return !may_fence && DoNodeReportsShowFault(run, *host, since, context);
  if (!HoldsLease(*host, FaultLeaseId(context.op.id, run.node))) return false;
  // A lease on the node does not prove the fault, because the agent creates it first and may have died in between. A
  // fault that the application may tolerate must be seen to have an effect, or the drill could pass without a test.
  return !traits.may_be_tolerated || DoNodeReportsShowFault(run, *host, since, context);
}

}  // namespace

bool InstanceHasEnded(const NodeRun& run, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  if (context.resource == nullptr || host == nullptr) return false;
  const v1::UnitFact* const unit = UnitOf(*host, *context.resource);
  if (unit == nullptr) return false;
  if (UnitActive(*host, *context.resource) == v1::ANSWER_NO) return true;
  return unit->has_active_since() && FromProto(unit->active_since()) > FaultBeganAt(run, context);
}

bool DoNodeReportsShowFault(const NodeRun& run, const HostView& host, absl::Time since, const StepContext& context) {
  if (context.resource == nullptr) return false;
  if (TraitsOf(context.op.spec).leased_on_node) {
    return host.fresh.http >= since && HttpHealthy(host, *context.resource) == v1::ANSWER_NO;
  }
  return host.fresh.units >= since && InstanceHasEnded(run, context);
}

bool IsFaultInjected(const NodeRun& run, const StepContext& context) {
  const std::vector<const IssuedAction*> attempts = ActAttempts(context.op, run);
  if (attempts.empty()) return false;
  const IssuedAction& last = *attempts.back();
  return last.Answered(v1::ActionResult::OUTCOME_DONE) || IsFaultObserved(run, last.issued_at, context);
}

bool WasUnrepeatableFaultAttempted(const NodeRun& run, const StepContext& context) {
  if (!context.op.policy.may_fence || TraitsOf(context.op.spec).leased_on_node) return false;
  const std::vector<const IssuedAction*> attempts = ActAttempts(context.op, run);
  return !attempts.empty() && attempts.back()->ended;
}

bool IsInstanceKeptOffNodeByFault(const NodeRun& run, const StepContext& context) {
  if (!context.op.policy.crashes_instance || context.resource == nullptr || context.dc == nullptr) return false;
  const v1::ClusterFact& fact = context.dc->report.cluster();
  const bool is_settled =
      context.dc->fresh.cluster >= run.Entered(v1::NODE_STEP_CLUSTER_START) && fact.idle() == v1::ANSWER_YES;
  if (!is_settled || HoldsInstance(fact, *context.resource, run.node)) return false;
  const std::vector<const v1::FailureFact*> failures = FailuresOf(fact, *context.resource, run.node);
  // Only failed monitors come from the drill's crash; a failed start has another cause.
  return !failures.empty() &&
         absl::c_all_of(failures, [](const v1::FailureFact* failure) { return failure->operation() == "monitor"; });
}

}  // namespace jettyfleet
