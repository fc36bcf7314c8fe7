// Has what the everyday commands share: one cluster, the operations that are followed on it, and the last line.
#ifndef JETTYFLEET_CLIENT_DEPLOY_DEPLOYMENT_RUN_H_
#define JETTYFLEET_CLIENT_DEPLOY_DEPLOYMENT_RUN_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "client/interrupt.h"
#include "client/session.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// A method that returns an exit code other than kExitYes has printed why.
class DeploymentRun {
 public:
  enum class Work { kRelease, kPatch, kRestart };
  static Work WorkOf(const v1::DrillSpec& spec);

  // `junit` is the path of the file that gets the result. It is empty if none is wanted.
  DeploymentRun(Session& session, std::string junit, Work work = Work::kRelease);

  // Reads the status of `cluster`, or of the only cluster if the name is empty.
  ExitCode Begin(const std::string& cluster);

  Session& session() { return session_; }
  const v1::ClusterStatus& cluster() const { return cluster_; }

  // The last line is about this resource. Until it is known, it is about the only one.
  void SetResource(const std::string& resource) { resource_ = resource; }
  // Returns null if jettyfleet has never deployed to the resource.
  const v1::ReleaseStatus* release() const;

  // Resumes the rollout if `is_paused`, and then follows it as Follow does. A given `version` has to be its own.
  ExitCode Continue(const std::string& id, bool is_paused, const std::string& why, const std::string& version = "");

  // Leaves the cluster's newest rollout with this kind of work in `report`, if it is running or paused.
  ExitCode FindOpenRollout(std::optional<v1::OperationReport>* report);

  // Starts the rollout in its turn, and follows it as Follow does.
  ExitCode Start(v1::StartRolloutRequest request, absl::Duration wait, const v1::DurationEstimate& estimate);

  // Sends the request until it is its turn, for `wait` at most.
  grpc::Status RequestRollback(v1::RollbackRolloutRequest request, absl::Duration wait,
                               v1::RollbackRolloutResponse* response);

  // Follows a rollout and its rollback until the end or a pause after the canaries, and prints the last line.
  ExitCode Follow(const std::string& id, const v1::DurationEstimate& estimate = {});

  // Follows the rollback of the rollout `id`, including its retries, and prints the last line.
  ExitCode FollowRollbackOf(const std::string& id);

  // Waits until the operation's report fulfils `is_reached`, for `longest` at most.
  ExitCode Await(const std::string& id, absl::Duration longest,
                 const std::function<bool(const v1::OperationReport&)>& is_reached, v1::OperationReport* report);

  // Prints the last line for a request that the coordinator has not accepted.
  ExitCode Refuse(const grpc::Status& status);

  // Prints the last line and writes the JUnit file. Returns `code`.
  ExitCode Finish(v1::DeployResult::Outcome outcome, ExitCode code);

  // Repeats a call while the coordinator is away, for `longest` at most. A request with an id is carried out once.
  grpc::Status Retry(absl::Duration longest, const std::function<grpc::Status()>& call);

 private:
  grpc::Status ReadStatus(const std::string& cluster, absl::Duration longest);
  std::optional<ExitCode> Show(const std::string& id, const v1::DurationEstimate& estimate, v1::OperationReport* last);
  // Shows each try of the rollback, if there is one, and leaves the last in `rollback`.
  std::optional<ExitCode> ShowRollbackOf(const std::string& id, v1::OperationReport* rollback);
  InterruptWatch& interrupts();
  void AddStateOfCluster(v1::DeployResult* result);

  Session& session_;
  const std::string junit_;
  const Work work_;
  const absl::Time began_at_;
  google::protobuf::Timestamp requested_at_;
  // Until an operation may have started, Ctrl-C ends the program.
  std::optional<InterruptWatch> interrupts_;
  v1::ClusterStatus cluster_;
  std::string resource_;
  // This is the report of the operation that the command has asked for.
  v1::OperationReport report_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_DEPLOY_DEPLOYMENT_RUN_H_
