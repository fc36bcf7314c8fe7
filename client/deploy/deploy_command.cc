#include <filesystem>
#include <optional>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "client/command/archive_upload.h"
#include "client/command/follow_operation.h"
#include "client/deploy/deploy_commands.h"
#include "client/deploy/deployment_run.h"
#include "client/deploy/release_name.h"
#include "common/archive/archive_name.h"
#include "common/archive/release_version.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

// Returns true if the argument has the form NAME:VERSION, and no file of that name exists.
bool NamesStoredArchive(const std::string& argument) {
  std::error_code ignored;
  return absl::StrContains(argument, ':') && !absl::StrContains(argument, '/') &&
         !std::filesystem::exists(argument, ignored);
}

grpc::Status Upload(DeploymentRun& run, const Arguments& arguments, const LocalArchive& archive, ReleaseName* release) {
  auto header = RequestOf<v1::PushHeader>(arguments);
  header.set_cannot_go_back(arguments.cannot_go_back);
  header.set_name(release->name);
  header.set_purpose(arguments.dry_run ? v1::UPLOAD_PURPOSE_DRY_RUN : v1::UPLOAD_PURPOSE_DEPLOYMENT);
  const auto push_as = [&](const std::string& version) {
    header.set_version(version);
    v1::PushArchiveResponse response;
    ArchiveUpload upload(run.session(), archive, [](int /*attempt*/) { absl::SleepFor(kLookAgain); });
    return run.Retry(kMayBeAway, [&] { return upload.Push(header, &response); });
  };
  if (!IsSharedByBuilds(release->version)) {
    const grpc::Status status = push_as(release->version);
    if (status.error_code() != grpc::ALREADY_EXISTS) return status;
    // A pipeline that runs again builds other bytes under the same version.
    PrintError(run.session().console(), absl::StrCat(release->name, " ", release->version,
                                                     " was pushed before with other content, so this file is ",
                                                     WithDigest(release->version, archive.sha256)));
  }
  release->version = WithDigest(release->version, archive.sha256);
  return push_as(release->version);
}

std::vector<std::string> DescribedTargets(const v1::ClusterDescription& description) {
  std::vector<std::string> targets;
  for (const v1::ResourceDescription& resource : description.resources()) {
    targets.insert(targets.end(), resource.identity().archives().begin(), resource.identity().archives().end());
    for (const auto& [name, folder] : resource.configuration()) targets.push_back(name);
  }
  return targets;
}

// `rollout` gets what the coordinator has to know of the file in order to check where it goes.
ExitCode Push(DeploymentRun& run, const Arguments& arguments, ReleaseName* release, v1::RolloutSpec* rollout) {
  const Console& console = run.session().console();
  const absl::StatusOr<LocalArchive> archive = OpenLocalArchive(arguments.file, arguments.release_kind);
  if (!archive.ok()) return FailUsage(console, archive.status().message());
  *release = NameOfFile(arguments.file, archive->manifest_version, DescribedTargets(run.cluster().description()));
  rollout->set_name_is_guessed(arguments.name.empty() && rollout->target().empty());
  rollout->set_manifest_confirms_name(absl::EqualsIgnoreCase(archive->manifest_title, release->name));
  rollout->set_lacks_web_application(archive->lacks_web_application);
  if (!arguments.name.empty()) release->name = arguments.name;
  if (!arguments.version.empty()) release->version = arguments.version;
  if (const absl::Status named = CheckArchiveName("name", release->name); !named.ok())
    return FailUsage(console, absl::StrCat(named.message(), "; give one with --name"));
  const absl::Status numbered =
      release->version.empty() ? absl::OkStatus() : CheckArchiveName("version", release->version);
  if (!numbered.ok()) return FailUsage(console, numbered.message());
  if (const grpc::Status pushed = Upload(run, arguments, *archive, release); !pushed.ok())
    return run.session().FailMutation(pushed, "jettyfleet archive list");
  if (!archive->left_out.empty())
    PrintError(console, absl::StrCat("left out: ", absl::StrJoin(archive->left_out, ", ")));
  return kExitYes;
}

// Only an upload can mark a version. Without the mark, a failure would be rolled back against the user's wish.
ExitCode CheckMarkOfStoredArchive(Session& session, const ReleaseName& release) {
  v1::ListArchivesRequest request;
  request.set_name(release.name);
  v1::ListArchivesResponse stored;
  if (const grpc::Status listed = session.Call(&v1::ArchiveService::Stub::ListArchives, request, &stored); !listed.ok())
    return session.Fail(listed);
  const bool lacks_mark = absl::c_any_of(stored.entries(), [&release](const v1::ArchiveEntry& entry) {
    return entry.version() == release.version && !entry.cannot_go_back();
  });
  if (!lacks_mark) return kExitYes;
  return FailUsage(session.console(),
                   absl::StrCat(release.name, ":", release.version,
                                " was stored without --cannot-go-back, which only an upload can add; deploy its file "
                                "with that option"));
}

