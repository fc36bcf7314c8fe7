// A unit that stops slowly: first the freeze on the node, then the rule that has Pacemaker stop it.

#include "coordinator/rolling/fault/slow_stop.h"

#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

constexpr char kLook[] = "d-1/node-01/means/7.1";
constexpr char kFreeze[] = "d-1/node-01/slow-stop/7.1";

enum class Asked { kNothing, kMeans, kFreeze };

std::vector<v1::JournalRecord> Leaving(Asked asked, v1::ActionResult::Outcome froze = v1::ActionResult::OUTCOME_DONE) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_ACT);
  records[0].mutable_operation_began()->mutable_spec()->set_scenario(v1::SCENARIO_SLOW_STOP);
  if (asked == Asked::kNothing) return records;
  v1::Action look;
  look.mutable_look_at_fault_means()->set_unit("jetty9");
  records.push_back(Issued(kLook, "node-01", "node-01", look, false, Noon() + absl::Seconds(14)));
  records.push_back(EndedWith(kLook, v1::ActionResult::OUTCOME_DONE));
  v1::FaultMeans* const means = records.back().mutable_action_ended()->mutable_result()->mutable_fault_means();
  *means->mutable_stop_timeout() = ToProto(absl::Seconds(90));
  if (asked == Asked::kMeans) return records;
  v1::Action freeze;
  freeze.mutable_freeze_unit()->set_lease_id("jettyfleet-d-1-node-01-fault");
  freeze.mutable_freeze_unit()->set_while_stopping(true);
  *freeze.mutable_freeze_unit()->mutable_duration() = ToProto(absl::Seconds(60));
  records.push_back(Issued(kFreeze, "node-01", "node-01", freeze, false, Noon() + absl::Seconds(15)));
  records.push_back(EndedWith(kFreeze, froze));
  return records;
}

std::vector<v1::JournalRecord> FreezeRefusedInTransition() {
  std::vector<v1::JournalRecord> records = Leaving(Asked::kFreeze, v1::ActionResult::OUTCOME_REFUSED);
  records.back().mutable_action_ended()->mutable_result()->set_in_transition(true);
  return records;
}

void OutOfRotation(ClusterView* view) { Put(view, v1::LbServerFact::ADMIN_STATE_MAINT, 0); }

std::vector<DecideCase> Cases() {
  return {
      {"its_stop_timeout_is_asked_for", Leaving(Asked::kNothing), OutOfRotation, kNow,
       "act d-1/node-01/means/7.1 on node-01\n"},
      {"the_freeze_comes_first", Leaving(Asked::kMeans), OutOfRotation, kNow,
       "act d-1/node-01/slow-stop/7.1 on node-01\n"},
      {"then_pacemaker_stops_it", Leaving(Asked::kFreeze), OutOfRotation, kNow, "act d-1/node-01/act/7.1 on node-02\n"},
      {"a_refused_freeze_stops_the_drill", Leaving(Asked::kFreeze, v1::ActionResult::OUTCOME_REFUSED), OutOfRotation,
       kNow, "stop ACTION_FAILED: action d-1/node-01/slow-stop/7.1 on node-01: refused\n"},
      {"a_freeze_that_met_a_transition_waits_for_its_end", FreezeRefusedInTransition(),
       [](ClusterView* view) {
         OutOfRotation(view);
         Dc(view)->set_idle(v1::ANSWER_NO);
       },
       kNow, ""},
      {"a_freeze_that_met_a_transition_is_sent_again", FreezeRefusedInTransition(), OutOfRotation, kNow,
       "act d-1/node-01/slow-stop/7.2 on node-01\n"},
  };
}

class SlowStopDecision : public testing::TestWithParam<DecideCase> {};
TEST_P(SlowStopDecision, AsTheCaseSays) { ExpectDecision(GetParam()); }
INSTANTIATE_TEST_SUITE_P(Cases, SlowStopDecision, testing::ValuesIn(Cases()),
                         [](const auto& info) { return std::string(info.param.name); });

struct TimeoutCase {
  const char* name;
  const char* of_operation;
  const char* by_default;
  absl::Duration timeout;
};
class SlowStopTimeout : public testing::TestWithParam<TimeoutCase> {};

TEST_P(SlowStopTimeout, IsAsTheCibSays) {
  ClusterView view = HealthyView();
  v1::PrimitiveFact* const primitive = view.nodes["node-02"].report.mutable_cib()->add_primitives();
  primitive->set_id("web");
  const auto add = [](const char* timeout, v1::OperationFact* stop) {
    stop->set_name("stop");
    stop->set_timeout(timeout);
  };
  if (*GetParam().of_operation != '\0') add(GetParam().of_operation, primitive->add_operations());
  if (*GetParam().by_default != '\0') add(GetParam().by_default, primitive->add_operation_defaults());
  EXPECT_EQ(StopTimeout(view, view.description.resources(0)), GetParam().timeout);
}

INSTANTIATE_TEST_SUITE_P(Cib, SlowStopTimeout,
                         testing::ValuesIn(std::vector<TimeoutCase>{
                             {"of_the_operation", "100s", "30s", absl::Seconds(100)},
                             {"plain_seconds", "45", "", absl::Seconds(45)},
                             {"minutes", "2min", "", absl::Minutes(2)},
                             {"hours", "1hr", "", absl::Hours(1)},
                             {"by_default", "", "30s", absl::Seconds(30)},
                             {"pacemakers_own", "", "", absl::Seconds(20)},
                             {"unreadable", "soon", "", absl::Seconds(20)},
                         }),
                         [](const auto& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace jettyfleet
