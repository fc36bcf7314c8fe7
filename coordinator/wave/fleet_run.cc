#include "coordinator/wave/fleet_run.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "common/description/label.h"
#include "common/hints.h"
#include "common/operation_name.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

// How many of `all` are to have been in a wave once this one is over.
absl::StatusOr<std::size_t> SoFar(const std::string& wave, std::size_t all) {
  absl::string_view digits = wave;
  const bool percent = absl::ConsumeSuffix(&digits, "%");
  uint32_t number = 0;
  const bool read = !digits.empty() && std::all_of(digits.begin(), digits.end(), absl::ascii_isdigit) &&
                    absl::SimpleAtoi(digits, &number);
  if (!read || number == 0 || (percent && number > 100)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "wave '", wave,
        "' is not valid; give a number of clusters (5), a percentage of all clusters (10%) or a label (ring=early)"));
  }
  // Rounded up: the smallest share is one cluster.
  return percent ? (all * number + 99) / 100 : std::min<std::size_t>(number, all);
}

// A cluster that is not healthy for less has not lost what it got.
constexpr absl::Duration kTroubleCounts = absl::Minutes(1);
constexpr absl::Duration kBeginAgain = absl::Seconds(30);
constexpr uint32_t kUsualAtOnce = 10;
constexpr uint32_t kUsualMaxFailed = 1;
constexpr std::size_t kMostNamed = 5;
constexpr absl::string_view kWatchedLonger = "watched for longer, because its health is unknown: ";

// Either says nothing of what was to be given to the cluster.
bool WasStopped(const v1::FleetPart& part) {
  return part.state() == v1::OPERATION_STATE_ABORTED || part.state() == v1::OPERATION_STATE_REFUSED;
}

bool HasFailed(const v1::FleetPart& part) { return part.state() == v1::OPERATION_STATE_FAILED || WasStopped(part); }

std::string Clusters(std::size_t number) { return absl::StrCat(number, number == 1 ? " cluster" : " clusters"); }

}  // namespace

absl::StatusOr<std::vector<std::vector<std::string>>> SplitIntoWaves(
    const std::vector<const v1::ClusterDescription*>& clusters, const std::vector<std::string>& waves) {
  std::vector<const v1::ClusterDescription*> left = clusters;
  std::vector<std::vector<std::string>> split;
  std::size_t asked_before = 0;
  const auto take = [&](const auto& wanted) {
    std::vector<std::string> wave;
    std::erase_if(left, [&](const v1::ClusterDescription* cluster) {
      if (!wanted(*cluster)) return false;
      wave.push_back(cluster->cluster());
      return true;
    });
    if (!wave.empty()) split.push_back(std::move(wave));
  };
  if (waves.empty()) take([](const auto&) { return true; });
  for (const std::string& wave : waves) {
    if (absl::StrContains(wave, '=')) {
      const auto terms = ParseSelector(wave);
      if (!terms.ok()) return absl::InvalidArgumentError(absl::StrCat("wave '", wave, "': ", terms.status().message()));
      take([&terms](const v1::ClusterDescription& cluster) { return Matches(*terms, cluster); });
      continue;
    }
    const absl::StatusOr<std::size_t> so_far = SoFar(wave, clusters.size());
    if (!so_far.ok()) return so_far.status();
    if (*so_far < asked_before) {
      return absl::InvalidArgumentError(absl::StrCat(
          "wave '", wave,
          "' is smaller than an earlier one; each number includes the clusters of earlier waves, as in 1,10%,100%"));
    }
    asked_before = *so_far;
    const std::size_t done = clusters.size() - left.size();
    std::size_t more = *so_far > done ? *so_far - done : 0;
    take([&more](const auto&) { return more > 0 && more-- > 0; });
  }
  return split;
}

v1::FleetOperation NewFleetOperation(const std::string& id, const v1::FleetSpec& spec,
                                     const std::vector<std::vector<std::string>>& waves, absl::Time now) {
  v1::FleetOperation operation;
  operation.set_id(id);
  *operation.mutable_spec() = spec;
  if (spec.max_failed() == 0) operation.mutable_spec()->set_max_failed(kUsualMaxFailed);
  if (spec.at_once() == 0) operation.mutable_spec()->set_at_once(kUsualAtOnce);
  operation.set_state(v1::OPERATION_STATE_RUNNING);
  *operation.mutable_began_at() = ToProto(now);
  operation.set_wave(1);
  operation.set_waves(static_cast<uint32_t>(waves.size()));
  for (uint32_t wave = 1; wave <= waves.size(); ++wave) {
    for (const std::string& cluster : waves[wave - 1]) {
      v1::FleetPart& part = *operation.add_parts();
      part.set_cluster(cluster);
      part.set_wave(wave);
    }
  }
  return operation;
}

