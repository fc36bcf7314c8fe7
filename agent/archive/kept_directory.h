// The directory in which a node keeps the releases of one target.
#ifndef JETTYFLEET_AGENT_ARCHIVE_KEPT_DIRECTORY_H_
#define JETTYFLEET_AGENT_ARCHIVE_KEPT_DIRECTORY_H_

#include <sys/types.h>

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/archive/part_file.h"
#include "common/unique_fd.h"

namespace jettyfleet {

// Staging leaves this much free on a file system.
inline constexpr uint64_t kKeepFreeBytes = 64 << 20;

// Returns a path that leads to the open file, whatever happens to its name.
std::string DescriptorPath(int fd);

// Returns the present path of the open file, without links, or an empty string.
std::string RealPathOf(int fd);

// Opens the directory `name` in `parent` without following a link. If `create_mode` is not 0, a missing one is created.
// Returns NotFound if it is missing, and FailedPrecondition if another user can write to it.
absl::StatusOr<UniqueFd> OpenPrivateDirectory(int parent, const std::string& name, mode_t create_mode);

// The directory is on the target's mount, so that a switch is one rename. It lies in `releases` if that is on the same
// mount, and otherwise in .jettyfleet/WEB-INF at the top of the mount: no servlet container publishes WEB-INF, even if
// the mount is its webapps. Only root can write to it, and its content is reached through a descriptor. If either place
// has been given to another user, the directory lies in a numbered subdirectory of it.
class KeptDirectory {
 public:
  static constexpr absl::Duration kLockTimeout = absl::Seconds(20);
  // An action waits this long for another one that downloads or unpacks the same thing.
  static constexpr absl::Duration kTransferTimeout = absl::Minutes(10);

  // `parent` is the open directory of `target`. Returns NotFound if there is no such directory and `create` is false.
  static absl::StatusOr<KeptDirectory> Open(const std::string& target, int parent, const std::string& releases,
                                            bool create);
  // Opens a directory that exists, and to which only root can write. The store of a configuration is one.
  static absl::StatusOr<KeptDirectory> OpenAt(const std::string& target, const std::string& path);

  int fd() const { return fd_.get(); }
  const std::string& path() const { return path_; }
  // These were the target's kept directories until another user got them. They are only read, and what they hold counts
  // only if it matches a digest.
  const std::vector<KeptDirectory>& untrusted() const { return untrusted_; }

  // Returns the path by which the file `name` is opened.
  std::string At(absl::string_view name) const;
  // Replaces such paths in a message with those that people know.
  absl::Status WithRealPaths(const absl::Status& status) const;

  // Keeps other actions from switching or removing releases until Unlock is called or this object is destroyed.
  // Returns Aborted if another action holds the lock for all of `timeout`.
  absl::Status Lock(absl::Duration timeout = kLockTimeout);
  void Unlock() { lock_ = UniqueFd(); }
  bool is_locked() const { return lock_.ok(); }
  // Takes another lock in the same way, and holds it while the result is open.
  absl::StatusOr<UniqueFd> LockFile(const std::string& name, absl::Duration timeout) const;

  // Opens the file in which a download arrives, after waiting for another action that has it.
  absl::StatusOr<std::unique_ptr<PartFile>> OpenPart(const std::string& sha256, const WriteCall& write) const;
  // Removes the downloads that no action is working on.
  void RemoveAbandonedParts(const std::string& except) const;

  // A release that has never been in place is marked, so that it is removed before one that a rollback may need.
  absl::Status MarkAsOnlyStaged(const std::string& sha256) const;
  bool IsOnlyStaged(const std::string& sha256) const;
  void ClearOnlyStaged(const std::string& sha256) const;
  void ClearOnlyStagedExcept(const std::set<std::string>& digests) const;

  // The reserve is a few files that give a switch the bytes and inodes that it needs on a full disk.
  void FillReserve() const;
  void ReleaseReserveIfDiskIsFull() const;

  // Returns FailedPrecondition if another node has staged here for the same operation, and so shares the directory.
  absl::Status CheckNotShared(const std::string& operation, const std::string& node) const;

  // Returns ResourceExhausted unless `bytes` more leave kKeepFreeBytes. `what_for` is empty or begins with a blank.
  absl::Status CheckRoom(uint64_t bytes, absl::string_view what_for = "") const;

 private:
  KeptDirectory(std::string target, UniqueFd fd)
      : target_(std::move(target)), fd_(std::move(fd)), path_(RealPathOf(fd_.get())) {}

  std::string target_;
  UniqueFd fd_;
  std::string path_;
  UniqueFd lock_;
  std::vector<KeptDirectory> untrusted_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_KEPT_DIRECTORY_H_
