#include "coordinator/rolling/steps/hand_over.h"

#include "coordinator/hold/timing.h"
#include "coordinator/rolling/fault/node_loss.h"
#include "coordinator/rolling/model/node_task.h"
#include "coordinator/rolling/steps/run_task.h"

namespace jettyfleet {
namespace {

// Returns Done when another node, as the DC, reports that the node has left the cluster cleanly. From then on the node
// is not fenced, whatever the operator does to it.
StepResult AwaitCleanDeparture(const NodeRun& run, StepContext* context) {
  if (context->dc == nullptr || context->dc->host == run.node) {
    return StepResult::Waiting("another node to become the DC");
  }
  context->Ask(*context->dc, Reach::Fact::kCluster, kClusterPoll, context->op.resumed_at);
  return StepResult::DoneIf(NodeIsGone(run, context->view, context->op.resumed_at), "the node to leave the cluster");
}

StepResult HandNodeToOperator(const NodeRun& run, StepContext* context) {
  const v1::MaintenanceFact* const task = FindTask(context->op, context->view, run.node);
  const bool has_stopped_cluster = task != nullptr && task->phase() == v1::MaintenanceFact::PHASE_TASK;
  RETURN_UNLESS_DONE(has_stopped_cluster ? AwaitCleanDeparture(run, context) : RunTask(run, context));
  return StepResult::Done("the node has left the cluster for manual maintenance");
}

}  // namespace

const Step kHandOverStep = {
    .name = "hand over",
    .state = v1::NODE_STEP_LEAVE,
    .run = HandNodeToOperator,
    .deadline = &kTaskDeadline,
    .is_past_point_of_no_return = WasTaskSent,
};

}  // namespace jettyfleet
