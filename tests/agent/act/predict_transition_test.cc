#include <filesystem>
#include <fstream>
#include <pugixml.hpp>
#include <sstream>

#include "absl/strings/str_split.h"
#include "agent/act/cib/cib_change.h"
#include "tests/agent/act/actor_fixture.h"
#include "tests/testing/files/fixture.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::HasSubstr;
using testing::StartsWith;
using testing::UnorderedElementsAre;
using Look = v1::PredictTransition;

Look About(Look::Cause cause, const std::string& resource) {
  Look look;
  look.set_cause(cause);
  look.set_node("node-02");
  look.set_resource(resource);
  return look;
}

// What an XPath finds in it.
int Count(const std::string& xml, const char* xpath) {
  pugi::xml_document document;
  EXPECT_TRUE(document.load_string(xml.c_str()));
  return static_cast<int>(document.select_nodes(xpath).size());
}

TEST(CibWithout, ANodeThatWasEmptiedReturnsWithoutItsPromotionScores) {
  const std::string cib = R"(<cib><configuration/><status>
      <node_state uname="node-01"><transient_attributes><instance_attributes>
        <nvpair name="master-db" value="5"/></instance_attributes></transient_attributes></node_state>
      <node_state uname="node-02"><transient_attributes><instance_attributes>
        <nvpair name="master-db" value="10"/></instance_attributes></transient_attributes></node_state>
      </status></cib>)";
  for (const Look::Cause cause : {Look::CAUSE_STANDBY, Look::CAUSE_NODE_LOST, Look::CAUSE_EVICTED}) {
    const std::string returned = CibWithout(About(cause, ""), cib).value_or("");
    EXPECT_EQ(Count(returned, "//nvpair[@value='5']"), 1);
    EXPECT_EQ(Count(returned, "//nvpair[@value='10']"), cause == Look::CAUSE_EVICTED ? 1 : 0);
  }
}

TEST(CibWithout, TheScoreStaysWhereEveryInstanceIsPromoted) {
  for (const std::string promoted : {"1", "2"}) {
    const std::string cib = R"(<cib><configuration><nodes><node uname="node-01"/><node uname="node-02"/></nodes>
        <resources><clone id="db-clone"><primitive id="db"/><meta_attributes>
          <nvpair name="promoted-max" value=")" +
                            promoted + R"("/></meta_attributes></clone></resources></configuration>
        <status><node_state uname="node-02"><transient_attributes><instance_attributes>
          <nvpair name="master-db" value="10"/></instance_attributes></transient_attributes></node_state></status></cib>)";
    const std::string returned = CibWithout(About(Look::CAUSE_STANDBY, ""), cib).value_or("");
    EXPECT_EQ(Count(returned, "//nvpair[@value='10']"), promoted == "2" ? 1 : 0);
  }
}

TEST(CibWith, KeepsInstancesOffTheNodeAndNothingElse) {
  const std::string healthy = ClusterFixture("cibadmin-healthy-fencing.xml");
  const struct {
    Look look;
    const char* xpath;
  } cases[] = {
      {About(Look::CAUSE_EVICTED, "jetty-clone"),
       "//constraints/rsc_location[@rsc='jetty-clone'][@node='node-02'][@score='-INFINITY']"},
      {About(Look::CAUSE_STANDBY, ""),
       "//nodes/node[@uname='node-02']/instance_attributes[@score='INFINITY']/nvpair[@name='standby'][@value='on']"},
  };
  for (const auto& test : cases) {
    const absl::StatusOr<std::string> changed = CibWith(test.look, healthy);
    ASSERT_TRUE(changed.ok()) << changed.status();
    EXPECT_EQ(Count(*changed, test.xpath), 1);
    EXPECT_EQ(Count(healthy, test.xpath), 0);
    EXPECT_EQ(Count(*changed, "//primitive"), Count(healthy, "//primitive"));
    EXPECT_EQ(Count(*changed, "//lrm_rsc_op"), Count(healthy, "//lrm_rsc_op"));
  }
  for (const Look& look : {About(Look::CAUSE_MONITOR_FAILS, "jetty"), About(Look::CAUSE_NODE_LOST, "")}) {
    const absl::StatusOr<std::string> same = CibWith(look, healthy);
    ASSERT_TRUE(same.ok()) << same.status();
    EXPECT_EQ(Count(*same, "//*"), Count(healthy, "//*"));
  }
}

