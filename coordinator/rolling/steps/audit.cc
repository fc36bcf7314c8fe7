#include "coordinator/rolling/steps/audit.h"

#include "coordinator/rolling/node/audit_run.h"
#include "coordinator/rolling/node/gate_check.h"
#include "coordinator/rolling/node/recovery.h"

namespace jettyfleet {
namespace {

StepResult AuditAfterNodeReturns(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  // The next node's gate uses the audit's reports, and needs the health checks as well.
  PollGateFacts(context->op.Since(run, v1::NODE_STEP_AUDIT), context);
  return AuditNode(run, OnFinding::kStopOperation, context);
}

}  // namespace

const Step kAuditStep = {
    .name = "audit",
    .state = v1::NODE_STEP_AUDIT,
    .run = AuditAfterNodeReturns,
};

}  // namespace jettyfleet
