#include "coordinator/rolling/steps/await_node_loss.h"

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/fault/fault_effect.h"
#include "coordinator/rolling/fault/node_loss.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/node/deadlines.h"

namespace jettyfleet {
namespace {

// Records the milestone LEAVE once the node is gone, or has survived a killed daemon without being fenced. `is_member`
// says that the DC lists it as a full member, and `is_gone` that it was seen offline or has restarted.
StepResult RecordNodeLostOrRecovered(const NodeRun& run, bool is_member, bool is_gone, StepContext* context) {
  const absl::Time settled_at = run.Entered(v1::NODE_STEP_LEAVE) + kDaemonSettle;
  context->WakeAt(settled_at);
  const bool is_unaffected = is_member && !is_gone && context->dc->fresh.cluster >= settled_at;
  if (is_gone || (is_unaffected && MayRecoverInPlace(context->op.spec, context->op.policy))) {
    return context->RecordMilestone(run.node, v1::NODE_STEP_LEAVE);
  }
  const IssuedAction* const fault = context->op.LastAttempt(ActPurpose(context->op, run));
  if (is_unaffected && !run.HasReached(v1::NODE_STEP_NOTICED) && fault != nullptr && fault->unanswered) {
    return StepResult::Failed(v1::RESULT_CODE_ACTION_FAILED,
                              absl::StrCat("it is unknown whether the fault took effect: an agent did not answer, and ",
                                           run.node, " is unchanged"));
  }
  return StepResult::Waiting("the cluster to detect the loss of the node");
}

StepResult AwaitNodeLoss(const NodeRun& run, StepContext* context) {
  const absl::Time since = context->op.Since(run, v1::NODE_STEP_ACT);
  context->AskAllNodes(Reach::Fact::kCluster, kClusterPoll, since);
  context->AskAllNodes(Reach::Fact::kHttp, kClusterPoll, since);
  if (const HostView* const host = ConnectedNode(context->view, run.node)) {
    context->Ask(*host, Reach::Fact::kUnits, kUnitPoll, since);
  }
  const HostView* const dc = context->dc;
  if (context->resource == nullptr || dc == nullptr || dc->fresh.cluster < since)
    return StepResult::Waiting("a DC with quorum");
  const v1::ClusterNodeFact* const member = FindMember(dc->report.cluster().nodes(), run.node);
  const bool is_member = member != nullptr && IsWhole(*member);
  // If the node rebooted while the coordinator was away, only its restarted instance shows that it was gone.
  const bool is_gone = NodeIsGone(run, context->view, since) || InstanceHasEnded(run, *context);
  const bool was_noticed = run.HasReached(v1::NODE_STEP_NOTICED);
  if (!was_noticed && (!is_member || is_gone)) return context->RecordMilestone(run.node, v1::NODE_STEP_NOTICED);
  if (run.HasReached(v1::NODE_STEP_IS_DC) && !run.HasReached(v1::NODE_STEP_NEW_DC) && dc->host != run.node) {
    return context->RecordMilestone(run.node, v1::NODE_STEP_NEW_DC);
  }
  if (!run.HasReached(v1::NODE_STEP_LEAVE)) return RecordNodeLostOrRecovered(run, is_member, is_gone, context);
  if (!EnoughServe(context->op, context->view, run, run.Reached(v1::NODE_STEP_LEAVE))) {
    return StepResult::Waiting("enough other nodes to serve");
  }
  return StepResult::Done(was_noticed ? "the cluster has recovered and the other nodes are serving"
                                      : "the node recovered without leaving the cluster, and the other nodes are "
                                        "serving");
}

}  // namespace

const Step kAwaitNodeLossStep = {
    .name = "await node loss",
    .state = v1::NODE_STEP_LEAVE,
    .run = AwaitNodeLoss,
    .deadline = &kLeaveDeadline,
};

}  // namespace jettyfleet
