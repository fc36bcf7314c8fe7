// What a traffic probe has counted so far, as plain values.
#ifndef JETTYFLEET_COORDINATOR_FLEET_TRAFFIC_VIEW_H_
#define JETTYFLEET_COORDINATOR_FLEET_TRAFFIC_VIEW_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// By window ("NODE/baseline", "NODE/visit"); "" is the whole operation.
using TrafficWindows = std::map<std::string, v1::TrafficSummary>;

// Real clients' errors are also counted under this name from the moment that an operation's repairs are over.
inline constexpr char kAfterRepairsWindow[] = "after repairs";

// Describes one simulated user of the traffic probe. Its cookies show to which node the load balancer sends it.
struct ProbeUser {
  // This is the Cookie header for the page that it has last requested. It may hold a session's id, so it is never
  // stored or shown.
  std::string cookies;
  // This counts its requests that have ended, including those of the users whom it has replaced.
  uint64_t requests = 0;
  // These count its failed and its successful requests, and add up the response times of the latter.
  uint64_t failures = 0;
  uint64_t answers = 0;
  absl::Duration response_time;
};

// Says why the comparison of an updated node with the others is not finished.
struct AwaitedRealTraffic {
  std::string node;
  // This completes the phrase "watching ...", and points to a literal.
  absl::string_view what = "real traffic";
  // The comparison has `requests` requests and needs `needed`. Both are 0 if it does not wait for a number.
  uint64_t requests = 0;
  uint64_t needed = 0;
  // The bake time is extended by at most this.
  absl::Duration longest = absl::Minutes(2);
};

// Describes a failure that is not limited to the updated nodes, such as that of a shared database.
struct SiteProblem {
  absl::Time since;
  // `symptom` is a clause without figures, such as "most nodes fail their health check". `figures` has the details.
  std::string symptom;
  std::string figures;
};

// Describes a period in which a service that all nodes share may have been away. An instance that starts then can stay
// broken after the service is back.
struct SiteDisturbance {
  absl::Time since;
  absl::Time until;
  std::string symptom;
  // Most nodes in rotation have failed their health check in that period.
  bool has_failed_health_checks = false;
};

// Holds the failures that an operation has caused by taking nodes out, as opposed to those of nodes in rotation.
struct CostOfAbsence {
  uint64_t test_failures = 0;
  uint64_t client_errors = 0;
};

struct TrafficView {
  bool running = false;  // any requests are being sent
  TrafficWindows windows;
  // The probe of the operation's own application has been sending requests for this long.
  absl::Duration sending_for;
  // Nobody has described where (own_traffic.h).
  bool is_guessed = false;
  // Of other applications than the operation's own, by resource.
  std::map<std::string, TrafficWindows> others;
  // What real clients got, by the same windows; empty: no load balancer counts.
  std::map<std::string, v1::ClientsReport> clients;
  std::vector<ProbeUser> users;
  // This maps each other application to the simulated users of its traffic probe.
  std::map<std::string, std::vector<ProbeUser>> other_users;

  // RealTrafficWatch sets the remaining fields, but only in operations that compare nodes.

  // These compare each node that a rollout has updated with the other nodes, in the order of the updates.
  std::vector<v1::RealTrafficReport> real_traffic;
  // These are the errors of the operation's own application over time.
  std::vector<v1::NodeErrors> node_errors;
  // This is set while the comparison of real traffic needs more requests, so that the bake time is extended.
  std::optional<AwaitedRealTraffic> real_traffic_awaits;
  // This is the longest extension that `real_traffic_awaits` or a site problem has allowed so far.
  absl::Duration longest_bake_extension;
  // This is set while the second nodes must not stop yet, because the first ones have not been judged.
  std::optional<AwaitedRealTraffic> first_verdict_awaits;
  // This is set between two nodes if the default bake time need not be waited for, because the change has been seen
  // to work. The nodes go on being compared.
  bool may_next_node_follow = false;
  std::optional<SiteProblem> site_problem;
  // This describes the first site problem that is over. It is empty if there was none.
  std::string earlier_site_problem;
  // This has the latest disturbance of each application that has had one.
  std::vector<SiteDisturbance> site_disturbances;
  // The comparisons cover all requests up to this time.
  absl::Time compared_until = absl::InfinitePast();
  // Nodes report an error on their health pages, which a short failure of a shared service would explain. Until this
  // time, too few serving nodes are therefore no reason to stop.
  absl::Time failing_peers_excused_until = absl::InfinitePast();
  // These two have an entry for each application that is compared. A limit of 0 means none.
  std::map<std::string, CostOfAbsence> cost_of_absence;
  std::map<std::string, uint32_t> test_rate_limits;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_TRAFFIC_VIEW_H_
