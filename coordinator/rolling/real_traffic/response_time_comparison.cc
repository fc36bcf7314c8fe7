#include "coordinator/rolling/real_traffic/response_time_comparison.h"

#include <algorithm>
#include <cstddef>
#include <numeric>

#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/real_traffic/traffic_meter.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kShortestBlock = absl::Seconds(5);
constexpr double kFewestRequestsInBlock = 15;
// A JVM compiles a page's code during its first requests, so these blocks are never evidence.
constexpr int kWarmUpBlocks = 3;
// A block is worth more than an interval with an error, so less evidence is needed than for errors.
constexpr double kSlownessThreshold = 10;
// The node is still warming up if the later half of so many blocks took less than this part of the earlier half's time.
constexpr std::size_t kTrendBlocks = 6;
constexpr double kFasterPart = 0.8;

}  // namespace

ResponseTimeComparison::ResponseTimeComparison(double tolerance, const RequestCost& past)
    : tolerance_(tolerance),
      comparison_({.tolerance = tolerance, .threshold = kSlownessThreshold, .threshold_if_clean = kSlownessThreshold},
                  past) {}

void ResponseTimeComparison::Add(const SequentialComparison::Interval& interval, absl::Duration length) {
  block_.node.Add(interval.node);
  block_.peers.Add(interval.peers);
  block_.site.Add(interval.site);
  block_.share = interval.share;
  block_length_ += length;
  if (block_length_ < kShortestBlock) return;
  if (std::min(block_.node.requests, block_.peers.requests) >= kFewestRequestsInBlock) EndBlock();
}

void ResponseTimeComparison::EndBlock() {
  const double mean_ms = block_.node.PerRequest();
  // Neither HAProxy's rounding nor a difference that no client would notice counts against the node.
  const double margin_ms = kAverageWindow + block_.node.requests * absl::ToDoubleMilliseconds(kLeastSlower);
  block_.node.cost = std::max(0.0, block_.node.cost - margin_ms);
  block_.peers.cost = std::max(block_.peers.requests, block_.peers.cost);
  block_.share = std::max(block_.share, block_.node.requests / (block_.node.requests + block_.peers.requests));
  is_last_block_slow_ = block_.node.PerRequest() > tolerance_ * block_.peers.PerRequest();
  const bool is_warm = ++blocks_ > kWarmUpBlocks;
  has_result_ = has_result_ || is_warm || !is_last_block_slow_;
  if (is_warm) {
    comparison_.Add(block_);
    recent_ms_.push_back(mean_ms);
    if (recent_ms_.size() > kTrendBlocks) recent_ms_.pop_front();
  }
  block_ = {};
  block_length_ = absl::ZeroDuration();
}

bool ResponseTimeComparison::IsGettingFaster() const {
  if (recent_ms_.size() < kTrendBlocks) return true;
  const auto middle = recent_ms_.begin() + kTrendBlocks / 2;
  return std::accumulate(middle, recent_ms_.end(), 0.0) <
         kFasterPart * std::accumulate(recent_ms_.begin(), middle, 0.0);
}

}  // namespace jettyfleet
