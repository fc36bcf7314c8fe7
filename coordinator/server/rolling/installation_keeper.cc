#include "coordinator/server/rolling/installation_keeper.h"

#include <algorithm>
#include <optional>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/rollout/releases.h"
#include "coordinator/server/rolling/late_action.h"

namespace jettyfleet {
namespace {

constexpr char kInstallationNotes[] = "installation/";
// The keys continue with CLUSTER/NODE/RESOURCE, and the values are "INSTALLATION SHA256".
constexpr char kRemovedMarkNotes[] = "removed-mark/";
// A node that merely reboots keeps its marks, so that it needs no coordinator to serve again.
constexpr absl::Duration kLongerThanAReboot = absl::Minutes(5);
constexpr absl::Duration kInstallationPoll = absl::Seconds(5);
constexpr absl::Duration kRemovalRetry = absl::Minutes(1);
constexpr absl::Duration kVerificationRetry = absl::Minutes(10);

std::vector<std::string> ReleaseTargetsOf(const v1::ResourceDescription& resource) {
  std::vector<std::string> targets(resource.identity().archives().begin(), resource.identity().archives().end());
  const std::map<std::string, std::string> configurations(resource.configuration().begin(),
                                                          resource.configuration().end());
  for (const auto& [name, target] : configurations) targets.push_back(target);
  return targets;
}

// Returns the parts of the resource's release that have a rule, with the node's marks. Archives come first.
std::vector<HeldBackNode::Also> RuledParts(const ClusterView& view, const v1::ResourceDescription& resource,
                                           const std::string& node) {
  std::vector<HeldBackNode::Also> parts;
  for (const std::string& target : ReleaseTargetsOf(resource)) {
    const v1::ReleaseRuleFact* const rule =
        FindReleaseRule(*DcView(view), MarkOf(view.description, resource.name(), target));
    if (rule != nullptr) parts.push_back({target, ReleaseOfNode(*rule, node)});
  }
  return parts;
}

HeldBackNode ReleaseOfParts(const std::string& node, const std::string& resource,
                            const std::vector<HeldBackNode::Also>& parts) {
  HeldBackNode release{
      .node = node, .resource = resource, .target = parts.front().target, .sha256 = parts.front().sha256};
  release.also.assign(parts.begin() + 1, parts.end());
  return release;
}

}  // namespace

absl::Status InstallationKeeper::Open() {
  auto notes = notes_.All(kInstallationNotes);
  if (notes.ok()) trusted_ = *notes;
  return notes.status();
}

void InstallationKeeper::OnOperationPassed(const std::string& cluster) {
  for (auto& [name, node] : nodes_[cluster]) node.next_try = absl::InfinitePast();
  OnChanged(cluster);
}

void InstallationKeeper::Step(const std::string& cluster) {
  ClusterView* const view = registry_.Find(cluster);
  const HostView* const dc = view == nullptr ? nullptr : DcView(*view);
  if (dc == nullptr || !dc->report.has_cib() || !dc->report.cib().error().empty()) return;
  view->reinstalled.clear();
  if (dc->report.cib().release_rules().empty() && !nodes_.contains(cluster)) return;
  bool look_again = false;
  for (const v1::ClusterNodeFact& member : dc->report.cluster().nodes()) {
    Node& node = nodes_[cluster][member.name()];
    const HostView* const host = ConnectedNode(*view, member.name());
    if (host != nullptr && IsReinstalled(cluster, *host) && HandleReinstalled(*view, *host, &node)) {
      view->reinstalled.insert(member.name());
      look_again = true;
    }
    look_again |= HandleAbsence(*view, member, &node);
  }
  if (look_again) later_.Post(cluster, kInstallationPoll);
}

bool InstallationKeeper::IsReinstalled(const std::string& cluster, const HostView& host) {
  if (host.installation_id.empty()) return false;
  const auto known = trusted_.find(absl::StrCat(cluster, "/", host.host));
  if (known != trusted_.end()) return known->second != host.installation_id;
  // An agent that has run before has only been upgraded. During an operation, the first marks are just being written.
  if (host.restart_sequence <= 1 && claims_.HolderOf(cluster).empty()) return true;
  Trust(cluster, host);
  return false;
}

void InstallationKeeper::Trust(const std::string& cluster, const HostView& host) {
  const std::string key = absl::StrCat(cluster, "/", host.host);
  trusted_[key] = host.installation_id;
  const absl::Status stored = notes_.Change({{kInstallationNotes + key, host.installation_id}});
  if (!stored.ok())
    LogWarning(absl::StrCat("the installation ID of ", key, " could not be stored: ", stored.message()));
}

bool InstallationKeeper::MayAct(const std::string& cluster, const Node& node) const {
  return !node.is_busy && clock_.WallNow() >= node.next_try && claims_.HolderOf(cluster).empty();
}

bool InstallationKeeper::HandleReinstalled(const ClusterView& view, const HostView& host, Node* node) {
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    std::vector<HeldBackNode::Also> parts = RuledParts(view, resource, host.host);
    std::erase_if(parts, [](const HeldBackNode::Also& part) { return part.sha256.empty(); });
    if (parts.empty() || node->verified[resource.name()] == host.installation_id) continue;
    if (!MayAct(view.cluster, *node)) return true;
    const HeldBackNode release = ReleaseOfParts(host.host, resource.name(), parts);
    if (!HoldsInstance(DcView(view)->report.cluster(), resource, host.host)) {
      RemoveMarks(view, release, "was reinstalled", node);
      return true;
    }
    node->is_busy = true;
    verify_(view.cluster, release,
            [this, node, release, cluster = view.cluster, id = host.installation_id](const absl::Status& same) {
              node->is_busy = false;
              node->next_try = same.ok() ? absl::InfinitePast() : clock_.WallNow() + kVerificationRetry;
              if (same.ok()) node->verified[release.resource] = id;
              events_.Add(cluster, release.node,
                          absl::StrCat(release.node, " was reinstalled, and runs ", release.resource, ": ",
                                       same.ok() ? "the node has the correct release" : same.message()));
              OnChanged(cluster);
            });
    return true;
  }
  Trust(view.cluster, host);
  return false;
}

