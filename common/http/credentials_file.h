// Reads a credentials file: one line with the secret, and optionally a line `hosts = NAME, NAME`.
#ifndef JETTYFLEET_COMMON_HTTP_CREDENTIALS_FILE_H_
#define JETTYFLEET_COMMON_HTTP_CREDENTIALS_FILE_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jettyfleet {

struct CredentialsFile {
  // This is everything but the lines of hosts, without the space around it.
  std::string secret;
  // The coordinator may send the secret only to these hosts, which are in lower case. Without a value, any host will
  // do.
  std::optional<std::vector<std::string>> hosts;

  bool MayBeSentTo(absl::string_view host) const;
};

CredentialsFile ParseCredentialsFile(const std::string& text);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_HTTP_CREDENTIALS_FILE_H_
