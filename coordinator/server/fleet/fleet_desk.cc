#include "coordinator/server/fleet/fleet_desk.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "common/deployments.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/safeguards.h"
#include "coordinator/fleet/client_counts.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/view.h"
#include "coordinator/plan/planner.h"
#include "coordinator/releases/node_release.h"
#include "coordinator/releases/release_status.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rpc/grpc_status.h"
#include "coordinator/verify/arrival_counts.h"
#include "coordinator/verify/judge.h"
#include "coordinator/verify/planned.h"
#include "coordinator/verify/reach.h"
#include "coordinator/verify/server_counters.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {
namespace {

void AddHost(const HostView& host, bool summary, v1::HostStatus* status) {
  status->set_host(host.host);
  status->set_connected(host.connected);
  if (summary) return;
  if (host.connected_at != absl::InfinitePast()) *status->mutable_connected_at() = ToProto(host.connected_at);
  if (host.last_heard_at != absl::InfinitePast()) *status->mutable_last_heard_at() = ToProto(host.last_heard_at);
  status->set_boot_id(host.boot_id);
  status->set_restart_sequence(host.restart_sequence);
  status->set_version(host.version);
  if (host.certificate_ends_at != absl::InfiniteFuture()) {
    *status->mutable_certificate_ends_at() = ToProto(host.certificate_ends_at);
    status->set_certificate_problem(host.certificate_problem);
  }
  status->mutable_warnings()->Assign(host.warnings.begin(), host.warnings.end());
  *status->mutable_report() = host.report;
}

v1::ApplicationStatus StatusOfApplication(const ClusterView& view, const v1::ResourceDescription& resource,
                                          absl::Time now) {
  v1::ApplicationStatus application;
  application.set_resource(resource.name());
  application.set_expected_nodes(InstancesExpected(view.description, resource, view));
  if (const HostView* const dc = DcView(view)) {
    for (const std::string& node : NodesWithInstance(view, resource)) {
      if (TakesClients(view, dc->report.cluster(), resource, node, absl::InfinitePast())) application.add_serving(node);
    }
  }
  AddClientCounts(view, now, &application);
  return application;
}

// All but the operation that holds it. `summary`: of hosts only whether they are connected, of the description only the
// labels.
v1::ClusterStatus StatusOf(const ClusterView& view, bool summary, absl::Time now) {
  v1::ClusterStatus status;
  status.set_cluster(view.cluster);
  *status.mutable_as_of() = ToProto(now);
  // What each host last said; a host that is not connected is unknown whatever it said.
  const std::vector<v1::VerifyFinding> findings = JudgeCluster(view, absl::InfinitePast());
  status.set_healthy(Overall(findings));
  const std::map<std::string, Absence> absent = PlannedAbsences(view, now);
  for (const auto& [node, absence] : absent) {
    v1::PlannedAbsence* const planned = status.add_planned();
    planned->set_node(node);
    planned->set_operation(absence.operation);
    if (absence.until != absl::InfiniteFuture()) *planned->mutable_until() = ToProto(absence.until);
  }
  for (const v1::VerifyFinding& finding : findings) {
    if (finding.passed() == v1::ANSWER_YES) continue;
    const std::string problem = absl::StrCat(finding.subject(), ": ", finding.detail());
    status.add_problems(problem);
    if (finding.kind() == v1::VerifyFinding::KIND_RELEASES) status.add_release_problems(problem);
    if (!IsPlanned(view, finding, absent)) status.add_unplanned_problems(problem);
  }
  *status.mutable_quarantined() = {view.quarantined.begin(), view.quarantined.end()};
  status.set_dc(QuorateDc(view));
  status.set_quorum(findings.front().passed());
  for (const auto& [node, host] : view.nodes) {
    if (host.connected || !HasLeft(view, node)) AddHost(host, summary, status.add_nodes());
  }
  for (const auto& [balancer, host] : view.load_balancers) AddHost(host, summary, status.add_load_balancers());
  *status.mutable_passed_drills() = {view.passed_drills.begin(), view.passed_drills.end()};
  if (summary) {
    status.mutable_description()->set_cluster(view.description.cluster());
    *status.mutable_description()->mutable_labels() = view.description.labels();
  } else {
    *status.mutable_description() = view.description;
    for (const v1::ResourceDescription& resource : view.description.resources()) {
      *status.add_applications() = StatusOfApplication(view, resource, now);
    }
  }
  return status;
}

// The names of the `most` that are worst off, in that order, and how the others are.
std::vector<std::string> WorstOf(const std::map<std::string, ClusterView>& clusters,
                                 const FleetDesk::ClusterFilter& may_look_at, std::size_t most, absl::Time now,
                                 v1::FleetCount* count) {
  enum class Urgency { kUnhealthy, kUnknown, kUnfinished, kPlanned, kHealthy };
  std::vector<std::pair<Urgency, std::string>> ranked;
  for (const auto& [name, view] : clusters) {
    if (!may_look_at(name)) continue;
    const v1::Answer healthy = Overall(JudgeCluster(view, absl::InfinitePast()));
    const bool is_planned = healthy != v1::ANSWER_YES && UnplannedTroubleOf(view, now).empty();
    if (healthy == v1::ANSWER_YES) {
      count->set_healthy(count->healthy() + 1);
    } else if (healthy == v1::ANSWER_NO) {
      count->set_unhealthy(count->unhealthy() + 1);
      count->set_planned_unhealthy(count->planned_unhealthy() + is_planned);
    } else {
      count->set_unknown(count->unknown() + 1);
      count->set_planned_unknown(count->planned_unknown() + is_planned);
    }
    Urgency urgency = is_planned ? Urgency::kPlanned : Urgency::kHealthy;
    if (absl::c_any_of(ReleaseStatusesOf(view, /*is_operation_paused=*/false), IsUnfinished))
      urgency = Urgency::kUnfinished;
    if (healthy != v1::ANSWER_YES && !is_planned)
      urgency = healthy == v1::ANSWER_NO ? Urgency::kUnhealthy : Urgency::kUnknown;
    ranked.emplace_back(urgency, name);
  }
  std::sort(ranked.begin(), ranked.end());
  ranked.resize(std::min(ranked.size(), most));
  std::vector<std::string> names;
  for (auto& [rank, name] : ranked) names.push_back(std::move(name));
  return names;
}

// One request for the status must not wake the load balancers of an entire fleet.
constexpr int kMaxClustersWithClients = 10;

// Verifications that ask at the same time.
constexpr std::size_t kMostAsking = 8;

}  // namespace

