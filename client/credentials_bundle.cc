#include "client/credentials_bundle.h"

#include <re2/re2.h>

#include <cstddef>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "common/file.h"
#include "common/text.h"

namespace jettyfleet {
namespace {

constexpr char kHiddenKey[] = "[a secret, not shown]";
constexpr std::size_t kShortestKeyAsBase64 = 120;

}  // namespace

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

std::string WithoutKeys(absl::string_view message) {
  // A message may end in the middle of a key.
  static const RE2& private_key = *new RE2("(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----.*?(?:-----END [A-Z ]*-----|$)");
  // A bundle is one long word of Base64, or several if a form has wrapped it. A digest has no capital letters.
  static const RE2& base64 = *new RE2(R"(([A-Za-z0-9+/]{60,}=*(?:[\s?]+[A-Za-z0-9+/]{60,}=*)*))");
  std::string text(message);
  RE2::GlobalReplace(&text, private_key, kHiddenKey);
  std::string shown;
  re2::StringPiece rest = text;
  const char* copied = text.data();
  for (re2::StringPiece found; RE2::FindAndConsume(&rest, base64, &found);) {
    if (found.size() < kShortestKeyAsBase64 || absl::c_none_of(found, absl::ascii_isupper)) continue;
    shown.append(copied, found.data()).append(kHiddenKey);
    copied = found.data() + found.size();
  }
  return shown.append(copied, std::as_const(text).data() + text.size());
}

}  // namespace jettyfleet
