#include "coordinator/schedule/scheduler.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/drill/scenarios.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/spec.h"
#include "coordinator/schedule/calendar_event.h"

namespace jettyfleet {
namespace {

// Between two steps; longer, and nobody was there to begin a drill.
constexpr absl::Duration kLongestSilence = absl::Minutes(2);
// A cluster that is not healthy for less, between two drills, was not disturbed.
constexpr absl::Duration kTroubleCounts = absl::Minutes(1);
constexpr absl::Duration kAfterRefusal = absl::Minutes(30);
constexpr int kMostRemembered = 200;
constexpr int kNextShown = 3;

absl::TimeZone ZoneOf(const v1::ScheduleDescription& schedule, absl::TimeZone local) {
  return ParseCalendarEvent(schedule.opens(), local).zone;
}

std::string TimeText(absl::Time time, absl::TimeZone zone) { return absl::FormatTime("%Y-%m-%d %H:%M %Z", time, zone); }

// A pass from before they were kept for each application may be any one's.
bool IsOf(const v1::DrillPass& pass, const v1::DrillSpec& spec) {
  return pass.scenario() == spec.scenario() && (pass.resource().empty() || pass.resource() == spec.resource());
}

// Returns the key for the time at which the node last had this task, or a drill of this resource.
std::string NodeKey(const v1::DrillSpec& spec, const std::string& node) {
  if (spec.rollout().has_task()) return absl::StrCat("task ", spec.rollout().task().name(), "/", node);
  return absl::StrCat(spec.resource(), "/", node);
}

// The same for the same text, in every version and on every machine (FNV-1a).
uint64_t Spread(const std::string& text) {
  uint64_t hash = 14695981039346656037u;
  for (const char byte : text) hash = (hash ^ static_cast<unsigned char>(byte)) * 1099511628211u;
  return hash;
}

// Drills or rollouts of one window.
int StepsOf(const v1::ScheduleDescription& schedule) { return schedule.has_task() ? 1 : schedule.scenarios_size(); }

// A task is to visit every node that has an instance. Empty: nothing runs anywhere.
std::string RunsOnMost(const std::map<std::string, std::set<std::string>>& nodes) {
  const auto most = std::max_element(nodes.begin(), nodes.end(),
                                     [](const auto& a, const auto& b) { return a.second.size() < b.second.size(); });
  return most == nodes.end() ? "" : most->first;
}

// `cluster`: whose schedules it is about; empty: all clusters'.
std::string PausedBy(const v1::SchedulePause& pause, const std::string& cluster) {
  return absl::StrCat(
      "paused by ", pause.by(), ": ", pause.why(),
      pause.has_until()
          ? absl::StrCat(" (until ", TimeText(FromProto(pause.until()), absl::UTCTimeZone()), ")")
          : absl::StrCat(" (until 'jettyfleet schedule resume", cluster.empty() ? "" : " ", cluster, "')"));
}

bool Holds(const v1::SchedulePause& pause, absl::Time at) {
  return !pause.has_until() || at < FromProto(pause.until());
}

}  // namespace

const v1::ScheduleDescription* Scheduler::Described(const std::string& schedule) const {
  const auto& all = description_.schedules();
  const auto found = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name() == schedule; });
  return found == all.end() ? nullptr : &*found;
}

const Scheduler::Memory* Scheduler::Remembered(const std::string& schedule) const {
  const auto& all = memory_.schedules();
  const auto found = std::find_if(all.begin(), all.end(), [&](const auto& one) { return one.name() == schedule; });
  return found == all.end() ? nullptr : &*found;
}

Scheduler::Memory* Scheduler::Remembered(const std::string& schedule) {
  return const_cast<Memory*>(std::as_const(*this).Remembered(schedule));
}

v1::ScheduleOpening* Scheduler::Open(const std::string& schedule) {
  for (v1::ScheduleOpening& opening : *memory_.mutable_openings()) {
    if (opening.schedule() == schedule && opening.result() == v1::ScheduleOpening::RESULT_UNSPECIFIED) return &opening;
  }
  return nullptr;
}

