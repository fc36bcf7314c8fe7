// Runs sequences of commands against a model of a cluster, in which every planned operation does what it says.
#include "coordinator/releases/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/result_codes.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/releases/differences.h"
#include "coordinator/releases/earlier_release.h"
#include "coordinator/releases/file_fit.h"
#include "coordinator/releases/history.h"
#include "coordinator/releases/release_names.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "coordinator/rolling/rollout/releases.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kWar[] = "/srv/app.war";
constexpr char kFolder[] = "/etc/jetty9";

// A release is known by one character, and its digest repeats that.
std::string DigestOf(char release) { return std::string(64, release); }

class ReleasePlanTest : public testing::Test {
 protected:
  ReleasePlanTest() {
    view_.description.mutable_resources(0)->mutable_identity()->add_archives(kWar);
    for (const std::string& node : nodes_) disks_[kWar][node] = DigestOf('0');
    Observe();
  }

  static v1::DrillSpec SpecOf(char release, const std::string& name = "app") {
    v1::DrillSpec spec;
    spec.set_resource("web");
    spec.set_scenario(v1::SCENARIO_ROLLOUT);
    v1::RolloutSpec* const rollout = spec.mutable_rollout();
    rollout->set_name(name);
    rollout->set_version(std::string(1, release));
    rollout->set_sha256(DigestOf(release));
    rollout->set_size(1);
    rollout->set_target(kWar);
    return spec;
  }

  absl::StatusOr<ReleasePlan> Plan(const ReleaseRequest& request) {
    const auto read = [this](const std::string& id) -> absl::StatusOr<Operation> {
      if (!journal_.contains(id)) return absl::NotFoundError(id);
      return journal_.at(id);
    };
    return PlanRelease(request, {view_, store_, read, [this](absl::Time) { return catch_ups_; }});
  }

  // Carries the operation out on `most` of its nodes, and ends it with `early_end_` if that are not all.
  Operation Run(const v1::DrillSpec& spec, std::size_t most = 3) {
    Operation operation;
    operation.id = absl::StrCat("ro-", journal_.size() + 1);
    operation.spec = spec;
    operation.policy = PolicyOf(spec);
    operation.began_at = now_ += absl::Minutes(1);
    for (const std::string& node : nodes_) {
      if (node != off_) operation.instance_nodes.push_back(node);
    }
    operation.nodes =
        spec.nodes().empty() ? operation.instance_nodes : std::vector(spec.nodes().begin(), spec.nodes().end());
    const std::vector<v1::RolloutPart> parts = PartsOf(spec.rollout());
    for (const std::string& node : NodesToStage(operation)) {
      for (std::size_t part = 0; part < parts.size(); ++part) {
        IssuedAction& staging = operation.actions.emplace_back();
        staging.purpose = StagingPurpose(operation, node, part);
        staging.ended = true;
        staging.result.set_outcome(v1::ActionResult::OUTCOME_DONE);
        staging.result.mutable_archive()->set_in_place_sha256(disks_[parts[part].target()][node]);
        marks_[parts[part].target()][node] = disks_[parts[part].target()][node];
      }
    }
    for (const std::string& node : spec.rollout().up_to_date_nodes()) std::erase(operation.nodes, node);
    for (const std::string& node : operation.nodes) {
      if (operation.visits.size() == most) break;
      NodeRun& run = operation.visits.emplace_back();
      run.node = node;
      run.reached[v1::NODE_STEP_LB_READY] = now_;
      operation.switches[node] = {.may_have_run = true, .is_in_place = true};
      for (const v1::RolloutPart& part : parts) {
        const std::string content = ContentFor(spec, node, part.target());
        if (!content.empty()) marks_[part.target()][node] = disks_[part.target()][node] = content;
      }
    }
    for (const v1::RolloutPart& part : parts) {
      if (part.size() > 0) store_.sizes[part.sha256()] = part.size();
    }
    const bool is_complete = operation.visits.size() == operation.nodes.size();
    operation.end.emplace().set_state(is_complete ? v1::OPERATION_STATE_PASSED : early_end_);
    operation.ended_at = now_ += absl::Minutes(1);
    if (!spec.rollout().catches_up()) RecordDeployment(operation, &record_);
    Observe();
    return journal_[operation.id] = operation;
  }

