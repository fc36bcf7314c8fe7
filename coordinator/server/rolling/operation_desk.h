// Operations: starting, stepping, watching, resuming them.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROLLING_OPERATION_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROLLING_OPERATION_DESK_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/claim/cluster_claims.h"
#include "coordinator/journal/journal.h"
#include "coordinator/journal/stores.h"
#include "coordinator/probe/traffic_probe.h"
#include "coordinator/rolling/duration/estimate.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rpc/response_stream.h"
#include "coordinator/server/agent/agent_desk.h"
#include "coordinator/server/desk.h"
#include "coordinator/server/rolling/operation_runner.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

class OperationDesk : public Desk {
 public:
  using ProbeFactory = std::function<std::unique_ptr<TrafficProbe>()>;
  using WatchStream = ResponseStream<v1::WatchOperationResponse>;

  // Told of every operation that has begun, was taken up or has ended; of the latter when the next may begin.
  using Follower = std::function<void(const Operation& operation)>;

  OperationDesk(const Desk& desk, AgentDesk& agents, Journal& journal, HistoryStore& history, ClusterClaims& claims,
                ProbeFactory make_probe);
  ~OperationDesk();

  // Before anything else.
  void set_follower(Follower follower) { follower_ = std::move(follower); }

  // Told after each step of an operation, however small.
  using Onlooker = std::function<void(const Operation& operation, const ClusterView& view)>;
  void set_onlooker(Onlooker onlooker) { onlooker_ = std::move(onlooker); }

  // Fills in what speaks against an operation's next node besides what its view shows.
  using Adviser = std::function<void(const Operation& operation, const ClusterView& view, OperationInput* input)>;
  void set_adviser(Adviser adviser) { adviser_ = std::move(adviser); }

  // Returns which versions the rollout of an archive replaces, and by which.
  using VersionSource = std::function<v1::VersionChange(const ClusterView& view, const v1::DrillSpec& spec)>;
  void set_version_source(VersionSource source) { version_source_ = std::move(source); }

  // Reads the journal and takes up what had begun and not ended. Before any agent connects.
  absl::Status Resume(const std::string& coordinator_uuid, uint64_t epoch);

  // Returns a message for each cluster whose unfinished operation could not be resumed, until its next one begins.
  const std::map<std::string, std::string>& set_aside() const { return set_aside_; }

  // `spec` names its cluster and says who and why; what else is left out is filled in. It begins under `*operation_id`
  // where that is not empty, else under a new one.
  absl::Status Start(v1::DrillSpec spec, std::string* operation_id);
  // The same for an operation that follows from another: `spec` is complete, and its agents may not be heard yet.
  absl::Status StartFollowing(const v1::DrillSpec& spec, const std::string& operation_id);
  // It rests before its next node, or goes on with it. NOT_FOUND: it is not running.
  absl::Status SetPause(const std::string& operation_id, bool pause, const std::string& who, const std::string& why);
  void Watch(const std::string& cluster, const std::string& operation_id, std::shared_ptr<WatchStream> stream);
  // The cluster it names is known, or it names none.
  absl::Status List(const v1::ListOperationsRequest& request, v1::ListOperationsResponse* response) const;
  // For the coordinator's own questions, whose answers have no limit of bytes: the newest operations whose order is
  // `wanted`, the newest last. An empty cluster: all.
  absl::Status Recall(const std::string& cluster, const std::function<bool(const v1::DrillSpec&)>& wanted,
                      v1::ListOperationsResponse* response) const;
  // An empty id: the cluster's newest.
  absl::Status Get(const std::string& cluster, const std::string& operation_id, v1::OperationReport* report) const;
  // The same with the traffic second by second.
  absl::Status GetWithSeconds(const std::string& cluster, const std::string& operation_id,
                              v1::OperationReport* report) const;
  // The operation of that id as its records tell it; NotFound where there is none on `cluster` (empty: any).
  absl::Status Replay(const std::string& cluster, const std::string& operation_id, Operation* operation) const;
  // By cluster: the id of its newest operation that began since then and whose order is `wanted`.
  absl::StatusOr<std::map<std::string, std::string>> Newest(absl::Time since,
                                                            bool (*wanted)(const v1::DrillSpec&)) const;
  // Estimates a planned operation's duration from the cluster's latest ones of the same kind.
  v1::DurationEstimate Estimate(const v1::DrillSpec& spec, const PlannedVisits& visits) const;

  // The clock was set back while drills and rollouts run.
  void OnClockSetBack();

  // The drill or rollout; empty when none runs.
  std::string RunningOn(const std::string& cluster) const;

  // Returns the cluster's operation if it is paused and has no node out, and otherwise null.
  const Operation* FindPaused(const std::string& cluster) const;
  // Returns what the cluster's running operation is waiting for.
  std::vector<v1::Wait> CurrentWaits(const std::string& cluster) const;

  void OnChanged(const std::string& cluster);

 private:
  struct Running;

  absl::StatusOr<ClusterClaims::Claim> TakeCluster(const v1::DrillSpec& spec, const std::string& operation_id);
  absl::Status Begin(v1::DrillSpec spec, const std::string& operation_id, ClusterClaims::Claim claim);
  // Does what Get does, but does not search the journal for a rollback.
  absl::Status ReadReport(const std::string& cluster, const std::string& operation_id,
                          v1::OperationReport* report) const;
  void Tick(const std::string& cluster);
  void Tell(Running* running);
  v1::OperationReport ReportOf(const Running& running) const;
  // nullptr: it does not run.
  Running* FindRunning(const std::string& operation_id) const;

  AgentDesk& agents_;
  Journal& journal_;
  HistoryStore& history_;
  ClusterClaims& claims_;
  const ProbeFactory make_probe_;
  Follower follower_ = [](const Operation&) {};
  Onlooker onlooker_ = [](const Operation&, const ClusterView&) {};
  Adviser adviser_ = [](const Operation&, const ClusterView&, OperationInput*) {};
  VersionSource version_source_ = [](const ClusterView&, const v1::DrillSpec& spec) { return spec.versions(); };
  std::map<std::string, std::unique_ptr<Running>> running_;  // by cluster
  std::map<std::string, std::string> set_aside_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROLLING_OPERATION_DESK_H_
