#include "agent/configuration/site_copies.h"

#include <cstddef>
#include <filesystem>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/file.h"
#include "common/sha256.h"

namespace jettyfleet {
namespace {

constexpr char kCopiesFile[] = "/site-files";
constexpr char kSupersededDirectory[] = "/superseded";
constexpr std::size_t kDigitsInSupersededName = 12;
constexpr std::size_t kMaxNameOfSuperseded = 200;

absl::StatusOr<v1::ConfigurationSet> ReadCopies(const std::string& path, const std::string& target) {
  const absl::StatusOr<std::string> content = ReadSmallFile(path, kLargestConfigurationBytes);
  if (!content.ok()) return content.status();
  absl::StatusOr<v1::ConfigurationSet> files = ParseConfiguration(*content);
  if (files.ok()) return files;
  return absl::DataLossError(
      absl::StrCat(path, " is damaged; move it away to go on without the copies of your own files in ", target));
}

}  // namespace

bool IsSameFile(const v1::ConfigurationFile& found, const v1::ConfigurationFile& wanted) {
  return wanted.link().empty() ? found.content() == wanted.content() : found.link() == wanted.link();
}

absl::StatusOr<SiteCopies> SiteCopies::Load(const ConfigurationStore& store, const OwnValues& values) {
  SiteCopies copies(store);
  const absl::StatusOr<v1::ConfigurationSet> stored = ReadCopies(store.folder() + kCopiesFile, store.target());
  if (stored.ok()) {
    for (const v1::ConfigurationFile& file : stored->files()) copies.files_[file.path()] = file;
    return copies;
  }
  if (!absl::IsNotFound(stored.status())) return stored.status();
  // Even an empty list is saved, because it shows that nothing has to be derived again.
  copies.has_changed_ = true;
  if (absl::Status derived = copies.DeriveFromVersions(values); !derived.ok()) return derived;
  return copies;
}

// Earlier releases kept the site's files in two ways: beside the version that was in place before they were replaced,
// and in the snapshots that a node takes of files that match no version. A snapshot is taken for the version that was
// fetched just before it, and also holds the files that the versions before that one had installed.
absl::Status SiteCopies::DeriveFromVersions(const OwnValues& values) {
  using PathsAndDigests = std::set<std::pair<std::string, std::string>>;
  PathsAndDigests installed;
  PathsAndDigests fetched_last;
  std::vector<std::string> oldest_first = store_.List();
  absl::c_reverse(oldest_first);
  for (const std::string& sha256 : oldest_first) {
    const absl::StatusOr<v1::ConfigurationSet> version = store_.Read(sha256);
    if (absl::IsNotFound(version.status())) continue;
    if (!version.ok()) return version.status();
    if (!version->verbatim()) installed.merge(std::exchange(fetched_last, {}));
    for (const v1::ConfigurationFile& file : version->files()) {
      if (!version->verbatim()) {
        fetched_last.emplace(file.path(), Sha256Hex(WithOwnValues(file.content(), values).value_or("")));
      } else if (!installed.contains({file.path(), Sha256Hex(file.content())})) {
        Set(file);
      }
    }
    const absl::StatusOr<v1::ConfigurationSet> replaced =
        ReadCopies(store_.LegacySiteFilesPath(sha256), store_.target());
    if (absl::IsNotFound(replaced.status())) continue;
    if (!replaced.ok()) return replaced.status();
    for (const v1::ConfigurationFile& file : replaced->files()) Set(file);
  }
  return absl::OkStatus();
}

void SiteCopies::Set(const v1::ConfigurationFile& file) {
  const auto known = files_.find(file.path());
  if (known != files_.end() && known->second.SerializeAsString() == file.SerializeAsString()) return;
  Forget(file.path(), &file);
  files_[file.path()] = file;
  has_changed_ = true;
}

void SiteCopies::Forget(const std::string& path, const v1::ConfigurationFile* in_place) {
  const auto known = files_.find(path);
  if (known == files_.end()) return;
  // The file behind a link has never been replaced.
  const bool is_only_copy =
      known->second.link().empty() && (in_place == nullptr || !IsSameFile(*in_place, known->second));
  if (is_only_copy) superseded_.push_back(std::move(known->second));
  files_.erase(known);
  has_changed_ = true;
}

absl::Status SiteCopies::Save(std::vector<std::string>* remarks) {
  if (!has_changed_) return absl::OkStatus();
  v1::ConfigurationSet set;
  set.set_verbatim(true);
  for (const auto& [path, file] : files_) *set.add_files() = file;
  const std::string content = SerializeConfiguration(std::move(set));
  if (const absl::Status fits = ParseConfiguration(content).status(); !fits.ok()) {
    return absl::FailedPreconditionError(
        absl::StrCat("no copy can be kept of your own files that this version replaces in ", store_.target(), " (",
                     fits.message(), "); move them away"));
  }
  for (const v1::ConfigurationFile& file : std::exchange(superseded_, {})) {
    const std::string directory = store_.folder() + kSupersededDirectory;
    const std::string name = std::filesystem::path(file.path()).filename().string().substr(0, kMaxNameOfSuperseded);
    const std::string copy =
        absl::StrCat(directory, "/", name, ".", Sha256Hex(file.content()).substr(0, kDigitsInSupersededName));
    absl::Status written = MakeDirectory(directory);
    if (written.ok()) written = ReplaceFile(copy, file.content());
    if (!written.ok()) return written;
    remarks->push_back(
        absl::StrCat("an earlier version of your own ", store_.target(), "/", file.path(), " is kept as ", copy));
  }
  const absl::Status saved = ReplaceFile(store_.folder() + kCopiesFile, content);
  has_changed_ = !saved.ok();
  return saved;
}

}  // namespace jettyfleet
