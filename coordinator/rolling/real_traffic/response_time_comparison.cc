#include "coordinator/rolling/real_traffic/response_time_comparison.h"

#include <algorithm>
#include <cstddef>

#include "coordinator/rolling/model/timing.h"

namespace jettyfleet {
namespace {

// A node is slow if its latest kTimedAnswers are, unless the very latest kFewestTimedAnswers are as fast as its peers'.
// Either window covers at least the time beside it.
constexpr double kTimedAnswers = 48;
constexpr absl::Duration kTimedPeriod = absl::Seconds(8);
constexpr absl::Duration kShortestTimedPeriod = absl::Seconds(3);
constexpr double kAsFastAsPeers = 1.2;
constexpr std::size_t kMostIntervals = 240;
// A node may be slow for this long without getting faster, since caches can take a minute to fill.
constexpr absl::Duration kGracePeriod = absl::Seconds(70);
// Clients suffer more from a node that takes this much longer for each request, so it gets less time.
constexpr double kVerySlowMs = 1000;
constexpr absl::Duration kGracePeriodIfVerySlow = absl::Seconds(30);
// The node is getting faster if the later half of its time has cost less than this part of the earlier half.
constexpr double kFasterPart = 0.85;
// This leaves out the start of the grace period, whose first answers are slow on any node that has just started.
constexpr double kComparedPartOfGracePeriod = 6.0 / 7;
// The site's time has to rise by this part of the node's excess. The rest allows for chance in the earlier time.
constexpr double kLeastSiteRise = 0.5;

}  // namespace

void ResponseTimeComparison::Add(const Interval& interval) {
  if (interval.peers.requests <= 0 && interval.node.requests <= 0) return;
  intervals_.push_back(interval);
  if (intervals_.size() > kMostIntervals) intervals_.pop_front();
  const Interval latest = Latest();
  if (std::min(latest.node.requests, latest.peers.requests) < kFewestTimedAnswers) return;
  has_result_ = true;
  const bool was_slow_lately = ExceedsTolerance(latest);
  const Interval very_latest = SumOfLatest(kFewestTimedAnswers, kShortestTimedPeriod);
  const double as_fast_ms = kAsFastAsPeers * latest.peers.PerRequest() + absl::ToDoubleMilliseconds(kLeastSlower) / 2;
  is_slow_ = was_slow_lately && very_latest.node.cost > as_fast_ms * very_latest.allowed_requests;
  slow_for_ = was_slow_lately ? slow_for_ + interval.length : absl::ZeroDuration();
  is_getting_faster_ = is_slow_ && HasGotFasterWithin(std::min(slow_for_, kComparedPartOfGracePeriod * GracePeriod()));
}

bool ResponseTimeComparison::IsWorse() const { return is_slow_ && !is_getting_faster_ && slow_for_ >= GracePeriod(); }

ResponseTimeComparison::Interval ResponseTimeComparison::Latest() const {
  return SumOfLatest(kTimedAnswers, kTimedPeriod);
}

ResponseTimeComparison::Interval ResponseTimeComparison::SumOfLatest(double requests, absl::Duration length) const {
  Interval sum = {.site_rise_ms = 0};
  for (auto interval = intervals_.rbegin(); interval != intervals_.rend(); ++interval) {
    sum.length += interval->length;
    sum.node.Add(interval->node);
    sum.peers.Add(interval->peers);
    sum.allowed_requests += interval->allowed_requests;
    sum.site_rise_ms += interval->site_rise_ms;
    if (sum.node.requests >= requests && sum.length >= length) break;
  }
  sum.allowed_requests = std::max(sum.allowed_requests, sum.node.requests);
  return sum;
}

bool ResponseTimeComparison::ExceedsTolerance(const Interval& sum) const {
  const double peers_ms = std::max(0.0, sum.peers.PerRequest());
  const double limit_ms = std::max(tolerance_ * peers_ms, peers_ms + absl::ToDoubleMilliseconds(kLeastSlower));
  // If the site as a whole takes no longer, a client with expensive requests has only moved to the node.
  const bool has_site_slowed = sum.site_rise_ms >= kLeastSiteRise * (sum.node.cost - peers_ms * sum.allowed_requests);
  return has_site_slowed && sum.node.cost - rounding_ms_ > limit_ms * sum.allowed_requests;
}

bool ResponseTimeComparison::HasGotFasterWithin(absl::Duration time) const {
  const RequestCost later = SumOfLatest(0, time / 2).node;
  const RequestCost both = SumOfLatest(0, time).node;
  const RequestCost earlier = {both.requests - later.requests, both.cost - later.cost};
  return later.PerRequest() < kFasterPart * earlier.PerRequest();
}

absl::Duration ResponseTimeComparison::GracePeriod() const {
  const Interval latest = Latest();
  return latest.node.PerRequest() - latest.peers.PerRequest() >= kVerySlowMs ? kGracePeriodIfVerySlow : kGracePeriod;
}

}  // namespace jettyfleet
