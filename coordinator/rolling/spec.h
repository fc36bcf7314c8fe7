// A drill's specification, completed and checked before an operation is begun with it. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_SPEC_H_
#define JETTYFLEET_COORDINATOR_ROLLING_SPEC_H_

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/limits/time_limits.h"
#include "proto/description.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Fills in what the operator left out: the only resource, min_serving as described (at least 1), and the time limits,
// which come from the site (coordinator/limits).
void FillDefaults(const v1::ClusterDescription& description, const SiteTimes& site, v1::DrillSpec* spec);
void FillDefaults(const ClusterView& view, v1::DrillSpec* spec);

// InvalidArgument names the field, what is wrong with it and what it may be.
absl::Status CheckSpec(const v1::ClusterDescription& description, const v1::DrillSpec& spec);

// Returns true if two specifications ask for the same work on each node: the same scenario, task or kind of rollout of
// the same resource.
bool DoSameWork(const v1::DrillSpec& one, const v1::DrillSpec& other);

// Sets those options of a rollout of archives that its operator has left out, and that the resource's `deploy` block
// has.
void ApplyDeployDefaults(const v1::ClusterDescription& description, v1::DrillSpec* spec);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_SPEC_H_
