#include "agent/archive/archive_acts.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/act/outcome.h"
#include "agent/inspect/digest/tree_digest.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

constexpr int kMaxRemarks = 40;
constexpr std::size_t kMaxRemarkBytes = 2000;
// A switch stops removing old releases when it has run for this long, which is half of what the coordinator allows.
constexpr absl::Duration kRemovalsEndAfter = absl::Seconds(15);

absl::Status CheckDeadline(const v1::SwitchArchive& act, const Clock& clock) {
  if (act.has_before() && clock.WallNow() < FromProto(act.before())) return absl::OkStatus();
  return absl::FailedPreconditionError("too late: the lease that keeps the unit stopped is about to expire");
}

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
  return CheckDeadline(act, clock);
}

// One part on its way: what it is to be, and what it was when the act began.
struct Change : PartRequest {
  std::unique_ptr<ReleasePart> part;
  std::string before;
  // This is true if the node has never had the release in place.
  bool is_new = false;

  bool is_due() const { return before != sha256; }
};

absl::Status Open(const StagerPlaces& places, const WriteCall& write, Change* change) {
  absl::StatusOr<std::unique_ptr<ReleasePart>> part = OpenPart(*change, places, write, /*create=*/false);
  if (!part.ok()) return part.status();
  change->part = *std::move(part);
  if (absl::Status locked = change->part->Lock(); !locked.ok()) return locked;
  // The instance has been stopped, so it does not take this space before the switch can.
  if (const KeptDirectory* const kept = change->part->kept()) kept->ReleaseReserveIfDiskIsFull();
  absl::StatusOr<std::string> before = change->part->HashInPlace();
  if (!before.ok()) return before.status();
  change->before = *std::move(before);
  change->is_new = change->part->kept() != nullptr && change->part->kept()->IsOnlyStaged(change->sha256);
  return absl::OkStatus();
}

