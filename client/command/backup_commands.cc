// Runs `jettyfleet backup` and `jettyfleet restore-backup`.
#include <fcntl.h>
#include <google/protobuf/util/json_util.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "client/command/commands.h"
#include "client/interrupt.h"
#include "common/file.h"
#include "common/render/text.h"
#include "common/run_command.h"
#include "common/sha256.h"
#include "common/text.h"
#include "common/unique_fd.h"
#include "proto/archive_service.grpc.pb.h"
#include "proto/backup.pb.h"
#include "proto/fleet_service.grpc.pb.h"

namespace jettyfleet {
namespace {

constexpr char kCoordinator[] = "jettyfleet-coordinator";

constexpr absl::Duration kLongestBackupStep = absl::Hours(12);
constexpr std::size_t kMaxBackupStepOutputBytes = 16 << 20;

absl::Status SystemError(const std::string& path, const char* what) {
  return absl::UnavailableError(absl::StrCat(path, ": ", what, ": ", std::strerror(errno)));
}

// Owned by the command; one thread. What has not been kept is removed with it. Errors are one line that names the file.
class BackupDownload {
 public:
  explicit BackupDownload(const std::string& file) : file_(file), partial_(absl::StrCat(file, ".partial")) {}
  ~BackupDownload() {
    // Gone already where it was kept.
    if (fd_.ok()) unlink(partial_.c_str());
  }

  // Makes FILE.partial, mode 0600. AlreadyExists: FILE or that is there, and is left alone.
  absl::Status Open() {
    struct stat about;
    if (lstat(file_.c_str(), &about) == 0) {
      return absl::AlreadyExistsError(
          absl::StrCat(file_, ": already exists and was not overwritten; choose another name"));
    }
    fd_ = UniqueFd(open(partial_.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC | O_NOFOLLOW, 0600));
    if (fd_.ok()) return absl::OkStatus();
    if (errno != EEXIST) return SystemError(partial_, "cannot be created");
    return absl::AlreadyExistsError(absl::StrCat(
        partial_, ": another backup is in progress or was interrupted; if none is running, remove this file"));
  }

  absl::Status Add(absl::string_view bytes) {
    sha256_.Add(bytes);
    size_ += bytes.size();
    while (!bytes.empty()) {
      const ssize_t written = write(fd_.get(), bytes.data(), bytes.size());
      if (written < 0 && errno == EINTR) continue;
      if (written < 0) return SystemError(partial_, "cannot be written");
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return absl::OkStatus();
  }

  // Durable under its name, which nobody else has taken meanwhile. DataLoss: it is not what `summary` says.
  absl::Status Keep(const v1::BackupSummary& summary) {
    if (size_ != summary.size_bytes() || sha256_.Finish() != summary.sha256()) {
      return absl::DataLossError(absl::StrCat(file_, ": the data received differs from what the coordinator sent (",
                                              size_, " of ", summary.size_bytes(), " bytes); repeat the backup"));
    }
    if (fsync(fd_.get()) != 0) return SystemError(partial_, "cannot be synced");
    // Unlike a renaming, a link replaces nothing. Some file systems for backups have no links.
    if (link(partial_.c_str(), file_.c_str()) != 0) {
      if (errno == EEXIST || VersionOf(file_).there || rename(partial_.c_str(), file_.c_str()) != 0) {
        return SystemError(file_, "cannot be created");
      }
    }
    unlink(partial_.c_str());
    return SyncDirectoryOf(file_);
  }

 private:
  const std::string file_;
  const std::string partial_;
  UniqueFd fd_;
  Sha256 sha256_;
  uint64_t size_ = 0;
};

struct BackupFailure {
  std::string message;
  ExitCode code = kExitNo;
  // This is false if the backup was interrupted or another one was running, because `status` need not show that.
  bool is_reported = true;
};

BackupFailure FailureOfCall(const Session& session, const grpc::Status& status) {
  return {session.Explain(status), ExitCodeOf(status), status.error_code() != grpc::FAILED_PRECONDITION};
}

std::optional<BackupFailure> DownloadJournal(Session& session, const v1::BackupRequest& request,
                                             const std::string& file, v1::BackupSummary* summary) {
  InterruptWatch interrupts;
  BackupDownload target(file);
  if (const absl::Status opened = target.Open(); !opened.ok()) return {{std::string(opened.message()), kExitUsage}};
  const auto stub = v1::BackupService::NewStub(session.channel());
  // How long it takes is a matter of its size; a coordinator that is gone is noticed by the channel.
  const auto context = session.Context(absl::InfiniteDuration());
  interrupts.OnInterrupt([&context] { context->TryCancel(); });
  const auto stream = stub->Backup(context.get(), request);
  v1::BackupPart part;
  bool has_summary = false;
  absl::Status written;
  while (written.ok() && stream->Read(&part)) {
    if (part.has_summary()) {
      summary->MergeFrom(part.summary());
      has_summary = true;
    } else if (has_summary) {
      written = absl::DataLossError(absl::StrCat(
          file, ": the coordinator sent unexpected data after the end of the transfer; repeat the backup"));
    } else {
      written = target.Add(part.bytes());
    }
  }
  if (!written.ok()) context->TryCancel();
  const grpc::Status ended = stream->Finish();
  interrupts.OnInterrupt({});
  if (interrupts.interrupted()) return {{file + ": interrupted; no file was written", kExitNo, /*is_reported=*/false}};
  if (!written.ok()) return {{std::string(written.message())}};
  if (!ended.ok()) return FailureOfCall(session, ended);
  if (!has_summary) return {{file + ": the transfer is incomplete; repeat the backup"}};
  if (const absl::Status kept = target.Keep(*summary); !kept.ok()) return {{std::string(kept.message())}};
  return std::nullopt;
}

std::string JournalText(const v1::BackupSummary& summary) {
  return absl::StrCat("journal up to record ", summary.last_sequence(), ", as of ", DateTimeText(summary.at()), ", ",
                      Count(summary.size_bytes(), "byte"), ", verified");
}

ExitCode FailWithoutCoordinator(const Console& console, const std::string& program) {
  return FailUsage(console, absl::StrCat(program, ": ", std::strerror(errno),
                                         ": run this command on the host where the coordinator is installed"));
}

// Downloads the journal, and has the coordinator's program on this host save the rest.
class FullBackup {
 public:
  FullBackup(Session& session, std::string directory) : session_(session), directory_(std::move(directory)) {}

