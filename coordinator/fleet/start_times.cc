#include "coordinator/fleet/start_times.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"

namespace jettyfleet {
namespace {

// A start that takes longer has waited for something else, such as a database that was away.
constexpr absl::Duration kLongestStart = absl::Minutes(15);

std::string StartKey(const ClusterView& view, const std::string& resource, const HostView& host) {
  return absl::StrCat(view.cluster, "/", resource, "/", host.host);
}

}  // namespace

void StartTimes::Begin(Times known, Keeper keeper) {
  took_ = std::move(known);
  keeper_ = std::move(keeper);
}

void StartTimes::Take(const ClusterView& view, const HostView& host,
                      const google::protobuf::RepeatedPtrField<v1::HttpFact>& answers, bool is_first) {
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const std::string key = StartKey(view, resource.name(), host);
    if (is_first) settled_.erase(key);
    const v1::UnitFact* const unit = UnitOf(host, resource);
    if (unit != nullptr && !unit->active_state().empty()) settled_.try_emplace(key, FromProto(unit->started_at()));
  }
  for (const v1::HttpFact& answer : answers) {
    const v1::ResourceDescription* const resource = FindResource(view, answer.resource());
    const v1::UnitFact* const unit = resource == nullptr ? nullptr : UnitOf(host, *resource);
    if (answer.healthy() != v1::ANSWER_YES || unit == nullptr || !unit->has_started_at()) continue;
    const std::string key = StartKey(view, answer.resource(), host);
    const absl::Time started = FromProto(unit->started_at());
    const auto settled = settled_.find(key);
    if (settled == settled_.end() || std::exchange(settled->second, started) == started) continue;
    const absl::Duration took = FromProto(answer.observed_at()) - started;
    if (took <= absl::ZeroDuration() || took > kLongestStart) continue;
    took_[key] = took;
    if (keeper_) keeper_(key, took);
  }
}

std::map<std::string, absl::Duration> StartTimes::Longest(const std::string& cluster) const {
  std::map<std::string, absl::Duration> longest;
  const std::string prefix = absl::StrCat(cluster, "/");
  for (auto one = took_.lower_bound(prefix); one != took_.end() && absl::StartsWith(one->first, prefix); ++one) {
    const std::string resource = one->first.substr(prefix.size(), one->first.rfind('/') - prefix.size());
    longest[resource] = std::max(longest[resource], one->second);
  }
  return longest;
}

}  // namespace jettyfleet
