#include "coordinator/readmission/summary.h"

#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/hints.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/readmission/address_bans.h"
#include "coordinator/readmission/held_servers.h"
#include "coordinator/readmission/quarantine.h"
#include "coordinator/releases/deployments.h"

namespace jettyfleet {
namespace {

bool IsReportedOffline(const ClusterView& view, const std::string& node) {
  const HostView* const dc = DcView(view);
  const v1::ClusterNodeFact* const member = dc == nullptr ? nullptr : FindMember(dc->report.cluster().nodes(), node);
  return member != nullptr && !member->online();
}

// Undoing a deployment that only repaired a node gives that node a release which the cluster does not want. No test
// can cure it then, so this returns the command that deploys the cluster's release.
std::optional<std::string> CommandToReplace(const v1::NodeHold& hold, const v1::ClusterHolds& record,
                                            const ClusterView& view) {
  const v1::Deployment* latest = nullptr;
  for (const v1::Deployment& deployment : record.deployments()) {
    if (deployment.resource() == hold.resource()) latest = &deployment;
  }
  if (latest == nullptr || !IsComplete(*latest) || latest == DeploymentOf(hold, record)) return std::nullopt;
  std::vector<std::string> archives;
  for (const v1::RolloutPart& part : latest->parts())
    archives.push_back(absl::StrCat(part.name(), ":", part.version()));
  return DeployCommand(view.cluster, archives);
}

// A test neither starts an application nor clears its failures in Pacemaker. A restart does both, and then tests it.
bool NeedsRestart(const v1::NodeHold& hold, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, hold.resource());
  const HostView* const host = ConnectedNode(view, hold.node());
  const HostView* const dc = DcView(view);
  if (resource == nullptr || host == nullptr || dc == nullptr) return false;
  // Pacemaker records a crash only at its next monitor.
  const v1::UnitFact* const unit = UnitOf(*host, *resource);
  if (unit != nullptr && unit->active_state() == "failed") return true;
  return !FailuresOf(dc->report.cluster(), *resource, hold.node()).empty();
}

std::string CommandToEnd(const v1::NodeHold& hold, const HoldState& state, const ClusterView& view) {
  if (hold.has_cleared_at() || hold.has_retest_requested_at()) return "";
  const std::string node_back = absl::StrCat("jettyfleet node back ", hold.node(), " --cluster ", view.cluster);
  for (const v1::Deployment& deployment : state.record.deployments()) {
    const bool is_from_its_rollback = deployment.rollback().id() == hold.operation_id() && !IsRolledBack(deployment);
    if (is_from_its_rollback && hold.is_earlier_release() && !hold.problem().empty()) {
      return StepToEndDeployment(view, deployment, /*has_failed_node=*/true).command();
    }
  }
  if (hold.is_earlier_release() && !hold.release().empty()) {
    return hold.problem().empty() ? "" : CommandToReplace(hold, state.record, view).value_or(node_back);
  }
  if (HasReleasePassedSince(hold, state.record)) return IsReportedOffline(view, hold.node()) ? "" : node_back;
  if (const v1::Deployment* const deployment = DeploymentOf(hold, state.record)) {
    // No further rollout could reach the node, and it catches up when it returns.
    if (IsRolledBack(*deployment) && IsReportedOffline(view, hold.node())) return "";
    return StepToEndDeployment(view, *deployment, /*has_failed_node=*/true).command();
  }
  if (hold.cause() == v1::QUARANTINE_CAUSE_FAILED_RELEASE) {
    return DeployCommand(view.cluster, {"FILE"});
  }
  if (hold.problem().empty()) return "";
  if (!NeedsRestart(hold, view)) return node_back;
  return RestartCommand(view.cluster, view.description.resources_size() > 1 ? hold.resource() : "", hold.node());
}

// A cleared hold is still shown while its leases are being ended, so that nobody takes them for leftovers.
bool IsShown(const v1::NodeHold& hold, const HoldState& state, const ClusterView& view) {
  const Takeover takeover = TakeoverOf(hold, state);
  if (!hold.has_cleared_at()) return takeover != Takeover::kOnTrial;
  return takeover == Takeover::kNone &&
         absl::c_any_of(ServersFor(view, hold.resource(), hold.node()),
                        [&state](const ServerRef& server) { return HasLeaseOfHold(server, state); });
}

v1::QuarantinedNode Summarize(const v1::NodeHold& hold, const HoldState& state, const ClusterView& view) {
  v1::QuarantinedNode quarantine;
  quarantine.set_node(hold.node());
  quarantine.set_resource(hold.resource());
  quarantine.set_operation_id(hold.operation_id());
  quarantine.set_cause(hold.cause());
  quarantine.set_has_new_release(!hold.release().empty());
  quarantine.set_has_clients(hold.is_last_resort());
  quarantine.set_next_command(CommandToEnd(hold, state, view));
  // `node back` waits for the next problem, so the earlier one is left out during a repeated test.
  if (hold.has_retest_requested_at()) {
    *quarantine.mutable_returns_by() = ToProto(FromProto(hold.retest_requested_at()) + kReturnTimeout);
  } else {
    quarantine.set_problem(hold.problem());
    *quarantine.mutable_output() = hold.output();
  }
  for (const ServerRef& server : ServersFor(view, hold.resource(), hold.node())) {
    if (!server.SeenSince(absl::InfinitePast())) {
      quarantine.add_unknown_at(server.host);
    } else if (server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_READY) {
      quarantine.add_in_rotation_at(server.host);
    }
  }
  return quarantine;
}

}  // namespace

Registry::Holds SummarizeHolds(const HoldState& state, const ClusterView& view) {
  Registry::Holds summary{.quarantine_bans = BansOfHolds(state, view), .reinstalled = state.reinstalled};
  for (const v1::NodeHold& hold : state.record.holds()) {
    if (IsShown(hold, state, view)) summary.quarantined.push_back(Summarize(hold, state, view));
  }
  for (const std::string& node : state.operation.nodes) summary.nodes_in_operation[node] = state.operation.id;
  summary.deployments.assign(state.record.deployments().begin(), state.record.deployments().end());
  summary.histories.assign(state.record.histories().begin(), state.record.histories().end());
  return summary;
}

}  // namespace jettyfleet
