// All load balancers of the simulated site: HAProxy on lb-01 or a balancer that asks check ports, and perhaps a second
// HAProxy on lb-02. Each has a backend for every application.
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_BALANCERS_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_BALANCERS_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "proto/description.pb.h"
#include "proto/observation.pb.h"
#include "tests/simulation/sim_backend.h"
#include "tests/simulation/sim_balancer.h"
#include "tests/simulation/sim_check_port.h"

namespace jettyfleet {

inline constexpr char kSimSecondBalancer[] = "lb-02";
// All balancers connect to the nodes from this address.
inline constexpr char kSimSourceAddress[] = "10.0.0.31";

struct BalancerSetup {
  bool has_check_port = false;
  bool has_second = false;
  bool has_driver = false;
  bool requests_survive_maint = false;
  absl::Duration check_interval;
  int fall = 0;
  bool check_is_weak = false;
};

// Returns the time in which a balancer with these checks notices a change, as the manual tells operators to work it
// out.
absl::Duration NoticeTime(absl::Duration check_interval, int fall);

class SimBalancers {
 public:
  SimBalancers(EventQueue* events, Chance* chance, SimCluster* cluster, const BalancerSetup& setup);

  void AddApplication(const SimApplication* application);
  // Adds every backend to the description's load balancers.
  void Describe(v1::ClusterDescription* description) const;
  // Gives each load balancer of the operation's own application these real clients.
  void StartClients(const ClientsSetup& setup);
  // Adds what the agent of `node` counts of each application's responses.
  void ReadResponses(const std::string& node, uint64_t count_id, v1::HostChange* change) const;

  // Each HAProxy has a host and an agent of its own. The map holds its backend for the operation's own application.
  const std::map<std::string, SimBalancer*>& haproxies() const { return haproxies_; }
  const std::vector<SimCheckPort*>& check_ports() const { return check_ports_; }
  const std::vector<std::unique_ptr<SimBackend>>& backends() const { return backends_; }
  // Returns the backends of the application with that name.
  const std::vector<SimBackend*>& BackendsOf(const std::string& resource = kSimResource) const {
    return by_resource_.at(resource);
  }
  // Returns the backend that the agent on `host` steers under that name, or nullptr if it is not this cluster's.
  SimBackend* Find(const std::string& host, const std::string& backend) const;

  // Returns true if jettyfleet keeps clients from the node at no balancer.
  bool IsReady(const std::string& node, const std::string& resource = kSimResource) const;
  // Returns true if the node is ready and in rotation at every balancer.
  bool InRotationEverywhere(const std::string& node, const std::string& resource = kSimResource) const;
  // Returns true if any balancer sends clients to the node.
  bool GetsClients(const std::string& node, const std::string& resource = kSimResource) const;
  bool HasWeights() const;

  // These two return what the agent on `host`, which may be a node, reports.
  std::vector<v1::LbServerFact> ReadServers(const std::string& host) const;
  std::vector<v1::LeaseFact> ReadLeases(const std::string& host) const;

  // Returns the node that gets the next request, or an empty string. Requests go to the balancers in turn.
  std::string NextServer();

  std::function<void()> on_changed;
  // This is called for the leases of check ports, which a node's agent reports without being asked.
  std::function<void(const std::string& node)> on_leases_changed;

 private:
  void Add(std::unique_ptr<SimBackend> backend);
  void AddHaproxy(const std::string& host);
  void AddCheckPort(const SimApplication* application);

  EventQueue* const events_;
  Chance* const chance_;
  SimCluster* const cluster_;
  const BalancerSetup setup_;
  std::vector<std::unique_ptr<SimBackend>> backends_;
  std::map<std::string, std::vector<SimBackend*>> by_resource_;
  std::map<std::string, SimBalancer*> haproxies_;
  std::vector<SimCheckPort*> check_ports_;
  std::optional<SimClients> clients_of_check_port_;
  std::size_t requests_ = 0;
};

// Returns the name under which the description has the backend's application.
std::string ResourceOf(const SimBackend& backend);

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_BALANCERS_H_
