#include "coordinator/rolling/prediction/predicted_harm.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

constexpr char kStay[] = "stay";
constexpr char kRequire[] = "require";

// "stop web node-01", "fence node-01"
v1::PredictedTransition Transition(const std::vector<std::string>& operations,
                                   const std::vector<std::string>& runs_on) {
  v1::PredictedTransition transition;
  transition.set_node("node-01");
  for (const std::string& text : operations) {
    const std::vector<std::string> words = absl::StrSplit(text, ' ');
    v1::PredictedOperation* const operation = transition.add_operations();
    operation->set_task(words.front());
    operation->set_node(words.back());
    if (words.size() > 2) operation->set_resource(words[1]);
  }
  v1::PredictedPlacement* const placement = transition.add_placements();
  placement->set_resource("web");
  for (const std::string& node : runs_on) placement->add_nodes(node);
  return transition;
}

struct HarmCase {
  const char* name;
  v1::Scenario scenario;
  const char* policy;
  v1::PredictedTransition leaves;
  v1::PredictedTransition returns;
  const char* harm;  // its beginning; empty: none
};

const std::vector<std::string> kAll = {"node-01", "node-02", "node-03"};
const std::vector<std::string> kOthers = {"node-02", "node-03"};

// Node-04 is a spare.
std::vector<HarmCase> Harms() {
  constexpr auto kEvict = v1::SCENARIO_EVICT;
  constexpr auto kStandby = v1::SCENARIO_STANDBY;
  constexpr auto kKill = v1::SCENARIO_UNIT_KILL;
  const v1::PredictedTransition leaves = Transition({"stop web:0 node-01"}, kOthers);
  const v1::PredictedTransition comes_back = Transition({"start web:0 node-01"}, kAll);
  const std::vector<std::string> on_spare = {"node-02", "node-03", "node-04"};
  const v1::PredictedTransition moves = Transition({"stop web node-01", "start web node-04"}, on_spare);
  const v1::PredictedTransition moves_back = Transition({"stop web node-04", "start web node-01"}, kAll);
  const v1::PredictedTransition stays = Transition({}, on_spare);
  return {
      {"it_leaves_and_comes_back", kEvict, kRequire, leaves, comes_back, ""},
      {"its_return_restarts_the_others", kStandby, kStay, leaves,
       Transition({"start core node-01", "stop web node-02", "stop web node-03", "start web node-01",
                   "start web node-02", "start web node-03"},
                  kAll),
       "Pacemaker would stop web on node-02 and node-03 when node-01 comes back; "},
      {"its_leaving_stops_another_resource", kEvict, kStay,
       Transition({"stop web node-01", "stop db node-03", "start db node-02"}, kOthers), comes_back,
       "Pacemaker would stop db on node-03 when node-01 is taken out; "},
      {"what_ran_there_goes_and_comes_back", kStandby, kStay,
       Transition({"stop web node-01", "stop address node-01", "start address node-02"}, kOthers),
       Transition({"start web node-01", "stop address node-02", "start address node-01"}, kAll), ""},
      {"a_fence_device_may_move", kEvict, kStay, Transition({"stop web node-01", "stop switch node-02"}, kOthers),
       comes_back, ""},
      {"a_virtual_machine_may_migrate", kEvict, kStay,
       Transition({"stop web node-01", "migrate_to db node-03", "migrate_from db node-02", "stop db node-03"}, kOthers),
       comes_back, ""},
      {"an_instance_may_stay_on_the_spare", kEvict, kStay, moves, stays, ""},
      {"not_where_its_return_is_required", kEvict, kRequire, moves, stays,
       "the instance must return to its original node, but Pacemaker would leave web on node-02 and node-03 and "
       "node-04 when node-01 comes back; "
       "'--return stay' allows that"},
      {"one_that_serves_on_the_spare_is_not_stopped", kEvict, kStay, moves, moves_back,
       "Pacemaker would stop web on node-04 when node-01 comes back; "},
      {"unless_that_is_what_was_asked_for", kEvict, kRequire, moves, moves_back, ""},
      {"one_that_does_not_come_back", kEvict, kStay, leaves, Transition({}, kOthers),
       "Pacemaker would not start web again when node-01 comes back"},
      {"a_failure_is_recovered_from", kKill, kRequire, Transition({"stop web node-01", "start web node-01"}, kAll),
       Transition({}, kAll), ""},
      {"a_failure_after_which_it_stays_off", kKill, kStay, leaves, comes_back,
       "Pacemaker would not start web on node-01 again after it failed: migration-threshold=1 in the resource "
       "defaults; no command is offered: raising the migration-threshold of web was not tried"},
      {"a_failure_that_pacemaker_ignores", kKill, kStay, Transition({}, kAll), Transition({}, kAll),
       "Pacemaker would not start web on node-01 again after it failed"},
      {"a_failure_that_moves_it_to_the_spare", kKill, kStay, moves, stays, ""},
      {"not_where_it_has_to_come_back", kKill, kRequire, moves, stays,
       "Pacemaker would not start web on node-01 again after it failed"},
      {"a_failure_that_gets_the_node_fenced", kKill, kStay, Transition({"fence node-01"}, kOthers), comes_back,
       "Pacemaker would fence node-01"},
      {"a_crash_does_that", v1::SCENARIO_NODE_CRASH, kStay, Transition({"fence node-01"}, kOthers), comes_back, ""},
      {"but_to_no_other_node", v1::SCENARIO_NODE_CRASH, kStay, Transition({"fence node-01", "fence node-03"}, kOthers),
       comes_back, "Pacemaker would fence node-03"},
  };
}

