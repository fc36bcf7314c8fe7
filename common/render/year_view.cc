#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "common/render/html.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

// On A4, upright: long cells wrap there.
constexpr char kPaper[] = R"css(
@page { size: A4; margin: 12mm; }
@media print { body { font-size: 8pt; padding: 0; max-width: none; } table { font-size: 7.5pt; width: 100%; }
  section { break-inside: auto; } tr { break-inside: avoid; } tbody th, td { white-space: normal; overflow-wrap: anywhere; }
  th, td { padding-right: .4rem; } }
)css";

std::string Day(const google::protobuf::Timestamp& time) { return DateTimeText(time).substr(0, 10); }

struct Part {
  std::string title;
  std::string about;
  Table table;
  std::string none;  // where it is empty
};

Cell ReturnCell(const v1::ScenarioYear& drills) {
  if (!drills.has_worst_return()) return {"-", Tone::kFaint};
  const bool is_late = drills.has_back_within() && FromProto(drills.worst_return()) > FromProto(drills.back_within());
  return {absl::StrCat(SpanText(true, drills.worst_return()), " (", drills.worst_node(), ")"),
          is_late                    ? Tone::kBad
          : drills.has_back_within() ? Tone::kGood
                                     : Tone::kPlain};
}

Cell ObjectiveCell(const v1::ScenarioYear& drills) {
  if (!drills.has_back_within()) return {"none", Tone::kFaint};
  if (!drills.has_worst_return()) return {SpanText(true, drills.back_within())};
  const bool is_late = FromProto(drills.worst_return()) > FromProto(drills.back_within());
  return {absl::StrCat(SpanText(true, drills.back_within()), is_late ? ", missed" : ", met"),
          is_late ? Tone::kBad : Tone::kGood};
}

Part Drills(const v1::YearReport& report) {
  Table table({{"CLUSTER"},
               {"SCENARIO"},
               {"LAST PASSED"},
               {"PASSED", Align::kRight},
               {"FAILED", Align::kRight},
               {"SLOWEST RETURN"},
               {"OBJECTIVE"}});
  for (const v1::ClusterYear& year : report.clusters()) {
    for (const v1::ScenarioYear& drills : year.drills()) {
      const bool passed = drills.has_last_passed_at();
      table.AddRow({{year.cluster()},
                    {std::string(ScenarioName(drills.scenario()))},
                    passed ? Cell{Day(drills.last_passed_at())} : Cell{"never", Tone::kBad},
                    {absl::StrCat(drills.passed())},
                    BadCount(drills.failed()),
                    ReturnCell(drills),
                    ObjectiveCell(drills)});
    }
  }
  return {"Drills",
          "The return time is how long a node took to receive traffic from its load balancer after being allowed back "
          "into service.",
          std::move(table), "No cluster was drilled."};
}

Part NeverDrilled(const v1::YearReport& report) {
  Table table({{"CLUSTER"}});
  for (const v1::ClusterYear& year : report.clusters()) {
    if (year.drills().empty()) table.AddRow({{year.cluster(), Tone::kBad}});
  }
  return {"Never drilled", "", std::move(table), "None: every cluster was drilled."};
}

using Operations = const google::protobuf::RepeatedPtrField<v1::OperationSummary>& (v1::ClusterYear::*)() const;

Table OperationsOf(const v1::YearReport& report, const char* last_title, Operations of,
                   const std::function<Cell(const v1::OperationSummary&)>& last) {
  Table table({{"CLUSTER"}, {"WHEN"}, {"OPERATION"}, {"RESULT"}, {"NODES"}, {last_title}});
  for (const v1::ClusterYear& year : report.clusters()) {
    for (const v1::OperationSummary& operation : (year.*of)()) {
      table.AddRow({{year.cluster()},
                    {DateTimeText(operation.began_at())},
                    {absl::StrCat(operation.what(), " (", operation.id(), ")")},
                    StateCell(operation.state()),
                    {absl::StrJoin(operation.nodes(), ", ")},
                    last(operation)});
    }
  }
  return table;
}

std::vector<Part> PartsOf(const v1::YearReport& report) {
  const auto failed_requests = [](const v1::OperationSummary& night) {
    return Cell{absl::StrCat(night.failures(), " of ", night.requests())};
  };
  const auto reason = [](const v1::OperationSummary& failed) {
    return Cell{failed.rolls_back().empty() ? failed.reason() : absl::StrCat("rolled back ", failed.rolls_back())};
  };
  const auto consent = [](const v1::OperationSummary& operation) { return Cell{operation.fencing_by()}; };
  return {
      Drills(report),
      NeverDrilled(report),
      {"Patch nights", "", OperationsOf(report, "FAILED REQUESTS", &v1::ClusterYear::patch_nights, failed_requests),
       "None."},
      {"Failures and rollbacks", "", OperationsOf(report, "REASON", &v1::ClusterYear::failures, reason), "Nothing."},
      {"Consent to fencing", "These operations were allowed to fence nodes.",
       OperationsOf(report, "ALLOWED BY", &v1::ClusterYear::with_fencing, consent), "None: no drill allowed fencing."}};
}

std::string Title(const v1::YearReport& report) {
  return absl::StrCat("Drills and patches", report.fleet().empty() ? "" : absl::StrCat(" of ", report.fleet()), ", ",
                      Day(report.since()), " to ", Day(report.until()));
}

std::vector<std::string> UnknownLines(const v1::YearReport& report) {
  std::vector<std::string> lines;
  for (const v1::UnknownPeriod& period : report.unknown()) {
    lines.push_back(absl::StrCat("No records from ", DateTimeText(period.since()), " to ", DateTimeText(period.until()),
                                 ": ", period.why()));
  }
  return lines;
}

}  // namespace

std::string RenderYear(const v1::YearReport& report, bool colour) {
  std::string out = absl::StrCat(Harmless(Title(report)), "\n");
  for (const std::string& line : UnknownLines(report))
    absl::StrAppend(&out, Paint(Harmless(line), Tone::kBad, colour), "\n");
  for (const Part& part : PartsOf(report)) {
    absl::StrAppend(&out, "\n", part.title, "\n",
                    part.table.empty() ? absl::StrCat(kIndent, part.none, "\n") : part.table.Render(colour, kIndent));
  }
  return out;
}

std::string RenderYearHtml(const v1::YearReport& report) {
  std::string content = HtmlList(UnknownLines(report), "bad");
  for (const Part& part : PartsOf(report)) {
    const std::string text = part.table.empty() ? part.none : part.about;
    const std::string paragraph = text.empty() ? "" : absl::StrCat("<p>", HtmlText(text), "</p>\n");
    content +=
        HtmlSection(HtmlText(part.title), paragraph + (part.table.empty() ? "" : HtmlTable(part.table, part.title)));
  }
  return absl::StrCat(
      "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
      "<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
      "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; style-src "
      "'unsafe-inline'\">\n<title>",
      HtmlText(Title(report)), "</title>\n<style>", ReportStyle(), kPaper, "</style>\n</head>\n<body>\n<main>\n<h1>",
      HtmlText(Title(report)), "</h1>\n", content, "</main>\n</body>\n</html>\n");
}

}  // namespace jettyfleet
