// Tests which nodes lose their release marks or are brought up to date, and how often that is tried.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/rolling/rollout/releases.h"
#include "tests/coordinator/readmission/hold_fixture.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

// All three nodes serve the release "abc" after a rollout.
class NodeReleaseTest : public HoldFixture {
 protected:
  NodeReleaseTest() {
    resource().mutable_identity()->add_archives("/srv/web.war");
    cib().add_release_rules()->set_mark(MarkOf(view().description, "web", "/srv/web.war"));
    rule().set_resource("web-clone");
    rule().add_allowed("abc");
    for (const auto& [name, host] : view().nodes) {
      v1::NodeMark* const mark = rule().add_nodes();
      mark->set_node(name);
      mark->set_release("abc");
    }
    Pass();
  }

  v1::ReleaseRuleFact& rule() { return *cib().mutable_release_rules(0); }

  // Sets what the DC reports of the third instance. Its unit runs only if the role is "Started".
  void SetThirdInstance(const std::string& role) {
    InEveryView(&view(), [&role](v1::ClusterFact* fact) {
      fact->mutable_instances(2)->set_role(role);
      fact->mutable_instances(2)->clear_nodes();
      if (role != "Stopped") fact->mutable_instances(2)->add_nodes("node-03");
    });
    view().nodes.at("node-03").report.mutable_units(0)->set_active_state(role == "Started" ? "active" : "inactive");
  }

  void SetThirdNodeOnline(bool is_online) {
    SetThirdInstance("Stopped");
    InEveryView(&view(), [is_online](v1::ClusterFact* fact) { fact->mutable_nodes(2)->set_online(is_online); });
  }

  void HoldThirdNodeBack() {
    SetThirdInstance("Stopped");
    rule().mutable_nodes(2)->set_release("old");
  }

  void Reinstall() { view().nodes.at("node-03").installation_id = "second"; }

  void TakeOutAndReturn(const std::function<void()>& meanwhile) {
    SetThirdNodeOnline(false);
    ReportTask(v1::MaintenanceFact::PHASE_TASK);
    EXPECT_THAT(Pass(), ElementsAre("unmark node-03"));
    meanwhile();
    SetThirdNodeOnline(true);
    ReportTask(v1::MaintenanceFact::PHASE_OVER);
    Pass(absl::Seconds(3));
  }
};

TEST_F(NodeReleaseTest, ARebootKeepsTheMarkAndALongAbsenceDoesNot) {
  SetThirdNodeOnline(false);
  registry_->Disconnected(third_, clock_.WallNow());
  EXPECT_THAT(Pass(absl::Minutes(4)), IsEmpty());
  EXPECT_THAT(Pass(absl::Minutes(2)), ElementsAre("unmark node-03"));
  EXPECT_EQ(last_action_.mark_releases().nodes(0).release(), "");
}

TEST_F(NodeReleaseTest, NodeOutKeepsTheMarkWhileTwoReleasesServe) {
  rule().add_allowed("def");
  SetThirdNodeOnline(false);
  ReportTask(v1::MaintenanceFact::PHASE_TASK);
  EXPECT_THAT(Pass(), IsEmpty());
  rule().mutable_allowed()->RemoveLast();
  EXPECT_THAT(Pass(), ElementsAre("unmark node-03"));
}

TEST_F(NodeReleaseTest, ANodeThatHasMissedNothingMayKeepItsFiles) {
  TakeOutAndReturn([] {});
  EXPECT_EQ(work_.at(0).kind, ReleaseWork::Kind::kCatchUpOrKeepFiles);
}

TEST_F(NodeReleaseTest, ANodeThatHasMissedARolloutCatchesUp) {
  TakeOutAndReturn([this] { rule().set_allowed(0, "def"); });
  EXPECT_EQ(work_.at(0).kind, ReleaseWork::Kind::kCatchUp);
}

TEST_F(NodeReleaseTest, ANodeWithAnotherDiskCatchesUp) {
  TakeOutAndReturn([this] { Reinstall(); });
  EXPECT_EQ(work_.at(0).kind, ReleaseWork::Kind::kCatchUp);
}

TEST_F(NodeReleaseTest, ANewInstallationLosesItsMarks) {
  SetThirdNodeOnline(false);
  Reinstall();
  EXPECT_THAT(Pass(absl::Milliseconds(5)), ElementsAre("unmark node-03"));
  EXPECT_THAT(view().reinstalled, ElementsAre("node-03"));
  Pass();
  EXPECT_THAT(view().reinstalled, IsEmpty());
}

