// Makes backups of the running coordinator's journal, one at a time.
#ifndef JETTYFLEET_COORDINATOR_SERVER_BACKUP_BACKUP_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_BACKUP_BACKUP_DESK_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "common/clock.h"
#include "common/unique_fd.h"
#include "coordinator/backup/snapshot_copy.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/journal/sqlite_database.h"
#include "coordinator/journal/stores.h"
#include "proto/backup.pb.h"

namespace jettyfleet {

// A checked copy of the journal: open and without a name, so that it is gone with its descriptor.
struct BackupFile {
  UniqueFd fd;  // at its beginning
  v1::BackupSummary summary;
};

// Owned by main. The core thread calls it, and copies; reading and checking the copy is done on a thread of its own.
class BackupDesk {
 public:
  // Called on the core thread, once: the file, or why there is none.
  using Done = std::function<void(absl::StatusOr<std::shared_ptr<BackupFile>>)>;
  // Any thread: nobody waits for it any more.
  using GivenUp = std::function<bool()>;

  struct Follower {
    // The journal is about to be copied.
    std::function<void()> on_begin = [] {};
    // A backup of the journal was made, or a full one was reported as complete.
    std::function<void(absl::Time at)> on_made = [](absl::Time) {};
    // The result of problem() may have changed.
    std::function<void()> on_report = [] {};
  };

  // `path` is where copies are made, beside the journal; what an earlier life left there is removed. A full backup is
  // told the `settings`, which are the paths that the coordinator runs with.
  BackupDesk(CoreLoop& core, SqliteDatabase& database, NoteStore& notes, std::string path, const Clock& clock,
             std::map<std::string, std::string> settings = {});
  ~BackupDesk();

  // Reads the problem of the last full backup.
  absl::Status Open();
  void set_follower(Follower follower) { follower_ = std::move(follower); }

  // Records how a full backup has ended. `problem` is empty if it is complete.
  void Report(const std::string& problem);
  // Returns what `status` says about the last full backup, or an empty string.
  const std::string& problem() const { return problem_; }

  // FailedPrecondition while another is made or being sent.
  void Make(const v1::BackupRequest& request, GivenUp given_up, Done done);
  // Whether none is being made or sent.
  bool idle() const { return making_ == nullptr && sent_.expired(); }

 private:
  struct Making {
    GivenUp given_up;
    Done done;
    std::unique_ptr<SnapshotCopy> copy;
    bool is_part_of_full_backup = false;
  };

  void Step();
  void Check();
  void Finish(absl::StatusOr<std::shared_ptr<BackupFile>> result);

  CoreLoop& core_;
  SqliteDatabase& database_;
  NoteStore& notes_;
  const std::string path_;
  const Clock& clock_;
  const std::map<std::string, std::string> settings_;
  Follower follower_;
  std::string problem_;
  std::unique_ptr<Making> making_;
  std::weak_ptr<BackupFile> sent_;  // it takes room for as long as somebody has it
  SideThreads checking_{core_};
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_BACKUP_BACKUP_DESK_H_
