// Hides the secrets in the parts of a described request. Unlike MaskValue, it leaves nothing of them to guess from.
#ifndef JETTYFLEET_COMMON_SECRETS_REQUEST_SECRETS_H_
#define JETTYFLEET_COMMON_SECRETS_REQUEST_SECRETS_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jettyfleet {

inline constexpr char kHiddenSecret[] = "***";

// Replaces what MaskValue would mask. Placeholders such as ${password} are no secrets, and stay.
std::string HideSecrets(absl::string_view text);

// Changes only the queries of the paths and URLs that `text` contains.
std::string HideSecretsInQueries(absl::string_view text);

std::string HideSecretsInHeader(absl::string_view name, absl::string_view value);

// The body may be a form, JSON, XML or a multipart form.
std::string HideSecretsInBody(absl::string_view body);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_SECRETS_REQUEST_SECRETS_H_
