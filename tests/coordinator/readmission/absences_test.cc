// Tests what the coordinator remembers of hosts that are out by hand, and how `node back` returns them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/proto_time.h"
#include "coordinator/fleet/servers.h"
#include "tests/coordinator/readmission/hold_fixture.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

class AbsenceTest : public HoldFixture {
 protected:
  void TakeOutByHand() {
    ReportTask(v1::MaintenanceFact::PHASE_TASK);
    EXPECT_THAT(Pass(), IsEmpty());
  }

  void AddSecondBalancer() {
    *view().description.add_load_balancers() = view().description.load_balancers(0);
    view().description.mutable_load_balancers(1)->set_host("lb-02");
    view().load_balancers["lb-02"].host = "lb-02";
  }

  std::string TakeBalancerOut(const std::string& host) {
    v1::TakeBalancerOutRequest request;
    request.set_node(host);
    *request.mutable_duration() = ToProto(absl::Hours(1));
    return std::string(controller_->TakeBalancerOut("c", request, "operator test").message());
  }

  std::string ReturnBalancer(const std::string& host) {
    v1::ReturnNodeRequest request;
    request.set_node(host);
    v1::ReturnNodeResponse response;
    std::string message = "no answer";
    controller_->Return("c", request, "operator test", &response,
                        [&message](const absl::Status& answer) { message = std::string(answer.message()); });
    return message;
  }
};

TEST_F(AbsenceTest, NodeBackKeepsClientsAwayBeforeTheClusterStarts) {
  TakeOutByHand();
  EXPECT_THAT(NodeBack(), ElementsAre("maint node-03", "start node-03"));
  EXPECT_EQ(last_action_.operation_id(), kOperation);
  EXPECT_EQ(journal_.records().back().action_issued().action().id(), last_action_.id());
  EXPECT_EQ(answer_to_node_back_, absl::OkStatus());
  ReportTask(v1::MaintenanceFact::PHASE_OVER);
  EXPECT_THAT(Pass(), ElementsAre("test node-03", "ready node-03"));
  EXPECT_THAT(view().hosts_out, IsEmpty());
}

TEST_F(AbsenceTest, NodeBackDoesNotDependOnALoadBalancer) {
  TakeOutByHand();
  silent_hosts_ = {"lb-01", "node-03"};
  NodeBack();
  EXPECT_THAT(Pass(absl::Seconds(10)), Contains("start node-03"));
  Pass(absl::Seconds(10));
  Pass();
  EXPECT_THAT(std::string(answer_to_node_back_.message()), HasSubstr("did not answer"));
}

TEST_F(AbsenceTest, NodeBackIsRefusedForANodeThatIsNotOutOrNotConnected) {
  NodeBack();
  EXPECT_THAT(std::string(answer_to_node_back_.message()), HasSubstr("nobody has taken node-03 out"));
  TakeOutByHand();
  view().nodes.at("node-03").connected = false;
  EXPECT_THAT(NodeBack(), IsEmpty());
  EXPECT_THAT(std::string(answer_to_node_back_.message()), HasSubstr("switch the node on"));
}

TEST_F(AbsenceTest, ANodeThatIsOutIsDisabledAtABalancerWithoutChecks) {
  TakeOutByHand();
  view().description.mutable_load_balancers(0)->set_backend("app@nginx");
  for (v1::LbServerFact& server : *balancer().mutable_lb_servers()) server.set_backend("app@nginx");
  EXPECT_THAT(Pass(), ElementsAre("maint node-03"));
}

TEST_F(AbsenceTest, NodeOutOutlivesTheDiskAndTheCoordinator) {
  TakeOutByHand();
  v1::Hello hello;
  hello.set_installation_id("second");
  registry_->Connected(third_, hello, clock_.WallNow());
  registry_->TakeSnapshot(third_, {}, clock_.WallNow());
  EXPECT_THAT(Pass(absl::Minutes(1)), ElementsAre("restore record of node-03"));
  EXPECT_EQ(last_action_.restore_node_out().who(), "operator test");
  EXPECT_EQ(last_action_.operation_id(), kOperation);

  view().nodes.erase("node-03");
  RestartCoordinator();
  EXPECT_EQ(view().nodes.at("node-03").report.maintenance().out_by(), "operator test");
  ReportTask(v1::MaintenanceFact::PHASE_OVER);
  Pass();
  EXPECT_THAT(notes_.notes.at("holds/c"), Not(HasSubstr("operator test")));
}

