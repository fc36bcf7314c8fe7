#include "agent/archive/archive_acts.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "agent/act/outcome.h"
#include "agent/archive/linked_release.h"
#include "agent/archive/release_part.h"
#include "agent/archive/staging_area.h"
#include "agent/inspect/unit/unit_reader.h"
#include "common/archive/archive_content.h"
#include "common/archive/archive_name.h"
#include "common/archive/release_kind.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

v1::ActionResult DoneMoving(uint64_t bytes, const std::string& in_place) {
  v1::ActionResult done = Done();
  done.mutable_archive()->set_moved_bytes(bytes);
  done.mutable_archive()->set_in_place_sha256(in_place);
  return done;
}

// Whether it is staged, and whole; damaged content is removed.
absl::StatusOr<bool> IsStaged(StagingArea& area, const std::string& sha256) {
  const absl::StatusOr<std::string> found = area.HashStaged(sha256);
  if (absl::IsNotFound(found.status())) return false;
  if (!found.ok()) return found.status();
  if (*found == sha256) return true;
  if (absl::Status removed = area.RemoveStaged(sha256); !removed.ok()) return removed;
  return false;
}

// The bytes that were moved.
absl::StatusOr<uint64_t> Fetch(StagingArea& area, const v1::StageArchive& act, Fetcher& fetcher, WriteCall write) {
  absl::StatusOr<std::unique_ptr<PartFile>> part = area.OpenPart(act.sha256(), std::move(write));
  if (!part.ok()) return part.status();
  const absl::Status room = area.kept().CheckRoom(act.size() - std::min(act.size(), (*part)->size()));
  absl::StatusOr<uint64_t> moved = room.ok() ? fetcher.Fetch(act.sha256(), act.size(), **part) : room;
  if (moved.ok()) {
    absl::Status published = area.Lock();
    if (published.ok()) published = area.Publish(**part, act.sha256());
    if (!published.ok()) moved = published;
  }
  // On a full disk nothing half made stays; after a break it is what the next attempt goes on from.
  if (absl::IsResourceExhausted(moved.status()) || absl::IsDataLoss(moved.status())) {
    if (absl::Status discarded = (*part)->Discard(); !discarded.ok()) return area.Told(discarded);
  }
  if (!moved.ok()) return area.Told(moved.status());
  return moved;
}

}  // namespace

v1::ActionResult NoLongerKept(const v1::StageArchive& act) {
  return Refused(absl::StrCat(act.sha256(), " is no longer stored for ", act.target(),
                              " on this node; push that archive and roll it out"));
}

v1::ActionResult StageArchive(const v1::StageArchive& act, Fetcher& fetcher, WriteCall write,
                              const StagedFor& staged_for, const StagerPlaces& places) {
  if (absl::Status checked = CheckArchiveTarget(act.target()); !checked.ok()) return Refused(checked);
  const bool kept_only = act.size() == 0;
  if (!IsSha256Hex(act.sha256())) return Refused("the archive's SHA-256 is not 64 lowercase hex digits");
  const absl::Status content = kept_only ? absl::OkStatus() : CheckArchiveContent(act.sha256(), act.size());
  if (!content.ok()) return Refused(content);
  if (IsLinkedRelease(act.kind(), act.target())) return StageLinkedRelease(act, fetcher, staged_for, places);
  const auto area = StagingArea::Open(act.target(), places.releases, /*make=*/true);
  if (!area.ok()) return Refused(area.status());
  if (!staged_for.operation.empty()) {
    const absl::Status own = (*area)->kept().CheckNotShared(staged_for.operation, staged_for.node);
    if (!own.ok()) return Refused(own);
  }
  absl::StatusOr<bool> there = IsStaged(**area, act.sha256());
  if (!there.ok()) return Failed(there.status());
  const absl::StatusOr<std::string> current = (*area)->HashInPlace();
  if (!current.ok()) return Failed(current.status());
  if (kept_only && !*there && *current != act.sha256()) return NoLongerKept(act);
  if (!current->empty()) {
    // Now, while there is time: a switch has little of it, and this may mean to copy.
    if (absl::Status kept = (*area)->KeepInPlace(*current, write); !kept.ok()) return Failed(kept);
  }
  absl::StatusOr<uint64_t> moved = 0;
  if (!*there && *current != act.sha256()) moved = Fetch(**area, act, fetcher, write);
  if (!moved.ok()) return Failed(moved.status());
  if (absl::Status locked = (*area)->Lock(); !locked.ok()) return Failed(locked);
  if (absl::Status ready = (*area)->MakeReady(act.sha256(), write); !ready.ok()) return Failed(ready);
  // Another may have switched meanwhile.
  const absl::StatusOr<std::string> now = (*area)->HashInPlace();
  if (!now.ok()) return Failed(now.status());
  if (absl::Status pruned = (*area)->Prune(act.sha256(), *now, act.keep()); !pruned.ok()) return Failed(pruned);
  return DoneMoving(*moved, *current);
}

