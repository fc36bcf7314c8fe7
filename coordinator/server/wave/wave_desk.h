// Drills and rollouts through many clusters: begins each cluster's own when its turn has come, and remembers how far it
// is.
#ifndef JETTYFLEET_COORDINATOR_SERVER_WAVE_WAVE_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_WAVE_WAVE_DESK_H_

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "coordinator/journal/stores.h"
#include "coordinator/rolling/report/operation_news.h"
#include "coordinator/server/desk.h"
#include "coordinator/server/wave/wave_store.h"
#include "coordinator/wave/fleet_run.h"
#include "proto/fleet.pb.h"
#include "proto/wave.pb.h"

namespace jettyfleet {

class WaveDesk : public Desk {
 public:
  struct Hands {
    // Fills in which content a rollout's archive is, and keeps that for `holder`.
    std::function<void(v1::DrillSpec spec, const std::string& holder,
                       std::function<void(absl::Status, v1::DrillSpec)> resolved)>
        resolve;
    std::function<void(const std::string& holder, std::vector<std::string> contents)> hold;
    std::function<void(const std::string& holder)> let_go;
    // Both begin a cluster's operation under that id.
    std::function<absl::Status(const v1::DrillSpec& spec, const std::string& id)> start;
    std::function<absl::Status(const v1::RollbackRolloutRequest& request, const std::string& who,
                               const std::string& id)>
        roll_back;
    std::function<absl::Status(const std::string& id, bool pause, const std::string& who, const std::string& why)>
        pause;
    std::function<absl::Status(const std::string& id, const std::string& by)> abort;
    // What became of an operation; NotFound: it never began.
    std::function<absl::StatusOr<v1::OperationReport>(const std::string& id)> find;
    // The operation that holds the cluster; empty: none does.
    std::function<std::string(const std::string& cluster)> holder;
    // An event of the journal that is about the whole fleet.
    std::function<void(const std::string& text)> note;
    std::function<void(const v1::FleetOperation& operation)> tell;
    // Refuses a cluster's rollout if its author may not deploy these kinds of releases at their targets.
    std::function<absl::Status(const v1::DrillSpec& spec)> judge_targets = [](const v1::DrillSpec&) {
      return absl::OkStatus();
    };
  };

  WaveDesk(const Desk& desk, NoteStore& notes, Hands hands) : Desk(desk), store_(notes), hands_(std::move(hands)) {}

  // Takes up what had begun and not ended, once the clusters' own operations have been.
  absl::Status Resume();
  void Start() { Tick(); }
  void OnOperation(const OperationNews& news);

  // `done` is called once on the core; what it answers with lives until then.
  void Plan(const v1::FleetSpec& spec, v1::PlanFleetResponse* response, Done done);
  void Start(const v1::FleetSpec& spec, std::string* id, Done done);

  absl::Status List(v1::ListFleetResponse* response) const;
  absl::Status Get(const std::string& id, v1::FleetOperation* operation) const;
  absl::Status Pause(const std::string& id, const std::string& who, const std::string& why);
  absl::Status Resume(const std::string& id, const std::string& who, const std::string& why);
  absl::Status Abort(const std::string& id, const std::string& by);
  // Takes a rollout that has ended back on every cluster that it reached.
  absl::Status RollBack(const v1::RollBackFleetRequest& request, const std::string& who, std::string* back);

 private:
  // With every cluster in its wave. InvalidArgument or FailedPrecondition, in one line, also where one cluster would
  // not take it.
  absl::StatusOr<v1::FleetOperation> Arrange(const v1::FleetSpec& spec, std::vector<std::string>* left_out) const;
  // Calls `then` with `spec`, whose archives are filled in and kept for `holder`; or else `failed`.
  void Resolve(v1::FleetSpec spec, const std::string& holder, Done failed,
               std::function<void(const v1::FleetSpec&)> then);
  absl::Status Begin(const v1::FleetOperation& operation);
  void Tick();
  void StepSoon(const std::string& id);
  void Step(FleetRun* run);
  absl::Status BeginPart(const v1::FleetOperation& operation, const v1::FleetPart& part);
  void Keep(FleetRun* run);
  void Finish(const v1::FleetOperation& ended);
  // By itself, after it has stopped at failures.
  void TakeBack(const v1::FleetOperation& ended);
  // NOT_FOUND, FAILED_PRECONDITION: why it cannot be told anything.
  absl::Status FindRunning(const std::string& id, FleetRun** run);

  WaveStore store_;
  const Hands hands_;
  std::map<std::string, FleetRun> running_;  // by id
  // These running rollbacks were asked for with --force. That is not stored, so after a restart a cluster that needs it
  // refuses, and the command has to be repeated.
  std::set<std::string> forced_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_WAVE_WAVE_DESK_H_
