#include "coordinator/plan/planner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/plan/cib_values.h"
#include "coordinator/plan/resource_plan.h"

namespace jettyfleet {
namespace {

// Nodes on which the unit is active and no resource of the cluster has it started.
std::set<std::string> ActiveOutside(const std::string& unit, const ClusterView& view, const v1::ClusterFact& cluster) {
  std::set<std::string> managed;
  for (const v1::InstanceFact& instance : cluster.instances()) {
    if (instance.agent() == absl::StrCat("systemd:", unit))
      managed.insert(instance.nodes().begin(), instance.nodes().end());
  }
  std::set<std::string> outside;
  for (const auto& [node, host] : view.nodes) {
    const v1::UnitFact* const fact = FindBy(host.report.units(), &v1::UnitFact::unit, unit + ".service");
    if (fact != nullptr && fact->active_state() == "active" && !managed.contains(node)) outside.insert(node);
  }
  return outside;
}

// Whoever else listens on a port of the resource, on nodes where it may run: a second server could not start beside it.
std::string WhoHasItsPorts(const v1::ResourceDescription& resource, const std::set<std::string>& nodes,
                           const ClusterView& view) {
  std::set<std::string> holders;
  for (const auto& [node, host] : view.nodes) {
    if (!nodes.contains(node) || !host.connected) continue;
    for (const v1::PortFact& port : host.report.ports()) {
      if (port.resource() != resource.name()) continue;
      for (const v1::ListenerFact& listener : port.listeners()) {
        if (listener.owned_by_unit() != v1::ANSWER_NO) continue;
        holders.insert(absl::StrCat("port ", port.port(), " on ", node, " by ",
                                    listener.owner().empty() ? "another process" : listener.owner()));
      }
    }
  }
  return absl::StrJoin(holders, ", ");
}

// A unit that systemd starts at boot starts behind the cluster's back.
void PlanUnits(const v1::ResourceDescription& resource, const std::set<std::string>& nodes, const ClusterView& view,
               Plan* plan) {
  for (const auto& [node, host] : view.nodes) {
    if (!nodes.contains(node) || !host.connected) continue;
    for (const v1::UnitFact& fact : host.report.units()) {
      if (fact.unit() != absl::StrCat(resource.unit(), ".service")) continue;
      if (fact.unit_file_state() != "enabled" && fact.unit_file_state() != "enabled-runtime") continue;
      v1::Action& action =
          plan->Add(absl::StrCat("disable ", resource.unit(), " at boot on ", node),
                    absl::StrCat(fact.unit(), " is ", fact.unit_file_state(),
                                 " on that node, so systemd would start it at boot, outside the cluster's control"),
                    node);
      action.mutable_disable_unit()->set_unit(resource.unit());
    }
  }
}

void RemarkOnCluster(const std::string& name, const std::set<std::string>& allowed, const v1::ClusterFact& cluster,
                     const v1::CibFact& cib, Plan* plan) {
  std::string stay = WhyLeasesWouldStay(name, cib);
  if (!stay.empty()) plan->remarks.push_back(absl::StrCat("drills and rollouts will be refused: ", stay));
  for (const v1::ClusterNodeFact& node : cluster.nodes()) {
    if (!allowed.contains(node.name())) continue;
    if (node.standby()) {
      plan->remarks.push_back(absl::StrCat(
          "node ", node.name(), " is in standby; it runs no instance until an operator takes it out of standby"));
    }
    if (!node.online()) plan->remarks.push_back(absl::StrCat("node ", node.name(), " is offline"));
  }
}

void RemarkOnMissingFencing(const v1::FencingConsent& accepted, const v1::ClusterFact& cluster, Plan* plan) {
  if (cluster.stonith_enabled() || !HasFlag(cluster.quorum(), "2Node")) return;
  plan->remarks.push_back(absl::StrCat("two nodes without fencing, accepted by ", accepted.by(), " (",
                                       accepted.reason(),
                                       "): if the connection between the nodes fails, each node continues as if the "
                                       "other were down, even during drills and rollouts"));
}

std::string TimeWord(const char* name, bool given, const google::protobuf::Duration& duration) {
  return given ? absl::StrCat(" ", name, "=", IntervalText(absl::ToInt64Milliseconds(FromProto(duration)))) : "";
}

std::string MetaWords(const MetaAttributes& meta) {
  std::string words;
  for (const v1::MetaAttribute& attribute : meta)
    absl::StrAppend(&words, " ", attribute.name(), "=", attribute.value());
  return words;
}

std::string Create(const v1::CreateResource& create) {
  std::string words = absl::StrCat("pcs resource create ", create.name(), " systemd:", create.unit(), " op monitor",
                                   TimeWord("interval", true, create.monitor_interval()),
                                   TimeWord("timeout", create.has_monitor_timeout(), create.monitor_timeout()),
                                   create.on_fail().empty() ? "" : absl::StrCat(" on-fail=", create.on_fail()));
  if (create.has_start_timeout()) absl::StrAppend(&words, " start", TimeWord("timeout", true, create.start_timeout()));
  if (create.has_stop_timeout()) absl::StrAppend(&words, " stop", TimeWord("timeout", true, create.stop_timeout()));
  if (create.meta_size() > 0) absl::StrAppend(&words, " meta", MetaWords(create.meta()));
  return words;
}

std::string Clone(const v1::CloneResource& clone) {
  std::string words = absl::StrCat("pcs resource clone ", clone.name(), " meta");
  if (clone.clone_max() > 0) absl::StrAppend(&words, " clone-max=", clone.clone_max());
  if (clone.clone_node_max() > 0) absl::StrAppend(&words, " clone-node-max=", clone.clone_node_max());
  return absl::StrCat(words, MetaWords(clone.meta()));
}

}  // namespace

std::set<std::string> AllowedNodes(const v1::ClusterDescription& description, const ClusterView& view) {
  if (description.nodes_size() > 0) return {description.nodes().begin(), description.nodes().end()};
  std::set<std::string> nodes;
  const std::string dc = QuorateDc(view);
  if (dc.empty()) return nodes;
  for (const v1::ClusterNodeFact& node : view.nodes.at(dc).report.cluster().nodes()) nodes.insert(node.name());
  return nodes;
}

std::set<std::string> AllowedNodes(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                                   const ClusterView& view) {
  if (resource.nodes_size() > 0) return {resource.nodes().begin(), resource.nodes().end()};
  std::set<std::string> nodes = AllowedNodes(description, view);
  const std::string dc = QuorateDc(view);
  if (dc.empty()) return nodes;
  std::set<std::string> reached;
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    if (balancer.resource() != resource.name()) continue;
    for (const auto& [node, server] : balancer.servers()) reached.insert(node);
  }
  const v1::CibFact& cib = view.nodes.at(dc).report.cib();
  const v1::PrimitiveFact* const found = FindResource(resource, cib);
  if (!IsBalanced(description, resource.name()) || found == nullptr) return nodes;
  std::erase_if(nodes, [&](const std::string& node) {
    return !reached.contains(node) && !WhyNotOn(node, NamesOf(*found), cib).empty();
  });
  return nodes;
}