v1::ActionResult DropStaged(const v1::DropStaged& act, const StagerPlaces& places) {
  if (absl::Status checked = CheckArchiveTarget(act.target()); !checked.ok()) return Refused(checked);
  if (!IsSha256Hex(act.sha256())) return Refused("the archive's SHA-256 is not 64 lowercase hex digits");
  if (IsLinkedRelease(act.kind(), act.target())) return DropLinkedRelease(act, places);
  const auto area = StagingArea::Open(act.target(), places.releases, /*make=*/false);
  if (absl::IsNotFound(area.status())) return Done();
  if (!area.ok()) return Refused(area.status());
  if (!(*area)->has_directory()) return Done();
  if (absl::Status locked = (*area)->Lock(); !locked.ok()) return Failed(locked);
  const absl::StatusOr<std::string> current = (*area)->HashInPlace();
  if (!current.ok()) return Failed(current.status());
  if (*current == act.sha256()) return Refused(absl::StrCat(act.sha256(), " is the deployed archive"));
  const absl::Status removed = (*area)->RemoveStaged(act.sha256());
  return removed.ok() ? Done() : Failed(removed);
}

namespace {

// Why it may not be done just now; OK otherwise.
absl::Status CheckMoment(const v1::SwitchArchive& act, const UnitStateReader& unit_state, const Clock& clock) {
  const absl::StatusOr<std::string> state = unit_state(act.unit());
  if (!state.ok()) {
    return absl::UnavailableError(
        absl::StrCat("cannot find out whether ", act.unit(), " is running: ", state.status().message()));
  }
  if (*state != "inactive" && *state != "failed") {
    return absl::FailedPreconditionError(
        absl::StrCat(act.unit(), " is ", *state, "; an archive is replaced only while its unit is stopped"));
  }
  if (!act.has_before() || clock.WallNow() >= FromProto(act.before())) {
    return absl::FailedPreconditionError("too late: the lease that keeps the unit stopped is about to expire");
  }
  return absl::OkStatus();
}

// One part on its way: what it is to be, and what it was when the act began.
struct Change {
  std::string target;
  std::string sha256;
  v1::ReleaseKind kind;
  std::unique_ptr<ReleasePart> part;
  std::string before;

