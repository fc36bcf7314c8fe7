// Tests the decisions of the step `narrow_release_rule`.
#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/rollout.h"

namespace jettyfleet {
namespace {

constexpr char kSeal[] = "d-1/releases/seal/7.1";

Records Sealing(const Records& more) {
  return With(With(AllVisited(), {Marking(kSeal, "", {}, {kDigest}, absl::Seconds(30))}), more);
}

std::vector<DecideCase> CasesInARollout() {
  const auto unseen = [](ClusterView*) {};
  Records baking_long = AllVisited();
  baking_long[0].mutable_operation_began()->mutable_spec()->mutable_budget()->set_slower_percent(50);
  Records locked_long = AllVisited();
  for (v1::JournalRecord& record : locked_long) {
    if (!record.action_issued().action().has_acquire_lock()) continue;
    *record.mutable_action_issued()->mutable_action()->mutable_acquire_lock()->mutable_duration() =
        ToProto(absl::Hours(1));
  }
  const auto has_warmed_up = [](Situation* v) {
    LeaveMarkedEverywhere(v);
    v->traffic.longest_bake_extension = absl::Minutes(5);
  };
  return {
      {"the_rule_is_narrowed_after_a_long_warm_up", locked_long, has_warmed_up, absl::Seconds(330),
       "act d-1/releases/seal/7.1 on node-02\n"},
      {"that_wait_ends_too", locked_long, has_warmed_up, absl::Seconds(370), "undo d-1/lock/release/7.1 on node-02\n"},
      {"the_rule_is_narrowed_after_the_longest_bake", baking_long, LeaveMarkedEverywhere, absl::Seconds(62),
       "act d-1/releases/seal/7.1 on node-02\n"},
      {"at_the_end_only_the_new_one_may_serve", AllVisited(), LeaveMarkedEverywhere, absl::Seconds(40),
       "act d-1/releases/seal/7.1 on node-02\n"},
      {"which_is_waited_for", Sealing({}), LeaveMarkedEverywhere, absl::Seconds(40), ""},
      {"a_rule_that_stays_wide_ends_nothing", Sealing({EndedWith(kSeal, v1::ActionResult::OUTCOME_REFUSED)}),
       LeaveMarkedEverywhere, absl::Seconds(40), "undo d-1/lock/release/7.1 on node-02\n"},
      // By then the lock has expired, so there is none to release.
      {"nor_is_that_tried_for_ever", AllVisited(), LeaveMarkedEverywhere, absl::Seconds(190), "PASSED\n"},
      {"what_changed_nothing_lets_everybody_in_again", With(AllStaged(), {Stopped(v1::StopRequested::CAUSE_GATE)}),
       Admitted, absl::Seconds(20), "act d-1/releases/seal/7.1 on node-02\n"},
      {"as_the_cib_says_since", With(AllStaged(), {Stopped(v1::StopRequested::CAUSE_GATE)}),
       [](ClusterView* v) { v->nodes["node-02"].fresh.cib = Noon(); }, absl::Seconds(20), ""},
      {"unless_somebody_took_the_rule_away", With(AllStaged(), {Stopped(v1::StopRequested::CAUSE_GATE)}), unseen,
       absl::Seconds(20), "undo d-1/lock/release/7.1 on node-02\n"},
      {"not_before_anybody_was_kept_off", With(OnlyStaged(), {Stopped(v1::StopRequested::CAUSE_GATE)}), unseen,
       absl::Seconds(20), "undo d-1/lock/release/7.1 on node-02\n"},
      {"a_restart_says_nothing_of_releases", Restarting(AllVisited()), unseen, absl::Seconds(40),
       "undo d-1/lock/release/7.1 on node-02\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(NarrowReleaseRuleInARollout, Decides, testing::ValuesIn(CasesInARollout()), CaseName);

TEST(NarrowReleaseRuleTest, ARefusedDeploymentRestoresTheMarkOfANodeInStandby) {
  const auto marks_for = [](const std::string& release) {
    Records records = With(AllStaged(), {Stopped(v1::StopRequested::CAUSE_GATE)});
    v1::NodeContent* const idle = RolloutOf(&records)->add_releases_of_idle_nodes();
    idle->set_node("node-04");
    idle->set_target("/srv/app.war");
    idle->set_sha256(release);
    ClusterView view = HealthyView(Noon() + kLater);
    Admitted(&view);
    return Decide(OperationFrom(records, Noon()), view, {}, Noon() + kLater).actions.at(0).action.mark_releases();
  };
  ASSERT_EQ(marks_for(kOld).nodes_size(), 1);
  EXPECT_EQ(marks_for(kOld).nodes(0).node(), "node-04");
  EXPECT_EQ(marks_for(std::string(64, '9')).nodes_size(), 0) << "no node serves that release";
}

TEST(NarrowReleaseRuleTest, NoRuleStaysForAConfigurationThatNodesHadByThemselves) {
  constexpr char kRule[] = "jettyfleet-release-web-jetty9";
  const auto decide = [&](const std::string& version) {
    Records records = AllVisited();
    v1::RolloutSpec* const rollout = RolloutOf(&records);
    rollout->set_rolls_back("d-0");
    rollout->set_target("/etc/jetty9");
    rollout->set_version(version);
    ClusterView view = HealthyView(Noon() + kLater);
    LeaveMarkedEverywhere(&view);
    view.nodes["node-02"].report.mutable_cib()->mutable_release_rules(0)->set_mark(kRule);
    const Decision decision = Decide(OperationFrom(records, Noon()), view, {}, Noon() + kLater);
    EXPECT_EQ(decision.actions.size(), 1u);
    return decision.actions.at(0).action;
  };
  EXPECT_EQ(decide("").remove_location().id(), kRule);
  EXPECT_EQ(decide("7").mark_releases().allowed_size(), 1) << "a pushed one can be given to those that were off";
}

}  // namespace
}  // namespace jettyfleet
