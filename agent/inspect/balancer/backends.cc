#include "agent/inspect/balancer/backends.h"

#include <google/protobuf/util/json_util.h>

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <string>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/haproxy/blocking_socket.h"
#include "common/file.h"
#include "common/pki/certificate.h"
#include "common/run_command.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostServers = 10'000;
constexpr int kMostListeners = 16;
constexpr std::size_t kMaxPemBytes = 1 << 20;
constexpr char kPython[] = "/usr/bin/python3";
constexpr char kFindBackends[] = "/usr/lib/jettyfleet/balancers/find_backends.py";
constexpr absl::Duration kFindBackendsTimeout = absl::Seconds(7);

uint32_t PortIn(absl::string_view text) {
  uint32_t port = 0;
  return absl::SimpleAtoi(text, &port) && port <= UINT16_MAX ? port : 0;
}

// Returns the first host name without a wildcard, or "". `crt` names a file, or a directory of them.
std::string NameInCertificate(const HaproxyConfiguration& configuration, const HaproxyBackend& section) {
  if (section.certificate.empty()) return "";
  const std::filesystem::path path = std::filesystem::path(configuration.certificate_base) / section.certificate;
  std::error_code ignored;
  std::vector<std::filesystem::path> files = {path};
  if (std::filesystem::is_directory(path, ignored)) files = PathsIn(path);
  absl::c_sort(files);
  for (const std::filesystem::path& file : files) {
    const absl::StatusOr<CertificateInfo> info = InspectCertificate(ReadSmallFile(file, kMaxPemBytes).value_or(""));
    if (!info.ok()) continue;
    for (const std::string& name : info->dns_names) {
      if (!absl::StrContains(name, '*') && absl::c_all_of(name, absl::ascii_isgraph)) return name;
    }
  }
  return "";
}

// Adds only single TCP ports, and leaves out Unix sockets and port ranges.
void AddListeners(const HaproxyConfiguration& configuration, const HaproxyBackend& section, v1::BackendFact* backend) {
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
    if (is_tls) listener->set_name(NameInCertificate(configuration, section));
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
  backend->set_has_affinity(own->second.has_affinity);
  if (absl::c_all_of(own->second.affinity_cookie, absl::ascii_isgraph)) {
    backend->set_affinity_cookie(own->second.affinity_cookie);
  }
  AddListeners(configuration, own->second, backend);
  for (const auto& [name, frontend] : configuration.frontends) {
    if (frontend.default_backend == backend->name()) AddListeners(configuration, frontend, backend);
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

namespace {

void ReadBackendsOfWebServers(v1::BalancerSetupFact* setup) {
  const CommandOutput ran = RunCommand({kPython, "-BES", kFindBackends}, kFindBackendsTimeout);
  if (absl::IsNotFound(ran.status)) return setup->set_backends_error("nginx and Apache are only found with python3");
  v1::BalancerSetupFact found;
  if (!ran.status.ok() || ran.exit_code != 0 || !google::protobuf::util::JsonStringToMessage(ran.out, &found).ok()) {
    return setup->set_backends_error(
        absl::StrCat("could not look for nginx and Apache; try 'python3 ", kFindBackends, "'"));
  }
  setup->MergeFrom(found);
}

void ReadBackendsOfHaproxy(const UnitState& haproxy, v1::BalancerSetupFact* setup) {
  const absl::StatusOr<HaproxyConfiguration> configuration =
      ReadHaproxyConfigurationOf(static_cast<pid_t>(haproxy.main_pid));
  if (!configuration.ok()) return setup->set_backends_error(OneLine(std::string(configuration.status().message())));
  if (configuration->admin_socket.empty()) return setup->set_backends_error("HAProxy has no 'stats socket'");
  std::string error;
  const std::string state = AskHaproxyAndWait(configuration->admin_socket, "show servers state", &error);
  if (!error.empty()) return setup->set_backends_error(OneLine(absl::StrCat(configuration->admin_socket, ": ", error)));
  for (v1::BackendFact& backend : ListBackends(*configuration, state)) *setup->add_backends() = std::move(backend);
}

}  // namespace

void ReadBackends(const UnitState& haproxy, v1::BalancerSetupFact* setup) {
  // A web server in front of HAProxy, as for TLS, does not choose the nodes.
  if (haproxy.main_pid != 0) return ReadBackendsOfHaproxy(haproxy, setup);
  ReadBackendsOfWebServers(setup);
  if (setup->backends().empty() && setup->backends_error().empty()) {
    setup->set_backends_error(
        "haproxy.service is not running, and no running nginx or Apache has an upstream or a balancer");
  }
}

}  // namespace jettyfleet
