#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/certificate_notice.h"
#include "common/proto_time.h"
#include "coordinator/check/check.h"
#include "coordinator/check/remedy_steps.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"

namespace jettyfleet {
namespace {

// Ends of leases are written by the clock of whoever acts, and read by others.
constexpr absl::Duration kMostSkew = absl::Seconds(2);
constexpr absl::Duration kWidestBounds = absl::Seconds(4);

Verdict FailedWithRemedy(std::string summary, v1::RemedyStep::Kind kind) {
  Verdict verdict = Failed(std::move(summary));
  verdict.candidates.push_back({.steps = {MakeStep(kind)}});
  return verdict;
}

Verdict Quorum(const CheckInput& input) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  if (cluster == nullptr) {
    return {HasQuorum(input.view, input.since), QuorumWithoutDc(input.view, input.since)};
  }
  return Passed(absl::StrCat("crm_mon and corosync-quorumtool agree, DC ", cluster->dc()));
}

Verdict OneDc(const CheckInput& input) {
  const v1::ClusterFact* const dc = DcCluster(input);
  if (dc == nullptr) return Unknown("no node reports a DC that has quorum");
  return OnEach(
      Nodes(input),
      [&](const std::string& node) {
        const HostView* const host = FreshHost(input, node, &Freshness::cluster);
        if (host == nullptr) return NotSeen("no current data from the agent on this host");
        const v1::ClusterFact& fact = host->report.cluster();
        const std::string names = absl::StrCat("names ", fact.dc().empty() ? "none" : fact.dc(),
                                               fact.dc_with_quorum() == v1::ANSWER_YES ? " with quorum" : " without quorum");
        return fact.dc() == dc->dc() && fact.dc_with_quorum() == v1::ANSWER_YES ? Good(names) : Bad(names);
      },
      absl::StrCat("every node names ", dc->dc()), "a different DC, or none, is reported");
}

Verdict Certificates(const CheckInput& input) {
  Verdict verdict = Passed("all certificates are valid for at least three more weeks");
  std::set<std::string> hosts;
  std::vector<std::string> not_seen;
  const auto look = [&](const std::string& host, const std::string& whose, absl::Time ends_at) {
    if (ends_at >= input.now + kCertificateNotice) return;
    if (!host.empty()) hosts.insert(host);
    verdict.evidence.emplace_back(
        host, absl::StrCat(whose, ends_at < input.now ? " expired at " : " expires at ",
                           absl::FormatTime("%Y-%m-%d %H:%M:%SZ", ends_at, absl::UTCTimeZone())));
  };
  look("", "the coordinator's certificate", input.view.certificate_ends_at);
  for (const auto* const all : {&input.view.nodes, &input.view.load_balancers}) {
    for (const auto& [name, host] : *all) {
      look(name, "its agent's certificate", host.certificate_ends_at);
      if (!host.connected && host.certificate_ends_at == absl::InfiniteFuture()) not_seen.push_back(name);
    }
  }
  const std::size_t ending = verdict.evidence.size();
  for (const std::string& trouble : input.view.coordinator_troubles) {
    verdict.evidence.emplace_back("", absl::StrCat("the coordinator's ", trouble));
  }
  if (verdict.evidence.empty()) {
    if (not_seen.empty()) return verdict;
    return Unknown(absl::StrCat("no certificate information from the agents on ", absl::StrJoin(not_seen, ", ")));
  }
  if (ending == 0)
    verdict.remedy = "correct what the coordinator reports; 'jettyfleet validate FILE' checks an access file";
  return Failed(verdict,
                ending == 0 ? "the coordinator reports a problem of its own"
                            : absl::StrCat(ending, ending == 1 ? " certificate" : " certificates",
                                           " expired, or about to expire"),
                hosts);
}

Verdict HostWarnings(const CheckInput& input) {
  Verdict verdict = Passed("no agent has a warning");
  std::set<std::string> hosts;
  std::set<std::string> not_seen;
  for (const auto* const all : {&input.view.nodes, &input.view.load_balancers}) {
    for (const auto& [name, host] : *all) {
      if (!host.connected) {
        if (!input.view.hosts_out.contains(name) && !HasLeft(input.view, name)) not_seen.insert(name);
        continue;
      }
      // A node with a check port is among the load balancers too.
      if (hosts.contains(name)) continue;
      for (const std::string& warning : host.warnings) verdict.evidence.emplace_back(name, warning);
      if (!host.warnings.empty()) hosts.insert(name);
    }
  }
  if (!hosts.empty()) return Failed(verdict, verdict.evidence.front().second, hosts);
  return not_seen.empty() ? verdict : Unknown(absl::StrCat("no agent is connected on ", absl::StrJoin(not_seen, ", ")));
}

Verdict NodesOnline(const CheckInput& input) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  if (cluster == nullptr) return Unknown("no current data from the DC");
  std::vector<std::string> nodes;
  for (const v1::ClusterNodeFact& node : cluster->nodes()) nodes.push_back(node.name());
  std::vector<RemedySteps> parts;
  Verdict verdict = OnEach(
      nodes,
      [&](const std::string& name) {
        const v1::ClusterNodeFact& node = *FindMember(cluster->nodes(), name);
        const std::string trouble = NodeTrouble(input.view.description, node);
        if (trouble.empty()) return Good("online");
        parts.push_back(StepsToReturnNode(input, node));
        const std::string who = WhoKeepsNodeOut(input, name);
        return Bad(who.empty() ? trouble : absl::StrCat(trouble, ", ", who));
      },
      absl::StrCat("all ", nodes.size(), " are online"), "Pacemaker cannot run or manage resources");
  verdict.candidates = AllThenEach(parts);
  return verdict;
}

