// The two places of a configuration on a node: the agent's store, and the directory in which Jetty reads it.
#ifndef JETTYFLEET_AGENT_CONFIGURATION_CONFIGURATION_STORE_H_
#define JETTYFLEET_AGENT_CONFIGURATION_CONFIGURATION_STORE_H_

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

  // These are the files that switches were about to write since the ledger was last complete. If one was interrupted,
  // some of them are in place.
  absl::StatusOr<v1::ConfigurationLedger> Incoming() const;
  absl::Status SetIncoming(v1::ConfigurationLedger incoming) const;
  absl::Status ClearIncoming() const;

  // The release 9b817eaf kept the site's files that the next version replaced in this file.
  std::string LegacySiteFilesPath(const std::string& sha256) const;

  absl::Status Remove(const std::string& sha256) const;
  // Returns the digests of the versions. The one that was kept last comes first.
  std::vector<std::string> List() const;

 private:
  ConfigurationStore(std::string folder, std::string target) : folder_(std::move(folder)), target_(std::move(target)) {}

  std::string PathOf(const std::string& sha256) const;
  absl::StatusOr<v1::ConfigurationLedger> ReadLedger(const char* name) const;
  absl::Status WriteLedger(const char* name, v1::ConfigurationLedger ledger) const;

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
  // Does the same for a symbolic link.
  absl::Status PrepareNextLink(const std::string& path, const std::string& text) const;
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

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_CONFIGURATION_CONFIGURATION_STORE_H_
