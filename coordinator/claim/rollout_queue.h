// Lets the rollouts that wait for a cluster start in the order in which they were requested.
#ifndef JETTYFLEET_COORDINATOR_CLAIM_ROLLOUT_QUEUE_H_
#define JETTYFLEET_COORDINATOR_CLAIM_ROLLOUT_QUEUE_H_

#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// A client keeps its place by asking again with the same `requested_at`. The queue is therefore not stored: a client
// that has ended drops out, and after a restart the clients bring their places back.
class RolloutQueue {
 public:
  // A client that has not asked for this long has given up.
  static constexpr absl::Duration kKeepsPlaceFor = absl::Seconds(10);
  // Clients have this long after the coordinator's start to ask again, before the first of them may start.
  static constexpr absl::Duration kRefillsWithin = absl::Seconds(6);

  explicit RolloutQueue(absl::Time started_at) : started_at_(started_at) {}

  // Returns OK and removes the rollout from the queue if nobody is ahead of it. `holder` is the operation that holds
  // the cluster, if any. Otherwise a rollout that `waits` keeps its place, and gets RESULT_CODE_NOT_ITS_TURN with a
  // message that says what it waits for. One that does not wait is left to the cluster's claim, unless others wait.
  absl::Status TakeTurn(const v1::DrillSpec& spec, bool waits, const std::string& holder, absl::Time now);

 private:
  // This is the time of the request, and who has made it.
  using Place = std::pair<absl::Time, std::string>;

  void DropSilentClients(absl::Time now);

  const absl::Time started_at_;
  // For each cluster, this maps each place to the time at which its client last asked.
  std::map<std::string, std::map<Place, absl::Time>> clusters_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CLAIM_ROLLOUT_QUEUE_H_
