#include "coordinator/readmission/installations.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/release_parts.h"
#include "coordinator/rolling/rollout/releases.h"

namespace jettyfleet {
namespace {

// A node that merely reboots keeps its marks, so that it needs no coordinator to serve again.
constexpr absl::Duration kLongerThanAReboot = absl::Minutes(5);
constexpr absl::Duration kRemovalRetry = absl::Minutes(1);
constexpr absl::Duration kVerificationRetry = absl::Minutes(10);
constexpr char kVerificationPrefix[] = "verify/";
// The leases of a reinstalled node's quarantine, and the removals of marks, belong to no operation.
constexpr char kReinstallationId[] = "reinstalled";
constexpr char kMarksId[] = "release-marks";

v1::NodeInstallation* InstallationOf(const std::string& node, HoldState* state) {
  for (v1::NodeInstallation& installation : *state->record.mutable_installations()) {
    if (installation.node() == node) return &installation;
  }
  v1::NodeInstallation* const added = state->record.add_installations();
  added->set_node(node);
  return added;
}

// Returns the parts of the resource's release that have a rule, with the node's marks. Archives come first.
std::vector<HeldBackNode::Part> RuledParts(const ClusterView& view, const v1::ResourceDescription& resource,
                                           const std::string& node) {
  std::vector<std::string> targets(resource.identity().archives().begin(), resource.identity().archives().end());
  const std::map<std::string, std::string> configurations(resource.configuration().begin(),
                                                          resource.configuration().end());
  for (const auto& [name, target] : configurations) targets.push_back(target);
  std::vector<HeldBackNode::Part> parts;
  for (const std::string& target : targets) {
    const v1::ReleaseRuleFact* const rule =
        FindReleaseRule(*DcView(view), MarkOf(view.description, resource.name(), target));
    if (rule != nullptr) parts.push_back({target, ReleaseOfNode(*rule, node)});
  }
  return parts;
}

std::string RemovalPurpose(const std::string& node, const std::string& resource) {
  return absl::StrCat("remove-marks/", node, "/", resource);
}

bool MayRemoveMarks(const std::string& node, const std::string& resource, HoldContext* context) {
  const Request& last = context->RequestFor(RemovalPurpose(node, resource));
  if (last.attempts.is_pending || !context->holder.empty()) return false;
  // The view needs a moment to show that the marks are gone.
  return context->IsDue(last.ended_at + (last.attempts.failures == 0 ? kGatePoll : kRemovalRetry));
}

void RemoveMarks(const std::string& node, const std::string& resource, const std::vector<HeldBackNode::Part>& parts,
                 absl::string_view why, HoldContext* context) {
  const HostView& dc = *DcView(context->view);
  HoldAction removal{.kind = HoldAction::Kind::kUndo,
                     .purpose = RemovalPurpose(node, resource),
                     .host = dc.host,
                     .subject = absl::StrCat(node, "-", resource),
                     .why = absl::StrCat(node, " ", why)};
  removal.action.set_operation_id(kMarksId);
  std::vector<v1::MarkReleases> removals_per_part;
  for (const HeldBackNode::Part& part : parts) {
    v1::MarkReleases* const marks = &removals_per_part.emplace_back();
    marks->set_mark(MarkOf(context->view.description, resource, part.target));
    marks->set_clone(FindReleaseRule(dc, marks->mark())->resource());
    marks->add_nodes()->set_node(node);
  }
  SetParts(removals_per_part, removal.action.mutable_mark_releases());
  context->Report(node, absl::StrCat(removal.why, ", so ", resource,
                                     " will not start on that node until the installed release is verified"));
  context->Send(std::move(removal), kCibActionTimeout);
}

void FollowRemoval(const std::string& node, const std::string& resource, const HostView& dc, HoldContext* context) {
  const std::string purpose = RemovalPurpose(node, resource);
  const absl::Time ended_at = context->RequestFor(purpose).ended_at;
  if (dc.fresh.cib < ended_at) context->Poll(dc, Reach::Fact::kCib, kGatePoll, ended_at);
  const std::optional<v1::ActionResult> result = context->TakeAnswer(purpose);
  if (!result.has_value() || result->outcome() == v1::ActionResult::OUTCOME_DONE) return;
  context->Report(node, absl::StrCat("the node attribute that records the release of ", node,
                                     " could not be removed: ", result->message()));
}

bool IsReinstalled(const HostView& host, HoldContext* context) {
  if (host.installation_id.empty()) return false;
  const auto* const known = FindBy(context->state().record.installations(), &v1::NodeInstallation::node, host.host);
  if (known != nullptr && !known->installation_id().empty()) return known->installation_id() != host.installation_id;
  // An agent that has run before has only been upgraded. During an operation, the first marks are just being written.
  if (host.restart_sequence <= 1 && context->holder.empty()) return true;
  TrustInstallation(host, &context->state());
  return false;
}

void TakeVerification(const v1::ActionResult& result, const std::string& node, const std::string& resource,
                      HoldContext* context) {
  const bool is_correct = result.outcome() == v1::ActionResult::OUTCOME_DONE;
  context->Report(node, absl::StrCat(node, " was reinstalled, and runs ", resource, ": ",
                                     is_correct ? "the node has the correct release" : result.message()));
  v1::NodeHold* hold = FindHold(node, resource, &context->state());
  if (result.outcome() == v1::ActionResult::OUTCOME_FAILED && (hold == nullptr || hold->has_cleared_at())) {
    hold = ReplaceHold(node, resource, kReinstallationId, &context->state());
    hold->set_cause(v1::QUARANTINE_CAUSE_WRONG_RELEASE);
  }
  if (hold == nullptr || hold->cause() != v1::QUARANTINE_CAUSE_WRONG_RELEASE) return;
  if (is_correct) {
    hold->set_cause(v1::QUARANTINE_CAUSE_UNTESTED);
    hold->clear_problem();
  } else {
    hold->set_problem(absl::StrCat("it was reinstalled, and ", result.message()));
    hold->clear_retest_requested_at();
  }
}

// Returns true once the node's marks for the resource are gone or verified.
bool SettleMarks(const HostView& host, const v1::ResourceDescription& resource, HoldContext* context) {
  std::vector<HeldBackNode::Part> parts = RuledParts(context->view, resource, host.host);
  std::erase_if(parts, [](const HeldBackNode::Part& part) { return part.sha256.empty(); });
  if (parts.empty()) return true;
  const std::string purpose =
      absl::StrCat(kVerificationPrefix, host.host, "/", resource.name(), "/", host.installation_id);
  if (const auto result = context->TakeAnswer(purpose); result.has_value()) {
    TakeVerification(*result, host.host, resource.name(), context);
  }
  const Request& last = context->RequestFor(purpose);
  if (last.attempts.is_pending) return false;
  if (last.result.outcome() == v1::ActionResult::OUTCOME_DONE) return true;

  if (!HoldsInstance(DcView(context->view)->report.cluster(), resource, host.host)) {
    if (MayRemoveMarks(host.host, resource.name(), context)) {
      RemoveMarks(host.host, resource.name(), parts, "was reinstalled", context);
    }
  } else if (context->holder.empty() && context->IsDue(last.ended_at + kVerificationRetry)) {
    HeldBackNode release{.node = host.host, .resource = resource.name(), .parts = parts};
    context->Begin({.kind = ReleaseWork::Kind::kVerifyOrReplace, .purpose = purpose, .node = std::move(release)});
  }
  return false;
}

void FollowReinstallation(const HostView& host, HoldContext* context) {
  if (!IsReinstalled(host, context)) return;
  // The resources take turns, because a wrong release starts an operation.
  const auto is_settled = [&](const v1::ResourceDescription& resource) { return SettleMarks(host, resource, context); };
  if (absl::c_all_of(context->view.description.resources(), is_settled)) {
    TrustInstallation(host, &context->state());
  } else {
    context->state().reinstalled.insert(host.host);
  }
}

void NoteRemovedMark(const std::string& node, const std::string& resource, const std::string& sha256,
                     HoldState* state) {
  v1::NodeInstallation* const installation = InstallationOf(node, state);
  auto& marks = *installation->mutable_removed_marks();
  const auto known =
      absl::c_find_if(marks, [&resource](const v1::RemovedMark& mark) { return mark.resource() == resource; });
  v1::RemovedMark* const mark = known == marks.end() ? marks.Add() : &*known;
  mark->set_resource(resource);
  mark->set_installation_id(installation->installation_id());
  mark->set_sha256(sha256);
}

void RemoveMarksOfAbsentNode(const v1::ClusterNodeFact& member, HoldContext* context) {
  const ClusterView& view = context->view;
  const std::string& node = member.name();
  if (member.online()) return;
  const bool is_long_gone =
      ConnectedNode(view, node) == nullptr && context->HasHeldFor(absl::StrCat("gone/", node), kLongerThanAReboot);
  if (member.unclean() || (!is_long_gone && !IsWithAPerson(view, node))) return;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const std::vector<HeldBackNode::Part> parts = RuledParts(view, resource, node);
    if (parts.empty() || parts.front().sha256.empty()) continue;
    // While two releases are in service, the mark says which of them the node is meant to have.
    const std::string mark = MarkOf(view.description, resource.name(), parts.front().target);
    if (FindReleaseRule(*DcView(view), mark)->allowed_size() != 1) continue;
    if (!MayRemoveMarks(node, resource.name(), context)) return;
    // One mark is enough to keep the instance off. A catch-up then leaves alone what a person has configured meanwhile.
    NoteRemovedMark(node, resource.name(), parts.front().sha256, &context->state());
    return RemoveMarks(node, resource.name(), {parts.front()}, "is offline and may come back with a different disk",
                       context);
  }
}

}  // namespace

