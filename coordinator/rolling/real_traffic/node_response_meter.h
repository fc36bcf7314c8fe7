// Turns the responses that the nodes' agents count into the traffic of each node, where no HAProxy counts them.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_RESPONSE_METER_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_RESPONSE_METER_H_

#include <map>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/real_traffic/reading_rounds.h"
#include "coordinator/rolling/real_traffic/traffic_interval.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Returns true if the resource's responses have to be counted on its nodes. It is false while an HAProxy that may count
// them has not reported, so that the two sources are never mixed.
bool AreResponsesCountedByNodes(const ClusterView& view, const std::string& resource);

// A TrafficMeter owns one. A node whose agent is not connected is left out.
class NodeResponseMeter {
 public:
  // Returns true once all of `nodes` have reported again. The reports of the first call may be of any age.
  bool HaveCountsJustArrived(const ClusterView& view, const std::vector<std::string>& nodes);
  // Adds what the nodes have counted since the previous call to `interval`. If some node's counts are unusable or have
  // begun again, it adds nothing and returns false.
  bool AddCounts(const ClusterView& view, const std::string& resource, const std::vector<std::string>& nodes,
                 TrafficInterval* interval);
  // Makes the next call of AddCounts begin again.
  void ForgetCounts() { counts_by_node_.clear(); }

  bool has_counts() const { return !counts_by_node_.empty(); }
  // Returns why responses have gone uncounted, or "".
  std::string Problem() const;

 private:
  ReadingRounds rounds_;
  std::map<std::string, v1::ResponseFact> counts_by_node_;
  std::string unusable_counts_;
  std::string dropped_packets_;
  // These two cover all intervals with counts. The first includes checks.
  double seen_requests_ = 0;
  double test_requests_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_RESPONSE_METER_H_
