#include "coordinator/hold/leases.h"

#include <algorithm>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/strip.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/lb_action.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

constexpr size_t kLongestNodePart = 30;

std::string NodePart(const std::string& node) {
  std::string part;
  for (const char c : node) {
    const char lower = absl::ascii_tolower(c);
    part += absl::ascii_islower(lower) || absl::ascii_isdigit(lower) ? lower : '-';
  }
  if (part == node && part.size() <= kLongestNodePart) return part;
  uint32_t hash = 2166136261u;  // FNV-1a: needs to be the same on every run, not to be hard to forge
  for (const char c : node) hash = (hash ^ static_cast<unsigned char>(c)) * 16777619u;
  return absl::StrFormat("%s-%08x", part.substr(0, kLongestNodePart), hash);
}

// Returns nullptr if the action arms no lease. Each decision calls this for all actions many times, and most of them
// renew a known lease or arm none, so strings are only copied for a new lease.
Lease* FindOrAddLeaseArmedBy(const IssuedAction& issued, std::vector<Lease>* leases) {
  const v1::Action& action = issued.action;
  const auto find_or_add = [&](LeaseKind kind, const std::string& id, absl::string_view host) -> Lease* {
    if (id.empty()) return nullptr;
    for (Lease& known : *leases) {
      if (known.id == id && known.host == host) return &known;
    }
    return &leases->emplace_back(Lease{.id = id,
                                       .node = issued.node,
                                       .kind = kind,
                                       .host = std::string(host),
                                       .backend = action.set_lb_server().backend(),
                                       .server = action.set_lb_server().server()});
  };
  if (action.has_evict_node()) {
    const bool is_address_ban = issued.role == v1::ActionIssued::ROLE_ADDRESS_BAN;
    return find_or_add(is_address_ban ? LeaseKind::kAddressBan : LeaseKind::kEviction, action.evict_node().lease_id(),
                       /*host=*/"");
  }
  if (action.has_standby_node()) {
    return find_or_add(LeaseKind::kEviction, action.standby_node().lease_id(), /*host=*/"");
  }
  if (action.has_set_lb_server()) {
    return issued.undo ? nullptr : find_or_add(LeaseKind::kLbServer, action.set_lb_server().lease_id(), issued.host);
  }
  const std::optional<ArmedFault> fault = ArmedBy(action);
  return fault.has_value() ? find_or_add(LeaseKind::kFault, fault->lease_id, issued.host) : nullptr;
}

absl::Duration DurationOf(const v1::Action& action) {
  if (action.has_evict_node()) return FromProto(action.evict_node().duration());
  if (action.has_standby_node()) return FromProto(action.standby_node().duration());
  if (const std::optional<ArmedFault> fault = ArmedBy(action); fault.has_value()) return FromProto(fault->duration);
  return FromProto(action.set_lb_server().duration());
}

bool Undoes(const IssuedAction& action, const Lease& lease) {
  if (lease.in_cib()) {
    return action.action.has_remove_cib_lease() && action.action.remove_cib_lease().lease_id() == lease.id;
  }
  if (action.host != lease.host) return false;
  if (lease.on_node()) return action.action.has_undo_fault() && action.action.undo_fault().lease_id() == lease.id;
  return action.action.has_set_lb_server() && action.action.set_lb_server().lease_id() == lease.id;
}

void TakeAct(const IssuedAction& act, Lease* lease) {
  const bool begins_anew = !act.of_past_visit && !lease->acts.empty() && lease->acts.back()->of_past_visit;
  if (lease->acts.empty() || begins_anew) lease->begun_at = act.issued_at;
  lease->acts.push_back(&act);
  if (!act.ended) {
    lease->acts_over = false;
  } else {
    lease->acts_over_at = std::max(lease->acts_over_at, act.ended_at);
  }
  if (act.Answered(v1::ActionResult::OUTCOME_REFUSED) || act.Answered(v1::ActionResult::OUTCOME_UNIMPLEMENTED)) return;
  lease->never_in_force = false;
  const absl::Duration duration = DurationOf(act.action);
  // Re-arming moves the end, so the last act that ran tells the earliest.
  lease->earliest_end = act.issued_at + duration;
  absl::Time latest = FromProto(act.action.not_after()) + FromProto(act.action.timeout()) + duration;
  if (act.Answered(v1::ActionResult::OUTCOME_DONE) && act.result.has_lease_ends_at()) {
    latest = FromProto(act.result.lease_ends_at()) + kClockTolerance;
  }
  lease->latest_end = std::max(lease->latest_end, latest);
}

