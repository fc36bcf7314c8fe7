#include "coordinator/rolling/node/recovery.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/fault/node_loss.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/other_applications.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {
namespace {

// Returns the time before which reports cannot prove that the node has recovered. That is when the eviction's undo
// began, or when that undo was confirmed if the instance was never seen to stop.
absl::Time OldestReportTimeForRecovery(const NodeRun& run, const StepContext& context) {
  const absl::Time since = context.op.Since(run, v1::NODE_STEP_RESTORE);
  if (run.HasReached(v1::NODE_STEP_LEAVE)) return since;
  return std::max(since, run.Entered(v1::NODE_STEP_CLUSTER_START));
}

// Returns true if the drill stops or kills the unit behind Pacemaker's back. Pacemaker then keeps reporting a started
// instance and an idle cluster until its monitor fails.
bool DoesDrillCrashInstance(const StepContext& context) { return context.op.policy.crashes_instance; }

bool IsUnitActive(const NodeRun& run, absl::Time since, const StepContext& context) {
  const HostView* const host = ConnectedNode(context.view, run.node);
  return host != nullptr && host->fresh.units >= since && UnitActive(*host, *context.resource) == v1::ANSWER_YES;
}

// Returns true if an instance that the DC reports as started is a new one, and not the one from before the stop.
bool IsReportedStartAfterOurStop(const NodeRun& run, absl::Time since, const StepContext& context) {
  const v1::ClusterFact& fact = context.dc->report.cluster();
  const bool was_seen_to_stop = run.HasReached(v1::NODE_STEP_LEAVE);
  if (was_seen_to_stop && RestartsInPlace(context.op, fact)) {
    return run.HasReached(v1::NODE_STEP_UNIT_ACTIVE) &&
           context.dc->fresh.cluster >= run.Reached(v1::NODE_STEP_UNIT_ACTIVE);
  }
  if (DoesDrillCrashInstance(context)) return IsUnitActive(run, since, context);
  // If the instance was never seen to stop, only an idle cluster proves that its stop is not still pending.
  return was_seen_to_stop || fact.idle() == v1::ANSWER_YES;
}

// Returns true if the DC reports a newly started instance on the node. For a node that had no instance, it returns true
// once the node is a cluster member again.
bool HasPacemakerStartedInstance(const NodeRun& run, absl::Time since, const StepContext& context) {
  if (!HadInstance(context.op, run)) return NodeIsBack(run, context.view, since);
  return IsReportedStartAfterOurStop(run, since, context) &&
         StartedOn(context.dc->report.cluster(), *context.resource).contains(run.node);
}

// Records when the DC has noticed a drill's crash, and where it has started the instance. Sets `started_here` if this
// call records a start on `run.node` rather than on a spare node.
StepResult RecordMilestonesReportedByDc(const NodeRun& run, absl::Time since, StepContext* context,
                                        bool* started_here) {
  StepResult result = StepResult::Done();
  if (context->dc == nullptr || context->dc->fresh.cluster < since) return result;
  const v1::ClusterFact& fact = context->dc->report.cluster();
  if (DoesDrillCrashInstance(*context) && !run.HasReached(v1::NODE_STEP_NOTICED) &&
      !FailuresOf(fact, *context->resource, run.node).empty()) {
    result.Merge(context->RecordMilestone(run.node, v1::NODE_STEP_NOTICED));
  }
  if (run.HasReached(v1::NODE_STEP_CLUSTER_START)) return result;
  const std::string spare =
      SpareNodeThatTookOver(ApplicationsOf(context->op, context->view).front(), run, fact, *context);
  *started_here = spare.empty() && HasPacemakerStartedInstance(run, since, *context);
  if (*started_here || !spare.empty()) {
    result.Merge(context->RecordMilestone(run.node, v1::NODE_STEP_CLUSTER_START, spare));
  }
  return result;
}

// Records the next milestone that the node's agent reports: unit active, ports bound, health check passed. The last two
// count only if observed after the unit became active, because older reports may describe the previous process.
StepResult RecordMilestoneReportedByNode(const NodeRun& run, absl::Time since, StepContext* context) {
  const HostView* const host = ConnectedNode(context->view, run.node);
  if (host == nullptr || !ExpectsInstanceBack(run, *context)) return StepResult::Done();
  const auto record_if = [&](bool is_observed, v1::NodeStep milestone) {
    return is_observed ? context->RecordMilestone(run.node, milestone) : StepResult::Done();
  };
  if (!run.HasReached(v1::NODE_STEP_UNIT_ACTIVE)) {
    return record_if(IsUnitActive(run, since, *context), v1::NODE_STEP_UNIT_ACTIVE);
  }
  const v1::ResourceDescription& resource = *context->resource;
  const absl::Time active_at = run.Reached(v1::NODE_STEP_UNIT_ACTIVE);
  if (!run.HasReached(v1::NODE_STEP_PORT_BOUND)) {
    return record_if(host->fresh.units >= active_at && PortsBound(*host, resource) == v1::ANSWER_YES,
                     v1::NODE_STEP_PORT_BOUND);
  }
  if (run.HasReached(v1::NODE_STEP_HTTP_READY)) return StepResult::Done();
  return record_if(host->fresh.http >= active_at && HttpHealthy(*host, resource) == v1::ANSWER_YES &&
                       ServesRelease(context->op, resource, *host) == v1::ANSWER_YES,
                   v1::NODE_STEP_HTTP_READY);
}

// Returns true if the DC has reported an idle cluster since the instance started. `just_started` says that the DC's
// latest report is the first to show that start.
bool IsClusterIdleAfterInstanceStart(const NodeRun& run, bool just_started, const StepContext& context) {
  if (context.dc == nullptr || context.dc->report.cluster().idle() != v1::ANSWER_YES) return false;
  const auto is_seen_after = [&](v1::NodeStep milestone) {
    return run.HasReached(milestone) && context.dc->fresh.cluster >= run.Reached(milestone);
  };
  if (DoesDrillCrashInstance(context) && ExpectsInstanceBack(run, context))
    return is_seen_after(v1::NODE_STEP_HTTP_READY);
  // One DC report may prove both the start and the idle cluster, because the agent reads the instances before the idle
  // state.
  return is_seen_after(v1::NODE_STEP_CLUSTER_START) || (just_started && run.HasReached(v1::NODE_STEP_LEAVE));
}

StepResult RecordTargetApplicationMilestones(const NodeRun& run, absl::Time since, StepContext* context) {
  if (context->resource == nullptr) return StepResult::Done();
  bool just_started = false;
  StepResult result = RecordMilestonesReportedByDc(run, since, context, &just_started);
  result.Merge(RecordMilestoneReportedByNode(run, since, context));
  if (!run.HasReached(v1::NODE_STEP_CLUSTER_IDLE) && IsClusterIdleAfterInstanceStart(run, just_started, *context)) {
    result.Merge(context->RecordMilestone(run.node, v1::NODE_STEP_CLUSTER_IDLE));
  }
  return result;
}

}  // namespace