  void Deploy(const v1::DrillSpec& spec, std::size_t most = 3) { Run(Plan(spec)->spec, most); }
  void Deploy(const std::string& releases) {
    for (const char release : releases) Deploy(SpecOf(release));
  }

  void CatchUp(const std::string& node, char release) {
    v1::DrillSpec spec = SpecOf(release);
    spec.mutable_rollout()->set_catches_up(true);
    spec.add_nodes(node);
    off_.clear();
    catch_ups_.insert(catch_ups_.begin(), Run(spec));
  }

  // Returns the refusal's code and message, or "" if the command was accepted.
  std::string RollBack(const std::string& to = "", bool force = false) {
    v1::RollbackRolloutRequest request;
    request.set_resource("web");
    request.set_to(to);
    request.set_force(force);
    const absl::StatusOr<ReleasePlan> plan = Plan(request);
    if (!plan.ok()) return absl::StrCat(RefusalCodeName(plan.status()), " ", plan.status().message());
    if (plan->next == ReleasePlan::Next::kStart) Run(plan->spec);
    return "";
  }

  void Copy(char release, const std::vector<std::string>& nodes) {
    for (const std::string& node : nodes) disks_[kWar][node] = DigestOf(release);
    Observe();
  }

  void Observe() {
    view_.deployments.assign(record_.deployments().begin(), record_.deployments().end());
    view_.histories.assign(record_.histories().begin(), record_.histories().end());
    for (auto& [name, host] : view_.nodes) {
      host.report.mutable_cib()->clear_release_rules();
      for (const auto& [target, marks] : marks_) {
        v1::ReleaseRuleFact* const rule = host.report.mutable_cib()->add_release_rules();
        rule->set_mark(MarkOf(view_.description, "web", target));
        rule->set_resource("web-clone");
        for (const auto& [node, digest] : marks) {
          rule->add_nodes()->set_node(node);
          rule->mutable_nodes()->rbegin()->set_release(digest);
        }
      }
      host.report.clear_releases();
      for (const auto& [target, disks] : disks_) {
        if (!reports_releases_) break;
        v1::ReleaseFact* const fact = host.report.add_releases();
        fact->set_resource("web");
        fact->set_target(target);
        fact->set_sha256(disks.at(name));
      }
    }
  }

  std::string Disks(const std::string& target = kWar) {
    std::string releases;
    for (const auto& [node, digest] : disks_[target]) releases += digest[0];
    return releases;
  }

  std::vector<std::string> Differences() const { return UnaskedDifferences(view_, view_.description.resources(0)); }

  v1::ReleaseStatus Status() const {
    v1::ClusterStatus status;
    ReleaseNames().FillReleases(view_, &status);
    return status.releases(0);
  }

  const std::vector<std::string> nodes_ = {"node-01", "node-02", "node-03"};
  ClusterView view_ = HealthyView();
  v1::ClusterHolds record_;
  StoreFacts store_;
  std::map<std::string, Operation> journal_;
  std::vector<Operation> catch_ups_;
  // These two have a digest for each target and node.
  std::map<std::string, std::map<std::string, std::string>> disks_;
  std::map<std::string, std::map<std::string, std::string>> marks_;
  std::string off_;
  v1::OperationState early_end_ = v1::OPERATION_STATE_ABORTED;
  bool reports_releases_ = true;
  absl::Time now_ = Noon();
};

TEST_F(ReleasePlanTest, ARepeatedRollbackGoesBackOnce) {
  Deploy("12");
  EXPECT_EQ(RollBack(), "");
  EXPECT_THAT(RollBack(), HasSubstr("NOTHING_TO_ROLL_BACK"));
  EXPECT_EQ(Disks(), "111");
}

TEST_F(ReleasePlanTest, ADeploymentThatWasStoppedBeforeItsFirstNodeLeavesNothingToRollBack) {
  Deploy("12");
  Deploy(SpecOf('3'), /*most=*/0);
  EXPECT_THAT(RollBack(), HasSubstr("ro-3, stopped before it had changed a node"));
  EXPECT_EQ(Disks(), "222");
  EXPECT_EQ(RollBack("1"), "");
  EXPECT_EQ(Disks(), "111");
}