void Scheduler::Describe(const v1::ClusterDescription& description, absl::Time now) {
  description_ = description;
  google::protobuf::RepeatedPtrField<Memory> kept;
  for (const v1::ScheduleDescription& schedule : description.schedules()) {
    const Memory* const known = Remembered(schedule.name());
    Memory& memory = *kept.Add();
    if (known != nullptr) memory = *known;
    if (known != nullptr && known->opens() == schedule.opens()) continue;
    memory.set_name(schedule.name());
    memory.set_opens(schedule.opens());
    *memory.mutable_known_since() = ToProto(now);
    memory.clear_judged_until();
    memory.clear_opens_no_more();
    changed_ = true;
  }
  changed_ = changed_ || kept.size() != memory_.schedules_size();
  memory_.mutable_schedules()->Swap(&kept);
  for (v1::ScheduleOpening& opening : *memory_.mutable_openings()) {
    if (opening.result() != v1::ScheduleOpening::RESULT_UNSPECIFIED || Described(opening.schedule()) != nullptr)
      continue;
    End(&opening,
        opening.operation_ids().empty() ? v1::ScheduleOpening::RESULT_MISSED : v1::ScheduleOpening::RESULT_CUT_SHORT,
        "the description no longer has this schedule");
  }
}

void Scheduler::End(v1::ScheduleOpening* opening, v1::ScheduleOpening::Result result, const std::string& reason) {
  opening->set_result(result);
  opening->set_reason(reason);
  hindrances_.erase(opening->schedule());
  again_at_.erase(opening->schedule());
  ended_.push_back(*opening);
  changed_ = true;
}

v1::ScheduleOpening* Scheduler::OpenNext(const v1::ScheduleDescription& schedule, const std::vector<OpeningTime>& times,
                                         absl::Time now) {
  Memory& memory = *Remembered(schedule.name());
  for (const OpeningTime& time : times) {
    if (time.at > now) break;
    if (time.at < FromProto(memory.known_since())) continue;
    if (memory.has_judged_until() && time.at <= FromProto(memory.judged_until())) continue;
    *memory.mutable_judged_until() = ToProto(time.at);
    if (memory_.openings_size() >= kMostRemembered) memory_.mutable_openings()->DeleteSubrange(0, 1);
    v1::ScheduleOpening& opening = *memory_.add_openings();
    opening.set_schedule(schedule.name());
    *opening.mutable_opens_at() = ToProto(time.at);
    *opening.mutable_closes_at() = ToProto(time.at + FromProto(schedule.lasts()));
    changed_ = true;
    if (!time.skipped) return &opening;
    End(&opening, v1::ScheduleOpening::RESULT_MISSED, "this time did not exist: the clocks went forward");
  }
  return nullptr;
}

std::optional<v1::DrillSpec> Scheduler::Step(const Timetable& timetable, const Surroundings& around, absl::Time now) {
  if (now - stepped_at_ > kLongestSilence) awake_since_ = now;
  stepped_at_ = now;
  TakeNothingForLaterThan(now);
  NoteTrouble(around, now);
  for (const v1::ScheduleDescription& schedule : description_.schedules()) {
    const auto times = timetable.find(schedule.opens());
    if (times == timetable.end()) continue;
    std::optional<v1::DrillSpec> spec = StepOne(schedule, times->second, around, now);
    if (spec.has_value()) return spec;
  }
  return std::nullopt;
}

void Scheduler::TakeNothingForLaterThan(absl::Time now) {
  awake_since_ = std::min(awake_since_, now);
  const auto move_back = [this, now](google::protobuf::Timestamp* time, absl::Duration by = absl::ZeroDuration()) {
    if (FromProto(*time) <= now + by) return;
    *time = ToProto(now);
    changed_ = true;
  };
  for (Memory& memory : *memory_.mutable_schedules()) {
    move_back(memory.mutable_known_since());
    if (memory.has_judged_until()) move_back(memory.mutable_judged_until());
  }
  // For less it does no harm to be quiet.
  if (memory_.has_disturbed_at()) move_back(memory_.mutable_disturbed_at(), absl::Hours(24));
}

void Scheduler::NoteTrouble(const Surroundings& around, absl::Time now) {
  // What an operation does to its cluster is none.
  if (around.trouble.empty() || !around.holder.empty()) {
    trouble_since_ = absl::InfiniteFuture();
    return;
  }
  trouble_since_ = std::min(trouble_since_, now);
  if (now - trouble_since_ >= kTroubleCounts) Disturb(absl::StrCat("a failure (", around.trouble, ")"), now);
}

