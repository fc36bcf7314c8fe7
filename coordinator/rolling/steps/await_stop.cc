#include "coordinator/rolling/steps/await_stop.h"

#include <algorithm>

#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/other_applications.h"
#include "coordinator/rolling/node/recovery.h"

namespace jettyfleet {
namespace {

void PollForInstanceStop(const NodeRun& run, absl::Time since, StepContext* context) {
  for (const auto& [name, node] : context->view.nodes) {
    if (!node.connected) continue;
    if (context->dc == nullptr || context->dc == &node) context->Ask(node, Reach::Fact::kCluster, kClusterPoll, since);
    if (name == run.node) {
      context->Ask(node, Reach::Fact::kUnits, kUnitPoll, since);
    } else {
      // The peers' health is polled here for the step `await_peers`, which accepts only checks made after the instance
      // stopped.
      context->Ask(node, Reach::Fact::kHttp, kClusterPoll, std::max(since, run.Reached(v1::NODE_STEP_LEAVE)));
    }
  }
}

bool HasInstanceStopped(const NodeRun& run, const HostView& host, absl::Time since, const StepContext& context) {
  if (host.fresh.units < since) return false;
  if (UnitActive(host, *context.resource) != v1::ANSWER_NO && HadInstance(context.op, run)) return false;
  const v1::ClusterFact& fact = context.dc->report.cluster();
  return RestartsInPlace(context.op, fact) ||
         (context.dc->fresh.cluster >= since && !HoldsInstance(fact, *context.resource, run.node));
}

StepResult AwaitInstanceStop(const NodeRun& run, StepContext* context) {
  const absl::Time since = context->op.Since(run, v1::NODE_STEP_ACT);
  PollForInstanceStop(run, since, context);
  const HostView* const host = ConnectedNode(context->view, run.node);
  if (context->resource == nullptr || context->dc == nullptr || host == nullptr) {
    return StepResult::Waiting("reports from the DC and from the node");
  }
  StepResult result = AwaitOtherApplicationsStop(run, since, context);
  if (!HasInstanceStopped(run, *host, since, *context)) {
    result.Merge(StepResult::Waiting("the instance to stop"));
  } else if (!run.HasReached(v1::NODE_STEP_LEAVE)) {
    result.Merge(context->RecordMilestone(run.node, v1::NODE_STEP_LEAVE));
  }
  return result.done() ? StepResult::Done("the instance has stopped") : result;
}

}  // namespace

const Step kAwaitStopStep = {
    .name = "await stop",
    .state = v1::NODE_STEP_LEAVE,
    .run = AwaitInstanceStop,
    .deadline = &kLeaveDeadline,
};

}  // namespace jettyfleet
