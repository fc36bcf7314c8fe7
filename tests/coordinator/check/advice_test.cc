// These tests show which commands a finding recommends, given the trials of its candidates.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/check/judge.h"
#include "coordinator/plan/remedy.h"
#include "tests/coordinator/check/healthy.h"

namespace jettyfleet {
namespace {

using testing::ContainsRegex;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using RemedyStep = v1::RemedyStep;

class AdviceTest : public testing::Test {
 protected:
  CheckResults Evaluate() const {
    CheckInput input = cluster_.Input();
    input.trials = trials_;
    return EvaluateChecks(input);
  }

  v1::Finding Find(const std::string& id) const {
    for (const v1::Finding& finding : Evaluate().findings) {
      if (finding.id() == id) return finding;
    }
    ADD_FAILURE() << "no finding " << id;
    return {};
  }

  // Adds a trial that leaves the cluster as `after` is, with one command for each step.
  v1::RemedyTrial* AddTrial(const RemedySteps& steps, HealthyCluster after = {}) {
    v1::RemedyTrial* const trial = trials_.Add();
    for (const RemedyStep& step : steps) {
      *trial->mutable_remedy()->add_steps() = step;
      trial->add_commands(absl::StrCat("pcs ", RemedyStep::Kind_Name(step.kind()), " ", step.target()));
    }
    *trial->mutable_cluster() = after.dc();
    *trial->mutable_cib() = after.cib();
    *trial->mutable_constraints() = after.inspection("node-01").constraints();
    return trial;
  }

  static void Predict(v1::RemedyTrial* trial, const char* task, const char* resource, const char* node) {
    v1::PredictedOperation* const operation = trial->add_operations();
    operation->set_task(task);
    operation->set_resource(resource);
    operation->set_node(node);
  }

  void OrderAfterDatabase(const char* first_action) {
    v1::PrimitiveFact* const database = cluster_.cib().add_primitives();
    database->set_id("db");
    database->set_clone("db-clone");
    v1::OrderFact* const order = cluster_.cib().add_orders();
    order->set_id("db-first");
    order->set_first("db-clone");
    order->set_first_action(first_action);
    order->set_then("jetty-clone");
    v1::ConstraintFact* const constraint = cluster_.inspection("node-01").add_constraints();
    constraint->set_id("db-first");
    constraint->set_kind("rsc_order");
    constraint->add_resources("db-clone");
    constraint->add_resources("jetty-clone");
  }

  static void AddBan(HealthyCluster& cluster, const char* id) {
    v1::LocationFact* const ban = cluster.cib().add_locations();
    ban->set_id(id);
    ban->set_resource("mail");
  }

  void StopJettyOnTheLastNode() {
    v1::InstanceFact* const instance = cluster_.dc().mutable_instances(3);
    instance->set_role("Stopped");
    instance->set_active(false);
    instance->clear_nodes();
  }

