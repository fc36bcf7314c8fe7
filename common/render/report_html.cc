#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/hints.h"
#include "common/render/closing_lines.h"
#include "common/render/deploy_view.h"
#include "common/render/duration_view.h"
#include "common/render/html.h"
#include "common/render/operation_views.h"
#include "common/render/real_traffic_view.h"
#include "common/render/report_parts.h"
#include "common/render/wait_view.h"

namespace jettyfleet {
namespace {

// Light, dark and on paper; every colour has its word beside it.
constexpr char kStyle[] = R"css(
:root { --page: #fff; --text: #1b1f24; --faint: #57606a; --line: #d0d7de; --good: #116329; --bad: #b3151f; --unknown: #7d4e00;
  --before: #e7ebef; --drains: #ffe2a8; --leaves: #ffc1b8; --works: #d9c8f5; --reboots: #f5c8e6; --returns: #bfe0ff; --settles: #c6efce; --requests: #9fb0c0; }
@media (prefers-color-scheme: dark) { :root { --page: #0d1117; --text: #e6edf3; --faint: #9aa4ae; --line: #3d444d;
  --good: #56d364; --bad: #ff8f87; --unknown: #e3b341; --before: #30363d; --drains: #5c4400; --leaves: #7a2620; --works: #46307a; --reboots: #6b2a58;
  --returns: #0f4880; --settles: #14532a; --requests: #56667a; } }
@media print { :root { --page: #fff; --text: #000; --faint: #444; --line: #bbb; --good: #116329; --bad: #b3151f; --unknown: #7d4e00;
  --before: #e7ebef; --drains: #ffe2a8; --leaves: #ffc1b8; --works: #d9c8f5; --reboots: #f5c8e6; --returns: #bfe0ff; --settles: #c6efce; --requests: #9fb0c0; }
  section { break-inside: avoid; } }
* { box-sizing: border-box; }
body { margin: 0 auto; max-width: 76rem; padding: 1.2rem; background: var(--page); color: var(--text);
  font: 1rem/1.5 system-ui, sans-serif; -webkit-print-color-adjust: exact; print-color-adjust: exact; }
h1 { font-size: 1.5rem; margin: 0 0 .3rem; overflow-wrap: anywhere; }
h2 { font-size: 1.15rem; margin: 1.6rem 0 .4rem; }
.verdict { font-size: 1.2rem; font-weight: 600; margin: 0 0 .8rem; overflow-wrap: anywhere; }
dl { display: grid; grid-template-columns: max-content 1fr; gap: .1rem 1rem; margin: 0; }
dt { color: var(--faint); } dd { margin: 0; overflow-wrap: anywhere; }
.wide { overflow-x: auto; }
table { border-collapse: collapse; font-size: .9rem; font-variant-numeric: tabular-nums; }
caption { text-align: left; color: var(--faint); padding: .2rem 0; position: sticky; left: 0; max-width: calc(100vw - 3.8rem); }
th, td { text-align: left; padding: .25rem .8rem .25rem 0; border-bottom: 1px solid var(--line); vertical-align: top; font-weight: 400; }
tbody th, td { white-space: nowrap; } td.long { white-space: normal; min-width: 14rem; }
thead th { color: var(--faint); font-size: .8rem; white-space: nowrap; }
.right { text-align: right; }
.good { color: var(--good); } .bad { color: var(--bad); font-weight: 600; } .unknown { color: var(--unknown); } .faint { color: var(--faint); }
svg { display: block; width: 100%; min-width: 46rem; height: auto; }
svg text { fill: var(--text); font: 12px system-ui, sans-serif; } svg .axis { fill: var(--faint); } svg .inside { font-size: 11px; }
svg .grid { stroke: var(--line); stroke-width: .7; } svg .latency { fill: none; stroke: var(--text); stroke-width: 1.2; }
.before { fill: var(--before); } .drains { fill: var(--drains); } .leaves { fill: var(--leaves); }
.operation { fill: var(--before); stroke: var(--line); } .works { fill: var(--works); } .reboots { fill: var(--reboots); }
.returns { fill: var(--returns); } .settles { fill: var(--settles); } .requests { fill: var(--requests); } .failures { fill: var(--bad); }
pre { white-space: pre-wrap; overflow-wrap: anywhere; font-size: .85rem; margin: .3rem 0; }
svg .client-5xx { fill: var(--bad); } svg .client-4xx { fill: var(--unknown); }
.reason { margin: -.5rem 0 .6rem; overflow-wrap: anywhere; }
code { font-size: .95rem; font-weight: 600; }
details { border-top: 1px solid var(--line); padding: .4rem 0; } summary { cursor: pointer; font-weight: 600; }
)css";

std::string Entry(absl::string_view name, const std::string& value) {
  return value.empty() ? "" : absl::StrCat("<dt>", name, "</dt><dd>", HtmlText(value), "</dd>\n");
}

std::string RolloutEntries(const v1::OperationReport& report) {
  std::string out;
  for (const ReportFact& fact : RolloutFacts(report)) {
    const absl::string_view tone = ToneClass(fact.value.tone);
    absl::StrAppend(&out, "<dt>", fact.label, "</dt><dd", tone.empty() ? "" : absl::StrCat(" class=\"", tone, "\""),
                    ">", HtmlText(fact.value.text), "</dd>\n");
  }
  return out;
}

std::string OldAndNewTraffic(const v1::OperationReport& report) {
  const Table table = OldAndNewTrafficTable(report);
  return table.empty() ? "" : HtmlTable(table, "Requests of real clients, excluding test traffic");
}

std::string Traffic(const v1::OperationReport& report) {
  std::string out = report.has_traffic() ? HtmlTable(TrafficTable(report),
                                                     "Test traffic while each node was out of service, and in total")
                                         : "<p>No traffic was sent, so the impact on clients is unknown.</p>\n";
  for (const std::string& line : TrafficNotes(report)) absl::StrAppend(&out, "<p>", HtmlText(line), "</p>\n");
  for (const std::string& line : RealTrafficNotes(report)) absl::StrAppend(&out, "<p>", HtmlText(line), "</p>\n");
  return out;
}

std::string Folded(absl::string_view title, const std::string& content) {
  return content.empty() ? ""
                         : absl::StrCat("<details><summary>", HtmlText(title), "</summary>\n", content, "</details>\n");
}

// Returns a text such as "FAILED on node-02, and rolled back".
std::string VerdictText(const v1::OperationReport& report) {
  std::string text = StateCell(report.state()).text;
  const auto& failed = report.consequence().failed_nodes();
  if (!failed.empty()) absl::StrAppend(&text, " on ", absl::StrJoin(failed, ", "));
  if (!report.has_rollback()) return text;
  if (report.rollback().state() == v1::OPERATION_STATE_PASSED) return text + ", and rolled back";
  return text +
         (HasEnded(report.rollback().state()) ? ", and its rollback did not pass" : ", and is being rolled back");
}

std::string WhatRunsNow(const v1::OperationReport& report, const v1::ClusterStatus& cluster) {
  for (const v1::ReleaseStatus& release : cluster.releases()) {
    if (release.resource() == report.spec().resource() && !release.groups().empty())
      return WhatRunsText(release.groups());
  }
  for (const v1::ApplicationStatus& application : cluster.applications()) {
    if (application.resource() == report.spec().resource()) return ServingText(application);
  }
  return "";
}

// The advice is about the cluster as it is now, which later operations may have changed.
std::string NextStepEntry(const v1::OperationReport& report, const v1::ClusterStatus& cluster) {
  v1::NextStep next = cluster.next();
  const auto has_failed_and_is_undone = [&report](const v1::ReleaseStatus& release) {
    return release.deployment().operation_id() == report.id() && release.deployment().has_failed() &&
           release.state() == v1::ReleaseStatus::STATE_ROLLED_BACK;
  };
  if (next.command().empty() && absl::c_any_of(cluster.releases(), has_failed_and_is_undone)) {
    next.set_command(DeployCommand(cluster.cluster(), {"FILE"}));
    next.set_effect("deploys a corrected version");
  }
  if (next.command().empty()) return "";
  return absl::StrCat("<dt>next</dt><dd><code>", HtmlText(next.command()), "</code> ", HtmlText(next.effect()),
                      "</dd>\n");
}

std::string Headline(const v1::OperationReport& report, const v1::ClusterStatus& cluster) {
  // The cluster's next step has the command that ends a pause.
  const std::string reason = cluster.has_next() ? report.reason() : ReasonText(report);
  return absl::StrCat("<h1>", HtmlText(WhatText(report.spec())), "</h1>\n<p class=\"verdict ",
                      ToneClass(StateCell(report.state()).tone), "\">", HtmlText(VerdictText(report)), "</p>\n",
                      reason.empty() ? "" : absl::StrCat("<p class=\"reason\">", HtmlText(reason), "</p>\n"),
                      HtmlList(WaitLines(report.waits())));
}

std::string Summary(const v1::OperationReport& report, const v1::ClusterStatus& cluster, absl::Time now) {
  std::string out = "<dl>\n";
  for (const std::string& line : ClientImpactLines(report)) out += Entry("clients", line);
  const std::string runs = WhatRunsNow(report, cluster);
  if (!runs.empty()) out += Entry("runs now", absl::StrCat(runs, " (at ", DateTimeText(cluster.as_of()), ")"));
  const std::string& why = report.spec().why();
  return absl::StrCat(
      out, NextStepEntry(report, cluster),
      Entry("began", absl::StrCat(DateTimeText(report.began_at()), HasEnded(report.state()) ? ", took " : ", so far ",
                                  ElapsedText(report, now))),
      Entry("by", absl::StrCat(report.spec().who(), why.empty() ? "" : ": ", why)), "</dl>\n");
}

std::string Facts(const v1::OperationReport& report) {
  return absl::StrCat("<dl>\n", Entry("operation", absl::StrCat(OperationNoun(report.spec()), " ", report.id())),
                      Entry("cluster", report.spec().cluster()), Entry("rule", RuleText(report)),
                      RolloutEntries(report), "</dl>\n", HtmlList(KeptOutLines(report), "unknown"));
}

std::string TaskSection(const v1::OperationReport& report) {
  const Table tasks = TaskTable(report);
  if (tasks.empty()) return "";
  return HtmlSection(
      "Task", absl::StrCat(HtmlTable(tasks, "OUT: how long the node was out of service"), HtmlList(TaskNotes(report))));
}

std::string TableIfAny(const Table& table, absl::string_view caption) {
  return table.empty() ? "" : HtmlTable(table, caption);
}

std::string Details(const v1::OperationReport& report) {
  const Table times = TimesTable(report);
  const std::pair<const char*, std::string> parts[] = {
      {"About this operation", Facts(report)},
      {"Real clients, old versus new release", OldAndNewTraffic(report)},
      {"Test traffic", Traffic(report)},
      {"Smoke test", Preformatted(RenderSmokeTests(report, /*colour=*/false))},
      {"Nodes", times.empty()
                    ? "<p>No node was processed.</p>\n"
                    : HtmlTable(times, "Return times are measured from the moment the node was allowed to return")},
      {"Where the time went", TableIfAny(TimeSpentTable(report), "Each step's time is the total over all nodes")},
      {"Packages", TableIfAny(PackageTable(report), "Versions before and after")},
      {"Output of the task", Preformatted(RenderTaskOutput(report, TaskOutputs::kAll))},
      {"Other applications", TableIfAny(ApplicationsTable(report), "Each time shown is the maximum across all nodes") +
                                 HtmlList(MoveNotes(report))},
      {"Audits", Preformatted(RenderAudits(report, /*colour=*/false))},
      {"Remarks", HtmlList({report.remarks().begin(), report.remarks().end()})},
      {"Second by second",
       report.seconds().rows().empty() ? "" : HtmlTable(SecondsTable(report.seconds()), "> a step begins")}};
  std::string out;
  for (const auto& [title, content] : parts) out += Folded(title, content);
  return out;
}

}  // namespace

absl::string_view ReportStyle() { return kStyle; }

std::string RenderReportHtml(const v1::OperationReport& report, absl::Time now, const v1::ClusterStatus& cluster) {
  const std::string title = absl::StrCat(WhatText(report.spec()), ": ", StateCell(report.state()).text);
  return absl::StrCat(
      "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
      "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src "
      "'unsafe-inline'\">\n<title>",
      HtmlText(title), "</title>\n<style>", kStyle, "</style>\n</head>\n<body>\n<main>\n",
      ReportBody(report, now, cluster), "</main>\n</body>\n</html>\n");
}

std::string ReportBody(const v1::OperationReport& report, absl::Time now, const v1::ClusterStatus& cluster,
                       const ReportAdditions& additions) {
  return absl::StrCat(
      Headline(report, cluster), Summary(report, cluster, now), additions.progress,
      HtmlSection("Over time", RenderTimeline(report, now)),
      HtmlSection("Log", Preformatted(RenderUnitFailures(report, /*colour=*/false))), TaskSection(report),
      HtmlSection("Details", Details(report) + Folded("What Pacemaker was expected to do", additions.predictions)));
}

}  // namespace jettyfleet
