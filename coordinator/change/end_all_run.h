// `jettyfleet restore CLUSTER`: ends what is in force there, whoever left it.
#ifndef JETTYFLEET_COORDINATOR_CHANGE_END_ALL_RUN_H_
#define JETTYFLEET_COORDINATOR_CHANGE_END_ALL_RUN_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/change/change.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

struct EndStep {
  std::string what;  // "rule jettyfleet-... that keeps node-01 empty"
  std::string host;  // whose agent can undo it
  v1::Action action;
  std::string problem;  // why it cannot be undone now; empty: it can
};

// Everything of ours that the view shows in force. For a cluster on which no operation runs. Load balancers come first;
// they need no quorum. The lock is released when it is this coordinator's or has ended; another's only for `take_over`.
std::vector<EndStep> PlanEndAll(const ClusterView& view, bool take_over, absl::Time now);

// Reads everything anew first, then undoes all of it at once. Ends with OK when every undo has been answered; what
// became of each is in the response.
class EndAllRun final : public ChangeRun {
 public:
  // `take_over`: also what another coordinator holds. `response` outlives it.
  EndAllRun(bool take_over, v1::RestoreResponse* response) : take_over_(take_over), response_(response) {}

  std::optional<absl::Status> Step(ChangeTurn* turn) override;

 private:
  // False: a host that is connected has still to be read.
  bool HasLooked(ChangeTurn* turn) const;
  void UndoAll(ChangeTurn* turn);

  const bool take_over_;
  v1::RestoreResponse* const response_;
  bool has_told_ = false;
  std::vector<std::pair<std::string, v1::RestoreItem*>> undos_;  // by the action's id
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHANGE_END_ALL_RUN_H_
