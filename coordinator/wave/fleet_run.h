// A drill or rollout that goes through many clusters: whose turn it is, and when it stops. Pure: whoever owns it tells
// it the time and what became of each cluster's own operation, and begins what it asks for.
#ifndef JETTYFLEET_COORDINATOR_WAVE_FLEET_RUN_H_
#define JETTYFLEET_COORDINATOR_WAVE_FLEET_RUN_H_

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "proto/description.pb.h"
#include "proto/wave.pb.h"

namespace jettyfleet {

// The names of `clusters`, wave by wave, in their order; a wave that nobody is left for is none. `waves` as FleetSpec
// has them. InvalidArgument, in one line, names the wave that cannot be read or asks for fewer than the one before.
absl::StatusOr<std::vector<std::vector<std::string>>> SplitIntoWaves(
    const std::vector<const v1::ClusterDescription*>& clusters, const std::vector<std::string>& waves);

// What can be seen of one cluster now.
struct ClusterNow {
  std::string holder;    // the operation that holds it; empty: none does
  std::string trouble;   // why it is not healthy, or not known to be; empty: it is
  bool is_lost = false;  // the trouble speaks against what the cluster has got; otherwise nothing is known against it
  std::string blackout;  // why nothing may begin there today; empty: something may
};

// A new one, with every cluster waiting for its turn, and what the spec leaves out filled in. `waves` has at least one
// cluster.
v1::FleetOperation NewFleetOperation(const std::string& id, const v1::FleetSpec& spec,
                                     const std::vector<std::vector<std::string>>& waves, absl::Time now);

// Takes `operation`, which has ended, back: every cluster that its rollout has, or may have, changed; the last first.
// It has no parts where there is none.
v1::FleetOperation TakingBack(const v1::FleetOperation& operation, const std::string& id, absl::Time now);

// At most so many clusters have not passed that no further one begins. Where failures have it taken back, only clusters
// on which it has FAILED count for that: a gate that refused, or a person who aborted, says nothing of the release, so
// it pauses for them until an operator resumes it.
class FleetRun {
 public:
  using Look = std::function<ClusterNow(const std::string& cluster)>;
  using NewId = std::function<std::string()>;

  // What became of a cluster's operation.
  struct Outcome {
    v1::OperationState state = v1::OPERATION_STATE_RUNNING;
    std::string reason;
  };
  // nullopt: it never began.
  using Find = std::function<std::optional<Outcome>(const std::string& operation_id)>;

  explicit FleetRun(v1::FleetOperation operation) : operation_(std::move(operation)) {}

  // Once, for one that an earlier coordinator has left.
  void TakeUp(const Find& find);

  // Parts whose own operations are to begin now, under the ids that they have got. They have to be stored first: a
  // coordinator that dies in between must know of them. To be called every few seconds.
  std::vector<v1::FleetPart> Step(const Look& look, const NewId& new_id, absl::Time now);
  // It did not begin. `again`: its turn comes once more; else it has failed.
  void NotBegun(const std::string& cluster, const std::string& reason, bool again, absl::Time now);
  // There was nothing to do.
  void NothingToDo(const std::string& cluster, const std::string& reason);
  // A cluster's operation that had paused at a failure goes on as `next`.
  void GoesOnAs(const std::string& operation_id, const std::string& next);
  // A cluster's operation has ended. False: it is none of these.
  bool Ended(const std::string& operation_id, v1::OperationState state, const std::string& reason);

  // No further cluster begins until Resume. `by`: "WHO" or "WHO: WHY".
  void Pause(const std::string& by);
  void Resume();
  void Abort(const std::string& by);

  bool ended() const { return operation_.has_ended_at(); }
  const v1::FleetOperation& operation() const { return operation_; }
  // Ids of the clusters' operations that are under way.
  std::vector<std::string> Running() const;

  // What has changed since the last call: the whole (its parts aside), and parts by their place.
  bool TakeChanged() { return std::exchange(changed_, false); }
  std::set<int> TakeChangedParts() { return std::exchange(changed_parts_, {}); }
  // It has paused by itself since the last call, and people are to be told.
  bool TakeCall() { return std::exchange(calls_people_, false); }
  // What people would like to read in the journal, since the last call.
  std::vector<std::string> TakeNews() { return std::exchange(news_, {}); }

 private:
  struct Tally {
    uint32_t running = 0;
    uint32_t failed = 0;      // it ran there, and speaks against itself
    uint32_t not_passed = 0;  // these, and those that were refused or aborted, but for what was accepted
    uint32_t waiting_in_wave = 0;
    uint32_t running_in_wave = 0;
  };

  Tally Count() const;
  void Set(int part, v1::OperationState state, const std::string& detail);
  // Why no further cluster may begin; empty: one may.
  std::string WhyStopped(const Tally& tally) const;
  // So many have not passed that an operator has to say what comes next.
  bool WaitsForPeople(const Tally& tally) const;
  void WatchLonger(int part, const std::string& trouble, absl::Time now);
  std::vector<v1::FleetPart> BeginMore(const Tally& tally, const Look& look, const NewId& new_id, absl::Time now);
  // The wave has passed, and was healthy for its bake time.
  bool HasHeld(const Look& look, absl::Time now);
  void End(v1::OperationState state, const std::string& reason, absl::Time now);
  std::string Named(bool (*is_meant)(const v1::FleetPart& part)) const;
  bool takes_back() const { return !operation_.spec().rolls_back().empty(); }

  v1::FleetOperation operation_;
  bool changed_ = false;
  std::set<int> changed_parts_;
  std::vector<std::string> news_;
  bool calls_people_ = false;
  std::map<std::string, absl::Time> trouble_since_;  // by cluster: it is lost
  std::map<std::string, absl::Time> unknown_since_;  // by cluster
  absl::Time watched_at_ = absl::InfinitePast();     // the wave, last
  absl::Duration unwatched_;                         // while a cluster of the wave was not seen to be healthy
  std::map<std::string, absl::Time> again_at_;       // by cluster: after it could not begin
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_WAVE_FLEET_RUN_H_
