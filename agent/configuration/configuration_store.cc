#include "agent/configuration/configuration_store.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <functional>
#include <set>
#include <system_error>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "agent/guarded/file_attributes.h"
#include "agent/json_file.h"
#include "common/archive/archive_content.h"
#include "common/configuration/configuration_set.h"
#include "common/file.h"
#include "common/sha256.h"
#include "common/unique_fd.h"

namespace jettyfleet {
namespace {

constexpr char kSuffix[] = ".set";
constexpr char kLedgerFile[] = "/ledger.json";
constexpr char kIncomingFile[] = "/incoming.json";

// `x.ini.jettyfleet-next` is no ini file to Jetty; `.x.ini` would be one.
constexpr char kNext[] = ".jettyfleet-next";

std::string NameOf(const std::string& path) { return path.substr(path.rfind('/') + 1); }

std::string ParentOf(const std::string& path) {
  const std::string::size_type slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

// Gives `next` the ACL of the file that it will replace. Without it, the file's group would get the rights of the ACL's
// mask. Returns 0 or an errno.
int CopyAcl(const GuardedDirectory& folder, const std::string& replaced, int next) {
  const absl::StatusOr<UniqueFd> file = OpenGuardedFile(folder, replaced);
  const std::string acl = file.ok() ? ReadFileAttributes(file->get()).value_or(FileAttributes()).acl : "";
  if (acl.empty()) return 0;
  const absl::StatusOr<FileAttributes> present = ReadFileAttributes(next);
  if (!present.ok()) return EIO;
  FileAttributes wanted = *present;
  wanted.acl = acl;
  return ChangeFileAttributes(next, *present, wanted);
}

}  // namespace

absl::StatusOr<ConfigurationStore> ConfigurationStore::Open(const std::string& state_dir, const std::string& target) {
  const std::string folder = absl::StrCat(state_dir, "/configuration/", Sha256Hex(target).substr(0, 16));
  if (absl::Status made = MakeDirectory(folder); !made.ok()) return made;
  return ConfigurationStore(folder, target);
}

std::string ConfigurationStore::PathOf(const std::string& sha256) const {
  return absl::StrCat(folder_, "/", sha256, kSuffix);
}

absl::StatusOr<v1::ConfigurationSet> ConfigurationStore::Read(const std::string& sha256) const {
  const absl::StatusOr<std::string> content = ReadSmallFile(PathOf(sha256), kLargestConfigurationBytes);
  const absl::Status missing = absl::NotFoundError(
      absl::StrCat("this node has no configuration ", sha256, " for ", target_, ", or it was damaged"));
  if (absl::IsNotFound(content.status())) return missing;
  if (!content.ok()) return content.status();
  absl::StatusOr<v1::ConfigurationSet> set = ParseConfiguration(*content);
  if (set.ok() && Sha256Hex(*content) == sha256) return set;
  if (absl::Status removed = RemoveFile(PathOf(sha256)); !removed.ok()) return removed;
  return missing;
}

absl::StatusOr<std::string> ConfigurationStore::Keep(const v1::ConfigurationSet& set) const {
  const std::string content = SerializeConfiguration(set);
  std::string sha256 = Sha256Hex(content);
  // Written anew in any case: what is kept last is removed last.
  if (absl::Status kept = ReplaceFile(PathOf(sha256), content); !kept.ok()) return kept;
  return sha256;
}

absl::Status ConfigurationStore::Publish(PartFile& part, const std::string& sha256) const {
  const absl::StatusOr<std::string> content = ReadAt(part.fd(), part.path(), 0, part.size());
  if (!content.ok()) return content.status();
  if (absl::Status pushed = CheckPushedConfiguration(*content); !pushed.ok()) return pushed;
  return part.PublishAs(PathOf(sha256));
}

absl::StatusOr<v1::ConfigurationLedger> ConfigurationStore::ReadLedger(const char* name) const {
  v1::ConfigurationLedger ledger;
  const absl::Status read = ReadJsonFile(folder_ + name, &ledger);
  if (!read.ok() && !absl::IsNotFound(read)) return read;
  return ledger;
}

absl::Status ConfigurationStore::WriteLedger(const char* name, v1::ConfigurationLedger ledger) const {
  ledger.set_schema(kStateSchema);
  ledger.set_target(target_);
  return WriteJsonFile(folder_ + name, ledger);
}

absl::StatusOr<v1::ConfigurationLedger> ConfigurationStore::Ledger() const { return ReadLedger(kLedgerFile); }

absl::Status ConfigurationStore::SetLedger(v1::ConfigurationLedger ledger) const {
  return WriteLedger(kLedgerFile, std::move(ledger));
}

absl::StatusOr<v1::ConfigurationLedger> ConfigurationStore::Incoming() const { return ReadLedger(kIncomingFile); }

absl::Status ConfigurationStore::SetIncoming(v1::ConfigurationLedger incoming) const {
  return WriteLedger(kIncomingFile, std::move(incoming));
}

absl::Status ConfigurationStore::ClearIncoming() const { return RemoveFile(folder_ + kIncomingFile); }

std::string ConfigurationStore::LegacySiteFilesPath(const std::string& sha256) const {
  return absl::StrCat(folder_, "/", sha256, ".site");
}

absl::Status ConfigurationStore::Remove(const std::string& sha256) const {
  if (absl::Status removed = RemoveFile(LegacySiteFilesPath(sha256)); !removed.ok()) return removed;
  return RemoveFile(PathOf(sha256));
}

std::vector<std::string> ConfigurationStore::List() const {
  std::set<std::pair<absl::Time, std::string>, std::greater<>> by_time;
  for (const std::filesystem::path& entry : PathsIn(folder_)) {
    struct stat about = {};
    if (entry.extension() != kSuffix || !IsSha256Hex(entry.stem().string()) || stat(entry.c_str(), &about) < 0)
      continue;
    by_time.emplace(absl::TimeFromTimespec(about.st_mtim), entry.stem());
  }
  std::vector<std::string> digests;
  for (const auto& [kept_at, digest] : by_time) digests.push_back(digest);
  return digests;
}

std::string ConfigurationTree::PathOf(absl::string_view path) const {
  return path.empty() ? target_ : absl::StrCat(target_, "/", path);
}

absl::Status ConfigurationTree::Problem(absl::string_view what, const std::string& path, int error) const {
  return DiskProblem(what, PathOf(path), error);
}

absl::StatusOr<GuardedDirectory> ConfigurationTree::FolderOf(const std::string& path) const {
  return OpenGuardedDirectory(PathOf(ParentOf(path)));
}

absl::StatusOr<std::optional<v1::ConfigurationFile>> ConfigurationTree::Read(const std::string& path) const {
  const absl::StatusOr<GuardedDirectory> folder = FolderOf(path);
  if (absl::IsNotFound(folder.status())) return std::nullopt;
  if (!folder.ok()) return folder.status();
  const absl::StatusOr<UniqueFd> file = OpenGuardedFile(*folder, PathOf(path));
  if (absl::IsNotFound(file.status())) return std::nullopt;
  if (!file.ok()) return file.status();
  struct stat about;
  if (fstat(file->get(), &about) < 0) return Problem("access", path, errno);
  if (!S_ISREG(about.st_mode)) {
    return absl::FailedPreconditionError(absl::StrCat(PathOf(path), " is not a regular file; move it away"));
  }
  absl::StatusOr<std::string> content = ReadDescriptor(file->get(), PathOf(path), kLargestConfigurationBytes);
  if (!content.ok()) return content.status();
  const absl::StatusOr<FileDress> dress = DressOf(file->get());
  if (!dress.ok()) return absl::UnavailableError(absl::StrCat(PathOf(path), ": ", dress.status().message()));
  v1::ConfigurationFile found;
  found.set_path(path);
  found.set_content(*std::move(content));
  found.set_executable((dress->mode & 0111) != 0);
  v1::FileOwner& owner = *found.mutable_owner();
  owner.set_user(dress->user);
  owner.set_group(dress->group);
  owner.set_mode(dress->mode);
  owner.set_context(dress->context);
  char text[PATH_MAX];
  const ssize_t length = readlinkat(folder->fd.get(), NameOf(path).c_str(), text, sizeof text);
  if (length > 0) found.set_link(text, static_cast<std::size_t>(length));
  return found;
}

absl::Status ConfigurationTree::MakeFolders(const std::string& path, std::vector<std::string>* made) const {
  for (std::string::size_type slash = path.find('/'); slash != std::string::npos; slash = path.find('/', slash + 1)) {
    const std::string folder = path.substr(0, slash);
    const absl::StatusOr<GuardedDirectory> above = FolderOf(folder);
    if (!above.ok()) return above.status();
    if (mkdirat(above->fd.get(), NameOf(folder).c_str(), 0755) < 0) {
      if (errno == EEXIST) continue;
      return Problem("make", folder, errno);
    }
    struct stat about;
    const UniqueFd opened(
        openat(above->fd.get(), NameOf(folder).c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
    if (!opened.ok() || fstat(above->fd.get(), &about) < 0 || fchown(opened.get(), about.st_uid, about.st_gid) < 0 ||
        fchmod(opened.get(), about.st_mode & 0777) < 0 || fsync(above->fd.get()) < 0) {
      return Problem("set the owner of", folder, errno);
    }
    made->push_back(folder);
  }
  return absl::OkStatus();
}

absl::StatusOr<FileDress> ConfigurationTree::DressOfNew(const std::string& path, bool secret, gid_t readers) const {
  const absl::StatusOr<GuardedDirectory> folder = FolderOf(path);
  if (!folder.ok()) return folder.status();
  absl::StatusOr<FileDress> dress = DressOf(folder->fd.get());
  if (!dress.ok()) return absl::UnavailableError(absl::StrCat(PathOf(path), ": ", dress.status().message()));
  dress->mode = secret ? 0640 : 0644;
  if (secret) dress->group = readers;
  dress->context.clear();  // the policy knows what a new file there is
  return dress;
}

absl::Status ConfigurationTree::PrepareNext(const std::string& path, absl::string_view content,
                                            const FileDress& dress) const {
  const absl::StatusOr<GuardedDirectory> folder = FolderOf(path);
  if (!folder.ok()) return folder.status();
  const std::string next = NameOf(path) + kNext;
  if (unlinkat(folder->fd.get(), next.c_str(), 0) < 0 && errno != ENOENT) return Problem("replace", path, errno);
  const UniqueFd file(
      openat(folder->fd.get(), next.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600));
  if (!file.ok()) return Problem("write a temporary file for", path, errno);
  int error = WriteAndSync(file.get(), content);
  if (error == 0) error = PutOn(dress, file.get());
  if (error == 0) error = CopyAcl(*folder, PathOf(path), file.get());
  if (error == 0 && (fsync(file.get()) < 0 || fsync(folder->fd.get()) < 0)) error = errno;
  if (error == 0) return absl::OkStatus();
  unlinkat(folder->fd.get(), next.c_str(), 0);
  return Problem("write a temporary file for", path, error);
}

absl::Status ConfigurationTree::PrepareNextLink(const std::string& path, const std::string& text) const {
  if (absl::Status dropped = DropNext(path); !dropped.ok()) return dropped;
  const absl::StatusOr<GuardedDirectory> folder = FolderOf(path);
  if (!folder.ok()) return folder.status();
  const int directory = folder->fd.get();
  const bool is_ready =
      symlinkat(text.c_str(), directory, (NameOf(path) + kNext).c_str()) == 0 && fsync(directory) == 0;
  return is_ready ? absl::OkStatus() : Problem("create a temporary link for", path, errno);
}

absl::Status ConfigurationTree::DropLeftovers() const {
  std::error_code error;
  std::vector<std::filesystem::path> leftovers;
  for (std::filesystem::recursive_directory_iterator entry(target_, error), end; !error && entry != end;
       entry.increment(error)) {
    if (absl::EndsWith(entry->path().filename().string(), kNext)) leftovers.push_back(entry->path());
  }
  for (const std::filesystem::path& leftover : leftovers) {
    if (std::filesystem::remove(leftover, error); error) return Problem("remove", leftover.string(), error.value());
  }
  return absl::OkStatus();
}

absl::Status ConfigurationTree::PutNext(const std::string& path) const {
  const absl::StatusOr<GuardedDirectory> folder = FolderOf(path);
  if (!folder.ok()) return folder.status();
  const std::string next = NameOf(path) + kNext;
  if (renameat(folder->fd.get(), next.c_str(), folder->fd.get(), NameOf(path).c_str()) < 0 && errno != ENOENT) {
    return Problem("replace", path, errno);
  }
  return fsync(folder->fd.get()) < 0 ? Problem("sync the directory of", path, errno) : absl::OkStatus();
}

absl::Status ConfigurationTree::DropNext(const std::string& path) const {
  const absl::StatusOr<GuardedDirectory> folder = FolderOf(path);
  if (absl::IsNotFound(folder.status())) return absl::OkStatus();
  if (!folder.ok()) return folder.status();
  const std::string next = NameOf(path) + kNext;
  if (unlinkat(folder->fd.get(), next.c_str(), 0) < 0 && errno != ENOENT)
    return Problem("remove the temporary file for", path, errno);
  return absl::OkStatus();
}

absl::Status ConfigurationTree::Remove(const std::string& path, const std::vector<std::string>& made) const {
  const absl::StatusOr<GuardedDirectory> folder = FolderOf(path);
  if (absl::IsNotFound(folder.status())) return absl::OkStatus();
  if (!folder.ok()) return folder.status();
  if (unlinkat(folder->fd.get(), NameOf(path).c_str(), 0) < 0 && errno != ENOENT) return Problem("remove", path, errno);
  if (fsync(folder->fd.get()) < 0) return Problem("sync the directory of", path, errno);
  for (std::string parent = ParentOf(path); std::find(made.begin(), made.end(), parent) != made.end();
       parent = ParentOf(parent)) {
    const absl::StatusOr<GuardedDirectory> above = FolderOf(parent);
    if (!above.ok()) return above.status();
    // Not empty: somebody has put something of theirs there.
    if (unlinkat(above->fd.get(), NameOf(parent).c_str(), AT_REMOVEDIR) < 0) break;
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
