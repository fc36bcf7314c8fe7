#include "coordinator/rolling/duration/estimate.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"
#include "coordinator/rolling/duration/time_spent.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

// A round is a node, or several nodes that are out together. A bake time also follows a round that had nothing to do.
struct Rounds {
  int64_t all = 0;
  int64_t with_work = 0;
};

Rounds RoundsDone(const Operation& operation) {
  std::set<std::string> all;
  std::set<std::string> with_work;
  for (const NodeVisit& visit : operation.visits) {
    all.insert(visit.Group());
    if (visit.entered.contains(v1::NODE_STEP_ACT)) with_work.insert(visit.Group());
  }
  return {std::ssize(all), std::ssize(with_work)};
}

Rounds RoundsPlanned(const v1::DrillSpec& spec, const Policy& policy, const PlannedVisits& visits) {
  std::set<uint32_t> all;
  std::set<uint32_t> with_work;
  for (const v1::PlannedVisit& visit : visits) {
    all.insert(visit.turn());
    if (!policy.runs_task || NodeHasToLeave(spec.rollout().task(), visit.task())) with_work.insert(visit.turn());
  }
  return {std::ssize(all), std::ssize(with_work)};
}

// The default bake time follows only the first and the last round.
int64_t RoundsWithBakeTime(int64_t rounds, const v1::DrillSpec& spec) {
  return spec.rollout().bake_may_end_early() ? std::min<int64_t>(rounds, 2) : rounds;
}

absl::Duration ScaleToPlan(const Operation& earlier, const Rounds& planned, const v1::DrillSpec& spec) {
  const Rounds done = RoundsDone(earlier);
  const absl::Duration planned_bake = FromProto(spec.rollout().bake());
  absl::Duration total = planned_bake * RoundsWithBakeTime(planned.all, spec);
  for (const auto& [step, took] : TimeByStep(earlier)) {
    switch (step) {
      case TimedStep::kPause:
        break;
      case TimedStep::kPreparation:
      case TimedStep::kStaging:
      case TimedStep::kTaskPlan:
      case TimedStep::kCompletion:
        total += took;
        break;
      case TimedStep::kBake: {
        // On a quiet site, each bake time is extended until there are enough requests to compare.
        const absl::Duration earlier_bake = FromProto(earlier.spec.rollout().bake());
        // Without a bake time, only test requests are awaited, so the two kinds of extension are not comparable.
        if ((earlier_bake == absl::ZeroDuration()) != (planned_bake == absl::ZeroDuration())) break;
        const absl::Duration extension = took / RoundsWithBakeTime(done.all, earlier.spec) - earlier_bake;
        total += std::max(extension, absl::ZeroDuration()) * RoundsWithBakeTime(planned.with_work, spec);
        break;
      }
      default:
        total += took * planned.with_work / done.with_work;
    }
  }
  return total;
}

}  // namespace

bool IsTypicalRun(const Operation& operation) {
  const bool has_passed = operation.end.has_value() && operation.end->state() == v1::OPERATION_STATE_PASSED;
  return has_passed && operation.resumed_at == absl::InfinitePast() && !IncludesRepairs(operation) &&
         RoundsDone(operation).with_work > 0;
}

v1::DurationEstimate EstimateDuration(const v1::DrillSpec& spec, const PlannedVisits& visits,
                                      const std::vector<Operation>& earlier) {
  v1::DurationEstimate estimate;
  if (earlier.empty()) return estimate;
  std::vector<absl::Duration> times;
  times.reserve(earlier.size());
  for (const Operation& operation : earlier) {
    times.push_back(ScaleToPlan(operation, RoundsPlanned(spec, operation.policy, visits), spec));
  }
  absl::c_sort(times);
  estimate.set_operations(times.size());
  *estimate.mutable_likely() = ToProto((times[(times.size() - 1) / 2] + times[times.size() / 2]) / 2);
  *estimate.mutable_shortest() = ToProto(times.front());
  *estimate.mutable_longest() = ToProto(times.back());
  return estimate;
}

}  // namespace jettyfleet
