#include "common/render/operation_views.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "common/proto_time.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

using AuditFindings = google::protobuf::RepeatedPtrField<v1::AuditFinding>;

Cell VerdictCell(const v1::AuditFinding& finding) {
  if (finding.verdict() == v1::AuditFinding::VERDICT_FAILED) return {"FAILED ", Tone::kBad};
  if (finding.verdict() == v1::AuditFinding::VERDICT_PASSED) return {"remark "};
  return {"unknown", Tone::kUnknown};
}

std::string Line(const v1::AuditFinding& finding, bool colour) {
  return absl::StrCat("    ", Paint(VerdictCell(finding), colour), " ", Harmless(finding.id()), ": ",
                      finding.node().empty() ? "" : absl::StrCat(Harmless(finding.node()), ": "),
                      Harmless(finding.text()),
                      finding.remedy().empty() ? "" : absl::StrCat("; ", Harmless(finding.remedy())), "\n");
}

// "15 passed", "13 passed, 1 FAILED, 1 unknown".
std::string Counts(const AuditFindings& findings, bool colour) {
  std::set<std::string> all;
  std::set<std::string> failed;
  std::set<std::string> unknown;
  for (const v1::AuditFinding& finding : findings) {
    all.insert(finding.id());
    if (finding.verdict() == v1::AuditFinding::VERDICT_FAILED) failed.insert(finding.id());
    if (finding.verdict() == v1::AuditFinding::VERDICT_UNSPECIFIED) unknown.insert(finding.id());
  }
  for (const std::string& id : failed) unknown.erase(id);
  std::string text = absl::StrCat(all.size() - failed.size() - unknown.size(), " passed");
  if (!failed.empty()) absl::StrAppend(&text, ", ", Paint(absl::StrCat(failed.size(), " FAILED"), Tone::kBad, colour));
  if (!unknown.empty()) {
    absl::StrAppend(&text, ", ", Paint(absl::StrCat(unknown.size(), " unknown"), Tone::kUnknown, colour));
  }
  return text;
}

std::string RenderAudit(const std::string& when, const AuditFindings& findings, bool colour) {
  if (findings.empty()) return "";
  std::string out = absl::StrCat("  audit ", when, ": ", Counts(findings, colour), "\n");
  for (const v1::AuditFinding& finding : findings) {
    const bool has_passed = finding.verdict() == v1::AuditFinding::VERDICT_PASSED;
    if (!has_passed || !finding.text().empty()) out += Line(finding, colour);
  }
  return out;
}

struct OfOthers {
  absl::Duration leave = -absl::InfiniteDuration();  // not seen
  absl::Duration back = -absl::InfiniteDuration();
  const v1::TrafficSummary* traffic = nullptr;
  std::vector<std::string> notes;
};

void TakeLongest(bool seen, const google::protobuf::Duration& span, absl::Duration* longest) {
  if (seen) *longest = std::max(*longest, FromProto(span));
}

Cell Span(absl::Duration span) { return span < absl::ZeroDuration() ? Cell{"-", Tone::kFaint} : Cell{SpanText(span)}; }

}  // namespace

std::string RenderAudits(const v1::OperationReport& report, bool colour) {
  std::string out;
  for (const v1::NodeReport& node : report.nodes()) {
    out += RenderAudit(absl::StrCat("after ", Harmless(node.node())), node.audit(), colour);
    for (const v1::Surprise& surprise : node.surprises()) {
      absl::StrAppend(&out, "    ", Paint("SURPRISE", Tone::kBad, colour), " ", Harmless(surprise.text()), "\n");
    }
  }
  return out + RenderAudit("at the end", report.audit(), colour);
}

Table ApplicationsTable(const v1::OperationReport& report) {
  std::map<std::string, OfOthers> lines;
  for (const v1::ApplicationReport& other : report.applications()) {
    OfOthers& line = lines[other.resource()];
    if (other.has_traffic()) line.traffic = &other.traffic();
    if (!other.remark().empty()) line.notes.push_back(other.remark());
  }
  for (const v1::NodeReport& node : report.nodes()) {
    for (const v1::ApplicationReport& other : node.applications()) {
      if (other.undescribed()) continue;
      OfOthers& line = lines[other.resource()];
      TakeLongest(other.has_leave(), other.leave(), &line.leave);
      TakeLongest(other.has_return_lb(), other.return_lb(), &line.back);
      if (other.instance_went_to().empty()) continue;
      line.notes.push_back(absl::StrCat("of ", node.node(), " stays on ", other.instance_went_to()));
    }
  }
  Table table({{"OTHER APPLICATION"},
               {"LEAVE", Align::kRight},
               {"BACK", Align::kRight},
               {"REQUESTS", Align::kRight},
               {"FAILED", Align::kRight},
               {"P99", Align::kRight},
               {"LONGEST GAP", Align::kRight},
               {"LOST", Align::kRight},
               {"NOTE"}});
  for (const auto& [name, line] : lines) {
    std::vector<Cell> row = {{name}, Span(line.leave), Span(line.back)};
    if (line.traffic == nullptr) {
      row.insert(row.end(), 5, Cell{"-", Tone::kFaint});
    } else {
      const v1::TrafficSummary& traffic = *line.traffic;
      row.push_back({absl::StrCat(traffic.requests())});
      row.push_back(BadCount(traffic.failures()));
      row.push_back({LatencyText(traffic.p99_us())});
      row.push_back({traffic.longest_gap_ms() == 0 ? "-" : SpanText(absl::Milliseconds(traffic.longest_gap_ms()))});
      row.push_back(BadCount(traffic.sessions_lost()));
    }
    row.push_back({absl::StrJoin(line.notes, "; ")});
    table.AddRow(std::move(row));
  }
  return table;
}

std::vector<std::string> MoveNotes(const v1::OperationReport& report) {
  std::vector<std::string> notes;
  for (const v1::NodeReport& node : report.nodes()) {
    for (const v1::ApplicationReport& other : node.applications()) {
      if (!other.undescribed()) continue;
      const std::string went = other.instance_went_to().empty() ? "has not started again"
                               : other.instance_went_to() == node.node()
                                   ? "came back with it"
                                   : absl::StrCat("went to ", other.instance_went_to());
      notes.push_back(absl::StrCat(
          other.resource(), ", which is not described, left ", node.node(), " and ", went,
          other.has_away() ? absl::StrCat("; it ran nowhere for ", SpanText(FromProto(other.away()))) : ""));
    }
  }
  return notes;
}

}  // namespace jettyfleet