  const RemedyStep interleave_ = MakeStep(RemedyStep::KIND_INTERLEAVE_CLONE, "jetty-clone");
  const RemedyStep optional_ = MakeStep(RemedyStep::KIND_MAKE_ORDER_OPTIONAL, "db-first");
  HealthyCluster cluster_;
  RemedyTrials trials_;
};

TEST_F(AdviceTest, AHealthyClusterNeedsNoTrial) { EXPECT_FALSE(Evaluate().untried.has_value()); }

TEST_F(AdviceTest, NoFixedRemedyHasACommandThatChangesTheCluster) {
  const v1::ListChecksResponse list = ListOfChecks();
  for (const v1::CheckText& check : list.checks()) {
    EXPECT_THAT(check.remedy(), Not(ContainsRegex("pcs (resource|node|property|cluster|stonith c|constraint [a-z])")))
        << check.id();
  }
}

TEST_F(AdviceTest, ACommandIsPrintedOnlyAfterItsTrial) {
  OrderAfterDatabase("start");
  EXPECT_THAT(Find("resource.interleave").summary(), Not(HasSubstr("pcs")));
  EXPECT_THAT(Find("resource.interleave").remedy(),
              HasSubstr("no command is offered: interleaving jetty-clone was not"));
  ASSERT_TRUE(Evaluate().untried.has_value());
  EXPECT_EQ(Evaluate().untried->steps(0).kind(), RemedyStep::KIND_INTERLEAVE_CLONE);
  Predict(AddTrial({interleave_}), "stop", "fence", "node-01");
  EXPECT_THAT(Find("resource.interleave").commands(), ElementsAre("pcs KIND_INTERLEAVE_CLONE jetty-clone"));
  EXPECT_THAT(Find("resource.interleave").remedy(), EndsWith("\nrun: pcs KIND_INTERLEAVE_CLONE jetty-clone"));
  EXPECT_FALSE(Evaluate().untried.has_value());
}

TEST_F(AdviceTest, ACommandThatDisturbsAnyResourceIsNotPrinted) {
  OrderAfterDatabase("start");
  const struct {
    const char* task;
    const char* resource;
    const char* words;
  } kCases[] = {{"stop", "jetty:1", "would stop jetty on node-02"},
                {"stop", "part-of-a-bundle", "would stop part-of-a-bundle on node-02"},
                {"demote", "db", "would demote db on node-02"},
                {"fence", "", "would fence node-02"}};
  for (const auto& one : kCases) {
    trials_.Clear();
    Predict(AddTrial({interleave_}), one.task, one.resource, "node-02");
    EXPECT_THAT(Find("resource.interleave").commands(), IsEmpty());
    EXPECT_THAT(Find("resource.interleave").remedy(), HasSubstr(one.words));
    AddTrial({optional_});
    EXPECT_THAT(Find("resource.interleave").commands(), ElementsAre("pcs KIND_MAKE_ORDER_OPTIONAL db-first"));
  }
}

TEST_F(AdviceTest, InterleaveIsNotProposedAfterAPromotion) {
  OrderAfterDatabase("promote");
  ASSERT_TRUE(Evaluate().untried.has_value());
  EXPECT_EQ(Evaluate().untried->steps(0).kind(), RemedyStep::KIND_MAKE_ORDER_OPTIONAL);
}

TEST_F(AdviceTest, ACommandThatLeavesTheFindingIsNotPrinted) {
  cluster_.dc().mutable_nodes(1)->set_standby(true);
  AddTrial({MakeStep(RemedyStep::KIND_END_STANDBY, "node-02")}, cluster_);
  EXPECT_THAT(Find("cluster.nodes").commands(), IsEmpty());
  EXPECT_THAT(Find("cluster.nodes").remedy(), HasSubstr("ending standby mode for node-02 would not help"));
}

TEST_F(AdviceTest, AnOlderAgentOrAFailedTrialGivesNoCommand) {
  cluster_.dc().set_maintenance_mode(true);
  const v1::Remedy remedy = Evaluate().untried.value_or(v1::Remedy());
  v1::ActionResult answer;
  answer.set_outcome(v1::ActionResult::OUTCOME_DONE);
  *trials_.Add() = ReadTrial(remedy, answer);
  EXPECT_THAT(Find("cluster.maintenance").remedy(), HasSubstr("agent is too old"));
  EXPECT_THAT(Find("cluster.maintenance").commands(), IsEmpty());
  answer.set_outcome(v1::ActionResult::OUTCOME_TIMED_OUT);
  trials_[0] = ReadTrial(remedy, answer);
  EXPECT_THAT(Find("cluster.maintenance").remedy(), HasSubstr("did not answer"));
  EXPECT_THAT(Find("cluster.maintenance").commands(), IsEmpty());
}

TEST_F(AdviceTest, ATrialProvesNothingAboutAnUnmanagedClone) {
  OrderAfterDatabase("start");
  cluster_.dc().mutable_instances(1)->set_managed(false);
  AddTrial({interleave_});
  EXPECT_THAT(Find("resource.interleave").commands(), IsEmpty());
  EXPECT_THAT(Find("resource.interleave").remedy(), HasSubstr("cannot be predicted while jetty is unmanaged"));
}

TEST_F(AdviceTest, TheHarmlessPartOfARemedyIsOffered) {
  AddBan(cluster_, "cli-a");
  AddBan(cluster_, "cli-b");
  const RemedyStep a = MakeStep(RemedyStep::KIND_DELETE_CONSTRAINT, "cli-a");
  const RemedyStep b = MakeStep(RemedyStep::KIND_DELETE_CONSTRAINT, "cli-b");
  Predict(AddTrial({a, b}), "stop", "mail", "node-01");
  HealthyCluster with_b;
  AddBan(with_b, "cli-b");
  AddTrial({a}, with_b);
  EXPECT_THAT(Find("cluster.leftovers").commands(), ElementsAre("pcs KIND_DELETE_CONSTRAINT cli-a"));
  EXPECT_THAT(Find("cluster.leftovers").remedy(), HasSubstr("part of this finding"));
}

TEST_F(AdviceTest, NothingIsTriedDuringAnOperationOrForANodeThatIsOutByHand) {
  cluster_.dc().mutable_nodes(1)->set_online(false);
  EXPECT_TRUE(Evaluate().untried.has_value());
  v1::CibEntryFact* const lock = cluster_.cib().add_ours();
  lock->set_kind(v1::CibEntryFact::KIND_LOCK);
  lock->set_operation_id("ro-1");
  *lock->mutable_ends_at() = ToProto(kCheckedAt + absl::Minutes(1));
  EXPECT_FALSE(Evaluate().untried.has_value());
  EXPECT_THAT(Find("cluster.nodes").remedy(), HasSubstr("while operation ro-1"));
  cluster_.cib().clear_ours();
  v1::MaintenanceFact* const out = cluster_.node("node-02").report.mutable_maintenance();
  out->set_phase(v1::MaintenanceFact::PHASE_TASK);
  out->set_out_by("ada");
  EXPECT_FALSE(Evaluate().untried.has_value());
  EXPECT_THAT(Find("cluster.nodes").remedy(), HasSubstr("jettyfleet node back node-02"));
}

TEST_F(AdviceTest, AMissingInstanceHasACauseOrIsSaidToHaveNoKnownOne) {
  StopJettyOnTheLastNode();
  EXPECT_THAT(Find("resource.instances").remedy(), HasSubstr("the cause on node-03 is unknown"));
  EXPECT_THAT(Find("resource.instances").remedy(), Not(HasSubstr("jettyfleet status")));
  cluster_.dc().mutable_nodes(2)->set_standby(true);
  EXPECT_EQ(Find("resource.instances").evidence().rbegin()->value(), "none started: the node is in standby");
  EXPECT_THAT(Find("resource.instances").remedy(), Not(HasSubstr("unknown")));
}

TEST_F(AdviceTest, AConstraintThatHoldsAnInstanceBackIsNamedAndKept) {
  StopJettyOnTheLastNode();
  OrderAfterDatabase("start");
  AddTrial({MakeStep(RemedyStep::KIND_DELETE_CONSTRAINT, "db-first")});
  EXPECT_THAT(Find("resource.instances").remedy(),
              HasSubstr("is prevented from starting an instance by constraint db-first"));
  EXPECT_THAT(Find("resource.instances").remedy(), Not(HasSubstr("unknown")));
  EXPECT_THAT(Find("resource.instances").commands(), IsEmpty());
}

}  // namespace
}  // namespace jettyfleet
