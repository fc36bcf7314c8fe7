// The counts of every window, and which of them a request belongs to.
#ifndef JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_TALLY_H_
#define JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_TALLY_H_

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "common/drill/traffic_rows.h"
#include "coordinator/fleet/traffic_view.h"
#include "coordinator/probe/user_session.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// The ways in which one request can fail.

enum class RequestFailure {
  kConnect,  // no connection: refused, unreachable, or no address for the name
  kTimeout,  // no whole answer in the described time, connecting included
  kReset,    // the connection ended before the whole answer
  kTls,      // no TLS, or a certificate that is not trusted or not the host's
  kLimited,  // 429: whoever answers limits how often it is asked
  kStatus4xx,
  kStatus5xx,
  kMalformed,       // not HTTP/1, or a status outside 200 to 599
  kTooLarge,        // a header or body beyond the probe's limits
  kNotApplication,  // a redirect or a page of the load balancer's own, where the application had answered before
  kUnexpected,      // a status below 400 that is not the described one, or a body without the described text
};

// The key in TrafficSummary.failures_by_kind.
inline const char* FailureName(RequestFailure failure) {
  switch (failure) {
    case RequestFailure::kConnect:
      return "connect";
    case RequestFailure::kTimeout:
      return "timeout";
    case RequestFailure::kReset:
      return "reset";
    case RequestFailure::kTls:
      return "tls";
    case RequestFailure::kLimited:
      return "rate_limited";
    case RequestFailure::kStatus4xx:
      return "status_4xx";
    case RequestFailure::kStatus5xx:
      return "status_5xx";
    case RequestFailure::kMalformed:
      return "malformed";
    case RequestFailure::kTooLarge:
      return "too_large";
    case RequestFailure::kNotApplication:
      return "not_application";
    case RequestFailure::kUnexpected:
      return "unexpected_response";
  }
  return "unknown";
}

// Latencies in buckets that grow with the value: bounded memory, a bounded relative error.

inline uint32_t Milliseconds(absl::Duration duration) {
  const int64_t most = std::numeric_limits<uint32_t>::max();
  return static_cast<uint32_t>(std::clamp<int64_t>(absl::ToInt64Milliseconds(duration), 0, most));
}

// A plain value of 7 kB. Microseconds up to 2^32 (71 minutes); more is counted as that. Below 64 us exact, above within
// 1/32 of the value.
class LatencyHistogram {
 public:
  // Less than nothing is counted as nothing.
  void Add(absl::Duration latency);

  uint64_t count() const { return count_; }
  uint32_t max_us() const { return max_us_; }
  uint64_t total_us() const { return total_us_; }

  // The smallest value that at least this share (0 to 1) of all do not exceed, rounded up to its bucket's end but never
  // above max_us. 0 when empty.
  uint32_t QuantileUs(double share) const;

 private:
  // Values of one power of two share kSteps buckets; the first 2 * kSteps values have one each.
  static constexpr int kStepBits = 5;
  static constexpr std::size_t kSteps = std::size_t{1} << kStepBits;
  static constexpr std::size_t kBuckets = (32 - kStepBits + 1) * kSteps;

  static std::size_t BucketOf(uint32_t us);
  static uint32_t EndOf(std::size_t bucket);

  std::array<uint64_t, kBuckets> buckets_{};
  uint64_t count_ = 0;
  uint32_t max_us_ = 0;
  uint64_t total_us_ = 0;
};

// Owned by TrafficTally, under its owner's mutex. Times are of one monotonic clock. What the summary's fields mean:
//   requests      sent, those in flight included
//   failures      of them; with the successes and those in flight they make up `requests`
//   not_sent      due while every virtual user was waiting for an answer; not among `requests`
//   p50, p99, max latency of successful requests, from when each was DUE to the last byte of its answer
//   sessions_kept       virtual users with at least one answer that was judged kept or moved, and none lost or
//   regressed sessions_moved, sessions_regressed, sessions_lost      numbers of answers judged so (user_session.h)
//   longest_gap   the longest time from when a request was due until any request succeeded, with no success between:
//                 the time for which the service looked dead. It is cut at the window's ends, and a success ends it
//                 in whatever window its request began.
//   stood_still   for how long this program itself did not run: no gap, and nobody knows what clients felt then
//   by_node       of those answers that told their node, for as many nodes as the largest cluster has
class WindowCounts {
 public:
  explicit WindowCounts(std::size_t users) : sessions_(users) {}

  void Due(absl::Duration due);
  void Sent() { ++requests_; }
  // A request that was sent counts no more.
  void Forget() { --requests_; }
  void NotSent() { ++not_sent_; }
  void Failed(RequestFailure failure) { ++failures_[failure]; }
  void WrongResponse(unsigned status, const std::string& mismatch);
  void AnsweredInstead(const std::string& what, bool is_failure);
  // `node`: which one answered; empty: it did not tell.
  void Succeeded(std::size_t user, absl::Duration latency, SessionVerdict verdict, const std::string& node);

  // Some request, of any window, succeeded.
  void EndGap(absl::Duration now);
  // A gap is not longer by it.
  void StoodStill(absl::Duration from, absl::Duration to);

