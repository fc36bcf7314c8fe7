// An authority's record of the certificates that it has issued and denied.
#ifndef JETTYFLEET_COMMON_PKI_ISSUED_H_
#define JETTYFLEET_COMMON_PKI_ISSUED_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/identity.h"

namespace jettyfleet {

// An authority's record of the certificates that it has issued: DIR/issued, one line each.

struct IssuedCertificate {
  std::string serial;
  Identity identity;
  absl::Time not_after;
  // What browsers and Prometheus ask for; nullopt: the record does not say.
  std::optional<std::vector<std::string>> dns_names;
};

// "SERIAL URI YYYY-MM-DDTHH:MM:SSZ" (until when it is valid), "# dns: NAME,NAME" where that is known, and a line's end.
std::string FormatIssued(const IssuedCertificate& issued);
// In the order of their issue; any other '#' begins a comment. InvalidArgument names the line that is something else.
absl::StatusOr<std::vector<IssuedCertificate>> ParseIssued(absl::string_view text);

// Durable before it is returned. It has the record made where there is none yet.
absl::Status NoteIssued(const std::string& directory, const IssuedCertificate& issued);
// Empty where there is no record: authorities before version 0.2 kept none.
absl::StatusOr<std::vector<IssuedCertificate>> ReadIssued(const std::string& directory);

// By whose they are, as the URI that their certificates have: the newest.
std::map<std::string, IssuedCertificate> NewestByIdentity(const std::vector<IssuedCertificate>& issued);

// An authority's own list of whom it has denied: DIR/denied, as common/tls/deny_list reads it.

// Appends to the list, so that only AllowSerial undoes it. A repetition adds nothing. InvalidArgument: not a serial.
absl::Status DenySerial(const std::string& directory, const std::string& serial, absl::Time now);

// Every certificate of that name that is still valid, by the authority's record. NotFound: it has none.
absl::StatusOr<std::vector<IssuedCertificate>> DenyName(const std::string& directory, const std::string& name,
                                                        absl::Time now);

// Takes the line out; OK too where there is none. What else stands in the list stays as it is.
absl::Status AllowSerial(const std::string& directory, const std::string& serial);

// Every certificate of that name that the authority's record has; on the list or not, since a coordinator may not have
// heard of the last change. Those that DenySerial has revoked are left out. It is an error if none remains.
absl::StatusOr<std::vector<IssuedCertificate>> AllowName(const std::string& directory, const std::string& name);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_PKI_ISSUED_H_
