#include <algorithm>
#include <cstddef>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "tests/agent/act/actor_fixture.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kLease[] = "jettyfleet-op-1-node-01";
constexpr char kRule[] =
    "//constraints/rsc_location[@id='jettyfleet-op-1-node-01'][@rsc='jetty-clone']/"
    "rule[@id='jettyfleet-op-1-node-01-rule']"
    "[@score='-INFINITY'][expression[@attribute='#uname'][@value='node-01']]"
    "[date_expression[@operation='lt'][@end='2025-11-23T12:14:21Z']]";
constexpr char kSet[] =
    "//nodes/node[@uname='node-01']/instance_attributes[@id='jettyfleet-op-1-node-01'][@score='INFINITY']"
    "[rule/date_expression[@operation='lt'][@end='2025-11-23T12:14:21Z']][nvpair[@name='standby'][@value='on']]";

// Evict and standby have the same promises; what differs stands in tests of their own below.
class CibLeaseTest : public ActorFixture, public testing::WithParamInterface<bool> {
 protected:
  bool evict() const { return GetParam(); }
  v1::Action Act(const std::string& lease = kLease, int seconds = 60) {
    return evict() ? Evict(lease, seconds) : Standby(lease, seconds);
  }
  std::string Program() const { return evict() ? "cibadmin --create" : "cibadmin --modify"; }
  const char* Element() const { return evict() ? kRule : kSet; }
  bool InCib() const { return cluster_.Has(absl::StrCat("//*[@id='", kLease, "']")); }
};

INSTANTIATE_TEST_SUITE_P(Kinds, CibLeaseTest, testing::Values(true, false),
                         [](const auto& info) { return info.param ? "Evict" : "Standby"; });

TEST_P(CibLeaseTest, NothingIsTakenOutThatWouldNotComeBackByItself) {
  cluster_.Append("//crm_config", "<cluster_property_set id='site'><nvpair id='interval' "
                                  "name='cluster-recheck-interval' value='0s'/></cluster_property_set>");
  EXPECT_THAT(Execute(Act()), IsRefused("cluster-recheck-interval is 0"));
  EXPECT_FALSE(InCib());
  cluster_.Remove("//nvpair[@id='interval']");
  cluster_.Append("//cluster_property_set[@id='site']",
                  "<nvpair id='interval' name='cluster-recheck-interval' value='10min'/>");
  EXPECT_THAT(Execute(Act()), IsDone());
}

TEST_P(CibLeaseTest, ArmedRecordedAndUndone) {
  const v1::ActionResult result = Execute(Act());
  EXPECT_THAT(result, IsDone());
  EXPECT_EQ(FromProto(result.lease_ends_at()), absl::FromUnixSeconds(1763900061));
  EXPECT_TRUE(cluster_.Has(Element())) << cluster_.Cib();
  const std::vector<v1::LeaseFact> leases = actor_->Leases();
  ASSERT_EQ(leases.size(), 1u);
  EXPECT_EQ(leases[0].id(), kLease);
  EXPECT_EQ(leases[0].kind(), evict() ? "evict" : "standby");
  EXPECT_EQ(leases[0].target(), "node-01");
  EXPECT_EQ(leases[0].operation_id(), "op-1");
  EXPECT_EQ(leases[0].ends_at().seconds(), result.lease_ends_at().seconds());
  Restart();
  EXPECT_THAT(LeaseIds(), ElementsAre(kLease));

  EXPECT_THAT(Execute(RemoveLease()), IsDone());
  EXPECT_FALSE(InCib());
  EXPECT_THAT(LeaseIds(), IsEmpty());
  EXPECT_FALSE(std::filesystem::exists(LeasePath(kLease)));
  EXPECT_THAT(Execute(RemoveLease()), IsDone());
}

