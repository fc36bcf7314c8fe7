#include "coordinator/rolling/steps/extend_lb_leases.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/lease_renewal.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/node/lb_servers.h"

namespace jettyfleet {
namespace {

StepResult ExtendLbLease(const LbDrain& drain, const LeasedServer& server, StepContext* context) {
  const std::string purpose = ServerPurpose(drain, "hold", server);
  if (RecentAttemptsAt(context->op, purpose).failures >= kForwardAttempts) {
    return NoAnswer(context->op, purpose, absl::StrCat("renew the lease of ", server.backend, "/", server.server));
  }
  return RenewServerLease(drain, server, purpose, v1::ActionIssued::ROLE_ORDINARY, {.outlasts_coordinator = true},
                          context);
}

StepResult ExtendLbLeases(const NodeRun& run, StepContext* context) {
  if (IsInPlace(context->op, run.node)) return StepResult::Done();
  const LbDrain drain = BuildLbDrain(context->op, context->view, run);
  StepResult all = StepResult::Done();
  for (const LeasedServer& server : drain.servers) {
    all.Merge(ExtendLbLease(drain, server, context));
    if (all.failed()) break;
  }
  return all;
}

}  // namespace

const Step kExtendLbLeasesStep = {
    .name = "extend lb leases",
    .state = v1::NODE_STEP_LEAVE,
    .run = ExtendLbLeases,
};

const Step kExtendLbLeasesBeforeStopStep = {
    .name = "extend lb leases",
    .state = v1::NODE_STEP_MAINT,
    .run = ExtendLbLeases,
};

}  // namespace jettyfleet
