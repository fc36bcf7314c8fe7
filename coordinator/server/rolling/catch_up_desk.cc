#include "coordinator/server/rolling/catch_up_desk.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"

namespace jettyfleet {
namespace {

// While a node without an instance is seen, the rule may have been made by a coordinator that is gone.
constexpr absl::Duration kReadAgain = absl::Seconds(30);
constexpr absl::Duration kTryAgain = absl::Minutes(10);
constexpr std::size_t kMostRemembered = 1000;

bool HasReleases(const v1::ResourceDescription& resource) {
  return !resource.identity().archives().empty() || !resource.configuration().empty();
}

// Whoever is a member and holds no instance may be held back; the CIB says whether it is.
bool MayBeHeldBack(const ClusterView& view, const HostView& dc) {
  const v1::ClusterFact& fact = dc.report.cluster();
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    if (!HasReleases(resource)) continue;
    for (const v1::ClusterNodeFact& node : fact.nodes()) {
      if (node.online() && !HoldsInstance(fact, resource, node.name())) return true;
    }
  }
  return false;
}

// The cluster has an instance, started or on its way, where the node's agent has seen the unit end: Pacemaker may have
// stopped it since, and tells of that a moment later.
bool IsOutdated(const ClusterView& view, const HostView& dc) {
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    if (!HasReleases(resource)) continue;
    for (const v1::InstanceFact* const instance : InstancesOf(dc.report.cluster(), resource)) {
      for (const std::string& node : instance->nodes()) {
        const HostView* const host = ConnectedNode(view, node);
        if (host != nullptr && UnitActive(*host, resource) == v1::ANSWER_NO) return true;
      }
    }
  }
  return false;
}

// Whether that attempt (a key of tried_) was for a node on which an instance is started now.
bool Serves(const ClusterView& view, const HostView& dc, const std::string& key) {
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    for (const std::string& node : StartedOn(dc.report.cluster(), resource)) {
      if (absl::StartsWith(key, absl::StrCat(view.cluster, "/", node, "/", resource.name(), "/"))) return true;
    }
  }
  return false;
}

}  // namespace

void CatchUpDesk::Step(const std::string& cluster) {
  const ClusterView* const view = registry_.Find(cluster);
  if (view == nullptr || !claims_.HolderOf(cluster).empty()) return;
  const HostView* const dc = DcView(*view);
  if (dc == nullptr) return;
  const absl::Time now = clock_.WallNow();
  if (now < stepped_at_) {  // the clock was set back
    read_.clear();
    tried_.clear();
  }
  stepped_at_ = now;
  absl::Time& read = read_.try_emplace(cluster, absl::InfinitePast()).first->second;
  if (IsOutdated(*view, *dc)) {
    later_.Post(cluster, pauses_.ask_again);
    if (now - read < pauses_.ask_again) return;
    read = now;
    return agents_.ObserveCluster(cluster, dc->host);
  }
  // It has helped. Whoever loses the mark of its release afterwards, as by an old configuration that is written back,
  // is helped again at once.
  std::erase_if(tried_, [&](const auto& tried) { return Serves(*view, *dc, tried.first); });
  if (!MayBeHeldBack(*view, *dc)) return;
  if (now - std::max(read, dc->fresh.cib) >= kReadAgain) {
    read = now;
    return agents_.ObserveCluster(cluster, dc->host);
  }
  for (const HeldBackNode& node : NodesToCatchUp(*view)) {
    const std::string key = absl::StrCat(cluster, "/", node.node, "/", node.resource, "/", node.sha256);
    const auto tried = tried_.find(key);
    if (tried != tried_.end() && now - tried->second < kTryAgain) continue;
    if (tried_.size() >= kMostRemembered) tried_.clear();
    tried_[key] = now;
    return Begin(cluster, node);
  }
}

bool CatchUpDesk::TryAgain(const std::string& cluster, const std::string& node) {
  const ClusterView* const view = registry_.Find(cluster);
  if (view == nullptr) return false;
  const auto is_the_node = [&node](const HeldBackNode& held_back) { return held_back.node == node; };
  if (absl::c_none_of(NodesToCatchUp(*view), is_the_node)) return false;
  const std::string prefix = absl::StrCat(cluster, "/", node, "/");
  std::erase_if(tried_, [&prefix](const auto& tried) { return tried.first.starts_with(prefix); });
  OnChanged(cluster);
  return true;
}

void CatchUpDesk::Begin(const std::string& cluster, const HeldBackNode& node) {
  begin_(cluster, node, [this, cluster, name = node.node](const absl::Status& begun) {
    if (begun.ok()) return;
    events_.Add(cluster, name, absl::StrCat("the node's release was not brought up to date: ", begun.message()));
  });
}

}  // namespace jettyfleet
