#include "common/description/yaml_reader.h"

#include <yaml-cpp/eventhandler.h>
#include <yaml-cpp/exceptions.h>
#include <yaml-cpp/mark.h>
#include <yaml-cpp/parser.h>

#include <algorithm>
#include <exception>
#include <map>
#include <optional>
#include <set>
#include <sstream>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/description/template_variable.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kQuotedBytes = 60;
// yaml-cpp reports empty documents without end when it meets a stray comma.
constexpr int kMaxDocuments = 16;

YamlPosition ToPosition(const YAML::Mark& mark) { return {mark.line + 1, mark.column + 1}; }

YamlPosition PositionAt(absl::string_view text, std::size_t at) {
  const absl::string_view before = text.substr(0, at);
  const std::size_t line_break = before.rfind('\n');  // npos + 1 is 0
  return {1 + static_cast<int>(std::count(before.begin(), before.end(), '\n')),
          1 + static_cast<int>(at - (line_break + 1))};
}

// yaml-cpp's words for what people write most often, and what they mean to them.
std::string PlainWords(const std::string& problem) {
  constexpr std::pair<absl::string_view, absl::string_view> kWords[] = {
      {"illegal map value", "unexpected value; put text that contains ': ' in quotes, or check the indentation"},
      {"end of map not found", "the indentation of this line does not match the keys above it"},
      {"end of sequence not found", "the indentation of this line does not match the list above it"},
      {"end of map flow not found", "a { is not closed"},
      {"end of sequence flow not found", "a [ is not closed"},
      {"illegal flow end", "a ] or } has no matching opening bracket"},
      {"illegal block entry", "a list item (-) is not allowed here"},
      {"illegal EOF in scalar", "a quote is not closed"},
      {"unknown escape character", "unknown backslash escape in double quotes; use single quotes"},
      {"the referenced anchor is not defined",
       "this alias (*) has no anchor (&) above it; define the anchor first, or put the text in quotes"},
      {"unknown token", "a value cannot begin with this character; put it in quotes"},
  };
  for (const auto& [theirs, ours] : kWords) {
    if (absl::StartsWith(problem, theirs)) return std::string(ours);
  }
  return absl::StrCat("not valid YAML: ", absl::CHexEscape(problem));
}

// The first line that is indented with a tab, which YAML does not take; 0: none.
int LineWithTab(absl::string_view text) {
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    ++number;
    const std::size_t first = line.find_first_not_of(" \t\r");
    if (first != absl::string_view::npos && absl::StrContains(line.substr(0, first), '\t')) return number;
  }
  return 0;
}

// Returns the error for a syntax problem at `at`. An unquoted template variable is reported as its cause if it is on
// that line, or at the start of an earlier one.
absl::Status SyntaxError(absl::string_view text, absl::string_view file, YamlPosition at, absl::string_view message) {
  int number = 0;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (++number > at.line) break;
    const absl::string_view variable = FindTemplateVariable(line);
    if (variable.empty()) continue;
    const absl::string_view before = line.substr(0, variable.data() - line.data());
    const bool is_cause =
        number == at.line ? before.find_first_of("#'\"") == before.npos : absl::StripAsciiWhitespace(before).empty();
    if (!is_cause) continue;
    return YamlError(file, {number, static_cast<int>(before.size()) + 1}, TemplateVariableMessage(variable));
  }
  return YamlError(file, at, message);
}

bool IsMergeKey(const YamlNode& key) { return key.plain && key.text == "<<"; }

// Removes an entry from a map and returns its value.
YamlNode TakeEntry(YamlNode* map, std::size_t index) {
  YamlNode value = std::move(map->values[index]);
  map->keys.erase(map->keys.begin() + index);
  map->values.erase(map->values.begin() + index);
  return value;
}

// Builds the tree from yaml-cpp's events. After the first error it ignores what comes.
class TreeBuilder final : public YAML::EventHandler {
 public:
  TreeBuilder(absl::string_view text, absl::string_view file) : text_(text), file_(file) {}

