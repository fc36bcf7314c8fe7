// Drills that begin by themselves: a scheduler for each cluster, and what it remembers.
#ifndef JETTYFLEET_COORDINATOR_SERVER_SCHEDULE_SCHEDULE_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_SCHEDULE_SCHEDULE_DESK_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "coordinator/journal/stores.h"
#include "coordinator/rolling/report/operation_news.h"
#include "coordinator/schedule/calendar_event.h"
#include "coordinator/schedule/scheduler.h"
#include "coordinator/server/desk.h"
#include "proto/schedule.pb.h"

namespace jettyfleet {

// Core thread only; owned by the Coordinator. Clusters named in requests are known to the registry.
class ScheduleDesk : public Desk {
 public:
  struct Hands {
    // AskCalendar: blocks, and is called on the thread beside the core's.
    std::function<absl::StatusOr<std::vector<OpeningTime>>(const std::string& opens, absl::Time after)> calendar;
    std::function<absl::Status(const v1::DrillSpec& spec, std::string* operation_id)> start;
    // The operation that holds the cluster; empty: none does.
    std::function<std::string(const std::string& cluster)> holder;
    // Somebody has changed when drills begin; a journal's event. An empty cluster stands for all.
    std::function<void(const std::string& cluster, const std::string& text)> note;
    // A window has come to its end.
    std::function<void(const std::string& cluster, const v1::ScheduleOpening& opening)> tell;
  };
  using Judged = std::function<void(const std::string& path, const std::string& problem)>;

  // `aside` runs what blocks. `most_at_once`: clusters of the fleet that schedules drill at the same time.
  ScheduleDesk(const Desk& desk, CoreLoop& aside, NoteStore& notes, int most_at_once, Hands hands)
      : Desk(desk), aside_(aside), notes_(notes), most_at_once_(most_at_once), hands_(std::move(hands)) {}

  // Reads what is remembered. After the descriptions, before any operation is taken up again. `past` tells of earlier
  // drills, oldest first, to a coordinator that remembers none.
  absl::Status Open(const std::function<std::vector<OperationNews>()>& past);
  // `find` tells what became of a drill that had begun and is not under way; nullopt: nobody knows it any more.
  void Start(const std::function<std::optional<OperationNews>(const std::string& id)>& find);

  void OnOperation(const OperationNews& news);
  // Its schedules count from now on, whoever is the coordinator when they open.
  void OnDescribed(const std::string& cluster) { Keep(cluster, &Know(cluster)); }
  // An apply has changed it.
  void OnApplied(const std::string& cluster, const std::string& apply);

  // Whether each schedule opens at a calendar event; `judged` gets the first that does not, by its path in the
  // description, or nothing.
  void Judge(const v1::ClusterDescription& description, Judged judged);

  // An empty cluster stands for all; for Pause and Resume for the coordinator as a whole.
  void List(const v1::ListSchedulesRequest& request, v1::ListSchedulesResponse* response);
  void Openings(const std::string& cluster, const std::string& schedule, v1::ListOpeningsResponse* response) const;
  absl::Status Pause(const v1::PauseSchedulesRequest& request, const std::string& who);
  absl::Status Resume(const v1::ResumeSchedulesRequest& request, const std::string& who,
                      v1::ResumeSchedulesResponse* response);
  absl::Status RunNow(const v1::RunScheduleRequest& request, const std::string& who, std::string* operation_id);

 private:
  struct Cluster {
    Scheduler scheduler;
    uint64_t described = 0;  // the description that it knows
  };
  // The openings of one calendar event.
  struct Times {
    absl::Time since = absl::InfiniteFuture();  // known from here on
    bool asking = false;
    absl::Duration ask_again_at = -absl::InfiniteDuration();  // by the monotonic clock
  };

  void Tick();
  // With its description of now.
  Cluster& Know(const std::string& cluster);
  void Step(const std::string& name, Cluster* cluster);
  // Has the calendar asked where the timetable ends too soon.
  void KeepTimetable();
  void Ask(const std::string& opens, absl::Time after);
  void OnAnswer(const std::string& opens, const absl::StatusOr<std::vector<OpeningTime>>& answer);
  Surroundings Around(const std::string& cluster) const;
  // Stores what has changed, and tells of what has ended.
  void Keep(const std::string& name, Cluster* cluster);
  // In the cluster's view, for whoever asks.
  void ShowPasses(const std::string& name, const Cluster& cluster);

  CoreLoop& aside_;
  NoteStore& notes_;
  const int most_at_once_;
  const Hands hands_;
  std::map<std::string, Cluster> clusters_;
  std::optional<v1::SchedulePause> pause_;  // of the whole coordinator
  Timetable timetable_;
  std::map<std::string, Times> times_;  // by the timetable's keys
  absl::TimeZone zone_;                 // the host's, by which the timetable was made
};

// Asks systemd when a calendar event comes.
// The next openings after `after`, ascending, as many as are worth one question; empty: it never comes again.
// InvalidArgument: it is no calendar event; the message says what it might be. Unavailable: systemd-analyze cannot
// tell. Blocks for some 20 ms: not for the core thread.
absl::StatusOr<std::vector<OpeningTime>> AskCalendar(const std::string& opens, absl::Time after);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_SCHEDULE_SCHEDULE_DESK_H_
