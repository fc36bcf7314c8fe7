// YAML as a bounded tree, and reading it strictly: every key is known, every value has its type.
#ifndef JETTYFLEET_COMMON_DESCRIPTION_YAML_READER_H_
#define JETTYFLEET_COMMON_DESCRIPTION_YAML_READER_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"

namespace jettyfleet {

// YAML text as a bounded tree with positions: the part of YAML that configuration needs, and nothing that surprises.

inline constexpr std::size_t kYamlLimitBytes = 1 << 20;
inline constexpr std::size_t kYamlNodeLimit = 20000;
inline constexpr std::size_t kYamlDepthLimit = 16;
// A top-level key with this prefix only holds anchors.
inline constexpr absl::string_view kYamlAnchorKeyPrefix = "x-";

struct YamlPosition {
  int line = 1;  // from 1
  int column = 1;
};

struct YamlNode {
  enum class Kind { kNull, kScalar, kSequence, kMap };
  Kind kind = Kind::kNull;
  YamlPosition at;
  std::string text;              // kScalar
  bool plain = true;             // kScalar: not in quotes, so it may be a number
  bool anchored = false;         // The value has an anchor, or is the copy that an alias made.
  std::vector<YamlNode> keys;    // kMap: scalars, each once; values[i] belongs to keys[i]
  std::vector<YamlNode> values;  // kMap and kSequence

  // Null: it is no map, or has no such key.
  const YamlNode* Find(absl::string_view key) const;
};

// "FILE:LINE:COLUMN: MESSAGE", with InvalidArgument.
absl::Status YamlError(absl::string_view file, YamlPosition at, absl::string_view message);

// For quoting input in messages: shortened, without control characters.
std::string QuoteInput(absl::string_view text);

// One document. InvalidArgument for anything else: a syntax error, no document or several, a key twice or that is no
// scalar, text that is not UTF-8, tags, or more than the limits above. Aliases and merge keys are expanded, and the
// limits apply to the result. Empty documents and the keys that hold anchors are dropped. `file` is only for messages.
absl::StatusOr<YamlNode> ParseYaml(absl::string_view text, absl::string_view file);

// Formats a multiple of a millisecond as "500ms", "10s" or "2m", with the largest of these units that fits.
std::string FormatShortDuration(absl::Duration duration);

// What one file's readers share: the first error, and where each value stood, by path ("resources[0].clone.max").
class YamlFile {
 public:
  // Without `warnings`, the file is read strictly.
  explicit YamlFile(std::string name, std::vector<std::string>* warnings = nullptr)
      : name_(std::move(name)), warnings_(warnings) {}

  void Fail(YamlPosition at, absl::string_view key, absl::string_view message);
  // This is for what an earlier version has read as its author meant. It is an error only if the reading is strict.
  void Tolerate(YamlPosition at, absl::string_view key, absl::string_view message);
  // An error about the value at the path `described`, or about the closest one around it that stood in the file.
  void FailAtPath(const std::string& described, absl::string_view message);
  void Note(const std::string& path, YamlPosition at) { positions_.emplace(path, at); }
  // The value at `path` was written under another key: errors about it name `written` and stand where that stood.
  void NoteAs(const std::string& path, const std::string& written);
  const absl::Status& status() const { return status_; }

 private:
  const std::string name_;
  std::vector<std::string>* const warnings_;
  std::map<std::string, YamlPosition> positions_;
  std::map<std::string, std::string> written_as_;
  absl::Status status_;
};

// A map of known keys. Errors go to the file; what cannot be read comes back empty, so that callers read on and look at
// the file's status once at the end.
class YamlMap {
 public:
  // `node` and `file` are borrowed. `path` is that of the map, empty for the whole document.
  YamlMap(YamlFile& file, const YamlNode& node, std::string path, const std::vector<absl::string_view>& keys);

  std::string PathOf(absl::string_view key) const;
  // Null when it is not given.
  const YamlNode* Find(absl::string_view key) const { return node_.Find(key); }
  // An error when it is not given.
  const YamlNode* Require(absl::string_view key) const;

  // Empty when it is not given; an error when it is given and empty. That error ends with `advice`, if any.
  std::vector<const YamlNode*> List(absl::string_view key, const char* advice = nullptr) const;

 private:
  YamlFile& file_;
  const YamlNode& node_;
  const std::string path_;
};

// Single values, for the items of lists. `name` is what messages call them.
// An unrendered template variable is ignored by ReadVerbatimString, tolerated by ReadFreeText, and refused by the
// others.
std::string ReadVerbatimString(YamlFile& file, const YamlNode& node, absl::string_view name);
std::string ReadFreeText(YamlFile& file, const YamlNode& node, absl::string_view name);
std::string ReadString(YamlFile& file, const YamlNode& node, absl::string_view name);
uint32_t ReadNumber(YamlFile& file, const YamlNode& node, absl::string_view name);
absl::Duration ReadDuration(YamlFile& file, const YamlNode& node, absl::string_view name, bool needs_unit = false);
// true or false, in small letters, in capitals or with one.
bool ReadBool(YamlFile& file, const YamlNode& node, absl::string_view name);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_DESCRIPTION_YAML_READER_H_
