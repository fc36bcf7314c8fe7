// Keeps copies of the site's own files for as long as a configuration has their paths.
#ifndef JETTYFLEET_AGENT_CONFIGURATION_SITE_COPIES_H_
#define JETTYFLEET_AGENT_CONFIGURATION_SITE_COPIES_H_

#include <map>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/configuration/configuration_store.h"
#include "common/configuration/configuration_set.h"
#include "proto/configuration.pb.h"

namespace jettyfleet {

// Returns true if `found` needs no change to be `wanted`. A link is compared by its text alone.
bool IsSameFile(const v1::ConfigurationFile& found, const v1::ConfigurationFile& wanted);

// The copies belong to no version, so pruning never removes them. A copy that is no longer the site's latest file is
// moved to the directory `superseded` of the store, where it stays. One action owns the object, on one thread.
class SiteCopies {
 public:
  // Changes nothing. In a store that an earlier release wrote, the copies are derived from the versions that it keeps.
  static absl::StatusOr<SiteCopies> Load(const ConfigurationStore& store, const OwnValues& values);

  // The keys are paths.
  const std::map<std::string, v1::ConfigurationFile>& files() const { return files_; }

  void Set(const v1::ConfigurationFile& file);
  // Drops the copy of `path`, which is the site's again. `in_place` is the file that is there now, or null.
  void Forget(const std::string& path, const v1::ConfigurationFile* in_place);

  // Writes the changes to the store. It adds a line to `remarks` for each copy that has been superseded.
  absl::Status Save(std::vector<std::string>* remarks);

 private:
  explicit SiteCopies(const ConfigurationStore& store) : store_(store) {}

  absl::Status DeriveFromVersions(const OwnValues& values);

  ConfigurationStore store_;
  std::map<std::string, v1::ConfigurationFile> files_;
  std::vector<v1::ConfigurationFile> superseded_;
  bool has_changed_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_CONFIGURATION_SITE_COPIES_H_
