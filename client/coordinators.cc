#include "client/coordinators.h"

#include <grpcpp/create_channel.h>
#include <netdb.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <algorithm>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "client/credentials_bundle.h"
#include "common/file.h"
#include "common/pki/host_file.h"
#include "common/settings/program_keys.h"

namespace jettyfleet {
namespace {

constexpr int kConnectTimeoutMs = 3'000;
constexpr int kLongestPauseMs = 2'000;
constexpr char kV4[] = "ipv4:";
constexpr char kV6[] = "ipv6:";

std::string AddressText(const addrinfo& found) {
  char host[NI_MAXHOST] = {};
  char port[NI_MAXSERV] = {};
  if (getnameinfo(found.ai_addr, found.ai_addrlen, host, sizeof host, port, sizeof port,
                  NI_NUMERICHOST | NI_NUMERICSERV) != 0) {
    return "";
  }
  if (found.ai_family == AF_INET) return absl::StrCat(kV4, host, ":", port);
  return absl::StrCat(kV6, "%5B", absl::StrReplaceAll(host, {{"%", "%25"}}), "%5D:", port);
}

// Those whose name is not known are left out.
std::vector<CoordinatorAddress> AddressesOf(const std::vector<std::string>& coordinators) {
  std::vector<CoordinatorAddress> addresses;
  for (const std::string& coordinator : coordinators) {
    const std::size_t colon = coordinator.rfind(':');
    const std::string host = absl::StrReplaceAll(coordinator.substr(0, colon), {{"[", ""}, {"]", ""}});
    addrinfo wanted{};
    wanted.ai_socktype = SOCK_STREAM;
    wanted.ai_flags = AI_ADDRCONFIG | AI_NUMERICSERV;
    addrinfo* first = nullptr;
    if (getaddrinfo(host.c_str(), coordinator.substr(colon + 1).c_str(), &wanted, &first) != 0) continue;
    for (const addrinfo* found = first; found != nullptr; found = found->ai_next) {
      std::string address = AddressText(*found);
      if (!address.empty()) addresses.push_back({coordinator, std::move(address)});
    }
    freeaddrinfo(first);
  }
  return addresses;
}

}  // namespace

std::vector<std::string> CoordinatorsIn(absl::string_view text) {
  std::vector<std::string> coordinators;
  for (const absl::string_view part : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    coordinators.emplace_back(absl::StripAsciiWhitespace(part));
  }
  return coordinators;
}

std::string TargetOf(const std::vector<CoordinatorAddress>& addresses) {
  const bool all_old = std::all_of(addresses.begin(), addresses.end(),
                                   [](const auto& known) { return absl::StartsWith(known.address, kV4); });
  std::vector<std::string> parts;
  for (const CoordinatorAddress& known : addresses) {
    absl::string_view part = known.address;
    if (!absl::ConsumePrefix(&part, kV4)) {
      part.remove_prefix(sizeof kV6 - 1);
      parts.emplace_back(part);
    } else if (all_old) {
      parts.emplace_back(part);
    } else {
      // One target has addresses of one family.
      const std::size_t colon = part.rfind(':');
      parts.push_back(absl::StrCat("%5B::ffff:", part.substr(0, colon), "%5D", part.substr(colon)));
    }
  }
  return parts.empty() ? "" : absl::StrCat(all_old ? kV4 : kV6, absl::StrJoin(parts, ","));
}

absl::StatusOr<std::shared_ptr<grpc::Channel>> DialCoordinator(
    const std::string& coordinators, const std::shared_ptr<grpc::ChannelCredentials>& credentials,
    grpc::ChannelArguments arguments) {
  // An http_proxy in the environment is not meant for the fleet.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, kLongestPauseMs);
  const std::vector<std::string> several = CoordinatorsIn(coordinators);
  // gRPC knows more kinds of names for one alone.
  if (several.size() < 2) {
    return grpc::CreateCustomChannel(several.empty() ? coordinators : several[0], credentials, arguments);
  }
  for (const std::string& coordinator : several) {
    if (absl::Status checked = CheckHostAndPort(coordinator); !checked.ok()) return checked;
  }
  const std::string target = TargetOf(AddressesOf(several));
  // Is the connect timeout as well, which is 20 s by itself.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS, kConnectTimeoutMs);
  arguments.SetString(GRPC_ARG_DEFAULT_AUTHORITY, several[0]);
  // A name that nobody knows is gRPC's to report.
  return grpc::CreateCustomChannel(target.empty() ? several[0] : target, credentials, arguments);
}

std::string CoordinatorAt(const std::string& peer, const std::string& coordinators) {
  const std::vector<std::string> several = CoordinatorsIn(coordinators);
  if (several.size() > 1) {
    for (const CoordinatorAddress& known : AddressesOf(several)) {
      if (known.address == peer) return known.coordinator;
    }
  }
  return several.empty() ? coordinators : several[0];
}

absl::StatusOr<SettingsFile> ParseSettingsFile(absl::string_view text, const std::string& path) {
  FileDiagnostics diagnostics{path};
  const ConfValues values = ReadConf(text, ClientConfKeys(), &diagnostics);
  if (!diagnostics.errors.empty()) return absl::InvalidArgumentError(diagnostics.errors.front());
  return SettingsFile{ConfText(values, "coordinator"), ConfText(values, "certs"), diagnostics.warnings};
}

absl::StatusOr<Settings> DefaultSettings(const std::string& home, const std::string& environment,
                                         const std::string& credentials) {
  Settings settings;
  settings.certs = home.empty() ? "." : home + "/.config/jettyfleet";
  const std::string path = settings.certs + "/client.conf";
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kClientConfLimitBytes);
  if (text.ok()) {
    absl::StatusOr<SettingsFile> file = ParseSettingsFile(*text, path);
    if (!file.ok()) return file.status();
    if (!home.empty() && absl::StartsWith(file->certs, "~/")) file->certs = home + file->certs.substr(1);
    settings.warnings = std::move(file->warnings);
    if (!file->coordinator.empty()) settings.coordinator = std::move(file->coordinator);
    if (!file->certs.empty()) settings.certs = std::move(file->certs);
  } else if (!absl::IsNotFound(text.status())) {
    return absl::InvalidArgumentError(text.status().message());
  }
  if (!credentials.empty()) {
    absl::StatusOr<HostFile> bundle = ReadBundle(credentials);
    if (!bundle.ok()) return bundle.status();
    if (!bundle->coordinators.empty()) settings.coordinator = absl::StrJoin(bundle->coordinators, ",");
    settings.bundle = *std::move(bundle);
  }
  if (!environment.empty()) settings.coordinator = environment;
  return settings;
}

}  // namespace jettyfleet
