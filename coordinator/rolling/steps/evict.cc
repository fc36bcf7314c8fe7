#include "coordinator/rolling/steps/evict.h"

#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/eviction.h"

namespace jettyfleet {
namespace {

// Returns the action that bans the target resource from the node for `duration`. `context.dc` and `context.resource`
// must not be null, which the safety checks before each eviction ensure.
v1::Action EvictAction(const NodeRun& run, absl::Duration duration, const StepContext& context) {
  v1::Action action;
  v1::EvictNode* const evict = action.mutable_evict_node();
  evict->set_lease_id(CibLeaseId(context.op.id, run.node));
  evict->set_node(run.node);
  evict->set_clone(CloneOf(context.dc->report.cluster(), *context.resource));
  *evict->mutable_duration() = ToProto(duration);
  evict->set_ends_in_silence(context.op.policy.leases_end_with_coordinator);
  return action;
}

StepResult Evict(const NodeRun& run, StepContext* context) { return EnsureEvicted(run, EvictAction, context); }

}  // namespace

const Step kEvictStep = {
    .name = "evict",
    .state = v1::NODE_STEP_ACT,
    .run = Evict,
    .deadline = &kLeaveDeadline,
    .advances_alone = true,
};

}  // namespace jettyfleet