v1::FleetOperation TakingBack(const v1::FleetOperation& operation, const std::string& id, absl::Time now) {
  v1::FleetSpec spec = operation.spec();
  spec.clear_waves();
  spec.clear_bake();
  spec.set_take_back(false);
  spec.set_rolls_back(operation.id());
  std::vector<std::string> clusters;
  std::map<std::string, std::string> rollouts;
  for (int i = operation.parts_size() - 1; i >= 0; --i) {
    const v1::FleetPart& part = operation.parts(i);
    if (part.operation_id().empty()) continue;
    clusters.push_back(part.cluster());
    rollouts[part.cluster()] = part.operation_id();
  }
  v1::FleetOperation back = NewFleetOperation(id, spec, {clusters}, now);
  for (v1::FleetPart& part : *back.mutable_parts()) part.set_rolls_back(rollouts[part.cluster()]);
  return back;
}

FleetRun::Tally FleetRun::Count() const {
  Tally tally;
  for (const v1::FleetPart& part : operation_.parts()) {
    const bool running = part.state() == v1::OPERATION_STATE_RUNNING;
    tally.running += running;
    tally.failed += part.state() == v1::OPERATION_STATE_FAILED;
    tally.not_passed += HasFailed(part);
    if (part.wave() != operation_.wave()) continue;
    tally.running_in_wave += running;
    tally.waiting_in_wave += part.state() == v1::OPERATION_STATE_UNSPECIFIED;
  }
  tally.not_passed -= std::min(tally.not_passed, operation_.accepted());
  return tally;
}

void FleetRun::Set(int part, v1::OperationState state, const std::string& detail) {
  v1::FleetPart& changed = *operation_.mutable_parts(part);
  if (changed.state() == state && changed.detail() == detail) return;
  changed.set_state(state);
  changed.set_detail(detail);
  changed.clear_is_watched_longer();
  changed_parts_.insert(part);
}

std::string FleetRun::Named(bool (*is_meant)(const v1::FleetPart& part)) const {
  std::vector<std::string> clusters;
  for (const v1::FleetPart& part : operation_.parts()) {
    if (is_meant(part)) clusters.push_back(part.cluster());
  }
  const std::size_t named = std::min(clusters.size(), kMostNamed);
  const std::string more = clusters.size() > named ? absl::StrCat(" and ", clusters.size() - named, " more") : "";
  clusters.resize(named);
  return absl::StrCat(absl::StrJoin(clusters, ", "), more);
}

std::string FleetRun::WhyStopped(const Tally& tally) const {
  if (!operation_.aborted_by().empty()) return absl::StrCat("aborted by ", operation_.aborted_by());
  const uint32_t failed = operation_.spec().take_back() ? tally.failed : tally.not_passed;
  if (takes_back() || failed < operation_.spec().max_failed()) return "";
  return absl::StrCat(Clusters(failed), " failed, which is the limit: ", Named(HasFailed));
}

bool FleetRun::WaitsForPeople(const Tally& tally) const {
  return !takes_back() && tally.not_passed >= operation_.spec().max_failed();
}

