// Drives every change of a cluster but the visits of operations: takes the cluster, records, steps, aborts and ends it.
#ifndef JETTYFLEET_COORDINATOR_SERVER_CHANGE_CHANGE_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_CHANGE_CHANGE_DESK_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/change/change.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/journal/journal.h"
#include "coordinator/journal/records.h"
#include "coordinator/probe/reach_check.h"
#include "coordinator/probe/traffic_probe.h"
#include "coordinator/server/agent/agents.h"
#include "coordinator/server/desk.h"
#include "coordinator/server/outlet/change_outlet.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

inline RecordHead HeadOf(const ActBook& book, absl::Time now) {
  return {now, book.id, book.cluster, book.who, book.why};
}

// Core thread only; owned by the Coordinator. A change goes on when nobody watches it any more.
class ChangeDesk : public Desk {
 public:
  using ProbeFactory = std::function<std::unique_ptr<TrafficProbe>()>;

  struct Order {
    ActBook book;  // the change's id, its cluster, who asked for it and why
    std::unique_ptr<ChangeRun> run;
    // Made durable before its first step. Empty: it was recorded before, or its actions say all.
    std::vector<v1::JournalRecord> began;
    // Makes the record of its end; nullptr: it has none.
    v1::JournalRecord (*end_record)(const RecordHead& head, const absl::Status& status) = nullptr;
    // This has to succeed before its first step, too.
    std::function<absl::Status()> accept = [] { return absl::OkStatus(); };
    bool looks_first = false;  // every host is read again before its first step
    bool may_be_aborted = true;
    std::function<void(const v1::RouteProgress& line)> say = [](const v1::RouteProgress&) {};
    // The cluster is free again; the run lives until this returns.
    std::function<void(const absl::Status& status)> ended;
  };

  ChangeDesk(const Desk& desk, Agents& agents, FreshLook& look, Journal& journal, ClusterClaims& claims,
             ProbeFactory make_probe);

  // On an error nothing has begun, and `ended` is not called: another operation holds the cluster
  // (FailedPrecondition), or the journal took no record.
  absl::Status Begin(Order order);

  // `jettyfleet restore CLUSTER`: has everything of ours ended there, whoever left it. `cluster` is known, and no other
  // operation may hold it. `done` is called when every undo has been answered, after a minute at the latest; `response`
  // lives until then.
  void Restore(const std::string& cluster, const std::string& who, const std::string& why, bool take_over,
               v1::RestoreResponse* response, Done done);

  // An operator ("WHO", "WHO: WHY") wants what runs on the cluster to end.
  void Abort(const std::string& cluster, const std::string& by);

  void OnChanged(const std::string& cluster) { Step(cluster); }

 private:
  struct Running {
    Running(Order ordered, ClusterClaims::Claim taken, ChangeDesk* desk);

    Order order;
    ClusterClaims::Claim claim;
    Change change;
    ChangeOutlet outlet;
    absl::Status unsent;
    std::unique_ptr<TrafficProbe> probe;  // of the clients that it wanted last
    absl::Status probe_status;
    std::optional<WalkAnswer> walked;  // since its last step
  };

  void Tick(const std::string& cluster, const std::string& id);
  void RecordEnd(const Order& order, const absl::Status& status);
  void Step(const std::string& cluster);
  void End(const std::string& cluster, const absl::Status& status);
  // On a thread of its own.
  void Walk(const std::string& cluster, WalkOrder order);
  void Traffic(const TrafficCommand& command, Running* running);

  Agents& agents_;
  FreshLook& look_;
  Journal& journal_;
  ClusterClaims& claims_;
  const ProbeFactory make_probe_;
  std::map<std::string, std::unique_ptr<Running>> running_;  // by cluster
  SideThreads walking_{core_};
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_CHANGE_CHANGE_DESK_H_
