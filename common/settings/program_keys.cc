#include "common/settings/program_keys.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "common/human_duration.h"

namespace jettyfleet {
namespace {

absl::StatusOr<std::string> BooleanValue(const std::string& value) {
  const std::string word = absl::AsciiStrToLower(value);
  bool is_on = word == "on" || word == "enable" || word == "+";
  if (is_on || word == "off" || word == "disable" || word == "-" || absl::SimpleAtob(word, &is_on)) {
    return is_on ? "true" : "false";
  }
  if (int64_t number = 0; absl::SimpleAtoi(word, &number)) return number > 0 ? "true" : "false";
  return absl::InvalidArgumentError("must be true or false");
}

template <int kMax>
absl::StatusOr<std::string> CountValue(const std::string& value) {
  int number = 0;
  const bool is_number =
      absl::StartsWith(value, "0x") ? absl::SimpleHexAtoi(value, &number) : absl::SimpleAtoi(value, &number);
  if (is_number && number >= 1 && number <= kMax) return absl::StrCat(number);
  return absl::InvalidArgumentError(absl::StrCat("must be a whole number from 1 to ", kMax));
}

absl::StatusOr<std::string> KeepDaysValue(const std::string& value) {
  return CountValue<kMaxKeepDays>(DurationAsDays(value));
}

absl::StatusOr<std::string> WordValue(const std::string& value) {
  if (value.find_first_of(" \t,\"'=") == value.npos) return value;
  return absl::InvalidArgumentError("must be a single name, without spaces, commas, '=' or stray quotes");
}

absl::StatusOr<std::string> CoordinatorValue(const std::string& value) {
  // gRPC accepts more forms than HOST:PORT, so only what can never be an address is refused.
  if (value.find_first_of("\"';=") == value.npos && value.front() != ':' && value.back() != ':') return value;
  return absl::InvalidArgumentError("must be HOST:PORT, such as ops-01:7411, or a comma-separated list of them");
}

absl::StatusOr<std::string> HostKindValue(const std::string& value) {
  if (value == "node" || value == "lb") return value;
  return absl::InvalidArgumentError("must be node or lb");
}

absl::StatusOr<std::string> AllowedPathValue(const std::string& value) {
  if (value.front() == '/' && !absl::StrContains(value, ", /") && !absl::StrContains(value, ",/")) return value;
  return absl::InvalidArgumentError(R"(must be an absolute path, or a list such as ["/srv/a", "/srv/b"])");
}

absl::StatusOr<std::string> ListenValue(const std::string& value) {
  const std::size_t colon = value.rfind(':');
  uint32_t port = 0;
  const bool has_port = colon != value.npos && absl::SimpleAtoi(value.substr(colon + 1), &port) && port <= UINT16_MAX;
  if (has_port && colon > 0 && value.find_first_of(" ,/") > colon) return value;
  return absl::InvalidArgumentError("must be ADDRESS:PORT, such as 0.0.0.0:7411");
}

absl::StatusOr<std::string> HttpListenValue(const std::string& value) {
  const std::string host =
      absl::StrReplaceAll(value.substr(0, std::min(value.rfind(':'), value.find('%'))), {{"[", ""}, {"]", ""}});
  in6_addr address;
  const int family = absl::StrContains(host, ':') ? AF_INET6 : AF_INET;
  if (ListenValue(value).ok() && inet_pton(family, host.c_str(), &address) == 1) return value;
  return absl::InvalidArgumentError("must be an IP address and a port, such as 0.0.0.0:7412 or [::]:7412");
}

constexpr ConfKey OptionalKey(absl::string_view name, ConfKey::Check check = nullptr) {
  return {.name = name, .empty = ConfKey::Empty::kAllowed, .check = check};
}

// The agent's refusals advise appending such a line, so every line counts.
constexpr ConfKey AllowedPathsKey(absl::string_view name) {
  return {name, ConfKey::Form::kList, ConfKey::Empty::kAllowed, ConfKey::Repeat::kAdds, AllowedPathValue};
}

constexpr ConfKey kAgentKeys[] = {
    {.name = "coordinator",
     .form = ConfKey::Form::kHostList,
     .repeat = ConfKey::Repeat::kAdds,
     .check = CoordinatorValue},
    OptionalKey("node", WordValue),
    OptionalKey("cluster", WordValue),
    {.name = "kind", .check = HostKindValue},
    OptionalKey("haproxy-socket"),
    {.name = "pki"},
    {.name = "state"},
    AllowedPathsKey("configuration-below"),
    AllowedPathsKey("archives-below"),
    OptionalKey("debug", BooleanValue),
};

constexpr ConfKey kCoordinatorKeys[] = {
    {.name = "listen", .check = ListenValue},
    // A value that was merely left out must not turn a protection off.
    {.name = "pki", .empty = ConfKey::Empty::kOnlyQuoted},
    {.name = "deny-list", .empty = ConfKey::Empty::kBetterQuoted},
    {.name = "access", .empty = ConfKey::Empty::kOnlyQuoted},
    {.name = "state"},
    OptionalKey("host"),
    {.name = "keep-days", .check = KeepDaysValue},
    {.name = "keep-operations", .check = CountValue<kMaxKeepOperations>},
    OptionalKey("metrics", HttpListenValue),
    OptionalKey("page", HttpListenValue),
    OptionalKey("page-site"),
    OptionalKey("page-certificate"),
    OptionalKey("page-key"),
    OptionalKey("notify"),
    {.name = "drills-at-once", .check = CountValue<kMaxDrillsAtOnce>},
    OptionalKey("takeover-drill"),
    {.name = "insecure", .check = BooleanValue},
    OptionalKey("debug", BooleanValue),
};

constexpr ConfKey kClientKeys[] = {
    {.name = "coordinator",
     .form = ConfKey::Form::kHostList,
     .repeat = ConfKey::Repeat::kReplaces,
     .check = CoordinatorValue},
    {.name = "certs", .repeat = ConfKey::Repeat::kReplaces},
};

}  // namespace

absl::Span<const ConfKey> AgentConfKeys() { return kAgentKeys; }
absl::Span<const ConfKey> CoordinatorConfKeys() { return kCoordinatorKeys; }
absl::Span<const ConfKey> ClientConfKeys() { return kClientKeys; }

std::string DurationAsDays(const std::string& text) {
  if (absl::c_none_of(text, absl::ascii_isalpha)) return text;
  const absl::StatusOr<absl::Duration> duration = ParseHumanDuration(text);
  if (!duration.ok() || *duration % absl::Hours(24) != absl::ZeroDuration()) return text;
  return absl::StrCat(*duration / absl::Hours(24));
}

}  // namespace jettyfleet
