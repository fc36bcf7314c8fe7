#include "coordinator/rolling/real_traffic/lost_sessions.h"

#include <algorithm>
#include <cmath>

namespace jettyfleet {
namespace {

// So many lost sessions could have been noticed while the node was out, although by chance none was.
constexpr double kUnseenLosses = 1.2;
constexpr double kShortestAbsenceSeconds = 10;

}  // namespace

bool LostSessionRate::WereSessionsLost(double usual) const {
  // Active clients find out in the first seconds, and idle ones over the entire time.
  RequestCost so_far;
  for (const Interval& interval : while_out_) {
    so_far.Add(interval.site);
    const double expected = usual * std::max(0.0, so_far.requests);
    // Little is asked of the entire time, because losses that were overlooked would be blamed on the release.
    const double deviations = &interval == &while_out_.back() ? 0.5 : 2;
    if (so_far.cost > expected + deviations * std::sqrt(expected) + std::min(1.0, expected * 10)) return true;
  }
  return false;
}

double LostSessionRate::PerSecond(double usual) const {
  double seconds = 0;
  for (const Interval& interval : while_out_) seconds += absl::ToDoubleSeconds(interval.length);
  const double unseen = kUnseenLosses / std::max(kShortestAbsenceSeconds, seconds);
  if (seconds <= 0 || !WereSessionsLost(usual)) return unseen;

  // Most sessions are found lost in the first seconds, which say little about the time after the return.
  double later_seconds = 0;
  RequestCost later;
  for (auto interval = while_out_.rbegin(); later_seconds < seconds * 2 / 3; ++interval) {
    later_seconds += absl::ToDoubleSeconds(interval->length);
    later.Add(interval->site);
  }
  const double losses = std::max(0.0, later.cost - usual * later.requests);
  return 2 * unseen + (losses + 2 * std::sqrt(later.cost)) / std::max(1.0, later_seconds);
}

}  // namespace jettyfleet
