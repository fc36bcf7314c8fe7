// Who may do what, and on which clusters: a short file, followed as it changes.
#ifndef JETTYFLEET_COORDINATOR_ACCESS_ACCESS_FILE_H_
#define JETTYFLEET_COORDINATOR_ACCESS_ACCESS_FILE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "common/file.h"
#include "common/identity.h"
#include "common/mutex.h"
#include "common/tls/caller.h"
#include "coordinator/access/access_rules.h"
#include "proto/access.pb.h"
#include "proto/description.pb.h"

namespace jettyfleet {

// Owned by the Coordinator; any thread may call it. The file is looked at in every call (one stat), and read again when
// it has changed. While it cannot be read, what was read last counts; where that is unknown, everybody may only look.
class AccessFile {
 public:
  // An empty path: there is no file, and certificates' roles alone count.
  explicit AccessFile(std::string path) : path_(std::move(path)) {}

  bool May(const Identity& who, const Wish& wish);
  // On one cluster at least.
  bool MayDeploySomewhere(const Identity& who, const std::string& archive);
  // That they may deploy there, in the rules' order; empty: any, or none.
  std::vector<std::string> ArchivesFor(const Identity& who, const v1::ClusterDescription& cluster);
  // Its rules narrow what that certificate's role allows.
  bool Narrows(const Identity& who);
  bool HasAnyRight(const Identity& who);

  // Notes an operator who has called, for OperatorsWithoutRule.
  void NoteCaller(const Identity& who);
  // Returns those of them whose rights come from a default, each with an explanation.
  std::map<std::string, std::string> OperatorsWithoutRule();
  // Returns the same explanation for one person, or an empty text.
  std::string ExplainMissingRule(const Identity& who);

  // Restores the file that an earlier process read last, and everybody whom it knew as named. Call it before the
  // others.
  void Remember(const std::string& text, const std::set<std::string>& ever_named = {});

  struct View {
    std::string text;      // read last without an error
    int version = 0;       // counts up when other rules are in force
    absl::Status problem;  // with the file
    std::vector<std::string> warnings;
  };
  View Look();
  std::set<std::string> EverNamed();
  const std::string& path() const { return path_; }

 private:
  void Follow() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  const std::string path_;
  Mutex mutex_;
  bool read_once_ ABSL_GUARDED_BY(mutex_) = false;
  FileVersion file_ ABSL_GUARDED_BY(mutex_);
  View view_ ABSL_GUARDED_BY(mutex_);
  AccessPolicy policy_ ABSL_GUARDED_BY(mutex_);
  std::set<std::string> callers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ACCESS_ACCESS_FILE_H_