  const absl::Status& status() const { return status_; }
  YamlNode TakeRoot() { return std::move(root_); }

  void OnDocumentStart(const YAML::Mark&) override {}
  void OnDocumentEnd() override {}

  // YAML lets a later anchor replace an earlier one, so a copied block would silently change the aliases below it.
  void OnAnchor(const YAML::Mark& mark, const std::string& name) override {
    if (!status_.ok()) return;
    const auto [first, is_new] = anchor_lines_.emplace(name, ToPosition(mark).line);
    if (is_new) return;
    Fail(ToPosition(mark),
         absl::StrCat("anchor ", QuoteInput(name), " is already defined on line ", first->second, "; rename one"));
  }

  void OnAlias(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    const YamlPosition at = ToPosition(mark);
    const auto found = anchors_.find(anchor);
    if (found == anchors_.end()) return Fail(at, "an alias (*) cannot be used inside the value that it refers to");
    CountCopy(found->second, open_.size(), at);
    if (!status_.ok()) return;
    YamlNode copy = found->second;
    copy.at = at;
    Attach(std::move(copy));
  }

  void OnNull(const YAML::Mark& mark, YAML::anchor_t anchor) override {
    Add(NodeAt(mark, YamlNode::Kind::kNull), anchor);
  }

  void OnScalar(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                const std::string& value) override {
    RefuseTag(mark, tag);
    YamlNode node = NodeAt(mark, YamlNode::Kind::kScalar);
    node.text = value;
    node.plain = tag != "!";  // yaml-cpp's mark of a quoted scalar
    Add(std::move(node), anchor);
  }

