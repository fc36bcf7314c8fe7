#include "coordinator/rolling/steps/record_unit_failures.h"

#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

// An agent gives journalctl five seconds.
constexpr absl::Duration kUnitLogWait = absl::Seconds(6);

bool IsFailureRecorded(const Operation& operation, const v1::UnitFailure& failure) {
  return absl::c_any_of(operation.unit_failures, [&failure](const v1::UnitFailure& recorded) {
    return recorded.node() == failure.node() && recorded.unit() == failure.unit() && !recorded.failed_requests() &&
           (recorded.health_status() == 0 || failure.health_status() != 0);
  });
}

// Returns true if a drill has broken the node on purpose and the unit has not been started again since.
bool IsFailureIntended(const Operation& operation, const v1::UnitFailure& failure) {
  if (!operation.policy.injects_fault && !operation.policy.slows_stop) return false;
  const NodeRun* const run = FindBy(operation.visits, &NodeRun::node, failure.node());
  if (run == nullptr || !operation.Touched(run->node)) return false;
  // A unit that a drill has killed or hung ends by a signal. One that cannot start again has an exit code.
  return failure.has_signal() || failure.result() == "timeout";
}

bool BelongsInReport(const v1::UnitFailure& failure, const HostView& host, const v1::ResourceDescription& resource,
                     const Operation& operation) {
  if (FromProto(failure.at()) < operation.began_at || IsFailureRecorded(operation, failure)) return false;
  if (failure.health_status() == 0) return !IsFailureIntended(operation, failure);
  // Many applications answer 503 while they start, which explains nothing unless the operation fails over it.
  return operation.is_stopped() && operation.stop->cause() != v1::StopRequested::CAUSE_OPERATOR &&
         HttpHealthy(host, resource) == v1::ANSWER_NO &&
         UnitOf(host, resource)->invocation_id() == failure.invocation_id();
}

// Returns a failure that the journal still lacks, preferring one whose log has been read.
std::optional<v1::UnitFailure> FindUnrecordedFailure(const StepContext& context) {
  std::optional<v1::UnitFailure> pending;
  for (const auto& [node, host] : context.view.nodes) {
    for (const v1::ResourceDescription& resource : context.view.description.resources()) {
      const v1::UnitFact* const unit = UnitOf(host, resource);
      if (unit == nullptr || !unit->has_last_failure()) continue;
      v1::UnitFailure failure = unit->last_failure();
      failure.set_node(node);
      if (!BelongsInReport(failure, host, resource, context.op)) continue;
      if (!failure.log_pending()) return failure;
      pending = failure;
    }
  }
  return pending;
}

// Records the log of each node that was found worse than the others, unless the report has that run's log already.
StepResult RecordLogsOfWorseNodes(StepContext* context) {
  const Operation& operation = context->op;
  if (!operation.is_stopped() || context->resource == nullptr) return StepResult::Done();
  const absl::Time deadline = operation.stop_at + kUnitLogWait;
  StepResult result = StepResult::Done();
  for (const std::string& node : operation.stop->worse_nodes()) {
    const HostView* const host = ConnectedNode(context->view, node);
    const v1::UnitFact* const unit = host == nullptr ? nullptr : UnitOf(*host, *context->resource);
    const auto is_of_this_run = [&](const v1::UnitFailure& recorded) {
      return recorded.node() == node && recorded.invocation_id() == unit->invocation_id();
    };
    if (unit == nullptr || absl::c_any_of(operation.unit_failures, is_of_this_run)) continue;
    if (host->fresh.logs < operation.stop_at) {
      if (context->now >= deadline) continue;
      context->Ask(*host, Reach::Fact::kLogs, kGatePoll, operation.stop_at);
      context->WakeAt(deadline);
      result = StepResult::Waiting("the log of a node that has failed").Until(deadline);
    } else if (!unit->recent_log().empty()) {
      v1::UnitFailure failure;
      *failure.mutable_at() = ToProto(operation.stop_at);
      failure.set_node(node);
      failure.set_unit(unit->unit());
      failure.set_invocation_id(unit->invocation_id());
      failure.set_failed_requests(true);
      *failure.mutable_log() = unit->recent_log();
      return context->RecordUnitFailure(failure);
    }
  }
  return result;
}

StepResult RecordUnitFailures(StepContext* context) {
  const std::optional<v1::UnitFailure> failure = FindUnrecordedFailure(*context);
  if (failure.has_value() && !failure->log_pending()) return context->RecordUnitFailure(*failure);
  // The withdrawal of a worse node does not wait for its log.
  StepResult logs = RecordLogsOfWorseNodes(context);
  return logs.ends_decision() ? logs : StepResult::Done();
}

StepResult AwaitUnitLogs(StepContext* context) {
  if (!context->op.is_stopped()) return StepResult::Done();
  RETURN_UNLESS_DONE(RecordLogsOfWorseNodes(context));
  const std::optional<v1::UnitFailure> failure = FindUnrecordedFailure(*context);
  if (!failure.has_value()) return StepResult::Done();
  const absl::Time deadline = context->op.stop_at + kUnitLogWait;
  context->WakeAt(deadline);
  if (context->now < deadline) return StepResult::Waiting("the log of a failed unit").Until(deadline);
  return context->RecordUnitFailure(*failure);
}

}  // namespace

const OperationStep kRecordUnitFailuresStep = {.name = "record unit failures", .run = RecordUnitFailures};

const OperationStep kAwaitUnitLogsStep = {.name = "await unit logs", .run = AwaitUnitLogs};

}  // namespace jettyfleet