uint32_t InstancesExpected(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                           const ClusterView& view) {
  const std::string dc = QuorateDc(view);
  if (dc.empty()) return 0;
  const std::set<std::string> allowed = AllowedNodes(description, resource, view);
  const auto& nodes = view.nodes.at(dc).report.cluster().nodes();
  const auto usable = std::count_if(nodes.begin(), nodes.end(), [&allowed](const v1::ClusterNodeFact& node) {
    return allowed.contains(node.name()) && node.online() && !node.standby();
  });
  return std::min(InstancesWanted(resource, allowed.size()), static_cast<uint32_t>(usable));
}

std::string WhyNotInParallel(const v1::ClusterDescription& description, const ClusterView& view) {
  const std::string dc = QuorateDc(view);
  if (dc.empty()) return "";
  const v1::HostReport& report = view.nodes.at(dc).report;
  for (const v1::ResourceDescription& resource : description.resources()) {
    const v1::ResourceDescription* const before = FindResource(view, resource.name());
    const v1::PrimitiveFact* const found = FindResource(resource, report.cib());
    const bool is_cloned = found != nullptr && !found->clone().empty() &&
                           MetaInForce(found->clone_meta(), report.cib(), "clone-max") != "1";
    const bool was_meant = is_cloned || (before != nullptr && before->clone_max() != 1);
    const uint32_t wanted = InstancesWanted(resource, AllowedNodes(description, resource, view).size());
    std::set<std::string> running = StartedOn(report.cluster(), resource);
    running.merge(ActiveOutside(resource.unit(), view, report.cluster()));
    if (resource.has_parallel_safe() || was_meant || wanted < 2 || running.size() != 1 ||
        !IsBalanced(description, resource.name())) {
      continue;
    }
    return absl::StrCat(resource.name(), " runs on ", *running.begin(),
                        " only, but with this description clients would reach ", wanted,
                        " instances. Ask the developers whether the application can run on several nodes at once. If "
                        "it can, set parallel_safe in the description");
  }
  return "";
}

