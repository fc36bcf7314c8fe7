// What a traffic probe has counted so far, as plain values.
#ifndef JETTYFLEET_COORDINATOR_FLEET_TRAFFIC_VIEW_H_
#define JETTYFLEET_COORDINATOR_FLEET_TRAFFIC_VIEW_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "proto/operation.pb.h"

namespace jettyfleet {

// By window ("NODE/baseline", "NODE/visit"); "" is the whole operation.
using TrafficWindows = std::map<std::string, v1::TrafficSummary>;

// Real clients' errors are also counted under this name from the moment that an operation's repairs are over.
inline constexpr char kAfterRepairsWindow[] = "after repairs";

// Describes one simulated user of the traffic probe. Its cookies show to which node the load balancer sends it.
struct ProbeUser {
  // This is the Cookie header of its next request. It may hold a session's id, so it is never stored or shown.
  std::string cookies;
  // This counts its requests that have ended, including those of the users whom it has replaced.
  uint64_t requests = 0;
};

// Says for which node the comparison of real traffic needs more requests.
struct AwaitedRealTraffic {
  std::string node;
  // The node looks worse than the others, and more requests have to show whether it is.
  bool is_suspect = false;
  // The node has answered `requests` real requests, and the comparison needs `needed`. Both are 0 if `is_suspect` is
  // set.
  uint64_t requests = 0;
  uint64_t needed = 0;
};

struct TrafficView {
  bool running = false;  // any requests are being sent
  TrafficWindows windows;
  // Nobody has described where (own_traffic.h).
  bool is_guessed = false;
  // Of other applications than the operation's own, by resource.
  std::map<std::string, TrafficWindows> others;
  // What real clients got, by the same windows; empty: no load balancer counts.
  std::map<std::string, v1::ClientsReport> clients;
  std::vector<ProbeUser> users;
  // This maps each other application to the simulated users of its traffic probe.
  std::map<std::string, std::vector<ProbeUser>> other_users;
  // These compare each node that a rollout has updated with the old release, in the order of the updates.
  std::vector<v1::RealTrafficReport> real_traffic;
  // This is set while the comparison of real traffic needs more requests, so that the bake time is extended.
  std::optional<AwaitedRealTraffic> real_traffic_awaits;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_TRAFFIC_VIEW_H_
