// The gate before a node is touched: everything that has to be true, and seen to be true after the gate began. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_GATE_GATE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_GATE_GATE_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

struct GateProblem {
  enum Kind {
    kFirm,     // does not pass by itself: the gate refuses
    kSettles,  // may pass by itself, like a transition under way: the gate waits
    kNotSeen,  // not observed since the gate began: nothing is judged firm before it is
  };
  v1::ResultCode code = v1::RESULT_CODE_GATE_CLOSED;
  std::string text;  // one line: what, where, what to do where that is not plain
  Kind kind = kFirm;
  // It passes with the load balancer's next checks, which may be minutes apart.
  bool awaits_check = false;
};

enum class GateScope {
  // Nothing is in force of this visit, nor of those along with it.
  kBeforeVisit,
  // The node's servers are out of rotation by our hand, and nodes that are visited along with it may be out of service;
  // everything else is judged again.
  kBeforeAct,
};

// Empty: the node may be visited. Facts read before `since` count as not seen.
std::vector<GateProblem> JudgeGate(const Operation& operation, const ClusterView& view, const std::string& node,
                                   GateScope scope, absl::Time since, absl::Time now);

// Returns the most important of `problems`, which Describe names first. `problems` must not be empty.
const GateProblem& MainProblem(const std::vector<GateProblem>& problems);

// The first problems in one line.
std::string Describe(const std::vector<GateProblem>& problems);

// Whether the cluster keeps quorum when one more node is lost while one of ours is out.

// Empty: the loss of one node's vote leaves the cluster quorate. Otherwise one line why not, or why it is not known.
// `accepts_no_fencing`: somebody has consented to what two nodes without fencing would do.
std::string VotesProblem(const v1::ClusterFact& fact, bool accepts_no_fencing);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_GATE_GATE_H_
