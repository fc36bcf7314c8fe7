// A configuration on this node: what is in place, and how another version comes in its place, all of it or none.
#ifndef JETTYFLEET_AGENT_CONFIGURATION_DEPLOYED_CONFIGURATION_H_
#define JETTYFLEET_AGENT_CONFIGURATION_DEPLOYED_CONFIGURATION_H_

#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "agent/guarded/credentials.h"
#include "agent/guarded/guarded_path.h"
#include "common/archive/part_file.h"
#include "common/configuration/configuration_set.h"
#include "common/unique_fd.h"
#include "proto/configuration.pb.h"

namespace jettyfleet {

// What a node keeps for one configuration: the versions that may be put in place, and what it knows of the one that is.

// STATE_DIR/configuration/DIGEST OF THE TARGET's path, root's alone: keys and passwords may be in it. Owned by one act;
// one thread. Messages are one line.
class ConfigurationStore {
 public:
  // Makes the folder where it is missing.
  static absl::StatusOr<ConfigurationStore> Open(const std::string& state_dir, const std::string& target);

  const std::string& target() const { return target_; }
  const std::string& folder() const { return folder_; }

  // NotFound: it is not here, or was damaged and has been removed.
  absl::StatusOr<v1::ConfigurationSet> Read(const std::string& sha256) const;
  // Keeps it, and returns its digest.
  absl::StatusOr<std::string> Keep(const v1::ConfigurationSet& set) const;

  // The one way in for content from elsewhere. InvalidArgument: it is none that may be pushed.
  absl::Status Publish(PartFile& part, const std::string& sha256) const;

  // Empty where nothing was ever put in place. DataLoss: it is damaged.
  absl::StatusOr<v1::ConfigurationLedger> Ledger() const;
  absl::Status SetLedger(v1::ConfigurationLedger ledger) const;

  // The site had these files of its own beside that version, until the next version took them over.
  absl::StatusOr<v1::ConfigurationSet> SiteFiles(const std::string& sha256) const;
  absl::Status SetSiteFiles(const std::string& sha256, const v1::ConfigurationSet& files) const;

  absl::Status Remove(const std::string& sha256) const;
  // Returns the digests of the versions. The one that was kept last comes first.
  std::vector<std::string> List() const;

 private:
  ConfigurationStore(std::string folder, std::string target) : folder_(std::move(folder)), target_(std::move(target)) {}

  std::string PathOf(const std::string& sha256) const;
  std::string SiteFilesPath(const std::string& sha256) const;

  std::string folder_;
  std::string target_;
};

// The files of a configuration where Jetty reads them.

// Paths are below the target and are as CheckConfigurationPath wants them. Where others than root may write to a folder
// on the way, no link in it is followed. One thread; messages are one line and name the path.
class ConfigurationTree {
 public:
  explicit ConfigurationTree(std::string target) : target_(std::move(target)) {}

  std::string PathOf(absl::string_view path) const;

  // With owner and mode, as it is. nullopt: there is none. FailedPrecondition: it is no regular file.
  absl::StatusOr<std::optional<v1::ConfigurationFile>> Read(const std::string& path) const;

  // Makes the folders that are missing, dressed as the one above them, and adds them to `made`.
  absl::Status MakeFolders(const std::string& path, std::vector<std::string>* made) const;

  // Writes the file's next content beside it, durable, dressed as the file that it will replace. `dress` is for one
  // that is new. Jetty reads no file of that name.
  absl::Status PrepareNext(const std::string& path, absl::string_view content, const FileDress& dress) const;
  // By one rename. OK too where there is no next one, since it was put in place before.
  absl::Status PutNext(const std::string& path) const;
  absl::Status DropNext(const std::string& path) const;
  // The same of all files below the folder, whoever was interrupted there.
  absl::Status DropLeftovers() const;

  // OK too where it is gone. Folders that are empty then and are among `made` go as well.
  absl::Status Remove(const std::string& path, const std::vector<std::string>& made) const;

  // As a new file next to it would be: the folder's owner, readable for all but where it holds a secret.
  absl::StatusOr<FileDress> DressOfNew(const std::string& path, bool secret, gid_t readers) const;

 private:
  absl::StatusOr<GuardedDirectory> FolderOf(const std::string& path) const;
  absl::Status Problem(absl::string_view what, const std::string& path, int error) const;

  const std::string target_;
};

// Owned by one act; one thread. Messages are one line.
class DeployedConfiguration {
 public:
  // `readers`: the group of Jetty's user, for new files with secrets.
  DeployedConfiguration(ConfigurationStore store, OwnValues values, gid_t readers)
      : store_(std::move(store)), tree_(store_.target()), values_(std::move(values)), readers_(readers) {}

  ConfigurationStore& store() { return store_; }

  // Returns the version's files with this node's values for ${node} and ${address}. They are followed by the site's
  // files that a later version has taken over, so that a rollback restores those and does not remove them.
  absl::StatusOr<v1::ConfigurationSet> FilesToInstall(const std::string& sha256) const;

  // The digest of what is in place: of a version that was put there and has not been touched since, else of the files
  // as they are, which are kept to go back to. `next`: also the files that it has count.
  absl::StatusOr<std::string> HashInPlace(const v1::ConfigurationSet& next);

  // Every file of `rendered` is there just so, and no other of ours.
  absl::StatusOr<bool> Has(const v1::ConfigurationSet& rendered) const;

  // Files of the version in place that `next` no longer has. Others were never ours.
  absl::StatusOr<std::vector<std::string>> GoneWith(const v1::ConfigurationSet& next) const;

  // What would change, as lines for people, without secrets: at most `most_lines`. `rendered` is.
  absl::StatusOr<std::vector<std::string>> Changes(const v1::ConfigurationSet& rendered, std::size_t most_lines) const;

  // Everything up to the renames.
  absl::Status Prepare(const std::string& sha256);
  void Abandon(const std::string& sha256) const;
  // The renames, and what is gone; may be repeated after it was interrupted, also without Prepare.
  absl::Status Put(const std::string& sha256);
  // What is in place is that version already: only noted.
  absl::Status Adopt(const std::string& sha256);

 private:
  struct Version {
    v1::ConfigurationSet pushed;
    v1::ConfigurationSet rendered;
  };
  absl::StatusOr<v1::ConfigurationSet> Rendered(v1::ConfigurationSet set) const;
  absl::Status SaveSiteFiles(const v1::ConfigurationSet& next) const;
  absl::StatusOr<Version> Read(const std::string& sha256) const;
  absl::Status Note(const std::string& sha256, const Version& version);
  absl::StatusOr<v1::ConfigurationSet> FilesAsTheyAre(const v1::ConfigurationSet& next) const;
  absl::StatusOr<bool> IsUntouched(const v1::ConfigurationLedger& ledger) const;
  absl::StatusOr<FileDress> DressFor(const v1::ConfigurationFile& file, bool verbatim) const;
  // Where systemd reads it, and nobody else.
  bool IsUnits() const;

  ConfigurationStore store_;
  ConfigurationTree tree_;
  const OwnValues values_;
  const gid_t readers_;
};

// Blocks until it has.
absl::Status ReloadUnits();

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_CONFIGURATION_DEPLOYED_CONFIGURATION_H_