// Of several deployments that are running or paused, the one with that version is meant.
const v1::ReleaseStatus* FindOpenDeployment(const v1::ClusterStatus& cluster, const std::string& resource,
                                            const std::string& version) {
  const v1::ReleaseStatus* found = nullptr;
  for (const v1::ReleaseStatus& release : cluster.releases()) {
    const bool is_open =
        release.state() == v1::ReleaseStatus::STATE_PAUSED || release.state() == v1::ReleaseStatus::STATE_ROLLING_OUT;
    if (!is_open || (!resource.empty() && resource != release.resource())) continue;
    const auto has_version = [&version](const v1::RolloutPart& part) { return IsSameVersion(part.version(), version); };
    const bool is_meant = version.empty() ? release.deployment().operation_id() == cluster.running_operation()
                                          : absl::c_any_of(release.deployment().parts(), has_version);
    if (found == nullptr || is_meant) found = &release;
  }
  return found;
}

ExitCode Continue(DeploymentRun& run, const Arguments& arguments) {
  if (arguments.rollout.has_budget()) {
    PrintError(
        run.session().console(),
        "warning: --continue keeps the budgets with which the deployment began; to change them, deploy the file again");
  }
  const std::string& resource = arguments.rollout.resource();
  if (!resource.empty()) run.SetResource(resource);
  if (const v1::ReleaseStatus* const open = FindOpenDeployment(run.cluster(), resource, arguments.version)) {
    run.SetResource(open->resource());
    return run.Continue(open->deployment().operation_id(), open->state() == v1::ReleaseStatus::STATE_PAUSED,
                        arguments.why, arguments.version);
  }
  // A deployment that has paused before it changed a node is not among the cluster's releases.
  std::optional<v1::OperationReport> newest;
  if (const ExitCode found = run.FindOpenRollout(&newest); found != kExitYes) return found;
  if (newest.has_value() && HasEnded(newest->state()) && (resource.empty() || resource == newest->spec().resource())) {
    return run.Continue(newest->id(), /*is_paused=*/true, arguments.why, arguments.version);
  }
  const v1::ReleaseStatus* const release = run.release();
  if (release == nullptr || release->state() != v1::ReleaseStatus::STATE_DEPLOYED || release->is_replaced_by_site()) {
    return run.Refuse(
        {grpc::FAILED_PRECONDITION, "no deployment is paused; 'jettyfleet releases' shows the latest one"});
  }
  if (!arguments.version.empty()) {
    // The coordinator checks the version, although there is nothing to resume.
    const auto request = RequestOf<v1::ResumeOperationRequest>(
        {.id = release->deployment().operation_id(), .version = arguments.version, .why = arguments.why});
    v1::ResumeOperationResponse response;
    const grpc::Status checked =
        run.Retry(kMayBeAway, [&] { return run.session().Call(&FleetStub::ResumeOperation, request, &response); });
    if (!checked.ok()) return run.Refuse(checked);
  }
  return run.Finish(v1::DeployResult::OUTCOME_ALREADY_DEPLOYED, kExitYes);
}

}  // namespace

ExitCode RunDeploy(Session& session, const Arguments& given, const DeployArguments& deploy) {
  Arguments arguments = given;
  if (deploy.continues && !arguments.file.empty()) {
    if (!arguments.cluster.empty()) return FailUsage(session.console(), "--continue takes no file, only the cluster");
    arguments.cluster = std::exchange(arguments.file, "");
  }
  if (!deploy.continues && arguments.file.empty())
    return FailUsage(session.console(), "name the file to deploy, as in 'jettyfleet deploy app.war'");
  if (arguments.rollout.despite_alerts() && arguments.why.empty())
    return FailUsage(session.console(), "--despite-alerts needs a reason for the journal; add --why TEXT");
  DeploymentRun run(session, deploy.junit);
  if (const ExitCode begun = run.Begin(arguments.cluster); begun != kExitYes) return begun;
  if (deploy.continues) return Continue(run, arguments);

  const std::size_t colon = arguments.file.find(':');
  ReleaseName release{arguments.file.substr(0, colon), arguments.file.substr(colon + 1)};
  if (!NamesStoredArchive(arguments.file)) {
    if (const ExitCode pushed = Push(run, arguments, &release, arguments.rollout.mutable_rollout()); pushed != kExitYes)
      return pushed;
  } else if (arguments.cannot_go_back) {
    if (const ExitCode marked = CheckMarkOfStoredArchive(session, release); marked != kExitYes) return marked;
  }
  arguments.cluster = run.cluster().cluster();
  arguments.rollout.mutable_rollout()->set_name(release.name);
  arguments.rollout.mutable_rollout()->set_version(release.version);
  if (arguments.dry_run) return RunRolloutPlan(session, arguments);

  auto request = RequestOf<v1::StartRolloutRequest>(arguments);
  *request.mutable_spec() = arguments.rollout;
  request.mutable_spec()->set_cluster(arguments.cluster);
  request.mutable_spec()->set_why(arguments.why);
  request.set_respects_blackout(!deploy.despite_blackout);
  // A plan may fail while another operation has the cluster. Whatever is really wrong also refuses the start.
  v1::PlanRolloutRequest question;
  *question.mutable_spec() = request.spec();
  v1::PlanRolloutResponse plan;
  if (session.Call(&FleetStub::PlanRollout, question, &plan).ok()) {
    run.SetResource(plan.spec().resource());
    if (plan.is_deployed_already()) return run.Finish(v1::DeployResult::OUTCOME_ALREADY_DEPLOYED, kExitYes);
    for (const std::string& warning : plan.drain_warnings()) PrintError(session.console(), "warning: " + warning);
  }
  return run.Start(std::move(request), deploy.wait, plan.estimate());
}

}  // namespace jettyfleet
