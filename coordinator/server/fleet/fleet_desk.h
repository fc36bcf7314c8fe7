// What operators ask, answered from the core's state.
#ifndef JETTYFLEET_COORDINATOR_SERVER_FLEET_FLEET_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_FLEET_FLEET_DESK_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/journal/stores.h"
#include "coordinator/server/agent/agent_desk.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/desk.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. `who` is the caller's identity in words, for records.
class FleetDesk : public Desk {
 public:
  FleetDesk(const Desk& desk, AgentDesk& agents, FreshLook& look, const ClusterClaims& claims, FleetStore& store,
            std::string coordinator_uuid, std::function<v1::GetCoordinatorHostsResponse()> hosts)
      : Desk(desk),
        agents_(agents),
        look_(look),
        claims_(claims),
        store_(store),
        coordinator_uuid_(std::move(coordinator_uuid)),
        hosts_(std::move(hosts)) {}

  // Adds what other parts of the coordinator know to a cluster's status.
  using StatusFiller =
      std::function<void(const v1::GetStatusRequest& request, const ClusterView& view, v1::ClusterStatus* status)>;
  void set_status_filler(StatusFiller filler) { status_filler_ = std::move(filler); }

  // Reads the stored descriptions; before any agent connects.
  absl::Status Open();

  // The worst clusters are chosen and counted among those for which `may_look_at` is true. The caller still has to
  // remove the other clusters from any other answer.
  using ClusterFilter = std::function<bool(const std::string& cluster)>;
  absl::Status GetStatus(const ClusterFilter& may_look_at, const v1::GetStatusRequest& request,
                         v1::GetStatusResponse* response);
  // Has the hosts look again first; what could not be read again is shown with its age.
  void Discover(const v1::DiscoverRequest& request, v1::DiscoverResponse* response, Done done);
  // Has every host look again first.
  void Verify(const v1::VerifyRequest& request, v1::VerifyResponse* response, Done done);

  // Where agents of this cluster refuse this coordinator, which is to take over: makes it newer than what they have
  // obeyed, so that they take its commands when they connect next.
  absl::Status Outrank(const std::string& cluster);

 private:
  // Has the load balancers read their counts, which a later request for the status then finds in the view.
  void RequestClientCounts(v1::GetStatusResponse* response);
  absl::Status AddClusters(const ClusterFilter& may_look_at, const v1::GetStatusRequest& request,
                           const std::string& only, v1::GetStatusResponse* response);
  void FinishDiscover(const std::string& cluster, absl::Time since, const JavaUnits& java,
                      v1::DiscoverResponse* response) const;
  // Calls `done` when the hosts that count requests have been read since then, or have not answered in time.
  void AwaitBalancers(const std::string& cluster, absl::Time since, FreshLook::Done done);
  // Asks through the load balancers on a thread of its own, then answers.
  void FinishVerify(const std::string& cluster, absl::Time since, v1::VerifyResponse* response, Done done);

  AgentDesk& agents_;
  FreshLook& look_;
  const ClusterClaims& claims_;
  FleetStore& store_;
  const std::string coordinator_uuid_;
  const std::function<v1::GetCoordinatorHostsResponse()> hosts_;
  StatusFiller status_filler_ = [](const v1::GetStatusRequest&, const ClusterView&, v1::ClusterStatus*) {};
  SideThreads asking_{core_};
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_FLEET_FLEET_DESK_H_
