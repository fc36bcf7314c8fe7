#include <vector>

#include "absl/strings/str_cat.h"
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
  return table.empty() ? "" : HtmlTable(table, "Requests counted by HAProxy, excluding test traffic");
}

std::string Traffic(const v1::OperationReport& report) {
  std::string out = report.has_traffic() ? HtmlTable(TrafficTable(report),
                                                     "Test traffic while each node was out of service, and in total")
                                         : "<p>No traffic was sent, so the impact on clients is unknown.</p>\n";
  for (const std::string& line : TrafficNotes(report)) absl::StrAppend(&out, "<p>", HtmlText(line), "</p>\n");
  for (const std::string& line : RealTrafficNotes(report)) absl::StrAppend(&out, "<p>", HtmlText(line), "</p>\n");
  return out;
}

}  // namespace

absl::string_view ReportStyle() { return kStyle; }

std::string RenderReportHtml(const v1::OperationReport& report, absl::Time now) {
  const std::string title = absl::StrCat(WhatText(report.spec()), ": ", StateCell(report.state()).text);
  return absl::StrCat(
      "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
      "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src "
      "'unsafe-inline'\">\n<title>",
      HtmlText(title), "</title>\n<style>", kStyle, "</style>\n</head>\n<body>\n<main>\n", ReportBody(report, now),
      "</main>\n</body>\n</html>\n");
}

std::string ReportBody(const v1::OperationReport& report, absl::Time now) {
  const Cell state = StateCell(report.state());
  std::string out = absl::StrCat(
      "<h1>", HtmlText(WhatText(report.spec())), "</h1>\n<p class=\"verdict ", ToneClass(state.tone), "\">",
      HtmlText(state.text), report.reason().empty() ? "" : ": ", HtmlText(ReasonText(report)), "</p>\n",
      HtmlList(WaitLines(report.waits())), "<dl>\n",
      Entry("operation", absl::StrCat(OperationNoun(report.spec()), " ", report.id())),
      Entry("cluster", report.spec().cluster()), Entry("began", DateTimeText(report.began_at())),
      Entry(HasEnded(report.state()) ? "took" : "so far", ElapsedText(report, now)), Entry("by", report.spec().who()),
      Entry("why", report.spec().why()), RolloutEntries(report), "</dl>\n", HtmlList(KeptOutLines(report), "unknown"));
  absl::StrAppend(&out, HtmlSection("Units that failed", Preformatted(RenderUnitFailures(report, /*colour=*/false))),
                  HtmlSection("Smoke test", Preformatted(RenderSmokeTests(report, /*colour=*/false))),
                  HtmlSection("Real clients, old versus new release", OldAndNewTraffic(report)));
  absl::StrAppend(&out, HtmlSection("Over time", RenderTimeline(report, now)),
                  HtmlSection("What clients experienced", Traffic(report)));
  const Table times = TimesTable(report);
  absl::StrAppend(&out,
                  HtmlSection("Nodes", times.empty() ? "<p>No node was processed.</p>\n"
                                                     : HtmlTable(times,
                                                                 "Return times are measured from the moment the node "
                                                                 "was allowed to return")));
  if (const Table spent = TimeSpentTable(report); !spent.empty()) {
    out += HtmlSection("Where the time went", HtmlTable(spent, "Each step's time is the total over all nodes"));
  }
  if (const Table tasks = TaskTable(report); !tasks.empty()) {
    const Table packages = PackageTable(report);
    absl::StrAppend(&out,
                    HtmlSection("Task", absl::StrCat(HtmlTable(tasks, "OUT: how long the node was out of service"),
                                                     HtmlList(TaskNotes(report)))),
                    HtmlSection("Packages", packages.empty() ? "" : HtmlTable(packages, "Versions before and after")));
  }
  const Table others = ApplicationsTable(report);
  const std::vector<std::string> moves = MoveNotes(report);
  absl::StrAppend(
      &out, HtmlSection(
                "Other applications",
                absl::StrCat(others.empty() ? "" : HtmlTable(others, "Each time shown is the maximum across all nodes"),
                             HtmlList(moves))));
  absl::StrAppend(&out, HtmlSection("Audits", Preformatted(RenderAudits(report, /*colour=*/false))),
                  HtmlSection("Remarks", HtmlList({report.remarks().begin(), report.remarks().end()})));
  if (!report.seconds().rows().empty()) {
    absl::StrAppend(&out,
                    HtmlSection("Second by second", HtmlTable(SecondsTable(report.seconds()), "> a step begins")));
  }
  return out;
}

}  // namespace jettyfleet