Verdict Agents(const CheckInput& input) {
  return OnEach(
      Nodes(input),
      [&](const std::string& node) {
        const HostView* const host = ConnectedNode(input.view, node);
        return host != nullptr ? Good(absl::StrCat("agent ", host->version)) : Bad("no agent is connected");
      },
      "every node's agent is connected", "no agent");
}

Verdict QuorumMargin(const CheckInput& input) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  if (cluster == nullptr || cluster->quorum().quorate() != v1::ANSWER_YES) return Unknown("the cluster has no quorum");
  const v1::QuorumFact& quorum = cluster->quorum();
  const std::string votes = absl::StrCat(quorum.total_votes(), " of ", quorum.expected_votes(), " votes, quorum at ",
                                         quorum.quorum());
  if (HasFlag(quorum, "2Node"))
    return Passed(absl::StrCat(votes, "; two_node is set, so one node is enough to keep quorum"));
  const int64_t margin = static_cast<int64_t>(quorum.total_votes()) - static_cast<int64_t>(quorum.quorum());
  if (margin < 1) return Failed(absl::StrCat(votes, ": quorum is lost if one more node fails"));
  return Passed(
      absl::StrCat(votes, ": ", margin,
                   margin == 1 ? " node can fail without loss of quorum" : " nodes can fail without loss of quorum"));
}

Verdict Fencing(const CheckInput& input) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  const v1::CibFact* const cib = DcCib(input);
  if (cluster == nullptr || cib == nullptr) return Unknown("no current data from the DC");
  if (!cluster->stonith_enabled()) {
    return FailedWithRemedy("fencing is disabled: stonith-enabled is false", v1::RemedyStep::KIND_ENABLE_FENCING);
  }
  if (cib->fence_devices().empty()) return Failed("no fence device is configured");
  if (std::count(cib->fence_devices().begin(), cib->fence_devices().end(), "watchdog") > 0) {
    return Passed("lost nodes reset themselves through their watchdog (SBD)");
  }
  for (const v1::InstanceFact& instance : cluster->instances()) {
    if (absl::StartsWith(instance.agent(), "stonith:") && instance.role() == "Started" && !instance.failed()) {
      return Passed(absl::StrCat(absl::StrJoin(cib->fence_devices(), ", "), ", started"));
    }
  }
  return Failed(absl::StrCat(absl::StrJoin(cib->fence_devices(), ", "), ": configured, but not started"));
}

