#include "common/settings/os_update_conf.h"

#include <re2/re2.h>

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMaxValueBytes = 1 << 20;
constexpr std::size_t kMaxQuotedKeyBytes = 200;
constexpr char kNotAnAssignment[] =
    "this is not a setting; write NAME=VALUE, with quotes around a value that has spaces";

std::string AssignmentError(const std::string& key, const std::string& text) {
  const std::string value(absl::StripAsciiWhitespace(text));
  if (key == "SECURITY_ONLY" && !RE2::FullMatch(value, "(?i)yes|true|on|1|no|false|off|0"))
    return "SECURITY_ONLY must be yes or no";
  if (key == "LOCK_WAIT" && !RE2::FullMatch(value, "[0-9]+"))
    return "LOCK_WAIT must be a number of seconds, such as 600";
  if (key == "MANAGER" && !RE2::FullMatch(value, "|apt|dnf")) return "MANAGER must be apt or dnf";
  if (IsOsUpdateKey(key)) return "";
  return absl::StrCat(key.substr(0, kMaxQuotedKeyBytes),
                      " is not a setting; use SECURITY_ONLY, LOCK_WAIT, MANAGER, HALF_CONFIGURED or a proxy variable");
}

// The patterns are those of the script's function `assignments`. Each Read function returns an error or an empty text.
class AssignmentReader {
 public:
  std::string ReadLine(const std::string& line) {
    rest_ = line;
    bool exported = false;
    for (Take("[ \t;]+"); !Sees("#|$"); Take("[ \t;]+")) {
      if (Take("(export|readonly)[ \t]")) {
        exported = true;
        continue;
      }
      if (!Take("[A-Za-z_][A-Za-z0-9_]*")) return kNotAnAssignment;
      const std::string key = taken_;
      if (!Take("[ \t]*=")) {
        if (exported && values_.contains(key)) continue;
        return kNotAnAssignment;
      }
      if (!Sees("[ \t]+(#|[A-Za-z_]+=)")) Take("[ \t]+");
      std::string value;
      if (std::string error = ReadValue(&value); !error.empty()) return error;
      if (std::string error = AssignmentError(key, value); !error.empty()) return error;
      values_[key] = value;
    }
    return "";
  }

 private:
  std::string ReadValue(std::string* value) {
    for (bool quoted = false; value->size() <= kMaxValueBytes;) {
      if (Take("\"")) {
        quoted = !quoted;
      } else if (Take("\\\\.")) {
        *value += taken_.substr(1);
      } else if (Take("[$]([A-Za-z_]+|[{][A-Za-z_]+[}])")) {
        const std::string name = absl::StrReplaceAll(taken_, {{"$", ""}, {"{", ""}, {"}", ""}});
        if (!values_.contains(name) && name != "HALF_CONFIGURED") {
          return "a value uses a variable that is not set above; write the value itself";
        }
        *value += values_[name];
      } else if (!quoted && Take("'[^']*'")) {
        *value += taken_.substr(1, taken_.size() - 2);
      } else if (Take(quoted ? "[^\"$`\\\\]+" : "[^ \t;\"'$`\\\\&|<>()]+")) {
        *value += taken_;
      } else if ((quoted && rest_.empty()) || Sees("'")) {
        return "a quote is not closed; close it on the same line";
      } else {
        return quoted || Sees("[^ \t;]") ? kNotAnAssignment : "";
      }
    }
    return "a value is longer than 1 MiB";
  }

  bool Sees(const std::string& pattern) {
    const RE2& compiled = patterns_.try_emplace(pattern, pattern, RE2::Latin1).first->second;
    return compiled.Match(rest_, 0, rest_.size(), RE2::ANCHOR_START, &match_, 1);
  }

  bool Take(const std::string& pattern) {
    if (!Sees(pattern)) return false;
    taken_.assign(match_.data(), match_.size());
    rest_.remove_prefix(match_.size());
    return true;
  }

  re2::StringPiece rest_;
  re2::StringPiece match_;
  std::string taken_;
  std::map<std::string, RE2> patterns_;
  std::map<std::string, std::string> values_;
};

// The patterns are those of the script's function `is_for_a_shell`.
bool IsForAShell(const std::string& line, const std::string& file) {
  const RE2 shell(R"(^[ \t]*([.]|source|export|unset|set|eval|if|case|for|test|\[|umask|ulimit)[ \t]|^[^#]*[$`])",
                  RE2::Latin1);
  std::string name;
  if (RE2::PartialMatch(line, shell)) return true;
  if (!RE2::PartialMatch(line, RE2("^[ \t]*([A-Za-z_][A-Za-z0-9_]*)=", RE2::Latin1), &name)) return false;
  return RE2::PartialMatch(file, RE2(absl::StrCat(R"(([$][{]?|export[ \t](.*[ \t])?))", name, R"(\b)"), RE2::Latin1));
}

}  // namespace

void CheckOsUpdateConf(absl::string_view bytes, FileDiagnostics* diagnostics) {
  const std::string text =
      absl::StrReplaceAll(absl::StripPrefix(bytes, "\xef\xbb\xbf"), {{"\r\n", "\n"}, {"\r", "\n"}});
  const std::vector<absl::string_view> lines = absl::StrSplit(absl::StripSuffix(text, "\n"), '\n');
  AssignmentReader reader;
  for (std::size_t next = 0; next < lines.size();) {
    const int number = static_cast<int>(next) + 1;
    std::string line(lines[next++]);
    while (next < lines.size() && absl::EndsWith(line, "\\") && !absl::StrContains(lines[next - 1], '#')) {
      line.pop_back();
      absl::StrAppend(&line, lines[next++]);
    }
    const std::string error = reader.ReadLine(line);
    if (error.empty()) continue;
    const bool is_run = IsForAShell(std::string(lines[static_cast<std::size_t>(number) - 1]), text);
    return is_run ? diagnostics->Tolerate(number, error) : diagnostics->Error(number, error);
  }
}

bool IsOsUpdateKey(absl::string_view key) {
  static constexpr absl::string_view kKeys[] = {"SECURITY_ONLY", "LOCK_WAIT",   "MANAGER",   "HALF_CONFIGURED",
                                                "http_proxy",    "https_proxy", "ftp_proxy", "no_proxy",
                                                "HTTP_PROXY",    "HTTPS_PROXY", "FTP_PROXY", "NO_PROXY"};
  return absl::c_linear_search(kKeys, key);
}

}  // namespace jettyfleet
