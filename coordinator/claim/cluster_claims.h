// Who changes a cluster: one operation at a time.
#ifndef JETTYFLEET_COORDINATOR_CLAIM_CLUSTER_CLAIMS_H_
#define JETTYFLEET_COORDINATOR_CLAIM_CLUSTER_CLAIMS_H_

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "common/clock.h"
#include "coordinator/journal/journal.h"

namespace jettyfleet {

// An operation that changes a cluster, or wants to.
struct Claimant {
  std::string id;   // tells its kind: common/operation_name.h
  std::string who;  // in words, for records
  std::string why;
  // Asks it to end and to give back what it has taken out; `by` is "WHO" or "WHO: WHY". Null: it ends by itself within
  // a minute or so.
  std::function<void(const std::string& by)> abort;
};

// Drills, rollouts, applies, changes of the load balancers, restores, and telling Pacemaker of a failure at once: each
// takes its cluster here before its first record and holds it until its end. The lock in the CIB is against other
// coordinators. Core thread only; owned by the Coordinator, and outlives every claim.
class ClusterClaims {
 public:
  struct Release {
    void operator()(const std::string* cluster) const;
    ClusterClaims* claims = nullptr;
  };
  // The cluster belongs to its operation until this is gone.
  using Claim = std::unique_ptr<const std::string, Release>;

  // Borrowed; they outlive it.
  ClusterClaims(Journal& journal, const Clock& clock) : journal_(journal), clock_(clock) {}

  // One line that says which operation holds the cluster, and how that one ends; empty: none does.
  std::string InUse(const std::string& cluster) const;

  // FailedPrecondition, with that line. The journal has it as an event.
  absl::StatusOr<Claim> Take(const std::string& cluster, Claimant claimant);

  // The id of the operation that holds it; empty: none does.
  std::string HolderOf(const std::string& cluster) const;

  // Those that are held.
  std::vector<std::string> Held() const;
  // No cluster is held.
  bool empty() const { return holders_.empty(); }

  // Asks operation `id` to end; an empty `cluster` stands for any. NotFound: it holds none. FailedPrecondition: it ends
  // by itself.
  absl::Status Abort(const std::string& cluster, const std::string& id, const std::string& by);

 private:
  void NoteRefusal(const std::string& cluster, const Claimant& refused, const std::string& holder);

  Journal& journal_;
  const Clock& clock_;
  std::map<std::string, Claimant> holders_;  // by cluster
};

// "d-20261122-235901-3f9c": kind, UTC time, four random hexadecimal digits. Lower case, so that lease ids and XML ids
// can be made from it.
std::string NewOperationId(absl::string_view kind, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CLAIM_CLUSTER_CLAIMS_H_
