#include "coordinator/rolling/node/eviction.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/timing.h"
#include "coordinator/rolling/node/gate_check.h"

namespace jettyfleet {
namespace {

// Returns how long an eviction that is sent now may last. It expires a quarter of the lease time before the node's
// servers leave maintenance by themselves, so that the instance can start before clients return.
absl::Duration EvictionDuration(const NodeRun& run, const StepContext& context) {
  const absl::Duration lease_length = FromProto(context.op.spec.lease());
  absl::Time end = context.now + lease_length;
  absl::Duration reserve = absl::ZeroDuration();
  for (const Lease& lease : LeasesOf(context.op)) {
    if (!lease.at_balancer() || lease.node != run.node) continue;
    end = std::min(end, lease.earliest_end);
    reserve = lease_length / 4;
  }
  return absl::Floor(end - context.now - reserve, absl::Seconds(1));
}

StepResult SendEviction(const NodeRun& run, EvictionBuilder build, StepContext* context) {
  const v1::Action action = build(run, EvictionDuration(run, *context), *context);
  return context->Send(context->dc->host, run.node, ActPurpose(context->op, run), action,
                       action.has_evict_node() ? kPcsActionTimeout : kCibActionTimeout);
}

// Sends the first eviction of every node in the current group at once, so that Pacemaker stops their instances in one
// transition.
StepResult SendEvictionsOfGroup(EvictionBuilder build, StepContext* context) {
  // An agent of version 0.1 runs actions one by one and would refuse the last as too late, so it gets one eviction at a
  // time.
  const bool accepts_several = !absl::StartsWith(context->dc->version, "0.1.");
  std::vector<const NodeRun*> leaving;
  for (const NodeRun* const run : context->op.UnderWay()) {
    if (context->op.LastAttempt(ActPurpose(context->op, *run)) != nullptr) continue;
    if (run->step != v1::NODE_STEP_ACT) return StepResult::Waiting("the other nodes in the same batch to be drained");
    if (!accepts_several && !leaving.empty()) break;
    RETURN_UNLESS_DONE(RecheckSafetyBeforeEviction(*run, context));
    leaving.push_back(run);
  }
  StepResult all = StepResult::Done();
  for (const NodeRun* const run : leaving) all.Merge(SendEviction(*run, build, context));
  return all;
}

}  // namespace

StepResult EnsureEvicted(const NodeRun& run, EvictionBuilder build, StepContext* context) {
  const auto send = [&]() -> StepResult {
    if (context->op.LastAttempt(ActPurpose(context->op, run)) == nullptr) return SendEvictionsOfGroup(build, context);
    RETURN_UNLESS_DONE(RecheckSafetyBeforeEviction(run, context));
    return SendEviction(run, build, context);
  };
  return SendUntilEvicted(run, send, context);
}

StepResult SendUntilEvicted(const NodeRun& run, absl::FunctionRef<StepResult()> send, StepContext* context) {
  const HostView* const dc = context->dc;
  if (dc == nullptr) {
    context->AskAllNodes(Reach::Fact::kCluster, kGatePoll);
    return StepResult::Waiting("a DC with quorum");
  }
  const std::string purpose = ActPurpose(context->op, run);
  const v1::CibEntryFact* const entry = FindCibEntry(*dc, CibLeaseId(context->op.id, run.node));
  const bool is_in_force = entry != nullptr && FromProto(entry->ends_at()) > context->now;
  switch (JudgeGoal(context->op, purpose, dc->fresh.cib, is_in_force)) {
    case Goal::kMet:
      return StepResult::Done();
    case Goal::kGaveUp:
      return NoAnswer(context->op, purpose);
    case Goal::kWaiting:
      context->Ask(*dc, Reach::Fact::kCib, kClusterPoll, context->op.ShownSince(purpose));
      return StepResult::Waiting("the node's lease to appear in the CIB");
    case Goal::kIssue:
      break;
  }
  if (context->op.IsBusyForOthers(dc->host, run.node))
    return StepResult::Waiting("the DC to finish another node's action");
  return send();
}

StepResult RecheckSafetyBeforeEviction(const NodeRun& run, StepContext* context) {
  const Operation& operation = context->op;
  // The safety checks may use observations from one poll interval before the state ACT, so that they need not wait for
  // a new poll.
  absl::Time since = std::max(operation.resumed_at, operation.Since(run, v1::NODE_STEP_ACT) - kGatePoll);
  if (const IssuedAction* const last = operation.LastAttempt(ActPurpose(operation, run))) {
    since = std::max(since, last->ended_at);
  }
  RETURN_UNLESS_DONE(AwaitOpenGate(run, GateScope::kBeforeAct, since, context));
  const absl::Duration time_left = EvictionDuration(run, *context);
  if (time_left >= kShortestHold) return StepResult::Done();
  return StepResult::Failed(v1::RESULT_CODE_DEADLINE_MISSED,
                            absl::StrCat("only ", absl::FormatDuration(time_left),
                                         " of the lease remains after draining ", run.node, "; use a longer lease"));
}

}  // namespace jettyfleet
