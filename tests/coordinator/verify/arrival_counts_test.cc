#include "coordinator/verify/arrival_counts.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "coordinator/verify/reach.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

// Each node has seen so many requests from nginx, and many from a stranger.
v1::VerifyFinding JudgeBehindNginx(const std::vector<int>& requests) {
  const absl::Time now = absl::FromUnixSeconds(1'800'000'000);
  ClusterView view = HealthyView(now);
  view.description.mutable_traffic()->set_url("http://lb-01/app");
  v1::LoadBalancerDescription* const nginx = view.description.mutable_load_balancers(0);
  nginx->set_backend("app@nginx");
  nginx->add_sources("10.0.0.1");
  for (int i = 0; i < 3; ++i) {
    HostView& node = view.nodes.at("node-0" + std::to_string(i + 1));
    node.reports_arrivals = true;
    node.fresh.arrivals = now;
    node.report.clear_arrivals();
    v1::ArrivalFact* const fact = node.report.add_arrivals();
    fact->set_resource(nginx->resource());
    for (const auto& [address, count] : {std::pair("10.0.0.1", requests[i]), std::pair("10.0.0.99", 20)}) {
      v1::ArrivalFact::Peer* const peer = fact->add_peers();
      peer->set_address(address);
      for (int slot = 0; slot < count; ++slot) peer->add_request_ages_ms(100 * slot);
      // These came before the test requests.
      for (int slot = 50; slot < 60; ++slot) peer->add_request_ages_ms(100 * slot);
    }
  }
  const ReachQuestion question = ReachQuestions(view).at(0);
  const ReachAnswer answer{.requests = 36, .nameless = 36};
  return JudgeReach(question, answer, {}, CountArrivals(view, question, answer, now - absl::Seconds(3), now));
}

TEST(ArrivalCounts, ShowWhichNodesWereReached) {
  EXPECT_EQ(JudgeBehindNginx({12, 12, 5}).passed(), v1::ANSWER_YES);
  const v1::VerifyFinding only_checks = JudgeBehindNginx({12, 2, 12});
  EXPECT_EQ(only_checks.passed(), v1::ANSWER_NO);
  EXPECT_THAT(only_checks.detail(), testing::HasSubstr("none of 36 requests was seen on node-02"));
}

TEST(ArrivalCounts, ProveNothingIfTheyAreFewOrOnOneNode) {
  EXPECT_EQ(JudgeBehindNginx({12, 0, 0}).passed(), v1::ANSWER_UNSPECIFIED);
  EXPECT_EQ(JudgeBehindNginx({4, 4, 2}).passed(), v1::ANSWER_UNSPECIFIED);
}

}  // namespace
}  // namespace jettyfleet