TEST(CibWith, NamesWhatIsNotThere) {
  const std::string healthy = ClusterFixture("cibadmin-healthy-fencing.xml");
  Look elsewhere = About(Look::CAUSE_STANDBY, "");
  elsewhere.set_node("node-09");
  EXPECT_EQ(CibWith(elsewhere, healthy).status().message(), "the cluster has no node node-09");
  EXPECT_EQ(CibWith(About(Look::CAUSE_EVICTED, "web"), healthy).status().message(), "the cluster has no resource web");
  EXPECT_EQ(CibWith(elsewhere, "<cib").status().message(), "cibadmin printed no CIB");
}

// The judge of what pcs has done finds it done.
TEST(CibAfter, IsAsPcsWouldLeaveIt) {
  std::string cib = ClusterFixture("cibadmin-healthy-fencing.xml");
  const auto next = [&cib](const v1::Action& action) {
    EXPECT_EQ(ChangeFor(action, *CibDocument::Parse(cib)).state, CibChange::State::kNeeded);
    const absl::StatusOr<std::string> after = CibAfter(action, cib);
    ASSERT_TRUE(after.ok()) << after.status();
    const CibChange change = ChangeFor(action, *CibDocument::Parse(*after));
    EXPECT_EQ(change.state, CibChange::State::kThere) << change.what;
    cib = *after;
  };
  const auto add = [](const std::string& name, const std::string& value, auto* meta) {
    v1::MetaAttribute* const attribute = meta->Add();
    attribute->set_name(name);
    attribute->set_value(value);
  };
  v1::Action create;
  create.mutable_create_resource()->set_name("web");
  create.mutable_create_resource()->set_unit("web@blue");
  create.mutable_create_resource()->mutable_monitor_interval()->set_seconds(20);
  create.mutable_create_resource()->mutable_monitor_timeout()->set_seconds(15);
  create.mutable_create_resource()->mutable_start_timeout()->set_seconds(90);
  create.mutable_create_resource()->mutable_stop_timeout()->set_seconds(80);
  create.mutable_create_resource()->set_on_fail("fence");
  add("migration-threshold", "3", create.mutable_create_resource()->mutable_meta());
  add("target-role", "Stopped", create.mutable_create_resource()->mutable_meta());
  next(create);
  v1::Action clone;
  clone.mutable_clone_resource()->set_name("web");
  clone.mutable_clone_resource()->set_clone_max(2);
  clone.mutable_clone_resource()->set_clone_node_max(1);
  add("interleave", "true", clone.mutable_clone_resource()->mutable_meta());
  next(clone);
  v1::Action avoid;
  avoid.mutable_avoid_node()->set_id("jettyfleet-avoid-web-clone-node-03");
  avoid.mutable_avoid_node()->set_resource("web-clone");
  avoid.mutable_avoid_node()->set_node("node-03");
  next(avoid);
  v1::Action allow;
  allow.mutable_allow_node()->set_id("jettyfleet-allow-web-clone-node-02");
  allow.mutable_allow_node()->set_resource("web-clone");
  allow.mutable_allow_node()->set_node("node-02");
  next(allow);
  v1::Action start;
  start.mutable_set_meta()->set_target("web");
  add("target-role", "", start.mutable_set_meta()->mutable_meta());
  add("migration-threshold", "5", start.mutable_set_meta()->mutable_meta());
  next(start);
  EXPECT_EQ(Count(cib, "//clone[@id='web-clone']/primitive[@id='web']/meta_attributes/nvpair"), 1);
}

TEST(CibAfter, LeavesToPcsWhatOnlyPcsKnows) {
  const std::string healthy = ClusterFixture("cibadmin-healthy-fencing.xml");
  v1::Action operation;
  operation.mutable_set_operation()->set_resource("jetty");
  EXPECT_EQ(CibAfter(operation, healthy).status().code(), absl::StatusCode::kUnimplemented);
  v1::Action meta;
  meta.mutable_set_meta()->set_target("jetty");
  std::string with_rule = healthy;
  const std::size_t inside = with_rule.find('>', with_rule.find("<primitive id=\"jetty\"")) + 1;
  with_rule.insert(inside, "<meta_attributes id=\"m\"><rule id=\"r\"/></meta_attributes>");
  EXPECT_EQ(CibAfter(meta, with_rule).status().code(), absl::StatusCode::kUnimplemented);
  EXPECT_TRUE(CibAfter(meta, healthy).ok());
}

