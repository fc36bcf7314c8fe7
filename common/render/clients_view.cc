#include "common/render/clients_view.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

// Fewer requests than these are everyday noise, whatever their share.
constexpr uint64_t kFewestNotableErrors = 3;
constexpr uint64_t kFewestNotableOpenRequests = 10;
constexpr uint64_t kNotableErrorPercent = 2;
// Open requests are notable if as many arrive only in this time, which is then about how long each of them takes.
constexpr absl::Duration kNotableResponseTime = absl::Seconds(2);

uint64_t ErrorPercent(const v1::RecentRequests& recent) {
  return 100 * recent.errors() / std::max({uint64_t{1}, recent.requests(), recent.errors()});
}

bool HasNotableErrors(const v1::ApplicationStatus& application) {
  const v1::RecentRequests& recent = application.recent_requests();
  return recent.errors() >= kFewestNotableErrors && ErrorPercent(recent) >= kNotableErrorPercent;
}

bool HasNotableOpenRequests(const v1::ApplicationStatus& application) {
  if (application.open_requests() < kFewestNotableOpenRequests) return false;
  const v1::RecentRequests& recent = application.recent_requests();
  return application.open_requests() * FromProto(recent.period()) >= recent.requests() * kNotableResponseTime;
}

// A load balancer that does not count requests cannot tell them from idle connections.
std::string OpenRequestsText(const v1::ApplicationStatus& application) {
  if (application.has_recent_requests()) return Count(application.open_requests(), "open request");
  return absl::StrCat(Count(application.open_requests(), "open connection"), " to the nodes (busy or idle)");
}

}  // namespace

std::vector<LabelledLine> ClientLines(const v1::ClusterStatus& cluster) {
  std::vector<LabelledLine> lines;
  for (const v1::ApplicationStatus& application : cluster.applications()) {
    std::vector<std::string> parts;
    if (application.has_recent_requests()) {
      const v1::RecentRequests& recent = application.recent_requests();
      const absl::Duration period = absl::Ceil(FromProto(recent.period()), absl::Seconds(1));
      parts.push_back(absl::StrCat(Count(recent.requests(), "request"), " in the last ", absl::FormatDuration(period),
                                   ", ", recent.errors(), " with 5xx"));
    }
    if (application.has_open_requests()) parts.push_back(OpenRequestsText(application));
    if (parts.empty()) continue;
    lines.push_back({cluster.applications_size() > 1 ? absl::StrCat("clients of ", application.resource()) : "clients",
                     absl::StrJoin(parts, "; "), HasNotableErrors(application) ? Tone::kBad : Tone::kPlain});
  }
  return lines;
}

Cell ClientCaveat(const v1::ClusterStatus& cluster) {
  const auto of = [&cluster](const v1::ApplicationStatus& application) {
    return cluster.applications_size() > 1 ? absl::StrCat(" to ", application.resource()) : "";
  };
  for (const v1::ApplicationStatus& application : cluster.applications()) {
    if (!HasNotableErrors(application)) continue;
    return {absl::StrCat(", but ", ErrorPercent(application.recent_requests()), "% of the latest requests",
                         of(application), " got 5xx"),
            Tone::kBad};
  }
  for (const v1::ApplicationStatus& application : cluster.applications()) {
    // Long polls and WebSockets look like requests that hang, so this is no warning.
    if (HasNotableOpenRequests(application)) {
      return {absl::StrCat(", with ", OpenRequestsText(application), of(application)), Tone::kUnknown};
    }
  }
  return {};
}

}  // namespace jettyfleet