TEST_F(ReleasePlanTest, ADeploymentThatFailedBeforeItsFirstNodeLeavesNothingToRollBack) {
  Deploy("12");
  early_end_ = v1::OPERATION_STATE_FAILED;
  Deploy(SpecOf('3'), /*most=*/0);
  EXPECT_THAT(RollBack(), HasSubstr("NOTHING_TO_ROLL_BACK"));
  EXPECT_EQ(Disks(), "222");
}

TEST_F(ReleasePlanTest, ADeploymentVisitsOnlyTheNodesThatDiffer) {
  Deploy("1");
  Deploy(SpecOf('2'), /*most=*/1);
  EXPECT_THAT(Plan(SpecOf('2'))->spec.rollout().up_to_date_nodes(), ElementsAre("node-01"));
  Deploy("2");
  EXPECT_TRUE(IsDeployedAlready(SpecOf('2'), view_));
  view_.nodes.at("node-02").report.mutable_releases(0)->set_changed_since_start(true);
  EXPECT_THAT(Plan(SpecOf('2'))->spec.rollout().up_to_date_nodes(), ElementsAre("node-01", "node-03"));
  EXPECT_FALSE(IsDeployedAlready(SpecOf('2'), view_));
}

TEST_F(ReleasePlanTest, ARollbackAlsoUndoesTheAttemptThatADeploymentHasCompleted) {
  Deploy("1");
  Deploy(SpecOf('2'), /*most=*/1);
  Deploy("2");
  EXPECT_EQ(RollBack(), "");
  EXPECT_EQ(Disks(), "111");
}

TEST_F(ReleasePlanTest, ARollbackLeavesTheNodesAloneThatTheOperatorHadLeftOut) {
  Deploy("1");
  for (const char* const node : {"node-01", "node-02"}) {
    v1::DrillSpec spec = SpecOf('2');
    spec.add_nodes(node);
    Deploy(spec);
  }
  EXPECT_THAT(Differences(), IsEmpty());
  EXPECT_EQ(RollBack(), "");
  EXPECT_EQ(Disks(), "211");
}

TEST_F(ReleasePlanTest, ANodeThatHasCaughtUpGetsItsPeersReleaseIfItCanFetchIt) {
  for (const bool is_stored : {true, false}) {
    Deploy("1");
    off_ = "node-03";
    Deploy("23");
    CatchUp("node-03", '3');
    if (!is_stored) store_.sizes.erase(DigestOf('2'));
    EXPECT_EQ(RollBack(), "");
    EXPECT_EQ(Disks(), is_stored ? "222" : "221");
    EXPECT_EQ(Differences().size(), is_stored ? 0 : 1);
  }
}

TEST_F(ReleasePlanTest, ANodeThatHasCaughtUpGoesBackWithAllParts) {
  for (const std::string& node : nodes_) disks_[kFolder][node] = DigestOf('c');
  v1::DrillSpec spec = SpecOf('1');
  v1::RolloutPart* const part = spec.mutable_rollout()->add_also();
  part->set_target(kFolder);
  part->set_sha256(DigestOf('d'));
  off_ = "node-03";
  Deploy(spec);
  spec.mutable_rollout()->set_catches_up(true);
  spec.add_nodes("node-03");
  off_.clear();
  catch_ups_ = {Run(spec)};
  EXPECT_EQ(RollBack(), "");
  EXPECT_EQ(Disks(), "000");
  EXPECT_EQ(Disks(kFolder), "ccc");
  EXPECT_THAT(journal_.rbegin()->second.nodes, ElementsAre("node-03", "node-02", "node-01"));
}

TEST_F(ReleasePlanTest, ToResolvesAmongWhatHasServed) {
  store_.sizes[DigestOf('9')] = 1;
  v1::DrillSpec rebuilt = SpecOf('1');
  rebuilt.mutable_rollout()->set_version("1.4+11111111");
  Deploy(rebuilt);
  Deploy("23");
  EXPECT_THAT(RollBack("9"), HasSubstr("the latest that have are 3, 2, 1.4+11111111, 00000000"));
  EXPECT_THAT(RollBack("other:1.4"), HasSubstr("not known to have served"));
  EXPECT_EQ(RollBack("1.4"), "");
  EXPECT_EQ(Disks(), "111");
  const std::size_t operations = journal_.size();
  EXPECT_EQ(RollBack("app:1.4"), "");
  EXPECT_EQ(journal_.size(), operations);
}