// crm_simulate-after-failure.xml: what crm_simulate saved after a failed monitor where migration-threshold is 1.
TEST(CibWithout, TakesTheCauseAwayAndNothingElse) {
  const std::string healthy = ClusterFixture("cibadmin-healthy-fencing.xml");
  for (const Look& look : {About(Look::CAUSE_EVICTED, "jetty-clone"), About(Look::CAUSE_STANDBY, "")}) {
    const absl::StatusOr<std::string> over = CibWithout(look, *CibWith(look, healthy));
    ASSERT_TRUE(over.ok()) << over.status();
    EXPECT_EQ(Count(*over, "//*"), Count(healthy, "//*"));
  }
  const std::string failed = ClusterFixture("crm_simulate-after-failure.xml");
  constexpr char kCounts[] = "//node_state[@uname='node-02']//nvpair[contains(@name, '-jetty#')]";
  constexpr char kFailures[] = "//node_state[@uname='node-02']//lrm_rsc_op[contains(@id, '_last_failure_0')]";
  ASSERT_GT(Count(failed, kCounts), 0);
  ASSERT_EQ(Count(failed, kFailures), 1);
  const absl::StatusOr<std::string> cleaned = CibWithout(About(Look::CAUSE_MONITOR_FAILS, "jetty"), failed);
  ASSERT_TRUE(cleaned.ok()) << cleaned.status();
  EXPECT_EQ(Count(*cleaned, "//*"), Count(failed, "//*") - Count(failed, kCounts) - 1);
  EXPECT_EQ(CibWithout(About(Look::CAUSE_STANDBY, ""), "").status().message(), "crm_simulate wrote no CIB");
}

TEST(MonitorInterval, IsThatOfTheHistory) {
  const std::string healthy = ClusterFixture("cibadmin-healthy-fencing.xml");
  const absl::StatusOr<std::string> interval = MonitorInterval(About(Look::CAUSE_MONITOR_FAILS, "jetty"), healthy);
  ASSERT_TRUE(interval.ok()) << interval.status();
  EXPECT_EQ(*interval, "30000");
  EXPECT_EQ(MonitorInterval(About(Look::CAUSE_MONITOR_FAILS, "web"), healthy).status().message(),
            "no monitor of web has run on node-02 yet, so its failure cannot be simulated");
  EXPECT_EQ(MonitorInterval(About(Look::CAUSE_MONITOR_FAILS, "jetty"), "no xml").status().message(),
            "cibadmin printed no CIB");
}

class PredictTransitionTest : public ActorFixture {
 protected:
  v1::ActionResult Ask(const Look& look) {
    v1::Action action = NewAction();
    *action.mutable_predict_transition() = look;
    cluster_.Next("cibadmin", FakeCluster::Exit(0, ClusterFixture("cibadmin-healthy-fencing.xml")));
    return Execute(action);
  }
  void Simulates(const std::string& fixture) {
    cluster_.BeforeNext("crm_simulate", [this] {
      const std::vector<std::string> words = absl::StrSplit(cluster_.calls.back(), ' ');
      std::ostringstream xml;
      xml << std::ifstream(words[4]).rdbuf();
      tried_ = xml.str();
      std::ofstream(words[6]) << tried_;
    });
    cluster_.Next("crm_simulate", FakeCluster::Exit(0, ClusterFixture(fixture)));
  }
  // The next crm_simulate saves the CIB with a mark, and prints what Pacemaker 3.0.0 prints for an injected event.
  void Injects() {
    cluster_.BeforeNext("crm_simulate", [this] {
      const std::vector<std::string> words = absl::StrSplit(cluster_.calls.back(), ' ');
      std::ofstream(words[5]) << std::ifstream(words[3]).rdbuf() << kInjected;
    });
    cluster_.Next("crm_simulate", FakeCluster::Exit(0, ClusterFixture("trixie/crm_simulate-injected.xml")));
  }
  static constexpr char kInjected[] = "<!-- injected -->";
  bool AnyCopyLeft() const {
    for (const auto& file : std::filesystem::directory_iterator(options_.state_dir)) {
      if (file.path().string().find("look-") != std::string::npos) return true;
    }
    return false;
  }
  std::string tried_;
};

TEST_F(PredictTransitionTest, ChangesACopyAndAsksPacemaker) {
  cluster_.quorumtool_exit = 2;  // neither quorum nor lock is needed
  Simulates("crm_simulate-move.xml");
  const v1::ActionResult result = Ask(About(Look::CAUSE_EVICTED, "jetty-clone"));
  EXPECT_THAT(result, IsDone());
  ASSERT_EQ(result.predictions_size(), 1);
  EXPECT_EQ(result.predictions(0).operations(0).task(), "stop");
  EXPECT_EQ(Count(tried_, "//rsc_location[@node='node-02']"), 1);
  EXPECT_FALSE(AnyCopyLeft());
}