  bool is_due() const { return before != sha256; }
};

std::vector<Change> ChangesOf(const v1::SwitchArchive& act) {
  std::vector<Change> changes;
  changes.push_back({.target = act.target(), .sha256 = act.sha256(), .kind = ReleaseKindOf(act)});
  for (const v1::SwitchedPart& part : act.also()) {
    changes.push_back({.target = part.target(), .sha256 = part.sha256(), .kind = ReleaseKindOf(part)});
  }
  return changes;
}

absl::Status Open(const v1::SwitchArchive& act, const StagerPlaces& places, const WriteCall& write, Change* change) {
  if (!IsSha256Hex(change->sha256)) {
    return absl::InvalidArgumentError("the archive's SHA-256 is not 64 lowercase hex digits");
  }
  absl::StatusOr<std::unique_ptr<ReleasePart>> part =
      OpenPart(change->target, change->kind, change->sha256, act.place(), places, write);
  if (!part.ok()) return part.status();
  change->part = *std::move(part);
  if (absl::Status locked = change->part->Lock(); !locked.ok()) return locked;
  absl::StatusOr<std::string> before = change->part->HashInPlace();
  if (!before.ok()) return before.status();
  change->before = *std::move(before);
  return absl::OkStatus();
}

// `in_place`: what each part is now, in their order.
v1::ActionResult With(v1::ActionResult result, const std::vector<Change>& changes,
                      const std::vector<std::string>& in_place) {
  const bool done = result.outcome() == v1::ActionResult::OUTCOME_DONE;
  v1::ArchiveOutcome& outcome = *result.mutable_archive();
  const auto previous = [done](const Change& change) { return done && change.is_due() ? change.before : ""; };
  outcome.set_in_place_sha256(in_place.front());
  outcome.set_previous_sha256(previous(changes.front()));
  for (std::size_t i = 1; i < changes.size(); ++i) {
    v1::PartOutcome* const part = outcome.add_also();
    part->set_target(changes[i].target);
    part->set_in_place_sha256(in_place[i]);
    part->set_previous_sha256(previous(changes[i]));
  }
  return result;
}

std::vector<std::string> Before(const std::vector<Change>& changes) {
  std::vector<std::string> before;
  for (const Change& change : changes) before.push_back(change.before);
  return before;
}

// What is in place afterwards, read anew.
v1::ActionResult ReadBack(const v1::SwitchArchive& act, const StagerPlaces& places, const std::vector<Change>& changes) {
  std::vector<std::string> in_place;
  std::string differs;
  for (const Change& change : changes) {
    const absl::StatusOr<std::unique_ptr<ReleasePart>> part =
        OpenPart(change.target, change.kind, change.sha256, act.place(), places, SystemWrite());
    if (!part.ok()) return Failed(part.status());
    const absl::StatusOr<std::string> found = (*part)->HashInPlace();
    if (!found.ok()) return Failed(found.status());
    in_place.push_back(*found);
    if (*found != change.sha256) differs = change.target;
  }
  return With(differs.empty() ? Done() : Failed(absl::StrCat(differs, " differs from the archive that was just deployed")),
              changes, in_place);
}

// Why not one of them has been changed; OK once all are ready.
absl::Status PrepareAll(const std::vector<Change>& changes) {
  for (const Change& change : changes) {
    if (!change.is_due()) continue;
    if (absl::Status allowed = change.part->CheckAllowed(); !allowed.ok()) return allowed;
    if (absl::Status ready = change.part->Prepare(change.before); !ready.ok()) return ready;
  }
  return absl::OkStatus();
}

// What the stopped unit would go on serving of the archives that are replaced.
absl::Status RemoveMade(const std::string& unit_name, const std::vector<Change>& changes) {
  std::vector<std::string> archives;
  for (const Change& change : changes) {
    if (change.is_due() && !change.part->NameForJetty().empty()) archives.push_back(change.part->NameForJetty());
  }
  if (archives.empty()) return absl::OkStatus();
  const UnitState unit = ReadUnit(unit_name);
  for (const std::string& archive : archives) {
    if (absl::Status removed = RemoveMadeFiles(unit, archive); !removed.ok()) return removed;
  }
  return absl::OkStatus();
}

}  // namespace

v1::ActionResult SwitchArchive(const v1::SwitchArchive& act, const UnitStateReader& unit_state, const Clock& clock,
                               const WriteCall& write, const StagerPlaces& places, absl::Status (*reload)()) {
  std::vector<Change> changes = ChangesOf(act);
  for (Change& change : changes) {
    if (absl::Status opened = Open(act, places, write, &change); !opened.ok()) return Refused(opened);
  }
  const auto due = std::count_if(changes.begin(), changes.end(), [](const Change& change) { return change.is_due(); });
  // The answer to one that was done and not heard.
  if (due == 0) return With(Done(), changes, Before(changes));
  const auto refuse = [&changes](const absl::Status& why) {
    for (const Change& change : changes) {
      if (change.is_due()) change.part->Abandon();
    }
    return With(Refused(why), changes, Before(changes));
  };
  if (absl::Status ready = PrepareAll(changes); !ready.ok()) return refuse(ready);
  const bool at_once = due == 1 && std::all_of(changes.begin(), changes.end(), [](const Change& change) {
                         return !change.is_due() || change.part->is_atomic();
                       });
  const PendingSwitch pending(places, act.unit(), reload);
  if (!at_once) {
    if (absl::Status armed = pending.Arm(act); !armed.ok()) return refuse(armed);
  }
  // Asked twice: nothing is removed while Jetty runs, and nothing takes time between this and the first rename.
  absl::Status moment = CheckMoment(act, unit_state, clock);
  if (moment.ok()) moment = RemoveMade(act.unit(), changes);
  if (moment.ok()) moment = CheckMoment(act, unit_state, clock);
  if (!moment.ok()) {
    const absl::Status disarmed = at_once ? absl::OkStatus() : pending.Disarm();
    return refuse(disarmed.ok() ? moment : disarmed);
  }
  for (const Change& change : changes) {
    if (!change.is_due()) continue;
    if (absl::Status put = change.part->Put(change.before); !put.ok()) return Failed(put);
  }
  if (!at_once) {
    if (absl::Status disarmed = pending.Disarm(); !disarmed.ok()) return Failed(disarmed);
  }
  for (Change& change : changes) change.part.reset();  // and the locks
  return ReadBack(act, places, changes);
}

}  // namespace jettyfleet
