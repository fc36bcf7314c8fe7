// The coordinator's process with the real registry, runner, engine and changes in it: it can die at any durable
// boundary, and then nothing that it still does has an effect.
#ifndef JETTYFLEET_TESTS_SIMULATION_SIM_COORDINATOR_H_
#define JETTYFLEET_TESTS_SIMULATION_SIM_COORDINATOR_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "coordinator/change/change.h"
#include "coordinator/core/steady_clock.h"
#include "coordinator/fleet/registry.h"
#include "coordinator/rolling/real_traffic/real_traffic_watch.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/outlet/change_outlet.h"
#include "coordinator/server/readmission/controller.h"
#include "coordinator/server/rolling/operation_runner.h"
#include "coordinator/server/rolling/stray_desk.h"
#include "tests/simulation/event_queue.h"
#include "tests/simulation/history.h"
#include "tests/simulation/sim_agent.h"
#include "tests/testing/journal/memory_journal.h"

namespace jettyfleet {

inline constexpr char kSimCluster[] = "sim";
inline constexpr char kSimCoordinator[] = "coordinator-uuid";

// Bugs that can be planted in an operation and in every other kind of change alike.
struct SimBugs {
  std::function<void(ClusterView* view)> see;      // what it is led to believe
  std::function<bool(v1::Action* action)> tamper;  // on its way; false: it is called done, and nobody has done it
  bool forgets_actions = false;                    // the journal says that it has kept them, and has not
  bool stands_still = false;                       // nothing is decided
};

class SimCoordinator final : public Dispatcher, public AgentsPeer, public Agents {
 public:
  SimCoordinator(EventQueue* events, const Clock* clock, History* history, MemoryJournal* journal,
                 std::map<std::string, std::unique_ptr<SimAgent>>* agents, SimBalancers* balancers,
                 const SimCluster* cluster, const v1::ClusterDescription& description, uint64_t epoch,
                 const std::string& own_node, OperationRunner::Decider decide);

  // Starts a drill, or takes up what the journal has unfinished.
  absl::Status Begin(const std::string& operation_id, const v1::DrillSpec& spec);
  absl::Status Resume();
  // Starts the owner of held nodes. Call it before Resume. `notes` has to outlive the coordinator.
  absl::Status StartReadmission(NoteStore* notes, ReadmissionController::Decider decide);
  ReadmissionController& readmission() { return *readmission_; }
  // Returns the id of the operation or change that has the cluster, or "".
  std::string Holder() const;
  // Has every host look, and then drives a change that is no operation. `ended` is also told whether the change has
  // said that it could not release its lock.
  using ChangeEnded = std::function<void(const absl::Status& status, bool lock_given_up)>;
  void BeginChange(const std::string& id, std::unique_ptr<ChangeRun> run, ChangeEnded ended);
  // Aborts the operation or the change. Returns false if there is none.
  bool Abort(const std::string& who_why);
  // `firing` is what the site's Prometheus has against the next node. It is empty if no alert fires.
  void SetAlerts(const std::string& firing);
  void Pause(bool pause);
  // It looks at its clock every quarter of a second.
  void OnClockSet() { Dirty(); }

  // From here on nothing that it does has an effect.
  void Die() { dead_ = true; }
  absl::Time Now() const { return clock_.WallNow(); }
  bool dead() const { return dead_; }
  const OperationRunner* runner() const { return runner_.get(); }
  bool has_traffic() const { return input_.traffic.running; }
  // Resets the request that a simulated user has in progress, as the move of a virtual IP does.
  void ResetTestRequest();
  const ClusterView& view() const { return *registry_.Find(kSimCluster); }

  // How an operation rebuilt from the journal differs from the live one; empty when equal.
  std::string DifferenceFromJournal();

