#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <set>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "agent/act/fault/control_group.h"
#include "agent/act/fault/faults.h"
#include "agent/act/outcome.h"
#include "agent/pacemaker/cib_elements.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr char kSuffix[] = ".fill";
// Of a file system in memory: what is taken there is missing to every program of the host.
constexpr uint64_t kMostInMemory = uint64_t{256} << 20;
// Others write meanwhile.
constexpr int kRounds = 3;
// Names where one file system is mounted; ours are hardly behind more.
constexpr int kMostRead = 100'000;

// Empty: it may be filled.
std::string WhyNotFilled(const HostPaths& paths, const std::string& state_dir, const std::string& mount_point) {
  const absl::StatusOr<FileSystem> disk = paths.file_system(mount_point);
  if (!disk.ok()) return std::string(disk.status().message());
  if (!disk->is_mounted_here) return absl::StrCat(mount_point, " is not a mount point");
  std::vector<std::string> others = paths.never_filled;
  others.push_back(state_dir);
  for (const std::string& directory : others) {
    const absl::StatusOr<FileSystem> other = paths.file_system(directory);
    if (absl::IsNotFound(other.status())) continue;
    if (!other.ok()) return std::string(other.status().message());
    if (other->device == disk->device) return absl::StrCat(mount_point, " also holds ", directory, "");
  }
  if (!disk->is_local) return absl::StrCat(mount_point, " is not a local file system of a supported type (ext4, xfs)");
  if (disk->is_in_memory && disk->total_bytes > kMostInMemory) {
    return absl::StrCat(mount_point,
                        " is an in-memory file system, and filling it would take memory that other programs need");
  }
  return "";
}

// Where others may write, no link of theirs is followed and nothing of theirs is opened.
absl::Status Fill(const HostPaths& paths, const std::string& mount_point, const std::string& file) {
  const UniqueFd fd(open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (fd.get() < 0) return absl::UnavailableError(absl::StrCat("cannot create ", file, ": ", std::strerror(errno)));
  off_t size = 0;
  for (int round = 0; round < kRounds; ++round) {
    const absl::StatusOr<FileSystem> disk = paths.file_system(mount_point);
    if (!disk.ok()) return disk.status();
    if (disk->free_bytes == 0) return absl::OkStatus();
    const off_t more = static_cast<off_t>(disk->free_bytes);
    if (fallocate(fd.get(), 0, size, more) != 0) {
      if (errno == ENOSPC) return absl::OkStatus();  // somebody else took the rest
      return absl::UnavailableError(absl::StrCat("cannot fill ", file, ": ", std::strerror(errno)));
    }
    size += more;
  }
  return absl::OkStatus();
}

}  // namespace

Task<v1::ActionResult> FillDisk(FaultHands& hands, v1::FillDisk act) {
  const HostPaths& paths = hands.options.paths;
  const std::string why_not = WhyNotFilled(paths, hands.options.state_dir, act.mount_point());
  if (!why_not.empty()) co_return Refused(why_not);
  const absl::StatusOr<UnitCondition> unit = co_await ReadRunningUnit(hands.cib.tools(), act.unit());
  if (!unit.ok()) co_return Refused(unit.status());
  v1::LeaseRecord wanted = FaultRecord(hands, HostFault::kDiskFull, act.lease_id(), act.mount_point());
  wanted.set_filling_file(absl::StrCat(act.mount_point(), "/", act.lease_id(), kSuffix));
  const FaultAct fill = [&paths, &act](const v1::LeaseRecord& armed) -> Task<absl::Status> {
    // Whoever asks again does not know what became of it: from the beginning.
    const absl::Status emptied = EmptyDisk(paths, armed);
    co_return emptied.ok() ? Fill(paths, act.mount_point(), armed.filling_file()) : emptied;
  };
  co_return co_await BreakOnLease(hands, act.unit(), /*fenced=*/"", wanted, FromProto(act.duration()), fill);
}

absl::Status EmptyDisk(const HostPaths& paths, const v1::LeaseRecord& record) {
  const std::string& file = record.filling_file();
  const std::string expected = absl::StrCat(record.lease().target(), "/", record.lease().id(), kSuffix);
  if (file != expected) {
    return absl::DataLossError(
        absl::StrCat("the record of lease ", record.lease().id(),
                     " does not name a fill file created by jettyfleet; see /usr/share/doc/jettyfleet*/runbook.md"));
  }
  const absl::StatusOr<FileSystem> disk = paths.file_system(record.lease().target());
  if (!disk.ok() || !disk->is_mounted_here) {
    return absl::UnavailableError(absl::StrCat(record.lease().target(), " is not mounted, so ", file,
                                               " cannot be removed; mount it, or remove the file once it is mounted"));
  }
  if (unlink(file.c_str()) == 0 || errno == ENOENT) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("cannot remove ", file, ": ", std::strerror(errno)));
}

absl::StatusOr<std::vector<std::string>> FindFillingFiles(const std::vector<std::string>& mount_points) {
  std::vector<std::string> found;
  for (const std::string& mount_point : mount_points) {
    std::error_code failure;
    std::filesystem::directory_iterator entry(mount_point, failure);
    for (int read = 0; !failure && entry != std::filesystem::directory_iterator() && read < kMostRead; ++read) {
      const std::string name = entry->path().filename();
      if (absl::StartsWith(name, kOursPrefix) && absl::EndsWith(name, kSuffix)) found.push_back(entry->path());
      entry.increment(failure);
    }
    // A file may be a mount point, too.
    const bool holds_none = failure == std::errc::no_such_file_or_directory || failure == std::errc::not_a_directory;
    if (failure && !holds_none) {
      return absl::UnavailableError(absl::StrCat("cannot read ", mount_point, ": ", failure.message()));
    }
  }
  return found;
}

absl::StatusOr<std::string> FindDisk(const HostPaths& paths, const std::string& state_dir,
                                     const v1::ResourceInspection& seen) {
  std::set<std::string> tried;
  std::vector<std::string> why_not;
  for (const v1::PathFact& path : seen.paths()) {
    if (path.mount_point().empty() || !tried.insert(path.mount_point()).second) continue;
    const std::string why = WhyNotFilled(paths, state_dir, path.mount_point());
    if (why.empty()) return path.mount_point();
    why_not.push_back(why);
  }
  if (why_not.empty()) return absl::FailedPreconditionError("the directories that Jetty writes to are unknown");
  return absl::FailedPreconditionError(
      absl::StrCat("Jetty has no dedicated file system to fill: ", absl::StrJoin(why_not, "; ")));
}

}  // namespace jettyfleet