TEST_F(AbsenceTest, APersonWhoRemovesTheRecordReturnsTheNode) {
  TakeOutByHand();
  registry_->TakeSnapshot(third_, {}, clock_.WallNow());
  EXPECT_THAT(Pass(), IsEmpty());
  EXPECT_THAT(view().hosts_out, IsEmpty());
}

class ReturnedBalancerTest : public AbsenceTest {
 protected:
  // `route drain node-03` has reached only lb-01.
  ReturnedBalancerTest() {
    AddSecondBalancer();
    view().load_balancers["lb-02"] = view().load_balancers.at("lb-01");
    view().load_balancers["lb-02"].host = "lb-02";
    LeaveLease(absl::Minutes(20));
    balancer().mutable_leases(0)->set_operation_id("rt-20270101-000000-abcd");
  }

  Requests ReturnAfterAMinute(const std::string& host) {
    view().load_balancers.at(host).connected = false;
    EXPECT_THAT(Pass(absl::Minutes(1)), IsEmpty());
    view().load_balancers.at(host).connected = true;
    return Pass(absl::Seconds(30));
  }
};

TEST_F(ReturnedBalancerTest, LearnsOfADrainUntilTheSameTime) {
  EXPECT_THAT(ReturnAfterAMinute("lb-02"), ElementsAre("maint node-03"));
  EXPECT_NEAR(last_action_.set_lb_server().duration().seconds(), 19 * 60, 5);
}

TEST_F(ReturnedBalancerTest, DoesNotSpreadADrainWhoseEndItHasMissed) {
  EXPECT_THAT(ReturnAfterAMinute("lb-01"), IsEmpty());
}

TEST_F(ReturnedBalancerTest, KeepsItsLastServer) {
  for (v1::LbServerFact& server : *view().load_balancers.at("lb-02").report.mutable_lb_servers()) {
    if (server.server() != "node-03") server.set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  }
  EXPECT_THAT(ReturnAfterAMinute("lb-02"), IsEmpty());
}

TEST_F(AbsenceTest, OneOfTwoBalancersMayBeOut) {
  AddSecondBalancer();
  EXPECT_THAT(TakeBalancerOut("lb-01"), HasSubstr("would have no load balancer"));
  view().description.mutable_traffic()->set_url("http://lb-02/");
  EXPECT_THAT(TakeBalancerOut("lb-02"), HasSubstr("that load balancer still receives client traffic"));
  view().description.clear_traffic();
  EXPECT_EQ(TakeBalancerOut("lb-02"), "");
  RestartCoordinator();
  EXPECT_THAT(ServersOf(view(), "node-01"), SizeIs(1));
  EXPECT_THAT(ReturnBalancer("lb-02"), HasSubstr("not connected"));
  registry_->Connected({"", "lb-02"}, {}, clock_.WallNow());
  EXPECT_EQ(ReturnBalancer("lb-02"), "");
  EXPECT_THAT(ServersOf(view(), "node-01"), SizeIs(2));
}

TEST_F(AbsenceTest, TheNotesOfEarlierVersionsAreConverted) {
  AddSecondBalancer();
  v1::MaintenanceFact record;
  record.set_operation_id(kOperation);
  record.set_phase(v1::MaintenanceFact::PHASE_TASK);
  record.set_out_by("operator test");
  notes_.notes = {{"out-by-hand/c/node-03", record.SerializeAsString()},
                  {"out-installation/c/node-03", "first"},
                  {"balancer-out/c/lb-02", record.SerializeAsString()},
                  {"installation/c/node-03", "first"},
                  {"removed-mark/c/node-03/web", "first abc"}};
  RestartCoordinator();
  EXPECT_EQ(view().hosts_out.at("node-03").out_by(), "operator test");
  EXPECT_EQ(view().hosts_out.at("lb-02").out_by(), "operator test");
  ASSERT_THAT(notes_.notes, SizeIs(1));
  v1::ClusterHolds stored;
  ASSERT_TRUE(stored.ParseFromString(notes_.notes.at("holds/c")));
  EXPECT_EQ(stored.hosts_out(0).installation_id(), "first");
  EXPECT_TRUE(stored.hosts_out(1).is_load_balancer());
  EXPECT_EQ(
      stored.installations(0).ShortDebugString(),
      R"(node: "node-03" installation_id: "first" removed_marks { resource: "web" installation_id: "first" sha256: "abc" })");
}

}  // namespace
}  // namespace jettyfleet
