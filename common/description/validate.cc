#include "common/description/validate.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "common/balancer_driver.h"
#include "common/description/checks.h"
#include "common/description/label.h"
#include "common/description/request_checks.h"
#include "common/description/url_login.h"
#include "common/haproxy/server_state.h"
#include "common/ip_network.h"
#include "common/maintenance/task_name.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr int kMostNodes = 64;  // Pacemaker itself is used with fewer
constexpr int kMostResources = 64;
constexpr int kMostLoadBalancers = 64;
constexpr int kMostLabels = 32;
constexpr int kMostOverrides = 128;
constexpr std::size_t kLongestId = 63;
constexpr absl::Duration kLongestNotice = absl::Minutes(5);
constexpr absl::string_view kAutoUnit = "auto";

void CheckProxyName(const Spot& at, absl::string_view name, const v1::LoadBalancerDescription& balancer) {
  const std::string& driver = balancer.driver();
  const bool is_for_own_driver = !driver.empty() && driver != "haproxy" && !IsShippedDriver(driver);
  if (is_for_own_driver ? IsDriverName(name) : IsProxyName(name)) return;
  at.Fail("must be ", is_for_own_driver ? kDriverNameForm : kProxyNameForm);
}

void CheckLabels(const Spot& at, const v1::ClusterDescription& description) {
  if (!CheckCount(at, description.labels().size(), kMostLabels, "labels")) return;
  // Sorted: a protobuf map has no order of its own, and the first problem is to be the same each time.
  const std::map<std::string, std::string> sorted(description.labels().begin(), description.labels().end());
  for (const auto& [label, value] : sorted) {
    if (IsLabelText(label) && IsLabelText(value)) continue;
    at[label].Fail("label and value must be 1 to 63 letters, digits, '_', '-' and '.', such as env: prod");
  }
}

using Names = google::protobuf::RepeatedPtrField<std::string>;

// Those of a resource are some `of_cluster`, where those are given.
void CheckNodes(const Spot& at, const Names& nodes, const Names& of_cluster = {}) {
  if (!CheckCount(at, nodes.size(), kMostNodes, "nodes")) return;
  std::set<std::string> seen;
  for (int i = 0; i < nodes.size(); ++i) {
    CheckName(at[i], nodes[i]);
    if (!seen.insert(nodes[i]).second) at[i].Fail(nodes[i], " is given twice");
  }
  for (int i = 0; i < nodes.size(); ++i) {
    if (of_cluster.empty() || absl::c_linear_search(of_cluster, nodes[i])) continue;
    at[i].Fail(nodes[i], " is not among the cluster's nodes; add it to the top-level 'nodes' or remove this entry");
  }
}

const Names& NodesFor(const v1::ClusterDescription& description, const v1::ResourceDescription& resource) {
  return resource.nodes().empty() ? description.nodes() : resource.nodes();
}

// Of a balancer that is not asked, as a file has it.
void CheckCheckPort(const Spot& at, const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                    const v1::LoadBalancerDescription& balancer) {
  const uint32_t port = balancer.check_port();
  if (port == 0 || port > 65535) at["check_port"].Fail("must be 1 to 65535");
  if (absl::c_linear_search(resource.ports(), port)) {
    at["check_port"].Fail(port, " is Jetty's own port; choose a free port");
  }
  const absl::Duration notices = FromProto(balancer.notices_within());
  if (balancer.has_notices_within() && (notices < absl::Seconds(1) || notices > kLongestNotice)) {
    at["notices_within"].Fail("must be 1s to 5m");
  }
  if (!balancer.backend().empty() || !balancer.servers().empty()) {
    at["check_port"].Fail("is only for load balancers without an agent; remove the keys 'backend' and 'servers'");
  }
  if (NodesFor(description, resource).empty()) {
    at["check_port"].Fail("requires a list of nodes; add the top-level key 'nodes'");
  }
}

