#include "coordinator/rolling/steps/move_addresses.h"

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/prediction/leaving_addresses.h"

namespace jettyfleet {
namespace {

// Returns the virtual IPs and the coordinator's resource to ban from the node. They include those on any node of its
// group, so that nothing moves to a node that is about to leave too. Once bans have been sent, it returns the banned
// resources.
std::set<std::string> ResourcesToBan(const NodeRun& run, const StepContext& context) {
  std::set<std::string> resources;
  for (const IssuedAction& action : context.op.actions) {
    if (action.role == v1::ActionIssued::ROLE_ADDRESS_BAN && action.node == run.node)
      resources.insert(action.action.evict_node().clone());
  }
  if (!resources.empty()) return resources;
  for (const NodeRun* const member : context.op.UnderWay()) {
    if (member->predicted.has_value())
      resources.merge(ResourcesToMoveFirst(context.view, *context.dc, *member->predicted));
  }
  return resources;
}

std::string BanActionIdPrefix(const NodeRun& run, int index, const StepContext& context) {
  return PurposeOn(context.op, run.node, absl::StrCat("away-", index + 1));
}

// Bans `resource` from the node, and returns Done when the ban is in the CIB. No ban is sent after `deadline`.
StepResult EnsureBan(const NodeRun& run, const std::string& resource, int index, absl::Time deadline,
                     StepContext* context) {
  const v1::DrillSpec& spec = context->op.spec;
  const std::string purpose = BanActionIdPrefix(run, index, *context);
  const std::string lease_id = AddressLeaseId(context->op.id, run.node, index);
  const v1::CibEntryFact* const entry = FindCibEntry(*context->dc, lease_id);
  const bool is_in_force = entry != nullptr && FromProto(entry->ends_at()) > context->now;
  const Goal goal = JudgeGoal(context->op, purpose, context->dc->fresh.cib, is_in_force);
  if (goal != Goal::kIssue || context->now >= deadline) {
    return StepResult::DoneIf(goal == Goal::kMet, "a ban to appear in the CIB");
  }
  v1::Action action;
  v1::EvictNode* const ban = action.mutable_evict_node();
  ban->set_lease_id(lease_id);
  ban->set_node(run.node);
  ban->set_clone(resource);
  // The ban lasts longer than an eviction, because it also has to cover the move of the address and the drain.
  *ban->mutable_duration() =
      ToProto(FromProto(spec.lease()) + FromProto(spec.drain_deadline()) + FromProto(spec.step_deadline()));
  return context->Send(context->dc->host, run.node, purpose, action, kPcsActionTimeout,
                       v1::ActionIssued::ROLE_ADDRESS_BAN);
}

StepResult MoveAddresses(const NodeRun& run, StepContext* context) {
  if (run.HasReached(v1::NODE_STEP_ADDRESS_MOVED)) return StepResult::Done();
  const HostView* const dc = context->dc;
  if (dc == nullptr) return StepResult::Waiting("a DC with quorum");
  const std::set<std::string> resources = ResourcesToBan(run, *context);
  if (resources.empty()) return StepResult::Done();
  const absl::Time deadline = context->op.Since(run, v1::NODE_STEP_DRAIN) + FromProto(context->op.spec.step_deadline());
  absl::Time since = context->op.resumed_at;
  StepResult bans = StepResult::Done();
  int index = 0;
  for (const std::string& resource : resources) {
    bans.Merge(EnsureBan(run, resource, index, deadline, context));
    since = std::max(since, context->op.ShownSince(BanActionIdPrefix(run, index, *context)));
    ++index;
  }
  if (bans.ends_decision()) return bans;
  context->Ask(*dc, Reach::Fact::kCib, kClusterPoll, since);
  context->Ask(*dc, Reach::Fact::kCluster, kClusterPoll, since);
  const bool is_settled = bans.done() && dc->fresh.cluster >= since && dc->report.cluster().idle() == v1::ANSWER_YES;
  if (is_settled && HaveResourcesMovedOffNode(resources, *dc, run.node)) {
    return context->RecordMilestone(run.node, v1::NODE_STEP_ADDRESS_MOVED);
  }
  context->WakeAt(deadline);
  if (context->now < deadline) return StepResult::Waiting("the addresses to move").Until(deadline);
  return StepResult::Failed(v1::RESULT_CODE_DEADLINE_MISSED,
                            absl::StrCat("node ", run.node, ": ", absl::StrJoin(resources, ", "),
                                         " must move to another node first, but no move was seen in time; 'pcs "
                                         "resource status' shows where it runs"));
}

}  // namespace

const Step kMoveAddressesStep = {
    .name = "move addresses",
    .state = v1::NODE_STEP_DRAIN,
    .run = MoveAddresses,
};

}  // namespace jettyfleet
