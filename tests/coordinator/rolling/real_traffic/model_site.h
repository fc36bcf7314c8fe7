// Models clients, the traffic probe and the counters of HAProxy or the nodes during a rollout, for RealTrafficWatch.
#ifndef JETTYFLEET_TESTS_COORDINATOR_ROLLING_REAL_TRAFFIC_MODEL_SITE_H_
#define JETTYFLEET_TESTS_COORDINATOR_ROLLING_REAL_TRAFFIC_MODEL_SITE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <ostream>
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
  // The request comes from a bot, which has no cookies.
  bool is_from_bot = false;
  // This counts the client's earlier requests.
  int earlier_requests = 0;
  // This is a random number from 0 to 1.
  double chance = 0;
};

struct ModelResponse {
  int status = 200;
  double ms = 10;
  // The request stays open, and never gets a response.
  bool hangs = false;
  // HAProxy 2.8 and later do this for a POST that the server drops.
  bool is_counted_twice = false;
  // The client gets the same response so many more times, as in a redirect loop.
  int repeats = 0;
};

struct ModelSetup {
  // With kAddress, a hash of the client's address selects the node, so all test requests reach the same one.
  enum class Affinity { kCookie, kStickTable, kNone, kAddress };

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
  // The operator has not named the bake time, so a node may follow its predecessor without it, and without a baseline.
  bool is_bake_default = false;
  int reload_every_seconds = 0;
  // Each client sends a request every `clients / requests_per_second` seconds on average.
  int clients = 20;
  // Bots send a request in this part of all seconds, and now and then twelve in a row.
  double bot_seconds = 0;
  // If this is not 0, two further bots each send a request at this interval.
  int seconds_between_bot_pairs = 0;
  // The site has had clients for this long when the rollout begins.
  int seconds_before = 0;
  // Before it leaves, a node gets only the requests of its own sessions for this long.
  int seconds_draining = 0;
  // A node is out for this long.
  int seconds_out = 20;
  std::function<ModelResponse(const ModelRequest&)> respond = [](const ModelRequest&) { return ModelResponse(); };
  // If this is set, it returns the response time of a test request, and the probe reports these times.
  std::function<double(const ModelRequest&)> test_ms;
  // The load balancer reports no counts and shows no cookie, so the nodes count their own responses.
  bool is_counted_by_nodes = false;
  // The test traffic requests the health page, as after `setup`, which the nodes do not count.
  bool tests_health_page = false;
  // Real clients send requests only in this part of all seconds.
  double busy_seconds = 1;
  // One in so many requests of a real client is for the same page as the test traffic.
  int requests_per_test_page = 10;
  // The watch sees each node's counts as they arrive, while those of the other nodes are still a second old.
  bool do_counts_arrive_one_by_one = false;
};

// Prints what the watch waits for, or nothing, for the messages of tests.
std::ostream& operator<<(std::ostream& out, const std::optional<AwaitedRealTraffic>& awaited);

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
  // The load balancers find all nodes down for this long, and answer every request with an error themselves.
  void RunWithAllNodesDown(int seconds);
  void RestartCoordinator() { watch_ = RealTrafficWatch(); }

  // Returns the reason of the node that was found worse, or "".
  std::string Problem() const;

  Operation operation;
  ClusterView view;
  TrafficView traffic;
  // This counts the requests of clients, not bots, that an updated node has answered with an error, a redirect, only
  // after seconds or not at all.
  int failed = 0;
  // This counts the requests of clients and bots that the first node has got since its update.
  int requests_to_first_node = 0;
  // The second node has stayed drained for this long, until the first one was judged.
  int seconds_before_second_stop = 0;
  int lost_test_sessions_per_second = 0;
  // If this is set, it may change what a node that counts its responses reports.
  std::function<void(HostView*)> change_node;

 private:
  struct Client {
    int node = -1;
    int restarts_seen = 0;
    bool is_open_page = false;
    bool is_stale = false;
    bool is_bot = false;
    int requests = 0;
    double last_ms = 0;
    // This is 0 until the load balancer has needed it.
    uint64_t address = 0;
  };
  struct Node {
    bool is_draining = false;
    bool is_out = false;
    int restarts = 0;
    absl::Time returned_at;
  };

  struct SlowRequest {
    absl::Time ends_at;
    int balancer = 0;
    int node = 0;
    ModelResponse response;
  };

  double Random();
  int NodeOfAddress(uint64_t address) const;
  void Send(Client* client, bool is_probe);
  void SendProbeRequests(int count);
  void SendRealRequests();
  void FinishSlowRequests();
  void RunSecond();
  void SetOut(int node, bool is_out);
  void CountAtNode(int node, const ModelResponse& response);
  void ShowNodesOneByOne(const ClusterView& seen);
  ClusterView ObservedView() const;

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
  std::vector<SlowRequest> slow_requests_;
  std::vector<v1::ResponseFact> node_counts_;
  ClusterView last_seen_;
  bool are_all_down_ = false;
  int bot_requests_due_ = 0;
  std::size_t balanced_ = 0;
  uint64_t probe_address_ = 0;
  std::size_t probe_requests_ = 0;
  int seconds_ = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_COORDINATOR_ROLLING_REAL_TRAFFIC_MODEL_SITE_H_
