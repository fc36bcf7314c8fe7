// From a cluster that somebody made by hand to the description that it fulfils. Pure.
#ifndef JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_H_
#define JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "coordinator/fleet/java_units.h"
#include "coordinator/fleet/view.h"
#include "proto/action.pb.h"
#include "proto/description.pb.h"
#include "proto/inspection.pb.h"

namespace jettyfleet {

struct DescribeResult {
  // Has passed ValidateDescription. Its plan is empty, but for what the remarks say.
  v1::ClusterDescription description;
  // One line each: what was guessed, what the cluster has that a description cannot say, what was left out, and what
  // apply would still change.
  std::vector<std::string> remarks;
  // These inspections, by node, find the releases of resources that the stored description does not have.
  std::map<std::string, v1::Inspect> inspections;
  struct Guess {
    bool includes_port = false;
    // This entry of `remarks` says so.
    std::string remark;
  };
  // The health checks of these resources are guesses, which a load balancer's own check may replace.
  std::map<std::string, Guess> guesses;
  // These two are about the resources that the stored description does not have. One has what a node has reported.
  std::map<std::string, v1::ResourceInspection> inspected;
  // The other has the backends that lead to the resource.
  std::map<std::string, std::vector<v1::BackendFact>> backends;
  // Clients may reach the only resource by these URLs, the most likely first. Each leads to the `path` of the nodes.
  struct UrlCandidate {
    std::string url;
    std::string path;
  };
  std::vector<UrlCandidate> url_candidates;
};

// Describes each "systemd:jetty..." primitive in the CIB of the DC with quorum, under its own id. What a CIB does not
// know (ports, health, sessions, paths, load balancers, traffic) comes from view.description where there is one; ports
// else from what the unit was seen to bind, or a guess that a remark calls one. Believes the view: that it is fresh is
// for the caller to see to.
// Without such a primitive or a stored one, it describes those whose unit is among `java`, and without any of these the
// only such unit that runs outside the cluster, or else the only Jetty unit that is installed.
// Unavailable: no DC with quorum, or its CIB is not known. NotFound: no application was found. FailedPrecondition:
// what there is cannot be described; says why.
absl::StatusOr<DescribeResult> Describe(const std::string& cluster, const ClusterView& view,
                                        const JavaUnits& java = {});

// Sets identity.archives from the node's answer to its entry of `result->inspections`, or remarks why it cannot.
void DescribeReleases(const std::string& node, const v1::ActionResult& answer, DescribeResult* result);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PLAN_DESCRIBE_H_
