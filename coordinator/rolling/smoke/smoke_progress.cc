#include "coordinator/rolling/smoke/smoke_progress.h"

#include <algorithm>
#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

bool IsTestOn(const IssuedAction& action, const std::string& node) {
  return action.node == node && action.action.has_run_smoke_test() && !action.action.run_smoke_test().is_trial();
}

bool IsSuspect(const v1::DrillSpec& spec, const std::string& node) {
  return absl::c_linear_search(spec.rollout().suspect_nodes(), node);
}

// Returns true if the release that the node had, and not the test, may be why its trial went worse than another node's.
bool MayHaveHadBrokenRelease(const Operation& operation, const std::string& node) {
  return IsSuspect(operation.spec, node) || HadDifferentReleasesWhenStaged(operation);
}

bool TestsEveryNode(const Operation& operation) {
  const v1::SmokeTestMode mode = operation.spec.rollout().smoke_test();
  return operation.policy.changes_nodes && (mode == v1::SMOKE_TEST_MODE_ON || mode == v1::SMOKE_TEST_MODE_NO_TRIAL);
}

std::vector<SmokeAttempt> ToSmokeAttempts(const Operation& operation, const std::vector<const IssuedAction*>& actions) {
  std::vector<SmokeAttempt> attempts;
  for (const IssuedAction* const action : actions) {
    SmokeAttempt& attempt = attempts.emplace_back();
    attempt.ended_at = action->ended_at;
    attempt.result = action->result;
    if (action->unanswered) attempt.result.set_outcome(v1::ActionResult::OUTCOME_TIMED_OUT);
    attempt.counts = !action->unanswered || action->issued_at >= operation.resumed_at;
  }
  return attempts;
}

struct Trial {
  TrialResult result = TrialResult::kWorks;
  // This says why the test does not work.
  std::string problem;
};

// Returns what the trials before the change say about an implicit test on `node`.
Trial TrialFor(const Operation& operation, const std::string& node, const std::string& resource) {
  const v1::RolloutSpec& rollout = operation.spec.rollout();
  const bool is_suspect = IsSuspect(operation.spec, node);
  if (rollout.smoke_test() != v1::SMOKE_TEST_MODE_ON ||
      (is_suspect && operation.policy.release == Policy::Release::kPrevious))
    return {};
  const bool has_any_passed = absl::c_any_of(operation.actions, [&resource](const IssuedAction& action) {
    const v1::RunSmokeTest& trial = action.action.run_smoke_test();
    return trial.is_trial() && trial.resource() == resource && HasPassedSmokeTest(action.result);
  });
  const IssuedAction* const own = operation.LastAttempt(SmokeTrialPurpose(operation, node, resource));
  const bool has_own_passed = own != nullptr && HasPassedSmokeTest(own->result);
  if (has_any_passed && (has_own_passed || MayHaveHadBrokenRelease(operation, node))) return {};
  // A restart cures nothing by itself, so a node from quarantine is tested even if no other node could try the test.
  const bool was_in_quarantine = operation.HasSent(v1::ActionIssued::ROLE_TAKE_OVER, node);
  const bool has_any_other_tried = absl::c_any_of(operation.actions, [&node](const IssuedAction& action) {
    return action.action.run_smoke_test().is_trial() && action.node != node;
  });
  if (was_in_quarantine && !operation.policy.changes_release() && !has_any_other_tried) return {};
  if (own != nullptr && own->Answered(v1::ActionResult::OUTCOME_DONE)) {
    return {TrialResult::kDoesNotWork,
            absl::StrCat("even before the change, the path in traffic.url failed when requested from the node itself (",
                         own->result.smoke_test().problem(),
                         "); in smoke_test.requests, list requests that work without the load balancer")};
  }
  if (has_any_passed) return {};
  if (own == nullptr) {
    return {TrialResult::kDoesNotWork,
            "the path of traffic.url could not be tested before the change, because no node was serving"};
  }
  if (!WasRejected(own->result)) return {TrialResult::kNoAnswer};
  return {TrialResult::kDoesNotWork, absl::StrCat("it ", DescribeSmokeTestProblem(own->result))};
}

