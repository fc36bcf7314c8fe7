#include "coordinator/verify/server_counters.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>
#include <vector>

#include "coordinator/verify/reach.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

class ServerCountersTest : public testing::Test {
 protected:
  ServerCountersTest() {
    view_.description.mutable_traffic()->set_url("http://lb-01/app");
    SetResponses({100, 100, 100});
    before_ = ReadServerCounters(view_, since_);
  }

  void SetResponses(const std::vector<uint64_t>& responses) {
    for (int i = 0; i < 3; ++i) {
      v1::ClientCount* const count = Server(&view_, "node-0" + std::to_string(i + 1))->mutable_clients();
      count->set_status_4xx(0);
      count->set_responses(responses[i]);
    }
  }

  // All 36 requests have succeeded without naming a node.
  v1::VerifyFinding Judge() const {
    const ReachQuestion question = ReachQuestions(view_).at(0);
    const ReachAnswer answer{.requests = 36, .nameless = 36};
    return JudgeReach(question, answer,
                      CountResponses(view_, question, answer, before_, ReadServerCounters(view_, since_)));
  }

  ClusterView view_ = HealthyView();
  absl::Time since_ = absl::InfinitePast();
  ServerCounters before_;
};

TEST_F(ServerCountersTest, ShowWhichNodesHaveAnswered) {
  const struct {
    std::vector<uint64_t> responses;
    v1::Answer passed;
    const char* detail;
  } cases[] = {
      {{112, 112, 112},
       v1::ANSWER_YES,
       "(node-01 12, node-02 12, node-03 12); these counts come from the load balancer"},
      {{118, 100, 118}, v1::ANSWER_NO, "no response from node-02"},
      {{136, 100, 100}, v1::ANSWER_UNSPECIFIED, "pins the coordinator's requests to node-01"},
      {{101, 101, 101}, v1::ANSWER_UNSPECIFIED, "did not identify their node"},
      {{12, 12, 12}, v1::ANSWER_UNSPECIFIED, "did not identify their node"},
  };
  for (const auto& one : cases) {
    SetResponses(one.responses);
    EXPECT_EQ(Judge().passed(), one.passed) << one.detail;
    EXPECT_THAT(Judge().detail(), testing::HasSubstr(one.detail));
  }
}

TEST_F(ServerCountersTest, ErrorsAndDrainedServersDoNotCount) {
  SetResponses({118, 105, 118});
  Server(&view_, "node-02")->mutable_clients()->set_status_4xx(5);
  EXPECT_EQ(Judge().passed(), v1::ANSWER_NO);
  SetResponses({118, 105, 118});
  Server(&view_, "node-02")->set_admin_state(v1::LbServerFact::ADMIN_STATE_DRAIN);
  EXPECT_EQ(Judge().passed(), v1::ANSWER_NO);
}

TEST_F(ServerCountersTest, OldCountersProveNothing) {
  SetResponses({112, 112, 112});
  since_ = absl::InfiniteFuture();
  EXPECT_EQ(Judge().passed(), v1::ANSWER_UNSPECIFIED);
}

TEST_F(ServerCountersTest, APatternThatDoesNotMatchStaysUnknown) {
  SetResponses({112, 112, 112});
  view_.description.mutable_traffic()->set_node_pattern("node=(.+)");
  EXPECT_EQ(Judge().passed(), v1::ANSWER_UNSPECIFIED);
}

}  // namespace
}  // namespace jettyfleet
