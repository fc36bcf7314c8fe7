#include "agent/inspect/balancer/balancer_setup.h"

#include <cstddef>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostFileBytes = 64 << 10;
constexpr int kMostFiles = 32;
// Programs of the system save nothing of this.
constexpr absl::string_view kOfSystem[] = {"/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/", "/lib/", "/usr/lib/"};
// How server states are asked for, and which of their columns are blotted out: a script may hold other things, too.
constexpr absl::string_view kSaving[] = {"show servers state", "$18"};

template <typename Keep>
std::string Lines(const std::string& text, Keep keep) {
  std::string kept;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (keep(line)) absl::StrAppend(&kept, line, "\n");
  }
  return kept;
}

bool SaysHow(absl::string_view line) {
  return absl::c_any_of(kSaving, [line](absl::string_view word) { return absl::StrContains(line, word); });
}

// Empty: a program of the system's.
std::string SitesOwnProgram(absl::string_view line) {
  const std::size_t equals = line.find('=');
  if (equals == absl::string_view::npos) return "";
  absl::string_view command = line.substr(equals + 1);
  while (!command.empty() && absl::StrContains(" @-:+!|", command.substr(0, 1))) command.remove_prefix(1);
  command = command.substr(0, command.find_first_of(" \t\r"));
  if (!absl::StartsWith(command, "/")) return "";
  for (const absl::string_view directory : kOfSystem) {
    if (absl::StartsWith(command, directory)) return "";
  }
  return std::string(command);
}

}  // namespace

v1::BalancerSetupFact ReadBalancerSetup(const v1::UnitSettingsFact& unit) {
  v1::BalancerSetupFact setup;
  setup.set_error(unit.error());
  std::set<std::string> programs;
  for (const v1::FileFact& drop_in : unit.drop_ins()) {
    if (setup.drop_ins_size() >= kMostFiles) break;
    v1::TextFact* const text = setup.add_drop_ins();
    text->set_path(drop_in.path());
    const absl::StatusOr<std::string> read = ReadSmallFile(drop_in.path(), kMostFileBytes);
    if (!read.ok()) {
      text->set_error(std::string(read.status().message()));
      continue;
    }
    text->set_text(Lines(*read, [](absl::string_view line) { return absl::StartsWith(line, "Exec"); }));
    for (const absl::string_view line : absl::StrSplit(text->text(), '\n')) {
      const std::string program = SitesOwnProgram(line);
      if (!program.empty()) programs.insert(program);
    }
  }
  for (const std::string& program : programs) {
    const absl::StatusOr<std::string> read = ReadSmallFile(program, kMostFileBytes);
    if (setup.programs_size() >= kMostFiles || !read.ok() || !absl::StrContains(*read, kSaving[0])) continue;
    v1::TextFact* const text = setup.add_programs();
    text->set_path(program);
    text->set_text(Lines(*read, SaysHow));
  }
  return setup;
}

}  // namespace jettyfleet
