#include "coordinator/server/rolling/task_plans.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/coordinator/rolling/healthy_view.h"
#include "tests/testing/coordinator/fake_agents.h"

namespace jettyfleet {
namespace {

TEST(TaskPlansTest, NodesAreAskedOrThePlanSaysThatTheyWereNot) {
  v1::PlanRolloutResponse task;
  task.add_visits()->set_node("node-01");
  v1::PlanRolloutResponse configuration = task;
  task.mutable_spec()->mutable_rollout()->mutable_task()->set_name("os-update");
  configuration.mutable_spec()->mutable_rollout()->set_target("configuration:jetty-base");
  MarkNotTried(/*compare_archives=*/false, &task);
  MarkNotTried(/*compare_archives=*/false, &configuration);
  EXPECT_TRUE(task.visits(0).task_error().starts_with("not tried: "));
  EXPECT_TRUE(configuration.visits(0).changes_error().starts_with("not tried: "));
  FakeAgents agents;
  int asked = 0;
  agents.on_ask = [&asked](const std::string&, const std::string&, const v1::Action&) { ++asked; };
  int done = 0;
  AskTaskPlans(agents, HealthyView(), "q-1", &task, [&done] { ++done; });
  AskForChanges(agents, HealthyView(), "q-2", /*compare_archives=*/false, &configuration, [&done] { ++done; });
  EXPECT_EQ(asked, 2);
  EXPECT_EQ(done, 0);
  agents.Pass(absl::Hours(1));
  EXPECT_EQ(done, 2);
}

TEST(TaskPlansTest, OnlyAnAgentThatStagesNothingForItIsAskedAboutATree) {
  v1::PlanRolloutResponse plan;
  plan.add_visits()->set_node("node-01");
  plan.add_visits()->set_node("node-02");
  plan.mutable_spec()->mutable_rollout()->set_target("/opt/app");
  plan.mutable_spec()->mutable_rollout()->set_kind(v1::RELEASE_KIND_TREE);
  ClusterView view = HealthyView();
  view.nodes.at("node-01").compares_archives = true;
  FakeAgents agents;
  std::vector<std::string> asked;
  agents.on_ask = [&asked](const std::string&, const std::string& node, const v1::Action& action) {
    EXPECT_TRUE(action.stage_archive().only_compare());
    EXPECT_TRUE(action.stage_archive().tree_rules().refuse_to_leave_files());
    asked.push_back(node);
  };
  AskForChanges(agents, view, "q-1", /*compare_archives=*/false, &plan, [] {});
  EXPECT_TRUE(asked.empty());
  AskForChanges(agents, view, "q-2", /*compare_archives=*/true, &plan, [] {});
  EXPECT_EQ(asked, std::vector<std::string>{"node-01"});
  agents.Pass(absl::Hours(1));
  for (const v1::PlannedVisit& visit : plan.visits()) EXPECT_TRUE(visit.changes_error().starts_with("not tried: "));
}

}  // namespace
}  // namespace jettyfleet