bool InstallationKeeper::HandleAbsence(const ClusterView& view, const v1::ClusterNodeFact& member, Node* node) {
  const bool is_gone = !member.online() && ConnectedNode(view, member.name()) == nullptr;
  node->gone_since = is_gone ? std::min(node->gone_since, clock_.WallNow()) : absl::InfiniteFuture();
  const bool is_out = IsWithAPerson(view, member.name());
  if (member.online() || member.unclean() || (!is_gone && !is_out)) return false;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const std::vector<HeldBackNode::Also> parts = RuledParts(view, resource, member.name());
    if (parts.empty() || parts.front().sha256.empty()) continue;
    // While a rollout has left two releases in service, no catch-up would let the node serve again.
    const std::string mark = MarkOf(view.description, resource.name(), parts.front().target);
    if (FindReleaseRule(*DcView(view), mark)->allowed_size() != 1) continue;
    // One mark is enough to keep the instance off. A catch-up then leaves alone what a person has configured meanwhile.
    if (MayAct(view.cluster, *node) && (is_out || clock_.WallNow() - node->gone_since >= kLongerThanAReboot)) {
      const std::string key = absl::StrCat(view.cluster, "/", member.name());
      const absl::Status noted =
          notes_.Change({{absl::StrCat(kRemovedMarkNotes, key, "/", resource.name()),
                          absl::StrCat(trusted_.contains(key) ? trusted_.at(key) : "", " ", parts.front().sha256)}});
      if (!noted.ok()) LogWarning(absl::StrCat("the release of ", key, " could not be stored: ", noted.message()));
      RemoveMarks(view, ReleaseOfParts(member.name(), resource.name(), {parts.front()}),
                  "is offline and may come back with a different disk", node);
    }
    return true;
  }
  return false;
}

bool InstallationKeeper::HasMissedNothing(const std::string& cluster, const HeldBackNode& node) const {
  const HostView* const host = ConnectedNode(*registry_.Find(cluster), node.node);
  const auto note = notes_.Get(absl::StrCat(kRemovedMarkNotes, cluster, "/", node.node, "/", node.resource));
  return host != nullptr && note.ok() && node.has.empty() && node.also.empty() &&
         *note == absl::StrCat(host->installation_id, " ", node.sha256);
}

void InstallationKeeper::RemoveMarks(const ClusterView& view, const HeldBackNode& release, const std::string& why,
                                     Node* node) {
  const HostView& dc = *DcView(view);
  const auto remove = [&](const std::string& target, v1::MarkReleases* marks) {
    marks->set_mark(MarkOf(view.description, release.resource, target));
    marks->set_clone(FindReleaseRule(dc, marks->mark())->resource());
    marks->add_nodes()->set_node(release.node);
  };
  LateAction late{.host = dc.host,
                  .subject = release.node,
                  .operation_id = "release-marks",
                  .why = absl::StrCat(release.node, " ", why)};
  remove(release.target, late.action.mutable_mark_releases());
  for (const HeldBackNode::Also& part : release.also)
    remove(part.target, late.action.mutable_mark_releases()->add_also());
  *late.action.mutable_timeout() = ToProto(kCibActionTimeout);
  const auto on_answer = [this, node, release, why, cluster = view.cluster,
                          host = dc.host](const v1::ActionResult& result) {
    const bool is_done = result.outcome() == v1::ActionResult::OUTCOME_DONE;
    node->is_busy = false;
    // The view needs a moment to show that the marks are gone.
    node->next_try = clock_.WallNow() + (is_done ? kGatePoll : kRemovalRetry);
    agents_.ObserveCluster(cluster, host);
    events_.Add(
        cluster, release.node,
        absl::StrCat(release.node, " ", why,
                     is_done ? absl::StrCat(", so ", release.resource,
                                            " will not start on that node until the installed release is verified")
                             : absl::StrCat(", but the node attribute that records its release could not be removed: ",
                                            result.message())));
  };
  node->is_busy =
      agents_.Ask(view.cluster, dc.host, RecordLateAction(std::move(late), view, clock_.WallNow(), &journal_),
                  kCibActionTimeout + kAnswerGrace, on_answer);
}

}  // namespace jettyfleet
