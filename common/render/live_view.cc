#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "common/render/report_parts.h"
#include "common/render/text.h"
#include "common/render/wait_view.h"

namespace jettyfleet {
namespace {

constexpr int kShownLines = 5;

Cell StepCell(const v1::NodeReport& node) {
  if (!node.problem().empty()) return {StepText(node), Tone::kBad};
  switch (node.step()) {
    case v1::NODE_STEP_WAITING:
      return {"waiting", Tone::kFaint};
    case v1::NODE_STEP_DONE:
      return {"done", Tone::kGood};
    case v1::NODE_STEP_UNSPECIFIED:
      return {"unknown", Tone::kUnknown};
    default:
      return {StepText(node), Tone::kUnknown};
  }
}

std::string NodeSpan(const v1::NodeReport& node, absl::Time now) {
  if (!node.has_began_at()) return "-";
  return SpanText((node.has_ended_at() ? FromProto(node.ended_at()) : now) - FromProto(node.began_at()));
}

std::vector<Cell> TrafficCells(bool known, const v1::TrafficSummary& traffic) {
  if (!known) return std::vector<Cell>(6, Cell{"-", Tone::kFaint});
  return {{absl::StrCat(traffic.requests())},      BadCount(traffic.failures()),
          {absl::StrCat(traffic.sessions_kept())}, {absl::StrCat(traffic.sessions_moved())},
          BadCount(traffic.sessions_regressed()),  BadCount(traffic.sessions_lost())};
}

std::string NodeName(const v1::NodeReport& node) {
  return node.was_dc() ? absl::StrCat(node.node(), " (DC)") : node.node();
}

const v1::NodeReport* FindNode(const v1::OperationReport& report, const std::string& name) {
  const auto found = std::find_if(report.nodes().begin(), report.nodes().end(),
                                  [&name](const v1::NodeReport& node) { return node.node() == name; });
  return found == report.nodes().end() ? nullptr : &*found;
}

// The end of what a node's task has printed, while it runs.
std::vector<std::string> LastLines(const v1::NodeReport& node, int most) {
  const auto& lines = node.maintenance().output();
  if (node.has_ended_at()) return {};
  return {lines.begin() + std::max(0, lines.size() - most), lines.end()};
}

// A refusal gives nothing back.
bool TookSomethingOut(const v1::OperationReport& report) {
  return std::any_of(report.nodes().begin(), report.nodes().end(),
                     [](const v1::NodeReport& node) { return node.step() > v1::NODE_STEP_BASELINE; });
}

std::string TrafficWords(const v1::TrafficSummary& traffic, const v1::OperationReport& report) {
  const std::string requests = absl::StrCat(Count(traffic.requests(), "request"), ", ", traffic.failures(), " failed");
  if (report.keeps_no_sessions()) return requests;
  return absl::StrCat(requests, "; sessions ", traffic.sessions_kept(), " kept, ", traffic.sessions_moved(), " moved, ",
                      traffic.sessions_regressed(), " regressed, ", traffic.sessions_lost(), " lost");
}

}  // namespace

std::string RenderLive(const v1::OperationReport& report, absl::Time now, bool colour) {
  const bool is_paused = report.state() == v1::OPERATION_STATE_PAUSED;
  const char* const before_time = HasEnded(report.state()) ? " after " : is_paused ? ", started " : " for ";
  std::string out = absl::StrCat(OperationNoun(report.spec()), " ", Harmless(report.id()), ": ",
                                 WhatText(report.spec()), ", ", Paint(StateCell(report.state()), colour),
                                 before_time, ElapsedText(report, now), is_paused ? " ago\n\n" : "\n\n");
  Table table({{"NODE"},
               {"STEP"},
               {"TIME", Align::kRight},
               {"REQUESTS", Align::kRight},
               {"ERRORS", Align::kRight},
               {"KEPT", Align::kRight},
               {"MOVED", Align::kRight},
               {"REGRESSED", Align::kRight},
               {"LOST", Align::kRight},
               {"PROBLEM"}});
  for (const v1::NodeReport& node : report.nodes()) {
    std::vector<Cell> row = {{NodeName(node)}, StepCell(node), {NodeSpan(node, now)}};
    for (Cell& cell : TrafficCells(node.has_traffic(), node.traffic())) row.push_back(std::move(cell));
    row.push_back({node.problem(), Tone::kBad});
    table.AddRow(std::move(row));
  }
  if (!table.empty()) {
    out += WithoutUnusedSessionColumns(table, report).Render(colour, kIndent);
  } else {
    absl::StrAppend(&out, kIndent,
                    HasEnded(report.state()) ? "no node was processed" : "finding the nodes that run an instance",
                    "\n");
  }
  if (!report.waits().empty()) out += "\n";
  for (const std::string& line : WaitLines(report.waits())) absl::StrAppend(&out, kIndent, line, "\n");
  for (const v1::NodeReport& node : report.nodes()) {
    const std::vector<std::string> lines = LastLines(node, kShownLines);
    if (!lines.empty()) absl::StrAppend(&out, "\n", kIndent, Harmless(node.node()), " prints:\n");
    for (const std::string& line : lines) absl::StrAppend(&out, kIndent, kIndent, Harmless(line), "\n");
  }
  if (report.has_traffic()) {
    absl::StrAppend(&out, "\n", kIndent, "total: ", TrafficWords(report.traffic(), report), "\n");
  }
  if (!report.reason().empty()) {
    absl::StrAppend(&out, kIndent, Paint(Harmless(ReasonText(report)), Tone::kBad, colour), "\n");
  }
  return out;
}

std::string ProgressPrefix(const v1::OperationReport& report, absl::Time now) {
  return absl::StrFormat("%8s  ", ElapsedText(report, now));
}

std::string RenderProgress(const v1::OperationReport& before, const v1::OperationReport& report, absl::Time now) {
  const std::string time = ProgressPrefix(report, now);
  std::string out;
  if (before.id().empty()) {
    absl::StrAppend(&out, time, OperationNoun(report.spec()), " ", Harmless(report.id()), ": ", WhatText(report.spec()),
                    "\n");
  }
  for (const v1::NodeReport& node : report.nodes()) {
    const v1::NodeReport* const earlier = FindNode(before, node.node());
    const std::string before_text = earlier == nullptr ? std::string(StepName(v1::NODE_STEP_WAITING)) : StepText(*earlier);
    if (node.smoke_test().passed() && (earlier == nullptr || !earlier->smoke_test().passed())) {
      absl::StrAppend(&out, time, Harmless(NodeName(node)), ": smoke test passed\n");
    }
    if (StepText(node) != before_text) {
      absl::StrAppend(&out, time, Harmless(NodeName(node)), ": ", Harmless(StepText(node)));
      if (node.step() == v1::NODE_STEP_DONE) {
        absl::StrAppend(&out, " after ", NodeSpan(node, now));
        if (node.has_traffic()) absl::StrAppend(&out, "; ", TrafficWords(node.traffic(), report));
      }
      out += "\n";
    }
    const std::vector<std::string> last = LastLines(node, 1);
    if (!last.empty() && (earlier == nullptr || last != LastLines(*earlier, 1))) {
      absl::StrAppend(&out, time, Harmless(NodeName(node)), " prints: ", Harmless(last.front()), "\n");
    }
    const bool problem_is_new = !node.problem().empty() && (earlier == nullptr || earlier->problem() != node.problem());
    if (problem_is_new) absl::StrAppend(&out, time, Harmless(NodeName(node)), ": ", Harmless(node.problem()), "\n");
  }
  const bool state_is_news = (report.state() != v1::OPERATION_STATE_RUNNING || !before.id().empty()) &&
                             (report.state() != v1::OPERATION_STATE_RESTORING || TookSomethingOut(report));
  if (report.state() != before.state() && state_is_news) {
    absl::StrAppend(&out, time, StateCell(report.state()).text);
    if (!report.reason().empty()) absl::StrAppend(&out, ": ", Harmless(ReasonText(report)));
    out += "\n";
  }
  return out;
}

std::string RenderOperations(const v1::ListOperationsResponse& response, absl::Time now, bool colour) {
  Table table({{"ID"},
               {"CLUSTER"},
               {"SCENARIO"},
               {"RESOURCE"},
               {"STATE"},
               {"BEGAN"},
               {"TIME", Align::kRight},
               {"WHO"},
               {"REASON"}});
  std::vector<const v1::OperationReport*> operations;
  for (const v1::OperationReport& operation : response.operations()) operations.push_back(&operation);
  std::stable_sort(operations.begin(), operations.end(),
                   [](const v1::OperationReport* a, const v1::OperationReport* b) {
                     return FromProto(a->began_at()) > FromProto(b->began_at());
                   });
  for (const v1::OperationReport* const operation : operations) {
    const v1::DrillSpec& spec = operation->spec();
    table.AddRow({{operation->id()},
                  {spec.cluster()},
                  {std::string(ScenarioName(spec.scenario()))},
                  {spec.resource()},
                  StateCell(operation->state()),
                  {DateTimeText(operation->began_at())},
                  {ElapsedText(*operation, now)},
                  {spec.who()},
                  {operation->reason()}});
  }
  return table.empty() ? "no drill yet; start one with: jettyfleet drill start --scenario evict\n"
                       : table.Render(colour);
}

}  // namespace jettyfleet
