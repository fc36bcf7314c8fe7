// Estimates how many 3xx or 4xx responses a returned node gives to clients whose sessions its restart has ended.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_LOST_SESSIONS_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_LOST_SESSIONS_H_

#include <vector>

#include "absl/time/time.h"
#include "coordinator/rolling/real_traffic/sequential_comparison.h"

namespace jettyfleet {

struct ExpectedLosses {
  // The node gives at most about this many responses per second to clients whose sessions its restart has ended.
  double per_second = 0;
  // Such responses were observed while some node was out.
  bool were_seen = false;
};

// An idle client learns of the loss with its next request, which may come minutes after the node's return. While the
// node is out, such clients get the same responses from the other nodes, and they become fewer with time.
class LostSessionRate {
 public:
  struct Interval {
    // These are the entire site's responses of one class.
    RequestCost site;
    absl::Duration length;
    // The node's drain is over, so that its clients go to other nodes.
    bool is_disabled = false;
  };

  void AddIntervalWhileOut(const Interval& interval) { while_out_.push_back(interval); }

  // In both functions, `usual` is the share of all requests that get such a response while no node is out.

  // Returns true if the site had more such responses while the node was out.
  bool WereSessionsLost(double usual) const;
  // Returns an upper estimate of the responses per second.
  double PerSecond(double usual) const;

 private:
  std::vector<Interval> while_out_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_LOST_SESSIONS_H_
