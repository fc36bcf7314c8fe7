#include "coordinator/hold/reach.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/balancer/balancer_kind.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

struct FactAccess {
  absl::Time Freshness::*read_at;
  void (v1::Observe::*ask)(bool);
};
// In the order of Reach::Fact.
constexpr FactAccess kFacts[] = {{&Freshness::cluster, &v1::Observe::set_cluster},
                                 {&Freshness::cib, &v1::Observe::set_cib},
                                 {&Freshness::units, &v1::Observe::set_units},
                                 {&Freshness::http, &v1::Observe::set_http},
                                 {&Freshness::lb_servers, &v1::Observe::set_lb_servers},
                                 {&Freshness::next, &v1::Observe::set_next},
                                 {&Freshness::arrivals, &v1::Observe::set_arrivals},
                                 {&Freshness::responses, &v1::Observe::set_responses},
                                 {&Freshness::logs, &v1::Observe::set_logs}};

// By what the usual limits of the cluster's tools are multiplied: as the operator said, or else by what the host needed
// when it was last asked about its cluster, which may double them.
double PatienceWith(const HostView& host, absl::Duration change_timeout) {
  if (change_timeout != absl::ZeroDuration()) return absl::FDivDuration(change_timeout, kPcsActionTimeout);
  return std::clamp(absl::FDivDuration(host.look_took, kSlowLook), 1.0, kMostPatience);
}

// Whether pcs, cibadmin, crm_simulate and their like carry it out.
bool IsByClusterTools(const v1::Action& action) {
  return action.has_acquire_lock() || action.has_renew_lock() || action.has_release_lock() || action.has_evict_node() ||
         action.has_standby_node() || action.has_remove_cib_lease() || action.has_mark_releases() ||
         action.has_cleanup_resource() || action.has_predict_transition();
}

}  // namespace

v1::JournalRecord& Reach::Record(const std::string& why) {
  v1::JournalRecord& record = decision_.records.emplace_back(RecordOf(book, now));
  if (book.who.empty()) record.set_who(absl::StrCat("coordinator ", view.coordinator_uuid));
  record.set_why(why);
  return record;
}

void Reach::EndAction(const IssuedAction& action, const v1::ActionResult& result, bool unanswered) {
  v1::ActionEnded* ended = Record(result.message()).mutable_action_ended();
  ended->set_node(action.node);
  *ended->mutable_result() = result;
  ended->set_unanswered(unanswered);
}

void Reach::Act(const std::string& host, const std::string& node, const std::string& purpose, const v1::Action& kind,
                absl::Duration timeout, v1::ActionIssued::Role role) {
  Issue(host, node, purpose, kind, timeout, /*undo=*/false, role);
}

void Reach::Undo(const std::string& host, const std::string& node, const std::string& purpose, const v1::Action& kind,
                 absl::Duration timeout) {
  Issue(host, node, purpose, kind, timeout, /*undo=*/true, v1::ActionIssued::ROLE_ORDINARY);
}

void Reach::Issue(const std::string& host, const std::string& node, const std::string& purpose, v1::Action action,
                  absl::Duration timeout, bool undo, v1::ActionIssued::Role role) {
  // With the epoch: an undo that went out while the journal was full is not known after a restart, and its id must not
  // be used again, since agents answer an id that they have done without doing it.
  const auto before =
      std::count_if(book.actions.begin(), book.actions.end(),
                    [&purpose](const IssuedAction& one) { return one.purpose == purpose; }) +
      std::count_if(decision_.records.begin(), decision_.records.end(),
                    [&purpose](const v1::JournalRecord& one) { return one.action_issued().purpose() == purpose; });
  action.set_id(absl::StrCat(purpose, "/", view.epoch, ".", before + 1));
  action.set_epoch(view.epoch);
  // An undo of what another operation has left goes under that one's name.
  if (action.operation_id().empty()) action.set_operation_id(book.id);
  if (action.has_set_lb_server()) timeout += KindOfBackend(action.set_lb_server().backend()).ExtraActionTime();
  const auto known = view.nodes.find(host);
  const bool may_be_slow = known != view.nodes.end() && IsByClusterTools(action);
  *action.mutable_timeout() =
      ToProto(may_be_slow ? timeout * PatienceWith(known->second, book.change_timeout) : timeout);
  // A smoke test that arrives late does no harm, and its refusal would look as if the node could not run it at all.
  if (!undo && !action.has_run_smoke_test()) *action.mutable_not_after() = ToProto(now + kActWindow);
  v1::ActionIssued* issued = Record(!book.why.empty() ? book.why : undo ? "undo" : "act").mutable_action_issued();
  issued->set_host(host);
  issued->set_node(node);
  *issued->mutable_action() = action;
  issued->set_undo(undo);
  issued->set_role(role);
  issued->set_purpose(purpose);
  decision_.actions.push_back({host, std::move(action), undo});
}

void Reach::Ask(const HostView& host, Fact fact, absl::Duration age, absl::Time since) {
  if (fact == Fact::kCluster || fact == Fact::kCib) {
    age = std::max(age, std::min(kLookShare * host.look_took, kSlowestPoll));
  }
  if (fact == Fact::kUnits || fact == Fact::kHttp) {
    age = std::max(age, std::min((view.description.resources_size() - 1) * kLookAtEach, kSlowestPoll));
  }
  const FactAccess& access = kFacts[static_cast<int>(fact)];
  const absl::Time fresh = host.fresh.*access.read_at;
  if (fresh >= since && now - fresh < age) {
    WakeAt(fresh + age);
    return;
  }
  // The answer wakes the operation; this is for a request that gets lost.
  WakeAt(now + age);
  ObserveHost ask{host.host};
  (ask.facts.*access.ask)(true);
  decision_.observe.push_back(std::move(ask));
}

void Reach::AskAllNodes(Fact fact, absl::Duration age, absl::Time since) {
  for (const auto& [name, host] : view.nodes) {
    if (host.connected) Ask(host, fact, age, since);
  }
}

void Reach::LookAtServers(absl::Duration age, absl::Time since) {
  for (const auto& [name, host] : view.load_balancers) {
    if (host.connected) Ask(host, Fact::kLbServers, age, since);
  }
}

void Reach::WatchArrivals(const std::string& node, absl::Duration age, absl::Time since) {
  const HostView* const host = ConnectedNode(view, node);
  if (host != nullptr && host->reports_arrivals) Ask(*host, Fact::kArrivals, age, since);
}

void Reach::WatchCluster(absl::Duration dc_age) {
  const HostView* const dc = DcView(view);
  for (const auto& [name, host] : view.nodes) {
    const bool is_asked_often = dc == nullptr || dc == &host;
    if (host.connected) Ask(host, Fact::kCluster, is_asked_often ? dc_age : kOthersPoll);
  }
}

void Reach::WakeAt(absl::Time time) {
  if (time <= now) return;
  decision_.wake_at = decision_.wake_at.has_value() ? std::min(*decision_.wake_at, time) : time;
}

}  // namespace jettyfleet
