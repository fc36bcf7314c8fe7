#include "coordinator/hold/lb_drain.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/arrivals.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

using AdminState = v1::LbServerFact::AdminState;

StepResult EnsureServerState(const LbDrain& drain, const LeasedServer& server, AdminState state, absl::Duration poll,
                             Reach* reach) {
  if (server.is_foreign) return StepResult::Done();
  const ActBook& book = reach->book;
  const char* const verb = state == v1::LbServerFact::ADMIN_STATE_DRAIN ? "drain" : "maint";
  const std::string purpose = ServerPurpose(drain, verb, server);
  const IssuedAction* const last = book.LastAttempt(purpose);
  if (server.lb == nullptr) {
    if (last == nullptr && drain.check_without_agent) RETURN_UNLESS_DONE(drain.check_without_agent(server));
    return StepResult::Waiting("the agent of a load balancer to connect");
  }
  if (server.stays_in_maint) state = v1::LbServerFact::ADMIN_STATE_MAINT;
  reach->Ask(*server.lb, Reach::Fact::kLbServers, poll, std::max(book.resumed_at, book.ShownSince(purpose)));
  switch (JudgeGoal(book, purpose, server.lb->fresh.lb_servers, server.IsPutInto(state))) {
    case Goal::kMet:
      return StepResult::Done();
    case Goal::kWaiting:
      return StepResult::Waiting("a load balancer to report the server's new state");
    case Goal::kGaveUp:
      return NoAnswer(book, purpose, absl::StrCat("answer '", verb, "' of ", server.backend, "/", server.server));
    case Goal::kIssue:
      break;
  }
  if (drain.check_before_change) RETURN_UNLESS_DONE(drain.check_before_change(server, last != nullptr && last->ended));
  reach->Act(server.host, drain.node, purpose, SetServerAction(MakeLeasedServerChange(drain, server, state)),
             kLbActionTimeout,
             server.has_inherited_lease ? v1::ActionIssued::ROLE_TAKE_OVER : v1::ActionIssued::ROLE_ORDINARY);
  return StepResult::Recorded("a change of a server's state");
}

void AddConnectionsCountedByNode(const LbDrain& drain, const ClusterView& view, absl::Time since, DrainedLoad* load) {
  std::set<std::string> resources;
  for (const LeasedServer& server : drain.servers) {
    if (server.fact->connections_unknown()) resources.insert(server.resource->name());
  }
  for (const std::string& resource : resources) {
    const std::optional<NodeArrivals> arrivals = ArrivalsAt(view, resource, drain.node, since);
    load->AddCountOfNode(arrivals.has_value() ? std::optional(arrivals->open_connections) : std::nullopt);
  }
}

DrainProgress EnsureServerStates(const LbDrain& drain, AdminState state, const DrainTime& time, Reach* reach) {
  // A drain that waits for users' sessions takes minutes, so it is polled less often.
  const absl::Duration poll = time.is_given() ? kGatePoll : kLbPoll;
  DrainProgress progress{StepResult::Done(), false, DrainedLoad(time)};
  for (const LeasedServer& server : drain.servers) {
    StepResult result = EnsureServerState(drain, server, state, poll, reach);
    if (result.done()) progress.load.Add(*server.fact);
    progress.result.Merge(std::move(result));
    if (progress.result.failed()) break;
  }
  progress.is_in_state = progress.result.done();
  if (drain.servers.empty()) return progress;
  const absl::Time changed_at = LastChangeOfServers(drain, reach->book);
  reach->WatchArrivals(drain.node, poll, changed_at);
  if (progress.is_in_state) AddConnectionsCountedByNode(drain, reach->view, changed_at, &progress.load);
  return progress;
}

// Returns the start of the wait for clients: `since`, or the last request to put a server into `state` if that is
// later. The coordinator may have been down in between, and clients must still get their full time.
absl::Time ClientGracePeriodStart(const LbDrain& drain, AdminState state, absl::Time since, const ActBook& book) {
  for (const IssuedAction& action : book.actions) {
    const v1::SetLbServer& set = action.action.set_lb_server();
    if (action.node == drain.node && set.state() == state && !set.closes_connections()) {
      since = std::max(since, action.issued_at);
    }
  }
  return since;
}

