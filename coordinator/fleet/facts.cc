#include "coordinator/fleet/facts.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "common/drill/actions.h"
#include "coordinator/fleet/servers.h"

namespace jettyfleet {
namespace {

const HostView* Connected(const std::map<std::string, HostView>& hosts, const std::string& name) {
  const auto found = hosts.find(name);
  return found == hosts.end() || !found->second.connected ? nullptr : &found->second;
}

}  // namespace

const HostView* ConnectedNode(const ClusterView& view, const std::string& node) { return Connected(view.nodes, node); }

const HostView* ConnectedLoadBalancer(const ClusterView& view, const std::string& host) {
  return Connected(view.load_balancers, host);
}

const HostView* DcView(const ClusterView& view) { return ConnectedNode(view, QuorateDc(view)); }

const v1::ResourceDescription* FindResource(const v1::ClusterDescription& description, const std::string& resource) {
  return FindBy(description.resources(), &v1::ResourceDescription::name, resource);
}

const v1::ResourceDescription* FindResource(const ClusterView& view, const std::string& resource) {
  return FindResource(view.description, resource);
}

std::vector<const v1::InstanceFact*> InstancesOf(const v1::ClusterFact& fact, const v1::ResourceDescription& resource) {
  std::vector<const v1::InstanceFact*> instances;
  const std::string agent = absl::StrCat("systemd:", resource.unit());
  for (const v1::InstanceFact& instance : fact.instances()) {
    if (instance.agent() == agent && !instance.orphaned()) instances.push_back(&instance);
  }
  return instances;
}

std::set<std::string> PrimitivesOf(const v1::ClusterFact& fact, const v1::ResourceDescription& resource) {
  std::set<std::string> primitives;
  for (const v1::InstanceFact* instance : InstancesOf(fact, resource)) {
    primitives.insert(PrimitiveOf(instance->resource()));
  }
  return primitives;
}

bool IsStarted(const v1::InstanceFact& instance) {
  return instance.role() == "Started" && instance.active() && !instance.failed() && instance.nodes_size() > 0;
}

std::set<std::string> StartedOn(const v1::ClusterFact& fact, const v1::ResourceDescription& resource) {
  std::set<std::string> nodes;
  for (const v1::InstanceFact* instance : InstancesOf(fact, resource)) {
    if (IsStarted(*instance)) nodes.insert(instance->nodes().begin(), instance->nodes().end());
  }
  return nodes;
}

bool HoldsInstance(const v1::ClusterFact& fact, const v1::ResourceDescription& resource, const std::string& node) {
  for (const v1::InstanceFact* instance : InstancesOf(fact, resource)) {
    if (std::count(instance->nodes().begin(), instance->nodes().end(), node) > 0) return true;
  }
  return false;
}

std::string DisabledProblem(const ClusterView& view, const std::string& name) {
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, name);
  if (dc == nullptr || resource == nullptr) return "";
  const std::vector<const v1::InstanceFact*> instances = InstancesOf(dc->report.cluster(), *resource);
  if (std::none_of(instances.begin(), instances.end(), [](const auto* instance) { return instance->disabled(); })) {
    return "";
  }
  const std::string clone = CloneOf(dc->report.cluster(), *resource);
  const std::string target = clone.empty() ? PrimitiveOf(instances[0]->resource()) : clone;
  return absl::StrCat(target, " was disabled (target-role=Stopped), so it runs nowhere; 'jettyfleet check ",
                      view.cluster, " --only resource.healthy' shows how to enable it");
}

std::string CloneOf(const v1::ClusterFact& fact, const v1::ResourceDescription& resource) {
  for (const v1::InstanceFact* instance : InstancesOf(fact, resource)) {
    if (!instance->clone().empty()) return instance->clone();
  }
  return "";
}

const v1::UnitFact* UnitOf(const HostView& host, const v1::ResourceDescription& resource) {
  const std::string name = absl::StrCat(resource.unit(), ".service");
  for (const v1::UnitFact& unit : host.report.units()) {
    if (unit.unit() == name && unit.error().empty()) return &unit;
  }
  return nullptr;
}

v1::Answer UnitActive(const HostView& host, const v1::ResourceDescription& resource) {
  const v1::UnitFact* const unit = UnitOf(host, resource);
  if (unit != nullptr && unit->active_state() == "active") return v1::ANSWER_YES;
  if (unit != nullptr && (unit->active_state() == "inactive" || unit->active_state() == "failed")) return v1::ANSWER_NO;
  return v1::ANSWER_UNSPECIFIED;
}

bool HoldsLease(const HostView& host, const std::string& id) {
  return FindBy(host.report.leases(), &v1::LeaseFact::id, id) != nullptr;
}

bool IsFaultLease(const v1::LeaseFact& lease) { return FaultOf(lease).has_value(); }

std::vector<const v1::FailureFact*> FailuresOf(const v1::ClusterFact& fact, const v1::ResourceDescription& resource,
                                               const std::string& node) {
  const std::set<std::string> primitives = PrimitivesOf(fact, resource);
  std::vector<const v1::FailureFact*> failures;
  for (const v1::FailureFact& failure : fact.failures()) {
    const bool is_its = primitives.count(PrimitiveOf(failure.resource())) > 0;
    if (failure.node() == node && is_its) failures.push_back(&failure);
  }
  return failures;
}

