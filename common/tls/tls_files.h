// The three files that say who a program is and whom it trusts, checked before they are used.
#ifndef JETTYFLEET_COMMON_TLS_TLS_FILES_H_
#define JETTYFLEET_COMMON_TLS_TLS_FILES_H_

#include <array>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/file.h"
#include "common/identity.h"
#include "common/pki/certificate.h"

namespace jettyfleet {

struct TlsFiles {
  std::string ca;
  std::string certificate;
  std::string key;
};

// ca.pem, cert.pem and key.pem in `directory`, as `jettyfleet pki issue` writes them.
TlsFiles TlsFilesIn(const std::string& directory);

// Whether none of the three is there: nobody has set this host up yet.
bool AreMissing(const TlsFiles& files);

// What was in the files when they were read; credentials are made of these very bytes, so nothing unchecked is used.
// New files are taken by a restart of the program.
struct TlsMaterial {
  std::string ca_pem;
  std::string certificate_pem;
  std::string key_pem;
  Identity identity;
  CertificateInfo info;
};

// Reads and checks: the certificate is valid at `now`, signed by the CA and has an identity; the key belongs to it, and
// its file is open to its owner only. Errors are one line: which file, what is wrong, what to do. PermissionDenied: the
// files are good for all that is known, but this user may not read them, or others may read the key.
absl::StatusOr<TlsMaterial> LoadTlsFiles(const TlsFiles& files, absl::Time now);

// Checks the three texts of `material` in the same way, and fills in the rest. `files` only name them in messages.
absl::StatusOr<TlsMaterial> CheckTlsTexts(const TlsFiles& files, TlsMaterial material, absl::Time now);

// A program's own certificate, followed in its files: a new one is taken without a restart.

// Owned by main; one thread.
class Renewal {
 public:
  // `material` was loaded from `files`.
  Renewal(TlsFiles files, TlsMaterial material)
      : files_(std::move(files)), material_(std::move(material)), taken_(Look()) {}

  // To be asked every few seconds. True: there are new files, and material() is theirs from now on. Until they are
  // whole, and of the same identity, the last one stays; what is still wrong at the next look is logged, once.
  bool Renewed(absl::Time now);

  // Why the files that lie there are not taken; OK: they are, or were put there a moment ago.
  const absl::Status& problem() const { return problem_; }

  const TlsMaterial& material() const { return material_; }

 private:
  using Versions = std::array<FileVersion, 3>;

  Versions Look() const { return {VersionOf(files_.ca), VersionOf(files_.certificate), VersionOf(files_.key)}; }

  const TlsFiles files_;
  TlsMaterial material_;
  Versions taken_;
  Versions refused_;  // at the last look
  absl::Status problem_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_TLS_TLS_FILES_H_
