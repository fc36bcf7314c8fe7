// Shows how long a node stays out of rotation after its operation has ended, and what returns it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/proto_time.h"
#include "tests/coordinator/readmission/hold_fixture.h"
#include "tests/coordinator/rolling/ended_rollout.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

class QuarantineTest : public HoldFixture {
 protected:
  void UseImplicitTest() {
    resource().clear_smoke_test();
    view().description.mutable_traffic()->set_url("http://lb-01/shop?page=1");
  }

  void SetPeersHealthy(bool is_healthy) {
    for (const char* const node : {"node-01", "node-02"}) SetHealthy(node, is_healthy);
  }

  void AddVirtualAddress() {
    v1::PrimitiveFact* const address = cib().add_primitives();
    address->set_id("vip");
    address->set_virtual_address("192.0.2.100");
    cib().add_colocations()->set_resource("vip");
    cib().mutable_colocations(0)->set_with("web-clone");
  }

  // Ends a deployment whose release has failed with real clients on node-03.
  void FailReleaseWithClients() {
    std::vector<v1::JournalRecord> records = StoppedRestart(/*has_failed=*/false);
    records[0] = FailedRollout()[0];
    v1::Action replace;
    replace.mutable_switch_archive()->set_sha256(kRolledOut);
    records[3] = Stopped(v1::StopRequested::CAUSE_BUDGET);
    records.insert(records.begin() + 3, {Issued("d-1/node-03/switch/7.1", "node-03", "node-03", replace, false, Noon()),
                                         Entered("node-03", v1::NODE_STEP_LB_READY)});
    LeaveLease();
    controller_->OnOperation(Record(std::move(records)));
    Pass();
  }
};

TEST_F(QuarantineTest, AHealthyClusterIsLeftAlone) {
  EXPECT_THAT(Pass(absl::Hours(2)), IsEmpty());
  EXPECT_THAT(cib_polls_, IsEmpty());
  EXPECT_THAT(events_, IsEmpty());
}

TEST_F(QuarantineTest, ANodeWhoseApplicationHasCrashedIsToBeRestarted) {
  Quarantine(/*has_failed=*/true);
  view().nodes.at("node-03").report.mutable_units(0)->set_active_state("failed");
  Pass(absl::Minutes(1));
  EXPECT_EQ(view().quarantined.at(0).next_command(), "jettyfleet restart c --node node-03");
}

TEST_F(QuarantineTest, AFailedNodeStaysOutUntilItPassesAfterNodeBack) {
  EXPECT_THAT(Quarantine(/*has_failed=*/true, absl::Minutes(2)), ElementsAre("maint node-03"));
  EXPECT_EQ(FromProto(last_action_.set_lb_server().duration()), absl::Minutes(30));
  EXPECT_THAT(view().quarantined.at(0).problem(), HasSubstr("GET /cart: 500"));
  EXPECT_EQ(view().quarantined.at(0).next_command(), "jettyfleet node back node-03 --cluster c");
  EXPECT_THAT(Pass(absl::Minutes(31)), ElementsAre("maint node-03", "maint node-03"));

  test_problems_["node-03"] = "GET /cart: 404";
  EXPECT_THAT(NodeBack(), ElementsAre("test node-03"));
  EXPECT_THAT(view().quarantined.at(0).problem(), HasSubstr("GET /cart: 404"));

  test_problems_.clear();
  EXPECT_THAT(NodeBack(), ElementsAre("test node-03", "ready node-03"));
  EXPECT_TRUE(last_action_.set_lb_server().until_checked());
  EXPECT_THAT(view().quarantined, IsEmpty());
}

TEST_F(QuarantineTest, TheTestGoesToThePortOfClientsIfTheHealthPageHasItsOwn) {
  resource().add_ports(8081);
  resource().mutable_health()->set_port(8081);
  Server(&view(), "node-03")->set_port(8080);
  test_problems_["node-03"] = "GET /cart: 404";
  EXPECT_THAT(Quarantine(/*has_failed=*/false), ElementsAre("test node-03"));
  EXPECT_EQ(last_action_.run_smoke_test().port(), 8080);
}

TEST_F(QuarantineTest, TheOperatorMaySkipTheTestButNotTheHealthCheck) {
  Quarantine(/*has_failed=*/true);
  SetHealthy("node-03", false);
  EXPECT_THAT(NodeBack(/*force=*/true), IsEmpty());
  SetHealthy("node-03", true);
  EXPECT_THAT(Pass(), ElementsAre("ready node-03"));
}

TEST_F(QuarantineTest, ASmokeTestDoesNotClearAReleaseThatHasFailedWithClients) {
  FailReleaseWithClients();
  EXPECT_EQ(view().quarantined.at(0).cause(), v1::QUARANTINE_CAUSE_FAILED_RELEASE);
  EXPECT_THAT(NodeBack(), IsEmpty());
  EXPECT_THAT(std::string(answer_to_node_back_.message()), HasSubstr("add --force"));
  EXPECT_THAT(NodeBack(/*force=*/true), ElementsAre("ready node-03"));
}

