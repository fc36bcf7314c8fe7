#include "coordinator/readmission/held_servers.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/hold/lb_action.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"

namespace jettyfleet {
namespace {

// Somebody else's lease keeps clients away too, so the hold takes it over only when this much of it is left.
constexpr absl::Duration kTakeOverLeaseWithin = absl::Seconds(20);

std::string PurposeOf(absl::string_view verb, const ServerRef& server) {
  return absl::StrCat(verb, "/", server.Name());
}

// Returns true if the view shows the server as it is after the hold's own requests.
bool IsServerStateCurrent(const ServerRef& server, HoldContext* context) {
  absl::Time since = absl::InfinitePast();
  for (const char* const verb : {"keep", "return"}) {
    const Request& request = context->RequestFor(PurposeOf(verb, server));
    if (request.attempts.is_pending) return false;
    since = std::max(since, request.ended_at);
  }
  context->Poll(*server.lb, Reach::Fact::kLbServers, kServerPoll, since);
  return server.SeenSince(since);
}

void SendChange(const v1::NodeHold& hold, const ServerRef& server, const std::string& operation_id,
                const ServerChange& change, HoldContext* context) {
  const bool is_return = change.state == v1::LbServerFact::ADMIN_STATE_READY;
  v1::Action action = SetServerAction(change);
  action.set_operation_id(operation_id);
  context->Send({.kind = is_return ? HoldAction::Kind::kUndo : HoldAction::Kind::kChange,
                 .purpose = PurposeOf(is_return ? "return" : "keep", server),
                 .host = server.host,
                 .subject = change.lease_id,
                 .action = std::move(action),
                 .why = absl::StrCat(hold.node(), is_return ? " returns from quarantine" : " is in quarantine")},
                kLbActionTimeout);
}

void ReportRepeatedFailure(const v1::NodeHold& hold, const ServerRef& server, HoldContext* context) {
  const std::string purpose = PurposeOf("keep", server);
  const std::optional<v1::ActionResult> result = context->TakeAnswer(purpose);
  if (!result.has_value() || context->RequestFor(purpose).attempts.failures != kForwardAttempts) return;
  context->Report(hold.node(), absl::StrCat(server.Name(), " could not be kept out of service: ",
                                            result->message().empty() ? "its agent did not answer" : result->message(),
                                            "; jettyfleet keeps trying"));
}

// Returns true if the node may be all that clients have. It then stays in rotation until more is known.
bool MayBeLastServer(const v1::NodeHold& hold, const v1::ResourceDescription& resource, HoldContext* context) {
  const HostView* const host = ConnectedNode(context->view, hold.node());
  if (IsWithAPerson(context->view, hold.node())) return false;
  if (host != nullptr && HttpHealthy(*host, resource) == v1::ANSWER_NO) return false;
  const Peers peers = PeersOfHeldNode(hold, resource, context);
  return peers.serving.empty() && peers.unknown.empty();
}

void KeepServerOut(const v1::NodeHold& hold, const ServerRef& server, HoldContext* context) {
  const HoldState& state = context->state();
  const v1::LeaseFact* const lease = server.Lease(kServerLease);
  const bool is_ready = server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_READY;
  const bool is_in_operation = TakeoverOf(hold, state) == Takeover::kTakenOut;
  // A server that is out without a lease was taken out by somebody else.
  if (!is_ready && (lease == nullptr || is_in_operation)) return;
  if (is_ready && MayBeLastServer(hold, *server.resource, context)) return;

  LeaseTerms terms;
  if (lease != nullptr) terms = {FromProto(lease->ends_at()), lease->ends_in_silence()};
  const bool is_own = HasLeaseOfHold(server, state);
  const LeaseNeed need{.time_left = is_own ? kQuarantineLease / 2 : kTakeOverLeaseWithin,
                       .outlasts_coordinator = true,
                       .is_lost = is_ready || (is_own && !server.IsPutInto(v1::LbServerFact::ADMIN_STATE_MAINT))};
  if (!context->IsDue(NextRenewalAt(terms, need, context->RequestFor(PurposeOf("keep", server)).attempts))) return;

  const auto of_operation = state.operation.lease_ids.find(server.Name());
  const bool is_operations_lease = is_in_operation && of_operation != state.operation.lease_ids.end();
  const std::string lease_id = lease != nullptr      ? lease->id()
                               : is_operations_lease ? of_operation->second
                                                     : QuarantineLeaseId(hold.operation_id(), context->view, server);
  SendChange(hold, server, is_operations_lease ? state.operation.id : hold.operation_id(),
             {.backend = server.backend,
              .server = server.server,
              .state = v1::LbServerFact::ADMIN_STATE_MAINT,
              .lease_id = lease_id,
              .lease = kQuarantineLease},
             context);
}

void ReturnServer(const v1::NodeHold& hold, const ServerRef& server, HoldContext* context) {
  if (!HasLeaseOfHold(server, context->state())) return;
  if (!context->IsDue(NextAttemptAt(context->RequestFor(PurposeOf("return", server)).attempts))) return;
  SendChange(hold, server, hold.operation_id(),
             {.backend = server.backend,
              .server = server.server,
              .state = v1::LbServerFact::ADMIN_STATE_READY,
              .lease_id = server.Lease(kServerLease)->id(),
              .until_checked = true},
             context);
}

}  // namespace

void CorrectServers(const v1::NodeHold& hold, const v1::ResourceDescription& resource, HoldContext* context) {
  const Takeover takeover = TakeoverOf(hold, context->state());
  if (takeover == Takeover::kReturning) return;
  const bool may_have_clients = hold.has_cleared_at() || hold.is_last_resort() || takeover == Takeover::kOnTrial;
  // While a person works on a node that has not failed, the load balancer's own checks keep clients away from it.
  const bool is_left_to_checks = hold.cause() == v1::QUARANTINE_CAUSE_UNTESTED &&
                                 IsWithAPerson(context->view, hold.node()) &&
                                 !context->state().returns.contains(hold.node());
  for (const ServerRef& server : ServersFor(context->view, resource.name(), hold.node())) {
    ReportRepeatedFailure(hold, server, context);
    if (server.lb == nullptr || !IsServerStateCurrent(server, context)) continue;
    if (may_have_clients) {
      ReturnServer(hold, server, context);
    } else if (!is_left_to_checks || MaySendClientsToStoppedNode(server)) {
      KeepServerOut(hold, server, context);
    }
  }
}

Peers PeersOfHeldNode(const v1::NodeHold& hold, const v1::ResourceDescription& resource, HoldContext* context) {
  PeerQuery query{.except = {hold.node()}};
  for (const v1::NodeHold& other : context->state().record.holds()) {
    if (other.resource() == resource.name() && !other.has_cleared_at()) query.except.insert(other.node());
  }
  return CountPeers(context->view, resource, query);
}

bool MaySendClientsToStoppedNode(const ServerRef& server) {
  return !server.kind().ReportsChecksAndTraffic() && !server.kind().IsSteeredOnEachNode();
}

bool HasLeaseOfHold(const ServerRef& server, const HoldState& state) {
  const v1::LeaseFact* const lease = server.Lease(kServerLease);
  return lease != nullptr && !IsRouteChange(lease->operation_id()) &&
         !state.operation.lease_ids.contains(server.Name());
}

bool MayHaveLeasesLeft(const v1::NodeHold& hold, HoldContext* context) {
  for (const v1::LoadBalancerDescription& balancer : context->view.description.load_balancers()) {
    if (balancer.resource() == hold.resource() && IsTakenOut(context->view, balancer)) return true;
  }
  return absl::c_any_of(ServersFor(context->view, hold.resource(), hold.node()), [context](const ServerRef& server) {
    return server.lb == nullptr || HasLeaseOfHold(server, context->state()) || !IsServerStateCurrent(server, context);
  });
}

bool AreServersBeingDisabled(const v1::NodeHold& hold, const HoldContext& context) {
  return absl::c_any_of(ServersFor(context.view, hold.resource(), hold.node()), [&context](const ServerRef& server) {
    return server.IsPutInto(v1::LbServerFact::ADMIN_STATE_READY) &&
           context.RequestFor(PurposeOf("keep", server)).attempts.failures == 0;
  });
}

}  // namespace jettyfleet
