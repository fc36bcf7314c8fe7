#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "common/render/fleet_views.h"
#include "coordinator/page/fleet_row.h"
#include "coordinator/page/node_boxes.h"
#include "coordinator/page/operations_table.h"
#include "coordinator/page/rollout_progress.h"
#include "coordinator/page/time_left.h"
#include "coordinator/page/views.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr int kNotYet = -1;
constexpr auto kRunning = v1::OPERATION_STATE_RUNNING;
constexpr auto kPassed = v1::OPERATION_STATE_PASSED;
constexpr auto kFailed = v1::OPERATION_STATE_FAILED;

absl::Time At(int second) { return absl::FromUnixSeconds(1'800'000'000 + second); }

struct Visit {
  int began = kNotYet;
  int ended = kNotYet;
};

v1::OperationReport Rollout(const std::vector<Visit>& visits) {
  v1::OperationReport report;
  report.set_id("ro-1");
  report.set_state(kRunning);
  report.mutable_spec()->set_resource("jetty");
  report.mutable_spec()->mutable_rollout()->set_version("1.2");
  for (const Visit& visit : visits) {
    v1::NodeReport& node = *report.add_nodes();
    node.set_node(absl::StrCat("node-", report.nodes_size()));
    node.set_step(visit.began == kNotYet ? v1::NODE_STEP_WAITING : v1::NODE_STEP_DRAIN);
    if (visit.began != kNotYet) *node.mutable_began_at() = ToProto(At(visit.began));
    if (visit.ended == kNotYet) continue;
    node.set_step(v1::NODE_STEP_DONE);
    *node.mutable_ended_at() = ToProto(At(visit.ended));
  }
  return report;
}

void AddSpan(const std::string& step, int from, int to, v1::OperationReport* report) {
  v1::StepSpan& span = *report->mutable_seconds()->add_spans();
  span.set_step(step);
  *span.mutable_from() = ToProto(At(from));
  *span.mutable_to() = ToProto(At(to));
}

// The cluster deploys app 1.2, and node-N has the Nth of `releases`.
v1::ClusterStatus Deploying(const std::vector<std::string>& releases) {
  v1::ClusterStatus cluster;
  cluster.set_running_operation("ro-1");
  *cluster.mutable_as_of() = ToProto(At(70));
  v1::ReleaseStatus& status = *cluster.add_releases();
  status.set_resource("jetty");
  status.set_state(v1::ReleaseStatus::STATE_ROLLING_OUT);
  status.mutable_deployment()->set_operation_id("ro-1");
  status.mutable_deployment()->set_state(kRunning);
  v1::RolloutPart& part = *status.mutable_deployment()->add_parts();
  part.set_name("app");
  part.set_version("1.2");
  for (const std::string& release : releases) {
    v1::NodesWithRelease& group = *status.add_groups();
    group.set_release(release);
    group.add_nodes(absl::StrCat("node-", status.groups_size()));
  }
  return cluster;
}

Cell FleetCell(const std::string& title, const v1::ClusterStatus& cluster, const RunningRollouts& rollouts = {}) {
  const std::vector<Column> columns = FleetColumns();
  for (std::size_t i = 0; i < columns.size(); ++i) {
    if (columns[i].title == title) return FleetRow(cluster, rollouts).at(i);
  }
  ADD_FAILURE() << "no column " << title;
  return {};
}

TEST(TimeLeft, FollowsThePaceOfTheFinishedNodes) {
  const struct {
    const char* name;
    std::vector<Visit> visits;
    int now;
    std::optional<absl::Duration> left;
  } cases[] = {
      {"no node has finished", {{0}, {}, {}}, 30, std::nullopt},
      {"the first bake time is not over", {{0, 40}, {}, {}}, 50, std::nullopt},
      {"the bake time counts", {{0, 40}, {60}, {}}, 70, absl::Seconds(110)},
      {"two nodes are averaged", {{0, 70}, {80, 110}, {120}}, 130, absl::Seconds(50)},
      {"nodes go in pairs", {{0, 40}, {0, 50}, {60}, {60}, {}, {}, {}}, 70, absl::Seconds(170)},
      {"a late node does not shorten the others", {{0, 40}, {60}, {}}, 150, absl::Seconds(60)},
      {"the last node is late", {{0, 40}, {60}}, 130, std::nullopt},
      {"a node is stuck", {{0, 40}, {60}, {}}, 190, std::nullopt},
  };
  for (const auto& one : cases) EXPECT_EQ(EstimateTimeLeft(Rollout(one.visits), At(one.now)), one.left) << one.name;
}

TEST(TimeLeft, LeavesPausesOutAndIsUnknownUnlessTheRolloutRuns) {
  v1::OperationReport rollout = Rollout({{0, 40}, {3660}, {}});
  AddSpan("bake", 40, 60, &rollout);
  AddSpan("pause", 60, 3660, &rollout);
  EXPECT_EQ(EstimateTimeLeft(rollout, At(3670)), absl::Seconds(110));
  for (const v1::OperationState state : {v1::OPERATION_STATE_PAUSED, v1::OPERATION_STATE_RESTORING}) {
    rollout.set_state(state);
    EXPECT_EQ(EstimateTimeLeft(rollout, At(3670)), std::nullopt) << state;
  }
}

TEST(TimeLeft, IsRounded) {
  EXPECT_EQ(ApproximateTimeText(absl::Seconds(1)), "about 10 s");
  EXPECT_EQ(ApproximateTimeText(absl::Seconds(83)), "about 90 s");
  EXPECT_EQ(ApproximateTimeText(absl::Seconds(95)), "about 2 min");
  EXPECT_EQ(ApproximateTimeText(absl::Seconds(190)), "about 3 min");
}

TEST(NodeBoxes, NameAndColourEachRelease) {
  const std::string boxes = NodeBoxesHtml(
      Rollout({{0, 40}, {60}, {}, {}}), Deploying({"app 1.2 and conf 7", "app 1.20", "an unknown release", "app 1.1"}));
  EXPECT_THAT(boxes, HasSubstr("\"release-latest\"><strong>node-1</strong> <span>app 1.2 and conf 7<"));
  EXPECT_THAT(boxes, HasSubstr("\"release-1\" aria-current=\"step\"><strong>node-2</strong> <span>app 1.20<"));
  EXPECT_THAT(boxes, HasSubstr("\"release-unknown\"><strong>node-3</strong> <span>-<"));
  EXPECT_THAT(boxes, HasSubstr("\"release-2\"><strong>node-4</strong> <span>app 1.1<"));
}

TEST(NodeBoxes, DoNotInferAReleaseFromTheRolloutOrAnotherResource) {
  v1::ClusterStatus cluster = Deploying({"app 1.2"});
  cluster.mutable_releases(0)->set_resource("search");
  EXPECT_THAT(NodeBoxesHtml(Rollout({{0, 40}}), cluster), AllOf(HasSubstr("release-unknown"), Not(HasSubstr("1.2"))));
}

TEST(NodeBoxes, IncludeNodesThatTheRolloutDoesNotVisit) {
  EXPECT_THAT(NodeBoxesHtml(Rollout({{0}}), Deploying({"app 1.2", "app 1.1"})), HasSubstr("node-2"));
}

TEST(RolloutProgress, ShowsClientErrorsInRedOnlyIfTheyAreUnusual) {
  v1::OperationReport rollout = Rollout({{0}});
  EXPECT_THAT(RolloutProgressHtml(rollout, {}, At(1)), Not(HasSubstr("0 of 0")));
  rollout.mutable_clients()->set_requests(900);
  rollout.mutable_clients()->set_errors(7);
  EXPECT_THAT(RolloutProgressHtml(rollout, {}, At(1)), HasSubstr("figure \">7 of 900"));
  rollout.mutable_clients()->set_unusual(5);
  rollout.mutable_clients()->set_incomplete(true);
  EXPECT_THAT(RolloutProgressHtml(rollout, {}, At(1)), AllOf(HasSubstr("bad\">7 of 900"), HasSubstr("incomplete")));
}

TEST(RolloutProgress, FollowsTheVerdictOfARunningRolloutOnly) {
  v1::OperationReport report = Rollout({{0}});
  const std::string page = OperationPage(report, {}, {}, At(1)).content;
  EXPECT_LT(page.find("verdict"), page.find("current step"));
  EXPECT_LT(page.find("current step"), page.find("<dt>operation"));
  report.set_state(kPassed);
  EXPECT_THAT(OperationPage(report, {}, {}, At(1)).content, Not(HasSubstr("current step")));
  report.set_state(kRunning);
  report.mutable_spec()->clear_rollout();
  EXPECT_THAT(OperationPage(report, {}, {}, At(1)).content, Not(HasSubstr("current step")));
}

TEST(RolloutProgress, KeepsNamesAsText) {
  v1::OperationReport rollout = Rollout({{0}});
  rollout.mutable_nodes(0)->set_node("<img>");
  rollout.set_current_node("<img>");
  AddSpan("<img>", 0, 1, &rollout);
  EXPECT_THAT(RolloutProgressHtml(rollout, Deploying({"<img>"}), At(1)),
              AllOf(HasSubstr("&lt;img&gt;"), Not(HasSubstr("<img>"))));
}

TEST(FleetRow, NamesTheReleasesOrHasADash) {
  EXPECT_EQ(FleetCell("RELEASE", {}).text, "-");
  EXPECT_EQ(FleetCell("RELEASE", Deploying({})).text, "-");
  EXPECT_EQ(FleetCell("RELEASE", Deploying({"app 1.2"})).text, "app 1.2");
  v1::ClusterStatus cluster = Deploying({"app 1.2", "app 1.1"});
  cluster.add_releases()->set_resource("search");
  EXPECT_EQ(FleetCell("RELEASE", cluster).text, "jetty: app 1.2 on 1 node, app 1.1 on 1 node; search: -");
}

TEST(FleetRow, CountsTheNodesOfARunningRollout) {
  v1::ClusterStatus cluster = Deploying({});
  RunningRollouts rollouts = {{"ro-1", Rollout({{0, 40}, {60}, {}})}};
  EXPECT_EQ(FleetCell("PROGRESS", cluster).text, "deploying app 1.2");
  EXPECT_EQ(FleetCell("PROGRESS", cluster, rollouts).text, "deploying app 1.2: 1 of 3 nodes done, about 2 min left");
  rollouts["ro-1"].set_state(v1::OPERATION_STATE_RESTORING);
  EXPECT_EQ(FleetCell("PROGRESS", cluster, rollouts).tone, Tone::kBad);
  rollouts["ro-1"].set_state(v1::OPERATION_STATE_PAUSED);
  rollouts["ro-1"].mutable_spec()->mutable_rollout()->set_restart_only(true);
  cluster.clear_releases();
  cluster.set_operation_paused(true);
  EXPECT_EQ(FleetCell("PROGRESS", cluster, rollouts).text, "restart (paused): 1 of 3 nodes done");
}

TEST(FleetRow, LinksToTheRunningOperationAndCanBeFoundByIt) {
  v1::GetStatusResponse fleet;
  v1::ClusterStatus& cluster = *fleet.add_clusters() = Deploying({});
  EXPECT_EQ(FleetCell("PROGRESS", cluster).link, "/operation/ro-1");
  EXPECT_THAT(FleetPage(fleet, "ro-1", "").content, HasSubstr("1 cluster found"));
  cluster.clear_releases();
  cluster.set_running_operation("d-1");
  EXPECT_EQ(FleetCell("PROGRESS", cluster).text, "d-1");
  EXPECT_EQ(FleetCell("PROGRESS", cluster).link, "/operation/d-1");
}

TEST(FleetRow, KeepsEveryOtherCellOfTheTerminal) {
  for (const Table terminal = ClustersTable({}); const Column& column : terminal.columns()) {
    if (column.title == "OPERATION") continue;
    EXPECT_THAT(FleetColumns(), testing::Contains(testing::Field(&Column::title, column.title)));
  }
}

TEST(StartPage, IsNotGreenAboveAnUnfinishedRollout) {
  v1::GetStatusResponse fleet;
  v1::ClusterStatus& cluster = *fleet.add_clusters() = Deploying({});
  cluster.set_healthy(v1::ANSWER_YES);
  EXPECT_THAT(FleetPage(fleet, "", "").content, HasSubstr("verdict good"));
  cluster.mutable_releases(0)->set_state(v1::ReleaseStatus::STATE_UNFINISHED);
  EXPECT_THAT(FleetPage(fleet, "", "").content, HasSubstr("verdict unknown"));
}

TEST(FleetRow, SaysWhatBecameOfTheLatestDeployment) {
  using Status = v1::ReleaseStatus;
  const struct {
    Status::State state;
    v1::OperationState deployment;
    v1::OperationState rollback;
    Cell expected;
  } cases[] = {
      {Status::STATE_DEPLOYED, kPassed, {}, {}},
      {Status::STATE_UNFINISHED, v1::OPERATION_STATE_ABORTED, {}, {"app 1.2 was aborted", Tone::kBad}},
      {Status::STATE_ROLLING_BACK, kFailed, kRunning, {"app 1.2 failed, rolling back", Tone::kUnknown}},
      {Status::STATE_ROLLED_BACK, kFailed, kPassed, {"app 1.2 failed, rolled back", Tone::kUnknown}},
      {Status::STATE_UNFINISHED, kFailed, kFailed, {"app 1.2 failed, and its rollback failed", Tone::kBad}},
  };
  for (const auto& one : cases) {
    v1::ClusterStatus cluster = Deploying({});
    cluster.clear_running_operation();
    Status& release = *cluster.mutable_releases(0);
    release.set_state(one.state);
    release.mutable_deployment()->set_state(one.deployment);
    release.mutable_deployment()->mutable_rollback()->set_state(one.rollback);
    EXPECT_EQ(FleetCell("PROGRESS", cluster).text, one.expected.text);
    EXPECT_EQ(FleetCell("PROGRESS", cluster).tone, one.expected.tone) << one.expected.text;
  }
}

constexpr int kResultColumn = 3;

// The first state is that of the deployment, and the others are those of its rollbacks.
v1::ListOperationsResponse DeploymentAndRollbacks(const std::vector<v1::OperationState>& states) {
  v1::ListOperationsResponse list;
  for (const v1::OperationState state : states) {
    v1::OperationReport& report = *list.add_operations() = Rollout({});
    report.set_id(absl::StrCat("ro-", list.operations_size()));
    report.set_state(state);
    report.mutable_spec()->mutable_versions()->add_before("1.1");
    if (list.operations_size() > 1) report.mutable_spec()->mutable_rollout()->set_rolls_back("ro-1");
  }
  return list;
}

TEST(OperationsTable, JoinsAFailedDeploymentWithItsLatestRollback) {
  const std::pair<std::vector<v1::OperationState>, Cell> cases[] = {
      {{kFailed, kPassed}, {"1.2 failed, rolled back to 1.1", Tone::kUnknown}},
      {{kFailed, kRunning}, {"1.2 failed, rolling back to 1.1", Tone::kUnknown}},
      {{kFailed, kFailed}, {"1.2 failed, and its rollback failed", Tone::kBad}},
      {{kFailed, kFailed, kPassed}, {"1.2 failed, rolled back to 1.1", Tone::kUnknown}},
  };
  for (const auto& [states, expected] : cases) {
    const Table table = OperationsTable(DeploymentAndRollbacks(states), 10, At(0));
    ASSERT_EQ(table.rows().size(), 1u) << expected.text;
    EXPECT_EQ(table.rows()[0][0].link, "/operation/ro-1");
    EXPECT_EQ(table.rows()[0][kResultColumn].text, expected.text);
    EXPECT_EQ(table.rows()[0][kResultColumn].tone, expected.tone) << expected.text;
  }
}

TEST(OperationsTable, KeepsARowForTheRollbackOfADeploymentThatPassed) {
  EXPECT_EQ(OperationsTable(DeploymentAndRollbacks({kPassed, kPassed}), 10, At(0)).rows().size(), 2u);
}

TEST(OperationsTable, LimitsTheRowsAfterJoiningThem) {
  EXPECT_EQ(OperationsTable(DeploymentAndRollbacks({kPassed, kPassed}), 1, At(0)).rows().size(), 1u);
  EXPECT_EQ(OperationsTable(DeploymentAndRollbacks({kFailed, kPassed}), 1, At(0)).rows().at(0)[0].text, "ro-1");
}

TEST(OperationsTable, AnAutomaticRollbackIsNotGreenWithoutItsDeployment) {
  v1::ListOperationsResponse list = DeploymentAndRollbacks({kFailed, kPassed});
  list.mutable_operations()->DeleteSubrange(0, 1);
  list.mutable_operations(0)->mutable_spec()->mutable_rollout()->set_is_automatic(true);
  EXPECT_EQ(OperationsTable(list, 10, At(0)).rows().at(0)[kResultColumn].tone, Tone::kUnknown);
}

}  // namespace
}  // namespace jettyfleet
