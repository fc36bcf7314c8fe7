// Completes a description with what the load balancers know: backends, health checks and the clients' URL. It is pure.
#ifndef JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_BALANCERS_H_
#define JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_BALANCERS_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/fleet/view.h"
#include "coordinator/plan/describe.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

struct InspectedBalancer {
  // These are the host's own IP addresses.
  std::vector<std::string> addresses;
  v1::BalancerSetupFact setup;
};

// Adds each backend whose servers lead to the nodes of a resource, and remarks on what is still missing. `balancers`
// are by host. `url` becomes traffic.url; if it is empty and the description has none, one is derived. Returns
// InvalidArgument for a `url` that a description cannot have.
absl::Status DescribeBalancers(const ClusterView& view, const std::map<std::string, InspectedBalancer>& balancers,
                               const std::string& url, DescribeResult* result);

// `failures` says what was wrong with each of `result->url_candidates`, up to the first that has answered, for which it
// has an empty text. That URL becomes traffic.url, and its path replaces a guessed health path.
void AdoptAnsweringUrl(const std::vector<std::string>& failures, DescribeResult* result);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_BALANCERS_H_
