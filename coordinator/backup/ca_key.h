// Recognises the private key of a fleet's CA by its content, so that no backup holds it.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_CA_KEY_H_
#define JETTYFLEET_COORDINATOR_BACKUP_CA_KEY_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jettyfleet {

class CaKeyFinder {
 public:
  // Adds every certificate of a `ca.pem`.
  void AddAuthorities(absl::string_view pem);

  // Returns true if the file holds the unencrypted key of one of them anywhere: as DER or in Base64, compressed with
  // gzip or by git, or in a tar or zip. Of a large file, only the beginning is searched.
  bool IsInFile(const std::string& path) const;

 private:
  bool HasDerKey(absl::string_view bytes) const;
  bool HasKey(absl::string_view bytes, int base64_layers) const;
  bool IsIn(absl::string_view content) const;
  bool IsInArchive(int fd) const;

  std::vector<std::string> certificates_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_CA_KEY_H_