TEST_P(CibLeaseTest, RecordedBeforeTheAct) {
  bool recorded = false;
  cluster_.BeforeNext(Program(), [&] { recorded = std::filesystem::exists(LeasePath(kLease)); });
  EXPECT_THAT(Execute(Act()), IsDone());
  EXPECT_TRUE(recorded);
}

TEST_P(CibLeaseTest, QuorumIsAskedBothWaysRightBeforeTheAct) {
  EXPECT_THAT(Execute(Act()), IsDone());
  ASSERT_GE(cluster_.calls.size(), 5u);
  const std::size_t act = cluster_.calls.size() - 2;  // then the look
  EXPECT_EQ(cluster_.calls[act - 2], "crm_mon --one-shot --output-as xml");
  EXPECT_EQ(cluster_.calls[act - 1], "corosync-quorumtool -s");
}

TEST_P(CibLeaseTest, WithoutQuorumNeitherActNorUndo) {
  struct Case {
    std::function<void()> lose;
    const char* why;
  };
  const std::vector<Case> cases = {
      {[this] { cluster_.dc_has_quorum = false; }, "the partition of DC node-02"},
      {[this] { cluster_.dc_present = false; }, "no DC"},
      {[this] { cluster_.quorumtool_exit = 2; }, "partition has no quorum"},
      {[this] { cluster_.quorumtool_exit = 1; }, "corosync-quorumtool: exit 1"},
      {[this] {
         cluster_.Next("crm_mon", FakeCluster::Exit(102, "", "crm_mon: Connection to cluster failed: Not connected\n"));
       },
       "Not connected"},
      {[this] { cluster_.Next("crm_mon", FakeCluster::Hang()); }, "did not end"},
      {[this] { cluster_.Next("crm_mon", FakeCluster::Exit(0, "CLUSTER OK")); }, "no XML"},
      {[this] { cluster_.Next("crm_mon", FakeCluster::Exit(0, "<a/>")); }, "no DC"},
      {[this] { cluster_.Next("corosync-quorumtool", FakeCluster::Hang()); }, "did not end"},
  };
  ASSERT_THAT(Execute(Act("jettyfleet-in-force")), IsDone());
  ASSERT_THAT(Execute(RemoveLease("jettyfleet-in-force")), IsDone());
  for (const Case& lost : cases) {
    cluster_.dc_has_quorum = cluster_.dc_present = true;
    cluster_.quorumtool_exit = 0;
    lost.lose();
    const std::string before = cluster_.Cib();
    EXPECT_THAT(Execute(Act()), IsRefused("no quorum")) << lost.why;
    EXPECT_EQ(cluster_.Cib(), before);
    EXPECT_THAT(LeaseIds(), IsEmpty()) << "nothing was armed, so nothing is recorded";
    lost.lose();
    EXPECT_THAT(Execute(RemoveLease()), IsRefused(lost.why));
  }
}

TEST_P(CibLeaseTest, WhatCannotBeRecordedIsNotDone) {
  std::filesystem::create_directories(LeasePath(kLease) + ".new");  // in the way of writing, also for root
  EXPECT_THAT(Execute(Act()), IsRefused("nothing was changed"));
  EXPECT_FALSE(InCib());
  EXPECT_THAT(LeaseIds(), IsEmpty());
}

TEST_P(CibLeaseTest, AToolThatHangsIsTimedOutAndNoRecordStaysOfWhatIsNotInForce) {
  cluster_.Next(Program(), FakeCluster::Hang());
  EXPECT_THAT(Execute(Act()), IsTimedOut("killed"));
  EXPECT_THAT(LeaseIds(), IsEmpty());
}

TEST_P(CibLeaseTest, AnActThatHadNoTimeLeftToLookIsLookedAfterAtOnce) {
  cluster_.Next(Program(), FakeCluster::Hang());
  cluster_.BeforeNext(Program(), [this] { clock_.Advance(absl::Seconds(31)); });
  EXPECT_THAT(Execute(Act()), IsTimedOut("killed"));
  Settle();
  EXPECT_THAT(LeaseIds(), IsEmpty()) << "status would show it as in force";
}

