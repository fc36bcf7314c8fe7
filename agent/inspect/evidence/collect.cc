#include "agent/inspect/evidence/collect.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <filesystem>
#include <map>
#include <system_error>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "agent/inspect/unit/java_process.h"
#include "agent/inspect/unit/unit_reader.h"
#include "agent/json_file.h"
#include "agent/sockets/listeners.h"
#include "common/file.h"
#include "common/proto_time.h"
#include "common/run_command.h"
#include "common/secrets/mask_secrets.h"
#include "proto/agent_state.pb.h"

namespace jettyfleet {
namespace {

constexpr int kDumps = 3;
constexpr absl::Duration kBetween = absl::Seconds(1);
constexpr absl::Duration kDumpTime = absl::Seconds(6);
constexpr std::size_t kLargestText = 8 << 20;
constexpr std::size_t kLargestStatus = 64 << 10;
constexpr std::size_t kMostKept = 20;
constexpr uint64_t kMostBytes = 64 << 20;
constexpr std::size_t kMostNamed = 20;

std::string IdOf(const std::string& unit, absl::Time now) {
  std::string id = absl::StrCat(absl::FormatTime("%Y%m%d-%H%M%S-", now, absl::UTCTimeZone()), unit.substr(0, 40));
  for (char& c : id) {
    if (!absl::ascii_isalnum(static_cast<unsigned char>(c))) c = '-';
  }
  return id;
}

std::string Masked(const std::string& text) {
  std::string masked;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) absl::StrAppend(&masked, MaskValue(line), "\n");
  return MaskNumbering().Apply(masked);
}

std::string Heading(absl::string_view what, absl::Time at) {
  return absl::StrCat("\n==== ", what, ", ", absl::FormatTime("%H:%M:%E3SZ", at, absl::UTCTimeZone()), "\n");
}

class Evidence {
 public:
  Evidence(const EvidenceOrder& order, v1::EvidenceFact* fact)
      : folder_(absl::StrCat(order.state_dir, "/evidence")), fact_(fact) {}

  absl::Status Add(absl::string_view what, absl::string_view text) {
    absl::StrAppend(&text_, Heading(what, absl::Now()), text);
    if (text_.size() > kLargestText) text_.resize(kLargestText);
    fact_->set_bytes(text_.size());
    if (absl::Status kept = ReplaceFile(absl::StrCat(folder_, "/", fact_->id(), ".txt"), text_); !kept.ok())
      return kept;
    v1::EvidenceRecord record;
    record.set_schema(kStateSchema);
    *record.mutable_evidence() = *fact_;
    return WriteJsonFile(absl::StrCat(folder_, "/", fact_->id(), ".json"), record);
  }

  // The oldest go first.
  void MakeRoom() const {
    std::vector<std::filesystem::path> kept;
    std::error_code error;
    for (const std::filesystem::path& entry : PathsIn(folder_)) {
      if (entry.extension() == ".txt") kept.push_back(entry);
    }
    std::sort(kept.rbegin(), kept.rend());
    uint64_t bytes = 0;
    for (std::size_t i = 0; i < kept.size(); ++i) {
      const std::uintmax_t size = std::filesystem::file_size(kept[i], error);
      bytes += error ? 0 : size;
      if (i < kMostKept && bytes <= kMostBytes) continue;
      std::filesystem::remove(kept[i], error);
      std::filesystem::remove(std::filesystem::path(kept[i]).replace_extension(".json"), error);
    }
  }

