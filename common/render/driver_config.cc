#include "common/render/driver_config.h"

#include <arpa/inet.h>

#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/balancer_driver.h"
#include "common/description/checks.h"
#include "common/render/config_files.h"

namespace jettyfleet {
namespace {

ProxiedServer ProxiedServerAt(const std::string& node, const std::string& name, const std::string& host,
                              uint32_t port) {
  in6_addr binary;
  char shortest[INET6_ADDRSTRLEN];
  if (inet_pton(AF_INET6, host.c_str(), &binary) == 1 &&
      inet_ntop(AF_INET6, &binary, shortest, sizeof shortest) != nullptr) {
    return {node, name, absl::StrCat("[", shortest, "]:", port), true};
  }
  return {node, name, absl::StrCat(host, ":", port), inet_pton(AF_INET, host.c_str(), &binary) == 1};
}

absl::Status CheckProxiedAffinity(const ProxiedBackend& backend) {
  const std::string key = absl::StrCat("resources.", backend.resource.name(), ".sessions.");
  if (backend.affinity == v1::SessionsDescription::AFFINITY_COOKIE && backend.cookie == "JSESSIONID") {
    return CannotRender(key + "cookie",
                        "the load balancer would replace Jetty's session cookie; choose another cookie name, or use "
                        "affinity worker-name");
  }
  for (const ProxiedServer& server : backend.servers) {
    if (backend.affinity == v1::SessionsDescription::AFFINITY_WORKER_NAME && absl::StrContains(server.node, '.')) {
      return CannotRender(key + "affinity",
                          absl::StrCat("worker-name cannot be used with node ", server.node,
                                       ": Jetty allows no '.' in a worker name; use affinity cookie"));
    }
  }
  return absl::OkStatus();
}

absl::StatusOr<ProxiedBackend> ProxiedBackendOf(const v1::ClusterDescription& description,
                                                const v1::LoadBalancerDescription& balancer) {
  const std::string key = absl::StrCat("load_balancers.", balancer.host());
  const v1::ResourceDescription* const resource = ResourceNamed(description, balancer.resource());
  if (resource == nullptr || resource->ports().empty()) {
    return CannotRender(key + ".resource", "must name a resource that has a port");
  }
  if (absl::StrContains(balancer.backend(), ':')) {
    return CannotRender(key + ".backend", "must not contain ':', because the name is used in a URL");
  }
  const bool same_port = resource->health().port() == resource->ports(0);
  if (same_port && resource->health().proxy_protocol()) {
    return CannotRender(absl::StrCat("resources.", resource->name(), ".health.proxy_protocol"),
                        "this load balancer cannot send the PROXY protocol with HTTP requests; use a port without it");
  }
  const v1::SessionsDescription& sessions = resource->sessions();
  ProxiedBackend backend = {.name = WithoutDriver(balancer.backend()),
                            .resource = *resource,
                            .affinity = RenderedAffinity(*resource),
                            .cookie = sessions.cookie().empty() ? "JETTYFLEET" : sessions.cookie(),
                            .tls = same_port && resource->health().tls(),
                            .servers = {}};
  const std::map<std::string, std::string> sorted(balancer.servers().begin(), balancer.servers().end());
  for (const auto& [node, name] : sorted) {
    const auto address = description.addresses().find(node);
    backend.servers.push_back(ProxiedServerAt(
        node, name, address == description.addresses().end() ? node : address->second, resource->ports(0)));
  }
  if (absl::Status status = CheckProxiedAffinity(backend); !status.ok()) return status;
  return backend;
}

}  // namespace

std::string ConfigFileHeading(const std::string& name) {
  return absl::StrCat(kConfigFileMarker, "jettyfleet/", name, "\n");
}

absl::Status CannotRender(const std::string& key, const std::string& reason) {
  return absl::InvalidArgumentError(absl::StrCat("key \"", key, "\": ", reason));
}

absl::StatusOr<std::string> RenderDriverBackends(const v1::ClusterDescription& description, const std::string& driver,
                                                 const std::string& host, BackendRenderer render) {
  std::set<std::string> hosts;
  std::map<std::string, std::string> texts;
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    if (DriverOf(balancer.backend()) != driver) continue;
    hosts.insert(balancer.host());
    if (!host.empty() && balancer.host() != host) continue;
    const absl::StatusOr<ProxiedBackend> backend = ProxiedBackendOf(description, balancer);
    if (!backend.ok()) return backend.status();
    const absl::StatusOr<std::string> text = render(*backend);
    if (!text.ok()) return text.status();
    texts[balancer.host()] += *text;
  }
  if (hosts.empty()) {
    return CannotRender("load_balancers", absl::StrCat("has no entry with driver: ", driver, "; add one"));
  }
  if (texts.empty()) {
    return CannotRender("load_balancers", absl::StrCat("has no host ", host, " with driver: ", driver,
                                                       "; the available hosts are ", absl::StrJoin(hosts, ", ")));
  }
  const auto& [first_host, first_text] = *texts.begin();
  for (const auto& [other_host, text] : texts) {
    if (text == first_text) continue;
    return CannotRender("load_balancers", absl::StrCat(first_host, " and ", other_host,
                                                       " need different configurations; choose one with --host"));
  }
  return first_text;
}

}  // namespace jettyfleet