TEST_P(CibLeaseTest, AToolThatHangsAfterItsEffectIsSeenToHaveHadIt) {
  cluster_.Next(Program(), FakeCluster::Hang(), /*after_effect=*/true);
  EXPECT_THAT(Execute(Act()), IsDone());
}

TEST_P(CibLeaseTest, AToolThatFailsIsQuotedInOneLine) {
  cluster_.Next(Program(), FakeCluster::Exit(1, "", "Warning: something\nError: unable to get cib\n\n"));
  const v1::ActionResult result = Execute(Act());
  EXPECT_THAT(result, IsFailed("exit 1: Error: unable to get cib"));
  EXPECT_THAT(result.message(), testing::Not(HasSubstr("\n")));
  EXPECT_THAT(LeaseIds(), IsEmpty());
}

TEST_P(CibLeaseTest, AToolThatPrintsGarbageIsQuotedWithoutIt) {
  cluster_.Next(Program(), FakeCluster::Exit(1, "", "\x1b[31m\xff\xfe\x01 it broke\n"));
  const v1::ActionResult result = Execute(Act());
  EXPECT_THAT(result, IsFailed("it broke"));
  for (const char c : result.message()) EXPECT_TRUE(c >= ' ' && c <= '~');
}

TEST_P(CibLeaseTest, ASuccessWithoutEffectIsAFailure) {
  cluster_.Next(Program(), FakeCluster::Exit(0));
  EXPECT_THAT(Execute(Act()), IsFailed("the CIB does not contain"));
}

TEST_P(CibLeaseTest, ACibThatCannotBeReadIsARefusalBeforeAndAFailureAfter) {
  for (const CommandResult& bad : {FakeCluster::Exit(0, "<configuration"), FakeCluster::Exit(0, "<cib/>"),
                                   FakeCluster::Exit(102, "", "Call failed: Not connected\n"), FakeCluster::Hang()}) {
    cluster_.Next("cibadmin --query", bad);
    EXPECT_THAT(Execute(Act()), Is(v1::ActionResult::OUTCOME_REFUSED, "CIB"));
  }
  EXPECT_FALSE(InCib());
  cluster_.BeforeNext(Program(), [this] { cluster_.Next("cibadmin --query", FakeCluster::Exit(0, "garbage")); });
  EXPECT_THAT(Execute(Act()), IsFailed("cannot find out"));
  EXPECT_THAT(LeaseIds(), ElementsAre(kLease));
}

TEST_P(CibLeaseTest, AnIdThatIsInForceAlreadyIsNotExtended) {
  const v1::ActionResult first = Execute(Act());
  ASSERT_THAT(first, IsDone());
  clock_.Advance(absl::Seconds(10));
  const v1::ActionResult again = Execute(Act());  // as after an agent that died before it could answer
  EXPECT_THAT(again, IsDone());
  EXPECT_EQ(again.lease_ends_at().seconds(), first.lease_ends_at().seconds());
  clock_.Advance(absl::Minutes(2));
  EXPECT_THAT(Execute(Act()), IsRefused("already in use"));
}

TEST_P(CibLeaseTest, AnIdOfAnotherNodeIsRefused) {
  ASSERT_THAT(Execute(Act()), IsDone());
  v1::Action other = Act();
  (evict() ? other.mutable_evict_node()->mutable_node() : other.mutable_standby_node()->mutable_node())
      ->assign("node-03");
  EXPECT_THAT(Execute(other), IsRefused("already in use"));
}

TEST_P(CibLeaseTest, AnUnknownNodeIsRefused) {
  v1::Action other = Act();
  (evict() ? other.mutable_evict_node()->mutable_node() : other.mutable_standby_node()->mutable_node())
      ->assign("node-09");
  EXPECT_THAT(Execute(other), IsRefused("no node node-09"));
}

