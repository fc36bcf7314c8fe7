#include "common/description/description_yaml.h"

#include <yaml-cpp/emitter.h>
#include <yaml-cpp/emittermanip.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "common/balancer_driver.h"
#include "common/check_port.h"
#include "common/description/description_keys.h"
#include "common/description/likely_mistakes.h"
#include "common/description/url_login.h"
#include "common/description/validate.h"
#include "common/description/yaml_fields.h"
#include "common/description/yaml_reader.h"
#include "common/drill/scenarios.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

using google::protobuf::Message;
using Schedule = v1::ScheduleDescription;
using Sessions = v1::SessionsDescription;

constexpr char kApiVersion[] = "jettyfleet/v1";
constexpr char kKind[] = "Cluster";

constexpr YamlKey kTimeout[] = {{.key = "timeout", .field = "start_timeout"}};
constexpr YamlKey kStopTimeout[] = {{.key = "timeout", .field = "stop_timeout"}};
constexpr YamlKey kMonitor[] = {
    {.key = "interval", .usual = "10s", .field = "monitor_interval", .older = "monitor_interval"},
    {.key = "timeout", .field = "monitor_timeout"},
    {.key = "on_fail"},
};
constexpr YamlKey kOperations[] = {
    {.key = "start", .keys = kTimeout, .same_message = true, .flow = true},
    {.key = "stop", .keys = kStopTimeout, .same_message = true, .flow = true},
    {.key = "monitor", .keys = kMonitor, .same_message = true, .flow = true},
};

constexpr YamlKey kClone[] = {
    {.key = "max", .field = "clone_max", .not_zero = "must be 1 or more; remove the key for one instance per node"},
    {.key = "node_max", .usual = "1", .field = "clone_node_max"},
    {.key = "interleave"},
    {.key = "ordered"},
};

// These say what is sent, in every place that describes a request.
constexpr YamlKey kSent[] = {
    {.key = "method"},
    {.key = "headers", .entries = "header: value", .if_empty = "remove the key to send the default headers"},
    {.key = "data", .quoted = true, .verbatim = true},
    {.key = "credentials"},
};
constexpr YamlKey kSentKeys = {.key = "", .keys = kSent, .same_message = true, .inlined = true};

constexpr YamlKey kRequestWithoutPath[] = {
    kSentKeys,
    {.key = "status", .not_zero = "must be 100 to 599; remove the key for the default"},
    {.key = "text", .quoted = true, .verbatim = true},
    {.key = "body",
     .refused =
         "is not a valid key; use 'data' for the request body, or 'text' for text that the response must contain"},
};

constexpr YamlKey kRequest[] = {
    {.key = "path", .usual = nullptr},
    {.key = "", .keys = kRequestWithoutPath, .same_message = true, .inlined = true},
};
constexpr YamlKey kRequestKeys = {.key = "", .keys = kRequest, .same_message = true, .inlined = true};

constexpr YamlKey kTrafficRequest[] = {
    kRequestKeys,
    {.key = "new_release_only",
     .refused =
         "is allowed only in smoke_test.requests, because test traffic goes to both the old and the new release"},
};
constexpr YamlKey kSmokeTestRequest[] = {kRequestKeys, {.key = "new_release_only"}};

constexpr YamlKey kSmokeTest[] = {
    {.key = "requests", .keys = kSmokeTestRequest, .if_empty = "remove the key to send the default requests"},
    {.key = "program"},
    {.key = "within", .usual = "60s"},
    {.key = "warm_up"},
};

// health.body is the older name of health.text.
void ReadHealthBody(YamlFile& file, const YamlMap& map, const YamlNode& node, Message* message) {
  static_cast<v1::HealthDescription*>(message)->set_body(ReadVerbatimString(file, node, map.PathOf("body")));
  file.NoteAs(map.PathOf("text"), map.PathOf("body"));
}

