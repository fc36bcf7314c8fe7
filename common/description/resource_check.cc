#include <algorithm>
#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "common/archive/archive_name.h"
#include "common/configuration/configuration_set.h"
#include "common/description/checks.h"
#include "common/description/request_checks.h"
#include "common/description/requests.h"

namespace jettyfleet {
namespace {

constexpr int kMostPorts = 16;
constexpr std::size_t kMostConfigurations = 8;
constexpr uint32_t kInfinity = 1'000'000;  // Pacemaker's INFINITY
constexpr uint32_t kMostFailedProbes = 100;
constexpr std::size_t kLongestName = 63;
constexpr std::size_t kLongestUnit = 200;
constexpr absl::string_view kOurPrefix = "jettyfleet-";
constexpr const char* kOnFail[] = {"restart", "block", "stop", "ignore", "standby", "fence"};

// An id in the CIB, which is an XML name.
void CheckResourceName(const Spot& at, absl::string_view name) {
  const bool good = !name.empty() && name.size() <= kLongestName && OnlyAlnumAnd("_-.", name) &&
                    (absl::ascii_isalpha(name[0]) || name[0] == '_');
  if (!good) at.Fail("must be 1 to 63 letters, digits, '_', '-' and '.', beginning with a letter or '_'");
  if (absl::StartsWith(name, kOurPrefix)) at.Fail("must not begin with jettyfleet-, which is reserved for jettyfleet");
}

// "auto" is such a name too.
void CheckUnit(const Spot& at, absl::string_view unit) {
  if (absl::EndsWith(unit, ".service")) at.Fail("must not end in .service; remove the suffix");
  const bool good = !unit.empty() && unit.size() <= kLongestUnit && OnlyAlnumAnd(":_.@-", unit) &&
                    absl::ascii_isalnum(unit[0]) && !absl::EndsWith(unit, "@");
  if (!good) at.Fail("must be the name of a systemd service such as jetty9 or jetty@blue, or auto");
}

// Whole seconds, from one to `most`.
void CheckSeconds(const Spot& at, const google::protobuf::Duration& time, absl::Duration most = absl::Hours(24)) {
  CheckDuration(at, time, absl::Seconds(1), most, absl::Seconds(1));
}

void CheckOperations(const Spot& at, const v1::ResourceDescription& resource) {
  if (resource.has_start_timeout()) CheckSeconds(at["start.timeout"], resource.start_timeout(), absl::Hours(1));
  if (resource.has_stop_timeout()) CheckSeconds(at["stop.timeout"], resource.stop_timeout(), absl::Hours(1));
  CheckSeconds(at["monitor.interval"], resource.monitor_interval(), absl::Hours(1));
  if (resource.has_monitor_timeout()) CheckSeconds(at["monitor.timeout"], resource.monitor_timeout(), absl::Hours(1));
  if (resource.on_fail().empty() || IsOnFail(resource.on_fail())) return;
  at["monitor.on_fail"].Fail("must be one of ", absl::StrJoin(kOnFail, ", "),
                             "; remove the key to keep the cluster's current value");
}

void CheckPorts(const Spot& at, const v1::ResourceDescription& resource) {
  if (resource.ports_size() == 0) at.Fail("is empty; list the ports that the unit listens on");
  if (!CheckCount(at, resource.ports_size(), kMostPorts, "ports")) return;
  std::set<uint32_t> seen;
  for (int i = 0; i < resource.ports_size(); ++i) {
    CheckRange(at[i], resource.ports(i), 1, 65535);
    if (!seen.insert(resource.ports(i)).second) at[i].Fail(resource.ports(i), " is given twice");
  }
}

// HOST or HOST:PORT, as it stands in "Host:".
void CheckHealthHost(const Spot& at, const std::string& text) {
  const std::size_t colon = text.rfind(':');
  const std::string digits = colon == std::string::npos ? "80" : text.substr(colon + 1);
  uint32_t port = 0;
  const bool good_port = std::all_of(digits.begin(), digits.end(), absl::ascii_isdigit) &&
                         absl::SimpleAtoi(digits, &port) && port > 0 && port <= 65535;
  if (text.empty() || (good_port && IsHost(text.substr(0, colon)))) return;
  at.Fail("must be the host name that the application answers to, such as app.example.com, without http://");
}

void CheckHealth(const Spot& at, const v1::ResourceDescription& resource) {
  const v1::HealthDescription& health = resource.health();
  if (!resource.has_health()) at.Fail("is missing; add an HTTP health check");
  CheckRange(at["port"], health.port(), 1, 65535);
  if (!absl::c_linear_search(resource.ports(), health.port())) {
    at["port"].Fail(health.port(), " is not among the resource's ports; add it to 'ports'");
  }
  CheckRequest(at, HealthRequestOf(health), /*inherits_credentials=*/false);
  CheckRange(at["status"], health.status(), 100, 599);
  CheckDuration(at["timeout"], health.timeout(), absl::Milliseconds(10), absl::Minutes(1), absl::Milliseconds(1));
  CheckHealthHost(at["host"], health.host());
  if (!health.client_certificate().empty()) {
    CheckName(at["client_certificate"], health.client_certificate());
    if (!health.tls()) at["client_certificate"].Fail("requires TLS; also set health.tls: true");
  }
  CheckPattern(at["version"], health.version(), /*with_group=*/true);
}

void CheckInstances(const Spot& at, const v1::ResourceDescription& resource, uint32_t nodes) {
  const Spot clone = at["clone"];
  CheckRange(clone["max"], resource.clone_max(), 0, kMostInstances);
  if (resource.clone_node_max() == 0)
    clone["node_max"].Fail("0 would prevent all nodes from running an instance; use 1");
  if (resource.clone_node_max() > 1 && !resource.ports().empty()) {
    clone["node_max"].Fail(resource.clone_node_max(), " instances on one node cannot all bind the fixed port ",
                           resource.ports(0), "; use 1, and add another resource with a different port");
  }
  if (nodes > 0 && resource.clone_max() > nodes) {
    clone["max"].Fail(resource.clone_max(), " instances do not fit on ", nodes, " nodes");
  }
  const uint32_t instances = resource.clone_max() > 0 ? resource.clone_max() : nodes;
  if (instances > 0 && resource.min_serving() >= instances) {
    at["min_serving"].Fail(resource.min_serving(), " is too high when one of ", instances,
                           " instances is out of service; use ", instances - 1, instances > 1 ? " or less" : "");
  }
  CheckRange(at["min_serving"], resource.min_serving(), 0, kMostInstances);
}

void CheckFailedProbes(const Spot& at, const v1::ResourceDescription& resource) {
  if (resource.recover_after_failed_probes() == 0) return;
  if (resource.recover() != v1::RECOVER_AT_ONCE) at.Fail("requires mode at-once; set that mode, or remove the key");
  CheckRange(at, resource.recover_after_failed_probes(), 1, kMostFailedProbes);
}

// Each name belongs to one folder, and each folder to one name.
void CheckConfiguration(const Spot& at, const v1::ResourceDescription& resource) {
  if (!CheckCount(at, resource.configuration().size(), kMostConfigurations, "configurations")) return;
  const std::map<std::string, std::string> sorted(resource.configuration().begin(), resource.configuration().end());
  std::set<std::string> folders;
  for (const auto& [name, folder] : sorted) {
    if (const absl::Status named = CheckArchiveName("name", name); !named.ok()) at[name].Fail(named.message());
    if (const absl::Status placed = CheckConfigurationTarget(folder); !placed.ok()) at[name].Fail(placed.message());
    if (!folders.insert(folder).second) at[name].Fail(folder, " is already used by another configuration");
  }
}

void CheckDeployDefaults(const Spot& at, const v1::DeployDefaults& defaults) {
  constexpr uint32_t kMostAtOnce = 16;
  CheckRange(at["canary"], defaults.canary(), 0, kMostAtOnce);
  CheckRange(at["max_unavailable"], defaults.max_unavailable(), 0, kMostAtOnce);
  CheckDuration(at["bake"], defaults.bake(), absl::ZeroDuration(), absl::Hours(1), absl::Seconds(1));
}

void CheckParallelSafe(const Spot& at, const v1::ParallelSafe& word) {
  CheckText(at["by"], word.by());
  CheckDate(at["date"], word.date());
  CheckText(at["evidence"], word.evidence());
}

}  // namespace

const v1::ResourceDescription* ResourceNamed(const v1::ClusterDescription& description, const std::string& name) {
  const auto found = absl::c_find_if(description.resources(), [&name](const auto& one) { return one.name() == name; });
  return found == description.resources().end() ? nullptr : &*found;
}

bool IsOnFail(absl::string_view text) {
  return std::find(std::begin(kOnFail), std::end(kOnFail), text) != std::end(kOnFail);
}

void CheckResource(const Spot& at, const v1::ResourceDescription& resource, int nodes) {
  CheckResourceName(at["name"], resource.name());
  CheckUnit(at["unit"], resource.unit());
  CheckOperations(at["operations"], resource);
  CheckPorts(at["ports"], resource);
  CheckHealth(at["health"], resource);
  if (resource.has_ready_for_next()) {
    CheckRequest(at["ready_for_next"], ReadyForNextRequestOf(resource.ready_for_next()),
                 !resource.health().credentials().empty());
    CheckSeconds(at["ready_for_next.within"], resource.ready_for_next().within());
  }
  if (resource.has_smoke_test()) CheckSmokeTest(at["smoke_test"], resource);
  if (resource.has_deploy()) CheckDeployDefaults(at["deploy"], resource.deploy());
  for (const std::string& status : resource.report_only()) {
    if (status != "3xx" && status != "4xx") {
      at["report_only"].Fail("may list only 3xx and 4xx; no other class of responses can be exempted");
    }
  }
  CheckInstances(at, resource, static_cast<uint32_t>(nodes));
  if (const uint32_t most = resource.migration_threshold()) CheckRange(at["migration_threshold"], most, 1, kInfinity);
  if (resource.has_failure_timeout()) CheckSeconds(at["failure_timeout"], resource.failure_timeout());
  CheckFailedProbes(at["recover.after_failed_probes"], resource);
  if (resource.has_paths()) CheckPaths(at["paths"], resource.paths());
  if (resource.has_sessions()) CheckSessions(at["sessions"], resource.sessions());
  if (resource.has_identity()) CheckIdentity(at["identity"], resource.identity());
  CheckConfiguration(at["configuration"], resource);
  CheckLinks(at["paths"]["links"], resource);
  if (resource.has_back_within()) CheckSeconds(at["back_within"], resource.back_within());
  if (resource.has_parallel_safe()) CheckParallelSafe(at["parallel_safe"], resource.parallel_safe());
}

}  // namespace jettyfleet