TEST_P(CibLeaseTest, ADiskSoSlowThatTheEndHasPassedRefuses) {
  // Between the decision and the record.
  cluster_.BeforeNext("corosync-quorumtool", [this] { clock_.Advance(absl::Seconds(5)); });
  EXPECT_THAT(Execute(Act(kLease, 1)), IsRefused("too late"));
  EXPECT_FALSE(InCib());
  EXPECT_THAT(LeaseIds(), IsEmpty());
}

TEST_P(CibLeaseTest, ARemovalWithoutEffectIsAFailureAndTheRecordStays) {
  ASSERT_THAT(Execute(Act()), IsDone());
  cluster_.Next("cibadmin --delete", FakeCluster::Exit(0));
  const v1::ActionResult brought_back = Execute(RemoveLease());
  EXPECT_THAT(brought_back,
              IsFailed("still in the CIB, although cibadmin reported success; another pcs command"));
  EXPECT_TRUE(brought_back.written_back());
  cluster_.Next("cibadmin --delete", FakeCluster::Hang());
  const v1::ActionResult hung = Execute(RemoveLease());
  EXPECT_THAT(hung, IsTimedOut("still in the CIB"));
  EXPECT_FALSE(hung.written_back());
  EXPECT_THAT(LeaseIds(), ElementsAre(kLease));
  cluster_.Next("cibadmin --delete", FakeCluster::Exit(1, "", "Call failed: Timer expired\n"), /*after_effect=*/true);
  EXPECT_THAT(Execute(RemoveLease()), IsDone());
}

TEST_P(CibLeaseTest, RemovalTakesNothingElse) {
  ASSERT_THAT(Execute(Act()), IsDone());
  ASSERT_THAT(Execute(evict() ? Evict("jettyfleet-op-1-node-01-b") : Evict("jettyfleet-op-1-b")), IsDone());
  cluster_.Append("//constraints", R"(<rsc_location id="cli-ban-jetty-clone-on-node-01" rsc="jetty-clone"/>)");
  cluster_.Append(
      "//node[@id='1']",
      R"(<instance_attributes id="nodes-1"><nvpair id="n" name="standby" value="on"/></instance_attributes>)");
  EXPECT_THAT(Execute(RemoveLease()), IsDone());
  EXPECT_FALSE(InCib());
  EXPECT_TRUE(cluster_.Has("//rsc_location[@id='cli-ban-jetty-clone-on-node-01']"));
  EXPECT_TRUE(cluster_.Has("//instance_attributes[@id='nodes-1']"));
  EXPECT_TRUE(cluster_.Has("//rsc_location[starts-with(@id, 'jettyfleet-op-1-')]"));
}

using EvictTest = ActorFixture;

TEST_F(EvictTest, WhatOthersWriteMeanwhileStays) {
  cluster_.BeforeNext("cibadmin --create", [this] {
    cluster_.Append("//cluster_property_set", "<nvpair id='m' name='maintenance-mode' value='true'/>");
  });
  EXPECT_THAT(Execute(Evict()), IsDone());
  EXPECT_TRUE(cluster_.Has("//nvpair[@name='maintenance-mode']"));
}

TEST_F(EvictTest, ARuleOfThatIdThatComesMeanwhileIsNotChanged) {
  cluster_.BeforeNext("cibadmin --create", [this] {
    cluster_.Append("//constraints", R"(<rsc_location id="jettyfleet-op-1-node-01" rsc="jetty-clone"/>)");
  });
  EXPECT_THAT(Execute(Evict()), IsFailed("an unexpected entry"));
  EXPECT_FALSE(cluster_.Has("//rsc_location/rule"));
}

