#include "common/archive/tree_paths.h"

#include <cstddef>
#include <filesystem>
#include <initializer_list>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

using Names = std::initializer_list<absl::string_view>;

// Further down, a directory called "log" or "tmp" is more likely to belong to a database or to a user's documents.
constexpr std::size_t kMaxDepthOfLogDirectory = 3;

bool EndsWithAny(absl::string_view name, Names ends) {
  return absl::c_any_of(ends, [name](absl::string_view end) { return absl::EndsWith(name, end); });
}

bool IsAnyOf(absl::string_view name, Names names) { return absl::c_linear_search(names, name); }

// Rotation appends a number or a date to a log's name, and may compress it.
bool IsLogFile(absl::string_view name) {
  for (const absl::string_view end : {".gz", ".xz", ".zip", ".current"}) absl::ConsumeSuffix(&name, end);
  return EndsWithAny(name.substr(0, name.find_last_not_of("0123456789._-") + 1), {".log", ".out"});
}

// Capistrano writes the two REVISION files into each release, and Play writes RUNNING_PID.
bool IsTemporaryFile(absl::string_view name) {
  return EndsWithAny(name, {".hprof", ".jsa", ".lck", ".lock", ".pid", ".swp", ".tmp", "_jsp.class", "_jsp.java"}) ||
         IsAnyOf(name, {"revision", "revision_time", "running_pid"}) || absl::StartsWith(name, ".attach_pid") ||
         IsMarkerFile(name);
}

std::string WithoutNeedlessSlashes(const std::string& path) {
  return std::string(absl::StripSuffix(std::filesystem::path(path).lexically_normal().string(), "/"));
}

}  // namespace

bool IsCompiledCode(absl::string_view path) {
  return EndsWithAny(absl::AsciiStrToLower(path), {".jar", ".war", ".class", ".so"});
}

bool IsMarkerFile(absl::string_view name) { return absl::StartsWith(name, "jettyfleet-marker-"); }

bool IsLogOrTemporaryPath(absl::string_view path) {
  const std::vector<std::string> names = absl::StrSplit(absl::AsciiStrToLower(path), '/');
  for (std::size_t depth = 0; depth < names.size(); ++depth) {
    const std::string& name = names[depth];
    if (depth < kMaxDepthOfLogDirectory && IsAnyOf(name, {"log", "logs", "temp", "tmp"})) return true;
    if (name == "__pycache__" || (depth == 0 && name == "work")) return true;
    const bool is_in_work = depth > 0 && names[depth - 1] == "work";
    if (is_in_work && (absl::StartsWith(name, "jetty-") || IsAnyOf(name, {"catalina", "jsp"}))) return true;
  }
  return IsLogFile(names.back()) || IsTemporaryFile(names.back());
}

bool IsAtOrBelow(absl::string_view path, absl::string_view directory) {
  return absl::ConsumePrefix(&path, directory) && (path.empty() || path.front() == '/');
}

std::optional<std::string> PathInTree(const std::string& path, const std::string& tree) {
  const std::string inner = WithoutNeedlessSlashes(path);
  const std::string top = WithoutNeedlessSlashes(tree);
  if (inner == top || !IsAtOrBelow(inner, top)) return std::nullopt;
  return inner.substr(top.size() + 1);
}

}  // namespace jettyfleet
