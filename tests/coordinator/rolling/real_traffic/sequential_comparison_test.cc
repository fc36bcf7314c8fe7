// Measures how often the comparison raises a false alarm, and how soon it finds a fault. All runs are seeded.
#include "coordinator/rolling/real_traffic/sequential_comparison.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <random>
#include <vector>

namespace jettyfleet {
namespace {

constexpr int kRuns = 2000;
constexpr int kRequestsPerSecond = 10;
constexpr int kSecondsOfPast = 30;

// All values but the first two are probabilities.
struct RandomTraffic {
  int nodes = 3;
  int seconds = 300;
  // These apply to each request: always, from the update on, and from then on only on the updated node.
  double usual = 0;
  double common_failure = 0;
  double fault = 0;
  // In each second, one client may get 20 errors from one node.
  double burst = 0;
  // This part of all requests comes from a client that only gets errors. It is bound to the updated node.
  double broken_client = 0;
};

// Returns, for each run with an alarm, how many requests the fault had hit by then. The list is sorted.
std::vector<int> Alarms(const RandomTraffic& traffic) {
  std::mt19937_64 generator(76);
  // The standard's distributions differ between libraries.
  const auto happens = [&](double probability) {
    return static_cast<double>(generator() >> 11) * 0x1p-53 < probability;
  };
  const double share = 1.0 / traffic.nodes;
  std::vector<int> alarms;
  for (int run = 0; run < kRuns; ++run) {
    RequestCost past;
    for (int i = 0; i < kSecondsOfPast * kRequestsPerSecond; ++i) {
      past.Add({1, happens(traffic.usual + traffic.broken_client) ? 1.0 : 0.0});
    }
    SequentialComparison comparison({}, past);
    int failed = 0;
    for (int second = 0; second < traffic.seconds && !comparison.IsWorse(); ++second) {
      SequentialComparison::Interval interval;
      interval.share = share;
      for (int i = 0; i < kRequestsPerSecond; ++i) {
        const bool is_broken_client = happens(traffic.broken_client);
        const bool is_at_node = is_broken_client || happens(share);
        const bool hits_fault = is_at_node && happens(traffic.fault);
        const bool fails = is_broken_client || hits_fault || happens(traffic.usual + traffic.common_failure);
        (is_at_node ? interval.node : interval.peers).Add({1, fails ? 1.0 : 0.0});
        failed += hits_fault;
      }
      if (happens(traffic.burst)) (happens(share) ? interval.node : interval.peers).Add({20, 20});
      interval.site = interval.node;
      interval.site.Add(interval.peers);
      comparison.Add(interval);
    }
    if (comparison.IsWorse()) alarms.push_back(failed);
  }
  std::sort(alarms.begin(), alarms.end());
  return alarms;
}

TEST(SequentialComparison, UsualErrorsRaiseFewerThanOneFalseAlarmIn200) {
  for (const double usual : {0.001, 0.01, 0.05, 0.3}) {
    EXPECT_LT(Alarms({.usual = usual}).size(), kRuns / 200) << usual;
  }
  EXPECT_LT(Alarms({.nodes = 2, .usual = 0.05}).size(), kRuns / 200);
}

TEST(SequentialComparison, ABurstCountsLikeOneError) {
  EXPECT_LT(Alarms({.burst = 0.1}).size(), kRuns / 200);
  EXPECT_LT(Alarms({.usual = 0.05, .burst = 0.1}).size(), kRuns / 200);
}

TEST(SequentialComparison, AFailureOfAllNodesIsNotTheReleases) {
  EXPECT_LT(Alarms({.common_failure = 0.1}).size(), kRuns / 100);
  EXPECT_EQ(Alarms({.common_failure = 1}).size(), 0);
}

TEST(SequentialComparison, AClientThatBringsItsErrorsAlongIsRarelyTakenForAFault) {
  EXPECT_LT(Alarms({.broken_client = 0.05}).size(), kRuns / 20);
}

TEST(SequentialComparison, AFaultInOneRequestOfTenIsFoundWithinTenFailures) {
  for (const int nodes : {3, 5}) {
    const std::vector<int> failed = Alarms({.nodes = nodes, .fault = 0.1});
    ASSERT_EQ(failed.size(), kRuns);
    EXPECT_LE(failed[kRuns * 99 / 100], 10) << nodes;
    EXPECT_LE(failed[kRuns / 2], 6) << nodes;
  }
  EXPECT_LE(Alarms({.nodes = 2, .fault = 0.1}).at(kRuns * 95 / 100), 10);
}

TEST(SequentialComparison, AFaultIsFoundAmongUsualErrors) {
  EXPECT_GT(Alarms({.usual = 0.05, .fault = 0.1}).size(), kRuns * 3 / 4);
  EXPECT_GT(Alarms({.usual = 0.05, .fault = 0.3}).size(), kRuns * 99 / 100);
}

TEST(SequentialComparison, AFaultIsFoundAfterHoursWithoutOne) {
  SequentialComparison comparison({}, {300, 30});
  for (int second = 0; second < 10'000; ++second) comparison.Add({{10, 1}, {20, 2}, {30, 3}, 1.0 / 3});
  EXPECT_FALSE(comparison.IsSuspect());
  for (int second = 0; second < 20; ++second) comparison.Add({{10, 8}, {20, 2}, {30, 10}, 1.0 / 3});
  EXPECT_TRUE(comparison.IsWorse());
}

TEST(SequentialComparison, TwoErrorsInAShortPastDoNotHideAFault) {
  SequentialComparison comparison({}, {5, 2});
  for (int second = 0; second < 40; ++second) {
    const double on_peer = second % 5 == 0 ? 1 : 0;
    comparison.Add({.node = {4, 2}, .peers = {4, on_peer}, .site = {8, 2 + on_peer}, .share = 0.5, .excused = 0.1});
  }
  EXPECT_TRUE(comparison.IsWorse());
}

TEST(SequentialComparison, LostSessionsAreStillExcusedAfterAShortPast) {
  SequentialComparison comparison({}, {5, 2});
  for (int second = 0; second < 300; ++second) {
    comparison.Add({.node = {4, 1}, .peers = {4, 0}, .site = {8, 1}, .share = 0.5, .excused = 1});
    ASSERT_FALSE(comparison.IsWorse()) << second;
  }
}

TEST(SequentialComparison, ASuspicionEndsWhenTheErrorsDo) {
  SequentialComparison comparison({}, {300, 0});
  comparison.Add({{10, 2}, {20, 0}, {30, 2}, 1.0 / 3});
  EXPECT_TRUE(comparison.IsSuspect());
  for (int second = 0; second < 10; ++second) comparison.Add({{10, 0}, {20, 0}, {30, 0}, 1.0 / 3});
  EXPECT_FALSE(comparison.IsSuspect());
}

}  // namespace
}  // namespace jettyfleet
