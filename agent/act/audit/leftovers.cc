#include "agent/act/audit/leftovers.h"

#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/types.h>

#include <cerrno>
#include <cstddef>
#include <cstring>
#include <filesystem>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "agent/act/actor_options.h"
#include "agent/act/fault/control_group.h"
#include "agent/act/fault/faults.h"
#include "agent/act/fault/host_paths.h"
#include "agent/act/fault/packet_filter.h"
#include "agent/act/lease/lease_timer.h"
#include "agent/act/outcome.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "common/file.h"
#include "common/proto_time.h"
#include "common/text.h"
#include "proto/leftovers.pb.h"

namespace jettyfleet {
namespace {

constexpr std::size_t kStatLimitBytes = 4096;

void Unknown(const absl::Status& why, v1::StandstillFact* fact) { fact->set_error(OneLine(why.message())); }

// The letter that the kernel shows for the state of a process; 0: it has gone.
absl::StatusOr<char> StateOf(const std::string& proc, pid_t process) {
  const std::string path = absl::StrCat(proc, "/", process, "/stat");
  const absl::StatusOr<std::string> stat = ReadSmallFile(path, kStatLimitBytes);
  if (absl::IsNotFound(stat.status())) return '\0';
  if (!stat.ok()) return stat.status();
  // "PID (COMMAND) STATE ...", and a command may hold brackets and blanks.
  const std::size_t command_end = stat->rfind(')');
  if (command_end == std::string::npos || command_end + 2 >= stat->size()) {
    return absl::UnavailableError(absl::StrCat(path, " has an unexpected format"));
  }
  return (*stat)[command_end + 2];
}

void LookAtGroup(const HostPaths& paths, const std::string& name, v1::StandstillFact* fact) {
  const ControlGroup group(paths, name);
  if (group.HasFreezer()) {
    const absl::Status frozen = group.AwaitFrozen(absl::ZeroDuration());
    if (frozen.ok()) {
      fact->set_stands_still(v1::ANSWER_YES);
      fact->set_how(absl::StrCat("control group ", name, " is frozen"));
      return;
    }
    if (!absl::IsDeadlineExceeded(frozen)) return Unknown(frozen, fact);
  }
  const absl::StatusOr<std::set<pid_t>> processes = group.Processes();
  if (!processes.ok()) return Unknown(processes.status(), fact);
  for (const pid_t process : *processes) {
    const absl::StatusOr<char> state = StateOf(paths.proc, process);
    if (!state.ok()) return Unknown(state.status(), fact);
    if (*state != 'T') continue;
    fact->set_stands_still(v1::ANSWER_YES);
    fact->set_how(absl::StrCat("process ", process, " is stopped"));
    return;
  }
  fact->set_stands_still(v1::ANSWER_NO);
}

v1::StandstillFact FactOf(const HostPaths& paths, const std::string& unit, const absl::StatusOr<UnitCondition>& state) {
  v1::StandstillFact fact;
  fact.set_unit(unit);
  if (!state.ok()) {
    Unknown(state.status(), &fact);
  } else if (!state->control_group.empty()) {
    LookAtGroup(paths, state->control_group, &fact);
  } else if (state->active_state == "active") {
    fact.set_error(absl::StrCat(unit, ".service is active, but systemd reports no control group for it"));
  } else {
    fact.set_stands_still(v1::ANSWER_NO);
  }
  return fact;
}

// Of units without ".service", in their order.
Task<std::vector<v1::StandstillFact>> LookAtStandstills(Tools& tools, HostPaths paths, std::vector<std::string> units) {
  std::vector<v1::StandstillFact> facts;
  // Without a name systemctl tells of systemd itself.
  if (units.empty()) co_return facts;
  const std::vector<absl::StatusOr<UnitCondition>> states = co_await ReadUnitStates(tools, units);
  for (std::size_t i = 0; i < units.size(); ++i) facts.push_back(FactOf(paths, units[i], states[i]));
  co_return facts;
}

constexpr std::size_t kMostEntries = 4096;

class Count {
 public:
  Count(absl::Time since, v1::CoreDumpsFact* fact) : since_(since), fact_(fact) {}

  void Walk(const std::string& directory, bool is_top) {
    std::vector<std::string> below;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(directory, error), end; !error && entry != end;
         entry.increment(error)) {
      const std::string name = entry->path().filename().string();
      if (++seen_ > kMostEntries) {
        return Fail(absl::StrCat(fact_->directory(), " has more than ", kMostEntries, " files; delete old core dumps"));
      }
      const std::string path = absl::StrCat(directory, "/", name);
      struct stat status;
      if (lstat(path.c_str(), &status) != 0) {
        // Cleared away in between.
        if (errno != ENOENT) Fail(absl::StrCat("cannot read ", path, ": ", std::strerror(errno)));
        continue;
      }
      if (S_ISREG(status.st_mode)) Add(name, absl::TimeFromTimespec(status.st_mtim));
      if (S_ISDIR(status.st_mode) && is_top) below.push_back(path);
    }
    if (error && error != std::errc::no_such_file_or_directory) {
      Fail(absl::StrCat("cannot list ", directory, ": ", error.message()));
    }
    for (const std::string& path : below) Walk(path, /*is_top=*/false);
  }

 private:
  void Fail(const std::string& why) {
    if (fact_->error().empty()) fact_->set_error(OneLine(why));
  }