TEST_F(ReleasePlanTest, ToReachesTheReleaseFromBeforeJettyfleetByItsChecksum) {
  Deploy("12");
  EXPECT_EQ(RollBack("00000000"), "");
  EXPECT_EQ(Disks(), "000");
  EXPECT_FALSE(Status().is_replaced_by_site());
}

TEST_F(ReleasePlanTest, NoRollbackGoesBehindAMarkedReleaseWithoutForce) {
  Deploy("1");
  v1::DrillSpec marked = SpecOf('2', "other-name");
  marked.mutable_rollout()->set_cannot_go_back(true);
  Deploy(marked);
  Deploy("34");
  store_.sizes.erase(DigestOf('2'));
  EXPECT_THAT(RollBack("1"), HasSubstr("CANNOT_GO_BACK other-name 2 was pushed"));
  EXPECT_EQ(RollBack(), "");
  EXPECT_EQ(RollBack("1", /*force=*/true), "");
  EXPECT_EQ(Disks(), "111");
}

TEST_F(ReleasePlanTest, AMarkCountsAlsoIfItCameLaterOrItsReleaseReachedOneNodeOnly) {
  Deploy("1");
  Deploy(SpecOf('2'), /*most=*/1);
  Deploy("3");
  store_.marked = {DigestOf('2')};
  EXPECT_THAT(RollBack(), HasSubstr("CANNOT_GO_BACK app 2"));
}

TEST_F(ReleasePlanTest, AFileThatWasCopiedToOneNodeIsAProblem) {
  Deploy("12");
  Copy('1', {"node-02"});
  EXPECT_THAT(Differences(), ElementsAre(HasSubstr("(app 1 on node-02; app 2 on node-01, node-03)")));
  EXPECT_THAT(Differences(), ElementsAre(HasSubstr("jettyfleet deploy app:2")));
  EXPECT_FALSE(Status().is_replaced_by_site());
}

TEST_F(ReleasePlanTest, AReleaseThatTheSiteHasPutOnAllNodesIsShownAndNotRolledBack) {
  Deploy("12");
  Copy('f', nodes_);
  EXPECT_THAT(Differences(), IsEmpty());
  EXPECT_TRUE(Status().is_replaced_by_site());
  EXPECT_EQ(Status().groups(0).release(), "sha256 ffffffff");
  EXPECT_THAT(RollBack(), HasSubstr("RELEASE_REPLACED"));
  Deploy("3");
  EXPECT_EQ(RollBack(), "");
  EXPECT_EQ(Disks(), "fff");
}

TEST_F(ReleasePlanTest, AgentsWithoutDigestsAreRolledBackByTheRecord) {
  reports_releases_ = false;
  Deploy("12");
  EXPECT_THAT(Status().groups(0).recorded(), ElementsAre("node-01", "node-02", "node-03"));
  EXPECT_THAT(Plan(SpecOf('2'))->spec.rollout().up_to_date_nodes(), IsEmpty());
  EXPECT_EQ(RollBack(), "");
  EXPECT_EQ(Disks(), "111");
}

TEST_F(ReleasePlanTest, ContinuingChecksAGivenVersion) {
  Deploy("1");
  journal_.at("ro-1").end.reset();
  v1::ResumeOperationRequest request;
  request.set_operation_id("ro-1");
  request.set_version("v1");
  EXPECT_EQ(Plan(request)->next, ReleasePlan::Next::kFollow);
  request.set_version("2");
  EXPECT_THAT(std::string(Plan(request).status().message()), HasSubstr("is of app 1 and not of version 2"));
}

