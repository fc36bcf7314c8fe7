#include "coordinator/rolling/gate/unmanaged.h"

#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

std::set<std::string> NodesThatLeave(const Operation& operation, const std::string& node) {
  std::set<std::string> nodes = {node};
  if (!operation.policy.runs_task || operation.Touched()) return nodes;
  for (const std::string& other : operation.nodes) {
    const IssuedAction* const plan = operation.LastAttempt(PurposeOn(operation, other, "plan"));
    if (plan == nullptr || NodeHasToLeave(operation.spec.rollout().task(), plan->result.task_plan()))
      nodes.insert(other);
  }
  return nodes;
}

bool IsDescribed(const v1::ClusterDescription& description, const v1::InstanceFact& instance) {
  return absl::c_any_of(description.resources(), [&instance](const v1::ResourceDescription& resource) {
    return instance.agent() == absl::StrCat("systemd:", resource.unit());
  });
}

bool RunsManagedOn(const v1::ClusterFact& cluster, const std::string& primitive, const std::string& node) {
  return absl::c_any_of(cluster.instances(), [&](const v1::InstanceFact& instance) {
    return PrimitiveOf(instance.resource()) == primitive && instance.managed() &&
           absl::c_linear_search(instance.nodes(), node);
  });
}

// Members of a group stop in reverse order. This returns a member that has to wait for `primitive`, or null.
const v1::PrimitiveFact* MemberHeldBack(const v1::ClusterFact& cluster, const v1::CibFact& cib,
                                        const std::string& primitive, const std::string& node) {
  const v1::PrimitiveFact* const own = FindBy(cib.primitives(), &v1::PrimitiveFact::id, primitive);
  if (own == nullptr || own->group().empty()) return nullptr;
  for (const v1::PrimitiveFact& member : cib.primitives()) {
    if (&member == own) break;
    if (member.group() == own->group() && RunsManagedOn(cluster, member.id(), node)) return &member;
  }
  return nullptr;
}

// What is ordered first stops last. This returns an order whose first resource has to wait for `primitive`, or null.
const v1::OrderFact* OrderHeldBack(const v1::ClusterFact& cluster, const v1::CibFact& cib, const std::string& primitive,
                                   const std::string& node) {
  const auto is_named = [](const v1::PrimitiveFact& one, const std::string& name) {
    return one.id() == name || one.group() == name || one.clone() == name;
  };
  const v1::PrimitiveFact* const own = FindBy(cib.primitives(), &v1::PrimitiveFact::id, primitive);
  for (const v1::OrderFact& order : cib.orders()) {
    if (own == nullptr || !is_named(*own, order.then())) continue;
    const auto has_to_stop = [&](const v1::PrimitiveFact& first) {
      return is_named(first, order.first()) && RunsManagedOn(cluster, first.id(), node);
    };
    if (absl::c_any_of(cib.primitives(), has_to_stop)) return &order;
  }
  return nullptr;
}

std::string UnmanagedProblem(const Operation& operation, const v1::ClusterFact& cluster, const v1::CibFact& cib,
                             const v1::InstanceFact& instance, const std::string& node) {
  const std::string primitive = PrimitiveOf(instance.resource());
  if (instance.blocked()) {
    return absl::StrCat(primitive, " on ", node, " is blocked, so Pacemaker cannot stop it; 'pcs status' shows what ",
                        "has failed or is unmanaged");
  }
  const std::string what = absl::StrCat(primitive, " on ", node, " is unmanaged, so ");
  const std::string advice = absl::StrCat("; have Pacemaker manage ", primitive, " again, or stop it manually");
  if (const v1::PrimitiveFact* const held = MemberHeldBack(cluster, cib, primitive, node); held != nullptr) {
    return absl::StrCat(what, "Pacemaker cannot stop ", held->id(), ", which is also in group ", held->group(), advice);
  }
  if (const v1::OrderFact* const order = OrderHeldBack(cluster, cib, primitive, node); order != nullptr) {
    return absl::StrCat(what, "Pacemaker cannot stop ", order->first(), ", because of order constraint ", order->id(),
                        advice);
  }
  const bool runs_program = operation.policy.runs_task && !operation.policy.leaves_node_out;
  if (runs_program && operation.spec.rollout().task().reboot() == v1::REBOOT_POLICY_NEVER) return "";
  return absl::StrCat(what, "the resource would go down with the node, and Pacemaker would not start it again", advice,
                      runs_program ? ", or use --reboot never" : "");
}

}  // namespace

std::vector<std::string> UnmanagedProblems(const Operation& operation, const v1::ClusterDescription& description,
                                           const v1::HostReport& dc, const std::string& node) {
  const v1::ClusterFact& cluster = dc.cluster();
  std::vector<std::string> problems;
  // In maintenance mode every resource is unmanaged, and the gate names that cause instead.
  if (!operation.policy.node_may_leave_cluster() || cluster.maintenance_mode()) return problems;
  const std::set<std::string> leaving = NodesThatLeave(operation, node);
  for (const v1::InstanceFact& instance : cluster.instances()) {
    const bool stays = instance.active() && (!instance.managed() || instance.blocked());
    if (!stays || absl::StartsWith(instance.agent(), "stonith:") || IsDescribed(description, instance)) continue;
    for (const std::string& host : instance.nodes()) {
      if (!leaving.contains(host)) continue;
      std::string problem = UnmanagedProblem(operation, cluster, dc.cib(), instance, host);
      if (!problem.empty()) problems.push_back(std::move(problem));
    }
  }
  return problems;
}

}  // namespace jettyfleet