// Returns why an implicit test says nothing about `node`, or "" if it does.
std::string WhyImplicitTestIsUnusable(const Operation& operation, const std::string& node,
                                      const std::string& resource) {
  const IssuedAction* const test = operation.LastAttempt(SmokeTestPurpose(operation, node, resource));
  if (test != nullptr && WasRejected(test->result)) return absl::StrCat("it ", DescribeSmokeTestProblem(test->result));
  return WorkingFrontPages(operation, node, resource).empty() ? TrialFor(operation, node, resource).problem : "";
}

// Returns the front pages that the node's own trial has found, or else the most that any trial has found.
std::vector<std::string> FrontPagesFromTrials(const Operation& operation, const std::string& node,
                                              const std::string& resource) {
  std::optional<std::vector<std::string>> own;
  std::vector<std::string> most;
  for (const IssuedAction& action : operation.actions) {
    const v1::RunSmokeTest& trial = action.action.run_smoke_test();
    if (!trial.is_trial() || trial.resource() != resource || !action.Answered(v1::ActionResult::OUTCOME_DONE)) continue;
    const auto& passed = action.result.smoke_test().passed_front_pages();
    if (action.node == node) own.emplace(passed.begin(), passed.end());
    if (std::ssize(most) < passed.size()) most.assign(passed.begin(), passed.end());
  }
  if (!own.has_value() || (own->size() < most.size() && MayHaveHadBrokenRelease(operation, node))) return most;
  return *own;
}

}  // namespace

std::string SmokeTestPurpose(const Operation& operation, const std::string& node, const std::string& resource) {
  return PurposeOn(operation, node, absl::StrCat("smoke-", resource));
}

std::string SmokeTrialPurpose(const Operation& operation, const std::string& node, const std::string& resource) {
  return PurposeOn(operation, node, absl::StrCat("trial-", resource));
}

bool AreAttemptsOver(const Operation& operation, const std::vector<const IssuedAction*>& attempts) {
  return AreAttemptsOver(ToSmokeAttempts(operation, attempts));
}

std::vector<std::string> WorkingFrontPages(const Operation& operation, const std::string& node,
                                           const std::string& resource) {
  std::vector<std::string> pages = FrontPagesFromTrials(operation, node, resource);
  const bool gets_that_release = operation.policy.release == Policy::Release::kNew || IsSuspect(operation.spec, node);
  if (!gets_that_release || resource != operation.spec.resource()) return pages;
  for (const std::string& page : operation.spec.rollout().front_pages()) {
    if (!absl::c_linear_search(pages, page)) pages.push_back(page);
  }
  return pages;
}

std::optional<SmokeTestPlan> DueSmokeTest(const Operation& operation, const v1::ClusterDescription& description,
                                          const std::string& node, const std::string& resource) {
  const v1::DrillSpec& spec = operation.spec;
  const bool is_suspect = operation.policy.changes_nodes && IsSuspect(spec, node);
  if (!is_suspect && !TestsEveryNode(operation)) return std::nullopt;
  const bool goes_back = spec.rollout().goes_back() || !spec.rollout().rolls_back().empty();
  const bool has_new_release = (operation.policy.changes_release() || is_suspect) && !goes_back;
  std::optional<SmokeTestPlan> plan =
      PlanSmokeTest(description, resource, has_new_release, WorkingFrontPages(operation, node, resource));
  if (!plan.has_value()) return plan;
  if (operation.policy.changes_release()) plan->test.set_version(spec.rollout().version());
  // The front pages count by themselves, even if the path of traffic.url does not work on the node.
  const bool has_pages = plan->is_implicit && !plan->test.front_pages().empty();
  if (has_pages && TrialFor(operation, node, resource).result != TrialResult::kWorks) plan->test.clear_requests();
  return plan;
}

