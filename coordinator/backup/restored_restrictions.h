// Keeps a restored coordinator from allowing more than the one that was saved.
#ifndef JETTYFLEET_COORDINATOR_BACKUP_RESTORED_RESTRICTIONS_H_
#define JETTYFLEET_COORDINATOR_BACKUP_RESTORED_RESTRICTIONS_H_

#include <string>

#include "absl/status/status.h"
#include "coordinator/journal/stores.h"

namespace jettyfleet {

// These are the coordinator's settings that decide who may do what. A path is empty if it is not set.
struct RestrictionSettings {
  std::string access;
  std::string deny_list;
  bool insecure = false;
};

// Returns FailedPrecondition if a coordinator with these settings would allow somebody more than the access rules and
// the deny list in `notes` do. The message says how to correct that.
absl::Status CheckKeepsRestrictions(NoteStore& notes, const RestrictionSettings& settings);

// Does that check at the first start after a restore, and at every further start until it has passed.
absl::Status AdmitRestoredJournal(NoteStore& notes, const RestrictionSettings& settings);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_BACKUP_RESTORED_RESTRICTIONS_H_
