#include "coordinator/notice/notices.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "common/proto_time.h"
#include "tests/coordinator/verify/described_cluster.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::vector<std::string> Kinds(const std::vector<v1::Notice>& notices) {
  std::vector<std::string> kinds;
  for (const v1::Notice& notice : notices) kinds.push_back(notice.kind());
  return kinds;
}

std::vector<v1::Notice> Look(Conditions& conditions, const std::map<std::string, ClusterView>& clusters,
                             const std::set<std::string>& held, absl::Time now) {
  for (const auto& [name, view] : clusters) conditions.Judge(view, held.contains(name), now);
  return conditions.News(now);
}

TEST(Notices, OperationsAreToldWhenTheyBeginAndEnd) {
  OperationNews news{.id = "d-1"};
  news.spec.set_scenario(v1::SCENARIO_EVICT);
  EXPECT_EQ(NoticeOf(news)->kind(), "drill-began");
  news.resumed = true;
  EXPECT_FALSE(NoticeOf(news).has_value()) << "it was told when it began";
  news.ended = true;
  news.state = v1::OPERATION_STATE_FAILED;
  news.reason = "3 requests failed";
  EXPECT_EQ(NoticeOf(news)->severity(), "critical");
  EXPECT_THAT(NoticeOf(news)->text(), HasSubstr("drill d-1 (evict) on"));
  EXPECT_THAT(NoticeOf(news)->text(), HasSubstr("failed: 3 requests failed"));
  news.spec.mutable_rollout();
  news.state = v1::OPERATION_STATE_PASSED;
  EXPECT_EQ(NoticeOf(news)->kind(), "rollout-passed");
}

TEST(Notices, AFailedPatchNightSaysWhoServes) {
  OperationNews night{.id = "ro-1", .ended = true, .state = v1::OPERATION_STATE_FAILED, .reason = "it failed"};
  night.spec.set_cluster("blue");
  night.spec.mutable_rollout()->mutable_task()->set_name("os-update");
  night.serving = {"node-01"};
  EXPECT_THAT(NoticeOf(night)->text(), HasSubstr("failed: it failed; node-01 is serving again"));
  night.silent = {"node-02"};
  EXPECT_THAT(NoticeOf(night)->text(), HasSubstr("; node-02 is not serving; 'jettyfleet status blue' says why"));
}

TEST(Notices, ConditionsAreToldOnceWhateverTheyLastAndWhoeverIsStartedAgain) {
  const absl::Time noon = kAsked;
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}};
  clusters["blue"].cluster = "blue";
  Conditions conditions({});
  EXPECT_THAT(Look(conditions, clusters, {}, noon), IsEmpty());
  clusters["blue"].nodes.begin()->second.connected = false;
  EXPECT_THAT(Look(conditions, clusters, {}, noon), IsEmpty()) << "it may be back in a moment";
  EXPECT_THAT(Kinds(Look(conditions, clusters, {}, noon + absl::Minutes(2))), ElementsAre("cluster-unhealthy"));
  EXPECT_THAT(Look(conditions, clusters, {}, noon + absl::Hours(2)), IsEmpty());
  Conditions next(conditions.told());
  EXPECT_THAT(Look(next, clusters, {}, noon + absl::Hours(3)), IsEmpty());
  clusters["blue"].nodes.begin()->second.connected = true;
  EXPECT_THAT(Look(next, clusters, {"blue"}, noon + absl::Hours(4)), IsEmpty()) << "a drill has it";
  EXPECT_THAT(Look(next, clusters, {}, noon + absl::Hours(5)), IsEmpty());
  EXPECT_THAT(Kinds(Look(next, clusters, {}, noon + absl::Hours(6))), ElementsAre("cluster-healthy"));
}

