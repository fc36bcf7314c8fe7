#include "coordinator/rolling/rollout/continuation.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/hints.h"
#include "common/operation_name.h"
#include "common/result_codes.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

constexpr char kPart[] = "-part";
constexpr char kTry[] = "-try";

bool Pauses(const Operation& rollout, v1::OperationState outcome) {
  const bool may_go_on = ConsequenceOf(rollout).next() == v1::Consequence::NEXT_PAUSE || ResumesByItself(rollout);
  return outcome == v1::OPERATION_STATE_FAILED && may_go_on;
}

std::vector<std::string> NodesLeft(const Operation& rollout) {
  std::vector<std::string> left;
  for (const std::string& node : rollout.nodes) {
    const bool done = std::any_of(rollout.visits.begin(), rollout.visits.end(), [&node](const NodeVisit& visit) {
      // A node that was back in service has its change, even if trouble elsewhere has kept its audit from passing.
      const bool is_back = visit.HasReached(v1::NODE_STEP_LB_READY) && visit.step != v1::NODE_STEP_NEXT;
      return visit.node == node && (visit.report.step() == v1::NODE_STEP_DONE || is_back);
    });
    // A node that was withdrawn after its update gets clients only by passing through the procedure again.
    const bool was_withdrawn =
        rollout.HasSent(v1::ActionIssued::ROLE_KEEP_OUT, node) || FindHeldNode(rollout, node) != nullptr;
    if (!done || was_withdrawn) left.push_back(node);
  }
  return left;
}

// Of a rollout that failed and does not pause. Empty where no node has another archive than before.
std::optional<v1::Remark> RollbackRemark(const Operation& rollout) {
  const v1::RolloutSpec& spec = rollout.spec.rollout();
  const bool has_replaced =
      std::any_of(rollout.actions.begin(), rollout.actions.end(), [&](const IssuedAction& staged) {
        const std::string& before = staged.result.archive().in_place_sha256();
        return staged.action.has_stage_archive() && !before.empty() && before != spec.sha256() &&
               IsInPlace(rollout, staged.host);
      });
  if (!(has_replaced || spec.has_continues()) || rollout.policy.release != Policy::Release::kNew) return std::nullopt;
  if (ConsequenceOf(rollout).next() != v1::Consequence::NEXT_ROLLBACK) {
    if (spec.cannot_go_back()) return std::nullopt;
    return MakeRemark(
        v1::REMARK_CODE_ROLLBACK_POSSIBLE,
        absl::StrCat("'", RollbackByIdCommand(rollout.id), "' restores the previous release on the changed nodes"));
  }
  const std::string back = FollowingRollbackId(rollout.id);
  return MakeRemark(v1::REMARK_CODE_ROLLBACK_FOLLOWS,
                    absl::StrCat("rollout ", back, " now restores the previous release; follow it with '",
                                 FollowCommand(rollout.cluster, back), "'"));
}

// Describes the operation `id` as the predecessor of the next one in its chain. `own` is that operation's own
// predecessor, which is empty if it began the chain.
v1::Predecessor MakePredecessor(const std::string& id, const v1::Predecessor& own) {
  v1::Predecessor predecessor;
  predecessor.set_id(id);
  predecessor.set_first_id(own.id().empty() ? id : own.first_id());
  predecessor.set_position(own.position() + 1);
  return predecessor;
}

std::string SuccessorId(const v1::Predecessor& predecessor, absl::string_view suffix) {
  return absl::StrCat(predecessor.first_id(), suffix, predecessor.position() + 1);
}

}  // namespace

bool ResumesByItself(const Operation& rollout) {
  return ConsequenceOf(rollout).next() == v1::Consequence::NEXT_RETRY &&
         rollout.policy.release == Policy::Release::kNew;
}

