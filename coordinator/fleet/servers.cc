#include "coordinator/fleet/servers.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/harmful_settings.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"

namespace jettyfleet {

std::string ServerRef::Name() const { return absl::StrCat(host, " ", backend, "/", server); }

bool ServerRef::SeenSince(absl::Time since) const {
  return lb != nullptr && fact != nullptr && lb->fresh.lb_servers >= since && fact->error().empty() &&
         fact->admin_state() != v1::LbServerFact::ADMIN_STATE_UNSPECIFIED;
}

const v1::LeaseFact* ServerRef::Lease(absl::string_view kind) const {
  if (lb == nullptr) return nullptr;
  const std::string target = absl::StrCat(backend, "/", server);
  for (const v1::LeaseFact& lease : lb->report.leases()) {
    if (lease.kind() == kind && lease.target() == target) return &lease;
  }
  return nullptr;
}

std::vector<ServerRef> ServersOf(const ClusterView& view, const std::string& node) {
  std::vector<ServerRef> servers;
  for (const v1::LoadBalancerDescription* const balancer : BalancersInUse(view)) {
    const v1::ResourceDescription* const resource = FindResource(view, balancer->resource());
    const HostView* const lb = ConnectedLoadBalancer(view, balancer->host());
    const std::map<std::string, std::string> mapped(balancer->servers().begin(), balancer->servers().end());
    for (const auto& [name, server] : mapped) {
      if (resource == nullptr || (!node.empty() && node != name)) continue;
      const v1::LbServerFact* const fact = lb == nullptr ? nullptr : FindServer(*lb, balancer->backend(), server);
      servers.push_back({balancer->host(), balancer->backend(), server, name, resource, lb, fact});
    }
  }
  return servers;
}

std::vector<ServerRef> ServersFor(const ClusterView& view, const std::string& resource, const std::string& node) {
  std::vector<ServerRef> servers = ServersOf(view, node);
  std::erase_if(servers, [&resource](const ServerRef& server) { return server.resource->name() != resource; });
  return servers;
}

absl::Duration NoticedWithin(const ClusterView& view, const std::string& node) {
  absl::Duration longest;
  for (const v1::LoadBalancerDescription& balancer : view.description.load_balancers()) {
    if (KindOf(balancer).IsSteeredOnEachNode() && balancer.host() == node) {
      longest = std::max(longest, FromProto(balancer.notices_within()));
    }
  }
  return longest;
}

bool IsTakenOut(const ClusterView& view, const v1::LoadBalancerDescription& described) {
  return view.hosts_out.contains(described.host()) && !view.nodes.contains(described.host());
}

bool HasPartner(const ClusterView& view, const std::string& host) {
  std::set<std::string> resources;
  for (const v1::LoadBalancerDescription& own : view.description.load_balancers()) {
    if (own.host() == host) resources.insert(own.resource());
  }
  for (const v1::LoadBalancerDescription* const other : BalancersInUse(view)) {
    if (other->host() != host && ConnectedLoadBalancer(view, other->host()) != nullptr)
      resources.erase(other->resource());
  }
  return resources.empty();
}

std::string AdviseToTakeOut(const ClusterView& view, const std::string& host) {
  if (view.nodes.contains(host) || !HasPartner(view, host)) return "";
  return absl::StrCat("; if it is down for repair, take it out with 'jettyfleet node out ", host,
                      " --for TIME --why TEXT'. If it is gone permanently, remove it from the description");
}

bool NeedsNoReport(const ClusterView& view, const v1::LoadBalancerDescription& described) {
  if (IsTakenOut(view, described)) return true;
  if (!KindOf(described).IsSteeredOnEachNode() || ConnectedNode(view, described.host()) != nullptr) return false;
  const HostView* const dc = DcView(view);
  if (dc == nullptr) return false;
  const v1::ClusterNodeFact* const node =
      FindBy(dc->report.cluster().nodes(), &v1::ClusterNodeFact::name, described.host());
  return node != nullptr && !node->online() && !node->unclean();
}

std::string UnseenBalancer(const v1::ClusterDescription& description, const std::string& resource) {
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    std::string blind_spot = balancer.resource() == resource ? KindOf(balancer).DescribeBlindSpot(balancer) : "";
    if (!blind_spot.empty()) return blind_spot;
  }
  return "";
}

