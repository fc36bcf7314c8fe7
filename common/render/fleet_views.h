// Clusters, their nodes and their load balancers as text, for terminals and the page. All of it is pure.
#ifndef JETTYFLEET_COMMON_RENDER_FLEET_VIEWS_H_
#define JETTYFLEET_COMMON_RENDER_FLEET_VIEWS_H_

#include <google/protobuf/repeated_ptr_field.h>

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/render/text.h"
#include "proto/check.pb.h"
#include "proto/description.pb.h"
#include "proto/fleet.pb.h"
#include "proto/notice.pb.h"
#include "proto/route.pb.h"
#include "proto/schedule.pb.h"
#include "proto/standby.pb.h"

namespace jettyfleet {

// Findings of a check in words, which every view of them shares.

using Findings = google::protobuf::RepeatedPtrField<v1::Finding>;

// What stands before the first dot of an id: "ports" of "ports.bound".
std::string AreaOf(absl::string_view id);

// "fatal", "warning", "info"; "unknown severity" of a later version's.
const char* SeverityName(v1::Severity severity);

// "ports.bound, jetty, node-01 node-02": which check, and about what.
std::string SubjectOf(const v1::Finding& finding);

// It is neither silenced nor a mere remark.
bool Counts(const v1::Finding& finding);

// YES: all that count passed. NO: one of them did not. Else one of them is unknown.
v1::Answer PassedOf(const Findings& findings);

// "silenced until 2026-12-31: REASON", or "lowered until ..."; empty: judged as usual.
std::string SilenceOf(const v1::Finding& finding);

// Findings of `check`, and the list of checks.

// What did not pass comes first, by severity, with its evidence host beside host and what to do; then what is silenced.
// What passed is counted, and with `all` listed too.
std::string RenderCheck(const v1::CheckReport& report, bool all, bool colour);

// What is otherwise than in the report before, with the time; empty: nothing. Evidence alone is no news: free space and
// the like are never twice the same.
std::string RenderCheckChanges(const v1::CheckReport& before, const v1::CheckReport& now, bool colour);

// One line each.
std::string RenderCheckList(const v1::ListChecksResponse& checks, bool colour);

// All that is to be said of one.
std::string RenderCheckText(const v1::CheckText& check);

// JUnit's XML, one test case for each finding: failed is a failure, unknown an error, silenced skipped. What is only
// info counts as passed, and is said in the test case's output.
std::string RenderCheckJunit(const v1::CheckReport& report);

// `jettyfleet clusters`: one line for each cluster, which says what it is, how it is, and what runs on it.

std::vector<Cell> ClusterRow(const v1::ClusterStatus& cluster);
Table ClustersTable(const v1::GetStatusResponse& response);
std::string RenderClusters(const v1::GetStatusResponse& response, bool colour);

// One node's facts in `jettyfleet status`, a cell at a time.

// "up", or for how long it has been away.
Cell AgentCell(const v1::HostStatus& host, absl::Time now);

// Whether the cluster counts the node as a member: by the DC's own view, else by any node that is connected.
Cell OnlineCell(const v1::ClusterStatus& cluster, const std::string& node);

// `unit` ends in ".service".
Cell UnitCell(const v1::HostStatus& host, const std::string& unit);

// All ports of one resource: "8080", "8080 closed", "8080 by other", "?".
Cell PortsCell(const v1::HostStatus& host, const std::string& resource);

Cell HttpCell(const v1::HostStatus& host, const std::string& resource);

// The node's servers in every described backend of the resource; "-" where there is none.
Cell LoadBalancerCell(const v1::ClusterStatus& cluster, const std::string& node, const std::string& resource);

// Returns the version that the health page shows, else the one that jettyfleet has deployed, else "unknown".
Cell VersionCell(const v1::HostStatus& host, const std::string& resource);

// "DC", "standby", leases in force and the like.
std::string NodeNotes(const v1::ClusterStatus& cluster, const v1::HostStatus& host);

// `jettyfleet status`.

// Its parts, for other ways of showing them.
Table NodesTable(const v1::ClusterStatus& cluster);
Table LoadBalancersTable(const v1::ClusterStatus& cluster);
// "healthy", or "as planned" where all that is wrong comes of nodes that an operation keeps out of service.
Cell ClusterHealth(const v1::ClusterStatus& cluster);
// Those nodes, one line each.
std::vector<std::string> PlannedLines(const v1::ClusterStatus& cluster);
// Returns a line for each node in quarantine, which says why, and what its load balancers do.
std::vector<std::string> QuarantinedLines(const v1::ClusterStatus& cluster);
struct LabelledLine {
  std::string label;
  std::string text;
  Tone tone = Tone::kPlain;
};
// Returns the lines that say what became of the latest rollouts, which release runs where, and which command helps.
std::vector<LabelledLine> ReleaseLines(const v1::ClusterStatus& cluster);
// Returns the lines that precede a rollback: the cluster, and which release each node has and gets.
std::string RenderRollbackStart(const v1::RollbackRolloutResponse& rollback);
// What is wrong and not planned, of which people have to know first.
std::vector<std::string> Troubles(const v1::ClusterStatus& cluster);
// Failed actions, and units with the last lines of their journal; one or several lines, or nothing.
std::string RenderFailures(const v1::ClusterStatus& cluster, bool colour);

// The status shows "?" for what an agent that is not connected reported last.
std::string RenderStatus(const v1::GetStatusResponse& response, bool colour);

// The shorter answers: discover, apply, verify, restore.

std::string RenderDiscovery(const v1::DiscoverResponse& response, bool colour);
// One line, with its line break.
std::string RenderApplyProgress(const v1::ApplyProgress& progress, bool colour);
std::string RenderVerification(const v1::VerifyResponse& response, bool colour);
std::string RenderRestoration(const v1::RestoreResponse& response, bool colour);

std::string RenderPlan(const v1::PlanResponse& response, bool colour);

// `route show` and the lines of changes of the load balancers.

std::string RenderRoute(const v1::RouteShowResponse& response, bool colour);
// One line, with its line break.
std::string RenderRouteProgress(const v1::RouteProgress& progress, bool colour);

// `route render haproxy`.

// The backends of one load balancer, for HAProxy 2.6 and later; the same text for the same description. `host` empty:
// the one text that all load balancers share. `description` has passed ValidateDescription.
//
// InvalidArgument: there is no such load balancer, they differ and none is named, a worker name cannot be told from a
// node's, or sessions without affinity would be lost.
absl::StatusOr<std::string> RenderHaproxy(const v1::ClusterDescription& description, const std::string& host);
// Returns the same without the comments on HAProxy's unit.
absl::StatusOr<std::string> RenderHaproxyBackends(const v1::ClusterDescription& description, const std::string& host);

// Schedules, their openings, and who was told.

// By whom, why, until when, and what ends it.
std::string PauseText(const v1::SchedulePause& pause, const std::string& cluster = "");
// Why it does not simply wait for its next opening; none: it does.
std::vector<Cell> ScheduleNotes(const v1::ScheduleStatus& schedule);

std::string RenderSchedules(const v1::ListSchedulesResponse& schedules, bool colour);
std::string RenderOpenings(const v1::ListOpeningsResponse& openings, bool colour);
std::string RenderNoticeAnswer(const v1::NoticeAnswer& answer, bool colour);

// On which host the coordinator runs, and whether another one could take over, for `status` and the page.

// One line; empty where there has only ever been one host.
std::string CoordinatorHostsText(const v1::GetCoordinatorHostsResponse& hosts);

// "ops-02 went on after 12s", or why it did not; of one that has ended.
std::string TakeoverText(const v1::Takeover& takeover);

// Says whether a check port is open, and whether anybody asks it.
Cell CheckPortCell(const v1::LbServerFact& port);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_FLEET_VIEWS_H_
