#include "coordinator/rolling/node/lb_servers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/hold/lease_renewal.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

// Fails the retry of a server's state change if the server takes traffic again. Its node was let out without a check of
// `min_serving` only because it served nobody.
StepResult FailRetryIfServerHasClients(const LeasedServer& server, bool is_retry) {
  if (!is_retry || server.fact == nullptr || TakesTraffic(*server.fact) != v1::ANSWER_YES) return StepResult::Done();
  return StepResult::Failed(
      v1::RESULT_CODE_CLUSTER_CHANGED,
      absl::StrCat("node ", server.node,
                   " was down, but is now receiving client traffic again; start the rollout again"));
}

// A server can be under one lease only, so an operation continues the lease by which an earlier one has kept it out.
std::string LeaseIdFor(const HeldServer& server, const Operation& operation, const ClusterView& view) {
  for (const IssuedAction& action : operation.actions) {
    const v1::SetLbServer& change = action.action.set_lb_server();
    if (action.host == server.host && change.backend() == server.backend && change.server() == server.server) {
      return change.lease_id();
    }
  }
  const std::string& undone = operation.spec.rollout().rolls_back();
  const v1::LeaseFact* const held = server.Lease(kServerLease);
  const bool is_inherited =
      held != nullptr && (operation.policy.repairs != Policy::Repairs::kNoNode || operation.policy.leaves_node_out) &&
      (held->operation_id() == undone || QuarantineOfLease(view, server.host, *held) != nullptr);
  if (is_inherited) return held->id();
  if (const v1::QuarantinedNode* const quarantine = FindQuarantine(view, server.node, server.resource->name())) {
    return QuarantineLeaseId(quarantine->operation_id(), view, server);
  }
  return LbLeaseId(undone.empty() ? operation.id : undone, server.node, server.index);
}

}  // namespace

LbDrain BuildLbDrain(const Operation& operation, const ClusterView& view, const NodeVisit& run) {
  LbDrain drain{.node = run.node,
                .purpose_prefix = absl::StrCat(operation.id, "/", run.node),
                .lease = FromProto(operation.spec.lease()),
                .ends_with_coordinator = operation.policy.leases_end_with_coordinator && !operation.is_stopped()};
  for (HeldServer& server : ServersToHold(operation, view, run)) {
    const int index = server.index;
    const bool is_foreign = IsHeldByOthers(operation, view, server);
    std::string lease_id = LeaseIdFor(server, operation, view);
    const bool is_inherited = lease_id != LbLeaseId(operation.id, run.node, index);
    drain.servers.push_back({std::move(server), std::move(lease_id), LbName(index), is_foreign});
    drain.servers.back().has_inherited_lease = is_inherited;
  }
  // A quarantined node passes its health check, so it would get clients if the lease ended with the coordinator.
  if (FindQuarantine(view, run.node, operation.spec.resource()) != nullptr) drain.ends_with_coordinator = false;
  if (run.health == v1::NODE_HEALTH_SICK) drain.check_before_change = FailRetryIfServerHasClients;
  return drain;
}

bool WasReturnedToRotation(const LeasedServer& server, const Operation& operation) {
  return absl::c_any_of(LeasesOf(operation), [&server](const Lease& lease) {
    return IsLeaseOnServer(lease, server) && !lease.undos.empty();
  });
}

StepResult SendServerChange(const LeasedServer& server, const std::string& purpose, const ServerChange& change,
                            Reach* reach) {
  reach->Act(server.host, server.node, purpose, SetServerAction(change), kLbActionTimeout);
  return StepResult::Recorded("a change of a server's state");
}

StepResult ExtendServerLeases(const NodeRun& run, absl::Duration needed, StepContext* context) {
  LbDrain drain = BuildLbDrain(context->op, context->view, run);
  drain.lease = std::max(drain.lease, 2 * needed);
  StepResult all = StepResult::Done();
  for (const LeasedServer& server : drain.servers) {
    if (server.lb == nullptr || !HoldsLease(*server.lb, server.lease_id)) continue;
    if (WasReturnedToRotation(server, context->op)) continue;
    all.Merge(RenewServerLease(drain, server, ServerPurpose(drain, "renew", server), v1::ActionIssued::ROLE_RENEWAL,
                               {.time_left = needed}, context));
  }
  return all;
}

}  // namespace jettyfleet