// What ends when, and how often the CIB was changed for it.
class TogetherTest : public ActorFixture {
 protected:
  v1::Action EvictOn(const std::string& node, const std::string& operation = "op-1") {
    v1::Action action = Evict(absl::StrCat("jettyfleet-", operation, "-", node));
    action.set_operation_id(operation);
    action.mutable_evict_node()->set_node(node);
    return action;
  }
  std::vector<v1::ActionResult> ExecuteAll(const std::vector<v1::Action>& actions) {
    std::vector<v1::ActionResult> results(actions.size());
    std::size_t answered = 0;
    for (std::size_t i = 0; i < actions.size(); ++i) {
      actor_->Execute(actions[i], [&results, &answered, i](v1::ActionResult result) {
        results[i] = std::move(result);
        ++answered;
      });
    }
    while (answered < actions.size()) Turn();
    return results;
  }
  int Changes(const std::string& verb) const {
    return std::count_if(cluster_.calls.begin(), cluster_.calls.end(),
                         [&verb](const std::string& call) { return absl::StartsWith(call, "cibadmin --" + verb); });
  }
};

TEST_F(TogetherTest, NodesThatAreToldTogetherLeaveAndComeBackByOneChange) {
  for (const v1::ActionResult& result : ExecuteAll({EvictOn("node-01"), EvictOn("node-03")})) {
    EXPECT_THAT(result, IsDone());
  }
  EXPECT_EQ(Changes("create"), 1);
  EXPECT_TRUE(cluster_.Has("//rsc_location[@id='jettyfleet-op-1-node-01']/rule/expression[@value='node-01']"));
  EXPECT_TRUE(cluster_.Has("//rsc_location[@id='jettyfleet-op-1-node-03']/rule/expression[@value='node-03']"));
  EXPECT_THAT(LeaseIds(), ElementsAre("jettyfleet-op-1-node-01", "jettyfleet-op-1-node-03"));

  for (const v1::ActionResult& result :
       ExecuteAll({RemoveLease("jettyfleet-op-1-node-01"), RemoveLease("jettyfleet-op-1-node-03")})) {
    EXPECT_THAT(result, IsDone());
  }
  EXPECT_EQ(Changes("delete"), 1);
  EXPECT_FALSE(cluster_.Has("//rsc_location"));
  EXPECT_THAT(LeaseIds(), IsEmpty());
}

TEST_F(TogetherTest, EachIsJudgedByItself) {
  const std::vector<v1::ActionResult> results =
      ExecuteAll({EvictOn("node-01"), EvictOn("node-09"), EvictOn("node-03", "op-2")});
  EXPECT_THAT(results[0], IsDone());
  EXPECT_THAT(results[1], IsRefused("no node node-09"));
  EXPECT_THAT(results[2], IsRefused("lock")) << "op-2 does not hold it";
  EXPECT_THAT(LeaseIds(), ElementsAre("jettyfleet-op-1-node-01"));
}

TEST_F(TogetherTest, WhatComesInBetweenKeepsItsPlace) {
  const std::vector<v1::ActionResult> results =
      ExecuteAll({EvictOn("node-01"), RemoveLease("jettyfleet-op-1-node-03"), EvictOn("node-03")});
  for (const v1::ActionResult& result : results) EXPECT_THAT(result, IsDone());
  EXPECT_EQ(Changes("create"), 2);
  EXPECT_TRUE(cluster_.Has("//rsc_location[@id='jettyfleet-op-1-node-03']"));
}

TEST_F(EvictTest, AnUnknownResourceIsRefused) {
  v1::Action action = Evict();
  action.mutable_evict_node()->set_clone("jetty2-clone");
  EXPECT_THAT(Execute(action), IsRefused("no resource jetty2-clone"));
}

TEST_F(EvictTest, AnIdOfAnotherResourceIsRefused) {
  ASSERT_THAT(Execute(Evict()), IsDone());
  v1::Action action = Evict();
  action.mutable_evict_node()->set_clone("jetty");
  EXPECT_THAT(Execute(action), IsRefused("another resource"));
}

