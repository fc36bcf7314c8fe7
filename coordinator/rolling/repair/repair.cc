#include "coordinator/rolling/repair/repair.h"

#include <algorithm>
#include <functional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

bool HasReachedRestoreOrEnded(const Operation& operation, const std::string& node) {
  return std::any_of(operation.visits.begin(), operation.visits.end(), [&node](const NodeRun& run) {
    return run.node == node && (run.ended || run.step >= v1::NODE_STEP_RESTORE);
  });
}

// Returns why the node cannot run an instance, or "" if it is a cluster member that can.
std::string WhyAway(const v1::ClusterFact& fact, const std::string& name) {
  const v1::ClusterNodeFact* const node = FindMember(fact.nodes(), name);
  if (node == nullptr) return "the node is no longer a member of the cluster";
  // An unclean node may still run its instance until it is fenced.
  if (node->unclean()) return "";
  if (!node->online()) return "it is offline";
  if (node->standby() || node->standby_onfail()) return "it is in standby";
  return node->maintenance() ? "it is in maintenance" : "";
}

v1::Answer GetsNoClients(const ClusterView& view, const ServerRef& server, absl::Time since) {
  if (server.lb == nullptr || server.fact == nullptr || server.lb->fresh.lb_servers < since) {
    return v1::ANSWER_UNSPECIFIED;
  }
  const bool is_in_maint = server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT;
  return is_in_maint ? v1::ANSWER_YES : IsServerDown(view, server);
}

// Returns true if the rollout `rollout_id` has created this lease for the server. It returns false for an empty id.
bool IsLeaseOfRollout(const v1::LeaseFact& lease, const std::string& rollout_id, const ClusterView& view,
                      const ServerRef& server) {
  if (rollout_id.empty()) return false;
  for (int index = 0; index < view.description.load_balancers_size(); ++index) {
    if (lease.id() == LbLeaseId(rollout_id, server.node, index)) return true;
  }
  return lease.id() == QuarantineLeaseId(rollout_id, view, server);
}

}  // namespace

bool IncludesRepairs(const Operation& operation) {
  if (operation.policy.repairs != Policy::Repairs::kBrokenNodes) {
    return operation.policy.repairs == Policy::Repairs::kEveryNode;
  }
  const auto had_no_instance = [&operation](const std::string& node) {
    return !absl::c_linear_search(operation.instance_nodes, node);
  };
  return absl::c_any_of(operation.visits, std::mem_fn(&NodeRun::was_broken)) ||
         absl::c_any_of(operation.nodes, had_no_instance);
}

bool IsNodeUnderRepair(const Operation& operation, const std::string& node) {
  return operation.policy.repairs == Policy::Repairs::kEveryNode ||
         absl::c_any_of(operation.UnderWay(),
                        [&node](const NodeRun* run) { return run->node == node && run->was_broken(); });
}

bool DidAllNodesServeAfter(const NodeRun& run) {
  if (run.was_broken()) return run.HasReached(v1::NODE_STEP_REPAIRS_DONE);
  // A healthy node passes its safety checks only if all nodes serve, so getting past them shows that none is broken. A
  // node that was skipped instead has a problem in its report.
  return run.step >= v1::NODE_STEP_BASELINE || (run.ended && run.report.problem().empty());
}

bool AreRepairsOver(const Operation& operation) {
  bool are_over = false;
  for (const NodeRun& run : operation.visits) are_over = DidAllNodesServeAfter(run) || (are_over && !run.was_broken());
  return are_over && IncludesRepairs(operation);
}

HealthAssessment AssessNodeHealth(const ClusterView& view, const v1::ResourceDescription& resource,
                                  const std::string& node, absl::Time since) {
  const HostView* const host = ConnectedNode(view, node);
  const Serving own = host == nullptr ? Serving{} : NodeServes(*host, resource, since);
  HealthAssessment clients{v1::NODE_HEALTH_UNCLEAR, host == nullptr ? "its agent is not connected" : own.detail};
  const std::vector<ServerRef> servers = ServersFor(view, resource.name(), node);
  bool all_out = !servers.empty() || (host != nullptr && UnitActive(*host, resource) == v1::ANSWER_NO);
  bool is_down = false;
  for (const ServerRef& server : servers) {
    all_out = all_out && GetsNoClients(view, server, since) == v1::ANSWER_YES;
    is_down = is_down || IsServerDown(view, server) == v1::ANSWER_YES;
    absl::StrAppend(&clients.detail, "; ", server.host, ": ",
                    server.lb == nullptr || server.fact == nullptr ? "unknown" : StateWords(*server.fact));
  }
  // A node counts as healthy even if an operator has taken its server out of rotation.
  if (own.answer == v1::ANSWER_YES && !is_down) clients.health = v1::NODE_HEALTH_SERVES;
  const bool is_quarantined = FindQuarantine(view, node, resource.name()) != nullptr;
  // Without a load balancer, a quarantine keeps the virtual IPs away.
  const bool is_kept_out = is_quarantined && (all_out || servers.empty());
  if ((own.answer == v1::ANSWER_NO && all_out) || is_kept_out) clients.health = v1::NODE_HEALTH_SICK;
  return clients;
}

