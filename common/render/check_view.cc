#include "common/render/fleet_views.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

constexpr char kDetailIndent[] = "           ";
constexpr std::size_t kAnswerWidth = 7;  // of "unknown"
constexpr std::size_t kMostEvidence = 64;

int CountFailed(const v1::CheckReport& report, bool fatal) {
  return std::count_if(report.findings().begin(), report.findings().end(), [fatal](const v1::Finding& finding) {
    return !finding.silenced() && Counts(finding) && finding.passed() == v1::ANSWER_NO &&
           (finding.severity() == v1::SEVERITY_FATAL) == fatal;
  });
}

Cell OverallCell(const v1::CheckReport& report) {
  if (report.passed() == v1::ANSWER_YES) return {"all relevant checks passed", Tone::kGood};
  if (report.passed() != v1::ANSWER_NO) return {"unknown", Tone::kUnknown};
  return {absl::StrCat(CountFailed(report, /*fatal=*/true), " fatal, ",
                       Count(CountFailed(report, /*fatal=*/false), "warning")),
          Tone::kBad};
}

std::string PaddedAnswer(const v1::Finding& finding, bool colour) {
  const Cell cell = finding.not_applicable() ? Cell{"n/a", Tone::kFaint} : AnswerCell(finding.passed());
  return absl::StrCat(Paint(cell.text, cell.tone, colour), std::string(kAnswerWidth - cell.text.size(), ' '));
}

// A difference of texts has many lines; the first stands beside the host, the others below.
void AddEvidence(const v1::Evidence& evidence, Table* table) {
  std::string host = evidence.host();
  for (const absl::string_view line : absl::StrSplit(evidence.value(), '\n')) {
    table->AddRow({{std::exchange(host, "")}, {std::string(line)}});
  }
}

std::string Details(const v1::Finding& finding, bool colour) {
  std::string out;
  Table table({{""}, {""}});
  std::size_t shown = 0;
  for (const v1::Evidence& evidence : finding.evidence()) {
    if (shown++ < kMostEvidence) AddEvidence(evidence, &table);
  }
  if (!table.empty()) {
    // The columns have no titles, so the first line is empty.
    const std::string rendered = table.Render(colour, kDetailIndent);
    out += rendered.substr(rendered.find('\n') + 1);
  }
  if (shown > kMostEvidence) absl::StrAppend(&out, kDetailIndent, "and ", shown - kMostEvidence, " more\n");
  if (!finding.remedy().empty()) {
    std::string label = "remedy: ";
    for (const absl::string_view line : absl::StrSplit(finding.remedy(), '\n')) {
      absl::StrAppend(&out, kDetailIndent, std::exchange(label, std::string(label.size(), ' ')), Harmless(line), "\n");
    }
  }
  return out;
}

std::string FindingLine(const v1::Finding& finding, bool colour) {
  std::string out = absl::StrCat(PaddedAnswer(finding, colour), kIndent, Harmless(SubjectOf(finding)), ": ",
                                 Harmless(finding.summary()));
  const std::string silence = SilenceOf(finding);
  if (!silence.empty()) absl::StrAppend(&out, " (", Harmless(silence), ")");
  return out + "\n";
}

std::string Group(const std::string& title, const std::vector<const v1::Finding*>& findings, bool details,
                  bool colour) {
  if (findings.empty()) return "";
  std::string out = absl::StrCat("\n", title, "\n");
  for (const v1::Finding* const finding : findings) {
    absl::StrAppend(&out, kIndent, FindingLine(*finding, colour));
    if (details) out += Details(*finding, colour);
  }
  return out;
}

// A check without an answer is not listed under its severity, because nothing is known to be wrong.
std::string HeadingOf(const v1::Finding& finding) {
  if (finding.passed() != v1::ANSWER_NO && Counts(finding)) return "UNKNOWN";
  return absl::AsciiStrToUpper(SeverityName(finding.severity()));
}

std::string OpenGroups(const v1::CheckReport& report, bool colour) {
  std::vector<std::string> headings = {"FATAL", "WARNING", "UNKNOWN", "INFO"};
  std::map<std::string, std::vector<const v1::Finding*>> groups;
  for (const bool failed : {true, false}) {
    for (const v1::Finding& finding : report.findings()) {
      const bool is_open = !finding.silenced() && finding.passed() != v1::ANSWER_YES;
      if (!is_open || (finding.passed() == v1::ANSWER_NO) != failed) continue;
      const std::string heading = HeadingOf(finding);
      if (std::find(headings.begin(), headings.end(), heading) == headings.end()) headings.push_back(heading);
      groups[heading].push_back(&finding);
    }
  }
  std::string out;
  for (const std::string& heading : headings) out += Group(heading, groups[heading], true, colour);
  return out;
}

std::string Counted(const v1::CheckReport& report) {
  std::size_t unknown = 0;
  std::size_t info = 0;
  std::size_t silenced = 0;
  for (const v1::Finding& finding : report.findings()) {
    if (finding.silenced()) {
      ++silenced;
    } else if (finding.passed() != v1::ANSWER_YES && !Counts(finding)) {
      ++info;
    } else if (finding.passed() == v1::ANSWER_UNSPECIFIED) {
      ++unknown;
    }
  }
  std::string out;
  for (const auto& [count, what] : {std::pair{unknown, "unknown"}, {info, "info"}, {silenced, "silenced"}}) {
    if (count > 0) absl::StrAppend(&out, ", ", count, " ", what);
  }
  return out;
}

