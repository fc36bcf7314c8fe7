// Tells Pacemaker of failed instances at once, where the description asks for it.
#ifndef JETTYFLEET_COORDINATOR_SERVER_RECOVER_RECOVER_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_RECOVER_RECOVER_DESK_H_

#include <functional>
#include <map>
#include <string>

#include "common/clock.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/fleet/registry.h"
#include "coordinator/recover/recover_watch.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/change/change_desk.h"
#include "coordinator/server/event/event_log.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. What it tells is journaled before it leaves, as the acts of operations
// are.
class RecoverDesk {
 public:
  // All are borrowed and outlive it.
  RecoverDesk(CoreLoop& core, Registry& registry, Agents& agents, ChangeDesk& changes, const Clock& clock,
              const ClusterClaims& claims, EventLog& events)
      : steps_(core, std::bind_front(&RecoverDesk::Step, this)),
        registry_(registry),
        agents_(agents),
        changes_(changes),
        clock_(clock),
        claims_(claims),
        events_(events) {}

  // The cluster's view has changed. Decides nothing before it returns.
  void OnChanged(const std::string& cluster) { steps_.Post(cluster); }

 private:
  struct Watched {
    RecoverWatch watch;
    bool tells = false;  // of one failure
  };

  void Step(const std::string& cluster);
  void Tell(const ClusterView& view, const RecoverWatch::Failure& failure, absl::Time now);

  PostOnce steps_;
  Registry& registry_;
  Agents& agents_;
  ChangeDesk& changes_;
  const Clock& clock_;
  const ClusterClaims& claims_;
  EventLog& events_;
  std::map<std::string, Watched> clusters_;
  absl::Time stepped_at_ = absl::InfinitePast();
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_RECOVER_RECOVER_DESK_H_
