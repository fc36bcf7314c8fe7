// Models clients, the traffic probe and HAProxy's counters during a rollout, second by second, for RealTrafficWatch.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_REAL_TRAFFIC_MODEL_SITE_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_REAL_TRAFFIC_MODEL_SITE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <random>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/real_traffic/real_traffic_watch.h"

namespace jettyfleet {

struct ModelRequest {
  int node = 0;
  bool is_updated = false;
  int seconds_since_return = 0;
  // The client's session was on a node that has been restarted since.
  bool has_lost_session = false;
  // The request comes from an open page whose session was lost at any time before.
  bool is_from_stale_page = false;
  // This is a random number from 0 to 1.
  double chance = 0;
};

struct ModelResponse {
  int status = 200;
  double ms = 10;
};

struct ModelSetup {
  enum class Affinity { kCookie, kStickTable, kNone };

  uint64_t seed = 1;
  int nodes = 3;
  int balancers = 1;
  int requests_per_second = 10;
  // A real client is replaced by a new one after this many requests on average.
  int session_requests = 1;
  // So many further clients have a session from the start, never leave, and poll at this average interval.
  int open_pages = 0;
  int poll_seconds = 5;
  Affinity affinity = Affinity::kCookie;
  int bake_seconds = 30;
  int reload_every_seconds = 0;
  std::function<ModelResponse(const ModelRequest&)> respond = [](const ModelRequest&) { return ModelResponse(); };
};

class ModelSite {
 public:
  explicit ModelSite(ModelSetup setup);

  // Updates the nodes in order, until one is found worse.
  void RollOut();
  // Takes the next node out and returns it.
  void UpdateNextNode();
  // Waits as the bake step does, and returns the number of seconds.
  int Bake();
  void RunSeconds(int seconds);
  void RestartCoordinator() { watch_ = RealTrafficWatch(); }

  // Returns the reason of the node that was found worse, or "".
  std::string Problem() const;

  Operation operation;
  ClusterView view;
  TrafficView traffic;
  // This counts the real requests that an updated node has answered with an error.
  int failed = 0;

 private:
  struct Client {
    int node = -1;
    int restarts_seen = 0;
    bool is_open_page = false;
    bool is_stale = false;
  };
  struct Node {
    bool is_out = false;
    int restarts = 0;
    absl::Time returned_at;
  };

  double Random();
  void Send(Client* client, bool is_probe);
  void SendProbeRequests(int count);
  void RunSecond();
  void SetOut(int node, bool is_out);

  const ModelSetup setup_;
  std::mt19937_64 generator_;
  absl::Time now_ = absl::FromUnixSeconds(1'800'000'000);
  RealTrafficWatch watch_;
  std::vector<Node> nodes_;
  std::vector<Client> clients_;
  std::vector<Client> open_pages_;
  std::vector<Client> probe_users_;
  // These are the sums behind HAProxy's average response time, by balancer and node.
  std::vector<std::vector<uint64_t>> time_sums_;
  std::size_t balanced_ = 0;
  std::size_t probe_requests_ = 0;
  int seconds_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_REAL_TRAFFIC_MODEL_SITE_H_
