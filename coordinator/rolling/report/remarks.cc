#include "coordinator/rolling/report/remarks.h"

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "common/result_codes.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/leases.h"
#include "coordinator/rolling/model/applications.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/traffic_window.h"
#include "coordinator/rolling/repair/repair.h"
#include "coordinator/rolling/rollout/continuation.h"
#include "coordinator/rolling/rollout/kept_out.h"
#include "coordinator/rolling/rollout/rollout.h"
#include "coordinator/rolling/smoke/smoke_progress.h"

namespace jettyfleet {
namespace {

using RemarkList = std::vector<v1::Remark>;

// Adds a remark whose text is the concatenation of `pieces`, unless that is empty.
template <typename... Pieces>
void AppendRemark(RemarkList* remarks, v1::RemarkCode code, const Pieces&... pieces) {
  std::string text = absl::StrCat(pieces...);
  if (!text.empty()) remarks->push_back(MakeRemark(code, std::move(text)));
}

std::string FormatOccurrences(int count) { return absl::StrCat(count, count == 1 ? " time" : " times"); }

const char* ExplainLostSessions(const Operation& operation, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  const bool has_store = resource != nullptr &&
                         resource->sessions().store() != v1::SessionsDescription::STORE_UNSPECIFIED &&
                         resource->sessions().store() != v1::SessionsDescription::STORE_MEMORY;
  return has_store ? "The description names a session store; check that every node could reach it"
                   : "Without a session store, Jetty keeps sessions in memory, so they are lost when their node "
                     "leaves, and all the time if the load balancer has no affinity, even if no request fails";
}

void RemarkOnTestTraffic(const Operation& operation, const ClusterView& view, const v1::TrafficSummary& traffic,
                         RemarkList* remarks) {
  const bool has_lost_sessions = traffic.sessions_lost() + traffic.sessions_regressed() > 0;
  if (view.description.traffic().url().empty() && view.description.resources_size() <= 1) {
    AppendRemark(
        remarks, v1::REMARK_CODE_NO_TEST_TRAFFIC,
        "no traffic was sent, because the description has no traffic.url, so the effect on clients is unknown");
  } else if (TrafficOf(view.description, operation.spec.resource()).traffic.url().empty()) {
    AppendRemark(
        remarks, v1::REMARK_CODE_NO_TEST_TRAFFIC, "no traffic was sent to ", operation.spec.resource(),
        ", because the description has no 'traffic' for this resource, so the effect on its clients is unknown");
  } else if (operation.Touched() && !KeepsNoSessions(operation, view) && (has_lost_sessions || operation.resumes > 0)) {
    AppendRemark(
        remarks, v1::REMARK_CODE_SESSIONS, "sessions: ", traffic.sessions_kept(), " kept, ", traffic.sessions_moved(),
        " moved, ", traffic.sessions_regressed(), " regressed, ", traffic.sessions_lost(), " lost. ",
        has_lost_sessions ? ExplainLostSessions(operation, view)
                          : "It is unknown whether sessions created before the coordinator's restart survived");
  }
  if (IncludesRepairs(operation) && traffic.failures() > 0) {
    AppendRemark(remarks, v1::REMARK_CODE_FAILURES_DURING_REPAIR, traffic.failures(),
                 traffic.failures() == 1 ? " request" : " requests",
                 operation.policy.release == Policy::Release::kPrevious
                     ? " failed before all nodes had their previous archive back"
                     : " failed; those before all nodes were serving again do not count against the budget");
  }
  for (const NodeRun& run : operation.visits) {
    const bool was_not_drained =
        run.entered.contains(v1::NODE_STEP_MAINT) && !run.entered.contains(v1::NODE_STEP_DRAIN);
    const bool had_no_clients = was_not_drained || run.health == v1::NODE_HEALTH_SICK || !HadInstance(operation, run);
    if (!had_no_clients)
      AppendRemark(remarks, v1::REMARK_CODE_NODE_NOT_MEASURED, NotMeasured(run.node, run.report.baseline()));
  }
}

void RemarkOnPredictions(const Operation& operation, RemarkList* remarks) {
  for (const NodeRun& run : operation.visits) {
    if (!run.predicted.has_value()) continue;
    if (!run.predicted->error().empty()) {
      AppendRemark(remarks, v1::REMARK_CODE_NOT_PREDICTED, "Pacemaker's reaction on ", run.node,
                   " could not be predicted: ", run.predicted->error());
    } else if (!run.predicted->has_on_return()) {
      AppendRemark(remarks, v1::REMARK_CODE_NOT_PREDICTED, "Pacemaker's reaction to the return of ", run.node,
                   " was not predicted, because the DC's agent is older than the coordinator; update the agent");
    }
  }
}

void RemarkOnMonitoringGaps(const Operation& operation, const v1::TrafficSummary& traffic, RemarkList* remarks) {
  if (operation.resumes > 0) {
    AppendRemark(remarks, v1::REMARK_CODE_COORDINATOR_RESTARTED, "the coordinator was restarted during the operation (",
                 FormatOccurrences(operation.resumes),
                 "), so the traffic counts omit the requests sent before the restart");
  }
  if (operation.alerts_unwatched.has_value()) remarks->push_back(UnwatchedAlertsRemark(*operation.alerts_unwatched));
  if (operation.cut_offs > 0) {
    AppendRemark(remarks, v1::REMARK_CODE_COORDINATOR_CUT_OFF,
                 "the coordinator lost its connections to all agents during the operation (",
                 FormatOccurrences(operation.cut_offs), "); check its host's network");
  }
  if (traffic.stood_still_ms() > 0) {
    AppendRemark(remarks, v1::REMARK_CODE_COORDINATOR_STALLED, "the coordinator was paused for ",
                 absl::FormatDuration(absl::Seconds((traffic.stood_still_ms() + 500) / 1000)),
                 " (its process was stopped, or its host paused), so no requests were sent, and the effect on clients "
                 "is unknown");
  }
}

void RemarkOnRouting(const Operation& operation, const ClusterView& view, RemarkList* remarks) {
  AppendRemark(remarks, v1::REMARK_CODE_NOT_DRAINED, UnseenBalancer(view.description, operation.spec.resource()));
  if (view.description.load_balancers().empty()) {
    AppendRemark(remarks, v1::REMARK_CODE_NOT_DRAINED, "the description has no load balancers, so nothing was drained");
  } else if (!IsBalanced(view.description, operation.spec.resource())) {
    AppendRemark(remarks, v1::REMARK_CODE_NOT_DRAINED, "the description has no load balancer for ",
                 operation.spec.resource(), ", so it was not drained");
  }
  for (const auto& [host, record] : view.hosts_out) {
    if (view.nodes.contains(host)) continue;
    AppendRemark(remarks, v1::REMARK_CODE_NOT_DRAINED, "load balancer ", host,
                 " is marked as out of service, so its servers were not drained");
  }
  for (const NodeRun& run : operation.visits) {
    if (run.HasReached(v1::NODE_STEP_DRAIN_UNVERIFIED)) {
      AppendRemark(remarks, v1::REMARK_CODE_DRAIN_NOT_VERIFIED, "the drain of ", run.node,
                   " was not verified, because its agent did not report whether requests still arrived; the agent may "
                   "be too old, or lack CAP_NET_RAW");
    }
    for (const v1::AddressMove& move : run.report.addresses()) {
      const std::string took = absl::FormatDuration(absl::Trunc(FromProto(move.away()), absl::Milliseconds(100)));
      AppendRemark(remarks, v1::REMARK_CODE_ADDRESS_MOVED, move.resource(), " (", move.address(),
                   "), the address that clients connect to, ", move.has_away() ? "moved off " : "was due to move off ",
                   run.node, " before the node was drained",
                   move.has_away() ? absl::StrCat("; the move took ", took) : "");
    }
  }
}

// Returns true if the lease was removed from the CIB once, and then had to be removed again.
bool HasReappearedInCib(const Lease& lease) {
  return lease.in_cib() && absl::c_any_of(lease.undos, [&lease](const IssuedAction* undo) {
           return undo != lease.undos.back() &&
                  (undo->Answered(v1::ActionResult::OUTCOME_DONE) || undo->result.written_back());
         });
}

void RemarkOnCluster(const Operation& operation, RemarkList* remarks) {
  for (const NodeRun& run : operation.visits) {
    if (run.instance_went_to.empty()) continue;
    AppendRemark(remarks, v1::REMARK_CODE_INSTANCE_MOVED, "the instance that moved off ", run.node, " stayed on ",
                 run.instance_went_to);
  }
  for (const NodeRun& run : operation.visits) {
    if (!run.report.restarted_by_systemd()) continue;
    AppendRemark(remarks, v1::REMARK_CODE_RESTARTED_BY_SYSTEMD, "on ", run.node,
                 ", systemd restarted the instance before Pacemaker noticed, because the unit sets Restart=. This "
                 "drill therefore does not show how the cluster recovers the instance");
  }
  for (const Lease& lease : LeasesOf(operation)) {
    if (!HasReappearedInCib(lease)) continue;
    AppendRemark(remarks, v1::REMARK_CODE_LEASE_REAPPEARED, lease.id,
                 " reappeared in the CIB and had to be removed a second time: a pcs command may have written back an "
                 "older copy of the configuration");
  }
}

void RemarkOnChangesElsewhere(const Operation& operation, RemarkList* remarks) {
  std::set<std::string> texts;
  const auto add_findings = [&texts](const std::optional<v1::AuditEnded>& audit) {
    if (!audit.has_value()) return;
    for (const v1::AuditFinding& finding : audit->findings()) {
      if (!finding.is_elsewhere()) continue;
      texts.insert(absl::StrCat(finding.node(), finding.node().empty() ? "" : ": ", finding.text()));
    }
  };
  for (const NodeRun& run : operation.visits) add_findings(run.audit);
  add_findings(operation.audit);
  for (const std::string& text : texts) AppendRemark(remarks, v1::REMARK_CODE_CHANGE_ELSEWHERE, "meanwhile, ", text);
  for (const auto& [node, count] : operation.postponements) {
    AppendRemark(remarks, v1::REMARK_CODE_CHANGE_ELSEWHERE, node, " was postponed ", FormatOccurrences(count),
                 " because of trouble elsewhere; 'jettyfleet events' has the reason");
  }
}

// Returns true if the new release has a version, but the description does not say where the application shows it.
bool IsVersionUnverifiable(const Operation& operation, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  return operation.policy.changes_release() && resource != nullptr && resource->health().version().empty() &&
         !VersionToServe(operation.spec.rollout(), *resource).empty();
}

void RemarkOnOutcome(const Operation& operation, v1::OperationState outcome, const ClusterView& view,
                     RemarkList* remarks) {
  for (const std::string& text : KeptOutRemarks(operation, view.description))
    AppendRemark(remarks, v1::REMARK_CODE_NODE_KEPT_OUT, text);
  if (outcome == v1::OPERATION_STATE_PASSED && IsVersionUnverifiable(operation, view)) {
    AppendRemark(remarks, v1::REMARK_CODE_VERSION_NOT_VERIFIED,
                 "the running release was not verified over HTTP, because the description has no health.version");
  }
  const v1::Consequence& consequence = ConsequenceOf(operation);
  const bool has_failed = outcome == v1::OPERATION_STATE_FAILED;
  if (has_failed && operation.policy.release == Policy::Release::kNew && consequence.blame() != v1::BLAME_CHANGE) {
    AppendRemark(remarks, v1::REMARK_CODE_NOT_BLAMED,
                 "the release is not recorded as failed, because nothing shows that it is the cause");
  }
  if (has_failed && consequence.omits_rollback()) {
    AppendRemark(
        remarks, v1::REMARK_CODE_ROLLBACK_OMITTED,
        "the changed nodes are not rolled back, because they were not serving with the previous release either");
  } else if (std::optional<v1::Remark> next = PauseRemark(operation, outcome)) {
    remarks->push_back(*std::move(next));
  }
}

}  // namespace

std::vector<v1::Remark> Remarks(const Operation& operation, v1::OperationState outcome, const ClusterView& view,
                                const v1::TrafficSummary& traffic) {
  if (!operation.policy.affects_clients) return ReleaseRemarks(operation);
  RemarkList remarks;
  RemarkOnTestTraffic(operation, view, traffic, &remarks);
  RemarkOnPredictions(operation, &remarks);
  RemarkOnMonitoringGaps(operation, traffic, &remarks);
  RemarkOnRouting(operation, view, &remarks);
  RemarkOnCluster(operation, &remarks);
  RemarkOnChangesElsewhere(operation, &remarks);
  for (v1::Remark& remark : SmokeTestRemarks(operation, view.description)) remarks.push_back(std::move(remark));
  for (v1::Remark& remark : ReleaseRemarks(operation)) remarks.push_back(std::move(remark));
  RemarkOnOutcome(operation, outcome, view, &remarks);
  return remarks;
}

v1::Remark UnwatchedAlertsRemark(const v1::AlertsUnwatched& unwatched) {
  return MakeRemark(v1::REMARK_CODE_ALERTS_NOT_WATCHED,
                    absl::StrCat("alerts were not watched for part of the operation: ", unwatched.problem()));
}

bool KeepsNoSessions(const Operation& operation, const ClusterView& view) {
  const v1::ResourceDescription* const resource = FindResource(view, operation.spec.resource());
  return resource != nullptr && resource->sessions().store() == v1::SessionsDescription::STORE_NONE;
}

}  // namespace jettyfleet
