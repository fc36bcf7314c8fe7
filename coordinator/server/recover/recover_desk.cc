#include "coordinator/server/recover/recover_desk.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/change/change.h"
#include "coordinator/claim/cluster_claims.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kAgain = absl::Milliseconds(50);

bool IsAsked(const v1::ClusterDescription& description) {
  return std::any_of(description.resources().begin(), description.resources().end(),
                     [](const v1::ResourceDescription& resource) { return resource.recover() == v1::RECOVER_AT_ONCE; });
}

}  // namespace

void RecoverDesk::Step(const std::string& cluster) {
  const ClusterView* const view = registry_.Find(cluster);
  if (view == nullptr || !IsAsked(view->description)) {
    clusters_.erase(cluster);
    return;
  }
  const absl::Time now = clock_.WallNow();
  // The clock was set back, which it is only while nothing is being told: what was noted is forgotten, as by a restart.
  if (now < stepped_at_) clusters_.clear();
  stepped_at_ = now;
  Watched& watched = clusters_[cluster];
  if (watched.tells) return;
  const RecoverWatch::Todo todo = watched.watch.Step(*view, !claims_.HolderOf(cluster).empty(), now);
  for (const std::string& line : todo.say) events_.Add(cluster, "", line);
  if (!todo.look.empty()) agents_.ObserveCluster(cluster, todo.look);
  for (const std::string& node : todo.probe) {
    v1::Observe observe;
    observe.set_units(true);
    observe.set_http(true);
    agents_.Observe(cluster, node, observe);
  }
  if (todo.tell.has_value()) Tell(*view, *todo.tell, now);
  if (todo.again || todo.tell.has_value()) steps_.Post(cluster, kAgain);
}

void RecoverDesk::Tell(const ClusterView& view, const RecoverWatch::Failure& failure, absl::Time now) {
  const std::string cluster = view.cluster;
  RouteStep tell{QuorateDc(view), failure.what};
  tell.action.mutable_fail_instance()->set_resource(failure.primitive);
  tell.action.mutable_fail_instance()->set_node(failure.node);
  ChangeDesk::Order order;
  order.book = {NewOperationId("r", now), cluster, "recover: at-once", failure.what};
  order.run = std::make_unique<ActionList>(std::vector<RouteStep>{std::move(tell)});
  order.may_be_aborted = false;
  order.ended = [this, cluster, node = failure.node](const absl::Status& status) {
    if (!status.ok()) {
      events_.Add(cluster, node, absl::StrCat("could not report a failure to Pacemaker: ", status.message()));
    }
    if (const auto watched = clusters_.find(cluster); watched != clusters_.end()) watched->second.tells = false;
    steps_.Post(cluster);
  };
  // Otherwise somebody else holds the cluster, and the failure is judged again.
  clusters_[cluster].tells = changes_.Begin(std::move(order)).ok();
}

}  // namespace jettyfleet