TEST_F(QuarantineTest, ANodeWhoseTaskOutlastsItsOperationIsTestedWhenTheTaskIsOver) {
  ReportTask(v1::MaintenanceFact::PHASE_REBOOT, /*out_by=*/"");
  EXPECT_THAT(Quarantine(/*has_failed=*/false, absl::Minutes(10)), ElementsAre("maint node-03"));
  ReportTask(v1::MaintenanceFact::PHASE_OVER, /*out_by=*/"");
  EXPECT_THAT(Pass(), ElementsAre("test node-03", "ready node-03"));
}

TEST_F(QuarantineTest, AnImplicitTestCountsIfAServingNodePassesIt) {
  UseImplicitTest();
  test_problems_["node-03"] = "GET /shop: 500";
  Quarantine(/*has_failed=*/false);
  EXPECT_EQ(last_action_.run_smoke_test().requests(0).path(), "/shop?page=1");
  EXPECT_THAT(Pass(absl::Seconds(10)), ElementsAre("test node-03", "test node-03", "test node-01"));
  EXPECT_EQ(view().quarantined.at(0).cause(), v1::QUARANTINE_CAUSE_FAILED_TEST);

  // From here on, only the very test that the node has failed returns it.
  test_problems_["node-01"] = "GET /shop: 500";
  NodeBack();
  EXPECT_THAT(Pass(absl::Minutes(5)), Not(Contains("ready node-03")));
}

TEST_F(QuarantineTest, AnImplicitTestThatNoNodePassesHoldsNoNode) {
  UseImplicitTest();
  test_problems_ = {{"node-01", "GET /shop: 421"}, {"node-02", "GET /shop: 421"}, {"node-03", "GET /shop: 421"}};
  Quarantine(/*has_failed=*/false);
  EXPECT_THAT(Pass(absl::Seconds(10)), Contains("ready node-03"));
}

TEST_F(QuarantineTest, APeerThatDoesNotAnswerClearsNoNode) {
  UseImplicitTest();
  test_problems_["node-03"] = "GET /shop: 500";
  test_problems_["node-02"] = "GET /shop: 500";
  silent_hosts_ = {"node-01"};
  Quarantine(/*has_failed=*/false);
  const Requests requests = Pass(absl::Minutes(5));
  EXPECT_THAT(requests, Contains("test node-01"));
  EXPECT_THAT(requests, Not(Contains("ready node-03")));
}

TEST_F(QuarantineTest, AFailedNodeIsALastResortAndLeavesAgainWhenItsPeersAreBack) {
  Quarantine(/*has_failed=*/true);
  SetHealthy("node-01", false);
  EXPECT_THAT(Pass(absl::Minutes(1)), IsEmpty());
  SetHealthy("node-02", false);
  EXPECT_THAT(Pass(absl::Seconds(4)), IsEmpty());
  EXPECT_THAT(Pass(absl::Seconds(2)), ElementsAre("ready node-03"));
  EXPECT_TRUE(view().quarantined.at(0).has_clients());
  EXPECT_THAT(view().quarantined.at(0).in_rotation_at(), ElementsAre("lb-01"));

  RestartCoordinator();
  EXPECT_THAT(Pass(absl::Minutes(1)), IsEmpty());
  SetPeersHealthy(true);
  EXPECT_THAT(Pass(), ElementsAre("maint node-03"));
  EXPECT_FALSE(view().quarantined.at(0).has_clients());
  EXPECT_THAT(view().quarantined.at(0).in_rotation_at(), IsEmpty());
}

TEST_F(QuarantineTest, ALastResortWaitsForMinServingPeers) {
  resource().set_min_serving(2);
  Quarantine(/*has_failed=*/true);
  SetPeersHealthy(false);
  Pass(absl::Seconds(6));
  SetHealthy("node-01", true);
  EXPECT_THAT(Pass(absl::Minutes(1)), IsEmpty());
  SetHealthy("node-02", true);
  EXPECT_THAT(Pass(), ElementsAre("maint node-03"));
}

TEST_F(QuarantineTest, ANodeThatFailsItsOwnHealthCheckIsNoLastResort) {
  Quarantine(/*has_failed=*/true);
  SetPeersHealthy(false);
  SetHealthy("node-03", false);
  EXPECT_THAT(Pass(absl::Minutes(1)), IsEmpty());
}

TEST_F(QuarantineTest, ALoadBalancerThatHasLostTheStateIsCorrected) {
  Quarantine(/*has_failed=*/true);
  for (const bool has_rebooted : {false, true}) {
    if (has_rebooted) balancer().clear_leases();
    Server(&view(), "node-03")->set_admin_state(v1::LbServerFact::ADMIN_STATE_READY);
    EXPECT_THAT(Pass(), ElementsAre("maint node-03"));
    EXPECT_THAT(balancer().leases(), SizeIs(1));
  }
}

