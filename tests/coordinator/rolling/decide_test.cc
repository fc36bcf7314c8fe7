// What holds for decisions whatever the step.
#include "coordinator/rolling/decide.h"

#include "common/proto_time.h"
#include "coordinator/rolling/interface/step_context.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

TEST(Decide, HoldsTheNodeForLessThanItsServers) {
  ClusterView view = HealthyView(Noon() + kNow);
  Put(&view, v1::LbServerFact::ADMIN_STATE_MAINT, 0);
  const Operation operation = OperationFrom(Visiting(v1::NODE_STEP_ACT), Noon());
  const Decision decision = Decide(operation, view, {}, Noon() + kNow);
  ASSERT_EQ(decision.actions.size(), 1u);
  const v1::EvictNode& evict = decision.actions[0].action.evict_node();
  EXPECT_EQ(evict.node(), "node-01");
  EXPECT_EQ(evict.clone(), "web-clone");
  EXPECT_EQ(evict.lease_id(), "jettyfleet-d-1-node-01");
  // The server's lease of 120 s was armed at 10 s; a quarter of it is kept for the node to come back in.
  EXPECT_EQ(FromProto(evict.duration()), absl::Seconds(130 - 20 - 30));
}

TEST(Decide, RefusesAHoldThatIsTooShort) {
  ClusterView view = HealthyView(Noon() + absl::Seconds(59));
  Put(&view, v1::LbServerFact::ADMIN_STATE_MAINT, 0);
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_ACT);
  *records[0].mutable_operation_began()->mutable_spec()->mutable_lease() = ToProto(absl::Seconds(40));
  for (v1::JournalRecord& record : records) {
    if (!record.action_issued().action().has_set_lb_server()) continue;
    *record.mutable_action_issued()->mutable_action()->mutable_set_lb_server()->mutable_duration() =
        ToProto(absl::Seconds(70));
  }
  const Operation operation = OperationFrom(records, Noon());
  EXPECT_EQ(Show(Decide(operation, view, {}, Noon() + absl::Seconds(59))),
            "stop DEADLINE: only 11s of the lease remains after draining node-01; use a longer lease\n");
}

TEST(Decide, ARefusalTellsOfAClockThatIsAhead) {
  const absl::Time now = Noon() + absl::Seconds(8);
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_DRAIN);
  records.push_back(Issued("d-1/node-01/before-node-03/1.1", "node-03", "node-01", {}, false, now));
  records.push_back(EndedWith("d-1/node-01/before-node-03/1.1", v1::ActionResult::OUTCOME_REFUSED));
  *records.back().mutable_at() = ToProto(now);
  *records.back().mutable_action_ended()->mutable_result()->mutable_ended_at() = ToProto(now + absl::Hours(2));
  const std::string decided = Show(Decide(OperationFrom(records, Noon()), HealthyView(now), {}, now));
  EXPECT_NE(decided.find("stop CLUSTER: the clock of node-03 is off by 2h"), std::string::npos) << decided;
}

TEST(Decide, AnEndedOperationDecidesNothing) {
  v1::JournalRecord ended;
  ended.mutable_operation_ended();
  const Decision decision = Decide(OperationFrom({Began(), ended}, Noon()), HealthyView(), {}, Noon());
  EXPECT_EQ(Show(decision), "");
  EXPECT_FALSE(decision.wake_at.has_value());
  EXPECT_TRUE(decision.observe.empty());
}

TEST(Decide, AfterARestartNothingIsIssuedBeforeHostsAreObserved) {
  for (const v1::NodeStep step : {v1::NODE_STEP_DRAIN, v1::NODE_STEP_MAINT, v1::NODE_STEP_ACT, v1::NODE_STEP_LEAVE}) {
    for (const bool stop : {false, true}) {
      std::vector<v1::JournalRecord> records = Visiting(step);
      if (stop) {
        records.push_back(Stopped(v1::StopRequested::CAUSE_OPERATOR));
        records.push_back(Entered("node-01", v1::NODE_STEP_RESTORE));
      }
      records.push_back(Resumed(kNow));
      // Connected, with a snapshot, but nothing asked for since.
      ClusterView view = HealthyView(Noon() + kNow);
      Leave(&view);
      for (auto& [name, host] : view.nodes) host.fresh = Freshness();
      view.load_balancers["lb-01"].fresh = Freshness();
      const Decision decision = Decide(OperationFrom(records, Noon()), view, {}, Noon() + kNow);
      EXPECT_TRUE(decision.actions.empty()) << v1::NodeStep_Name(step) << " stopped " << stop << Show(decision);
      EXPECT_FALSE(decision.observe.empty()) << v1::NodeStep_Name(step) << " stopped " << stop;
    }
  }
}

TEST(Decide, AHostThatIsSlowToAnswerIsAskedLessOften) {
  const struct {
    absl::Duration took;
    absl::Duration until_next;
  } cases[] = {{absl::Milliseconds(40), absl::Milliseconds(400)},
               {absl::Milliseconds(300), absl::Milliseconds(1200)},
               {absl::Seconds(5), absl::Seconds(2)}};
  const Operation operation = OperationFrom({Began()}, Noon());
  for (const auto& test : cases) {
    ClusterView view = HealthyView(Noon());
    const OperationInput input;
    HostView& host = view.nodes.at("node-01");
    host.look_took = test.took;
    StepContext soon(operation, view, input, Noon() + test.until_next - absl::Milliseconds(1));
    soon.Ask(host, Reach::Fact::kCluster, absl::Milliseconds(400));
    const Decision waits = soon.Take();
    EXPECT_TRUE(waits.observe.empty()) << test.took;
    EXPECT_EQ(waits.wake_at, Noon() + test.until_next) << test.took;
    StepContext then(operation, view, input, Noon() + test.until_next);
    then.Ask(host, Reach::Fact::kCluster, absl::Milliseconds(400));
    EXPECT_EQ(then.Take().observe.size(), 1u) << test.took;
  }
}

}  // namespace
}  // namespace jettyfleet