std::vector<v1::FleetPart> FleetRun::Step(const Look& look, const NewId& new_id, absl::Time now) {
  while (!ended()) {
    const Tally tally = Count();
    if (const std::string stopped = WhyStopped(tally); !stopped.empty()) {
      if (tally.running > 0) return {};
      operation_.set_stopped_at_failures(operation_.aborted_by().empty());
      End(operation_.aborted_by().empty() ? v1::OPERATION_STATE_FAILED : v1::OPERATION_STATE_ABORTED, stopped, now);
      return {};
    }
    if (!operation_.paused_by().empty()) return {};
    if (WaitsForPeople(tally)) {
      Pause(absl::StrCat("jettyfleet: the rollout was refused or aborted on ", Named(WasStopped),
                         "; the archive was not the cause, so nothing is rolled back"));
      calls_people_ = true;
      news_.push_back(absl::StrCat(operation_.id(), " is paused by ", operation_.paused_by(), "; '",
                                   ResumeByIdCommand(operation_.id()),
                                   "' retries the clusters on which the rollout was refused"));
      return {};
    }
    if (tally.waiting_in_wave > 0) return BeginMore(tally, look, new_id, now);
    if (tally.running_in_wave > 0) return {};
    if (!operation_.has_wave_passed_at()) {
      *operation_.mutable_wave_passed_at() = ToProto(now);
      changed_ = true;
    }
    if (!HasHeld(look, now)) {
      // A cluster that is lost meanwhile may have been the last that may fail.
      if (WhyStopped(Count()).empty()) return {};
      continue;
    }
    if (operation_.wave() >= operation_.waves()) {
      const std::string failed = Named(HasFailed);
      End(failed.empty() ? v1::OPERATION_STATE_PASSED : v1::OPERATION_STATE_FAILED,
          failed.empty() ? "" : absl::StrCat("all clusters were processed; these did not pass: ", failed), now);
      return {};
    }
    operation_.set_wave(operation_.wave() + 1);
    operation_.clear_wave_passed_at();
    watched_at_ = absl::InfinitePast();
    unwatched_ = absl::ZeroDuration();
    changed_ = true;
    news_.push_back(absl::StrCat(operation_.id(), ": wave ", operation_.wave(), " of ", operation_.waves(),
                                 " begins: ", Clusters(Count().waiting_in_wave)));
  }
  return {};
}

std::vector<v1::FleetPart> FleetRun::BeginMore(const Tally& tally, const Look& look, const NewId& new_id,
                                               absl::Time now) {
  uint32_t most = operation_.spec().at_once();
  // No more are at risk than may still fail.
  if (!takes_back()) most = std::min(most, operation_.spec().max_failed() - tally.not_passed);
  std::vector<v1::FleetPart> begin;
  for (int i = 0; i < operation_.parts_size() && tally.running + begin.size() < most; ++i) {
    v1::FleetPart& part = *operation_.mutable_parts(i);
    if (part.wave() != operation_.wave() || part.state() != v1::OPERATION_STATE_UNSPECIFIED) continue;
    const auto again = again_at_.find(part.cluster());
    if (again != again_at_.end() && now < again->second) continue;
    const ClusterNow seen = look(part.cluster());
    // A blackout prevents new changes. It must not keep a bad release in service.
    if ((!seen.blackout.empty() && !takes_back()) || !seen.holder.empty()) {
      Set(i, part.state(),
          seen.holder.empty() ? seen.blackout
                              : absl::StrCat(OperationKindOf(seen.holder), " ", seen.holder, " is using the cluster"));
      continue;
    }
    part.set_operation_id(new_id());
    Set(i, v1::OPERATION_STATE_RUNNING, "");
    begin.push_back(part);
  }
  return begin;
}

void FleetRun::WatchLonger(int part, const std::string& trouble, absl::Time now) {
  const std::string& cluster = operation_.parts(part).cluster();
  if (now - unknown_since_.emplace(cluster, now).first->second < kTroubleCounts) return;
  if (operation_.parts(part).is_watched_longer()) return;
  Set(part, v1::OPERATION_STATE_PASSED, absl::StrCat(kWatchedLonger, trouble));
  operation_.mutable_parts(part)->set_is_watched_longer(true);
  news_.push_back(absl::StrCat(operation_.id(), ": wave ", operation_.wave(), " is ", kWatchedLonger, "cluster ",
                               cluster, ": ", trouble));
}

bool FleetRun::HasHeld(const Look& look, absl::Time now) {
  if (takes_back()) return true;
  bool healthy = true;
  for (int i = 0; i < operation_.parts_size(); ++i) {
    const v1::FleetPart& part = operation_.parts(i);
    if (part.wave() != operation_.wave() || part.state() != v1::OPERATION_STATE_PASSED) continue;
    const ClusterNow seen = look(part.cluster());
    // What another operation does to it is no trouble, but hides whether there is any.
    const bool is_known = seen.holder.empty() && (seen.trouble.empty() || seen.is_lost);
    if (is_known) unknown_since_.erase(part.cluster());
    if (is_known && part.is_watched_longer()) Set(i, part.state(), "");
    if (!is_known || seen.trouble.empty()) trouble_since_.erase(part.cluster());
    healthy = healthy && is_known && seen.trouble.empty();
    if (!is_known && seen.holder.empty()) WatchLonger(i, seen.trouble, now);
    if (!is_known || seen.trouble.empty()) continue;
    if (now - trouble_since_.emplace(part.cluster(), now).first->second < kTroubleCounts) continue;
    Set(i, v1::OPERATION_STATE_FAILED, absl::StrCat("passed, but is no longer healthy: ", seen.trouble));
  }
  if (!healthy && watched_at_ != absl::InfinitePast()) unwatched_ += now - watched_at_;
  watched_at_ = now;
  return healthy && now - FromProto(operation_.wave_passed_at()) - unwatched_ >= FromProto(operation_.spec().bake());
}

