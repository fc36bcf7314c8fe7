#include "coordinator/rolling/procedure/transitions.h"

#include <algorithm>

#include "absl/algorithm/container.h"

namespace jettyfleet {
namespace {

constexpr SideTransition kSideTransitions[] = {
    {v1::NODE_STEP_WAITING, v1::NODE_STEP_WAITING, v1::NODE_STEP_GATE, false, "its turn has come"},
    {v1::NODE_STEP_GATE, v1::NODE_STEP_GATE, v1::NODE_STEP_GATE, false, "it needs a repair"},
    {v1::NODE_STEP_GATE, v1::NODE_STEP_GATE, v1::NODE_STEP_WAITING, false, "a repair comes first"},
    {v1::NODE_STEP_BASELINE, v1::NODE_STEP_LEAVE, v1::NODE_STEP_WAITING, false, "a lost lease, or trouble elsewhere"},
    {v1::NODE_STEP_DRAIN, v1::NODE_STEP_LEAVE, v1::NODE_STEP_RESTORE, false, "the same, after the node's change"},
    {v1::NODE_STEP_GATE, v1::NODE_STEP_LEAVE, v1::NODE_STEP_RESTORE, true, "the operation was stopped"},
    {v1::NODE_STEP_RESTORE, v1::NODE_STEP_RESTORE, v1::NODE_STEP_CLUSTER_START, true, "its leases are undone"},
};

v1::NodeStep LastStateOf(const Step& step) { return std::max(step.state, step.last_state); }

bool IsNextStateInProcedure(const NodeSteps& steps, v1::NodeStep from, v1::NodeStep to) {
  const std::vector<v1::NodeStep> states = StatesOf(steps);
  const auto source = absl::c_find(states, from);
  const auto target = absl::c_find(states, to);
  if (source >= target || target == states.end()) return false;
  return std::all_of(source + 1, target, [&steps](v1::NodeStep state) { return IsStateSkippable(steps, state); });
}

}  // namespace

absl::Span<const SideTransition> SideTransitions() { return kSideTransitions; }

std::vector<v1::NodeStep> StatesOf(const NodeSteps& steps) {
  std::vector<v1::NodeStep> states;
  for (const Step* const step : steps) {
    for (int state = step->state; state <= LastStateOf(*step); ++state) {
      if (states.empty() || states.back() != state) states.push_back(static_cast<v1::NodeStep>(state));
    }
  }
  return states;
}

absl::Span<const Step* const> StepsInState(const NodeSteps& steps, v1::NodeStep state) {
  const auto runs_in_state = [state](const Step* step) { return step->state <= state && state <= LastStateOf(*step); };
  const auto first = absl::c_find_if(steps, runs_in_state);
  const auto end = std::find_if_not(first, steps.end(), runs_in_state);
  return absl::MakeConstSpan(steps).subspan(first - steps.begin(), end - first);
}

bool IsStateSkippable(const NodeSteps& steps, v1::NodeStep state) {
  return absl::c_any_of(StepsInState(steps, state), [](const Step* step) { return step->skips_state != nullptr; });
}

bool IsAllowedTransition(const NodeSteps& steps, v1::NodeStep from, v1::NodeStep to, bool is_stopped) {
  const bool is_listed = absl::c_any_of(kSideTransitions, [&](const SideTransition& side) {
    return side.after_stop == is_stopped && side.target == to && side.first_source <= from && from <= side.last_source;
  });
  return is_listed || (!is_stopped && IsNextStateInProcedure(steps, from, to));
}

}  // namespace jettyfleet
