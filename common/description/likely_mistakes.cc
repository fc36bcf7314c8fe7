#include "common/description/likely_mistakes.h"

#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/balancer_driver.h"
#include "re2/re2.h"

namespace jettyfleet {
namespace {

// Describes one text in the file. `parent` is the key of the map or list in which `key` stands.
struct WrittenValue {
  absl::string_view parent;
  absl::string_view key;
  absl::string_view text;
  // This is what follows a text without quotes on its line.
  absl::string_view rest_of_line;
};

// Each of the following functions returns what is probably wrong, or an empty string.

std::string MistakeInQuery(const WrittenValue& value) {
  if (value.parent != "alerts" || (value.key != "stop_on" && value.key != "none_of")) return "";
  // A dollar before a digit or a quote belongs to label_replace or to a regular expression.
  static const LazyRE2 kVariable = {R"((\$\{?[A-Za-z_][\w:]*\}?|\[\[\w+\]\]))"};
  re2::StringPiece rest(value.text.data(), value.text.size());
  for (std::string variable; RE2::FindAndConsume(&rest, *kVariable, &variable);) {
    if (variable == "${node}" && value.key == "stop_on") continue;
    return absl::StrCat(QuoteInput(variable), " is sent to Prometheus as it is written, so the query can never match; ",
                        "the only placeholder is ${node}, in stop_on");
  }
  return "";
}

bool IsPartOfRequest(const WrittenValue& value) {
  return value.parent == "headers" || value.key == "data" || value.key == "path" || value.key == "url";
}

std::string MistakeInPlaceholder(const WrittenValue& value) {
  if (!IsPartOfRequest(value)) return "";
  static const LazyRE2 kPlaceholder = {R"((\$\{[a-z]\w*\}|\$(?:user|password|secret)\b))"};
  re2::StringPiece rest(value.text.data(), value.text.size());
  for (std::string found; RE2::FindAndConsume(&rest, *kPlaceholder, &found);) {
    if (found == "${user}" || found == "${password}" || found == "${secret}") continue;
    return absl::StrCat(QuoteInput(found),
                        " is sent as it is written; the placeholders are ${user}, ${password} and ${secret}");
  }
  return "";
}

std::string LiteralSecret(const WrittenValue& value) {
  if (!IsPartOfRequest(value)) return "";
  // Viewers do not see doubtful values either, but only the clear cases are worth a warning.
  static const LazyRE2 kSecret = {R"((?i)(?:passw|secret|token|api.?key|jwt)[\w%\[\]"]*\s*[:=>]\s*"?([^&"\s<]+))"};
  const std::string written = absl::StrCat(value.parent == "headers" ? value.key : "", ":", value.text);
  static const LazyRE2 kHarmless = {R"((?i)true|false|no-?check|bearer|.*\$\{.*)"};
  bool has_secret = false;
  re2::StringPiece rest(written);
  for (std::string found; RE2::FindAndConsume(&rest, *kSecret, &found);)
    has_secret |= !RE2::FullMatch(found, *kHarmless);
  if (!has_secret) return "";
  return absl::StrCat("seems to contain a secret, which is then stored with the description; write ${secret} or ",
                      "${password} instead", value.key == "url" ? " in a path of 'requests'" : "",
                      ", and name the file that has it in 'credentials'");
}

bool IsPattern(const WrittenValue& value) {
  return value.key == "text" || value.key == "body" || value.key == "version" || absl::EndsWith(value.key, "_pattern");
}

std::string MistakeInPattern(const WrittenValue& value) {
  if (!IsPattern(value) || !absl::StrContains(value.text, " | ")) return "";
  return "is a regular expression, so the text on either side of '|' is enough; write [|] for the character itself";
}

// A comment has a space after its '#', and a number or a word that YAML has cut off has none.
std::string TextCutByComment(const WrittenValue& value) {
  const absl::string_view rest = absl::StripLeadingAsciiWhitespace(value.rest_of_line);
  const bool is_cut = rest.size() > 1 && rest[0] == '#' && absl::ascii_isalnum(rest[1]);
  const bool is_free_text = IsPattern(value) || value.key == "data" || value.parent == "headers";
  if (!is_cut || !is_free_text) return "";
  return "ends before ' #', where YAML begins a comment; put the value in quotes, or a space after the '#'";
}

std::string MistakeInBalancer(const WrittenValue& value) {
  if (value.key == "driver") {
    const std::string lower = absl::AsciiStrToLower(value.text);
    if (lower == value.text || (lower != "haproxy" && !IsShippedDriver(lower))) return "";
    return absl::StrCat("names a program of your own in /etc/jettyfleet/balancers.d; for the built-in support, write ",
                        lower);
  }
  if ((value.key != "backend" && value.parent != "servers") || !absl::StartsWith(value.text, "-")) return "";
  return "begins with '-', so a driver of your own is not run with this name; rename it in the load balancer";
}

class MistakeSearch {
 public:
  explicit MistakeSearch(absl::string_view yaml) : lines_(absl::StrSplit(yaml, '\n')) {}

  void Visit(const YamlNode& node, const std::string& path, absl::string_view parent, absl::string_view key) {
    for (std::size_t i = 0; i < node.values.size(); ++i) {
      if (node.kind == YamlNode::Kind::kSequence) {
        Visit(node.values[i], absl::StrCat(path, "[", i, "]"), parent, key);
      } else if (node.keys[i].text != "labels") {
        Visit(node.values[i], absl::StrCat(path, path.empty() ? "" : ".", node.keys[i].text), key, node.keys[i].text);
      }
    }
    if (node.kind != YamlNode::Kind::kScalar) return;
    const WrittenValue value = {parent, key, node.text, RestOfLine(node)};
    for (const auto find :
         {MistakeInQuery, MistakeInPlaceholder, MistakeInPattern, TextCutByComment, MistakeInBalancer, LiteralSecret}) {
      if (std::string what = find(value); !what.empty()) return mistakes.push_back({node.at, path, std::move(what)});
    }
  }

  std::vector<LikelyMistake> mistakes;

 private:
  absl::string_view RestOfLine(const YamlNode& node) const {
    if (!node.plain || node.at.line > std::ssize(lines_)) return "";
    const absl::string_view line = lines_[node.at.line - 1];
    const std::size_t at = line.find(node.text, node.at.column - 1);
    return at == absl::string_view::npos ? "" : line.substr(at + node.text.size());
  }

  const std::vector<absl::string_view> lines_;
};

}  // namespace

std::vector<LikelyMistake> FindLikelyMistakes(absl::string_view yaml, const YamlNode& root) {
  MistakeSearch search(yaml);
  search.Visit(root, "", "", "");
  return std::move(search.mistakes);
}

}  // namespace jettyfleet
