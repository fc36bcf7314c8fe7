#include "coordinator/fleet/peers.h"

#include <map>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/haproxy/server_state.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/serving.h"

namespace jettyfleet {
namespace {

// A host that dies takes its agent along at once, but its load balancer reports it as up until enough checks have
// failed.
constexpr absl::Duration kTimeToNoticeDeadHost = absl::Seconds(10);

v1::Answer RoutesClientsTo(const ClusterView& view, const ServerRef& server, const PeerQuery& query) {
  if (server.fact == nullptr || (query.beside != nullptr && !server.SeenSince(query.since))) {
    return v1::ANSWER_UNSPECIFIED;
  }
  const ServerState state = ServerStateOf(*server.fact);
  if (state == v1::LbServerFact::SERVER_STATE_OUT || state == v1::LbServerFact::SERVER_STATE_FAILING ||
      IsServerDown(view, server) == v1::ANSWER_YES) {
    return v1::ANSWER_NO;
  }
  return TakesTraffic(*server.fact) == v1::ANSWER_YES ? v1::ANSWER_YES : v1::ANSWER_UNSPECIFIED;
}

// The answer is unknown if the load balancers disagree. A node without servers gets its clients directly.
v1::Answer RoutesClientsTo(const ClusterView& view, const std::vector<ServerRef>& servers, const PeerQuery& query) {
  std::size_t yes = 0;
  std::size_t no = 0;
  for (const ServerRef& server : servers) {
    const v1::Answer answer = RoutesClientsTo(view, server, query);
    yes += answer == v1::ANSWER_YES;
    no += answer == v1::ANSWER_NO;
  }
  if (no == 0 && (yes > 0 || servers.empty())) return v1::ANSWER_YES;
  return no == servers.size() ? v1::ANSWER_NO : v1::ANSWER_UNSPECIFIED;
}

// Returns true if a load balancer has checked the node well after its agent was last heard.
bool IsConfirmedByLoadBalancer(const ClusterView& view, const std::vector<ServerRef>& servers) {
  return absl::c_any_of(servers, [&view](const ServerRef& server) {
    const auto node = view.nodes.find(server.node);
    const absl::Time last_heard_at = node == view.nodes.end() ? absl::InfinitePast() : node->second.last_heard_at;
    return ServesClients(view, server) && server.lb->fresh.lb_servers >= last_heard_at + kTimeToNoticeDeadHost;
  });
}

}  // namespace

Peers CountPeers(const ClusterView& view, const v1::ResourceDescription& resource, const PeerQuery& query) {
  const HostView* const dc = DcView(view);
  const std::set<std::string> started =
      dc == nullptr ? std::set<std::string>() : StartedOn(dc->report.cluster(), resource);
  std::map<std::string, std::vector<ServerRef>> servers_by_node;
  for (ServerRef& server : ServersFor(view, resource.name(), /*node=*/"")) {
    if (query.beside == nullptr || server.IsBeside(*query.beside)) servers_by_node[server.node].push_back(server);
  }
  // Where load balancers are described, no client reaches a node that has no server.
  if (!IsBalanced(view.description, resource.name())) {
    for (const std::string& node : started) servers_by_node.try_emplace(node);
    for (const auto& [node, host] : view.nodes) servers_by_node.try_emplace(node);
  }

  Peers peers;
  for (const auto& [node, servers] : servers_by_node) {
    if (query.except.contains(node) || FindQuarantine(view, node, resource.name()) != nullptr) continue;
    const HostView* const host = ConnectedNode(view, node);
    const bool is_started = dc == nullptr || started.contains(node);
    // The DC's report lags behind a unit that has just started.
    if (!is_started && (host == nullptr || UnitActive(*host, resource) != v1::ANSWER_YES)) continue;
    v1::Answer is_healthy = v1::ANSWER_UNSPECIFIED;
    if (host != nullptr && host->fresh.http >= query.since) is_healthy = HttpHealthy(*host, resource);
    const v1::Answer is_routed = RoutesClientsTo(view, servers, query);
    if (is_started && is_healthy == v1::ANSWER_YES) peers.healthy.insert(node);

    if (is_routed == v1::ANSWER_NO) {
      if (host != nullptr) (is_healthy == v1::ANSWER_NO ? peers.broken : peers.unrouted).insert(node);
    } else if (is_healthy == v1::ANSWER_NO) {
      peers.failing.insert(node);
    } else {
      const bool is_confirmed =
          host == nullptr ? IsConfirmedByLoadBalancer(view, servers) : peers.healthy.contains(node);
      (is_confirmed && is_routed == v1::ANSWER_YES ? peers.serving : peers.unknown).insert(node);
    }
  }
  return peers;
}

bool IsNeededAsLastResort(const ClusterView& view, const v1::ResourceDescription& resource, const std::string& node) {
  const HostView* const host = ConnectedNode(view, node);
  if (host == nullptr || HttpHealthy(*host, resource) != v1::ANSWER_YES) return false;
  PeerQuery query{.except = {node}};
  // Another last resort is no reason to stay out, or one node would have to bear all clients.
  for (const v1::QuarantinedNode& other : view.quarantined) {
    if (other.resource() == resource.name()) query.except.insert(other.node());
  }
  const Peers peers = CountPeers(view, resource, query);
  return peers.serving.empty() && peers.unknown.empty();
}

}  // namespace jettyfleet
