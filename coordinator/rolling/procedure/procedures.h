// Declares the procedures: the policy and the lists of steps of each kind of operation.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_PROCEDURES_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_PROCEDURES_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "coordinator/rolling/interface/step.h"
#include "coordinator/rolling/model/policy.h"
#include "coordinator/rolling/procedure/operation_kind.h"

namespace jettyfleet {

using NodeSteps = std::vector<const Step*>;

struct Procedure {
  OperationKind kind;
  absl::string_view name;
  Policy policy;
  // These steps have to be done, under the cluster's lock, before any node is worked on. They are called again in later
  // decisions, and hold up all nodes whenever one is not done.
  std::vector<const OperationStep*> preparation;
  // Each node goes through these steps.
  NodeSteps per_node;
  // These steps replace `per_node` for a node that the step `repair_first` has found not to serve properly.
  NodeSteps per_broken_node;
  // These steps have to be done after a node or group has finished, before the next begins. They are also called while
  // nodes are out, and have to return Done then.
  std::vector<const OperationStep*> after_each_node;
  // These steps run after the last node has finished, before the cluster's lock is released.
  std::vector<const OperationStep*> completion;
  // These steps run instead of `completion` if the operation fails or is aborted, after abort/cleanup has dealt with
  // every node.
  std::vector<const OperationStep*> after_stop;
};

const std::vector<Procedure>& AllProcedures();

const Procedure& ProcedureOf(OperationKind kind);

// Returns the policy of the operation that `spec` asks for. A running operation has it as `Operation::policy`.
const Policy& PolicyOf(const v1::DrillSpec& spec);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_PROCEDURES_H_