std::optional<v1::DrillSpec> Scheduler::StepOne(const v1::ScheduleDescription& schedule,
                                                const std::vector<OpeningTime>& times, const Surroundings& around,
                                                absl::Time now) {
  const std::string& name = schedule.name();
  while (running_.count(name) == 0) {
    v1::ScheduleOpening* opening = Open(name);
    if (opening == nullptr) opening = OpenNext(schedule, times, now);
    if (opening == nullptr) return std::nullopt;
    const v1::DrillSpec spec = SpecOf(schedule, *opening, around);
    const absl::Time latest = FromProto(opening->closes_at()) - LongestVisit(spec);
    const std::string hindrance = Hindrance(schedule, *opening, around, now);
    if (now > latest) {
      const bool began = opening->passed_scenarios() > 0;
      if (hindrances_.count(name) == 0 && awake_since_ <= latest && !hindrance.empty()) hindrances_[name] = hindrance;
      const bool is_too_short = latest < FromProto(opening->opens_at());
      End(opening, began ? v1::ScheduleOpening::RESULT_CUT_SHORT : v1::ScheduleOpening::RESULT_MISSED,
          absl::StrCat(began ? absl::StrCat("no time was left for ", FindScenario(spec.scenario())->name, ": ") : "",
                       is_too_short ? "the window is too short for a drill" : WhyMissed(name, latest)));
      continue;
    }
    const bool waits = opening->by().empty() && opening->passed_scenarios() == 0 &&
                       now < FromProto(opening->opens_at()) +
                                 Spread(absl::StrCat(cluster_, "/", name)) %
                                     static_cast<uint64_t>(absl::ToInt64Seconds(FromProto(schedule.spread())) + 1) *
                                     absl::Seconds(1);
    if (waits) return std::nullopt;
    if (hindrance.empty()) return spec;
    hindrances_[name] = hindrance;
    return std::nullopt;
  }
  return std::nullopt;
}

std::string Scheduler::WhyMissed(const std::string& schedule, absl::Time latest) const {
  const auto known = hindrances_.find(schedule);
  if (known != hindrances_.end()) return known->second;
  if (awake_since_ > latest) return "the coordinator was not running at the time when a drill could have started";
  return "the window is too short for a drill, or an earlier window was still open";
}

std::string Scheduler::KnownHindrance(const v1::ScheduleDescription& schedule, const Surroundings& around,
                                      absl::Time at, absl::Time latest) const {
  std::string blackout = BlackoutAt(description_, at, ZoneOf(schedule, around.zone));
  if (!blackout.empty()) return blackout;
  if (around.pause.has_value() && Holds(*around.pause, latest))
    return absl::StrCat("all schedules are ", PausedBy(*around.pause, /*cluster=*/""));
  const Memory* const memory = Remembered(schedule.name());
  if (memory->has_pause() && Holds(memory->pause(), latest)) return PausedBy(memory->pause(), description_.cluster());
  if (!memory->rests_after().empty()) {
    return absl::StrCat("suspended: ", OperationKindOf(memory->rests_after()), " ", memory->rests_after(),
                        " failed; find the cause, then run 'jettyfleet schedule resume ", description_.cluster(), "'");
  }
  return "";
}

std::string Scheduler::Hindrance(const v1::ScheduleDescription& schedule, const v1::ScheduleOpening& opening,
                                 const Surroundings& around, absl::Time now) const {
  if (!around.holder.empty()) return absl::StrCat("operation ", around.holder, " is using the cluster");
  const auto again = again_at_.find(schedule.name());
  if (again != again_at_.end() && now < again->second) return hindrances_.at(schedule.name());
  if (!opening.by().empty()) return "";
  if (std::string known = KnownHindrance(schedule, around, now, now); !known.empty()) return known;
  if (!around.trouble.empty()) return absl::StrCat("the cluster is not healthy: ", around.trouble);
  const absl::Time quiet_until = FromProto(memory_.disturbed_at()) + FromProto(schedule.quiet());
  if (memory_.has_disturbed_at() && now < quiet_until) {
    return absl::StrCat("quiet time until ", TimeText(quiet_until, absl::UTCTimeZone()), ", because of ",
                        memory_.disturbed_by());
  }
  return around.fleet;
}

