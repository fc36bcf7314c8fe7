#include "coordinator/plan/unknown_names.h"

#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jettyfleet {
namespace {

void CheckNodesOfServers(const v1::ClusterDescription& description, const ClusterView& view, Plan* plan) {
  // An empty description allows every member of the cluster. Without a DC, the members are unknown.
  const std::set<std::string> members = AllowedNodes(v1::ClusterDescription(), view);
  if (members.empty()) return;
  for (int i = 0; i < description.load_balancers_size(); ++i) {
    const v1::LoadBalancerDescription& balancer = description.load_balancers(i);
    std::set<std::string> unknown;
    for (const auto& [node, server] : balancer.servers()) {
      if (!members.contains(node)) unknown.insert(node);
    }
    if (unknown.empty()) continue;
    plan->refused =
        absl::StrCat("the cluster has no node ", absl::StrJoin(unknown, " or "), "; its nodes are ",
                     absl::StrJoin(members, ", "), ". Correct the servers of load balancer ", balancer.host());
    plan->refused_path = absl::StrCat("load_balancers[", i, "].servers");
    return;
  }
}

// If the description lists its nodes, its validation has refused this already.
void WarnOfNodesWithoutServer(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                              const ClusterView& view, Plan* plan) {
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    if (balancer.resource() != resource.name() || balancer.check_port() != 0) continue;
    for (const std::string& node : AllowedNodes(description, resource, view)) {
      if (balancer.servers().contains(node)) continue;
      plan->remarks.push_back(absl::StrCat(resource.name(), " on ", node,
                                           " cannot be drained, because the description "
                                           "lists no server for that node on load balancer ",
                                           balancer.host(), "; add ", node, " to 'servers'"));
    }
  }
}

void CheckTaskOfSchedule(const v1::ScheduleDescription& schedule, int index, const ClusterView& view,
                         const TasksByNode& tasks, Plan* plan) {
  const std::string& task = schedule.task().name();
  std::vector<std::string> lacking;
  std::vector<std::string> silent;
  std::set<std::string> installed;
  for (const auto& [node, names] : tasks) {
    if (!names.has_value()) {
      silent.push_back(node);
      continue;
    }
    installed.insert(names->begin(), names->end());
    if (!names->contains(task)) lacking.push_back(node);
  }
  if (!silent.empty()) {
    plan->remarks.push_back(absl::StrCat("could not check that task ", task, " is installed on ",
                                         absl::StrJoin(silent, ", "),
                                         "; the agent is not connected or needs an update"));
  }
  if (lacking.empty()) return;
  const std::string problem =
      absl::StrCat("schedule ", schedule.name(), " runs task ", task,
                   ", which is missing from /etc/jettyfleet/tasks.d on ", absl::StrJoin(lacking, ", "));
  const bool is_stored = absl::c_any_of(view.description.schedules(), [&task](const v1::ScheduleDescription& stored) {
    return stored.task().name() == task;
  });
  if (is_stored || installed.contains(task)) {
    plan->remarks.push_back(absl::StrCat(problem, "; install the task"));
    return;
  }
  plan->refused = absl::StrCat(problem, "; install the task",
                               installed.empty() ? "" : ", or use an installed task: ", absl::StrJoin(installed, ", "));
  plan->refused_path = absl::StrCat("schedules[", index, "].task");
}

}  // namespace

Plan CheckNamesExist(const v1::ClusterDescription& description, const ClusterView& view, const TasksByNode& tasks) {
  Plan plan;
  CheckNodesOfServers(description, view, &plan);
  for (const v1::ResourceDescription& resource : description.resources()) {
    WarnOfNodesWithoutServer(description, resource, view, &plan);
  }
  for (int i = 0; i < description.schedules_size() && plan.refused.empty(); ++i) {
    if (description.schedules(i).has_task()) CheckTaskOfSchedule(description.schedules(i), i, view, tasks, &plan);
  }
  return plan;
}

}  // namespace jettyfleet
