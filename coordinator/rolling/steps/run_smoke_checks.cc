#include "coordinator/rolling/steps/run_smoke_checks.h"

#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/node/smoke_run.h"

namespace jettyfleet {
namespace {

StepResult TestEachApplication(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  StepResult all = StepResult::Done();
  for (const Application& application : ApplicationsOn(context->op, context->view, run)) {
    const bool stays_on_spare_node = !SeenOf(run, application).instance_went_to.empty();
    if (!stays_on_spare_node) all.Merge(RunSmokeTest(run, application, context));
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
