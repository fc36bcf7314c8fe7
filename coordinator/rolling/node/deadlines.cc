#include "coordinator/rolling/node/deadlines.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/model/trouble_elsewhere.h"
#include "coordinator/rolling/node/first_start.h"
#include "coordinator/rolling/node/return_wait.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

absl::Time NodeLeaveDeadline(const NodeRun& run, const StepContext& context) {
  if (IsWaitingForOtherNodesToStop(run, context)) return absl::InfiniteFuture();
  const absl::Time deadline = context.op.Since(run, v1::NODE_STEP_ACT) + StopDeadline(context.op.spec);
  if (!context.op.ReleaseSwitchOf(run.node).was_requested) return deadline;
  // A slow stop must not use up the time of the switch that follows it.
  return std::max(deadline, run.Reached(v1::NODE_STEP_LEAVE) + kSwitchTimeout);
}

std::string ExplainWhyNodeHasNotLeft(const NodeRun& run, const StepContext& context) {
  return WhyNotLeft(context.op, context.view, run);
}

// Returns when a returning node is overdue: one step deadline after its eviction or fault began to be undone. Time
// spent waiting for the load balancer's health check is added, because it depends on the site's check interval.
absl::Time RecoveryDeadlineWithoutSmokeTests(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  const absl::Time deadline =
      std::max(operation.Since(run, v1::NODE_STEP_RESTORE) + FromProto(operation.spec.step_deadline()),
               FirstStartDeadline(run, context));
  const absl::Time undrain_began = run.Entered(v1::NODE_STEP_LB_READY);
  if (undrain_began == absl::InfinitePast()) return deadline;
  if (run.HasReached(v1::NODE_STEP_LB_READY)) return deadline + (run.Reached(v1::NODE_STEP_LB_READY) - undrain_began);
  if (!IsBalancerCheckPending(run, context)) return deadline;
  return std::max(deadline, operation.Since(run, v1::NODE_STEP_LB_READY) + BalancerCheckTimeout(run, context));
}

// Smoke tests have time limits of their own.
absl::Time OwnRecoveryDeadline(const NodeRun& run, const StepContext& context) {
  return RecoveryDeadlineWithoutSmokeTests(run, context) + TimeForSmokeTests(context.op, run.node);
}

// A node that serves again waits for the nodes that were taken out with it. They may have more time, for example to
// migrate a database. The margin lets the node that is late be the one that fails.
absl::Time RecoveryDeadlineAt(const NodeRun& run, const StepContext& context) {
  constexpr absl::Duration kMargin = absl::Seconds(1);
  absl::Time deadline = OwnRecoveryDeadline(run, context);
  if (run.step != v1::NODE_STEP_CLUSTER_IDLE) return deadline;
  // Pacemaker may be busy with another node.
  if (WaitsForTroubleElsewhere(context.op)) {
    deadline = std::max(deadline, context.op.Since(run, v1::NODE_STEP_CLUSTER_IDLE) + TroubleTimeout(context.op));
  }
  for (const NodeRun* const member : context.op.UnderWay()) {
    if (member->node != run.node) deadline = std::max(deadline, OwnRecoveryDeadline(*member, context) + kMargin);
  }
  return deadline;
}

std::string ExplainLateRecovery(const NodeRun& run, const StepContext& context) {
  if (run.step == v1::NODE_STEP_CLUSTER_IDLE && WaitsForTroubleElsewhere(context.op)) {
    return "it was returned to service, but the cluster did not become idle with this instance healthy; see 'pcs "
           "status'";
  }
  std::string text =
      absl::StrCat("the instance had not recovered ",
                   absl::FormatDuration(absl::Ceil(FromProto(context.op.spec.step_deadline()), absl::Seconds(1))),
                   " after it was allowed to run again (--step-deadline); still waiting for ",
                   WaitsFor(context.op, context.view, run));
  if (run.health == v1::NODE_HEALTH_SICK) {
    text += ". The node was already down, and the operation did not repair it; no further node was changed";
  }
  return text;
}

}  // namespace

const StepDeadline kLeaveDeadline = {.at = NodeLeaveDeadline, .explain = ExplainWhyNodeHasNotLeft};

const StepDeadline kRecoveryDeadline = {.at = RecoveryDeadlineAt, .explain = ExplainLateRecovery};

bool IsWaitingForOtherNodesToStop(const NodeRun& run, const StepContext& context) {
  const auto has_stopped = [](const NodeRun* member) { return member->HasReached(v1::NODE_STEP_LEAVE); };
  return has_stopped(&run) && !absl::c_all_of(context.op.UnderWay(), has_stopped);
}

bool IsBalancerCheckPending(const NodeRun& run, const StepContext& context) {
  return absl::c_any_of(ServersToHold(context.op, context.view, run), [](const HeldServer& server) {
    // A server that is up counts as pending too: deadlines are checked before the step that would record its passed
    // check.
    return server.fact != nullptr && (ServerStateOf(*server.fact) == v1::LbServerFact::SERVER_STATE_AWAITS_CHECK ||
                                      TakesTraffic(*server.fact) == v1::ANSWER_YES);
  });
}

absl::Duration BalancerCheckTimeout(const NodeRun& run, const StepContext& context) {
  return kLbCheckPatience + NoticedWithin(context.view, run.node);
}

}  // namespace jettyfleet
