#include "coordinator/rolling/report/report.h"

#include <gtest/gtest.h>

#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/report/remarks.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

std::string RemarksText(const Operation& operation, const ClusterView& view, const v1::TrafficSummary& traffic) {
  return absl::StrJoin(Remarks(operation, Outcome(operation), view, traffic), "\n",
                       [](std::string* out, const v1::Remark& remark) { out->append(remark.text()); });
}

// The record, so many seconds after noon.
v1::JournalRecord At(int seconds, v1::JournalRecord record) {
  *record.mutable_at() = ToProto(Noon() + absl::Seconds(seconds));
  return record;
}

std::vector<v1::JournalRecord> WholeVisit() {
  return {
      At(0, Began()),
      At(0, Planned({"node-01", "node-02"})),
      At(1, Entered("node-01", v1::NODE_STEP_GATE)),
      At(10, Entered("node-01", v1::NODE_STEP_DRAIN)),
      At(13, Reached("node-01", v1::NODE_STEP_MAINT)),
      At(14, Entered("node-01", v1::NODE_STEP_ACT)),
      Issued(kAct, "node-02", "node-01", EvictAction("node-01", absl::Seconds(80)), false, Noon() + absl::Seconds(14)),
      At(15, EndedWith(kAct, v1::ActionResult::OUTCOME_DONE)),
      At(16, Reached("node-01", v1::NODE_STEP_LEAVE)),
      At(20, Entered("node-01", v1::NODE_STEP_RESTORE)),
      At(21, Reached("node-01", v1::NODE_STEP_UNIT_ACTIVE)),
      At(22, Reached("node-01", v1::NODE_STEP_CLUSTER_START)),
      At(23, Reached("node-01", v1::NODE_STEP_PORT_BOUND)),
      At(24, Reached("node-01", v1::NODE_STEP_HTTP_READY)),
      At(25, Reached("node-01", v1::NODE_STEP_CLUSTER_IDLE)),
      At(27, Reached("node-01", v1::NODE_STEP_LB_READY)),
      At(28, Entered("node-01", v1::NODE_STEP_CLUSTER_IDLE))};
}

TEST(NodeReport, MeasuresFromOneMilestoneToTheNext) {
  const Operation operation = OperationFrom(WholeVisit(), Noon());
  TrafficView traffic;
  traffic.windows["baseline"].set_requests(5);
  traffic.windows["node-01/visit"].set_requests(50);
  const v1::NodeReport report = BuildNodeReport(operation, *operation.Current(), HealthyView(), traffic);
  EXPECT_EQ(FromProto(report.began_at()), Noon() + absl::Seconds(1));
  EXPECT_EQ(FromProto(report.drain()), absl::Seconds(3));
  EXPECT_EQ(FromProto(report.leave()), absl::Seconds(2));
  EXPECT_EQ(FromProto(report.return_unit()), absl::Seconds(1));
  EXPECT_EQ(FromProto(report.return_cluster()), absl::Seconds(2));
  EXPECT_EQ(FromProto(report.return_port()), absl::Seconds(3));
  EXPECT_EQ(FromProto(report.return_http()), absl::Seconds(4));
  EXPECT_EQ(FromProto(report.return_idle()), absl::Seconds(5));
  EXPECT_EQ(FromProto(report.return_lb()), absl::Seconds(7));
  EXPECT_EQ(report.baseline().requests(), 5u);
  EXPECT_EQ(report.traffic().requests(), 50u);
  EXPECT_FALSE(report.was_dc());
}

