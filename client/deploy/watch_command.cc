#include "client/deploy/deploy_commands.h"
#include "client/deploy/deployment_run.h"
#include "common/operation_name.h"

namespace jettyfleet {

ExitCode RunWatch(Session& session, const Arguments& arguments) {
  if (IsThroughFleet(arguments.id)) return RunDrillWatch(session, arguments);
  v1::OperationReport report;
  const auto request = RequestOf<v1::GetOperationRequest>(arguments);
  if (const grpc::Status read = session.Call(&FleetStub::GetOperation, request, &report); !read.ok())
    return session.Fail(read);
  const v1::DrillSpec& spec = report.spec();
  if (!spec.has_rollout() || spec.rollout().catches_up() || spec.rollout().task().has_by_hand()) {
    return RunDrillWatch(session, {.cluster = spec.cluster(), .id = report.id()});
  }
  DeploymentRun run(session, /*junit=*/"", DeploymentRun::WorkOf(spec));
  if (const ExitCode begun = run.Begin(spec.cluster()); begun != kExitYes) return begun;
  const std::string& undone = spec.rollout().rolls_back();
  return undone.empty() ? run.Follow(report.id()) : run.FollowRollbackOf(undone);
}

}  // namespace jettyfleet
