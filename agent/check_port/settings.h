// Defines the files in which the agent passes the health request to jettyfleet-check.
#ifndef JETTYFLEET_AGENT_CHECK_PORT_SETTINGS_H_
#define JETTYFLEET_AGENT_CHECK_PORT_SETTINGS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {

// The package creates this directory. Only root and the group of jettyfleet-check can enter it.
inline constexpr char kCheckSettingsDirectory[] = "/var/lib/jettyfleet-check";
inline constexpr std::size_t kMaxCheckSettingsBytes = 1 << 20;

struct TcpAddress {
  std::string host;
  uint16_t port = 0;
  bool operator==(const TcpAddress&) const = default;
};

// Parses HOST:PORT. An IPv6 address may come with or without brackets.
std::optional<TcpAddress> ParseTcpAddress(absl::string_view text);
std::string FormatTcpAddress(const TcpAddress& address);

// This is a health request that has passed on this node, with its credentials filled in.
struct CheckSettings {
  TcpAddress address;
  // This is set if clients use another port than the health page.
  std::optional<TcpAddress> client_address;
  bool tls = false;
  bool proxy_protocol = false;
  std::string server_name;
  std::string certificate_pem;
  std::string method;
  std::string target;
  // Each has the form "Name: value".
  std::vector<std::string> headers;
  std::string data;
  uint32_t status = 200;
  std::string body_pattern;
  bool operator==(const CheckSettings&) const = default;
};

std::string FormatCheckSettings(const CheckSettings& settings);
// Ignores unknown keys, which a newer agent may write. An error quotes nothing of `text`, since that holds secrets.
absl::StatusOr<CheckSettings> ParseCheckSettings(absl::string_view text);

// This file is for a check port that a description names or has named.
std::string DescribedPortFile(const std::string& directory, uint32_t check_port);
// This file is for any other check port whose JETTY has this port.
std::string ApplicationPortFile(const std::string& directory, uint32_t application_port);
// The package creates this empty file for a check port that was in use when check ports were plain proxies.
std::string LegacyPortFile(const std::string& directory, uint32_t check_port);

// Says what a check port passes on to the application. A legacy port passes everything on, unless an earlier version of
// 0.3 has had it answer plain HTTP itself; the package records that in the file answers-PORT.
enum class CheckPortRelay { kNothing, kTls, kEverything };
CheckPortRelay RelayOf(const std::string& directory, uint32_t check_port);

// Returns a line for each check port that passes something on.
std::vector<std::string> CheckPortRelayWarnings(const std::string& directory);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_CHECK_PORT_SETTINGS_H_