constexpr YamlKey kHealth[] = {
    {.key = "port", .usual = nullptr},
    {.key = "path", .usual = "/"},
    {.key = "status", .usual = "200"},
    {.key = "timeout", .usual = "2s"},
    {.key = "host"},
    {.key = "tls"},
    kSentKeys,
    {.key = "proxy_protocol"},
    {.key = "client_certificate"},
    {.key = "body", .read = ReadHealthBody},
    {.key = "text", .field = "body", .quoted = true, .older = "body", .verbatim = true},
    {.key = "version", .quoted = true, .free_text = true},
};

constexpr YamlKey kReadyForNext[] = {
    {.key = "path", .usual = nullptr},
    {.key = "", .field = "request", .keys = kRequestWithoutPath, .inlined = true},
    {.key = "within", .usual = "10m"},
};

constexpr YamlKey kTraffic[] = {
    {.key = "url", .usual = nullptr},
    {.key = "requests_per_second", .usual = "50"},
    {.key = "virtual_users", .usual = "20"},
    {.key = "timeout", .usual = "2s"},
    {.key = "counter_pattern", .quoted = true, .free_text = true},
    {.key = "node_pattern", .quoted = true, .free_text = true},
    {.key = "authorities"},
    {.key = "credentials"},
    {.key = "headers", .entries = "header: value", .may_be_empty = true},
    {.key = "requests", .keys = kTrafficRequest, .if_empty = "remove the key to request only the url"},
};

constexpr YamlKey kPaths[] = {
    {.key = "local", .may_be_empty = true},
    {.key = "shared", .may_be_empty = true},
    {.key = "volatile", .may_be_empty = true},
    {.key = "links", .entries = "path in a tree: destination", .may_be_empty = true},
    {.key = "min_free_percent", .not_zero = "must be 1 to 99; to ignore free space, silence the check paths.space"},
};

constexpr YamlWord kAffinities[] = {{"cookie", Sessions::AFFINITY_COOKIE},
                                    {"worker-name", Sessions::AFFINITY_WORKER_NAME},
                                    {"other", Sessions::AFFINITY_OTHER},
                                    {"none", Sessions::AFFINITY_NONE}};
constexpr YamlWord kStores[] = {{"memory", Sessions::STORE_MEMORY},
                                {"jdbc", Sessions::STORE_JDBC},
                                {"file", Sessions::STORE_FILE},
                                {"other", Sessions::STORE_OTHER},
                                {"application", Sessions::STORE_APPLICATION},
                                {"none", Sessions::STORE_NONE}};
constexpr YamlKey kSessions[] = {
    {.key = "affinity", .usual = nullptr, .words = kAffinities},
    {.key = "store", .usual = nullptr, .words = kStores},
    {.key = "cache_null", .usual = "false"},
    {.key = "cookie"},
    {.key = "store_address", .quoted = true},
};
// Jetty's own name for its session cookie; the other one the load balancer sets, so it must not be the same.
constexpr char kWorkerNameCookie[] = "JSESSIONID";
constexpr char kAffinityCookie[] = "JETTYFLEET";

constexpr YamlKey kIdentity[] = {{.key = "archives", .may_be_empty = true},
                                 {.key = "configuration", .may_be_empty = true},
                                 {.key = "may_differ", .quoted = true, .may_be_empty = true, .free_text = true}};

constexpr YamlKey kParallelSafe[] = {{.key = "by", .usual = nullptr},
                                     {.key = "date", .usual = nullptr},
                                     {.key = "evidence", .usual = nullptr, .free_text = true}};

constexpr YamlWord kRecovers[] = {{"by-monitor", v1::RECOVER_UNSPECIFIED}, {"at-once", v1::RECOVER_AT_ONCE}};
constexpr YamlKey kRecover[] = {
    {.key = "mode", .usual = nullptr, .field = "recover", .words = kRecovers},
    {.key = "after_failed_probes",
     .field = "recover_after_failed_probes",
     .not_zero = "must be 1 to 100; remove the key to ignore units that are active but not serving"},
};
constexpr YamlKey kRecoverWord[] = {{.key = "recover", .words = kRecovers}};

