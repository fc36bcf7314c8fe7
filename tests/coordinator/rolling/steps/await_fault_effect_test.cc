// Tests the decisions of the step `await_fault_effect`.
#include "common/proto_time.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/fault.h"

namespace jettyfleet {
namespace {

std::vector<DecideCase> CasesWithAFault() {
  constexpr auto kKill = v1::SCENARIO_UNIT_KILL;
  constexpr auto kFreeze = v1::SCENARIO_UNIT_FREEZE;
  constexpr auto kStore = v1::SCENARIO_STORE_OUTAGE;
  constexpr auto kDisk = v1::SCENARIO_DISK_FULL;
  return {
      {"a_killed_instance_is_seen_to_end", Hit(kKill, v1::NODE_STEP_LEAVE), BeDead, kNow, "reach LEAVE\n"},
      {"or_to_have_been_started_again_already", Hit(kKill, v1::NODE_STEP_LEAVE),
       [](ClusterView* v) {
         *v->nodes["node-01"].report.mutable_units(0)->mutable_active_since() = ToProto(Noon() + absl::Seconds(9));
       },
       kNow, "reach LEAVE\n"},
      {"one_that_runs_since_before_is_not_dead", Hit(kKill, v1::NODE_STEP_LEAVE),
       [](ClusterView* v) { *v->nodes["node-01"].report.mutable_units(0)->mutable_active_since() = ToProto(Noon()); },
       kNow, ""},
      {"a_frozen_one_is_seen_to_be_deaf", Hit(kFreeze, v1::NODE_STEP_LEAVE), BeDeaf, kNow, "reach LEAVE\n"},
      {"held_until_the_balancers_have_noticed",
       With(Hit(kFreeze, v1::NODE_STEP_LEAVE), {Reached("node-01", v1::NODE_STEP_LEAVE)}),
       [](ClusterView* v) {
         HoldFault(v);
         BeDeaf(v);
       },
       kNow, ""},
      {"and_no_longer", With(Hit(kFreeze, v1::NODE_STEP_LEAVE), {Reached("node-01", v1::NODE_STEP_LEAVE)}),
       [](ClusterView* v) {
         HoldFault(v);
         BeDeaf(v);
         Server(v, "node-01")->set_status("DOWN");
       },
       kNow, "enter node-01 RESTORE\n"},
      {"what_the_cluster_ends_is_not_held",
       With(Hit(kKill, v1::NODE_STEP_LEAVE), {Reached("node-01", v1::NODE_STEP_LEAVE)}), BeDead, kNow,
       "enter node-01 RESTORE\n"},
      {"an_application_may_get_along_with_it_for_a_while", Hit(kDisk, v1::NODE_STEP_LEAVE), HoldFault, kNow, ""},
      {"and_for_good", Hit(kDisk, v1::NODE_STEP_LEAVE), HoldFault, absl::Seconds(35), "enter node-01 RESTORE\n"},
      {"or_not", Hit(kStore, v1::NODE_STEP_LEAVE),
       [](ClusterView* v) {
         HoldFault(v);
         BeDeaf(v);
       },
       kNow, "reach LEAVE\n"},
      {"which_a_load_balancers_check_need_not_notice",
       With(Hit(kStore, v1::NODE_STEP_LEAVE), {Reached("node-01", v1::NODE_STEP_LEAVE)}),
       [](ClusterView* v) {
         HoldFault(v);
         BeDeaf(v);
       },
       absl::Seconds(40), "enter node-01 RESTORE\n"},
      {"while_somebody_looks",
       With(Hit(kStore, v1::NODE_STEP_LEAVE), {Reached("node-01", v1::NODE_STEP_LEAVE), Resumed(absl::Seconds(30))}),
       [](ClusterView* v) {
         HoldFault(v);
         BeDeaf(v);
       },
       absl::Seconds(40), ""},
  };
}

INSTANTIATE_TEST_SUITE_P(AwaitFaultEffectWithAFault, Decides, testing::ValuesIn(CasesWithAFault()), CaseName);

}  // namespace
}  // namespace jettyfleet
