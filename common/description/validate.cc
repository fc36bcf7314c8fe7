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
#include "common/description/checks.h"
#include "common/description/label.h"
#include "common/haproxy/server_state.h"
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

MaybeProblem CheckProxyName(std::string path, absl::string_view name) {
  if (IsProxyName(name)) return std::nullopt;
  return ProblemAt(std::move(path), absl::StrCat("must be ", kProxyNameForm));
}

MaybeProblem CheckLabels(const v1::ClusterDescription& description) {
  if (MaybeProblem bad = CheckCount("labels", description.labels().size(), kMostLabels, "labels")) return bad;
  // Sorted: a protobuf map has no order of its own, and the first problem is to be the same each time.
  const std::map<std::string, std::string> sorted(description.labels().begin(), description.labels().end());
  for (const auto& [label, value] : sorted) {
    if (IsLabelText(label) && IsLabelText(value)) continue;
    return ProblemAt(Within("labels", label),
                     "label and value must be 1 to 63 of letters, digits, '_', '-' and '.', such as env: prod");
  }
  return std::nullopt;
}

using Names = google::protobuf::RepeatedPtrField<std::string>;

MaybeProblem CheckNodes(const std::string& key, const Names& nodes) {
  if (MaybeProblem bad = CheckCount(key, nodes.size(), kMostNodes, "nodes")) return bad;
  std::set<std::string> seen;
  for (int i = 0; i < nodes.size(); ++i) {
    const std::string path = Item(key, i);
    if (MaybeProblem bad = CheckName(path, nodes[i])) return bad;
    if (!seen.insert(nodes[i]).second) return ProblemAt(path, absl::StrCat(nodes[i], " is given twice"));
  }
  return std::nullopt;
}

// Those of a resource are some of the cluster's.
MaybeProblem CheckNodesOf(const std::string& path, const v1::ClusterDescription& description,
                          const v1::ResourceDescription& resource) {
  if (MaybeProblem bad = CheckNodes(path, resource.nodes())) return bad;
  for (int i = 0; i < resource.nodes_size(); ++i) {
    if (description.nodes().empty() || absl::c_linear_search(description.nodes(), resource.nodes(i))) continue;
    return ProblemAt(Item(path, i), absl::StrCat(resource.nodes(i),
                                                 " is not among the cluster's nodes; add it there or remove it here"));
  }
  return std::nullopt;
}

// Of a balancer that is not asked, as a file has it.
MaybeProblem CheckCheckPort(const std::string& path, const v1::ClusterDescription& description,
                            const v1::ResourceDescription& resource, const v1::LoadBalancerDescription& balancer) {
  const uint32_t port = balancer.check_port();
  if (port == 0 || port > 65535) return ProblemAt(Within(path, "check_port"), "must be 1 to 65535");
  if (std::count(resource.ports().begin(), resource.ports().end(), port) > 0) {
    return ProblemAt(Within(path, "check_port"), absl::StrCat(port, " is Jetty's own port; give one that is free"));
  }
  const absl::Duration notices = FromProto(balancer.notices_within());
  if (balancer.has_notices_within() && (notices < absl::Seconds(1) || notices > kLongestNotice)) {
    return ProblemAt(Within(path, "notices_within"), "must be 1s to 5m");
  }
  if (!balancer.backend().empty() || !balancer.servers().empty()) {
    return ProblemAt(Within(path, "check_port"), "is for balancers that are not asked: leave out backend and servers");
  }
  if (NodesOf(description, resource.name()).empty()) {
    return ProblemAt(Within(path, "check_port"), "needs to know the nodes; name them in 'nodes' of the cluster");
  }
  return std::nullopt;
}

const Names& NodesFor(const v1::ClusterDescription& description, const v1::ResourceDescription& resource) {
  return resource.nodes().empty() ? description.nodes() : resource.nodes();
}

