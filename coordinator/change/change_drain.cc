#include "coordinator/change/change_drain.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/drain_verification.h"
#include "coordinator/hold/leases.h"
#include "coordinator/route/route_steps.h"
#include "coordinator/route/who_is_left.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kUndoTimeout = absl::Seconds(20);

// Returns true if this change created the lease. A lease that it only renewed keeps its creator's id.
bool IsOwnLease(const std::string& lease_id, const ActBook& book) {
  return absl::StartsWith(lease_id, absl::StrCat("jettyfleet-", book.id, "-"));
}

// Returns this change's lease on `server` if an earlier coordinator process created it, or else nullptr. The action log
// of a resumed change begins empty, so only the load balancer's report shows such a lease.
const v1::LeaseFact* InheritedLease(const ServerRef& server, const ActBook& book) {
  const v1::LeaseFact* const reported = server.Lease(kServerLease);
  if (reported == nullptr || !IsOwnLease(reported->id(), book)) return nullptr;
  for (const Lease& lease : LeasesOf(book)) {
    if (lease.id == reported->id() && lease.host == server.host && !lease.never_in_force) return nullptr;
  }
  return reported;
}

// Returns a name such as "lb2", from the load balancer's position in the cluster description. Its position among the
// load balancers in use would not do, because those may change during a drain.
std::string BalancerNameInActionIds(const ServerRef& server, const ClusterView& view) {
  const auto& balancers = view.description.load_balancers();
  const auto found = std::find_if(balancers.begin(), balancers.end(), [&server](const auto& balancer) {
    return balancer.host() == server.host && balancer.backend() == server.backend &&
           balancer.resource() == server.resource->name();
  });
  return LbName(static_cast<int>(found - balancers.begin()));
}

// Returns the subject of an action's progress line, such as "lb-01 jetty/node-02: drain".
std::string SubjectOf(const IssuedAction& action) {
  const v1::SetLbServer& set = action.action.set_lb_server();
  const std::string server = absl::StrCat(action.host, " ", set.backend(), "/", set.server());
  if (action.undo) return absl::StrCat(server, ": ready again");
  return absl::StrCat(server, ": ", set.closes_connections() ? "close its connections" : AdminWord(set.state()));
}

std::string UndoSubjectOf(const Lease& lease) {
  return absl::StrCat(lease.host, " ", lease.backend, "/", lease.server, ": ready again");
}

bool IsReleased(const Lease& lease) {
  const IssuedAction* const undo = lease.LastUndo();
  return undo != nullptr && undo->Answered(v1::ActionResult::OUTCOME_DONE) &&
         undo->issued_at >= lease.acts.back()->issued_at;
}

// An undo has to wait for the drain's answer, and a driver may need longer than kUndoTimeout for either.
absl::Time UndoDeadline(absl::Time undo_began_at, const ChangeTurn& turn) {
  const auto end_of = [](const IssuedAction* action) { return std::min(action->ended_at, action->ReplyDeadline()); };
  absl::Time deadline = undo_began_at + kUndoTimeout;
  for (const Lease& lease : LeasesOf(turn.book)) {
    if (!lease.at_balancer() || !CheckConnected(turn.view, lease.host).ok()) continue;
    deadline = std::max(deadline, end_of(lease.acts.back()) + kUndoTimeout);
    if (!lease.undos.empty()) deadline = std::max(deadline, end_of(lease.undos.front()));
  }
  return deadline;
}

std::string WhyNotReleased(const Lease& lease, const ClusterView& view) {
  if (const absl::Status connected = CheckConnected(view, lease.host); !connected.ok()) {
    return std::string(connected.message());
  }
  const auto answered = std::find_if(lease.undos.rbegin(), lease.undos.rend(), [](const IssuedAction* undo) {
    return undo->ended && !undo->Answered(v1::ActionResult::OUTCOME_DONE);
  });
  if (answered != lease.undos.rend()) return (*answered)->result.message();
  return absl::StrCat("the agent on ", lease.host, " did not answer");
}

// Says why a wait for the servers is not over: clients remain, or a load balancer has not reported the state (drain or
// maintenance) that it confirmed at `since`.
std::string WhatIsLeft(const LbDrain& drain, const DrainProgress& progress, absl::Time since) {
  if (progress.is_in_state) return progress.load.Text();
  const bool all_reported = std::all_of(drain.servers.begin(), drain.servers.end(),
                                        [since](const LeasedServer& server) { return server.SeenSince(since); });
  return all_reported ? "a load balancer does not report the requested server state"
                      : "not all of the node's load balancers have reported since the change";
}

}  // namespace

