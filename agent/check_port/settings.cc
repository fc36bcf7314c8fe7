#include "agent/check_port/settings.h"

#include <algorithm>
#include <filesystem>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

bool IsOneWord(absl::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), absl::ascii_isgraph);
}

// Returns false if `value` is not valid for `key`.
bool SetCheckSetting(absl::string_view key, const std::string& value, CheckSettings& settings) {
  if (key == "address") {
    settings.address = ParseTcpAddress(value).value_or(TcpAddress());
    return settings.address.port != 0;
  }
  if (key == "client_address") {
    settings.client_address = ParseTcpAddress(value);
    return settings.client_address.has_value();
  }
  if (key == "header") {
    settings.headers.push_back(value);
    return absl::StrContains(value, ": ") && std::none_of(value.begin(), value.end(), absl::ascii_iscntrl);
  }
  if (key == "tls") return absl::SimpleAtob(value, &settings.tls);
  if (key == "proxy_protocol") return absl::SimpleAtob(value, &settings.proxy_protocol);
  if (key == "status") return absl::SimpleAtoi(value, &settings.status);
  if (key == "server_name") settings.server_name = value;
  if (key == "certificate") settings.certificate_pem = value;
  if (key == "method") settings.method = value;
  if (key == "target") settings.target = value;
  if (key == "data") settings.data = value;
  if (key == "body") settings.body_pattern = value;
  return true;
}

}  // namespace

std::optional<TcpAddress> ParseTcpAddress(absl::string_view text) {
  const std::size_t colon = text.rfind(':');
  uint32_t port = 0;
  if (colon == text.npos || !absl::SimpleAtoi(text.substr(colon + 1), &port)) return std::nullopt;
  const absl::string_view host = absl::StripSuffix(absl::StripPrefix(text.substr(0, colon), "["), "]");
  if (port == 0 || port > 65535 || !IsOneWord(host)) return std::nullopt;
  return TcpAddress{std::string(host), static_cast<uint16_t>(port)};
}

std::string FormatTcpAddress(const TcpAddress& address) {
  if (absl::StrContains(address.host, ':')) return absl::StrCat("[", address.host, "]:", address.port);
  return absl::StrCat(address.host, ":", address.port);
}

std::string FormatCheckSettings(const CheckSettings& settings) {
  std::string text;
  const auto add = [&text](absl::string_view key, absl::string_view value) {
    if (!value.empty()) absl::StrAppend(&text, key, " ", absl::CEscape(value), "\n");
  };
  add("address", FormatTcpAddress(settings.address));
  if (settings.client_address.has_value()) add("client_address", FormatTcpAddress(*settings.client_address));
  if (settings.tls) add("tls", "yes");
  if (settings.proxy_protocol) add("proxy_protocol", "yes");
  add("server_name", settings.server_name);
  add("certificate", settings.certificate_pem);
  add("method", settings.method);
  add("target", settings.target);
  for (const std::string& header : settings.headers) add("header", header);
  add("data", settings.data);
  add("status", absl::StrCat(settings.status));
  add("body", settings.body_pattern);
  return text;
}

absl::StatusOr<CheckSettings> ParseCheckSettings(absl::string_view text) {
  CheckSettings settings;
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    if (line.empty()) continue;
    const std::size_t blank = line.find(' ');
    std::string value;
    if (blank == line.npos || !absl::CUnescape(line.substr(blank + 1), &value) ||
        !SetCheckSetting(line.substr(0, blank), value, settings)) {
      return absl::InvalidArgumentError(absl::StrCat("line ", number, " is not a valid setting"));
    }
  }
  if (settings.address.port == 0 || !IsOneWord(settings.method) || !IsOneWord(settings.target)) {
    return absl::InvalidArgumentError("address, method or target is missing or not valid");
  }
  return settings;
}

std::string DescribedPortFile(const std::string& directory, uint32_t check_port) {
  return absl::StrCat(directory, "/port-", check_port);
}

std::string ApplicationPortFile(const std::string& directory, uint32_t application_port) {
  return absl::StrCat(directory, "/application-", application_port);
}

std::string LegacyPortFile(const std::string& directory, uint32_t check_port) {
  return absl::StrCat(directory, "/legacy-", check_port);
}

CheckPortRelay RelayOf(const std::string& directory, uint32_t check_port) {
  if (!VersionOf(LegacyPortFile(directory, check_port)).there) return CheckPortRelay::kNothing;
  const bool answers = VersionOf(absl::StrCat(directory, "/answers-", check_port)).there;
  return answers ? CheckPortRelay::kTls : CheckPortRelay::kEverything;
}

std::vector<std::string> CheckPortRelayWarnings(const std::string& directory) {
  std::vector<std::string> warnings;
  for (const std::filesystem::path& path : PathsIn(directory)) {
    const std::string name = path.filename();
    uint32_t port = 0;
    if (!name.starts_with("legacy-") || !absl::SimpleAtoi(name.substr(name.find('-') + 1), &port)) continue;
    warnings.push_back(absl::StrCat("check port ", port, " passes ",
                                    RelayOf(directory, port) == CheckPortRelay::kTls ? "TLS" : "every request",
                                    " on, so it shows all pages of the application; let the load balancers request "
                                    "health.path there in plain HTTP and expect its answer, and then remove ",
                                    path.string()));
  }
  std::sort(warnings.begin(), warnings.end());
  return warnings;
}

}  // namespace jettyfleet
