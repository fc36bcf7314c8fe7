#include "agent/archive/release_part.h"

#include <unistd.h>

#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "agent/archive/linked_release.h"
#include "agent/archive/staging_area.h"
#include "agent/configuration/allowed_files.h"
#include "agent/guarded/credentials.h"
#include "agent/inspect/unit/unit_reader.h"
#include "agent/json_file.h"
#include "common/archive/release_kind.h"
#include "common/configuration/configuration_set.h"
#include "common/file.h"
#include "proto/agent_state.pb.h"

namespace jettyfleet {
namespace {

class ArchivePart final : public ReleasePart {
 public:
  ArchivePart(std::unique_ptr<StagingArea> area, std::string sha256, WriteCall write)
      : area_(std::move(area)), sha256_(std::move(sha256)), write_(std::move(write)) {}

  absl::Status Lock() override { return area_->has_directory() ? area_->Lock() : absl::OkStatus(); }
  absl::Status CheckAllowed() override { return absl::OkStatus(); }
  absl::StatusOr<std::string> HashInPlace() override { return area_->HashInPlace(); }

  absl::Status Prepare(const std::string& in_place) override {
    if (!area_->has_directory()) return absl::FailedPreconditionError("this node has not fetched the archive yet");
    const absl::StatusOr<std::string> staged = area_->HashStaged(sha256_);
    if (!staged.ok() && !absl::IsNotFound(staged.status())) return staged.status();
    if (!staged.ok() || *staged != sha256_) {
      if (absl::Status removed = area_->RemoveStaged(sha256_); !removed.ok()) return removed;
      return absl::FailedPreconditionError(absl::StrCat(sha256_, " has not been fetched to this node, or was damaged"));
    }
    if (!in_place.empty()) {
      if (absl::Status kept = area_->KeepInPlace(in_place, write_); !kept.ok()) return kept;
    }
    if (absl::Status ready = area_->MakeReady(sha256_, write_); !ready.ok()) return ready;
    return area_->PrepareSwitch(sha256_);
  }

  void Abandon() override { area_->AbandonSwitch(); }
  std::string NameForJetty() const override { return area_->NameForJetty(); }
  absl::Status Put(const std::string& in_place) override { return area_->DoSwitch(sha256_, in_place); }
  bool is_atomic() const override { return true; }

 private:
  const std::unique_ptr<StagingArea> area_;
  const std::string sha256_;
  const WriteCall write_;
};

class ConfigurationPart final : public ReleasePart {
 public:
  ConfigurationPart(DeployedConfiguration deployed, std::string sha256, UnitState unit, std::vector<std::string> below)
      : deployed_(std::move(deployed)), sha256_(std::move(sha256)), unit_(std::move(unit)), below_(std::move(below)) {}

  absl::Status Lock() override { return deployed_.store().Lock(); }

  absl::Status CheckAllowed() override {
    if (!unit_.facts.error().empty()) return absl::UnavailableError(unit_.facts.error());
    const absl::StatusOr<v1::ConfigurationSet> set = deployed_.store().Read(sha256_);
    if (!set.ok()) return set.status();
    const absl::StatusOr<v1::ConfigurationSet> rendered = deployed_.Rendered(*set);
    if (!rendered.ok()) return rendered.status();
    return jettyfleet::CheckAllowed(unit_, deployed_.store().target(), *rendered, below_);
  }

  absl::StatusOr<std::string> HashInPlace() override {
    const absl::StatusOr<v1::ConfigurationSet> next = deployed_.store().Read(sha256_);
    return deployed_.HashInPlace(next.ok() ? *next : v1::ConfigurationSet());
  }

  absl::Status Prepare(const std::string& /*in_place*/) override { return deployed_.Prepare(sha256_); }
  void Abandon() override { deployed_.Abandon(sha256_); }
  std::string NameForJetty() const override { return ""; }
  absl::Status Put(const std::string& /*in_place*/) override { return deployed_.Put(sha256_); }
  bool is_atomic() const override { return false; }

 private:
  DeployedConfiguration deployed_;
  const std::string sha256_;
  const UnitState unit_;
  const std::vector<std::string> below_;
};

constexpr char kDropIn[] =
    "# A jettyfleet rollout is changing files that this unit reads. An interrupted change is completed before "
    "the unit\n"
    "# starts. This file is removed when all the new files are in place.\n"
    "[Unit]\n"
    "Requires=jettyfleet-settle.service\n"
    "After=jettyfleet-settle.service\n";

std::string RecordsIn(const StagerPlaces& places) { return absl::StrCat(places.state_dir, "/switch"); }

absl::Status Complete(const v1::SwitchArchive& act, const StagerPlaces& places) {
  std::vector<v1::SwitchedPart> parts(act.also().begin(), act.also().end());
  v1::SwitchedPart first;
  first.set_target(act.target());
  first.set_kind(act.kind());
  first.set_sha256(act.sha256());
  parts.insert(parts.begin(), first);
  for (const v1::SwitchedPart& part : parts) {
    absl::StatusOr<std::unique_ptr<ReleasePart>> opened =
        OpenPart(part.target(), ReleaseKindOf(part), part.sha256(), act.place(), places, SystemWrite());
    if (!opened.ok()) return opened.status();
    if (absl::Status locked = (*opened)->Lock(); !locked.ok()) return locked;
    // What lies ready needs no space any more, and may be all.
    if (!(*opened)->is_atomic()) {
      if (absl::Status put = (*opened)->Put(""); !put.ok()) return put;
    }
    const absl::StatusOr<std::string> in_place = (*opened)->HashInPlace();
    if (!in_place.ok()) return in_place.status();
    if (*in_place == part.sha256()) continue;
    if (absl::Status ready = (*opened)->Prepare(*in_place); !ready.ok()) return ready;
    if (absl::Status put = (*opened)->Put(*in_place); !put.ok()) return put;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<ReleasePart>> OpenPart(const std::string& target, v1::ReleaseKind kind,
                                                      const std::string& sha256, const v1::ConfigurationPlace& place,
                                                      const StagerPlaces& places, const WriteCall& write) {
  if (absl::Status checked = CheckReleaseTarget(kind, target); !checked.ok()) return checked;
  if (IsLinkedRelease(kind, target)) return LinkedRelease::Open(target, kind, sha256, places);
  if (kind == v1::RELEASE_KIND_FILE) {
    absl::StatusOr<std::unique_ptr<StagingArea>> area = StagingArea::Open(target, places.releases, /*make=*/false);
    if (!area.ok()) return area.status();
    return std::make_unique<ArchivePart>(*std::move(area), sha256, write);
  }
  absl::StatusOr<ConfigurationStore> store = ConfigurationStore::Open(places.state_dir, target);
  if (!store.ok()) return store.status();
  UnitState unit = ReadUnit(place.unit());
  const absl::StatusOr<Credentials> user = CredentialsOf(unit.user, unit.group);
  return std::make_unique<ConfigurationPart>(
      DeployedConfiguration(*std::move(store), {place.node(), place.address()}, user.ok() ? user->group : 0), sha256,
      std::move(unit), places.configuration_below);
}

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
