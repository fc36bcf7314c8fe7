// Certificates that are refused although they are valid, by serial.
#ifndef JETTYFLEET_COMMON_TLS_DENY_LIST_H_
#define JETTYFLEET_COMMON_TLS_DENY_LIST_H_

#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/file.h"
#include "common/mutex.h"

namespace jettyfleet {

using Serials = std::set<std::string>;

// The serials in a deny list: one hexadecimal serial a line; empty lines and what follows '#' do not count.
// InvalidArgument names the first line that is neither.
absl::StatusOr<Serials> ParseDenyList(absl::string_view text);

// What stands in the file, of which 1 MiB is read.
absl::StatusOr<Serials> ReadDenyList(const std::string& path);

// Owned by main; any thread may call it. Refused is who stands in the file, or was told of by the fleet's authority.
// The file is looked at in every check (one stat, microseconds) and read again when it has changed. While it cannot be
// read, what was read last counts, and of a malformed one the lines that can be read as well: a typing error neither
// lets anybody in nor shuts everybody out. It does not end streams that are already open: check
// the callers of long streams again from time to time.
class DenyList {
 public:
  // An empty path: there is no file.
  explicit DenyList(std::string path);

  // OK: not denied. PermissionDenied: on the list.
  absl::Status Check(absl::string_view serial);

  // What the file had when an earlier process read it last; to be called before the first Check.
  void Remember(Serials listed);
  void SetTold(Serials told);

  // As it is now.
  struct View {
    Serials listed;        // in the file
    Serials told;          // by the authority
    absl::Status problem;  // with the file; PermissionDenied: only who may read it has to be changed
  };
  View Look();
  const std::string& path() const { return path_; }

 private:
  void Follow() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string path_;
  Mutex mutex_;
  std::optional<FileVersion> version_ ABSL_GUARDED_BY(mutex_);  // that was read last
  View view_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_TLS_DENY_LIST_H_
