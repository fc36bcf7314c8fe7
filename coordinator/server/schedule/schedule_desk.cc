#include "coordinator/server/schedule/schedule_desk.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/clock.h"
#include "common/description/validate.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "common/run_command.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/rpc/grpc_status.h"
#include "coordinator/verify/judge.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kTick = absl::Seconds(10);
// Openings that nobody saw are told of one by one, back to here.
constexpr absl::Duration kLookBack = absl::Hours(90 * 24);
constexpr int kKnownAhead = 4;
constexpr absl::Duration kCalendarAgain = absl::Minutes(5);
// After an answer that there are no later openings. None is the last: the host's clock and its tools may change.
constexpr absl::Duration kEndedAgain = absl::Hours(1);
constexpr int kMostOpenings = 1000;

constexpr char kOfCluster[] = "schedules/";
constexpr char kPause[] = "schedules-paused";

constexpr int kTimesAtOnce = 64;
constexpr absl::Duration kLongestAnswer = absl::Seconds(10);
constexpr std::size_t kMostPrinted = 64 << 10;

}  // namespace

absl::Status ScheduleDesk::Open(const std::function<std::vector<OperationNews>()>& past) {
  const auto notes = notes_.All(kOfCluster);
  if (!notes.ok()) return notes.status();
  for (const auto& [name, value] : *notes) {
    v1::ScheduleMemory memory;
    if (!memory.ParseFromString(value)) {
      return absl::DataLossError(absl::StrCat("the stored state of the schedules of ", name, " cannot be read"));
    }
    clusters_.emplace(name, Cluster{Scheduler(name, std::move(memory))});
  }
  const auto paused = notes_.Get(kPause);
  if (!paused.ok()) return paused.status();
  if (paused->has_value() && !pause_.emplace().ParseFromString(**paused)) {
    return absl::DataLossError("the stored pause of all schedules cannot be read");
  }
  if (!notes->empty()) return absl::OkStatus();
  for (const OperationNews& news : past()) OnOperation(news);
  return absl::OkStatus();
}

void ScheduleDesk::Start(const std::function<std::optional<OperationNews>(const std::string& id)>& find) {
  for (auto& [name, cluster] : clusters_) {
    for (const std::string& id : cluster.scheduler.Unaccounted()) {
      std::optional<OperationNews> news = find(id);
      if (news.has_value()) OnOperation(*news);
    }
    ShowPasses(name, cluster);
  }
  Tick();
}

ScheduleDesk::Cluster& ScheduleDesk::Know(const std::string& name) {
  Cluster& cluster = clusters_.try_emplace(name, Cluster{Scheduler(name, v1::ScheduleMemory())}).first->second;
  const ClusterView* const view = registry_.Find(name);
  if (view != nullptr && cluster.described != view->described) {
    cluster.scheduler.Describe(view->description, clock_.WallNow());
    cluster.described = view->described;
  }
  return cluster;
}

void ScheduleDesk::Tick() {
  for (const auto& [name, view] : registry_.clusters()) {
    const auto known = clusters_.find(name);
    // Most clusters of a large fleet may have none.
    if (known == clusters_.end() && view.description.schedules().empty()) continue;
    Step(name, &Know(name));
  }
  KeepTimetable();
  core_.PostAfter(kTick, [this] { Tick(); });
}

void ScheduleDesk::Step(const std::string& name, Cluster* cluster) {
  const std::optional<v1::DrillSpec> spec = cluster->scheduler.Step(timetable_, Around(name), clock_.WallNow());
  if (spec.has_value()) {
    std::string id;
    const absl::Status started = hands_.start(*spec, &id);
    if (!started.ok()) cluster->scheduler.Refused(spec->schedule(), std::string(started.message()), clock_.WallNow());
  }
  Keep(name, cluster);
}

