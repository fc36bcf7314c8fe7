#include "agent/inspect/path/mountinfo.h"

#include <fcntl.h>
#include <sched.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <set>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "common/file.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostLines = 100000;
// ID, parent, device, root, point, options; the separator and three more follow.
constexpr std::size_t kFixedFields = 6;
constexpr std::size_t kFieldsAfterSeparator = 3;

bool IsOctal(char c) { return c >= '0' && c <= '7'; }

// The kernel writes blanks and backslashes as \ooo.
std::string Unescaped(absl::string_view field) {
  std::string text;
  text.reserve(field.size());
  for (std::size_t i = 0; i < field.size(); ++i) {
    const bool escape = field[i] == '\\' && i + 3 < field.size() && field[i + 1] <= '3' && IsOctal(field[i + 1]) &&
                        IsOctal(field[i + 2]) && IsOctal(field[i + 3]);
    if (!escape) {
      text.push_back(field[i]);
      continue;
    }
    text.push_back(static_cast<char>((field[i + 1] - '0') * 64 + (field[i + 2] - '0') * 8 + (field[i + 3] - '0')));
    i += 3;
  }
  return text;
}

std::string JoinOptions(const std::string& mount, const std::string& file_system) {
  std::vector<std::string> options = absl::StrSplit(mount, ',', absl::SkipEmpty());
  for (const absl::string_view option : absl::StrSplit(file_system, ',', absl::SkipEmpty())) {
    // "rw" of the file system does not make a read-only mount writable.
    if ((option == "rw" || option == "ro") && !options.empty()) {
      if (option == "ro") std::replace(options.begin(), options.end(), std::string("rw"), std::string("ro"));
      continue;
    }
    if (std::find(options.begin(), options.end(), option) == options.end()) options.emplace_back(option);
  }
  return absl::StrJoin(options, ",");
}

bool ParseDevice(absl::string_view text, Mount* mount) {
  const std::vector<absl::string_view> numbers = absl::StrSplit(text, ':');
  return numbers.size() == 2 && absl::SimpleAtoi(numbers[0], &mount->device_major) &&
         absl::SimpleAtoi(numbers[1], &mount->device_minor);
}

bool ParseLine(absl::string_view line, Mount* mount) {
  const std::vector<absl::string_view> fields = absl::StrSplit(line, ' ');
  const auto separator = fields.size() < kFixedFields
                             ? fields.end()
                             : std::find(fields.begin() + kFixedFields, fields.end(), absl::string_view("-"));
  if (static_cast<std::size_t>(fields.end() - separator) != kFieldsAfterSeparator + 1) return false;
  mount->root = Unescaped(fields[3]);
  mount->point = Unescaped(fields[4]);
  mount->fs_type = Unescaped(separator[1]);
  mount->source = Unescaped(separator[2]);
  mount->options = JoinOptions(Unescaped(fields[5]), Unescaped(separator[3]));
  // A root need not begin with "/": namespaces' own files show "net:[4026531840]".
  return absl::SimpleAtoi(fields[0], &mount->id) && absl::SimpleAtoi(fields[1], &mount->parent_id) &&
         ParseDevice(fields[2], mount) && !mount->root.empty() && absl::StartsWith(mount->point, "/") &&
         !mount->fs_type.empty();
}

// What is left of `path` below `directory`, without a slash ahead. False: it does not lie there.
bool Below(absl::string_view path, absl::string_view directory, absl::string_view* rest) {
  absl::ConsumeSuffix(&directory, "/");
  if (!absl::ConsumePrefix(&path, directory) || (!path.empty() && path[0] != '/')) return false;
  absl::ConsumePrefix(&path, "/");
  *rest = path;
  return true;
}

std::string Join(absl::string_view directory, absl::string_view rest) {
  absl::ConsumeSuffix(&directory, "/");
  return rest.empty() && !directory.empty() ? std::string(directory) : absl::StrCat(directory, "/", rest);
}

constexpr std::size_t kMountinfoBytes = 16 << 20;

absl::Status NamespaceProblem(absl::string_view what, uint32_t pid, int error) {
  if (error == ENOENT || error == ESRCH) {
    return absl::NotFoundError(absl::StrCat("the unit's main process ", pid, " has just ended; try again"));
  }
  return absl::PermissionDeniedError(
      absl::StrCat("cannot ", what, " of the unit's main process ", pid, ": ", std::strerror(error)));
}

bool SameFile(const std::string& one, const std::string& other) {
  struct stat first;
  struct stat second;
  return stat(one.c_str(), &first) == 0 && stat(other.c_str(), &second) == 0 && first.st_dev == second.st_dev &&
         first.st_ino == second.st_ino;
}

constexpr std::size_t kIdentityBytes = 1 << 20;
// Multipath under RAID under LVM under dm-crypt, and more.
constexpr int kDeepest = 8;
constexpr std::size_t kMostDisks = 64;

// The best first. Two logical units of one array may share the short WWN.
constexpr absl::string_view kSerialKeys[] = {"ID_WWN_WITH_EXTENSION", "ID_WWN", "DM_WWN", "ID_SERIAL", "DM_SERIAL"};

std::string ReadOrEmpty(const std::string& path) {
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kIdentityBytes);
  return text.ok() ? *text : "";
}

