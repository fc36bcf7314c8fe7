#include "coordinator/rolling/real_traffic/error_series.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace jettyfleet {
namespace {

TEST(ErrorSeriesTest, ALongOperationKeepsEveryErrorInABoundedSeries) {
  TrafficInterval interval{.length = absl::Seconds(1), .has_real_counts = true};
  interval.nodes["bad"].counts.status_5xx = 2;
  interval.nodes["good"].counts.status_5xx = 0;
  ErrorSeries series;
  for (int second = 1; second <= 3600; ++second) series.Add(interval, absl::FromUnixSeconds(1795435200 + second));
  std::map<std::string, int> sums;
  for (const v1::NodeErrors& entry : series.Entries()) sums[entry.node()] += static_cast<int>(entry.status_5xx());
  EXPECT_EQ(sums, (std::map<std::string, int>{{"bad", 7200}}));
  EXPECT_LE(series.Entries().size(), 200u);
}

}  // namespace
}  // namespace jettyfleet