MaybeProblem CheckUrl(const std::string& path, absl::string_view url, absl::string_view whose) {
  const MaybeProblem bad =
      ProblemAt(path, absl::StrCat("must be http[s]://HOST[:PORT]/PATH of ", whose, ", without user and fragment"));
  absl::string_view rest = url;
  if (url.size() > kLongestText || !PrintableWithoutSpaces(url)) return bad;
  if (!absl::ConsumePrefix(&rest, "http://") && !absl::ConsumePrefix(&rest, "https://")) return bad;
  const std::size_t slash = rest.find('/');
  if (slash == absl::string_view::npos || absl::StrContains(rest, '#')) return bad;
  absl::string_view host = rest.substr(0, slash);
  const std::size_t colon = host.rfind(':');
  if (colon != absl::string_view::npos && !absl::EndsWith(host, "]")) {
    uint32_t port = 0;
    if (!absl::SimpleAtoi(host.substr(colon + 1), &port) || port < 1 || port > 65535) return bad;
    host = host.substr(0, colon);
  }
  const bool bracketed = absl::ConsumePrefix(&host, "[");
  if (bracketed && !absl::ConsumeSuffix(&host, "]")) return bad;
  if (host.empty() || !OnlyAlnumAnd(bracketed ? ":." : "-.", host)) return bad;
  return std::nullopt;
}

MaybeProblem CheckAuthorities(const std::string& path, const v1::TrafficDescription& traffic) {
  const std::string& file = traffic.authorities();
  if (file.empty()) return std::nullopt;
  if (absl::StartsWith(file, "/") && file.size() <= kLongestText && PrintableWithoutSpaces(file)) return std::nullopt;
  return ProblemAt(path, "must be the absolute path of a PEM file on the coordinator's host");
}

// A URL that can be asked, rates within reason, patterns that compile. `path`: "traffic", or that of a resource.
MaybeProblem CheckTrafficFields(const std::string& path, const v1::TrafficDescription& traffic) {
  if (MaybeProblem bad = CheckUrl(Within(path, "url"), traffic.url(), "the load balancer")) return bad;
  if (MaybeProblem bad = CheckRange(Within(path, "requests_per_second"), traffic.requests_per_second(), 1, 5000))
    return bad;
  if (MaybeProblem bad = CheckRange(Within(path, "virtual_users"), traffic.virtual_users(), 1, 1000)) return bad;
  if (MaybeProblem bad = CheckDuration(Within(path, "timeout"), traffic.timeout(), absl::Milliseconds(10),
                                       absl::Minutes(1), absl::Milliseconds(1))) {
    return bad;
  }
  if (MaybeProblem bad = CheckAuthorities(Within(path, "authorities"), traffic)) return bad;
  const std::string counter = Within(path, "counter_pattern");
  if (MaybeProblem bad = CheckPattern(counter, traffic.counter_pattern(), /*with_group=*/true)) return bad;
  return CheckPattern(Within(path, "node_pattern"), traffic.node_pattern(), /*with_group=*/true);
}

// A site's own Prometheus, and what may not fire there.
MaybeProblem CheckAlerts(const v1::AlertsDescription& alerts) {
  // Most have no path of their own.
  const std::string url = absl::StrCat(alerts.prometheus(), "/");
  if (absl::StrContains(url, '?')) return ProblemAt("alerts.prometheus", "must be its address alone, without a query");
  if (MaybeProblem bad = CheckUrl("alerts.prometheus", url, "Prometheus")) return bad;
  return CheckText("alerts.none_of", alerts.none_of());
}

