// This is the syntax that the .conf files share: sections, KEY = VALUE, quotes, lists and comments.
#ifndef JETTYFLEET_COMMON_SETTINGS_SYNTAX_H_
#define JETTYFLEET_COMMON_SETTINGS_SYNTAX_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {

// This collects the problems of one file as "FILE:LINE: MESSAGE". No message repeats a value, which may be a secret.
struct FileDiagnostics {
  void Error(int line, absl::string_view message);
  void Warn(int line, absl::string_view message);
  // This is for a mistake with which an earlier version has worked as the file's author meant. Only a strict reader,
  // which `jettyfleet validate` is, counts it as an error.
  void Tolerate(int line, absl::string_view message) { is_strict ? Error(line, message) : Warn(line, message); }

  std::string file;
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
  bool is_strict = false;
};

struct ConfEntry {
  int line = 0;
  std::string key;
  std::string text;  // This is all that follows '=', including quotes and a comment.
};

struct ConfSection {
  int line = 1;
  std::string name;
  std::vector<ConfEntry> entries;
};

// Splits a file into sections. The first one has no name, and holds the entries above the first [NAME].
std::vector<ConfSection> SplitConf(absl::string_view bytes, FileDiagnostics* diagnostics);

// This says where a comment may begin in a value without quotes.
enum class CommentStart {
  kAnywhere,       // "a#b" is "a".
  kAfterSpace,     // "a#b" is one value, and "a #b" is "a".
  kBetweenSpaces,  // "#a #b" is one value, and "a # b" is "a".
  kNowhere,
};

// Returns the value if `text` is one quoted value, with or without a comment after it.
std::optional<std::string> QuotedConfValue(absl::string_view text);

absl::string_view WithoutConfComment(absl::string_view text, CommentStart start);

// Splits a list that has no comment. Brackets and quotes are optional, and commas or else spaces separate the items.
absl::StatusOr<std::vector<std::string>> SplitConfList(absl::string_view text);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_SETTINGS_SYNTAX_H_
