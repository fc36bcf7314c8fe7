// One run: a cluster, its agents, its load balancers, a coordinator that dies and comes back, and a seed's share of
// trouble. An operation runs in it, or another change of the cluster. Everything that happens goes into a history.
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_WORLD_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_WORLD_H_

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "coordinator/releases/plan.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "tests/simulation/change_watch.h"
#include "tests/simulation/event_queue.h"
#include "tests/simulation/history.h"
#include "tests/simulation/sim_address.h"
#include "tests/simulation/sim_agent.h"
#include "tests/simulation/sim_application.h"
#include "tests/simulation/sim_balancers.h"
#include "tests/simulation/sim_changes.h"
#include "tests/simulation/sim_cluster.h"
#include "tests/simulation/sim_coordinator.h"
#include "tests/simulation/sim_setup.h"
#include "tests/testing/journal/memory_journal.h"
#include "tests/testing/journal/memory_note_store.h"

namespace jettyfleet {

// Ids made of it that are short enough cost no allocation.
inline constexpr char kSimOperation[] = "d1";

class SimWorld {
 public:
  explicit SimWorld(const SimSetup& setup);

  // Runs the operation or the change until it has ended, or nobody is left to end it, and then until everything of ours
  // must be over.
  void Run();
  // Lets time pass without beginning an operation. A SimOperator uses this in place of Run.
  void RunFor(absl::Duration duration);

  // The scenario's time begins here; faults are timed from it.
  static absl::Time Start();
  EventQueue& events() { return events_; }
  Chance& chance() { return chance_; }
  SimCluster& cluster() { return cluster_; }
  SimBalancers& balancers() { return balancers_; }
  // Returns the HAProxy on lb-01, which a site with a check port does not have.
  SimBalancer& balancer() { return *balancers_.haproxies().at(kSimBalancer); }
  const SimSetup& setup() const { return setup_; }
  SimAgent& agent(const std::string& host) { return *agents_.at(host); }
  // As SimSetup::others has them.
  std::size_t others() const { return others_.size(); }
  SimApplication& other(std::size_t index) { return *others_.at(index).application; }
  const std::map<std::string, std::unique_ptr<SimAgent>>& agents() const { return agents_; }
  MemoryJournal& journal() { return journal_; }
  absl::StatusOr<Operation> ReadOperation(const std::string& id) const;
  // Calls the product's PlanRelease with the coordinator's view and the journal.
  absl::StatusOr<ReleasePlan> PlanWithProduct(const ReleaseRequest& request);

  struct Backup {
    std::size_t records = 0;
    std::map<std::string, std::string> notes;
  };
  Backup MakeBackup() const;
  // Stops the coordinator, and starts another one from the backup.
  void RestoreBackup(const Backup& backup);

  ChangeWatch& change_watch() { return change_watch_; }
  History& history() { return history_; }
  const History& history() const { return history_; }
  // The one that lives, or died last.
  SimCoordinator& coordinator() { return *coordinators_.back(); }
  // Time limits that come from the site, and all that a schedule sets, are filled in when the operation begins.
  v1::DrillSpec& spec() { return spec_; }
  const v1::ClusterDescription& description() const { return description_; }
  Trouble& trouble() { return setup_.trouble; }
  bool has_ended() const { return has_ended_; }
  v1::OperationState outcome() const { return OutcomeOf(kSimOperation); }
  // Of the rollback that follows a failed rollout by itself, or that an operator asks for after one that had passed;
  // running: there was none.
  v1::OperationState rollback_outcome() const { return OutcomeOf(FollowingRollbackId(kSimOperation)); }

  // Of SimSetup::change, or of the drain before it where that went wrong; nullopt: it has not ended.
  const std::optional<absl::Status>& change_ended() const { return change_ended_; }
  // Durable boundaries that the run has passed.
  int appends() const { return appends_; }

  // Faults.
  // The operator aborts the operation or the change.
  void Abort();
  void KillCoordinator(absl::Duration down);
  // At the `count`th append from now on: before or after the batch is durable.
  void KillAtAppend(int count, bool before, absl::Duration down);
  // At the `count`th append from now on, durable, the coordinator loses its connections to all agents, and lives.
  void CutOffAfterAppend(int count, absl::Duration lasts);
  // Somebody sets the clock of the coordinator's host.
  void StepClock(absl::Duration by);
  void CrashNode(const std::string& node, absl::Duration boot_after);
  void RebootNode(const std::string& node, absl::Duration boot_after);
  // If the operation has not touched the node yet, its instance dies, and Pacemaker restarts it.
  void CrashUntouchedInstance(const std::string& node);
  // Nodes that somebody else puts into the cluster, with an agent, or takes out of it. The description knows of
  // neither.
  void AddNode();
  void RemoveNode(const std::string& node, bool agent_too);
  // The journal's disk is full: for a while, or for ever.
  void FillDisk(MemoryJournal::Room room, absl::Duration how_long);