// The older, shorter way to write operations.monitor.interval.
void ReadMonitorInterval(YamlFile& file, const YamlMap& map, const YamlNode& node, Message* message) {
  const std::string path = map.PathOf("monitor_interval");
  auto* const resource = static_cast<v1::ResourceDescription*>(message);
  *resource->mutable_monitor_interval() = ToProto(ReadDuration(file, node, path));
  file.NoteAs(map.PathOf("operations.monitor.interval"), path);
}

// A word, or a map where there is more to say than the word.
void ReadRecover(YamlFile& file, const YamlMap& map, const YamlNode& node, Message* message) {
  if (node.kind == YamlNode::Kind::kMap) return ReadKeys(file, node, map.PathOf("recover"), kRecover, message);
  ReadValue(file, node, map.PathOf("recover"), kRecoverWord[0], message);
}

void EmitRecover(YAML::Emitter& out, const Message& message) {
  const auto& resource = static_cast<const v1::ResourceDescription&>(message);
  if (resource.recover() != v1::RECOVER_AT_ONCE) return;
  if (resource.recover_after_failed_probes() == 0) return EmitKeys(out, kRecoverWord, message);
  out << YAML::Key << "recover" << YAML::Value << YAML::Flow << YAML::BeginMap;
  EmitKeys(out, kRecover, message);
  out << YAML::EndMap;
}

constexpr YamlWord kOnFailures[] = {
    {"rollback", v1::ON_FAILURE_ROLLBACK}, {"pause", v1::ON_FAILURE_PAUSE}, {"stop", v1::ON_FAILURE_STOP}};
constexpr YamlKey kDeploy[] = {
    {.key = "canary"},
    {.key = "pause_after_canaries"},
    {.key = "bake", .needs_unit = true},
    {.key = "max_unavailable", .not_zero = "must be 1 to 16"},
    {.key = "on_failure", .words = kOnFailures},
};

constexpr YamlKey kResource[] = {
    {.key = "name", .usual = nullptr},
    {.key = "unit", .usual = nullptr},
    {.key = "nodes", .flow = true, .if_empty = "remove the key to use all nodes"},
    {.key = "monitor_interval", .read = ReadMonitorInterval},
    {.key = "operations", .keys = kOperations, .same_message = true},
    {.key = "clone", .keys = kClone, .same_message = true, .flow = true},
    {.key = "ports", .flow = true, .if_empty = "remove the key to use health.port"},
    {.key = "health", .usual = nullptr, .keys = kHealth},
    {.key = "ready_for_next", .keys = kReadyForNext, .flow = true},
    {.key = "smoke_test", .keys = kSmokeTest},
    {.key = "deploy", .keys = kDeploy, .flow = true},
    {.key = "report_only", .flow = true, .may_be_empty = true},
    {.key = "min_serving", .usual = "1"},
    {.key = "migration_threshold",
     .not_zero = "must be 1 to 1000000; remove the key to keep the cluster's current value"},
    {.key = "failure_timeout"},
    {.key = "traffic", .keys = kTraffic},
    {.key = "configuration", .entries = "name: directory", .may_be_empty = true},
    {.key = "back_within"},
    {.key = "paths", .keys = kPaths},
    {.key = "sessions", .keys = kSessions},
    {.key = "identity", .keys = kIdentity},
    {.key = "parallel_safe", .keys = kParallelSafe},
    {.key = "recover", .words = kRecovers, .keys = kRecover, .read = ReadRecover, .emit = EmitRecover},
};

// A path alone is stored as earlier versions stored it, so that their agents can still ask it.
void FillInReadyForNext(v1::ReadyForNext* ready) {
  if (ready->request().ByteSizeLong() == 0) return ready->clear_request();
  ready->mutable_request()->set_path(ready->path());
}