v1::DrillSpec Scheduler::SpecOf(const v1::ScheduleDescription& schedule, const v1::ScheduleOpening& opening,
                                const Surroundings& around) const {
  v1::DrillSpec spec;
  spec.set_cluster(cluster_);
  spec.set_resource(schedule.resource());
  if (schedule.has_task()) {
    spec.set_scenario(v1::SCENARIO_ROLLOUT);
    *spec.mutable_rollout()->mutable_task() = schedule.task();
    if (schedule.resource().empty()) spec.set_resource(RunsOnMost(around.nodes));
  } else {
    const int next = std::min<int>(static_cast<int>(opening.passed_scenarios()), StepsOf(schedule) - 1);
    spec.set_scenario(static_cast<v1::Scenario>(schedule.scenarios(next)));
  }
  if (schedule.has_budget()) *spec.mutable_budget() = schedule.budget();
  spec.set_allow_fencing(schedule.has_fencing());
  spec.set_schedule(schedule.name());
  *spec.mutable_closes_at() = opening.closes_at();
  spec.set_who(opening.by().empty() ? absl::StrCat("schedule ", schedule.name()) : opening.by());
  spec.set_why(absl::StrCat(
      "the window that opened at ", TimeText(FromProto(opening.opens_at()), ZoneOf(schedule, around.zone)),
      schedule.has_fencing()
          ? absl::StrCat("; fencing allowed by ", schedule.fencing().by(), ": ", schedule.fencing().reason())
          : ""));
  FillDefaults(description_, around.times, &spec);
  const auto nodes = around.nodes.find(spec.resource());
  // Whoever is DC takes part in a loss of the DC.
  if (schedule.nodes() == v1::ScheduleDescription::NODES_UNSPECIFIED || spec.scenario() == v1::SCENARIO_DC_LOSS ||
      nodes == around.nodes.end() || nodes->second.empty()) {
    return spec;
  }
  if (schedule.nodes() == v1::ScheduleDescription::NODES_RANDOM) {
    const uint64_t drawn = Spread(absl::StrCat(cluster_, opening.opens_at().seconds(), spec.scenario()));
    spec.add_nodes(*std::next(nodes->second.begin(), static_cast<int64_t>(drawn % nodes->second.size())));
    return spec;
  }
  spec.add_nodes(*std::min_element(nodes->second.begin(), nodes->second.end(), [&](const auto& a, const auto& b) {
    const auto drilled = [&](const std::string& node) {
      auto found = memory_.drilled_nodes().find(NodeKey(spec, node));
      if (found == memory_.drilled_nodes().end()) found = memory_.drilled_nodes().find(node);
      return found == memory_.drilled_nodes().end() ? absl::InfinitePast() : FromProto(found->second);
    };
    return drilled(a) < drilled(b);
  }));
  return spec;
}

void Scheduler::Refused(const std::string& schedule, const std::string& reason, absl::Time now) {
  hindrances_[schedule] = reason;
  again_at_[schedule] = now + kAfterRefusal;
}

std::vector<std::string> Scheduler::OnCalendar(const std::string& opens, bool comes_again) {
  std::vector<std::string> ended;
  for (Memory& memory : *memory_.mutable_schedules()) {
    if (memory.opens() != opens || memory.opens_no_more() != comes_again) continue;
    memory.set_opens_no_more(!comes_again);
    changed_ = true;
    if (!comes_again) ended.push_back(memory.name());
  }
  return ended;
}

void Scheduler::Disturb(const std::string& what, absl::Time now) {
  // Of trouble that lasts every minute is enough.
  if (what == memory_.disturbed_by() && now - FromProto(memory_.disturbed_at()) < absl::Minutes(1)) return;
  *memory_.mutable_disturbed_at() = ToProto(now);
  memory_.set_disturbed_by(what);
  changed_ = true;
}

