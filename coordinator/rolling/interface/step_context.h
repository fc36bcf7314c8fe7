// Defines StepContext, through which a step reads the operation and the cluster, sends actions and adds journal
// records.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_INTERFACE_STEP_CONTEXT_H_
#define JETTYFLEET_COORDINATOR_ROLLING_INTERFACE_STEP_CONTEXT_H_

#include <cstdint>
#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/reach.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/operation_input.h"
#include "proto/action.pb.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

// Gives steps their inputs and collects their output during one call of Decide, whose arguments it borrows. It cannot
// change a node's state or stop the operation: a step asks for that in its StepResult.
class StepContext : public Reach {
 public:
  StepContext(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now)
      : Reach(operation, view, now),
        op(operation),
        input(input),
        dc(DcView(view)),
        resource(FindResource(view, operation.spec.resource())) {}

  const Operation& op;
  const OperationInput& input;
  // This is the host of Pacemaker's DC, or null while no node with quorum is known to be the DC.
  const HostView* const dc;
  // This is the resource that the operation is aimed at, or null if the cluster description does not have it.
  const v1::ResourceDescription* const resource;

  // Records `action` in the journal, to be sent to `host` once the record is durable. `purpose` is the prefix of the
  // action's id, which all retries share.
  StepResult Send(const std::string& host, const std::string& node, const std::string& purpose,
                  const v1::Action& action, absl::Duration timeout,
                  v1::ActionIssued::Role role = v1::ActionIssued::ROLE_ORDINARY);

  // Records that the operation's target resource has reached `milestone`, such as "unit active", on `node`. `moved_to`
  // names the spare node that has taken over the instance, if any.
  StepResult RecordMilestone(const std::string& node, v1::NodeStep milestone, const std::string& moved_to = "");
  // Records that `resource` has reached `milestone` on `node`. An empty `resource` means the operation's target.
  StepResult RecordResourceMilestone(const std::string& resource, const std::string& node, v1::NodeStep milestone,
                                     const std::string& moved_to = "");
  // Records that the drain of `node` has given up on `count` connections.
  StepResult RecordOpenConnections(const std::string& node, uint32_t count);
  // Ends the node's turn because of trouble elsewhere. It is returned to its clients, and starts over.
  StepResult RecordPostponement(const std::string& node, const std::string& why);
  StepResult RecordPlan(const v1::NodesPlanned& plan);
  StepResult RecordBaseline(const std::string& node, const v1::AuditBaseline& baseline);
  StepResult RecordPrediction(const std::string& node, const v1::PredictedTransition& predicted);
  StepResult RecordAlertBaseline(const v1::AlertBaselineTaken& baseline);
  StepResult RecordAlertsUnwatched(const std::string& problem);
  StepResult RecordUnitFailure(const v1::UnitFailure& failure);
  StepResult RecordFinalAuditStart();
  StepResult RecordAudit(const v1::AuditEnded& audit);
  StepResult RecordPause(const std::string& by);
  StepResult RecordEndOfPause(const std::string& by);

 private:
  friend class StepRunner;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_INTERFACE_STEP_CONTEXT_H_
