// Looks after what outlives its operation: takes it out of the clusters' CIBs.
// The leases and bans of a quarantine belong to the ReadmissionController.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROLLING_STRAY_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROLLING_STRAY_DESK_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "common/clock.h"
#include "coordinator/fleet/registry.h"
#include "coordinator/journal/journal.h"
#include "coordinator/server/agent/agents.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. Whoever writes back a whole configuration that was read while an
// operation ran, as many pcs commands do, brings back its lock, which keeps the next one out, and its rules, which keep
// instances off their nodes. What the journal does not know to have ended is nobody's business here: another
// coordinator's, or under way.
class StrayDesk {
 public:
  // These connect it to the rest of the coordinator, or to the simulation.
  struct Hooks {
    // This calls `call` on the core thread after the delay.
    std::function<void(absl::Duration delay, std::function<void()> call)> post;
    // This returns the id of the operation or change that has the cluster, or "".
    std::function<std::string(const std::string& cluster)> holder;
    std::function<void(const std::string& cluster, const std::string& host, const std::string& text)> add_event;
  };

  // Everything that is passed by reference has to outlive it.
  StrayDesk(const Registry& registry, const Clock& clock, Agents& agents, Journal& journal, Hooks hooks)
      : registry_(registry), clock_(clock), agents_(agents), journal_(journal), hooks_(std::move(hooks)) {}

  // The cluster's view has changed. Decides nothing before it returns.
  void OnChanged(const std::string& cluster) { Schedule(cluster, absl::ZeroDuration()); }

 private:
  struct Removal {
    bool under_way = false;
    absl::Time since = absl::InfinitePast();
  };
  using EntryKey = std::pair<std::string, std::string>;  // cluster and entry

  void Schedule(const std::string& cluster, absl::Duration delay);
  void Step(const std::string& cluster);
  // Reads the CIB again or removes the entry, as long as it is there.
  void Pursue(const v1::CibEntryFact& entry, const std::string& operation, absl::Time ended, const ClusterView& view);
  void Remove(const v1::CibEntryFact& entry, const std::string& operation, const ClusterView& view);
  // InfiniteFuture: it has not, or is none of this coordinator's.
  absl::Time EndOf(const std::string& operation) const;

  const Registry& registry_;
  const Clock& clock_;
  Agents& agents_;
  Journal& journal_;
  const Hooks hooks_;
  // At most one step is scheduled for each cluster and delay.
  std::set<std::pair<std::string, absl::Duration>> scheduled_;
  std::map<EntryKey, Removal> removals_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROLLING_STRAY_DESK_H_
