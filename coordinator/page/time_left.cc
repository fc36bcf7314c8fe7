#include "coordinator/page/time_left.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

// A turn that has taken this many times the average shows that the earlier ones are no guide.
constexpr int kOverdueFactor = 2;

// The nodes of one turn are out of service together.
struct RolloutTurn {
  absl::Time began_at;
  absl::Time ended_at;
  int nodes = 0;
};

// Relies on the report listing its nodes in the order in which they began.
std::vector<RolloutTurn> TurnsBegun(const v1::OperationReport& rollout) {
  std::vector<RolloutTurn> turns;
  for (const v1::NodeReport& node : rollout.nodes()) {
    if (!node.has_began_at()) continue;
    const absl::Time began_at = FromProto(node.began_at());
    if (turns.empty() || began_at >= turns.back().ended_at) turns.push_back({began_at, began_at});
    const absl::Time ended_at = node.has_ended_at() ? FromProto(node.ended_at()) : absl::InfiniteFuture();
    turns.back().ended_at = std::max(turns.back().ended_at, ended_at);
    ++turns.back().nodes;
  }
  return turns;
}

absl::Duration TimeWithoutPauses(const v1::OperationReport& rollout, absl::Time from, absl::Time to) {
  absl::Duration time = to - from;
  for (const v1::StepSpan& span : rollout.seconds().spans()) {
    if (span.step() != "pause") continue;
    time -= std::max(absl::ZeroDuration(), std::min(to, FromProto(span.to())) - std::max(from, FromProto(span.from())));
  }
  return time;
}

}  // namespace

std::optional<absl::Duration> EstimateTimeLeft(const v1::OperationReport& rollout, absl::Time now) {
  const std::vector<RolloutTurn> turns = TurnsBegun(rollout);
  // The length of a turn includes its bake time, so it is known only when the next turn has begun.
  if (rollout.state() != v1::OPERATION_STATE_RUNNING || turns.size() < 2) return std::nullopt;
  const RolloutTurn& current = turns.back();
  const absl::Duration average =
      TimeWithoutPauses(rollout, turns.front().began_at, current.began_at) / static_cast<int64_t>(turns.size() - 1);
  const absl::Duration spent = TimeWithoutPauses(rollout, current.began_at, now);
  const int64_t waiting_nodes = absl::c_count_if(
      rollout.nodes(), [](const v1::NodeReport& node) { return node.step() == v1::NODE_STEP_WAITING; });
  const int64_t later_turns = (waiting_nodes + current.nodes - 1) / current.nodes;
  const absl::Duration left = std::max(absl::ZeroDuration(), average - spent) + average * later_turns;
  if (left <= absl::ZeroDuration() || spent > average * kOverdueFactor) return std::nullopt;
  return left;
}

std::string ApproximateTimeText(absl::Duration time) {
  const absl::Duration rounded_up = absl::Ceil(time, absl::Seconds(10));
  if (rounded_up <= absl::Seconds(90)) return absl::StrCat("about ", absl::ToInt64Seconds(rounded_up), " s");
  return absl::StrCat("about ", absl::ToInt64Minutes(rounded_up + absl::Seconds(30)), " min");
}

}  // namespace jettyfleet
