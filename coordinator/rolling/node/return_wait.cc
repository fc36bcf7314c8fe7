#include "coordinator/rolling/node/return_wait.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/release_version.h"
#include "common/proto_time.h"
#include "coordinator/clearance/clearance.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

std::string WithSeen(const std::string& what, const std::string& seen) {
  return absl::StrCat(what, " (", seen.empty() ? "not reported" : seen, ")");
}

std::string UnitSeen(const ClusterView& view, const std::string& node, const v1::ResourceDescription& resource) {
  const HostView* const dc = DcView(view);
  if (dc != nullptr) {
    const std::set<std::string> started = StartedOn(dc->report.cluster(), resource);
    if (IsSpare(resource, started, node)) {
      return absl::StrCat("the maximum number of instances (clone.max) is already running on ",
                          absl::StrJoin(started, ", "));
    }
  }
  const HostView* const host = ConnectedNode(view, node);
  const v1::UnitFact* const unit = host == nullptr ? nullptr : UnitOf(*host, resource);
  if (unit == nullptr || unit->active_state().empty()) return "";
  return absl::StrCat("its unit is ", unit->active_state(), ", ", unit->sub_state());
}

std::string PortsSeen(const HostView* host, const v1::ResourceDescription& resource) {
  std::vector<std::string> seen;
  if (host == nullptr) return "";
  for (const v1::PortFact& port : host->report.ports()) {
    if (port.resource() != resource.name() || port.bound_by_unit() == v1::ANSWER_YES) continue;
    const char* const how = port.bound() == v1::ANSWER_NO    ? " is not bound"
                            : port.bound() == v1::ANSWER_YES ? " is held by another process"
                                                             : " is unknown";
    seen.push_back(absl::StrCat(port.port(), how));
  }
  return absl::StrJoin(seen, ", ");
}

std::string HttpSeen(const Operation& operation, const HostView* host, const v1::ResourceDescription& resource) {
  const v1::HttpFact* const http = host == nullptr ? nullptr : HttpOf(*host, resource);
  if (http == nullptr) return "";
  if (!http->error().empty()) return http->error();
  std::string seen = absl::StrCat("it answered ", http->status());
  if (http->body_matches() == v1::ANSWER_NO) absl::StrAppend(&seen, ", but not with the expected body");
  const std::string version = VersionToServe(operation.spec.rollout(), resource);
  if (operation.policy.changes_release() && !resource.health().version().empty() && !version.empty() &&
      !IsSameVersion(http->version(), version)) {
    absl::StrAppend(&seen, http->version().empty()
                               ? std::string(", without a version")
                               : absl::StrCat(" from version ", http->version(), " instead of ", version));
  }
  return seen;
}

std::string ServersSeen(const Operation& operation, const ClusterView& view, const NodeVisit& visit) {
  std::vector<std::string> seen;
  for (const Application& other : ApplicationsOn(operation, view, visit)) {
    if (!other.is_own && !ServesAgain(visit, other)) {
      seen.push_back(absl::StrCat(other.resource->name(), " does not answer yet"));
    }
  }
  for (const HeldServer& server : ServersToHold(operation, view, visit)) {
    if (server.lb == nullptr) {
      seen.push_back(absl::StrCat(server.host, " is not connected"));
    } else if (server.fact != nullptr && ServerStateOf(*server.fact) == v1::LbServerFact::SERVER_STATE_AWAITS_CHECK) {
      seen.push_back(absl::StrCat(server.host, " has not run a new health check yet"));
    } else if (server.fact != nullptr && TakesTraffic(*server.fact) != v1::ANSWER_YES) {
      seen.push_back(absl::StrCat(server.host, " says ", StateWords(*server.fact)));
    }
  }
  return absl::StrJoin(seen, ", ");
}

std::string StopSeen(const v1::UnitFact& unit) {
  if (unit.active_state() != "deactivating") {
    return absl::StrCat("unit ", unit.unit(), " is ", unit.active_state(), "; Pacemaker has not stopped it");
  }
  const std::string kill = unit.has_stop_timeout() ? absl::StrCat("systemd will kill it after ",
                                                                  absl::FormatDuration(FromProto(unit.stop_timeout())))
                                                   : "its stop timeout is unknown";
  return absl::StrCat("unit ", unit.unit(), " was told to stop but is still running; ", kill);
}

// Returns true if the last action for the node that has ended was refused during a Pacemaker transition.
bool WasLastRefusedInTransition(const Operation& operation, const std::string& node) {
  const auto last = std::find_if(operation.actions.rbegin(), operation.actions.rend(),
                                 [&node](const IssuedAction& action) { return action.node == node && action.ended; });
  return last != operation.actions.rend() && last->result.in_transition();
}

}  // namespace

