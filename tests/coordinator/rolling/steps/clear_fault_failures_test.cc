// Tests the decisions of the step `clear_fault_failures`.
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/fault.h"

namespace jettyfleet {
namespace {

constexpr char kCleanup[] = "d-1/node-01/cleanup-web/7.1";

// All of the return was seen.
std::vector<v1::JournalRecord> ReturnedAfterCrash() {
  std::vector<v1::JournalRecord> records = Hit(v1::SCENARIO_UNIT_KILL, v1::NODE_STEP_RESTORE);
  for (const v1::NodeStep step : {v1::NODE_STEP_CLUSTER_START, v1::NODE_STEP_UNIT_ACTIVE, v1::NODE_STEP_PORT_BOUND,
                                  v1::NODE_STEP_HTTP_READY, v1::NODE_STEP_LB_READY}) {
    records.push_back(Reached("node-01", step));
  }
  records.push_back(Reached("node-01", v1::NODE_STEP_NOTICED));
  records.push_back(Entered("node-01", v1::NODE_STEP_CLUSTER_IDLE));
  records.push_back(Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE));
  return records;
}

v1::JournalRecord CleaningUp() {
  v1::Action cleanup;
  cleanup.mutable_cleanup_resource()->set_resource("web");
  cleanup.mutable_cleanup_resource()->set_node("node-01");
  return Issued(kCleanup, "node-02", "node-01", cleanup, false, Noon() + absl::Seconds(18));
}

std::vector<v1::JournalRecord> CleanedUpTooEarly() {
  v1::JournalRecord refused = EndedWith(kCleanup, v1::ActionResult::OUTCOME_REFUSED);
  refused.mutable_action_ended()->mutable_result()->set_in_transition(true);
  return With(ReturnedAfterCrash(), {CleaningUp(), refused});
}

std::vector<DecideCase> CasesWithAFault() {
  const auto nothing = [](ClusterView*) {};
  return {
      {"our_failure_is_cleaned_up_at_the_end", ReturnedAfterCrash(), [](ClusterView* v) { FailMonitor(v, "node-01"); },
       kNow, "act d-1/node-01/cleanup-web/7.1 on node-02\n"},
      {"a_cleanup_that_came_too_early_stops_nothing", CleanedUpTooEarly(),
       [](ClusterView* v) {
         FailMonitor(v, "node-01");
         Dc(v)->set_idle(v1::ANSWER_NO);
       },
       absl::Seconds(30), ""},
      {"and_is_asked_for_again_when_the_cluster_is_at_rest", CleanedUpTooEarly(),
       [](ClusterView* v) { FailMonitor(v, "node-01"); }, absl::Seconds(30),
       "act d-1/node-01/cleanup-web/7.2 on node-02\n"},
      {"then_it_is_audited",
       With(ReturnedAfterCrash(), {CleaningUp(), EndedWith(kCleanup, v1::ActionResult::OUTCOME_DONE)}), nothing,
       absl::Seconds(30), "enter node-01 AUDIT\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(ClearFaultFailuresWithAFault, Decides, testing::ValuesIn(CasesWithAFault()), CaseName);

}  // namespace
}  // namespace jettyfleet
