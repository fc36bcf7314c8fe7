#include "coordinator/rolling/steps/final_audit.h"

#include "coordinator/rolling/node/audit_run.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

StepResult RunFinalAudit(StepContext* context) {
  // The findings are only recorded if the operation has stopped already, or is a repair, which must not fail for what
  // the broken release left behind.
  const bool only_reports = context->op.is_stopped() || IncludesRepairs(context->op);
  return AuditOperation(only_reports ? OnFinding::kOnlyRecord : OnFinding::kStopOperation, context);
}

}  // namespace

const OperationStep kFinalAuditStep = {
    .name = "final audit",
    .run = RunFinalAudit,
};

}  // namespace jettyfleet
