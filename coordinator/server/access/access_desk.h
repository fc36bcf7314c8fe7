// Keeps who is denied, over restarts too.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ACCESS_ACCESS_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_ACCESS_ACCESS_DESK_H_

#include <functional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "common/tls/caller.h"
#include "common/tls/deny_list.h"
#include "coordinator/access/access_file.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/journal/stores.h"
#include "proto/access.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. What it stores is in the journal's notes, so that a backup has it.
class AccessDesk {
 public:
  // For the journal: who is refused from now on, and who is not.
  using Note = std::function<void(const std::string& text)>;

  AccessDesk(CoreLoop& core, DenyList& list, AccessFile& rules, NoteStore& notes, CallerGate& gate, Note note)
      : core_(core), list_(list), rules_(rules), notes_(notes), gate_(gate), note_(std::move(note)) {}

  // Has the list refuse whom an earlier coordinator refused; to be called before anybody is let in.
  absl::Status Open();
  void Start() { Look(); }
  // Stores the access rules and the deny list as their files have them now.
  void StoreFiles();

  // InvalidArgument: one is no serial, or they are too many. OK: stored, and in force.
  absl::Status Deny(const v1::DenyCertificatesRequest& request, v1::DenyCertificatesResponse* response);

 private:
  // Every few seconds: stores what the files have, which may be unreadable one day.
  void Look();
  void FollowRules();
  // Writes to the journal how the rules in `text` differ from the previous ones.
  void RecordChanges(const std::string& text);

  CoreLoop& core_;
  DenyList& list_;
  AccessFile& rules_;
  NoteStore& notes_;
  CallerGate& gate_;
  const Note note_;
  int rules_version_ = 0;
  std::string stored_rules_;
  absl::Status rules_problem_;
  Serials stored_;  // of the file
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ACCESS_ACCESS_DESK_H_
