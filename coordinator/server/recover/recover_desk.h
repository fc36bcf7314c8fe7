// Tells Pacemaker of failed instances at once, where the description asks for it.
#ifndef JETTYFLEET_COORDINATOR_SERVER_RECOVER_RECOVER_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_RECOVER_RECOVER_DESK_H_

#include <functional>
#include <map>
#include <string>

#include "coordinator/claim/cluster_claims.h"
#include "coordinator/recover/recover_watch.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/change/change_desk.h"
#include "coordinator/server/desk.h"
#include "coordinator/server/event/event_log.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. What it tells is journaled before it leaves, as the acts of operations
// are.
class RecoverDesk : public Desk {
 public:
  RecoverDesk(const Desk& desk, Agents& agents, ChangeDesk& changes, const ClusterClaims& claims, EventLog& events)
      : Desk(desk),
        steps_(core_, std::bind_front(&RecoverDesk::Step, this)),
        agents_(agents),
        changes_(changes),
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
  Agents& agents_;
  ChangeDesk& changes_;
  const ClusterClaims& claims_;
  EventLog& events_;
  std::map<std::string, Watched> clusters_;
  absl::Time stepped_at_ = absl::InfinitePast();
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_RECOVER_RECOVER_DESK_H_
