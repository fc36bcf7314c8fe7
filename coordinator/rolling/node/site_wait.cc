#include "coordinator/rolling/node/site_wait.h"

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/traffic/budget.h"

namespace jettyfleet {
namespace {

StepResult RefuseBeforeAnyChange(const SiteProblem& problem, const StepContext& context) {
  const v1::TrafficSummary* const tests = FeltIn(context.input.traffic.windows, "");
  const std::string description = absl::StrCat("before any change, ", problem.symptom, " (", problem.figures, ")");
  if (tests == nullptr || tests->failures() == 0)
    return StepResult::Failed(v1::RESULT_CODE_INSTANCE_UNHEALTHY, description);
  return StepResult::Failed(
      v1::RESULT_CODE_BUDGET_EXCEEDED,
      absl::StrCat("before any change, ", DescribeFailedTestRequests(*tests), NobodysFault(*tests),
                   "; if the site is slow, raise traffic.timeout or lower traffic.requests_per_second; to deploy "
                   "anyway, use --budget-failed"));
}

}  // namespace

StepResult AwaitHealthySite(absl::Time since, StepContext* context) {
  const std::optional<SiteProblem>& problem = context->input.traffic.site_problem;
  // The release that a rollback removes may be the problem.
  if (!problem.has_value() || context->op.policy.release == Policy::Release::kPrevious) return StepResult::Done();
  const Operation& operation = context->op;
  const absl::Duration limit = operation.Touched() ? kLongestSiteProblem : FromProto(operation.spec.gate_deadline());
  since = std::max(since, operation.continued_at);
  const absl::Time deadline = std::min(std::max(since, problem->since) + limit,
                                       since + FromProto(operation.spec.rollout().bake()) + kLongestRecurrence * limit);
  context->WakeAt(std::min(deadline, context->now + kGatePoll));
  if (context->now < deadline) {
    return StepResult::Waiting(absl::StrCat("the site to recover (", problem->symptom, ")")).Until(deadline);
  }
  if (!operation.Touched()) return RefuseBeforeAnyChange(*problem, *context);
  return StepResult::Failed(v1::RESULT_CODE_SITE_PROBLEM,
                            absl::StrCat("the entire site has had a problem for ", absl::FormatDuration(limit), ": ",
                                         problem->symptom, " (", problem->figures,
                                         "). The update is not known to be the cause; check what the nodes share, such "
                                         "as their database"));
}

}  // namespace jettyfleet
