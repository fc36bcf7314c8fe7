#include "coordinator/rolling/steps/disable_servers.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "common/proto_time.h"
#include "coordinator/hold/drain_verification.h"
#include "coordinator/hold/lb_drain.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/gate_check.h"
#include "coordinator/rolling/node/lb_servers.h"
#include "coordinator/rolling/node/node_traffic.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/traffic/cut_connections.h"

namespace jettyfleet {
namespace {

// Records the connections that the instance's stop is going to cut, or stops the operation if its budget forbids that.
StepResult AcceptOpenConnections(const NodeRun& run, uint64_t open, StepContext* context) {
  if (open == 0 || run.HasReached(v1::NODE_STEP_CONNECTIONS_LEFT)) return StepResult::Done();
  const std::optional<std::string> refusal = TooManyConnectionsToCut(context->op, run, open);
  if (refusal.has_value()) return StepResult::Failed(v1::RESULT_CODE_TOO_MANY_CONNECTIONS, *refusal);
  return context->RecordOpenConnections(run.node, static_cast<uint32_t>(open));
}

// A repair or a rollback goes on in any case, because the clients that still reach its node get a faulty release.
StepResult AwaitVerifiedDrain(const NodeRun& run, const LbDrain& drain, KeptConnections kept, StepContext* context) {
  if (IsNodeUnderRepair(context->op, run.node) || run.HasReached(v1::NODE_STEP_DRAIN_UNVERIFIED))
    return StepResult::Done();
  const DrainVerdict verdict = VerifyDrain(drain, kept, context);
  if (verdict.state == DrainVerdict::kFailed) return StepResult::Failed(v1::RESULT_CODE_ROUTING_FAULT, verdict.reason);
  if (verdict.state == DrainVerdict::kCannotBeVerified && NeedsTrafficSeenByNode(run, *context)) {
    return context->RecordMilestone(run.node, v1::NODE_STEP_DRAIN_UNVERIFIED);
  }
  return StepResult::DoneIf(verdict.state != DrainVerdict::kUndecided,
                            "the node to confirm that it no longer receives requests");
}

// Open requests get the time that the state `drain` has not used.
absl::Duration TimeForOpenRequests(const NodeRun& run, const v1::DrillSpec& spec) {
  const absl::Duration longest = ConnectionsDeadline(spec);
  if (HasDrainTimes(spec) || !run.entered.contains(v1::NODE_STEP_DRAIN)) return longest;
  const absl::Duration deadline = FromProto(spec.drain_deadline());
  const absl::Duration used = run.Entered(v1::NODE_STEP_MAINT) - run.Entered(v1::NODE_STEP_DRAIN);
  return std::min(longest, 2 * deadline - std::clamp(used, absl::ZeroDuration(), deadline));
}

StepResult DisableNodeServers(const NodeRun& run, StepContext* context) {
  const LbDrain drain = BuildLbDrain(context->op, context->view, run);
  const DrainProgress progress = DisableServers(drain, context);
  // The eviction that follows repeats the safety checks, so their observations are requested now to save it the wait.
  PollGateFacts(context->op.Since(run, v1::NODE_STEP_MAINT), context);
  if (run.HasReached(v1::NODE_STEP_MAINT) && !progress.result.ends_decision()) return StepResult::Done();
  RETURN_UNLESS_DONE(progress.result);
  if (!drain.servers.empty() && NeedsTrafficSeenByNode(run, *context)) context->Traffic(TrafficCommand::kReconnect);
  RETURN_UNLESS_DONE(AwaitVerifiedDrain(run, drain, KeptConnections::kTolerated, context));
  RETURN_UNLESS_DONE(AwaitConnections(drain, progress.load, TimeForOpenRequests(run, context->op.spec),
                                      run.Entered(v1::NODE_STEP_MAINT), context));
  const bool may_cut = context->op.spec.budget().has_cut_connections() && progress.load.connections() > 0;
  if (!may_cut) RETURN_UNLESS_DONE(AwaitVerifiedDrain(run, drain, KeptConnections::kCounted, context));
  RETURN_UNLESS_DONE(AcceptOpenConnections(run, progress.load.connections(), context));
  RETURN_UNLESS_DONE(CloseKeptConnections(drain, context));
  return context->RecordMilestone(run.node, v1::NODE_STEP_MAINT);
}

absl::Time DisableDeadlineAt(const NodeRun& run, const StepContext& context) {
  // A node whose servers are disabled has no deadline, because it only waits for the other nodes of its group.
  if (run.HasReached(v1::NODE_STEP_MAINT)) return absl::InfiniteFuture();
  const absl::Duration step = FromProto(context.op.spec.step_deadline());
  return context.op.Since(run, v1::NODE_STEP_MAINT) +
         std::max(step, TimeForOpenRequests(run, context.op.spec) + step / 2);
}

std::string ExplainLateDisable(const NodeRun&, const StepContext&) {
  return "the load balancers did not confirm in time that the node's servers are in maintenance";
}

constexpr StepDeadline kDisableDeadline = {.at = DisableDeadlineAt, .explain = ExplainLateDisable};

}  // namespace

const Step kDisableServersStep = {
    .name = "disable servers",
    .state = v1::NODE_STEP_MAINT,
    .run = DisableNodeServers,
    .deadline = &kDisableDeadline,
};

}  // namespace jettyfleet
