#include "coordinator/server/wave/wave_store.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "common/earlier_formats.h"
#include "common/proto_time.h"
#include "coordinator/journal/wave_notes.h"

namespace jettyfleet {
namespace {

constexpr char kPlanned[] = "waves-planned/";
constexpr char kChanged[] = "waves-changed/";
constexpr std::size_t kMostKept = 100;

absl::Status Damaged(const std::string& id) {
  return absl::DataLossError(absl::StrCat("the stored state of ", id, " cannot be read"));
}

}  // namespace

absl::StatusOr<std::vector<v1::FleetOperation>> WaveStore::Heads() const {
  const auto notes = notes_.All(kWaveHeadNotes);
  if (!notes.ok()) return notes.status();
  std::vector<v1::FleetOperation> heads;
  for (const auto& [id, value] : *notes) {
    if (!heads.emplace_back().ParseFromString(value)) return Damaged(id);
  }
  std::stable_sort(heads.begin(), heads.end(),
                   [](const auto& a, const auto& b) { return FromProto(a.began_at()) < FromProto(b.began_at()); });
  return heads;
}

absl::StatusOr<v1::FleetOperation> WaveStore::Find(const std::string& id) const {
  v1::FleetOperation operation;
  const auto head = notes_.Get(kWaveHeadNotes + id);
  if (!head.ok()) return head.status();
  const auto planned = notes_.Get(kPlanned + id);
  if (!planned.ok()) return planned.status();
  if (!head->has_value() || !planned->has_value()) {
    return absl::NotFoundError(absl::StrCat("unknown operation ", id, "; see 'jettyfleet rollout list'"));
  }
  v1::FleetOperation parts;
  if (!operation.ParseFromString(**head) || !parts.ParseFromString(**planned)) return Damaged(id);
  operation.mutable_parts()->Swap(parts.mutable_parts());
  const auto changed = notes_.All(absl::StrCat(kChanged, id, "/"));
  if (!changed.ok()) return changed.status();
  for (const auto& [place, value] : *changed) {
    int part = 0;
    if (!absl::SimpleAtoi(place, &part) || part < 0 || part >= operation.parts_size() ||
        !operation.mutable_parts(part)->ParseFromString(value)) {
      return Damaged(id);
    }
    AddMissingFields(operation.mutable_parts(part));
  }
  return operation;
}

absl::Status WaveStore::PutHead(const v1::FleetOperation& operation) {
  v1::FleetOperation head = operation;
  head.clear_parts();
  return notes_.Put(absl::StrCat(kWaveHeadNotes, operation.id()), head.SerializeAsString());
}

absl::Status WaveStore::Begin(const v1::FleetOperation& operation) {
  const absl::StatusOr<std::vector<v1::FleetOperation>> heads = Heads();
  if (!heads.ok()) return heads.status();
  std::size_t kept = heads->size();
  for (const v1::FleetOperation& head : *heads) {
    if (kept < kMostKept) break;
    if (!head.has_ended_at()) continue;
    if (const absl::Status forgotten = Forget(head.id()); !forgotten.ok()) return forgotten;
    --kept;
  }
  v1::FleetOperation parts;
  *parts.mutable_parts() = operation.parts();
  // The head last: without it there is nothing.
  const absl::Status planned = notes_.Put(absl::StrCat(kPlanned, operation.id()), parts.SerializeAsString());
  return planned.ok() ? PutHead(operation) : planned;
}

absl::Status WaveStore::Forget(const std::string& id) {
  for (const std::string& key : {absl::StrCat(kWaveHeadNotes, id), absl::StrCat(kPlanned, id)}) {
    if (const absl::Status removed = notes_.Remove(key); !removed.ok()) return removed;
  }
  return notes_.RemoveAll(absl::StrCat(kChanged, id, "/"));
}

absl::Status WaveStore::Keep(FleetRun* run) {
  const v1::FleetOperation& operation = run->operation();
  const bool all = unwritten_.contains(operation.id());
  const bool head = run->TakeChanged() || all;
  std::set<int> parts = run->TakeChangedParts();
  for (int i = 0; all && i < operation.parts_size(); ++i) parts.insert(i);
  unwritten_.insert(operation.id());
  for (const int part : parts) {
    const std::string key = absl::StrCat(kChanged, operation.id(), "/", part);
    const absl::Status kept = notes_.Put(key, operation.parts(part).SerializeAsString());
    if (!kept.ok()) return kept;
  }
  if (head) {
    if (const absl::Status kept = PutHead(operation); !kept.ok()) return kept;
  }
  unwritten_.erase(operation.id());
  return absl::OkStatus();
}

}  // namespace jettyfleet
