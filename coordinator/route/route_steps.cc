#include "coordinator/route/route_steps.h"

#include <cstddef>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"
#include "coordinator/fleet/leads_to.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/route/who_is_left.h"

namespace jettyfleet {
namespace {

// A quarantine holds one application on a node, and leaves the node's other applications in service.
using ResourceOnNode = std::pair<const v1::ResourceDescription*, std::string>;
ResourceOnNode InstanceOf(const ServerRef& server) { return {server.resource, server.node}; }

class Reconciler {
 public:
  Reconciler(const ClusterView& view, std::string change_id, bool take_over, absl::Time since, absl::Time now)
      : view_(view), change_id_(std::move(change_id)), take_over_(take_over), since_(since), now_(now) {}

  ReconcilePlan Run() {
    const std::vector<ServerRef> servers = ServersOf(view_);
    for (const ServerRef& server : servers) {
      if (!server.SeenSince(since_)) continue;
      const v1::LeaseFact* const lease = server.Lease(kServerLease);
      const bool out = server.fact->admin_state() != v1::LbServerFact::ADMIN_STATE_READY;
      if (InForce(lease)) held_.emplace(InstanceOf(server), &server);
      if (out && InForce(lease)) held_[InstanceOf(server)] = &server;
    }
    for (const ServerRef& server : servers) {
      if (!server.SeenSince(since_)) {
        Leave(server, server.fact != nullptr && !server.fact->error().empty()
                          ? server.fact->error()
                          : "was not observed; check that the load balancer's agent is connected");
        continue;
      }
      Address(server);
      Weight(server);
      State(server);
    }
    return std::move(plan_);
  }

 private:
  bool InForce(const v1::LeaseFact* lease) const { return lease != nullptr && FromProto(lease->ends_at()) > now_; }

  void Leave(const ServerRef& server, std::string what, bool as_meant = false) {
    plan_.remarks.push_back({server.Name(), std::move(what), as_meant});
  }

  v1::Action& Add(const ServerRef& server, const std::string& what, std::string found) {
    RouteStep& step = plan_.steps.emplace_back();
    step.host = server.host;
    step.what = absl::StrCat(server.Name(), ": ", what);
    step.found = std::move(found);
    return step.action;
  }

  void Address(const ServerRef& server) {
    const v1::LbServerFact& fact = *server.fact;
    const std::string described = DescribedAddress(view_, server.node);
    if (!IsIpAddress(described) || !server.kind().CanSetWeightsAndAddresses()) return;
    bool known_port = false;
    for (const uint32_t port : server.resource->ports()) known_port |= port == fact.port();
    // A port that the description lacks may lead to Jetty all the same, by a redirection on the node: the load
    // balancer's check tells.
    const bool leads_there = known_port || ServerStateOf(fact) != v1::LbServerFact::SERVER_STATE_FAILING;
    if (SameIpAddress(fact.address(), described) && leads_there) return;
    const uint32_t port = known_port ? fact.port() : server.resource->ports().empty() ? 0 : server.resource->ports(0);
    v1::SetLbAddress& set =
        *Add(server, absl::StrCat("address ", described, " port ", port),
             absl::StrCat("was ", fact.address(), " port ", fact.port(),
                          "; this change is lost when the load balancer reloads, so correct its configuration too"))
             .mutable_set_lb_address();
    set.set_backend(server.backend);
    set.set_server(server.server);
    set.set_address(described);
    set.set_port(port);
  }

  void Weight(const ServerRef& server) {
    const v1::LbServerFact& fact = *server.fact;
    const v1::LeaseFact* const lease = server.Lease(kWeightLease);
    // An agent check sets it as somebody else's program says.
    const bool is_steered = !fact.agent_status().empty();
    if (lease == nullptr && (is_steered || fact.weight() == fact.initial_weight())) return;
    plan_.steps.push_back(ConfiguredWeightStep(server, lease != nullptr ? lease->id() : ""));
  }

  void SetState(const ServerRef& server, v1::LbServerFact::AdminState state, std::string found,
                std::optional<absl::Duration> lease) {
    const bool ready = state == v1::LbServerFact::ADMIN_STATE_READY;
    const ServerStepOptions options{.lease = lease,
                                    .until_checked = ready && OthersInService(view_, server, since_) > 0,
                                    .take_over = take_over_ && ready};
    plan_.steps.emplace_back(SetServerStep(server, state, change_id_, view_, options)).found = std::move(found);
  }

