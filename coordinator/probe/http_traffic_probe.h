// The traffic probe over real HTTP, and the loop of its thread: the schedule and the virtual users.
#ifndef JETTYFLEET_COORDINATOR_PROBE_HTTP_TRAFFIC_PROBE_H_
#define JETTYFLEET_COORDINATOR_PROBE_HTTP_TRAFFIC_PROBE_H_

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "absl/time/time.h"
#include "common/mutex.h"
#include "coordinator/probe/answer_origin.h"
#include "coordinator/probe/http_url.h"
#include "coordinator/probe/request_pace.h"
#include "coordinator/probe/request_sequence.h"
#include "coordinator/probe/traffic_probe.h"
#include "coordinator/probe/traffic_settings.h"
#include "coordinator/probe/traffic_tally.h"
#include "coordinator/probe/user_connection.h"
#include "coordinator/probe/user_session.h"

namespace jettyfleet {

class TrafficRun;

// An open loop: requests go out on schedule, whatever became of the ones before. Virtual users keep their cookies and
// have one request in flight each; a request that is due while all of them wait is counted as not sent, and latency is
// measured from when a request was due, so that a stalled service cannot hide its stall by slowing the probe down.
//
// What is counted, and how, stands in traffic_tally.h; what becomes of sessions, in user_session.h.
//
// Any thread may call it. It has a thread of its own from Start to its destructor, which forgets requests in flight and
// waits for that thread. No call blocks: Stop returns at once, and Snapshot().running says when the last request has
// ended. It runs once; Start after Stop is FailedPrecondition.
class HttpTrafficProbe final : public TrafficProbe {
 public:
  HttpTrafficProbe();
  ~HttpTrafficProbe() override;
  HttpTrafficProbe(const HttpTrafficProbe&) = delete;
  HttpTrafficProbe& operator=(const HttpTrafficProbe&) = delete;

  absl::Status Start(const v1::TrafficDescription& description) override;
  void EnterWindow(const std::string& window) override;
  void ReplaceUsers() override;
  void Reconnect(bool as_new_visitor) override;
  void LimitRate(uint32_t requests_per_second) override;
  void Stop() override;
  TrafficView Snapshot() const override;
  std::vector<v1::TrafficSecond> Seconds() const override;

 private:
  mutable Mutex mutex_;
  std::string window_ ABSL_GUARDED_BY(mutex_);  // entered before Start
  bool stopped_ ABSL_GUARDED_BY(mutex_) = false;
  std::unique_ptr<TrafficRun> run_ ABSL_GUARDED_BY(mutex_);  // from the first Start on
  std::thread thread_ ABSL_GUARDED_BY(mutex_);
};

// When requests are due: at an even rate, whatever became of the ones before. A plain value. Times are of one monotonic
// clock. Every due time is computed from the start, so that late wake-ups and rounding never add up.
class RequestSchedule {
 public:
  // `requests_per_second` is above 0. The first request is due at `start`.
  RequestSchedule(absl::Duration start, uint32_t requests_per_second)
      : start_(start), requests_per_second_(requests_per_second) {}

  absl::Duration NextDue() const {
    return start_ + absl::Seconds(next_ / requests_per_second_) +
           absl::Seconds(next_ % requests_per_second_) / requests_per_second_;
  }

  // True: a request is due at or before `now`; its time is in `due`, and the schedule goes on to the next.
  bool TakeDue(absl::Duration now, absl::Duration* due) {
    *due = NextDue();
    if (*due > now) return false;
    ++next_;
    return true;
  }

  // The new rate applies after the request that is due next.
  void SetRate(uint32_t requests_per_second) {
    if (requests_per_second == requests_per_second_) return;
    start_ = NextDue();
    next_ = 0;
    requests_per_second_ = requests_per_second;
  }

 private:
  absl::Duration start_;
  int64_t requests_per_second_;
  int64_t next_ = 0;
};

// Owned by HttpTrafficProbe. Run is called once, by the probe's own thread, and everything private happens on it; the
// other public calls may come from any thread.
class TrafficRun {
 public:
  // Requests that begin from the first moment of Run are counted in `window`.
  TrafficRun(TrafficSettings settings, const std::string& window);
  TrafficRun(const TrafficRun&) = delete;
  TrafficRun& operator=(const TrafficRun&) = delete;

  // Returns when StopSending was called and every request has ended, or at once after Abandon.
  void Run();

  void EnterWindow(const std::string& window);
  void ReplaceUsers();
  void Reconnect(bool as_new_visitor);
  void LimitRate(uint32_t requests_per_second);
  void StopSending();
  // Requests in flight are forgotten.
  void Abandon() { io_.stop(); }
  TrafficView Snapshot();
  std::vector<v1::TrafficSecond> Seconds();

 private:
  struct User {
    User(boost::asio::io_context& io, ServerAddress& address, const TrafficSettings& settings)
        : connection(io, address, settings) {}
    UserConnection connection;
    VirtualUser state;
    bool is_to_go = false;  // before the next request: who sends that is somebody else
    bool is_to_reconnect = false;
    bool was_sent_without_route = false;
  };

  // Sending begins once this host has a network, at `latest` at the latest: a coordinator that starts with its host
  // would count as felt by clients what never left it.
  void Begin(absl::Duration latest);
  void WaitForDue();
  void SendDue();
  void Send(std::size_t user, absl::Duration due, const std::string& window);
  // `is_of_this_url`: no redirect was followed since it was asked for.
  void OnAnswer(std::size_t user, absl::Duration due, const std::string& window, bool is_of_this_url, Answer answer);
  // Counts a response that was as expected, unless it was not the application's.
  void CountResponse(std::size_t user, absl::Duration due, absl::Duration now, const std::string& window,
                     bool is_of_this_url, const Answer& answer);
  void FinishIfDone();
  // The time, and whatever asks for it first after the program did not run for a while notes that.
  absl::Duration NoteTime() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mutex_);

  TrafficSettings settings_;  // only its URL changes, by redirects
  boost::asio::io_context io_;
  boost::asio::steady_timer timer_;
  ServerAddress address_;
  std::optional<RequestSchedule> schedule_;  // set when sending begins
  std::vector<std::unique_ptr<User>> users_;
  AnswerOrigin origin_;
  RequestSequence sequence_{settings_.requests.size()};
  std::size_t next_half_ = 0;  // to be replaced: users with even numbers, or with odd ones
  absl::Duration reconnected_at_ = -absl::InfiniteDuration();
  // Longest idle first, so that every user's session is looked at in turn.
  std::deque<std::size_t> idle_;
  bool stopping_ = false;
  // A request has failed while this host had no route to the address, and no route has been seen since.
  bool is_cut_off_ = false;

  mutable Mutex mutex_;
  TrafficTally tally_ ABSL_GUARDED_BY(mutex_);
  SecondsTally seconds_ ABSL_GUARDED_BY(mutex_);
  std::vector<ProbeUser> user_counts_ ABSL_GUARDED_BY(mutex_);
  RequestPace pace_ ABSL_GUARDED_BY(mutex_);
  std::optional<absl::Duration> sending_since_ ABSL_GUARDED_BY(mutex_);
  bool running_ ABSL_GUARDED_BY(mutex_) = true;
  std::optional<absl::Duration> awake_at_ ABSL_GUARDED_BY(mutex_);  // when the io thread is to run next, while it sends
  absl::Duration stood_still_until_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_HTTP_TRAFFIC_PROBE_H_
