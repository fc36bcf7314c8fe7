#include "client/deploy/release_name.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "common/archive/archive_name.h"

namespace jettyfleet {
namespace {

// This leaves room for the digest that WithDigest appends.
constexpr std::size_t kLongestDerivedName = kLongestArchiveName - 9;

// A compressed tar has two of these, in this order from the end.
constexpr absl::string_view kExtensions[] = {".gz",  ".xz",  ".bz2", ".zst", ".tar", ".tgz",
                                             ".txz", ".zip", ".war", ".jar", ".ear"};

std::string AsArchiveName(absl::string_view text) {
  std::string name;
  for (const char c : text.substr(0, kLongestDerivedName)) {
    if (name.empty() && !absl::ascii_isalnum(c)) continue;
    name += absl::ascii_isalnum(c) || absl::StrContains("._+", c) ? c : '-';
  }
  return name.substr(0, name.find_last_not_of('-') + 1);
}

// "2fa" in "shop-2fa-1.0" is part of the name, but "1.0", "v2" and "42" are versions.
bool BeginsWithVersion(absl::string_view text) {
  if (!absl::ConsumePrefix(&text, "v")) absl::ConsumePrefix(&text, "V");
  const std::size_t digits = text.find_first_not_of("0123456789");
  return !text.empty() && digits != 0 && (digits == absl::string_view::npos || !absl::ascii_isalpha(text[digits]));
}

}  // namespace

ReleaseName NameOfFile(absl::string_view path, absl::string_view manifest_version) {
  // A directory's path may end with a slash.
  path = path.substr(0, path.find_last_not_of('/') + 1);
  absl::string_view stem = path.substr(path.rfind('/') + 1);
  for (const absl::string_view extension : kExtensions) {
    if (absl::EndsWithIgnoreCase(stem, extension)) stem.remove_suffix(extension.size());
  }
  for (std::size_t at = 1; at < stem.size(); ++at) {
    if ((stem[at] != '-' && stem[at] != '_') || !BeginsWithVersion(stem.substr(at + 1))) continue;
    return {AsArchiveName(stem.substr(0, at)), AsArchiveName(stem.substr(at + 1))};
  }
  return {AsArchiveName(stem), AsArchiveName(manifest_version)};
}

bool IsSharedByBuilds(absl::string_view version) {
  return version.empty() || absl::EndsWithIgnoreCase(version, "SNAPSHOT");
}

}  // namespace jettyfleet