std::vector<std::string> DrainWarnings(const ClusterView& view, const std::string& resource) {
  std::set<std::string> lines;
  for (const ServerRef& server : ServersFor(view, resource, /*node=*/"")) {
    if (server.fact == nullptr || !server.fact->harmful_settings().contains(kWorkerShutdownTimeout)) continue;
    const std::string& value = server.fact->harmful_settings().at(kWorkerShutdownTimeout);
    lines.insert(absl::StrCat(server.host, ": ", DescribeHarmfulSetting(kWorkerShutdownTimeout, value).Line()));
  }
  return {lines.begin(), lines.end()};
}

std::string DescribedAddress(const ClusterView& view, const std::string& node) {
  const auto described = view.description.addresses().find(node);
  return described == view.description.addresses().end() ? "" : described->second;
}

bool RunsElsewhere(const ClusterView& view, const v1::LoadBalancerDescription& described, const HostView& host) {
  const std::string agent = KindOf(described).ResourceAgentOf(described);
  if (agent.empty() || !view.nodes.contains(host.host)) return false;
  const auto& servers = host.report.lb_servers();
  const bool answers = std::any_of(servers.begin(), servers.end(),
                                   [](const v1::LbServerFact& server) { return server.error().empty(); });
  const HostView* const dc = DcView(view);
  if (answers || dc == nullptr) return false;
  bool is_managed = false;
  for (const v1::InstanceFact& instance : dc->report.cluster().instances()) {
    const auto& nodes = instance.nodes();
    if (!absl::StrContains(instance.agent(), agent) || instance.orphaned()) continue;
    if (instance.active() && std::count(nodes.begin(), nodes.end(), host.host) > 0) return false;
    is_managed = is_managed || instance.active();
  }
  return is_managed;
}

std::vector<const v1::LoadBalancerDescription*> BalancersInUse(const ClusterView& view) {
  std::vector<const v1::LoadBalancerDescription*> in_use;
  for (const v1::LoadBalancerDescription& described : view.description.load_balancers()) {
    const auto balancer = view.load_balancers.find(described.host());
    const bool is_elsewhere = balancer != view.load_balancers.end() && RunsElsewhere(view, described, balancer->second);
    if (!is_elsewhere && !IsTakenOut(view, described)) in_use.push_back(&described);
  }
  return in_use;
}

std::set<std::string> OtherBackends(const ClusterView& view, const v1::LoadBalancerDescription& described) {
  std::set<std::string> others;
  const HostView* const balancer = ConnectedLoadBalancer(view, described.host());
  if (balancer == nullptr) return others;
  std::set<std::pair<std::string, uint32_t>> ends;
  for (const auto& [node, server] : described.servers()) {
    const v1::LbServerFact* const fact = FindServer(*balancer, described.backend(), server);
    if (fact != nullptr && !fact->address().empty()) ends.emplace(fact->address(), fact->port());
  }
  for (const v1::LbServerFact& fact : balancer->report.lb_servers()) {
    if (ends.contains({fact.address(), fact.port()})) others.insert(fact.backend());
  }
  for (const v1::LoadBalancerDescription& known : view.description.load_balancers()) {
    if (known.host() == described.host()) others.erase(known.backend());
  }
  return others;
}

std::string OtherBackendWords(const std::string& other, const v1::LoadBalancerDescription& described) {
  return absl::StrCat(
      "backend ", other, " leads to the same instances as ", described.backend(),
      ", but is missing from the description, so its clients are not drained; add it to load_balancers");
}

std::string WhySessionsCannotBeDrained(const ClusterView& view, const std::string& resource, const std::string& node) {
  const std::vector<ServerRef> servers = resource.empty() ? ServersOf(view, node) : ServersFor(view, resource, node);
  if (servers.empty()) return "the description has no load balancer";
  for (const ServerRef& server : servers) {
    if (!server.SeenSince(absl::InfinitePast()) || server.kind().CanDrainSessions(*server.fact)) continue;
    return absl::StrCat(server.kind().IsSteeredOnEachNode() ? "a check port" : "the load balancer on " + server.host,
                        " cannot keep a drained node's users on that node");
  }
  return "";
}

}  // namespace jettyfleet
