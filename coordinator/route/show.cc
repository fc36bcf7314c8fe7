#include "coordinator/route/show.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/leads_to.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"

namespace jettyfleet {
namespace {

// A server that was taken out of the load balancer's configuration is reported no more, and its last fact grows old
// beside those of the others, which are all read at once.
constexpr absl::Duration kGoneAfter = absl::Seconds(2);

v1::RouteServer ServerOf(const ClusterView& view, const ServerRef& routed, absl::Time since) {
  v1::RouteServer server;
  server.set_load_balancer(routed.host);
  server.set_backend(routed.backend);
  server.set_server(routed.server);
  if (routed.SeenSince(since)) server.set_seen(v1::ANSWER_YES);
  if (routed.fact != nullptr) *server.mutable_fact() = *routed.fact;
  server.set_described_address(DescribedAddress(view, routed.node));
  if (!routed.resource->ports().empty()) server.set_described_port(routed.resource->ports(0));
  for (const absl::string_view kind : {kServerLease, kWeightLease}) {
    if (const v1::LeaseFact* const lease = routed.Lease(kind)) *server.add_leases() = *lease;
  }
  return server;
}

v1::RouteNode NodeOf(const ClusterView& view, const v1::ResourceDescription& resource, const std::string& name,
                     absl::Time since) {
  v1::RouteNode node;
  node.set_node(name);
  node.set_resource(resource.name());
  const HostView* const dc = DcView(view);
  if (dc != nullptr && dc->fresh.cluster >= since) {
    const bool started = StartedOn(dc->report.cluster(), resource).count(name) > 0;
    node.set_started(started ? v1::ANSWER_YES : v1::ANSWER_NO);
  }
  const HostView* const host = ConnectedNode(view, name);
  if (host == nullptr) return node;
  if (host->fresh.units >= since) {
    node.set_unit_active(UnitActive(*host, resource));
    node.set_port_bound(PortsBound(*host, resource));
  }
  if (host->fresh.http >= since) node.set_http_ready(HttpHealthy(*host, resource));
  return node;
}

void AddUnmapped(const ClusterView& view, absl::Time since, v1::RouteShowResponse* picture) {
  std::set<std::pair<std::string, std::string>> hosts_done;
  for (const v1::LoadBalancerDescription& balancer : view.description.load_balancers()) {
    const HostView* const host = ConnectedLoadBalancer(view, balancer.host());
    if (host == nullptr || !hosts_done.emplace(balancer.host(), balancer.backend()).second) continue;
    std::set<std::string> mapped;
    for (const auto& [node, server] : balancer.servers()) mapped.insert(server);
    absl::Time newest = absl::InfinitePast();
    for (const v1::LbServerFact& fact : host->report.lb_servers()) {
      newest = std::max(newest, FromProto(fact.observed_at()));
    }
    for (const v1::LbServerFact& fact : host->report.lb_servers()) {
      if (fact.backend() != balancer.backend() || mapped.contains(fact.server()) || !fact.error().empty()) continue;
      if (FromProto(fact.observed_at()) + kGoneAfter < newest) continue;
      v1::RouteServer* const server = picture->add_unmapped();
      server->set_load_balancer(balancer.host());
      server->set_backend(fact.backend());
      server->set_server(fact.server());
      if (host->fresh.lb_servers >= since) server->set_seen(v1::ANSWER_YES);
      *server->mutable_fact() = fact;
    }
  }
}

using Fact = v1::LbServerFact;

// Collects findings about one subject.
class Collector {
 public:
  explicit Collector(v1::RouteShowResponse* picture) : picture_(picture) {}
  void About(std::string subject) { subject_ = std::move(subject); }
  void No(std::string detail) { Add(v1::ANSWER_NO, std::move(detail)); }
  void Unknown(std::string detail) { Add(v1::ANSWER_UNSPECIFIED, std::move(detail)); }

