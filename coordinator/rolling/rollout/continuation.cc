#include "coordinator/rolling/rollout/continuation.h"

#include <algorithm>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/rolling/model/release_content.h"

namespace jettyfleet {
namespace {

constexpr char kPart[] = "-part";
constexpr char kTry[] = "-try";

bool Pauses(const Operation& rollout, v1::OperationState outcome) {
  return outcome == v1::OPERATION_STATE_FAILED && rollout.spec.rollout().on_failure() == v1::ON_FAILURE_PAUSE;
}

std::vector<std::string> NodesLeft(const Operation& rollout) {
  std::vector<std::string> left;
  for (const std::string& node : rollout.nodes) {
    const bool done = std::any_of(rollout.visits.begin(), rollout.visits.end(), [&node](const NodeVisit& visit) {
      return visit.node == node && visit.report.step() == v1::NODE_STEP_DONE;
    });
    // A node that was withdrawn after its update gets clients only by passing through the procedure again.
    const bool was_withdrawn = std::any_of(
        rollout.actions.begin(), rollout.actions.end(),
        [&](const IssuedAction& action) { return action.purpose.starts_with(PurposeOn(rollout, node, "keep-")); });
    if (!done || was_withdrawn) left.push_back(node);
  }
  return left;
}

// Of a rollout that failed and does not pause. Empty where no node has another archive than before.
std::string RollbackRemark(const Operation& rollout) {
  const v1::RolloutSpec& spec = rollout.spec.rollout();
  const bool has_replaced =
      std::any_of(rollout.actions.begin(), rollout.actions.end(), [&](const IssuedAction& staged) {
        const std::string& before = staged.result.archive().in_place_sha256();
        return staged.action.has_stage_archive() && !before.empty() && before != spec.sha256() &&
               IsInPlace(rollout, staged.host);
      });
  if (!has_replaced || rollout.policy.release != Policy::Release::kNew) return "";
  if (spec.on_failure() != v1::ON_FAILURE_ROLLBACK) {
    if (spec.cannot_go_back()) return "";
    return absl::StrCat("'jettyfleet rollout rollback ", rollout.id,
                        "' restores the previous archive on the changed nodes");
  }
  const std::string back = FollowingRollbackId(rollout.id);
  return absl::StrCat("rollout ", back, " now restores the previous archive; follow it with 'jettyfleet rollout watch ",
                      back, "'");
}

// The number of a part or a try, and where its suffix begins; 1 and the whole id for a rollout that goes on with none.
struct IdSuffix {
  int number = 1;
  std::string::size_type suffix = std::string::npos;
};

IdSuffix PartOf(const std::string& id, const std::string& word) {
  const std::string::size_type at = id.rfind(word);
  if (at == std::string::npos) return {};
  int number = 0;
  if (!absl::SimpleAtoi(id.substr(at + word.size()), &number) || number < 2) return {};
  return {number, at};
}

std::string NextId(const std::string& id, const std::string& word) {
  const IdSuffix part = PartOf(id, word);
  return absl::StrCat(id.substr(0, part.suffix), word, part.number + 1);
}

}  // namespace

absl::StatusOr<v1::DrillSpec> ContinuationOf(const Operation& rollout) {
  // A continuation that was refused has changed nothing, so it can be tried again.
  const bool was_refused = rollout.end.has_value() && rollout.end->state() == v1::OPERATION_STATE_REFUSED;
  if (was_refused && !EarlierPartId(rollout.id).empty()) return rollout.spec;
  if (!rollout.end.has_value() || !Pauses(rollout, rollout.end->state())) {
    return absl::FailedPreconditionError(
        absl::StrCat("operation ", rollout.id,
                     " is not running, and did not pause after a failure (--on-failure pause), so there is nothing to "
                     "resume; start a new rollout with 'jettyfleet rollout start'"));
  }
  const std::vector<std::string> left = NodesLeft(rollout);
  if (left.empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("rollout ", rollout.id, " has processed every node, so there is nothing to resume"));
  }
  v1::DrillSpec spec = rollout.spec;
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

std::string NextPartId(const std::string& rollout_id) { return NextId(rollout_id, kPart); }
std::string NextTryId(const std::string& rollback_id) { return NextId(rollback_id, kTry); }
int TryOf(const std::string& rollback_id) { return PartOf(rollback_id, kTry).number; }

std::string EarlierPartId(const std::string& rollout_id) {
  const IdSuffix part = PartOf(rollout_id, kPart);
  if (part.number == 1) return "";
  const std::string first = rollout_id.substr(0, part.suffix);
  return part.number == 2 ? first : absl::StrCat(first, kPart, part.number - 1);
}

std::string FollowingRollbackId(const std::string& rollout_id) { return absl::StrCat(rollout_id, "-back"); }

std::string PauseRemark(const Operation& rollout, v1::OperationState outcome) {
  if (!Pauses(rollout, outcome)) return outcome == v1::OPERATION_STATE_FAILED ? RollbackRemark(rollout) : "";
  const std::vector<std::string> left = NodesLeft(rollout);
  std::vector<std::string> ways;
  if (!left.empty()) {
    ways.push_back(
        absl::StrCat("'jettyfleet rollout resume ", rollout.id, "' continues with ", absl::StrJoin(left, ", ")));
    if (rollout.stop.has_value() && rollout.stop->cause() == v1::StopRequested::CAUSE_ALERT) {
      ways.back() += ", and ignores any alerts (alerts.stop_on) that are active when you resume";
    }
  }
  if (rollout.policy.changes_release() && !rollout.spec.rollout().cannot_go_back()) {
    ways.push_back(absl::StrCat("'jettyfleet rollout rollback ", rollout.id,
                                "' restores the previous archive on the changed nodes"));
  }
  return ways.empty() ? "" : absl::StrCat("the rollout is paused: ", absl::StrJoin(ways, "; "));
}

}  // namespace jettyfleet