std::optional<ChangeDrain> ChangeDrain::FindInherited(const ChangeTurn& turn) {
  for (const ServerRef& server : ServersOf(turn.view)) {
    if (InheritedLease(server, turn.book) == nullptr) continue;
    ChangeDrain drain(server.node, DrainLimits{});
    drain.began_at_ = turn.now;
    drain.is_inherited_ = true;
    return drain;
  }
  return std::nullopt;
}

std::optional<absl::Status> ChangeDrain::Drain(ChangeTurn* turn) {
  if (began_at_ == absl::InfiniteFuture()) {
    const std::vector<ServerRef> servers = ServersOf(turn->view, node_);
    if (servers.empty()) return absl::OkStatus();
    began_at_ = turn->now;
    was_already_leased_ = std::any_of(servers.begin(), servers.end(), [turn](const ServerRef& server) {
      const v1::LeaseFact* const lease = server.Lease(kServerLease);
      return lease != nullptr && !IsOwnLease(lease->id(), turn->book);
    });
  }
  if (absl::Status answers = ReportAnswers(turn); !answers.ok()) return answers;
  LbDrain drain = BuildLbDrain(*turn);
  drain.check_without_agent = [&](const LeasedServer& server) { return CheckBeforeChange(drain, server, turn); };
  drain.check_before_change = [&](const LeasedServer& server, bool) { return CheckBeforeChange(drain, server, turn); };
  StepResult result = is_drained() ? StepResult::Done() : AwaitClients(drain, turn);
  if (result.done()) {
    // The next server, and with it the lease, changes when the wait for clients ends.
    drain.lease = BuildLbDrain(*turn).lease;
    result = Disable(drain, turn);
  }
  if (result.failed()) return absl::FailedPreconditionError(result.text());
  return result.done() ? std::optional(absl::OkStatus()) : std::nullopt;
}

std::optional<absl::Status> ChangeDrain::Undo(bool until_checked, ChangeTurn* turn) {
  undo_began_at_ = std::min(undo_began_at_, turn->now);
  const bool gives_up = turn->now >= UndoDeadline(undo_began_at_, *turn);
  // An undo that has failed is repeated, so the failure ends nothing.
  ReportAnswers(turn).IgnoreError();
  std::vector<std::string> in_force;
  for (const Lease& lease : LeasesOf(turn->book)) {
    if (!lease.at_balancer() || lease.node != node_ || !IsOwnLease(lease.id, turn->book) || IsReleased(lease)) continue;
    if (!gives_up && PursueUndo(lease, until_checked, turn).done()) continue;
    if (gives_up && JudgeLease(lease, turn->book, turn->view, turn->now) == LeaseState::kSettled) continue;
    const std::string why = WhyNotReleased(lease, turn->view);
    // No action is sent to an agent that is away, so no answer would tell the operator what the change waits for.
    if (ConnectedLoadBalancer(turn->view, lease.host) == nullptr && reported_.insert(lease.id).second) {
      turn->Say(v1::RouteProgress::STATE_FAILED, UndoSubjectOf(lease), why);
    }
    in_force.push_back(absl::StrCat(UndoSubjectOf(lease), ": ", why));
  }
  for (const ServerRef& server : ServersOf(turn->view, node_)) {
    const std::optional<std::string> why = UndoInheritedLease(server, until_checked, gives_up, turn);
    if (why.has_value()) in_force.push_back(absl::StrCat(server.Name(), ": ready again: ", *why));
  }
  if (in_force.empty()) return absl::OkStatus();
  return gives_up ? std::optional(absl::InternalError(absl::StrJoin(in_force, "; "))) : std::nullopt;
}

std::optional<std::string> ChangeDrain::UndoInheritedLease(const ServerRef& server, bool until_checked, bool gives_up,
                                                           ChangeTurn* turn) const {
  const std::string purpose =
      absl::StrCat(turn->book.id, "/", node_, "/ready-inherited-", BalancerNameInActionIds(server, turn->view));
  const IssuedAction* const last = turn->book.LastAttempt(purpose);
  if (last != nullptr && last->Answered(v1::ActionResult::OUTCOME_DONE)) return std::nullopt;
  const std::string no_answer = absl::StrCat("the agent on ", server.host, " did not answer");
  const v1::LeaseFact* const lease = InheritedLease(server, turn->book);
  if (lease == nullptr) {
    // The agent ends the lease but refuses the undo if an operator has changed the server's state meanwhile.
    const bool was_refused = last != nullptr && last->Answered(v1::ActionResult::OUTCOME_REFUSED);
    if (was_refused && !server.IsPutInto(v1::LbServerFact::ADMIN_STATE_READY)) return last->result.message();
    // The drain has reached another load balancer, so one that has not reported may hold a lease too.
    if (!is_inherited_ || server.SeenSince(turn->book.began_at)) return std::nullopt;
    turn->LookAtServers(kGatePoll, turn->book.began_at);
    return no_answer;
  }
  if (!gives_up && (last == nullptr || (last->ended && turn->now >= last->ended_at + kGatePoll))) {
    const ServerChange ready{.backend = server.backend,
                             .server = server.server,
                             .state = v1::LbServerFact::ADMIN_STATE_READY,
                             .lease_id = lease->id(),
                             .until_checked = until_checked};
    turn->Undo(server.host, node_, purpose, SetServerAction(ready), kLbActionTimeout);
  }
  return last != nullptr && last->ended ? last->result.message() : no_answer;
}

