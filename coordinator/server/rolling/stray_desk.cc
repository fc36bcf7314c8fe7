#include "coordinator/server/rolling/stray_desk.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/server/rolling/late_action.h"

namespace jettyfleet {
namespace {

// While entries are there that should not be, changed view or not.
constexpr absl::Duration kStraysAgain = absl::Seconds(1);
// For an answer that does not come; the CIB is read then.
constexpr absl::Duration kRemovalPatience = absl::Seconds(25);

v1::Action RemovalOf(const v1::CibEntryFact& entry) {
  v1::Action action;
  if (entry.kind() == v1::CibEntryFact::KIND_LOCK) {
    action.mutable_release_lock()->set_holder(entry.holder());
  } else {
    action.mutable_remove_cib_lease()->set_lease_id(entry.id());
    action.mutable_remove_cib_lease()->set_node(entry.node());
  }
  return action;
}

}  // namespace

void StrayDesk::Schedule(const std::string& cluster, absl::Duration delay) {
  if (!scheduled_.emplace(cluster, delay).second) return;
  hooks_.post(delay, [this, cluster, delay] {
    scheduled_.erase({cluster, delay});
    Step(cluster);
  });
}

void StrayDesk::Step(const std::string& cluster) {
  const ClusterView* const view = registry_.Find(cluster);
  const HostView* const dc = view == nullptr ? nullptr : DcView(*view);
  if (dc == nullptr || !dc->report.cib().error().empty()) return;
  std::erase_if(removals_, [&](const auto& removal) {
    return removal.first.first == cluster && FindCibEntry(*dc, removal.first.second) == nullptr;
  });
  const std::string running = hooks_.holder(cluster);
  // What follows may change the view.
  const std::vector<v1::CibEntryFact> ours(dc->report.cib().ours().begin(), dc->report.cib().ours().end());
  bool again = false;
  for (const v1::CibEntryFact& entry : ours) {
    const std::string operation = OperationOf(entry);
    const bool anothers = entry.kind() == v1::CibEntryFact::KIND_LOCK && entry.holder() != view->coordinator_uuid;
    if (operation.empty() || operation == running || anothers) continue;
    if (view->quarantine_bans.contains(entry.id())) continue;
    const absl::Time ended = EndOf(operation);
    if (ended == absl::InfiniteFuture()) continue;
    Pursue(entry, operation, ended, *view);
    again = true;
  }
  if (again) Schedule(cluster, kStraysAgain);
}

void StrayDesk::Pursue(const v1::CibEntryFact& entry, const std::string& operation, absl::Time ended,
                       const ClusterView& view) {
  const HostView& dc = *DcView(view);
  const absl::Time now = clock_.WallNow();
  Removal& removal = removals_[{view.cluster, entry.id()}];
  // By clocks that were set back since: what is read from now on is newer.
  removal.since = std::min(removal.since, now);
  if (ended > now) {
    ended = absl::InfinitePast();
    if (removal.since == absl::InfinitePast()) removal.since = now;
  }
  if (removal.under_way) return;
  // What was read before the end, or before the removal was answered, does not tell that it is there now.
  if (dc.fresh.cib < std::max(ended, removal.since)) return agents_.ObserveCluster(view.cluster, dc.host);
  Remove(entry, operation, view);
}

void StrayDesk::Remove(const v1::CibEntryFact& entry, const std::string& operation, const ClusterView& view) {
  const std::string& host = DcView(view)->host;
  const absl::Time now = clock_.WallNow();
  v1::Action action = RemovalOf(entry);
  *action.mutable_timeout() = ToProto(kCibActionTimeout);
  action = RecordLateAction({host, entry.id(), operation, action}, view, now, &journal_);
  const EntryKey key{view.cluster, entry.id()};
  const auto answered = [this, key](const v1::ActionResult&) {
    // It may be gone from the CIB by now.
    if (const auto removal = removals_.find(key); removal != removals_.end()) {
      removal->second = {/*under_way=*/false, clock_.WallNow()};
    }
  };
  removals_[key] = {agents_.Ask(view.cluster, host, action, kRemovalPatience, answered), now};
  hooks_.add_event(
      view.cluster, host,
      absl::StrCat("the CIB still contains entry ", entry.id(), " of operation ", operation,
                   ", which has ended; jettyfleet is removing the entry. A pcs command may have written back "
                   "an older copy of the configuration"));
}

absl::Time StrayDesk::EndOf(const std::string& operation) const {
  absl::Time ended = absl::InfiniteFuture();
  const absl::Status read = journal_.ReadOperation(operation, [&ended](const v1::JournalRecord& record) {
    if (record.has_operation_ended() || record.has_apply_ended()) ended = FromProto(record.at());
    return true;
  });
  return read.ok() ? ended : absl::InfiniteFuture();
}

}  // namespace jettyfleet