Plan PlanOfResource(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                    const ClusterView& view) {
  Plan plan;
  const v1::HostReport& report = view.nodes.at(QuorateDc(view)).report;
  const ResourceSituation situation{report.cib(), report.cluster(), AllowedNodes(description, resource, view),
                                    ActiveOutside(resource.unit(), view, report.cluster())};
  if (FindResource(resource, report.cib()) == nullptr) {
    for (const v1::PrimitiveFact& primitive : report.cib().primitives()) {
      if (primitive.resource_class() != "systemd" ||
          UnitBehind(view, primitive.type()) != UnitBehind(view, resource.unit())) {
        continue;
      }
      plan.refused =
          absl::StrCat("resource ", primitive.id(), " runs systemd:", primitive.type(), ", which is an alias of ",
                       resource.unit(), ".service; in the description, use unit: ", primitive.type());
      return plan;
    }
  }
  const std::string holders = WhoHasItsPorts(resource, situation.nodes, view);
  if (FindResource(resource, report.cib()) == nullptr && !holders.empty()) {
    plan.refused = absl::StrCat(
        "no resource runs systemd:", resource.unit(), ", and the application's ports are in use (", holders,
        "), so a second server could not start. In the description, set 'unit' to the systemd unit that already uses "
        "these ports. jettyfleet manages only systemd resources, not other classes such as ocf");
    return plan;
  }
  PlanUnits(resource, situation.nodes, view, &plan);
  PlanResource(resource, situation, &plan);
  return plan;
}

Plan MakePlan(const v1::ClusterDescription& description, const ClusterView& view) {
  Plan plan;
  const std::string dc = QuorateDc(view);
  if (dc.empty()) {
    plan.refused = DcClaims(view);
    return plan;
  }
  const v1::ClusterFact& cluster = view.nodes.at(dc).report.cluster();
  std::set<std::string> members;
  for (const v1::ClusterNodeFact& node : cluster.nodes()) members.insert(node.name());
  const auto names_only_members = [&](const std::string& key, const auto& nodes) {
    for (int i = 0; i < nodes.size(); ++i) {
      if (members.contains(nodes[i])) continue;
      plan.refused = absl::StrCat("the description names ", nodes[i], ", but the cluster's nodes are ",
                                  absl::StrJoin(members, ", "));
      plan.refused_path = absl::StrCat(key, "[", i, "]");
      return false;
    }
    return true;
  };
  if (!names_only_members("nodes", description.nodes())) return plan;
  for (int i = 0; i < description.resources_size(); ++i) {
    if (!names_only_members(absl::StrCat("resources[", i, "].nodes"), description.resources(i).nodes())) return plan;
    Plan part = PlanOfResource(description, description.resources(i), view);
    for (PlanStep& step : part.steps) plan.steps.push_back(std::move(step));
    for (std::string& remark : part.remarks) plan.remarks.push_back(std::move(remark));
    if (part.refused.empty()) continue;
    plan.refused = std::move(part.refused);
    plan.refused_path = absl::StrCat("resources[", i, "].name");
    return plan;
  }
  RemarkOnCluster(view.cluster, AllowedNodes(description, view), cluster, view.nodes.at(dc).report.cib(), &plan);
  if (description.has_without_fencing()) RemarkOnMissingFencing(description.without_fencing(), cluster, &plan);
  return plan;
}

std::string CommandOf(const v1::Action& action) {
  switch (action.kind_case()) {
    case v1::Action::kCreateResource:
      return Create(action.create_resource());
    case v1::Action::kCloneResource:
      return Clone(action.clone_resource());
    case v1::Action::kSetOperation: {
      const v1::SetOperation& set = action.set_operation();
      return absl::StrCat("pcs resource update ", set.resource(), " op ", set.operation(),
                          TimeWord("interval", set.has_interval(), set.interval()),
                          TimeWord("timeout", set.has_timeout(), set.timeout()),
                          set.on_fail().empty() ? "" : absl::StrCat(" on-fail=", set.on_fail()),
                          set.enable() ? " enabled=true" : "");
    }
    case v1::Action::kSetMeta:
      return absl::StrCat("pcs resource meta ", action.set_meta().target(), MetaWords(action.set_meta().meta()));
    case v1::Action::kAvoidNode:
      return absl::StrCat("pcs -- constraint location add ", action.avoid_node().id(), " ", action.avoid_node().resource(),
                          " ", action.avoid_node().node(), " -INFINITY");
    case v1::Action::kAllowNode:
      return absl::StrCat("pcs constraint location add ", action.allow_node().id(), " ", action.allow_node().resource(),
                          " ", action.allow_node().node(), " 0");
    case v1::Action::kRemoveLocation:
      return absl::StrCat("pcs constraint delete ", action.remove_location().id());
    case v1::Action::kCleanupResource:
      return absl::StrCat("pcs resource cleanup ", action.cleanup_resource().resource(),
                          action.cleanup_resource().node().empty() ? "" : " node=", action.cleanup_resource().node());
    case v1::Action::kDisableUnit:
      return absl::StrCat("systemctl disable ", action.disable_unit().unit(), ".service");
    default:
      return "";
  }
}

}  // namespace jettyfleet
