#include "agent/inspect/balancer/backends.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/haproxy/blocking_socket.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostServers = 10'000;
constexpr int kMostListeners = 16;

uint32_t PortIn(absl::string_view text) {
  uint32_t port = 0;
  return absl::SimpleAtoi(text, &port) && port <= UINT16_MAX ? port : 0;
}

// Adds only single TCP ports, and leaves out Unix sockets and port ranges.
void AddListeners(const HaproxyBackend& section, v1::BackendFact* backend) {
  for (const auto& [bind, is_tls] : section.binds) {
    absl::string_view address = bind;
    if (!absl::ConsumePrefix(&address, "ipv4@")) absl::ConsumePrefix(&address, "ipv6@");
    const std::size_t colon = address.rfind(':');
    const uint32_t port = colon == absl::string_view::npos ? 0 : PortIn(address.substr(colon + 1));
    if (port == 0 || absl::StrContains(address, '@') || FindInvalidUtf8(address) != std::string::npos) continue;
    if ((section.redirects_to_https && !is_tls) || backend->listeners_size() >= kMostListeners) continue;
    address = absl::StripSuffix(absl::StripPrefix(address.substr(0, colon), "["), "]");
    v1::BackendFact::Listener* const listener = backend->add_listeners();
    if (address != "*" && address != "0.0.0.0" && address != "::") listener->set_address(std::string(address));
    listener->set_port(port);
    listener->set_tls(is_tls);
  }
}

void AddSettings(const HaproxyConfiguration& configuration, v1::BackendFact* backend) {
  const auto own = configuration.backends.find(backend->name());
  if (own == configuration.backends.end()) return;
  // HAProxy replaces variables with values that only it knows.
  const std::string& path = own->second.check_path;
  if (absl::StartsWith(path, "/") && !absl::StrContains(path, '$') && FindInvalidUtf8(path) == std::string::npos) {
    backend->set_check_path(path);
    backend->set_check_status(own->second.check_status);
  }
  AddListeners(own->second, backend);
  for (const auto& [name, frontend] : configuration.frontends) {
    if (frontend.default_backend == backend->name()) AddListeners(frontend, backend);
  }
}

}  // namespace

std::vector<v1::BackendFact> ListBackends(const HaproxyConfiguration& configuration, absl::string_view servers_state) {
  std::vector<v1::BackendFact> backends;
  std::vector<std::string> columns;
  std::size_t servers = 0;
  for (absl::string_view line : absl::StrSplit(servers_state, '\n')) {
    const bool is_heading = absl::ConsumePrefix(&line, "#");
    std::vector<std::string> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (is_heading) columns = words;
    if (is_heading || columns.empty() || words.size() != columns.size() || ++servers > kMostServers) continue;
    std::map<std::string, std::string> row;
    for (std::size_t i = 0; i < words.size(); ++i) row[columns[i]] = std::move(words[i]);
    if (backends.empty() || backends.back().name() != row["be_name"]) {
      backends.emplace_back().set_name(row["be_name"]);
      AddSettings(configuration, &backends.back());
    }
    v1::BackendFact::Server* const server = backends.back().add_servers();
    server->set_name(row["srv_name"]);
    server->set_address(row["srv_addr"]);
    server->set_port(PortIn(row["srv_port"]));
    server->set_check_port(PortIn(row["srv_check_port"]));
  }
  return backends;
}

void ReadBackends(const UnitState& haproxy, v1::BalancerSetupFact* setup) {
  if (haproxy.main_pid == 0) return setup->set_backends_error("haproxy.service is not running");
  const absl::StatusOr<HaproxyConfiguration> configuration =
      ReadHaproxyConfigurationOf(static_cast<pid_t>(haproxy.main_pid));
  if (!configuration.ok()) return setup->set_backends_error(OneLine(std::string(configuration.status().message())));
  if (configuration->admin_socket.empty()) return setup->set_backends_error("HAProxy has no 'stats socket'");
  std::string error;
  const std::string state = AskHaproxyAndWait(configuration->admin_socket, "show servers state", &error);
  if (!error.empty()) return setup->set_backends_error(OneLine(absl::StrCat(configuration->admin_socket, ": ", error)));
  for (v1::BackendFact& backend : ListBackends(*configuration, state)) *setup->add_backends() = std::move(backend);
}

}  // namespace jettyfleet
