// Tests the decisions of the step `audit`.
#include "tests/coordinator/rolling/records/audit.h"

#include "coordinator/rolling/decide.h"
#include "tests/coordinator/rolling/decide_case.h"
#include "tests/coordinator/rolling/records/returning_node.h"

namespace jettyfleet {
namespace {

constexpr char kTable[] = "jettyfleet-d-1-node-01-fault";

// Node-01 is whole again and audited since 20 s after noon; `earlier` comes before that.
Records Auditing(Records earlier = {}) {
  Records records = With(With(Visiting(v1::NODE_STEP_BASELINE), {BaselineTaken()}), std::move(earlier));
  for (const v1::NodeStep step : {v1::NODE_STEP_CLUSTER_START, v1::NODE_STEP_UNIT_ACTIVE, v1::NODE_STEP_PORT_BOUND,
                                  v1::NODE_STEP_HTTP_READY, v1::NODE_STEP_LB_READY, v1::NODE_STEP_CLUSTER_IDLE}) {
    records.push_back(RecordedAt(absl::Seconds(19), Reached("node-01", step)));
  }
  records.push_back(RecordedAt(absl::Seconds(20), Entered("node-01", v1::NODE_STEP_AUDIT)));
  return records;
}

v1::Leftovers TableLeft() {
  v1::Leftovers left = NothingLeft();
  left.mutable_packet_filter_tables()->add_names(kTable);
  return left;
}

std::vector<DecideCase> CasesAfterAnEviction() {
  const auto nothing = [](ClusterView*) {};
  return {
      {"done_without_an_audit_where_there_is_no_baseline",
       [] {
         auto records = InRotation();
         records.push_back(Entered("node-01", v1::NODE_STEP_AUDIT));
         return records;
       }(),
       nothing, absl::Seconds(50), "node ended\ntraffic node-01/bake\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AuditAfterAnEviction, Decides, testing::ValuesIn(CasesAfterAnEviction()), CaseName);

std::vector<DecideCase> CasesWithAudits() {
  const auto nothing = [](ClusterView*) {};
  v1::JournalRecord passed;
  passed.mutable_audit_ended()->set_node("node-01");
  return {
      {"what_nobody_predicted_stops_the_operation",
       With(Auditing({PredictionTaken()}), AllLooked("node-01/after", absl::Seconds(20))),
       [](ClusterView* v) {
         for (const char* const node : {"node-01", "node-02", "node-03"}) {
           v1::ClusterFact* const fact = v->nodes[node].report.mutable_cluster();
           v1::InstanceFact* const address = fact->add_instances();
           address->set_resource("address");
           address->set_role("Started");
           address->set_active(true);
           address->add_nodes("node-03");
         }
       },
       absl::Seconds(26),
       "audit of node-01 ended\n"
       "stop AUDIT: Pacemaker did not behave as crm_simulate predicted: address on node-03 started, which was not "
       "predicted; see 'crm_mon -1' and Pacemaker's log on the DC\n"},
      {"every_node_looks_again_afterwards", Auditing(), nothing, absl::Seconds(20),
       "act d-1/node-01/after-node-01/7.1 on node-01\n"
       "act d-1/node-01/after-node-02/7.1 on node-02\n"
       "act d-1/node-01/after-node-03/7.1 on node-03\n"},
      {"an_audit_that_passes", With(Auditing(), AllLooked("node-01/after", absl::Seconds(20))), nothing,
       absl::Seconds(21), "audit of node-01 ended\n"},
      {"ends_the_visit", With(With(Auditing(), AllLooked("node-01/after", absl::Seconds(20))), {passed}), nothing,
       absl::Seconds(23), "node ended\ntraffic node-01/bake\n"},
      {"facts_from_before_do_not_count", With(Auditing(), AllLooked("node-01/after", absl::Seconds(20))),
       [](ClusterView* v) { v->nodes["node-03"].fresh.cib = Noon() + absl::Seconds(19); }, absl::Milliseconds(21500),
       ""},
      {"what_is_not_known_is_waited_for", With(Auditing(), AllLooked("node-01/after", absl::Seconds(20))),
       [](ClusterView* v) { v->load_balancers["lb-01"].connected = false; }, absl::Milliseconds(49999), ""},
      {"and_fails_at_last", With(Auditing(), AllLooked("node-01/after", absl::Seconds(20))),
       [](ClusterView* v) { v->load_balancers["lb-01"].connected = false; }, absl::Seconds(50),
       "audit of node-01 ended\n"
       "stop AUDIT: audit load-balancers (unknown): lb-01: the agent is not connected\n"},
      {"what_is_left_is_looked_at_again", With(Auditing(), AllLooked("node-01/after", absl::Seconds(20), TableLeft())),
       nothing, absl::Seconds(22), "act d-1/node-01/after-node-01/7.2 on node-01\n"},
      {"what_is_gone_then_is_gone",
       With(With(Auditing(), AllLooked("node-01/after", absl::Seconds(20), TableLeft())),
            Looked("node-01/after", "node-01", absl::Seconds(22), NothingLeft(), 2)),
       nothing, absl::Seconds(23), "audit of node-01 ended\n"},
      {"what_stays_stops_the_operation",
       With(With(Auditing(), AllLooked("node-01/after", absl::Seconds(20), TableLeft())),
            Looked("node-01/after", "node-01", absl::Seconds(24), TableLeft(), 2)),
       nothing, absl::Seconds(25),
       "audit of node-01 ended\n"
       "stop AUDIT: audit packet-filter: node-01: the node still has the nftables table jettyfleet-d-1-node-01-fault; "
       "'nft delete table inet jettyfleet-d-1-node-01-fault' on that node\n"},
      {"nothing_is_believed_from_an_earlier_audit", Auditing(AllLooked("node-01/after", absl::Seconds(10))), nothing,
       absl::Seconds(21),
       "act d-1/node-01/after-node-01/7.2 on node-01\n"
       "act d-1/node-01/after-node-02/7.2 on node-02\n"
       "act d-1/node-01/after-node-03/7.2 on node-03\n"},
  };
}

INSTANTIATE_TEST_SUITE_P(AuditWithAudits, Decides, testing::ValuesIn(CasesWithAudits()), CaseName);

std::vector<DecideCase> CasesWithAGateDeadline() {
  const auto with_gate_deadline = [](int seconds) {
    Records records = With(Auditing(), AllLooked("node-01/after", absl::Seconds(20)));
    records[0].mutable_operation_began()->mutable_spec()->mutable_gate_deadline()->set_seconds(seconds);
    return records;
  };
  const auto unknown = [](ClusterView* v) { v->load_balancers["lb-01"].connected = false; };
  const std::string fails =
      "audit of node-01 ended\nstop AUDIT: audit load-balancers (unknown): lb-01: the agent is not connected\n";
  return {
      {"a_longer_one_extends_the_wait", with_gate_deadline(35), unknown, absl::Seconds(54), ""},
      {"the_extended_wait_ends", with_gate_deadline(35), unknown, absl::Seconds(55), fails},
      {"a_shorter_one_does_not_shorten_the_wait", with_gate_deadline(5), unknown, absl::Seconds(49), ""},
  };
}

INSTANTIATE_TEST_SUITE_P(AuditWithAGateDeadline, Decides, testing::ValuesIn(CasesWithAGateDeadline()), CaseName);

TEST(Audit, ANodeThatIsAskedAgainGetsMoreTime) {
  const auto time_to_answer = [](const Records& records) {
    const absl::Time now = Noon() + absl::Seconds(22);
    const Decision decision = Decide(OperationFrom(records, Noon()), HealthyView(now), {}, now);
    return FromProto(decision.actions.at(0).action.timeout());
  };
  v1::Leftovers too_slow = NothingLeft();
  too_slow.mutable_lease_units()->set_error("systemctl list-units: timed out");
  EXPECT_EQ(time_to_answer(Auditing()), absl::Seconds(5));
  EXPECT_EQ(time_to_answer(With(Auditing(), AllLooked("node-01/after", absl::Seconds(20), too_slow))),
            absl::Seconds(20));
}

}  // namespace
}  // namespace jettyfleet
