#include "coordinator/rolling/steps/try_smoke_checks.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

// Waits a limited time for each node to say whether it passes its health check now.
StepResult AwaitHealthReports(StepContext* context) {
  const absl::Time since = std::max(context->op.began_at, context->op.resumed_at);
  const absl::Time give_up_at = since + TimeoutForOptionalReports(context->op.spec);
  const bool have_all_reported = absl::c_all_of(context->view.nodes, [since](const auto& entry) {
    return !entry.second.connected || entry.second.fresh.http >= since;
  });
  if (have_all_reported || context->now >= give_up_at) return StepResult::Done();
  context->AskAllNodes(Reach::Fact::kHttp, kGatePoll, since);
  context->WakeAt(give_up_at);
  return StepResult::Waiting("the nodes' health reports").Until(give_up_at);
}

struct TrialNodes {
  std::vector<std::string> tried;
  // These nodes serve too, but the operation does not cover them.
  std::vector<std::string> others;
};

// Returns the operation's nodes on which the application serves. If there are none, the others stand in for them.
TrialNodes NodesForTrial(const Application& application, const StepContext& context) {
  TrialNodes nodes;
  for (const std::string& node : application.holders) {
    const HostView* const host = ConnectedNode(context.view, node);
    if (host == nullptr || HttpHealthy(*host, *application.resource) != v1::ANSWER_YES) continue;
    if (FindQuarantine(context.view, node, application.resource->name()) != nullptr) continue;
    (absl::c_linear_search(context.op.nodes, node) ? nodes.tried : nodes.others).push_back(node);
  }
  // A patch night does not touch an application that runs on none of its nodes.
  if (context.op.policy.runs_task) nodes.others.clear();
  if (nodes.tried.empty()) nodes.tried.swap(nodes.others);
  return nodes;
}

StepResult RunTrial(const std::string& node, const SmokeTestPlan& plan, StepContext* context) {
  const std::string purpose = SmokeTrialPurpose(context->op, node, plan.test.resource());
  const std::vector<const IssuedAction*> attempts = context->op.Attempts(purpose);
  if (AreAttemptsOver(context->op, attempts)) return StepResult::Done();
  if (!attempts.empty() && !attempts.back()->ended)
    return StepResult::Waiting("the result of the smoke test before any change").WithNode(node);
  return context->Send(node, node, purpose, SmokeTestAction(plan, context->view, node), SmokeTestTimeout(plan));
}

StepResult Refusal(const IssuedAction& trial, const Application& application) {
  const std::string subject = application.is_own ? "node" : absl::StrCat(application.resource->name(), " on node");
  if (!trial.Answered(v1::ActionResult::OUTCOME_DONE)) {
    return StepResult::Failed(v1::RESULT_CODE_SMOKE_TEST_FAILED_BEFORE_CHANGE,
                              absl::StrCat(subject, " ", trial.node, " ", DescribeSmokeTestProblem(trial.result)));
  }
  const v1::SmokeTestResult& verdict = trial.result.smoke_test();
  const std::string output =
      verdict.output().empty() ? ""
                               : absl::StrCat(" (its output ends with: ", absl::StrJoin(verdict.output(), " | "), ")");
  return StepResult::Failed(
      v1::RESULT_CODE_SMOKE_TEST_FAILED_BEFORE_CHANGE,
      absl::StrCat(subject, " ", trial.node, " already fails the smoke test before any change: ", verdict.problem(),
                   output,
                   "; correct smoke_test in the description, or use --smoke-test no-trial if this rollout is meant to "
                   "fix that"));
}

// Refuses the operation if the test cannot run on a node, or if it is not known to be sound. A deployment or restart
// may cure a single node that fails it, but a patch night would be blamed for that node.
StepResult CheckTrials(const std::vector<const IssuedAction*>& trials, const Application& application,
                       const Operation& operation, bool is_sound) {
  for (const IssuedAction* const trial : trials) {
    if (HasPassedSmokeTest(trial->result)) continue;
    const bool may_be_cured =
        is_sound && !operation.policy.runs_task && trial->Answered(v1::ActionResult::OUTCOME_DONE);
    if (!may_be_cured) return Refusal(*trial, application);
  }
  return StepResult::Done();
}

// Without a trial of the test itself, a new release still needs one that shows which front pages work.
std::optional<SmokeTestPlan> PlanTrial(const Operation& operation, const ClusterView& view,
                                       const std::string& resource) {
  const v1::SmokeTestMode mode = operation.spec.rollout().smoke_test();
  std::optional<SmokeTestPlan> plan = PlanSmokeTrial(view.description, resource);
  if (mode == v1::SMOKE_TEST_MODE_ON || !plan.has_value()) return plan;
  const bool tests_new_release =
      mode == v1::SMOKE_TEST_MODE_NO_TRIAL && operation.policy.release == Policy::Release::kNew;
  if (!tests_new_release || plan->test.front_pages().empty()) return std::nullopt;
  plan->test.clear_requests();
  plan->is_implicit = true;
  return plan;
}

// An agent of 0.3 knows no front pages, and refuses a test that has nothing else. Agents have loaded front pages for as
// long as they have counted responses.
bool CanRun(const SmokeTestPlan& plan, const HostView& host) {
  return host.counts_responses || !plan.test.requests().empty() || !plan.test.program().empty();
}

StepResult TryApplication(const Application& application, StepContext* context) {
  const std::string& resource = application.resource->name();
  const std::optional<SmokeTestPlan> plan = PlanTrial(context->op, context->view, resource);
  if (!plan.has_value()) return StepResult::Done();
  // An implicit test counts only after a trial, so nodes that recover while the first one waits for its turn get one.
  if (!plan->is_implicit && !context->op.visits.empty()) return StepResult::Done();
  RETURN_UNLESS_DONE(AwaitHealthReports(context));
  const auto trial_on = [&](const std::string& node) {
    return context->op.LastAttempt(SmokeTrialPurpose(context->op, node, resource));
  };
  const TrialNodes nodes = NodesForTrial(application, *context);
  StepResult all = StepResult::Done();
  std::vector<const IssuedAction*> trials;
  for (const std::string& node : nodes.tried) {
    if (!CanRun(*plan, context->view.nodes.at(node))) continue;
    all.Merge(RunTrial(node, *plan, context));
    trials.push_back(trial_on(node));
  }
  // An implicit test refuses nothing: where it does not work, it is left out.
  if (!all.done() || plan->is_implicit) return all;
  // A resumed rollout has had its trial, and a continuation has no option to leave this one out.
  bool is_sound = context->op.spec.rollout().has_continues() ||
                  absl::c_any_of(trials, [](const IssuedAction* trial) { return HasPassedSmokeTest(trial->result); });
  if (!is_sound && !nodes.others.empty()) {
    RETURN_UNLESS_DONE(RunTrial(nodes.others.front(), *plan, context));
    is_sound = HasPassedSmokeTest(trial_on(nodes.others.front())->result);
  }
  return CheckTrials(trials, application, context->op, is_sound);
}

StepResult TrySmokeTests(StepContext* context) {
  const Operation& operation = context->op;
  if (operation.Touched()) return StepResult::Done();
  // Applications take turns, because an agent runs only a few tests at a time.
  for (const Application& application : ApplicationsOf(operation, context->view)) {
    RETURN_UNLESS_DONE(TryApplication(application, context));
  }
  return StepResult::Done();
}

}  // namespace

const OperationStep kTrySmokeChecksStep = {
    .name = "try smoke checks",
    .run = TrySmokeTests,
};

}  // namespace jettyfleet