// Sets what follows from other keys where it is not given.
void FillInResource(v1::ResourceDescription* resource) {
  if (resource->has_ready_for_next()) FillInReadyForNext(resource->mutable_ready_for_next());
  if (resource->paths().ByteSizeLong() == 0) resource->clear_paths();
  if (resource->identity().ByteSizeLong() == 0) resource->clear_identity();
  if (resource->ports().empty()) resource->add_ports(resource->health().port());
  if (!resource->has_sessions() || !resource->sessions().cookie().empty()) return;
  Sessions* const sessions = resource->mutable_sessions();
  if (sessions->affinity() == Sessions::AFFINITY_COOKIE) sessions->set_cookie(kAffinityCookie);
  if (sessions->affinity() == Sessions::AFFINITY_WORKER_NAME) sessions->set_cookie(kWorkerNameCookie);
}

constexpr YamlWord kConnections[] = {{"reuse", v1::LoadBalancerDescription::CONNECTIONS_REUSE},
                                     {"per-request", v1::LoadBalancerDescription::CONNECTIONS_PER_REQUEST}};
constexpr YamlKey kLoadBalancer[] = {
    {.key = "host"},
    {.key = "driver"},
    {.key = "resource", .usual = nullptr},
    {.key = "backend"},
    {.key = "servers", .entries = "node: server", .if_empty = "map each node to its server in the backend"},
    {.key = "check_port"},
    {.key = "notices_within"},
    {.key = "sources", .flow = true, .may_be_empty = true},
    {.key = "traffic_within"},
    {.key = "connections", .words = kConnections},
};
constexpr absl::Duration kNoticesWithin = absl::Seconds(15);

// A file has one entry for all nodes with a check port, and the coordinator one for each. The coordinator also has a
// driver as part of its backend's name.
void ExpandLoadBalancers(v1::ClusterDescription* description) {
  const v1::ClusterDescription file = *description;
  description->clear_load_balancers();
  for (const v1::LoadBalancerDescription& balancer : file.load_balancers()) {
    if (balancer.check_port() == 0 || !balancer.host().empty()) {
      v1::LoadBalancerDescription* const one = description->add_load_balancers();
      *one = balancer;
      if (one->driver() == "haproxy") one->clear_driver();
      if (!one->driver().empty()) one->set_backend(DriverBackend(WithoutDriver(one->backend()), one->driver()));
      continue;
    }
    for (const std::string& node : NodesOf(file, balancer.resource())) {
      v1::LoadBalancerDescription* const one = description->add_load_balancers();
      *one = balancer;
      one->set_host(node);
      one->set_backend(CheckPortBackend(balancer.check_port()));
      (*one->mutable_servers())[node] = node;
      if (!balancer.has_notices_within()) *one->mutable_notices_within() = ToProto(kNoticesWithin);
    }
  }
}

v1::ClusterDescription FoldLoadBalancers(const v1::ClusterDescription& description) {
  v1::ClusterDescription file = description;
  file.clear_load_balancers();
  std::set<std::pair<std::string, uint32_t>> seen;
  for (const v1::LoadBalancerDescription& balancer : description.load_balancers()) {
    const bool is_check_port = balancer.check_port() != 0;
    if (is_check_port && !seen.emplace(balancer.resource(), balancer.check_port()).second) continue;
    v1::LoadBalancerDescription* const one = file.add_load_balancers();
    *one = balancer;
    one->set_backend(WithoutDriver(balancer.backend()));
    if (!is_check_port) continue;
    one->clear_host();
    one->clear_backend();
    one->clear_servers();
  }
  return file;
}

constexpr YamlKey kAlerts[] = {
    {.key = "prometheus", .usual = nullptr},
    {.key = "none_of", .quoted = true, .free_text = true},
    {.key = "stop_on", .quoted = true, .free_text = true},
};

constexpr YamlWord kSeverities[] = {{"info", v1::SEVERITY_INFO}, {"warning", v1::SEVERITY_WARNING}};
constexpr YamlKey kOverride[] = {
    {.key = "id", .usual = nullptr},
    {.key = "severity", .words = kSeverities},
    {.key = "reason", .usual = nullptr, .free_text = true},
    {.key = "until", .usual = nullptr},
};

