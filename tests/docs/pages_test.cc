// The manual's pages against each other and against what programs print.
#include <gtest/gtest.h>

#include <cctype>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <regex>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "proto/codes.pb.h"
#include "scripts/reference/engine_diagram.h"
#include "scripts/reference/stop_table.h"

namespace jettyfleet {
namespace {

std::string Content(const std::filesystem::path& path) {
  std::ifstream in(path, std::ios::binary);
  EXPECT_TRUE(in) << path;
  return {std::istreambuf_iterator<char>(in), {}};
}

std::vector<std::filesystem::path> Pages() {
  std::vector<std::filesystem::path> pages = {"README.md", "ARCHITECTURE.md", "CHANGELOG.md", "CONTRIBUTING.md"};
  for (const auto& entry : std::filesystem::recursive_directory_iterator(
           "docs", std::filesystem::directory_options::follow_directory_symlink)) {
    if (entry.path().extension() == ".md") pages.push_back(entry.path());
  }
  return pages;
}

// As GitHub and GitLab make it from a heading.
std::string Anchor(const std::string& heading) {
  static const auto* const link = new std::regex(R"(\[([^\]]*)\]\([^)]*\))");
  std::string anchor;
  for (const char byte : std::regex_replace(heading, *link, "$1")) {
    const auto letter = static_cast<unsigned char>(byte);
    if (std::isalnum(letter) || byte == '_' || byte == '-') anchor.push_back(static_cast<char>(std::tolower(letter)));
    if (byte == ' ') anchor.push_back('-');
  }
  return anchor;
}

std::set<std::string> Anchors(const std::filesystem::path& page) {
  std::set<std::string> anchors;
  for (const absl::string_view line : absl::StrSplit(Content(page), '\n')) {
    const std::size_t text = line.find_first_not_of('#');
    if (text == 0 || text == absl::string_view::npos || line[text] != ' ') continue;
    anchors.insert(Anchor(std::string(line.substr(text + 1))));
  }
  return anchors;
}

TEST(PagesTest, NoRelativeLinkIsBroken) {
  static const auto* const link = new std::regex(R"(\]\(([^)\s]+)\))");
  int links = 0;
  for (const std::filesystem::path& page : Pages()) {
    const std::string text = Content(page);
    for (std::sregex_iterator match(text.begin(), text.end(), *link), end; match != end; ++match) {
      const std::string target = (*match)[1];
      if (absl::StrContains(target, "://") || absl::StartsWith(target, "mailto:")) continue;
      const std::vector<std::string> parts = absl::StrSplit(target, absl::MaxSplits('#', 1));
      const std::filesystem::path to = parts[0].empty() ? page : (page.parent_path() / parts[0]).lexically_normal();
      ++links;
      EXPECT_TRUE(std::filesystem::exists(to)) << page << " links to " << target;
      if (parts.size() < 2 || !std::filesystem::exists(to)) continue;
      EXPECT_TRUE(Anchors(to).contains(parts[1])) << page << " links to " << target << ", which has no such heading";
    }
  }
  EXPECT_GT(links, 50);
}

TEST(PagesTest, TheEnginesDiagramIsThatOfTheTableOfProcedures) {
  EXPECT_TRUE(absl::StrContains(Content("docs/architecture/engine.md"), EngineDiagram()))
      << "replace it with the output of 'bazel run //scripts/reference:print_engine_diagram'";
}

TEST(PagesTest, TheTableOfStopsIsGeneratedFromTheRules) {
  EXPECT_TRUE(absl::StrContains(Content("docs/reference/rules.md"), StopTable())) << "run scripts/print-reference";
}

// What programs may print: their bytes, and the text of scripts.
const std::string& Programs() {
  static const auto* const all = [] {
    auto* const bytes = new std::string;
    for (const char* const program :
         {"agent/jettyfleet-agent", "agent/archive/jettyfleet-stager", "agent/inspect/jettyfleet-inspect",
          "client/jettyfleet", "coordinator/jettyfleet-coordinator", "coordinator/notify/jettyfleet-notify"}) {
      absl::StrAppend(bytes, Content(program));
    }
    return bytes;
  }();
  return *all;
}

// The compiler takes a short text apart into words of eight bytes, wherever in a longer one `text` may begin.
bool IsPrinted(const std::string& text) {
  constexpr std::size_t kWord = 8;
  if (absl::StrContains(Programs(), text)) return true;
  for (std::size_t begin = 0; begin < kWord; ++begin) {
    std::size_t at = begin;
    while (at + kWord <= text.size() && absl::StrContains(Programs(), absl::string_view(text).substr(at, kWord))) {
      at += kWord;
    }
    if (at > begin + kWord && at + kWord > text.size()) return true;
  }
  return false;
}

// In tables whose first column is headed "Message contains": `a … b` has two parts, with something else between them.
TEST(PagesTest, EveryMessageOfTheTroubleshootingPageIsPrinted) {
  static const auto* const code = new std::regex("`([^`]+)`");
  int messages = 0;
  bool in_table = false;
  for (const absl::string_view line : absl::StrSplit(Content("docs/troubleshooting.md"), '\n')) {
    if (absl::StartsWith(line, "| Message contains")) in_table = true;
    if (line.empty()) in_table = false;
    if (!in_table || !absl::StartsWith(line, "| `")) continue;
    const std::string cell(line.substr(0, line.find(" | ", 2)));
    for (std::sregex_iterator match(cell.begin(), cell.end(), *code), end; match != end; ++match) {
      for (absl::string_view part : absl::StrSplit((*match)[1].str(), "…")) {
        part = absl::StripAsciiWhitespace(part);
        if (part.size() < 4) continue;
        ++messages;
        EXPECT_TRUE(IsPrinted(std::string(part))) << "no program prints '" << part << "'";
      }
    }
  }
  EXPECT_GT(messages, 40);
}

TEST(PagesTest, EveryCodeIsExplained) {
  const std::string page = Content("docs/reference/rules.md") + Content("docs/reference/scripting.md");
  for (const auto* const codes : {v1::ResultCode_descriptor(), v1::RemarkCode_descriptor()}) {
    // The first value is the unspecified one.
    for (int i = 1; i < codes->value_count(); ++i) {
      const std::string name = codes->value(i)->name().substr(std::string("RESULT_CODE_").size());
      EXPECT_TRUE(name == "PASSED" || absl::StrContains(page, absl::StrCat("| `", name, "` |"))) << name;
    }
  }
}

TEST(PagesTest, EveryPageThatAProgramOrAnEarlierPackageNamesExists) {
  std::vector<std::string> pages;
  constexpr absl::string_view kInstalled = "/usr/share/doc/jettyfleet";
  for (const absl::string_view rest : absl::StrSplit(Programs(), kInstalled)) {
    const std::string start(rest.substr(0, 60));
    std::smatch path;
    if (std::regex_search(start, path, std::regex(R"(^\*?/([a-z/-]+\.md))"))) pages.push_back(path[1]);
  }
  EXPECT_GT(pages.size(), 10u);
  for (const absl::string_view line : absl::StrSplit(Content("debian/former-pages"), '\n', absl::SkipEmpty())) {
    pages.emplace_back(line.substr(line.find(' ') + 1));
  }
  for (const std::string& page : pages) EXPECT_TRUE(std::filesystem::exists("docs/" + page)) << page;
}

TEST(PagesTest, TheReadmeAndTheGuidesCanBeReadInAnHour) {
  std::string text = Content("README.md");
  for (const char* const guide :
       {"start", "deploy", "ci", "patch", "drills", "load-balancers", "cluster", "administer"}) {
    text += Content(absl::StrCat("docs/", guide, ".md"));
  }
  const std::vector<absl::string_view> words = absl::StrSplit(text, absl::ByAnyChar(" \n"), absl::SkipEmpty());
  EXPECT_LE(words.size(), 12'000u);
}

}  // namespace
}  // namespace jettyfleet