void CollectSerials(const std::string& udev_data, const std::string& sys_dev_block, const std::string& device,
                    int depth, std::set<std::string>* serials) {
  if (depth > kDeepest || serials->size() >= kMostDisks) return;
  const DiskIdentity own = ParseUdevData(ReadOrEmpty(absl::StrCat(udev_data, "/b", device)));
  if (!own.disk_serial.empty()) {
    serials->insert(own.disk_serial);
    return;
  }
  for (const std::filesystem::path& entry : PathsIn(absl::StrCat(sys_dev_block, "/", device, "/slaves"))) {
    const std::string number = ReadOrEmpty((entry / "dev").string());
    CollectSerials(udev_data, sys_dev_block, std::string(absl::StripAsciiWhitespace(number)), depth + 1, serials);
  }
}

}  // namespace

absl::StatusOr<std::vector<Mount>> ParseMountInfo(absl::string_view text) {
  std::vector<Mount> mounts;
  absl::ConsumeSuffix(&text, "\n");
  if (text.empty()) return mounts;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (mounts.size() >= kMostLines) {
      return absl::DataLossError(absl::StrCat("mountinfo has more than ", kMostLines, " lines"));
    }
    Mount mount;
    if (!ParseLine(line, &mount)) {
      return absl::DataLossError(
          absl::StrCat("line ", mounts.size() + 1, " of mountinfo is not of the form that proc(5) describes"));
    }
    mounts.push_back(std::move(mount));
  }
  return mounts;
}

const Mount* MountWithId(const std::vector<Mount>& mounts, uint64_t id) {
  const auto found = std::find_if(mounts.begin(), mounts.end(), [id](const Mount& mount) { return mount.id == id; });
  return found == mounts.end() ? nullptr : &*found;
}

std::string SamePathIn(const std::vector<Mount>& mounts, const Mount& mount, const std::string& path) {
  absl::string_view rest;
  if (!Below(path, mount.point, &rest)) return "";
  const std::string within = Join(mount.root, rest);
  const Mount* best = nullptr;
  absl::string_view best_rest;
  for (const Mount& other : mounts) {
    if (other.device_major != mount.device_major || other.device_minor != mount.device_minor) continue;
    absl::string_view other_rest;
    // The widest one: least likely to be covered or to go.
    if (Below(within, other.root, &other_rest) && (best == nullptr || other.root.size() < best->root.size())) {
      best = &other;
      best_rest = other_rest;
    }
  }
  return best == nullptr ? "" : Join(best->point, best_rest);
}

absl::StatusOr<std::vector<Mount>> MountsOf(uint32_t pid) {
  const std::string path = pid == 0 ? "/proc/self/mountinfo" : absl::StrCat("/proc/", pid, "/mountinfo");
  const absl::StatusOr<std::string> text = ReadSmallFile(path, kMountinfoBytes);
  if (!text.ok()) return text.status();
  absl::StatusOr<std::vector<Mount>> mounts = ParseMountInfo(*text);
  if (mounts.ok()) return mounts;
  return absl::DataLossError(absl::StrCat(path, ": ", mounts.status().message()));
}

absl::Status EnterMountNamespace(uint32_t pid) {
  const std::string process = absl::StrCat("/proc/", pid);
  const bool same_namespace = SameFile(process + "/ns/mnt", "/proc/self/ns/mnt");
  if (same_namespace && SameFile(process + "/root", "/proc/self/root")) return absl::OkStatus();
  // Both before anything is changed: /proc is another one afterwards.
  const UniqueFd mounts(open((process + "/ns/mnt").c_str(), O_RDONLY | O_CLOEXEC));
  if (mounts.get() < 0) return NamespaceProblem("open the mount namespace", pid, errno);
  const UniqueFd root(open((process + "/root").c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (root.get() < 0) return NamespaceProblem("open the root directory", pid, errno);
  if (!same_namespace && setns(mounts.get(), CLONE_NEWNS) < 0)
    return NamespaceProblem("enter the mount namespace", pid, errno);
  if (fchdir(root.get()) < 0 || chroot(".") < 0) return NamespaceProblem("enter the root directory", pid, errno);
  return absl::OkStatus();
}

DiskIdentity ParseUdevData(absl::string_view text) {
  DiskIdentity identity;
  std::size_t best = std::size(kSerialKeys);
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    // Properties; other letters are links, tags and times.
    if (!absl::ConsumePrefix(&line, "E:")) continue;
    const std::size_t equals = line.find('=');
    if (equals == absl::string_view::npos) continue;
    const absl::string_view key = line.substr(0, equals);
    const absl::string_view value = line.substr(equals + 1);
    if (key == "ID_FS_UUID") identity.fs_uuid = std::string(value);
    for (std::size_t i = 0; i < best; ++i) {
      if (key != kSerialKeys[i] || value.empty()) continue;
      identity.disk_serial = std::string(value);
      best = i;
    }
  }
  return identity;
}

DiskIdentity ReadDiskIdentity(const std::string& udev_data, const std::string& sys_dev_block, uint32_t device_major,
                              uint32_t device_minor) {
  const std::string device = absl::StrCat(device_major, ":", device_minor);
  DiskIdentity identity = ParseUdevData(ReadOrEmpty(absl::StrCat(udev_data, "/b", device)));
  std::set<std::string> serials;
  CollectSerials(udev_data, sys_dev_block, device, 0, &serials);
  identity.disk_serial = absl::StrJoin(serials, " ");
  return identity;
}

}  // namespace jettyfleet