bool IsUrl(absl::string_view url) {
  if (url.size() > kLongestText || !PrintableWithoutSpaces(url)) return false;
  if (!absl::ConsumePrefix(&url, "http://") && !absl::ConsumePrefix(&url, "https://")) return false;
  const std::size_t slash = url.find('/');
  if (slash == absl::string_view::npos || absl::StrContains(url, '#')) return false;
  absl::string_view host = url.substr(0, slash);
  const std::size_t colon = host.rfind(':');
  if (colon != absl::string_view::npos && !absl::EndsWith(host, "]")) {
    uint32_t port = 0;
    if (!absl::SimpleAtoi(host.substr(colon + 1), &port) || port < 1 || port > 65535) return false;
    host = host.substr(0, colon);
  }
  const bool bracketed = absl::ConsumePrefix(&host, "[");
  if (bracketed && !absl::ConsumeSuffix(&host, "]")) return false;
  return !host.empty() && OnlyAlnumAnd(bracketed ? ":." : "-.", host);
}

void CheckAuthorities(const Spot& at, const std::string& file) {
  if (absl::StartsWith(file, "/") && file.size() <= kLongestText && PrintableWithoutSpaces(file)) return;
  at.Fail("must be the absolute path of a PEM file on the coordinator's host");
}

// A URL that can be asked, rates within reason, patterns that compile. `at`: "traffic", or that of a resource.
void CheckTrafficFields(const Spot& at, const v1::TrafficDescription& traffic) {
  if (traffic.url().size() > kLongestText || !IsUrl(SplitLogin(traffic.url()).url)) {
    at["url"].Fail("must be http[s]://[USER:PASSWORD@]HOST[:PORT]/PATH of the load balancer, without a #fragment");
  }
  CheckTrafficRequests(at, traffic);
  CheckRange(at["requests_per_second"], traffic.requests_per_second(), 1, 5000);
  CheckRange(at["virtual_users"], traffic.virtual_users(), 1, 1000);
  CheckDuration(at["timeout"], traffic.timeout(), absl::Milliseconds(10), absl::Minutes(1), absl::Milliseconds(1));
  if (!traffic.authorities().empty()) CheckAuthorities(at["authorities"], traffic.authorities());
  CheckPattern(at["counter_pattern"], traffic.counter_pattern(), /*with_group=*/true);
  CheckPattern(at["node_pattern"], traffic.node_pattern(), /*with_group=*/true);
}

// A site's own Prometheus, and what may not fire there.
void CheckAlerts(const Spot& at, const v1::AlertsDescription& alerts) {
  // Most have no path of their own.
  const std::string url = absl::StrCat(alerts.prometheus(), "/");
  if (absl::StrContains(url, '?')) at["prometheus"].Fail("must be the base URL of Prometheus, without a query");
  if (!IsUrl(url))
    at["prometheus"].Fail("must be http[s]://HOST[:PORT]/PATH of Prometheus, without a login or #fragment");
  if (alerts.none_of().empty() && alerts.stop_on().empty())
    at["none_of"].Fail("is missing; set none_of, stop_on or both");
  if (!alerts.none_of().empty()) CheckText(at["none_of"], alerts.none_of());
  if (!alerts.stop_on().empty()) CheckText(at["stop_on"], alerts.stop_on());
}

void CheckResources(const Spot& at, const v1::ClusterDescription& description) {
  if (description.resources_size() == 0) at.Fail("is empty; describe at least one Jetty resource");
  if (!CheckCount(at, description.resources_size(), kMostResources, "resources")) return;
  std::set<std::string> names;
  std::map<std::string, std::string> units;
  std::map<uint32_t, std::string> ports;
  for (int i = 0; i < description.resources_size(); ++i) {
    const v1::ResourceDescription& resource = description.resources(i);
    CheckNodes(at[i]["nodes"], resource.nodes(), description.nodes());
    CheckResource(at[i], resource, NodesFor(description, resource).size());
    if (resource.has_traffic()) CheckTrafficFields(at[i]["traffic"], resource.traffic());
    if (!names.insert(resource.name()).second)
      at[i]["name"].Fail(resource.name(), " is already the name of another resource");
    const auto [unit, first_with_unit] = units.emplace(resource.unit(), resource.name());
    if (!first_with_unit && resource.unit() == kAutoUnit) {
      at[i]["unit"].Fail("auto is also set for ", unit->second,
                         ", so both resources would get the same unit; specify both units by name");
    }
    if (!first_with_unit) at[i]["unit"].Fail(resource.unit(), " is already the unit of resource ", unit->second);
    for (int j = 0; j < resource.ports_size() && !at.failed(); ++j) {
      const auto [port, first_with_port] = ports.emplace(resource.ports(j), resource.name());
      if (first_with_port) continue;
      at[i]["ports"][j].Fail(resource.ports(j), " is also a port of resource ", port->second,
                             ", and both may run on the same node; use different ports");
    }
  }
  CheckPathsAcross(at, description);
}

