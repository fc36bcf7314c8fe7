// A virtual IP leaves its node before anything else there is touched.
#include <gmock/gmock.h>

#include "common/proto_time.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/prediction/leaving_addresses.h"
#include "coordinator/rolling/prediction/predicted_harm.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

constexpr char kAway[] = "d-1/node-01/away-1/7.1";
constexpr char kAwayRule[] = "jettyfleet-d-1-node-01-ip";

v1::PredictedTransition AddressGoes(const std::string& to) {
  v1::PredictedTransition predicted = PredictionTaken().transition_predicted().predicted();
  v1::PredictedOperation* const stop = predicted.add_operations();
  stop->set_task("stop");
  stop->set_resource("vip");
  stop->set_node("node-01");
  v1::PredictedPlacement* const placement = predicted.add_placements();
  placement->set_resource("vip");
  if (!to.empty()) placement->add_nodes(to);
  return predicted;
}

void PutAddress(ClusterView* view, const std::string& node) {
  v1::PrimitiveFact* const primitive = view->nodes["node-02"].report.mutable_cib()->add_primitives();
  primitive->set_id("vip");
  primitive->set_group("front");
  primitive->set_virtual_address("10.99.0.50");
  v1::InstanceFact* const instance = Dc(view)->add_instances();
  instance->set_resource("vip");
  instance->set_agent("ocf:heartbeat:IPaddr2");
  instance->set_role("Started");
  instance->set_active(true);
  instance->add_nodes(node);
}

void KeepAddressAway(ClusterView* view) {
  v1::CibEntryFact* const rule = view->nodes["node-02"].report.mutable_cib()->add_ours();
  rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
  rule->set_id(kAwayRule);
  rule->set_node("node-01");
  *rule->mutable_ends_at() = ToProto(Noon() + absl::Minutes(3));
}

// At the beginning of the drain; `told`: the DC's agent has written the rule.
std::vector<v1::JournalRecord> LosingItsAddress(bool told) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_DRAIN);
  records.push_back(PredictionTaken());
  *records.back().mutable_transition_predicted()->mutable_predicted() = AddressGoes("node-03");
  if (!told) return records;
  v1::Action rule = EvictAction("node-01", absl::Seconds(180));
  rule.set_operation_id("d-1");
  rule.mutable_evict_node()->set_lease_id(kAwayRule);
  rule.mutable_evict_node()->set_clone("front");
  records.push_back(Issued(kAway, "node-02", "node-01", rule, false, Noon() + absl::Seconds(8)));
  records.push_back(EndedWith(kAway, v1::ActionResult::OUTCOME_DONE));
  return records;
}

TEST(AddressMoveTest, ItGoesBeforeTheDrain) {
  const auto here = [](ClusterView* view) { PutAddress(view, "node-01"); };
  ExpectDecision(
      {"by_a_rule_on_its_group", LosingItsAddress(false), here, kNow, "act " + std::string(kAway) + " on node-02\n"});
  ExpectDecision({"is_waited_for", LosingItsAddress(true),
                  [](ClusterView* view) {
                    PutAddress(view, "node-01");
                    KeepAddressAway(view);
                  },
                  kNow, ""});
  std::vector<v1::JournalRecord> resumed = LosingItsAddress(true);
  v1::Action* const lock = resumed[1].mutable_action_issued()->mutable_action();
  lock->mutable_acquire_lock()->mutable_duration()->set_seconds(3600);  // its renewals are tested elsewhere
  resumed.push_back(Resumed(absl::Seconds(70)));
  ExpectDecision({"from_the_coordinators_return_on", resumed,
                  [](ClusterView* view) {
                    PutAddress(view, "node-01");
                    KeepAddressAway(view);
                  },
                  absl::Seconds(75), ""});
  const auto there = [](ClusterView* view) {
    PutAddress(view, "node-03");
    KeepAddressAway(view);
  };
  ExpectDecision({"is_seen_elsewhere", LosingItsAddress(true), there, kNow, "reach ADDRESS_MOVED\n"});
  std::vector<v1::JournalRecord> moved = LosingItsAddress(true);
  moved.push_back(Reached("node-01", v1::NODE_STEP_ADDRESS_MOVED));
  ExpectDecision({"then_the_server_is_drained", moved, there, kNow, "act d-1/node-01/drain-lb/7.1 on lb-01\n"});
}

TEST(AddressMoveTest, TheCoordinatorItselfGoesFirstWhereItHasSomewhereToGo) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_DRAIN);
  records.push_back(PredictionTaken());
  v1::PredictedTransition* const predicted = records.back().mutable_transition_predicted()->mutable_predicted();
  v1::PredictedOperation* const stop = predicted->add_operations();
  stop->set_task("stop");
  stop->set_resource("vip");
  stop->set_node("node-01");
  const auto runs = [](const char* node) {
    return [node](ClusterView* view) {
      PutAddress(view, node);
      v1::PrimitiveFact& service = *view->nodes["node-02"].report.mutable_cib()->mutable_primitives()->rbegin();
      service.clear_virtual_address();
      service.set_type("jettyfleet-coordinator");
    };
  };
  const std::string drains = "act d-1/node-01/drain-lb/7.1 on lb-01\n";
  ExpectDecision({"it_stops_and_comes_back", records, runs("node-01"), kNow, drains});
  v1::PredictedOperation* const start = predicted->add_operations();
  start->set_task("start");
  start->set_resource("vip");
  start->set_node("node-03");
  ExpectDecision(
      {"it_goes_on_elsewhere", records, runs("node-01"), kNow, "act " + std::string(kAway) + " on node-02\n"});
  ExpectDecision({"it_is_elsewhere", records, runs("node-02"), kNow, drains});
}

TEST(AddressMoveTest, ItsRuleIsNotTheNodesOwn) {
  const std::vector<Lease> leases = LeasesOf(OperationFrom(LosingItsAddress(true), Noon()));
  ASSERT_EQ(leases.size(), 1u);
  EXPECT_EQ(leases[0].kind, LeaseKind::kAddressBan);
  v1::CibEntryFact rule;
  rule.set_id(kAwayRule);
  rule.set_node("node-01");
  EXPECT_EQ(OperationOf(rule), "d-1");
}

TEST(AddressMoveTest, NowhereToGoIsHarm) {
  ClusterView view = HealthyView();
  PutAddress(&view, "node-01");
  EXPECT_EQ(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view, AddressGoes("node-03"), false), "");
  EXPECT_THAT(PredictedHarm(EvictSpec(), PolicyOf(EvictSpec()), view, AddressGoes(""), false),
              testing::HasSubstr("vip (10.99.0.50) would run nowhere"));
  HostView& balancer = view.load_balancers["node-01"];
  balancer.connected = true;
  balancer.report.add_lb_servers()->set_current_sessions(3);
  balancer.report.add_lb_servers()->set_current_sessions(4);
  const std::vector<LeavingAddress> leaving = VirtualIpsLeavingNode(view, AddressGoes("node-03"));
  ASSERT_EQ(leaving.size(), 1u);
  EXPECT_EQ(leaving[0].move.under_way(), 7u);
  EXPECT_EQ(leaving[0].to, "node-03");
}

}  // namespace
}  // namespace jettyfleet
