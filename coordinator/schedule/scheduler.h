// When the scheduled drills of one cluster begin, and why they do not. Pure: whoever owns it tells it the time, and
// starts what it asks for.
#ifndef JETTYFLEET_COORDINATOR_SCHEDULE_SCHEDULER_H_
#define JETTYFLEET_COORDINATOR_SCHEDULE_SCHEDULER_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "coordinator/limits/time_limits.h"
#include "coordinator/rolling/report/operation_news.h"
#include "coordinator/schedule/calendar_event.h"
#include "proto/description.pb.h"
#include "proto/operation.pb.h"
#include "proto/schedule.pb.h"

namespace jettyfleet {

// By a schedule's `opens`: ascending, from its last judged opening on until after now.
using Timetable = std::map<std::string, std::vector<OpeningTime>>;

// What can be seen of the cluster and its fleet now.
struct Surroundings {
  // What schedules without a time zone of their own have.
  absl::TimeZone zone;
  // The operation that holds the cluster; empty: none does.
  std::string holder;
  // Why the cluster is not healthy, or not known to be; empty: it is.
  std::string trouble;
  // Why no further cluster of the fleet may be drilled now; empty: one may.
  std::string fleet;
  // The coordinator's, which holds for every cluster.
  std::optional<v1::SchedulePause> pause;
  // By described resource: the nodes on which it runs.
  std::map<std::string, std::set<std::string>> nodes;
  // The time limits of a drill are derived from these.
  SiteTimes times;
};

class Scheduler {
 public:
  Scheduler(std::string cluster, v1::ScheduleMemory memory)
      : cluster_(std::move(cluster)), memory_(std::move(memory)) {}

  // The description that holds from now on. What it schedules anew, or otherwise, has no earlier openings.
  void Describe(const v1::ClusterDescription& description, absl::Time now);

  // The drill that is to begin now. To be called every few seconds; a longer silence was an outage.
  std::optional<v1::DrillSpec> Step(const Timetable& timetable, const Surroundings& around, absl::Time now);
  // It could not be begun: tried again while the window is open.
  void Refused(const std::string& schedule, const std::string& reason, absl::Time now);
  void OnOperation(const OperationNews& news);
  // Whether `opens` has a time after now. Returns the schedules that had openings until now and have no more.
  std::vector<std::string> OnCalendar(const std::string& opens, bool comes_again);
  // Nothing begins for the schedules' quiet time.
  void Disturb(const std::string& what, absl::Time now);

  // An empty `schedule` stands for all of them. NotFound names those that there are.
  absl::Status Pause(const std::string& schedule, const v1::SchedulePause& pause);
  // Those that were paused or rested.
  absl::StatusOr<std::vector<std::string>> Resume(const std::string& schedule);
  // The first drill of a window that opens now because somebody says so: neither pause nor quiet time, blackout or rest
  // is in its way. FailedPrecondition: one is open.
  absl::StatusOr<v1::DrillSpec> RunNow(const std::string& schedule, const std::string& by, const Surroundings& around,
                                       absl::Time now);
  // It did not begin after all.
  void ForgetRun(const std::string& schedule);

  std::vector<v1::ScheduleStatus> Status(const Timetable& timetable, const Surroundings& around, absl::Time now) const;

  // By `opens`: since when its openings have to be known.
  std::map<std::string, absl::Time> Wanted(absl::Time now) const;
  // One of its drills runs.
  bool busy() const { return !running_.empty(); }
  // Open windows whose last drill this coordinator does not run: schedule and operation.
  std::vector<std::string> Unaccounted() const;

  const v1::ScheduleMemory& memory() const { return memory_; }
  // Since the last call: it has to be stored.
  bool TakeChanged() { return std::exchange(changed_, false); }
  // Openings that came to their end since the last call.
  std::vector<v1::ScheduleOpening> TakeEnded() { return std::exchange(ended_, {}); }

 private:
  using Memory = v1::ScheduleMemory::Schedule;

  const v1::ScheduleDescription* Described(const std::string& schedule) const;
  Memory* Remembered(const std::string& schedule);
  const Memory* Remembered(const std::string& schedule) const;
  v1::ScheduleOpening* Open(const std::string& schedule);
  // The next opening that has come and is not judged yet; nullptr: none.
  v1::ScheduleOpening* OpenNext(const v1::ScheduleDescription& schedule, const std::vector<OpeningTime>& times,
                                absl::Time now);
  void End(v1::ScheduleOpening* opening, v1::ScheduleOpening::Result result, const std::string& reason);
  std::optional<v1::DrillSpec> StepOne(const v1::ScheduleDescription& schedule, const std::vector<OpeningTime>& times,
                                       const Surroundings& around, absl::Time now);
  v1::DrillSpec SpecOf(const v1::ScheduleDescription& schedule, const v1::ScheduleOpening& opening,
                       const Surroundings& around) const;
  // Why nothing may begin at `at`, as far as it is known beforehand; empty: something may.
  // `latest`: the last moment at which a drill could begin.
  std::string KnownHindrance(const v1::ScheduleDescription& schedule, const Surroundings& around, absl::Time at,
                             absl::Time latest) const;
  std::string Hindrance(const v1::ScheduleDescription& schedule, const v1::ScheduleOpening& opening,
                        const Surroundings& around, absl::Time now) const;
  std::string WhyMissed(const std::string& schedule, absl::Time latest) const;
  // What was noted while the clock was ahead would keep schedules from opening for as long.
  void TakeNothingForLaterThan(absl::Time now);
  void NoteTrouble(const Surroundings& around, absl::Time now);

  const std::string cluster_;
  v1::ScheduleMemory memory_;
  v1::ClusterDescription description_;
  std::map<std::string, std::string> running_;     // by schedule: its drill
  std::map<std::string, std::string> hindrances_;  // by schedule: what kept the open window's drill from beginning
  std::map<std::string, absl::Time> again_at_;     // by schedule: after a refusal
  std::vector<v1::ScheduleOpening> ended_;
  bool changed_ = false;
  absl::Time stepped_at_ = absl::InfinitePast();
  absl::Time awake_since_ = absl::InfiniteFuture();
  absl::Time trouble_since_ = absl::InfiniteFuture();
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SCHEDULE_SCHEDULER_H_
