#include "client/deploy/deployment_run.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <fstream>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/command/follow_operation.h"
#include "client/command/progress_display.h"
#include "common/hints.h"
#include "common/json.h"
#include "common/proto_time.h"
#include "common/render/closing_lines.h"
#include "common/render/deploy_view.h"
#include "common/render/junit.h"
#include "common/render/operation_views.h"
#include "common/result_codes.h"

namespace jettyfleet {
namespace {

// This covers a restart of the coordinator, and does not hide a wrong address for long.
constexpr absl::Duration kFirstContact = absl::Seconds(30);

std::string JunitWithoutResult(absl::Time now) {
  const JunitCase unknown{.classname = "jettyfleet",
                          .name = "result",
                          .result = JunitCase::Result::kError,
                          .type = "unknown",
                          .message = "the command ended before it had a result; see its output"};
  return RenderJunit({.name = "jettyfleet rollout", .at = now, .cases = {unknown}});
}

absl::Status WriteJunitFile(const std::string& path, const std::string& text) {
  std::ofstream file(path, std::ios::binary | std::ios::trunc);
  file << text << std::flush;
  return file ? absl::OkStatus() : absl::UnavailableError(absl::StrCat("--junit ", path, ": ", std::strerror(errno)));
}

// A further try of a rollback may be refused after the one before it has changed nodes.
bool HasChangedNothing(const v1::OperationReport& report) {
  return report.state() == v1::OPERATION_STATE_REFUSED && !report.spec().rollout().has_retries();
}

v1::NextStep StepToContinue(const v1::OperationReport& report, const v1::ClusterStatus& cluster) {
  v1::NextStep step;
  step.set_command(ContinueCommand(report.spec(), report.id(), HintUse::kNow));
  if (DeploymentRun::WorkOf(report.spec()) != DeploymentRun::Work::kRelease || HasEnded(report.state())) {
    step.set_effect("goes on with the remaining nodes");
    return step;
  }
  const std::string resource = cluster.releases_size() > 1 ? report.spec().resource() : "";
  step.set_effect(report.spec().rollout().cannot_go_back()
                      ? "updates the other nodes"
                      : absl::StrCat("updates the other nodes; '", RollbackCommand(cluster.cluster(), resource),
                                     "' rolls back instead"));
  return step;
}

v1::DeployResult::Progress ProgressOf(const v1::OperationReport& report) {
  v1::DeployResult::Progress progress;
  progress.set_nodes(report.nodes_size());
  for (const v1::NodeReport& node : report.nodes()) {
    if (node.step() == v1::NODE_STEP_DONE && node.problem().empty()) progress.set_done(progress.done() + 1);
    if (!node.maintenance().packages().empty()) progress.set_with_new_packages(progress.with_new_packages() + 1);
    if (node.maintenance().rebooted()) progress.set_rebooted(progress.rebooted() + 1);
  }
  return progress;
}

v1::DeployResult::Outcome OutcomeOfPassed(const v1::DrillSpec& spec) {
  if (spec.rollout().has_task()) return v1::DeployResult::OUTCOME_PATCHED;
  if (spec.rollout().restart_only()) return v1::DeployResult::OUTCOME_RESTARTED;
  return spec.rollout().goes_back() ? v1::DeployResult::OUTCOME_ROLLED_BACK : v1::DeployResult::OUTCOME_DEPLOYED;
}

}  // namespace

DeploymentRun::Work DeploymentRun::WorkOf(const v1::DrillSpec& spec) {
  if (spec.rollout().has_task()) return Work::kPatch;
  return spec.rollout().restart_only() ? Work::kRestart : Work::kRelease;
}

DeploymentRun::DeploymentRun(Session& session, std::string junit, Work work)
    : session_(session), junit_(std::move(junit)), work_(work), began_at_(absl::Now()) {}

InterruptWatch& DeploymentRun::interrupts() { return interrupts_.has_value() ? *interrupts_ : interrupts_.emplace(); }

grpc::Status DeploymentRun::Retry(absl::Duration longest, const std::function<grpc::Status()>& call) {
  const absl::Time end = absl::Now() + session_.settings().timeout.value_or(longest);
  for (bool is_first = true;; is_first = false) {
    const grpc::Status status = call();
    if (!IsCoordinatorUnavailable(status) || absl::Now() >= end) return status;
    if (is_first) PrintError(session_.console(), "the coordinator cannot be reached; retrying");
    std::optional<InterruptWatch> own;
    if (session_.PauseBeforeRetry(interrupts_.has_value() ? *interrupts_ : own.emplace(), kLookAgain)) return status;
  }
}

grpc::Status DeploymentRun::ReadStatus(const std::string& cluster, absl::Duration longest) {
  v1::GetStatusRequest request;
  request.set_cluster(cluster);
  request.set_worst(2);
  v1::GetStatusResponse response;
  const grpc::Status status = Retry(longest, [&] { return session_.Call(&FleetStub::GetStatus, request, &response); });
  if (!status.ok()) return status;
  if (response.clusters().empty())
    return {grpc::NOT_FOUND, "there is no cluster yet, or you may not see it; see 'jettyfleet setup --help'"};
  if (response.clusters_size() > 1)
    return {grpc::INVALID_ARGUMENT, "there is more than one cluster; name one ('jettyfleet clusters' lists them)"};
  cluster_ = response.clusters(0);
  return grpc::Status::OK;
}

ExitCode DeploymentRun::Begin(const std::string& cluster) {
  // The result of an earlier job must not be taken for this one's.
  const absl::Status reset = junit_.empty() ? absl::OkStatus() : WriteJunitFile(junit_, JunitWithoutResult(began_at_));
  if (!reset.ok()) return FailUsage(session_.console(), reset.message());
  if (const grpc::Status read = ReadStatus(cluster, kFirstContact); !read.ok()) return session_.Fail(read);
  requested_at_ = CoordinatorTimeOf(began_at_, cluster_);
  if (cluster_.description().resources().empty()) {
    return FailUsage(session_.console(),
                     absl::StrCat("cluster ", cluster_.cluster(),
                                  " has no description yet; store one with 'jettyfleet apply -f cluster.yaml'"));
  }
  if (cluster_.description().resources_size() == 1) resource_ = cluster_.description().resources(0).name();
  return kExitYes;
}

const v1::ReleaseStatus* DeploymentRun::release() const {
  const auto found =
      absl::c_find_if(cluster_.releases(), [this](const auto& one) { return one.resource() == resource_; });
  return found == cluster_.releases().end() ? nullptr : &*found;
}

ExitCode DeploymentRun::FindOpenRollout(std::optional<v1::OperationReport>* report) {
  v1::ListOperationsResponse all;
  if (const ExitCode read = ReadOperations(session_, cluster_.cluster(), "rollout", &all); read != kExitYes)
    return read;
  // Other work may have been needed to repair what has paused this one.
  const auto is_other_work = [this](const v1::OperationReport& rollout) {
    return WorkOf(rollout.spec()) != work_ || rollout.spec().rollout().task().has_by_hand();
  };
  auto& rollouts = *all.mutable_operations();
  rollouts.erase(std::remove_if(rollouts.begin(), rollouts.end(), is_other_work), rollouts.end());
  const v1::OperationReport* const newest = NewestRollout(all, /*with_catch_ups=*/false);
  if (newest == nullptr) return kExitYes;
  const v1::RolloutSpec& rollout = newest->spec().rollout();
  if (!rollout.rolls_back().empty() || rollout.catches_up()) return kExitYes;
  if (!HasEnded(newest->state()) || HasPausedAfterFailure(*newest)) *report = *newest;
  return kExitYes;
}

ExitCode DeploymentRun::Continue(const std::string& id, bool is_paused, const std::string& why,
                                 const std::string& version) {
  const auto request = RequestOf<v1::ResumeOperationRequest>({.id = id, .version = version, .why = why});
  v1::ResumeOperationResponse response;
  // The coordinator checks a given version even if there is nothing to resume.
  if (is_paused || !version.empty()) {
    const grpc::Status resumed =
        Retry(kMayBeAway, [&] { return session_.Call(&FleetStub::ResumeOperation, request, &response); });
    if (!resumed.ok()) return Refuse(resumed);
  }
  const std::string next = response.operation_id().empty() ? id : response.operation_id();
  if (!is_paused) {
    PrintError(session_.console(), absl::StrCat(next, " is not paused; following it"));
    return Follow(next);
  }
  // A report from before the end of the pause would be taken for the pause itself.
  const auto has_gone_on = [](const v1::OperationReport& report) {
    return report.state() != v1::OPERATION_STATE_PAUSED;
  };
  v1::OperationReport report;
  const ExitCode awaited = Await(next, kUsual, has_gone_on, &report);
  return awaited == kExitYes ? Follow(next) : awaited;
}

ExitCode DeploymentRun::Start(v1::StartRolloutRequest request, absl::Duration wait,
                              const v1::DurationEstimate& estimate) {
  *request.mutable_spec()->mutable_requested_at() = requested_at_;
  v1::StartRolloutResponse response;
  const grpc::Status status = StartRolloutInTurn(session_, interrupts(), std::move(request), wait, &response);
  if (status.error_code() == grpc::FAILED_PRECONDITION && interrupts().interrupted())
    return FailWith(session_.console(), "interrupted while waiting; the operation will not start", kExitNo);
  return status.ok() ? Follow(response.operation_id(), estimate) : Refuse(status);
}

grpc::Status DeploymentRun::RequestRollback(v1::RollbackRolloutRequest request, absl::Duration wait,
                                            v1::RollbackRolloutResponse* response) {
  *request.mutable_requested_at() = requested_at_;
  const auto ask = [&](bool waits) {
    request.set_waits(waits);
    return session_.Call(&FleetStub::RollbackRollout, request, response);
  };
  return Retry(kMayBeAway, [&] { return AskUntilItsTurn(session_, interrupts(), absl::Now() + wait, ask); });
}

std::optional<ExitCode> DeploymentRun::Show(const std::string& id, const v1::DurationEstimate& estimate,
                                            v1::OperationReport* last) {
  ProgressDisplay display(session_, ProgressDisplay::AtCanaryPause::kEnds, estimate);
  const OperationToFollow operation{.cluster = cluster_.cluster(), .id = id, .is_known = true};
  if (const auto left = FollowOperation(session_, interrupts(), operation, &display, last)) return left;
  resource_ = last->spec().resource();
  if (!session_.json())
    session_.console().out << RenderClosingLines(*last, absl::Now(), session_.console().colour) << std::flush;
  return std::nullopt;
}

ExitCode DeploymentRun::Await(const std::string& id, absl::Duration longest,
                              const std::function<bool(const v1::OperationReport&)>& is_reached,
                              v1::OperationReport* report) {
  const auto request = RequestOf<v1::GetOperationRequest>({.cluster = cluster_.cluster(), .id = id});
  const absl::Time end = absl::Now() + longest;
  for (;;) {
    const grpc::Status status =
        Retry(kMayBeAway, [&] { return session_.Call(&FleetStub::GetOperation, request, report); });
    if (!status.ok()) return session_.Fail(status);
    if (is_reached(*report) || absl::Now() >= end) return kExitYes;
    if (interrupts().Sleep(absl::Milliseconds(200))) return Detach(session_, *report, id);
  }
}

std::optional<ExitCode> DeploymentRun::ShowRollbackOf(const std::string& id, v1::OperationReport* rollback) {
  // The coordinator begins a rollback or its next try together with the end of the operation before it.
  const auto always = [](const v1::OperationReport&) { return true; };
  for (;;) {
    v1::OperationReport rollout;
    if (const ExitCode read = Await(id, absl::ZeroDuration(), always, &rollout); read != kExitYes) return read;
    if (rollout.rollback().id() == rollback->id()) return std::nullopt;
    if (const auto left = Show(rollout.rollback().id(), {}, rollback)) return left;
  }
}

ExitCode DeploymentRun::Follow(const std::string& id, const v1::DurationEstimate& estimate) {
  if (const auto left = Show(id, estimate, &report_)) return *left;
  if (!HasEnded(report_.state())) return Finish(v1::DeployResult::OUTCOME_PAUSED, kExitYes);
  if (HasChangedNothing(report_)) return Finish(v1::DeployResult::OUTCOME_REFUSED, kExitRefused);
  if (report_.consequence().next() == v1::Consequence::NEXT_RETRY) {
    v1::OperationReport ended;
    const auto always = [](const v1::OperationReport&) { return true; };
    if (const ExitCode read = Await(id, absl::ZeroDuration(), always, &ended); read != kExitYes) return read;
    if (!ended.continued_as().empty()) {
      // This part has changed a node, whatever becomes of the next one.
      const ExitCode code = Follow(ended.continued_as());
      return code == kExitRefused ? kExitNo : code;
    }
  }
  const bool goes_back = report_.spec().rollout().goes_back();
  if (report_.state() == v1::OPERATION_STATE_PASSED) return Finish(OutcomeOfPassed(report_.spec()), kExitYes);
  v1::OperationReport rollback;
  if (const auto left = ShowRollbackOf(id, &rollback)) return *left;
  const bool is_undone = rollback.state() == v1::OPERATION_STATE_PASSED && !goes_back;
  return Finish(is_undone ? v1::DeployResult::OUTCOME_ROLLED_BACK : v1::DeployResult::OUTCOME_FAILED, kExitNo);
}

ExitCode DeploymentRun::FollowRollbackOf(const std::string& id) {
  if (const auto left = ShowRollbackOf(id, &report_)) return *left;
  if (HasChangedNothing(report_)) return Finish(v1::DeployResult::OUTCOME_REFUSED, kExitRefused);
  const bool has_passed = report_.state() == v1::OPERATION_STATE_PASSED;
  return Finish(has_passed ? v1::DeployResult::OUTCOME_ROLLED_BACK : v1::DeployResult::OUTCOME_FAILED,
                report_.state() == v1::OPERATION_STATE_REFUSED ? kExitNo : ExitCodeOf(report_.state()));
}

ExitCode DeploymentRun::Refuse(const grpc::Status& status) {
  const ExitCode code =
      session_.FailMutation(status, work_ == Work::kRelease ? "jettyfleet releases" : "jettyfleet status");
  // Nothing is known of the cluster if the coordinator is away, and a mistyped command needs no result.
  if (code != kExitRefused) return code;
  report_.set_state(v1::OPERATION_STATE_REFUSED);
  report_.set_code(ParseRefusalCode(status.error_details()));
  report_.set_reason(status.error_message());
  return Finish(v1::DeployResult::OUTCOME_REFUSED, code);
}

void DeploymentRun::AddStateOfCluster(v1::DeployResult* result) {
  if (!ReadStatus(result->cluster(), kFirstContact).ok()) return;
  if (release() != nullptr) *result->mutable_releases() = release()->groups();
  for (const v1::ApplicationStatus& application : cluster_.applications()) {
    if (result->has_progress() && application.resource() == resource_) *result->mutable_application() = application;
  }
  // The next step of somebody else's operation is not this command's to advise.
  if (cluster_.has_next() && cluster_.running_operation().empty()) *result->mutable_next() = cluster_.next();
}

ExitCode DeploymentRun::Finish(v1::DeployResult::Outcome outcome, ExitCode code) {
  v1::DeployResult result;
  result.set_outcome(outcome);
  result.set_cluster(cluster_.cluster());
  result.set_operation_id(report_.id());
  result.set_code(report_.code());
  result.set_reason(report_.reason());
  if (work_ != Work::kRelease) *result.mutable_progress() = ProgressOf(report_);
  AddStateOfCluster(&result);
  const bool can_continue = !result.has_next() && HasPausedAfterFailure(report_) && work_ != Work::kRelease;
  if (outcome == v1::DeployResult::OUTCOME_PAUSED || can_continue)
    *result.mutable_next() = StepToContinue(report_, cluster_);
  const Console& console = session_.console();
  console.out << (session_.json() ? ToJsonLine(result) : RenderDeployResult(result, console.colour)) << std::flush;
  if (junit_.empty()) return code;
  if (report_.id().empty()) {
    if (code == kExitYes) report_.set_state(v1::OPERATION_STATE_PASSED);
    report_.mutable_spec()->set_cluster(result.cluster());
    report_.mutable_spec()->set_scenario(v1::SCENARIO_ROLLOUT);
    report_.mutable_spec()->mutable_rollout();
    *report_.mutable_began_at() = ToProto(began_at_);
  }
  const absl::Status written = WriteJunitFile(junit_, RenderDrillJunit(report_, absl::Now()));
  if (!written.ok()) PrintError(console, written.message());
  return code;
}

}  // namespace jettyfleet