Verdict Clocks(const CheckInput& input) {
  return OnEach(
      Nodes(input),
      [&](const std::string& node) {
        const auto look = input.hosts.find(node);
        if (look == input.hosts.end() || !look->second.clock_least.has_value() || !look->second.clock_most.has_value()) {
          return NotSeen(WhyNotInspected(input, node));
        }
        const absl::Duration least = *look->second.clock_least;
        const absl::Duration most = *look->second.clock_most;
        const std::string text = absl::StrCat(absl::FormatDuration(absl::Trunc(least, absl::Milliseconds(1))), " to ",
                                              absl::FormatDuration(absl::Trunc(most, absl::Milliseconds(1))),
                                              " from the coordinator's clock");
        if (least > kMostSkew || most < -kMostSkew) return Bad(text);
        if (most - least > kWidestBounds)
          return NotSeen(absl::StrCat(text, ": the agent answered too slowly for an accurate measurement"));
        return Good(text);
      },
      absl::StrCat("within ", absl::FormatDuration(kMostSkew)), "the clock is off");
}

Verdict TimeService(const CheckInput& input) {
  return OnEach(
      Nodes(input),
      [&](const std::string& node) {
        const v1::Inspection* const inspection = InspectionOf(input, node);
        if (inspection == nullptr || inspection->host().clock_synchronized() == v1::ANSWER_UNSPECIFIED) {
          return NotSeen(WhyNotInspected(input, node));
        }
        return inspection->host().clock_synchronized() == v1::ANSWER_YES ? Good("synchronised")
                                                                         : Bad("not synchronised");
      },
      "a time service synchronises every node's clock", "no time service synchronises the clock");
}

Verdict Ring(const CheckInput& input) {
  return OnEach(
      Nodes(input),
      [&](const std::string& node) {
        const v1::Inspection* const inspection = InspectionOf(input, node);
        if (inspection == nullptr) return NotSeen(WhyNotInspected(input, node));
        if (!inspection->ring().error().empty()) return NotSeen(inspection->ring().error());
        if (inspection->ring().links().empty()) return NotSeen("corosync-cfgtool lists no link");
        std::vector<std::string> dead;
        for (const v1::RingLinkFact& link : inspection->ring().links()) {
          if (!link.disconnected().empty()) {
            dead.push_back(absl::StrCat("link ", link.link(), " (", link.address(), ") does not reach node id ",
                                        absl::StrJoin(link.disconnected(), ", ")));
          }
        }
        return dead.empty() ? Good(absl::StrCat(inspection->ring().links_size(), " links, all connected"))
                            : Bad(absl::StrJoin(dead, "; "));
      },
      "every Corosync link reaches every node", "a Corosync link is down");
}

Verdict Failures(const CheckInput& input) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  if (cluster == nullptr) return Unknown("no current data from the DC");
  Verdict verdict = Passed("no failed actions or fail counts");
  std::set<std::string> hosts;
  std::vector<RemedySteps> cleanups;
  for (const v1::FailureFact& failure : cluster->failures()) {
    hosts.insert(failure.node());
    cleanups.push_back({MakeStep(v1::RemedyStep::KIND_CLEAN_UP_RESOURCE, PrimitiveOf(failure.resource()))});
    verdict.evidence.emplace_back(failure.node(), absl::StrCat(failure.resource(), " ", failure.operation(), ": ",
                                                               failure.status(), " ", failure.exit_reason()));
  }
  const v1::Inspection* const dc = InspectionWith(input, cluster->dc(), ClusterDetail::kFailCounts);
  if (dc != nullptr) {
    for (const v1::FailCountFact& count : dc->fail_counts()) {
      hosts.insert(count.node());
      cleanups.push_back({MakeStep(v1::RemedyStep::KIND_CLEAN_UP_RESOURCE, PrimitiveOf(count.resource()))});
      verdict.evidence.emplace_back(count.node(), absl::StrCat(count.resource(), ": fail count ", count.count()));
    }
  }
  if (!hosts.empty()) {
    verdict.candidates = AllThenEach(cleanups);
    return Failed(verdict, absl::StrCat("failed actions or fail counts on ", absl::StrJoin(hosts, ", ")), hosts);
  }
  return dc == nullptr ? Unknown(absl::StrCat("fail counts: ", WhyNotInspected(input, cluster->dc()))) : verdict;
}

