#include "agent/guarded/credentials.h"

#include <grp.h>
#include <pwd.h>
#include <sys/fsuid.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <cstring>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kMostGroups = 65536;  // the kernel's NGROUPS_MAX

bool ParseIds(absl::string_view text, std::vector<uint32_t>* ids) {
  for (const absl::string_view word : absl::StrSplit(text, absl::ByAnyChar(" \t"), absl::SkipEmpty())) {
    uint32_t id = 0;
    if (!absl::SimpleAtoi(word, &id) || ids->size() >= kMostGroups) return false;
    ids->push_back(id);
  }
  return true;
}

// Real, effective, saved, file system.
bool ParseEffective(absl::string_view text, uint32_t* id) {
  std::vector<uint32_t> ids;
  if (!ParseIds(text, &ids) || ids.size() != 4) return false;
  *id = ids[1];
  return true;
}

absl::Status NotKnown(absl::string_view what, const std::string& name, int error) {
  if (error != 0) {
    return absl::UnavailableError(absl::StrCat("the ", what, " ", name, " cannot be looked up: ", strerror(error)));
  }
  return absl::NotFoundError(absl::StrCat("there is no ", what, " ", name, " on this host"));
}

absl::Status CredentialsProblem(absl::string_view what) {
  return absl::PermissionDeniedError(absl::StrCat("cannot switch to the unit's ", what, ": ", strerror(errno)));
}

// Asked with an id that cannot be, setfsuid and setfsgid change nothing and tell.
constexpr uint32_t kNoId = static_cast<uint32_t>(-1);

// The C library's own function sets them for every thread.
bool SetGroups(const std::vector<gid_t>& groups) { return syscall(SYS_setgroups, groups.size(), groups.data()) == 0; }

bool SetGroup(gid_t group) {
  setfsgid(group);
  return static_cast<gid_t>(setfsgid(kNoId)) == group;
}

bool SetUser(uid_t user) {
  setfsuid(user);
  return static_cast<uid_t>(setfsuid(kNoId)) == user;
}

constexpr char kContextAttribute[] = "security.selinux";
constexpr std::size_t kLongestContext = 4096;

}  // namespace

absl::StatusOr<Credentials> ParseCredentials(absl::string_view status_text) {
  Credentials credentials;
  bool user = false;
  bool group = false;
  bool groups = false;
  for (absl::string_view line : absl::StrSplit(status_text, '\n')) {
    if (absl::ConsumePrefix(&line, "Uid:")) {
      user = ParseEffective(line, &credentials.user);
    } else if (absl::ConsumePrefix(&line, "Gid:")) {
      group = ParseEffective(line, &credentials.group);
    } else if (absl::ConsumePrefix(&line, "Groups:")) {
      groups = ParseIds(line, &credentials.groups);
    }
  }
  if (user && group && groups) return credentials;
  return absl::DataLossError("/proc/PID/status does not show the process's user and groups as proc(5) describes");
}

absl::StatusOr<Credentials> CredentialsOf(const std::string& user, const std::string& group) {
  Credentials credentials;
  const std::string name = user.empty() ? "root" : user;
  errno = 0;
  const passwd* entry = getpwnam(name.c_str());
  uid_t number = 0;
  if (entry == nullptr && absl::SimpleAtoi(name, &number)) entry = getpwuid(number);
  if (entry == nullptr) return NotKnown("user", name, errno);
  credentials.user = entry->pw_uid;
  credentials.group = entry->pw_gid;
  const std::string account = entry->pw_name;
  if (!group.empty() && !absl::SimpleAtoi(group, &credentials.group)) {
    errno = 0;
    const struct group* const found = getgrnam(group.c_str());
    if (found == nullptr) return NotKnown("group", group, errno);
    credentials.group = found->gr_gid;
  }
  int count = 0;
  getgrouplist(account.c_str(), credentials.group, nullptr, &count);
  credentials.groups.resize(static_cast<std::size_t>(count));
  if (getgrouplist(account.c_str(), credentials.group, credentials.groups.data(), &count) < 0) {
    return absl::UnavailableError(absl::StrCat("the groups of the user ", account, " cannot be looked up"));
  }
  credentials.groups.resize(static_cast<std::size_t>(count));
  return credentials;
}

absl::Status TakeOn(const Credentials& credentials) {
  if (geteuid() == credentials.user && getegid() == credentials.group && geteuid() != 0) return absl::OkStatus();
  if (setgroups(credentials.groups.size(), credentials.groups.data()) < 0) return CredentialsProblem("groups");
  if (setresgid(credentials.group, credentials.group, credentials.group) < 0) return CredentialsProblem("group");
  if (setresuid(credentials.user, credentials.user, credentials.user) < 0) return CredentialsProblem("user");
  return absl::OkStatus();
}

FileRights::FileRights(const Credentials& whose) : root_(geteuid() == 0) {
  if (!root_) return;
  groups_.resize(static_cast<std::size_t>(std::max(0, getgroups(0, nullptr))));
  const bool known = getgroups(static_cast<int>(groups_.size()), groups_.data()) >= 0;
  if (known && SetGroups(whose.groups) && SetGroup(whose.group) && SetUser(whose.user)) return;
  status_ = absl::PermissionDeniedError(
      absl::StrCat("cannot read with the permissions of user ", whose.user, ": ", std::strerror(errno)));
}

FileRights::~FileRights() {
  if (!root_) return;
  // With somebody else's rights nothing may go on: it would write files as the wrong user.
  if (!SetUser(geteuid()) || !SetGroup(getegid()) || !SetGroups(groups_)) std::abort();
}

absl::StatusOr<FileDress> DressOf(int fd) {
  struct stat about;
  if (fstat(fd, &about) < 0) return absl::UnavailableError(std::strerror(errno));
  FileDress dress{about.st_uid, about.st_gid, about.st_mode & 0777, std::string(kLongestContext, '\0')};
  const ssize_t length = fgetxattr(fd, kContextAttribute, dress.context.data(), dress.context.size());
  // Both say that there is no SELinux.
  if (length < 0 && errno != ENODATA && errno != ENOTSUP) return absl::UnavailableError(std::strerror(errno));
  dress.context.resize(length < 0 ? 0 : static_cast<std::size_t>(length));
  return dress;
}

int PutOn(const FileDress& dress, int fd) {
  // The mode after the owner: a change of owner takes bits away.
  if (fchown(fd, dress.user, dress.group) < 0 || fchmod(fd, dress.mode) < 0) return errno;
  if (dress.context.empty()) return 0;
  return fsetxattr(fd, kContextAttribute, dress.context.data(), dress.context.size(), 0) < 0 ? errno : 0;
}

}  // namespace jettyfleet
