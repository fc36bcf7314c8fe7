// Decides whose fault a stop is, what happens next, and which nodes are held. The result is stored with the stop, and
// the cleanup, the withdrawal, the rollback, the quarantine and the reports only read it.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_ABORT_CONSEQUENCE_H_
#define JETTYFLEET_COORDINATOR_ROLLING_ABORT_CONSEQUENCE_H_

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/journal.pb.h"
#include "proto/rollout.pb.h"

namespace jettyfleet {

// `operation` is as it was right before `stop`. The function is pure.
v1::Consequence DecideConsequence(const v1::StopRequested& stop, const Operation& operation, const ClusterView& view,
                                  const TrafficView& traffic, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_ABORT_CONSEQUENCE_H_
