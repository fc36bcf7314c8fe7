// Is the cluster as described, judged from what the agents observed? Pure. `status` and `verify` share it.
#ifndef JETTYFLEET_COORDINATOR_VERIFY_JUDGE_H_
#define JETTYFLEET_COORDINATOR_VERIFY_JUDGE_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Findings in the order in which an operator would look: cluster, nodes, resources, load balancers. What was not
// observed since `since` (coordinator's clock) is unknown, and so is everything that a host with no agent connected
// would have to say.
std::vector<v1::VerifyFinding> JudgeCluster(const ClusterView& view, absl::Time since);

// YES: all passed. NO: one did not. Otherwise unknown.
v1::Answer Overall(const std::vector<v1::VerifyFinding>& findings);

// Why the cluster is not healthy, or not known to be, by what each host last said; empty: it is.
std::string TroubleOf(const ClusterView& view);

struct OverdueLease {
  std::string host;
  v1::LeaseFact lease;
};

// What jettyfleet has in force longer than it was to be, on the cluster's nodes and on its servers of load balancers, as
// far as agents that are connected say.
std::vector<OverdueLease> OverdueLeases(const ClusterView& view, absl::Time now);

v1::VerifyFinding Finding(std::string subject, v1::Answer passed, std::string detail);

// Identifies what a finding is about, for code that has to act on it.
struct FindingTopic {
  v1::VerifyFinding::Kind kind;
  std::vector<std::string> hosts;
  std::string resource;
};

v1::VerifyFinding About(const FindingTopic& topic, v1::VerifyFinding finding);

// One node's instance of one resource (NodeServes).
v1::VerifyFinding JudgeInstance(const HostView& host, const v1::ResourceDescription& resource, absl::Time since);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_VERIFY_JUDGE_H_
