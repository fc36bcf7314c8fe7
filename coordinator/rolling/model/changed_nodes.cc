#include "coordinator/rolling/model/changed_nodes.h"

#include "absl/algorithm/container.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/model/release_content.h"

namespace jettyfleet {

bool IsChanged(const Operation& operation, const std::string& node) {
  if (operation.policy.changes_release()) return MayHaveChanged(operation, node);
  if (operation.policy.runs_task) return TaskBegan(operation, node);
  return operation.policy.changes_nodes && operation.MayHaveRun(PurposeOn(operation, node, "act"));
}

bool AwaitsFirstAnswer(const NodeRun& run) {
  const bool has_answered = run.HasReached(v1::NODE_STEP_FIRST_ANSWER) && !run.HasReached(v1::NODE_STEP_NOT_READY);
  return run.HasReached(v1::NODE_STEP_UNIT_ACTIVE) && !has_answered && !run.HasReached(v1::NODE_STEP_HTTP_READY);
}

bool IsFailureFromBeforeTurn(const NodeRun& run, const v1::FailureFact& failure) {
  if (!run.audit_baseline.has_value()) return false;
  return absl::c_any_of(run.audit_baseline->failures(), [&failure](const v1::FailureFact& known) {
    return PrimitiveOf(known.resource()) == PrimitiveOf(failure.resource()) && known.node() == failure.node() &&
           known.operation() == failure.operation() && known.last_change() == failure.last_change();
  });
}

std::vector<const v1::FailureFact*> FailuresSinceChange(const Operation& operation, const ClusterView& view,
                                                        const NodeRun& run, const v1::ResourceDescription& resource) {
  const HostView* const dc = DcView(view);
  const auto restored = run.entered.find(v1::NODE_STEP_RESTORE);
  if (dc == nullptr || restored == run.entered.end() || dc->fresh.cluster < restored->second) return {};
  if (!IsChanged(operation, run.node)) return {};
  // A repair clears the earlier failures while the instance is stopped.
  const bool were_cleared = run.was_broken() || operation.policy.repairs == Policy::Repairs::kEveryNode;
  std::vector<const v1::FailureFact*> failures = FailuresOf(dc->report.cluster(), resource, run.node);
  std::erase_if(failures, [&](const v1::FailureFact* failure) {
    return IsOthersProbe(view, dc->report.cluster(), *failure) ||
           (!were_cleared && IsFailureFromBeforeTurn(run, *failure));
  });
  return failures;
}

const v1::Consequence& ConsequenceOf(const Operation& operation) {
  return operation.stop.has_value() ? operation.stop->consequence() : v1::Consequence::default_instance();
}

const v1::Consequence::HeldNode* FindHeldNode(const Operation& operation, const std::string& node,
                                              const std::string& resource) {
  for (const v1::Consequence::HeldNode& held : ConsequenceOf(operation).held()) {
    if (held.node() == node && (resource.empty() || held.resource() == resource)) return &held;
  }
  return nullptr;
}

bool HasFailedWithClients(v1::QuarantineCause cause) {
  return cause == v1::QUARANTINE_CAUSE_FAILED_RELEASE || cause == v1::QUARANTINE_CAUSE_WORSE;
}

}  // namespace jettyfleet