 private:
  const std::string folder_;
  v1::EvidenceFact* const fact_;
  std::string text_;
};

std::string OpenFiles(const std::string& process) {
  std::map<std::string, int> kinds;
  std::error_code error;
  int all = 0;
  for (std::filesystem::directory_iterator entry(process + "/fd", error), end; !error && entry != end;
       entry.increment(error)) {
    ++all;
    std::error_code gone;
    const std::string target = std::filesystem::read_symlink(entry->path(), gone).string();
    // "socket:[123]" and "pipe:[4]" by their kind, files by their folder.
    const std::string::size_type colon = target.find(":[");
    ++kinds[colon != std::string::npos ? target.substr(0, colon)
                                       : std::filesystem::path(target).parent_path().string()];
  }
  std::vector<std::pair<int, std::string>> most;
  for (const auto& [kind, count] : kinds) most.emplace_back(count, kind);
  std::sort(most.rbegin(), most.rend());
  if (most.size() > kMostNamed) most.resize(kMostNamed);
  std::string text = absl::StrCat(all, " open files\n");
  for (const auto& [count, kind] : most) absl::StrAppend(&text, count, "  ", kind, "\n");
  return text;
}

std::string Memory(const std::string& process) {
  std::string text;
  const absl::StatusOr<std::string> status = ReadSmallFile(process + "/status", kLargestStatus);
  if (!status.ok()) return absl::StrCat(status.status().message(), "\n");
  for (const absl::string_view line : absl::StrSplit(*status, '\n')) {
    if (absl::StartsWith(line, "Vm") || absl::StartsWith(line, "Threads")) absl::StrAppend(&text, line, "\n");
  }
  return text;
}

// As the kernel sees them: also those of a JVM that is frozen and gives no dump.
std::string Threads(const std::string& process) {
  std::string text;
  for (const std::filesystem::path& entry : PathsIn(process + "/task")) {
    const absl::StatusOr<std::string> status = ReadSmallFile(entry.string() + "/status", kLargestStatus);
    if (!status.ok()) continue;
    for (const absl::string_view line : absl::StrSplit(*status, '\n')) {
      if (absl::StartsWith(line, "Name:")) absl::StrAppend(&text, absl::StripAsciiWhitespace(line.substr(5)), ": ");
      if (absl::StartsWith(line, "State:")) absl::StrAppend(&text, absl::StripAsciiWhitespace(line.substr(6)), "\n");
    }
  }
  return text;
}

std::string Journal(const std::string& unit) {
  const CommandOutput ran = RunCommand(
      {"journalctl", "--no-pager", "--output=short-iso", "--lines=200", absl::StrCat("--unit=", unit, ".service")},
      absl::Seconds(5), kLargestText);
  return ran.status.ok() ? Masked(ran.out) : absl::StrCat(ran.status.message(), "\n");
}

// Returns the directory in /proc of the JVM that holds the port, or else of the unit's first JVM, or nothing. They
// differ if start.jar has started a second JVM, as it does for --exec.
std::string FindServingJvm(const EvidenceOrder& order) {
  const CommandOutput group =
      RunCommand({"systemctl", "show", "--property=ControlGroup", "--value", absl::StrCat(order.unit, ".service")},
                 absl::Seconds(5));
  std::vector<pid_t> candidates = HoldersOfPort(order.port, std::string(absl::StripAsciiWhitespace(group.out)));
  candidates.push_back(static_cast<pid_t>(WithJavaProcess(ReadUnit(order.unit)).main_pid));
  for (const pid_t pid : candidates) {
    const JettyLayout layout = LocateJetty({.main_pid = static_cast<uint32_t>(pid)});
    if (!layout.process.empty()) return layout.process;
  }
  return "";
}

}  // namespace

absl::Status CollectEvidence(const EvidenceOrder& order, v1::EvidenceFact* fact) {
  setpriority(PRIO_PROCESS, 0, 10);
  const absl::Time began = absl::Now();
  // One that is being stopped does not answer either.
  const CommandOutput state =
      RunCommand({"systemctl", "show", "--property=ActiveState", "--value", absl::StrCat(order.unit, ".service")},
                 absl::Seconds(5));
  if (state.status.ok() && !absl::StartsWith(state.out, "active")) return absl::OkStatus();
  if (absl::Status made = MakeDirectory(absl::StrCat(order.state_dir, "/evidence")); !made.ok()) return made;
  fact->set_id(IdOf(order.unit, began));
  fact->set_unit(absl::StrCat(order.unit, ".service"));
  fact->set_why(order.why);
  *fact->mutable_began_at() = ToProto(began);
  Evidence evidence(order, fact);
  const std::string process = FindServingJvm(order);
  if (process.empty()) {
    fact->Clear();
    return absl::OkStatus();
  }
  const std::string pid = process.substr(process.rfind('/') + 1);
  for (int i = 0; i < kDumps; ++i) {
    if (i > 0) absl::SleepFor(kBetween);
    const CommandOutput dump = RunCommand({order.program, "--thread-dump", pid}, kDumpTime, kLargestText / kDumps);
    const bool has_it = dump.status.ok() && dump.exit_code == 0;
    if (has_it) fact->set_thread_dumps(fact->thread_dumps() + 1);
    const absl::Status added = evidence.Add(
        absl::StrCat("thread dump ", i + 1),
        has_it ? Masked(dump.out) : absl::StrCat("none: ", dump.status.ok() ? dump.err : dump.status.message(), "\n"));
    if (!added.ok()) return added;
  }
  for (const auto& [what, text] : std::vector<std::pair<const char*, std::string>>{{"threads", Threads(process)},
                                                                                   {"memory", Memory(process)},
                                                                                   {"open files", OpenFiles(process)},
                                                                                   {"journal", Journal(order.unit)}}) {
    if (absl::Status added = evidence.Add(what, text); !added.ok()) return added;
  }
  evidence.MakeRoom();
  return absl::OkStatus();
}

}  // namespace jettyfleet
