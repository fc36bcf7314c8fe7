#include "common/archive/release_version.h"

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kDigestDigits = 8;
constexpr absl::string_view kNoVersion = "build";

absl::string_view WithoutTagPrefix(absl::string_view version) {
  const bool is_tag = version.size() > 1 && absl::ascii_tolower(version[0]) == 'v' && absl::ascii_isdigit(version[1]);
  return is_tag ? version.substr(1) : version;
}

}  // namespace

std::string WithDigest(absl::string_view version, absl::string_view sha256) {
  return absl::StrCat(version.empty() ? kNoVersion : version, "+", sha256.substr(0, kDigestDigits));
}

absl::string_view WithoutDigest(absl::string_view version) {
  const std::size_t plus = version.rfind('+');
  const bool has_digest = plus != absl::string_view::npos && version.size() - plus - 1 == kDigestDigits &&
                          version.find_first_not_of("0123456789abcdef", plus + 1) == absl::string_view::npos;
  if (!has_digest) return version;
  return version.substr(0, plus) == kNoVersion ? "" : version.substr(0, plus);
}

bool IsSameVersion(absl::string_view one, absl::string_view other) {
  one = WithoutTagPrefix(one);
  other = WithoutTagPrefix(other);
  if (one.empty() || other.empty()) return one == other;
  return one == other || WithoutDigest(one) == other || one == WithoutDigest(other);
}

}  // namespace jettyfleet
