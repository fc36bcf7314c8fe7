// These tests show that a remedy is tried on a copy of the CIB only. tests/lab/cases/advice.py uses the real tools.
#include <filesystem>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "agent/act/cib/cib_change.h"
#include "agent/act/cib/remedy_commands.h"
#include "tests/agent/act/actor_fixture.h"
#include "tests/testing/files/fixture.h"

namespace jettyfleet {
namespace {

using RemedyStep = v1::RemedyStep;

class RemedyTest : public ActorFixture {
 protected:
  v1::Action Try(RemedyStep::Kind kind, const std::string& target) {
    v1::Action action = NewAction();
    RemedyStep* const step = action.mutable_predict_actions()->mutable_remedy()->add_steps();
    step->set_kind(kind);
    step->set_target(target);
    return action;
  }

  // The next crm_simulate predicts a stop, and saves the CIB unchanged.
  void SimulateOnce() {
    cluster_.BeforeNext("crm_simulate", [this] {
      const std::vector<std::string> words = absl::StrSplit(cluster_.calls.back(), ' ');
      std::filesystem::copy_file(words[4], words[6], std::filesystem::copy_options::overwrite_existing);
    });
    cluster_.Next("crm_simulate", FakeCluster::Exit(0, ClusterFixture("crm_simulate-clone-max-2.xml")));
  }

  // The next crm_simulate is asked to inject an event, and saves the CIB unchanged.
  void InjectOnce() {
    cluster_.BeforeNext("crm_simulate", [this] {
      const std::vector<std::string> words = absl::StrSplit(cluster_.calls.back(), ' ');
      std::filesystem::copy_file(words[3], words[5], std::filesystem::copy_options::overwrite_existing);
    });
    cluster_.Next("crm_simulate", FakeCluster::Exit(0, ClusterFixture("trixie/crm_simulate-injected.xml")));
  }

  bool HasRunPcsOnTheCluster() const {
    for (const std::string& call : cluster_.calls) {
      if (absl::StartsWith(call, "pcs ") && !absl::StartsWith(call, "pcs -f ")) return true;
    }
    return false;
  }
};

TEST_F(RemedyTest, ReportsTheCommandAndWhatComesOfIt) {
  SimulateOnce();
  const std::string before = cluster_.Cib();
  const v1::RemedyTrial trial = Execute(Try(RemedyStep::KIND_INTERLEAVE_CLONE, "jetty-clone")).trial();
  ASSERT_EQ(trial.error(), "");
  EXPECT_THAT(trial.commands(), testing::ElementsAre("pcs resource meta jetty-clone interleave=true"));
  EXPECT_EQ(trial.operations(0).task(), "stop");
  EXPECT_THAT(trial.cib().DebugString(), testing::HasSubstr("interleave"));
  EXPECT_EQ(cluster_.Cib(), before);
  EXPECT_FALSE(HasRunPcsOnTheCluster());
}

TEST_F(RemedyTest, NeverStartsANodeOrCleansUp) {
  for (const auto& [kind, target] :
       {std::pair{RemedyStep::KIND_START_NODE, "node-02"}, {RemedyStep::KIND_CLEAN_UP_RESOURCE, "jetty"}}) {
    if (kind == RemedyStep::KIND_START_NODE) InjectOnce();
    SimulateOnce();
    EXPECT_EQ(Execute(Try(kind, target)).trial().commands_size(), 1);
  }
  EXPECT_THAT(cluster_.calls, testing::Each(testing::Not(testing::StartsWith("pcs"))));
  EXPECT_THAT(cluster_.calls, testing::Contains(testing::EndsWith("--node-up=node-02")));
}

TEST_F(RemedyTest, AFailedTrialHasNoCommand) {
  const v1::RemedyTrial trial = Execute(Try(RemedyStep::KIND_DELETE_CONSTRAINT, "no-such")).trial();
  EXPECT_THAT(trial.error(), testing::HasSubstr("Unable to find constraint"));
  EXPECT_EQ(trial.commands_size(), 0);
}

TEST_F(RemedyTest, RefusesATargetThatIsNoName) {
  for (const auto& [kind, target] : {std::pair{RemedyStep::KIND_END_STANDBY, "--all"},
                                     {RemedyStep::KIND_END_STANDBY, ""},
                                     {RemedyStep::KIND_ENABLE_RESOURCE, "a b"},
                                     {RemedyStep::KIND_ENABLE_FENCING, "jetty"},
                                     {RemedyStep::KIND_UNSPECIFIED, "jetty"}}) {
    EXPECT_EQ(Execute(Try(kind, target)).outcome(), v1::ActionResult::OUTCOME_REFUSED) << target;
  }
  EXPECT_THAT(cluster_.calls, testing::Each(testing::Not(testing::StartsWith("pcs"))));
}

TEST(RemedyCommands, AnOrderKeepsItsIdItsActionsAndItsOptions) {
  RemedyStep step;
  step.set_kind(RemedyStep::KIND_MAKE_ORDER_OPTIONAL);
  step.set_target("o");
  const auto commands = RemedyCommands(step, R"(<cib><configuration><constraints>
      <rsc_order id="o" first="db" first-action="promote" then="web" then-action="start" symmetrical="false"/>
      </constraints></configuration></cib>)");
  ASSERT_TRUE(commands.ok()) << commands.status();
  EXPECT_EQ(ShellLine(commands->at(0)), "pcs constraint delete o");
  EXPECT_EQ(ShellLine(commands->at(1)),
            "pcs constraint order promote db then start web kind=Optional id=o symmetrical=false");
  EXPECT_TRUE(absl::IsNotFound(RemedyCommands(step, "<cib/>").status()));
}

TEST(CibAfterCleanup, ForgetsTheFailuresOfTheWholeGroupAndOfNothingElse) {
  const auto cleaned = CibAfterCleanup("a", R"(<cib><configuration><resources>
      <group id="g"><primitive id="a"/><primitive id="b"/></group><primitive id="c"/></resources></configuration>
      <status><node_state><transient_attributes><instance_attributes>
        <nvpair name="fail-count-a#monitor_10000"/><nvpair name="fail-count-c#start_0"/>
      </instance_attributes></transient_attributes><lrm><lrm_resources>
        <lrm_resource id="a"><lrm_rsc_op id="a_last_failure_0" call-id="3" rc-code="7"/>
          <lrm_rsc_op id="a_last_0" call-id="5" rc-code="0"/></lrm_resource>
        <lrm_resource id="b"><lrm_rsc_op id="b_last_failure_0" call-id="4" rc-code="1"/>
          <lrm_rsc_op id="b_last_0" call-id="4" rc-code="1"/></lrm_resource>
      </lrm_resources></lrm></node_state></status></cib>)");
  ASSERT_TRUE(cleaned.ok()) << cleaned.status();
  for (const char* const kept : {"a_last_0", "fail-count-c"}) EXPECT_THAT(*cleaned, testing::HasSubstr(kept));
  for (const char* const gone : {"fail-count-a", "last_failure", "b_last_0"}) {
    EXPECT_THAT(*cleaned, testing::Not(testing::HasSubstr(gone)));
  }
}

}  // namespace
}  // namespace jettyfleet