TEST_F(QuarantineTest, ALoadBalancerThatDoesNotObeyIsShownAndAskedAgain) {
  Quarantine(/*has_failed=*/true);
  Server(&view(), "node-03")->set_admin_state(v1::LbServerFact::ADMIN_STATE_READY);
  silent_hosts_ = {"lb-01"};
  Pass(absl::Minutes(1));
  EXPECT_THAT(view().quarantined.at(0).in_rotation_at(), ElementsAre("lb-01"));
  EXPECT_THAT(events_, ElementsAre(HasSubstr("could not be kept out of service")));
  silent_hosts_.clear();
  Pass(absl::Seconds(20));
  EXPECT_FALSE(IsInRotation("node-03"));
}

TEST_F(QuarantineTest, AQuarantineOutlivesItsLeaseAndTheCoordinator) {
  Quarantine(/*has_failed=*/true);
  balancer().clear_leases();
  Server(&view(), "node-03")->set_admin_state(v1::LbServerFact::ADMIN_STATE_READY);
  RestartCoordinator();
  EXPECT_THAT(Pass(), ElementsAre("maint node-03"));
}

TEST_F(QuarantineTest, AnOperationThatEndedJustBeforeTheCoordinatorDiedIsApplied) {
  Record(StoppedRestart(/*has_failed=*/true));
  RestartCoordinator();
  EXPECT_THAT(Pass(), ElementsAre("maint node-03"));
}

TEST_F(QuarantineTest, AFullDiskDelaysOnlyTheRecord) {
  notes_.failure = absl::ResourceExhaustedError("the disk is full");
  EXPECT_THAT(Quarantine(/*has_failed=*/true, absl::Minutes(2)), ElementsAre("maint node-03"));
  notes_.failure = absl::OkStatus();
  Pass(absl::Seconds(11));
  EXPECT_THAT(notes_.notes.at("holds/c"), HasSubstr("GET /cart: 500"));
}

TEST_F(QuarantineTest, TheFirstStartAdoptsALeaseThatWasLeftOnPurpose) {
  Record(StoppedRestart(/*has_failed=*/true));
  LeaveLease(absl::Minutes(2));
  notes_.notes.clear();
  RestartCoordinator();
  EXPECT_THAT(Pass(), ElementsAre("maint node-03"));
  EXPECT_EQ(last_action_.set_lb_server().lease_id(), "jettyfleet-d-1-node-03-lb");
  EXPECT_EQ(view().quarantined.at(0).cause(), v1::QUARANTINE_CAUSE_FAILED_TEST);
}

TEST_F(QuarantineTest, TheFirstStartRevivesNoQuarantineThatHasEnded) {
  Record(StoppedRestart(/*has_failed=*/true));
  notes_.notes.clear();
  RestartCoordinator();
  EXPECT_THAT(Pass(absl::Minutes(1)), IsEmpty());
}

TEST_F(QuarantineTest, ALeaseThatWasNotLeftOnPurposeExpires) {
  std::vector<v1::JournalRecord> records = StoppedRestart(/*has_failed=*/false);
  records.erase(records.end() - 3);
  LeaveLease(absl::Minutes(1));
  controller_->OnOperation(Record(std::move(records)));
  EXPECT_THAT(Pass(absl::Minutes(1)), IsEmpty());
  EXPECT_THAT(view().quarantined, IsEmpty());
}

TEST_F(QuarantineTest, AVirtualAddressIsBannedUnlessTheNodeIsALastResort) {
  AddVirtualAddress();
  Quarantine(/*has_failed=*/true);
  Pass(absl::Seconds(5));
  ASSERT_THAT(cib().ours(), SizeIs(1));
  EXPECT_THAT(view().quarantine_bans, ElementsAre(cib().ours(0).id()));

  SetPeersHealthy(false);
  EXPECT_THAT(Pass(absl::Seconds(8)), ElementsAre("ready node-03", "unban node-03"));
  SetPeersHealthy(true);
  EXPECT_THAT(Pass(absl::Seconds(5)), ElementsAre("maint node-03", "lock", "ban vip from node-03", "unlock"));
  NodeBack();
  Pass(absl::Seconds(5));
  EXPECT_THAT(cib().ours(), IsEmpty());
}

TEST_F(QuarantineTest, ABanWaitsForTheOperationThatHasTheLock) {
  AddVirtualAddress();
  holder_ = "ro-2";
  EXPECT_THAT(Quarantine(/*has_failed=*/true), IsEmpty());
  holder_.clear();
  EXPECT_THAT(Pass(), Contains("ban vip from node-03"));
}

}  // namespace
}  // namespace jettyfleet