using StandbyTest = ActorFixture;

TEST_F(StandbyTest, AnOperatorsStandbyIsLeftAlone) {
  cluster_.Append(
      "//node[@id='1']",
      R"(<instance_attributes id="nodes-1"><nvpair id="n" name="standby" value="on"/></instance_attributes>)");
  EXPECT_THAT(Execute(Standby()), IsRefused("outside jettyfleet (attribute set nodes-1)"));
  cluster_.Remove("//instance_attributes");
  cluster_.Append("//status",
                  R"(<node_state id="1" uname="node-01"><transient_attributes id="1"><instance_attributes id="status-1">
      <nvpair id="status-1-standby" name="standby" value="on"/></instance_attributes></transient_attributes></node_state>)");
  EXPECT_THAT(Execute(Standby()), IsRefused("transient standby (until reboot)"));
}

TEST_F(StandbyTest, ALeaseThatIsRenewedGetsALaterEnd) {
  const v1::ActionResult first = Execute(Standby());
  ASSERT_THAT(first, IsDone());
  clock_.Advance(absl::Seconds(30));
  v1::Action again = Standby();
  EXPECT_EQ(Execute(again).lease_ends_at().seconds(), first.lease_ends_at().seconds()) << "an answer that was lost";
  again = Standby();
  again.mutable_standby_node()->set_renews(true);
  const v1::ActionResult renewed = Execute(again);
  EXPECT_THAT(renewed, IsDone());
  EXPECT_EQ(renewed.lease_ends_at().seconds(), first.lease_ends_at().seconds() + 30);
  ASSERT_EQ(actor_->Leases().size(), 1u);
  EXPECT_EQ(actor_->Leases()[0].ends_at().seconds(), renewed.lease_ends_at().seconds());
}

TEST_F(StandbyTest, ANodeInAnOperatorsStandbyIsHeldOutBesideIt) {
  cluster_.Append(
      "//node[@id='1']",
      R"(<instance_attributes id="nodes-1"><nvpair id="n" name="standby" value="on"/></instance_attributes>)");
  v1::Action beside = Standby();
  beside.mutable_standby_node()->set_renews(true);
  EXPECT_THAT(Execute(beside), IsDone());
  EXPECT_THAT(Execute(RemoveLease()), IsDone());
  EXPECT_TRUE(cluster_.Has("//instance_attributes[@id='nodes-1']/nvpair[@value='on']"));
}

TEST_F(StandbyTest, AStandbyThatIsOffIsNobodys) {
  cluster_.Append(
      "//node[@id='1']",
      R"(<instance_attributes id="nodes-1"><nvpair id="n" name="standby" value="off"/></instance_attributes>)");
  EXPECT_THAT(Execute(Standby()), IsDone());
}

TEST_F(StandbyTest, ASetOfThatIdThatComesMeanwhileIsNotChanged) {
  cluster_.BeforeNext("cibadmin --modify", [this] {
    cluster_.Append("//node[@id='1']", R"(<instance_attributes id="jettyfleet-op-1-node-01" score="1">
        <nvpair id="jettyfleet-op-1-node-01-standby" name="standby" value="off"/></instance_attributes>)");
  });
  EXPECT_THAT(Execute(Standby()), IsFailed("an unexpected entry"));
  EXPECT_TRUE(cluster_.Has("//instance_attributes[@score='1']/nvpair[@value='off']"));
}

TEST_F(StandbyTest, OneStandbyOfOursAtATime) {
  ASSERT_THAT(Execute(Standby()), IsDone());
  EXPECT_THAT(Execute(Standby("jettyfleet-op-2-node-01")), IsRefused("already in standby"));
  clock_.Advance(absl::Minutes(2));
  EXPECT_THAT(Execute(Standby("jettyfleet-op-2-node-01")), IsDone());
}

}  // namespace
}  // namespace jettyfleet
