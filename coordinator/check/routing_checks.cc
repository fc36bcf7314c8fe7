#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/proto_time.h"
#include "coordinator/check/backends.h"
#include "coordinator/check/balancer_settings.h"
#include "coordinator/check/check.h"
#include "coordinator/check/haproxy_checks.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/leads_to.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/verify/reach.h"

namespace jettyfleet {
namespace {

Verdict Described(const CheckInput& input) {
  if (input.view.description.load_balancers().empty()) return Failed(kNoBalancer);
  return Passed(absl::StrCat(input.view.description.load_balancers_size(), " described"));
}

std::vector<std::string> NodesThatNeedAServer(const CheckInput& input, const v1::LoadBalancerDescription& balancer) {
  const v1::ResourceDescription* const resource = FindResource(input.view.description, balancer.resource());
  if (resource == nullptr || resource->nodes().empty()) return NodesOf(input);
  return {resource->nodes().begin(), resource->nodes().end()};
}

Verdict Servers(const CheckInput& input) {
  return OnEachBackend(
      input,
      [&](const Backend& backend) {
        std::vector<std::string> wrong;
        std::set<std::string> served;
        for (const v1::LbServerFact* const server : backend.servers) {
          const std::string node = NodeOf(backend, *server);
          // Such a server says sorry once no node is left, or is another application's.
          const bool is_others = server->backup() || LeadsElsewhere(input.view, backend.described->host(), *server);
          if (node.empty() && is_others) continue;
          if (node.empty()) {
            wrong.push_back(absl::StrCat(server->server(), " (", server->address(),
                                         ") is not assigned to any node in the description"));
          } else if (!server->error().empty()) {
            wrong.push_back(absl::StrCat(server->server(), ": ", server->error()));
          } else {
            served.insert(node);
          }
        }
        for (const std::string& node : NodesThatNeedAServer(input, *backend.described)) {
          if (KindOf(*backend.described).IsSteeredOnEachNode()) break;
          if (!backend.described->servers().contains(node)) wrong.push_back(absl::StrCat(node, " has no server"));
        }
        for (const std::string& other : OtherBackends(input.view, *backend.described)) {
          wrong.push_back(OtherBackendWords(other, *backend.described));
        }
        if (!wrong.empty()) return Bad(absl::StrJoin(wrong, "\n"));
        if (served.empty()) return NotSeen("the load balancer reported no servers in this backend");
        return Good(absl::StrJoin(served, ", "));
      },
      "the load balancer's servers match the nodes", "servers and nodes do not match");
}

Verdict Addresses(const CheckInput& input) {
  return OnEachServer(
      input,
      [&](const Backend& backend, const v1::LbServerFact& server, const std::string& node) {
        const Serving leads = LeadsTo(input.view, backend.described->host(), server, node);
        if (leads.answer != v1::ANSWER_YES) return Seen{leads.answer, leads.detail};
        for (const v1::LbServerFact* const other : backend.servers) {
          const bool is_same = other->address() == server.address() && other->port() == server.port();
          if (!is_same || server.address().empty() || other->server() == server.server()) continue;
          if (NodeOf(backend, *other).empty()) continue;
          return Bad(absl::StrCat("(", server.address(), ":", server.port(), ") points to the same target as ",
                                  other->server()));
        }
        return Good("");
      },
      "no server has another node's address", "a server has the address of another node");
}

Verdict Up(const CheckInput& input) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  return OnEachServer(
      input,
      [&](const Backend& backend, const v1::LbServerFact& server, const std::string& node) {
        const v1::ResourceDescription* const resource = FindResource(input.view, backend.described->resource());
        const bool is_known = cluster != nullptr && resource != nullptr;
        const std::set<std::string> started = is_known ? StartedOn(*cluster, *resource) : std::set<std::string>();
        const ServerState state = ServerStateOf(server);
        // Checks of their own speak of what is left out, and of what the load balancer does not ask.
        const bool is_said = state == v1::LbServerFact::SERVER_STATE_OUT ||
                             (state == v1::LbServerFact::SERVER_STATE_NOT_CHECKED && started.contains(node));
        if (is_said) return Good("");
        const Serving fits = is_known ? ServerFits(server, *resource, started, node)
                                      : Serving{TakesTraffic(server), StateWords(server)};
        return Seen{fits.answer, absl::StrCat("is ", fits.detail)};
      },
      "no server is down", "a server is down (or is up although its node runs no instance)");
}

Verdict NotLeftOut(const CheckInput& input) {
  return OnEachServer(
      input,
      [&input](const Backend& backend, const v1::LbServerFact& server, const std::string& node) {
        std::string trouble;
        if (server.admin_state() == v1::LbServerFact::ADMIN_STATE_DRAIN) trouble = "is in drain";
        if (server.admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT) trouble = "is in maint";
        if (trouble.empty() && server.weight() != server.initial_weight()) {
          trouble = absl::StrCat("has weight ", server.weight(), " of ", server.initial_weight());
        }
        if (trouble.empty() && ServerStateOf(server) == v1::LbServerFact::SERVER_STATE_OUT)
          trouble = absl::StrCat("is ", StateWords(server));
        if (trouble.empty()) return Good("");
        const std::string target = absl::StrCat(server.backend(), "/", server.server());
        for (const v1::LeaseFact& lease : backend.host->report.leases()) {
          if (lease.target() != target) continue;
          if (const auto* const quarantine = QuarantineOfLease(input.view, backend.described->host(), lease)) {
            absl::StrAppend(&trouble, ": ", DescribeQuarantine(*quarantine));
          } else {
            absl::StrAppend(&trouble, ", held by a jettyfleet lease (", lease.operation_id(),
                            "); 'jettyfleet route restore ", node, " --why TEXT' ends the lease");
          }
        }
        return Bad(trouble);
      },
      "no server is drained, in maintenance or at reduced weight", "a server gets reduced traffic or no traffic");
}

Verdict OwnChecks(const CheckInput& input) {
  bool is_any_health_reported = false;
  Verdict verdict = OnEachServer(
      input,
      [&is_any_health_reported](const Backend&, const v1::LbServerFact& server, const std::string&) {
        is_any_health_reported |= ServerStateOf(server) != v1::LbServerFact::SERVER_STATE_ENABLED;
        if (ServerStateOf(server) != v1::LbServerFact::SERVER_STATE_NOT_CHECKED) return Good("");
        return Bad(absl::StrCat("is ", StateWords(server)));
      },
      "no server lacks a health check that it needs", "a load balancer does not check Jetty correctly");
  if (verdict.passed != v1::ANSWER_YES || is_any_health_reported) return verdict;
  return NotApplicable("the load balancer reports no health checks of its own");
}

Verdict Reach(const CheckInput& input) {
  if (input.traffic.empty()) {
    return Unknown(
        "cannot send test requests: either the description has no top-level traffic.url, or no instance is running "
        "behind a load balancer");
  }
  Verdict verdict;
  verdict.passed = v1::ANSWER_YES;
  for (const TrafficLook& look : input.traffic) {
    const v1::VerifyFinding finding = JudgeReach(look.question, look.reach, look.counted, look.arrivals);
    verdict.evidence.emplace_back(look.question.traffic.url(), finding.detail());
    verdict.passed = Both(verdict.passed, finding.passed());
    if (!look.reach.usable.ok() || look.reach.untrusted > 0 || look.reach.limited > 0) {
      verdict.remedy = "the test requests do not reach the application; remove the cause that is named above";
    }
  }
  verdict.summary = verdict.passed == v1::ANSWER_YES  ? "every node answers through every load balancer"
                    : verdict.passed == v1::ANSWER_NO ? "not every node answers through every load balancer"
                                                      : "could not be measured";
  absl::StrAppend(&verdict.summary, NoteOnBackupNodes(input.traffic.front().question));
  return verdict;
}

}  // namespace

