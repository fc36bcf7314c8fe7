#include "coordinator/server/backup/backup_desk.h"

#include <fcntl.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/archive/archive_content.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/text.h"
#include "coordinator/backup/full_backup.h"
#include "coordinator/backup/snapshot_copy.h"

namespace jettyfleet {
namespace {

// Reads it twice: once as a database, once as bytes.
absl::StatusOr<std::shared_ptr<BackupFile>> OpenChecked(const std::string& path, absl::Time at) {
  const absl::StatusOr<JournalFileFacts> facts = InspectJournalFile(path, path);
  if (!facts.ok()) return facts.status();
  if (absl::Status rows = CheckJournalRows(path); !rows.ok()) return rows;
  auto file = std::make_shared<BackupFile>();
  *file->summary.mutable_at() = ToProto(at);
  file->summary.set_last_sequence(static_cast<uint64_t>(facts->last_sequence));
  file->summary.set_format(static_cast<uint32_t>(facts->format));
  file->fd = UniqueFd(open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW));
  struct stat about;
  if (!file->fd.ok() || fstat(file->fd.get(), &about) < 0) {
    return absl::UnavailableError(absl::StrCat("backup ", path, ": cannot be opened: ", std::strerror(errno)));
  }
  file->summary.set_size_bytes(static_cast<uint64_t>(about.st_size));
  absl::StatusOr<Sha256> digest = HashDescriptor(file->fd.get(), path, file->summary.size_bytes());
  if (!digest.ok()) return digest.status();
  file->summary.set_sha256(digest->Finish());
  return file;
}

}  // namespace

BackupDesk::BackupDesk(CoreLoop& core, SqliteDatabase& database, NoteStore& notes, std::string path, const Clock& clock,
                       std::map<std::string, std::string> settings)
    : core_(core),
      database_(database),
      notes_(notes),
      path_(std::move(path)),
      clock_(clock),
      settings_(std::move(settings)) {
  RemoveSnapshot(path_);
}

BackupDesk::~BackupDesk() {
  if (making_ == nullptr) return;
  making_.reset();
  RemoveSnapshot(path_);
}

absl::Status BackupDesk::Open() {
  const absl::StatusOr<std::optional<std::string>> noted = notes_.Get(kBackupProblemNote);
  if (noted.ok()) problem_ = noted->value_or("");
  return noted.status();
}

void BackupDesk::Report(const std::string& problem) {
  problem_ = problem.empty() ? "" : absl::StrCat("last full backup ", OneLine(problem));
  const absl::Status kept =
      problem_.empty() ? notes_.Remove(kBackupProblemNote) : notes_.Put(kBackupProblemNote, problem_);
  // The disk may be full, which is when the problem matters most. It is shown until the coordinator stops.
  if (!kept.ok()) LogWarning(absl::StrCat("the result of the backup could not be stored: ", kept.message()));
  if (problem_.empty()) follower_.on_made(clock_.WallNow());
  follower_.on_report();
}

void BackupDesk::Make(const v1::BackupRequest& request, GivenUp given_up, Done done) {
  if (!idle()) {
    return done(absl::FailedPreconditionError("another backup is running; try again when it has ended"));
  }
  follower_.on_begin();
  absl::StatusOr<std::unique_ptr<SnapshotCopy>> copy = SnapshotCopy::Begin(database_, path_);
  if (!copy.ok()) return done(copy.status());
  making_ = std::make_unique<Making>(
      Making{std::move(given_up), std::move(done), *std::move(copy), request.is_part_of_full_backup()});
  Step();
}

void BackupDesk::Step() {
  if (making_->given_up()) return Finish(absl::CancelledError("the client that requested the backup has disconnected"));
  const absl::StatusOr<bool> complete = making_->copy->Step();
  if (!complete.ok()) return Finish(complete.status());
  if (*complete) return Check();
  core_.Post([this] { Step(); });
}

void BackupDesk::Check() {
  making_->copy.reset();
  checking_.Run([path = path_, at = clock_.WallNow()](const std::atomic<bool>&) { return OpenChecked(path, at); },
                std::bind_front(&BackupDesk::Finish, this));
}

void BackupDesk::Finish(absl::StatusOr<std::shared_ptr<BackupFile>> result) {
  const std::unique_ptr<Making> made = std::move(making_);
  made->copy.reset();
  RemoveSnapshot(path_);
  if (result.ok()) {
    sent_ = *result;
    if (made->is_part_of_full_backup) {
      (*result)->summary.mutable_settings()->insert(settings_.begin(), settings_.end());
    } else {
      follower_.on_made(FromProto((*result)->summary.at()));
    }
    LogInfo(absl::StrCat("backup made: ", (*result)->summary.size_bytes(), " bytes, up to record ",
                         (*result)->summary.last_sequence()));
  } else if (!absl::IsCancelled(result.status())) {
    LogWarning(absl::StrCat("backup failed: ", std::string(result.status().message())));
  }
  made->done(std::move(result));
}

}  // namespace jettyfleet
