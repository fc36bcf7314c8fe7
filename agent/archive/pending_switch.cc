#include "agent/archive/pending_switch.h"

#include <unistd.h>

#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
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

absl::Status Complete(const v1::SwitchArchive& act, const StagerPlaces& places) {
  for (PartRequest& part : PartsOfSwitch(act)) {
    // Other parts may be in place already, so it is too late to refuse.
    part.tree_rules.clear_refuse_to_leave_files();
    absl::StatusOr<std::unique_ptr<ReleasePart>> opened = OpenPart(part, places, SystemWrite(), /*create=*/false);
    if (!opened.ok()) return opened.status();
    if (absl::Status locked = (*opened)->Lock(); !locked.ok()) return locked;
    // Putting a prepared part in place needs no disk space, and may already complete its switch.
    if (!(*opened)->IsAtomic()) {
      if (absl::Status put = (*opened)->Put(""); !put.ok()) return put;
    }
    const absl::StatusOr<std::string> in_place = (*opened)->HashInPlace();
    if (!in_place.ok()) return in_place.status();
    if (*in_place == part.sha256) continue;
    if (absl::Status ready = (*opened)->Prepare(*in_place); !ready.ok()) return ready;
    if (absl::Status put = (*opened)->Put(*in_place); !put.ok()) return put;
  }
  return absl::OkStatus();
}

}  // namespace

PendingSwitch::PendingSwitch(const StagerPlaces& places, std::string unit, absl::Status (*reload)())
    : record_(absl::StrCat(RecordsIn(places), "/", unit, ".json")),
      drop_in_(absl::StrCat(places.units, "/", unit, ".service.d/jettyfleet-settle.conf")),
      reload_(reload) {}

absl::Status PendingSwitch::Arm(const v1::SwitchArchive& act) const {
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
  if (!armed.ok()) Disarm().IgnoreError();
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

absl::StatusOr<std::vector<v1::SwitchArchive>> PendingSwitches(const StagerPlaces& places) {
  std::vector<v1::SwitchArchive> pending;
  std::error_code error;
  const std::vector<std::filesystem::path> entries = PathsIn(RecordsIn(places), &error);
  if (error && error != std::errc::no_such_file_or_directory) {
    return absl::UnavailableError(absl::StrCat("cannot read ", RecordsIn(places), ": ", error.message()));
  }
  for (const std::filesystem::path& entry : entries) {
    if (entry.extension() != ".json") continue;
    v1::SwitchRecord record;
    if (absl::Status read = ReadJsonFile(entry.string(), &record); !read.ok()) return read;
    pending.push_back(std::move(*record.mutable_act()));
  }
  return pending;
}

absl::Status Settle(const StagerPlaces& places, absl::Status (*reload)()) {
  const absl::StatusOr<std::vector<v1::SwitchArchive>> pending = PendingSwitches(places);
  if (!pending.ok()) return pending.status();
  for (const v1::SwitchArchive& act : *pending) {
    if (absl::Status completed = Complete(act, places); !completed.ok()) return completed;
    if (absl::Status disarmed = PendingSwitch(places, act.unit(), reload).Disarm(); !disarmed.ok()) return disarmed;
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
