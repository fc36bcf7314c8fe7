#include "coordinator/verify/arrival_counts.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/arrivals.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/verify/judge.h"
#include "coordinator/verify/server_counters.h"

namespace jettyfleet {
namespace {

// An agent recognises a load balancer's health checks only from the third one on.
constexpr int kChecksTakenForRequests = 2;
// An agent rounds the time of a request down to a tenth of a second.
constexpr absl::Duration kRoundingOfArrivals = absl::Milliseconds(100);
// A node that gets nothing while each of the others gets this many requests is left out on purpose.
constexpr uint32_t kRequestsThatExposeIdleNode = 6;

bool LeadsToTrafficUrl(const ClusterView& view, const v1::LoadBalancerDescription& balancer) {
  return TrafficOf(view.description, balancer.resource()).traffic.url() == view.description.traffic().url();
}

}  // namespace

bool CountsOnNodes(const ClusterView& view) {
  const v1::TrafficDescription& traffic = view.description.traffic();
  if (traffic.url().empty() || !traffic.node_pattern().empty()) return false;
  return absl::c_any_of(BalancersInUse(view), [&view](const v1::LoadBalancerDescription* balancer) {
    return !KindOf(*balancer).ReportsChecksAndTraffic() && LeadsToTrafficUrl(view, *balancer);
  });
}

std::map<std::string, uint32_t> CountArrivals(const ClusterView& view, const ReachQuestion& question,
                                              const ReachAnswer& answer, absl::Time began, absl::Time ended) {
  if (!question.is_counted_by_nodes || !NeedsServerCounters(question, answer)) return {};
  std::map<std::string, uint32_t> by_node;
  for (const v1::LoadBalancerDescription* const balancer : BalancersInUse(view)) {
    if (!LeadsToTrafficUrl(view, *balancer)) continue;
    for (const auto& [node, server] : balancer->servers()) {
      if (!question.nodes.contains(node) || by_node.contains(node)) continue;
      const std::optional<NodeArrivals> arrivals = ArrivalsAt(view, balancer->resource(), node, ended);
      if (!arrivals.has_value()) return {};
      const int requests = absl::c_count_if(arrivals->request_ages, [&](absl::Duration age) {
        return arrivals->as_of - age >= began - kRoundingOfArrivals;
      });
      // A check port gets the health checks in the application's place.
      const int checks = KindOf(*balancer).IsSteeredOnEachNode()
                             ? 0
                             : kChecksTakenForRequests * std::ssize(ServersFor(view, balancer->resource(), node));
      by_node[node] = std::max(0, requests - checks);
    }
  }
  return by_node;
}

v1::VerifyFinding JudgeArrivals(const ReachAnswer& answer, const std::map<std::string, uint32_t>& arrivals) {
  const std::string subject = absl::StrCat("traffic through ", answer.url);
  std::vector<std::string> reached;
  std::vector<std::string> idle;
  bool have_others_enough = true;
  for (const auto& [node, requests] : arrivals) {
    (requests > 0 ? reached : idle).push_back(node);
    have_others_enough = have_others_enough && (requests == 0 || requests >= kRequestsThatExposeIdleNode);
  }
  constexpr char kSource[] = "; this comes from the nodes' agents, and includes requests from other clients";
  if (idle.empty()) {
    return Finding(subject, v1::ANSWER_YES,
                   absl::StrCat("requests reached every node (", absl::StrJoin(reached, ", "), ")", kSource));
  }
  // A load balancer that binds clients by their address sends all test requests to one node.
  if (reached.size() > 1 && have_others_enough) {
    return Finding(
        subject, v1::ANSWER_NO,
        absl::StrCat("none of ", answer.requests, " requests was seen on ", absl::StrJoin(idle, ", "), kSource));
  }
  return Finding(subject, v1::ANSWER_UNSPECIFIED,
                 absl::StrCat("too few of ", answer.requests, " requests were seen on ", absl::StrJoin(idle, ", "),
                              "; the load balancer may bind clients by their address, or connect from an address that "
                              "'sources' in the description does not list"));
}

}  // namespace jettyfleet