  v1::TrafficSummary Summary(absl::Duration now) const;

 private:
  // Of one user: what its answers in this window were judged.
  struct SessionMarks {
    bool lived = false;
    bool broken = false;
  };

  uint64_t requests_ = 0;
  uint64_t not_sent_ = 0;
  std::map<RequestFailure, uint64_t> failures_;
  std::map<uint32_t, uint64_t> failures_by_status_;
  std::string first_wrong_response_;
  uint64_t not_application_ = 0;
  std::string answered_instead_;  // the first
  LatencyHistogram latency_;
  std::map<std::string, LatencyHistogram> latency_by_node_;
  std::vector<SessionMarks> sessions_;  // by user
  uint32_t moved_ = 0;
  uint32_t regressed_ = 0;
  uint32_t lost_ = 0;
  std::optional<absl::Duration> gap_began_;
  absl::Duration longest_gap_;
  absl::Duration stood_still_;
};

// Two for each node of the largest cluster that there is. Windows beyond are counted in "" alone.
inline constexpr std::size_t kMostWindows = 256;

// Owned by HttpTrafficProbe, under its mutex; no clock of its own. Times are of one monotonic clock. "" is the whole
// operation: every request is counted there, and in the window that was current when it began, if any.
class TrafficTally {
 public:
  explicit TrafficTally(std::size_t users) : users_(users), whole_(users) {}

  // The current window changes; "" ends it. One entered again goes on counting.
  void EnterWindow(const std::string& window, absl::Duration now);

  // A request is due; returns the window that it belongs to, to be handed back with its end.
  const std::string& Due(absl::Duration due);
  void NotSent();
  void Sent();

  void Failed(const std::string& window, RequestFailure failure);
  // This follows Failed if a response came, and `mismatch` says in one line what was wrong with it. `status` is
  // 0 if it was the expected one.
  void WrongResponse(const std::string& window, unsigned status, const std::string& mismatch);
  // `what` answered was not the application; a failure where it had answered before.
  void AnsweredInstead(const std::string& window, const std::string& what, absl::Duration now, bool is_failure);
  void Succeeded(const std::string& window, std::size_t user, absl::Duration due, absl::Duration now,
                 SessionVerdict verdict, const std::string& node);

  // The program itself did not run. Requests that were under way then are forgotten: nobody knows how they went.
  void StoodStill(absl::Duration from, absl::Duration to);
  void Forget(const std::string& window);

  // No request is due any more and none is in flight.
  void Finish(absl::Duration now);

  // `running` is the caller's to set.
  TrafficView Snapshot(absl::Duration now) const;

 private:
  // nullptr for "".
  WindowCounts* Find(const std::string& window);

  const std::size_t users_;
  WindowCounts whole_;
  std::map<std::string, WindowCounts> windows_;
  std::string current_;
};

// What clients felt second by second.

// Owned by TrafficRun, under its mutex; no clock of its own. Times are of one monotonic clock. A request belongs to the
// second in which it was due. The fields of a row are explained in proto/operation.proto.
//
// A histogram is kept only for seconds with requests in flight and for the newest: as many as a request may take.
class SecondsTally {
 public:
  // `wall_start` is the time of day at `start`: rows are the whole seconds of that clock, and go on evenly when it is
  // set meanwhile. `most_rows` is at least 4.
  SecondsTally(absl::Time wall_start, absl::Duration start, std::size_t most_rows = kMostTrafficRows);

  // A request is due; dues ascend. Sent or NotSent follows, and after Sent, once, Failed, Succeeded or Forget.
  void Due(absl::Duration due);
  void NotSent(absl::Duration due);
  void Sent(absl::Duration due);
  void Failed(absl::Duration due, RequestFailure failure);
  void Succeeded(absl::Duration due, absl::Duration now);
  // Somebody else than the application: no request of its, and no gap either.
  void AnsweredInstead(absl::Duration due, absl::Duration now);
  void Forget(absl::Duration due);
  // The program itself did not run: a gap has ended at `from`, and goes on as a new one at `to`.
  void StoodStill(absl::Duration from, absl::Duration to);
  // No request is due any more and none is in flight.
  void Finish(absl::Duration now);

  std::vector<v1::TrafficSecond> Rows(absl::Duration now) const;

 private:
  struct Row {
    v1::TrafficSecond counts;
    uint64_t in_flight = 0;
    std::unique_ptr<LatencyHistogram> latency;  // nullptr once it is summed up in `counts`
  };

  int64_t SecondOf(absl::Duration time) const;
  absl::Duration EndOf(const Row& row) const;
  Row& Find(absl::Duration due);
  void EndRequest(Row* row);
  // Longer than what `row` has: how much of a gap from `began` to `now` had passed in its time.
  void NoteGap(const Row& row, absl::Duration began, absl::Duration now, v1::TrafficSecond* counts) const;
  void EndGap(absl::Duration now);
  void HalveOlderHalf();
  static void SumUp(const LatencyHistogram& latency, v1::TrafficSecond* counts);

  const absl::Time wall_start_;
  const absl::Duration start_;
  const std::size_t most_rows_;
  std::deque<Row> rows_;  // ascending
  std::optional<absl::Duration> gap_began_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_TALLY_H_
