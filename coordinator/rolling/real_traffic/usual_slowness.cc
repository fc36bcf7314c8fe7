#include "coordinator/rolling/real_traffic/usual_slowness.h"

#include <algorithm>
#include <cstddef>
#include <vector>

#include "coordinator/rolling/real_traffic/response_time_comparison.h"
#include "coordinator/rolling/real_traffic/sequential_comparison.h"

namespace jettyfleet {
namespace {

// Of two ratios the larger one is taken, so that a single odd interval never counts against the node.
constexpr std::size_t kFewestRatios = 2;
constexpr std::size_t kMostRatios = 120;

}  // namespace

void UsualSlowness::Add(const RequestCounts& node, const RequestCounts& old_nodes) {
  const RequestCost own = {node.test_answers, node.test_time_ms};
  const RequestCost peers = {old_nodes.test_answers - own.requests, old_nodes.test_time_ms - own.cost};
  if (own.requests < 1 || peers.requests < 1 || peers.cost <= 0) return;
  answers_ += std::min(own.requests, peers.requests);
  ratios_.push_back(own.PerRequest() / peers.PerRequest());
  if (ratios_.size() > kMostRatios) ratios_.pop_front();
}

std::optional<double> UsualSlowness::Ratio() const {
  if (ratios_.size() < kFewestRatios || answers_ < kFewestTimedAnswers) return std::nullopt;
  std::vector<double> sorted(ratios_.begin(), ratios_.end());
  std::sort(sorted.begin(), sorted.end());
  return std::max(1.0, sorted[sorted.size() / 2]);
}

}  // namespace jettyfleet
