// Decides whether requests pile up on an updated node, which shows a page that hangs long before any timeout does.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_OPEN_REQUEST_COMPARISON_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_OPEN_REQUEST_COMPARISON_H_

#include <deque>

#include "absl/time/time.h"
#include "coordinator/rolling/real_traffic/traffic_interval.h"

namespace jettyfleet {

// WebSockets and long polls also pile up on a node that has just returned, but only to the level of its peers.
class OpenRequestComparison {
 public:
  // `peers_open` is the greatest number of open requests on any other node.
  void Add(const NodeTraffic& node, double peers_open, absl::Duration length);

  bool IsWorse() const;
  // Returns true if requests hang on the node, and their number has lately grown.
  bool IsSuspect() const;
  // Returns how many of the node's requests have had no response for several intervals.
  double Waiting() const;
  // Returns how many of these the node's response times do not explain.
  double Unexplained() const;
  // Returns how many of those the peers' level does not explain either.
  double Hanging() const;
  double PeersOpen() const;

 private:
  struct Sample {
    double waiting = 0;
    double peers_open = 0;
    // The responses that ended in the interval had kept this many requests open on average.
    double explained = 0;
  };

  std::deque<Sample> samples_;
  double unanswered_ = 0;
  // This is the greatest value that PeersOpen has had.
  double peers_level_ = 0;
  double most_hanging_ = 0;
  double requests_since_growth_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_OPEN_REQUEST_COMPARISON_H_
