#include "coordinator/page/views.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr char kTyped[] = "<script>alert('&\"')</script>";

v1::ClusterStatus& Add(const std::string& name, v1::Answer healthy, v1::GetStatusResponse* all) {
  v1::ClusterStatus& cluster = *all->add_clusters();
  cluster.set_cluster(name);
  cluster.set_healthy(healthy);
  (*cluster.mutable_description()->mutable_labels())["env"] = name;
  return cluster;
}

TEST(PageViews, TheFleetShowsTheWorstFirst) {
  v1::GetStatusResponse all;
  Add("a", v1::ANSWER_YES, &all);
  Add("b", v1::ANSWER_UNSPECIFIED, &all);
  Add("c", v1::ANSWER_NO, &all).add_problems("no quorum");
  const std::string content = FleetPage(all, "", "").content;
  EXPECT_THAT(content, HasSubstr("1 cluster of 3 is not healthy"));
  EXPECT_LT(content.find("/cluster/c"), content.find("/cluster/b"));
  EXPECT_LT(content.find("/cluster/b"), content.find("/cluster/a"));
  const std::string found = FleetPage(all, " QUORUM env=c ", "").content;
  EXPECT_THAT(found, HasSubstr("/cluster/c"));
  EXPECT_THAT(found, Not(HasSubstr("/cluster/a")));
  EXPECT_THAT(FleetPage(all, "nobody", "").content, HasSubstr("No cluster matches your search"));
  EXPECT_THAT(FleetPage({}, "", "").content, HasSubstr("No cluster is known yet"));
}

TEST(PageViews, APlannedOperationIsNoTrouble) {
  v1::GetStatusResponse all;
  v1::ClusterStatus& cluster = Add("a", v1::ANSWER_NO, &all);
  cluster.add_problems("node-01: does not serve");
  cluster.add_planned()->set_node("node-01");
  EXPECT_THAT(FleetPage(all, "", "").content, HasSubstr("The cluster is in a planned operation"));
  cluster.add_unplanned_problems("node-02: does not serve");
  EXPECT_THAT(FleetPage(all, "", "").content, HasSubstr("1 cluster of 1 is not healthy"));
}

TEST(PageViews, TheClustersPageSaysHowToReturnANodeThatIsKeptOut) {
  v1::ClusterStatus cluster;
  cluster.add_quarantined()->set_node("node-02");
  cluster.mutable_quarantined(0)->set_problem("GET / returned 500");
  cluster.mutable_quarantined(0)->add_in_rotation_at("lb-01");
  cluster.mutable_next()->set_command("jettyfleet node back node-02");
  const std::string page = ClusterPage(cluster, {}, absl::UnixEpoch()).content;
  EXPECT_THAT(page, HasSubstr("but is still in service at lb-01: GET / returned 500"));
  EXPECT_THAT(page, HasSubstr("jettyfleet node back node-02"));
}

TEST(PageViews, WhatTheCoordinatorCannotUseIsSaidOnce) {
  v1::GetStatusResponse all;
  for (int part = 0; part < 2; ++part) all.add_troubles("deny list /x: Permission denied");
  const std::string content = FleetPage(all, "", "").content;
  const std::size_t said = content.find("coordinator&#39;s deny list /x: Permission denied");
  ASSERT_NE(said, std::string::npos) << content;
  EXPECT_EQ(content.find("deny list", said + 30), std::string::npos);
}

