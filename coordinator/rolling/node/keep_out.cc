#include "coordinator/rolling/node/keep_out.h"

#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/lease_renewal.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/node/lb_servers.h"
#include "coordinator/rolling/rollout/kept_out.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {

bool CanOthersTakeOver(const NodeRun& run, const StepContext& context) {
  if (context.dc == nullptr || context.resource == nullptr) return false;
  const Operation& operation = context.op;
  PeerQuery query{.since = operation.resumed_at};
  for (const NodeRun& other : operation.visits) {
    if (other.Group() == run.Group()) query.except.insert(other.node);
  }
  const std::set<std::string> serving = CountPeers(context.view, *context.resource, query).serving;
  const auto is_better = [&](const std::string& node) {
    return !MayHaveChanged(operation, node) || (WasFoundWorse(operation, run.node) && !WasFoundWorse(operation, node));
  };
  return serving.size() >= operation.spec.min_serving() && absl::c_any_of(serving, is_better);
}

StepResult KeepOut(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  const LbDrain drain = BuildLbDrain(operation, context->view, run);
  StepResult all = StepResult::Done();
  for (const LeasedServer& server : drain.servers) {
    if (server.lb == nullptr || (!IsReleaseSuspect(operation) && WasReturnedToRotation(server, operation))) continue;
    const std::string purpose = KeepPurpose(operation, run.node, server.key);
    // The operation does not wait for a retry, because the quarantine repeats a request that has failed.
    if (RecentAttemptsAt(operation, purpose).failures > 0) continue;
    all.Merge(RenewServerLease(drain, server, purpose, v1::ActionIssued::ROLE_KEEP_OUT,
                               {.is_lost = operation.LastAttempt(purpose) == nullptr}, context));
  }
  return all;
}

}  // namespace jettyfleet