Verdict Leftovers(const CheckInput& input) {
  const v1::CibFact* const cib = DcCib(input);
  if (cib == nullptr) return Unknown("no current data from the DC");
  Verdict verdict = Passed("none");
  std::vector<RemedySteps> deletions;
  for (const v1::LocationFact& location : cib->locations()) {
    if (!absl::StartsWith(location.id(), "cli-")) continue;
    deletions.push_back({MakeStep(v1::RemedyStep::KIND_DELETE_CONSTRAINT, location.id())});
    verdict.evidence.emplace_back(location.node(), absl::StrCat(location.id(), " for ", location.resource()));
  }
  for (const v1::CibEntryFact& entry : cib->ours()) {
    if (entry.has_ends_at() && FromProto(entry.ends_at()) >= input.now) continue;
    verdict.evidence.emplace_back(entry.node(), absl::StrCat(entry.id(), ", expired at ", 
                                  absl::FormatTime("%Y-%m-%dT%H:%M:%SZ", FromProto(entry.ends_at()), absl::UTCTimeZone())));
  }
  if (verdict.evidence.empty()) return verdict;
  verdict.candidates = AllThenEach(deletions);
  return Failed(verdict, absl::StrCat(verdict.evidence.size(), " leftovers in the CIB"));
}

Verdict Maintenance(const CheckInput& input) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  if (cluster == nullptr) return Unknown("no current data from the DC");
  if (!cluster->maintenance_mode()) return Passed("Pacemaker manages the cluster");
  return FailedWithRemedy("maintenance-mode is true: Pacemaker manages nothing",
                          v1::RemedyStep::KIND_END_MAINTENANCE_MODE);
}

Verdict DaemonsAtBoot(const CheckInput& input) {
  return OnEach(
      Nodes(input),
      [&](const std::string& node) {
        const v1::Inspection* const inspection = InspectionOf(input, node);
        if (inspection == nullptr || inspection->host().enabled().empty()) return NotSeen(WhyNotInspected(input, node));
        std::vector<std::string> off;
        for (const v1::EnabledFact& unit : inspection->host().enabled()) {
          // pacemaker.service starts it, since it requires it.
          const bool started_by_another = unit.unit() == "corosync.service" && unit.unit_file_state() != "masked";
          if (unit.unit_file_state() == "enabled" || started_by_another) continue;
          off.push_back(absl::StrCat(unit.unit(), " is ", unit.unit_file_state()));
        }
        return off.empty() ? Good("enabled") : Bad(absl::StrJoin(off, ", "));
      },
      "the cluster's daemons start at boot",
      "a cluster service does not start at boot");
}

Verdict SelfUpdates(const CheckInput& input) {
  return OnEach(
      Nodes(input),
      [&](const std::string& node) {
        const v1::Inspection* const inspection = InspectionOf(input, node);
        if (inspection == nullptr || inspection->host().enabled().empty()) return NotSeen(WhyNotInspected(input, node));
        const auto& timers = inspection->host().updates_by_itself();
        return timers.empty() ? Good("none") : Bad(absl::StrJoin(timers, ", "));
      },
      "no node installs updates automatically", "automatic updates run without cluster coordination");
}

