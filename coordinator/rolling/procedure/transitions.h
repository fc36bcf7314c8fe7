// Defines the state machine of a node. The ordinary transitions follow from the order of a procedure's steps, and all
// others are listed in one table.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_TRANSITIONS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_TRANSITIONS_H_

#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Describes a transition outside the order of a procedure's steps, such as back to WAITING after a lost lease.
struct SideTransition {
  // The transition may start in any state from `first_source` to `last_source`, both included.
  v1::NodeStep first_source;
  v1::NodeStep last_source;
  v1::NodeStep target;
  // If this is true, the transition is allowed only after the operation has failed or was aborted; if false, only
  // before.
  bool after_stop;
  absl::string_view reason;
};

absl::Span<const SideTransition> SideTransitions();

// Returns the states that `steps` lead a node through, in their order.
std::vector<v1::NodeStep> StatesOf(const NodeSteps& steps);

// Returns the steps that run in `state`, in their order. The list may be empty.
absl::Span<const Step* const> StepsInState(const NodeSteps& steps, v1::NodeStep state);

// Returns true if a node may pass over `state` without entering it.
bool IsStateSkippable(const NodeSteps& steps, v1::NodeStep state);

// Returns true if a node may go from the state `from` to `to`. A node whose turn has not come is in WAITING.
bool IsAllowedTransition(const NodeSteps& steps, v1::NodeStep from, v1::NodeStep to, bool is_stopped);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_TRANSITIONS_H_
