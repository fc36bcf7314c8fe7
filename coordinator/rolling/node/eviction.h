// Evicts a node: puts an expiring ban or standby into the CIB, which makes Pacemaker stop resources there. The steps
// `evict` and `standby` differ only in the action that they send.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_EVICTION_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_EVICTION_H_

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// A function of this type returns the ban or standby action that keeps resources off the node for `duration`.
using EvictionBuilder = v1::Action (*)(const NodeRun& run, absl::Duration duration, const StepContext& context);

// Sends the action that `build` returns, and returns Done when the eviction is observed in the CIB. The safety checks
// are repeated right before each attempt.
StepResult EnsureEvicted(const NodeRun& run, EvictionBuilder build, StepContext* context);

// Returns Done when the node's eviction is observed in the CIB. Until then it calls `send` whenever an attempt is due
// and the DC's agent is not busy with another node.
StepResult SendUntilEvicted(const NodeRun& run, absl::FunctionRef<StepResult()> send, StepContext* context);

// Repeats the safety checks (the gate), because the cluster may have changed during the drain. Also fails if the leases
// on the node's servers have too little time left for an eviction.
StepResult RecheckSafetyBeforeEviction(const NodeRun& run, StepContext* context);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_EVICTION_H_