TEST_F(ReleasePlanTest, AGuessedNameHasToFitTheTargetOrTheEarlierReleases) {
  const auto fits = [this](const std::string& name) {
    v1::DrillSpec spec = SpecOf('5', name);
    spec.mutable_rollout()->set_name_is_guessed(true);
    return Plan(spec).ok();
  };
  EXPECT_TRUE(fits("billing")) << "the first deployment may have any name";
  Deploy(SpecOf('1', "portal-3fa9c21"));
  EXPECT_FALSE(fits("billing"));
  EXPECT_TRUE(fits("App"));
  EXPECT_TRUE(fits("portal-77be01d"));
  EXPECT_TRUE(fits("portal-deadbeef"));
  EXPECT_TRUE(Plan(SpecOf('5', "billing")).ok()) << "the operator has given the name";
  Deploy(SpecOf('2', "feature-login"));
  EXPECT_TRUE(fits("billing")) << "the pipeline names its files freely";
}

TEST(FileFitTest, AFirstDeploymentIsRefusedOnlyIfItsManifestNamesAnotherApplication) {
  const auto fits = [](const std::string& name, const std::string& file, bool is_confirmed, bool has_release = true) {
    v1::RolloutSpec rollout;
    rollout.set_name(name);
    rollout.set_target("/srv/" + file);
    rollout.set_name_is_guessed(true);
    rollout.set_manifest_confirms_name(is_confirmed);
    return CheckFileFitsTarget(rollout, {}, has_release).ok();
  };
  EXPECT_FALSE(fits("billing", "portal.war", true));
  EXPECT_TRUE(fits("billing", "portal.war", true, /*has_release=*/false));
  EXPECT_TRUE(fits("nightly", "portal.war", false));
  EXPECT_TRUE(fits("billing", "ROOT.war", true));
  EXPECT_TRUE(fits("app", "portal.war", true));
  EXPECT_TRUE(fits("acme-portal", "portal.war", true));
}

TEST_F(ReleasePlanTest, AfterARepairARollbackStillUndoesTheDeployment) {
  Deploy("12");
  Copy('f', {"node-02"});
  Deploy("2");
  EXPECT_EQ(RollBack(), "");
  EXPECT_EQ(Disks(), "111");
}

TEST_F(ReleasePlanTest, ADeploymentThatFindsItsReleaseEverywhereMakesItTheWantedOne) {
  Deploy("1");
  for (const std::string& node : nodes_) CatchUp(node, '2');
  Deploy("2");
  EXPECT_FALSE(Status().is_replaced_by_site());
  Copy('f', {"node-02"});
  EXPECT_THAT(Differences(), ElementsAre(HasSubstr("jettyfleet deploy app:2")));
}

TEST(EarlierReleaseTest, AVersionAtAnotherPathIsFoundToo) {
  v1::ReleaseHistory history;
  for (const auto& [name, version] : {std::pair("app", "1"), {"app", "1.4"}, {"base", "1"}}) {
    v1::RolloutPart* const part = history.add_entries()->mutable_part();
    part->set_name(name);
    part->set_version(version);
    part->set_target(std::string("/srv/") + name);
    part->set_sha256(DigestOf('0' + history.entries_size()));
  }
  EXPECT_EQ(FindEarlierRelease(history, "/srv/base", "1.4").value()->part().name(), "app");
  EXPECT_EQ(FindEarlierRelease(history, "/srv/base", "1").value()->part().name(), "base");
  EXPECT_EQ(FindEarlierRelease(history, "/srv/base", "app:1").value()->part().name(), "app");
}

TEST_F(ReleasePlanTest, TheStoreHasToKeepTheReleaseAndThreeBeforeIt) {
  Deploy("12345");
  Deploy(SpecOf('6'), /*most=*/1);
  std::string needed;
  for (const std::string& digest : NeededReleases(view_)) needed += digest[0];
  EXPECT_EQ(needed, "23456");
}

TEST_F(ReleasePlanTest, TheHistoryOfAnEarlierVersionIsBuiltFromItsJournalAndItsSummaries) {
  Deploy("123");
  v1::ClusterHolds replayed;
  RecordDeployment(journal_.at("ro-3"), &replayed);
  record_.clear_histories();
  AdoptHistories(replayed, &record_);
  Observe();
  EXPECT_EQ(RollBack("1"), "");
  EXPECT_EQ(Disks(), "111");
}

}  // namespace
}  // namespace jettyfleet