  ExitCode Run() {
    const std::optional<BackupFailure> failure = Save();
    if (failure.has_value()) {
      summary_.add_missing(OneLine("everything: " + failure->message));
      if (session_.json()) session_.Print(summary_, "");
      PrintError(session_.console(), failure->message);
      const bool is_known = failure->is_reported && Report("has failed: " + failure->message);
      // A coordinator that takes the report is neither unreachable nor refusing.
      return is_known && failure->code != kExitUsage ? kExitNo : failure->code;
    }
    session_.Print(summary_, Text());
    for (const std::string& line : summary_.missing()) PrintError(session_.console(), "the backup lacks " + line);
    const int count = summary_.missing_size();
    Report(count == 0 ? ""
                      : absl::StrCat("is incomplete, and lacks ",
                                     count == 1 ? "" : absl::StrCat(count, " parts, such as "), summary_.missing(0)));
    return count == 0 ? kExitYes : kExitNo;
  }

 private:
  std::optional<BackupFailure> Save() {
    if (const absl::Status made = MakeDirectory(directory_); !made.ok()) {
      return {{std::string(made.message()), absl::IsResourceExhausted(made) ? kExitNo : kExitUsage}};
    }
    if (auto failure = ListArchives()) return failure;
    if (auto failure = RunStep("begin-backup", directory_)) return failure;
    const std::string unfinished = absl::StrCat(directory_, "/unfinished-", RandomUuid());
    if (const absl::Status made = MakeDirectory(unfinished); !made.ok()) {
      return {{std::string(made.message()), absl::IsResourceExhausted(made) ? kExitNo : kExitUsage}};
    }
    const absl::Cleanup remove_unfinished = [&unfinished] {
      std::error_code ignored;
      std::filesystem::remove_all(unfinished, ignored);
    };
    v1::BackupRequest request;
    request.set_is_part_of_full_backup(true);
    if (auto failure = DownloadJournal(session_, request, unfinished + "/journal.db", &summary_)) return failure;
    // The journal may name an archive that has been pushed since the first list.
    if (auto failure = ListArchives()) return failure;
    *inventory_.mutable_settings() = summary_.settings();
    return RunStep("complete-backup", unfinished);
  }

  std::optional<BackupFailure> ListArchives() {
    v1::ListArchivesResponse list;
    const grpc::Status listed = session_.Call(&v1::ArchiveService::Stub::ListArchives, {}, &list, absl::Minutes(2));
    if (!listed.ok()) return FailureOfCall(session_, listed);
    *inventory_.mutable_archives()->mutable_entries() = list.entries();
    return std::nullopt;
  }