bool IsOthersProbe(const ClusterView& view, const v1::ClusterFact& fact, const v1::FailureFact& failure) {
  const auto& described = view.description.resources();
  return failure.probe() && std::none_of(described.begin(), described.end(), [&](const v1::ResourceDescription& one) {
           return PrimitivesOf(fact, one).contains(PrimitiveOf(failure.resource()));
         });
}

std::string UnitBehind(const ClusterView& view, const std::string& unit) {
  const std::string name = absl::StrCat(unit, ".service");
  for (const auto& [node, host] : view.nodes) {
    for (const v1::UnitFact& fact : host.report.units()) {
      absl::string_view file = fact.fragment_path();
      file.remove_prefix(file.rfind('/') + 1);
      // An instance has the file of its template.
      const bool is_alias = fact.unit() == name && file != name && !absl::StrContains(file, "@");
      if (is_alias && absl::ConsumeSuffix(&file, ".service")) return std::string(file);
    }
  }
  return unit;
}

const v1::PortFact* PortOf(const HostView& host, const v1::ResourceDescription& resource, uint32_t port) {
  for (const v1::PortFact& fact : host.report.ports()) {
    if (fact.resource() == resource.name() && fact.port() == port) return &fact;
  }
  return nullptr;
}

const v1::HttpFact* HttpOf(const HostView& host, const v1::ResourceDescription& resource) {
  return FindBy(host.report.http(), &v1::HttpFact::resource, resource.name());
}

v1::Answer PortsBound(const HostView& host, const v1::ResourceDescription& resource) {
  v1::Answer all = v1::ANSWER_YES;
  for (const uint32_t port : resource.ports()) {
    const v1::PortFact* const fact = PortOf(host, resource, port);
    all = Both(all, fact == nullptr ? v1::ANSWER_UNSPECIFIED : fact->bound_by_unit());
  }
  return all;
}

v1::Answer HttpHealthy(const HostView& host, const v1::ResourceDescription& resource) {
  const v1::HttpFact* const fact = HttpOf(host, resource);
  return fact == nullptr ? v1::ANSWER_UNSPECIFIED : fact->healthy();
}

bool SaysNotReady(const v1::HttpFact& http) { return http.status() == 503 && !http.is_servers_error_page(); }

bool IsBalanced(const v1::ClusterDescription& description, const std::string& resource) {
  return FindBy(description.load_balancers(), &v1::LoadBalancerDescription::resource, resource) != nullptr;
}

const v1::LbServerFact* FindServer(const HostView& load_balancer, const std::string& backend,
                                   const std::string& server) {
  for (const v1::LbServerFact& fact : load_balancer.report.lb_servers()) {
    if (fact.backend() == backend && fact.server() == server) return &fact;
  }
  return nullptr;
}

std::string NodeOfServer(const v1::ClusterDescription& description, const std::string& load_balancer,
                         const std::string& target) {
  for (const v1::LoadBalancerDescription& lb : description.load_balancers()) {
    if (lb.host() != load_balancer) continue;
    for (const auto& [node, server] : lb.servers()) {
      if (target == absl::StrCat(lb.backend(), "/", server)) return node;
    }
  }
  return "";
}

std::vector<const v1::LeaseFact*> LeasesOnServers(const ClusterView& view, const HostView& load_balancer) {
  std::vector<const v1::LeaseFact*> leases;
  for (const v1::LeaseFact& lease : load_balancer.report.leases()) {
    const bool ours = !NodeOfServer(view.description, load_balancer.host, lease.target()).empty();
    if (ours || lease.target().empty()) leases.push_back(&lease);
  }
  return leases;
}

const v1::CibEntryFact* FindCibEntry(const HostView& host, const std::string& id) {
  return FindBy(host.report.cib().ours(), &v1::CibEntryFact::id, id);
}

const v1::CibEntryFact* FindLock(const HostView& host) {
  return FindBy(host.report.cib().ours(), &v1::CibEntryFact::kind, v1::CibEntryFact::KIND_LOCK);
}

bool IsLockOf(const v1::CibEntryFact& entry, const ClusterView& view, const std::string& operation_id) {
  return entry.kind() == v1::CibEntryFact::KIND_LOCK && entry.holder() == view.coordinator_uuid &&
         entry.operation_id() == operation_id;
}

std::string ReleaseOfNode(const v1::ReleaseRuleFact& rule, const std::string& node) {
  const v1::NodeMark* const marked = FindBy(rule.nodes(), &v1::NodeMark::node, node);
  return marked == nullptr ? "" : marked->release();
}

bool MayServe(const v1::ReleaseRuleFact& rule, const std::string& node) {
  const std::string release = ReleaseOfNode(rule, node);
  return !release.empty() && std::count(rule.allowed().begin(), rule.allowed().end(), release) > 0;
}

bool MissesExpiredRules(const v1::CibFact& cib) {
  for (const v1::MetaAttribute& property : cib.properties()) {
    // "0", "0s", "0min", "PT0S"
    const std::string& value = property.value();
    if (property.name() != "cluster-recheck-interval" || value.find('0') == std::string::npos) continue;
    if (value.find_first_of("123456789") != std::string::npos) continue;
    return true;
  }
  return false;
}

std::string WhyLeasesWouldStay(const std::string& cluster, const v1::CibFact& cib) {
  if (!MissesExpiredRules(cib)) return "";
  return absl::StrCat(kMissesExpiredRules, "; 'jettyfleet check ", cluster,
                      " --only cluster.recheck-interval' shows how to set the recheck interval");
}

}  // namespace jettyfleet