std::string PassedLine(const std::vector<const v1::Finding*>& passed) {
  std::vector<std::pair<std::string, int>> areas;  // in the order of the findings
  for (const v1::Finding* const finding : passed) {
    const std::string area = AreaOf(finding->id());
    if (areas.empty() || areas.back().first != area) areas.emplace_back(area, 0);
    ++areas.back().second;
  }
  const std::string counts = absl::StrJoin(areas, ", ", absl::PairFormatter(" "));
  return absl::StrCat("\npassed: ", passed.size(), " (", Harmless(counts), ")\n");
}

// Which finding of one report is which of another's: its place among those of the same check and resource.
using Key = std::tuple<std::string, std::string, int>;

std::map<Key, const v1::Finding*> ByKey(const v1::CheckReport& report) {
  std::map<Key, const v1::Finding*> findings;
  for (const v1::Finding& finding : report.findings()) {
    int place = 0;
    while (findings.contains({finding.id(), finding.resource(), place})) ++place;
    findings[{finding.id(), finding.resource(), place}] = &finding;
  }
  return findings;
}

bool Same(const v1::Finding& one, const v1::Finding& other) {
  // A passed check's words may hold numbers that change.
  if (one.passed() == v1::ANSWER_YES && other.passed() == v1::ANSWER_YES) {
    return one.not_applicable() == other.not_applicable();
  }
  return one.passed() == other.passed() && one.severity() == other.severity() && one.silenced() == other.silenced() &&
         one.summary() == other.summary() && absl::StrJoin(one.nodes(), " ") == absl::StrJoin(other.nodes(), " ");
}

}  // namespace

std::string RenderCheck(const v1::CheckReport& report, bool all, bool colour) {
  std::string out = absl::StrCat("cluster ", Harmless(report.cluster()), ", ", DateTimeText(report.at()), ", in ",
                                 SpanText(report.has_took(), report.took()), ": ", Paint(OverallCell(report), colour),
                                 Counted(report), "\n");
  out += OpenGroups(report, colour);
  // The host from which people ask has no cluster, most likely.
  if (absl::StrContains(out, "pcs ")) out += "\nrun the pcs commands on a cluster node\n";
  std::vector<const v1::Finding*> silenced;
  std::vector<const v1::Finding*> passed;
  std::vector<const v1::Finding*> not_applicable;
  for (const v1::Finding& finding : report.findings()) {
    if (finding.silenced()) {
      silenced.push_back(&finding);
    } else if (finding.not_applicable()) {
      not_applicable.push_back(&finding);
    } else if (finding.passed() == v1::ANSWER_YES) {
      passed.push_back(&finding);
    }
  }
  out += Group("SILENCED", silenced, false, colour);
  out += Group("NOT APPLICABLE", not_applicable, false, colour);
  if (report.findings().empty()) return absl::StrCat(out, "\n", kIndent, "nothing was checked\n");
  if (passed.empty() && !not_applicable.empty()) return out;
  return out + (all ? Group("PASSED", passed, false, colour) : PassedLine(passed));
}

std::string RenderCheckChanges(const v1::CheckReport& before, const v1::CheckReport& now, bool colour) {
  const std::map<Key, const v1::Finding*> earlier = ByKey(before);
  const std::map<Key, const v1::Finding*> current = ByKey(now);
  const std::string time = TimeOfDayText(now.at());
  std::string out;
  // In the order of the report, which is that of the checks.
  std::map<std::pair<std::string, std::string>, int> places;
  for (const v1::Finding& finding : now.findings()) {
    const int place = places[{finding.id(), finding.resource()}]++;
    const auto was = earlier.find({finding.id(), finding.resource(), place});
    if (was != earlier.end() && Same(*was->second, finding)) continue;
    if (was == earlier.end() && finding.passed() == v1::ANSWER_YES) continue;
    absl::StrAppend(&out, time, kIndent, FindingLine(finding, colour));
    if (finding.passed() != v1::ANSWER_YES && !finding.silenced()) out += Details(finding, colour);
  }
  for (const auto& [key, finding] : earlier) {
    if (current.contains(key) || finding->passed() == v1::ANSWER_YES) continue;
    absl::StrAppend(&out, time, kIndent, "gone", std::string(kAnswerWidth - 4, ' '), kIndent,
                    Harmless(SubjectOf(*finding)), "\n");
  }
  if (before.passed() != now.passed()) {
    absl::StrAppend(&out, time, kIndent, "cluster ", Harmless(now.cluster()), ": ", Paint(OverallCell(now), colour),
                    Counted(now), "\n");
  }
  return out;
}

std::string RenderCheckList(const v1::ListChecksResponse& checks, bool colour) {
  Table table({{"ID"}, {"SEVERITY"}, {"WHAT"}});
  for (const v1::CheckText& check : checks.checks()) {
    table.AddRow({{check.id()}, {SeverityName(check.severity())}, {check.title()}});
  }
  return table.Render(colour);
}

std::string RenderCheckText(const v1::CheckText& check) {
  std::string out =
      absl::StrCat(Harmless(check.id()), " (", SeverityName(check.severity()), "): ", Harmless(check.title()), "\n");
  for (const auto& [title, text] :
       {std::pair{"looks at", check.looks_at()}, {"why it matters", check.why()}, {"what to do", check.remedy()}}) {
    if (text.empty()) continue;
    absl::StrAppend(&out, "\n", title, ":\n");
    for (const absl::string_view line : absl::StrSplit(text, '\n')) {
      absl::StrAppend(&out, kIndent, Harmless(line), "\n");
    }
  }
  return out;
}

}  // namespace jettyfleet
