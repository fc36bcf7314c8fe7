#include "agent/observe/unit_log.h"

#include <cstddef>
#include <optional>
#include <set>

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

}  // namespace

std::vector<std::string> ExplainingLogLines(absl::string_view log, const std::string& unit) {
  const std::vector<LogLine> lines = LinesWithoutFrames(log, unit);
  std::set<std::size_t> kept = HeadsOfLastTrace(lines);
  for (std::size_t i = lines.size(); i > 0 && kept.size() < kMostLogLines; --i) kept.insert(i - 1);
  std::vector<std::string> result;
  result.reserve(kept.size());
  for (const std::size_t i : kept) {
    // A Jetty that does not start often prints its settings, which may include passwords.
    const std::string masked = MaskValue(absl::StripLeadingAsciiWhitespace(lines[i].text));
    result.push_back(masked.substr(0, kMostLogLineBytes));
  }
  return result;
}

}  // namespace jettyfleet
