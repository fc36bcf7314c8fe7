// Sends a query to a site's own Prometheus and reads the series that it returns.
#ifndef JETTYFLEET_COORDINATOR_PROBE_ALERT_QUERY_H_
#define JETTYFLEET_COORDINATOR_PROBE_ALERT_QUERY_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace jettyfleet {

struct AlertSeries {
  // This is the alert's name, or else the metric's. It is empty if the series has neither.
  std::string name;
  // This text identifies the series by its name and its sorted labels: DiskFull{instance="a",job="node"}.
  std::string identity;
};

inline constexpr char kTooManySeries[] = "the query returns too many series; make it more specific";

// Runs `query` on the Prometheus at the address `prometheus`. An error says in one line why there is no complete
// answer, and is RESOURCE_EXHAUSTED if the answer was too large. It blocks for some seconds at most, and may be called
// on any thread.
absl::StatusOr<std::vector<AlertSeries>> QueryPrometheus(const std::string& prometheus, const std::string& query);

// Reads an answer of Prometheus's /api/v1/query.
absl::StatusOr<std::vector<AlertSeries>> ParseSeries(const std::string& answer);

// Returns true if `query` contains "${node}".
bool MentionsNode(const std::string& query);

// Replaces "${node}" in `query`. Characters that no host name has become "_", so that a name cannot end a quoted
// string. An empty `node` becomes a name that matches no node.
std::string QueryForNode(const std::string& query, const std::string& node);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_ALERT_QUERY_H_
