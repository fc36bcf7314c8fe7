// Checks: who waits for one, the one that runs on each cluster, and its end; also those that an operation asks for.
#ifndef JETTYFLEET_COORDINATOR_SERVER_CHECK_CHECK_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_CHECK_CHECK_DESK_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "coordinator/check/judge.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/check/check_run.h"
#include "coordinator/server/desk.h"
#include "coordinator/verify/server_counters.h"
#include "proto/check.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. On each cluster one check runs at a time. Whoever asks while it runs
// waits for the next, so that the answer rests on nothing older than the question. Callers that wait with the same
// deployment targets share one check.
class CheckDesk : public Desk {
 public:
  struct Seams {
    // Blocks, on a thread of its own.
    std::function<std::vector<TrafficLook>(const std::vector<ReachQuestion>&, const std::atomic<bool>& stop)> traffic;
    // Pure. What was found, as findings.
    std::function<CheckResults(const CheckInput& input)> judge;
    // Pure. Whether they amount to a yes.
    std::function<v1::Answer(const std::vector<v1::Finding>& findings)> overall;
  };

  CheckDesk(const Desk& desk, Agents& agents, Seams seams) : Desk(desk), agents_(agents), seams_(std::move(seams)) {}

  // `cluster` is known to the registry. `done` is called once, with RESOURCE_EXHAUSTED where too many wait already;
  // till then `response` must stay. The result names the caller in Cancel.
  uint64_t Check(const std::string& cluster, const v1::CheckRequest& request, v1::CheckReport* response, Done done);

  // Of everything that a check looks at only the hosts themselves, for `take`, which is called once; with nullptr where
  // too many wait already. `targets` are the paths that a deployment replaces. They may add to what is inspected, so
  // only callers with the same targets share a check.
  using Take = std::function<void(const CheckInput* input)>;
  void LookAtDirectories(const std::string& cluster, std::vector<std::string> targets, Take take);

  // The caller waits no more; its `done` is called with CANCELLED, unless it has been called. A check for which nobody
  // waits ends as soon as its markers are gone.
  void Cancel(uint64_t caller);

  void OnChanged(const std::string& cluster) { Step(cluster); }
  bool idle() const { return clusters_.empty(); }

 private:
  struct Waiter {
    uint64_t caller = 0;
    bool rehash = false;
    bool diff = false;
    v1::CheckReport* response = nullptr;
    Done done;
    absl::Time asked_at;
    Take take = nullptr;  // instead of a report
    std::vector<std::string> targets = {};
  };
  struct Running {
    std::unique_ptr<CheckRun> run;
    std::vector<Waiter> waiters;
    bool traffic_begun = false;
    bool traffic_done = false;
    std::vector<TrafficLook> traffic;
    absl::Time traffic_began_at;
    ServerCounters counters_before;
    // This is set while the counters are read again, after the last request.
    std::optional<absl::Time> traffic_ended_at;
    // Remedies are tried one at a time, and only while a finding waits for one.
    google::protobuf::RepeatedPtrField<v1::RemedyTrial> trials;
    bool trial_pending = false;
    std::optional<absl::Time> trials_end_at;
  };
  struct Cluster {
    std::unique_ptr<Running> running;  // null: none
    std::vector<Waiter> waiters;       // for the next
    uint64_t ticking = 0;              // which timer is its own
  };

  uint64_t Await(const std::string& cluster, Waiter waiter);
  void Begin(Cluster* cluster);
  void Tick(const std::string& name, uint64_t ticking);
  void Step(const std::string& name);
  void AskTraffic(const std::string& name, Running* running);
  void AwaitCounters(const std::string& name, Running* running);
  void Answer(const std::string& name, Running* running);
  // Returns false if the trial was not started, and the check has to be answered without it.
  bool StartTrial(const std::string& name, const v1::Remedy& remedy, Running* running);

  Agents& agents_;
  const Seams seams_;
  uint64_t next_caller_ = 1;
  uint64_t next_ticking_ = 1;
  std::map<std::string, Cluster> clusters_;
  SideThreads asking_{core_};
};

// Whether nodes have directories of their own where an operation takes that for granted.
// Core thread only; owned by the Coordinator.
class OwnDirectories {
 public:
  // All three are borrowed and outlive it.
  OwnDirectories(Registry& registry, CheckDesk& checks, const Clock& clock)
      : registry_(registry), checks_(checks), clock_(clock) {}

  struct Proof {
    std::string problem;                // what speaks against the operation, in one line; empty: nothing that was seen
    std::vector<std::string> replaced;  // nodes on which somebody has replaced what was rolled out last
    // This says why a shared directory may have been missed. The operation's gate waits while it is set.
    std::string unknown = "";
  };
  // `done` is called once on the core. `spec` names a known cluster.
  void Prove(const v1::DrillSpec& spec, std::function<void(Proof)> done);

  // The same for the gates of one that runs, to be asked again and again. nullopt: it is not known yet, and a
  // test that has left it unknown is repeated.
  std::optional<std::string> Against(const Operation& operation);

 private:
  struct Found {
    std::string operation;
    std::optional<std::string> problem;
    absl::Time next_test_at = absl::InfinitePast();
  };

  Registry& registry_;
  CheckDesk& checks_;
  const Clock& clock_;
  std::map<std::string, Found> found_;  // by cluster
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_CHECK_CHECK_DESK_H_