TEST(Notices, AClusterThatNobodyHearsIsToldOfWhateverRunsThere) {
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}};
  clusters["blue"].cluster = "blue";
  for (auto& [name, host] : clusters["blue"].load_balancers) host.connected = false;
  Conditions conditions({});
  for (const bool is_heard : {true, false}) {
    for (auto& [name, host] : clusters["blue"].nodes) host.connected = is_heard && name == "node-01";
    EXPECT_THAT(Look(conditions, clusters, {"blue"}, kAsked), IsEmpty());
    EXPECT_EQ(Look(conditions, clusters, {"blue"}, kAsked + absl::Minutes(2)).size(), is_heard ? 0u : 1u);
  }
}

TEST(Notices, AnInstanceThatFallsSilentIsToldOfWithinSeconds) {
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}};
  HostView& host = clusters["blue"].nodes.at("node-02");
  v1::HttpFact& http = *host.report.mutable_http(0);
  http.set_healthy(v1::ANSWER_NO);
  http.set_status(500);
  for (const bool is_starting : {true, false}) {
    *http.mutable_observed_at() = ToProto(kAsked);
    *host.report.mutable_units(0)->mutable_active_since() = ToProto(kAsked - absl::Seconds(is_starting ? 20 : 3600));
    Conditions conditions({});
    EXPECT_THAT(Look(conditions, clusters, {}, kAsked), IsEmpty()) << "it may pass";
    EXPECT_EQ(conditions.next_look(), absl::Seconds(is_starting ? 10 : 4));
    const std::vector<v1::Notice> news = Look(conditions, clusters, {}, kAsked + absl::Seconds(4));
    ASSERT_EQ(news.size(), is_starting ? 0u : 1u);
    if (is_starting) continue;
    EXPECT_THAT(news[0].text(), HasSubstr("jetty on node-02: "));
  }
}

TEST(Notices, WhatBefallsManyClustersIsToldOnce) {
  std::map<std::string, ClusterView> clusters;
  for (int i = 0; i < 30; ++i) {
    ClusterView& cluster = clusters[absl::StrCat("c", 10 + i)] = DescribedCluster();
    cluster.cluster = absl::StrCat("c", 10 + i);
    cluster.nodes.begin()->second.connected = false;
  }
  Conditions conditions({});
  Look(conditions, clusters, {}, kAsked);
  const std::vector<v1::Notice> news = Look(conditions, clusters, {}, kAsked + absl::Minutes(2));
  ASSERT_THAT(Kinds(news), ElementsAre("cluster-unhealthy"));
  EXPECT_THAT(news[0].text(), testing::HasSubstr("cluster c10 is not healthy: "));
  EXPECT_THAT(news[0].text(), testing::HasSubstr("and 29 more of this kind, on c11, c12, c13, c14, c15 and others"));
  EXPECT_THAT(Look(conditions, clusters, {}, kAsked + absl::Minutes(3)), IsEmpty());
}

TEST(Notices, AnEndedCertificateIsNotHiddenBehindThoseThatEndSoon) {
  std::map<std::string, ClusterView> clusters;
  for (int i = 0; i < 30; ++i) {
    ClusterView& cluster = clusters[absl::StrCat("c", 10 + i)] = DescribedCluster();
    cluster.cluster = absl::StrCat("c", 10 + i);
    cluster.nodes.begin()->second.certificate_ends_at = kAsked + (i == 7 ? -absl::Hours(1) : absl::Hours(24 * 5));
  }
  Conditions conditions({});
  Look(conditions, clusters, {}, kAsked);
  std::map<std::string, int> severities;
  for (const v1::Notice& notice : Look(conditions, clusters, {}, kAsked + absl::Minutes(2)))
    ++severities[notice.severity()];
  EXPECT_THAT(severities, ElementsAre(testing::Pair("critical", 1), testing::Pair("warning", 1)));
}