std::set<std::string> BrokenNodes(const v1::ClusterFact& fact, const v1::ResourceDescription& resource) {
  std::set<std::string> broken;
  const std::set<std::string> started = StartedOn(fact, resource);
  for (const v1::ClusterNodeFact& node : fact.nodes()) {
    const bool failed = !FailuresOf(fact, resource, node.name()).empty();
    if (failed && started.count(node.name()) == 0 && WhyAway(fact, node.name()).empty()) broken.insert(node.name());
  }
  return broken;
}

bool TakesClients(const ClusterView& view, const v1::ClusterFact& fact, const v1::ResourceDescription& resource,
                  const std::string& node, absl::Time since) {
  const HostView* const host = ConnectedNode(view, node);
  if (host == nullptr || host->fresh.http < since || StartedOn(fact, resource).count(node) == 0) return false;
  if (HttpHealthy(*host, resource) != v1::ANSWER_YES) return false;
  const std::vector<ServerRef> servers = ServersFor(view, resource.name(), node);
  return servers.empty() || std::any_of(servers.begin(), servers.end(), [&view](const ServerRef& server) {
           const ServerState state =
               server.fact == nullptr ? v1::LbServerFact::SERVER_STATE_UNSPECIFIED : ServerStateOf(*server.fact);
           // HAProxy's status "DOWN 1/2" means that the server is coming up, but gets no clients yet.
           if (state == v1::LbServerFact::SERVER_STATE_UNSPECIFIED || IsServerDown(view, server) == v1::ANSWER_YES)
             return false;
           return state != v1::LbServerFact::SERVER_STATE_OUT && state != v1::LbServerFact::SERVER_STATE_FAILING;
         });
}

bool AwaitsMoreRepairs(const Operation& operation, const ClusterView& view) {
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  if (!IncludesRepairs(operation) || dc == nullptr || resource == nullptr) return false;
  const v1::ClusterFact& fact = dc->report.cluster();
  const std::set<std::string> started = StartedOn(fact, *resource);
  return std::any_of(operation.nodes.begin(), operation.nodes.end(), [&](const std::string& node) {
    if (HasReachedRestoreOrEnded(operation, node) || IsAway(fact, node)) return false;
    const HostView* const host = ConnectedNode(view, node);
    return started.count(node) == 0 || !FailuresOf(fact, *resource, node).empty() ||
           (host != nullptr && HttpHealthy(*host, *resource) == v1::ANSWER_NO);
  });
}

std::string WhyNodeIsSkipped(const Operation& operation, const ClusterView& view, const std::string& node,
                             absl::Time since, absl::Time now) {
  const HostView* const dc = DcView(view);
  if (!IncludesRepairs(operation) || dc == nullptr || dc->fresh.cluster < since) return "";
  if (std::string away = WhyAway(dc->report.cluster(), node); !away.empty()) return away;
  if (ConnectedNode(view, node) == nullptr) {
    return now < since + TimeoutForOptionalReports(operation.spec) ? "" : "its agent is not connected";
  }
  const IssuedAction* const staging = operation.LastAttempt(StagingPurpose(operation, node, /*part=*/0));
  if (staging == nullptr || !staging->ended || staging->unanswered) return "";
  if (staging->Answered(v1::ActionResult::OUTCOME_DONE)) return "";
  return absl::StrCat("its archive could not be fetched: ", staging->result.message());
}

bool IsAway(const v1::ClusterFact& fact, const std::string& node) { return !WhyAway(fact, node).empty(); }

bool IsHeldByOthers(const Operation& operation, const ClusterView& view, const ServerRef& server) {
  if (!IncludesRepairs(operation) || server.fact == nullptr) return false;
  const v1::LbServerFact::AdminState state = server.fact->admin_state();
  if (state != v1::LbServerFact::ADMIN_STATE_DRAIN && state != v1::LbServerFact::ADMIN_STATE_MAINT) return false;
  const auto& leases = server.lb->report.leases();
  return std::none_of(leases.begin(), leases.end(), [&](const v1::LeaseFact& lease) {
    // Each attempt at a rollback continues the lease of the rollout that it undoes.
    const std::string& undone = operation.spec.rollout().rolls_back();
    const bool ours = lease.operation_id() == operation.id || lease.operation_id() == undone ||
                      QuarantineOfLease(view, server.host, lease) != nullptr ||
                      IsLeaseOfRollout(lease, undone, view, server);
    return ours && lease.target() == absl::StrCat(server.backend, "/", server.server);
  });
}

absl::Duration TimeoutForOptionalReports(const v1::DrillSpec& spec) { return FromProto(spec.gate_deadline()) / 2; }

}  // namespace jettyfleet