// `resource` is the one that the load balancer leads to.
void CheckServers(const Spot& at, const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                  const v1::LoadBalancerDescription& balancer) {
  if (balancer.servers().empty()) at.Fail("is empty; map each node to its server in the backend");
  if (!CheckCount(at, balancer.servers().size(), kMostNodes, "servers")) return;
  const Names& wanted = NodesFor(description, resource);
  const std::map<std::string, std::string> servers(balancer.servers().begin(), balancer.servers().end());
  std::set<std::string> seen;
  for (const auto& [node, server] : servers) {
    CheckName(at[node], node);
    if (!wanted.empty() && !absl::c_linear_search(wanted, node)) {
      const std::string whose = resource.nodes().empty() ? "the cluster's nodes" : "the nodes of " + resource.name();
      at[node].Fail(node, " is not among ", whose, "; add it to 'nodes' or remove this entry");
    }
    CheckProxyName(at[node], server, balancer);
    if (!seen.insert(server).second) at[node].Fail("server ", server, " is already assigned to another node");
  }
  for (const std::string& node : wanted) {
    if (!servers.contains(node) && balancer.check_port() == 0) {
      at.Fail("node ", node,
              " has no server on this load balancer, so it cannot be drained; add a server for the node");
    }
  }
}

void CheckSteering(const Spot& at, const v1::LoadBalancerDescription& balancer) {
  constexpr int kMostSources = 64;
  if (!balancer.driver().empty() && !IsTaskName(balancer.driver())) {
    at["driver"].Fail("must be nginx, apache, or the name of a program in /etc/jettyfleet/balancers.d: ", kTaskNameForm);
  }
  if (!balancer.driver().empty() && balancer.check_port() != 0)
    at["driver"].Fail("cannot be combined with check_port; remove one");
  const bool is_haproxy = (balancer.driver().empty() || balancer.driver() == "haproxy") && balancer.check_port() == 0;
  if (balancer.connections() != v1::LoadBalancerDescription::CONNECTIONS_UNSPECIFIED && !is_haproxy) {
    at["connections"].Fail("only changes what 'route render haproxy' generates; remove it");
  }
  if (!CheckCount(at["sources"], balancer.sources_size(), kMostSources, "addresses")) return;
  for (int i = 0; i < balancer.sources_size(); ++i) {
    if (!IsIpNetwork(balancer.sources(i))) at["sources"][i].Fail("must be an IP address, or a network like 10.0.0.0/24");
  }
  const absl::Duration within = FromProto(balancer.traffic_within());
  if (within != absl::ZeroDuration() && (within < absl::Seconds(15) || within > absl::Hours(1))) {
    at["traffic_within"].Fail("must be 15s to 1h, or 0s to skip the wait");
  }
}

