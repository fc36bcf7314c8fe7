#include "coordinator/rolling/node/rotation.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/lb_servers.h"
#include "coordinator/rolling/node/recovery.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/late_rollback.h"

namespace jettyfleet {
namespace {

// Returns the load balancer on which `lease` holds a server, or null if the cluster description no longer has that
// backend.
const v1::LoadBalancerDescription* LoadBalancerOfLease(const Lease& lease, const ClusterView& view) {
  for (const v1::LoadBalancerDescription& balancer : view.description.load_balancers()) {
    if (balancer.host() == lease.host && balancer.backend() == lease.backend) return &balancer;
  }
  return nullptr;
}

std::vector<Lease> ServerLeasesOf(const NodeRun& run, const StepContext& context) {
  std::vector<Lease> leases = LeasesOf(context.op);
  std::erase_if(leases, [&run](const Lease& lease) { return !lease.at_balancer() || lease.node != run.node; });
  return leases;
}

std::vector<Lease> ServerLeasesOf(const NodeRun& run, const Application& application, const StepContext& context) {
  std::vector<Lease> leases = ServerLeasesOf(run, context);
  std::erase_if(leases, [&](const Lease& lease) {
    return absl::c_none_of(context.view.description.load_balancers(), [&](const v1::LoadBalancerDescription& balancer) {
      return balancer.host() == lease.host && balancer.backend() == lease.backend &&
             balancer.resource() == application.resource->name();
    });
  });
  return leases;
}

// Returns true if the load balancer has to pass a new health check on the server before it sends clients there. That is
// waived after the operation was stopped, because clients may have no other server, and for a server without an
// instance, which is marked down already. A rollback that may still pass needs the check as its proof.
bool NeedsHealthCheckBeforeClients(const Lease& lease, const StepContext& context) {
  const Operation& operation = context.op;
  if (operation.policy.leaves_node_out) return false;
  if (operation.stop.has_value() && !MayRollbackPassLate(operation)) return false;
  const v1::LoadBalancerDescription* const balancer = LoadBalancerOfLease(lease, context.view);
  const bool is_own = balancer == nullptr || balancer->resource() == operation.spec.resource();
  return absl::c_none_of(operation.visits, [&](const NodeRun& run) {
    const Milestones& milestones = is_own ? run : run.Other(balancer->resource());
    return run.node == lease.node && !milestones.instance_went_to.empty();
  });
}

// Ends the leases independently of each other, so that an unreachable load balancer holds up no other.
StepResult UndoEachLease(const std::vector<Lease>& leases, StepContext* context) {
  StepResult all = StepResult::Done();
  for (const Lease& lease : leases)
    all.Merge(PursueUndo(lease, NeedsHealthCheckBeforeClients(lease, *context), context));
  return all;
}

// Puts a server whose node has no instance into drain and marks it as down, so that it gets no clients when it is made
// ready. The load balancer would otherwise consider it up from the moment that its maintenance ends.
StepResult EnsureServerMarkedDown(const NodeRun& run, const LbDrain& drain, const LeasedServer& server,
                                  StepContext* context) {
  if (server.lb == nullptr) return StepResult::Waiting("the agent of a load balancer to connect");
  context->Ask(*server.lb, Reach::Fact::kLbServers, kLbPoll);
  if (server.lb->fresh.lb_servers < run.Entered(v1::NODE_STEP_LB_READY)) {
    return StepResult::Waiting("a load balancer's report");
  }
  if (server.fact == nullptr) return StepResult::Done();
  const std::string purpose = ServerPurpose(drain, "check", server);
  const std::vector<const IssuedAction*> attempts = context->op.Attempts(purpose);
  const absl::Time marked_at = attempts.empty() ? absl::InfiniteFuture() : attempts.back()->ended_at;
  if (server.lb->fresh.lb_servers >= marked_at && IsServerDown(context->view, server) == v1::ANSWER_YES) {
    return StepResult::Done();
  }
  if (attempts.empty() || (attempts.back()->unanswered && attempts.size() < kForwardAttempts)) {
    ServerChange change = MakeLeasedServerChange(drain, server, v1::LbServerFact::ADMIN_STATE_DRAIN);
    change.until_checked = true;
    return SendServerChange(server, purpose, change, context);
  }
  context->WakeAt(marked_at + kLbDownWait);
  return StepResult::DoneIf(context->now >= marked_at + kLbDownWait,
                            "a load balancer to mark a server down because its node runs no instance");
}

StepResult EnsureServersMarkedDown(const NodeRun& run, const Application& application, StepContext* context) {
  const LbDrain drain = BuildLbDrain(context->op, context->view, run);
  StepResult all = StepResult::Done();
  for (const LeasedServer& server : drain.servers) {
    if (server.resource != application.resource || !server.kind().ReportsChecksAndTraffic()) continue;
    all.Merge(EnsureServerMarkedDown(run, drain, server, context));
  }
  return all;
}

// Returns the time from which the load balancer's "up" for the server can be believed: when its lease was ended. If the
// agent did not confirm that it forced a new health check, the time of a usual check is added.
absl::Time OldestReportTimeForServerUp(const ServerRef& server, const std::vector<Lease>& leases,
                                       const Operation& operation) {
  absl::Time since = operation.resumed_at;
  for (const Lease& lease : leases) {
    if (lease.host != server.host || lease.undos.empty()) continue;
    const IssuedAction& undo = *lease.LastUndo();
    since = std::max(since, undo.ended_at + (undo.result.until_checked() ? absl::ZeroDuration() : kLbCheckSettle));
  }
  return since;
}

StepResult AwaitServersUp(const NodeRun& run, const Application& application, const std::vector<Lease>& leases,
                          StepContext* context) {
  for (const ServerRef& server : ServersFor(context->view, application.resource->name(), run.node)) {
    if (IsHeldByOthers(context->op, context->view, server)) continue;
    if (server.lb == nullptr || server.fact == nullptr) return StepResult::Waiting("a load balancer's report");
    // The load balancer's "up" also has to be newer than the instance's passed health check. A fault drill never
    // disables the server, so an older "up" may date from before the fault.
    const absl::Time since = std::max(OldestReportTimeForServerUp(server, leases, context->op),
                                      SeenOf(run, application).Reached(v1::NODE_STEP_HTTP_READY));
    context->WakeAt(since);
    context->Ask(*server.lb, Reach::Fact::kLbServers, kLbPoll / 2, std::min(context->now, since));
    if (server.lb->fresh.lb_servers < since || TakesTraffic(*server.fact) != v1::ANSWER_YES) {
      return StepResult::Waiting(
          absl::StrCat(server.host, " to report the server up (it is ", StateWords(*server.fact), ")"));
    }
  }
  return StepResult::Done();
}

bool WillServeOnNode(const NodeRun& run, const Application& application, const StepContext& context) {
  if (context.op.policy.leaves_node_out) return false;
  return application.is_own ? ExpectsInstanceBack(run, context) : SeenOf(run, application).instance_went_to.empty();
}

}  // namespace

StepResult ReturnToRotation(const NodeRun& run, const Application& application, StepContext* context) {
  const bool will_serve = WillServeOnNode(run, application, *context);
  const std::vector<Lease> leases = ServerLeasesOf(run, application, *context);
  // Servers are not marked down once the end of a lease has been requested, because that would create the lease again.
  const bool is_undo_sent = absl::c_any_of(leases, [](const Lease& lease) { return !lease.undos.empty(); });
  if (!will_serve && !is_undo_sent) RETURN_UNLESS_DONE(EnsureServersMarkedDown(run, application, context));
  RETURN_UNLESS_DONE(UndoEachLease(leases, context));
  return will_serve ? AwaitServersUp(run, application, leases, context) : StepResult::Done();
}

StepResult ReturnAllApplicationsToRotation(const NodeRun& run, StepContext* context) {
  for (const Application& application : ApplicationsOn(context->op, context->view, run)) {
    RETURN_UNLESS_DONE(ReturnToRotation(run, application, context));
  }
  return StepResult::Done();
}

StepResult UndoServerLeases(const NodeRun& run, StepContext* context) {
  return UndoEachLease(ServerLeasesOf(run, *context), context);
}

}  // namespace jettyfleet