LbDrain ChangeDrain::BuildLbDrain(const ChangeTurn& turn) const {
  const std::string suffix = number_ == 1 ? "" : absl::StrCat("-", number_);
  LbDrain drain{.node = node_,
                .purpose_prefix = absl::StrCat(turn.book.id, "/", node_, suffix),
                .may_be_last = limits_.with_consent};
  for (const ServerRef& server : ServersOf(turn.view, node_)) {
    LeasedServer leased{server, ServerLeaseId(turn.book.id + suffix, turn.view, server),
                        BalancerNameInActionIds(server, turn.view)};
    leased.stays_in_maint = server.IsPutInto(v1::LbServerFact::ADMIN_STATE_MAINT);
    drain.servers.push_back(std::move(leased));
  }
  // Only the next server is changed in this step of the change, so the lease is the one for that server.
  if (const LeasedServer* const next = NextServer(drain, turn.book)) drain.lease = LeaseLengthFor(*next, turn);
  return drain;
}

absl::Duration ChangeDrain::LeaseLengthFor(const ServerRef& server, const ChangeTurn& turn) const {
  const absl::Time end = lease_end();
  const v1::LeaseFact* const lease = server.Lease(kServerLease);
  if (!limits_.keeps_longer_lease || lease == nullptr || IsOwnLease(lease->id(), turn.book)) return end - turn.now;
  // The agent counts the length on its own clock, which may be behind the coordinator's.
  return std::max(end, FromProto(lease->ends_at()) + kClockTolerance) - turn.now;
}

const LeasedServer* ChangeDrain::NextServer(const LbDrain& drain, const ActBook& book) const {
  for (const LeasedServer& server : drain.servers) {
    const IssuedAction* const last = book.LastAttempt(ServerPurpose(drain, is_drained() ? "maint" : "drain", server));
    if (last == nullptr || !last->ended) return &server;
  }
  return nullptr;
}

absl::Time ChangeDrain::LastConfirmedAt(const LbDrain& drain, const ActBook& book) const {
  absl::Time latest = drained_at_.value_or(began_at_);
  for (const LeasedServer& server : drain.servers) {
    latest = std::max(latest, book.ShownSince(ServerPurpose(drain, is_drained() ? "maint" : "drain", server)));
  }
  return latest;
}

StepResult ChangeDrain::CheckBeforeChange(const LbDrain& drain, const LeasedServer& server, ChangeTurn* turn) {
  // Servers are changed one after the other, so that a refusal leaves the remaining ones untouched.
  if (&server != NextServer(drain, turn->book)) return StepResult::Waiting("another server's state change to finish");
  absl::Status allowed;
  if (!limits_.with_consent && !server.stays_in_maint) {
    const std::optional<absl::Status> left = AskWhoIsLeft(server, LastConfirmedAt(drain, turn->book), turn);
    if (!left.has_value()) return StepResult::Waiting("the other nodes to answer");
    allowed = *left;
    too_few_left_ = !allowed.ok();
  }
  if (allowed.ok()) allowed = CheckConnected(turn->view, server.host);
  if (allowed.ok()) return StepResult::Done();
  const std::string subject =
      absl::StrCat(server.Name(), is_drained() || server.stays_in_maint ? ": maint" : ": drain");
  turn->Say(v1::RouteProgress::STATE_FAILED, subject, std::string(allowed.message()));
  return StepResult::Failed(v1::RESULT_CODE_TOO_FEW_SERVING, absl::StrCat(subject, ": ", allowed.message()));
}

// The last other server may fail while clients are given time to leave. New clients then have nowhere to go.
StepResult ChangeDrain::CheckSomebodyServes(const LbDrain& drain, const ClusterView& view) {
  if (limits_.with_consent) return StepResult::Done();
  for (const LeasedServer& server : drain.servers) {
    if (!server.SeenSince(began_at_) || OthersInService(view, server, began_at_) > 0) continue;
    too_few_left_ = true;
    return StepResult::Failed(v1::RESULT_CODE_TOO_FEW_SERVING,
                              std::string(CheckLeft(view, server, began_at_).message()));
  }
  return StepResult::Done();
}

