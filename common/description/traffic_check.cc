#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "common/description/checks.h"

namespace jettyfleet {
namespace {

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

}  // namespace

MaybeProblem CheckTrafficFields(const std::string& path, const v1::TrafficDescription& traffic) {
  if (MaybeProblem bad = CheckUrl(Within(path, "url"), traffic.url(), "the load balancer")) return bad;
  if (MaybeProblem bad = CheckRange(Within(path, "requests_per_second"), traffic.requests_per_second(), 1, 5000)) return bad;
  if (MaybeProblem bad = CheckRange(Within(path, "virtual_users"), traffic.virtual_users(), 1, 1000)) return bad;
  if (MaybeProblem bad = CheckDuration(Within(path, "timeout"), traffic.timeout(), absl::Milliseconds(10), absl::Minutes(1),
                                       absl::Milliseconds(1))) {
    return bad;
  }
  if (MaybeProblem bad = CheckAuthorities(Within(path, "authorities"), traffic)) return bad;
  const std::string counter = Within(path, "counter_pattern");
  if (MaybeProblem bad = CheckPattern(counter, traffic.counter_pattern(), /*with_group=*/true)) return bad;
  return CheckPattern(Within(path, "node_pattern"), traffic.node_pattern(), /*with_group=*/true);
}

MaybeProblem CheckAlerts(const v1::AlertsDescription& alerts) {
  // Most have no path of their own.
  const std::string url = absl::StrCat(alerts.prometheus(), "/");
  if (absl::StrContains(url, '?')) return ProblemAt("alerts.prometheus", "must be its address alone, without a query");
  if (MaybeProblem bad = CheckUrl("alerts.prometheus", url, "Prometheus")) return bad;
  return CheckText("alerts.none_of", alerts.none_of());
}

}  // namespace jettyfleet