  // A program of 0.3 does not know the first step, and prints text in the second.
  std::optional<BackupFailure> RunStep(const std::string& step, const std::string& path) {
    const CommandOutput ran = RunCommand({CoordinatorProgram(), step, "--", path}, kLongestBackupStep,
                                         kMaxBackupStepOutputBytes, {.text = inventory_.SerializeAsString()});
    if (!ran.status.ok()) return {{std::string(ran.status.message())}};
    // Only the step itself exits with 1. If the settings file is what the program has refused, the next step says so.
    if (step == "begin-backup" && ran.exit_code > 1) return std::nullopt;
    if (ran.exit_code != 0) return {{ran.err.substr(0, ran.err.find('\n'))}};
    google::protobuf::util::JsonParseOptions options;
    options.ignore_unknown_fields = true;
    v1::BackupSummary result;
    if (google::protobuf::util::JsonStringToMessage(ran.out, &result, options).ok()) {
      summary_.MergeFrom(result);
    } else {
      text_of_earlier_program_ = ran.out;
    }
    return std::nullopt;
  }

  // Returns true if the coordinator has recorded the result.
  bool Report(const std::string& problem) {
    v1::ReportBackupRequest request;
    request.set_problem(OneLine(problem));
    v1::ReportBackupResponse response;
    return session_.Call(&v1::BackupService::Stub::ReportBackup, request, &response).ok();
  }

  std::string Text() const {
    std::string text = text_of_earlier_program_;
    if (text.empty()) {
      text = absl::StrCat("saved ", Harmless(summary_.directory()), summary_.missing().empty() ? "" : ", INCOMPLETE",
                          "\n  archives: ", summary_.archives(), "\n  settings and certificates, without the CA's key");
      const std::string keys = absl::StrJoin(summary_.files_with_ca_key(), ", ");
      absl::StrAppend(&text, keys.empty() ? "" : absl::StrCat(" (", Harmless(keys), ")"), "\n");
    }
    absl::StrAppend(&text, "  ", JournalText(summary_), "\n");
    for (const std::string& old : summary_.removed_backups()) {
      absl::StrAppend(&text, "  removed to make room: ", Harmless(old), "\n");
    }
    return text;
  }

  Session& session_;
  const std::string directory_;
  v1::BackupInventory inventory_;
  v1::BackupSummary summary_;
  std::string text_of_earlier_program_;
};

}  // namespace

ExitCode RunBackup(Session& session, const Arguments& arguments) {
  if (arguments.is_full_backup) {
    const std::string program = CoordinatorProgram();
    if (access(program.c_str(), X_OK) != 0) return FailWithoutCoordinator(session.console(), program);
    return FullBackup(session, arguments.file).Run();
  }
  v1::BackupSummary summary;
  if (const auto failure = DownloadJournal(session, {}, arguments.file, &summary)) {
    return FailWith(session.console(), failure->message, failure->code);
  }
  return session.PrintLine(summary, absl::StrCat(arguments.file, ": saved the ", JournalText(summary)));
}

std::string CoordinatorProgram() {
  char own[PATH_MAX];
  const ssize_t length = readlink("/proc/self/exe", own, sizeof own);
  if (length <= 0) return kCoordinator;
  const std::string path(own, static_cast<std::size_t>(length));
  return absl::StrCat(path.substr(0, path.rfind('/') + 1), kCoordinator);
}

ExitCode RunRestoreBackup(const Console& console, const std::string& program, const std::string& file,
                          const std::string& state_directory) {
  if (access(program.c_str(), X_OK) != 0) return FailWithoutCoordinator(console, program);
  std::vector<std::string> arguments = {program};
  if (!state_directory.empty()) arguments.push_back(absl::StrCat("--state=", state_directory));
  // The two dashes keep a file name that begins with a dash from being read as an option.
  arguments.insert(arguments.end(), {"restore-backup", "--", file});
  std::vector<char*> argv;
  for (std::string& argument : arguments) argv.push_back(argument.data());
  argv.push_back(nullptr);
  pid_t child = 0;
  if (const int error = posix_spawn(&child, program.c_str(), nullptr, nullptr, argv.data(), environ); error != 0) {
    return FailUsage(console, absl::StrCat(program, ": cannot be run: ", std::strerror(error)));
  }
  int status = 0;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  if (WIFEXITED(status)) return WEXITSTATUS(status) == 0 ? kExitYes : kExitNo;
  return FailWith(console,
                  absl::StrCat(program, ": killed by signal ", WTERMSIG(status),
                               ": check the journal before starting the coordinator"),
                  kExitNo);
}

}  // namespace jettyfleet
