#include "agent/guarded/file_attributes.h"

#include <endian.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/strings/match.h"
#include "absl/strings/string_view.h"

namespace jettyfleet {
namespace {

struct ExtendedAttribute {
  const char* name;
  std::string FileAttributes::*value;
};

constexpr ExtendedAttribute kAcl = {"system.posix_acl_access", &FileAttributes::acl};
constexpr ExtendedAttribute kDefaultAcl = {"system.posix_acl_default", &FileAttributes::default_acl};
constexpr ExtendedAttribute kCapabilities = {"security.capability", &FileAttributes::capabilities};
constexpr ExtendedAttribute kSelinuxContext = {"security.selinux", &FileAttributes::selinux_context};
constexpr ExtendedAttribute kExtendedAttributes[] = {kAcl, kDefaultAcl, kCapabilities, kSelinuxContext};

// This is enough for an ACL of a thousand entries.
constexpr std::size_t kMaxAttributeBytes = 8192;

int ReadExtendedAttribute(absl::FunctionRef<ssize_t(char* buffer, std::size_t size)> get, std::string* value) {
  char buffer[kMaxAttributeBytes];
  const ssize_t size = get(buffer, sizeof buffer);
  if (size < 0) return errno == ENODATA || errno == ENOTSUP ? 0 : errno;
  value->assign(buffer, static_cast<std::size_t>(size));
  return 0;
}

// Returns false, with errno set, if the attribute cannot be given the value that it has in `wanted`.
bool WriteExtendedAttribute(int fd, const ExtendedAttribute& attribute, const FileAttributes& wanted) {
  const std::string& value = wanted.*attribute.value;
  if (value.empty()) return fremovexattr(fd, attribute.name) == 0 || errno == ENODATA;
  return fsetxattr(fd, attribute.name, value.data(), value.size(), 0) == 0;
}

// Derives the ACL and the mode of a new file from its directory's default ACL, as acl(5) describes.
void InheritDefaultAcl(const std::string& default_acl, FileAttributes* file) {
  constexpr std::size_t kHeader = sizeof(posix_acl_xattr_header);
  if (default_acl.size() <= kHeader) return;
  std::vector<posix_acl_xattr_entry> entries((default_acl.size() - kHeader) / sizeof(posix_acl_xattr_entry));
  const std::size_t bytes = entries.size() * sizeof(posix_acl_xattr_entry);
  std::memcpy(entries.data(), default_acl.data() + kHeader, bytes);
  const bool has_mask =
      absl::c_any_of(entries, [](const posix_acl_xattr_entry& entry) { return le16toh(entry.e_tag) == ACL_MASK; });
  for (posix_acl_xattr_entry& entry : entries) {
    const uint16_t tag = le16toh(entry.e_tag);
    const bool is_group_class = tag == (has_mask ? ACL_MASK : ACL_GROUP_OBJ);
    if (tag != ACL_USER_OBJ && tag != ACL_OTHER && !is_group_class) continue;
    const int shift = tag == ACL_USER_OBJ ? 6 : is_group_class ? 3 : 0;
    const mode_t rights = le16toh(entry.e_perm) & (file->mode >> shift) & 07;
    entry.e_perm = htole16(static_cast<uint16_t>(rights));
    file->mode = (file->mode & ~(07u << shift)) | (rights << shift);
  }
  // An ACL without a mask says no more than the mode, and the kernel does not store it.
  if (!has_mask) return;
  file->acl = default_acl;
  std::memcpy(file->acl.data() + kHeader, entries.data(), bytes);
}

}  // namespace

absl::StatusOr<FileAttributes> ReadFileAttributes(int fd) {
  struct stat about = {};
  if (fstat(fd, &about) < 0) return absl::UnavailableError(std::strerror(errno));
  FileAttributes attributes{.user = about.st_uid, .group = about.st_gid, .mode = about.st_mode & 07777};
  for (const ExtendedAttribute& attribute : kExtendedAttributes) {
    const auto get = [&](char* buffer, std::size_t size) { return fgetxattr(fd, attribute.name, buffer, size); };
    const int error = ReadExtendedAttribute(get, &(attributes.*attribute.value));
    if (error != 0) return absl::UnavailableError(std::strerror(error));
  }
  return attributes;
}

int ReadExtendedAttributes(const std::string& path, FileAttributes* attributes) {
  // Most files have no attributes, so one call for their names saves four for the values.
  std::string names;
  const auto list = [&](char* buffer, std::size_t size) { return llistxattr(path.c_str(), buffer, size); };
  const bool has_names = ReadExtendedAttribute(list, &names) == 0;
  for (const ExtendedAttribute& attribute : kExtendedAttributes) {
    if (has_names && !absl::StrContains(names, attribute.name)) continue;
    const auto get = [&](char* buffer, std::size_t size) {
      return lgetxattr(path.c_str(), attribute.name, buffer, size);
    };
    if (const int error = ReadExtendedAttribute(get, &(attributes->*attribute.value)); error != 0) return error;
  }
  return 0;
}

int ChangeFileAttributes(int fd, const FileAttributes& present, const FileAttributes& wanted) {
  // A change of the owner removes capabilities and the setuid bit, and an ACL overwrites the mode. That decides the
  // order.
  const bool changes_owner = present.user != wanted.user || present.group != wanted.group;
  const bool changes_acl = present.acl != wanted.acl;
  if (changes_owner && fchown(fd, wanted.user, wanted.group) < 0) return errno;
  if (changes_acl && !WriteExtendedAttribute(fd, kAcl, wanted)) return errno;
  if (present.default_acl != wanted.default_acl && !WriteExtendedAttribute(fd, kDefaultAcl, wanted)) return errno;
  if ((changes_owner || changes_acl || present.mode != wanted.mode) && fchmod(fd, wanted.mode) < 0) return errno;
  const bool changes_capabilities = wanted.capabilities != (changes_owner ? "" : present.capabilities);
  if (changes_capabilities && !WriteExtendedAttribute(fd, kCapabilities, wanted)) return errno;
  const bool changes_context = !wanted.selinux_context.empty() && present.selinux_context != wanted.selinux_context;
  return changes_context && !WriteExtendedAttribute(fd, kSelinuxContext, wanted) ? errno : 0;
}

int SetFileAttributes(int fd, const FileAttributes& wanted) {
  const absl::StatusOr<FileAttributes> present = ReadFileAttributes(fd);
  return present.ok() ? ChangeFileAttributes(fd, *present, wanted) : EIO;
}

FileAttributes AttributesOfNewEntry(const FileAttributes& directory, mode_t mode, bool is_directory) {
  FileAttributes entry{.user = directory.user, .group = directory.group, .mode = mode};
  entry.selinux_context = directory.selinux_context;
  InheritDefaultAcl(directory.default_acl, &entry);
  if (is_directory) {
    entry.mode |= directory.mode & S_ISGID;
    entry.default_acl = directory.default_acl;
  }
  return entry;
}

FileAttributes WithoutPrivileges(FileAttributes attributes) {
  attributes.mode &= ~static_cast<mode_t>(S_ISUID | S_ISGID);
  attributes.capabilities.clear();
  return attributes;
}

}  // namespace jettyfleet
