#include "agent/archive/work_directory.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>

#include "absl/strings/str_cat.h"
#include "agent/archive/tree/tree_removal.h"

namespace jettyfleet {

std::string WorkDirectory::NameFor(const KeptDirectory& kept) {
  return absl::StrCat(".jettyfleet-", std::filesystem::path(kept.path()).filename().string());
}

absl::StatusOr<std::unique_ptr<WorkDirectory>> WorkDirectory::Create(UniqueFd parent, const KeptDirectory& kept) {
  absl::StatusOr<UniqueFd> lock = kept.LockFile("work-lock", KeptDirectory::kTransferTimeout);
  if (!lock.ok()) return lock.status();
  const std::string name = NameFor(kept);
  absl::StatusOr<UniqueFd> work = OpenPrivateDirectory(parent.get(), name, 0700);
  if (!work.ok()) return work.status();
  struct stat about = {};
  if (fstat(work->get(), &about) < 0 || (about.st_mode & 0077) != 0) {
    return absl::FailedPreconditionError(
        absl::StrCat(RealPathOf(work->get()), " is accessible to other users; remove it"));
  }
  if (absl::Status emptied = EmptyPrivateDirectory(work->get()); !emptied.ok()) return emptied;
  return std::unique_ptr<WorkDirectory>(new WorkDirectory(*std::move(lock), std::move(parent), name, *std::move(work)));
}

WorkDirectory::~WorkDirectory() {
  // The next action reports what cannot be removed.
  EmptyPrivateDirectory(fd()).IgnoreError();
  unlinkat(parent(), name_.c_str(), AT_REMOVEDIR);
}

}  // namespace jettyfleet