std::vector<std::string> RemarksOf(const std::vector<Change>& changes) {
  std::vector<std::string> remarks;
  for (const Change& change : changes) absl::c_copy(change.part->remarks(), std::back_inserter(remarks));
  return remarks;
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
v1::ActionResult ReadBack(const StagerPlaces& places, const std::vector<Change>& changes) {
  std::vector<std::string> in_place;
  std::string differs;
  for (const Change& change : changes) {
    const absl::StatusOr<std::unique_ptr<ReleasePart>> part = OpenPart(change, places, SystemWrite(), /*create=*/false);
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
absl::Status RemoveMade(const std::string& unit_name, const std::vector<Change>& changes, const StagerPlaces& places) {
  std::vector<std::string> archives;
  for (const Change& change : changes) {
    if (change.is_due()) absl::c_copy(change.part->NamesForJetty(), std::back_inserter(archives));
  }
  if (archives.empty()) return absl::OkStatus();
  const absl::StatusOr<UnitState> unit = places.read_unit(unit_name);
  if (unit.ok()) return RemoveMadeFiles(*unit, archives);
  return absl::UnavailableError(absl::StrCat("cannot find Jetty's files for the previous release: ",
                                             unit.status().message(), "; try again when systemd answers"));
}

std::set<std::string> TargetsOf(const v1::SwitchArchive& act) {
  std::set<std::string> targets;
  for (const PartRequest& part : PartsOfSwitch(act)) targets.insert(part.target);
  return targets;
}

v1::ActionResult SwitchParts(const v1::SwitchArchive& act, const UnitStateReader& unit_state, const Clock& clock,
                             const WriteCall& write, const StagerPlaces& places, absl::Status (*reload)()) {
  const absl::Time removal_deadline = absl::Now() + kRemovalsEndAfter;
  std::vector<Change> changes;
  for (PartRequest& request : PartsOfSwitch(act)) {
    changes.push_back({std::move(request)});
    if (absl::Status opened = Open(places, write, &changes.back()); !opened.ok()) return Refused(opened);
  }
  const auto due = std::count_if(changes.begin(), changes.end(), [](const Change& change) { return change.is_due(); });
  const PendingSwitch pending(places, act.unit(), reload);
  // The files may be a mixture then, so the unit has to stay unable to start until this switch is done.
  const bool replaces_interrupted = pending.IsArmed();
  // The answer to one that was done and not heard.
  if (due == 0) {
    const absl::Status disarmed = replaces_interrupted ? pending.Disarm() : absl::OkStatus();
    return disarmed.ok() ? With(Done(), changes, Before(changes)) : Failed(disarmed);
  }
  // A request that is late from the start prepares nothing.
  if (const absl::Status in_time = CheckDeadline(act, clock); !in_time.ok()) {
    return With(Refused(in_time), changes, Before(changes));
  }
  const auto refuse = [&changes](const absl::Status& why) {
    for (const Change& change : changes) {
      if (change.is_due()) change.part->Abandon();
    }
    v1::ActionResult refused = With(Refused(why), changes, Before(changes));
    AddRemarks(RemarksOf(changes), &refused);
    return refused;
  };
  if (absl::Status ready = PrepareAll(changes); !ready.ok()) return refuse(ready);
  const bool at_once = due == 1 && !replaces_interrupted && absl::c_all_of(changes, [](const Change& change) {
                         return !change.is_due() || change.part->IsAtomic();
                       });
  if (!at_once) {
    if (absl::Status armed = pending.Arm(act); !armed.ok()) return refuse(armed);
  }
  // Asked twice: nothing is removed while Jetty runs, and nothing takes time between this and the first rename.
  absl::Status moment = CheckMoment(act, unit_state, clock);
  if (moment.ok()) moment = RemoveMade(act.unit(), changes, places);
  if (moment.ok()) moment = CheckMoment(act, unit_state, clock);
  if (!moment.ok()) {
    const absl::Status disarmed = at_once || replaces_interrupted ? absl::OkStatus() : pending.Disarm();
    return refuse(disarmed.ok() ? moment : disarmed);
  }
  for (const Change& change : changes) {
    if (!change.is_due()) continue;
    change.part->kept()->ClearOnlyStaged(change.before);
    change.part->kept()->ClearOnlyStaged(change.sha256);
    if (absl::Status put = change.part->Put(change.before); !put.ok()) return Failed(put);
  }
  if (!at_once) {
    if (absl::Status disarmed = pending.Disarm(); !disarmed.ok()) return Failed(disarmed);
  }
  std::vector<std::string> remarks = RemarksOf(changes);
  for (const Change& change : changes) {
    // A rollback is urgent, and adds no release to the disk.
    if (!change.is_due() || !change.is_new) continue;
    const RemovalScope scope = {.includes_served = true, .deadline = removal_deadline};
    absl::c_copy(change.part->FinishRemovals(scope), std::back_inserter(remarks));
  }
  for (Change& change : changes) change.part.reset();  // and the locks
  v1::ActionResult result = ReadBack(places, changes);
  AddRemarks(remarks, &result);
  return result;
}

}  // namespace

void AddRemarks(const std::vector<std::string>& lines, v1::ActionResult* result) {
  for (const std::string& line : lines) {
    const std::string remark = ShownName(line.substr(0, kMaxRemarkBytes));
    const auto& remarks = result->archive().remarks();
    if (remarks.size() == kMaxRemarks || absl::c_linear_search(remarks, remark)) continue;
    result->mutable_archive()->add_remarks(remark);
  }
}

v1::ActionResult SwitchArchive(const v1::SwitchArchive& act, const UnitStateReader& unit_state, const Clock& clock,
                               const WriteCall& write, const StagerPlaces& places, absl::Status (*reload)()) {
  const absl::StatusOr<std::vector<v1::SwitchArchive>> pending = PendingSwitches(places);
  if (!pending.ok()) return Failed(pending.status());
  const std::set<std::string> targets = TargetsOf(act);
  std::string problem;
  for (const v1::SwitchArchive& interrupted : *pending) {
    const std::set<std::string> its_targets = TargetsOf(interrupted);
    const bool is_same_unit = interrupted.unit() == act.unit();
    if (!is_same_unit && absl::c_find_first_of(targets, its_targets) == targets.end()) continue;
    const absl::Status ended = EndInterruptedSwitch(interrupted, unit_state, places, reload);
    if (ended.ok()) continue;
    problem = absl::StrCat("an interrupted switch of ", interrupted.target(), " cannot be completed: ", ended.message(),
                           "; ", interrupted.unit(), " will not start until that is repaired or rolled back");
    if (!is_same_unit || !absl::c_includes(targets, its_targets) || !CheckDeadline(act, clock).ok()) {
      return Failed(problem);
    }
  }
  const v1::ActionResult result = SwitchParts(act, unit_state, clock, write, places, reload);
  // A refusal would tell the coordinator that the node keeps the release that it had.
  const bool is_unresolved = !problem.empty() && result.outcome() == v1::ActionResult::OUTCOME_REFUSED;
  return is_unresolved ? Failed(absl::StrCat(result.message(), "; ", problem)) : result;
}

}  // namespace jettyfleet