TEST(Notices, ACertificateIsReportedOnceBeforeItExpiresAndOnceAfterwards) {
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}};
  clusters["blue"].nodes.begin()->second.certificate_ends_at = kAsked + absl::Hours(30);
  Conditions conditions({});
  std::vector<std::string> severities;
  for (int hour = 0; hour < 60; ++hour) {
    for (const v1::Notice& notice : Look(conditions, clusters, {}, kAsked + absl::Hours(hour))) {
      if (notice.kind() == "certificate-ends") severities.push_back(notice.severity());
    }
  }
  EXPECT_THAT(severities, ElementsAre("warning", "critical"));
}

TEST(Notices, LeasesAndCertificates) {
  const absl::Time noon = kAsked;
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}};
  HostView& host = clusters["blue"].nodes.begin()->second;
  host.certificate_ends_at = noon + absl::Hours(24 * 5);
  v1::LeaseFact& lease = *host.report.add_leases();
  lease.set_id("jettyfleet-d-1");
  *lease.mutable_ends_at() = ToProto(noon - absl::Minutes(5));
  Conditions conditions({});
  Look(conditions, clusters, {}, noon);
  EXPECT_THAT(Kinds(Look(conditions, clusters, {}, noon + absl::Minutes(1))),
              testing::UnorderedElementsAre("certificate-ends", "lease-overdue"));
}

TEST(Notices, ANodeThatSomebodyForgotIsToldOfEachDay) {
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}};
  v1::MaintenanceFact* const task = &clusters["blue"].hosts_out["node-02"];
  task->set_operation_id("ro-1");
  task->set_out_by("jane");
  task->set_phase(v1::MaintenanceFact::PHASE_TASK);
  *task->mutable_due_at() = ToProto(kAsked + absl::Hours(4));
  Conditions conditions({});
  std::vector<int> told;  // how often in each hour
  for (int hour = 0; hour < 30; ++hour) {
    told.push_back(0);
    for (const absl::Duration minute : {absl::Minutes(1), absl::Minutes(3)}) {
      for (const v1::Notice& notice : Look(conditions, clusters, {}, kAsked + absl::Hours(hour) + minute)) {
        if (notice.kind() != "node-still-out") continue;
        ++told.back();
        EXPECT_THAT(notice.text(), HasSubstr("jane"));
      }
    }
  }
  std::vector<int> expected(30);
  expected[4] = expected[28] = 1;
  EXPECT_EQ(told, expected);
}

TEST(Notices, OfALoadBalancerAsWell) {
  std::map<std::string, ClusterView> clusters{{"blue", DescribedCluster()}, {"green", DescribedCluster()}};
  for (auto& [name, view] : clusters) {
    view.cluster = name;
    HostView& balancer = view.load_balancers.at("lb-01");
    balancer.certificate_ends_at = kAsked + absl::Hours(24 * 5);
    v1::LeaseFact& drain = *balancer.report.add_leases();
    drain.set_id("jettyfleet-d-1");
    drain.set_target("web/node-01");
    *drain.mutable_ends_at() = ToProto(kAsked - absl::Minutes(5));
  }
  clusters["green"].description.mutable_load_balancers(0)->set_backend("another");
  Conditions conditions({});
  Look(conditions, clusters, {}, kAsked);
  std::map<std::string, std::string> told;
  for (const v1::Notice& notice : Look(conditions, clusters, {}, kAsked + absl::Minutes(1))) {
    if (notice.kind() != "cluster-unhealthy") told[notice.kind()] = notice.text();
  }
  EXPECT_THAT(told, ElementsAre(testing::Pair("certificate-ends", HasSubstr("load balancer lb-01")),
                                testing::Pair("lease-overdue", HasSubstr("on lb-01"))));
  EXPECT_THAT(told["lease-overdue"], HasSubstr("jettyfleet restore blue"));
  EXPECT_THAT(Look(conditions, clusters, {"blue", "green"}, kAsked + absl::Minutes(9)), IsEmpty())
      << "a drill does not end a certificate's trouble";
}

}  // namespace
}  // namespace jettyfleet
