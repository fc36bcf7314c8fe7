#include "agent/observe/unit_log.h"

#include <cstddef>
#include <optional>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/secrets/mask_secrets.h"
#include "re2/re2.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostLogLines = 10;
constexpr std::size_t kMostLogLineBytes = 400;
constexpr char kCausedBy[] = "Caused by:";
constexpr int kMaxFailedContexts = 16;

struct LogLine {
  std::string text;
  bool precedes_frame = false;
};

// Matches "  at org.eclipse.jetty.start.Main.main(Main.java:77)" and "  ... 12 more".
bool IsStackFrame(absl::string_view line) {
  const absl::string_view text = absl::StripLeadingAsciiWhitespace(line);
  return text.size() < line.size() && (absl::StartsWith(text, "at ") || absl::StartsWith(text, "... "));
}

bool NamesException(absl::string_view line) {
  static const RE2& pattern = *new RE2(R"(\w\.[\w$]*(Exception|Error|Throwable)(:|$))");
  return RE2::PartialMatch(re2::StringPiece(line.data(), line.size()), pattern);
}

std::vector<LogLine> LinesWithoutFrames(absl::string_view log, const std::string& unit) {
  const std::string systemd_prefix = absl::StrCat(unit, ": ");
  const std::string started = absl::StrCat("Started ", unit);
  std::vector<LogLine> lines;
  std::vector<LogLine> systemd_lines;
  for (const absl::string_view line : absl::StrSplit(log, '\n', absl::SkipWhitespace())) {
    if (absl::StartsWith(line, systemd_prefix) || absl::StartsWith(line, started)) {
      systemd_lines.push_back({std::string(line)});
    } else if (IsStackFrame(line)) {
      if (!lines.empty()) lines.back().precedes_frame = true;
    } else if (!lines.empty() && lines.back().text == kCausedBy) {
      // Jetty's own logger prints the cause on the next line.
      absl::StrAppend(&lines.back().text, " ", absl::StripAsciiWhitespace(line));
    } else {
      lines.push_back({std::string(absl::StripTrailingAsciiWhitespace(line))});
    }
  }
  return lines.empty() ? systemd_lines : lines;
}

// Returns the line with which the exception begins whose frames follow line `last`. Its message may span several lines.
std::size_t StartOfException(const std::vector<LogLine>& lines, std::size_t last) {
  for (std::size_t i = last; i == last || !lines[i].precedes_frame; --i) {
    if (NamesException(lines[i].text) || absl::StrContains(lines[i].text, kCausedBy)) return i;
    if (i == 0) break;
  }
  return last;
}

// Returns the positions of the last stack trace's exception and of its last cause.
std::set<std::size_t> HeadsOfLastTrace(const std::vector<LogLine>& lines) {
  std::optional<std::size_t> exception;
  std::optional<std::size_t> cause;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (!lines[i].precedes_frame) continue;
    const std::size_t start = StartOfException(lines, i);
    const std::string& text = lines[start].text;
    if (absl::StartsWith(text, kCausedBy)) {
      cause = start;
    } else if (!absl::StrContains(text, "Suppressed:") && !absl::StrContains(text, kCausedBy)) {
      exception = start;
      cause.reset();
    }
  }
  std::set<std::size_t> heads;
  if (exception.has_value()) heads.insert(*exception);
  if (cause.has_value()) heads.insert(*cause);
  return heads;
}

struct ContextEvent {
  bool has_failed = false;
  std::string path;
};

// Jetty prints a context as "CLASS@HASH{NAME,PATH,BASE,...}". The name is optional, and may hold any character.
std::optional<ContextEvent> ParseContextEvent(const std::string& line) {
  static const RE2& pattern =
      *new RE2(R"((?:(Failed) startup of context [\w.$]+|Started [\w.$]*WebAppContext)@[0-9a-f]+)"
               R"(\{(?:.*?,)??(/[^,{}\s]{0,200}),(?:b=|null,|[a-z]+:|\[))",
               RE2::Latin1);
  std::string failed;
  std::string path;
  if (!RE2::PartialMatch(line, pattern, &failed, &path)) return std::nullopt;
  return ContextEvent{.has_failed = !failed.empty(), .path = path};
}

// Describes the stack trace that begins at line `first` by its exception and its last cause.
std::string DescribeTrace(const std::vector<LogLine>& lines, std::size_t first) {
  if (first == lines.size() || !(lines[first].precedes_frame || NamesException(lines[first].text))) {
    return "the log does not name the cause";
  }
  std::size_t last = first;
  while (last + 1 < lines.size() && absl::StartsWith(lines[last + 1].text, kCausedBy)) ++last;
  MaskNumbering masks;
  const auto shown = [&](std::size_t i) {
    return masks.Apply(MaskValue(lines[i].text)).substr(0, kMostLogLineBytes / 2);
  };
  const std::string exception = shown(first);
  return last == first ? exception : absl::StrCat(exception, "; ", shown(last));
}

}  // namespace

std::vector<std::string> ExplainingLogLines(absl::string_view log, const std::string& unit) {
  const std::vector<LogLine> lines = LinesWithoutFrames(log, unit);
  std::set<std::size_t> kept = HeadsOfLastTrace(lines);
  for (std::size_t i = lines.size(); i > 0 && kept.size() < kMostLogLines; --i) kept.insert(i - 1);
  std::vector<std::string> result;
  result.reserve(kept.size());
  MaskNumbering masks;
  for (const std::size_t i : kept) {
    // A Jetty that does not start often prints its settings, which may include passwords.
    const std::string masked = masks.Apply(MaskValue(absl::StripLeadingAsciiWhitespace(lines[i].text)));
    result.push_back(masked.substr(0, kMostLogLineBytes));
  }
  return result;
}

void UpdateFailedContexts(absl::string_view log, v1::UnitFact* unit) {
  auto& contexts = *unit->mutable_failed_contexts();
  const std::vector<LogLine> lines = LinesWithoutFrames(log, unit->unit());
  for (std::size_t i = 0; i < lines.size(); ++i) {
    const std::optional<ContextEvent> event = ParseContextEvent(lines[i].text);
    if (!event.has_value()) continue;
    const auto known =
        absl::c_find_if(contexts, [&event](const v1::FailedContext& context) { return context.path() == event->path; });
    if (known != contexts.end()) contexts.erase(known);
    if (!event->has_failed || contexts.size() == kMaxFailedContexts) continue;
    v1::FailedContext* const context = contexts.Add();
    context->set_path(event->path);
    context->set_message(DescribeTrace(lines, i + 1));
  }
}

}  // namespace jettyfleet