MaybeProblem CheckResources(const v1::ClusterDescription& description) {
  if (description.resources_size() == 0) {
    return ProblemAt("resources", "is empty; describe at least one Jetty resource");
  }
  if (MaybeProblem bad = CheckCount("resources", description.resources_size(), kMostResources, "resources")) return bad;
  std::set<std::string> names;
  std::map<std::string, std::string> units;
  std::map<uint32_t, std::string> ports;
  for (int i = 0; i < description.resources_size(); ++i) {
    const v1::ResourceDescription& resource = description.resources(i);
    const std::string path = Item("resources", i);
    if (MaybeProblem bad = CheckNodesOf(Within(path, "nodes"), description, resource)) return bad;
    if (MaybeProblem bad = CheckResource(path, resource, NodesFor(description, resource).size())) return bad;
    if (resource.has_traffic()) {
      if (MaybeProblem bad = CheckTrafficFields(Within(path, "traffic"), resource.traffic())) return bad;
    }
    if (!names.insert(resource.name()).second) {
      return ProblemAt(Within(path, "name"), absl::StrCat(resource.name(), " is the name of another resource too"));
    }
    const auto [unit, first_with_unit] = units.emplace(resource.unit(), resource.name());
    if (!first_with_unit) {
      return ProblemAt(Within(path, "unit"),
                       resource.unit() == kAutoUnit
                           ? absl::StrCat("auto, given for ", unit->second, " too, would find the same unit; name both")
                           : absl::StrCat(resource.unit(), " is the unit of resource ", unit->second, " too"));
    }
    for (int j = 0; j < resource.ports_size(); ++j) {
      const auto [port, first_with_port] = ports.emplace(resource.ports(j), resource.name());
      if (first_with_port) continue;
      return ProblemAt(Item(Within(path, "ports"), j),
                       absl::StrCat(resource.ports(j), " is a port of resource ", port->second,
                                    " too, and both may run on the same nodes, where only one can bind it; give each "
                                    "its own"));
    }
  }
  return CheckPathsAcross(description);
}

// `resource` is the one that the load balancer leads to.
MaybeProblem CheckServers(const std::string& path, const v1::ClusterDescription& description,
                          const v1::ResourceDescription& resource, const v1::LoadBalancerDescription& balancer) {
  if (balancer.servers().empty()) return ProblemAt(path, "is empty; map each node to its server in the backend");
  if (MaybeProblem bad = CheckCount(path, balancer.servers().size(), kMostNodes, "servers")) return bad;
  const Names& wanted = NodesFor(description, resource);
  std::set<std::string> seen;
  std::set<std::string> nodes;
  for (const auto& [node, server] : balancer.servers()) nodes.insert(node);
  for (const std::string& node : nodes) {
    const std::string item = Within(path, node);
    const std::string& server = balancer.servers().at(node);
    if (MaybeProblem bad = CheckName(item, node)) return bad;
    if (!wanted.empty() && !absl::c_linear_search(wanted, node)) {
      return ProblemAt(item, absl::StrCat(node, " is not among ",
                                          resource.nodes().empty() ? std::string("the cluster's nodes")
                                                                   : absl::StrCat("the nodes of ", resource.name()),
                                          "; add it there or remove it here"));
    }
    if (MaybeProblem bad = CheckProxyName(item, server)) return bad;
    if (!seen.insert(server).second) return ProblemAt(item, absl::StrCat("server ", server, " is another node's too"));
  }
  for (const std::string& node : wanted) {
    if (nodes.count(node) == 0 && balancer.check_port() == 0) {
      return ProblemAt(path, absl::StrCat("node ", node, " has no server here, so it could not be drained; add it"));
    }
  }
  return std::nullopt;
}

MaybeProblem CheckLoadBalancers(const v1::ClusterDescription& description) {
  if (MaybeProblem bad =
          CheckCount("load_balancers", description.load_balancers_size(), kMostLoadBalancers, "load balancers")) {
    return bad;
  }
  std::set<std::pair<std::string, std::string>> seen;
  for (int i = 0; i < description.load_balancers_size(); ++i) {
    const v1::LoadBalancerDescription& balancer = description.load_balancers(i);
    const std::string path = Item("load_balancers", i);
    const bool is_in_file = balancer.check_port() != 0 && balancer.host().empty();
    if (!is_in_file && balancer.host().empty()) {
      return ProblemAt(Within(path, "host"), "is missing; name HAProxy's host, or give check_port for another balancer");
    }
    if (MaybeProblem bad = is_in_file ? std::nullopt : CheckName(Within(path, "host"), balancer.host())) return bad;
    const auto resource = std::find_if(
        description.resources().begin(), description.resources().end(),
        [&balancer](const v1::ResourceDescription& one) { return one.name() == balancer.resource(); });
    if (resource == description.resources().end()) {
      return ProblemAt(Within(path, "resource"), "names none of the resources above; give the name of one");
    }
    if (is_in_file) {
      if (MaybeProblem bad = CheckCheckPort(path, description, *resource, balancer)) return bad;
      continue;
    }
    if (MaybeProblem bad = CheckProxyName(Within(path, "backend"), balancer.backend())) return bad;
    if (!seen.insert({balancer.host(), balancer.backend()}).second) {
      return ProblemAt(Within(path, "backend"),
                       absl::StrCat("backend ", balancer.backend(), " of ", balancer.host(), " is described twice"));
    }
    if (MaybeProblem bad = CheckServers(Within(path, "servers"), description, *resource, balancer)) return bad;
  }
  return std::nullopt;
}

