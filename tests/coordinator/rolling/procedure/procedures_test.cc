#include "coordinator/rolling/procedure/procedures.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <functional>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_replace.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/procedure/transitions.h"

namespace jettyfleet {
namespace {

using ::testing::ElementsAre;

v1::DrillSpec SpecOfScenario(v1::Scenario scenario) {
  v1::DrillSpec spec;
  spec.set_scenario(scenario);
  return spec;
}

std::vector<NodeSteps> StepListsOf(const Procedure& procedure) {
  if (procedure.per_broken_node.empty()) return {procedure.per_node};
  return {procedure.per_node, procedure.per_broken_node};
}

TEST(Procedures, EveryKindHasOneRowWhoseStatesAscend) {
  std::set<OperationKind> kinds;
  for (const Procedure& procedure : AllProcedures()) {
    SCOPED_TRACE(procedure.name);
    EXPECT_TRUE(kinds.insert(procedure.kind).second);
    for (const NodeSteps& steps : StepListsOf(procedure)) {
      const std::vector<v1::NodeStep> states = StatesOf(steps);
      EXPECT_EQ(states.front(), v1::NODE_STEP_GATE);
      EXPECT_EQ(std::adjacent_find(states.begin(), states.end(), std::greater_equal<>()), states.end());
    }
  }
  EXPECT_EQ(kinds.size(), static_cast<std::size_t>(OperationKind::kManualMaintenance) + 1);
}

// The gate, the baseline, the audit and the wait for the next node enforce their limits themselves.
TEST(Procedures, EveryStateInWhichANodeIsOutHasADeadline) {
  for (const Procedure& procedure : AllProcedures()) {
    for (const NodeSteps& steps : StepListsOf(procedure)) {
      for (const v1::NodeStep state : StatesOf(steps)) {
        if (state < v1::NODE_STEP_DRAIN || state > v1::NODE_STEP_CLUSTER_IDLE) continue;
        EXPECT_TRUE(
            absl::c_any_of(StepsInState(steps, state), [](const Step* step) { return step->deadline != nullptr; }))
            << procedure.name << " in " << v1::NodeStep_Name(state);
      }
    }
  }
}

TEST(Procedures, ADrillDrainsItsNodeUnlessTheFaultComesWithoutWarning) {
  int scenarios = 0;
  for (int value = v1::Scenario_MIN; value <= v1::Scenario_MAX; ++value) {
    if (!v1::Scenario_IsValid(value)) continue;
    const v1::DrillSpec spec = SpecOfScenario(static_cast<v1::Scenario>(value));
    if (spec.scenario() == v1::SCENARIO_UNSPECIFIED) continue;
    ++scenarios;
    EXPECT_EQ(StepsInState(ProcedureOf(KindOf(spec)).per_node, v1::NODE_STEP_DRAIN).empty(),
              PolicyOf(spec).injects_fault)
        << value;
  }
  EXPECT_GT(scenarios, 10);
}

TEST(Procedures, ARowThatRepairsBrokenNodesHasStepsForThem) {
  for (const Procedure& procedure : AllProcedures()) {
    const bool repairs = procedure.policy.repairs == Policy::Repairs::kBrokenNodes;
    EXPECT_EQ(procedure.per_broken_node.empty(), !repairs) << procedure.name;
  }
}

std::vector<v1::NodeStep> AllowedTargets(OperationKind kind, v1::NodeStep from, bool is_stopped) {
  std::vector<v1::NodeStep> targets;
  for (int to = v1::NODE_STEP_WAITING; to <= v1::NODE_STEP_NEXT; ++to) {
    const auto target = static_cast<v1::NodeStep>(to);
    if (IsAllowedTransition(ProcedureOf(kind).per_node, from, target, is_stopped)) targets.push_back(target);
  }
  return targets;
}

TEST(Transitions, ANodeSkipsOnlyOptionalStates) {
  EXPECT_THAT(AllowedTargets(OperationKind::kEvictDrill, v1::NODE_STEP_BASELINE, false),
              ElementsAre(v1::NODE_STEP_WAITING, v1::NODE_STEP_DRAIN, v1::NODE_STEP_MAINT));
  EXPECT_THAT(AllowedTargets(OperationKind::kCrashDrill, v1::NODE_STEP_BASELINE, false),
              ElementsAre(v1::NODE_STEP_WAITING, v1::NODE_STEP_ACT));
  EXPECT_THAT(AllowedTargets(OperationKind::kPatch, v1::NODE_STEP_LB_READY, false),
              ElementsAre(v1::NODE_STEP_CLUSTER_IDLE));
  EXPECT_THAT(AllowedTargets(OperationKind::kPatch, v1::NODE_STEP_WAITING, false), ElementsAre(v1::NODE_STEP_GATE));
}

TEST(Transitions, AStoppedOperationOnlyReturnsNodes) {
  EXPECT_THAT(AllowedTargets(OperationKind::kDeploy, v1::NODE_STEP_MAINT, true), ElementsAre(v1::NODE_STEP_RESTORE));
  EXPECT_THAT(AllowedTargets(OperationKind::kDeploy, v1::NODE_STEP_WAITING, true), testing::IsEmpty());
}

template <typename AnyStep>
void ExpectTestFiles(const std::vector<const AnyStep*>& steps) {
  for (const AnyStep* const step : steps) {
    const std::string path =
        "tests/coordinator/rolling/steps/" + absl::StrReplaceAll(step->name, {{" ", "_"}}) + "_test.cc";
    EXPECT_TRUE(std::filesystem::exists(path)) << path;
  }
}

TEST(Procedures, EveryStepHasATestFileOfItsName) {
  for (const Procedure& procedure : AllProcedures()) {
    for (const auto& steps : {procedure.per_node, procedure.per_broken_node}) ExpectTestFiles(steps);
    for (const auto& steps :
         {procedure.preparation, procedure.after_each_node, procedure.completion, procedure.after_stop})
      ExpectTestFiles(steps);
  }
}

}  // namespace
}  // namespace jettyfleet
