// Estimates how the load balancer spreads those requests of the traffic probe whose node is unknown.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_PROBE_SPREAD_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_PROBE_SPREAD_H_

#include <map>
#include <string>

namespace jettyfleet {

// Returns each node's part of all requests in `seen`, from 0 to 1. The parts are equal if there is no request.
std::map<std::string, double> ProportionalShares(std::map<std::string, double> seen);

// A load balancer that selects the node by the client's address sends all test requests to one node. That node then
// has about as many requests more than the next one as the probe has sent. Most load balancers do not say how they
// select, so this class finds it out from the counts of all intervals so far.
class ProbeSpread {
 public:
  // `seen` has each node's requests of one interval, and the probe has sent `sent` of them. Returns each node's part of
  // the probe's requests, from 0 to 1.
  std::map<std::string, double> Shares(const std::map<std::string, double>& seen, double sent);
  // Returns true if the latest call has placed all requests on one node.
  bool is_on_one_node() const { return is_on_one_node_; }

 private:
  // These two add up the intervals in which several nodes had requests.
  double lead_of_busiest_node_ = 0;
  double sent_ = 0;
  bool is_on_one_node_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_PROBE_SPREAD_H_
