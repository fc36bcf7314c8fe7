// Defines the interface of the engine's steps. A step keeps no state: it is called repeatedly, reads the operation's
// journal and the latest observations, and says whether its work is done.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_INTERFACE_STEP_H_
#define JETTYFLEET_COORDINATOR_ROLLING_INTERFACE_STEP_H_

#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

struct StepDeadline {
  // Returns when the step is overdue, or InfiniteFuture while no limit applies.
  absl::Time (*at)(const NodeRun&, const StepContext&);
  // Tells the operator what an overdue step was still waiting for.
  std::string (*explain)(const NodeRun&, const StepContext&);
  // A step normally also fails shortly before the node's eviction or drain expires. If this is set, only `at` limits
  // it.
  bool outlasts_leases = false;
};

// Describes a step that is carried out for each node. Consecutive steps may share a node state. Each decision runs
// those in order until one is not done, so an earlier step is checked again before a later one goes on.
struct Step {
  absl::string_view name;
  // The journal and `status` show the node in this state while the step runs.
  v1::NodeStep state;
  // A step that spans several consecutive node states names the last of them here; `state` is then the first.
  v1::NodeStep last_state = v1::NODE_STEP_UNSPECIFIED;

  StepResult (*run)(const NodeRun&, StepContext*);

  // Consecutive steps in one state share the first deadline among them. It is not enforced before the state DRAIN,
  // where `run` has to time out by itself.
  const StepDeadline* deadline = nullptr;
  // If this returns true for the state that the node is about to enter, the node skips that state with all of its
  // steps.
  bool (*skips_state)(const NodeRun&, v1::NodeStep, const StepContext&) = nullptr;
  // Once this returns true, the steps before this one in the same node state are no longer run, and their deadlines no
  // longer apply.
  bool (*is_past_point_of_no_return)(const NodeRun&, const StepContext&) = nullptr;
  // `on_enter` is called when the node enters the step's state in the usual order, and `on_exit` when it goes on to the
  // next.
  void (*on_enter)(const NodeRun&, StepContext*) = nullptr;
  void (*on_exit)(const NodeRun&, StepContext*) = nullptr;
  // Nodes that are taken out together normally wait for each other at the end of a state. If the state's last step sets
  // this flag, each node goes on as soon as it is done.
  bool advances_alone = false;
  // Only a step with this flag may return a server to rotation. The runner reports any other that does as a bug.
  bool returns_servers = false;
};

// Describes a step that is carried out for the operation as a whole. It has to enforce its own time limits.
struct OperationStep {
  absl::string_view name;
  StepResult (*run)(StepContext*);
};

// Returns a transition of `node` to `state`, to be passed to StepResult::Move. The journal stores `why` with it.
v1::StepEntered MakeStateTransition(const std::string& node, v1::NodeStep state, const std::string& why = "",
                                    v1::NodeHealth health = v1::NODE_HEALTH_UNSPECIFIED);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_INTERFACE_STEP_H_