void CheckLoadBalancers(const Spot& at, const v1::ClusterDescription& description) {
  if (!CheckCount(at, description.load_balancers_size(), kMostLoadBalancers, "load balancers")) return;
  std::set<std::pair<std::string, std::string>> seen;
  for (int i = 0; i < description.load_balancers_size(); ++i) {
    const v1::LoadBalancerDescription& balancer = description.load_balancers(i);
    const bool is_in_file = balancer.check_port() != 0 && balancer.host().empty();
    if (!is_in_file && balancer.host().empty()) {
      at[i]["host"].Fail("is missing; name the host whose agent controls the load balancer, or set check_port");
    }
    if (!is_in_file) CheckName(at[i]["host"], balancer.host());
    const v1::ResourceDescription* const resource = ResourceNamed(description, balancer.resource());
    if (resource == nullptr) return at[i]["resource"].Fail("must be the name of one of the resources");
    CheckSteering(at[i], balancer);
    if (is_in_file) {
      CheckCheckPort(at[i], description, *resource, balancer);
      continue;
    }
    const std::string backend = balancer.driver().empty() ? balancer.backend() : WithoutDriver(balancer.backend());
    const bool is_stored_form = balancer.backend() == DriverBackend(backend, balancer.driver());
    CheckProxyName(at[i]["backend"], is_stored_form ? backend : balancer.backend(), balancer);
    if (!seen.insert({balancer.host(), DriverBackend(backend, balancer.driver())}).second) {
      at[i]["backend"].Fail("backend ", balancer.backend(), " of ", balancer.host(), " is described twice");
    }
    CheckServers(at[i]["servers"], description, *resource, balancer);
  }
}

// Of `checks`. An end that has passed is no problem: `check` says that it has. Which checks there are the coordinator
// knows, and refuses others.
void CheckOverrides(const Spot& at, const v1::ClusterDescription& description) {
  if (!CheckCount(at, description.checks_size(), kMostOverrides, "checks")) return;
  std::set<std::string> seen;
  for (int i = 0; i < description.checks_size(); ++i) {
    const v1::CheckOverride& override_ = description.checks(i);
    const std::string& id = override_.id();
    if (id.empty() || id.size() > kLongestId || !OnlyAlnumAnd(".-", id) || !absl::ascii_islower(id[0])) {
      at[i]["id"].Fail("must be a check id such as paths.space; see jettyfleet check --list");
    }
    if (!seen.insert(id).second) at[i]["id"].Fail(id, " is given twice; remove one");
    if (override_.severity() < v1::SEVERITY_UNSPECIFIED || override_.severity() > v1::SEVERITY_WARNING) {
      at[i]["severity"].Fail("must be info or warning; remove the key to silence the check");
    }
    CheckText(at[i]["reason"], override_.reason());
    CheckDate(at[i]["until"], override_.until());
  }
}

}  // namespace

const google::protobuf::RepeatedPtrField<std::string>& NodesOf(const v1::ClusterDescription& description,
                                                               const std::string& resource) {
  const v1::ResourceDescription* const described = ResourceNamed(description, resource);
  return described == nullptr ? description.nodes() : NodesFor(description, *described);
}

MaybeProblem FindProblem(const v1::ClusterDescription& description) {
  MaybeProblem first;
  const Spot at(&first);
  CheckName(at["cluster"], description.cluster());
  CheckLabels(at["labels"], description);
  CheckNodes(at["nodes"], description.nodes());
  CheckAddresses(at["addresses"], description);
  CheckResources(at["resources"], description);
  CheckLoadBalancers(at["load_balancers"], description);
  if (description.has_traffic()) CheckTrafficFields(at["traffic"], description.traffic());
  if (description.has_alerts()) CheckAlerts(at["alerts"], description.alerts());
  CheckOverrides(at["checks"], description);
  CheckSchedules(at, description);
  return first;
}

absl::Status ValidateDescription(const v1::ClusterDescription& description) {
  const MaybeProblem problem = FindProblem(description);
  const auto& balancers = description.load_balancers();
  if (std::any_of(balancers.begin(), balancers.end(), [](const auto& one) { return one.host().empty(); })) {
    return absl::InvalidArgumentError("description: load_balancers: an entry has no host");
  }
  if (absl::c_any_of(balancers, [](const auto& one) { return DriverOf(one.backend()) != one.driver(); })) {
    return absl::InvalidArgumentError("description: load_balancers: a driver's backend must be named BACKEND@DRIVER");
  }
  if (!problem.has_value()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("description: ", problem->path, ": ", problem->what));
}

}  // namespace jettyfleet