StepResult ChangeDrain::AwaitClients(const LbDrain& drain, ChangeTurn* turn) {
  const absl::Time since = LastConfirmedAt(drain, turn->book);
  const absl::Duration timeout = limits_.drain_deadline + NoticedWithin(turn->view, node_);
  const DrainProgress progress = DrainServers(drain, limits_.time, timeout, since, turn);
  if (progress.result.ends_decision()) return progress.result;
  if (NextServer(drain, turn->book) != nullptr) return StepResult::Waiting("a load balancer to drain its server");
  // The other nodes' servers may be on hosts that the drain itself does not ask.
  turn->LookAtServers(kGatePoll, since);
  RETURN_UNLESS_DONE(CheckSomebodyServes(drain, turn->view));
  // The timeout also ends the wait for a load balancer that has confirmed the drain and reports nothing since.
  if (!progress.result.done() && turn->now < since + timeout) return progress.result;
  const bool is_idle = progress.is_in_state && progress.load.IsOver(turn->now - since);
  turn->Say(v1::RouteProgress::STATE_DONE, absl::StrCat(node_, ": drain"),
            is_idle ? progress.load.Text()
                    : absl::StrCat("the deadline of ", absl::FormatDuration(timeout), " has passed, and ",
                                   WhatIsLeft(drain, progress, since)));
  drained_at_ = turn->now;
  return StepResult::Done();
}

StepResult ChangeDrain::AwaitVerification(const LbDrain& drain, KeptConnections kept, ChangeTurn* turn) {
  const DrainVerdict verdict = VerifyDrain(drain, kept, turn);
  if (verdict.state == DrainVerdict::kFailed) {
    still_gets_requests_ = true;
    return StepResult::Failed(v1::RESULT_CODE_ROUTING_FAULT, verdict.reason);
  }
  return StepResult::DoneIf(verdict.state != DrainVerdict::kUndecided,
                            "the node to confirm that it no longer receives requests");
}

StepResult ChangeDrain::Disable(const LbDrain& drain, ChangeTurn* turn) {
  const DrainProgress progress = DisableServers(drain, turn);
  if (progress.result.ends_decision()) return progress.result;
  if (NextServer(drain, turn->book) != nullptr) return StepResult::Waiting("a load balancer to disable its server");
  const absl::Time since = LastConfirmedAt(drain, turn->book);
  if (progress.is_in_state) {
    // The wait ends while the lease still holds the servers in maintenance.
    const absl::Duration timeout = std::min(limits_.maint_deadline, lease_end() - kClockTolerance - since);
    RETURN_UNLESS_DONE(AwaitVerification(drain, KeptConnections::kTolerated, turn));
    RETURN_UNLESS_DONE(AwaitConnections(drain, progress.load, timeout, since, turn));
    RETURN_UNLESS_DONE(AwaitVerification(drain, KeptConnections::kCounted, turn));
  } else if (turn->now < since + limits_.maint_deadline) {
    return progress.result;
  }
  disabled_at_ = since;
  still_open_ = progress.is_in_state && progress.load.IsEmpty() ? "" : WhatIsLeft(drain, progress, since);
  if (!limits_.stops_instance) return StepResult::Done();
  return CloseConnections(drain, turn);
}

StepResult ChangeDrain::CloseConnections(const LbDrain& drain, ChangeTurn* turn) const {
  // Closing renews the lease, and each server's lease may have an end of its own.
  for (const LeasedServer& server : drain.servers) {
    LbDrain single = drain;
    single.servers = {server};
    single.lease = LeaseLengthFor(server, *turn);
    const StepResult closing = CloseKeptConnections(single, turn);
    if (closing.ends_decision()) return closing;
  }
  return StepResult::DoneIf(!turn->book.AwaitsAnswer(), "a load balancer to close connections");
}

absl::Status ChangeDrain::ReportAnswers(ChangeTurn* turn) {
  absl::Status first_failure;
  for (const IssuedAction& action : turn->book.actions) {
    const bool is_of_drain = action.action.has_set_lb_server() && action.issued_at >= began_at_;
    if (!is_of_drain || !action.ended || !reported_.insert(action.action.id()).second) continue;
    if (action.Answered(v1::ActionResult::OUTCOME_DONE)) {
      turn->Say(v1::RouteProgress::STATE_DONE, SubjectOf(action), "");
      continue;
    }
    turn->Say(v1::RouteProgress::STATE_FAILED, SubjectOf(action), action.result.message());
    const bool is_refused = action.Answered(v1::ActionResult::OUTCOME_REFUSED);
    first_failure.Update({is_refused ? absl::StatusCode::kFailedPrecondition : absl::StatusCode::kInternal,
                          absl::StrCat(SubjectOf(action), ": ", action.result.message())});
  }
  return first_failure;
}

}  // namespace jettyfleet
