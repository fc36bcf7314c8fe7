// Drills, rollouts and what else the journal has, as text, as HTML and for machinery. All of it is pure.
#ifndef JETTYFLEET_COMMON_RENDER_OPERATION_VIEWS_H_
#define JETTYFLEET_COMMON_RENDER_OPERATION_VIEWS_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/render/text.h"
#include "proto/action.pb.h"
#include "proto/archive.pb.h"
#include "proto/audit.pb.h"
#include "proto/fleet.pb.h"
#include "proto/journal.pb.h"
#include "proto/operation.pb.h"
#include "proto/wave.pb.h"
#include "proto/year.pb.h"

namespace jettyfleet {

// What the enumerations of operations are called on a terminal.

// Values that this program does not know are "unknown".
absl::string_view ScenarioName(v1::Scenario scenario);
Cell StateCell(v1::OperationState state);
// "waiting", "leaving", "port bound", ...
absl::string_view StepName(v1::NodeStep step);
// Returns what a node is doing in `state`, such as "opening its port". StepName returns the state's goal instead, such
// as "port bound".
absl::string_view StateActivity(v1::NodeStep state);
// Of a node whose task is under way: what it does now.
std::string StepText(const v1::NodeReport& node);

// Passed, failed, aborted or refused.
bool HasEnded(v1::OperationState state);

// Why it is in its state; of one that is paused also what it waits for.
std::string ReasonText(const v1::OperationReport& report);
// Names the row of the manual that has the rule by which the operation was stopped. It is empty if nothing stopped it.
std::string RuleText(const v1::OperationReport& report);

// "app 1.4.2", or "restart".
std::string RolloutWords(const v1::RolloutSpec& rollout);

// "rollout", or "drill".
absl::string_view OperationNoun(const v1::DrillSpec& spec);

// "evict of jetty on blue", "app 1.4.2 of jetty on blue".
std::string WhatText(const v1::DrillSpec& spec);

// Returns true for a rollout that was started with --despite-alerts. Its rollback inherits the flag, but never needs
// it.
bool PassesAlerts(const v1::DrillSpec& spec);

// From the beginning to the end, or to `now` while it runs.
std::string ElapsedText(const v1::OperationReport& report, absl::Time now);

// "stop jetty on node-02, fence node-02; on its return start jetty on node-02"; of many only how many more there are;
// "nothing". Not for an error.
std::string PredictionWords(const v1::PredictedTransition& predicted);

// One record of the coordinator's journal as one line.

// What happened, without when, where and by whom.
Cell EventWords(const v1::JournalRecord& event);

// With its line break. A kind that this program does not know is said to be so, and never left out.
std::string RenderEvent(const v1::JournalRecord& event, bool colour);

// The same for people: when and what, and who did it. Empty: a detail, such as an order to an agent or its answer.
std::string RenderBriefEvent(const v1::JournalRecord& event, bool with_cluster, bool colour);

// A running operation, node by node: as a picture that is drawn anew on a terminal, or as lines that are appended
// elsewhere.

// The whole picture. `now` is for what is still running.
std::string RenderLive(const v1::OperationReport& report, absl::Time now, bool colour);

// Returns the beginning of a line of progress, which has the time since the operation began.
std::string ProgressPrefix(const v1::OperationReport& report, absl::Time now);

// What is new in `report` since `before` (empty for the first): one line per change of a node's step or of the state,
// each with the time since the beginning. Empty when nothing that is shown has changed.
std::string RenderProgress(const v1::OperationReport& before, const v1::OperationReport& report, absl::Time now);

// `jettyfleet drill list`, newest first.
std::string RenderOperations(const v1::ListOperationsResponse& response, absl::Time now, bool colour);

// The report of a drill: what each node took and what clients felt.

// A value that was not measured is "-". `now` is for an operation that still runs.
std::string RenderReport(const v1::OperationReport& report, absl::Time now, bool colour);

// Its parts, for other ways of showing them. Times of going and of coming back; each time back counts from the
// restoration.
Table TimesTable(const v1::OperationReport& report);
// What clients felt; there is nothing in it to believe where no traffic was sent.
Table TrafficTable(const v1::OperationReport& report);
// What its table has no column for, one line each.
std::vector<std::string> TrafficNotes(const v1::OperationReport& report);

// A report's part about other applications than the operation's own.

// Empty where there is no other. Times are the longest of all nodes.
Table ApplicationsTable(const v1::OperationReport& report);

// Of what nobody has described, such as an address or a database: where it went, and for how long it ran nowhere.
std::vector<std::string> MoveNotes(const v1::OperationReport& report);

// What the audits of a drill found.

// For each audit how many of its parts have passed, and below it only what has not, what is worth a remark, and what
// Pacemaker did otherwise than predicted. Empty: nothing was audited.
std::string RenderAudits(const v1::OperationReport& report, bool colour);

// A task's effect on each node, and the work that it leaves to people.

// A row for each node. Empty for other operations.
Table TaskTable(const v1::OperationReport& report);

// The packages that changed, with the nodes on which they did.
Table PackageTable(const v1::OperationReport& report);

// What did not go as wanted or is left to do, each with its command; one line each.
std::vector<std::string> TaskNotes(const v1::OperationReport& report);

// A drill's traffic second by second.

// One line a second; seconds in a row in which nothing failed and nothing happened share one, up to ten. Beside them
// what became of the nodes' visits, and what kinds of failures there were.
std::string RenderSeconds(const v1::TrafficSeconds& seconds, bool colour);
Table SecondsTable(const v1::TrafficSeconds& seconds);

// Empty where nothing is known second by second. Its colours are classes of the style sheet around it.
std::string RenderTimeline(const v1::OperationReport& report, absl::Time now);

// The report of a drill or rollout as one HTML file that loads nothing.

// With the timeline where the report has its seconds. `cluster` says what runs now and what to do next, if it is known.
std::string RenderReportHtml(const v1::OperationReport& report, absl::Time now, const v1::ClusterStatus& cluster = {});

// The web page adds these pieces of HTML to a report.
struct ReportAdditions {
  std::string progress;
  std::string predictions;
};

// What stands in it, for pages that have a frame of their own and this style.
std::string ReportBody(const v1::OperationReport& report, absl::Time now, const v1::ClusterStatus& cluster,
                       const ReportAdditions& additions = {});
absl::string_view ReportStyle();

// JUnit's XML, one test case for each node and one, "end and budget", for the whole. What is not known, of a drill that
// still runs, is an error; a node that a drill which stopped did not come to is skipped, and so is a budget that
// no traffic was sent for. What was measured are properties, seconds and milliseconds by their names. `now` is for a
// drill that still runs.
std::string RenderDrillJunit(const v1::OperationReport& report, absl::Time now);

// Two drills side by side: what has changed since the last time.

// Each value is that of `now`, with its difference to `before` behind it where that is more than a tenth of a second,
// or of a millisecond for answers. A node that only one of them has visited is named.
std::string RenderComparison(const v1::OperationReport& before, const v1::OperationReport& now, bool colour);

// Drills in a row, and what drills there are, as tables.

// What became of each, in the order of their turns.
std::string RenderSeries(const v1::SeriesReport& series, bool colour);

// All that this version knows.
v1::ScenarioList KnownScenarios();
std::string RenderScenarios(const v1::ScenarioList& scenarios);

// A drill that was not run.

// Its nodes in their order, what the gate says of each now, and what Pacemaker would do.
std::string RenderDryRun(const v1::DryRunDrillResponse& dry_run, bool colour);

// Rollouts.

// The whole order, with what each node has and will have.
std::string RenderRolloutPlan(const v1::PlanRolloutResponse& plan, bool colour);
// Returns true if a node has refused the plan's configuration or task, so that the rollout would be refused too.
bool IsRefused(const v1::PlanRolloutResponse& plan);

// Who, what, when, why, and from which digest to which on each node; newest first. Other operations are passed over.
std::string RenderRolloutHistory(const v1::ListOperationsResponse& operations, bool colour);

// Drills and rollouts through many clusters.

std::string RenderFleetPlan(const v1::PlanFleetResponse& plan, bool colour);
// Wave by wave, and each cluster that is under way, waits for something or did not pass.
std::string RenderFleet(const v1::FleetOperation& operation, bool colour);
std::string RenderFleetList(const v1::ListFleetResponse& list, bool colour);
// What has changed since `before`, a line each; `at` is written before them.
std::string RenderFleetProgress(const v1::FleetOperation& before, const v1::FleetOperation& operation, absl::Time at);

// Archives.

// Of a digest: enough to tell versions apart; all of it is in the JSON.
inline constexpr std::size_t kDigestShown = 16;

std::string RenderArchives(const v1::ListArchivesResponse& response, bool colour);
// One line each.
std::string RenderPush(const v1::PushArchiveResponse& response);
std::string RenderRemoval(const v1::RemoveArchiveResponse& response);

std::string RenderEvidence(const v1::ListEvidenceResponse& response, bool colour);

// Drills and patches of a year, cluster by cluster.

std::string RenderYear(const v1::YearReport& report, bool colour);
std::string RenderYearHtml(const v1::YearReport& report);

// Returns a line of warning for an operation that stops instances without a drain, or "".
std::string NoDrainWarning(const v1::DrillSpec& spec);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_OPERATION_VIEWS_H_
