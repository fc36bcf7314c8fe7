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

  // Returns true if the file holds the unencrypted key of one of them: as PEM or DER, among other text, compressed with
  // gzip, or in a tar or zip. Of a large file, only the beginning is searched.
  bool IsInFile(const std::string& path) const;

 private:
  bool IsIn(absl::string_view content) const;
  bool IsInArchive(int fd) const;

  std::vector<std::string> certificates_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_CA_KEY_H_