void Scheduler::OnOperation(const OperationNews& news) {
  const bool passed = news.ended && news.state == v1::OPERATION_STATE_PASSED;
  // After a restart the last drill of an open window is told again: this pass is known, or a later one.
  const bool is_counted =
      running_.count(news.spec.schedule()) == 0 &&
      std::any_of(memory_.passes().begin(), memory_.passes().end(), [&news](const v1::DrillPass& pass) {
        return IsOf(pass, news.spec) && FromProto(pass.at()) >= news.at;
      });
  const bool is_rollout = news.spec.has_rollout();
  if (news.ended && is_rollout) Disturb(absl::StrCat("rollout ", news.id), news.at);
  if (is_rollout && news.spec.schedule().empty()) return;
  if (passed && !is_rollout) {
    auto* const passes = memory_.mutable_passes();
    passes->erase(
        std::remove_if(passes->begin(), passes->end(), [&news](const auto& pass) { return IsOf(pass, news.spec); }),
        passes->end());
    v1::DrillPass& pass = *passes->Add();
    pass.set_scenario(news.spec.scenario());
    pass.set_resource(news.spec.resource());
    pass.set_operation_id(news.id);
    *pass.mutable_at() = ToProto(news.at);
  }
  if (news.ended && !is_rollout) {
    for (const std::string& node : news.nodes) {
      memory_.mutable_drilled_nodes()->erase(node);  // as it was kept before there was one for each application
      (*memory_.mutable_drilled_nodes())[NodeKey(news.spec, node)] = ToProto(news.at);
    }
    changed_ = true;
  }
  if (passed && is_rollout) {
    for (const std::string& node : news.spec.nodes()) {
      (*memory_.mutable_drilled_nodes())[NodeKey(news.spec, node)] = ToProto(news.at);
    }
    changed_ = true;
  }
  if (news.ended && !is_rollout && news.state == v1::OPERATION_STATE_FAILED)
    Disturb(absl::StrCat("the failed drill ", news.id), news.at);
  const std::string& name = news.spec.schedule();
  v1::ScheduleOpening* const opening = name.empty() ? nullptr : Open(name);
  if (opening == nullptr) return;
  const auto& ids = opening->operation_ids();
  if (std::find(ids.begin(), ids.end(), news.id) == ids.end()) opening->add_operation_ids(news.id);
  changed_ = true;
  if (!news.ended) {
    running_[name] = news.id;
    return;
  }
  running_.erase(name);
  const v1::ScheduleDescription* const schedule = Described(name);
  if (passed && is_counted) return;
  if (passed) {
    opening->set_passed_scenarios(opening->passed_scenarios() + 1);
    if (schedule == nullptr || static_cast<int>(opening->passed_scenarios()) >= StepsOf(*schedule)) {
      End(opening, v1::ScheduleOpening::RESULT_PASSED, "");
    }
    return;
  }
  const std::string reason = absl::StrCat(news.id, ": ", news.reason);
  if (news.state == v1::OPERATION_STATE_REFUSED) return Refused(name, absl::StrCat("refused, ", reason), news.at);
  if (news.state == v1::OPERATION_STATE_ABORTED) return End(opening, v1::ScheduleOpening::RESULT_CUT_SHORT, reason);
  if (Memory* const memory = Remembered(name); memory != nullptr) memory->set_rests_after(news.id);
  End(opening, v1::ScheduleOpening::RESULT_FAILED, reason);
}

std::vector<std::string> Scheduler::Unaccounted() const {
  std::vector<std::string> ids;
  for (const v1::ScheduleOpening& opening : memory_.openings()) {
    if (opening.result() != v1::ScheduleOpening::RESULT_UNSPECIFIED || opening.operation_ids().empty()) continue;
    if (running_.count(opening.schedule()) == 0) ids.push_back(*opening.operation_ids().rbegin());
  }
  return ids;
}

absl::Status Scheduler::Pause(const std::string& schedule, const v1::SchedulePause& pause) {
  if (memory_.schedules().empty() || (!schedule.empty() && Remembered(schedule) == nullptr)) {
    return absl::NotFoundError(absl::StrCat(
        "cluster ", cluster_, schedule.empty() ? " has no schedule" : absl::StrCat(" has no schedule ", schedule),
        memory_.schedules().empty() ? "" : "; schedules in the description: ",
        absl::StrJoin(memory_.schedules(), ", ",
                      [](std::string* out, const Memory& one) { out->append(one.name()); })));
  }
  for (Memory& memory : *memory_.mutable_schedules()) {
    if (schedule.empty() || memory.name() == schedule) *memory.mutable_pause() = pause;
  }
  changed_ = true;
  return absl::OkStatus();
}

absl::StatusOr<std::vector<std::string>> Scheduler::Resume(const std::string& schedule) {
  if (!schedule.empty() && Remembered(schedule) == nullptr) {
    return absl::NotFoundError(absl::StrCat("cluster ", cluster_, " has no schedule ", schedule));
  }
  std::vector<std::string> resumed;
  for (Memory& memory : *memory_.mutable_schedules()) {
    if (!schedule.empty() && memory.name() != schedule) continue;
    if (!memory.has_pause() && memory.rests_after().empty()) continue;
    memory.clear_pause();
    memory.clear_rests_after();
    hindrances_.erase(memory.name());
    again_at_.erase(memory.name());
    resumed.push_back(memory.name());
    changed_ = true;
  }
  return resumed;
}

