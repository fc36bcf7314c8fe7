#include "coordinator/rolling/steps/standby.h"

#include "common/proto_time.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/eviction.h"

namespace jettyfleet {
namespace {

// Returns the action that first puts the node into standby for `duration`. `context.dc` must not be null.
v1::Action InitialStandbyAction(const NodeRun& run, absl::Duration duration, const StepContext& context) {
  // If an operator has put the node into standby already, the action is sent as a renewal, because the agent would
  // refuse it otherwise. The operator's standby remains when the operation's ends.
  const v1::ClusterNodeFact* const member = FindMember(context.dc->report.cluster().nodes(), run.node);
  return StandbyAction(run, duration, /*renews=*/member != nullptr && member->standby(), context);
}

StepResult EnterStandby(const NodeRun& run, StepContext* context) {
  return EnsureEvicted(run, InitialStandbyAction, context);
}

}  // namespace

v1::Action StandbyAction(const NodeRun& run, absl::Duration duration, bool renews, const StepContext& context) {
  v1::Action action;
  v1::StandbyNode* const standby = action.mutable_standby_node();
  standby->set_lease_id(CibLeaseId(context.op.id, run.node));
  standby->set_node(run.node);
  *standby->mutable_duration() = ToProto(duration);
  standby->set_renews(renews);
  standby->set_ends_in_silence(context.op.policy.leases_end_with_coordinator);
  return action;
}

const Step kStandbyStep = {
    .name = "standby",
    .state = v1::NODE_STEP_ACT,
    .run = EnterStandby,
    .deadline = &kLeaveDeadline,
    .advances_alone = true,
};

}  // namespace jettyfleet
