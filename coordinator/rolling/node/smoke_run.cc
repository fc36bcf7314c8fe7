#include "coordinator/rolling/node/smoke_run.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/node/lb_servers.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

StepResult SmokeTestFailure(const NodeRun& run, const Application& application, const Clearance& clearance) {
  const bool has_verdict = clearance.verdict == Clearance::Verdict::kFailed;
  const std::string subject = application.is_own ? "node" : absl::StrCat(application.resource->name(), " on node");
  return StepResult::Failed(has_verdict ? v1::RESULT_CODE_SMOKE_TEST_FAILED : v1::RESULT_CODE_ACTION_FAILED,
                            absl::StrCat(subject, " ", run.node, " ", clearance.problem));
}

}  // namespace

StepResult RunSmokeTest(const NodeRun& run, const Application& application, StepContext* context) {
  const Operation& operation = context->op;
  const std::string& resource = application.resource->name();
  const std::string purpose = SmokeTestPurpose(operation, run.node, resource);
  if (IsClearedBySmokeTest(operation, context->view.description, run.node, resource)) return StepResult::Done();
  // A node whose turn is over records no more milestones.
  const HostView* const host = ConnectedNode(context->view, run.node);
  const bool is_healthy = run.ended ? host != nullptr && HttpHealthy(*host, *application.resource) == v1::ANSWER_YES
                                    : SeenOf(run, application).HasReached(v1::NODE_STEP_HTTP_READY);
  const Clearance clearance = ClearanceOf(operation, context->view.description, run.node, resource,
                                          is_healthy ? v1::ANSWER_YES : v1::ANSWER_UNSPECIFIED);
  if (clearance.missing == Clearance::Missing::kNothing) return SmokeTestFailure(run, application, clearance);
  if (clearance.missing == Clearance::Missing::kHealth)
    return StepResult::Waiting(absl::StrCat(resource, " to pass its health check"));
  if (clearance.missing != Clearance::Missing::kTest) return StepResult::Waiting("the smoke test's result");
  if (context->now < clearance.test_at) {
    context->WakeAt(clearance.test_at);
    return StepResult::Waiting("the smoke test's next attempt");
  }
  if (host == nullptr) return StepResult::Waiting("the node's agent to connect");
  const SmokeTestPlan plan = *DueSmokeTest(operation, context->view.description, run.node, resource);
  // A stopped operation keeps clients away for longer only from a node that it has changed.
  const bool may_return = operation.is_stopped() && !IsChanged(operation, run.node) && !operation.policy.runs_task;
  StepResult sent = may_return || run.ended
                        ? StepResult::Done()
                        : ExtendServerLeases(run, SmokeTestTimeout(plan) + kLeaseEndMargin, context);
  sent.Merge(context->Send(run.node, run.node, purpose, SmokeTestAction(plan, context->view, run.node),
                           SmokeTestTimeout(plan)));
  return sent;
}

}  // namespace jettyfleet