Clearance ClearanceOf(const Operation& operation, const v1::ClusterDescription& description, const std::string& node,
                      const std::string& resource, v1::Answer is_healthy) {
  NodeEvidence evidence{.is_healthy = is_healthy, .test = DueSmokeTest(operation, description, node, resource)};
  if (evidence.test.has_value()) {
    std::vector<const IssuedAction*> attempts = operation.Attempts(SmokeTestPurpose(operation, node, resource));
    const NodeRun* const run = FindBy(operation.visits, &NodeRun::node, node);
    const absl::Time discarded_at = run == nullptr ? absl::InfinitePast() : run->Reached(v1::NODE_STEP_TEST_DISCARDED);
    std::erase_if(attempts, [discarded_at](const IssuedAction* attempt) {
      return attempt->ended && attempt->ended_at <= discarded_at && !HasPassedSmokeTest(attempt->result);
    });
    evidence.attempts = ToSmokeAttempts(operation, attempts);
    if (evidence.test->is_implicit) {
      evidence.trial =
          evidence.test->test.front_pages().empty() ? TrialFor(operation, node, resource).result : TrialResult::kWorks;
    }
  }
  return MayHaveClients(evidence);
}

SmokeState SmokeStateOf(const Operation& operation, const v1::ClusterDescription& description, const std::string& node,
                        const std::string& resource) {
  const Clearance clearance = ClearanceOf(operation, description, node, resource, /*is_healthy=*/v1::ANSWER_YES);
  if (clearance.verdict == Clearance::Verdict::kPassed) return SmokeState::kCleared;
  return clearance.missing == Clearance::Missing::kNothing ? SmokeState::kFailed : SmokeState::kPending;
}

bool IsClearedBySmokeTest(const Operation& operation, const v1::ClusterDescription& description,
                          const std::string& node, const std::string& resource) {
  return SmokeStateOf(operation, description, node, resource) == SmokeState::kCleared;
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

bool DidPreviousReleasePassSmokeTest(const Operation& deployment) {
  bool has_passed = false;
  for (const IssuedAction& action : deployment.actions) {
    const bool is_trial = action.action.run_smoke_test().is_trial();
    if (!is_trial || !action.Answered(v1::ActionResult::OUTCOME_DONE)) continue;
    if (!HasPassedSmokeTest(action.result)) return false;
    has_passed = true;
  }
  return has_passed;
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

std::vector<v1::Remark> SmokeTestRemarks(const Operation& operation, const v1::ClusterDescription& description) {
  const std::string& resource = operation.spec.resource();
  const std::optional<SmokeTestPlan> plan = PlanSmokeTest(description, resource, operation.policy.changes_release());
  if (!operation.policy.changes_nodes || !plan.has_value() || !operation.Touched()) return {};
  const bool is_rollback = operation.policy.release == Policy::Release::kPrevious;
  if (is_rollback && !operation.spec.rollout().suspect_nodes().empty()) {
    return {MakeRemark(v1::REMARK_CODE_ROLLBACK_IS_TESTED,
                       "this rollback tests the nodes, because it restores a release that has failed before")};
  }
  if (operation.spec.rollout().smoke_test() == v1::SMOKE_TEST_MODE_OFF) {
    return {MakeRemark(v1::REMARK_CODE_SMOKE_TEST_SKIPPED,
                       is_rollback
                           ? "nodes returned to service without a smoke test, because it was turned off, or the "
                             "previous release is not known to pass it"
                           : "nodes returned to service without a smoke test, because of --smoke-test off")};
  }
  if (!TestsEveryNode(operation) || !plan->is_implicit) return {};
  std::map<std::string, std::vector<std::string>> nodes_by_reason;
  for (const NodeVisit& run : operation.visits) {
    if (!run.HasReached(v1::NODE_STEP_HTTP_READY)) continue;
    const std::string why = WhyImplicitTestIsUnusable(operation, run.node, resource);
    if (!why.empty()) nodes_by_reason[why].push_back(run.node);
  }
  std::vector<v1::Remark> remarks;
  remarks.reserve(nodes_by_reason.size());
  for (const auto& [why, nodes] : nodes_by_reason) {
    remarks.push_back(MakeRemark(v1::REMARK_CODE_SMOKE_TEST_SKIPPED,
                                 absl::StrCat("no smoke test on ", absl::StrJoin(nodes, ", "), ": ", why)));
  }
  return remarks;
}

}  // namespace jettyfleet
