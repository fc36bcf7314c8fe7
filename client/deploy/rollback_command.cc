#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "client/command/follow_operation.h"
#include "client/deploy/deploy_commands.h"
#include "client/deploy/deployment_run.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

// An aborted rollout returns its node to service first, which may take as long as the application's start.
constexpr absl::Duration kLongestAbort = absl::Minutes(30);

ExitCode ChooseResource(DeploymentRun& run, const std::string& wanted) {
  const auto& releases = run.cluster().releases();
  if (wanted.empty() && releases.size() > 1) {
    const auto name = [](std::string* out, const v1::ReleaseStatus& release) { out->append(release.resource()); };
    return FailUsage(run.session().console(),
                     absl::StrCat("cluster ", run.cluster().cluster(), " has deployments of ",
                                  absl::StrJoin(releases, ", ", name), "; choose one with --resource"));
  }
  if (!wanted.empty() || releases.size() == 1) run.SetResource(wanted.empty() ? releases[0].resource() : wanted);
  if (run.release() != nullptr) return kExitYes;
  return run.Refuse({grpc::FAILED_PRECONDITION,
                     absl::StrCat("there is nothing to roll back to: jettyfleet has not deployed to ", wanted,
                                  wanted.empty() ? "" : " of ", "cluster ", run.cluster().cluster()),
                     v1::ResultCode_Name(v1::RESULT_CODE_NOTHING_TO_ROLL_BACK)});
}

v1::RollbackRolloutRequest RollbackRequest(const DeploymentRun& run, const Arguments& arguments,
                                           const std::string& to) {
  // An older coordinator goes by the id alone.
  auto request = RequestOf<v1::RollbackRolloutRequest>(
      {.cluster = run.cluster().cluster(), .id = run.release()->deployment().operation_id(), .why = arguments.why});
  request.set_resource(run.release()->resource());
  request.set_to(to);
  request.set_force(arguments.force);
  request.set_skip_smoke_test(arguments.skip_smoke_test);
  return request;
}

ExitCode RollBackLatest(DeploymentRun& run, const Arguments& arguments, const DeployArguments& deploy) {
  Session& session = run.session();
  v1::RollbackRolloutResponse response;
  grpc::Status status = run.RequestRollback(RollbackRequest(run, arguments, deploy.to), deploy.wait, &response);
  if (!status.ok()) return run.Refuse(status);
  // The coordinator goes on without this client, which only asks what has followed the stop.
  while (!response.stops().empty()) {
    if (!session.json()) session.console().out << "stopping " << Harmless(response.stops()) << " first" << std::endl;
    v1::OperationReport stopped;
    const auto has_ended = [](const v1::OperationReport& report) { return HasEnded(report.state()); };
    if (const ExitCode read = run.Await(response.stops(), kLongestAbort, has_ended, &stopped); read != kExitYes)
      return read;
    v1::RollbackRolloutRequest request = RollbackRequest(run, arguments, deploy.to);
    request.set_after_stop_of(response.stops());
    status = run.RequestRollback(std::move(request), deploy.wait, &response);
    if (status.ok()) continue;
    // The abort has changed something, so the result is a failure and not a refusal.
    session.FailMutation(status, "jettyfleet releases");
    return run.Finish(v1::DeployResult::OUTCOME_FAILED, kExitNo);
  }
  if (response.operation_id().empty()) return run.Finish(v1::DeployResult::OUTCOME_ROLLED_BACK, kExitYes);
  return response.rolls_back().empty() ? run.Follow(response.operation_id())
                                       : run.FollowRollbackOf(response.rolls_back());
}

// Hints name a deployment by its id, so that they cannot undo a later one if they are followed late.
ExitCode RollBackById(Session& session, const Arguments& arguments, const DeployArguments& deploy) {
  v1::OperationReport deployment;
  const auto question = RequestOf<v1::GetOperationRequest>(arguments);
  if (const grpc::Status read = session.Call(&FleetStub::GetOperation, question, &deployment); !read.ok())
    return session.Fail(read);
  DeploymentRun run(session, deploy.junit);
  if (const ExitCode begun = run.Begin(deployment.spec().cluster()); begun != kExitYes) return begun;
  run.SetResource(deployment.spec().resource());
  const v1::ReleaseStatus* const release = run.release();
  const bool is_latest = release != nullptr && release->deployment().operation_id() == deployment.id();
  if (is_latest && !HasEnded(deployment.state())) return RollBackLatest(run, arguments, deploy);
  if (deployment.has_rollback() && !HasEnded(deployment.rollback().state()))
    return run.FollowRollbackOf(deployment.id());
  auto request = RequestOf<v1::RollbackRolloutRequest>({.id = deployment.id(), .why = arguments.why});
  request.set_force(arguments.force);
  request.set_skip_smoke_test(arguments.skip_smoke_test);
  v1::RollbackRolloutResponse response;
  const grpc::Status status = run.RequestRollback(std::move(request), deploy.wait, &response);
  return status.ok() ? run.FollowRollbackOf(deployment.id()) : run.Refuse(status);
}

}  // namespace

ExitCode RunRollback(Session& session, const Arguments& arguments, const DeployArguments& deploy) {
  if (!arguments.id.empty()) return RollBackById(session, arguments, deploy);
  DeploymentRun run(session, deploy.junit);
  if (const ExitCode begun = run.Begin(arguments.cluster); begun != kExitYes) {
    const bool looks_like_version = !arguments.cluster.empty() && absl::ascii_isdigit(arguments.cluster.front());
    if (begun != kExitUnreachable && looks_like_version && deploy.to.empty()) {
      PrintError(session.console(), absl::StrCat("to roll back to a version, use --to ", arguments.cluster));
    }
    return begun;
  }
  if (const ExitCode chosen = ChooseResource(run, arguments.resource); chosen != kExitYes) return chosen;
  return RollBackLatest(run, arguments, deploy);
}

}  // namespace jettyfleet
