// Brings nodes up to date that were off during a rollout, or joined since, and that the cluster's own rule holds back.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROLLING_CATCH_UP_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROLLING_CATCH_UP_DESK_H_

#include <functional>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/rolling/rollout/catch_up.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/desk.h"
#include "coordinator/server/event/event_log.h"

namespace jettyfleet {

struct CatchUpPauses {
  // Views change several times a second; a node that has just booted can wait this long.
  absl::Duration look = absl::Seconds(2);
  // Between two questions to the DC, while it and a node's own agent tell different things of its instance.
  absl::Duration ask_again = absl::Seconds(5);
};

// Core thread only; owned by the Coordinator. It begins an operation for each such node and leaves the rest to that;
// one that did not help is begun again after a while.
class CatchUpDesk : public Desk {
 public:
  // Begins the operation; `done` says whether it has begun, and why not.
  using BeginOne = std::function<void(const std::string& cluster, const HeldBackNode& node, Done done)>;

  CatchUpDesk(const Desk& desk, Agents& agents, const ClusterClaims& claims, EventLog& events, BeginOne begin,
              CatchUpPauses pauses = {})
      : Desk(desk), agents_(agents), claims_(claims), events_(events), begin_(std::move(begin)), pauses_(pauses) {}

  // The cluster's view has changed. Decides nothing before it returns.
  void OnChanged(const std::string& cluster) { steps_.Post(cluster, pauses_.look); }

  // Ends the wait after an attempt that did not help. Returns false if the node is not waiting for a catch-up.
  bool TryAgain(const std::string& cluster, const std::string& node);

 private:
  void Step(const std::string& cluster);
  void Begin(const std::string& cluster, const HeldBackNode& node);

  Agents& agents_;
  const ClusterClaims& claims_;
  EventLog& events_;
  const BeginOne begin_;
  const CatchUpPauses pauses_;
  PostOnce steps_{core_, std::bind_front(&CatchUpDesk::Step, this)};
  // For when the DC may know more: the view may not change again by itself.
  PostOnce later_{core_, std::bind_front(&CatchUpDesk::OnChanged, this)};
  std::map<std::string, absl::Time> read_;   // by cluster: when its DC was asked
  std::map<std::string, absl::Time> tried_;  // by cluster, node and release
  absl::Time stepped_at_ = absl::InfinitePast();
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROLLING_CATCH_UP_DESK_H_