TEST(Remarks, SayWhatARestartOfTheCoordinatorHasLeftUnchecked) {
  Operation operation = OperationFrom(WholeVisit(), Noon());
  NodeVisit& visit = operation.visits.front();
  visit.entered[v1::NODE_STEP_BASELINE] = Noon() + absl::Seconds(2);
  visit.ended = true;
  visit.report.set_step(v1::NODE_STEP_DONE);
  ClusterView view = HealthyView();
  view.description.mutable_traffic()->set_url("http://lb/");
  v1::TrafficSummary traffic;
  traffic.set_requests(100);
  const auto says = [&](const std::string& text) {
    return RemarksText(operation, view, traffic).find(text) != std::string::npos;
  };
  EXPECT_FALSE(says("sessions: "));

  operation.resumes = 1;
  operation.resumed_at = Noon() + absl::Seconds(17);
  EXPECT_TRUE(says("unknown whether sessions created before"));

  traffic.set_sessions_lost(3);
  EXPECT_TRUE(says("Without a session store"));
  view.description.mutable_resources(0)->mutable_sessions()->set_store(v1::SessionsDescription::STORE_JDBC);
  EXPECT_TRUE(says("check that every node could reach it"));
}

TEST(NodeReport, LeavesOutWhatWasNotSeen) {
  std::vector<v1::JournalRecord> records = WholeVisit();
  records.resize(5);
  const Operation operation = OperationFrom(records, Noon());
  const v1::NodeReport report = BuildNodeReport(operation, *operation.Current(), HealthyView(), {});
  EXPECT_TRUE(report.has_drain());
  EXPECT_FALSE(report.has_leave());
  EXPECT_FALSE(report.has_return_http());
  EXPECT_FALSE(report.has_traffic());
}

TEST(NodeReport, KnowsTheDcByWhereItsActWent) {
  const Operation operation = OperationFrom(
      {Began(), Entered("node-02", v1::NODE_STEP_GATE),
       Issued("d-1/node-02/act/7.1", "node-02", "node-02", EvictAction("node-02", absl::Seconds(80)), false, Noon())},
      Noon());
  EXPECT_TRUE(BuildNodeReport(operation, *operation.Current(), HealthyView(), {}).was_dc());
}

TEST(NodeReport, TellsWhomTheClusterDidNotBringBack) {
  ClusterView view = HealthyView();
  view.nodes["node-01"].report.mutable_units(0)->set_restarts(1);
  std::vector<v1::JournalRecord> records = WholeVisit();
  const auto restarted = [&](v1::Scenario scenario) {
    records[0].mutable_operation_began()->mutable_spec()->set_scenario(scenario);
    const Operation operation = OperationFrom(records, Noon());
    return BuildNodeReport(operation, *operation.Current(), view, {}).restarted_by_systemd();
  };
  EXPECT_TRUE(restarted(v1::SCENARIO_UNIT_KILL));
  EXPECT_FALSE(restarted(v1::SCENARIO_EVICT)) << "a restart of long ago";
  records.push_back(At(29, Reached("node-01", v1::NODE_STEP_NOTICED)));
  EXPECT_FALSE(restarted(v1::SCENARIO_UNIT_KILL)) << "the cluster has found its failure";
}

TEST(Report, TellsARunningOperation) {
  const v1::OperationReport report = Report(OperationFrom(WholeVisit(), Noon()), HealthyView(), {});
  EXPECT_EQ(report.state(), v1::OPERATION_STATE_RUNNING);
  EXPECT_EQ(report.current_node(), "node-01");
  ASSERT_EQ(report.nodes_size(), 2);
  EXPECT_EQ(report.nodes(0).step(), v1::NODE_STEP_CLUSTER_IDLE);
  EXPECT_EQ(report.nodes(1).node(), "node-02");
  EXPECT_EQ(report.nodes(1).step(), v1::NODE_STEP_WAITING);
  EXPECT_EQ(report.reason(), "");
}

TEST(Report, TellsThatItRestores) {
  std::vector<v1::JournalRecord> records = WholeVisit();
  records.push_back(Stopped(v1::StopRequested::CAUSE_BUDGET));
  const v1::OperationReport report = Report(OperationFrom(records, Noon()), HealthyView(), {});
  EXPECT_EQ(report.state(), v1::OPERATION_STATE_RESTORING);
  EXPECT_EQ(report.reason(), "a reason");
}

