// What Prometheus is told: only what nobody else can tell it. Pure.
#ifndef JETTYFLEET_COORDINATOR_METRICS_EXPOSITION_H_
#define JETTYFLEET_COORDINATOR_METRICS_EXPOSITION_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/report/operation_news.h"
#include "proto/standby.pb.h"

namespace jettyfleet {

// Drills and rollouts that have ended, by kind and result. Counts from the coordinator's start, as Prometheus expects
// it.
class OperationCounts {
 public:
  // Every pair, at 0: what has not happened yet is there all the same.
  OperationCounts();
  void Count(const OperationNews& news);
  const std::map<std::pair<std::string, std::string>, uint64_t>& all() const { return counts_; }

 private:
  std::map<std::pair<std::string, std::string>, uint64_t> counts_;
};

struct MetricsInput {
  const std::map<std::string, ClusterView>& clusters;
  const std::map<std::string, HostView>& load_balancers;
  const OperationCounts& operations;
  absl::Time last_backup;  // InfinitePast: none is known
  absl::Time certificate_ends_at;
  v1::GetCoordinatorHostsResponse hosts;
  absl::Time now;
};

// In Prometheus's text format. At most three series a node.
std::string Exposition(const MetricsInput& input);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_METRICS_EXPOSITION_H_
