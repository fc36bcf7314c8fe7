// Compares the real traffic of one updated node with that of the old release: 5xx, 4xx and response time.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_COMPARISON_H_
#define JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_COMPARISON_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "coordinator/rolling/real_traffic/response_time_comparison.h"
#include "coordinator/rolling/real_traffic/sequential_comparison.h"
#include "coordinator/rolling/real_traffic/traffic_meter.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// A node with fewer real requests is reported as not judged. Among 50, a fault that hits one request in ten goes
// unseen with a probability of 0.5 %.
inline constexpr double kFewestRealRequests = 50;

// Holds the real traffic from the start of the operation to the node's return.
struct TrafficBeforeUpdate {
  RealTraffic node;
  // This includes the node.
  RealTraffic site;
  // This is the part of `site` during which the node was disabled. It is empty if its 4xx must not count as usual.
  RealTraffic site_while_out;
  // The node's response time was this many times that of the others when the operation began. It is at least 1.
  double slowness = 1;
  // The node had returned before the coordinator's restart, which lost all counts.
  bool is_lost = false;
};

// Holds one interval of an updated node, and of what it is compared with.
struct ComparedInterval {
  enum class Peers { kOldNodes, kUpdatedNodes, kPast };

  absl::Duration length;
  NodeTraffic node;
  Peers kind = Peers::kOldNodes;
  // This is empty for kPast.
  RealTraffic peers;
  RealTraffic site;
  // The node is treated as if it had at least this share of the requests to itself and its peers.
  double least_share = 0;
  bool has_details = true;
  // If this is false, the interval's 4xx are reported, but are no evidence.
  bool judges_4xx = true;
};

// An ApplicationTrafficWatch owns one for each updated node. The verdict that the node is worse is final.
class NodeComparison {
 public:
  // Unless `fails_on_4xx` is set, more 4xx only appear in the report.
  NodeComparison(std::string node, const v1::TrafficBudget& budget, const TrafficBeforeUpdate& before,
                 bool fails_on_4xx);

  void Add(const ComparedInterval& interval);

  const std::string& node() const { return node_; }
  // Returns true if the node looks somewhat worse than its peers, so that watching it longer is worthwhile.
  bool IsSuspect() const;
  // Returns true if there is considerable evidence against the node.
  bool IsDoubtful() const { return !DescribeDoubt().empty(); }
  bool HasEnoughRequests() const;
  // Requests returns how many real requests the node has had since its update, and RequestsNeeded how many a verdict
  // needs.
  uint64_t Requests() const;
  uint64_t RequestsNeeded() const;
  // Returns false if the node gets so few requests that it could not be judged within `time`.
  bool MayBeJudgedWithin(absl::Duration time) const;
  v1::RealTrafficReport Report() const;

 private:
  bool ExceedsBudget(const SequentialComparison& errors) const;
  std::string DescribeErrors(const char* status, double RealTraffic::*errors) const;
  std::string DescribeResponseTime() const;
  std::string DescribeDoubt() const;
  std::string WhyNotJudged() const;
  std::string WhatWasLeftOut() const;

  std::string node_;
  v1::TrafficBudget budget_;
  TrafficBeforeUpdate before_;
  bool fails_on_4xx_;
  bool had_more_4xx_ = false;
  SequentialComparison status_5xx_;
  SequentialComparison status_4xx_;
  // This is empty if the budget does not limit the response time.
  std::optional<ResponseTimeComparison> response_time_;

  absl::Duration watched_;
  // This counts the intervals in which the node had real requests.
  int busy_intervals_ = 0;
  RealTraffic after_;
  RealTraffic old_nodes_;
  RealTraffic updated_nodes_;
  ComparedInterval::Peers last_peers_ = ComparedInterval::Peers::kOldNodes;
  bool has_details_ = true;
  // In these two sums each interval counts less than the next, so that they follow a change of the node's share.
  double recent_node_requests_ = 0;
  double recent_requests_ = 0;
  // This says what is worse. It is empty while nothing is.
  std::string problem_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_REAL_TRAFFIC_NODE_COMPARISON_H_
