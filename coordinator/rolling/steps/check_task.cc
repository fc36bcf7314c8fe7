#include "coordinator/rolling/steps/check_task.h"

#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/task_plan.h"
#include "coordinator/rolling/report/report.h"

namespace jettyfleet {
namespace {

v1::NodeReport NothingToDoReport(const NodeRun& run, const v1::TaskPlan& plan, const StepContext& context) {
  v1::NodeReport report = BuildNodeReport(context.op, run, context.view, context.input.traffic);
  report.set_step(v1::NODE_STEP_DONE);
  v1::MaintenanceFact* const task = report.mutable_maintenance();
  task->set_task(context.op.spec.rollout().task().name());
  task->set_phase(v1::MaintenanceFact::PHASE_OVER);
  task->set_result(v1::MaintenanceFact::RESULT_NOTHING_TO_DO);
  *task->mutable_warnings() = plan.warnings();
  return report;
}

StepResult SkipNodeIfTaskHasNothingToDo(const NodeRun& run, StepContext* context) {
  const IssuedAction* answer = nullptr;
  RETURN_UNLESS_DONE(FetchTaskPlan(run.node, context->op.Since(run, v1::NODE_STEP_GATE), context, &answer));
  if (!answer->Answered(v1::ActionResult::OUTCOME_DONE)) {
    return StepResult::Failed(v1::RESULT_CODE_TASK_CANNOT_RUN, DescribeTaskRefusal(*answer));
  }
  const v1::TaskPlan& plan = answer->result.task_plan();
  if (NodeHasToLeave(context->op.spec.rollout().task(), plan)) return StepResult::Done();
  return StepResult::EndNode(NothingToDoReport(run, plan, *context));
}

}  // namespace

const Step kCheckTaskStep = {
    .name = "check task",
    .state = v1::NODE_STEP_GATE,
    .run = SkipNodeIfTaskHasNothingToDo,
};

}  // namespace jettyfleet
