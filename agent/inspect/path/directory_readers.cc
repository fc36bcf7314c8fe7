#include "agent/inspect/path/directory_readers.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <system_error>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

namespace jettyfleet {
namespace {

// A busy server has a descriptor for each connection. One that is starting has few, and new ones get low numbers.
constexpr int kMostDescriptors = 4096;
constexpr absl::Duration kPollInterval = absl::Milliseconds(5);

// This holds the device's major and minor number, and the inode number.
using FileIdentity = std::tuple<uint32_t, uint32_t, uint64_t>;

// This uses cached attributes, because the file may be on a file server that does not answer.
std::optional<FileIdentity> IdentityAt(int directory, const char* path) {
  struct statx about;
  if (statx(directory, path, AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_INO, &about) < 0) return std::nullopt;
  return FileIdentity(about.stx_dev_major, about.stx_dev_minor, about.stx_ino);
}

bool HasFileOpen(uint32_t pid, const FileIdentity& file) {
  std::error_code error;
  std::filesystem::directory_iterator entry(absl::StrCat("/proc/", pid, "/fd"), error);
  for (int seen = 0; !error && entry != end(entry) && seen < kMostDescriptors; entry.increment(error), ++seen) {
    if (IdentityAt(AT_FDCWD, entry->path().c_str()) == file) return true;
  }
  return false;
}

}  // namespace

void WaitForDirectoryReaders(int directory, const std::vector<uint32_t>& pids, absl::Duration limit) {
  const std::optional<FileIdentity> identity = IdentityAt(directory, "");
  if (!identity.has_value()) return;
  const auto is_reading = [&identity](uint32_t pid) { return HasFileOpen(pid, *identity); };
  const auto deadline = std::chrono::steady_clock::now() + absl::ToChronoNanoseconds(limit);
  while (absl::c_any_of(pids, is_reading) && std::chrono::steady_clock::now() < deadline) absl::SleepFor(kPollInterval);
}

}  // namespace jettyfleet
