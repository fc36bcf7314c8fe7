// Runs the steps of a procedure during one call of Decide. It is the only code in the engine that changes a node's
// state, finishes a node, or stops or ends the operation. It rejects transitions that transitions.h does not allow.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_STEP_RUNNER_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_STEP_RUNNER_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

class StepRunner {
 public:
  StepRunner(const Procedure& procedure, StepContext* context) : procedure_(procedure), context_(context) {}

  // Returns true once a journal record has been added. It has to be stored and applied before anything more is decided.
  bool decision_is_over() const;

  // Runs the given step, or the given steps in order until one is not done. Returns true if all are done.
  bool Run(const OperationStep& step);
  bool Run(const std::vector<const OperationStep*>& steps);

  // Stops the operation if a stop condition holds or a node has missed its deadline. Returns true if it may go on.
  bool EnforceStopConditions();

  // Acquires or renews the cluster's lock, and stops the operation if that fails. Returns true if the lock is held and
  // no request for it was just recorded.
  bool AcquireOrRenewLock();

  // Runs the current steps of every node that is being worked on, and moves those that are done to their next state.
  //
  // Nodes that are taken out together change state together, unless a step sets `advances_alone`. So all baselines are
  // taken before any node is touched, Pacemaker stops the instances in one transition, and audits begin when all are
  // back.
  void AdvanceNodes();

  // Returns the nodes of a failed or aborted operation to service, and records each node's report.
  void CleanUpNodes();

  // Releases the cluster's lock, and then records how the operation ended.
  void EndOperation();

 private:
  // Records the transition, node report or stop that a step's `result` asks for, and adds it to the debug trace.
  // Returns true if the result is Done.
  bool ApplyStepResult(const std::string& node, absl::string_view step_name, const StepResult& result);

  // Adds a waiting step's reason, progress and time limit to the decision.
  void ReportWait(const std::string& node, absl::string_view step_name, const StepResult& result);
  const NodeSteps& StepsForNode(const NodeRun& run) const;
  // Returns the steps of the node's current state, without those before a step that is past its point of no return.
  absl::Span<const Step* const> CurrentSteps(const NodeRun& run) const;
  const StepDeadline* CurrentDeadline(const NodeRun& run) const;
  // Runs the steps of the node's current state in order, and returns true if all are done. Sets `remark` to the last
  // remark that one of them returned.
  bool RunCurrentSteps(const NodeRun& run, std::string* remark);
  // Runs RecoverFromLostLease for each node whose eviction or drain ended while the coordinator was away. Returns true
  // if there is such a node.
  bool RecoverFromLostLeases(const std::vector<const NodeRun*>& runs);

  void EnterNextState(const NodeRun& run, const std::string& remark);
  void RecordTransition(const v1::StepEntered& move);
  void BuildReportAndFinishNode(const NodeRun& run);
  void RecordNodeReport(const v1::NodeReport& report);
  void RecordOperationStop(const std::string& node, v1::ResultCode code, absl::string_view reason);
  // Reports `problem` as a broken invariant, and stops the operation unless it is stopped already.
  void StopForBug(const std::string& problem);

  const Procedure& procedure_;
  StepContext* const context_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_STEP_RUNNER_H_