Surroundings ScheduleDesk::Around(const std::string& name) const {
  const ClusterView& view = *registry_.Find(name);
  Surroundings around;
  around.zone = HostTimeZone();
  around.holder = hands_.holder(name);
  around.trouble = TroubleOf(view);
  around.times = SiteTimesOf(view);
  const auto busy = std::count_if(clusters_.begin(), clusters_.end(), [&name](const auto& entry) {
    return entry.first != name && entry.second.scheduler.busy();
  });
  if (busy >= most_at_once_) {
    around.fleet =
        absl::StrCat("schedules are already running on ", busy, busy == 1 ? " other cluster" : " other clusters",
                     ", which is the limit set by drills-at-once in coordinator.conf");
  }
  if (pause_.has_value() && (!pause_->has_until() || clock_.WallNow() < FromProto(pause_->until())))
    around.pause = pause_;
  if (const HostView* const dc = DcView(view); dc != nullptr) {
    for (const v1::ResourceDescription& resource : view.description.resources()) {
      around.nodes[resource.name()] = StartedOn(dc->report.cluster(), resource);
    }
  }
  return around;
}

void ScheduleDesk::Keep(const std::string& name, Cluster* cluster) {
  for (const v1::ScheduleOpening& opening : cluster->scheduler.TakeEnded()) hands_.tell(name, opening);
  if (!cluster->scheduler.TakeChanged()) return;
  ShowPasses(name, *cluster);
  const std::string memory = cluster->scheduler.memory().SerializeAsString();
  if (const absl::Status kept = notes_.Put(kOfCluster + name, memory); !kept.ok()) {
    LogWarning(absl::StrCat("the state of the schedules of ", name, " could not be stored: ", kept.message()));
  }
}

void ScheduleDesk::ShowPasses(const std::string& name, const Cluster& cluster) {
  const auto& passes = cluster.scheduler.memory().passes();
  registry_.SetPassedDrills(name, {passes.begin(), passes.end()});
}

void ScheduleDesk::KeepTimetable() {
  const absl::Time now = clock_.WallNow();
  if (const absl::TimeZone zone = HostTimeZone(); zone != zone_) {
    zone_ = zone;
    times_.clear();
    timetable_.clear();
  }
  std::map<std::string, absl::Time> wanted;
  for (const auto& [name, cluster] : clusters_) {
    for (const auto& [opens, since] : cluster.scheduler.Wanted(now)) {
      const auto [entry, is_new] = wanted.emplace(opens, since);
      entry->second = std::min(entry->second, since);
    }
  }
  std::erase_if(times_, [&wanted](const auto& entry) { return !wanted.contains(entry.first); });
  std::erase_if(timetable_, [&wanted](const auto& entry) { return !wanted.contains(entry.first); });
  for (const auto& [opens, since] : wanted) {
    const absl::Time from = std::max(since, now - kLookBack);
    Times& times = times_[opens];
    if (times.asking || clock_.MonotonicNow() < times.ask_again_at) continue;
    if (from < times.since) {
      times = Times{from};
      timetable_.erase(opens);
      Ask(opens, from - absl::Seconds(1));
      continue;
    }
    std::vector<OpeningTime>& known = timetable_[opens];
    known.erase(known.begin(),
                std::find_if(known.begin(), known.end(), [&](const auto& time) { return time.at >= from; }));
    times.since = from;
    const auto ahead = std::count_if(known.begin(), known.end(), [now](const auto& time) { return time.at > now; });
    if (ahead < kKnownAhead) Ask(opens, known.empty() ? from : known.back().at);
  }
}

void ScheduleDesk::Ask(const std::string& opens, absl::Time after) {
  times_[opens].asking = true;
  aside_.Post([this, opens, after, zone = zone_] {
    absl::StatusOr<std::vector<OpeningTime>> answer = hands_.calendar(opens, after);
    core_.Post([this, opens, zone, answer = std::move(answer)] {
      // What was asked in another time zone is asked once more.
      if (zone == zone_) OnAnswer(opens, answer);
    });
  });
}

