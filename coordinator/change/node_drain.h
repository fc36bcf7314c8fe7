// Takes one node out of its load balancers and gives it back: the one way for `route drain` and for the steps of an
// apply, each with its own limits. (A drill's drain is decided by the engine, record by record:
// rolling/visit/take_out.)
#ifndef JETTYFLEET_COORDINATOR_CHANGE_NODE_DRAIN_H_
#define JETTYFLEET_COORDINATOR_CHANGE_NODE_DRAIN_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "coordinator/change/change.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/drained_load.h"

namespace jettyfleet {

struct DrainLimits {
  absl::Duration lease;           // on every server, from the beginning: should everything die, it is ready again then
  absl::Duration drain_deadline;  // for clients to go by themselves
  absl::Duration maint_deadline;  // for answers under way, and connections that are kept open
  DrainTime time;                 // given to people beside that
  bool with_consent = false;      // its operator has agreed to what stops there, also where nobody else serves
  bool stops_instance = false;    // so servers that keep clients (drained_load.h) lose their connections in the end
};

// Its owner calls TakeOut, and then GiveBack, until they return a status.
class NodeDrain {
 public:
  // Leases count from the first TakeOut.
  NodeDrain(std::string node, const DrainLimits& limits) : node_(std::move(node)), limits_(limits) {}

  const std::string& node() const { return node_; }

  // Drain, until the time for people is over and no connection is open, or the deadline passes; then maint, until no
  // connection is open, or its deadline passes: still_open() says then what is left. OK at once where the node has no
  // server. A node that is in maint stays so. Otherwise what ActionList says of the load balancer that was not told.
  std::optional<absl::Status> TakeOut(ChangeTurn* turn);

  // TakeOut ended because too few others serve: clients need the node, so it is to be given back.
  bool is_needed() const { return is_needed_; }
  // An earlier change holds it out somewhere; GiveBack leaves that alone.
  bool is_held_by_others() const { return !held_by_others_.empty(); }
  // Every load balancer has been told to drain it.
  bool is_drained() const { return phase_ > Phase::kTellDrain; }
  // Empty: nothing is, as far as that was seen.
  const std::string& still_open() const { return still_open_; }

  // Makes every server ready again that may have been taken out, but for those that an earlier change holds out. Tried
  // for 20 s where a load balancer cannot be told; the leases end by themselves.
  // `until_checked`: HAProxy is to ask the application first, since it was stopped meanwhile.
  std::optional<absl::Status> GiveBack(bool until_checked, ChangeTurn* turn);

 private:
  enum class Phase { kNone, kTellDrain, kDraining, kTellMaint, kEmptying, kTellClose, kOut, kGiveBack };
  using AdminState = v1::LbServerFact::AdminState;

  void Enter(Phase phase, absl::Time now);
  void Begin(ChangeTurn* turn);
  RouteStep LeasedStep(const ServerRef& server, AdminState state, const ChangeTurn& turn) const;
  void BeginList(AdminState state, ChangeTurn* turn);
  void BeginClosing(ChangeTurn* turn);
  void BeginGiveBack(bool until_checked, ChangeTurn* turn);
  // While clients are given time to go, the last other server may: new clients have nowhere to go then.
  absl::Status CheckSomebodyServes(const ClusterView& view) const;
  // True: it is over, or its deadline has passed.
  bool Wait(ChangeTurn* turn);
  // As seen in this phase; nullopt: not seen yet.
  std::optional<DrainedLoad> Load(const ClusterView& view) const;

  const std::string node_;
  const DrainLimits limits_;
  Phase phase_ = Phase::kNone;
  absl::Time began_;
  absl::Time phase_began_;
  std::optional<ActionList> list_;
  std::vector<RouteStep> back_;
  absl::Time tell_again_at_ = absl::InfinitePast();
  std::set<std::string> held_by_others_;  // servers by name, on a lease of another change
  std::string still_open_;
  bool is_needed_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHANGE_NODE_DRAIN_H_
