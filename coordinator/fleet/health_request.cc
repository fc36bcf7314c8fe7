#include "coordinator/fleet/health_request.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/description/requests.h"
#include "common/http/described_request.h"

namespace jettyfleet {
namespace {

void MarkAgentAsTooOld(const std::string& node, absl::string_view keys, v1::HttpFact* fact) {
  fact->set_healthy(v1::ANSWER_UNSPECIFIED);
  fact->clear_status();
  fact->set_error(absl::StrCat("the agent on ", node, " is too old for ", keys, "; update it"));
}

// Returns the keys of `health` that the agent has ignored, or an empty string.
absl::string_view IgnoredKeys(const v1::HealthDescription& health, const v1::HttpFact& fact) {
  const v1::HttpRequest request = HealthRequestOf(health);
  const bool is_plain_get = MethodOf(request) == "GET" && request.data().empty() && !HasPlaceholders(request);
  if (!is_plain_get && !fact.sent_described_request()) return "health.method, health.data and placeholders in headers";
  const bool is_plain = health.host().empty() && !health.tls() && health.credentials().empty() &&
                        !health.proxy_protocol() && health.client_certificate().empty() && health.headers().empty();
  if (!is_plain && fact.address().empty()) return "health.host, health.tls and health.credentials";
  return !health.headers().empty() && !fact.sent_headers() ? "health.headers" : "";
}

}  // namespace

std::map<std::string, std::string> HealthHeaders(const ClusterView& view, const v1::ResourceDescription& resource) {
  const v1::HealthDescription& health = resource.health();
  std::map<std::string, std::string> headers(health.headers().begin(), health.headers().end());
  for (const v1::LoadBalancerDescription& described : view.description.load_balancers()) {
    const auto balancer = view.load_balancers.find(described.host());
    if (!headers.empty() || described.resource() != resource.name() || balancer == view.load_balancers.end()) continue;
    for (const v1::LbServerFact& server : balancer->second.report.lb_servers()) {
      if (server.backend() == described.backend())
        headers.insert(server.check_headers().begin(), server.check_headers().end());
    }
  }
  if (!health.host().empty())
    std::erase_if(headers, [](const auto& one) { return absl::EqualsIgnoreCase(one.first, "host"); });
  return headers;
}

void AddHealthRequests(const ClusterView& view, v1::Watch* watch) {
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const std::map<std::string, std::string> headers = HealthHeaders(view, resource);
    for (v1::WatchedResource& watched : *watch->mutable_resources()) {
      if (watched.resource() != resource.name()) continue;
      watched.set_health_host(resource.health().host());
      watched.set_health_tls(resource.health().tls());
      watched.set_health_credentials(resource.health().credentials());
      watched.set_health_proxy_protocol(resource.health().proxy_protocol());
      watched.set_health_client_certificate(resource.health().client_certificate());
      watched.mutable_health_headers()->insert(headers.begin(), headers.end());
      watched.set_health_method(resource.health().method());
      watched.set_health_data(resource.health().data());
      if (resource.ready_for_next().has_request()) {
        *watched.mutable_next_request() = ReadyForNextRequestOf(resource.ready_for_next());
      }
    }
  }
}

void NameOldAgent(const v1::ClusterDescription& description, const std::string& node,
                  google::protobuf::RepeatedPtrField<v1::HttpFact>* facts) {
  for (const v1::ResourceDescription& resource : description.resources()) {
    for (v1::HttpFact& fact : *facts) {
      if (fact.resource() != resource.name() || fact.healthy() == v1::ANSWER_UNSPECIFIED) continue;
      const absl::string_view ignored = IgnoredKeys(resource.health(), fact);
      if (!ignored.empty()) MarkAgentAsTooOld(node, ignored, &fact);
    }
  }
}

void NameOldAgentInReadyForNext(const v1::ClusterDescription& description, const std::string& node,
                                google::protobuf::RepeatedPtrField<v1::HttpFact>* facts) {
  for (const v1::ResourceDescription& resource : description.resources()) {
    if (!resource.ready_for_next().has_request()) continue;
    for (v1::HttpFact& fact : *facts) {
      if (fact.resource() != resource.name() || fact.healthy() == v1::ANSWER_UNSPECIFIED) continue;
      if (!fact.sent_described_request()) MarkAgentAsTooOld(node, "the HTTP request settings in ready_for_next", &fact);
    }
  }
}

}  // namespace jettyfleet
