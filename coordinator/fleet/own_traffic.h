// What the clients of one application feel: which address shows it, and what real clients got. Pure.
#ifndef JETTYFLEET_COORDINATOR_FLEET_OWN_TRAFFIC_H_
#define JETTYFLEET_COORDINATOR_FLEET_OWN_TRAFFIC_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "proto/description.pb.h"
#include "proto/observation.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

struct OwnTraffic {
  v1::TrafficDescription traffic;  // without a URL: none
  // Nobody has described it for this application: it is the description's load balancer, asked for what the
  // application's health requests ask for. What does not answer there from the beginning says nothing of it.
  bool is_guessed = false;
};

// The resource's own traffic; or the description's, where that leads to it: to the only resource, or to the one whose
// health requests have the longest path that the URL begins with. Where it leads to another one, the load balancer is
// asked for the resource's own path, if no other resource answers there.
OwnTraffic TrafficOf(const v1::ClusterDescription& description, const std::string& resource);

// The same while an operation is about another resource. Where nothing says how many requests it can take, all others
// share the rate of one.
v1::TrafficDescription TrafficBeside(const v1::ClusterDescription& description, const std::string& resource);

// Anybody's clients are measured.
bool HasTraffic(const v1::ClusterDescription& description);

// Returns how many of the probe's failures were responses with a status of 400 to 499.
uint64_t FailuresWith4xx(const v1::TrafficSummary& traffic);

// What real clients got through a cluster's load balancers while an operation ran, by HAProxy's own counts, held
// against what was usual before. Pure.

// Owned by who runs the operation; one for each of its lives. Only the described backends count. HAProxy's counts do
// not tell clients apart, so those of the test traffic are taken off.
class ClientErrors {
 public:
  explicit ClientErrors(absl::Time began) : began_(began) {}

  // Adds what was counted since the last call to the whole (""), and to `window` where that is not empty.
  void Take(const ClusterView& view, const std::string& window);

  // Call this before Take while `node` is out. Up to `count` errors of its servers are then not counted, because they
  // come from connections that outlasted its drain. Calling it again for the same node changes nothing.
  void ExpectCutConnections(const std::string& node, uint64_t count) { cuts_left_.emplace(node, count); }

  // Says whether all broken nodes serve again. While they do, Take also counts errors under the name
  // kAfterRepairsWindow; passing false discards that count. `sent` is the test traffic so far.
  void SetRepairsOver(bool are_over, const TrafficWindows& sent);

  // By window; empty: no load balancer counts. `sent` is the test traffic of the same windows.
  std::map<std::string, v1::ClientsReport> Counted(const TrafficWindows& sent) const;

 private:
  struct Backend {
    v1::ClientCount last;
    // What was usual when it was first seen.
    uint64_t usual_requests = 0;
    uint64_t usual_errors = 0;
    std::map<std::string, v1::ClientCount> servers;  // the last, by server
  };
  struct Sum {
    uint64_t requests = 0;
    uint64_t errors = 0;
  };
  struct Window {
    std::map<std::string, Sum> backends;        // by "HOST/BACKEND"
    std::map<std::string, uint64_t> by_server;  // errors, by "BACKEND/SERVER"
    bool incomplete = false;
    // This many of the backends' errors come from cut connections.
    uint64_t cut = 0;
    std::optional<uint64_t> status_4xx;
  };

  void TakeBackend(const std::string& host, const v1::LbServerFact& fact, const std::vector<Window*>& windows);
  void TakeServer(const std::string& host, const v1::LbServerFact& fact, const std::vector<Window*>& windows);
  v1::ClientsReport ReportOf(const Window& window, const v1::TrafficSummary* sent) const;

  const absl::Time began_;
  std::map<std::string, Backend> backends_;  // by "HOST/BACKEND"
  std::map<std::string, Window> windows_;
  // This holds the test traffic's totals at the moment when the repairs ended. It is empty until then.
  std::optional<v1::TrafficSummary> test_traffic_at_end_of_repairs_;
  std::map<std::string, uint64_t> cuts_left_;  // by node
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_FLEET_OWN_TRAFFIC_H_
