#include "common/description/checks.h"

#include <re2/re2.h>

#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

constexpr int kMostPatterns = 64;

constexpr std::size_t kLongestPattern = 256;
constexpr int64_t kPatternMemoryBytes = 1 << 20;

constexpr int kMostOverrides = 128;
constexpr std::size_t kLongestId = 63;

}  // namespace

MaybeProblem CheckIdentity(const std::string& path, const v1::IdentityDescription& identity) {
  if (identity.archives().empty() && identity.configuration().empty() && identity.may_differ().empty()) {
    return ProblemAt(path, "is empty; give archives, configuration or may_differ, or remove the key");
  }
  if (MaybeProblem bad = CheckPathList(Within(path, "archives"), identity.archives())) return bad;
  if (MaybeProblem bad = CheckPathList(Within(path, "configuration"), identity.configuration())) return bad;
  const std::string may_differ = Within(path, "may_differ");
  if (MaybeProblem bad = CheckCount(may_differ, identity.may_differ_size(), kMostPatterns, "patterns")) return bad;
  std::set<std::string> seen;
  for (int i = 0; i < identity.may_differ_size(); ++i) {
    const std::string& pattern = identity.may_differ(i);
    if (pattern.empty()) return ProblemAt(Item(may_differ, i), "is empty and would let everything differ; remove it");
    if (MaybeProblem bad = CheckPattern(Item(may_differ, i), pattern)) return bad;
    if (!seen.insert(pattern).second) {
      return ProblemAt(Item(may_differ, i), absl::StrCat(pattern, " is given twice; remove one"));
    }
  }
  return std::nullopt;
}

MaybeProblem CheckPattern(std::string path, const std::string& pattern, bool with_group) {
  if (pattern.empty()) return std::nullopt;
  if (pattern.size() > kLongestPattern) {
    return ProblemAt(std::move(path), absl::StrCat("longer than ", kLongestPattern, " bytes"));
  }
  RE2::Options options(RE2::Latin1);
  options.set_log_errors(false);
  options.set_max_mem(kPatternMemoryBytes);
  const RE2 compiled(pattern, options);
  if (!compiled.ok()) {
    return ProblemAt(std::move(path), absl::StrCat("is not a regular expression (RE2): ", compiled.error()));
  }
  if (!with_group || compiled.NumberOfCapturingGroups() == 1) return std::nullopt;
  return ProblemAt(std::move(path), "must have exactly one group ( ) around what is looked for");
}

MaybeProblem CheckOverrides(const v1::ClusterDescription& description) {
  if (MaybeProblem bad = CheckCount("checks", description.checks_size(), kMostOverrides, "checks")) return bad;
  std::set<std::string> seen;
  for (int i = 0; i < description.checks_size(); ++i) {
    const v1::CheckOverride& override_ = description.checks(i);
    const std::string path = Item("checks", i);
    const std::string& id = override_.id();
    if (id.empty() || id.size() > kLongestId || !OnlyAlnumAnd(".-", id) || !absl::ascii_islower(id[0])) {
      return ProblemAt(Within(path, "id"),
                       "must be a check's id such as paths.space; jettyfleet check --list shows all");
    }
    if (!seen.insert(id).second) return ProblemAt(Within(path, "id"), absl::StrCat(id, " is given twice; remove one"));
    if (override_.severity() < v1::SEVERITY_UNSPECIFIED || override_.severity() > v1::SEVERITY_WARNING) {
      return ProblemAt(Within(path, "severity"), "must be info or warning; remove the key to silence the check");
    }
    if (MaybeProblem bad = CheckText(Within(path, "reason"), override_.reason())) return bad;
    if (MaybeProblem bad = CheckDate(Within(path, "until"), override_.until())) return bad;
  }
  return std::nullopt;
}

}  // namespace jettyfleet
