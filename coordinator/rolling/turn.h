// One turn of the engine: what is known (operation, view, input, now) and what has been decided so far.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_TURN_H_
#define JETTYFLEET_COORDINATOR_ROLLING_TURN_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/hold/reach.h"
#include "coordinator/rolling/operation.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// An operation's input besides the picture of its cluster. Whoever runs it owns and fills it.
struct OperationInput {
  // What agents answered to its actions, by action id.
  std::map<std::string, v1::ActionResult> results;
  TrafficView traffic;
  // What a site's own Prometheus has against taking the next node out; empty: nothing.
  std::string alerts;
  // Which directory nodes share though each should have its own; empty: none. nullopt: it is being looked at.
  std::optional<std::string> shared_directory = "";
  // The operator who has aborted it: "WHO", "WHO: WHY". Empty: nobody has.
  std::string aborted_by;
  // Whether operators want it to pause; what was asked for last counts.
  struct PauseRequest {
    bool pause = false;
    std::string by;  // "WHO", "WHO: WHY"
    absl::Time at;
  };
  std::optional<PauseRequest> pause_request;
};

// Lives for one call of Decide and borrows everything.
class Turn : public Reach {
 public:
  Turn(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now)
      : Reach(operation, view, now),
        op(operation),
        input(input),
        dc(DcView(view)),
        resource(FindResource(view, operation.spec.resource())) {}

  const Operation& op;
  const OperationInput& input;
  const HostView* const dc;                       // nullptr: there is none with quorum
  const v1::ResourceDescription* const resource;  // the operation's own; nullptr: it is not described

  void PlanNodes(const std::vector<std::string>& nodes, const std::vector<std::string>& instance_nodes,
                 const std::vector<std::string>& absent_nodes,
                 const std::map<std::string, std::set<std::string>>& others = {});
  void Enter(const std::string& node, v1::NodeStep step, const std::string& why = "",
             v1::NodeHealth health = v1::NODE_HEALTH_UNSPECIFIED);
  // A milestone that was seen.
  void Note(const std::string& node, v1::NodeStep step, const std::string& instance_went_to = "");
  // One of another resource than the operation's own.
  void NoteOther(const std::string& node, const std::string& resource, v1::NodeStep step,
                 const std::string& instance_went_to = "");
  void EndNode(const v1::NodeReport& report);
  void TakeBaseline(const std::string& node, const v1::AuditBaseline& baseline);
  void Predict(const std::string& node, const v1::PredictedTransition& predicted);
  void BeginAudit();
  void EndAudit(const v1::AuditEnded& audit);
  void Stop(v1::StopRequested::Cause cause, const std::string& reason);
  // JudgeGoal, which stops the operation where it gives up: "the agent on HOST did not WHAT".
  Goal Pursue(const std::string& purpose, absl::Time fresh, bool seen, absl::string_view what = "answer");
  void Pause(const std::string& by);
  void Continue(const std::string& by);
  void EndOperation(const v1::OperationEnded& end);
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_TURN_H_