TEST(PageViews, OfManyClustersOnlySoManyRows) {
  v1::GetStatusResponse all;
  for (int i = 0; i < 2000; ++i) Add(absl::StrCat("blue-", 1000 + i), v1::ANSWER_YES, &all);
  const std::string content = FleetPage(all, "", "").content;
  EXPECT_THAT(content, HasSubstr("All 2000 clusters are healthy"));
  EXPECT_THAT(content, HasSubstr("And 1800 more"));
  EXPECT_LT(content.size(), 100'000u);
  EXPECT_THAT(FleetPage(all, "blue-2999", "").content, HasSubstr("/cluster/blue-2999"));
}

TEST(PageViews, AScheduleThatRestsSaysWhatEndsThat) {
  v1::ListSchedulesResponse schedules;
  v1::ScheduleStatus& rests = *schedules.add_schedules();
  rests.set_cluster("blue");
  EXPECT_THAT(SchedulesPage(schedules).content, HasSubstr("waiting for its next window"));
  rests.set_rests_after("d-20261214-021500-1a2b");
  const std::string content = SchedulesPage(schedules).content;
  EXPECT_THAT(content, HasSubstr("href=\"/operation/d-20261214-021500-1a2b\""));
  EXPECT_THAT(content, HasSubstr("jettyfleet schedule resume blue"));
  EXPECT_THAT(content, Not(HasSubstr("waiting for its next window")));
}

TEST(PageViews, APatchNightIsNotCalledADrill) {
  v1::ListSchedulesResponse schedules;
  schedules.add_schedules()->set_rests_after("ro-1");
  schedules.add_schedules()->set_operation_id("ro-2");
  const std::string content = SchedulesPage(schedules).content;
  EXPECT_THAT(content, HasSubstr("suspended: rollout ro-1 failed"));
  EXPECT_THAT(content, HasSubstr("rollout running: jettyfleet watch ro-2"));
}

TEST(PageViews, ARunningOperationSaysWhatItWaitsFor) {
  v1::OperationReport report;
  report.set_id("ro-1");
  report.set_state(v1::OPERATION_STATE_RUNNING);
  report.add_waits()->set_reason("waiting for <shop>");
  v1::ClusterStatus cluster;
  cluster.set_running_operation("ro-1");
  *cluster.mutable_waits() = report.waits();
  const absl::Time now = absl::UnixEpoch();
  EXPECT_THAT(ClusterPage(cluster, {}, now).content, HasSubstr("waiting for &lt;shop&gt;"));
  EXPECT_THAT(OperationPage(report, {}, {}, now).content, HasSubstr("waiting for &lt;shop&gt;"));
}

TEST(PageViews, WhatPeopleTypedStaysText) {
  v1::GetStatusResponse all;
  v1::ClusterStatus& cluster = Add(kTyped, v1::ANSWER_NO, &all);
  cluster.add_problems(kTyped);
  cluster.set_running_operation(kTyped);
  cluster.add_nodes()->set_host(kTyped);
  v1::ListOperationsResponse operations;
  v1::OperationReport& report = *operations.add_operations();
  report.set_id(kTyped);
  report.set_reason(kTyped);
  report.mutable_spec()->set_cluster(kTyped);
  report.mutable_spec()->set_why(kTyped);
  std::vector<v1::JournalRecord> records(1);
  records[0].set_cluster(kTyped);
  records[0].set_who(kTyped);
  records[0].set_why(kTyped);
  records[0].mutable_host_event()->set_text(kTyped);
  v1::ListSchedulesResponse schedules;
  v1::ScheduleStatus& schedule = *schedules.add_schedules();
  schedule.set_cluster(kTyped);
  schedule.set_opens(kTyped);
  schedule.mutable_pause()->set_why(kTyped);
  const absl::Time now = absl::FromUnixSeconds(1'800'000'000);
  for (const PageView& view : {FleetPage(all, kTyped, kTyped), ClusterPage(cluster, operations, now),
                               OperationsPage(operations, now), OperationPage(report, cluster, records, now),
                               SchedulesPage(schedules), JournalPage(records, kTyped, 7), NoticePage(kTyped, kTyped)}) {
    const std::string document = Document(view, kTyped, now);
    EXPECT_THAT(document, Not(HasSubstr("<script>"))) << view.title;
    EXPECT_THAT(document, HasSubstr("&lt;script&gt;")) << view.title;
    EXPECT_THAT(document, Not(HasSubstr("href=\"/cluster/<"))) << view.title;
  }
}

}  // namespace
}  // namespace jettyfleet
