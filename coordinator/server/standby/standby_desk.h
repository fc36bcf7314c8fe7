// Whether another host could go on where the coordinator's own dies, as those hosts say themselves; and moves on
// purpose, to see that one can.
#ifndef JETTYFLEET_COORDINATOR_SERVER_STANDBY_STANDBY_DESK_H_
#define JETTYFLEET_COORDINATOR_SERVER_STANDBY_STANDBY_DESK_H_

#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "common/clock.h"
#include "coordinator/core/core_loop.h"
#include "coordinator/journal/stores.h"
#include "coordinator/schedule/calendar_event.h"
#include "proto/standby.pb.h"

namespace jettyfleet {

// Core thread only, but for Open; owned by the Coordinator.
class StandbyDesk {
 public:
  struct Own {
    std::string host;
    std::string version;
    bool has_standby = false;  // Pacemaker runs the coordinator, so that there is meant to be another host
    std::string drilled;       // a calendar event at which it is moved by itself; empty: never
    v1::CoordinatorHosts known;
  };
  struct Hands {
    std::function<void(const std::string& text)> note;  // for the journal
    // This notifies people of a problem, whose text follows the words "the coordinator's".
    std::function<void(const std::string& problem)> notify;
    // Clusters that an operation has.
    std::function<std::vector<std::string>()> busy;
    std::function<absl::StatusOr<std::vector<OpeningTime>>(const std::string&, absl::Time)> calendar;  // blocks
  };

  // `aside` is for what blocks. All are borrowed and outlive it.
  StandbyDesk(CoreLoop& core, CoreLoop& aside, NoteStore& notes, const Clock& clock, Own own, Hands hands)
      : core_(core), aside_(aside), notes_(notes), clock_(clock), own_(std::move(own)), hands_(std::move(hands)) {}

  // A move that was under way and has led here has passed. DataLoss: what was stored cannot be read.
  absl::Status Open();
  void Start();

  // Has another host take over, which ends this coordinator. FailedPrecondition: none could, or something is under way.
  absl::Status Begin(const std::string& who, const std::string& why, v1::Takeover* takeover);
  // What a host says of itself, every few seconds.
  void OnReport(const v1::StandbyReport& report, v1::ReportStandbyResponse* response);

  v1::GetCoordinatorHostsResponse Describe() const;
  // As `status` goes on after "the coordinator's"; empty: there is none.
  std::string Trouble() const;

 private:
  struct Heard {
    v1::StandbyReport report;
    absl::Time at;
  };

  void Look();
  void EndOverdue(absl::Time now);
  void PlanNext(absl::Time after);
  v1::StandbyHost Judge(const Heard& heard, absl::Time now) const;
  std::vector<v1::StandbyHost> Standbys() const;
  bool under_way() const { return takeover_.has_began_at() && !takeover_.has_ended_at(); }
  absl::Status Store() { return notes_.Put("takeover", takeover_.SerializeAsString()); }

  CoreLoop& core_;
  CoreLoop& aside_;
  NoteStore& notes_;
  const Clock& clock_;
  const Own own_;
  const Hands hands_;
  std::map<std::string, Heard> heard_;  // by host
  v1::Takeover takeover_;               // the last, or the one under way
  bool has_arrived_ = false;            // by the takeover that was under way
  absl::Time ready_at_;                 // when another host could last take over; at first the start
  absl::Time next_drill_ = absl::InfiniteFuture();
  std::string calendar_problem_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_STANDBY_STANDBY_DESK_H_
