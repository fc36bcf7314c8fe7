// The manual's lists of commands, settings and rights against the programs themselves.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <regex>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "client/coordinators.h"
#include "common/tls/caller.h"

namespace jettyfleet {
namespace {

std::string Page(const std::string& name) {
  std::ifstream in("docs/" + name);
  EXPECT_TRUE(in) << name;
  return {std::istreambuf_iterator<char>(in), {}};
}

std::string Output(const std::string& command) {
  std::string text;
  FILE* const out = popen(command.c_str(), "r");
  char buffer[4096];
  while (std::fgets(buffer, sizeof buffer, out) != nullptr) text += buffer;
  EXPECT_EQ(pclose(out), 0) << command;
  return text;
}

std::set<std::string> Found(const std::string& text, const std::string& pattern) {
  std::set<std::string> found;
  const std::regex regex(pattern);
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    std::cmatch match;
    if (std::regex_search(line.data(), line.data() + line.size(), match, regex)) found.insert(match[1]);
  }
  return found;
}

// Those that do something themselves: "drill" is none, "drill start" is.
std::set<std::string> Commands() {
  const std::set<std::string> all = Found(Output("client/jettyfleet --help-all"), "^([a-z][a-z -]*):$");
  std::set<std::string> commands;
  for (const std::string& command : all) {
    const auto next = all.lower_bound(command + " ");
    if (next == all.end() || !absl::StartsWith(*next, command + " ")) commands.insert(command);
  }
  return commands;
}

TEST(ManualTest, EveryCommandIsDocumentedAndNoOther) {
  EXPECT_EQ(Found(Page("reference/commands.md"), "^## ([a-z -]+)$"), Commands());
}

TEST(ManualTest, TheRightsOfEachCommandAreThoseOfItsCall) {
  const std::map<std::string, const char*> calls = {
      {"abort", "AbortOperation"},
      {"apply", "Apply"},
      {"archive list", "ListArchives"},
      {"archive push", "PushArchive"},
      {"archive remove", "RemoveArchive"},
      {"backup", "Backup"},
      {"check", "Check"},
      {"clusters", "GetStatus"},
      {"deploy", "StartRollout"},
      {"describe", "Describe"},
      {"discover", "Discover"},
      {"access test", "TestAccess"},
      {"drill abort", "AbortOperation"},
      {"drill compare", "GetOperation"},
      {"drill list", "ListOperations"},
      {"drill report", "GetOperation"},
      {"drill show", "GetOperation"},
      {"drill start", "StartDrill"},
      {"drill watch", "WatchOperation"},
      {"events", "ListEvents"},
      {"evidence list", "ListEvidence"},
      {"evidence show", "ReadEvidence"},
      {"patch", "StartRollout"},
      {"restart", "StartRollout"},
      {"watch", "WatchOperation"},
      {"plan", "Plan"},
      {"node back", "ReturnNode"},
      {"node out", "StartRollout"},
      {"notify test", "TestNotices"},
      {"releases", "GetStatus"},
      {"report", "ReadYear"},
      {"restore", "Restore"},
      {"rollback", "RollbackRollout"},
      {"rollout abort", "AbortOperation"},
      {"rollout history", "ListOperations"},
      {"rollout list", "ListOperations"},
      {"rollout pause", "PauseOperation"},
      {"rollout plan", "PlanRollout"},
      {"rollout report", "GetOperation"},
      {"rollout resume", "ResumeOperation"},
      {"rollout rollback", "RollbackRollout"},
      {"rollout show", "GetOperation"},
      {"rollout start", "StartRollout"},
      {"rollout watch", "WatchOperation"},
      {"ui", "OpenPage"},
      {"route apply", "ApplyRoute"},
      {"route drain", "DrainNode"},
      {"route restore", "RestoreNode"},
      {"route shift", "ShiftTraffic"},
      {"route show", "ShowRoute"},
      {"schedule history", "ListOpenings"},
      {"schedule list", "ListSchedules"},
      {"schedule pause", "PauseSchedules"},
      {"schedule resume", "ResumeSchedules"},
      {"schedule run-now", "RunSchedule"},
      {"status", "GetStatus"},
      {"takeover", "Restore"},
      {"verify", "Verify"},
  };
  const std::string page = Page("reference/access.md");
  const std::size_t begin = page.find("\n| `drill` |");
  const std::string rights = page.substr(begin, page.find("\n\n", begin) - begin);
  for (const auto& [command, call] : calls) {
    const bool viewer = Authorize({"lab", Role::kViewer, "", "v"}, call).ok();
    EXPECT_EQ(absl::StrContains(rights, absl::StrCat("`", command, "`")), !viewer) << command;
  }
  for (const std::string& command : Commands()) {
    const bool is_local = std::regex_match(
        command, std::regex("pki .*|route render .*|drill scenarios|restore-backup|setup|validate|version"));
    EXPECT_NE(calls.contains(command), is_local) << command;
  }
}

TEST(ManualTest, ThePageOnRightsHasEachCommandInItsRow) {
  const std::string page = Page("reference/access.md");
  const std::map<Right, std::string> rows = {{Right::kDrill, "`drill`"},
                                             {Right::kDeploy, "`deploy`"},
                                             {Right::kPatch, "`patch`"},
                                             {Right::kAdminister, "`administer`"},
                                             {Right::kAnyChange, "any right except `look`"}};
  const auto row = [&](Right right) {
    const std::size_t begin = page.find(absl::StrCat("\n| ", rows.at(right), " |"));
    return begin == std::string::npos ? "" : page.substr(begin, page.find('\n', begin + 1) - begin);
  };
  for (const auto& [command, right] : CommandsWithRights()) {
    for (const Right of :
         right == Right::kOperation ? std::vector<Right>{Right::kDeploy, Right::kPatch} : std::vector<Right>{right}) {
      EXPECT_THAT(row(of), testing::HasSubstr(absl::StrCat("`", command, "`"))) << command;
    }
  }
}

// Commands in the pages that say more than their name, by where they stand. `pki` works without a coordinator.
std::map<std::string, std::string> QuotedCommands() {
  static const auto* const quoted =
      new std::regex("`jettyfleet ([^`|>;&#]+)[^`]*`|^(?:    )?(?:[$#] )?jettyfleet ([a-z][^|>;&#]*)");
  static const auto* const only_named = new std::regex("[a-z -]*");
  std::map<std::string, std::string> commands;
  for (const auto& entry : std::filesystem::recursive_directory_iterator("docs")) {
    // The examples of commands.md come from the help, and have a test of their own.
    if (entry.path().extension() != ".md" || entry.path().filename() == "commands.md") continue;
    if (entry.path().parent_path().filename() == "architecture") continue;
    int number = 0;
    bool is_in_block = false;
    const std::vector<std::string> lines = absl::StrSplit(Page(entry.path().lexically_relative("docs")), '\n');
    for (const std::string& line : lines) {
      ++number;
      if (absl::StartsWith(line, "```")) is_in_block = !is_in_block;
      for (std::sregex_iterator match(line.begin(), line.end(), *quoted), end; match != end; ++match) {
        const std::string command = (*match)[1].str() + (*match)[2].str();
        // A sentence may begin with the product's name, too.
        if (!is_in_block && match->position() == 0 && line[0] == 'j') continue;
        const bool is_pattern = command.find_first_of("[{") != std::string::npos || absl::StrContains(command, "…");
        if (is_pattern || absl::StartsWith(command, "pki ") || std::regex_match(command, *only_named)) continue;
        commands[absl::StrCat(entry.path().string(), ":", number, ": ", command)] =
            absl::StartsWith(command, "setup ") ? command + " --print" : command;
      }
    }
  }
  return commands;
}

// No certificate lies there, so that nobody is asked.
std::string Typed(const std::string& command) {
  return Output(absl::StrCat("export NODE=node-01; HOME=/nowhere client/jettyfleet --coordinator 127.0.0.1:1 ", command,
                             " 2>&1 </dev/null || true"));
}

TEST(ManualTest, EveryQuotedCommandCanBeTyped) {
  constexpr char kUsageError[] = " --help";
  ASSERT_THAT(Typed("abort"), testing::HasSubstr(kUsageError)) << "without its ID";
  const std::map<std::string, std::string> commands = QuotedCommands();
  EXPECT_GT(commands.size(), 60u);
  for (const auto& [where, command] : commands) {
    const std::string one = std::regex_replace(command, std::regex("\\bN\\b"), "1");
    EXPECT_THAT(Typed(std::regex_replace(one, std::regex("\\bTIME\\b"), "10s")),
                testing::Not(testing::HasSubstr(kUsageError)))
        << where;
  }
}

TEST(ManualTest, EveryCommandHasAnExampleThatCanBeTyped) {
  for (const std::string& command : Commands()) {
    const std::set<std::string> examples =
        Found(Output("client/jettyfleet help " + command), "^Example: jettyfleet (.*)");
    ASSERT_EQ(examples.size(), 1u) << command;
    // A global option that no command supports here stops each one after its options have been read.
    const std::string example = std::regex_replace(*examples.begin(), std::regex(" -o [a-z]+"), "");
    EXPECT_THAT(Typed(example + (command == "report" || absl::EndsWith(command, " report") ? " -o junit" : " -o html")),
                testing::HasSubstr("is supported only by"))
        << example;
  }
}

TEST(ManualTest, EverySettingIsDocumentedAndNoOther) {
  const std::string page = Page("reference/settings.md");
  const auto documented = [&page](const std::string& file) {
    const std::size_t begin = page.find("\n`" + file + "`");
    const std::size_t table = page.find("|---", begin);
    return Found(page.substr(table, page.find("\n\n", table) - table), "^\\| `([a-z-]+)` \\|");
  };
  const auto options = [](const std::string& program) {
    std::set<std::string> keys = Found(Output(program + " --help"), "^  --([a-z-]+)");
    for (const char* const none : {"help", "help-all", "version", "config"}) keys.erase(none);
    return keys;
  };
  EXPECT_EQ(documented("/etc/jettyfleet/agent.conf"), options("agent/jettyfleet-agent"));
  EXPECT_EQ(documented("/etc/jettyfleet/coordinator.conf"), options("coordinator/jettyfleet-coordinator"));
  for (const std::string& key : documented("~/.config/jettyfleet/client.conf")) {
    EXPECT_TRUE(ParseSettingsFile(key + " = x").ok()) << key;
  }
}

}  // namespace
}  // namespace jettyfleet