// Of the window, and no more than half an hour.
constexpr int kUsualSpreadPart = 4;
constexpr absl::Duration kMostUsualSpread = absl::Minutes(30);
constexpr uint32_t kMostDays = 3660;

// Of somebody's word about fencing.
constexpr YamlKey kConsent[] = {{.key = "by", .usual = nullptr},
                                {.key = "reason", .usual = nullptr, .free_text = true}};
constexpr YamlKey kBlackout[] = {{.key = "from", .usual = nullptr},
                                 {.key = "until", .usual = nullptr},
                                 {.key = "reason", .usual = nullptr, .free_text = true}};

constexpr YamlWord kNodes[] = {{"all", Schedule::NODES_UNSPECIFIED},
                               {"random", Schedule::NODES_RANDOM},
                               {"longest-ago", Schedule::NODES_LONGEST_AGO}};
constexpr YamlWord kReboots[] = {{"if-needed", v1::REBOOT_POLICY_IF_NEEDED},
                                 {"always", v1::REBOOT_POLICY_ALWAYS},
                                 {"never", v1::REBOOT_POLICY_NEVER}};
// Of the task, whose keys stand among the schedule's own.
constexpr YamlKey kTask[] = {
    {.key = "task", .usual = nullptr, .field = "name"},
    {.key = "reboot", .usual = "if-needed", .words = kReboots},
    {.key = "task_limit", .usual = "1h", .field = "time_limit", .needs_unit = true},
};

void ReadTask(YamlFile& file, const YamlMap& map, const YamlNode&, Message* message) {
  ReadKeysOf(file, map, kTask, static_cast<Schedule*>(message)->mutable_task());
}

void EmitTask(YAML::Emitter& out, const Message& message) {
  const auto& schedule = static_cast<const Schedule&>(message);
  if (schedule.has_task()) EmitKeys(out, kTask, schedule.task());
}

v1::Scenario ReadScenario(YamlFile& file, const YamlNode& node, const std::string& path) {
  const std::string name = ReadString(file, node, path);
  std::vector<const char*> names;
  for (const ScenarioDefinition& scenario : Scenarios()) {
    if (scenario.name == name) return scenario.scenario;
    names.push_back(scenario.name);
  }
  file.Fail(node.at, path,
            absl::StrCat(QuoteInput(name), " is not a valid scenario; use one of ", absl::StrJoin(names, ", ")));
  return v1::SCENARIO_UNSPECIFIED;
}

void ReadScenarios(YamlFile& file, const YamlMap& map, const YamlNode&, Message* message) {
  auto* const schedule = static_cast<Schedule*>(message);
  for (const YamlNode* const scenario :
       map.List("scenarios", "remove the key to run the schedule's task, or the evict scenario if there is no task")) {
    const std::string item = absl::StrCat(map.PathOf("scenarios"), "[", schedule->scenarios_size(), "]");
    schedule->add_scenarios(ReadScenario(file, *scenario, item));
  }
}

void EmitScenarios(YAML::Emitter& out, const Message& message) {
  const auto& schedule = static_cast<const Schedule&>(message);
  if (schedule.has_task()) return;
  out << YAML::Key << "scenarios" << YAML::Value << YAML::Flow << YAML::BeginSeq;
  for (const int scenario : schedule.scenarios()) out << FindScenario(static_cast<v1::Scenario>(scenario))->name;
  out << YAML::EndSeq;
}

// None may be lost: 0 is a budget, too, so another field says that there is one.
void ReadLostSessions(YamlFile& file, const YamlMap& map, const YamlNode& node, Message* message) {
  auto* const budget = static_cast<v1::TrafficBudget*>(message);
  budget->set_lost_sessions(ReadNumber(file, node, map.PathOf("lost_sessions")));
  budget->set_judge_sessions(true);
}

