#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/deployments.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/render/clients_view.h"
#include "common/render/fleet_views.h"
#include "common/render/text.h"
#include "common/render/wait_view.h"
#include "common/unit_failure.h"

namespace jettyfleet {
namespace {

constexpr int kShownJournalLines = 3;
// A terminal's height or so; of more, a node's resources that are well share a row.
constexpr std::size_t kMostRows = 30;

struct RowKey {
  std::string resource;
  std::string unit;  // with ".service"
};

// What the description names; without one, whatever units the node has.
std::vector<RowKey> RowsOf(const v1::ClusterStatus& cluster, const v1::HostStatus& host) {
  std::vector<RowKey> rows;
  for (const v1::ResourceDescription& resource : cluster.description().resources()) {
    rows.push_back({resource.name(), resource.unit() + ".service"});
  }
  if (rows.empty()) {
    for (const v1::UnitFact& unit : host.report().units()) rows.push_back({"", unit.unit()});
  }
  if (rows.empty()) rows.push_back({});
  return rows;
}

// Resource, unit, port, HTTP, load balancer.
std::vector<Cell> ResourceCells(const v1::ClusterStatus& cluster, const v1::HostStatus& host, const RowKey& row) {
  const Cell none{"-", Tone::kFaint};
  const Cell unit = row.unit.empty() ? Cell{"?", Tone::kUnknown} : UnitCell(host, row.unit);
  if (row.resource.empty()) return {{row.unit}, unit, none, none, none};
  return {{row.resource},
          unit,
          PortsCell(host, row.resource),
          HttpCell(host, row.resource),
          LoadBalancerCell(cluster, host.host(), row.resource)};
}

bool IsWell(const std::vector<Cell>& resource_cells) {
  // It may have no load balancer.
  return resource_cells.back().tone != Tone::kBad && resource_cells.back().tone != Tone::kUnknown &&
         std::all_of(resource_cells.begin() + 1, resource_cells.end() - 1,
                     [](const Cell& cell) { return cell.tone == Tone::kGood; });
}

std::string Headline(const v1::ClusterStatus& cluster, bool colour) {
  Cell healthy = ClusterHealth(cluster);
  if (healthy.text == "unknown") healthy.text = "health unknown";
  if (const Cell caveat = ClientCaveat(cluster); healthy.tone == Tone::kGood && !caveat.text.empty()) {
    healthy = {healthy.text + Harmless(caveat.text), caveat.tone};
  }
  return absl::StrCat(
      "cluster ", Harmless(cluster.cluster()), ": ", Paint(healthy.text, healthy.tone, colour), "   DC ",
      cluster.dc().empty() ? Paint("unknown", Tone::kUnknown, colour) : Harmless(cluster.dc()), "   quorum ",
      Paint(AnswerCell(cluster.quorum()), colour), "   as of ", DateTimeText(cluster.as_of()), "\n");
}

std::string FaintLines(const google::protobuf::RepeatedPtrField<std::string>& lines, bool colour) {
  std::string out;
  for (const std::string& line : lines) {
    absl::StrAppend(&out, kIndent, kIndent, Paint(Harmless(line), Tone::kFaint, colour), "\n");
  }
  return out;
}

std::string FailedSmokeTests(const v1::ClusterStatus& cluster, bool colour) {
  std::string out;
  for (const v1::QuarantinedNode& node : cluster.quarantined()) {
    if (node.output().empty()) continue;
    absl::StrAppend(&out, kIndent, Harmless(node.node()), ": last output of the smoke test:\n",
                    FaintLines(node.output(), colour));
  }
  return out;
}

bool IsOutByHand(const v1::ClusterStatus& cluster, const std::string& node) {
  return absl::c_any_of(cluster.nodes(), [&node](const v1::HostStatus& host) {
    const v1::MaintenanceFact& task = host.report().maintenance();
    return host.host() == node && !task.out_by().empty() && task.phase() != v1::MaintenanceFact::PHASE_OVER;
  });
}

// Says what the load balancers were last seen to do with a node in quarantine.
std::string DescribeTrafficTo(const v1::QuarantinedNode& node, const v1::ClusterStatus& cluster) {
  const std::string subject = absl::StrCat(node.node(), " is in quarantine for ", node.resource());
  if (!node.in_rotation_at().empty()) {
    return absl::StrCat(subject, ", but is still in service at ", absl::StrJoin(node.in_rotation_at(), ", "));
  }
  if (!node.unknown_at().empty()) {
    return absl::StrCat(subject, ", but its state at ", absl::StrJoin(node.unknown_at(), ", "), " is unknown");
  }
  const auto balances_it = [&node](const v1::LoadBalancerDescription& balancer) {
    return balancer.resource() == node.resource();
  };
  if (absl::c_none_of(cluster.description().load_balancers(), balances_it)) {
    return absl::StrCat(subject, ", but no load balancer is described that could keep clients away");
  }
  return absl::StrCat(node.node(), " gets no traffic for ", node.resource());
}

// What explains a failed unit stands in its journal, so its last lines are shown with it.
std::string FailedUnits(const v1::ClusterStatus& cluster, bool colour) {
  std::string out;
  for (const v1::HostStatus& host : cluster.nodes()) {
    if (!host.connected()) continue;
    for (const v1::UnitFact& unit : host.report().units()) {
      if (!unit.error().empty()) {
        absl::StrAppend(&out, kIndent, Harmless(host.host()), ": ", Harmless(unit.unit()),
                        " cannot be queried: ", Harmless(unit.error()), "\n");
      }
      if (unit.active_state() != "failed") continue;
      if (unit.has_last_failure() && unit.last_failure().health_status() == 0) {
        absl::StrAppend(&out, kIndent, Harmless(host.host()), ": ", Harmless(DescribeUnitFailure(unit.last_failure())),
                        "; its journal:\n", FaintLines(unit.last_failure().log(), colour));
        continue;
      }
      // An older agent reports only the lines.
      absl::StrAppend(&out, kIndent, Harmless(host.host()), ": ", Harmless(unit.unit()), " failed; its journal:\n");
      for (int i = std::max(0, unit.journal_tail_size() - kShownJournalLines); i < unit.journal_tail_size(); ++i) {
        absl::StrAppend(&out, kIndent, kIndent, Paint(Harmless(unit.journal_tail(i)), Tone::kFaint, colour), "\n");
      }
    }
  }
  return out;
}

// The cluster's own failed actions, each said once however many nodes report it.
std::string FailedActions(const v1::ClusterStatus& cluster) {
  std::set<std::string> lines;
  for (const v1::HostStatus& host : cluster.nodes()) {
    if (!host.connected()) continue;
    for (const v1::FailureFact& failure : host.report().cluster().failures()) {
      lines.insert(absl::StrCat(kIndent, "failed action: ", Harmless(failure.operation()), " of ",
                                Harmless(failure.resource()), " on ", Harmless(failure.node()), ": ",
                                Harmless(failure.exit_reason().empty() ? failure.status() : failure.exit_reason()),
                                "\n"));
    }
  }
  return absl::StrJoin(lines, "");
}

// An upgrade that has stopped half-way is forgotten easily, and harms only when a node is lost.
std::string MixedVersions(const v1::ClusterStatus& cluster) {
  for (const v1::HostStatus& host : cluster.nodes()) {
    if (!host.connected() || host.host() != cluster.dc() || !host.report().cluster().mixed_versions()) continue;
    return absl::StrCat(kIndent, "an upgrade of Pacemaker is not finished: the nodes run different versions. A node ",
                        "with an older version may not be able to rejoin if it leaves the cluster\n");
  }
  return "";
}

}  // namespace

Cell ClusterHealth(const v1::ClusterStatus& cluster) {
  if (cluster.healthy() == v1::ANSWER_YES) {
    if (absl::c_any_of(cluster.releases(), IsUnfinished)) return {"ROLLOUT UNFINISHED", Tone::kUnknown};
    return {"healthy", Tone::kGood};
  }
  if (!cluster.planned().empty() && Troubles(cluster).empty()) return {"as planned", Tone::kUnknown};
  return cluster.healthy() == v1::ANSWER_NO ? Cell{"NOT HEALTHY", Tone::kBad} : Cell{"unknown", Tone::kUnknown};
}

std::vector<std::string> PlannedLines(const v1::ClusterStatus& cluster) {
  std::vector<std::string> lines;
  for (const v1::PlannedAbsence& absence : cluster.planned()) {
    const auto host = std::find_if(cluster.nodes().begin(), cluster.nodes().end(),
                                   [&absence](const v1::HostStatus& one) { return one.host() == absence.node(); });
    if (host != cluster.nodes().end() && !host->report().maintenance().out_by().empty()) {
      lines.push_back(absl::StrCat(absence.node(), " is ", TaskPhaseText(host->report().maintenance()),
                                   "; 'jettyfleet node back ", absence.node(), "' returns it to service"));
      continue;
    }
    lines.push_back(absl::StrCat(
        absence.node(), " is out of service",
        absence.operation().empty() ? "" : absl::StrCat(" for ", absence.operation()),
        absence.has_until() ? absl::StrCat(", until ", DateTimeText(absence.until()), " at the latest") : ""));
  }
  return lines;
}

std::vector<std::string> QuarantinedLines(const v1::ClusterStatus& cluster) {
  std::vector<std::string> lines;
  for (const v1::QuarantinedNode& node : cluster.quarantined()) {
    // The cluster's problems mention a last resort, and its planned absences a node that is merely out by hand.
    if (node.has_clients() || (node.problem().empty() && IsOutByHand(cluster, node.node()))) continue;
    lines.push_back(absl::StrCat(DescribeTrafficTo(node, cluster),
                                 node.problem().empty()
                                     ? "; it returns when it has passed its health check and smoke test"
                                     : ": " + node.problem()));
  }
  return lines;
}

std::vector<std::string> Troubles(const v1::ClusterStatus& cluster) {
  // A coordinator that is older than that does not tell them apart.
  const auto& problems = cluster.planned().empty() ? cluster.problems() : cluster.unplanned_problems();
  return {problems.begin(), problems.end()};
}

Table NodesTable(const v1::ClusterStatus& cluster) {
  const absl::Time now = FromProto(cluster.as_of());
  Table table(
      {{"NODE"}, {"AGENT"}, {"ONLINE"}, {"RESOURCE"}, {"UNIT"}, {"PORT"}, {"HTTP"}, {"LB"}, {"VERSION"}, {"NOTE"}});
  const std::size_t resources = cluster.description().resources_size();
  const bool is_long = resources * cluster.nodes_size() > kMostRows;
  for (const v1::HostStatus& host : cluster.nodes()) {
    const auto add = [&](const std::vector<Cell>& of_resource, Cell version) {
      std::vector<Cell> cells = {{host.host()}, AgentCell(host, now), OnlineCell(cluster, host.host())};
      cells.insert(cells.end(), of_resource.begin(), of_resource.end());
      cells.push_back(std::move(version));
      cells.push_back({NodeNotes(cluster, host)});
      table.AddRow(std::move(cells));
    };
    std::size_t well = 0;
    Cell balanced;
    Cell version;
    for (const RowKey& row : RowsOf(cluster, host)) {
      const std::vector<Cell> cells = ResourceCells(cluster, host, row);
      if (is_long && IsWell(cells)) {
        ++well;
        version = VersionCell(host, row.resource);
        if (balanced.tone != Tone::kGood) balanced = cells.back();
      } else {
        add(cells, VersionCell(host, row.resource));
      }
    }
    if (well == 0) continue;
    add({{well == resources ? absl::StrCat("all ", well) : Count(well, "other")},
         {"active", Tone::kGood},
         {"bound", Tone::kGood},
         {"healthy", Tone::kGood},
         balanced},
        well == 1 ? version : Cell{"-", Tone::kFaint});
  }
  return table;
}

Table LoadBalancersTable(const v1::ClusterStatus& cluster) {
  const absl::Time now = FromProto(cluster.as_of());
  Table table({{"LOAD BALANCER"}, {"AGENT"}, {"SERVERS"}, {"NOTE"}});
  for (const v1::HostStatus& host : cluster.load_balancers()) {
    const auto& described = cluster.description().load_balancers();
    const auto has = [&](bool check_port) {
      return std::any_of(described.begin(), described.end(), [&](const v1::LoadBalancerDescription& one) {
        return one.host() == host.host() && (one.check_port() != 0) == check_port;
      });
    };
    if (has(/*check_port=*/true) && !has(/*check_port=*/false)) continue;  // the table of nodes has it
    const int servers = host.report().lb_servers_size();
    table.AddRow({{host.host()},
                  AgentCell(host, now),
                  host.connected() ? Cell{absl::StrCat(servers)} : Cell{"?", Tone::kUnknown},
                  {NodeNotes(cluster, host)}});
  }
  return table;
}

std::string RenderFailures(const v1::ClusterStatus& cluster, bool colour) {
  return absl::StrCat(MixedVersions(cluster), FailedActions(cluster), FailedUnits(cluster, colour),
                      FailedSmokeTests(cluster, colour));
}

namespace {

// Returns one line for each version of a connected agent that differs from the coordinator's. A difference is normal
// during an upgrade, so it does not count as a problem.
std::string OtherAgentVersions(const v1::ClusterStatus& cluster, const std::string& coordinator_version) {
  if (coordinator_version.empty()) return "";
  std::map<std::string, std::set<std::string>> hosts_by_version;
  for (const auto* const hosts : {&cluster.nodes(), &cluster.load_balancers()}) {
    for (const v1::HostStatus& host : *hosts) {
      if (!host.connected() || host.version().empty() || host.version() == coordinator_version) continue;
      hosts_by_version[host.version()].insert(host.host());
    }
  }
  std::string out;
  for (const auto& [version, hosts] : hosts_by_version) {
    absl::StrAppend(&out, kIndent, "note: jettyfleet ", Harmless(version), " on ", Harmless(absl::StrJoin(hosts, ", ")),
                    "; the coordinator has ", Harmless(coordinator_version), "\n");
  }
  return out;
}

std::string RenderCluster(const v1::ClusterStatus& cluster, const std::string& coordinator_version, bool colour) {
  std::string out = Headline(cluster, colour);
  std::vector<LabelledLine> lines = ClientLines(cluster);
  for (LabelledLine& line : ReleaseLines(cluster)) lines.push_back(std::move(line));
  for (const LabelledLine& line : lines) {
    absl::StrAppend(&out, kIndent, Paint(Harmless(line.label) + ":", line.tone, colour), " ", Harmless(line.text),
                    "\n");
  }
  for (const std::string& problem : Troubles(cluster)) {
    absl::StrAppend(&out, kIndent, Paint("problem:", Tone::kBad, colour), " ", Harmless(problem), "\n");
  }
  for (const std::string& line : PlannedLines(cluster)) {
    absl::StrAppend(&out, kIndent, "planned: ", Harmless(line), "\n");
  }
  for (const std::string& line : QuarantinedLines(cluster)) {
    absl::StrAppend(&out, kIndent, Paint("kept out:", Tone::kBad, colour), " ", Harmless(line), "\n");
  }
  out += OtherAgentVersions(cluster, coordinator_version);
  const Table nodes = NodesTable(cluster);
  absl::StrAppend(
      &out, "\n",
      nodes.empty() ? absl::StrCat(kIndent, "no node agent has connected yet\n") : nodes.Render(colour, kIndent));
  const Table balancers = LoadBalancersTable(cluster);
  if (!balancers.empty()) absl::StrAppend(&out, "\n", balancers.Render(colour, kIndent));
  const std::string failures = RenderFailures(cluster, colour);
  if (!failures.empty()) absl::StrAppend(&out, "\n", failures);
  const bool heard = std::any_of(cluster.nodes().begin(), cluster.nodes().end(),
                                 [](const v1::HostStatus& host) { return host.connected(); });
  if (heard && cluster.description().resources().empty()) {
    absl::StrAppend(&out, "\n", kIndent,
                    "no description has been applied yet; run: jettyfleet apply -f cluster.yaml\n");
  }
  if (cluster.operation_paused()) return out;
  if (!cluster.running_operation().empty()) {
    absl::StrAppend(&out, "\n", kIndent, "running: ", Harmless(cluster.running_operation()),
                    "; follow it with: ", Harmless(FollowCommand(cluster.cluster(), cluster.running_operation())),
                    "\n");
    for (const std::string& line : WaitLines(cluster.waits())) absl::StrAppend(&out, kIndent, kIndent, line, "\n");
  } else if (heard && !Troubles(cluster).empty()) {
    absl::StrAppend(&out, "\n", kIndent, "causes and remedies: jettyfleet check ", Harmless(cluster.cluster()), "\n");
  }
  return out;
}

}  // namespace

std::string RenderStatus(const v1::GetStatusResponse& response, bool colour) {
  // The present host is the first. An older coordinator that has only one host lists none.
  const auto& coordinators = response.coordinator_hosts().known().hosts();
  const std::string coordinator_version = coordinators.empty() ? "" : coordinators[0].version();
  std::string out;
  for (const v1::ClusterStatus& cluster : response.clusters()) {
    if (!out.empty()) out += "\n";
    out += RenderCluster(cluster, coordinator_version, colour);
  }
  const v1::FleetCount& count = response.count();
  const uint32_t all = count.healthy() + count.unhealthy() + count.unknown();
  if (all > static_cast<uint32_t>(response.clusters_size())) {
    absl::StrAppend(&out, "\n", Count(all - response.clusters_size(), "more cluster"), " not shown. Total ", all, ": ",
                    count.healthy(), " healthy, ", count.unhealthy(), " unhealthy, ", count.unknown(),
                    " unknown. See jettyfleet clusters\n");
  }
  if (response.clusters().empty()) {
    out = "no cluster yet: no agent has connected, and no description was applied\n";
  } else if (response.has_certificate_ends_at()) {
    const absl::Time now = FromProto(response.clusters(0).as_of());
    const std::string note = CertificateNote(response.certificate_ends_at(), now);
    if (!note.empty()) {
      absl::StrAppend(&out, "\n", Paint("the coordinator's ", Tone::kBad, colour), Paint(note, Tone::kBad, colour),
                      "; agents and clients reject an expired certificate. Renew it with 'jettyfleet pki renew --dir "
                      "/etc/jettyfleet/authority --out new'\n");
    }
  }
  return out;
}

}  // namespace jettyfleet