TEST(Outcome, FollowsFromTheStopAndFromWhatWasTouched) {
  EXPECT_EQ(Outcome(OperationFrom({Began()}, Noon())), v1::OPERATION_STATE_PASSED);
  EXPECT_EQ(Outcome(OperationFrom({Began(), Stopped(v1::StopRequested::CAUSE_GATE)}, Noon())),
            v1::OPERATION_STATE_REFUSED);
  EXPECT_EQ(Outcome(OperationFrom({Began(), Stopped(v1::StopRequested::CAUSE_OPERATOR)}, Noon())),
            v1::OPERATION_STATE_ABORTED);
  std::vector<v1::JournalRecord> touched = WholeVisit();
  touched.push_back(Stopped(v1::StopRequested::CAUSE_GATE));
  EXPECT_EQ(Outcome(OperationFrom(touched, Noon())), v1::OPERATION_STATE_FAILED);
}

// The application takes longer to start than it was given.
TEST(Outcome, OfARollbackIsWhatServesInTheEnd) {
  v1::JournalRecord began = Began();
  v1::RolloutSpec* const rollout = began.mutable_operation_began()->mutable_spec()->mutable_rollout();
  rollout->set_rolls_back("ro-1");
  rollout->set_target("/srv/app.war");
  rollout->add_back_to()->set_node("node-01");
  rollout->mutable_back_to(0)->set_sha256("before");
  const std::string change = "d-1/node-01/switch/7.1";
  v1::Action action;
  action.mutable_switch_archive()->set_sha256("before");
  std::vector<v1::JournalRecord> records = {began, Planned({"node-01"}), Entered("node-01", v1::NODE_STEP_LEAVE),
                                            Issued(change, "node-01", "node-01", action, false, Noon()),
                                            EndedWith(change, v1::ActionResult::OUTCOME_DONE)};
  records.back().mutable_action_ended()->mutable_result()->mutable_archive()->set_in_place_sha256("before");
  records.push_back(Stopped(v1::StopRequested::CAUSE_DEADLINE));
  EXPECT_EQ(Outcome(OperationFrom(records, Noon())), v1::OPERATION_STATE_FAILED);
  records.push_back(Reached("node-01", v1::NODE_STEP_HTTP_READY));
  EXPECT_EQ(Outcome(OperationFrom(records, Noon())), v1::OPERATION_STATE_FAILED) << "the node has no clients yet";
  records.push_back(Reached("node-01", v1::NODE_STEP_LB_READY));
  EXPECT_EQ(Outcome(OperationFrom(records, Noon())), v1::OPERATION_STATE_PASSED);
  records[0].mutable_operation_began()->mutable_spec()->mutable_rollout()->clear_rolls_back();
  EXPECT_EQ(Outcome(OperationFrom(records, Noon())), v1::OPERATION_STATE_FAILED) << "a rollout has its limits";
}

TEST(Report, HoldsWhatTheAuditsFound) {
  v1::JournalRecord audited;
  audited.mutable_audit_ended()->set_node("node-01");
  audited.mutable_audit_ended()->add_findings()->set_id("one-dc");
  audited.mutable_audit_ended()->add_surprises()->set_resource("db");
  std::vector<v1::JournalRecord> records = {Began(), Entered("node-01", v1::NODE_STEP_AUDIT), audited};
  const Operation visiting = OperationFrom(records, Noon());
  const v1::NodeReport node = BuildNodeReport(visiting, visiting.visits[0], HealthyView(), {});
  ASSERT_EQ(node.audit_size(), 1);
  EXPECT_EQ(node.audit(0).id(), "one-dc");
  ASSERT_EQ(node.surprises_size(), 1);
  EXPECT_EQ(node.surprises(0).resource(), "db");
  v1::JournalRecord ended;
  *ended.mutable_node_ended()->mutable_report() = node;
  v1::JournalRecord at_the_end;
  at_the_end.mutable_audit_ended()->add_findings()->set_id("leases");
  records.insert(records.end(), {ended, at_the_end});
  const v1::OperationReport report = Report(OperationFrom(records, Noon()), HealthyView(), {});
  ASSERT_EQ(report.audit_size(), 1);
  EXPECT_EQ(report.audit(0).id(), "leases");
  EXPECT_EQ(report.nodes(0).audit_size(), 1);
}