absl::Status FleetDesk::Open() {
  absl::StatusOr<std::vector<v1::ClusterDescription>> stored = store_.Descriptions();
  if (!stored.ok()) return stored.status();
  for (const v1::ClusterDescription& description : *stored) registry_.SetDescription(description);
  return absl::OkStatus();
}

absl::Status FleetDesk::Outrank(const std::string& cluster) {
  uint64_t obeyed = 0;
  for (const auto& [node, host] : registry_.Find(cluster)->nodes) obeyed = std::max(obeyed, host.obeys_epoch);
  if (obeyed == 0) return absl::OkStatus();
  const absl::StatusOr<uint64_t> epoch = store_.RaiseEpoch(obeyed);
  if (!epoch.ok()) return epoch.status();
  registry_.set_epoch(*epoch);
  LogWarning(absl::StrCat("takeover: the epoch is now ", *epoch));
  return absl::OkStatus();
}

absl::Status FleetDesk::GetStatus(const ClusterFilter& may_look_at, const v1::GetStatusRequest& request,
                                  v1::GetStatusResponse* response) {
  std::string only;
  if (!request.cluster().empty()) {
    if (const absl::Status found = registry_.Resolve(request.cluster(), &only); !found.ok()) return found;
  }
  response->set_coordinator(coordinator_uuid_);
  response->set_epoch(registry_.epoch());
  const auto& clusters = registry_.clusters();
  if (!clusters.empty() && registry_.certificate_end() != absl::InfiniteFuture()) {
    *response->mutable_certificate_ends_at() = ToProto(registry_.certificate_end());
  }
  for (const std::string& trouble : registry_.coordinator_troubles()) response->add_troubles(trouble);
  for (const std::string& warning : registry_.coordinator_warnings()) response->add_warnings(warning);
  for (const Safeguard& safeguard : Safeguards()) response->add_safeguards(safeguard.field);
  *response->mutable_coordinator_hosts() = hosts_();
  const absl::Status added = AddClusters(may_look_at, request, only, response);
  if (added.ok() && request.with_clients()) RequestClientCounts(response);
  return added;
}

void FleetDesk::RequestClientCounts(v1::GetStatusResponse* response) {
  if (response->clusters_size() > kMaxClustersWithClients) return;
  v1::Observe observe;
  observe.set_lb_servers(true);
  for (v1::ClusterStatus& cluster : *response->mutable_clusters()) {
    for (const std::string& host : HostsWithOutdatedCounts(*registry_.Find(cluster.cluster()), clock_.WallNow())) {
      agents_.Observe(cluster.cluster(), host, observe);
      cluster.set_awaits_clients(true);
    }
  }
}

