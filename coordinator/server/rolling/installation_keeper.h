// Keeps the release marks in the CIB from outliving the disk that they describe. A node without its marks cannot start
// an instance until a catch-up has verified or installed the release (catch_up_desk.h).
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROLLING_INSTALLATION_KEEPER_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROLLING_INSTALLATION_KEEPER_H_

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/journal/journal.h"
#include "coordinator/journal/stores.h"
#include "coordinator/rolling/rollout/catch_up.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/desk.h"
#include "coordinator/server/event/event_log.h"

namespace jettyfleet {

// It runs on the core thread only. It removes the marks of a node whose disk may be replaced, because a person has
// taken it out or it has been gone for minutes, and of a node whose agent reports another installation. If that node
// runs an instance already, its release is verified instead.
class InstallationKeeper : public Desk {
 public:
  // Calls `done` with OK if the node has the release. Otherwise it starts to replace it, and says so in the error.
  using Verify = std::function<void(const std::string& cluster, const HeldBackNode& release, Done done)>;

  InstallationKeeper(const Desk& desk, Agents& agents, Journal& journal, NoteStore& notes, const ClusterClaims& claims,
                     EventLog& events, Verify verify)
      : Desk(desk),
        agents_(agents),
        journal_(journal),
        notes_(notes),
        claims_(claims),
        events_(events),
        verify_(std::move(verify)) {}

  absl::Status Open();
  // Schedules a look at the cluster, whose view has changed.
  void OnChanged(const std::string& cluster) { steps_.Post(cluster); }
  // Verifies again at once, because a rollout may have replaced a wrong release.
  void OnOperationPassed(const std::string& cluster);

  // Returns true if the node lacks its mark only because it was away: it has missed no rollout, and is the same
  // installation.
  bool HasMissedNothing(const std::string& cluster, const HeldBackNode& node) const;

 private:
  struct Node {
    absl::Time gone_since = absl::InfiniteFuture();
    bool is_busy = false;
    absl::Time next_try = absl::InfinitePast();
    // This maps each resource to the installation on which its release was verified.
    std::map<std::string, std::string> verified;
  };

  void Step(const std::string& cluster);
  bool IsReinstalled(const std::string& cluster, const HostView& host);
  void Trust(const std::string& cluster, const HostView& host);
  // These two return true if the node has to be looked at again.
  bool HandleReinstalled(const ClusterView& view, const HostView& host, Node* node);
  bool HandleAbsence(const ClusterView& view, const v1::ClusterNodeFact& member, Node* node);
  bool MayAct(const std::string& cluster, const Node& node) const;
  void RemoveMarks(const ClusterView& view, const HeldBackNode& release, const std::string& why, Node* node);

  Agents& agents_;
  Journal& journal_;
  NoteStore& notes_;
  const ClusterClaims& claims_;
  EventLog& events_;
  const Verify verify_;
  PostOnce steps_{core_, std::bind_front(&InstallationKeeper::Step, this)};
  PostOnce later_{core_, std::bind_front(&InstallationKeeper::OnChanged, this)};
  // This has the installation that each node's marks describe, by CLUSTER/NODE.
  std::map<std::string, std::string> trusted_;
  // The keys are cluster and node. Entries are never removed, because answers point to them.
  std::map<std::string, std::map<std::string, Node>> nodes_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROLLING_INSTALLATION_KEEPER_H_
