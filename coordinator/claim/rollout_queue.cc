#include "coordinator/claim/rollout_queue.h"

#include <cstddef>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "common/result_codes.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLongestQueue = 256;

std::string EarlierRollouts(std::ptrdiff_t count) {
  return absl::StrCat(count, count == 1 ? " earlier rollout" : " earlier rollouts");
}

std::string WhatIsAwaited(const std::string& holder, std::ptrdiff_t ahead) {
  if (ahead == 0) return holder.empty() ? "the coordinator to finish starting" : absl::StrCat(holder, " to end");
  return absl::StrCat(holder, holder.empty() ? "" : " to end, and for ", EarlierRollouts(ahead));
}

}  // namespace

absl::Status RolloutQueue::TakeTurn(const v1::DrillSpec& spec, bool waits, const std::string& holder, absl::Time now) {
  DropSilentClients(now);
  std::map<Place, absl::Time>& queue = clusters_[spec.cluster()];
  const Place place(FromProto(spec.requested_at()), spec.who());
  queue.erase(place);
  const std::ptrdiff_t ahead = std::distance(queue.begin(), queue.lower_bound(place));
  if (!waits) {
    if (ahead == 0 || !holder.empty()) return absl::OkStatus();
    return RefusalError(v1::RESULT_CODE_CLUSTER_IN_USE,
                        absl::StrCat("cluster ", spec.cluster(), " is reserved for ", EarlierRollouts(ahead),
                                     "; use --wait to start in turn"));
  }
  const bool is_refilling = started_at_ <= now && now < started_at_ + kRefillsWithin;
  if (ahead == 0 && holder.empty() && !is_refilling) return absl::OkStatus();
  if (queue.size() >= kLongestQueue) {
    return RefusalError(v1::RESULT_CODE_CLUSTER_IN_USE, absl::StrCat(kLongestQueue, " rollouts already wait for ",
                                                                     spec.cluster(), "; try again later"));
  }
  queue[place] = now;
  return RefusalError(v1::RESULT_CODE_NOT_ITS_TURN, absl::StrCat("waiting for ", WhatIsAwaited(holder, ahead)));
}

void RolloutQueue::DropSilentClients(absl::Time now) {
  for (auto& [cluster, queue] : clusters_) {
    std::erase_if(queue, [now](const auto& entry) { return absl::AbsDuration(now - entry.second) > kKeepsPlaceFor; });
  }
  std::erase_if(clusters_, [](const auto& cluster) { return cluster.second.empty(); });
}

}  // namespace jettyfleet
