// Finds out what is known against the nodes that an operation has changed.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ABORT_EVIDENCE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ABORT_EVIDENCE_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

// Holds a stop, and what was known when it happened. It borrows all of that.
struct StopFacts {
  const v1::StopRequested& stop;
  const Operation& operation;
  const ClusterView& view;
  const TrafficView& traffic;
  absl::Time now;
};

struct Attribution {
  v1::Blame blame = v1::BLAME_ENVIRONMENT;
  // These changed nodes have failed. If the blame is unclear, they may have.
  std::vector<std::string> nodes;
};

// Checks whether the evidence that the stop's rule asks for (common/stop_rules.h) was observed.
Attribution AttributeStop(const StopFacts& facts);

// Returns true if some node runs an instance that the operation has not changed.
bool HasUnchangedNode(const Operation& operation);

// Returns the applications that are known to fail on the node. If none is, it returns all that the node runs.
std::vector<std::string> FailingResources(const NodeRun& run, const StopFacts& facts);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ABORT_EVIDENCE_H_
