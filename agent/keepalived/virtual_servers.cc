#include "agent/keepalived/virtual_servers.h"

#include <glob.h>

#include <cstddef>
#include <filesystem>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "common/file.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kLargestFile = 4 << 20;
constexpr std::size_t kMostFiles = 1024;
constexpr std::size_t kMostFindings = 64;

using Words = std::vector<std::string>;

Words PathsMatching(const std::string& pattern) {
  glob_t found = {};
  Words paths;
  if (glob(pattern.c_str(), GLOB_BRACE, nullptr, &found) == 0)
    paths.assign(found.gl_pathv, found.gl_pathv + found.gl_pathc);
  globfree(&found);
  return paths;
}

// Appends the words of the file and of those that it includes. Braces are words of their own.
void ReadWords(const std::filesystem::path& path, std::set<std::string>* seen, Words* words) {
  if (seen->size() >= kMostFiles || !seen->insert(path.lexically_normal()).second) return;
  const std::string text = ReadSmallFile(path, kLargestFile).value_or("");
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = line.substr(0, line.find_first_of("#!"));
    const Words plain = absl::StrSplit(line, absl::ByAnyChar(" \t\r\""), absl::SkipEmpty());
    // There are several kinds of include, which differ only in how they treat a missing file.
    if (plain.size() == 2 && absl::StartsWith(plain[0], "include")) {
      for (const std::string& included : PathsMatching(path.parent_path() / plain[1])) ReadWords(included, seen, words);
      continue;
    }
    const std::string spaced = absl::StrReplaceAll(line, {{"{", " { "}, {"}", " } "}});
    for (const absl::string_view word : absl::StrSplit(spaced, absl::ByAnyChar(" \t\r"), absl::SkipEmpty())) {
      words->emplace_back(word);
    }
  }
}

struct VirtualServer {
  Words name;
  std::string scheduler;
  bool has_fallback = false;
};

}  // namespace

std::vector<std::string> FindHashingWithoutFallback(const std::string& path) {
  Words words;
  std::set<std::string> seen;
  ReadWords(path, &seen, &words);
  std::vector<VirtualServer> servers;
  bool is_in_server = false;
  int depth = 0;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string& word = words[i];
    if (word == "{") {
      ++depth;
    } else if (word == "}") {
      if (depth > 0 && --depth == 0) is_in_server = false;
    } else if (depth == 0 && word == "virtual_server") {
      servers.emplace_back();
      is_in_server = true;
    } else if (is_in_server && depth == 0) {
      servers.back().name.push_back(word);
    } else if (is_in_server && depth == 1) {
      if (words[i - 1] == "lvs_sched" || words[i - 1] == "lb_algo") servers.back().scheduler = word;
      // The kernel knows both fallbacks as the scheduler's first flag.
      servers.back().has_fallback |= word == "sh-fallback" || word == "mh-fallback" || word == "flag-1";
    }
  }
  std::vector<std::string> names;
  for (const VirtualServer& server : servers) {
    const bool hashes = server.scheduler == "sh" || server.scheduler == "mh";
    if (!hashes || server.has_fallback || names.size() >= kMostFindings) continue;
    const std::string name = absl::StrJoin(server.name, " ");
    names.push_back(OneLine(name.substr(0, FindInvalidUtf8(name))));
  }
  return names;
}

}  // namespace jettyfleet