absl::Status FleetDesk::AddClusters(const ClusterFilter& may_look_at, const v1::GetStatusRequest& request,
                                    const std::string& only, v1::GetStatusResponse* response) {
  const auto& clusters = registry_.clusters();
  std::size_t bytes = 0;
  const auto add = [&](const std::string& name, const ClusterView& view) {
    v1::ClusterStatus& status = *response->add_clusters();
    status = StatusOf(view, request.summary(), clock_.WallNow());
    status.set_running_operation(claims_.HolderOf(name));
    status_filler_(request, view, &status);
    bytes += status.ByteSizeLong();
  };
  if (!only.empty()) {
    add(only, clusters.at(only));
    return absl::OkStatus();
  }
  if (request.worst() > 0) {
    for (const std::string& name :
         WorstOf(clusters, may_look_at, request.worst(), clock_.WallNow(), response->mutable_count())) {
      if (bytes < kPageBytes) add(name, clusters.at(name));
    }
    return absl::OkStatus();
  }
  for (auto next = clusters.upper_bound(request.after()); next != clusters.end(); ++next) {
    if (request.in_pages() && bytes >= kPageBytes) {
      response->set_next(std::prev(next)->first);
      break;
    }
    add(next->first, next->second);
    if (!request.in_pages() && bytes > kLongestAnswerBytes) {
      return absl::OutOfRangeError(
          absl::StrCat("the fleet has ", clusters.size(),
                       " clusters, too many for this version of the client; name one cluster, or update the client"));
    }
  }
  return absl::OkStatus();
}

void FleetDesk::Discover(const v1::DiscoverRequest& request, v1::DiscoverResponse* response, Done done) {
  std::string cluster;
  if (const absl::Status found = registry_.Resolve(request.cluster(), &cluster); !found.ok()) return done(found);
  look_.Everywhere(cluster, [this, cluster, response, done = std::move(done)](absl::Time since) {
    agents_.FindApplications(cluster, [this, cluster, since, response, done](const JavaUnits& java) {
      FinishDiscover(cluster, since, java, response);
      done(absl::OkStatus());
    });
  });
}

void FleetDesk::FinishDiscover(const std::string& cluster, absl::Time since, const JavaUnits& java,
                               v1::DiscoverResponse* response) const {
  const ClusterView& view = *registry_.Find(cluster);
  response->set_cluster(cluster);
  std::map<std::string, std::vector<std::string>> nodes_of_unit;
  for (const auto& [node, host] : view.nodes) {
    if (!host.connected) {
      response->add_remarks(absl::StrCat(node, ": its agent is not connected, so its units are unknown"));
      continue;
    }
    if (const std::string& error = host.report.unit_list_error(); !error.empty()) {
      response->add_remarks(absl::StrCat(node, ": its units could not be listed (", error, "); try again"));
    }
    std::map<std::string, v1::UnitFact> units;
    if (java.contains(node)) {
      units = java.at(node);
    } else {
      response->add_remarks(absl::StrCat(node, ": its agent did not report its JVMs in time; try again"));
    }
    for (const v1::UnitFact& unit : host.report.units()) units.emplace(unit.unit(), unit);
    for (const auto& [name, unit] : units) {
      // A bare template is not something that runs.
      if (unit.load_state() == "not-found" || absl::StrContains(unit.unit(), "@.")) continue;
      v1::DiscoveredUnit* const found = response->add_units();
      found->set_node(node);
      *found->mutable_unit() = unit;
      // Any other JVM may be meant to run outside the cluster, and is not seen where it is stopped.
      if (FindBy(host.report.units(), &v1::UnitFact::unit, name) == nullptr) continue;
      nodes_of_unit[unit.unit()].push_back(node);
      if (unit.unit_file_state() == "enabled") {
        response->add_remarks(absl::StrCat(
            node, ": ", unit.unit(),
            " is enabled at boot, so systemd would start it outside Pacemaker's control; run 'systemctl disable ",
            unit.unit(), "'"));
      }
    }
  }
  for (const auto& [unit, nodes] : nodes_of_unit) {
    if (nodes.size() != view.nodes.size()) {
      response->add_remarks(absl::StrCat(unit, " exists only on ", absl::StrJoin(nodes, ", ")));
    }
  }
  const std::string dc = QuorateDc(view);
  if (dc.empty()) {
    response->add_remarks("no DC with quorum is known, so the cluster's resources cannot be listed");
  } else {
    const HostView& host = view.nodes.at(dc);
    *response->mutable_resources() = host.report.cib().primitives();
    if (host.fresh.cib < since) {
      response->add_remarks(absl::StrCat(
          "the list of resources dates from ",
          host.fresh.cib == absl::InfinitePast()
              ? "some earlier time"
              : absl::StrCat(absl::FormatDuration(absl::Trunc(since - host.fresh.cib, absl::Seconds(1))), " ago"),
          ", because the DC ", dc, " did not read its CIB in time"));
    }
  }
}

