// Lists what became of the releases of one resource, for `releases --history`, completion and the web page.
#ifndef JETTYFLEET_COORDINATOR_RELEASES_RELEASE_EVENTS_H_
#define JETTYFLEET_COORDINATOR_RELEASES_RELEASE_EVENTS_H_

#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "coordinator/fleet/view.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Returns the releases that have served, and the latest deployments that have not reached all nodes, the newest first.
// `name_of` names a release by its digest.
std::vector<v1::ReleaseEvent> ListReleaseEvents(const ClusterView& view, const std::string& resource,
                                                absl::FunctionRef<std::string(const std::string&)> name_of);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_RELEASES_RELEASE_EVENTS_H_