  void Add(const std::string& name, absl::Time written) {
    if (written <= since_) return;
    fact_->set_count(fact_->count() + 1);
    if (fact_->has_newest_at() && written <= FromProto(fact_->newest_at())) return;
    fact_->set_newest(OneLine(name));
    *fact_->mutable_newest_at() = ToProto(written);
  }

  const absl::Time since_;
  v1::CoreDumpsFact* const fact_;
  std::size_t seen_ = 0;
};

// Counts the files in `directory` and in the directories right below it that were written after `since`. A directory
// that is not there holds none. More than a few thousand files, or what cannot be read, is unknown: `error` says so.
// Any thread; reads the disk.
v1::CoreDumpsFact CountCoreDumps(const std::string& directory, absl::Time since) {
  v1::CoreDumpsFact fact;
  fact.set_directory(directory);
  Count(since, &fact).Walk(directory, /*is_top=*/true);
  return fact;
}

constexpr int kMostNames = 64;

v1::NamesFact Names(const absl::StatusOr<std::vector<std::string>>& seen) {
  v1::NamesFact names;
  if (!seen.ok()) {
    names.set_error(OneLine(seen.status().message()));
    return names;
  }
  for (const std::string& name : *seen) {
    if (names.names_size() == kMostNames) {
      names.set_cut_short(true);
      break;
    }
    names.add_names(OneLine(name));
  }
  return names;
}

std::vector<std::string> ListCommand() {
  // --all: a service that has failed to undo, or a timer that has elapsed, is loaded and not active. --full: names are
  // not cut. --plain: no dot before those that have failed.
  return {"systemctl", "list-units",  "--all",      "--full",
          "--plain",   "--no-legend", "--no-pager", absl::StrCat(kTimerPrefix, "*")};
}

absl::StatusOr<std::vector<std::string>> ParseUnits(const CommandResult& listed) {
  if (!listed.Worked()) {
    return absl::UnavailableError(
        absl::StrCat("cannot list the loaded timers: systemctl list-units: ", WhyItFailed(listed)));
  }
  std::vector<std::string> units;
  for (const absl::string_view line : absl::StrSplit(listed.out, '\n', absl::SkipWhitespace())) {
    // UNIT LOAD ACTIVE SUB DESCRIPTION
    const std::vector<absl::string_view> words = absl::StrSplit(line, ' ', absl::SkipEmpty());
    if (words.size() < 4 || !absl::StartsWith(words[0], kTimerPrefix)) {
      return absl::UnavailableError(absl::StrCat("systemctl list-units printed an unexpected line: ", OneLine(line)));
    }
    units.emplace_back(words[0]);
  }
  return units;
}

// Timers and services of lease_timer.h, in systemd's order.
Task<absl::StatusOr<std::vector<std::string>>> LoadedLeaseUnits(Tools& tools) {
  const CommandResult listed = co_await tools.Run(ListCommand());
  co_return ParseUnits(listed);
}

v1::DiskSpaceFact LookAtDiskSpace(const std::string& what, const std::string& path) {
  v1::DiskSpaceFact fact;
  fact.set_what(what);
  fact.set_path(path);
  struct statvfs space;
  if (statvfs(path.c_str(), &space) != 0) {
    fact.set_error(absl::StrCat("cannot read the free space at ", path, ": ", std::strerror(errno)));
    return fact;
  }
  fact.set_free_bytes(static_cast<uint64_t>(space.f_bavail) * space.f_frsize);
  fact.set_total_bytes(static_cast<uint64_t>(space.f_blocks) * space.f_frsize);
  return fact;
}

// Where the journal is kept on this host; the last path where none is there.
std::string JournalPath(const AuditPaths& paths) {
  for (const std::string& path : paths.journal) {
    std::error_code unseen;
    if (std::filesystem::is_directory(path, unseen)) return path;
  }
  return paths.journal.empty() ? paths.var : paths.journal.back();
}

}  // namespace

Task<v1::ActionResult> LookAtLeftovers(Tools& tools, const ActorOptions& options, v1::LookAtLeftovers act) {
  v1::ActionResult result = Done();
  v1::Leftovers& left = *result.mutable_leftovers();
  *left.mutable_observed_at() = ToProto(tools.clock().WallNow());
  absl::StatusOr<std::vector<std::string>> tables = co_await OurTables(tools);
  // Where there is no nft, there is no table of ours.
  if (absl::IsNotFound(tables.status())) tables = std::vector<std::string>();
  *left.mutable_packet_filter_tables() = Names(tables);
  const absl::StatusOr<std::vector<std::string>> units = co_await LoadedLeaseUnits(tools);
  *left.mutable_lease_units() = Names(units);
  *left.mutable_filling_files() = Names(FilesOfFaults());
  const std::vector<std::string> described(act.units().begin(), act.units().end());
  const std::vector<v1::StandstillFact> standstills = co_await LookAtStandstills(tools, options.paths, described);
  left.mutable_standstills()->Assign(standstills.begin(), standstills.end());
  const absl::Time since = act.has_cores_since() ? FromProto(act.cores_since()) : absl::InfinitePast();
  for (const std::string& directory : options.audit_paths.cores) {
    *left.add_core_dumps() = CountCoreDumps(directory, since);
  }
  *left.add_disks() = LookAtDiskSpace("var", options.audit_paths.var);
  *left.add_disks() = LookAtDiskSpace("journal", JournalPath(options.audit_paths));
  *left.add_disks() = LookAtDiskSpace("state", options.state_dir);
  co_return result;
}

}  // namespace jettyfleet
