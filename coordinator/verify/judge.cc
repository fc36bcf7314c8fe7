#include "coordinator/verify/judge.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/placement.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/plan/planner.h"
#include "coordinator/plan/resource_plan.h"
#include "coordinator/releases/deployments.h"
#include "coordinator/releases/release_status.h"
#include "coordinator/verify/served_releases.h"

namespace jettyfleet {
namespace {

// Leases end by timers, by Pacemaker's own look at its rules, or by an agent that clears away.
constexpr absl::Duration kOverdue = absl::Minutes(2);

// Returns true during the first minute of a unit that has not crashed, when its silence says nothing about the release.
bool MayStillBeStarting(const HostView& host, const v1::ResourceDescription& resource) {
  const v1::UnitFact* const unit = UnitOf(host, resource);
  if (unit == nullptr || !unit->has_active_since() || unit->active_state() != "active" || unit->restarts() > 0) {
    return false;
  }
  return FromProto(host.report.cluster().observed_at()) < FromProto(unit->active_since()) + absl::Minutes(1);
}

// The release that was rolled out lately and may be the cause, with the way back; empty: there was none.
std::string LatelyRolledOut(const ClusterView& view, const std::string& resource) {
  // A release that has served for longer is most likely not what its instances die of.
  constexpr absl::Duration kNewFor = absl::Hours(7 * 24);
  const v1::Deployment* const latest = CurrentDeployment(view, resource);
  const HostView* const dc = DcView(view);
  if (latest == nullptr || dc == nullptr || !(latest->can_roll_back() || latest->cannot_go_back())) return "";
  if (IsUnderWay(latest->state()) || IsUnderWay(latest->rollback().state()) || IsRolledBack(*latest)) return "";
  if (FromProto(dc->report.cluster().observed_at()) > FromProto(latest->ended_at()) + kNewFor) return "";
  return absl::StrCat(
      absl::StrJoin(latest->parts(), " and ",
                    [](std::string* out, const v1::RolloutPart& part) {
                      absl::StrAppend(out, part.name(), " ", part.version());
                    }),
      " was deployed recently; first run 'jettyfleet check'. If the archive has been replaced, the check shows how "
      "to restore it. Otherwise, roll back to the previous release: ",
      CommandToRollBack(view, *latest));
}

// The same of a failed action; where there is nothing to blame, how its trace is removed.
std::string WhatToDo(const ClusterView& view, const v1::ClusterFact& fact, const v1::FailureFact& failure) {
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    for (const v1::FailureFact* const own : FailuresOf(fact, resource, failure.node())) {
      std::string release = own == &failure ? LatelyRolledOut(view, resource.name()) : "";
      if (!release.empty()) return release;
    }
  }
  return absl::StrCat("'jettyfleet check ", view.cluster,
                      " --only cluster.failures' shows whether the failure can be cleaned up safely");
}

v1::VerifyFinding JudgeQuorum(const ClusterView& view, absl::Time since) {
  const std::string dc = QuorateDc(view);
  std::vector<std::string> others;
  for (const auto& [name, node] : view.nodes) {
    if (!node.connected || !node.report.has_cluster()) continue;
    const v1::ClusterFact& fact = node.report.cluster();
    if (fact.dc_present() != v1::ANSWER_YES || fact.dc() == dc) continue;
    others.push_back(absl::StrCat(name, " names ", fact.dc(),
                                  fact.dc_with_quorum() == v1::ANSWER_YES ? " with quorum" : " WITHOUT quorum"));
  }
  if (dc.empty()) return Finding("quorum", HasQuorum(view, since), QuorumWithoutDc(view, since));
  if (view.nodes.at(dc).fresh.cluster < since) {
    return Finding("quorum", v1::ANSWER_UNSPECIFIED, absl::StrCat("the DC ", dc, " did not answer in time"));
  }
  // In a partition both sides name a DC; the one that has quorum counts, and the other is said.
  return Finding("quorum", others.empty() ? v1::ANSWER_YES : v1::ANSWER_NO,
                 absl::StrCat("quorum, DC ", dc, others.empty() ? "" : "; but ", absl::StrJoin(others, ", ")));
}

void JudgeNodes(const ClusterView& view, const v1::ClusterFact* cluster, std::vector<v1::VerifyFinding>* findings) {
  std::set<std::string> named;
  if (cluster != nullptr) {
    for (const v1::ClusterNodeFact& node : cluster->nodes()) {
      named.insert(node.name());
      const std::string trouble = NodeTrouble(view.description, node);
      findings->push_back(
          About({v1::VerifyFinding::KIND_HOST, {node.name()}},
                Finding(absl::StrCat("node ", node.name()), trouble.empty() ? v1::ANSWER_YES : v1::ANSWER_NO,
                        trouble.empty() ? "online" : trouble)));
      const auto host = view.nodes.find(node.name());
      if (host == view.nodes.end() || !host->second.connected) {
        findings->push_back(
            About({v1::VerifyFinding::KIND_HOST, {node.name()}},
                  Finding(absl::StrCat("agent ", node.name()), v1::ANSWER_UNSPECIFIED,
                          WhyNotConnected(view, host == view.nodes.end() ? HostView() : host->second))));
      }
    }
    if (cluster->maintenance_mode()) {
      findings->push_back(Finding("cluster", v1::ANSWER_NO, "in maintenance mode: Pacemaker manages nothing"));
    }
    for (const v1::FailureFact& failure : cluster->failures()) {
      if (IsOthersProbe(view, *cluster, failure)) {
        findings->push_back(Finding(absl::StrCat("probe of ", failure.resource()), v1::ANSWER_YES,
                                    absl::StrCat("failed on ", failure.node(), " (", failure.status(),
                                                 "), so Pacemaker does not run the resource on that node; the resource "
                                                 "is not part of any application in the description")));
        continue;
      }
      findings->push_back(About({v1::VerifyFinding::KIND_FAILED_ACTION, {failure.node()}},
                                Finding(absl::StrCat("failure of ", failure.resource()), v1::ANSWER_NO,
                                        absl::StrCat(failure.operation(), " failed on ", failure.node(), ": ",
                                                     failure.status(), failure.exit_reason().empty() ? "" : ": ",
                                                     failure.exit_reason(), "; ", WhatToDo(view, *cluster, failure)))));
    }
  }
  for (const auto& [name, host] : view.nodes) {
    if (HasLeft(view, name)) {
      findings->push_back(About(
          {v1::VerifyFinding::KIND_HOST, {name}},
          Finding(absl::StrCat("agent ", name), v1::ANSWER_YES, "not connected, and no longer a node of the cluster")));
    } else if (!named.contains(name) && !host.connected) {
      findings->push_back(
          About({v1::VerifyFinding::KIND_HOST, {name}},
                Finding(absl::StrCat("agent ", name), v1::ANSWER_UNSPECIFIED, WhyNotConnected(view, host))));
    }
  }
}

void JudgeConfiguration(const v1::ClusterDescription& description, const v1::ResourceDescription& resource,
                        const ClusterView& view, std::vector<v1::VerifyFinding>* findings) {
  const std::string subject = absl::StrCat("resource ", resource.name());
  const std::string& error = view.nodes.at(QuorateDc(view)).report.cib().error();
  if (!error.empty()) {
    findings->push_back(Finding(subject, v1::ANSWER_UNSPECIFIED, absl::StrCat("the CIB could not be read: ", error)));
    return;
  }
  const Plan plan = PlanOfResource(description, resource, view);
  if (!plan.refused.empty()) return findings->push_back(Finding(subject, v1::ANSWER_NO, plan.refused));
  if (plan.steps.empty()) return findings->push_back(Finding(subject, v1::ANSWER_YES, "as described"));
  for (const PlanStep& step : plan.steps) {
    findings->push_back(Finding(subject, v1::ANSWER_NO,
                                absl::StrCat(step.found, "; if that is unintended, 'jettyfleet apply --stored ",
                                             description.cluster(), " --why TEXT' would ", step.what)));
  }
}

void JudgeBalancers(const ClusterView& view, absl::Time since, std::vector<v1::VerifyFinding>* findings) {
  const HostView* const dc = DcView(view);
  for (const v1::LoadBalancerDescription& described : view.description.load_balancers()) {
    if (IsTakenOut(view, described)) {
      findings->push_back(Finding(absl::StrCat("load balancer ", described.host()), v1::ANSWER_YES,
                                  absl::StrCat("not examined; ", WhoHasIt(view.hosts_out.at(described.host())))));
      continue;
    }
    const HostView* const host = ConnectedLoadBalancer(view, described.host());
    // The finding about the node says all that there is to say.
    if (host == nullptr && NeedsNoReport(view, described)) continue;
    if (host == nullptr) {
      findings->push_back(Finding(absl::StrCat("load balancer ", described.host()), v1::ANSWER_UNSPECIFIED,
                                  absl::StrCat("its agent is not connected; start jettyfleet-agent on that host",
                                               AdviseToTakeOut(view, described.host()))));
      continue;
    }
    if (RunsElsewhere(view, described, *host)) {
      findings->push_back(Finding(absl::StrCat("load balancer ", described.host()), v1::ANSWER_YES,
                                  "stopped on this host; the cluster runs the load balancer on another node"));
      continue;
    }
    const v1::ResourceDescription* const resource = FindResource(view, described.resource());
    const std::map<std::string, std::string> servers(described.servers().begin(), described.servers().end());
    for (const auto& [node, server] : servers) {
      const std::string subject = absl::StrCat("server ", described.backend(), "/", server, " on ", described.host());
      const v1::LbServerFact* const found = FindServer(*host, described.backend(), server);
      if (found == nullptr || host->fresh.lb_servers < since) {
        findings->push_back(About({v1::VerifyFinding::KIND_HOST, {node, described.host()}, described.resource()},
                                  Finding(subject, v1::ANSWER_UNSPECIFIED, "not observed")));
        continue;
      }
      Serving fits{TakesTraffic(*found), StateWords(*found)};
      if (dc != nullptr && resource != nullptr) {
        fits = ServerFits(*found, *resource, StartedOn(dc->report.cluster(), *resource), node);
      }
      const ServerRef ref{.host = described.host(), .backend = described.backend(), .server = server, .lb = host};
      const bool is_out = found->admin_state() != v1::LbServerFact::ADMIN_STATE_READY;
      if (is_out && fits.answer == v1::ANSWER_NO && ref.Lease(kServerLease) == nullptr) {
        std::string advice = ref.kind().AdviseOnSwitchingOn(described);
        if (advice.empty()) {
          advice = absl::StrCat("'jettyfleet route apply ", view.cluster,
                                " --take-over --why TEXT' sets the server to ready");
        }
        absl::StrAppend(&fits.detail, ", set outside jettyfleet; if that is unintended, ", advice);
      }
      findings->push_back(About({v1::VerifyFinding::KIND_HOST, {node, described.host()}, described.resource()},
                                Finding(subject, fits.answer, std::move(fits.detail))));
    }
  }
}

}  // namespace

