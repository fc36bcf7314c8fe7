// Compares the versions of releases, and names builds that have no version of their own.
#ifndef JETTYFLEET_COMMON_ARCHIVE_RELEASE_VERSION_H_
#define JETTYFLEET_COMMON_ARCHIVE_RELEASE_VERSION_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jettyfleet {

// Returns a version that only this content has, such as "1.5-SNAPSHOT+3fa9c210", or "build+3fa9c210" if `version` is
// empty.
std::string WithDigest(absl::string_view version, absl::string_view sha256);

// Returns what WithDigest was given. Any other version is returned as it is.
absl::string_view WithoutDigest(absl::string_view version);

// Returns true if both name the same version. A leading "v" makes no difference, nor does a digest that only one has.
bool IsSameVersion(absl::string_view one, absl::string_view other);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_ARCHIVE_RELEASE_VERSION_H_