// The agent that an undo has to go to; nullptr when there is none now.
const HostView* Undoer(const Lease& lease, const ClusterView& view) {
  if (lease.on_node()) return ConnectedNode(view, lease.host);
  return lease.in_cib() ? DcView(view) : ConnectedLoadBalancer(view, lease.host);
}

// An agent tells of its own leases by itself, and before it answers any look: a look at its units is enough.
Reach::Fact FactFor(const Lease& lease) {
  if (lease.on_node()) return Reach::Fact::kUnits;
  return lease.in_cib() ? Reach::Fact::kCib : Reach::Fact::kLbServers;
}

absl::Time FreshnessFor(const Lease& lease, const HostView& host) {
  if (lease.on_node()) return host.fresh.units;
  return lease.in_cib() ? host.fresh.cib : host.fresh.lb_servers;
}

bool IsInForce(const Lease& lease, const HostView& host) {
  if (lease.in_cib()) return FindCibEntry(host, lease.id) != nullptr || !host.report.cib().error().empty();
  if (lease.on_node()) return HoldsLease(host, lease.id);
  const v1::LbServerFact* const server = FindServer(host, lease.backend, lease.server);
  // Not reported: unknown is not undone.
  return server == nullptr || server->admin_state() != v1::LbServerFact::ADMIN_STATE_READY;
}

// An act whose answer is still to come, perhaps to an earlier life of the coordinator, need not be waited for once the
// lease was seen: in the CIB, since agents do nothing twice; on a host, since its agent does one act after the other
// and keeps the lease on record before it begins, so that an undo told now follows it. The undo that followed tells
// that it was.
bool HadItsEffect(const Lease& lease, const HostView* host) {
  const absl::Time issued = lease.acts.back()->issued_at;
  if (lease.LastUndo() != nullptr && lease.LastUndo()->issued_at > issued) return true;
  if (host == nullptr || FreshnessFor(lease, *host) < issued) return false;
  return lease.in_cib() ? FindCibEntry(*host, lease.id) != nullptr : HoldsLease(*host, lease.id);
}

absl::Time NextUndoAt(const Lease& lease) {
  const IssuedAction* last = lease.LastUndo();
  if (last == nullptr) return absl::InfinitePast();
  const int doublings = std::min<int>(lease.undos.size() - 1, 3);
  return last->issued_at + std::min(kUndoBackoff, absl::Seconds(1 << doublings));
}

// How long the remains of a lease that should be over are tidied away. A coordinator's clock that was set ahead shows
// as over what is still in force: so it counts from the stop that this leads to, and from a restart.
absl::Time TidiedUntil(const Lease& lease, const ActBook& book) {
  // An address rule is not renewed, so a long task outlasts it. The audit would find it, and the step's deadline bounds
  // the wait for its removal.
  if (lease.kind == LeaseKind::kAddressBan && !book.is_stopped()) return absl::InfiniteFuture();
  return std::max({lease.latest_end + kLeaseEndMargin, book.stop_at, book.resumed_at}) + kTidyTime;
}

StepResult PursueAll(const std::string& node, bool (*is_meant)(const Lease&), Reach* reach) {
  StepResult settled = StepResult::Done();
  for (const Lease& lease : LeasesOf(reach->book)) {
    if (!is_meant(lease) || (!node.empty() && lease.node != node)) continue;
    settled.Merge(PursueUndo(lease, /*until_checked=*/false, reach));
  }
  return settled;
}

}  // namespace

std::string CibLeaseId(const std::string& operation_id, const std::string& node) {
  return absl::StrCat("jettyfleet-", operation_id, "-", NodePart(node));
}