std::string StillThere(const Operation& operation, const ClusterView& view, const NodeVisit& visit) {
  const HostView* const dc = DcView(view);
  if (!operation.policy.empties_node || dc == nullptr) return "";
  std::set<std::string> there;
  for (const Application& application : ApplicationsOn(operation, view, visit)) {
    const bool has_left = SeenOf(visit, application).HasReached(v1::NODE_STEP_LEAVE);
    if (!has_left) there.insert(application.resource->name());
  }
  for (const v1::InstanceFact& instance : dc->report.cluster().instances()) {
    const bool is_there = std::count(instance.nodes().begin(), instance.nodes().end(), visit.node) > 0;
    // What the cluster does not manage, or cannot stop, stays whatever becomes of its node; a fence device does nothing
    // where it runs.
    const bool is_to_leave = instance.active() && !instance.orphaned() && instance.managed() && !instance.blocked() &&
                             !absl::StartsWith(instance.agent(), "stonith:");
    if (is_there && is_to_leave) there.insert(PrimitiveOf(instance.resource()));
  }
  return absl::StrJoin(there, ", ");
}

std::string WhyNotLeft(const Operation& operation, const ClusterView& view, const NodeVisit& visit) {
  const std::string within = absl::StrCat(" within ", absl::FormatDuration(StopDeadline(operation.spec)));
  const std::string there = StillThere(operation, view, visit);
  const std::string still_there = there.empty() ? "" : absl::StrCat("; still there: ", there);
  if (visit.step == v1::NODE_STEP_ACT && WasLastRefusedInTransition(operation, visit.node)) {
    return absl::StrCat("the node was not taken out of service", within,
                        ", because Pacemaker was in a transition at each attempt; 'journalctl -u pacemaker' on the DC "
                        "shows what starts the transitions");
  }
  if (operation.policy.injects_fault) {
    return absl::StrCat("no effect of the injected fault was observed", within);
  }
  if (visit.step == v1::NODE_STEP_ACT)
    return absl::StrCat("the cluster did not confirm that the node is out of service", within);
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  const HostView* const host = ConnectedNode(view, visit.node);
  const v1::UnitFact* const unit = host == nullptr || resource == nullptr ? nullptr : UnitOf(*host, *resource);
  if (!visit.HasReached(v1::NODE_STEP_LEAVE)) {
    std::string seen = "the state of its unit is unknown";
    if (unit != nullptr && UnitActive(*host, *resource) == v1::ANSWER_NO && unit->active_state() != "deactivating") {
      seen = "its unit has stopped, but the DC has not confirmed that";
    } else if (unit != nullptr && !unit->active_state().empty()) {
      seen = StopSeen(*unit);
    }
    return absl::StrCat("its instance was not reported as stopped", within, ": ", seen, still_there);
  }
  if (!there.empty()) return absl::StrCat("not all resources left the node", within, still_there);
  if (operation.ReleaseSwitchOf(visit.node).was_requested) {
    return absl::StrCat("its instance has stopped, but the release switch was not confirmed", within);
  }
  const std::vector<HeldServer> servers = ServersToHold(operation, view, visit);
  const auto away = absl::c_find_if(servers, [](const HeldServer& server) { return server.lb == nullptr; });
  if (operation.policy.changes_release() && away != servers.end()) {
    return absl::StrCat("its instance has stopped, but the agent on ", away->host, " did not connect", within);
  }
  return absl::StrCat("its instance has stopped, but too few other instances were confirmed to be serving", within);
}

std::string WaitsFor(const Operation& operation, const ClusterView& view, const NodeVisit& visit) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  if (resource == nullptr) return "the resource to appear in the description";
  const HostView* const host = ConnectedNode(view, visit.node);
  switch (visit.step) {
    case v1::NODE_STEP_RESTORE:
      return "the operation's changes to be undone";
    case v1::NODE_STEP_CLUSTER_START:
      return WithSeen("the cluster to start its instance", UnitSeen(view, visit.node, *resource));
    case v1::NODE_STEP_UNIT_ACTIVE:
      return WithSeen("its unit to be active", UnitSeen(view, visit.node, *resource));
    case v1::NODE_STEP_PORT_BOUND:
      return WithSeen("its systemd unit to listen on the expected ports", PortsSeen(host, *resource));
    case v1::NODE_STEP_HTTP_READY:
      return WithSeen("the expected HTTP response", HttpSeen(operation, host, *resource));
    case v1::NODE_STEP_LB_READY:
      if (host == nullptr && !IsClearedBySmokeTest(operation, view.description, visit.node, resource->name())) {
        return "its agent to connect and run the smoke test";
      }
      return WithSeen("its load balancers to report it up", ServersSeen(operation, view, visit));
    default:
      return "the cluster to be idle, with as many instances serving as before";
  }
}

}  // namespace jettyfleet
