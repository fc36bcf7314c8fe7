#include <CLI/Config.hpp>
#include <CLI/Formatter.hpp>
#include <algorithm>
#include <cstddef>
#include <map>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "client/options.h"
#include "common/settings_file.h"

namespace jettyfleet {
namespace {

// An option of the command, or of one above it: global options may stand after the command.
const CLI::Option* FindOption(const CLI::App* command, const std::string& word) {
  const std::string name = word.substr(0, word.find('='));
  for (; command != nullptr; command = command->get_parent()) {
    if (const CLI::Option* const option = command->get_option_no_throw(name); option != nullptr) return option;
  }
  return nullptr;
}

const CLI::App* FindCommand(const CLI::App* command, const std::string& word) {
  for (const CLI::App* const below : command->get_subcommands({})) {
    if (!below->get_name().empty() && below->get_name() == word) return below;
  }
  return nullptr;
}

const CLI::Option* Positional(const CLI::App* command, std::size_t number) {
  const CLI::Option* last = nullptr;
  for (const CLI::Option* const option : command->get_options()) {
    if (!option->get_positional()) continue;
    last = option;
    if (number-- == 0) return option;
  }
  // The last one may take many.
  return last != nullptr && last->get_items_expected_max() > 1 ? last : nullptr;
}

Completion ValuesOf(const CLI::Option* option) {
  static const auto* const asked = new std::map<std::string, Asked>{
      {"cluster", Asked::kClusters}, {"node", Asked::kNodes},       {"nodes", Asked::kNodes},
      {"canary", Asked::kNodes},     {"id", Asked::kOperations},    {"before", Asked::kOperations},
      {"archive", Asked::kArchives}, {"to", Asked::kServedVersions}};
  Completion completion;
  if (option == nullptr) return completion;
  // CLI11 writes what a value may be into its type: "TEXT:{text,json}".
  const std::string type = option->get_type_name();
  const std::size_t begin = type.find('{');
  if (begin != std::string::npos) {
    completion.words = absl::StrSplit(type.substr(begin + 1, type.find('}') - begin - 1), ',');
    return completion;
  }
  const std::string name = option->get_positional() ? option->get_name(true) : option->get_lnames().front();
  if (const auto found = asked->find(name); found != asked->end()) completion.asked = found->second;
  return completion;
}

std::vector<std::string> OptionsOf(const CLI::App* command) {
  std::vector<std::string> names;
  for (; command != nullptr; command = command->get_parent()) {
    for (const CLI::Option* const option : command->get_options()) {
      if (option->get_group().empty()) continue;
      for (const std::string& name : option->get_lnames()) names.push_back(absl::StrCat("--", name));
    }
  }
  return names;
}

constexpr std::size_t kMostEdits = 2;
constexpr std::size_t kLongestWord = 40;

std::size_t Edits(absl::string_view from, absl::string_view to) {
  // edits[i][j]: from the first i letters of one to the first j of the other.
  std::vector<std::vector<std::size_t>> edits(from.size() + 1, std::vector<std::size_t>(to.size() + 1));
  for (std::size_t i = 0; i <= from.size(); ++i) {
    for (std::size_t j = 0; j <= to.size(); ++j) {
      if (i == 0 || j == 0) {
        edits[i][j] = i + j;
        continue;
      }
      const std::size_t change = edits[i - 1][j - 1] + (from[i - 1] == to[j - 1] ? 0 : 1);
      edits[i][j] = std::min({edits[i - 1][j] + 1, edits[i][j - 1] + 1, change});
      const bool swapped = i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1];
      if (swapped) edits[i][j] = std::min(edits[i][j], edits[i - 2][j - 2] + 1);
    }
  }
  return edits[from.size()][to.size()];
}

}  // namespace

Completion CompletionOf(const CLI::App& app, const std::vector<std::string>& words) {
  const CLI::App* command = &app;
  const CLI::Option* waiting = nullptr;  // for its value
  std::size_t positionals = 0;
  std::string cluster;
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (waiting != nullptr) {
      if (ValuesOf(waiting).asked == Asked::kClusters) cluster = words[i];
      waiting = nullptr;
    } else if (absl::StartsWith(words[i], "-")) {
      const CLI::Option* const option = FindOption(command, words[i]);
      const bool takes_value = option != nullptr && option->get_type_size_max() > 0;
      if (takes_value && !absl::StrContains(words[i], '=')) waiting = option;
    } else if (const CLI::App* const below = FindCommand(command, words[i]); below != nullptr) {
      command = below;
      positionals = 0;
    } else {
      if (ValuesOf(Positional(command, positionals)).asked == Asked::kClusters) cluster = words[i];
      ++positionals;
    }
  }
  if (waiting != nullptr) {
    Completion values = ValuesOf(waiting);
    values.cluster = cluster;
    return values;
  }
  if (!words.empty() && absl::StartsWith(words.back(), "-")) return {OptionsOf(command)};
  Completion completion = ValuesOf(Positional(command, positionals));
  for (const CLI::App* const below : command->get_subcommands({})) {
    const bool is_offered = !below->get_group().empty() && below->get_group() != kEarlierNamesGroup;
    if (!below->get_name().empty() && is_offered) completion.words.push_back(below->get_name());
  }
  return completion;
}

std::string NearestWord(absl::string_view typed, const std::vector<std::string>& words) {
  if (typed.size() > kLongestWord) return "";
  std::string nearest;
  std::size_t fewest = std::min(kMostEdits + 1, typed.size());
  for (const std::string& word : words) {
    const std::size_t edits = Edits(typed, word);
    if (edits >= fewest) continue;
    fewest = edits;
    nearest = word;
  }
  return nearest;
}

std::string SuggestCommand(const CLI::App& parent, const std::string& word) {
  // Other tools have these names for the same thing.
  static const auto* const synonyms = new std::multimap<std::string, std::string>{
      {"init", "setup"},        {"install", "setup"},   {"log", "events"},    {"logs", "events"},
      {"ls", "list"},           {"ls", "clusters"},     {"list", "releases"}, {"history", "releases"},
      {"versions", "releases"}, {"revert", "rollback"}, {"undo", "rollback"}, {"revoke", "deny"},
      {"status", "show"},       {"stop", "abort"},      {"cancel", "abort"},  {"continue", "resume"},
      {"promote", "resume"},    {"reboot", "patch"},    {"update", "patch"},  {"upgrade", "patch"},
      {"follow", "watch"}};
  const bool asks_to_go_on = word == "continue" || word == "promote" || word == "resume";
  if (asks_to_go_on && FindCommand(&parent, "deploy") != nullptr) return "deploy --continue";
  const auto [first, end] = synonyms->equal_range(word);
  for (auto synonym = first; synonym != end; ++synonym) {
    if (FindCommand(&parent, synonym->second) != nullptr) return synonym->second;
  }
  std::vector<std::string> commands;
  for (const CLI::App* const below : parent.get_subcommands({})) {
    if (FindCommand(below, word) != nullptr) return absl::StrCat(below->get_name(), " ", word);
    commands.push_back(below->get_name());
  }
  return NearestWord(word, commands);
}

}  // namespace jettyfleet