std::vector<Check> RoutingChecks() {
  static constexpr char kConfig[] =
      "compare the backend's configuration with 'jettyfleet route render haproxy -f cluster.yaml' (or nginx, apache)";
  return {
      {"routing.described", v1::SEVERITY_WARNING, "Load balancers are described", "load_balancers in the description",
       "Before a node is taken out of service, it is drained only on the load balancers that the description lists.",
       "add load_balancers to the description (/usr/share/doc/jettyfleet*/reference/cluster-yaml.md)", Described,
       nullptr},
      {"routing.servers", v1::SEVERITY_FATAL, "The load balancer's servers match the nodes",
       "the servers that agents report, compared with the description and the nodes",
       "A node missing from the backend gets no traffic. Requests to a server with no node behind it fail.",
       "give the backend one server for each node, named as in load_balancers[].servers; a driver's "
       "'status' must list all of them",
       Servers, nullptr},
      {"routing.addresses", v1::SEVERITY_FATAL, "Each server has the address of its own node",
       "the server addresses that the load balancer reports, compared with the description and the nodes' actual "
       "addresses",
       "Draining would affect the wrong node, so rollouts and drills are refused.", kConfig, Addresses, nullptr},
      {"routing.up", v1::SEVERITY_FATAL, "Every server is up",
       "each server's status and any reported health check, compared with where instances run; a spare node's server "
       "may be down",
       "The load balancer sends no requests to a server that it considers down.",
       "run 'jettyfleet route show CLUSTER' and 'jettyfleet check CLUSTER --only resource.instances', then "
       "'jettyfleet check CLUSTER --only http'",
       Up, nullptr},
      {"routing.left-out", v1::SEVERITY_WARNING, "No server is drained or has a reduced weight",
       "the servers' administrative states, HAProxy's weights, and jettyfleet's leases",
       "A server left drained by mistake goes unnoticed until the others cannot carry the load.",
       "if a lease holds the server, run the command shown beside it. To undo changes made outside "
       "jettyfleet, run 'jettyfleet route apply CLUSTER --take-over --why TEXT'; a check port's socket must also be "
       "enabled",
       NotLeftOut, nullptr},
      {"routing.own-checks", v1::SEVERITY_WARNING, "The load balancer checks the application",
       "HAProxy's last check of each server, or whether a check port is polled; Apache's TCP checks also pass; n/a if "
       "no health is reported",
       "A plain TCP check passes even if Jetty answers 503 to every request.",
       "change the load balancer's checks as shown beside each server", OwnChecks, nullptr},
      UploadsCheck(),
      {"routing.reach", v1::SEVERITY_FATAL, "Clients reach every node",
       "test requests, sent to traffic.url as new clients until each node has answered, except backup servers. The "
       "node is identified by a cookie or traffic.node_pattern, or else by the counters of the load balancer or of the "
       "node's agent",
       "Clients may be unable to reach a node even though the cluster reports it as healthy.",
       "run 'jettyfleet route show CLUSTER'. If the load balancer chooses the node by the client's address, one host "
       "cannot test this; silence the check in the description",
       Reach, nullptr},
      SavedStatesCheck(),
      BalancerSettingsCheck(),
  };
}

}  // namespace jettyfleet