void EmitLostSessions(YAML::Emitter& out, const Message& message) {
  const auto& budget = static_cast<const v1::TrafficBudget&>(message);
  if (budget.judge_sessions()) out << YAML::Key << "lost_sessions" << YAML::Value << budget.lost_sessions();
}

constexpr YamlKey kBudget[] = {
    {.key = "failed_requests"},
    {.key = "client_errors"},
    {.key = "cut_connections"},
    {.key = "lost_sessions", .read = ReadLostSessions, .emit = EmitLostSessions},
    {.key = "longest_gap", .field = "longest_gap_ms", .needs_unit = true},
    {.key = "p99", .field = "p99_ms", .needs_unit = true},
};

constexpr YamlKey kSchedule[] = {
    {.key = "name", .usual = nullptr},
    {.key = "opens", .usual = nullptr},
    {.key = "lasts", .usual = nullptr, .needs_unit = true},
    {.key = "scenarios", .read = ReadScenarios, .emit = EmitScenarios},
    {.key = "task", .group = kTask, .read = ReadTask, .emit = EmitTask},
    {.key = "reboot", .read = ReadElsewhere},
    {.key = "task_limit", .read = ReadElsewhere},
    {.key = "nodes", .usual = "all", .words = kNodes},
    {.key = "resource"},
    {.key = "budget", .keys = kBudget},
    {.key = "fencing", .keys = kConsent},
    {.key = "quiet", .usual = "1h", .needs_unit = true},
    {.key = "spread", .needs_unit = true},
};

// `drilled_every`: a number of days, such as 35d.
void ReadDrilledEvery(YamlFile& file, const YamlMap&, const YamlNode& node, Message* message) {
  const absl::Duration every = ReadDuration(file, node, "drilled_every", /*needs_unit=*/true);
  if (every % absl::Hours(24) != absl::ZeroDuration() || every > absl::Hours(24) * kMostDays) {
    file.Fail(node.at, "drilled_every",
              absl::StrCat(QuoteInput(node.text), " is not a whole number of days up to ", kMostDays, ", such as 35d"));
  }
  *static_cast<v1::ClusterDescription*>(message)->mutable_drilled_every() = ToProto(every);
}

void EmitDrilledEvery(YAML::Emitter& out, const Message& message) {
  const auto& description = static_cast<const v1::ClusterDescription&>(message);
  if (!description.has_drilled_every()) return;
  out << YAML::Key << "drilled_every" << YAML::Value
      << absl::StrCat(absl::ToInt64Hours(FromProto(description.drilled_every())) / 24, "d");
}

// Sets what follows from other keys where it is not given.
void FillInSchedule(v1::ScheduleDescription* schedule) {
  if (schedule->scenarios().empty() && !schedule->has_task()) schedule->add_scenarios(v1::SCENARIO_EVICT);
  if (schedule->has_spread()) return;
  const absl::Duration part = absl::Trunc(FromProto(schedule->lasts()) / kUsualSpreadPart, absl::Minutes(1));
  *schedule->mutable_spread() = ToProto(std::min(part, kMostUsualSpread));
}

void EmitKind(YAML::Emitter& out, const google::protobuf::Message&) {
  out << YAML::Key << "apiVersion" << YAML::Value << kApiVersion << YAML::Key << "kind" << YAML::Value << kKind;
}

// Whose file this is at all is asked first: in something quite different every key would be unknown.
void CheckKind(YamlFile& file, const YamlNode& root) {
  if (root.kind != YamlNode::Kind::kMap) return;
  for (const auto& [key, wanted] : std::map<std::string, std::string>{{"apiVersion", kApiVersion}, {"kind", kKind}}) {
    const YamlNode* const given = root.Find(key);
    if (given == nullptr) {
      file.Fail(root.at, key, absl::StrCat("is missing; add ", key, ": ", wanted));
    } else if (given->text != wanted) {
      file.Fail(given->at, key, absl::StrCat(QuoteInput(given->text), " is not supported; only ", wanted, " is"));
    }
  }
}