class PredictedHarmTest : public testing::TestWithParam<HarmCase> {
 protected:
  PredictedHarmTest() {
    for (auto& [name, host] : view_.nodes) {
      v1::PrimitiveFact* const web = host.report.mutable_cib()->add_primitives();
      web->set_id("web");
      v1::MetaAttribute* const threshold = host.report.mutable_cib()->add_resource_defaults();
      threshold->set_name("migration-threshold");
      threshold->set_value("1");
    }
    (*view_.description.mutable_load_balancers(0)->mutable_servers())["node-04"] = "node-04";
    AddSingle("db", "ocf:heartbeat:pgsql", "node-03");
    AddSingle("address", "ocf:heartbeat:IPaddr2", "node-01");
    AddSingle("switch", "stonith:fence_ipmilan", "node-02");
  }
  void AddSingle(const char* resource, const char* agent, const char* node) {
    v1::InstanceFact* const instance = Dc(&view_)->add_instances();
    instance->set_resource(resource);
    instance->set_agent(agent);
    instance->set_active(true);
    instance->add_nodes(node);
  }
  static v1::DrillSpec Spec(v1::Scenario scenario, const std::string& policy) {
    v1::DrillSpec spec = EvictSpec();
    spec.set_scenario(scenario);
    spec.set_return_policy(policy == kRequire ? v1::RETURN_POLICY_REQUIRE : v1::RETURN_POLICY_STAY);
    return spec;
  }

  ClusterView view_ = HealthyView();
};

TEST_P(PredictedHarmTest, IsJudgedByWhatInstancesDo) {
  const HarmCase& test = GetParam();
  v1::PredictedTransition predicted = test.leaves;
  *predicted.mutable_on_return() = test.returns;
  const std::string harm = PredictedHarm(Spec(test.scenario, test.policy), PolicyOf(Spec(test.scenario, test.policy)),
                                         view_, predicted, false);
  if (std::string(test.harm).empty()) {
    EXPECT_EQ(harm, "");
  } else {
    EXPECT_THAT(harm, StartsWith(test.harm));
  }
}

INSTANTIATE_TEST_SUITE_P(Each, PredictedHarmTest, testing::ValuesIn(Harms()),
                         [](const testing::TestParamInfo<HarmCase>& info) { return std::string(info.param.name); });

TEST_F(PredictedHarmTest, WhatIsNotKnownIsNotHarmless) {
  v1::PredictedTransition predicted = Transition({"stop web node-01"}, kOthers);
  EXPECT_EQ(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false), "")
      << "an older agent knows of no return";
  predicted.mutable_on_return()->set_error("crm_simulate: exit code 1");
  EXPECT_EQ(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false),
            "Pacemaker's reaction to the return of node-01 is unknown: crm_simulate: exit code 1");
  predicted.set_error("cannot read the CIB");
  EXPECT_EQ(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false),
            "Pacemaker's reaction to taking out node-01 is unknown: cannot read the CIB");
}

TEST_F(PredictedHarmTest, TheMonitorsOwnSettingIsNamed) {
  v1::OperationFact* const monitor =
      view_.nodes["node-02"].report.mutable_cib()->mutable_primitives(0)->add_operations();
  monitor->set_name("monitor");
  monitor->set_on_fail("block");
  EXPECT_THAT(PredictedHarm(Spec(v1::SCENARIO_UNIT_KILL, kStay), PolicyOf(Spec(v1::SCENARIO_UNIT_KILL, kStay)), view_,
                            Transition({}, kAll), false),
              HasSubstr(": its monitor has on-fail=block"));
}

// Adds a trial of the remedy that is asked for next. After it, the node would leave as `leaves` says.
v1::RemedyTrial* TryNext(const v1::DrillSpec& spec, const ClusterView& view, const v1::PredictedTransition& leaves,
                         v1::PredictedTransition* predicted) {
  const v1::Remedy remedy = NextRemedyToTry(spec, PolicyOf(spec), view, *predicted, false).value_or(v1::Remedy());
  v1::RemedyTrial* const trial = predicted->add_trials();
  *trial->mutable_remedy() = remedy;
  for (const v1::RemedyStep& step : remedy.steps()) {
    trial->add_commands("pcs " + v1::RemedyStep::Kind_Name(step.kind()) + " " + step.target());
  }
  v1::Prediction* const prediction = trial->add_predictions();
  prediction->set_predicted(v1::ANSWER_YES);
  *prediction->mutable_operations() = leaves.operations();
  *prediction->mutable_placements() = leaves.placements();
  return trial;
}

