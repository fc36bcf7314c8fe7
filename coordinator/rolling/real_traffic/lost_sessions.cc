#include "coordinator/rolling/real_traffic/lost_sessions.h"

#include <algorithm>
#include <cmath>

namespace jettyfleet {
namespace {

// So many lost sessions could have been noticed while the node was out, although by chance none was.
constexpr double kUnseenLosses = 1.2;
constexpr double kShortestAbsenceSeconds = 10;
// Active clients find out within so many intervals after their node has stopped serving them.
constexpr int kIntervalsOfActiveClients = 6;

bool ExceedsUsual(const RequestCost& seen, double usual, double deviations) {
  const double expected = usual * std::max(0.0, seen.requests);
  return seen.cost > expected + deviations * std::sqrt(expected) + std::min(1.0, expected * 10);
}

}  // namespace

bool LostSessionRate::WereSessionsLost(double usual) const {
  RequestCost at_first;
  RequestCost without_bursts;
  int disabled_intervals = 0;
  for (const Interval& interval : while_out_) {
    disabled_intervals += interval.is_disabled ? 1 : 0;
    if (disabled_intervals <= kIntervalsOfActiveClients) at_first.Add(interval.site);
    // Little is asked of the first seconds, because losses that were overlooked would be blamed on the release.
    if (ExceedsUsual(at_first, usual, /*deviations=*/0.5)) return true;
    // Idle clients find out one by one, so a later burst is a scanner's.
    const double most = 1 + 2 * usual * std::max(0.0, interval.site.requests);
    without_bursts.Add({interval.site.requests, std::min(interval.site.cost, most)});
  }
  return ExceedsUsual(without_bursts, usual, /*deviations=*/2);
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
