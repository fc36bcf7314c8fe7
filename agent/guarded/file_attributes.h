// Reads and sets who may do what with a file.
#ifndef JETTYFLEET_AGENT_GUARDED_FILE_ATTRIBUTES_H_
#define JETTYFLEET_AGENT_GUARDED_FILE_ATTRIBUTES_H_

#include <sys/types.h>

#include <compare>
#include <string>

#include "absl/status/statusor.h"

namespace jettyfleet {

// Each string is the value of an extended attribute, and is empty if the file does not have that attribute.
struct FileAttributes {
  uid_t user = 0;
  gid_t group = 0;
  // The mode includes the setuid, setgid and sticky bits.
  mode_t mode = 0;
  std::string acl;
  std::string default_acl;
  std::string capabilities;
  std::string selinux_context;

  auto operator<=>(const FileAttributes&) const = default;
};

// The message of an error is only the system's text for it.
absl::StatusOr<FileAttributes> ReadFileAttributes(int fd);

// Fills in the four strings from the file at `path`, without following a link at its end. Returns 0 or an errno.
int ReadExtendedAttributes(const std::string& path, FileAttributes* attributes);

// Changes the attributes of the open file from `present` to `wanted`. An empty SELinux context is not set. Returns 0 or
// an errno.
int ChangeFileAttributes(int fd, const FileAttributes& present, const FileAttributes& wanted);

// Does the same for a file whose present attributes the caller does not know.
int SetFileAttributes(int fd, const FileAttributes& wanted);

// Returns what a file or directory gets that the owner of `directory` creates there with `mode`.
FileAttributes AttributesOfNewEntry(const FileAttributes& directory, mode_t mode, bool is_directory);

// Returns the attributes of a file without those that give privileges to whoever runs it.
FileAttributes WithoutPrivileges(FileAttributes attributes);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_GUARDED_FILE_ATTRIBUTES_H_
