#include "coordinator/check/backends.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/servers.h"

namespace jettyfleet {
namespace {

std::vector<Backend> Backends(const CheckInput& input) {
  std::vector<Backend> backends;
  for (const v1::LoadBalancerDescription* const described : BalancersInUse(input.view)) {
    Backend backend{described, FreshHost(input, described->host(), &Freshness::lb_servers),
                    absl::StrCat(described->host(), "/", described->backend()), {}};
    if (backend.host != nullptr) {
      for (const v1::LbServerFact& server : backend.host->report.lb_servers()) {
        if (server.backend() == described->backend()) backend.servers.push_back(&server);
      }
    }
    backends.push_back(std::move(backend));
  }
  return backends;
}

}  // namespace

std::string NodeOf(const Backend& backend, const v1::LbServerFact& server) {
  for (const auto& [node, name] : backend.described->servers()) {
    if (name == server.server()) return node;
  }
  return "";
}

Verdict OnEachBackend(const CheckInput& input, const std::function<Seen(const Backend&)>& look,
                      const std::string& when_good, const std::string& when_bad) {
  const std::vector<Backend> backends = Backends(input);
  if (backends.empty()) return Unknown(kNoBalancer);
  std::vector<std::string> names;
  for (const Backend& backend : backends) names.push_back(backend.name);
  return OnEach(
      names,
      [&](const std::string& name) {
        const Backend& backend = *FindBy(backends, &Backend::name, name);
        return backend.host == nullptr ? NotSeen("no current data from the agent on this host") : look(backend);
      },
      when_good, when_bad);
}

Verdict OnEachServer(const CheckInput& input,
                     const std::function<Seen(const Backend&, const v1::LbServerFact&, const std::string& node)>& look,
                     const std::string& when_good, const std::string& when_bad) {
  return OnEachBackend(
      input,
      [&](const Backend& backend) {
        std::vector<std::string> bad;
        std::vector<std::string> unknown;
        std::size_t seen = 0;
        for (const v1::LbServerFact* const server : backend.servers) {
          const std::string node = NodeOf(backend, *server);
          if (node.empty()) continue;
          ++seen;
          if (!server->error().empty()) {
            unknown.push_back(absl::StrCat(server->server(), ": ", server->error()));
            continue;
          }
          const Seen shown = look(backend, *server, node);
          if (shown.good == v1::ANSWER_YES) continue;
          (shown.good == v1::ANSWER_NO ? bad : unknown).push_back(absl::StrCat(server->server(), " ", shown.text));
        }
        if (seen == 0) return NotSeen("the load balancer reported no servers in this backend");
        return Worst(bad, unknown, Good(absl::StrCat(seen, " servers")));
      },
      when_good, when_bad);
}

}  // namespace jettyfleet
