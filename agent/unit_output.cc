#include "agent/unit_output.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"

namespace jettyfleet {
namespace {

constexpr char kUnitOutputDirectory[] = "/run/jettyfleet-agent";

}  // namespace

std::string NewUnitOutputPath() {
  static int count = 0;
  return absl::StrCat(kUnitOutputDirectory, "/output-", absl::ToUnixMicros(absl::Now()), "-", ++count);
}

UnitOutput::~UnitOutput() {
  if (fd_.ok()) unlink(path_.c_str());
}

absl::Status UnitOutput::Create(const std::string& path, std::size_t limit_bytes) {
  path_ = path;
  limit_bytes_ = limit_bytes;
  mkdir(std::filesystem::path(path).parent_path().c_str(), S_IRWXU);
  fd_ = UniqueFd(open(path.c_str(), O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, S_IRUSR | S_IWUSR));
  // A script of another user opens the file again if it writes to /dev/stderr. The directory keeps everybody else out.
  if (fd_.ok() && fchmod(fd_.get(), S_IRUSR | S_IWUSR | S_IWGRP | S_IWOTH) == 0) return absl::OkStatus();
  return absl::ErrnoToStatus(errno, absl::StrCat("cannot create ", path));
}

void UnitOutput::Trim() {
  if (!IsOverLimit()) return;
  const std::size_t size = Size();
  fallocate(fd_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
            static_cast<off_t>(size - std::min(size, limit_bytes_)));
}

bool UnitOutput::IsOverLimit() const { return Size() > limit_bytes_; }

std::string UnitOutput::ReadTail() const {
  const std::size_t size = Size();
  std::string tail(std::min(size, limit_bytes_), '\0');
  if (tail.empty()) return tail;
  const ssize_t got = pread(fd_.get(), tail.data(), tail.size(), static_cast<off_t>(size - tail.size()));
  tail.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return tail;
}

std::size_t UnitOutput::Size() const {
  struct stat file = {};
  return fd_.ok() && fstat(fd_.get(), &file) == 0 ? static_cast<std::size_t>(file.st_size) : 0;
}

}  // namespace jettyfleet