  void OnSequenceStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                       YAML::EmitterStyle::value) override {
    RefuseTag(mark, tag);
    Open(NodeAt(mark, YamlNode::Kind::kSequence), anchor);
  }

  void OnSequenceEnd() override { Close(); }

  void OnMapStart(const YAML::Mark& mark, const std::string& tag, YAML::anchor_t anchor,
                  YAML::EmitterStyle::value) override {
    RefuseTag(mark, tag);
    Open(NodeAt(mark, YamlNode::Kind::kMap), anchor);
  }

  void OnMapEnd() override { Close(); }

 private:
  struct OpenNode {
    YamlNode node;
    YAML::anchor_t anchor;
  };

  static YamlNode NodeAt(const YAML::Mark& mark, YamlNode::Kind kind) {
    YamlNode node;
    node.kind = kind;
    node.at = ToPosition(mark);
    return node;
  }

  void Fail(YamlPosition at, absl::string_view message) {
    if (status_.ok()) status_ = YamlError(file_, at, message);
  }

  void RefuseTag(const YAML::Mark& mark, const std::string& tag) {
    if (!tag.empty() && tag != "?" && tag != "!") Fail(ToPosition(mark), "tags (!) are not allowed; remove the tag");
  }

  void CheckDepth(std::size_t depth, YamlPosition at) {
    if (depth >= kYamlDepthLimit) Fail(at, absl::StrCat("nested deeper than ", kYamlDepthLimit, " levels"));
  }

  void Count(const YamlNode& node, YamlPosition at) {
    const char* const when = anchors_.empty() ? "" : " once its aliases are expanded";
    if (++nodes_ > kYamlNodeLimit) Fail(at, absl::StrCat("more than ", kYamlNodeLimit, " values in one file", when));
    bytes_ += node.text.size();
    if (bytes_ > kYamlLimitBytes) Fail(at, absl::StrCat("the file is larger than ", kYamlLimitBytes, " bytes", when));
  }

  // Applies the limits to the copy that the alias at `at` is about to make.
  void CountCopy(const YamlNode& node, std::size_t depth, YamlPosition at) {
    if (!status_.ok()) return;
    Count(node, at);
    if (node.kind == YamlNode::Kind::kMap || node.kind == YamlNode::Kind::kSequence) CheckDepth(depth, at);
    for (const YamlNode& key : node.keys) Count(key, at);
    for (const YamlNode& value : node.values) CountCopy(value, depth + 1, at);
  }

  void Open(YamlNode node, YAML::anchor_t anchor) {
    CheckDepth(open_.size(), node.at);
    if (status_.ok()) open_.push_back({std::move(node), anchor});
  }

  void Close() {
    if (!status_.ok()) return;
    OpenNode closed = std::move(open_.back());
    open_.pop_back();
    ExpandMergeKey(&closed.node);
    Add(std::move(closed.node), closed.anchor);
  }

  // As https://yaml.org/type/merge.html specifies, the map's own keys win, and then those of the earlier source.
  void ExpandMergeKey(YamlNode* map) {
    const auto key = std::find_if(map->keys.begin(), map->keys.end(), IsMergeKey);
    if (key == map->keys.end()) return;
    const YamlNode merged = TakeEntry(map, key - map->keys.begin());
    std::set<std::string> present;
    for (const YamlNode& own : map->keys) present.insert(own.text);
    if (merged.kind != YamlNode::Kind::kSequence || merged.values.empty()) return MergeInto(map, merged, &present);
    for (const YamlNode& source : merged.values) MergeInto(map, source, &present);
  }

  // An empty source is refused because it may have been meant to carry a limit, such as the clusters of an access rule.
  void MergeInto(YamlNode* map, const YamlNode& source, std::set<std::string>* present) {
    if (source.keys.empty()) return Fail(source.at, "a merge key (<<) needs a non-empty map, or a list of such maps");
    for (std::size_t i = 0; i < source.keys.size(); ++i) {
      if (!present->insert(source.keys[i].text).second) continue;
      map->keys.push_back(source.keys[i]);
      map->values.push_back(source.values[i]);
    }
  }

  void Add(YamlNode node, YAML::anchor_t anchor) {
    if (status_.ok()) Count(node, node.at);
    if (!status_.ok()) return;
    node.anchored = anchor != YAML::NullAnchor;
    if (node.anchored) anchors_.emplace(anchor, node);
    Attach(std::move(node));
  }

  void Attach(YamlNode node) {
    if (open_.empty()) {
      root_ = std::move(node);
      return;
    }
    YamlNode& parent = open_.back().node;
    const bool is_key = parent.kind == YamlNode::Kind::kMap && parent.keys.size() == parent.values.size();
    if (is_key) {
      AddKey(&parent, std::move(node));
      return;
    }
    // yaml-cpp places what is missing at the next thing in the file; its key is where a person would look.
    if (parent.kind == YamlNode::Kind::kMap && node.kind == YamlNode::Kind::kNull) node.at = parent.keys.back().at;
    parent.values.push_back(std::move(node));
  }

  void AddKey(YamlNode* map, YamlNode key) {
    if (key.kind != YamlNode::Kind::kScalar) {
      status_ = SyntaxError(text_, file_, key.at, "a key must be a plain word");
      return;
    }
    const auto same = std::find_if(map->keys.begin(), map->keys.end(),
                                   [&key](const YamlNode& other) { return other.text == key.text; });
    if (same != map->keys.end()) {
      return Fail(key.at, absl::StrCat("key ", QuoteInput(key.text), ": given twice, first on line ", same->at.line,
                                       "; remove one"));
    }
    map->keys.push_back(std::move(key));
  }

  const absl::string_view text_;
  const std::string file_;
  absl::Status status_;
  std::size_t nodes_ = 0;
  std::size_t bytes_ = 0;
  std::map<std::string, int> anchor_lines_;
  std::map<YAML::anchor_t, YamlNode> anchors_;
  std::vector<OpenNode> open_;
  YamlNode root_;
};

// Returns the first scalar that no alias can reach, or nullptr.
const YamlNode* FindUnanchored(const YamlNode& node) {
  if (node.anchored) return nullptr;
  for (const YamlNode& value : node.values) {
    if (const YamlNode* const found = FindUnanchored(value)) return found;
  }
  return node.kind == YamlNode::Kind::kScalar ? &node : nullptr;
}