constexpr YamlWord kApiVersions[] = {{kApiVersion, 0}};
constexpr YamlWord kKinds[] = {{kKind, 0}};
constexpr YamlKey kCluster[] = {
    {.key = "apiVersion", .usual = nullptr, .words = kApiVersions, .read = ReadElsewhere, .emit = EmitKind},
    {.key = "kind", .usual = nullptr, .words = kKinds, .read = ReadElsewhere},
    {.key = "cluster", .usual = nullptr},
    {.key = "labels", .entries = "label: value", .may_be_empty = true},
    {.key = "nodes", .flow = true, .if_empty = "remove the key to use all nodes"},
    {.key = "addresses", .entries = "node: address", .may_be_empty = true},
    {.key = "resources", .usual = nullptr, .keys = kResource},
    {.key = "load_balancers", .keys = kLoadBalancer, .may_be_empty = true},
    {.key = "traffic", .keys = kTraffic},
    {.key = "alerts", .keys = kAlerts},
    {.key = "checks", .keys = kOverride, .may_be_empty = true},
    {.key = "without_fencing", .keys = kConsent},
    {.key = "schedules", .keys = kSchedule, .may_be_empty = true},
    {.key = "blackouts", .keys = kBlackout, .flow = true, .may_be_empty = true},
    {.key = "drilled_every", .needs_unit = true, .read = ReadDrilledEvery, .emit = EmitDrilledEvery},
};

}  // namespace

absl::Span<const YamlKey> DescriptionKeys() { return kCluster; }

absl::StatusOr<v1::ClusterDescription> ParseDescription(absl::string_view yaml, absl::string_view file_name,
                                                        std::vector<std::string>* warnings) {
  const absl::StatusOr<YamlNode> root = ParseYaml(yaml, file_name);
  if (!root.ok()) return root.status();
  YamlFile file(std::string(file_name), warnings);
  v1::ClusterDescription description;
  CheckKind(file, *root);
  ReadKeys(file, *root, "", kCluster, &description);
  if (!file.status().ok()) return file.status();
  for (v1::ResourceDescription& resource : *description.mutable_resources()) FillInResource(&resource);
  for (v1::ScheduleDescription& schedule : *description.mutable_schedules()) FillInSchedule(&schedule);
  if (const std::optional<DescriptionProblem> problem = FindProblem(description); problem.has_value()) {
    file.FailAtPath(problem->path, problem->what);
    return file.status();
  }
  ExpandLoadBalancers(&description);
  return description;
}

absl::Status ErrorInDescription(absl::string_view yaml, absl::string_view file_name, const std::string& path,
                                absl::string_view what) {
  const absl::StatusOr<YamlNode> root = ParseYaml(yaml, file_name);
  if (!root.ok()) return root.status();
  std::vector<std::string> warnings;
  YamlFile file(std::string(file_name), &warnings);
  v1::ClusterDescription description;
  ReadKeys(file, *root, "", kCluster, &description);
  file.FailAtPath(path, what);
  return file.status();
}

std::vector<std::string> WarningsOnDescription(absl::string_view yaml, absl::string_view file_name) {
  constexpr std::size_t kMostWarnings = 20;
  const absl::StatusOr<YamlNode> root = ParseYaml(yaml, file_name);
  if (!root.ok()) return {};
  std::vector<std::string> warnings;
  for (const LikelyMistake& mistake : FindLikelyMistakes(yaml, *root)) {
    if (warnings.size() == kMostWarnings) break;
    YamlFile file{std::string(file_name)};
    file.Fail(mistake.at, mistake.path, mistake.what);
    warnings.emplace_back(file.status().message());
  }
  return warnings;
}

std::string EmitDescription(const v1::ClusterDescription& description) {
  YAML::Emitter out;
  out << YAML::BeginMap;
  EmitKeys(out, kCluster, WithMaskedLogins(FoldLoadBalancers(description)));
  out << YAML::EndMap;
  return absl::StrCat(out.c_str(), "\n");
}

}  // namespace jettyfleet
