#include "agent/act/maintain/maintenance_watch.h"

#include <sys/inotify.h>

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

// Packages say that a reboot is due at any time, by a file below /run, where much else happens.
constexpr absl::Duration kLookAgain = absl::Minutes(5);
constexpr absl::Duration kAccuracy = absl::Minutes(1);

bool Same(const google::protobuf::Message& a, const google::protobuf::Message& b) {
  return a.SerializeAsString() == b.SerializeAsString();
}

}  // namespace

MaintenanceWatch::MaintenanceWatch(Loop& loop, const Clock& clock, Paths paths,
                                   std::function<void(const v1::HostChange&)> on_change)
    : loop_(loop),
      clock_(clock),
      paths_(std::move(paths)),
      files_(paths_.state_dir),
      on_change_(std::move(on_change)) {}

void MaintenanceWatch::Start() {
  const int watched = sd_event_add_inotify(loop_.event(), source_.place(), paths_.state_dir.c_str(),
                                           IN_MOVED_TO | IN_ONLYDIR, &MaintenanceWatch::OnFile, this);
  if (watched < 0) LogWarning(absl::StrCat("cannot watch ", paths_.state_dir, ": errno ", -watched));
  Look();
}

void MaintenanceWatch::AddTo(v1::HostReport* report) const {
  if (!maintenance_.operation_id().empty()) *report->mutable_maintenance() = maintenance_;
  *report->mutable_patches() = patches_;
}

int MaintenanceWatch::OnFile(sd_event_source*, const inotify_event* event, void* watch) {
  if (event->len > 0 && std::string(event->name) == MaintenanceFiles::kRecordName) {
    static_cast<MaintenanceWatch*>(watch)->ReadRecord();
  }
  return 0;
}

void MaintenanceWatch::Look() {
  reboot_reason_ = WhyRebootIsDue(paths_.reboot);
  ReadRecord();
  timer_ = loop_.After(
      kLookAgain, [this] { Look(); }, kAccuracy);
}

void MaintenanceWatch::ReadRecord() {
  v1::HostChange change;
  const absl::StatusOr<v1::MaintenanceRecord> record = files_.Read();
  if (record.ok() && !Same(record->maintenance(), maintenance_)) {
    maintenance_ = record->maintenance();
    *change.mutable_maintenance() = maintenance_;
    if (IsOver(*record)) reboot_reason_ = WhyRebootIsDue(paths_.reboot);
  } else if (!record.ok() && !absl::IsNotFound(record.status())) {
    LogError(record.status().message());
  }
  v1::PatchFact patches = ReadPatches();
  if (!Same(patches, patches_)) {
    patches_ = std::move(patches);
    *change.mutable_patches() = patches_;
    *change.mutable_patches()->mutable_observed_at() = ToProto(clock_.WallNow());
  }
  if (change.has_maintenance() || change.has_patches()) on_change_(change);
}

v1::PatchFact MaintenanceWatch::ReadPatches() const {
  v1::PatchFact patches;
  std::optional<std::string> why = reboot_reason_;
  const bool told_by_task = maintenance_.reboot_due() == v1::ANSWER_YES &&
                            FromProto(maintenance_.ended_at()) > BootedAt(paths_.reboot.processes);
  if (!why.has_value() && told_by_task) why = maintenance_.reboot_reason();
  patches.set_reboot_due(why.has_value() ? v1::ANSWER_YES : v1::ANSWER_NO);
  patches.set_reboot_reason(why.value_or(""));
  const absl::Time patched = files_.PatchedAt();
  if (patched != absl::InfinitePast()) *patches.mutable_patched_at() = ToProto(patched);
  return patches;
}

}  // namespace jettyfleet
