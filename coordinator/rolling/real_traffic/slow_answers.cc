#include "coordinator/rolling/real_traffic/slow_answers.h"

#include <algorithm>
#include <cstddef>
#include <vector>

namespace jettyfleet {
namespace {

constexpr std::size_t kRecentIntervals = 10;
constexpr double kSlowAnswerMs = 2000;
// The other responses of an interval may take this many times the node's typical time.
constexpr double kOrdinarySpread = 3;

}  // namespace

SlowAnswerDetector::Finding SlowAnswerDetector::Add(double responses, double time_ms) {
  if (responses <= 0) return Finding::kNone;
  recent_means_ms_.push_back(std::max(0.0, time_ms / responses));
  if (recent_means_ms_.size() > kRecentIntervals) recent_means_ms_.pop_front();
  // The lower quartile is typical even if a slow page is requested in every second interval.
  std::vector<double> sorted(recent_means_ms_.begin(), recent_means_ms_.end());
  std::sort(sorted.begin(), sorted.end());
  const double typical_ms = sorted[sorted.size() / 4] * responses;
  if (time_ms - kOrdinarySpread * typical_ms >= kSlowAnswerMs) return Finding::kCertain;
  return time_ms - typical_ms >= kSlowAnswerMs ? Finding::kPossible : Finding::kNone;
}

}  // namespace jettyfleet
