// The base of the desks that work on the picture of the fleet.
#ifndef JETTYFLEET_COORDINATOR_SERVER_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_DESK_H_

#include <functional>

#include "absl/status/status.h"
#include "common/clock.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/fleet/registry.h"

namespace jettyfleet {

// A desk is owned by the Coordinator, and is for the core thread only unless it says otherwise. All that its
// constructor takes by reference is borrowed and outlives it.
class Desk {
 public:
  using Done = std::function<void(absl::Status)>;

  Desk(CoreLoop& core, Registry& registry, const Clock& clock) : core_(core), registry_(registry), clock_(clock) {}

 protected:
  CoreLoop& core_;
  Registry& registry_;
  const Clock& clock_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_DESK_H_
