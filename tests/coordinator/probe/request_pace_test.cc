#include "coordinator/probe/request_pace.h"

#include <gtest/gtest.h>

#include <functional>

namespace jettyfleet {
namespace {

// Answers at the pace's rate for `time`. `response_time` says how long an answer takes at a given rate.
void Answer(RequestPace* pace, absl::Duration time, const std::function<absl::Duration(uint32_t)>& response_time,
            absl::Duration* now) {
  for (const absl::Duration end = *now + time; *now < end; *now += absl::Seconds(1) / pace->Rate()) {
    pace->AddAnswer(response_time(pace->Rate()), *now);
  }
}

absl::Duration Quickly(uint32_t) { return absl::Milliseconds(3); }

TEST(RequestPaceTest, StartsSlowlyAndSoonReachesTheDescribedRate) {
  absl::Duration now;
  RequestPace pace(50, now);
  EXPECT_EQ(pace.Rate(), 6);
  Answer(&pace, absl::Seconds(2), Quickly, &now);
  EXPECT_EQ(pace.Rate(), 50);
  EXPECT_EQ(RequestPace(2, now).Rate(), 2);
}

TEST(RequestPaceTest, StaysNearWhatTheSiteBears) {
  absl::Duration now;
  RequestPace pace(200, now);
  const auto bears_thirty = [](uint32_t rate) { return absl::Milliseconds(rate <= 30 ? 25 : 900); };
  Answer(&pace, absl::Seconds(3), bears_thirty, &now);
  for (int second = 0; second < 30; ++second) {
    Answer(&pace, absl::Seconds(1), bears_thirty, &now);
    EXPECT_LE(pace.Rate(), 40);
    EXPECT_GE(pace.Rate(), 10);
  }
  Answer(&pace, absl::Seconds(20), Quickly, &now);
  EXPECT_EQ(pace.Rate(), 200);
}

TEST(RequestPaceTest, KeepsALimitUntilItIsLifted) {
  absl::Duration now;
  RequestPace pace(50, now);
  pace.SetLimit(6);
  Answer(&pace, absl::Seconds(5), Quickly, &now);
  EXPECT_EQ(pace.Rate(), 6);
  pace.SetLimit(0);
  EXPECT_EQ(pace.Rate(), 50);
}

}  // namespace
}  // namespace jettyfleet