void FleetRun::End(v1::OperationState state, const std::string& reason, absl::Time now) {
  operation_.set_state(state);
  operation_.set_reason(reason);
  *operation_.mutable_ended_at() = ToProto(now);
  operation_.clear_paused_by();
  changed_ = true;
}

void FleetRun::NotBegun(const std::string& cluster, const std::string& reason, bool again, absl::Time now) {
  for (int i = 0; i < operation_.parts_size(); ++i) {
    v1::FleetPart& part = *operation_.mutable_parts(i);
    if (part.cluster() != cluster || part.state() != v1::OPERATION_STATE_RUNNING) continue;
    part.clear_operation_id();
    Set(i, again ? v1::OPERATION_STATE_UNSPECIFIED : v1::OPERATION_STATE_REFUSED, reason);
    again_at_[cluster] = now + kBeginAgain;
  }
}

void FleetRun::NothingToDo(const std::string& cluster, const std::string& reason) {
  for (int i = 0; i < operation_.parts_size(); ++i) {
    v1::FleetPart& part = *operation_.mutable_parts(i);
    if (part.cluster() != cluster || part.state() != v1::OPERATION_STATE_RUNNING) continue;
    part.clear_operation_id();
    part.set_nothing_to_do(true);
    Set(i, v1::OPERATION_STATE_PASSED, reason);
  }
}

void FleetRun::GoesOnAs(const std::string& operation_id, const std::string& next) {
  for (int i = 0; i < operation_.parts_size(); ++i) {
    if (operation_.parts(i).operation_id() != operation_id) continue;
    operation_.mutable_parts(i)->set_operation_id(next);
    Set(i, v1::OPERATION_STATE_RUNNING, "");
  }
}

bool FleetRun::Ended(const std::string& operation_id, v1::OperationState state, const std::string& reason) {
  for (int i = 0; i < operation_.parts_size(); ++i) {
    if (operation_.parts(i).operation_id() != operation_id) continue;
    if (operation_.parts(i).state() == v1::OPERATION_STATE_RUNNING) Set(i, state, reason);
    return true;
  }
  return false;
}

void FleetRun::TakeUp(const Find& find) {
  for (int i = 0; i < operation_.parts_size(); ++i) {
    if (operation_.parts(i).state() != v1::OPERATION_STATE_RUNNING) continue;
    const std::optional<Outcome> outcome = find(operation_.parts(i).operation_id());
    if (outcome.has_value()) {
      Set(i, outcome->state, outcome->reason);
    } else {
      operation_.mutable_parts(i)->clear_operation_id();
      Set(i, v1::OPERATION_STATE_UNSPECIFIED, "");
    }
  }
}

std::vector<std::string> FleetRun::Running() const {
  std::vector<std::string> ids;
  for (const v1::FleetPart& part : operation_.parts()) {
    if (part.state() == v1::OPERATION_STATE_RUNNING) ids.push_back(part.operation_id());
  }
  return ids;
}

void FleetRun::Pause(const std::string& by) {
  operation_.set_paused_by(by);
  operation_.set_state(v1::OPERATION_STATE_PAUSED);
  changed_ = true;
}

void FleetRun::Resume() {
  if (WaitsForPeople(Count())) {
    uint32_t accepted = 0;
    for (int i = 0; i < operation_.parts_size(); ++i) {
      const v1::FleetPart& part = operation_.parts(i);
      const bool again = part.state() == v1::OPERATION_STATE_REFUSED && part.wave() == operation_.wave();
      accepted += !again && WasStopped(part);
      if (!again) continue;
      operation_.mutable_parts(i)->clear_operation_id();
      Set(i, v1::OPERATION_STATE_UNSPECIFIED, "");
    }
    operation_.set_accepted(accepted);
    operation_.clear_wave_passed_at();
  }
  operation_.clear_paused_by();
  operation_.set_state(v1::OPERATION_STATE_RUNNING);
  changed_ = true;
}

void FleetRun::Abort(const std::string& by) {
  operation_.set_aborted_by(by);
  changed_ = true;
}

}  // namespace jettyfleet