void FollowInstallations(HoldContext* context) {
  const HostView* const dc = DcView(context->view);
  if (dc == nullptr || !dc->report.has_cib() || !dc->report.cib().error().empty()) return;
  context->state().reinstalled.clear();
  if (dc->report.cib().release_rules().empty()) return;
  for (const v1::ClusterNodeFact& member : dc->report.cluster().nodes()) {
    for (const v1::ResourceDescription& resource : context->view.description.resources()) {
      FollowRemoval(member.name(), resource.name(), *dc, context);
    }
    if (const HostView* const host = ConnectedNode(context->view, member.name())) FollowReinstallation(*host, context);
    RemoveMarksOfAbsentNode(member, context);
  }
}

void TrustInstallation(const HostView& node, HoldState* state) {
  InstallationOf(node.host, state)->set_installation_id(node.installation_id);
}

void VerifyReleasesAgain(HoldState* state) { ForgetFinishedRequests(kVerificationPrefix, state); }

bool HasMissedNothing(const HeldBackNode& node, const ClusterView& view, const HoldState& state) {
  const HostView* const host = ConnectedNode(view, node.node);
  const auto* const installation = FindBy(state.record.installations(), &v1::NodeInstallation::node, node.node);
  if (host == nullptr || installation == nullptr || !node.has.empty() || node.parts.size() > 1) return false;
  const v1::RemovedMark* const mark = FindBy(installation->removed_marks(), &v1::RemovedMark::resource, node.resource);
  return mark != nullptr && mark->installation_id() == host->installation_id &&
         mark->sha256() == node.parts.front().sha256;
}

}  // namespace jettyfleet