v1::VerifyFinding Finding(std::string subject, v1::Answer passed, std::string detail) {
  v1::VerifyFinding finding;
  finding.set_subject(std::move(subject));
  finding.set_passed(passed);
  finding.set_detail(std::move(detail));
  return finding;
}

v1::VerifyFinding About(const FindingTopic& topic, v1::VerifyFinding finding) {
  finding.set_kind(topic.kind);
  finding.mutable_hosts()->Assign(topic.hosts.begin(), topic.hosts.end());
  finding.set_resource(topic.resource);
  return finding;
}

v1::VerifyFinding JudgeInstance(const HostView& host, const v1::ResourceDescription& resource, absl::Time since) {
  Serving serves = NodeServes(host, resource, since);
  return About({v1::VerifyFinding::KIND_HOST, {host.host}, resource.name()},
               Finding(absl::StrCat(resource.name(), " on ", host.host), serves.answer, std::move(serves.detail)));
}

std::vector<v1::VerifyFinding> JudgeCluster(const ClusterView& view, absl::Time since) {
  std::vector<v1::VerifyFinding> findings;
  findings.push_back(JudgeQuorum(view, since));
  const std::string dc = QuorateDc(view);
  const v1::HostReport* const dc_report = dc.empty() ? nullptr : &view.nodes.at(dc).report;
  JudgeNodes(view, dc_report == nullptr ? nullptr : &dc_report->cluster(), &findings);
  if (view.description.resources().empty()) {
    findings.push_back(Finding("description", v1::ANSWER_UNSPECIFIED,
                               "this cluster has no description yet; run 'jettyfleet apply -f cluster.yaml'"));
  }
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    if (dc_report == nullptr) {
      findings.push_back(
          Finding(absl::StrCat("resource ", resource.name()), v1::ANSWER_UNSPECIFIED, "no quorate DC to ask"));
      continue;
    }
    const std::size_t allowed = AllowedNodes(view.description, resource, view).size();
    if (dc_report->has_cib() && view.nodes.at(dc).fresh.cib >= since) {
      JudgeConfiguration(view.description, resource, view, &findings);
    } else {
      findings.push_back(
          Finding(absl::StrCat("resource ", resource.name()), v1::ANSWER_UNSPECIFIED, "the CIB has not been read"));
    }
    const std::set<std::string> running = StartedOn(dc_report->cluster(), resource);
    const std::size_t expected = std::min<std::size_t>(InstancesWanted(resource, allowed), allowed);
    findings.push_back(About(
        {v1::VerifyFinding::KIND_INSTANCE_COUNT, {}, resource.name()},
        Finding(absl::StrCat("instances of ", resource.name()),
                running.size() == expected ? v1::ANSWER_YES : v1::ANSWER_NO,
                absl::StrCat(running.size(), " of ", expected, " started", running.empty() ? "" : ": ",
                             absl::StrJoin(running, ", "),
                             running.size() < expected ? ExplainMissingInstances(view.nodes.at(dc), resource) : ""))));
    for (const std::string& node : running) {
      if (IsBalanced(view.description, resource.name()) && ServersFor(view, resource.name(), node).empty()) {
        findings.push_back(About(
            {v1::VerifyFinding::KIND_HOST, {node}, resource.name()},
            Finding(absl::StrCat(resource.name(), " on ", node), v1::ANSWER_NO,
                    "the instance is running, but no load balancer in the description has a server for this node")));
      }
      const auto host = view.nodes.find(node);
      if (host == view.nodes.end()) continue;
      findings.push_back(JudgeInstance(host->second, resource, since));
      if (findings.back().passed() != v1::ANSWER_NO) continue;
      const std::string release = LatelyRolledOut(view, resource.name());
      if (release.empty()) continue;
      if (MayStillBeStarting(host->second, resource)) continue;
      // The quarantine names the command that ends an unfinished deployment, which need not be a rollback.
      const v1::QuarantinedNode* const quarantine = FindQuarantine(view, node, resource.name());
      if (quarantine != nullptr && quarantine->has_new_release()) continue;
      findings.back().set_detail(absl::StrCat(findings.back().detail(), "; ", release));
    }
  }
  JudgeServedReleases(view, &findings);
  JudgeBalancers(view, since, &findings);
  for (const v1::QuarantinedNode& node : view.quarantined) {
    // Where the node's servers are out of rotation, their findings say so already.
    const bool has_servers = !ServersFor(view, node.resource(), node.node()).empty();
    if (node.has_clients() || (HasFailed(node) && (!has_servers || !node.in_rotation_at().empty()))) {
      findings.push_back(Finding("quarantine", v1::ANSWER_NO, DescribeQuarantine(node)));
    }
  }
  return findings;
}

