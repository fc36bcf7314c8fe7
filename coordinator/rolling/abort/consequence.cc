#include "coordinator/rolling/abort/consequence.h"

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/stop_rules.h"
#include "coordinator/rolling/abort/evidence.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

bool HasSwitchedAnyNode(const Operation& operation) {
  return absl::c_any_of(operation.visits,
                        [&operation](const NodeRun& run) { return MayHaveChanged(operation, run.node); });
}

bool IsStillDown(const Operation& operation, const NodeRun& run) {
  const v1::SmokeTestResult* const verdict = SmokeVerdictOn(operation, run.node);
  return run.health == v1::NODE_HEALTH_SICK &&
         (!run.HasReached(v1::NODE_STEP_HTTP_READY) || (verdict != nullptr && !verdict->passed()));
}

// Returns true if the changed nodes did not serve with their previous release either. In a resumed rollout, the earlier
// part has broken them, so that does not count.
bool WouldRollbackNotHelp(const std::vector<std::string>& failed, const StopFacts& facts) {
  const Operation& operation = facts.operation;
  if (operation.spec.rollout().has_continues()) return false;
  if (absl::c_any_of(operation.visits, [&](const NodeRun& run) { return IsStillDown(operation, run); })) return true;
  const bool has_only_repaired =
      HasSwitchedAnyNode(operation) && absl::c_all_of(operation.visits, [&](const NodeRun& run) {
        return run.was_broken() || !MayHaveChanged(operation, run.node);
      });
  if (!has_only_repaired) return false;
  const v1::StopRequested::Cause cause = facts.stop.cause();
  if (cause == v1::StopRequested::CAUSE_BUDGET) {
    // A repaired node that keeps its clients needs the rollback, if there is a release that has served.
    return !HasUnchangedNode(operation) || absl::c_all_of(operation.visits, [&](const NodeRun& run) {
      return !MayHaveChanged(operation, run.node) || absl::c_linear_search(failed, run.node);
    });
  }
  // These stops leave the repaired nodes better off than they were.
  return cause == v1::StopRequested::CAUSE_ALERT || cause == v1::StopRequested::CAUSE_GATE ||
         facts.stop.code() == v1::RESULT_CODE_STAGING_FAILED;
}

// An instance that starts while its database is away can stay broken. If that is over, one more start shows whether the
// release is at fault. A wave follows only the operation that it has begun, so it leaves that to a person.
bool DeservesSecondStart(const StopFacts& facts) {
  const Operation& operation = facts.operation;
  const bool is_problem_over = facts.stop.during_site_problem() && !facts.traffic.site_problem.has_value();
  return is_problem_over && operation.policy.release == Policy::Release::kNew &&
         StopRuleOf(facts.stop.code()).blame == v1::BLAME_CHANGE && !operation.spec.rollout().has_continues() &&
         operation.spec.fleet_operation().empty();
}

v1::Consequence::Next DecideNext(v1::Blame blame, const StopFacts& facts) {
  const Operation& operation = facts.operation;
  const v1::RolloutSpec& rollout = operation.spec.rollout();
  const StopRule::End end = StopRuleOf(facts.stop.code()).end;
  if (end == StopRule::End::kAborted || (end == StopRule::End::kAbortedOnceChanged && HasSwitchedAnyNode(operation))) {
    return v1::Consequence::NEXT_ABORT;
  }
  if (!operation.policy.changes_nodes) return v1::Consequence::NEXT_STOP;
  if (operation.policy.release == Policy::Release::kPrevious) {
    return blame == v1::BLAME_ENVIRONMENT ? v1::Consequence::NEXT_RETRY : v1::Consequence::NEXT_STOP;
  }
  // A schedule goes on in its next window, and not when somebody resumes it.
  if (rollout.on_failure_is_default() && blame != v1::BLAME_CHANGE && operation.spec.schedule().empty()) {
    return DeservesSecondStart(facts) ? v1::Consequence::NEXT_RETRY : v1::Consequence::NEXT_PAUSE;
  }
  if (rollout.on_failure() == v1::ON_FAILURE_PAUSE) return v1::Consequence::NEXT_PAUSE;
  if (rollout.on_failure() != v1::ON_FAILURE_ROLLBACK) return v1::Consequence::NEXT_STOP;
  if (end == StopRule::End::kNeverRollsBack || facts.stop.during_site_problem()) return v1::Consequence::NEXT_PAUSE;
  return operation.policy.changes_release() ? v1::Consequence::NEXT_ROLLBACK : v1::Consequence::NEXT_STOP;
}

