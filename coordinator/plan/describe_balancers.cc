#include "coordinator/plan/describe_balancers.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/description/validate.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/leads_to.h"
#include "coordinator/plan/describe_resource.h"

namespace jettyfleet {
namespace {

// Holds the servers of one backend that lead to one port of the cluster's nodes.
struct BackendMatch {
  std::string host;
  const v1::BackendFact* backend = nullptr;
  uint32_t port = 0;
  std::map<std::string, const v1::BackendFact::Server*> servers_by_node;
};

std::vector<BackendMatch> MatchBackends(const ClusterView& view,
                                        const std::map<std::string, InspectedBalancer>& balancers) {
  std::vector<BackendMatch> matches;
  for (const auto& [host, balancer] : balancers) {
    for (const v1::BackendFact& backend : balancer.setup.backends()) {
      std::map<uint32_t, BackendMatch> by_port;
      for (const v1::BackendFact::Server& server : backend.servers()) {
        const std::string node = NodeAt(view, host, server.address());
        const bool follows_client = server.port() == 0 && !backend.listeners().empty();
        const uint32_t port = follows_client ? backend.listeners(0).port() : server.port();
        if (node.empty() || port == 0) continue;
        by_port.try_emplace(port, BackendMatch{host, &backend, port})
            .first->second.servers_by_node.emplace(node, &server);
      }
      for (auto& [port, match] : by_port) matches.push_back(std::move(match));
    }
  }
  return matches;
}

// Applies a change unless it makes the description invalid, and returns why it would.
template <typename Change>
MaybeProblem ChangeIfValid(v1::ClusterDescription* description, Change change) {
  v1::ClusterDescription changed = *description;
  change(&changed);
  const MaybeProblem problem = FindProblem(changed);
  if (!problem.has_value()) *description = std::move(changed);
  return problem;
}

// A resource whose port is only a guess gets the port of the backends, if they all have the same.
void CorrectGuessedPort(const std::vector<BackendMatch>& matches, DescribeResult* result) {
  std::set<uint32_t> ports;
  for (const BackendMatch& match : matches) ports.insert(match.port);
  if (ports.size() != 1 || result->description.resources_size() != 1) return;
  v1::ResourceDescription* const resource = result->description.mutable_resources(0);
  const auto guess = result->guesses.find(resource->name());
  if (guess == result->guesses.end() || !guess->second.includes_port) return;
  resource->set_ports(0, *ports.begin());
  resource->mutable_health()->set_port(*ports.begin());
  const std::string remark = absl::StrCat(resource->name(), ": health path / and status 200 on port ", *ports.begin(),
                                          " are guesses; check them");
  absl::c_replace(result->remarks, guess->second.remark, remark);
  guess->second = {.includes_port = false, .remark = remark};
}

void AdoptHealthCheck(const BackendMatch& match, int index, DescribeResult* result) {
  const std::string name = result->description.resources(index).name();
  const auto guess = result->guesses.find(name);
  if (guess == result->guesses.end()) return;
  // A check of another port may be answered by something else than the application.
  const uint32_t check_port = match.servers_by_node.begin()->second->check_port();
  const bool has_own_port = check_port != 0 && check_port != match.port;
  if (has_own_port && !absl::c_linear_search(result->description.resources(index).ports(), check_port)) return;
  if (match.backend->check_path().empty()) return;
  const MaybeProblem problem = ChangeIfValid(&result->description, [&](v1::ClusterDescription* description) {
    v1::HealthDescription* const health = description->mutable_resources(index)->mutable_health();
    health->set_port(has_own_port ? check_port : match.port);
    health->set_path(match.backend->check_path());
    if (match.backend->check_status() != 0) health->set_status(match.backend->check_status());
  });
  if (problem.has_value()) return;
  std::erase(result->remarks, guess->second.remark);
  result->guesses.erase(guess);
}

std::set<std::string> NodesOfResource(const ClusterView& view, const v1::ClusterDescription& description,
                                      const std::string& resource) {
  const auto& named = NodesOf(description, resource);
  std::set<std::string> nodes(named.begin(), named.end());
  if (!nodes.empty()) return nodes;
  for (const auto& [node, host] : view.nodes) {
    if (host.connected) nodes.insert(node);
  }
  return nodes;
}

void AddBackend(const ClusterView& view, const BackendMatch& match, const std::string& resource,
                DescribeResult* result) {
  // Whoever has described this host or a check port has chosen how the resource is drained.
  const auto is_chosen = [&](const v1::LoadBalancerDescription& one) {
    return one.resource() == resource && (one.host() == match.host || one.check_port() != 0);
  };
  const auto is_same = [&match](const v1::LoadBalancerDescription& one) {
    return one.host() == match.host && one.backend() == match.backend->name();
  };
  const auto& described = result->description.load_balancers();
  const int index = static_cast<int>(absl::c_find_if(described, is_same) - described.begin());
  const bool is_new = index == described.size();
  if (is_new ? absl::c_any_of(view.description.load_balancers(), is_chosen) : described[index].resource() != resource)
    return;
  std::vector<std::string> missing;
  const MaybeProblem problem = ChangeIfValid(&result->description, [&](v1::ClusterDescription* description) {
    v1::LoadBalancerDescription* const balancer =
        is_new ? description->add_load_balancers() : description->mutable_load_balancers(index);
    balancer->set_host(match.host);
    balancer->set_resource(resource);
    balancer->set_backend(match.backend->name());
    for (const std::string& node : NodesOfResource(view, *description, resource)) {
      if (balancer->servers().contains(node)) continue;
      const auto server = match.servers_by_node.find(node);
      if (server == match.servers_by_node.end()) {
        missing.push_back(node);
      } else {
        (*balancer->mutable_servers())[node] = server->second->name();
      }
    }
  });
  const std::string where = absl::StrCat("backend ", match.backend->name(), " of ", match.host);
  if (!missing.empty())
    result->remarks.push_back(absl::StrCat(where, " has no server for ", absl::StrJoin(missing, ", ")));
  if (problem.has_value())
    result->remarks.push_back(absl::StrCat(where, " is left out: ", problem->path, " ", problem->what));
}

// Of several addresses, the one on the network of the nodes is most likely to be reachable.
std::string AddressNear(const std::vector<std::string>& addresses, const std::string& node) {
  const auto shared = [&node](const std::string& address) {
    return absl::c_mismatch(address, node).first - address.begin();
  };
  const auto nearest =
      absl::c_max_element(addresses, [&](const auto& a, const auto& b) { return shared(a) < shared(b); });
  return nearest == addresses.end() ? "" : *nearest;
}

// Returns "" unless clients reach the backend in plain HTTP. With TLS, only the site knows its certificate's name.
std::string UrlOf(const BackendMatch& match, const InspectedBalancer& balancer, const v1::HealthDescription& health) {
  if (health.port() != match.port || health.status() != 200) return "";
  for (const v1::BackendFact::Listener& listener : match.backend->listeners()) {
    std::string host = listener.address();
    if (host.empty()) host = AddressNear(balancer.addresses, match.servers_by_node.begin()->second->address());
    if (listener.tls() || !IsIpAddress(host) || absl::StartsWith(host, "127.") || host == "::1") continue;
    if (absl::StrContains(host, ':')) host = absl::StrCat("[", host, "]");
    return absl::StrCat("http://", host, listener.port() == 80 ? "" : absl::StrCat(":", listener.port()),
                        health.path());
  }
  return "";
}

MaybeProblem SetTrafficUrl(const std::string& url, v1::ClusterDescription* description) {
  return ChangeIfValid(description, [&url](v1::ClusterDescription* changed) {
    v1::TrafficDescription* const traffic = changed->mutable_traffic();
    if (traffic->url().empty()) {
      traffic->set_requests_per_second(50);
      traffic->set_virtual_users(20);
      *traffic->mutable_timeout() = ToProto(absl::Seconds(2));
    }
    traffic->set_url(url);
    traffic->clear_url_login_key();
  });
}

void RemarkOnWhatIsMissing(const std::map<std::string, InspectedBalancer>& balancers, DescribeResult* result) {
  const v1::ClusterDescription& description = result->description;
  std::string why = balancers.empty() ? "no load balancer has a connected agent"
                                      : "no HAProxy backend leads to the addresses and ports of its nodes";
  constexpr int kMostErrorsNamed = 3;
  int errors = 0;
  for (const auto& [host, balancer] : balancers) {
    if (!balancer.setup.backends_error().empty() && ++errors <= kMostErrorsNamed)
      absl::StrAppend(&why, "; ", host, ": ", balancer.setup.backends_error());
  }
  bool has_traffic = description.has_traffic();
  for (const v1::ResourceDescription& resource : description.resources()) {
    has_traffic = has_traffic || resource.has_traffic();
    if (FindBy(description.load_balancers(), &v1::LoadBalancerDescription::resource, resource.name()) != nullptr)
      continue;
    result->remarks.push_back(absl::StrCat(resource.name(),
                                           ": no load balancer was found, so its nodes would stop without a drain; add "
                                           "load_balancers (see load-balancers.md). Cause: ",
                                           why));
  }
  if (has_traffic) return;
  result->remarks.emplace_back(
      "no traffic.url was found, so no test requests would be sent; give a URL that your clients use with --url");
}

}  // namespace

absl::Status DescribeBalancers(const ClusterView& view, const std::map<std::string, InspectedBalancer>& balancers,
                               const std::string& url, DescribeResult* result) {
  v1::ClusterDescription& description = result->description;
  if (const MaybeProblem problem = url.empty() ? std::nullopt : SetTrafficUrl(url, &description))
    return absl::InvalidArgumentError(absl::StrCat("--url ", problem->what));
  const std::vector<BackendMatch> matches = MatchBackends(view, balancers);
  CorrectGuessedPort(matches, result);
  for (int index = 0; index < description.resources_size(); ++index) {
    for (const BackendMatch& match : matches) {
      if (!absl::c_linear_search(description.resources(index).ports(), match.port)) continue;
      AdoptHealthCheck(match, index, result);
      const v1::ResourceDescription resource = description.resources(index);
      AddBackend(view, match, resource.name(), result);
      // A guessed page may not exist, and a URL that fails would refuse every deployment.
      if (description.has_traffic() || resource.has_traffic() || description.resources_size() > 1 ||
          result->guesses.contains(resource.name())) {
        continue;
      }
      const std::string derived = UrlOf(match, balancers.at(match.host), resource.health());
      if (derived.empty() || SetTrafficUrl(derived, &description).has_value()) continue;
      result->remarks.push_back(absl::StrCat("traffic.url requests the health page through ", match.host,
                                             "; a page that your clients use tests a release better"));
    }
  }
  RemarkOnWhatIsMissing(balancers, result);
  for (std::string& remark : result->remarks) remark = OneLine(std::move(remark));
  return absl::OkStatus();
}

}  // namespace jettyfleet
