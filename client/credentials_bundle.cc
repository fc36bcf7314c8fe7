#include "client/credentials_bundle.h"

#include <filesystem>
#include <system_error>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/file.h"
#include "common/text.h"

namespace jettyfleet {

std::string MakeBundle(absl::string_view host_file) { return absl::Base64Escape(host_file) + "\n"; }

absl::StatusOr<HostFile> ReadBundle(const std::string& value) {
  std::error_code ignored;
  const bool is_path = std::filesystem::exists(value, ignored);
  const absl::StatusOr<std::string> saved = is_path ? ReadSmallFile(value, kMostHostFileBytes) : value;
  if (!saved.ok())
    return absl::InvalidArgumentError(absl::StrCat(kCredentialsVariable, ": ", saved.status().message()));
  // Forms for secrets and editors add line breaks, and some people add quotes.
  std::string encoded = SavedText(*saved);
  std::erase_if(encoded, [](char c) { return absl::ascii_isspace(c) || c == '"' || c == '\''; });
  std::string text;
  const absl::StatusOr<HostFile> bundle = ParseHostFile(absl::Base64Unescape(encoded, &text) ? text : "");
  if (bundle.ok()) return bundle;
  return absl::InvalidArgumentError(absl::StrCat(
      kCredentialsVariable, is_path ? " names a file that is not" : " is neither an existing file nor",
      " a complete bundle; create one with 'jettyfleet pki issue --role operator --name NAME --bundle FILE'"));
}

}  // namespace jettyfleet
