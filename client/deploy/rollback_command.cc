#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "client/command/follow_operation.h"
#include "client/deploy/deploy_commands.h"
#include "client/deploy/deployment_run.h"
#include "common/archive/release_version.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "common/result_codes.h"
#include "proto/archive_service.grpc.pb.h"

namespace jettyfleet {
namespace {

// An aborted rollout returns its node to service first, which may take as long as the application's start.
constexpr absl::Duration kLongestAbort = absl::Minutes(30);

grpc::Status Refusal(v1::ResultCode code, const std::string& message) {
  return {grpc::FAILED_PRECONDITION, message, v1::ResultCode_Name(code)};
}

grpc::Status CannotGoBack(const std::string& name, const std::string& version) {
  return Refusal(v1::RESULT_CODE_CANNOT_GO_BACK,
                 absl::StrCat(name, " ", version,
                              " was pushed with --cannot-go-back, so an earlier release may not work with the database "
                              "any more; deploy a corrected version, or restore the database and add --force"));
}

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
  return run.Refuse(Refusal(v1::RESULT_CODE_NOTHING_TO_ROLL_BACK,
                            absl::StrCat("there is nothing to roll back to: jettyfleet has not deployed to ", wanted,
                                         wanted.empty() ? "" : " of ", "cluster ", run.cluster().cluster())));
}

// Finds the archive that `to` names. A version alone is one of the archive `name`, and needs no digest if it is unique.
grpc::Status FindArchive(const v1::ListArchivesResponse& store, std::string name, std::string to,
                         v1::ArchiveEntry* found) {
  if (const std::size_t colon = to.find(':'); colon != std::string::npos) {
    name = to.substr(0, colon);
    to.erase(0, colon + 1);
  }
  std::vector<std::string> similar;
  for (const v1::ArchiveEntry& entry : store.entries()) {
    if (entry.name() != name || !IsSameVersion(entry.version(), to)) continue;
    *found = entry;
    if (entry.version() == to) return grpc::Status::OK;
    similar.push_back(entry.version());
  }
  if (similar.size() == 1) return grpc::Status::OK;
  if (!similar.empty())
    return {grpc::INVALID_ARGUMENT,
            absl::StrCat("--to ", to, " is ambiguous; choose one of ", absl::StrJoin(similar, ", "))};
  return {grpc::NOT_FOUND, absl::StrCat("the coordinator has no ", name, " ", to, "; see 'jettyfleet archive list'")};
}

// Names come from files, so a version may have been deployed to the same place under another name. Returns it, or "".
std::string FindEarlierName(const v1::ListOperationsResponse& rollouts, const v1::Deployment& latest,
                            const std::string& version) {
  for (auto one = rollouts.operations().rbegin(); one != rollouts.operations().rend(); ++one) {
    const v1::RolloutSpec& rollout = one->spec().rollout();
    const bool is_same_place =
        one->spec().resource() == latest.resource() && rollout.target() == latest.parts(0).target();
    if (is_same_place && IsSameVersion(rollout.version(), version)) return rollout.name();
  }
  return "";
}

// Returns the latest passed deployment that replaced the release `to`, which is a version or the beginning of a digest.
std::string FindDeploymentAfter(const v1::ListOperationsResponse& rollouts, const std::string& resource,
                                absl::string_view to) {
  constexpr std::size_t kFewestDigits = 8;
  absl::ConsumePrefix(&to, "sha256 ");
  const auto had_it = [to](const v1::NodeReport& node) {
    return to.size() >= kFewestDigits && absl::StartsWith(node.release().before_sha256(), to);
  };
  for (auto one = rollouts.operations().rbegin(); one != rollouts.operations().rend(); ++one) {
    const v1::DrillSpec& spec = one->spec();
    if (one->state() != v1::OPERATION_STATE_PASSED || spec.resource() != resource) continue;
    if (!spec.rollout().rolls_back().empty() || spec.rollout().catches_up() || one->nodes().empty()) continue;
    const bool has_version = spec.versions().before_size() == 1 && IsSameVersion(spec.versions().before(0), to);
    if (has_version || absl::c_all_of(one->nodes(), had_it)) return one->id();
  }
  return "";
}

// Refuses to go back behind a version with --cannot-go-back. Without a `target`, only the deployment itself is undone.
grpc::Status CheckMayGoBack(const v1::ListArchivesResponse& store, const v1::Deployment& deployment,
                            const std::optional<v1::ArchiveEntry>& target) {
  for (const v1::RolloutPart& part : deployment.parts()) {
    v1::ArchiveEntry deployed;
    if (!FindArchive(store, part.name(), part.version(), &deployed).ok()) continue;
    if (!target.has_value() || target->name() != part.name()) {
      if (deployed.cannot_go_back()) return CannotGoBack(part.name(), part.version());
      continue;
    }
    for (const v1::ArchiveEntry& entry : store.entries()) {
      const bool is_between = FromProto(entry.pushed_at()) > FromProto(target->pushed_at()) &&
                              FromProto(entry.pushed_at()) <= FromProto(deployed.pushed_at());
      if (entry.name() == part.name() && entry.cannot_go_back() && is_between)
        return CannotGoBack(entry.name(), entry.version());
    }
  }
  return grpc::Status::OK;
}

ExitCode AbortDeployment(DeploymentRun& run, const std::string& id, const std::string& why) {
  Session& session = run.session();
  if (!session.json()) session.console().out << "stopping " << Harmless(id) << " first" << std::endl;
  const auto request = RequestOf<v1::AbortOperationRequest>({.cluster = run.cluster().cluster(), .id = id, .why = why});
  v1::AbortOperationResponse response;
  const grpc::Status status =
      run.Retry(kMayBeAway, [&] { return session.Call(&FleetStub::AbortOperation, request, &response); });
  // The rollout may have ended by itself meanwhile.
  if (!status.ok() && status.error_code() != grpc::NOT_FOUND) return run.Refuse(status);
  v1::OperationReport report;
  return run.Await(
      id, kLongestAbort, [](const v1::OperationReport& one) { return HasEnded(one.state()); }, &report);
}

ExitCode Undo(DeploymentRun& run, const Arguments& arguments, const std::string& id, bool was_aborted) {
  auto request = RequestOf<v1::RollbackRolloutRequest>({.id = id, .why = arguments.why});
  request.set_force(arguments.force);
  request.set_skip_smoke_test(arguments.skip_smoke_test);
  v1::RollbackRolloutResponse response;
  const grpc::Status status =
      run.Retry(kMayBeAway, [&] { return run.session().Call(&FleetStub::RollbackRollout, request, &response); });
  if (status.ok()) return run.FollowRollbackOf(id);
  if (!was_aborted) return run.Refuse(status);
  // The rollout may have failed just before the abort, and then its own rollback has begun.
  v1::OperationReport report;
  const ExitCode read = run.Await(
      id, absl::ZeroDuration(), [](const v1::OperationReport&) { return true; }, &report);
  if (read != kExitYes) return read;
  if (report.has_rollback()) return run.FollowRollbackOf(id);
  const bool is_unchanged = absl::c_none_of(report.nodes(), [](const auto& node) { return node.has_leave(); });
  if (is_unchanged && !report.spec().rollout().has_continues())
    return run.Finish(v1::DeployResult::OUTCOME_ROLLED_BACK, kExitYes);
  // The abort has changed something, so the result is a failure and not a refusal.
  run.session().FailMutation(status, "jettyfleet releases");
  return run.Finish(v1::DeployResult::OUTCOME_FAILED, kExitNo);
}

ExitCode DeployEarlier(DeploymentRun& run, const Arguments& arguments, const v1::ArchiveEntry& target,
                       absl::Duration wait) {
  auto request = RequestOf<v1::StartRolloutRequest>(arguments);
  v1::DrillSpec* const spec = request.mutable_spec();
  spec->set_cluster(run.cluster().cluster());
  spec->set_resource(run.release()->resource());
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  spec->set_why(arguments.why.empty() ? absl::StrCat("rollback to ", target.version()) : arguments.why);
  // The release that runs now may be the cause of an alert, and may fail the trial of the smoke test.
  spec->set_despite_alerts(true);
  v1::RolloutSpec* const rollout = spec->mutable_rollout();
  rollout->set_smoke_test(arguments.skip_smoke_test ? v1::SMOKE_TEST_MODE_OFF : v1::SMOKE_TEST_MODE_NO_TRIAL);
  rollout->set_name(target.name());
  rollout->set_version(target.version());
  rollout->set_without_canaries(true);
  rollout->set_goes_back(true);
  for (const v1::RolloutPart& part : run.release()->deployment().parts()) {
    if (part.name() == target.name()) rollout->set_target(part.target());
  }
  return run.Deploy(std::move(request), wait, {});
}

}  // namespace