v1::Answer Overall(const std::vector<v1::VerifyFinding>& findings) {
  v1::Answer overall = v1::ANSWER_YES;
  for (const v1::VerifyFinding& finding : findings) overall = Both(overall, finding.passed());
  return overall;
}

std::vector<OverdueLease> OverdueLeases(const ClusterView& view, absl::Time now) {
  std::vector<OverdueLease> overdue;
  const auto look = [&](const HostView& host, const v1::LeaseFact& lease) {
    const bool is_over = lease.has_ends_at() && FromProto(lease.ends_at()) + kOverdue < now;
    if (host.connected && is_over) overdue.push_back({host.host, lease});
  };
  for (const auto& [name, host] : view.nodes) {
    for (const v1::LeaseFact& lease : host.report.leases()) {
      // Leases on servers are listed with their load balancer.
      if (!absl::StartsWith(lease.kind(), "lb-")) look(host, lease);
    }
  }
  for (const auto& [name, host] : view.load_balancers) {
    for (const v1::LeaseFact* const lease : LeasesOnServers(view, host)) look(host, *lease);
  }
  return overdue;
}

std::string TroubleOf(const ClusterView& view) {
  for (const v1::VerifyFinding& finding : JudgeCluster(view, absl::InfinitePast())) {
    if (finding.passed() != v1::ANSWER_YES) return absl::StrCat(finding.subject(), ": ", finding.detail());
  }
  return "";
}

}  // namespace jettyfleet