TEST_F(PredictedHarmTest, TheRemedyThatPreventsTheHarmIsNamed) {
  const v1::PredictedTransition restarts =
      Transition({"stop web:0 node-01", "stop web:1 node-02", "start web:0 node-02"}, kOthers);
  const v1::PredictedTransition harmless = Transition({"stop web:0 node-01"}, kOthers);
  v1::CibFact* const cib = view_.nodes["node-02"].report.mutable_cib();
  cib->mutable_primitives(0)->set_clone("web-clone");
  v1::LocationFact* const location = cib->add_locations();
  location->set_id("cli-prefer-web");
  location->set_resource("web-clone");
  location->set_node("node-01");
  location->set_score("INFINITY");
  v1::PredictedTransition predicted = restarts;
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false),
              HasSubstr("no command is offered"));
  EXPECT_THAT(TryNext(EvictSpec(), view_, restarts, &predicted)->commands(0), HasSubstr("INTERLEAVE"));
  v1::RemedyTrial* const deletion = TryNext(EvictSpec(), view_, harmless, &predicted);
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false),
              HasSubstr("constraint cli-prefer-web prefers node-01; run 'pcs KIND_DELETE_CONSTRAINT cli-prefer-web'"));
  EXPECT_FALSE(NextRemedyToTry(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false).has_value());
  *deletion->mutable_operations() = Transition({"stop db node-03"}, kAll).operations();
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false),
              testing::EndsWith("no command is offered: deleting constraint cli-prefer-web would stop db on node-03"));
}

TEST_F(PredictedHarmTest, WithoutATrialThatHelpsTheCauseIsUnknown) {
  const v1::PredictedTransition predicted =
      Transition({"stop web node-01", "stop web node-02", "start web node-02"}, kOthers);
  const std::string harm = PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false);
  EXPECT_THAT(harm, HasSubstr("the cause is unknown"));
  EXPECT_THAT(harm, testing::Not(HasSubstr("jettyfleet check")));
}

TEST_F(PredictedHarmTest, ADemotionOnAnotherNodeIsHarm) {
  v1::PredictedTransition predicted = Transition({"stop web node-01"}, kOthers);
  *predicted.mutable_on_return() = Transition({"start web node-01", "demote db node-03", "promote db node-01"}, kAll);
  EXPECT_EQ(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false), "")
      << "it is promoted only while node-01 is out";
  for (v1::InstanceFact& instance : *Dc(&view_)->mutable_instances()) {
    if (instance.resource() == "db") instance.set_role("Promoted");
  }
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false),
              StartsWith("Pacemaker would demote db on node-03 when node-01 comes back"));
}

TEST_F(PredictedHarmTest, ANodeThatCannotBeEmptiedIsNotTakenOut) {
  const v1::DrillSpec standby = Spec(v1::SCENARIO_STANDBY, kStay);
  v1::PredictedTransition predicted = Transition({"stop web node-01"}, kOthers);
  v1::PredictedPlacement* const stays = predicted.add_placements();
  stays->set_resource("address");
  stays->add_nodes("node-01");
  EXPECT_EQ(PredictedHarm(standby, PolicyOf(standby), view_, predicted, false), "")
      << "it is unmanaged, and holds nothing back";
  *predicted.mutable_placements(0) = Transition({}, kAll).placements(0);
  for (const v1::DrillSpec& spec : {standby, EvictSpec()}) {
    EXPECT_THAT(PredictedHarm(spec, PolicyOf(spec), view_, predicted, false),
                StartsWith("Pacemaker would be unable to stop web on node-01, and address is unmanaged"));
  }
}

TEST_F(PredictedHarmTest, OnceItHasBegunAResourceOfOthersMayMove) {
  v1::PredictedTransition predicted = Transition({"stop web node-01", "stop db node-03", "start db node-02"}, kOthers);
  *predicted.mutable_on_return() = Transition({"start web node-01"}, kAll);
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, false),
              HasSubstr("would stop db on node-03"));
  EXPECT_EQ(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, true), "");
  v1::PrimitiveFact* const db = view_.nodes["node-02"].report.mutable_cib()->add_primitives();
  db->set_id("db");
  db->set_virtual_address("192.0.2.1");
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, true), HasSubstr("db on node-03"))
      << "clients connect there";
  predicted = Transition({"stop web node-01", "stop db node-03"}, kOthers);
  db->clear_virtual_address();
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, true), HasSubstr("db on node-03"))
      << "it runs nowhere";
  predicted = Transition({"stop web node-01", "stop web node-02", "start web node-04"}, kOthers);
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view_, predicted, true), HasSubstr("web on node-02"));
}

TEST_F(PredictedHarmTest, ARollbackIsNotHeldUp) {
  v1::DrillSpec spec = Spec(v1::SCENARIO_ROLLOUT, kRequire);
  const v1::PredictedTransition predicted = Transition({"stop web node-02"}, {"node-03"});
  EXPECT_NE(PredictedHarm(spec, PolicyOf(spec), view_, predicted, false), "");
  spec.mutable_rollout()->set_rolls_back("ro-1");
  EXPECT_EQ(PredictedHarm(spec, PolicyOf(spec), view_, predicted, false), "");
}

}  // namespace
}  // namespace jettyfleet
