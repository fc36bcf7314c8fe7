#include "coordinator/rolling/steps/run_smoke_checks.h"

#include <string>

#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/node/site_wait.h"
#include "coordinator/rolling/node/smoke_run.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

// Two intervals of the comparison of nodes show whether the other nodes fail too.
constexpr absl::Duration kTimeToCompareNodes = absl::Seconds(2);

// A test says nothing about the node while the entire site has a problem. It is then put off, and repeated once if it
// has failed already.
StepResult TestUnlessSiteHasProblem(const NodeRun& run, const Application& application, StepContext* context) {
  const Operation& operation = context->op;
  const TrafficView& traffic = context->input.traffic;
  const std::string& resource = application.resource->name();
  const SmokeState state = SmokeStateOf(operation, context->view.description, run.node, resource);
  if (state == SmokeState::kPending) RETURN_UNLESS_DONE(AwaitHealthySite(operation.Since(run, run.step), context));
  if (state != SmokeState::kFailed || run.HasReached(v1::NODE_STEP_TEST_DISCARDED)) {
    return RunSmokeTest(run, application, context);
  }
  if (traffic.site_problem.has_value()) return context->RecordMilestone(run.node, v1::NODE_STEP_TEST_DISCARDED);
  const absl::Time compared_at =
      operation.LastAttempt(SmokeTestPurpose(operation, run.node, resource))->ended_at + kTimeToCompareNodes;
  if (traffic.compared_until == absl::InfinitePast() || context->now >= compared_at) {
    return RunSmokeTest(run, application, context);
  }
  context->WakeAt(compared_at);
  return StepResult::Watching("the other nodes, to see whether they fail too").Until(compared_at);
}

// A node that had no instance after its own change could not be tested then. It is tested when it has taken one over.
StepResult TestSpareNode(const std::string& node, const Application& application, absl::Time since,
                         StepContext* context) {
  const NodeRun* const spare = FindBy(context->op.visits, &NodeRun::node, node);
  if (spare == nullptr || !spare->ended || !IsChanged(context->op, node)) return StepResult::Done();
  RETURN_UNLESS_DONE(AwaitHealthySite(since, context));
  context->AskAllNodes(Reach::Fact::kHttp, kGatePoll);
  return RunSmokeTest(*spare, application, context).WithNode(node);
}

StepResult TestEachApplication(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  StepResult all = StepResult::Done();
  for (const Application& application : ApplicationsOn(context->op, context->view, run)) {
    const std::string& spare = SeenOf(run, application).instance_went_to;
    all.Merge(spare.empty() ? TestUnlessSiteHasProblem(run, application, context)
                            : TestSpareNode(spare, application, context->op.Since(run, run.step), context));
    if (all.ends_decision()) break;
  }
  return all;
}

}  // namespace

const Step kRunSmokeChecksStep = {
    .name = "run smoke checks",
    .state = v1::NODE_STEP_LB_READY,
    .run = TestEachApplication,
    .deadline = &kRecoveryDeadline,
};

}  // namespace jettyfleet