 private:
  void Add(v1::Answer agrees, std::string detail) {
    v1::RouteFinding& finding = *picture_->add_findings();
    finding.set_subject(subject_);
    finding.set_agrees(agrees);
    finding.set_detail(std::move(detail));
  }
  v1::RouteShowResponse* const picture_;
  std::string subject_;
};

std::string SubjectOf(const v1::RouteServer& server) {
  return absl::StrCat(server.load_balancer(), " ", server.backend(), "/", server.server());
}

const v1::LeaseFact* LeaseOf(const v1::RouteServer& server, absl::string_view kind) {
  return FindBy(server.leases(), &v1::LeaseFact::kind, kind);
}

// The nodes of the picture that hold an instance.
std::set<std::string> StartedIn(const v1::RouteShowResponse& picture, const std::string& resource) {
  std::set<std::string> started;
  for (const v1::RouteNode& node : picture.nodes()) {
    if (node.resource() == resource && node.started() == v1::ANSWER_YES) started.insert(node.node());
  }
  return started;
}

void JudgeState(const v1::RouteNode& node, const v1::RouteServer& server, const v1::ResourceDescription& resource,
                const std::set<std::string>& started, absl::Time now, Collector* found) {
  const Fact& fact = server.fact();
  const v1::LeaseFact* const lease = LeaseOf(server, kServerLease);
  if (fact.admin_state() != Fact::ADMIN_STATE_READY) {
    const std::string state = AdminWord(fact.admin_state());
    if (lease == nullptr) {
      found->No(absl::StrCat("is in ", state,
                             ", set outside jettyfleet; set it to ready on the load balancer, or run 'jettyfleet route "
                             "apply --take-over --why TEXT'"));
    } else if (FromProto(lease->ends_at()) <= now) {
      found->No(absl::StrCat("is in ", state, " though lease ", lease->id(),
                             " has expired; run 'jettyfleet route apply --why TEXT'"));
    }
    return;
  }
  if (lease != nullptr && FromProto(lease->ends_at()) > now) {
    found->No(absl::StrCat(
        "is ready, but lease ", lease->id(),
        " should keep it out of service. Either the load balancer lost its server states, or an operator set it to "
        "ready. To drain it again, run 'jettyfleet route apply --why TEXT'; to end the lease, run jettyfleet "
        "route restore --why TEXT ",
        node.node()));
    return;
  }
  const ServerState state = ServerStateOf(fact);
  const bool gets_clients =
      TakesTraffic(fact) == v1::ANSWER_YES || state == v1::LbServerFact::SERVER_STATE_NOT_CHECKED;
  if (node.started() == v1::ANSWER_YES && node.http_ready() == v1::ANSWER_NO) {
    // Where the load balancer keeps clients away it is right.
    if (!gets_clients) return;
    found->No(absl::StrCat("is ", StateWords(fact), ", but ", node.node(), " fails its local health check"));
    return;
  }
  const Serving fits = node.started() == v1::ANSWER_UNSPECIFIED ? Serving{TakesTraffic(fact), StateWords(fact)}
                                                                : ServerFits(fact, resource, started, node.node());
  if (fits.answer == v1::ANSWER_YES) return;
  const bool is_at_odds = state == v1::LbServerFact::SERVER_STATE_FAILING && node.http_ready() == v1::ANSWER_YES &&
                          node.started() == v1::ANSWER_YES;
  const std::string detail =
      absl::StrCat("is ", fits.detail,
                   is_at_odds ? absl::StrCat(", but ", node.node(),
                                             " passes its local health check; ",
                                             KindOfBackend(fact.backend()).AdviseOnFailingCheck(fact))
                              : "");
  fits.answer == v1::ANSWER_NO ? found->No(detail) : found->Unknown(detail);
}

void JudgeSettings(const ClusterView& view, const v1::ResourceDescription& resource, const v1::RouteNode& node,
                   const v1::RouteServer& server, absl::Time now, Collector* found) {
  const Fact& fact = server.fact();
  const v1::LeaseFact* const lease = LeaseOf(server, kWeightLease);
  const bool is_steered = !fact.agent_status().empty();  // by an agent check, which is somebody else's
  if (!is_steered && fact.weight() != fact.initial_weight() &&
      (lease == nullptr || FromProto(lease->ends_at()) <= now)) {
    found->No(absl::StrCat("has weight ", fact.weight(), " instead of the configured ", fact.initial_weight(),
                           ", but no lease sets this weight; run 'jettyfleet route apply --why TEXT'"));
  }
  const Serving leads = LeadsTo(view, server.load_balancer(), fact, node.node());
  if (leads.answer == v1::ANSWER_NO) found->No(leads.detail);
  if (leads.answer == v1::ANSWER_UNSPECIFIED) found->Unknown(leads.detail);
  const bool is_its_port =
      fact.port() == 0 || std::count(resource.ports().begin(), resource.ports().end(), fact.port()) > 0;
  // Where the load balancer's check gets an answer, something on the node passes it on, as a redirection from port 80
  // does.
  if (!resource.ports().empty() && !is_its_port && ServerStateOf(fact) == v1::LbServerFact::SERVER_STATE_FAILING) {
    found->No(absl::StrCat("leads to port ", fact.port(), ", which is not one of ", resource.name(), "'s ports"));
  }
}

std::string Settings(const Fact& fact) {
  return absl::StrCat(AdminWord(fact.admin_state()), ", weight ", fact.weight(), ", ", fact.address(), ":",
                      fact.port());
}

void JudgeDifference(const v1::RouteNode& node, Collector* found) {
  std::map<std::string, const v1::RouteServer*> firsts;  // by backend: each has weights and checks of its own
  for (const v1::RouteServer& server : node.servers()) {
    if (server.seen() != v1::ANSWER_YES) continue;
    const v1::RouteServer* const first = firsts.emplace(server.backend(), &server).first->second;
    if (Settings(server.fact()) != Settings(first->fact())) {
      found->About(node.node());
      found->No(absl::StrCat("differs between load balancers: ", SubjectOf(*first), " has ", Settings(first->fact()),
                             "; ", SubjectOf(server), " has ", Settings(server.fact())));
    }
  }
}

// What disagrees between nodes, load balancers and the description, in a picture that is complete but for its findings.
void JudgeRoute(const ClusterView& view, absl::Time since, absl::Time now, v1::RouteShowResponse* shown) {
  const v1::RouteShowResponse& picture = *shown;
  const v1::ClusterDescription& description = view.description;
  Collector found(shown);
  if (const HostView* const dc = DcView(view); dc == nullptr || dc->fresh.cluster < since) {
    found.About("cluster");
    found.Unknown(dc == nullptr ? DcClaims(view)
                                : "the DC did not answer in time, so it is unknown which instances are running");
  }
  if (description.load_balancers().empty()) {
    found.About("load balancers");
    found.Unknown("the description has none; add 'load_balancers' to it and run 'jettyfleet apply'");
  }
  for (const v1::RouteNode& node : picture.nodes()) {
    if (IsBalanced(description, node.resource()) && node.servers().empty()) {
      found.About(node.node());
      found.No(
          absl::StrCat("runs an instance of ", node.resource(), ", but the description maps no server to this node"));
    }
    const std::set<std::string> started = StartedIn(picture, node.resource());
    const v1::ResourceDescription* const resource = FindResource(description, node.resource());
    for (const v1::RouteServer& server : node.servers()) {
      found.About(SubjectOf(server));
      if (server.seen() == v1::ANSWER_YES && resource != nullptr) {
        JudgeState(node, server, *resource, started, now, &found);
        JudgeSettings(view, *resource, node, server, now, &found);
      } else if (!server.fact().error().empty()) {
        found.Unknown(server.fact().error());
      } else {
        found.Unknown(
            absl::StrCat("was not observed; check that the agent on ", server.load_balancer(), " is connected"));
      }
    }
    JudgeDifference(node, &found);
  }
  for (const v1::RouteServer& server : picture.unmapped()) {
    // Such a server says sorry once no node is left, or is another application's.
    if (server.fact().backup() || LeadsElsewhere(view, server.load_balancer(), server.fact())) continue;
    found.About(SubjectOf(server));
    found.No(absl::StrCat("is not mapped to any node in the description, and is ",
                          AdminWord(server.fact().admin_state()), " (", StateWords(server.fact()),
                          "); map it to a node, or remove it from the load balancer's configuration"));
  }
  for (const v1::LoadBalancerDescription* const described : BalancersInUse(view)) {
    found.About(described->host());
    for (const std::string& other : OtherBackends(view, *described)) found.No(OtherBackendWords(other, *described));
  }
}

}  // namespace

v1::RouteShowResponse ShowRoute(const ClusterView& view, absl::Time since, absl::Time now) {
  v1::RouteShowResponse picture;
  picture.set_cluster(view.cluster);
  *picture.mutable_as_of() = ToProto(now);
  const std::vector<ServerRef> servers = ServersOf(view);
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    std::set<std::string> nodes(view.description.nodes().begin(), view.description.nodes().end());
    for (const ServerRef& server : servers) {
      if (server.resource == &resource) nodes.insert(server.node);
    }
    const HostView* const dc = DcView(view);
    if (dc != nullptr) nodes.merge(StartedOn(dc->report.cluster(), resource));
    for (const std::string& name : nodes) {
      v1::RouteNode node = NodeOf(view, resource, name, since);
      for (const ServerRef& server : servers) {
        if (server.resource == &resource && server.node == name) *node.add_servers() = ServerOf(view, server, since);
      }
      *picture.add_nodes() = std::move(node);
    }
  }
  AddUnmapped(view, since, &picture);
  JudgeRoute(view, since, now, &picture);
  picture.set_agrees(v1::ANSWER_YES);
  for (const v1::RouteFinding& finding : picture.findings()) {
    picture.set_agrees(Both(picture.agrees(), finding.agrees()));
  }
  return picture;
}

}  // namespace jettyfleet
