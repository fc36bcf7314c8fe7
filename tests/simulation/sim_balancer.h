// One HAProxy as far as anyone can tell: a backend with a server for every node, health checks whose last answer
// is shown until the next, and the leases of its host (a timer that needs no agent). Beside it a backend of another
// cluster whose nodes have the same names, and whose operations drain them as they like.
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_BALANCER_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_BALANCER_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "proto/observation.pb.h"
#include "tests/simulation/event_queue.h"
#include "tests/simulation/sim_application.h"
#include "tests/simulation/sim_backend.h"
#include "tests/simulation/sim_clients.h"
#include "tests/simulation/sim_clock.h"
#include "tests/simulation/sim_cluster.h"

namespace jettyfleet {

inline constexpr char kSimBalancer[] = "lb-01";
inline constexpr char kSimBackend[] = "app";
inline constexpr char kSimOtherBackend[] = "shop";

class SimBalancer final : public SimBackend {
 public:
  SimBalancer(EventQueue* events, Chance* chance, SimCluster* cluster, std::string host, absl::Duration first_check);
  // A further backend of the same HAProxy as `first`, for another application of the cluster.
  SimBalancer(SimBalancer* first, const SimApplication* application);

  std::string name() const override;
  std::string HostOf(const std::string& /*server*/) const override { return host_; }
  bool CanAwaitCheck() const override { return !has_driver; }

  std::vector<v1::LbServerFact> ReadServers() const;
  std::vector<v1::LeaseFact> ReadLeases() const;
  absl::Time LocalTime() const { return (first_ == nullptr ? clock : first_->clock).At(events_->WallNow()); }

  absl::Time Hold(const std::string& server, AdminState state, const std::string& lease_id,
                  const std::string& operation_id, absl::Duration duration, bool until_checked) override;
  void Release(const std::string& server, bool until_checked) override;
  // By its timer, or by an agent that hears nobody: others serve until HAProxy's check has passed, if there are any.
  void EndLease(const std::string& server) override;

  // As by a restart of HAProxy without its state file: every server is ready, and the leases stay.
  void LoseStates();
  // After a reboot of its host, every server of every backend is ready, and the leases are gone.
  void Reboot();

  // Of one server, on a lease of its own; all have 100 otherwise.
  absl::Time SetWeight(const std::string& server, uint32_t weight, const std::string& lease_id,
                       const std::string& operation_id, absl::Duration duration);
  void RestoreWeight(const std::string& server);
  bool HasWeights() const { return !weights_.empty(); }

  // The other cluster takes a server of its own out, on a lease, and may have it back sooner.
  void HoldOther(const std::string& server, const std::string& operation_id, absl::Duration duration);
  void ReleaseOther(const std::string& server, const std::string& operation_id);

  bool InRotation(const std::string& server) const override;
  bool IsLastServer(const std::string& server) const override;
  bool IsReady(const std::string& server) const override;
  bool IsTrustedUnchecked(const std::string& server) const override;
  // What sessions that maint has ended had been given to end by themselves, at the least.
  absl::Duration shortest_drain() const { return shortest_drain_; }

  // The balancer is steered by the smallest possible driver, which has no drain and reports nothing but states. Its
  // checks then stand for the failed requests by which it learns to avoid a node.
  bool has_driver = false;
  // Otherwise a server in maint has no session left soon after, as with `on-marked-down shutdown-sessions`.
  bool requests_survive_maint = false;
  SimClock clock;
  SimClients clients{events_, chance_, cluster_, this};
  // For planting a bug: leases that never end by themselves.
  bool leases_never_end = false;

 private:
  struct Server {
    AdminState state = v1::LbServerFact::ADMIN_STATE_READY;
    // HAProxy's own count: up from `rise` on, at most rise + fall - 1.
    int health = 0;
    bool stopping = false;  // no new clients
    bool checked = true;    // since it was made ready
    std::string check_status = "L7OK";
    absl::Time sessions_end = absl::InfinitePast();
    absl::Time drained_at = absl::InfinitePast();
  };

  void Check();
  void SetState(Server* server, AdminState state);
  static bool IsUp(const Server& server);
  std::string Status(const Server& server) const;

  const std::string host_;
  SimBalancer* const first_ = nullptr;  // set in a further backend
  std::vector<SimBalancer*> further_;
  std::map<std::string, Server> servers_;  // by name, which is the node's
  struct Weight {
    uint32_t weight;
    Lease lease;
  };
  std::map<std::string, Weight> weights_;  // by server
  // The other cluster's by server; empty while there is none.
  std::map<std::string, std::optional<Lease>> others_;
  absl::Duration shortest_drain_ = absl::InfiniteDuration();
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_BALANCER_H_
