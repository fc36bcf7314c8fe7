// Tests the decisions of the step `switch_release`.
#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesInARollout() {
  Records short_hold = Gone();
  for (v1::JournalRecord& record : short_hold) {
    if (!record.action_issued().action().has_evict_node()) continue;
    record.mutable_action_issued()->mutable_action()->mutable_evict_node()->mutable_duration()->set_seconds(40);
  }
  return {
      {"what_is_in_place_is_judged_by_node",
       Back(MarkedAs(With(Gone(), {Switching(), SwitchedTo(std::string(64, '1'))}), std::string(64, '1'))),
       [](ClusterView* v) {
         Leave(v);
         Allow(v, std::string(64, '1'), {kDigest});
       },
       kLater, "enter node-01 RESTORE\n"},
      {"another_nodes_will_not_do", Back(With(Gone(), {Switching(), SwitchedTo(std::string(64, '3'))})), Leave, kLater,
       ""},
      {"not_changed_before_it_is_gone", At(v1::NODE_STEP_LEAVE), Leave, kLater, "reach LEAVE\n"},
      {"nor_while_too_few_others_serve", Gone(),
       [](ClusterView* v) {
         Leave(v);
         for (const char* node : {"node-02", "node-03"}) v->nodes[node].fresh.http = Noon();
       },
       kLater, ""},
      {"changed_while_it_is_gone", Gone(), Leave, kLater, "act d-1/node-01/switch/7.1 on node-01\n"},
      {"its_answer_is_waited_for", With(Gone(), {Switching()}), Leave, kLater, ""},
      {"not_with_another_content", With(Gone(), {Switching(), SwitchedTo(std::string(64, '0'))}), Leave, kLater, ""},
      {"a_lost_answer_is_asked_for_again", With(Gone(), {Switching(), Unanswered(kSwitch)}), Leave, kLater,
       "act d-1/node-01/switch/7.2 on node-01\n"},
      {"a_refusal_stops_it", With(Gone(), {Switching(), EndedWith(kSwitch, v1::ActionResult::OUTCOME_REFUSED)}), Leave,
       kLater, "stop ACTION_FAILED: action d-1/node-01/switch/7.1 on node-01: refused\n"},
      {"not_shortly_before_the_leases_end", short_hold, Leave, absl::Seconds(44),
       "stop DEADLINE: the lease expires too soon to change the archive on node-01; use a longer lease\n"},
      {"a_restart_changes_nothing", Restarting(Gone()), Leave, kLater, "enter node-01 RESTORE\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(SwitchReleaseInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

TEST(SwitchReleaseTest, WhatTheAgentsAreTold) {
  const auto decide = [](const Records& records, void (*bend)(ClusterView*)) {
    ClusterView view = HealthyView(Noon() + kLater);
    bend(&view);
    const Decision decision = Decide(OperationFrom(records, Noon()), view, {}, Noon() + kLater);
    EXPECT_EQ(decision.actions.size(), 1u);
    return decision.actions.at(0).action;
  };
  const v1::StageArchive stage = decide(PlannedOnly(), [](ClusterView*) {}).stage_archive();
  EXPECT_EQ(stage.target(), "/srv/app.war");
  EXPECT_EQ(stage.sha256(), kDigest);
  EXPECT_EQ(stage.size(), 1000u);
  EXPECT_EQ(stage.keep(), 3u);
  const v1::MarkReleases admitted = decide(OnlyStaged(), [](ClusterView*) {}).mark_releases();
  EXPECT_EQ(admitted.ShortDebugString(), Admitting().action_issued().action().mark_releases().ShortDebugString());
  const v1::MarkReleases with_spare = decide(OnlyStaged(), [](ClusterView* v) {
                                        v->nodes["node-02"].report.mutable_cluster()->add_nodes()->set_name("z");
                                      }).mark_releases();
  ASSERT_EQ(with_spare.nodes_size(), 4);
  EXPECT_EQ(with_spare.nodes(3).release(), "") << "whoever holds no instance may take none over";
  const v1::MarkReleases marked = decide(With(Gone(), {Switching(), SwitchedTo(kDigest)}), Leave).mark_releases();
  ASSERT_EQ(marked.nodes_size(), 1);
  EXPECT_EQ(marked.nodes(0).release(), kDigest);
  EXPECT_TRUE(marked.allowed().empty());
  const v1::MarkReleases sealed = decide(AllVisited(), LeaveMarkedEverywhere).mark_releases();
  ASSERT_EQ(sealed.allowed_size(), 1);
  EXPECT_EQ(sealed.allowed(0), kDigest);
  const v1::MarkReleases stopped =
      decide(With(AllStaged(), {Stopped(v1::StopRequested::CAUSE_GATE)}), Admitted).mark_releases();
  ASSERT_EQ(stopped.allowed_size(), 1);
  EXPECT_EQ(stopped.allowed(0), kOld);
  const v1::SwitchArchive change = decide(Gone(), Leave).switch_archive();
  EXPECT_EQ(change.target(), "/srv/app.war");
  EXPECT_EQ(change.sha256(), kDigest);
  EXPECT_EQ(change.unit(), "jetty9");
  // The hold was asked for at 14 s, for 80 s: less the clocks' tolerance, and a reserve.
  EXPECT_EQ(FromProto(change.before()), Noon() + absl::Seconds(14 + 80 - 3 - 5));
  // A node that goes back has it already.
  const v1::StageArchive back = decide(Back(PlannedOnly()), [](ClusterView*) {}).stage_archive();
  EXPECT_EQ(back.sha256(), std::string(64, '1'));
  EXPECT_EQ(back.size(), 0u);
  EXPECT_EQ(decide(Back(Gone()), Leave).switch_archive().sha256(), std::string(64, '1'));
  // What fails on the others may keep the cluster from coming to rest.
  EXPECT_TRUE(decide(GivenBack(), [](ClusterView* v) {
                LeaveGivenBack(v);
                Fail(v, "node-01");
              }).also_in_transition());
}

TEST(RolloutSwitch, EndsBeforeTheEvictionAndNotBeforeTheRuleOfAVirtualIp) {
  Records records = Gone();
  v1::Action address = EvictAction("node-01", absl::Minutes(30));
  address.set_operation_id("d-1");
  address.mutable_evict_node()->set_lease_id("jettyfleet-d-1-node-01-ip");
  const auto eviction = std::find_if(records.begin(), records.end(), [](const v1::JournalRecord& record) {
    return record.action_issued().action().has_evict_node();
  });
  const absl::Duration lease = FromProto(eviction->action_issued().action().evict_node().duration());
  records.insert(eviction, {Issued("d-1/node-01/away-1/7.1", "node-02", "node-01", address, false, Noon()),
                            EndedWith("d-1/node-01/away-1/7.1", v1::ActionResult::OUTCOME_DONE)});
  ClusterView view = HealthyView(Noon() + kLater);
  Leave(&view);
  const Decision decision = Decide(OperationFrom(records, Noon()), view, {}, Noon() + kLater);
  ASSERT_EQ(decision.actions.size(), 1u) << Show(decision);
  ASSERT_TRUE(decision.actions[0].action.has_switch_archive()) << Show(decision);
  EXPECT_LT(FromProto(decision.actions[0].action.switch_archive().before()), Noon() + kLater + lease);
}

}  // namespace
}  // namespace jettyfleet
