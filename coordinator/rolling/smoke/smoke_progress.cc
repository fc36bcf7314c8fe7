#include "coordinator/rolling/smoke/smoke_progress.h"

#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/rollout/release_content.h"
#include "coordinator/rolling/scenario.h"

namespace jettyfleet {
namespace {

bool IsTestOn(const IssuedAction& action, const std::string& node) {
  return action.node == node && action.action.has_run_smoke_test() && !action.action.run_smoke_test().is_trial();
}

bool WasRejected(const IssuedAction& attempt) {
  return attempt.Answered(v1::ActionResult::OUTCOME_REFUSED) ||
         attempt.Answered(v1::ActionResult::OUTCOME_UNIMPLEMENTED);
}

bool IsSwitchedOn(const v1::DrillSpec& spec) {
  const v1::SmokeTestMode mode = spec.rollout().smoke_test();
  return KindHasSmokeTest(spec) && (mode == v1::SMOKE_TEST_MODE_ON || mode == v1::SMOKE_TEST_MODE_NO_TRIAL);
}

// Returns why an implicit test says nothing about `node`, or "" if it does.
std::string WhyImplicitTestIsUnusable(const Operation& operation, const std::string& node,
                                      const std::string& resource) {
  const IssuedAction* const test = operation.LastAttempt(SmokeTestPurpose(operation, node, resource));
  if (test != nullptr && WasRejected(*test)) return absl::StrCat("it ", DescribeSmokeTestProblem(test->result));
  if (operation.spec.rollout().smoke_test() == v1::SMOKE_TEST_MODE_NO_TRIAL) return "";
  const IssuedAction* const own = operation.LastAttempt(SmokeTrialPurpose(operation, node, resource));
  if (own != nullptr && own->Answered(v1::ActionResult::OUTCOME_DONE) && !HasPassedSmokeTest(own->result)) {
    return absl::StrCat("even before the change, the path in traffic.url failed when requested from the node itself (",
                        own->result.smoke_test().problem(),
                        "); in smoke_test.requests, list requests that work without the load balancer");
  }
  const bool has_any_passed = absl::c_any_of(operation.actions, [&resource](const IssuedAction& action) {
    const v1::RunSmokeTest& trial = action.action.run_smoke_test();
    return trial.is_trial() && trial.resource() == resource && HasPassedSmokeTest(action.result);
  });
  if (has_any_passed) return "";
  if (own != nullptr) return absl::StrCat("it ", DescribeSmokeTestProblem(own->result));
  return "the path of traffic.url could not be tested before the change, because no node was serving";
}

}  // namespace

bool KindHasSmokeTest(const v1::DrillSpec& spec) {
  const v1::RolloutSpec& rollout = spec.rollout();
  return spec.has_rollout() && rollout.rolls_back().empty() && !rollout.catches_up() && !IsByHand(spec);
}

std::string SmokeTestPurpose(const Operation& operation, const std::string& node, const std::string& resource) {
  return PurposeOn(operation, node, absl::StrCat("smoke-", resource));
}

std::string SmokeTrialPurpose(const Operation& operation, const std::string& node, const std::string& resource) {
  return PurposeOn(operation, node, absl::StrCat("trial-", resource));
}

bool AreAttemptsOver(const Operation& operation, const std::vector<const IssuedAction*>& attempts) {
  if (attempts.empty() || !attempts.back()->ended) return false;
  if (attempts.back()->Answered(v1::ActionResult::OUTCOME_DONE) || WasRejected(*attempts.back())) return true;
  // An attempt whose answer was lost in a restart of the coordinator does not count against the agent.
  return absl::c_count_if(attempts, [&operation](const IssuedAction* attempt) {
           return !attempt->unanswered || attempt->issued_at >= operation.resumed_at;
         }) >= kForwardAttempts;
}

std::optional<SmokeTestPlan> DueSmokeTest(const Operation& operation, const v1::ClusterDescription& description,
                                          const std::string& node, const std::string& resource) {
  if (!IsSwitchedOn(operation.spec)) return std::nullopt;
  const bool has_new_release = ChangesArchive(operation.spec);
  std::optional<SmokeTestPlan> plan = PlanSmokeTest(description, resource, has_new_release);
  if (!plan.has_value()) return plan;
  if (plan->is_implicit && !WhyImplicitTestIsUnusable(operation, node, resource).empty()) return std::nullopt;
  if (has_new_release) plan->test.set_version(operation.spec.rollout().version());
  return plan;
}

SmokeState SmokeStateOf(const Operation& operation, const v1::ClusterDescription& description, const std::string& node,
                        const std::string& resource) {
  const std::optional<SmokeTestPlan> plan = DueSmokeTest(operation, description, node, resource);
  if (!plan.has_value()) return SmokeState::kNotDue;
  const std::vector<const IssuedAction*> attempts = operation.Attempts(SmokeTestPurpose(operation, node, resource));
  if (!AreAttemptsOver(operation, attempts)) return SmokeState::kPending;
  if (HasPassedSmokeTest(attempts.back()->result)) return SmokeState::kPassed;
  // Some applications answer their health page a moment before the others, which the load balancer's checks would
  // bridge. Nobody has asked for an implicit test, so it allows for that too.
  const bool is_repeated = plan->is_implicit && attempts.size() < kForwardAttempts;
  return is_repeated ? SmokeState::kPending : SmokeState::kFailed;
}

bool IsClearedBySmokeTest(const Operation& operation, const v1::ClusterDescription& description,
                          const std::string& node, const std::string& resource) {
  const SmokeState state = SmokeStateOf(operation, description, node, resource);
  return state == SmokeState::kNotDue || state == SmokeState::kPassed;
}

const v1::SmokeTestResult* SmokeVerdictOn(const Operation& operation, const std::string& node) {
  std::map<std::string, const v1::SmokeTestResult*> latest;
  for (const IssuedAction& action : operation.actions) {
    if (!IsTestOn(action, node) || !action.Answered(v1::ActionResult::OUTCOME_DONE)) continue;
    latest[action.action.run_smoke_test().resource()] = &action.result.smoke_test();
  }
  for (const auto& [resource, verdict] : latest) {
    if (!verdict->passed()) return verdict;
  }
  return latest[operation.spec.resource()];
}

absl::Duration TimeForSmokeTests(const Operation& operation, const std::string& node) {
  absl::Duration total;
  for (const IssuedAction& action : operation.actions) {
    if (!IsTestOn(action, node)) continue;
    const absl::Duration longest = kActWindow + FromProto(action.action.timeout()) + kAnswerGrace;
    total += kSmokeRetryDelay + (action.ended ? std::min(action.ended_at - action.issued_at, longest) : longest);
  }
  return total;
}

std::vector<std::string> SmokeTestRemarks(const Operation& operation, const v1::ClusterDescription& description) {
  const std::string& resource = operation.spec.resource();
  const std::optional<SmokeTestPlan> plan = PlanSmokeTest(description, resource, ChangesArchive(operation.spec));
  if (!KindHasSmokeTest(operation.spec) || !plan.has_value() || !operation.Touched()) return {};
  if (operation.spec.rollout().smoke_test() == v1::SMOKE_TEST_MODE_OFF) {
    return {"nodes returned to service without a smoke test, because of --smoke-test off"};
  }
  if (!IsSwitchedOn(operation.spec) || !plan->is_implicit) return {};
  std::map<std::string, std::vector<std::string>> nodes_by_reason;
  for (const NodeVisit& run : operation.visits) {
    if (!run.HasReached(v1::NODE_STEP_HTTP_READY)) continue;
    const std::string why = WhyImplicitTestIsUnusable(operation, run.node, resource);
    if (!why.empty()) nodes_by_reason[why].push_back(run.node);
  }
  std::vector<std::string> remarks;
  remarks.reserve(nodes_by_reason.size());
  for (const auto& [why, nodes] : nodes_by_reason) {
    remarks.push_back(absl::StrCat("no smoke test on ", absl::StrJoin(nodes, ", "), ": ", why));
  }
  return remarks;
}

}  // namespace jettyfleet