void FleetDesk::Verify(const v1::VerifyRequest& request, v1::VerifyResponse* response, Done done) {
  std::string cluster;
  if (const absl::Status found = registry_.Resolve(request.cluster(), &cluster); !found.ok()) return done(found);
  if (const ClusterView& view = *registry_.Find(cluster); CountsOnNodes(view))
    agents_.ObserveArrivals(view, clock_.WallNow());
  look_.Everywhere(cluster, [this, cluster, response, done = std::move(done)](absl::Time since) mutable {
    FinishVerify(cluster, since, response, std::move(done));
  });
}

void FleetDesk::AwaitBalancers(const std::string& cluster, absl::Time since, FreshLook::Done done) {
  // The clock may have been set back meanwhile.
  since = std::min(since, clock_.WallNow());
  const ClusterView& view = *registry_.Find(cluster);
  bool waiting = CountsOnNodes(view) && agents_.ObserveArrivals(view, since);
  for (const auto& [name, host] : view.load_balancers) {
    waiting |= agents_.ObserveBalancer(cluster, name, host, since);
  }
  if (!waiting || clock_.WallNow() >= since + kServerCountersTimeout) return done(since);
  core_.PostAfter(absl::Milliseconds(20), [this, cluster, since, done] { AwaitBalancers(cluster, since, done); });
}

void FleetDesk::FinishVerify(const std::string& cluster, absl::Time since, v1::VerifyResponse* response, Done done) {
  const ClusterView& view = *registry_.Find(cluster);
  std::vector<v1::VerifyFinding> findings = JudgeCluster(view, since);
  const auto finish = [response, cluster, done = std::move(done)](std::vector<v1::VerifyFinding> all) {
    response->set_cluster(cluster);
    response->set_passed(Overall(all));
    for (v1::VerifyFinding& finding : all) *response->add_findings() = std::move(finding);
    done(absl::OkStatus());
  };
  std::vector<ReachQuestion> questions = ReachQuestions(view);
  if (questions.empty() || asking_.size() >= kMostAsking) {
    for (const ReachQuestion& question : questions) {
      v1::VerifyFinding unknown;
      unknown.set_subject(absl::StrCat("traffic through ", question.traffic.url()));
      unknown.set_detail("not measured, because too many verifications are running; try again");
      findings.push_back(std::move(unknown));
    }
    return finish(std::move(findings));
  }
  const auto ask = [questions](const std::atomic<bool>& stop) {
    std::vector<ReachAnswer> answers;
    for (const ReachQuestion& question : questions) answers.push_back(AskUntilAllAnswer(question, stop));
    return answers;
  };
  const auto judge = [this, cluster, questions, findings, finish, before = ReadServerCounters(view, since),
                      began = clock_.WallNow()](const std::vector<ReachAnswer>& answers, absl::Time answered_at) {
    const ClusterView& now = *registry_.Find(cluster);
    const ServerCounters after = ReadServerCounters(now, answered_at);
    std::vector<v1::VerifyFinding> all = findings;
    for (std::size_t i = 0; i < questions.size(); ++i) {
      all.push_back(JudgeReach(questions[i], answers[i], CountResponses(now, questions[i], answers[i], before, after),
                               CountArrivals(now, questions[i], answers[i], began, answered_at)));
    }
    finish(std::move(all));
  };
  asking_.Run(ask, [this, cluster, questions, judge](const std::vector<ReachAnswer>& answers) {
    for (std::size_t i = 0; i < questions.size(); ++i) {
      if (!NeedsServerCounters(questions[i], answers[i])) continue;
      return AwaitBalancers(cluster, clock_.WallNow(), std::bind_front(judge, answers));
    }
    judge(answers, clock_.WallNow());
  });
}

}  // namespace jettyfleet
