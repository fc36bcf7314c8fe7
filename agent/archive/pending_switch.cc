#include "agent/archive/pending_switch.h"

#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "agent/archive/archive_acts.h"
#include "agent/json_file.h"
#include "common/file.h"
#include "proto/agent_state.pb.h"

namespace jettyfleet {
namespace {

constexpr char kDropIn[] =
    "# A jettyfleet rollout is changing files that this unit reads. An interrupted change is completed before "
    "the unit\n"
    "# starts. This file is removed when all the new files are in place.\n"
    "[Unit]\n"
    "Requires=jettyfleet-settle.service\n"
    "After=jettyfleet-settle.service\n";

std::string RecordsIn(const StagerPlaces& places) { return absl::StrCat(places.state_dir, "/switch"); }

struct LockedPart {
  std::string sha256;
  std::unique_ptr<ReleasePart> part;
};

// This waits for a process that is still busy with the switch, because that one holds the same locks.
absl::StatusOr<std::vector<LockedPart>> LockParts(const v1::SwitchArchive& act, const StagerPlaces& places) {
  std::vector<LockedPart> parts;
  for (PartRequest& part : PartsOfSwitch(act)) {
    // Other parts may be in place already, so it is too late to refuse.
    part.tree_rules.clear_refuse_to_leave_files();
    absl::StatusOr<std::unique_ptr<ReleasePart>> opened = OpenPart(part, places, SystemWrite(), /*create=*/false);
    if (!opened.ok()) return opened.status();
    if (absl::Status locked = (*opened)->Lock(); !locked.ok()) return locked;
    parts.push_back({part.sha256, *std::move(opened)});
  }
  return parts;
}

// The switch may have been interrupted before it had removed the previous release's compiled pages.
absl::Status RemoveMadeFilesOf(const ReleasePart& part, const std::string& unit_name, const StagerPlaces& places) {
  const std::vector<std::string> archives = part.NamesForJetty();
  if (archives.empty()) return absl::OkStatus();
  const absl::StatusOr<UnitState> unit = places.read_unit(unit_name);
  return unit.ok() ? RemoveMadeFiles(*unit, archives) : unit.status();
}

absl::Status Complete(const std::vector<LockedPart>& parts, const std::string& unit, const StagerPlaces& places) {
  for (const auto& [sha256, part] : parts) {
    // Putting a prepared part in place needs no disk space, and may already complete its switch.
    if (!part->IsAtomic()) {
      if (absl::Status put = part->Put(""); !put.ok()) return put;
    }
    const absl::StatusOr<std::string> in_place = part->HashInPlace();
    if (!in_place.ok()) return in_place.status();
    if (*in_place == sha256) continue;
    if (absl::Status ready = part->Prepare(*in_place); !ready.ok()) return ready;
    if (absl::Status removed = RemoveMadeFilesOf(*part, unit, places); !removed.ok()) return removed;
    if (absl::Status put = part->Put(*in_place); !put.ok()) return put;
  }
  return absl::OkStatus();
}

}  // namespace

PendingSwitch::PendingSwitch(const StagerPlaces& places, std::string unit, absl::Status (*reload)())
    : record_(absl::StrCat(RecordsIn(places), "/", unit, ".json")),
      drop_in_(absl::StrCat(places.units, "/", unit, ".service.d/jettyfleet-settle.conf")),
      reload_(reload) {}

absl::Status PendingSwitch::Arm(const v1::SwitchArchive& act) const {
  const bool was_armed = IsArmed();
  std::error_code error;
  const std::string folder = std::filesystem::path(drop_in_).parent_path().string();
  std::filesystem::create_directories(folder, error);
  if (error) return absl::UnavailableError(absl::StrCat(folder, ": ", error.message()));
  absl::Status armed = MakeDirectory(std::filesystem::path(record_).parent_path().string());
  v1::SwitchRecord record;
  record.set_schema(kStateSchema);
  *record.mutable_act() = act;
  if (armed.ok()) armed = WriteJsonFile(record_, record);
  if (armed.ok()) armed = ReplaceFile(drop_in_, kDropIn);
  if (armed.ok()) armed = SyncDirectoryOf(folder);
  if (armed.ok()) armed = reload_();
  if (!armed.ok() && !was_armed) Disarm().IgnoreError();
  return armed;
}

absl::Status PendingSwitch::RemoveDropIn() const {
  if (absl::Status removed = RemoveFile(drop_in_); !removed.ok()) return removed;
  // Others may have drop-ins there.
  rmdir(std::filesystem::path(drop_in_).parent_path().c_str());
  return reload_();
}

absl::Status PendingSwitch::Disarm() const {
  // The record last: without the drop-in nobody asks for it.
  if (absl::Status removed = RemoveDropIn(); !removed.ok()) return removed;
  return RemoveFile(record_);
}

bool PendingSwitch::IsArmed() const {
  const auto may_exist = [](const std::string& path) { return access(path.c_str(), F_OK) == 0 || errno != ENOENT; };
  return may_exist(record_) && may_exist(drop_in_);
}

absl::StatusOr<std::vector<v1::SwitchArchive>> PendingSwitches(const StagerPlaces& places) {
  std::vector<v1::SwitchArchive> pending;
  std::error_code error;
  const std::vector<std::filesystem::path> entries = PathsIn(RecordsIn(places), &error);
  if (error && error != std::errc::no_such_file_or_directory) {
    return absl::UnavailableError(absl::StrCat("cannot read ", RecordsIn(places), ": ", error.message()));
  }
  for (const std::filesystem::path& entry : entries) {
    if (entry.extension() != ".json" || !PendingSwitch(places, entry.stem(), ReloadUnits).IsArmed()) continue;
    v1::SwitchRecord record;
    if (absl::Status read = ReadJsonFile(entry.string(), &record); !read.ok()) return read;
    pending.push_back(std::move(*record.mutable_act()));
  }
  return pending;
}

absl::StatusOr<std::string> PendingDigest(const StagerPlaces& places, const std::string& target) {
  const absl::StatusOr<std::vector<v1::SwitchArchive>> pending = PendingSwitches(places);
  if (!pending.ok()) return pending.status();
  for (const v1::SwitchArchive& act : *pending) {
    for (const PartRequest& part : PartsOfSwitch(act)) {
      if (part.target == target) return part.sha256;
    }
  }
  return std::string();
}

absl::Status EndInterruptedSwitch(const v1::SwitchArchive& act, const UnitStateReader& unit_state,
                                  const StagerPlaces& places, absl::Status (*reload)()) {
  const absl::StatusOr<std::vector<LockedPart>> parts = LockParts(act, places);
  if (!parts.ok()) return parts.status();
  const PendingSwitch pending(places, act.unit(), reload);
  if (!pending.IsArmed()) return absl::OkStatus();
  // systemd may not have read the drop-in yet. Once it has, the unit cannot start while files are being changed.
  if (absl::Status reloaded = reload(); !reloaded.ok()) return reloaded;
  const absl::StatusOr<std::string> state = unit_state(act.unit());
  if (!state.ok()) return state.status();
  if (*state == "inactive" || *state == "failed") {
    if (absl::Status completed = Complete(*parts, act.unit(), places); !completed.ok()) return completed;
  } else {
    for (const LockedPart& locked : *parts) locked.part->Abandon();
  }
  return pending.Disarm();
}

absl::Status Settle(const StagerPlaces& places, absl::Status (*reload)()) {
  const absl::StatusOr<std::vector<v1::SwitchArchive>> pending = PendingSwitches(places);
  if (!pending.ok()) return pending.status();
  for (const v1::SwitchArchive& act : *pending) {
    const absl::StatusOr<std::vector<LockedPart>> parts = LockParts(act, places);
    if (!parts.ok()) return parts.status();
    const PendingSwitch armed(places, act.unit(), reload);
    if (!armed.IsArmed()) continue;
    if (absl::Status completed = Complete(*parts, act.unit(), places); !completed.ok()) return completed;
    if (absl::Status disarmed = armed.Disarm(); !disarmed.ok()) return disarmed;
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
