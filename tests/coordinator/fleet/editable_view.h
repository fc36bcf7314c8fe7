// Lets a test arrange a cluster's view directly, without the reports from which the registry would build it.
#ifndef JETTYFLEET_TESTS_COORDINATOR_FLEET_EDITABLE_VIEW_H_
#define JETTYFLEET_TESTS_COORDINATOR_FLEET_EDITABLE_VIEW_H_

#include "coordinator/fleet/view.h"

namespace jettyfleet {

inline ClusterView* Editable(const ClusterView* view) { return const_cast<ClusterView*>(view); }

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_FLEET_EDITABLE_VIEW_H_
