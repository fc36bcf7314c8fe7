#include "coordinator/rolling/real_traffic/error_series.h"

#include <algorithm>
#include <cmath>
#include <cstddef>

#include "common/proto_time.h"

namespace jettyfleet {
namespace {

// The series is stored with the operation. A chart has no room for more bars anyway.
constexpr std::size_t kMaxErrorEntries = 200;

uint32_t RoundedCount(double count) { return static_cast<uint32_t>(std::clamp(std::round(count), 0.0, 1e9)); }

}  // namespace

void ErrorSeries::Add(const TrafficInterval& interval, absl::Time now) {
  if (!interval.has_real_counts) return;
  for (const auto& [name, node] : interval.nodes) {
    if (node.counts.status_5xx == 0 && node.counts.status_4xx == 0) continue;
    AddCounts(absl::ToUnixSeconds(now - interval.length / 2), name, {node.counts.status_5xx, node.counts.status_4xx});
  }
  while (counts_.size() > kMaxErrorEntries && counts_.begin()->first.first != counts_.rbegin()->first.first) {
    period_seconds_ *= 2;
    for (const auto& [key, counts] : std::exchange(counts_, {})) AddCounts(key.first, key.second, counts);
  }
}

void ErrorSeries::AddCounts(int64_t second, const std::string& node, const Counts& counts) {
  Counts& sum = counts_[{second - second % period_seconds_, node}];
  sum.status_5xx += counts.status_5xx;
  sum.status_4xx += counts.status_4xx;
}

std::vector<v1::NodeErrors> ErrorSeries::Entries() const {
  std::vector<v1::NodeErrors> entries;
  entries.reserve(counts_.size());
  for (const auto& [key, counts] : counts_) {
    if (RoundedCount(counts.status_5xx) == 0 && RoundedCount(counts.status_4xx) == 0) continue;
    v1::NodeErrors& entry = entries.emplace_back();
    *entry.mutable_at() = ToProto(absl::FromUnixSeconds(key.first));
    entry.set_seconds(static_cast<uint32_t>(period_seconds_));
    entry.set_node(key.second);
    entry.set_status_5xx(RoundedCount(counts.status_5xx));
    entry.set_status_4xx(RoundedCount(counts.status_4xx));
  }
  return entries;
}

}  // namespace jettyfleet