std::string AddressLeaseId(const std::string& operation_id, const std::string& node, int index) {
  return absl::StrCat(CibLeaseId(operation_id, node), "-ip", index == 0 ? "" : absl::StrCat(index + 1));
}

bool IsAddressBanOf(const v1::CibEntryFact& entry, const std::string& operation_id) {
  return !operation_id.empty() && absl::StartsWith(entry.id(), AddressLeaseId(operation_id, entry.node(), 0));
}

std::string OperationOf(const v1::CibEntryFact& entry) {
  if (entry.kind() == v1::CibEntryFact::KIND_LOCK) return entry.operation_id();
  const std::string around = CibLeaseId("", entry.node());  // "jettyfleet-", then what follows the operation's id
  const size_t prefix = around.find('-') + 1;
  absl::string_view id = entry.id();
  if (!absl::ConsumePrefix(&id, around.substr(0, prefix))) return "";
  const std::string after = around.substr(prefix);
  if (absl::ConsumeSuffix(&id, after)) return std::string(id);
  const size_t of_address = id.rfind(absl::StrCat(after, "-ip"));
  return of_address == absl::string_view::npos ? "" : std::string(id.substr(0, of_address));
}

std::string FaultLeaseId(const std::string& operation_id, const std::string& node) {
  return absl::StrCat(CibLeaseId(operation_id, node), "-fault");
}

std::string LbName(int index) { return index == 0 ? "lb" : absl::StrCat("lb", index + 1); }

std::string LbLeaseId(const std::string& operation_id, const std::string& node, int index) {
  return absl::StrCat(CibLeaseId(operation_id, node), "-", LbName(index));
}

std::string QuarantineLeaseId(const std::string& operation_id, const ClusterView& view, const ServerRef& server) {
  int index = 0;
  for (const v1::LoadBalancerDescription& balancer : view.description.load_balancers()) {
    if (balancer.host() == server.host && balancer.backend() == server.backend) break;
    ++index;
  }
  return absl::StrCat(CibLeaseId(operation_id, server.node), "-q", index + 1);
}

std::vector<Lease> LeasesOf(const ActBook& book) {
  std::vector<Lease> leases;
  std::vector<const IssuedAction*> undos;
  for (const IssuedAction& action : book.actions) {
    if (action.undo) undos.push_back(&action);
    if (Lease* const lease = FindOrAddLeaseArmedBy(action, &leases); lease != nullptr) TakeAct(action, lease);
  }
  for (Lease& lease : leases) {
    for (const IssuedAction* const undo : undos) {
      // A lease that a visit has armed anew is not undone by what ended the first visit.
      const bool is_before = undo->issued_at < lease.begun_at;
      if (!is_before && Undoes(*undo, lease)) lease.undos.push_back(undo);
    }
  }
  return leases;
}

LeaseState JudgeLease(const Lease& lease, const ActBook& book, const ClusterView& view, absl::Time now) {
  const HostView* host = Undoer(lease, view);
  if (!lease.acts_over && !HadItsEffect(lease, host)) return LeaseState::kWaiting;
  if (lease.acts_over && lease.never_in_force) return LeaseState::kSettled;
  // Past its end the lease holds nothing any more. Its remains are tidied away while that is possible, not for ever:
  // whoever can do it may not have been heard yet.
  if (now >= TidiedUntil(lease, book)) return LeaseState::kSettled;
  if (host == nullptr) return LeaseState::kWaiting;

  const IssuedAction* last = lease.LastUndo();
  const bool undo_answered = last != nullptr && last->ended;
  // An undo that is under way is waited for, unless its answer can no longer come on the stream that it went out on.
  if (last != nullptr && !last->ended && last->host == host->host && host->connected_at <= last->issued_at) {
    return LeaseState::kWaiting;
  }
  absl::Time since = std::max(lease.acts_over_at, book.resumed_at);
  // After a partition the CIB of the other side may win: what was seen before the stop counts no more, and neither does
  // what was seen a while ago or before anything else was undone.
  if (lease.in_cib() && book.is_stopped()) {
    since = std::max({since, book.stop_at, now - kCibStaysCurrent});
    for (const IssuedAction& action : book.actions) {
      if (action.ended && !action.node.empty()) since = std::max(since, action.ended_at);
    }
  }
  if (undo_answered) since = std::max(since, last->ended_at);

  if (FreshnessFor(lease, *host) < since) {
    // The one undo that needs no look before it: of an act that this coordinator saw done.
    const bool seen_done =
        lease.acts.back()->Answered(v1::ActionResult::OUTCOME_DONE) && book.resumed_at < lease.acts.back()->ended_at;
    if (last == nullptr && seen_done) return LeaseState::kNeedsUndo;
    return LeaseState::kNeedsLook;
  }
  // A load balancer's lease has a timer beside the server's state, so one release has to have been answered.
  const bool released = lease.in_cib() || (undo_answered && last->Answered(v1::ActionResult::OUTCOME_DONE));
  if (released && !IsInForce(lease, *host)) return LeaseState::kSettled;
  return now < NextUndoAt(lease) ? LeaseState::kWaiting : LeaseState::kNeedsUndo;
}

