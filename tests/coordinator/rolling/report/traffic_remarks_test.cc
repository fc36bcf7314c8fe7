#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/rolling/model/traffic_window.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

TEST(TrafficWordsTest, ALimitIsNoNodesFault) {
  v1::TrafficSummary traffic;
  (*traffic.mutable_failures_by_kind())["status_5xx"] = 3;
  EXPECT_EQ(NobodysFault(traffic), "");
  (*traffic.mutable_failures_by_kind())["rate_limited"] = 700;
  EXPECT_THAT(NobodysFault(traffic), HasSubstr("700 were answered with 429 (too many requests)"));
}

TEST(TrafficWordsTest, WhoAnsweredInsteadIsSaid) {
  v1::TrafficSummary traffic;
  EXPECT_EQ(WhyNoAnswer("http://lb/", nullptr),
            "no request was answered at http://lb/; check traffic.url in the description");
  EXPECT_EQ(WhyNoAnswer("http://lb/", &traffic), WhyNoAnswer("http://lb/", nullptr));
  traffic.set_answered_instead("301 to https://sso/");
  EXPECT_THAT(WhyNoAnswer("http://lb/", &traffic), HasSubstr("itself answered (301 to https://sso/)"));
}

TEST(TrafficWordsTest, ANodeWithoutClientsWasNotMeasured) {
  v1::TrafficSummary baseline;
  (*baseline.mutable_by_node())["node-01"].set_answers(49);
  EXPECT_EQ(NotMeasured("node-02", baseline), "") << "that may be chance";
  (*baseline.mutable_by_node())["node-01"].set_answers(50);
  EXPECT_THAT(NotMeasured("node-02", baseline), HasSubstr("node-02 answered none of 50 requests"));
  EXPECT_EQ(NotMeasured("node-01", baseline), "");
}

}  // namespace
}  // namespace jettyfleet
