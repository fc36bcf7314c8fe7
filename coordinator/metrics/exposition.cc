#include "coordinator/metrics/exposition.h"

#include <initializer_list>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "common/drill/scenarios.h"
#include "common/proto_time.h"
#include "common/version.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/verify/judge.h"
#include "coordinator/verify/planned.h"

namespace jettyfleet {
namespace {

using Labels = std::initializer_list<std::pair<const char*, std::string>>;

// One metric with its help text, then its series.
class Metric {
 public:
  Metric(std::string* out, const char* name, const char* type, const char* help) : out_(out), name_(name) {
    absl::StrAppend(out_, "# HELP ", name, " ", help, "\n# TYPE ", name, " ", type, "\n");
  }

  void Add(Labels labels, double value) {
    std::vector<std::string> texts;
    for (const auto& [label, text] : labels) {
      texts.push_back(
          absl::StrCat(label, "=\"", absl::StrReplaceAll(text, {{"\\", "\\\\"}, {"\"", "\\\""}, {"\n", "\\n"}}), "\""));
    }
    absl::StrAppend(out_, name_, texts.empty() ? "" : absl::StrCat("{", absl::StrJoin(texts, ","), "}"), " ",
                    absl::StrFormat("%.17g", value), "\n");
  }

 private:
  std::string* const out_;
  const char* const name_;
};

// 0: it is not known, or there is none.
double Seconds(absl::Time time) {
  const bool known = time != absl::InfinitePast() && time != absl::InfiniteFuture();
  return known ? static_cast<double>(absl::ToUnixSeconds(time)) : 0;
}

enum class NodeState { kServing, kNotServing, kUnknown };

// Of all that is described for the node: what a spare does is as it should be, and no serving.
NodeState StateOf(const ClusterView& view, const HostView& host) {
  if (!host.connected || view.description.resources().empty()) return NodeState::kUnknown;
  bool has_application = false;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    if (!resource.nodes().empty() && !absl::c_linear_search(resource.nodes(), host.host)) continue;
    has_application = true;
    const v1::Answer serves = NodeServes(host, resource, absl::InfinitePast()).answer;
    if (serves == v1::ANSWER_NO) return NodeState::kNotServing;
    if (serves != v1::ANSWER_YES) return NodeState::kUnknown;
  }
  return has_application ? NodeState::kServing : NodeState::kNotServing;
}

void AddClusters(const MetricsInput& input, std::string* out) {
  Metric healthy(out, "jettyfleet_cluster_healthy", "gauge",
                 "1 if the cluster matches its description and is serving.");
  for (const auto& [name, view] : input.clusters) healthy.Add({{"cluster", name}}, TroubleOf(view).empty() ? 1 : 0);
  Metric unplanned(out, "jettyfleet_cluster_unplanned_trouble", "gauge",
                   "1 if the cluster has a problem that is not a planned part of a running operation.");
  for (const auto& [name, view] : input.clusters) {
    const bool is_well = TroubleOf(view).empty() || UnplannedTroubleOf(view, input.now).empty();
    unplanned.Add({{"cluster", name}}, is_well ? 0 : 1);
  }
  Metric nodes(out, "jettyfleet_cluster_nodes", "gauge", "Number of nodes, by whether Jetty serves there.");
  for (const auto& [name, view] : input.clusters) {
    std::map<NodeState, int> count;
    for (const auto& [node, host] : view.nodes) {
      if (!HasLeft(view, node)) ++count[StateOf(view, host)];
    }
    nodes.Add({{"cluster", name}, {"state", "serving"}}, count[NodeState::kServing]);
    nodes.Add({{"cluster", name}, {"state", "not_serving"}}, count[NodeState::kNotServing]);
    nodes.Add({{"cluster", name}, {"state", "unknown"}}, count[NodeState::kUnknown]);
  }
}

// One series for each node that has not left its cluster.
void AddEachNode(const MetricsInput& input, Metric* metric, double (*value)(const ClusterView&, const HostView&)) {
  for (const auto& [name, view] : input.clusters) {
    for (const auto& [node, host] : view.nodes) {
      if (!HasLeft(view, node)) metric->Add({{"cluster", name}, {"node", node}}, value(view, host));
    }
  }
}

void AddNodes(const MetricsInput& input, std::string* out) {
  Metric serving(out, "jettyfleet_node_serving", "gauge", "1 if Jetty serves on the node as described.");
  AddEachNode(input, &serving, [](const ClusterView& view, const HostView& host) {
    return StateOf(view, host) == NodeState::kServing ? 1.0 : 0.0;
  });
  Metric held(out, "jettyfleet_node_held_out", "gauge",
              "1 while an operation keeps the node out of service as planned.");
  for (const auto& [name, view] : input.clusters) {
    const std::map<std::string, Absence> out_now = PlannedAbsences(view, input.now);
    for (const auto& [node, host] : view.nodes) {
      if (!HasLeft(view, node)) held.Add({{"cluster", name}, {"node", node}}, out_now.contains(node) ? 1 : 0);
    }
  }
  Metric reboots(out, "jettyfleet_node_reboot_due", "gauge", "1 if the node needs a reboot after updates.");
  AddEachNode(input, &reboots, [](const ClusterView&, const HostView& host) {
    return host.report.patches().reboot_due() == v1::ANSWER_YES ? 1.0 : 0.0;
  });
  Metric connected(out, "jettyfleet_agent_connected", "gauge", "1 if the host's agent is connected.");
  AddEachNode(input, &connected, [](const ClusterView&, const HostView& host) { return host.connected ? 1.0 : 0.0; });
  for (const auto& [name, host] : input.load_balancers)
    connected.Add({{"cluster", ""}, {"node", name}}, host.connected ? 1 : 0);
  Metric certificates(out, "jettyfleet_certificate_expiry_timestamp_seconds", "gauge",
                      "When the certificate expires; 0 if unknown. The node label is empty for the coordinator.");
  certificates.Add({{"cluster", ""}, {"node", ""}}, Seconds(input.certificate_ends_at));
  AddEachNode(input, &certificates,
              [](const ClusterView&, const HostView& host) { return Seconds(host.certificate_ends_at); });
  for (const auto& [name, host] : input.load_balancers) {
    certificates.Add({{"cluster", ""}, {"node", name}}, Seconds(host.certificate_ends_at));
  }
}

void AddDrills(const MetricsInput& input, std::string* out) {
  Metric passed(out, "jettyfleet_drill_last_passed_timestamp_seconds", "gauge",
                "When a drill of the scenario last passed; 0 for a scheduled scenario with no recorded pass.");
  for (const auto& [name, view] : input.clusters) {
    std::map<int, absl::Time> by_scenario;
    for (const v1::ScheduleDescription& schedule : view.description.schedules()) {
      for (const int scenario : schedule.scenarios()) by_scenario.emplace(scenario, absl::InfinitePast());
    }
    for (const v1::DrillPass& pass : view.passed_drills) {
      absl::Time& newest = by_scenario.emplace(pass.scenario(), absl::InfinitePast()).first->second;
      newest = std::max(newest, FromProto(pass.at()));
    }
    for (const auto& [scenario, at] : by_scenario) {
      const ScenarioDefinition* const known = FindScenario(static_cast<v1::Scenario>(scenario));
      if (known != nullptr) passed.Add({{"cluster", name}, {"scenario", known->name}}, Seconds(at));
    }
  }
  Metric overdue(out, "jettyfleet_leases_overdue", "gauge",
                 "Number of leases past their expiry: drains, weights, standbys, location rules and faults.");
  for (const auto& [name, view] : input.clusters) {
    overdue.Add({{"cluster", name}}, static_cast<double>(OverdueLeases(view, input.now).size()));
  }
}

void AddCoordinatorHosts(const v1::GetCoordinatorHostsResponse& hosts, std::string* out) {
  Metric running(out, "jettyfleet_coordinator_host", "gauge", "1 for the host on which the coordinator runs.");
  for (const v1::CoordinatorHost& host : hosts.known().hosts()) {
    running.Add({{"host", host.host()}}, &host == &hosts.known().hosts(0) ? 1 : 0);
  }
  Metric ready(out, "jettyfleet_coordinator_standby_ready", "gauge", "1 if the host could take over the coordinator.");
  for (const v1::StandbyHost& standby : hosts.standbys()) {
    ready.Add({{"host", standby.report().host()}}, standby.ready() == v1::ANSWER_YES ? 1 : 0);
  }
  Metric(out, "jettyfleet_coordinator_takeover_last_passed_timestamp_seconds", "gauge",
         "When a drill last moved the coordinator to another host; 0 if the last one failed, or none is known.")
      .Add({}, hosts.takeover().has_ended_at() && hosts.takeover().failure().empty()
                   ? Seconds(FromProto(hosts.takeover().ended_at()))
                   : 0);
}

const char* ResultOf(v1::OperationState state) {
  switch (state) {
    case v1::OPERATION_STATE_PASSED:
      return "passed";
    case v1::OPERATION_STATE_REFUSED:
      return "refused";
    case v1::OPERATION_STATE_ABORTED:
      return "aborted";
    default:
      return "failed";
  }
}

}  // namespace

