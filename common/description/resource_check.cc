#include "common/description/checks.h"

#include <algorithm>
#include <map>
#include <set>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/archive_name.h"
#include "common/configuration/configuration_set.h"

namespace jettyfleet {
namespace {

constexpr int kMostPorts = 16;
constexpr std::size_t kMostConfigurations = 8;
constexpr std::size_t kMostHeaders = 16;
constexpr uint32_t kInfinity = 1'000'000;  // Pacemaker's INFINITY
constexpr uint32_t kMostFailedProbes = 100;
constexpr std::size_t kLongestName = 63;
constexpr std::size_t kLongestUnit = 200;
constexpr absl::string_view kOurPrefix = "jettyfleet-";
constexpr const char* kOnFail[] = {"restart", "block", "stop", "ignore", "standby", "fence"};

// An id in the CIB, which is an XML name.
MaybeProblem CheckResourceName(const std::string& path, absl::string_view name) {
  const bool good = !name.empty() && name.size() <= kLongestName && OnlyAlnumAnd("_-.", name) &&
                    (absl::ascii_isalpha(name[0]) || name[0] == '_');
  if (!good) {
    return ProblemAt(path, "must be 1 to 63 of letters, digits, '_', '-' and '.', beginning with a letter or '_'");
  }
  if (absl::StartsWith(name, kOurPrefix)) {
    return ProblemAt(path, "must not begin with jettyfleet-, which marks our own entries");
  }
  return std::nullopt;
}

// "auto" is such a name too.
MaybeProblem CheckUnit(const std::string& path, absl::string_view unit) {
  if (absl::EndsWith(unit, ".service")) return ProblemAt(path, "must be given without .service; remove it");
  const bool good = !unit.empty() && unit.size() <= kLongestUnit && OnlyAlnumAnd(":_.@-", unit) &&
                    absl::ascii_isalnum(unit[0]) && !absl::EndsWith(unit, "@");
  if (good) return std::nullopt;
  return ProblemAt(path, "must be the name of a systemd service such as jetty9 or jetty@blue, or auto");
}

// Whole seconds, from one to `most`. One that is not given is no problem.
MaybeProblem CheckSeconds(const std::string& path, bool given, const google::protobuf::Duration& time,
                          absl::Duration most = absl::Hours(24)) {
  return given ? CheckDuration(path, time, absl::Seconds(1), most, absl::Seconds(1)) : std::nullopt;
}

MaybeProblem CheckOperations(const std::string& path, const v1::ResourceDescription& resource) {
  const auto check = [&path](absl::string_view key, bool given, const google::protobuf::Duration& duration) {
    return CheckSeconds(Within(path, key), given, duration, absl::Hours(1));
  };
  if (MaybeProblem bad = check("start.timeout", resource.has_start_timeout(), resource.start_timeout())) return bad;
  if (MaybeProblem bad = check("stop.timeout", resource.has_stop_timeout(), resource.stop_timeout())) return bad;
  if (MaybeProblem bad = check("monitor.interval", /*given=*/true, resource.monitor_interval())) return bad;
  if (MaybeProblem bad = check("monitor.timeout", resource.has_monitor_timeout(), resource.monitor_timeout())) {
    return bad;
  }
  if (resource.on_fail().empty() || IsOnFail(resource.on_fail())) return std::nullopt;
  return ProblemAt(Within(path, "monitor.on_fail"), absl::StrCat("must be one of ", absl::StrJoin(kOnFail, ", "),
                                                                 "; remove the key to leave it as it is"));
}

MaybeProblem CheckPorts(const std::string& path, const v1::ResourceDescription& resource) {
  if (resource.ports_size() == 0) return ProblemAt(path, "is empty; name the ports that the unit binds");
  if (MaybeProblem bad = CheckCount(path, resource.ports_size(), kMostPorts, "ports")) return bad;
  std::set<uint32_t> seen;
  for (int i = 0; i < resource.ports_size(); ++i) {
    if (MaybeProblem bad = CheckRange(Item(path, i), resource.ports(i), 1, 65535)) return bad;
    if (!seen.insert(resource.ports(i)).second) {
      return ProblemAt(Item(path, i), absl::StrCat(resource.ports(i), " is given twice"));
    }
  }
  return std::nullopt;
}

// HOST or HOST:PORT, as it stands in "Host:".
MaybeProblem CheckHealthHost(const std::string& path, const std::string& text) {
  const std::size_t colon = text.rfind(':');
  const std::string digits = colon == std::string::npos ? "80" : text.substr(colon + 1);
  uint32_t port = 0;
  const bool good_port = std::all_of(digits.begin(), digits.end(), absl::ascii_isdigit) &&
                         absl::SimpleAtoi(digits, &port) && port > 0 && port <= 65535;
  if (text.empty() || (good_port && IsHost(text.substr(0, colon)))) return std::nullopt;
  return ProblemAt(path, "must be the host name that the application answers to, such as app.example.com, without http://");
}

MaybeProblem CheckHeaders(const std::string& path, const google::protobuf::Map<std::string, std::string>& headers) {
  if (MaybeProblem bad = CheckCount(path, headers.size(), kMostHeaders, "headers")) return bad;
  for (const auto& [name, value] : headers) {
    const bool good = !name.empty() && OnlyAlnumAnd("-_", name) && name.size() + value.size() <= kLongestText &&
                      std::all_of(value.begin(), value.end(), absl::ascii_isprint);
    if (!good) return ProblemAt(path, "must hold headers by their names, such as X-Forwarded-Proto: https");
    if (absl::EqualsIgnoreCase(name, "authorization")) {
      return ProblemAt(path, "must not hold Authorization, a secret; put it into a file that health.credentials names");
    }
  }
  return std::nullopt;
}

MaybeProblem CheckUrlPath(const std::string& path, const std::string& url_path) {
  if (absl::StartsWith(url_path, "/") && url_path.size() <= kLongestText && PrintableWithoutSpaces(url_path)) {
    return std::nullopt;
  }
  return ProblemAt(path, "must begin with '/' and hold no spaces");
}

MaybeProblem CheckHealth(const std::string& path, const v1::ResourceDescription& resource) {
  const v1::HealthDescription& health = resource.health();
  if (!resource.has_health()) return ProblemAt(path, "is missing; say how to see over HTTP that an instance is well");
  if (MaybeProblem bad = CheckRange(Within(path, "port"), health.port(), 1, 65535)) return bad;
  if (std::find(resource.ports().begin(), resource.ports().end(), health.port()) == resource.ports().end()) {
    return ProblemAt(Within(path, "port"),
                     absl::StrCat(health.port(), " is not among the resource's ports; add it there"));
  }
  if (MaybeProblem bad = CheckUrlPath(Within(path, "path"), health.path())) return bad;
  if (MaybeProblem bad = CheckRange(Within(path, "status"), health.status(), 100, 599)) return bad;
  if (MaybeProblem bad = CheckDuration(Within(path, "timeout"), health.timeout(), absl::Milliseconds(10),
                                       absl::Minutes(1), absl::Milliseconds(1))) {
    return bad;
  }
  if (MaybeProblem bad = CheckHealthHost(Within(path, "host"), health.host())) return bad;
  if (MaybeProblem bad = CheckHeaders(Within(path, "headers"), health.headers())) return bad;
  if (!health.credentials().empty()) {
    if (MaybeProblem bad = CheckName(Within(path, "credentials"), health.credentials())) return bad;
  }
  if (!health.client_certificate().empty()) {
    const std::string certificate = Within(path, "client_certificate");
    if (MaybeProblem bad = CheckName(certificate, health.client_certificate())) return bad;
    if (!health.tls()) return ProblemAt(certificate, "is shown by TLS only; give health.tls: true as well");
  }
  if (MaybeProblem bad = CheckPattern(Within(path, "body"), health.body())) return bad;
  return CheckPattern(Within(path, "version"), health.version(), /*with_group=*/true);
}

MaybeProblem CheckInstances(const std::string& path, const v1::ResourceDescription& resource, uint32_t nodes) {
  const std::string clone = Within(path, "clone");
  if (MaybeProblem bad = CheckRange(Within(clone, "max"), resource.clone_max(), 0, kMostInstances)) return bad;
  if (resource.clone_node_max() == 0) {
    return ProblemAt(Within(clone, "node_max"), "0 would keep every node from running an instance; give 1");
  }
  if (resource.clone_node_max() != 1) {
    return ProblemAt(Within(clone, "node_max"),
                     absl::StrCat(resource.clone_node_max(), " instances on one node cannot all bind the fixed port ",
                                  resource.ports(0), "; give 1, and describe a resource with another port"));
  }
  if (nodes > 0 && resource.clone_max() > nodes) {
    return ProblemAt(Within(clone, "max"),
                     absl::StrCat(resource.clone_max(), " instances do not fit on ", nodes, " nodes"));
  }
  const uint32_t instances = resource.clone_max() > 0 ? resource.clone_max() : nodes;
  if (instances > 0 && resource.min_serving() >= instances) {
    return ProblemAt(Within(path, "min_serving"),
                     absl::StrCat(resource.min_serving(), " others cannot serve while one of ", instances,
                                  " instances is out; give ", instances - 1, instances > 1 ? " or less" : ""));
  }
  return CheckRange(Within(path, "min_serving"), resource.min_serving(), 0, kMostInstances);
}

MaybeProblem CheckRecover(const std::string& path, const v1::ResourceDescription& resource) {
  const uint32_t probes = resource.recover_after_failed_probes();
  if (probes == 0) return std::nullopt;
  if (resource.recover() != v1::RECOVER_AT_ONCE) {
    return ProblemAt(Within(path, "after_failed_probes"), "only goes with mode at-once; remove it, or give that mode");
  }
  return CheckRange(Within(path, "after_failed_probes"), probes, 1, kMostFailedProbes);
}

// Each name belongs to one folder, and each folder to one name.
MaybeProblem CheckConfiguration(const std::string& path, const v1::ResourceDescription& resource) {
  if (MaybeProblem bad = CheckCount(path, resource.configuration().size(), kMostConfigurations, "configurations")) {
    return bad;
  }
  const std::map<std::string, std::string> sorted(resource.configuration().begin(), resource.configuration().end());
  std::set<std::string> folders;
  for (const auto& [name, folder] : sorted) {
    const std::string item = Within(path, name);
    if (const absl::Status named = CheckArchiveName("name", name); !named.ok()) return ProblemAt(item, std::string(named.message()));
    if (const absl::Status placed = CheckConfigurationTarget(folder); !placed.ok()) return ProblemAt(item, std::string(placed.message()));
    if (!folders.insert(folder).second) return ProblemAt(item, absl::StrCat(folder, " belongs to another configuration too"));
  }
  return std::nullopt;
}

MaybeProblem CheckParallelSafe(const std::string& path, const v1::ParallelSafe& word) {
  if (MaybeProblem bad = CheckText(Within(path, "by"), word.by())) return bad;
  if (MaybeProblem bad = CheckDate(Within(path, "date"), word.date())) return bad;
  return CheckText(Within(path, "evidence"), word.evidence());
}

}  // namespace

bool IsOnFail(absl::string_view text) {
  return std::find(std::begin(kOnFail), std::end(kOnFail), text) != std::end(kOnFail);
}

MaybeProblem CheckResource(const std::string& path, const v1::ResourceDescription& resource, int nodes) {
  if (MaybeProblem bad = CheckResourceName(Within(path, "name"), resource.name())) return bad;
  if (MaybeProblem bad = CheckUnit(Within(path, "unit"), resource.unit())) return bad;
  if (MaybeProblem bad = CheckOperations(Within(path, "operations"), resource)) return bad;
  if (MaybeProblem bad = CheckPorts(Within(path, "ports"), resource)) return bad;
  if (MaybeProblem bad = CheckHealth(Within(path, "health"), resource)) return bad;
  if (resource.has_ready_for_next()) {
    const v1::ReadyForNext& next = resource.ready_for_next();
    const std::string key = Within(path, "ready_for_next");
    if (MaybeProblem bad = CheckUrlPath(Within(key, "path"), next.path())) return bad;
    if (MaybeProblem bad = CheckSeconds(Within(key, "within"), /*given=*/true, next.within())) return bad;
  }
  if (MaybeProblem bad = CheckInstances(path, resource, static_cast<uint32_t>(nodes))) return bad;
  if (resource.migration_threshold() != 0) {
    if (MaybeProblem bad =
            CheckRange(Within(path, "migration_threshold"), resource.migration_threshold(), 1, kInfinity)) {
      return bad;
    }
  }
  const std::string timeout = Within(path, "failure_timeout");
  if (MaybeProblem bad = CheckSeconds(timeout, resource.has_failure_timeout(), resource.failure_timeout())) return bad;
  if (MaybeProblem bad = CheckRecover(Within(path, "recover"), resource)) return bad;
  if (resource.has_paths()) {
    if (MaybeProblem bad = CheckPaths(Within(path, "paths"), resource.paths())) return bad;
  }
  if (resource.has_sessions()) {
    if (MaybeProblem bad = CheckSessions(Within(path, "sessions"), resource.sessions())) return bad;
  }
  if (resource.has_identity()) {
    if (MaybeProblem bad = CheckIdentity(Within(path, "identity"), resource.identity())) return bad;
  }
  if (MaybeProblem bad = CheckConfiguration(Within(path, "configuration"), resource)) return bad;
  const std::string back = Within(path, "back_within");
  if (MaybeProblem bad = CheckSeconds(back, resource.has_back_within(), resource.back_within())) return bad;
  if (!resource.has_parallel_safe()) return std::nullopt;
  return CheckParallelSafe(Within(path, "parallel_safe"), resource.parallel_safe());
}

}  // namespace jettyfleet
