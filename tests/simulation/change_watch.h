// Watches the simulated site for the three rules that hold for every kind of change. It learns from the site itself
// which nodes were changed, tested or failing, and adds each violation to the history:
//   untested    a changed node has clients before it has passed its tests
//   worse       a node keeps its clients for more than 10 s after it was found worse, while min_serving others serve
//   no-evidence a release is rolled back by default, or recorded as failed, although no changed node has failed
// The exemptions are the last resort, an expired lease, and a spare node that had no instance after its change.
#ifndef JETTYFLEET_TESTS_SIMULATION_CHANGE_WATCH_H_
#define JETTYFLEET_TESTS_SIMULATION_CHANGE_WATCH_H_

#include <map>
#include <set>
#include <string>

#include "absl/time/time.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

class SimWorld;

class ChangeWatch {
 public:
  // The world has to outlive the watch.
  explicit ChangeWatch(SimWorld* world) : world_(world) {}

  void OnRecord(const v1::JournalRecord& record);
  void OnUnitChanged(const std::string& node);
  void OnSmokeTest(const std::string& node, bool is_trial, bool has_passed);
  // Call this after every change of the cluster or of a load balancer.
  void OnSiteChanged();
  // A test has faked the failure of a changed node in the engine's input, so the site does not show it.
  void NoteFakedFailure() { has_evidence_ = true; }
  // A person has vouched for the node, with `node back --force`.
  void NoteForced(const std::string& node);

 private:
  struct NodeState {
    // The node is being stopped by a restart.
    bool is_restarting = false;
    // The cluster has no instance for the node, so there is nothing that could be tested.
    bool is_spare = false;
    bool is_changed = false;
    bool needs_health = false;
    bool needs_smoke_test = false;
    // The default smoke test has been seen to work on this node.
    bool has_passed_trial = false;
    // The node was given clients when no other node had served for a while.
    bool is_last_resort = false;
    // The node has had clients since its change, because its lease had expired.
    bool has_lease_expired = false;
    // A person has vouched for the node before its instance has started.
    bool is_forced = false;
    bool had_clients = false;
    // The node has listened without succeeding since this time.
    absl::Time unhealthy_since = absl::InfiniteFuture();
  };

  void OnChange(const std::string& node);
  void ForgetTrials();
  bool AreAllInstancesPlaced() const;
  void NoteSpareNodes();
  bool HasClients(const std::string& node) const;
  int CountOthersServing(const std::string& node) const;
  bool IsFailing(const std::string& node);
  void CheckEvidence(const std::string& what);
  void CheckRecordOfDeployment(const std::string& operation_id);
  bool IsWithdrawalPossible(const std::string& node) const;
  void WatchWorseNodes();
  void Report(const std::string& invariant, const std::string& what);

  SimWorld* const world_;
  // This is the specification of the operation that runs, or ran last.
  v1::DrillSpec spec_;
  std::map<std::string, NodeState> nodes_;
  // A changed node has failed, or an alert has fired after a change.
  bool has_evidence_ = false;
  // This maps each node that was found worse to the time since which it could have been withdrawn.
  std::map<std::string, absl::Time> worse_;
  // This maps each node to the last time at which no other node served.
  std::map<std::string, absl::Time> was_alone_at_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_CHANGE_WATCH_H_
