#include "coordinator/rolling/steps/audit_after_repair.h"

#include "coordinator/rolling/node/audit_run.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

StepResult AuditAfterRepair(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  if (AwaitsMoreRepairs(context->op, context->view)) return StepResult::Done();
  return AuditNode(run, OnFinding::kOnlyRecord, context);
}

}  // namespace

const Step kAuditAfterRepairStep = {
    .name = "audit after repair",
    .state = v1::NODE_STEP_AUDIT,
    .run = AuditAfterRepair,
};

}  // namespace jettyfleet