StepResult PursueUndo(const Lease& lease, bool until_checked, Reach* reach) {
  switch (JudgeLease(lease, reach->book, reach->view, reach->now)) {
    case LeaseState::kSettled:
      return StepResult::Done();
    case LeaseState::kWaiting:
      reach->WakeAt(NextUndoAt(lease));
      reach->WakeAt(TidiedUntil(lease, reach->book));
      return StepResult::Waiting(absl::StrCat("lease ", lease.id, " to be ended"))
          .Until(TidiedUntil(lease, reach->book));
    case LeaseState::kNeedsLook:
      reach->WakeAt(TidiedUntil(lease, reach->book));
      reach->Ask(*Undoer(lease, reach->view), FactFor(lease), kLbPoll, absl::InfiniteFuture());
      return StepResult::Waiting(absl::StrCat("lease ", lease.id, " to be ended"))
          .Until(TidiedUntil(lease, reach->book));
    case LeaseState::kNeedsUndo:
      break;
  }
  v1::Action action;
  if (lease.in_cib()) {
    action.mutable_remove_cib_lease()->set_lease_id(lease.id);
    action.mutable_remove_cib_lease()->set_node(lease.node);
    reach->Undo(Undoer(lease, reach->view)->host, lease.node, absl::StrCat(reach->book.id, "/", lease.node, "/restore"),
                action, kCibActionTimeout);
    return StepResult::Recorded("the removal of a lease from the CIB");
  }
  if (lease.on_node()) {
    action.mutable_undo_fault()->set_lease_id(lease.id);
    reach->Undo(lease.host, lease.node, absl::StrCat(reach->book.id, "/", lease.node, "/undo"), action,
                kFaultActionTimeout);
    return StepResult::Recorded("the undo of a fault");
  }
  action = SetServerAction({.backend = lease.backend,
                            .server = lease.server,
                            .state = v1::LbServerFact::ADMIN_STATE_READY,
                            .lease_id = lease.id,
                            .until_checked = until_checked});
  const std::string name = lease.id.substr(lease.id.rfind('-') + 1);
  reach->Undo(lease.host, lease.node, absl::StrCat(reach->book.id, "/", lease.node, "/ready-", name), action,
              kLbActionTimeout);
  return StepResult::Recorded("the return of a server to service");
}

StepResult PursueCibUndo(const std::string& node, Reach* reach) {
  return PursueAll(
      node, [](const Lease& lease) { return lease.kind == LeaseKind::kEviction; }, reach);
}

StepResult PursueAddressUndo(const std::string& node, Reach* reach) {
  return PursueAll(
      node, [](const Lease& lease) { return lease.kind == LeaseKind::kAddressBan; }, reach);
}

StepResult PursueFaultUndo(const std::string& node, Reach* reach) {
  return PursueAll(
      node, [](const Lease& lease) { return lease.on_node(); }, reach);
}

}  // namespace jettyfleet
