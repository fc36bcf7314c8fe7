#include "coordinator/rolling/node/first_start.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "common/archive/release_version.h"
#include "common/proto_time.h"
#include "coordinator/clearance/clearance.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/node/lb_servers.h"

namespace jettyfleet {
namespace {

// An application that begins to answer after a long start may need a moment until it is healthy.
constexpr absl::Duration kTimeAfterFirstAnswer = absl::Seconds(15);
// The step reports a late start itself, shortly before the runner would report a missed deadline.
constexpr absl::Duration kDeadlineMargin = absl::Seconds(2);
constexpr absl::Duration kTimeToShowSiteProblem = absl::Seconds(4);
constexpr int kLogLinesInResult = 3;

bool HasChangeInPlace(const NodeRun& run, const Operation& operation) {
  if (!operation.policy.changes_nodes) return false;
  return operation.policy.changes_release() ? IsInPlace(operation, run.node) : IsChanged(operation, run.node);
}

// Returns the node's host while its unit is active after the change and is not healthy yet, and otherwise null.
const HostView* StartingHost(const NodeRun& run, const StepContext& context) {
  const bool has_started = HasChangeInPlace(run, context.op) && run.HasReached(v1::NODE_STEP_UNIT_ACTIVE);
  if (!has_started || context.resource == nullptr) return nullptr;
  return run.HasReached(v1::NODE_STEP_HTTP_READY) ? nullptr : ConnectedNode(context.view, run.node);
}

std::string NameOfWhatStarts(const Operation& operation) {
  if (operation.policy.release == Policy::Release::kNew) return ReleaseWords(operation.spec.rollout());
  return operation.policy.changes_release() ? "the previous release" : "the application";
}

// Returns true if the failed context is the one that the health check asks. The root context matches every path, so it
// counts only if no other application has answered.
bool ServesHealthCheck(const v1::FailedContext& failed, const std::string& health_path, const v1::HttpFact& http) {
  if (failed.path() == "/") return !SaysNotReady(http);
  absl::string_view rest = health_path;
  return absl::ConsumePrefix(&rest, failed.path()) && (rest.empty() || rest.front() == '/' || rest.front() == '?');
}

// A context also fails while the site's database is away. The other nodes need a moment to show that, and once it is
// over, the node deserves a second start.
bool MayBeSiteProblem(const NodeRun& run, const StepContext& context) {
  const TrafficView& traffic = context.input.traffic;
  if (context.op.policy.release == Policy::Release::kPrevious || traffic.compared_until == absl::InfinitePast())
    return false;
  return traffic.site_problem.has_value() ||
         context.now < run.Reached(v1::NODE_STEP_PORT_BOUND) + kTimeToShowSiteProblem;
}

StepResult CheckContexts(const NodeRun& run, const HostView& host, const v1::HttpFact& http,
                         const StepContext& context) {
  const v1::UnitFact* const unit = UnitOf(host, *context.resource);
  if (unit == nullptr || http.healthy() != v1::ANSWER_NO || MayBeSiteProblem(run, context)) return StepResult::Done();
  for (const v1::FailedContext& failed : unit->failed_contexts()) {
    if (!ServesHealthCheck(failed, context.resource->health().path(), http)) continue;
    return StepResult::Failed(v1::RESULT_CODE_START_FAILED,
                              absl::StrCat("node ", run.node, ": Jetty could not start the context ", failed.path(),
                                           " with ", NameOfWhatStarts(context.op), ": ", failed.message()));
  }
  return StepResult::Done();
}

// Records the answers that end the time for a first start, or that begin it again.
StepResult RecordAnswer(const NodeRun& run, const v1::HttpFact& http, StepContext* context) {
  if (!context->op.spec.has_start_deadline()) return StepResult::Done();
  if (!run.HasReached(v1::NODE_STEP_FIRST_ANSWER)) {
    return SaysNotReady(http) ? StepResult::Done() : context->RecordMilestone(run.node, v1::NODE_STEP_FIRST_ANSWER);
  }
  const bool starts_after_all = SaysNotReady(http) && !run.HasReached(v1::NODE_STEP_NOT_READY);
  return starts_after_all ? context->RecordMilestone(run.node, v1::NODE_STEP_NOT_READY) : StepResult::Done();
}

absl::Time StartDeadline(const NodeRun& run, const Operation& operation) {
  return operation.Since(run, v1::NODE_STEP_RESTORE) + FromProto(operation.spec.start_deadline());
}

StepResult CheckProcess(const NodeRun& run, const HostView& host, const StepContext& context) {
  const v1::UnitFact* const unit = UnitOf(host, *context.resource);
  if (unit == nullptr || host.fresh.units < run.Reached(v1::NODE_STEP_UNIT_ACTIVE)) return StepResult::Done();
  // systemd counts the restarts since the last start that it was asked for.
  const bool has_exited =
      unit->active_state() == "failed" || unit->sub_state() == "auto-restart" || unit->restarts() > 0;
  if (!has_exited) return StepResult::Done();
  return StepResult::Failed(v1::RESULT_CODE_START_FAILED,
                            absl::StrCat("node ", run.node, ": the process of ", unit->unit(), " exited while ",
                                         NameOfWhatStarts(context.op), " was starting"));
}

// The previous version is waited out, because a server may deploy the new archive some time after its start.
StepResult CheckVersion(const NodeRun& run, const v1::HttpFact& http, const StepContext& context) {
  if (context.op.policy.release != Policy::Release::kNew) return StepResult::Done();
  const std::string expected = VersionToServe(context.op.spec.rollout(), *context.resource);
  const auto is_reported = [&http](const std::string& version) { return IsSameVersion(http.version(), version); };
  if (http.healthy() != v1::ANSWER_YES || expected.empty() || http.version().empty() || is_reported(expected) ||
      absl::c_any_of(context.op.spec.versions().before(), is_reported)) {
    return StepResult::Done();
  }
  return StepResult::Failed(
      v1::RESULT_CODE_WRONG_VERSION,
      absl::StrCat("node ", run.node, ": the archive was pushed as version ", expected,
                   ", but the application reports version ", http.version(),
                   "; push it with the version that it reports, or correct health.version in the description"));
}

StepResult CheckStartDeadline(const NodeRun& run, StepContext* context) {
  const absl::Time deadline = StartDeadline(run, context->op);
  context->WakeAt(deadline);
  if (context->now < deadline) return StepResult::Done();
  return StepResult::Failed(
      v1::RESULT_CODE_STILL_STARTING,
      absl::StrCat(
          "node ", run.node, ": ",
          context->op.policy.release == Policy::Release::kNew ? "the new release" : NameOfWhatStarts(context->op),
          " is still starting after ", absl::FormatDuration(FromProto(context->op.spec.start_deadline())),
          " (--start-deadline). It may be migrating a database, so it is left running; wait until the node "
          "serves before you resume or roll back",
          DescribeStartingLog(run, kLogLinesInResult, *context)));
}

}  // namespace

bool IsStillStarting(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  return operation.spec.has_start_deadline() && HasChangeInPlace(run, operation) && AwaitsFirstAnswer(run);
}

absl::Time FirstStartDeadline(const NodeRun& run, const StepContext& context) {
  const Operation& operation = context.op;
  if (!operation.spec.has_start_deadline()) return absl::InfinitePast();
  if (IsStillStarting(run, context)) return StartDeadline(run, operation) + kDeadlineMargin;
  // Half of the step's time is left for the rest of the node's return, however long its start has taken.
  return std::max(run.Reached(v1::NODE_STEP_FIRST_ANSWER) + kTimeAfterFirstAnswer,
                  run.Reached(v1::NODE_STEP_HTTP_READY) + FromProto(operation.spec.step_deadline()) / 2);
}

std::string DescribeStartingLog(const NodeRun& run, int lines, const StepContext& context) {
  const HostView* const host = StartingHost(run, context);
  const v1::UnitFact* const unit = host == nullptr ? nullptr : UnitOf(*host, *context.resource);
  if (unit == nullptr || unit->starting_log().empty()) return "";
  const auto& log = unit->starting_log();
  return absl::StrCat("; its log says: ", absl::StrJoin(log.end() - std::min(lines, log.size()), log.end(), " | "));
}

StepResult FollowFirstStart(const NodeRun& run, StepContext* context) {
  if (const HostView* const host = StartingHost(run, *context)) {
    RETURN_UNLESS_DONE(CheckProcess(run, *host, *context));
    const v1::HttpFact* const http = HttpOf(*host, *context->resource);
    // The health check can be on another port than the clients', which may open later.
    const bool has_answered = http != nullptr && http->status() != 0 && run.HasReached(v1::NODE_STEP_PORT_BOUND) &&
                              host->fresh.http >= run.Reached(v1::NODE_STEP_UNIT_ACTIVE);
    if (has_answered) {
      RETURN_UNLESS_DONE(CheckVersion(run, *http, *context));
      RETURN_UNLESS_DONE(CheckContexts(run, *host, *http, *context));
      RETURN_UNLESS_DONE(RecordAnswer(run, *http, context));
    }
  }
  if (!IsStillStarting(run, *context)) return StepResult::Done();
  RETURN_UNLESS_DONE(CheckStartDeadline(run, context));
  // This much time is left on the leases when the start ends, for the rest of the node's return.
  const absl::Duration needed =
      std::min(FromProto(context->op.spec.step_deadline()), FromProto(context->op.spec.lease()) / 2);
  StepResult renewal = ExtendServerLeases(run, needed, context);
  return renewal.ends_decision() ? renewal : StepResult::Done();
}

}  // namespace jettyfleet
