#include "coordinator/rolling/steps/await_fault_effect.h"

#include <algorithm>

#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/fault/fault_effect.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/deadlines.h"

namespace jettyfleet {
namespace {

// An application may tolerate some faults, such as a full disk. Those are ended after this time if they have no effect.
// By then the load balancer has checked the node ten times at its default interval.
constexpr absl::Duration kToleratedAfter = absl::Seconds(20);

void PollFaultEffect(const NodeRun& run, absl::Time since, StepContext* context) {
  for (const auto& [name, node] : context->view.nodes) {
    if (!node.connected) continue;
    context->Ask(node, Reach::Fact::kHttp, name == run.node ? kHttpPoll : kClusterPoll, since);
    if (name == run.node) context->Ask(node, Reach::Fact::kUnits, kUnitPoll, since);
  }
}

// A load balancer that gives no verdict on health is given time instead. The test traffic shows what it made of it.
bool HasNoticedFault(const ServerRef& server, absl::Time since, const StepContext& context) {
  if (server.fact == nullptr) return false;
  const v1::Answer is_down = server.kind().IsDown(*server.fact);
  if (is_down != v1::ANSWER_UNSPECIFIED || server.kind().ReportsChecksAndTraffic()) return is_down == v1::ANSWER_YES;
  return context.now >= since + std::max(NoticedWithin(context.view, server.node), kLbCheckSettle);
}

StepResult AwaitServersMarkedDown(const NodeRun& run, absl::Time since, StepContext* context) {
  bool are_all_down = true;
  for (const ServerRef& server : ServersFor(context->view, context->op.spec.resource(), run.node)) {
    // A load balancer whose agent is away cannot be observed, and is not waited for.
    if (server.lb == nullptr) continue;
    context->Ask(*server.lb, Reach::Fact::kLbServers, kLbPoll, since);
    are_all_down = are_all_down && server.lb->fresh.lb_servers >= since && HasNoticedFault(server, since, *context);
  }
  return StepResult::DoneIf(are_all_down, "the load balancers to notice the fault");
}

StepResult AwaitFaultEffect(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  const ScenarioTraits fault = TraitsOf(operation.spec);
  const absl::Time since = operation.Since(run, v1::NODE_STEP_ACT);
  PollFaultEffect(run, since, context);
  const HostView* const host = ConnectedNode(context->view, run.node);
  if (context->resource == nullptr || host == nullptr || context->dc == nullptr) {
    return StepResult::Waiting("reports from the DC and from the node");
  }
  if (!run.HasReached(v1::NODE_STEP_LEAVE)) {
    if (DoNodeReportsShowFault(run, *host, since, *context))
      return context->RecordMilestone(run.node, v1::NODE_STEP_LEAVE);
    const absl::Time tolerated_at =
        fault.may_be_tolerated ? operation.Since(run, v1::NODE_STEP_LEAVE) + kToleratedAfter : absl::InfiniteFuture();
    context->WakeAt(tolerated_at);
    if (context->now < tolerated_at) return StepResult::Waiting("the fault to take effect").Until(tolerated_at);
    return StepResult::Done("the application tolerates the fault");
  }
  const absl::Time broken_at = run.Reached(v1::NODE_STEP_LEAVE);
  const Peers peers = CountPeers(context->view, *context->resource, {.except = {run.node}, .since = broken_at});
  if (peers.healthy.size() < operation.spec.min_serving()) return StepResult::Waiting("enough other nodes to serve");
  if (!fault.leased_on_node) return StepResult::Done("the instance has stopped and the other nodes are serving");
  StepResult noticed = AwaitServersMarkedDown(run, broken_at, context);
  if (noticed.done()) return StepResult::Done("the fault has taken effect and the other nodes are serving");
  // For a fault that may be tolerated, the wait for the load balancer ends after kToleratedAfter, because its health
  // check may not use what is broken.
  const absl::Time unnoticed_at = std::max(broken_at, operation.resumed_at) + kToleratedAfter;
  context->WakeAt(unnoticed_at);
  if (!fault.may_be_tolerated || context->now < unnoticed_at) return noticed;
  return StepResult::Done("the load balancer's check still passes");
}

}  // namespace

const Step kAwaitFaultEffectStep = {
    .name = "await fault effect",
    .state = v1::NODE_STEP_LEAVE,
    .run = AwaitFaultEffect,
    .deadline = &kLeaveDeadline,
};

}  // namespace jettyfleet
