// The servers of one application at one load balancer, whichever way jettyfleet steers that balancer.
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_BACKEND_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_BACKEND_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "proto/observation.pb.h"
#include "tests/simulation/event_queue.h"
#include "tests/simulation/sim_application.h"
#include "tests/simulation/sim_cluster.h"

namespace jettyfleet {

// A server is up after this many checks in a row have passed.
inline constexpr int kSimRise = 2;

// Each server has the name of its node.
class SimBackend {
 public:
  using AdminState = v1::LbServerFact::AdminState;

  struct Lease {
    std::string id;
    std::string operation_id;
    absl::Time ends_at;  // by the clock of the host that holds it
  };

  SimBackend(const SimBackend&) = delete;
  SimBackend& operator=(const SimBackend&) = delete;
  virtual ~SimBackend() = default;

  // Returns the name by which descriptions and actions refer to this backend.
  virtual std::string name() const = 0;
  // Returns the host whose agent steers the server.
  virtual std::string HostOf(const std::string& server) const = 0;

  // Arms the lease, sets the state and returns the lease's end. `until_checked` means the same as in SetLbServer.
  virtual absl::Time Hold(const std::string& server, AdminState state, const std::string& lease_id,
                          const std::string& operation_id, absl::Duration duration, bool until_checked) = 0;
  virtual void Release(const std::string& server, bool until_checked) = 0;
  // Ends the lease without a coordinator, as its timer does, or an agent that has lost its connection.
  virtual void EndLease(const std::string& server) = 0;
  // Returns true if the agent can make the balancer wait for its next check (SetLbServer.until_checked).
  virtual bool CanAwaitCheck() const = 0;

  // Returns true if the balancer sends clients to the server. A node that joined the cluster later has no server.
  virtual bool InRotation(const std::string& server) const = 0;
  // Returns true if the agent sees that the server is the only one of several that gets clients.
  virtual bool IsLastServer(const std::string& /*server*/) const { return false; }
  // Returns true unless jettyfleet keeps clients from the server.
  virtual bool IsReady(const std::string& server) const = 0;
  // Returns true if the server is up only because of a check from before it was made ready.
  virtual bool IsTrustedUnchecked(const std::string& server) const = 0;

  // Returns true if requests reach the server, which they may although it is out of rotation.
  bool GetsRequests(const std::string& server) const {
    return (InRotation(server) || ignores_drain) && IsHealthy(server);
  }

  // Returns true if the server's last lease has expired, or was lost when its host booted or reloaded.
  bool HasLeaseExpired(const std::string& server) const { return expired_.contains(server); }
  // The leases are keyed by server.
  const std::map<std::string, Lease>& leases() const { return leases_; }
  // Returns nullptr for the operation's own application.
  const SimApplication* application() const { return application_; }
  // Returns true if a check has ever passed on a node that failed the described health request.
  bool was_misled() const { return was_misled_; }

  // Returns the node that gets the next request, by round robin, or an empty string if no server is in rotation.
  std::string NextServer();
  // Returns how often NextServer has returned the server.
  uint64_t ProbeRequestsTo(const std::string& server) const;

  absl::Duration check_interval = absl::Milliseconds(500);
  // With `fall 1` nothing shows whether a check has been made since a server was made ready.
  int fall = 3;
  // A weak check passes wherever Jetty listens, even if the described health request fails.
  bool check_is_weak = false;
  // The balancer confirms a drain, and goes on sending requests.
  bool ignores_drain = false;
  std::function<void()> on_changed;

 protected:
  SimBackend(EventQueue* events, Chance* chance, SimCluster* cluster, const SimApplication* application)
      : events_(events), chance_(chance), cluster_(cluster), application_(application) {}

  // Returns true if the node answers the described health request.
  bool IsHealthy(const std::string& server) const;
  // Sends the balancer's check to the application, and returns whether it passed.
  bool RunCheck(const std::string& server);
  // Health is counted as HAProxy does it: a server is up from kSimRise on.
  int MaxHealth() const { return kSimRise + fall - 1; }
  int HealthAfterCheck(int health, bool passed) const;

  EventQueue* const events_;
  Chance* const chance_;
  SimCluster* const cluster_;
  const SimApplication* const application_;
  std::map<std::string, Lease> leases_;
  std::set<std::string> expired_;

 private:
  std::size_t requests_ = 0;
  std::map<std::string, uint64_t> requests_by_server_;
  bool was_misled_ = false;
};

// Returns the lease as an agent reports it.
v1::LeaseFact LeaseFactOf(const SimBackend::Lease& lease, const std::string& kind, const std::string& backend,
                          const std::string& server);

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_BACKEND_H_
