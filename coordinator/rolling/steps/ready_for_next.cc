#include "coordinator/rolling/steps/ready_for_next.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/node/node_traffic.h"
#include "coordinator/rolling/node/site_wait.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

bool HasNothingToAwait(const NodeRun& run, v1::NodeStep, const StepContext& context) {
  if (ExpectsTrafficAfterReturn(run, context)) return false;
  return absl::c_none_of(ApplicationsOn(context.op, context.view, run),
                         [](const Application& application) { return application.resource->has_ready_for_next(); });
}

// Returns the latest response of the resource's `ready_for_next` URL on `host`. Returns null if the agent has not
// reported since `since`, or is too old to request that URL.
const v1::HttpFact* LatestReadinessResponse(const HostView& host, const std::string& resource, absl::Time since) {
  if (!host.connected || host.fresh.next < since) return nullptr;
  return FindBy(host.report.next(), &v1::HttpFact::resource, resource);
}

std::string DescribeReadinessAnswer(const HostView& host, const v1::HttpFact* answer) {
  if (!host.connected) return "the node's agent is not connected";
  if (answer == nullptr) return "the node's agent is too old for ready_for_next; update it";
  if (answer->status() == 0) return answer->error();
  return absl::StrCat("it answered ", answer->status(), answer->version().empty() ? "" : ": ", answer->version());
}

StepResult AwaitReadinessPage(const std::string& node, const HostView& host, const v1::ResourceDescription& resource,
                              absl::Time since, StepContext* context) {
  const Policy& policy = context->op.policy;
  const v1::HttpFact* const answer = LatestReadinessResponse(host, resource.name(), since);
  // A rollback also accepts 404, because the earlier release that it restores may not have the `ready_for_next` URL.
  if (answer != nullptr && (answer->healthy() == v1::ANSWER_YES ||
                            (policy.release == Policy::Release::kPrevious && answer->status() == 404))) {
    return StepResult::Done();
  }
  if (host.connected) context->Ask(host, Reach::Fact::kNext, kGatePoll, since);
  // The timeout starts again when the agent reconnects. A connected agent gets extra time to report once more after the
  // deadline, so that the step does not fail on an outdated answer.
  const absl::Duration timeout = FromProto(resource.ready_for_next().within());
  const absl::Time deadline = std::max(since, host.connected ? host.connected_at : host.last_heard_at) + timeout;
  context->WakeAt(deadline);
  const bool lacks_final_answer = host.connected && host.fresh.next < deadline;
  const absl::Duration grace = lacks_final_answer ? FromProto(context->op.spec.gate_deadline()) : absl::ZeroDuration();
  if (context->now < deadline + grace) {
    return StepResult::Waiting(
               absl::StrCat(resource.ready_for_next().path(), " to confirm that the next node may be taken out"))
        .Until(deadline + grace);
  }
  if (policy.tolerates_timeouts) return StepResult::Done();
  // The page may fail only because a service that all nodes share is away.
  RETURN_UNLESS_DONE(AwaitHealthySite(deadline, context));
  const std::string seen = lacks_final_answer
                               ? "the node's agent did not answer; see its log: journalctl -u jettyfleet-agent"
                               : DescribeReadinessAnswer(host, answer);
  return StepResult::Failed(
      v1::RESULT_CODE_DEADLINE_MISSED,
      absl::StrCat("node ", node, ": ", resource.ready_for_next().path(), " did not confirm within ",
                   absl::FormatDuration(timeout), " that the next node may be taken out; ", seen));
}

StepResult AwaitReadinessForNextNode(const NodeRun& run, StepContext* context) {
  // The wait is skipped while other nodes are still broken, so that it does not delay their repair.
  if (AwaitsMoreRepairs(context->op, context->view)) return StepResult::Done();
  const absl::Time since = context->op.Since(run, v1::NODE_STEP_NEXT);
  // An empty, disconnected host stands in for one whose agent has not connected since the coordinator started.
  const HostView unknown_host;
  StepResult all = AwaitTrafficAfterReturn(run, since, context);
  if (all.ends_decision()) return all;
  for (const Application& application : ApplicationsOn(context->op, context->view, run)) {
    if (application.resource->ready_for_next().path().empty()) continue;
    const std::string& spare = SeenOf(run, application).instance_went_to;
    const std::string& node = spare.empty() ? run.node : spare;
    const auto host = context->view.nodes.find(node);
    all.Merge(AwaitReadinessPage(node, host == context->view.nodes.end() ? unknown_host : host->second,
                                 *application.resource, since, context));
    if (all.failed()) break;
  }
  return all;
}

}  // namespace

const Step kReadyForNextStep = {
    .name = "ready for next",
    .state = v1::NODE_STEP_NEXT,
    .run = AwaitReadinessForNextNode,
    .skips_state = HasNothingToAwait,
};

}  // namespace jettyfleet
