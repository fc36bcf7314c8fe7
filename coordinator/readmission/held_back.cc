#include "coordinator/readmission/held_back.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/readmission/installations.h"

namespace jettyfleet {
namespace {

// A node that has just booted can wait this long, and an operation that has just ended may be followed by another.
constexpr absl::Duration kCatchUpDelay = absl::Seconds(2);
constexpr absl::Duration kCatchUpRetry = absl::Minutes(10);
// The DC is asked this often while it and a node's own agent disagree about an instance.
constexpr absl::Duration kDisagreementPoll = absl::Seconds(5);
// While a node has no instance, the CIB is read this often, because another coordinator may have written the rule.
constexpr absl::Duration kRulePoll = absl::Seconds(30);

bool HasReleases(const v1::ResourceDescription& resource) {
  return !resource.identity().archives().empty() || !resource.configuration().empty();
}

std::string CatchUpPrefix(const std::string& node) { return absl::StrCat("catch-up/", node, "/"); }

// Returns true if the DC reports an instance on a node whose agent has seen the unit end.
bool IsDcReportOutdated(const ClusterView& view, const HostView& dc, const v1::ResourceDescription& resource) {
  return absl::c_any_of(InstancesOf(dc.report.cluster(), resource), [&](const v1::InstanceFact* instance) {
    return absl::c_any_of(instance->nodes(), [&](const std::string& node) {
      const HostView* const host = ConnectedNode(view, node);
      return host != nullptr && UnitActive(*host, resource) == v1::ANSWER_NO;
    });
  });
}

// Reads the CIB when a member has lost its instance, because the reason may be a node attribute, whose changes no agent
// reports. Returns true if the DC's reports are recent enough for a catch-up.
bool PollForMissingInstances(const HostView& dc, const v1::ResourceDescription& resource, HoldContext* context) {
  if (HasReleases(resource) && IsDcReportOutdated(context->view, dc, resource)) {
    context->Poll(dc, Reach::Fact::kCluster, kDisagreementPoll);
    return false;
  }
  bool is_recent = true;
  for (const v1::ClusterNodeFact& node : dc.report.cluster().nodes()) {
    if (!node.online() || HoldsInstance(dc.report.cluster(), resource, node.name())) continue;
    const absl::Time since = context->HoldsSince(absl::StrCat("no-instance/", node.name(), "/", resource.name()));
    if (dc.fresh.cib < since || HasReleases(resource)) context->Poll(dc, Reach::Fact::kCib, kRulePoll, since);
    is_recent &= dc.fresh.cib >= since;
  }
  return is_recent;
}

// A node that has served since its catch-up, and loses its mark again, needs no pause before the next one.
void ForgetCatchUpsThatHelped(const HostView& dc, const v1::ResourceDescription& resource, HoldState* state) {
  for (const std::string& node : StartedOn(dc.report.cluster(), resource)) {
    ForgetFinishedRequests(absl::StrCat(CatchUpPrefix(node), resource.name(), "/"), state);
  }
}

// Returns true if a catch-up is being begun for the node.
bool BeginCatchUpWhenDue(const HeldBackNode& node, HoldContext* context) {
  const std::string purpose = absl::StrCat(CatchUpPrefix(node.node), node.resource, "/", node.parts.front().sha256);
  const std::optional<v1::ActionResult> result = context->TakeAnswer(purpose);
  if (result.has_value() && result->outcome() != v1::ActionResult::OUTCOME_DONE) {
    context->Report(node.node, absl::StrCat("the node's release was not brought up to date: ", result->message()));
  }
  const Request& last = context->RequestFor(purpose);
  if (last.attempts.is_pending) return true;
  if (!context->HasHeldFor(purpose, kCatchUpDelay) || !context->IsDue(last.sent_at + kCatchUpRetry)) return false;
  // A site may deploy with its own tools while a node is out, and a catch-up must not undo that.
  const bool may_keep_files = HasMissedNothing(node, context->view, context->state());
  context->Begin({.kind = may_keep_files ? ReleaseWork::Kind::kCatchUpOrKeepFiles : ReleaseWork::Kind::kCatchUp,
                  .purpose = purpose,
                  .node = node});
  return true;
}

}  // namespace

void CatchUpHeldBackNodes(HoldContext* context) {
  const HostView* const dc = DcView(context->view);
  if (dc == nullptr || !context->holder.empty()) return;
  bool is_recent = true;
  for (const v1::ResourceDescription& resource : context->view.description.resources()) {
    ForgetCatchUpsThatHelped(*dc, resource, &context->state());
    is_recent &= PollForMissingInstances(*dc, resource, context);
  }
  if (!is_recent) return;
  for (const HeldBackNode& node : NodesToCatchUp(context->view)) {
    if (!context->state().reinstalled.contains(node.node) && BeginCatchUpWhenDue(node, context)) return;
  }
}

void ForgetCatchUps(const std::string& node, HoldState* state) { ForgetFinishedRequests(CatchUpPrefix(node), state); }

bool RetryCatchUp(const std::string& node, HoldContext* context) {
  ForgetCatchUps(node, &context->state());
  const std::vector<HeldBackNode> held_back = NodesToCatchUp(context->view);
  return FindBy(held_back, &HeldBackNode::node, node) != nullptr;
}

}  // namespace jettyfleet