void Hold(const NodeRun& run, v1::QuarantineCause cause, const StopFacts& facts, v1::Consequence* consequence) {
  if (FindBy(consequence->held(), &v1::Consequence::HeldNode::node, run.node) != nullptr) return;
  for (const std::string& resource : FailingResources(run, facts)) {
    v1::Consequence::HeldNode* const held = consequence->add_held();
    held->set_node(run.node);
    held->set_resource(resource);
    held->set_cause(cause);
  }
}

// Returns true if a changed node has to stay away from clients although it has not failed itself. A node that is still
// out is not returned with a change that has failed. The earlier ones keep their clients if a rollback is about to
// reach them, or if the operation has installed no new release.
bool SharesFailure(const NodeRun& run, const Operation& operation, const v1::Consequence& consequence) {
  if (!IsChanged(operation, run.node)) return false;
  if (!run.entered.contains(v1::NODE_STEP_LB_READY)) return true;
  return operation.policy.release == Policy::Release::kNew && consequence.next() != v1::Consequence::NEXT_ROLLBACK;
}

void HoldNodesThatFailedWithClients(const std::vector<std::string>& failed, const StopFacts& facts,
                                    v1::Consequence* consequence) {
  const Operation& operation = facts.operation;
  const bool has_better_node = HasUnchangedNode(operation);
  // An alert or a budget is about all nodes with the change, so the others would be no better.
  if (!has_better_node && facts.stop.worse_nodes().empty() && facts.stop.node().empty()) return;
  const v1::QuarantineCause cause = operation.policy.release == Policy::Release::kNew
                                        ? v1::QUARANTINE_CAUSE_FAILED_RELEASE
                                        : v1::QUARANTINE_CAUSE_WORSE;
  for (const std::string& node : failed)
    Hold(*FindBy(operation.visits, &NodeRun::node, node), cause, facts, consequence);
  if (!has_better_node || consequence->blame() != v1::BLAME_CHANGE) return;
  for (auto run = operation.visits.rbegin(); run != operation.visits.rend(); ++run) {
    if (SharesFailure(*run, operation, *consequence)) Hold(*run, cause, facts, consequence);
  }
}

}  // namespace

v1::Consequence DecideConsequence(const v1::StopRequested& stop, const Operation& operation, const ClusterView& view,
                                  const TrafficView& traffic, absl::Time now) {
  const StopFacts facts{stop, operation, view, traffic, now};
  const Attribution attribution = AttributeStop(facts);
  v1::Consequence consequence;
  consequence.set_blame(attribution.blame);
  if (attribution.blame == v1::BLAME_CHANGE) {
    consequence.mutable_failed_nodes()->Add(attribution.nodes.begin(), attribution.nodes.end());
  }
  consequence.set_next(DecideNext(attribution.blame, facts));
  if (consequence.next() == v1::Consequence::NEXT_ROLLBACK && WouldRollbackNotHelp(attribution.nodes, facts)) {
    consequence.set_next(v1::Consequence::NEXT_STOP);
    consequence.set_omits_rollback(true);
  }
  const StopRule::Evidence evidence = StopRuleOf(stop.code()).evidence;
  if (evidence == StopRule::Evidence::kFailureWithClients) {
    HoldNodesThatFailedWithClients(attribution.nodes, facts, &consequence);
  } else if (evidence != StopRule::Evidence::kNoneNeeded) {
    for (const std::string& node : attribution.nodes) {
      Hold(*FindBy(operation.visits, &NodeRun::node, node), v1::QUARANTINE_CAUSE_FAILED_TEST, facts, &consequence);
    }
  }
  return consequence;
}

}  // namespace jettyfleet
