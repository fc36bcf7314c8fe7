// As whom an application reads and writes.
#ifndef JETTYFLEET_AGENT_GUARDED_CREDENTIALS_H_
#define JETTYFLEET_AGENT_GUARDED_CREDENTIALS_H_

#include <sys/types.h>

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {

struct Credentials {
  uid_t user = 0;
  gid_t group = 0;
  std::vector<gid_t> groups;  // further ones
};

// The effective ones of a process, from the text of its /proc/PID/status. Pure. DataLoss: not of that form.
absl::StatusOr<Credentials> ParseCredentials(absl::string_view status_text);

// Of a user by name or number, as systemd would start it; empty `user`: root; empty `group`: the user's own. NotFound:
// there is no such user or group. Asks NSS, which may block.
absl::StatusOr<Credentials> CredentialsOf(const std::string& user, const std::string& group);

// This process's own from here on, for good. Nothing to do where they are already. One thread only.
absl::Status TakeOn(const Credentials& credentials);

// While it lives, this thread, and each that it starts meanwhile, has these rights on files and no others: the kernel
// judges each by them, wherever a link leads. What else root may do stays. A process that is not root keeps its own.
// Ends on the thread that it began on.
class FileRights {
 public:
  explicit FileRights(const Credentials& whose);
  ~FileRights();
  FileRights(const FileRights&) = delete;
  FileRights& operator=(const FileRights&) = delete;

  // PermissionDenied: they could not be taken on, and nothing may be read.
  const absl::Status& status() const { return status_; }

 private:
  const bool root_;
  std::vector<gid_t> groups_;  // of before
  absl::Status status_;
};

// Who may do what with a file: what a new file of a configuration takes over from the one before it.

struct FileDress {
  uid_t user = 0;
  gid_t group = 0;
  mode_t mode = 0;      // of 0777
  std::string context;  // SELinux's; empty: whichever it is
};

// Unavailable, with errno's words alone.
absl::StatusOr<FileDress> DressOf(int fd);

// Only for a file that the caller has just made, and that has no other name. 0 or an errno.
int PutOn(const FileDress& dress, int fd);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_GUARDED_CREDENTIALS_H_
