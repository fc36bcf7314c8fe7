#include "coordinator/history/cluster_year.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/time/time.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

const absl::Time kBegan = absl::FromUnixSeconds(1'800'000'000);

v1::OperationReport Drill(const std::string& id, v1::OperationState state, absl::Duration back) {
  v1::OperationReport report;
  report.set_id(id);
  report.set_state(state);
  report.mutable_spec()->set_cluster("blue");
  report.mutable_spec()->set_resource("jetty");
  report.mutable_spec()->set_scenario(v1::SCENARIO_EVICT);
  report.mutable_spec()->set_who("operator ann");
  *report.mutable_began_at() = ToProto(kBegan);
  *report.mutable_ended_at() = ToProto(kBegan + absl::Minutes(1));
  for (const char* const name : {"node-01", "node-02", "node-03"}) report.add_nodes()->set_node(name);
  for (int i = 0; i < 2; ++i) {
    *report.mutable_nodes(i)->mutable_began_at() = report.began_at();
    *report.mutable_nodes(i)->mutable_return_lb() = ToProto(i == 1 ? back : absl::Seconds(1));
  }
  return report;
}

v1::ClusterDescription Described() {
  v1::ClusterDescription description;
  description.add_resources()->set_name("jetty");
  *description.mutable_resources(0)->mutable_back_within() = ToProto(absl::Seconds(60));
  v1::ScheduleDescription* const schedule = description.add_schedules();
  schedule->set_name("weekly");
  schedule->mutable_fencing()->set_by("Bob");
  schedule->mutable_fencing()->set_reason("SBD is tested");
  return description;
}

TEST(ClusterYearTest, ADrillsSummaryHasItsSlowestReturnAndTheObjective) {
  const v1::OperationSummary summary =
      SummaryOf(Drill("d-1", v1::OPERATION_STATE_PASSED, absl::Seconds(20)), Described());
  EXPECT_EQ(summary.worst_node(), "node-02");
  EXPECT_EQ(FromProto(summary.worst_return()), absl::Seconds(20));
  EXPECT_EQ(FromProto(summary.back_within()), absl::Seconds(60));
  EXPECT_EQ(summary.nodes_size(), 2) << "the third was not visited";
  EXPECT_EQ(summary.fencing_by(), "");
}

TEST(ClusterYearTest, WhoHasConsentedToFencing) {
  v1::OperationReport report = Drill("d-1", v1::OPERATION_STATE_PASSED, absl::Seconds(20));
  report.mutable_spec()->set_allow_fencing(true);
  EXPECT_EQ(SummaryOf(report, Described()).fencing_by(), "operator ann");
  report.mutable_spec()->set_schedule("weekly");
  EXPECT_EQ(SummaryOf(report, Described()).fencing_by(), "Bob: SBD is tested");
}

TEST(ClusterYearTest, AClusterWhoseDrillsWereAllRefusedWasNeverDrilled) {
  v1::ClusterYear year;
  AddToYear(SummaryOf(Drill("d-1", v1::OPERATION_STATE_REFUSED, absl::ZeroDuration()), Described()), &year);
  EXPECT_EQ(year.drills_size(), 0);
}

TEST(ClusterYearTest, TheLastThatPassedAndTheSlowestOfAll) {
  v1::ClusterYear year;
  const std::pair<v1::OperationState, absl::Duration> drills[] = {
      {v1::OPERATION_STATE_PASSED, absl::Seconds(90)},
      {v1::OPERATION_STATE_PASSED, absl::Seconds(20)},
      {v1::OPERATION_STATE_FAILED, absl::Seconds(300)},
      {v1::OPERATION_STATE_REFUSED, absl::ZeroDuration()},
  };
  int number = 0;
  for (const auto& [state, back] : drills) {
    AddToYear(SummaryOf(Drill("d-" + std::to_string(++number), state, back), Described()), &year);
  }
  ASSERT_EQ(year.drills_size(), 1);
  EXPECT_EQ(year.drills(0).passed(), 2u);
  EXPECT_EQ(year.drills(0).failed(), 1u);
  EXPECT_EQ(year.drills(0).last_passed(), "d-2");
  EXPECT_EQ(FromProto(year.drills(0).worst_return()), absl::Seconds(90));
  ASSERT_EQ(year.failures_size(), 1);
  EXPECT_EQ(year.failures(0).id(), "d-3");
}

}  // namespace
}  // namespace jettyfleet
