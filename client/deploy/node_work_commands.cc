// Has `jettyfleet patch` and `jettyfleet restart`, which work through the nodes without deploying a release.
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/deploy/deploy_commands.h"
#include "client/deploy/deployment_run.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

ExitCode ContinueNodeWork(DeploymentRun& run, const Arguments& arguments, absl::string_view noun) {
  std::optional<v1::OperationReport> open;
  if (const ExitCode found = run.FindOpenRollout(&open); found != kExitYes) return found;
  if (!open.has_value()) {
    return run.Refuse(
        {grpc::FAILED_PRECONDITION, absl::StrCat("no ", noun, " is paused; to start one, leave out --continue")});
  }
  run.SetResource(open->spec().resource());
  const bool is_paused = open->state() == v1::OPERATION_STATE_PAUSED || HasEnded(open->state());
  return run.Continue(open->id(), is_paused, arguments.why);
}

ExitCode RunNodeWork(Session& session, Arguments arguments, const DeployArguments& deploy) {
  if (arguments.rollout.despite_alerts() && arguments.why.empty())
    return FailUsage(session.console(), "--despite-alerts needs a reason for the journal; add --why TEXT");
  const bool is_patch = arguments.rollout.rollout().has_task();
  DeploymentRun run(session, deploy.junit, DeploymentRun::WorkOf(arguments.rollout));
  if (const ExitCode begun = run.Begin(arguments.cluster); begun != kExitYes) return begun;
  if (deploy.continues) return ContinueNodeWork(run, arguments, is_patch ? "patch night" : "restart");
  arguments.cluster = run.cluster().cluster();
  if (arguments.dry_run) return RunRolloutPlan(session, arguments);

  auto request = RequestOf<v1::StartRolloutRequest>(arguments);
  *request.mutable_spec() = arguments.rollout;
  request.mutable_spec()->set_cluster(arguments.cluster);
  request.mutable_spec()->set_why(arguments.why);
  // A restart is how an outage is repaired, so a blackout only makes it warn.
  request.set_respects_blackout(is_patch && !deploy.despite_blackout);
  // The plan of a patch night would have every node update its lists of packages once more.
  v1::PlanRolloutResponse plan;
  if (!is_patch) {
    v1::PlanRolloutRequest question;
    *question.mutable_spec() = request.spec();
    // Whatever fails the plan also refuses the start, with the same reason.
    session.Call(&FleetStub::PlanRollout, question, &plan);
    for (const std::string& warning : plan.drain_warnings()) PrintError(session.console(), "warning: " + warning);
  }
  return run.Start(std::move(request), deploy.wait, plan.estimate());
}

}  // namespace

ExitCode RunPatch(Session& session, const Arguments& given, const DeployArguments& deploy) {
  Arguments arguments = given;
  v1::TaskSpec* const task = arguments.rollout.mutable_rollout()->mutable_task();
  if (task->name().empty()) task->set_name("os-update");
  return RunNodeWork(session, std::move(arguments), deploy);
}

ExitCode RunRestart(Session& session, const Arguments& given, const DeployArguments& deploy) {
  Arguments arguments = given;
  arguments.rollout.mutable_rollout()->set_restart_only(true);
  return RunNodeWork(session, std::move(arguments), deploy);
}

}  // namespace jettyfleet
