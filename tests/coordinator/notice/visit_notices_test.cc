#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/proto_time.h"
#include "coordinator/notice/notices.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/verify/described_cluster.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::SizeIs;

void HoldOut(absl::Time until, ClusterView* view) {
  for (auto& [name, host] : view->nodes) {
    host.report.mutable_cib()->clear_ours();
    v1::CibEntryFact* const rule = host.report.mutable_cib()->add_ours();
    rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
    rule->set_node("node-02");
    *rule->mutable_ends_at() = ToProto(until);
  }
}

TEST(VisitNoticesTest, ANodeIsToldOfWithItsLeasesEndAndOnceItIsBack) {
  VisitNotices visits;
  ClusterView view = DescribedCluster();
  Operation operation;
  operation.id = "d-1";
  operation.cluster = "blue";
  operation.visits.push_back({.node = "node-02", .step = v1::NODE_STEP_BASELINE});
  EXPECT_THAT(visits.News(operation, view, kAsked), IsEmpty()) << "it still serves";
  operation.visits[0].step = v1::NODE_STEP_ACT;
  EXPECT_THAT(visits.News(operation, view, kAsked), IsEmpty()) << "no end is known yet";
  HoldOut(kAsked + absl::Minutes(5), &view);
  const std::vector<v1::Notice> began = visits.News(operation, view, kAsked);
  ASSERT_THAT(began, SizeIs(1));
  EXPECT_EQ(began[0].kind(), "visit-began");
  EXPECT_EQ(began[0].host(), "node-02");
  EXPECT_EQ(FromProto(began[0].until()), kAsked + absl::Minutes(5));
  EXPECT_THAT(visits.News(operation, view, kAsked), IsEmpty()) << "once";
  HoldOut(kAsked + absl::Minutes(9), &view);
  EXPECT_THAT(visits.News(operation, view, kAsked), SizeIs(1)) << "it is prolonged";
  operation.visits[0].ended = true;
  const std::vector<v1::Notice> ended = visits.News(operation, view, kAsked);
  ASSERT_THAT(ended, SizeIs(1));
  EXPECT_EQ(ended[0].kind(), "visit-ended");
  EXPECT_THAT(ended[0].text(), HasSubstr("is back"));
}

// Its alerts are silent until then, or for as long as was said.
TEST(VisitNoticesTest, ANodeThatIsOutByHandIsNotBackWithItsVisit) {
  VisitNotices visits;
  ClusterView view = DescribedCluster();
  Operation operation;
  operation.id = "ro-1";
  operation.cluster = "blue";
  *operation.spec.mutable_rollout()->mutable_task()->mutable_by_hand() = ToProto(absl::Hours(4));
  operation.policy = PolicyOf(operation.spec);
  operation.visits.push_back({.node = "node-02", .step = v1::NODE_STEP_LEAVE});
  v1::MaintenanceFact* const task = view.nodes["node-02"].report.mutable_maintenance();
  task->set_operation_id("ro-1");
  task->set_out_by("jane");
  task->set_phase(v1::MaintenanceFact::PHASE_TASK);
  *task->mutable_due_at() = ToProto(kAsked + absl::Hours(4));
  const std::vector<v1::Notice> began = visits.News(operation, view, kAsked);
  ASSERT_THAT(began, SizeIs(1));
  EXPECT_EQ(FromProto(began[0].until()), kAsked + absl::Hours(4));
  operation.visits[0].ended = true;
  EXPECT_THAT(visits.News(operation, view, kAsked), IsEmpty());
  EXPECT_EQ(NoticeOfReturn("blue", "node-02", *task).kind(), "visit-ended");
}

TEST(VisitNoticesTest, ARolloutThatRestsWaitsForAPerson) {
  VisitNotices visits;
  Operation operation;
  operation.id = "ro-1";
  operation.cluster = "blue";
  operation.spec.set_cluster("blue");
  operation.spec.mutable_rollout()->set_version("2");
  operation.paused_by = "the rollout: its canaries serve";
  const std::vector<v1::Notice> news = visits.News(operation, DescribedCluster(), kAsked);
  ASSERT_THAT(news, SizeIs(1));
  EXPECT_EQ(news[0].kind(), "rollout-paused");
  EXPECT_EQ(news[0].severity(), "warning");
  EXPECT_THAT(news[0].text(), HasSubstr("'jettyfleet deploy --continue blue --version 2'"));
  EXPECT_THAT(visits.News(operation, DescribedCluster(), kAsked), IsEmpty()) << "once";
  operation.paused_by.clear();
  EXPECT_THAT(visits.News(operation, DescribedCluster(), kAsked), IsEmpty());
  operation.paused_by = "operator bob";
  EXPECT_THAT(visits.News(operation, DescribedCluster(), kAsked), SizeIs(1)) << "again";
}

}  // namespace
}  // namespace jettyfleet
