#include "coordinator/history/history_sweep.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kJustNow = absl::Hours(1);

}  // namespace

std::vector<std::string> KeptNoLonger(const std::vector<KeptOperation>& operations, const RetentionSettings& settings,
                                      absl::Time now, std::size_t most_at_once) {
  std::map<std::pair<std::string, KeptOperation::Kind>, const KeptOperation*> newest;
  for (const KeptOperation& operation : operations) newest[{operation.cluster, operation.kind}] = &operation;
  const absl::Time oldest_kept = now - absl::Hours(24) * settings.keep_days;
  std::vector<std::string> ids;
  for (const KeptOperation& operation : operations) {
    if (ids.size() >= most_at_once) break;
    if (!operation.ended || operation.last_at > now - kJustNow) continue;
    if (newest.at({operation.cluster, operation.kind}) == &operation) continue;
    const bool too_many = operations.size() - ids.size() > static_cast<std::size_t>(settings.keep_operations);
    if (too_many || operation.last_at < oldest_kept) ids.push_back(operation.id);
  }
  return ids;
}

absl::Time CountOn(absl::Time until, absl::Duration ago, absl::Time newest, absl::Time now) {
  constexpr int kCatchesUp = 24;
  return std::min(now, until == absl::InfinitePast() ? newest : until + kCatchesUp * ago);
}

absl::Time HistorySweep::Count(const std::vector<KeptOperation>& operations) {
  const absl::Time wall = clock_.WallNow();
  const absl::Duration monotonic = clock_.MonotonicNow();
  const absl::Duration ago = counted_at_.has_value() ? monotonic - *counted_at_ : absl::ZeroDuration();
  const absl::StatusOr<absl::Time> until = store_.CountedUntil();
  const absl::Time now =
      CountOn(until.value_or(absl::InfinitePast()), ago, operations.empty() ? wall : operations.back().last_at, wall);
  if (store_.SetCountedUntil(now).ok()) counted_at_ = monotonic;
  return now;
}

bool HistorySweep::SweepEvents(absl::Time now) {
  const absl::StatusOr<int> removed =
      store_.RemoveEvents(now - absl::Hours(24) * settings_.keep_days, kMostEventsAtOnce);
  if (!removed.ok()) {
    LogWarning(absl::StrCat("history: old events could not be removed: ", removed.status().message()));
  } else if (*removed > 0) {
    LogInfo(absl::StrCat("history: ", *removed, " events removed, older than ", settings_.keep_days, " days"));
  }
  return removed.ok() && *removed == kMostEventsAtOnce;
}

absl::Duration HistorySweep::Sweep() {
  const absl::StatusOr<std::vector<KeptOperation>> operations = store_.Operations();
  if (!operations.ok()) {
    LogWarning(
        absl::StrCat("history: the search for old operations failed: ", std::string(operations.status().message())));
    return kUsually;
  }
  const absl::Time now = Count(*operations);
  const absl::Duration again = SweepEvents(now) ? kSoon : kUsually;
  const std::vector<std::string> ids = KeptNoLonger(*operations, settings_, now, kMostAtOnce);
  if (ids.empty()) return again;
  if (const absl::Status removed = store_.Remove(ids); !removed.ok()) {
    LogWarning(
        absl::StrCat("history: ", ids.size(), " operations could not be removed: ", std::string(removed.message())));
    return kUsually;
  }
  LogInfo(absl::StrCat("history: ", ids.size(), " of ", operations->size(), " operations removed, ", ids.front(),
                       " to ", ids.back(), "; limits: ", settings_.keep_days, " days and ", settings_.keep_operations,
                       " operations"));
  return ids.size() == kMostAtOnce ? kSoon : again;
}

}  // namespace jettyfleet
