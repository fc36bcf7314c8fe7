#include "agent/inspect/marker/markers.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "agent/json_file.h"
#include "common/file.h"

namespace jettyfleet {
namespace {

constexpr absl::string_view kNamePrefix = "jettyfleet-marker-";
constexpr std::size_t kLongestRest = 80;
constexpr std::size_t kMostMarkers = 100;
constexpr absl::string_view kSuffix = ".json";

constexpr absl::Duration kAccuracy = absl::Seconds(1);
// A sweep that hangs is killed; the agent's own sweeps go on trying.
constexpr absl::Duration kLongestSweep = absl::Seconds(30);

uint64_t Microseconds(absl::Duration duration) { return static_cast<uint64_t>(absl::ToInt64Microseconds(duration)); }

std::string Description(const std::string& marker) { return absl::StrCat("jettyfleet: end of ", marker); }

int AppendTimer(sd_bus_message* call, const std::string& marker, absl::Time ends_at, absl::Duration life) {
  const std::string calendar = absl::FormatTime("%Y-%m-%d %H:%M:%E3S UTC", ends_at, absl::UTCTimeZone());
  return sd_bus_message_append(call, "a(sv)", 5, "Description", "s", Description(marker).c_str(), "TimersMonotonic",
                               "a(st)", 1, "OnActiveSec", Microseconds(life), "TimersCalendar", "a(ss)", 1,
                               "OnCalendar", calendar.c_str(), "AccuracyUSec", "t", Microseconds(kAccuracy),
                               "RemainAfterElapse", "b", 0);
}

int AppendCommand(sd_bus_message* call, const std::vector<std::string>& command) {
  int result = sd_bus_message_open_container(call, 'r', "sv");
  if (result >= 0) result = sd_bus_message_append(call, "s", "ExecStart");
  if (result >= 0) result = sd_bus_message_open_container(call, 'v', "a(sasb)");
  if (result >= 0) result = sd_bus_message_open_container(call, 'a', "(sasb)");
  if (result >= 0) result = sd_bus_message_open_container(call, 'r', "sasb");
  if (result >= 0) result = sd_bus_message_append(call, "s", command.front().c_str());
  if (result >= 0) result = sd_bus_message_open_container(call, 'a', "s");
  for (const std::string& argument : command) {
    if (result >= 0) result = sd_bus_message_append(call, "s", argument.c_str());
  }
  if (result >= 0) result = sd_bus_message_close_container(call);
  if (result >= 0) result = sd_bus_message_append(call, "b", 0);
  for (int open = 0; open < 4; ++open) {
    if (result >= 0) result = sd_bus_message_close_container(call);
  }
  return result;
}

// The service that the timer starts: an auxiliary unit of the same job.
int AppendService(sd_bus_message* call, const std::string& marker, const std::vector<std::string>& command) {
  int result = sd_bus_message_open_container(call, 'a', "(sa(sv))");
  if (result >= 0) result = sd_bus_message_open_container(call, 'r', "sa(sv)");
  if (result >= 0) result = sd_bus_message_append(call, "s", absl::StrCat(marker, ".service").c_str());
  if (result >= 0) result = sd_bus_message_open_container(call, 'a', "(sv)");
  if (result >= 0) {
    result = sd_bus_message_append(call, "(sv)(sv)(sv)(sv)", "Description", "s", Description(marker).c_str(), "Type",
                                   "s", "oneshot", "CollectMode", "s", "inactive-or-failed", "TimeoutStartUSec", "t",
                                   Microseconds(kLongestSweep));
  }
  if (result >= 0) result = AppendCommand(call, command);
  for (int open = 0; open < 3; ++open) {
    if (result >= 0) result = sd_bus_message_close_container(call);
  }
  return result;
}

int SkipAnswer(sd_bus_message*) { return 0; }

std::string SweepTimerUnit(const std::string& marker) { return absl::StrCat(marker, ".timer"); }

}  // namespace

bool IsMarkerName(const std::string& name) {
  absl::string_view rest = name;
  if (!absl::ConsumePrefix(&rest, kNamePrefix) || rest.empty() || rest.size() > kLongestRest) return false;
  return std::all_of(rest.begin(), rest.end(),
                     [](char c) { return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-'; });
}

MarkerStore::MarkerStore(const std::string& state_dir) : directory_(absl::StrCat(state_dir, "/markers")) {}

absl::Status MarkerStore::Add(v1::MarkerRecord record) const {
  if (const absl::Status made = MakeDirectory(directory_); !made.ok()) return made;
  const absl::StatusOr<std::vector<std::string>> known = List();
  if (!known.ok()) return known.status();
  if (std::find(known->begin(), known->end(), record.marker()) != known->end()) {
    return absl::AlreadyExistsError(absl::StrCat("this host has created the marker ", record.marker(), " before"));
  }
  if (known->size() >= kMostMarkers) {
    return absl::ResourceExhaustedError(absl::StrCat("this host has ", known->size(),
                                                     " marker files that could not be removed yet; see ", directory_,
                                                     " for the list"));
  }
  record.set_schema(kStateSchema);
  return WriteJsonFile(PathOf(record.marker()), record);
}

absl::StatusOr<v1::MarkerRecord> MarkerStore::Read(const std::string& marker) const {
  v1::MarkerRecord record;
  const std::string path = PathOf(marker);
  if (const absl::Status read = ReadJsonFile(path, &record); !read.ok()) return read;
  if (record.marker() == marker && record.has_ends_at()) return record;
  return absl::DataLossError(
      absl::StrCat(path,
                   " is damaged or from another version (the marker name or expiry time is missing): follow "
                   "'A damaged state file' in /usr/share/doc/jettyfleet*/runbook.md"));
}

absl::StatusOr<std::vector<std::string>> MarkerStore::List() const {
  std::vector<std::string> markers;
  std::error_code error;
  for (const std::filesystem::path& path : PathsIn(directory_, &error)) {
    std::string marker = path.stem().string();
    // Anything else is a file in the writing, or nothing of ours.
    if (path.extension().string() == kSuffix && IsMarkerName(marker)) markers.push_back(std::move(marker));
  }
  if (error == std::errc::no_such_file_or_directory) return markers;
  if (error) return absl::UnavailableError(absl::StrCat("cannot read ", directory_, ": ", error.message()));
  std::sort(markers.begin(), markers.end());
  return markers;
}

absl::Status MarkerStore::Remove(const std::string& marker) const { return RemoveFile(PathOf(marker)); }

std::string MarkerStore::PathOf(const std::string& marker) const {
  return absl::StrCat(directory_, "/", marker, kSuffix);
}

absl::Status ArmSweepTimer(const OpenBus& open, const std::string& marker, absl::Time ends_at, absl::Duration life,
                           const std::vector<std::string>& command) {
  if (command.empty()) return absl::InvalidArgumentError("a timer needs a command to run");
  SystemBus bus(open);
  return bus.Call(
      kSystemdManagerPath, kSystemdManager, "StartTransientUnit",
      [&](sd_bus_message* call) {
        int result = sd_bus_message_append(call, "ss", SweepTimerUnit(marker).c_str(), "fail");
        if (result >= 0) result = AppendTimer(call, marker, ends_at, life);
        return result < 0 ? result : AppendService(call, marker, command);
      },
      SkipAnswer);
}

absl::Status DisarmSweepTimer(const OpenBus& open, const std::string& marker) {
  SystemBus bus(open);
  return bus.Call(
      kSystemdManagerPath, kSystemdManager, "StopUnit",
      // The timer only: its service may be what is running this.
      [&](sd_bus_message* call) {
        return sd_bus_message_append(call, "ss", SweepTimerUnit(marker).c_str(), "replace");
      },
      SkipAnswer);
}

}  // namespace jettyfleet
