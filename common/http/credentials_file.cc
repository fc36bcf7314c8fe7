#include "common/http/credentials_file.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/text.h"

namespace jettyfleet {

bool CredentialsFile::MayBeSentTo(absl::string_view host) const {
  return !hosts.has_value() || absl::c_linear_search(*hosts, absl::AsciiStrToLower(host));
}

CredentialsFile ParseCredentialsFile(const std::string& text) {
  const std::string content(absl::StripAsciiWhitespace(SavedText(text)));
  const std::vector<absl::string_view> lines = absl::StrSplit(content, '\n');
  CredentialsFile file;
  for (const absl::string_view line : lines) {
    absl::string_view rest = absl::StripLeadingAsciiWhitespace(line);
    const bool has_key = absl::ConsumePrefix(&rest, "hosts");
    rest = absl::StripLeadingAsciiWhitespace(rest);
    // A file with one line is a secret, whatever that line begins with.
    if (lines.size() == 1 || !has_key || !absl::ConsumePrefix(&rest, "=")) {
      absl::StrAppend(&file.secret, line, "\n");
      continue;
    }
    if (!file.hosts.has_value()) file.hosts.emplace();
    for (const absl::string_view host : absl::StrSplit(rest, absl::ByAnyChar(", \t\r\"'[]"), absl::SkipEmpty())) {
      file.hosts->push_back(absl::AsciiStrToLower(host));
    }
  }
  absl::StripAsciiWhitespace(&file.secret);
  return file;
}

}  // namespace jettyfleet
