#include <re2/re2.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/civil_time.h"
#include "common/description/checks.h"
#include "common/identity.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLongestPattern = 256;
constexpr int64_t kPatternMemoryBytes = 1 << 20;

}  // namespace

bool OnlyAlnumAnd(absl::string_view others, absl::string_view text) {
  return std::all_of(text.begin(), text.end(),
                     [others](char c) { return absl::ascii_isalnum(c) || absl::StrContains(others, c); });
}

bool PrintableWithoutSpaces(absl::string_view text) {
  return std::all_of(text.begin(), text.end(), absl::ascii_isgraph);
}

void CheckName(const Spot& at, absl::string_view name) {
  if (const absl::Status status = CheckIdentityName("name", name); !status.ok()) at.Fail(status.message());
}

void CheckRange(const Spot& at, uint64_t value, uint64_t least, uint64_t most) {
  if (value < least || value > most) at.Fail(value, " is out of range; use ", least, " to ", most);
}

bool CheckCount(const Spot& at, std::size_t count, std::size_t most, absl::string_view things) {
  if (count > most) at.Fail("more than ", most, " ", things);
  return !at.failed();
}

void CheckDuration(const Spot& at, const google::protobuf::Duration& duration, absl::Duration least,
                   absl::Duration most, absl::Duration step) {
  const absl::Duration value = FromProto(duration);
  if (value < least || value > most) {
    at.Fail(absl::FormatDuration(value), " is out of range; use ", absl::FormatDuration(least), " to ",
            absl::FormatDuration(most));
  }
  if (value % step == absl::ZeroDuration()) return;
  at.Fail("must be ", step == absl::Seconds(1) ? "whole seconds" : "a multiple of " + absl::FormatDuration(step));
}

void CheckText(const Spot& at, absl::string_view text) {
  const bool good =
      !text.empty() && text.size() <= kLongestText && std::none_of(text.begin(), text.end(), absl::ascii_iscntrl);
  if (!good) at.Fail("must be one line of 1 to ", kLongestText, " bytes of text");
}

void CheckDate(const Spot& at, const std::string& text) {
  absl::CivilDay day;
  // Read and written again, so that only one form of each date passes.
  const bool is_day = absl::ParseCivilTime(text, &day) && absl::FormatCivilTime(day) == text;
  if (!is_day || day.year() < 1970 || day.year() > 9999) at.Fail("must be a valid date in the form YYYY-MM-DD");
}

void CheckPattern(const Spot& at, const std::string& pattern, bool with_group) {
  if (pattern.empty()) return;
  if (pattern.size() > kLongestPattern) return at.Fail("longer than ", kLongestPattern, " bytes");
  RE2::Options options(RE2::Latin1);
  options.set_log_errors(false);
  options.set_max_mem(kPatternMemoryBytes);
  const RE2 compiled(pattern, options);
  if (!compiled.ok()) return at.Fail("is not a valid regular expression (RE2): ", compiled.error());
  if (!with_group || compiled.NumberOfCapturingGroups() == 1) return;
  at.Fail("must have exactly one capture group ( ) around the text to extract");
}

}  // namespace jettyfleet
