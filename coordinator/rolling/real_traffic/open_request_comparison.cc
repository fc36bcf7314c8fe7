#include "coordinator/rolling/real_traffic/open_request_comparison.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <limits>

namespace jettyfleet {
namespace {

// A number of requests has to be open at so many readings in a row to count.
constexpr std::size_t kReadingsInRow = 3;
constexpr double kFewestHangingRequests = 4;
// A suspicion ends once the node has had this many requests without another one hanging.
constexpr double kRequestsWithoutGrowth = 100;
constexpr double kOpenRequestTolerance = 1.5;

}  // namespace

void OpenRequestComparison::Add(const NodeTraffic& node, double peers_open, absl::Duration length) {
  // Requests that HAProxy has given up on never get a response, but are no longer open.
  unanswered_ = std::clamp(unanswered_ + node.unanswered, 0.0, node.open_requests);
  // The factor allows for responses that end in a later interval than most of their time was spent in.
  const double explained = 2 * std::max(0.0, node.counts.time_ms) / std::max(1.0, absl::ToDoubleMilliseconds(length));
  samples_.push_back({unanswered_, peers_open, std::floor(explained)});
  if (samples_.size() > kReadingsInRow) samples_.pop_front();
  if (samples_.size() == kReadingsInRow) peers_level_ = std::max(peers_level_, PeersOpen());
  requests_since_growth_ = Hanging() > most_hanging_ ? 0 : requests_since_growth_ + node.counts.requests;
  most_hanging_ = std::max(most_hanging_, Hanging());
}

bool OpenRequestComparison::IsWorse() const { return Hanging() >= kFewestHangingRequests; }

bool OpenRequestComparison::IsSuspect() const {
  return Hanging() >= 1 && requests_since_growth_ < kRequestsWithoutGrowth;
}

double OpenRequestComparison::Waiting() const {
  if (samples_.size() < kReadingsInRow) return 0;
  double least = std::numeric_limits<double>::infinity();
  for (const Sample& sample : samples_) least = std::min(least, sample.waiting);
  return least;
}

double OpenRequestComparison::Unexplained() const {
  double explained = 0;
  for (const Sample& sample : samples_) explained = std::max(explained, sample.explained);
  return std::max(0.0, Waiting() - explained);
}

double OpenRequestComparison::Hanging() const {
  return std::max(0.0, Unexplained() - kOpenRequestTolerance * peers_level_ - 2 * std::sqrt(peers_level_));
}

double OpenRequestComparison::PeersOpen() const {
  double least = samples_.empty() ? 0 : std::numeric_limits<double>::infinity();
  for (const Sample& sample : samples_) least = std::min(least, sample.peers_open);
  return least;
}

}  // namespace jettyfleet
