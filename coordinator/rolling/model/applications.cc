#include "coordinator/rolling/model/applications.h"

#include <algorithm>
#include <utility>

#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {

bool IsOfOthers(const Operation& operation, const ClusterView& view, const v1::ClusterFact& fact,
                const v1::FailureFact& failure) {
  if (operation.policy.empties_node) return false;
  const auto& resources = view.description.resources();
  return std::any_of(resources.begin(), resources.end(), [&](const v1::ResourceDescription& resource) {
    return resource.name() != operation.spec.resource() &&
           PrimitivesOf(fact, resource).contains(PrimitiveOf(failure.resource()));
  });
}

std::map<std::string, std::set<std::string>> OthersNow(const Operation& operation, const ClusterView& view,
                                                       const v1::ClusterFact& fact) {
  std::map<std::string, std::set<std::string>> others;
  if (!operation.policy.empties_node) return others;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    std::set<std::string> started = StartedOn(fact, resource);
    if (resource.name() != operation.spec.resource() && !started.empty()) others[resource.name()] = std::move(started);
  }
  return others;
}

std::vector<Application> ApplicationsOf(const Operation& operation, const ClusterView& view) {
  std::vector<Application> applications;
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const own = FindResource(view, operation.spec.resource());
  if (own != nullptr) {
    std::set<std::string> holders(operation.instance_nodes.begin(), operation.instance_nodes.end());
    // Those that had none and were mended have one now.
    for (const NodeVisit& visit : operation.visits) {
      const bool is_mended = visit.health != v1::NODE_HEALTH_UNSPECIFIED && visit.HasReached(v1::NODE_STEP_HTTP_READY);
      if (is_mended) holders.insert(visit.node);
    }
    applications.push_back({own, /*is_own=*/true, std::move(holders), static_cast<int>(operation.spec.min_serving())});
  }
  const bool planned = operation.planned || dc == nullptr;
  const auto others = planned ? operation.others : OthersNow(operation, view, dc->report.cluster());
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const auto other = others.find(resource.name());
    if (other == others.end()) continue;
    applications.push_back({&resource, /*is_own=*/false, other->second, static_cast<int>(resource.min_serving())});
  }
  return applications;
}

std::vector<std::string> ResourcesOf(const Operation& operation) {
  std::vector<std::string> names = {operation.spec.resource()};
  for (const auto& [name, nodes] : operation.others) names.push_back(name);
  return names;
}

std::set<std::string> HoldersBefore(const Operation& operation, const NodeVisit& visit,
                                    const Application& application) {
  std::set<std::string> holders = application.holders;
  for (const NodeVisit& earlier : operation.visits) {
    if (earlier.node == visit.node) break;
    if (SeenOf(earlier, application).instance_went_to.empty()) continue;
    holders.erase(earlier.node);
    holders.insert(SeenOf(earlier, application).instance_went_to);
  }
  return holders;
}

bool HadInstance(const Operation& operation, const NodeVisit& visit) {
  const std::set<std::string> holders(operation.instance_nodes.begin(), operation.instance_nodes.end());
  return operation.policy.nodes != Policy::Nodes::kAllMembers ||
         HoldersBefore(operation, visit, {.is_own = true, .holders = holders}).count(visit.node) > 0;
}

std::vector<Application> ApplicationsOn(const Operation& operation, const ClusterView& view, const NodeVisit& visit) {
  std::vector<Application> applications = ApplicationsOf(operation, view);
  std::erase_if(applications, [&](const Application& application) {
    return application.is_own ? !HadInstance(operation, visit)
                              : HoldersBefore(operation, visit, application).count(visit.node) == 0;
  });
  return applications;
}

const Milestones& SeenOf(const NodeVisit& visit, const Application& application) {
  return application.is_own ? visit : visit.Other(application.resource->name());
}

bool ServesAgain(const NodeVisit& visit, const Application& application) {
  const Milestones& seen = SeenOf(visit, application);
  return seen.HasReached(v1::NODE_STEP_HTTP_READY) || !seen.instance_went_to.empty();
}

std::vector<HeldServer> ServersToHold(const Operation& operation, const ClusterView& view, const NodeVisit& visit) {
  std::vector<HeldServer> servers;
  for (const Application& application : ApplicationsOn(operation, view, visit)) {
    for (ServerRef& server : ServersFor(view, application.resource->name(), visit.node)) {
      const int index = static_cast<int>(servers.size());
      servers.push_back({std::move(server), index});
    }
  }
  return servers;
}

bool EnoughServe(const Operation& operation, const ClusterView& view, const NodeVisit& visit, absl::Time since) {
  std::set<std::string> out = operation.NodesUnderWay();
  out.insert(visit.node);
  const std::vector<Application> applications = ApplicationsOn(operation, view, visit);
  return std::all_of(applications.begin(), applications.end(), [&](const Application& application) {
    return std::ssize(CountPeers(view, *application.resource, {out, since}).healthy) >= application.min_serving;
  });
}

}  // namespace jettyfleet
