#include "common/description/yaml_reader.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/description/template_variable.h"
#include "common/human_duration.h"

namespace jettyfleet {
namespace {

const char* KindName(YamlNode::Kind kind) {
  switch (kind) {
    case YamlNode::Kind::kNull:
      return "an empty value";
    case YamlNode::Kind::kScalar:
      return "a single value";
    case YamlNode::Kind::kSequence:
      return "a list";
    case YamlNode::Kind::kMap:
      return "a map";
  }
  return "something else";
}

bool AllDigits(absl::string_view text) {
  return !text.empty() && std::all_of(text.begin(), text.end(), absl::ascii_isdigit);
}

void RefuseTemplateVariable(YamlFile& file, const YamlNode& node, absl::string_view name) {
  const absl::string_view variable = FindTemplateVariable(node.text);
  if (!variable.empty()) file.Fail(node.at, name, TemplateVariableMessage(variable));
}

}  // namespace

std::string FormatShortDuration(absl::Duration duration) {
  const int64_t milliseconds = absl::ToInt64Milliseconds(duration);
  if (milliseconds != 0 && milliseconds % 60000 == 0) return absl::StrCat(milliseconds / 60000, "m");
  if (milliseconds % 1000 == 0) return absl::StrCat(milliseconds / 1000, "s");
  return absl::StrCat(milliseconds, "ms");
}

void YamlFile::Fail(YamlPosition at, absl::string_view key, absl::string_view message) {
  if (!status_.ok()) return;
  status_ =
      YamlError(name_, at, key.empty() ? std::string(message) : absl::StrCat("key ", QuoteInput(key), ": ", message));
}

void YamlFile::NoteAs(const std::string& path, const std::string& written) { written_as_.emplace(path, written); }

void YamlFile::Tolerate(YamlPosition at, absl::string_view key, absl::string_view message) {
  if (warnings_ == nullptr) return Fail(at, key, message);
  YamlFile strict(name_);
  strict.Fail(at, key, message);
  warnings_->emplace_back(strict.status().message());
}

void YamlFile::FailAtPath(const std::string& described, absl::string_view message) {
  const auto written = written_as_.find(described);
  const std::string& path = written == written_as_.end() ? described : written->second;
  std::string around = path;
  while (!around.empty() && positions_.count(around) == 0) {
    const std::size_t end = around.find_last_of(".[");
    around.resize(end == std::string::npos ? 0 : end);
  }
  const auto found = positions_.find(around);
  Fail(found == positions_.end() ? YamlPosition{} : found->second, path, message);
}

YamlMap::YamlMap(YamlFile& file, const YamlNode& node, std::string path, const std::vector<absl::string_view>& keys)
    : file_(file), node_(node), path_(std::move(path)) {
  file_.Note(path_, node_.at);
  if (node_.kind != YamlNode::Kind::kMap) {
    RefuseTemplateVariable(file_, node_, path_);
    file_.Fail(node_.at, path_,
               absl::StrCat("must be a map with the keys ", absl::StrJoin(keys, ", "), ", not ", KindName(node_.kind)));
    return;
  }
  for (std::size_t i = 0; i < node_.keys.size(); ++i) {
    const YamlNode& key = node_.keys[i];
    file_.Note(PathOf(key.text), key.at);
    if (std::find(keys.begin(), keys.end(), absl::string_view(key.text)) == keys.end()) {
      RefuseTemplateVariable(file_, key, path_);
      file_.Fail(key.at, key.text, absl::StrCat("is not recognised; valid keys are ", absl::StrJoin(keys, ", ")));
    }
  }
}

std::string YamlMap::PathOf(absl::string_view key) const {
  return path_.empty() ? std::string(key) : absl::StrCat(path_, ".", key);
}

const YamlNode* YamlNode::Find(absl::string_view key) const {
  for (std::size_t i = 0; i < keys.size(); ++i) {
    if (keys[i].text == key) return &values[i];
  }
  return nullptr;
}

const YamlNode* YamlMap::Require(absl::string_view key) const {
  const YamlNode* const found = Find(key);
  if (found == nullptr) file_.Fail(node_.at, PathOf(key), "is missing; add it");
  return found;
}

std::vector<const YamlNode*> YamlMap::List(absl::string_view key, const char* advice) const {
  const YamlNode* const node = Find(key);
  if (node == nullptr) return {};
  if (node->kind == YamlNode::Kind::kScalar || node->kind == YamlNode::Kind::kMap) {
    RefuseTemplateVariable(file_, *node, PathOf(key));
    file_.Fail(node->at, PathOf(key), absl::StrCat("must be a list, not ", KindName(node->kind)));
    return {};
  }
  if (node->values.empty()) {
    const std::string ending = advice == nullptr ? "" : absl::StrCat("; ", advice);
    file_.Fail(node->at, PathOf(key), absl::StrCat("must be a list with at least one item", ending));
    return {};
  }
  std::vector<const YamlNode*> items;
  for (const YamlNode& item : node->values) {
    file_.Note(absl::StrCat(PathOf(key), "[", items.size(), "]"), item.at);
    items.push_back(&item);
  }
  return items;
}

std::string ReadString(YamlFile& file, const YamlNode& node, absl::string_view name) {
  RefuseTemplateVariable(file, node, name);
  return UnescapeTemplateVariables(ReadVerbatimString(file, node, name));
}

std::string ReadFreeText(YamlFile& file, const YamlNode& node, absl::string_view name) {
  if (node.kind != YamlNode::Kind::kScalar) return ReadString(file, node, name);
  const absl::string_view variable = FindTemplateVariable(node.text);
  if (!variable.empty()) file.Tolerate(node.at, name, TemplateVariableMessage(variable));
  return UnescapeTemplateVariables(ReadVerbatimString(file, node, name));
}

std::string ReadVerbatimString(YamlFile& file, const YamlNode& node, absl::string_view name) {
  if (node.kind == YamlNode::Kind::kScalar && !node.text.empty()) return node.text;
  const bool is_empty = node.kind == YamlNode::Kind::kScalar || node.kind == YamlNode::Kind::kNull;
  file.Fail(node.at, name, is_empty ? "has no value" : absl::StrCat("must be text, not ", KindName(node.kind)));
  return "";
}

uint32_t ReadNumber(YamlFile& file, const YamlNode& node, absl::string_view name) {
  RefuseTemplateVariable(file, node, name);
  uint32_t number = 0;
  if (node.kind == YamlNode::Kind::kScalar && AllDigits(node.text) &&
      (node.text == "0" || node.text[0] != '0') && absl::SimpleAtoi(node.text, &number)) {
    return number;
  }
  file.Fail(node.at, name,
            absl::StrCat("must be a whole number of 0 or more, not ",
                         node.kind == YamlNode::Kind::kScalar ? QuoteInput(node.text) : KindName(node.kind)));
  return 0;
}

absl::Duration ReadDuration(YamlFile& file, const YamlNode& node, absl::string_view name, bool needs_unit) {
  const std::string text = ReadString(file, node, name);
  const absl::StatusOr<absl::Duration> duration =
      needs_unit ? ParseHumanDurationWithUnit(text) : ParseHumanDuration(text);
  if (duration.ok()) return *duration;
  file.Fail(node.at, name, duration.status().message());
  return absl::ZeroDuration();
}

bool ReadBool(YamlFile& file, const YamlNode& node, absl::string_view name) {
  RefuseTemplateVariable(file, node, name);
  const bool scalar = node.kind == YamlNode::Kind::kScalar;
  for (const auto& [word, value] : {std::pair("true", true), {"True", true}, {"TRUE", true},
                                    {"false", false}, {"False", false}, {"FALSE", false}}) {
    if (scalar && node.plain && node.text == word) return value;
  }
  file.Fail(node.at, name,
            absl::StrCat("must be true or false, not ", scalar ? QuoteInput(node.text) : KindName(node.kind)));
  return false;
}

}  // namespace jettyfleet