TEST_F(NodeReleaseTest, ANewInstallationThatServesIsVerifiedInstead) {
  Reinstall();
  EXPECT_THAT(Pass(), IsEmpty());
  EXPECT_EQ(work_.at(0).kind, ReleaseWork::Kind::kVerifyOrReplace);
  EXPECT_THAT(view().reinstalled, IsEmpty());
}

TEST_F(NodeReleaseTest, ANewInstallationWithAWrongReleaseIsHeldUntilThatIsReplaced) {
  result_of_work_ = absl::FailedPreconditionError("the node has a different release");
  Reinstall();
  EXPECT_THAT(Pass(), ElementsAre("maint node-03"));
  EXPECT_EQ(view().quarantined.at(0).cause(), v1::QUARANTINE_CAUSE_WRONG_RELEASE);
  EXPECT_THAT(NodeBack(), IsEmpty());

  result_of_work_ = absl::OkStatus();
  EXPECT_THAT(NodeBack(), ElementsAre("test node-03", "ready node-03"));
  EXPECT_THAT(view().reinstalled, IsEmpty());
}

TEST_F(NodeReleaseTest, ACatchUpBeginsOnceForEachNodeAndRelease) {
  HoldThirdNodeBack();
  Pass(absl::Minutes(5));
  ASSERT_THAT(work_, SizeIs(1));
  EXPECT_EQ(work_[0].node.parts[0].target, "/srv/web.war");
  EXPECT_THAT(events_, IsEmpty());
  rule().set_allowed(0, "def");
  Pass(absl::Seconds(3));
  EXPECT_THAT(work_, SizeIs(2));
}

TEST_F(NodeReleaseTest, AConfigurationAloneIsCaughtUpWithToo) {
  resource().mutable_identity()->clear_archives();
  (*resource().mutable_configuration())["base"] = "/etc/jetty9";
  rule().set_mark("jettyfleet-release-web-jetty9");
  HoldThirdNodeBack();
  Pass(absl::Seconds(3));
  EXPECT_EQ(work_.at(0).node.parts[0].target, "/etc/jetty9");
}

TEST_F(NodeReleaseTest, WhileTwoReleasesServeANodeGetsTheOneThatMostOfThemHave) {
  rule().set_allowed(0, "def");
  rule().add_allowed("abc");
  HoldThirdNodeBack();
  Pass(absl::Seconds(3));
  EXPECT_EQ(work_.at(0).node.parts[0].sha256, "abc");
}

TEST_F(NodeReleaseTest, ACatchUpBeginsAgainAtOnceForANodeThatServedMeanwhile) {
  HoldThirdNodeBack();
  for (const char* const role : {"Stopped", "Started", "Stopped"}) {
    SetThirdInstance(role);
    Pass(absl::Seconds(3));
  }
  EXPECT_THAT(work_, SizeIs(2));
}

TEST_F(NodeReleaseTest, ACatchUpWaitsUntilTheInstanceHasStopped) {
  HoldThirdNodeBack();
  SetThirdInstance("Stopping");
  Pass(absl::Minutes(1));
  EXPECT_THAT(work_, IsEmpty());
  EXPECT_GT(view().nodes.at("node-02").fresh.cluster, clock_.WallNow() - absl::Seconds(6));
}

TEST_F(NodeReleaseTest, ACatchUpWaitsWhileSomethingElseChangesTheCluster) {
  holder_ = "d-2";
  HoldThirdNodeBack();
  Pass(absl::Minutes(1));
  EXPECT_THAT(work_, IsEmpty());
  holder_.clear();
  Pass(absl::Seconds(3));
  EXPECT_THAT(work_, SizeIs(1));
}

TEST_F(NodeReleaseTest, TheCibIsReadAgainOnlyIfANodeHasNoInstance) {
  Pass(absl::Hours(1));
  EXPECT_THAT(cib_polls_, IsEmpty());
  HoldThirdNodeBack();
  Pass(absl::Seconds(10));
  EXPECT_EQ(cib_polls_["node-02"], 1);
}

TEST_F(NodeReleaseTest, ACatchUpThatCannotBeginIsReportedAndNodeBackRepeatsIt) {
  result_of_work_ = absl::FailedPreconditionError("no quorum");
  HoldThirdNodeBack();
  Pass(absl::Minutes(1));
  EXPECT_THAT(events_, ElementsAre("the node's release was not brought up to date: no quorum"));
  NodeBack();
  EXPECT_THAT(work_, SizeIs(2));
}

}  // namespace
}  // namespace jettyfleet
