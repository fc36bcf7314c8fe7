#include "coordinator/rolling/node/task_plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/timing.h"

namespace jettyfleet {
namespace {

// A node's answer about what its maintenance task would do is reused for this long, and then requested again.
constexpr absl::Duration kMaxTaskPlanAge = absl::Minutes(15);
// os-update downloads for 90 s in each call, so this gives it half an hour.
constexpr std::size_t kMaxTaskPlanCalls = 20;

// Returns when to stop waiting for the node's task plan: after twice kTaskPlanTimeout if its agent is connected, and
// otherwise `gate_deadline` after the last contact.
absl::Time TaskPlanDeadline(const std::string& node, absl::Time since, const StepContext& context) {
  if (ConnectedNode(context.view, node) != nullptr) return since + 2 * kTaskPlanTimeout;
  const auto host = context.view.nodes.find(node);
  const absl::Time last_heard = host == context.view.nodes.end() ? absl::InfinitePast() : host->second.last_heard_at;
  return std::max(since, last_heard) + FromProto(context.op.spec.gate_deadline());
}

// Returns true if the task's program should be called again, to finish its downloads while the node still serves. What
// would not fit into the maintenance window is left to the task itself.
bool ShouldContinuePlan(const IssuedAction& plan, const Operation& operation) {
  if (!plan.result.task_plan().unfinished() || operation.Attempts(plan.purpose).size() >= kMaxTaskPlanCalls)
    return false;
  const absl::Duration still_needed = kTaskPlanTimeout + LongestVisit(operation.spec);
  return !operation.spec.has_closes_at() || plan.ended_at + still_needed <= FromProto(operation.spec.closes_at());
}

// Returns `since`, or the end of the latest call that asked to be continued, which starts a new time limit.
absl::Time CurrentPlanCallSince(const std::string& purpose, absl::Time since, const Operation& operation) {
  for (const IssuedAction* const call : operation.Attempts(purpose)) {
    if (call->result.task_plan().unfinished()) since = std::max(since, call->ended_at);
  }
  return since;
}

}  // namespace

StepResult FetchTaskPlan(const std::string& node, absl::Time since, StepContext* context, const IssuedAction** plan) {
  const std::string purpose = PurposeOn(context->op, node, "plan");
  const IssuedAction* const last = context->op.LastAttempt(purpose);
  if (last != nullptr && last->ended && !last->unanswered && last->ended_at >= since - kMaxTaskPlanAge &&
      !ShouldContinuePlan(*last, context->op)) {
    *plan = last;
    return StepResult::Done();
  }
  const v1::TaskSpec& task = context->op.spec.rollout().task();
  const bool is_connected = ConnectedNode(context->view, node) != nullptr;
  const absl::Time deadline = TaskPlanDeadline(node, CurrentPlanCallSince(purpose, since, context->op), *context);
  if (context->now >= deadline) {
    return StepResult::Failed(v1::RESULT_CODE_AGENT_NOT_REPORTING,
                              is_connected
                                  ? absl::StrCat("the agent on ", node, " did not report what task ", task.name(),
                                                 " would do; see its log: journalctl -u jettyfleet-agent")
                                  : absl::StrCat("the agent of node ", node, " is not connected"));
  }
  context->WakeAt(deadline);
  if (!is_connected || (last != nullptr && !last->ended))
    return StepResult::Waiting("the task to say what it would do").WithNode(node).Until(deadline);
  v1::Action action;
  action.mutable_plan_task()->set_task(task.name());
  action.mutable_plan_task()->set_reboot(task.reboot());
  action.mutable_plan_task()->set_cluster(context->op.cluster);
  return context->Send(node, node, purpose, action, kTaskPlanTimeout);
}

std::string DescribeTaskRefusal(const IssuedAction& plan) {
  return absl::StrCat("task ", plan.action.plan_task().task(), " cannot run on ", plan.node, ": ",
                      plan.result.message());
}

}  // namespace jettyfleet