void ScheduleDesk::OnAnswer(const std::string& opens, const absl::StatusOr<std::vector<OpeningTime>>& answer) {
  const auto asked = times_.find(opens);
  if (asked == times_.end()) return;
  asked->second.asking = false;
  if (!answer.ok()) {
    asked->second.ask_again_at = clock_.MonotonicNow() + kCalendarAgain;
    return LogError(absl::StrCat("schedules that open at '", opens, "': ", answer.status().message()));
  }
  if (answer->empty()) asked->second.ask_again_at = clock_.MonotonicNow() + kEndedAgain;
  std::vector<OpeningTime>& known = timetable_[opens];
  known.insert(known.end(), answer->begin(), answer->end());
  const bool comes_again = !known.empty() && known.back().at > clock_.WallNow();
  // Those that were missed while no coordinator ran may fill an answer.
  if (!comes_again && !answer->empty()) return;
  for (auto& [name, cluster] : clusters_) {
    for (const std::string& schedule : cluster.scheduler.OnCalendar(opens, comes_again)) {
      hands_.note(name,
                  absl::StrCat("schedule ", schedule, " will not open again: '", opens,
                               "' matches no future time; change 'opens' in the description, or remove the schedule"));
    }
    Keep(name, &cluster);
  }
}

void ScheduleDesk::OnOperation(const OperationNews& news) {
  Cluster& cluster = Know(news.spec.cluster());
  cluster.scheduler.OnOperation(news);
  Keep(news.spec.cluster(), &cluster);
}

void ScheduleDesk::OnApplied(const std::string& name, const std::string& apply) {
  Cluster& cluster = Know(name);
  cluster.scheduler.Disturb(absl::StrCat("apply ", apply), clock_.WallNow());
  Keep(name, &cluster);
}

void ScheduleDesk::Judge(const v1::ClusterDescription& description, Judged judged) {
  // What else is wrong with it is said by who takes it.
  if (description.schedules().empty() || !ValidateDescription(description).ok()) return judged("", "");
  aside_.Post([this, schedules = description.schedules(), now = clock_.WallNow(), judged = std::move(judged)] {
    std::string path;
    std::string problem;
    for (int i = 0; i < schedules.size() && problem.empty(); ++i) {
      const auto openings = hands_.calendar(schedules[i].opens(), now);
      if (openings.ok() && !openings->empty()) continue;
      path = absl::StrCat("schedules[", i, "].opens");
      problem = openings.ok() ? absl::StrCat("'", schedules[i].opens(), "' has no future time")
                              : std::string(openings.status().message());
    }
    core_.Post([judged, path, problem] { judged(path, problem); });
  });
}

void ScheduleDesk::List(const v1::ListSchedulesRequest& request, v1::ListSchedulesResponse* response) {
  if (pause_.has_value()) *response->mutable_pause() = *pause_;
  const std::string& name = request.cluster();
  std::size_t bytes = 0;
  for (const auto& [known, view] : registry_.clusters()) {
    if ((!name.empty() && known != name) || known <= request.after() || view.description.schedules().empty()) continue;
    if (bytes >= kPageBytes) return;
    response->set_next(known);
    for (v1::ScheduleStatus& status : Know(known).scheduler.Status(timetable_, Around(known), clock_.WallNow())) {
      bytes += status.ByteSizeLong();
      *response->add_schedules() = std::move(status);
    }
  }
  response->clear_next();
  // The client asks again if a schedule was applied so recently that its times are not known.
  if (absl::c_any_of(response->schedules(), [](const auto& schedule) { return schedule.next().empty(); })) {
    KeepTimetable();
  }
}

void ScheduleDesk::Openings(const std::string& name, const std::string& schedule,
                            v1::ListOpeningsResponse* response) const {
  for (const auto& [known, cluster] : clusters_) {
    if (!name.empty() && known != name) continue;
    for (const v1::ScheduleOpening& opening : cluster.scheduler.memory().openings()) {
      if (!schedule.empty() && opening.schedule() != schedule) continue;
      v1::ClusterOpening& one = *response->add_openings();
      one.set_cluster(known);
      *one.mutable_opening() = opening;
    }
  }
  std::stable_sort(response->mutable_openings()->begin(), response->mutable_openings()->end(),
                   [](const auto& a, const auto& b) {
                     return FromProto(a.opening().opens_at()) > FromProto(b.opening().opens_at());
                   });
  if (response->openings_size() <= kMostOpenings) return;
  response->set_earlier(response->openings_size() - kMostOpenings);
  response->mutable_openings()->DeleteSubrange(kMostOpenings, response->earlier());
}

