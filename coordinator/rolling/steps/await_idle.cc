#include "coordinator/rolling/steps/await_idle.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/peers.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/recovery.h"

namespace jettyfleet {
namespace {

bool IsServingCountRestored(const NodeRun& run, const StepContext& context) {
  const absl::Time since = OldestReportTimeForServingCount(run, context);
  const std::vector<Application> applications = ApplicationsOf(context.op, context.view);
  if (applications.empty() || context.dc == nullptr || context.dc->fresh.cluster < since) return false;
  return absl::c_all_of(applications, [&](const Application& application) {
    const std::set<std::string> healthy = CountPeers(context.view, *application.resource, {.since = since}).healthy;
    if (!context.op.policy.changes_nodes) return healthy.size() == application.holders.size();
    // The next node's gate waits for the other nodes.
    const std::string& spare = SeenOf(run, application).instance_went_to;
    const bool had_instance = HoldersBefore(context.op, run, application).contains(run.node);
    return !had_instance || healthy.contains(spare.empty() ? run.node : spare);
  });
}

StepResult AwaitIdleAndServingCount(const NodeRun& run, StepContext* context) {
  RETURN_UNLESS_DONE(TrackRecovery(run, context));
  if (!IsClusterIdleAgain(run, *context)) return StepResult::Waiting("the cluster to be idle");
  return StepResult::DoneIf(IsServingCountRestored(run, *context), "the number of serving instances to recover");
}

}  // namespace

bool IsClusterIdleAgain(const NodeRun& run, const StepContext& context) {
  if (!run.HasReached(v1::NODE_STEP_CLUSTER_IDLE)) return false;
  absl::Time unbanned_at = absl::InfinitePast();
  for (const Lease& lease : LeasesOf(context.op)) {
    if (lease.kind == LeaseKind::kAddressBan && lease.node == run.node && !lease.undos.empty()) {
      unbanned_at = std::max(unbanned_at, lease.LastUndo()->ended_at);
    }
  }
  if (unbanned_at == absl::InfinitePast()) return true;
  return context.dc != nullptr && context.dc->fresh.cluster >= unbanned_at &&
         context.dc->report.cluster().idle() == v1::ANSWER_YES;
}

const Step kAwaitIdleStep = {
    .name = "await idle",
    .state = v1::NODE_STEP_CLUSTER_IDLE,
    .run = AwaitIdleAndServingCount,
    .deadline = &kRecoveryDeadline,
};

}  // namespace jettyfleet
