// Tests the decisions of the step `evict`.
#include <gmock/gmock.h>

#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInADrill() {
  const auto out = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_MAINT, 0); };
  return {
      {"acts_through_the_dc", Visiting(v1::NODE_STEP_ACT), out, kNow, "act d-1/node-01/act/7.1 on node-02\n"},
      {"acts_through_the_dc_that_is_now", Visiting(v1::NODE_STEP_ACT),
       [out](ClusterView* v) {
         out(v);
         InEveryView(v, [](v1::ClusterFact* fact) { fact->set_dc("node-03"); });
         *v->nodes["node-03"].report.mutable_cib() = v->nodes["node-02"].report.cib();
       },
       kNow, "act d-1/node-01/act/7.1 on node-03\n"},
      {"does_not_act_on_old_facts", Visiting(v1::NODE_STEP_ACT),
       [out](ClusterView* v) {
         out(v);
         v->nodes["node-03"].fresh.cluster = Noon() + absl::Seconds(11);
       },
       kNow, ""},
      {"does_not_act_on_a_busy_cluster", Visiting(v1::NODE_STEP_ACT),
       [out](ClusterView* v) {
         out(v);
         Dc(v)->set_idle(v1::ANSWER_NO);
       },
       kNow, ""},
  };
}

INSTANTIATE_TEST_SUITE_P(EvictInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

TEST(EvictTest, WhoGoesTogetherIsToldInOneTurn) {
  Records records = Visiting(v1::NODE_STEP_ACT);
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  spec->set_min_serving(1);
  spec->mutable_rollout()->set_restart_only(true);
  spec->mutable_rollout()->set_max_unavailable(2);
  records.push_back(Entered("node-03", v1::NODE_STEP_MAINT));
  records.push_back(Reached("node-03", v1::NODE_STEP_MAINT));
  const auto told = [&records](const std::string& version) {
    ClusterView view = HealthyView(Noon() + kLater);
    view.nodes["node-02"].version = version;
    std::set<std::string> nodes;
    for (const SendAction& sent : Decide(OperationFrom(records, Noon()), view, {}, Noon() + kLater).actions) {
      if (sent.action.has_evict_node()) nodes.insert(sent.action.evict_node().node());
    }
    return nodes;
  };
  EXPECT_THAT(told("0.2.0"), testing::IsEmpty()) << "one has still to be taken out of service";
  records.push_back(Entered("node-03", v1::NODE_STEP_ACT));
  EXPECT_THAT(told("0.2.0"), testing::ElementsAre("node-01", "node-03"));
  EXPECT_EQ(told("0.1.0").size(), 1u) << "that agent does one after the other";
}

}  // namespace
}  // namespace jettyfleet
