// Notices 4xx that begin on both releases as soon as they serve side by side, because each lacks the other's files.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_MIXED_RELEASE_ERRORS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_MIXED_RELEASE_ERRORS_H_

#include <string>

#include "coordinator/rolling/real_traffic/traffic_interval.h"

namespace jettyfleet {

// Without session affinity, a browser gets a page from one release and asks the other for its script. Neither release
// is worse than the other then, but clients suffer for as long as both are in rotation.
class MixedReleaseErrors {
 public:
  // Call this for each interval in which both releases serve. `past` is the site's traffic before the first such one.
  void Add(const RequestCounts& updated_nodes, const RequestCounts& old_nodes, const RequestCounts& past);

  // Returns the finding with its figures and the remedy, or "". `allowed` further errors are tolerated.
  std::string Problem(double allowed) const;

 private:
  RequestCounts past_;
  RequestCounts updated_nodes_;
  RequestCounts old_nodes_;
  // These count only the intervals in which the updated nodes had real requests.
  int intervals_ = 0;
  int intervals_with_errors_ = 0;
  bool began_at_once_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_MIXED_RELEASE_ERRORS_H_