absl::Status ScheduleDesk::Pause(const v1::PauseSchedulesRequest& request, const std::string& who) {
  v1::SchedulePause pause;
  pause.set_by(who);
  pause.set_why(request.why());
  if (request.has_until()) *pause.mutable_until() = request.until();
  if (request.has_until() && FromProto(request.until()) <= clock_.WallNow()) {
    return absl::InvalidArgumentError("--until is in the past; give a later time");
  }
  const std::string by = absl::StrCat(" paused by ", who, ": ", request.why());
  if (request.cluster().empty()) {
    pause_ = pause;
    hands_.note("", absl::StrCat("all schedules are", by));
    return notes_.Put(kPause, pause.SerializeAsString());
  }
  Cluster& cluster = Know(request.cluster());
  const absl::Status paused = cluster.scheduler.Pause(request.schedule(), pause);
  Keep(request.cluster(), &cluster);
  if (paused.ok()) {
    hands_.note(request.cluster(),
                absl::StrCat(request.schedule().empty() ? "its schedules are"
                                                        : absl::StrCat("schedule ", request.schedule(), " is"),
                             by));
  }
  return paused;
}

absl::Status ScheduleDesk::Resume(const v1::ResumeSchedulesRequest& request, const std::string& who,
                                  v1::ResumeSchedulesResponse* response) {
  const std::string by = absl::StrCat(who, request.why().empty() ? "" : ": ", request.why());
  if (request.cluster().empty()) {
    if (pause_.has_value()) {
      response->add_resumed("all schedules");
      hands_.note("", absl::StrCat("all schedules were resumed by ", by));
    }
    pause_.reset();
    return notes_.Remove(kPause);
  }
  Cluster& cluster = Know(request.cluster());
  const auto resumed = cluster.scheduler.Resume(request.schedule());
  Keep(request.cluster(), &cluster);
  if (!resumed.ok()) return resumed.status();
  for (const std::string& schedule : *resumed) {
    response->add_resumed(absl::StrCat(request.cluster(), "/", schedule));
    hands_.note(request.cluster(), absl::StrCat("schedule ", schedule, " was resumed by ", by));
  }
  return absl::OkStatus();
}

absl::Status ScheduleDesk::RunNow(const v1::RunScheduleRequest& request, const std::string& who,
                                  std::string* operation_id) {
  Cluster& cluster = Know(request.cluster());
  const std::string by = request.why().empty() ? who : absl::StrCat(who, ": ", request.why());
  const auto spec = cluster.scheduler.RunNow(request.schedule(), by, Around(request.cluster()), clock_.WallNow());
  if (!spec.ok()) return spec.status();
  const absl::Status started = hands_.start(*spec, operation_id);
  if (!started.ok()) cluster.scheduler.ForgetRun(spec->schedule());
  Keep(request.cluster(), &cluster);
  return started;
}

absl::StatusOr<std::vector<OpeningTime>> AskCalendar(const std::string& opens, absl::Time after) {
  const CalendarEvent event = ParseCalendarEvent(opens, HostTimeZone());
  const CommandOutput answer = RunCommand(CalendarCommand(event, absl::ToCivilSecond(after, event.zone), kTimesAtOnce),
                                          kLongestAnswer, kMostPrinted, {.text = "", .environment = {"TZ=UTC"}});
  if (!answer.status.ok()) {
    return absl::UnavailableError(
        absl::StrCat("cannot determine when the schedules next run: ", answer.status.message()));
  }
  if (answer.exit_code != 0) return absl::InvalidArgumentError(NoCalendarEvent(opens));
  const auto times = ParseCalendarAnswer(answer.out);
  if (!times.ok()) return times.status();
  std::vector<OpeningTime> openings;
  for (const absl::CivilSecond time : *times) {
    openings.push_back(ToOpeningTime(time, event.zone));
  }
  return openings;
}

}  // namespace jettyfleet