 private:
  void AddAgent(const std::string& host);
  void AddApplication(int nodes);
  v1::OperationState OutcomeOf(const std::string& operation_id) const;
  void AddAddress();
  void PlanAlert();
  void PlanDatabaseOutage();
  void PlanSlowHealthChecks();
  void PlanSiteData();
  void SetAlert(const std::string& firing);
  // The operator runs `node back` after `delay`, and again until the node's agent is connected.
  void PlanNodeBack(const std::string& node, absl::Duration delay);
  void NoteAllowedReleases();
  void NoteLeasesOfUndoneChange();
  void BeginOperation();
  void RunOperation();
  void RunChange();
  void BeginChange();
  void EndChange(const absl::Status& status, bool lock_given_up);
  void OnUnitChanged(const std::string& node);
  void StartCoordinator();
  void BuryIfDead();
  void Bury(absl::Duration down);
  void OnChanged();
  // The same of the further applications; `down`: nodes that are down by our hand.
  void NoteOthers(const std::set<std::string>& down);
  // Nodes that may stay out of rotation for a while after that end: a rollback would follow, or a task ran there.
  std::set<std::string> NodesLeftOut(const v1::OperationEnded& ended) const;
  // True while the run goes on with a rollback that has just begun, or is still due.
  bool TakesBack();
  void CheckTakenBack();
  void CheckReplay();
  void CheckLeftOver(const std::string& when, bool lock_too, const std::set<std::string>& kept_out);
  void CheckNodesLeft(const std::string& when, bool records_too, const std::set<std::string>& kept_out);
  bool HasEndedUnwritten();
  void OnDurable(std::span<const v1::JournalRecord> records);

  SimSetup setup_;
  EventQueue events_;
  SettableClock clock_;
  Chance chance_;
  History history_;
  SimCluster cluster_;
  SimBalancers balancers_;
  ChangeWatch change_watch_{this};
  std::unique_ptr<SimAddress> address_;
  struct Other {
    std::unique_ptr<SimApplication> application;
    std::set<std::string> kept_from;
    std::set<std::string> whole;
  };
  std::vector<Other> others_;
  MemoryJournal journal_;
  MemoryNoteStore notes_;
  std::map<std::string, std::unique_ptr<SimAgent>> agents_;
  // The dead ones stay: events of theirs may still be queued.
  std::vector<std::unique_ptr<SimCoordinator>> coordinators_;
  v1::ClusterDescription description_;
  v1::DrillSpec spec_;
  bool drains_first_ = false;  // the drain that the change follows has not ended
  std::optional<absl::Status> change_ended_;
  v1::RestoreResponse restored_;
  bool change_is_aborted_ = false;
  std::string alert_;
  uint64_t epoch_ = 0;
  int appends_ = 0;
  bool burying_ = false;
  bool has_ended_ = false;
  bool never_began_ = false;
  bool takes_back_ = false;  // the rollback has begun
  absl::Time takes_back_at_ = absl::InfiniteFuture();
  absl::Time ended_at_ = absl::InfiniteFuture();
  // These nodes were down or cut off from the cluster when their turn in the rollback ended.
  std::set<std::string> missed_by_rollback_;
  // The failed actions of these nodes are not the operation's.
  std::set<std::string> crashed_by_itself_;
  std::set<std::string> down_;
  std::set<std::pair<std::string, std::string>> without_instance_;  // resource and node
  std::set<std::string> switched_;  // nodes whose archive was to be changed
  std::set<std::string> rebooted_by_others_;  // until they boot: whoever does that asks nobody
  std::set<std::string> kept_from_;
  std::set<std::string> away_;
  std::set<std::string> answering_;
  std::set<std::string> whole_;
  std::set<std::string> exposed_;
  std::map<std::string, std::string> serving_;  // nodes that clients are sent to, and the archive that they get
  struct Death {
    int count;
    bool before;
    absl::Duration down;
  };
  std::optional<Death> death_;
  std::optional<Death> cut_off_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_WORLD_H_
