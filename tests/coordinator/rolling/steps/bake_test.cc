// Tests the decisions of the step `bake`.
#include <gmock/gmock.h>

#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"
#include "tests/coordinator/rolling/records/task.h"
#include "tests/coordinator/rolling/records/two_applications.h"
#include "tests/coordinator/rolling/step_run.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

// Its answers took 50 ms then.
Records VisitedWithin(uint32_t slower_percent) {
  Records records = Visited();
  records[0].mutable_operation_began()->mutable_spec()->mutable_budget()->set_slower_percent(slower_percent);
  v1::NodeReport* const report = records.back().mutable_node_ended()->mutable_report();
  v1::NodeLatency& latency = (*report->mutable_baseline()->mutable_by_node())["node-01"];
  latency.set_answers(80);
  latency.set_p50_us(50'000);
  return records;
}

std::vector<DecideCase> CasesInARollout() {
  const auto nothing = Admitted;
  const auto slow = [](Situation* v) {
    v1::NodeLatency& latency = (*v->traffic.windows["node-01/bake"].mutable_by_node())["node-01"];
    latency.set_answers(160);
    latency.set_p50_us(100'000);
  };
  const auto few = [](Situation* v) {
    v1::NodeLatency& latency = (*v->traffic.windows["node-01/bake"].mutable_by_node())["node-01"];
    latency.set_answers(20);
    latency.set_p50_us(700'000);
  };
  return {
      {"watched_after_each_node", Visited(), nothing, absl::Seconds(20), ""},
      {"and_stopped_when_it_fails_then", Visited(),
       [](ClusterView* v) { v->nodes["node-01"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO); },
       absl::Seconds(20), "stop CLUSTER: node node-01 stopped responding as expected during the bake time\n"},
      {"or_falls_back_to_another_version", Visited(), [](ClusterView* v) { Tell(v, "1"); }, absl::Seconds(20),
       "stop CLUSTER: node node-01 stopped responding as expected during the bake time\n"},
      {"a_slow_node_is_watched_until_it_has_warmed_up", VisitedWithin(50), slow, absl::Seconds(30), ""},
      {"or_when_it_is_slower_than_before", VisitedWithin(50), slow, absl::Seconds(50),
       "stop BUDGET: the median response time of node-01 rose from 50.0 ms to 100.0 ms; the limit is 75.0 ms\n"},
      {"watched_longer_where_too_few_have_answered", VisitedWithin(50), few, absl::Seconds(30), ""},
      {"but_not_for_ever", VisitedWithin(50), few, absl::Seconds(55), "enter node-03 GATE\n"},
      {"or_as_slow_as_was_allowed", VisitedWithin(100), slow, absl::Seconds(30), "enter node-03 GATE\n"},
      {"its_traffic_begins_again_after_a_restart", Visited(),
       [](ClusterView* v) { v->description.mutable_traffic()->set_url("http://lb-01/"); }, absl::Seconds(20),
       "traffic start\ntraffic node-01/bake\n"},
      {"but_not_when_the_watch_is_over", Visited(),
       [](ClusterView* v) { v->description.mutable_traffic()->set_url("http://lb-01/"); }, absl::Seconds(30),
       "enter node-03 GATE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(BakeInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

// As one that somebody had put in standby.
TEST(BakeTest, ANodeThatHadNoInstanceOwesNoAnswers) {
  Records records = AllPlanned(PlanWithReboot());
  records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->mutable_bake()->set_seconds(60);
  v1::JournalRecord ended;
  ended.mutable_node_ended()->mutable_report()->set_node("node-01");
  records = With(records, {Entered("node-01", v1::NODE_STEP_GATE), ended});
  const auto silent = [](Situation* situation) {
    situation->nodes["node-01"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  };
  EXPECT_THAT(Decided(records, absl::Seconds(20), silent), HasSubstr("stop CLUSTER: node node-01 stopped responding"));
  v1::NodesPlanned* const planned = records[3].mutable_nodes_planned();
  planned->clear_instance_nodes();
  for (const char* const node : {"node-02", "node-03"}) planned->add_instance_nodes(node);
  EXPECT_EQ(Decided(records, absl::Seconds(20), silent), "");
}

// The patch night has finished node-01, which also runs the shop.
Records PatchedWithShop() {
  Records records = AllPlanned(PlanWithReboot());
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  spec->mutable_rollout()->mutable_bake()->set_seconds(10);
  spec->mutable_budget()->set_slower_percent(50);
  v1::ApplicationNodes* const shop = records[3].mutable_nodes_planned()->add_others();
  shop->set_resource(kShop);
  shop->add_nodes("node-01");
  v1::JournalRecord ended;
  v1::NodeReport* const report = ended.mutable_node_ended()->mutable_report();
  report->set_node("node-01");
  report->add_applications()->set_resource(kShop);
  v1::NodeLatency& before = (*report->mutable_applications(0)->mutable_baseline()->mutable_by_node())["node-01"];
  before.set_answers(80);
  before.set_p50_us(50'000);
  return With(records, {Entered("node-01", v1::NODE_STEP_GATE), ended});
}

TEST(BakeTest, APatchNightWatchesTheHealthOfEveryApplication) {
  EXPECT_EQ(Decided(PatchedWithShop(), absl::Seconds(15), AddShop), "");
  const auto shop_fails = [](Situation* site) {
    AddShop(site);
    site->nodes["node-01"].report.mutable_http(1)->set_healthy(v1::ANSWER_NO);
  };
  EXPECT_THAT(Decided(PatchedWithShop(), absl::Seconds(15), shop_fails),
              HasSubstr("stop CLUSTER: shop on node node-01"));
}

TEST(BakeTest, APatchNightWatchesTheResponseTimeOfEveryApplication) {
  const auto shop_is_slow = [](Situation* site) {
    AddShop(site);
    v1::NodeLatency& latency = (*site->traffic.others[kShop]["node-01/bake"].mutable_by_node())["node-01"];
    latency.set_answers(160);
    latency.set_p50_us(200'000);
  };
  EXPECT_THAT(Decided(PatchedWithShop(), absl::Minutes(1), shop_is_slow), HasSubstr("stop BUDGET: shop: the median"));
}

TEST(BakeTest, SaysHowManyRealRequestsItStillNeeds) {
  Situation site = HealthySite(kNow);
  Admitted(&site);
  site.traffic.real_traffic_awaits = {.node = "node-01", .requests = 120, .needed = 200};
  const Decision decision = Decide(OperationFrom(Visited(), Noon()), site, site, Noon() + kNow);
  ASSERT_EQ(decision.waits.size(), 1);
  const v1::Wait& wait = decision.waits[0];
  EXPECT_EQ(wait.node(), "node-01");
  EXPECT_EQ(wait.step(), "bake");
  EXPECT_EQ(wait.done(), 120);
  EXPECT_EQ(wait.needed(), 200);
  EXPECT_GT(wait.time_left().seconds(), 100);
}

}  // namespace
}  // namespace jettyfleet