// The first problem among `checks`. An end that has passed is none: `check` says that it has. Which checks there are
// the coordinator knows, and refuses others.
MaybeProblem CheckOverrides(const v1::ClusterDescription& description) {
  if (MaybeProblem bad = CheckCount("checks", description.checks_size(), kMostOverrides, "checks")) return bad;
  std::set<std::string> seen;
  for (int i = 0; i < description.checks_size(); ++i) {
    const v1::CheckOverride& override_ = description.checks(i);
    const std::string path = Item("checks", i);
    const std::string& id = override_.id();
    if (id.empty() || id.size() > kLongestId || !OnlyAlnumAnd(".-", id) || !absl::ascii_islower(id[0])) {
      return ProblemAt(Within(path, "id"),
                       "must be a check's id such as paths.space; jettyfleet check --list shows all");
    }
    if (!seen.insert(id).second) return ProblemAt(Within(path, "id"), absl::StrCat(id, " is given twice; remove one"));
    if (override_.severity() < v1::SEVERITY_UNSPECIFIED || override_.severity() > v1::SEVERITY_WARNING) {
      return ProblemAt(Within(path, "severity"), "must be info or warning; remove the key to silence the check");
    }
    if (MaybeProblem bad = CheckText(Within(path, "reason"), override_.reason())) return bad;
    if (MaybeProblem bad = CheckDate(Within(path, "until"), override_.until())) return bad;
  }
  return std::nullopt;
}

}  // namespace

const google::protobuf::RepeatedPtrField<std::string>& NodesOf(const v1::ClusterDescription& description,
                                                               const std::string& resource) {
  for (const v1::ResourceDescription& one : description.resources()) {
    if (one.name() == resource) return NodesFor(description, one);
  }
  return description.nodes();
}

MaybeProblem FindProblem(const v1::ClusterDescription& description) {
  if (MaybeProblem bad = CheckName("cluster", description.cluster())) return bad;
  if (MaybeProblem bad = CheckLabels(description)) return bad;
  if (MaybeProblem bad = CheckNodes("nodes", description.nodes())) return bad;
  if (MaybeProblem bad = CheckAddresses(description)) return bad;
  if (MaybeProblem bad = CheckResources(description)) return bad;
  if (MaybeProblem bad = CheckLoadBalancers(description)) return bad;
  if (description.has_traffic()) {
    if (MaybeProblem bad = CheckTrafficFields("traffic", description.traffic())) return bad;
  }
  if (description.has_alerts()) {
    if (MaybeProblem bad = CheckAlerts(description.alerts())) return bad;
  }
  if (MaybeProblem bad = CheckOverrides(description)) return bad;
  return CheckSchedules(description);
}

absl::Status ValidateDescription(const v1::ClusterDescription& description) {
  const MaybeProblem problem = FindProblem(description);
  const auto& balancers = description.load_balancers();
  if (std::any_of(balancers.begin(), balancers.end(), [](const auto& one) { return one.host().empty(); })) {
    return absl::InvalidArgumentError("description: load_balancers: an entry names no host");
  }
  if (!problem.has_value()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("description: ", problem->path, ": ", problem->what));
}

}  // namespace jettyfleet
