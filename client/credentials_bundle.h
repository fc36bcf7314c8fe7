// Packs a user's certificate, key and CA, and the coordinator's address, into one secret for a pipeline.
#ifndef JETTYFLEET_CLIENT_CREDENTIALS_BUNDLE_H_
#define JETTYFLEET_CLIENT_CREDENTIALS_BUNDLE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/pki/host_file.h"

namespace jettyfleet {

inline constexpr char kCredentialsVariable[] = "JETTYFLEET_CREDENTIALS";

// Returns the text of a host file as one line of Base64, which is the form that CI systems can mask in their logs.
std::string MakeBundle(absl::string_view host_file);

// `value` is a bundle, or the path of a file that has one. An error never quotes it, because it may be the secret.
absl::StatusOr<HostFile> ReadBundle(const std::string& value);

// Replaces bundles and private keys in a message, which may quote one that was passed to the wrong option.
std::string WithoutKeys(absl::string_view message);

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_CREDENTIALS_BUNDLE_H_