// A value without an anchor is refused, because it may be a setting that slipped under the wrong key.
absl::StatusOr<YamlNode> WithoutAnchorKeys(YamlNode root, absl::string_view file) {
  std::vector<YamlNode> keys = std::exchange(root.keys, {});
  if (keys.empty()) return root;
  std::vector<YamlNode> values = std::exchange(root.values, {});
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (!absl::StartsWith(keys[i].text, kYamlAnchorKeyPrefix)) {
      root.keys.push_back(std::move(keys[i]));
      root.values.push_back(std::move(values[i]));
    } else if (const YamlNode* const stray = FindUnanchored(values[i])) {
      return YamlError(
          file, stray->at,
          absl::StrCat(
              "key ", QuoteInput(keys[i].text),
              ": this value has no anchor (&) and would be ignored; add an anchor, or move the value to another key"));
    }
  }
  return root;
}

absl::StatusOr<YamlNode> ReadSingleDocument(YAML::Parser& parser, absl::string_view text, absl::string_view file) {
  std::optional<YamlNode> root;
  for (int count = 1;; ++count) {
    TreeBuilder builder(text, file);
    if (!parser.HandleNextDocument(builder)) break;
    if (!builder.status().ok()) return builder.status();
    YamlNode document = builder.TakeRoot();
    if (count > kMaxDocuments) return YamlError(file, document.at, "a stray ',' or too many '---' lines");
    if (document.kind == YamlNode::Kind::kNull) continue;
    if (root.has_value()) {
      return SyntaxError(text, file, document.at,
                         "more than one document (---) in the file; put each document in its own file");
    }
    root = std::move(document);
  }
  if (!root.has_value()) return YamlError(file, {}, "the file is empty");
  return WithoutAnchorKeys(*std::move(root), file);
}

}  // namespace

absl::Status YamlError(absl::string_view file, YamlPosition at, absl::string_view message) {
  return absl::InvalidArgumentError(absl::StrCat(file, ":", at.line, ":", at.column, ": ", message));
}

std::string QuoteInput(absl::string_view text) {
  return absl::StrCat("\"", absl::CHexEscape(text.substr(0, kQuotedBytes)), text.size() > kQuotedBytes ? "..." : "",
                      "\"");
}

absl::StatusOr<YamlNode> ParseYaml(absl::string_view saved, absl::string_view file) {
  if (saved.size() > kYamlLimitBytes) {
    return YamlError(file, {}, absl::StrCat("the file is larger than ", kYamlLimitBytes, " bytes"));
  }
  const std::string text = SavedText(saved);
  if (const std::size_t bad = std::min(FindInvalidUtf8(text), text.find('\0')); bad != absl::string_view::npos) {
    return YamlError(file, PositionAt(text, bad), "not UTF-8 text; save it as UTF-8");
  }
  // yaml-cpp 0.7 takes a quoted scalar that is never closed for closed when the file ends with a line break or blank,
  // and all that stood after it would be lost. An empty comment there changes nothing else.
  const bool ends_blank = !text.empty() && absl::ascii_isspace(text.back());
  // yaml-cpp reports by exceptions; none leaves this function.
  try {
    std::istringstream in{absl::StrCat(text, ends_blank ? "#" : "")};
    YAML::Parser parser(in);
    return ReadSingleDocument(parser, text, file);
  } catch (const YAML::Exception& problem) {
    if (const int line = LineWithTab(text); line > 0) {
      return YamlError(file, {line, 1}, "the line is indented with a tab; YAML allows only spaces");
    }
    const YamlPosition at = problem.mark.is_null() ? YamlPosition{} : ToPosition(problem.mark);
    return SyntaxError(text, file, at, PlainWords(problem.msg));
  } catch (const std::exception& problem) {
    return YamlError(file, {}, absl::StrCat("cannot be parsed: ", absl::CHexEscape(problem.what())));
  }
}

}  // namespace jettyfleet