StepResult CloseConnectionsOf(const LbDrain& drain, const LeasedServer& server, Reach* reach) {
  const std::string purpose = ServerPurpose(drain, "close", server);
  const IssuedAction* const last = reach->book.LastAttempt(purpose);
  // The agent's success counts as proof that the connections were closed. With `force-persist`, new ones arrive at
  // once, so a count of zero would never be observed.
  const bool is_closed = last != nullptr && last->Answered(v1::ActionResult::OUTCOME_DONE);
  const Goal goal = JudgeGoal(reach->book, purpose, server.lb->fresh.lb_servers, is_closed);
  if (goal == Goal::kGaveUp) {
    return NoAnswer(reach->book, purpose,
                    absl::StrCat("close the connections to ", server.backend, "/", server.server));
  }
  if (goal != Goal::kIssue) return StepResult::DoneIf(goal == Goal::kMet, "a load balancer to close connections");
  ServerChange change = MakeLeasedServerChange(drain, server, v1::LbServerFact::ADMIN_STATE_MAINT);
  change.closes_connections = true;
  reach->Act(server.host, drain.node, purpose, SetServerAction(change), kLbActionTimeout);
  return StepResult::Recorded("the closing of connections");
}

}  // namespace

DrainProgress DrainServers(const LbDrain& drain, const DrainTime& time, absl::Duration timeout, absl::Time since,
                           Reach* reach) {
  DrainProgress progress = EnsureServerStates(drain, v1::LbServerFact::ADMIN_STATE_DRAIN, time, reach);
  const absl::Time began = ClientGracePeriodStart(drain, v1::LbServerFact::ADMIN_STATE_DRAIN, since, reach->book);
  reach->WakeAt(began + time.least);
  reach->WakeAt(began + timeout);
  const bool is_over = progress.load.IsOver(reach->now - began) || reach->now >= began + timeout;
  progress.result.Merge(
      is_over
          ? StepResult::Done()
          : StepResult::Waiting(absl::StrCat("clients to leave (", progress.load.Text(), ")")).Until(began + timeout));
  return progress;
}

DrainProgress DisableServers(const LbDrain& drain, Reach* reach) {
  return EnsureServerStates(drain, v1::LbServerFact::ADMIN_STATE_MAINT, DrainTime{}, reach);
}

StepResult AwaitConnections(const LbDrain& drain, const DrainedLoad& load, absl::Duration timeout, absl::Time since,
                            Reach* reach) {
  if (load.IsEmpty()) return StepResult::Done();
  const absl::Time deadline =
      ClientGracePeriodStart(drain, v1::LbServerFact::ADMIN_STATE_MAINT, since, reach->book) + timeout;
  reach->WakeAt(deadline);
  return StepResult::DoneIf(reach->now >= deadline, absl::StrCat("open connections to end (", load.Text(), ")"))
      .Until(deadline);
}

StepResult CloseKeptConnections(const LbDrain& drain, Reach* reach) {
  StepResult all = StepResult::Done();
  for (const LeasedServer& server : drain.servers) {
    if (server.is_foreign || server.fact == nullptr || !KeepsClients(*server.fact)) continue;
    all.Merge(CloseConnectionsOf(drain, server, reach));
    if (all.failed()) break;
  }
  return all;
}

absl::Time LastChangeOfServers(const LbDrain& drain, const ActBook& book) {
  absl::Time last = book.resumed_at;
  for (const LeasedServer& server : drain.servers) {
    for (const char* const verb : {"drain", "maint"}) {
      last = std::max(last, book.ShownSince(ServerPurpose(drain, verb, server)));
    }
  }
  return last;
}

ServerChange MakeLeasedServerChange(const LbDrain& drain, const LeasedServer& server, AdminState state) {
  return {.backend = server.backend,
          .server = server.server,
          .state = state,
          .lease_id = server.lease_id,
          .lease = drain.lease,
          .ends_in_silence = drain.ends_with_coordinator,
          .may_be_last = drain.may_be_last};
}

std::string ServerPurpose(const LbDrain& drain, absl::string_view verb, const LeasedServer& server) {
  return absl::StrCat(drain.purpose_prefix, "/", verb, "-", server.key);
}

}  // namespace jettyfleet
