#include "agent/inspect/balancer/balancer_setup.h"

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "agent/haproxy/configuration.h"
#include "agent/keepalived/virtual_servers.h"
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

// systemd replaces "${NAME}" within a word, and a word "$NAME" with the words of the value.
std::vector<std::string> Expanded(const std::vector<std::string>& argv,
                                  const std::map<std::string, std::string>& environment) {
  std::map<std::string, std::string> braced;
  for (const auto& [name, value] : environment) braced[absl::StrCat("${", name, "}")] = value;
  std::vector<std::string> words;
  for (const std::string& word : argv) {
    const auto variable = absl::StartsWith(word, "$") ? environment.find(word.substr(1)) : environment.end();
    if (variable == environment.end()) {
      words.push_back(absl::StrReplaceAll(word, braced));
      continue;
    }
    for (const absl::string_view part : absl::StrSplit(variable->second, ' ', absl::SkipWhitespace())) {
      words.emplace_back(part);
    }
  }
  return words;
}

// A unit whose reload does not name any file has no check, or one that finds the files by itself.
std::vector<std::string> UncheckedAtReload(const UnitState& unit) {
  std::vector<std::string> checked;
  for (const std::vector<std::string>& command : unit.exec_reload) {
    if (command.empty() || !absl::EndsWith(command[0], "haproxy")) continue;
    for (const std::string& path : ConfigurationPathsIn(Expanded(command, unit.environment))) checked.push_back(path);
  }
  if (checked.empty()) return {};
  std::vector<std::string> unchecked = ConfigurationPathsIn(Expanded(unit.exec_start, unit.environment));
  std::erase_if(unchecked, [&checked](const std::string& path) { return absl::c_linear_search(checked, path); });
  return unchecked;
}

}  // namespace

v1::BalancerSetupFact ReadBalancerSetup(const UnitState& unit) {
  v1::BalancerSetupFact setup;
  setup.set_error(unit.facts.error());
  for (const std::string& path : UncheckedAtReload(unit)) setup.add_unchecked_at_reload(path);
  for (const std::string& name : FindHashingWithoutFallback(kKeepalivedConfiguration)) {
    setup.add_hashing_without_fallback(name);
  }
  std::set<std::string> programs;
  for (const v1::FileFact& drop_in : unit.facts.drop_ins()) {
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