bool ExpectsInstanceBack(const NodeRun& run, const StepContext& context) {
  return run.instance_went_to.empty() && HadInstance(context.op, run);
}

bool RestartsInPlace(const Operation& operation, const v1::ClusterFact& fact) {
  const Policy::RestartInPlace rule = operation.policy.restart_in_place;
  const bool has_spare_nodes = std::ssize(operation.instance_nodes) != fact.nodes_size();
  return rule == Policy::RestartInPlace::kAlways ||
         (rule == Policy::RestartInPlace::kWithoutSpareNodes && !has_spare_nodes);
}

absl::Time OldestReportTimeForServingCount(const NodeRun& run, const StepContext& context) {
  const absl::Time since = OldestReportTimeForRecovery(run, context);
  const absl::Time count_began = run.Entered(v1::NODE_STEP_CLUSTER_IDLE);
  if (!run.HasReached(v1::NODE_STEP_HTTP_READY)) return std::max(since, count_began);
  // Reports from one poll interval before the state CLUSTER_IDLE are accepted, so that counting the serving instances
  // need not wait for a new poll.
  return std::max({since, run.Reached(v1::NODE_STEP_HTTP_READY), count_began - kGatePoll});
}

void PollRecovery(const NodeRun& run, StepContext* context) {
  const absl::Time since = OldestReportTimeForRecovery(run, *context);
  const bool counts_instances = run.step == v1::NODE_STEP_CLUSTER_IDLE ||
                                (run.step == v1::NODE_STEP_LB_READY && run.HasReached(v1::NODE_STEP_HTTP_READY));
  const absl::Time cluster_since = counts_instances ? OldestReportTimeForServingCount(run, *context) : since;
  // Agents report changes by themselves. While the application starts, frequent polls would only take its processor
  // time.
  const bool awaits_pacemaker = run.HasReached(v1::NODE_STEP_HTTP_READY) ? !run.HasReached(v1::NODE_STEP_CLUSTER_IDLE)
                                                                         : !ExpectsInstanceBack(run, *context);
  const absl::Duration cluster_poll = awaits_pacemaker ? kClusterPoll : kGatePoll;
  for (const auto& [name, node] : context->view.nodes) {
    if (!node.connected) continue;
    if (context->dc == nullptr || context->dc == &node) {
      context->Ask(node, Reach::Fact::kCluster, cluster_poll, cluster_since);
    }
    if (counts_instances) context->Ask(node, Reach::Fact::kHttp, kClusterPoll, cluster_since);
  }
  const HostView* const host = ConnectedNode(context->view, run.node);
  if (host == nullptr || !ExpectsInstanceBack(run, *context)) return;
  if (!run.HasReached(v1::NODE_STEP_PORT_BOUND)) {
    const bool answers = context->resource != nullptr && HttpHealthy(*host, *context->resource) == v1::ANSWER_YES;
    context->Ask(*host, Reach::Fact::kUnits, answers ? kUnitPoll : kClusterPoll, since);
  }
  if (run.HasReached(v1::NODE_STEP_UNIT_ACTIVE) && !run.HasReached(v1::NODE_STEP_HTTP_READY)) {
    context->Ask(*host, Reach::Fact::kHttp, kHttpPoll, run.Reached(v1::NODE_STEP_UNIT_ACTIVE));
  }
}

StepResult RecordRecoveryMilestones(const NodeRun& run, StepContext* context) {
  const absl::Time since = OldestReportTimeForRecovery(run, *context);
  StepResult result = RecordTargetApplicationMilestones(run, since, context);
  result.Merge(RecordOtherApplicationsReturn(run, since, context));
  return result;
}

StepResult TrackRecovery(const NodeRun& run, StepContext* context) {
  PollRecovery(run, context);
  return RecordRecoveryMilestones(run, context);
}

}  // namespace jettyfleet
