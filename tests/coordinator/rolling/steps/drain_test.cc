// Tests the decisions of the step `drain`.
#include <string>
#include <utility>

#include "common/proto_time.h"
#include "coordinator/hold/drained_load.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/two_applications.h"

namespace jettyfleet {
namespace {

// The node's server was told to drain 7 s after noon, for 50 s at most.
std::vector<v1::JournalRecord> Draining(absl::Duration least, absl::Duration idle) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_DRAIN);
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  *spec->mutable_drain_deadline() = ToProto(absl::Seconds(50));
  *spec->mutable_drain_min() = ToProto(least);
  *spec->mutable_drain_idle() = ToProto(idle);
  records.push_back(Issued(kDrain, "lb-01", "node-01", ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN),
                           false, Noon() + absl::Seconds(7)));
  records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
  if (idle > absl::ZeroDuration()) records.push_back(Reached("node-01", v1::NODE_STEP_DRAIN));
  return records;
}

std::vector<DecideCase> CasesInADrill() {
  const auto nothing = [](ClusterView*) {};
  const auto drained = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_DRAIN, 0); };
  const auto busy = [](ClusterView* v) { Put(v, v1::LbServerFact::ADMIN_STATE_DRAIN, 3); };
  return {
      {"drains", Visiting(v1::NODE_STEP_DRAIN), nothing, kNow, "act d-1/node-01/drain-lb/7.1 on lb-01\n"},
      {"waits_while_sessions_are_there",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
         return records;
       }(),
       busy, absl::Seconds(15), ""},
      {"goes_on_when_none_is_left",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
         return records;
       }(),
       drained, absl::Seconds(15), "enter node-01 MAINT\n"},
      {"goes_on_at_the_drains_deadline",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
         return records;
       }(),
       busy, absl::Seconds(17), "enter node-01 MAINT\n"},
      {"people_get_the_time_that_they_were_promised", Draining(absl::Seconds(30), absl::ZeroDuration()), drained,
       absl::Seconds(36), ""},
      {"and_no_more", Draining(absl::Seconds(30), absl::ZeroDuration()), drained, absl::Seconds(37),
       "enter node-01 MAINT\n"},
      {"the_probes_users_are_none_to_wait_for",
       [] {
         auto records = Draining(absl::ZeroDuration(), absl::Seconds(20));
         records.pop_back();
         return records;
       }(),
       drained, absl::Seconds(10), "reach DRAIN\ntraffic new users\ntraffic new users\n"},
      {"who_has_a_session_may_go_on", Draining(absl::ZeroDuration(), absl::Seconds(20)),
       [drained](ClusterView* v) {
         drained(v);
         Server(v, "node-01")->set_last_request_s(19);
       },
       absl::Seconds(40), ""},
      {"until_nobody_does", Draining(absl::ZeroDuration(), absl::Seconds(20)),
       [drained](ClusterView* v) {
         drained(v);
         Server(v, "node-01")->set_last_request_s(20);
       },
       absl::Seconds(40), "enter node-01 MAINT\n"},
      {"or_the_deadline_is_there", Draining(absl::ZeroDuration(), absl::Seconds(20)), drained, absl::Seconds(57),
       "enter node-01 MAINT\n"},
      {"a_server_not_seen_drained_is_not_drained",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(EndedWith(kDrain, v1::ActionResult::OUTCOME_DONE));
         return records;
       }(),
       nothing, kNow, ""},
      {"an_unanswered_drain_is_looked_for_first",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(Unanswered(kDrain));
         return records;
       }(),
       [](ClusterView* v) { v->load_balancers["lb-01"].fresh.lb_servers = Noon() + absl::Seconds(7); }, kNow, ""},
      {"and_repeated_where_it_is_not_seen",
       [] {
         auto records = Visiting(v1::NODE_STEP_DRAIN);
         records.push_back(Issued(kDrain, "lb-01", "node-01",
                                  ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_DRAIN), false,
                                  Noon() + absl::Seconds(7)));
         records.push_back(Unanswered(kDrain));
         return records;
       }(),
       nothing, kNow, "act d-1/node-01/drain-lb/7.2 on lb-01\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(DrainInADrill, Decides, testing::ValuesIn(CasesInADrill()), CaseName);

std::vector<DecideCase> CasesWithTwoApplications() {
  const auto healthy = [](ClusterView* view) { AddShop(view); };
  return {
      {"drains_each", Standby(v1::NODE_STEP_DRAIN), healthy, kNow,
       "act d-1/node-01/drain-lb/7.1 on lb-01\nact d-1/node-01/drain-lb2/7.1 on lb-01\n"},
      {"an_eviction_leaves_the_others_alone", Visiting(v1::NODE_STEP_DRAIN), healthy, kNow,
       "act d-1/node-01/drain-lb/7.1 on lb-01\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(DrainWithTwoApplications, Decides, testing::ValuesIn(CasesWithTwoApplications()), CaseName);

TEST(DrainedLoadTest, AnIdleDrainWaitsOnlyForAServerThatUsersCanStillReach) {
  const auto is_over = [](v1::LbServerFact::AdminState state) {
    v1::LbServerFact server;
    server.set_admin_state(state);
    DrainedLoad load({.least = absl::ZeroDuration(), .idle = absl::Minutes(5)});
    load.Add(server);
    return load.IsOver(absl::Seconds(1));
  };
  EXPECT_FALSE(is_over(v1::LbServerFact::ADMIN_STATE_DRAIN));
  EXPECT_TRUE(is_over(v1::LbServerFact::ADMIN_STATE_MAINT));
}

}  // namespace
}  // namespace jettyfleet