OperationCounts::OperationCounts() {
  for (const char* const kind : {"drill", "rollout"}) {
    for (const char* const result : {"passed", "failed", "refused", "aborted"}) counts_[{kind, result}] = 0;
  }
}

void OperationCounts::Count(const OperationNews& news) {
  if (news.ended) ++counts_[{news.spec.has_rollout() ? "rollout" : "drill", ResultOf(news.state)}];
}

std::string Exposition(const MetricsInput& input) {
  std::string out;
  AddClusters(input, &out);
  AddNodes(input, &out);
  AddDrills(input, &out);
  Metric operations(&out, "jettyfleet_operations_total", "counter", "Drills and rollouts that have ended.");
  for (const auto& [names, count] : input.operations.all()) {
    operations.Add({{"kind", names.first}, {"result", names.second}}, static_cast<double>(count));
  }
  Metric backup(&out, "jettyfleet_backup_last_success_timestamp_seconds", "gauge",
                "When the last backup of the journal was made; 0 if none is known.");
  backup.Add({}, Seconds(input.last_backup));
  AddCoordinatorHosts(input.hosts, &out);
  Metric(&out, "jettyfleet_build_info", "gauge", "The coordinator's version.").Add({{"version", kVersion}}, 1);
  return out;
}

}  // namespace jettyfleet
