#include "coordinator/rolling/steps/undrain.h"

#include "absl/strings/str_cat.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/node/rotation.h"

namespace jettyfleet {
namespace {

StepResult UndrainOtherApplication(const NodeRun& run, const Application& other, StepContext* context) {
  if (SeenOf(run, other).HasReached(v1::NODE_STEP_LB_READY)) return StepResult::Done();
  if (!ServesAgain(run, other))
    return StepResult::Waiting(absl::StrCat(other.resource->name(), " to pass its health check"));
  RETURN_UNLESS_DONE(ReturnToRotation(run, other, context));
  return context->RecordResourceMilestone(other.resource->name(), run.node, v1::NODE_STEP_LB_READY);
}

// This does not wait for an idle cluster, because the load balancer checks the node itself before it sends clients.
StepResult Undrain(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  if (run.HasReached(v1::NODE_STEP_LB_READY)) return StepResult::Done();
  StepResult all = StepResult::Done();
  for (const Application& other : ApplicationsOn(context->op, context->view, run)) {
    if (!other.is_own) all.Merge(UndrainOtherApplication(run, other, context));
  }
  if (all.ends_decision()) return all;
  if (context->resource == nullptr) return StepResult::Waiting("the resource to appear in the description");
  all.Merge(ReturnToRotation(run, ApplicationsOf(context->op, context->view).front(), context));
  RETURN_UNLESS_DONE(all);
  RETURN_UNLESS_DONE(PursueAddressUndo(run.node, context));
  return context->RecordMilestone(run.node, v1::NODE_STEP_LB_READY);
}

// Starts to count the probe's requests as the next node's traffic baseline, once the last node of the group serves
// again.
void CountProbeRequestsAsNextBaseline(const NodeRun& run, StepContext* context) {
  if (ServesForNext(context->op, run)) context->Traffic(TrafficCommand::kWindow, BakeWindow(run));
}

}  // namespace

const Step kUndrainStep = {
    .name = "undrain",
    .state = v1::NODE_STEP_LB_READY,
    .run = Undrain,
    .deadline = &kRecoveryDeadline,
    .on_exit = CountProbeRequestsAsNextBaseline,
    .advances_alone = true,
    .returns_servers = true,
};

}  // namespace jettyfleet
