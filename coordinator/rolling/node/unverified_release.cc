#include "coordinator/rolling/node/unverified_release.h"

#include <algorithm>
#include <set>

#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/hold/lease_renewal.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/node/absence.h"
#include "coordinator/rolling/node/lb_servers.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

void PollHealthChecks(const NodeRun& run, StepContext* context) {
  context->AskAllNodes(Reach::Fact::kHttp, kGatePoll, context->op.resumed_at);
  const HostView* const host = ConnectedNode(context->view, run.node);
  if (host == nullptr || context->resource == nullptr) return;
  context->Ask(*host, Reach::Fact::kHttp, kHttpPoll, context->op.resumed_at);
}

// Returns true if a report made since the coordinator resumed shows that the node fails its health check, or does not
// serve the expected release.
bool FailsHealthOrReleaseCheck(const NodeRun& run, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  if (host == nullptr || context.resource == nullptr || host->fresh.http < context.op.resumed_at) return false;
  return HttpHealthy(*host, *context.resource) != v1::ANSWER_YES ||
         ServesRelease(context.op, *context.resource, *host) != v1::ANSWER_YES;
}

bool LacksSmokeTest(const NodeRun& run, const StepContext& context) {
  return !IsClearedBySmokeTest(context.op, context.view.description, run.node, context.op.spec.resource());
}

StepResult RenewLostServerLease(const NodeRun& run, const LbDrain& drain, const LeasedServer& server,
                                const Lease& lease, StepContext* context) {
  const IssuedAction& last = *lease.acts.back();
  const std::string purpose = ServerPurpose(drain, "renew", server);
  const bool renewal_failed = last.purpose == purpose && !last.Answered(v1::ActionResult::OUTCOME_DONE);
  const bool may_have_expired = renewal_failed || RanOutUnwatched(context->op, lease, context->view);
  // A load balancer that reboots or reloads may lose the server's state.
  const bool is_ready = server.fact != nullptr && server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_READY;
  if (!last.ended || (!may_have_expired && !is_ready)) return StepResult::Done();
  const absl::Time since = std::max(context->op.resumed_at, last.ended_at);
  context->Ask(*server.lb, Reach::Fact::kLbServers, kLbPoll, since);
  if (server.lb->fresh.lb_servers < since || server.fact == nullptr) return StepResult::Done();
  if (is_ready) {
    PollHealthChecks(run, context);
    const bool is_doubtful = FailsHealthOrReleaseCheck(run, *context) || LacksSmokeTest(run, *context);
    if (!is_doubtful || !AnyPeerTakesClients(*context)) return StepResult::Done();
  } else if (!HoldsLease(*server.lb, lease.id)) {
    // The server is out of rotation without this operation's lease, so somebody else took it out and it is left alone.
    return StepResult::Done();
  }
  const StepResult renewal = RenewServerLease(drain, server, purpose, v1::ActionIssued::ROLE_RENEWAL,
                                              {.outlasts_coordinator = true, .is_lost = true}, context);
  return renewal.ends_decision() ? renewal : StepResult::Done();
}

}  // namespace

bool AnyPeerTakesClients(const StepContext& context) {
  if (context.dc == nullptr || context.resource == nullptr) return false;
  const PeerQuery query{.except = context.op.NodesUnderWay(), .since = context.op.resumed_at};
  return !CountPeers(context.view, *context.resource, query).serving.empty();
}

StepResult KeepUnverifiedReleaseOutOfRotation(const NodeRun& run, StepContext* context) {
  StepResult all = StepResult::Done();
  const bool has_passed = run.HasReached(v1::NODE_STEP_HTTP_READY) && !LacksSmokeTest(run, *context);
  const bool is_unverified = run.step >= v1::NODE_STEP_LEAVE && !has_passed && context->op.policy.changes_nodes &&
                             IsChanged(context->op, run.node);
  if (!is_unverified) return all;
  const LbDrain drain = BuildLbDrain(context->op, context->view, run);
  for (const Lease& lease : LeasesOf(context->op)) {
    if (!lease.undos.empty()) continue;
    for (const LeasedServer& server : drain.servers) {
      if (server.lb == nullptr || !IsLeaseOnServer(lease, server)) continue;
      all.Merge(RenewLostServerLease(run, drain, server, lease, context));
    }
  }
  return all;
}

}  // namespace jettyfleet
