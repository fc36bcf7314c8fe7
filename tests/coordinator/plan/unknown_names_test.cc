// Tests that a plan notices nodes and tasks which the cluster does not have.
#include "coordinator/plan/unknown_names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <set>
#include <string>

#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using Names = std::set<std::string>;

class UnknownNamesTest : public testing::Test {
 protected:
  UnknownNamesTest() { wanted_.add_schedules()->mutable_task()->set_name("firmware"); }
  Plan Check(const TasksByNode& tasks) const { return CheckNamesExist(wanted_, view_, tasks); }

  ClusterView view_ = HealthyView();
  v1::ClusterDescription wanted_ = view_.description;
};

TEST_F(UnknownNamesTest, ServerOfAnUnknownNodeIsRefused) {
  EXPECT_EQ(Check({}).refused, "");
  (*wanted_.mutable_load_balancers(0)->mutable_servers())["node-1"] = "web1";
  EXPECT_THAT(Check({}).refused, HasSubstr("no node node-1; its nodes are node-01, node-02, node-03"));
}

TEST_F(UnknownNamesTest, TaskThatNoNodeHasIsRefusedUnlessItIsScheduledAlready) {
  const TasksByNode tasks = {{"node-01", Names{"os-update", "reboot"}}};
  EXPECT_THAT(Check(tasks).refused, HasSubstr("use an installed task: os-update, reboot"));
  EXPECT_EQ(Check(tasks).refused_path, "schedules[0].task");
  view_.description = wanted_;
  EXPECT_EQ(Check(tasks).refused, "");
  EXPECT_EQ(Check(tasks).remarks.size(), 1);
}

TEST_F(UnknownNamesTest, NodesThatLackTheTaskOrDoNotAnswerAreNamed) {
  const Plan plan = Check({{"node-01", Names{"firmware"}}, {"node-02", Names{}}, {"node-03", std::nullopt}});
  EXPECT_EQ(plan.refused, "");
  EXPECT_THAT(plan.remarks, ElementsAre(HasSubstr("installed on node-03"), HasSubstr("tasks.d on node-02")));
  EXPECT_EQ(Check({{"node-01", std::nullopt}}).refused, "");
}

TEST_F(UnknownNamesTest, NodeWithoutAServerGetsAWarning) {
  wanted_.clear_nodes();
  EXPECT_THAT(Check({}).remarks, ElementsAre());
  wanted_.mutable_load_balancers(0)->mutable_servers()->erase("node-03");
  EXPECT_THAT(Check({}).remarks, ElementsAre(HasSubstr("on node-03 cannot be drained")));
  EXPECT_EQ(Check({}).refused, "");
}

}  // namespace
}  // namespace jettyfleet