  void Send(const SendAction& action) override;
  void Observe(const std::string& host, const v1::Observe& facts) override { Observe(kSimCluster, host, facts); }
  void Traffic(const TrafficCommand& command) override;
  void WakeAt(const std::string& operation_id, absl::Time time) override;

  // For the changes.
  bool Ask(const std::string& cluster, const std::string& host, const v1::Action& action, absl::Duration patience,
           Answered done) override;
  void Observe(const std::string& cluster, const std::string& host, v1::Observe observe) override;

  void OnConnected(const std::string& host, uint64_t restart_sequence) override;
  void OnDisconnected(const std::string& host) override;
  void OnMessage(const std::string& host, const v1::AgentMessage& message) override;

  // Dies after so many more actions have left.
  std::optional<int> dies_after_sends;
  // While it decides, what comes in waits: the next decision takes all of it.
  absl::Duration decision_time = absl::ZeroDuration();
  // For planting a bug: sends every action twice as another one, without a record.
  bool sends_unrecorded = false;
  SimBugs bugs;
  // This returns the latest answer to alerts.stop_on, given the time of the coordinator's clock. It may be empty.
  std::function<StopOnAnswer(absl::Time now)> stop_on;

 private:
  struct Observing {
    std::string host;
    v1::Observe observe;
    absl::Time sent_at;
  };

  HostKey KeyOf(const std::string& host) const;
  void Answer(const v1::ActionResult& result);
  void Post(absl::Duration delay, std::function<void()> call);
  void PostStrayRemoval(absl::Duration delay, std::function<void()> call);
  void AddEvent(const std::string& cluster, const std::string& host, const std::string& text);
  void Dirty();
  void Step();
  void StepChange();
  // The view, as a planted bug has it.
  const ClusterView& Seen();
  // Hands the action to its agent, as a planted bug lets it.
  void Deliver(SimAgent* agent, const v1::Action& action);
  void Probe();
  void FollowOperation();
  absl::Status BeginCatchUp(const ReleaseWork& work);
  void NoteSent(const std::string& host, const v1::Action& action, bool undo);

  EventQueue* const events_;
  const SteadyClock clock_;  // over its host's
  History* const history_;
  MemoryJournal* const journal_;
  std::map<std::string, std::unique_ptr<SimAgent>>* const agents_;
  SimBalancers* const balancers_;
  const SimCluster* const cluster_;
  const OperationRunner::Decider decide_;
  Registry registry_;
  OperationInput input_;
  RealTrafficWatch real_traffic_;
  std::string alerts_;
  std::unique_ptr<OperationRunner> runner_;
  bool dead_ = false;
  bool dirty_ = false;
  absl::Time stepped_at_ = absl::InfinitePast();
  uint64_t wake_ = 0;
  uint64_t next_observe_ = 1;
  std::map<uint64_t, Observing> observing_;
  std::map<std::string, std::string> acting_;  // action id to host
  std::string window_;
  struct Question {
    std::string host;
    Answered done;
  };
  std::map<std::string, Question> questions_;  // by action id
  ClusterView believed_;
  std::unique_ptr<ReadmissionController> readmission_;
  StrayDesk strays_{registry_,
                    clock_,
                    *this,
                    *journal_,
                    {.post = std::bind_front(&SimCoordinator::PostStrayRemoval, this),
                     .holder = [this](const std::string&) { return Holder(); },
                     .add_event = std::bind_front(&SimCoordinator::AddEvent, this)}};

  struct RunningChange {
    std::string id;
    std::unique_ptr<Change> change;
    std::unique_ptr<ChangeOutlet> outlet;
    ChangeEnded ended;
    absl::Status unsent;
    std::optional<WalkAnswer> walked;
    bool lock_given_up = false;
  };
  RunningChange running_;
};

// Compares all that an operation holds, as text.
std::string DescribeOperation(const Operation& operation);

}  // namespace jettyfleet

#endif  // JETTYFLEET_TESTS_SIMULATION_SIM_COORDINATOR_H_
