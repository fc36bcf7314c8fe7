#include "agent/doctor/haproxy_backends.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/haproxy/power_cut.h"

namespace jettyfleet {
namespace {

bool BreaksUploads(const HaproxyBackend& backend) {
  return absl::c_any_of(backend.user_timeouts, [&backend](const auto& server) {
    return BreaksSlowUploads(server.second, backend.server_timeout);
  });
}

bool WaitsForDeadNodes(const HaproxyBackend& backend) {
  if (!backend.is_http || backend.user_timeouts.empty()) return false;
  const auto has = [&backend](const char* directive) { return backend.directives.contains(directive); };
  const bool probes = (has("option srvtcpka") || has("option tcpka")) && has("srvtcpka-idle") &&
                      has("srvtcpka-intvl") && has("srvtcpka-cnt");
  const bool retries = has("option redispatch") && (backend.retry_on.contains("empty-response") ||
                                                    backend.retry_on.contains("all-retryable-errors"));
  // Debian's default is 5 s.
  const bool connects_in_time =
      backend.connect_timeout > absl::ZeroDuration() && backend.connect_timeout <= absl::Seconds(5);
  return !probes || !retries || !connects_in_time;
}

}  // namespace

std::vector<HostFinding> ExamineBackends(const HaproxyConfiguration& configuration) {
  std::vector<std::string> breaking;
  std::vector<std::string> waiting;
  for (const auto& [name, backend] : configuration.backends) {
    if (BreaksUploads(backend)) {
      breaking.push_back(name);
    } else if (WaitsForDeadNodes(backend)) {
      waiting.push_back(name);
    }
  }
  const std::string settings = absl::StrCat("'", absl::StrJoin(kPowerCutSettings, "', '"), "'");
  std::vector<HostFinding> findings;
  if (!breaking.empty()) {
    findings.push_back(
        {"HAProxy's tcp-ut", absl::StrCat("breaks uploads: ", absl::StrJoin(breaking, ", ")), HostFinding::kNote,
         absl::StrCat("an upload fails if the application stops reading it for longer than 'tcp-ut'. Remove 'tcp-ut'. "
                      "To detect a node that has lost power, add these settings to Jetty's backends instead: ",
                      settings)});
  }
  if (!waiting.empty()) {
    findings.push_back(
        {"HAProxy's backends",
         absl::StrCat("would keep clients waiting if a node lost power: ", absl::StrJoin(waiting, ", ")),
         HostFinding::kNote,
         absl::StrCat("if a node loses power, its clients wait for 'timeout server' and then get 504. To prevent this, "
                      "add these settings to Jetty's backends: ",
                      settings)});
  }
  return findings;
}

}  // namespace jettyfleet
