#include "coordinator/fleet/server_owner.h"

#include <map>
#include <string>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/balancer/balancer_kind.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/leads_to.h"

namespace jettyfleet {
namespace {

// The load balancer's host, the backend and the server's name.
using ServerKey = std::tuple<std::string, std::string, std::string>;

// Returns the node of each server. A load balancer on one of the cluster's own nodes is left out: no other cluster
// reaches it, although other clusters may have nodes of the same name.
std::map<ServerKey, std::string> SharedServers(const v1::ClusterDescription& description, const ClusterView& view) {
  std::map<ServerKey, std::string> servers;
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    const auto host = view.nodes.find(balancer.host());
    const bool is_own_node = host != view.nodes.end() && host->second.also_balancer;
    if (KindOf(balancer).IsSteeredOnEachNode() || is_own_node) continue;
    for (const auto& [node, server] : balancer.servers()) servers[{balancer.host(), balancer.backend(), server}] = node;
  }
  return servers;
}

bool LeadsToOwnNode(const ClusterView& view, const ServerKey& key) {
  const std::map<ServerKey, std::string> stored = SharedServers(view.description, view);
  const auto& [host, backend, server] = key;
  const auto balancer = view.load_balancers.find(host);
  if (!stored.contains(key) || balancer == view.load_balancers.end()) return false;
  const v1::LbServerFact* const fact = FindServer(balancer->second, backend, server);
  return fact != nullptr && LeadsTo(view, host, *fact, stored.at(key)).answer == v1::ANSWER_YES;
}

}  // namespace

absl::Status CheckOwnsServers(const Registry& registry, const v1::ClusterDescription& description) {
  const auto own = registry.clusters().find(description.cluster());
  if (own == registry.clusters().end()) return absl::OkStatus();
  const std::map<ServerKey, std::string> wanted = SharedServers(description, own->second);
  if (wanted.empty()) return absl::OkStatus();
  for (const auto& [cluster, view] : registry.clusters()) {
    if (cluster == description.cluster()) continue;
    for (const auto& [key, node] : SharedServers(view.description, view)) {
      if (!wanted.contains(key) || (LeadsToOwnNode(own->second, key) && !LeadsToOwnNode(view, key))) continue;
      const auto& [host, backend, server] = key;
      return absl::FailedPreconditionError(
          absl::StrCat("load balancer ", host, ": server ", backend, "/", server, " is in the description of ",
                       registry.hides_names() ? "another cluster" : absl::StrCat("cluster ", cluster),
                       "; name this cluster's own backend and servers, or first remove the server from the other "
                       "cluster's description and apply that description"));
    }
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