TEST_F(PredictTransitionTest, TheReturnFollowsFromWhatTheCauseLedTo) {
  Look look = About(Look::CAUSE_STANDBY, "");
  look.set_and_return(true);
  Simulates("crm_simulate-standby.xml");
  Simulates("crm_simulate-standby-return.xml");
  const v1::ActionResult result = Ask(look);
  ASSERT_EQ(result.predictions_size(), 2);
  std::vector<std::string> stopped;
  for (const v1::PredictedOperation& operation : result.predictions(1).operations()) {
    if (operation.task() == "stop") stopped.push_back(operation.node());
  }
  EXPECT_THAT(stopped, UnorderedElementsAre("node-01", "node-03")) << "without interleave";
  EXPECT_EQ(Count(tried_, "//nvpair[@name='standby']"), 0) << "it is over";
  EXPECT_EQ(Count(tried_, "//lrm_rsc_op"), Count(ClusterFixture("cibadmin-healthy-fencing.xml"), "//lrm_rsc_op"));
  EXPECT_FALSE(AnyCopyLeft());
}

TEST_F(PredictTransitionTest, ALostNodeComesUpAgain) {
  Look look = About(Look::CAUSE_NODE_LOST, "");
  look.set_and_return(true);
  Injects();
  Simulates("crm_simulate-node-lost.xml");
  cluster_.Next("crm_simulate", FakeCluster::Exit(1, "", "crm_simulate: no such node\n"));
  const v1::ActionResult result = Ask(look);
  EXPECT_THAT(cluster_.calls, Contains(HasSubstr("--node-up node-02")));
  ASSERT_EQ(result.predictions_size(), 2);
  EXPECT_EQ(result.predictions(0).predicted(), v1::ANSWER_YES);
  EXPECT_THAT(result.predictions(1).error(), StartsWith("crm_simulate: "));
}

TEST_F(PredictTransitionTest, AFailedMonitorIsRecoveredFrom) {
  Injects();
  Simulates("crm_simulate-monitor-fails.xml");
  const v1::ActionResult result = Ask(About(Look::CAUSE_MONITOR_FAILS, "jetty"));
  EXPECT_THAT(cluster_.calls, Contains(HasSubstr("--op-inject jetty_monitor_30000@node-02=7")));
  EXPECT_THAT(tried_, HasSubstr(kInjected));
  ASSERT_EQ(result.predictions(0).operations_size(), 2);
  EXPECT_EQ(result.predictions(0).operations(1).task(), "start");
  EXPECT_EQ(result.predictions(0).operations(1).node(), "node-02");
}

TEST_F(PredictTransitionTest, ALostNodeIsFenced) {
  Injects();
  Simulates("crm_simulate-node-lost.xml");
  const v1::ActionResult result = Ask(About(Look::CAUSE_NODE_LOST, ""));
  EXPECT_THAT(cluster_.calls, Contains(HasSubstr("--node-fail node-02")));
  ASSERT_EQ(result.predictions(0).operations_size(), 1);
  EXPECT_EQ(result.predictions(0).operations(0).task(), "fence");
  EXPECT_EQ(result.predictions(0).operations(0).node(), "node-02");
}

TEST_F(PredictTransitionTest, WhatCannotBeToldIsUnknown) {
  const v1::ActionResult missing = Ask(About(Look::CAUSE_EVICTED, "web"));
  EXPECT_THAT(missing, IsDone());
  EXPECT_EQ(missing.predictions(0).predicted(), v1::ANSWER_UNSPECIFIED);
  EXPECT_EQ(missing.predictions(0).error(), "the cluster has no resource web");
  cluster_.Next("crm_simulate", FakeCluster::Exit(1, "", "crm_simulate: no such thing\n"));
  const v1::ActionResult broken = Ask(About(Look::CAUSE_STANDBY, ""));
  EXPECT_THAT(broken.predictions(0).error(), StartsWith("crm_simulate: "));
  EXPECT_FALSE(AnyCopyLeft());
}

TEST_F(PredictTransitionTest, FieldsAreChecked) {
  EXPECT_THAT(Ask(About(Look::CAUSE_UNSPECIFIED, "")),
              IsRefused("field cause is 0, a value that this agent does not support"));
  EXPECT_THAT(Ask(About(Look::CAUSE_STANDBY, "jetty")), IsRefused("field resource is not allowed"));
  EXPECT_THAT(Ask(About(Look::CAUSE_EVICTED, "--all")), IsRefused("field resource"));
  Look option = About(Look::CAUSE_NODE_LOST, "");
  option.set_node("--force");
  EXPECT_THAT(Ask(option), IsRefused("field node"));
}

}  // namespace
}  // namespace jettyfleet