absl::StatusOr<v1::DrillSpec> ContinuationOf(const Operation& rollout) {
  // A continuation that was refused has changed nothing, so it can be tried again.
  const bool was_refused = rollout.end.has_value() && rollout.end->state() == v1::OPERATION_STATE_REFUSED;
  v1::DrillSpec spec = rollout.spec;
  *spec.mutable_rollout()->mutable_continues() = MakePredecessor(rollout.id, rollout.spec.rollout().continues());
  if (was_refused && rollout.spec.rollout().has_continues()) return spec;
  if (rollout.end.has_value() && rollout.end->state() == v1::OPERATION_STATE_ABORTED) {
    return absl::FailedPreconditionError(absl::StrCat(
        "operation ", rollout.id, " was aborted, so there is nothing to resume; repeat the command that started it"));
  }
  if (!rollout.end.has_value() || !Pauses(rollout, rollout.end->state())) {
    return absl::FailedPreconditionError(
        absl::StrCat("operation ", rollout.id,
                     " is not running, and did not pause after a failure (--on-failure pause), so there is nothing to "
                     "resume; repeat the command that started it"));
  }
  const std::vector<std::string> left = NodesLeft(rollout);
  if (left.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("rollout ", rollout.id, " has processed every node, so there is nothing to resume"));
  }
  spec.mutable_nodes()->Assign(left.begin(), left.end());
  v1::RolloutSpec* const next = spec.mutable_rollout();
  const uint32_t done = static_cast<uint32_t>(rollout.nodes.size() - left.size());
  next->set_canary_count(next->canary_count() - std::min(next->canary_count(), done));
  next->clear_canary_nodes();
  for (const std::string& canary : rollout.spec.rollout().canary_nodes()) {
    if (std::count(left.begin(), left.end(), canary) > 0) next->add_canary_nodes(canary);
  }
  if (next->canary_count() == 0 && next->canary_nodes().empty()) next->clear_pause_after_canaries();
  return spec;
}

std::string NextPartId(const std::string& rollout_id, const v1::DrillSpec& spec) {
  return SuccessorId(MakePredecessor(rollout_id, spec.rollout().continues()), kPart);
}

std::string NextTryId(const Operation& rollback) { return SuccessorId(PredecessorOfNextTry(rollback), kTry); }

v1::Predecessor PredecessorOfNextTry(const Operation& rollback) {
  return MakePredecessor(rollback.id, rollback.spec.rollout().retries());
}

std::string FollowingRollbackId(const std::string& rollout_id) { return absl::StrCat(rollout_id, "-back"); }

std::optional<v1::Remark> PauseRemark(const Operation& rollout, v1::OperationState outcome) {
  if (!Pauses(rollout, outcome)) return outcome == v1::OPERATION_STATE_FAILED ? RollbackRemark(rollout) : std::nullopt;
  if (ResumesByItself(rollout)) {
    const std::string next = NextPartId(rollout.id, rollout.spec);
    return MakeRemark(v1::REMARK_CODE_RESUMES, absl::StrCat("the site's problem is over, so rollout ", next,
                                                            " starts the node once more and goes on; follow it with '",
                                                            FollowCommand(rollout.cluster, next), "'"));
  }
  const std::vector<std::string> left = NodesLeft(rollout);
  std::vector<std::string> ways;
  if (!left.empty()) {
    ways.push_back(absl::StrCat("'", ContinueCommand(rollout.spec, rollout.id, HintUse::kLater), "' continues with ",
                                absl::StrJoin(left, ", ")));
    if (rollout.stop.has_value() && rollout.stop->cause() == v1::StopRequested::CAUSE_ALERT) {
      ways.back() += ", and ignores any alerts (alerts.stop_on) that are active when you resume";
    }
  }
  if (rollout.policy.changes_release() && !rollout.spec.rollout().cannot_go_back()) {
    ways.push_back(
        absl::StrCat("'", RollbackByIdCommand(rollout.id), "' restores the previous release on the changed nodes"));
  }
  if (ways.empty()) return std::nullopt;
  const char* const state = left.empty() ? "the rollout has no node left to continue with" : "the rollout is paused";
  return MakeRemark(v1::REMARK_CODE_PAUSED_AFTER_FAILURE, absl::StrCat(state, ": ", absl::StrJoin(ways, "; ")));
}

}  // namespace jettyfleet
