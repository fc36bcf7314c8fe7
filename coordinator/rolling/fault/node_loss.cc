
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/applications.h"
#include "coordinator/rolling/fault/fault.h"
#include "coordinator/rolling/scenario.h"
#include "coordinator/rolling/timing.h"

namespace jettyfleet {

bool NodeIsGone(const NodeVisit& visit, const ClusterView& view, absl::Time since) {
  const HostView* const dc = DcView(view);
  if (dc == nullptr || dc->host == visit.node || dc->fresh.cluster < since) return false;
  const v1::ClusterNodeFact* const node = FindMember(dc->report.cluster().nodes(), visit.node);
  return node != nullptr && !node->online() && !node->unclean();
}

bool NodeIsBack(const NodeVisit& visit, const ClusterView& view, absl::Time since) {
  const HostView* const dc = DcView(view);
  if (dc == nullptr || dc->fresh.cluster < since) return false;
  const v1::ClusterNodeFact* const node = FindMember(dc->report.cluster().nodes(), visit.node);
  return node != nullptr && IsWhole(*node);
}

void SeeNodeLeave(const NodeVisit& visit, Turn* turn) {
  const absl::Time since = turn->op.Since(visit, v1::NODE_STEP_ACT);
  turn->AskAllNodes(Turn::Fact::kCluster, kClusterPoll, since);
  turn->AskAllNodes(Turn::Fact::kHttp, kClusterPoll, since);
  const HostView* const host = ConnectedNode(turn->view, visit.node);
  if (host != nullptr) turn->Ask(*host, Turn::Fact::kUnits, kUnitPoll, since);
  if (turn->resource == nullptr || turn->dc == nullptr || turn->dc->fresh.cluster < since) return;
  const v1::ClusterNodeFact* const node = FindMember(turn->dc->report.cluster().nodes(), visit.node);
  const bool whole = node != nullptr && IsWhole(*node);
  // What it was before the coordinator's restart may be over: then its instance tells of the boot.
  const bool gone = NodeIsGone(visit, turn->view, since) || InstanceHasEnded(visit, *turn);
  if (!visit.HasReached(v1::NODE_STEP_NOTICED) && (!whole || gone)) {
    return turn->Note(visit.node, v1::NODE_STEP_NOTICED);
  }
  if (visit.HasReached(v1::NODE_STEP_IS_DC) && !visit.HasReached(v1::NODE_STEP_NEW_DC) &&
      turn->dc->host != visit.node) {
    return turn->Note(visit.node, v1::NODE_STEP_NEW_DC);
  }
  if (!visit.HasReached(v1::NODE_STEP_LEAVE)) {
    const absl::Time settled = visit.Entered(v1::NODE_STEP_LEAVE) + kDaemonSettle;
    turn->WakeAt(settled);
    const bool untouched = whole && !gone && turn->dc->fresh.cluster >= settled;
    if (gone || (untouched && !TraitsOf(turn->op.spec).takes_node)) return turn->Note(visit.node, v1::NODE_STEP_LEAVE);
    if (untouched && !visit.HasReached(v1::NODE_STEP_NOTICED) && FaultUnanswered(visit, *turn)) {
      turn->Stop(v1::StopRequested::CAUSE_ACTION_FAILED,
                 absl::StrCat("it is unknown whether the fault took effect: an agent did not answer, and ", visit.node,
                              " is unchanged"));
    }
    return;
  }
  if (!EnoughServe(turn->op, turn->view, turn->dc->report.cluster(), visit, visit.Reached(v1::NODE_STEP_LEAVE))) return;
  turn->Enter(visit.node, v1::NODE_STEP_RESTORE,
              visit.HasReached(v1::NODE_STEP_NOTICED) ? "the cluster has recovered and the others serve"
                                                      : "it recovered in place and the others serve");
}

}  // namespace jettyfleet