ExitCode RunRollback(Session& session, const Arguments& arguments, const DeployArguments& deploy) {
  DeploymentRun run(session, deploy.junit);
  if (const ExitCode begun = run.Begin(arguments.cluster); begun != kExitYes) return begun;
  if (const ExitCode chosen = ChooseResource(run, arguments.resource); chosen != kExitYes) return chosen;
  const v1::ReleaseStatus release = *run.release();
  const v1::Deployment& deployment = release.deployment();
  const std::string& id = deployment.operation_id();
  const bool is_rolling_back = release.state() == v1::ReleaseStatus::STATE_ROLLING_BACK;
  const bool has_gone_back = release.state() == v1::ReleaseStatus::STATE_ROLLED_BACK || deployment.goes_back();
  const auto& before = deployment.versions().before();
  // The nodes have kept the previous release, even if the coordinator never had it.
  const bool undoes =
      deploy.to.empty() || (!has_gone_back && before.size() == 1 && IsSameVersion(before[0], deploy.to));
  if (undoes && is_rolling_back) return run.FollowRollbackOf(id);
  const bool is_running = run.cluster().running_operation() == id;
  if (undoes && deployment.goes_back() && is_running) return run.Follow(id);
  // A repeated command must not go back a second time.
  if (undoes && has_gone_back) {
    return run.Refuse(Refusal(v1::RESULT_CODE_NOTHING_TO_ROLL_BACK,
                              "the latest deployment has already been rolled back; to roll back further, name a "
                              "version or checksum from 'jettyfleet rollout history' with --to"));
  }

  v1::ListArchivesResponse store;
  grpc::Status status = session.Call(&v1::ArchiveService::Stub::ListArchives, {}, &store);
  std::optional<v1::ArchiveEntry> target;
  std::string undone = id;
  if (status.ok() && !undoes) status = FindArchive(store, deployment.parts(0).name(), deploy.to, &target.emplace());
  if (status.error_code() == grpc::NOT_FOUND) {
    v1::ListOperationsResponse rollouts;
    const ExitCode read = ReadOperations(session, run.cluster().cluster(), "rollout", &rollouts);
    if (read != kExitYes) return read;
    const std::string name = FindEarlierName(rollouts, deployment, deploy.to);
    if (!name.empty()) status = FindArchive(store, name, deploy.to, &*target);
    if (status.error_code() == grpc::NOT_FOUND) {
      // The nodes may have kept a release that the coordinator never had.
      undone = FindDeploymentAfter(rollouts, release.resource(), deploy.to);
      target.reset();
      if (!undone.empty()) status = grpc::Status::OK;
    }
  }
  if (status.ok() && !arguments.force) status = CheckMayGoBack(store, deployment, target);
  if (!status.ok()) return run.Refuse(status);
  if (target.has_value() && run.ServesEverywhere(target->name(), target->version()))
    return run.Finish(v1::DeployResult::OUTCOME_ROLLED_BACK, kExitYes);
  if (is_running) {
    const ExitCode aborted = AbortDeployment(run, id, arguments.why.empty() ? "rollback" : arguments.why);
    if (aborted != kExitYes) return aborted;
  }
  if (target.has_value()) return DeployEarlier(run, arguments, *target, deploy.wait);
  return Undo(run, arguments, undone, is_running && undone == id);
}

}  // namespace jettyfleet
