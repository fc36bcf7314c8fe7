#include <fcntl.h>
#include <spawn.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <cstring>
#include <filesystem>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "client/command/commands.h"
#include "client/interrupt.h"
#include "common/file.h"
#include "common/render/fleet_views.h"
#include "common/render/text.h"
#include "common/run_command.h"
#include "common/sha256.h"
#include "common/unique_fd.h"
#include "proto/backup.pb.h"
#include "proto/fleet_service.grpc.pb.h"

extern char** environ;

namespace jettyfleet {
namespace {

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
    // Unlike a renaming, a link replaces nothing.
    if (link(partial_.c_str(), file_.c_str()) != 0) return SystemError(file_, "cannot be created");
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

constexpr char kCoordinator[] = "jettyfleet-coordinator";

constexpr absl::Duration kLookForTakeover = absl::Seconds(1);
// The coordinator gives up after five minutes, once it runs again.
constexpr absl::Duration kLongest = absl::Minutes(7);

ExitCode Tell(const Session& session, const v1::Takeover& takeover) {
  const bool passed = takeover.failure().empty();
  const Cell verdict = passed ? Cell{"PASSED", Tone::kGood} : Cell{"FAILED", Tone::kBad};
  session.Print(takeover, absl::StrCat(Paint(verdict.text, verdict.tone, session.console().colour), "  ",
                                       Harmless(TakeoverText(takeover)), "\n"));
  return passed ? kExitYes : kExitNo;
}

ExitCode DownloadJournal(Session& session, const std::string& file, v1::BackupSummary& summary) {
  const Console& console = session.console();
  InterruptWatch interrupts;
  BackupDownload target(file);
  if (const absl::Status opened = target.Open(); !opened.ok()) return FailUsage(console, opened.message());
  const auto stub = v1::BackupService::NewStub(session.channel());
  // How long it takes is a matter of its size; a coordinator that is gone is noticed by the channel.
  const auto context = session.Context(absl::InfiniteDuration());
  interrupts.OnInterrupt([&context] { context->TryCancel(); });
  const auto stream = stub->Backup(context.get(), v1::BackupRequest());
  v1::BackupPart part;
  bool whole = false;
  absl::Status written;
  while (written.ok() && stream->Read(&part)) {
    if (part.has_summary()) {
      summary = part.summary();
      whole = true;
    } else if (whole) {
      written = absl::DataLossError(absl::StrCat(
          file, ": the coordinator sent unexpected data after the end of the transfer; repeat the backup"));
    } else {
      written = target.Add(part.bytes());
    }
  }
  if (!written.ok()) context->TryCancel();
  const grpc::Status ended = stream->Finish();
  interrupts.OnInterrupt({});
  if (interrupts.interrupted()) return FailWith(console, file + ": interrupted; no file was written", kExitNo);
  if (!written.ok()) return FailWith(console, written.message(), kExitNo);
  if (!ended.ok()) return session.Fail(ended);
  if (!whole) return FailWith(console, file + ": the transfer is incomplete; repeat the backup", kExitNo);
  if (const absl::Status kept = target.Keep(summary); !kept.ok()) return FailWith(console, kept.message(), kExitNo);
  return kExitYes;
}

std::string JournalText(const v1::BackupSummary& summary) {
  return absl::StrCat("journal up to record ", summary.last_sequence(), ", as of ", DateTimeText(summary.at()), ", ",
                      Count(summary.size_bytes(), "byte"), ", verified");
}

ExitCode FailWithoutCoordinator(const Console& console, const std::string& program) {
  return FailUsage(console, absl::StrCat(program, ": ", std::strerror(errno),
                                         ": run this command on the host where the coordinator is installed"));
}

ExitCode FillBackup(Session& session, const std::string& unfinished) {
  constexpr absl::Duration kLongestCopy = absl::Hours(12);
  v1::BackupSummary summary;
  if (const ExitCode got = DownloadJournal(session, unfinished + "/journal.db", summary); got != kExitYes) return got;
  const CommandOutput rest = RunCommand({CoordinatorProgram(), "complete-backup", "--", unfinished}, kLongestCopy);
  if (!rest.status.ok()) return FailWith(session.console(), rest.status.message(), kExitNo);
  if (rest.exit_code != 0) return FailWith(session.console(), rest.err.substr(0, rest.err.find('\n')), kExitNo);
  return session.Print(summary, absl::StrCat(rest.out, "  ", JournalText(summary), "\n"));
}

ExitCode RunFullBackup(Session& session, const std::string& directory) {
  const std::string program = CoordinatorProgram();
  if (access(program.c_str(), X_OK) != 0) return FailWithoutCoordinator(session.console(), program);
  const std::string unfinished = absl::StrCat(directory, "/unfinished-", RandomUuid());
  if (const absl::Status made = MakeDirectory(unfinished); !made.ok()) {
    return FailUsage(session.console(), made.message());
  }
  const ExitCode result = FillBackup(session, unfinished);
  std::error_code ignored;
  std::filesystem::remove_all(unfinished, ignored);
  return result;
}

}  // namespace

ExitCode RunBackup(Session& session, const Arguments& arguments) {
  if (arguments.is_full_backup) return RunFullBackup(session, arguments.file);
  v1::BackupSummary summary;
  if (const ExitCode got = DownloadJournal(session, arguments.file, summary); got != kExitYes) return got;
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
  // A file whose name begins with a dash is no option.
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

ExitCode RunTakeover(Session& session, const Arguments& arguments) {
  InterruptWatch interrupts;
  v1::StartTakeoverResponse begun;
  const grpc::Status status =
      session.Call(&v1::StandbyService::Stub::StartTakeover, RequestOf<v1::StartTakeoverRequest>(arguments), &begun);
  if (!status.ok()) return session.FailMutation(status, "jettyfleet status");
  const Console& console = session.console();
  if (arguments.detach || !session.json()) {
    session.PrintLine(begun.takeover(), absl::StrCat("the coordinator is moving from ", begun.takeover().from(), " to ",
                                                     begun.takeover().to()));
  }
  if (arguments.detach) return kExitYes;
  // It is not reached meanwhile.
  for (const absl::Time end = absl::Now() + kLongest;
       absl::Now() < end && !session.PauseBeforeRetry(interrupts, kLookForTakeover);) {
    v1::GetCoordinatorHostsResponse now;
    const grpc::Status looked = session.Call(&v1::StandbyService::Stub::GetCoordinatorHosts, {}, &now);
    if (!looked.ok() || now.takeover().id() != begun.takeover().id()) continue;
    if (now.takeover().has_ended_at()) return Tell(session, now.takeover());
  }
  PrintError(console,
             "cannot reconnect to the coordinator; run 'pcs status' on one of its hosts to see where it is running, "
             "and 'jettyfleet status' to see the result of the drill");
  return kExitUnreachable;
}

ExitCode RunStandbyReport(Session& session, const Arguments& arguments) {
  v1::ReportStandbyRequest request;
  *request.mutable_report() = arguments.standby;
  return session.Ask(&v1::StandbyService::Stub::ReportStandby, request, kUsual, [&](const auto& response) {
    if (response.take_over()) session.console().out << Harmless(response.leave()) << std::endl;
    return kExitYes;
  });
}

}  // namespace jettyfleet
