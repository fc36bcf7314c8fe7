#include "coordinator/rolling/steps/drain.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/lb_drain.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/lb_servers.h"
#include "coordinator/rolling/node/node_traffic.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

absl::Duration DrainTimeout(const NodeRun& run, const StepContext& context) {
  return FromProto(context.op.spec.drain_deadline()) + NoticedWithin(context.view, run.node);
}

// Returns true if all of the node's servers are in maintenance already, as a rollback or a repair may find them.
// Changing them to drain would let clients with a session back onto the node.
bool AreServersDisabled(const NodeRun& run, const StepContext& context) {
  const std::vector<HeldServer> servers = ServersToHold(context.op, context.view, run);
  return !servers.empty() && absl::c_all_of(servers, [](const HeldServer& server) {
    return server.fact != nullptr && server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT;
  });
}

bool HasNoClients(const NodeRun& run, const StepContext& context) {
  if (context.op.policy.repairs != Policy::Repairs::kEveryNode) return run.health == v1::NODE_HEALTH_SICK;
  // A rollback does not record each node's health, so the latest reports decide whether the node has clients to drain.
  return context.dc != nullptr && context.resource != nullptr &&
         !TakesClients(context.view, context.dc->report.cluster(), *context.resource, run.node, absl::InfinitePast());
}

bool NeedsNoDrain(const NodeRun& run, v1::NodeStep, const StepContext& context) {
  return AreServersDisabled(run, context) || HasNoClients(run, context);
}

// Replaces the traffic probe's simulated users, whose sticky sessions would keep the drained node busy for ever. Each
// kNewUsers command replaces half of them, and the load balancer sends the new ones to other nodes.
StepResult ReplaceProbeUsers(const NodeRun& run, StepContext* context) {
  context->Traffic(TrafficCommand::kNewUsers);
  context->Traffic(TrafficCommand::kNewUsers);
  return context->RecordMilestone(run.node, v1::NODE_STEP_DRAIN);
}

StepResult Drain(const NodeRun& run, StepContext* context) {
  const v1::DrillSpec& spec = context->op.spec;
  const DrainTime time{.least = FromProto(spec.drain_min()),
                       .idle = FromProto(spec.drain_idle()),
                       .waits_in_maint = !HasDrainTimes(spec)};
  const absl::Time entered = run.Entered(v1::NODE_STEP_DRAIN);
  const absl::Time since = std::max(entered, run.Reached(v1::NODE_STEP_ADDRESS_MOVED));
  const DrainProgress progress =
      DrainServers(BuildLbDrain(context->op, context->view, run), time, DrainTimeout(run, *context), since, context);
  if (progress.is_in_state && time.idle > absl::ZeroDuration() && !run.HasReached(v1::NODE_STEP_DRAIN)) {
    return ReplaceProbeUsers(run, context);
  }
  // A load balancer that only passes connections on would keep the probe's users on this node for ever.
  if (!progress.result.done() && NeedsTrafficSeenByNode(run, *context)) context->Traffic(TrafficCommand::kReconnect);
  RETURN_UNLESS_DONE(progress.result);
  if (progress.load.IsOver(context->now - entered)) return StepResult::Done("drained");
  return StepResult::Done(absl::StrCat(progress.load.Text(), " at the drain's deadline"));
}

absl::Time DrainDeadlineAt(const NodeRun& run, const StepContext& context) {
  return context.op.Since(run, v1::NODE_STEP_DRAIN) + DrainTimeout(run, context) +
         FromProto(context.op.spec.step_deadline());
}

std::string ExplainLateDrain(const NodeRun&, const StepContext&) {
  return "the load balancers did not confirm in time that the node's servers are draining";
}

constexpr StepDeadline kDrainStateDeadline = {.at = DrainDeadlineAt, .explain = ExplainLateDrain};

}  // namespace

const Step kDrainStep = {
    .name = "drain",
    .state = v1::NODE_STEP_DRAIN,
    .run = Drain,
    .deadline = &kDrainStateDeadline,
    .skips_state = NeedsNoDrain,
};

}  // namespace jettyfleet