Verdict OneVersion(const CheckInput& input) {
  const v1::ClusterFact* const cluster = DcCluster(input);
  if (cluster == nullptr) return Unknown("no current data from the DC");
  return cluster->mixed_versions() ? Failed("the nodes run different Pacemaker versions; an upgrade is not finished")
                                   : Passed("the DC reports no mixed versions");
}

Verdict Recheck(const CheckInput& input) {
  const v1::CibFact* const cib = DcCib(input);
  if (cib == nullptr) return Unknown("no current data from the DC");
  if (!MissesExpiredRules(*cib)) return Passed("Pacemaker notices when a rule expires");
  return FailedWithRemedy(kMissesExpiredRules, v1::RemedyStep::KIND_RESET_RECHECK_INTERVAL);
}

}  // namespace

std::vector<Check> ClusterChecks() {
  return {
      {"cluster.quorum", v1::SEVERITY_FATAL, "The cluster has quorum",
       "which node crm_mon reports as DC, and whether Corosync on that node has quorum",
       "By default, Pacemaker starts nothing without quorum. CIB changes made in a minority partition may overwrite "
       "the majority's when the nodes rejoin.",
       "run 'corosync-quorumtool -s' on each node; bring back missing nodes", Quorum, nullptr},
      {"cluster.one-dc", v1::SEVERITY_FATAL, "Every node reports the same DC",
       "the DC that each node's crm_mon reports", "If the cluster is partitioned, each partition elects its own DC.",
       "run 'corosync-cfgtool -s' on each node; repair the network between them", OneDc, nullptr},
      {"cluster.agents", v1::SEVERITY_FATAL, "Every node's agent is connected",
       "the agents' connections to the coordinator", "Without its agent, the state of a node is unknown.",
       "run 'systemctl status jettyfleet-agent' on that node", Agents, nullptr},
      {"cluster.certificates", v1::SEVERITY_WARNING, "Certificates are valid for at least three more weeks",
       "the certificates of the coordinator and agents, and the coordinator's own problems",
       "An agent with an expired certificate is refused when it next connects.",
       "for a certificate, run 'jettyfleet pki renew --out new' and install the new files as "
       "/usr/share/doc/jettyfleet*/administer.md shows; no restart is needed",
       Certificates, nullptr},
      {"cluster.agent-warnings", v1::SEVERITY_WARNING, "No agent has a warning",
       "each agent's settings, its check ports, and whether an installed upgrade would start",
       "The host works, but it shows more than it should, a setting is invalid, or its agent may not start again.",
       "do what the warning says on that host", HostWarnings, nullptr},
      {"cluster.nodes", v1::SEVERITY_FATAL, "Every node is online", "crm_mon on the DC",
       "Other nodes carry the load of a node that is offline or in standby. On a node in maintenance mode, Pacemaker "
       "does not recover failed resources.",
       "when the work is finished, start the node's cluster services and end its standby or maintenance mode. "
       "After 'jettyfleet node out', run 'jettyfleet node back NODE'",
       NodesOnline, nullptr},
      {"cluster.maintenance", v1::SEVERITY_FATAL, "Pacemaker manages the cluster", "the property maintenance-mode",
       "In maintenance mode Pacemaker does not recover failed resources.",
       "end maintenance mode when the work is finished", Maintenance, nullptr},
      {"cluster.quorum-margin", v1::SEVERITY_WARNING, "Quorum survives the loss of a node",
       "the votes and flags that corosync-quorumtool reports; with two_node, having quorum is enough",
       "Without spare votes, quorum is lost when one more node fails, and by default every instance stops.",
       "bring back missing nodes; 'corosync-quorumtool -s' lists the current members", QuorumMargin, nullptr},
      {"cluster.fencing", v1::SEVERITY_FATAL, "Fencing is enabled and a fence device is started",
       "the property stonith-enabled, stonith resources in the CIB, and their state in crm_mon; an SBD watchdog counts "
       "too",
       "Without fencing, a hung node may go on writing. If fencing fails, Pacemaker waits indefinitely.",
       "configure a working fence device ('pcs stonith list' shows the fence agents), then enable fencing", Fencing,
       nullptr},
      {"cluster.clocks", v1::SEVERITY_FATAL, "All clocks agree", "each node's clock, compared with the coordinator's",
       "A lease in the CIB expires by the DC's clock. If clocks differ and the DC changes, it expires too early or "
       "too late.",
       "correct the wrong clock, for example with 'chronyc makestep'", Clocks, nullptr},
      {"cluster.time-service", v1::SEVERITY_WARNING, "A time service synchronises each clock",
       "whether the kernel reports the clock as synchronised (STA_UNSYNC in adjtimex)",
       "Without synchronisation, clocks drift apart.",
       "run 'timedatectl' on that node; if its clock is not synchronised, install chrony and run 'timedatectl set-ntp "
       "true'",
       TimeService, nullptr},
      {"cluster.ring", v1::SEVERITY_FATAL, "All Corosync links are connected", "corosync-cfgtool -s on each node",
       "With one link down, the next network failure can partition the cluster.",
       "run 'corosync-cfgtool -s' and 'ip link' on that node", Ring, nullptr},
      {"cluster.failures", v1::SEVERITY_WARNING, "The cluster has no failed actions", "failed actions and fail counts",
       "Fail counts accumulate. When a node's fail count reaches migration-threshold, Pacemaker no longer starts the "
       "instance on that node.",
       "find and correct the cause, then clean up the failures", Failures, nullptr},
      {"cluster.leftovers", v1::SEVERITY_WARNING, "The CIB has no leftover bans or leases",
       "constraints made by 'pcs resource move' and 'ban' (cli-…), and expired jettyfleet leases",
       "A forgotten ban goes unnoticed until the node is needed.",
       "delete constraints that are no longer needed; 'jettyfleet restore CLUSTER' removes expired leases", Leftovers,
       nullptr},
      {"cluster.daemons-at-boot", v1::SEVERITY_WARNING, "Cluster services start at boot",
       "whether pacemaker and pcsd are enabled, and corosync is not masked",
       "If pacemaker is not enabled, a fenced node does not rejoin after it reboots. If pcsd is not "
       "enabled, pcs on other nodes cannot reach the node.",
       "run 'systemctl enable pacemaker pcsd' on that node, or unmask corosync", DaemonsAtBoot, nullptr},
      {"cluster.versions", v1::SEVERITY_WARNING, "All nodes run the same version of Pacemaker",
       "crm_mon's mixed_version on the DC, which compares the online nodes' feature sets",
       "Once an upgraded node is DC, nodes with the older version may be unable to rejoin if they leave the cluster.",
       "upgrade the other nodes, one at a time (/usr/share/doc/jettyfleet*/reference/nodes.md)", OneVersion, nullptr},
      {"cluster.self-updates", v1::SEVERITY_WARNING, "No node installs updates automatically",
       "the enabled timers of unattended-upgrades and dnf-automatic, if they install updates",
       "An automatic update can restart Corosync or Pacemaker on every node within the same hour.",
       "run 'systemctl disable --now TIMER' on that node, and install updates with 'jettyfleet patch CLUSTER' "
       "(/usr/share/doc/jettyfleet*/patch.md)",
       SelfUpdates, nullptr},
      {"cluster.recheck-interval", v1::SEVERITY_FATAL, "Pacemaker ends expired leases",
       "cluster-recheck-interval in the CIB",
       "Drills and rollouts take a node out with a rule that expires, so the node returns even if jettyfleet is down. "
       "If the interval is 0, Pacemaker does not notice the expiry.",
       "set cluster-recheck-interval above 0", Recheck, nullptr},
  };
}

}  // namespace jettyfleet