absl::StatusOr<v1::DrillSpec> Scheduler::RunNow(const std::string& schedule, const std::string& by,
                                                const Surroundings& around, absl::Time now) {
  const bool only = schedule.empty() && description_.schedules_size() == 1;
  const v1::ScheduleDescription* const described = only ? &description_.schedules(0) : Described(schedule);
  if (described == nullptr) {
    return absl::NotFoundError(absl::StrCat(
        "cluster ", cluster_, " has ", schedule.empty() ? "several schedules, or none; name one" : "no such schedule",
        "; 'jettyfleet schedule list' shows them"));
  }
  if (v1::ScheduleOpening* const open = Open(described->name()); open != nullptr) {
    if (!open->operation_ids().empty()) {
      const std::string& id = *open->operation_ids().rbegin();
      return absl::FailedPreconditionError(
          absl::StrCat("schedule ", described->name(), " is already running, with ", OperationKindOf(id), " ", id));
    }
    End(open, v1::ScheduleOpening::RESULT_MISSED, absl::StrCat("replaced by a run that ", by, " started manually"));
  }
  v1::ScheduleOpening& opening = *memory_.add_openings();
  opening.set_schedule(described->name());
  opening.set_by(by);
  *opening.mutable_opens_at() = ToProto(now);
  *opening.mutable_closes_at() = ToProto(now + FromProto(described->lasts()));
  changed_ = true;
  return SpecOf(*described, opening, around);
}

void Scheduler::ForgetRun(const std::string& schedule) {
  const v1::ScheduleOpening* const open = Open(schedule);
  if (open != nullptr && open->operation_ids().empty()) memory_.mutable_openings()->RemoveLast();
}

std::map<std::string, absl::Time> Scheduler::Wanted(absl::Time now) const {
  std::map<std::string, absl::Time> wanted;
  for (const Memory& memory : memory_.schedules()) {
    const absl::Time judged = memory.has_judged_until() ? FromProto(memory.judged_until()) : absl::InfinitePast();
    const absl::Time since = std::max(judged, FromProto(memory.known_since()));
    const auto [entry, is_new] = wanted.emplace(memory.opens(), std::min(since, now));
    if (!is_new) entry->second = std::min(entry->second, since);
  }
  return wanted;
}

std::vector<v1::ScheduleStatus> Scheduler::Status(const Timetable& timetable, const Surroundings& around,
                                                  absl::Time now) const {
  std::vector<v1::ScheduleStatus> all;
  for (const v1::ScheduleDescription& schedule : description_.schedules()) {
    const Memory& memory = *Remembered(schedule.name());
    const absl::TimeZone zone = ZoneOf(schedule, around.zone);
    v1::ScheduleStatus& status = all.emplace_back();
    status.set_cluster(cluster_);
    status.set_schedule(schedule.name());
    status.set_opens(schedule.opens());
    status.set_time_zone(zone.name());
    *status.mutable_scenarios() = schedule.scenarios();
    status.set_task(schedule.task().name());
    if (memory.has_pause() && Holds(memory.pause(), now)) *status.mutable_pause() = memory.pause();
    status.set_rests_after(memory.rests_after());
    const auto running = running_.find(schedule.name());
    if (running != running_.end()) status.set_operation_id(running->second);
    const auto waits = hindrances_.find(schedule.name());
    if (waits != hindrances_.end()) status.set_waits_for(waits->second);
    const auto times = timetable.find(schedule.opens());
    if (times == timetable.end()) continue;
    for (const OpeningTime& time : times->second) {
      if (time.at <= now || status.next_size() == kNextShown) continue;
      v1::ScheduleStatus::Next& next = *status.add_next();
      *next.mutable_at() = ToProto(time.at);
      next.set_local(TimeText(time.at, zone));
      v1::ScheduleOpening opening;
      *opening.mutable_opens_at() = ToProto(time.at);
      const absl::Time latest = time.at + FromProto(schedule.lasts()) - LongestVisit(SpecOf(schedule, opening, around));
      next.set_missed(time.skipped ? "this time does not exist: the clocks go forward"
                                   : KnownHindrance(schedule, around, time.at, latest));
      if (next.missed().empty() && latest < time.at) {
        const absl::Duration needed = FromProto(schedule.lasts()) + (time.at - latest);
        next.set_missed(absl::StrCat("the window is too short: one node may take ", absl::FormatDuration(needed),
                                     "; increase 'lasts'"));
      }
    }
  }
  return all;
}

}  // namespace jettyfleet