TEST(Remarks, SayWhatTheNumbersDoNot) {
  v1::JournalRecord resumed;
  resumed.mutable_operation_resumed();
  std::vector<v1::JournalRecord> records = WholeVisit();
  records.push_back(At(30, resumed));
  ClusterView view = HealthyView();
  EXPECT_NE(RemarksText(OperationFrom(records, Noon()), view, {}).find("no traffic was sent"), std::string::npos);
  view.description.mutable_traffic()->set_url("http://lb-01/");
  v1::TrafficSummary traffic;
  traffic.set_sessions_lost(4);
  traffic.set_stood_still_ms(60'400);
  const std::string text = RemarksText(OperationFrom(records, Noon()), view, traffic);
  EXPECT_NE(text.find("4 lost"), std::string::npos) << text;
  EXPECT_NE(text.find("keeps sessions in memory"), std::string::npos) << text;
  EXPECT_NE(text.find("restarted during the operation (1 time)"), std::string::npos) << text;
  EXPECT_NE(text.find("the coordinator was paused for 1m (its"), std::string::npos) << text;
}

TEST(Remarks, OfANodeThatServedNobodyNameNoBalance) {
  Operation operation = OperationFrom(WholeVisit(), Noon());
  (*operation.visits.at(0).report.mutable_baseline()->mutable_by_node())["node-02"].set_answers(50);
  const auto remarks = [&operation] { return RemarksText(operation, HealthyView(), {}); };
  EXPECT_NE(remarks().find("as happens with 'balance source'"), std::string::npos) << remarks();
  operation.visits.at(0).health = v1::NODE_HEALTH_SICK;
  EXPECT_EQ(remarks().find("as happens with 'balance source'"), std::string::npos) << remarks();
  operation.visits.at(0).health = v1::NODE_HEALTH_UNSPECIFIED;
  operation.spec.mutable_rollout()->mutable_task()->set_name("os-update");
  operation.policy = PolicyOf(operation.spec);
  operation.instance_nodes = {"node-03"};
  EXPECT_EQ(remarks().find("as happens with 'balance source'"), std::string::npos) << remarks();
}

TEST(Remarks, TellWhatCameBackIntoTheCib) {
  v1::Action removal;
  removal.mutable_remove_cib_lease()->set_lease_id("jettyfleet-d-1-node-01");
  const auto removed = [&removal](const std::string& id,
                                  v1::ActionResult::Outcome outcome = v1::ActionResult::OUTCOME_DONE,
                                  bool written_back = false) -> std::vector<v1::JournalRecord> {
    v1::JournalRecord ended = EndedWith(id, outcome);
    ended.mutable_action_ended()->mutable_result()->set_written_back(written_back);
    return {Issued(id, "node-02", "node-01", removal, true, Noon() + absl::Seconds(20)), ended};
  };
  const auto remarks = [](const std::vector<v1::JournalRecord>& records) {
    return RemarksText(OperationFrom(records, Noon()), HealthyView(), {});
  };
  const std::string text = "jettyfleet-d-1-node-01 reappeared in the CIB and had to be removed a second time";
  std::vector<v1::JournalRecord> records = WholeVisit();
  for (v1::JournalRecord& record : removed("d-1/node-01/restore/7.1")) records.push_back(std::move(record));
  EXPECT_EQ(remarks(records).find(text), std::string::npos);
  for (v1::JournalRecord& record : removed("d-1/node-01/restore/7.2")) records.push_back(std::move(record));
  EXPECT_NE(remarks(records).find(text), std::string::npos);

  // While an agent removed it, so that it never saw it gone; a cibadmin that does not work is not that.
  for (const bool written_back : {false, true}) {
    records = WholeVisit();
    for (v1::JournalRecord& record :
         removed("d-1/node-01/restore/7.1", v1::ActionResult::OUTCOME_FAILED, written_back)) {
      records.push_back(std::move(record));
    }
    for (v1::JournalRecord& record : removed("d-1/node-01/restore/7.2")) records.push_back(std::move(record));
    EXPECT_EQ(remarks(records).find(text) != std::string::npos, written_back);
  }
}

}  // namespace
}  // namespace jettyfleet