  void State(const ServerRef& server) {
    const v1::LeaseFact* const lease = server.Lease(kServerLease);
    const v1::LbServerFact::AdminState state = server.fact->admin_state();
    if (state == v1::LbServerFact::ADMIN_STATE_READY) return Ready(server);
    const std::string word = AdminWord(state);
    if (const auto* const quarantine = FindQuarantine(view_, server.node, server.resource->name())) {
      return Leave(server, absl::StrCat("is in ", word, ": ", DescribeQuarantine(*quarantine)), true);
    }
    if (InForce(lease)) {
      return Leave(server,
                   absl::StrCat("is in ", word, " under lease ", lease->id(), " until ",
                                absl::FormatTime("%H:%M:%SZ", FromProto(lease->ends_at()), absl::UTCTimeZone()),
                                "; 'jettyfleet route restore --why TEXT ", server.node, "' ends the lease"),
                   true);
    }
    if (lease == nullptr && !take_over_) {
      return Leave(server, absl::StrCat("is in ", word,
                                        ", set outside jettyfleet; left unchanged (--take-over sets it to ready)"));
    }
    if (AnswersItself(view_, *server.resource, server.node, since_) != v1::ANSWER_YES) {
      return Leave(server, absl::StrCat("is in ", word, ", and ", server.node,
                                        " fails its local health check, so the server is not set to ready"));
    }
    SetState(server, v1::LbServerFact::ADMIN_STATE_READY,
             lease == nullptr ? absl::StrCat("was in ", word, ", set outside jettyfleet")
                              : absl::StrCat("was in ", word, " after the expiry of lease ", lease->id()),
             std::nullopt);
  }

  // Ready here: does a lease of ours hold the node out of service, here (the load balancer has lost its states) or
  // elsewhere?
  void Ready(const ServerRef& server) {
    const auto held = held_.find(InstanceOf(server));
    if (held == held_.end()) return;
    const ServerRef& other = *held->second;
    const bool elsewhere = other.fact->admin_state() != v1::LbServerFact::ADMIN_STATE_READY;
    const v1::LbServerFact::AdminState state =
        elsewhere ? other.fact->admin_state() : v1::LbServerFact::ADMIN_STATE_MAINT;
    const std::string found = absl::StrCat("was ready, although lease ", other.Lease(kServerLease)->id(), " holds ",
                                           server.node, " out of service");
    const absl::Status may = CheckDrain(view_, server.node, since_);
    if (!may.ok()) return Leave(server, absl::StrCat(found, "; left unchanged, because ", may.message()));
    SetState(server, state, found, FromProto(other.Lease(kServerLease)->ends_at()) - now_);
  }

  const ClusterView& view_;
  const std::string change_id_;
  const bool take_over_;
  const absl::Time since_;
  const absl::Time now_;
  // For each instance, a server with a lease in force. One that is out of service is preferred.
  std::map<ResourceOnNode, const ServerRef*> held_;
  ReconcilePlan plan_;
};

}  // namespace

std::string ServerLeaseId(const std::string& change_id, const ClusterView& view, const ServerRef& server) {
  const std::vector<ServerRef> servers = ServersOf(view);
  for (std::size_t i = 0; i < servers.size(); ++i) {
    if (servers[i].Name() != server.Name()) continue;
    const v1::LeaseFact* const lease = servers[i].Lease(kServerLease);
    return lease != nullptr ? lease->id() : absl::StrCat("jettyfleet-", change_id, "-lb", i);
  }
  return absl::StrCat("jettyfleet-", change_id);
}

RouteStep SetServerStep(const ServerRef& server, v1::LbServerFact::AdminState state, const std::string& change_id,
                        const ClusterView& view, const ServerStepOptions& options) {
  RouteStep step;
  step.host = server.host;
  step.what = absl::StrCat(server.Name(), ": ", AdminWord(state));
  v1::SetLbServer* const set = step.action.mutable_set_lb_server();
  set->set_backend(server.backend);
  set->set_server(server.server);
  set->set_state(state);
  set->set_lease_id(ServerLeaseId(change_id, view, server));
  if (options.lease.has_value()) *set->mutable_duration() = ToProto(*options.lease);
  set->set_until_checked(options.until_checked);
  set->set_take_over(options.take_over);
  return step;
}

v1::Action DelayedAction(const RouteStep& step, absl::Duration delay) {
  v1::Action action = step.action;
  if (action.set_lb_server().has_duration()) {
    *action.mutable_set_lb_server()->mutable_duration() = ToProto(FromProto(action.set_lb_server().duration()) - delay);
  }
  return action;
}

RouteStep ConfiguredWeightStep(const ServerRef& server, const std::string& lease_id) {
  RouteStep step;
  step.host = server.host;
  step.what = absl::StrCat(server.Name(), ": weight ", server.fact->initial_weight());
  step.found = absl::StrCat("was ", server.fact->weight());
  v1::SetLbWeight* const set = step.action.mutable_set_lb_weight();
  set->set_backend(server.backend);
  set->set_server(server.server);
  set->set_mode(v1::SetLbWeight::MODE_CONFIGURED);
  set->set_lease_id(lease_id);
  return step;
}

std::optional<ServerRef> TakenOutBy(const RouteStep& step, const ClusterView& view) {
  const v1::SetLbServer& set = step.action.set_lb_server();
  if (!step.action.has_set_lb_server() || set.state() == v1::LbServerFact::ADMIN_STATE_READY) return std::nullopt;
  for (ServerRef& server : ServersOf(view)) {
    if (server.host != step.host || server.backend != set.backend() || server.server != set.server()) continue;
    const bool is_out = server.fact != nullptr && server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT;
    return is_out ? std::nullopt : std::optional<ServerRef>(std::move(server));
  }
  return std::nullopt;
}

ReconcilePlan PlanReconcile(const ClusterView& view, const std::string& change_id, bool take_over, absl::Time since,
                            absl::Time now) {
  return Reconciler(view, change_id, take_over, since, now).Run();
}

}  // namespace jettyfleet
