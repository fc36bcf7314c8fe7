// A fleet's authority in a directory: what `jettyfleet pki` does.
//
//   DIR/ca.pem      the authority's certificate
//   DIR/ca-key.pem  its key, 0600: who reads it can be anyone; keep it off the cluster
//   DIR/issued      what it has issued (common/pki/issued)
//   DIR/denied      who is denied (common/pki/issued)
//   OUT/ca.pem, OUT/cert.pem, OUT/key.pem   one identity's files (common/tls/tls_files)
//   OUT/page.pem    where a coordinator has DNS names: certificate and key for browsers
#ifndef JETTYFLEET_COMMON_PKI_DIRECTORY_H_
#define JETTYFLEET_COMMON_PKI_DIRECTORY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/identity.h"
#include "common/pki/authority.h"
#include "common/pki/certificate.h"
#include "common/pki/host_file.h"
#include "common/pki/issued.h"

namespace jettyfleet {

inline constexpr int kAuthorityDays = 3650;
inline constexpr int kCertificateDays = 365;

// Makes DIR (0700) where it is missing, and the authority in it. AlreadyExists: there is one; nothing was changed.
absl::Status InitPki(const std::string& directory, const std::string& fleet, int days, absl::Time now);

struct IssueOptions {
  int days = kCertificateDays;
  std::vector<std::string> dns_names;  // see IssueCertificate
};

// `identity.fleet` is ignored: it is the authority's. Makes OUT (0700) where it is missing. AlreadyExists: one of the
// files is there; nothing was changed. FailedPrecondition: the certificate would outlive the authority.
absl::StatusOr<CertificateInfo> IssueTo(const std::string& directory, const Identity& identity,
                                        const IssueOptions& options, const std::string& out_directory, absl::Time now);
// The same as one file, 0600, with the host's settings (common/pki/host_file).
absl::StatusOr<CertificateInfo> IssueHostFile(const std::string& directory, const Identity& identity, int days,
                                              HostFile settings, const std::string& path, absl::Time now);

struct IssuedText {
  std::string text;
  CertificateInfo info;
};
// Returns what IssueHostFile would write, so that the key need not touch a disk.
absl::StatusOr<IssuedText> IssueAsText(const std::string& directory, const Identity& identity, int days,
                                       HostFile settings, absl::Time now);

// What whoever holds the authority's key shows the coordinator: it is in memory only, for one call, and on no record.
struct AuthorityVoice {
  CertifiedKey own;  // a coordinator's, that cannot serve
  std::string ca_pem;
  Identity identity;
};
absl::StatusOr<AuthorityVoice> SpeakForAuthority(const std::string& directory, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_PKI_DIRECTORY_H_
