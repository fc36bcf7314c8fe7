// Connects `apply` and `route drain` to the drain and the undo that the engine uses too (hold/lb_drain, hold/leases).
// It adds what only a change has: its time limits, a check that other nodes serve, progress lines and a status.
#ifndef JETTYFLEET_COORDINATOR_CHANGE_CHANGE_DRAIN_H_
#define JETTYFLEET_COORDINATOR_CHANGE_CHANGE_DRAIN_H_

#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "coordinator/change/change.h"
#include "coordinator/hold/drain_verification.h"
#include "coordinator/hold/drained_load.h"
#include "coordinator/hold/lb_drain.h"

namespace jettyfleet {

struct DrainLimits {
  // All leases end this long after the drain began.
  absl::Duration lease;
  // Clients get this long to leave the drained servers.
  absl::Duration drain_deadline;
  // Open connections get this long to end once the servers are in maintenance.
  absl::Duration maint_deadline;
  // This sets the shortest wait for clients, and how long they must have been idle.
  DrainTime time;
  // The operator has allowed the disruption, so the node is drained even if no other node serves.
  bool with_consent = false;
  // The instance will be stopped, so connections over which clients could still reach it are closed.
  bool stops_instance = false;
  // If an earlier change has leased a server for longer than `lease`, that lease keeps its later end.
  bool keeps_longer_lease = false;
};

// Takes one node out of rotation at all its load balancers, and returns it. The caller repeats Drain, and later Undo,
// in every step of the change until the call returns a status.
class ChangeDrain {
 public:
  // `number` counts the drains of one change from 1, so that each has action ids and lease ids of its own.
  ChangeDrain(std::string node, const DrainLimits& limits, int number = 1)
      : node_(std::move(node)), limits_(limits), number_(number) {}

  // Returns the drain that an earlier coordinator process began for this change, if a load balancer reports one of its
  // leases. Only Undo may be called on the result.
  static std::optional<ChangeDrain> FindInherited(const ChangeTurn& turn);

  // Returns OK when the node's servers are in maintenance, FailedPrecondition if a change of a server was refused or
  // could not be sent, and Internal if one failed or its outcome is unknown.
  std::optional<absl::Status> Drain(ChangeTurn* turn);

  // Ends this change's leases on the node's servers, each independently of the others. It gives up after 20 s, or later
  // if a driver is still at work, because the leases also expire. With `until_checked`, the load balancer checks the
  // application before it sends clients there.
  std::optional<absl::Status> Undo(bool until_checked, ChangeTurn* turn);

  const std::string& node() const { return node_; }
  // Returns when the leases that Drain asks for end, or InfiniteFuture before the drain has begun.
  absl::Time lease_end() const { return began_at_ + limits_.lease; }
  // Returns true if Drain failed because too few other nodes serve.
  bool too_few_left() const { return too_few_left_; }
  // Returns true if the drain has failed because the node sees requests arrive.
  bool still_gets_requests() const { return still_gets_requests_; }
  // Returns true if a server was on the lease of an earlier change. Undo does not end such a lease.
  bool was_already_leased() const { return was_already_leased_; }
  // Returns true once the clients have left, or the wait for them has timed out.
  bool is_drained() const { return drained_at_.has_value(); }
  // Returns when the last load balancer confirmed maintenance. It is valid once Drain has returned OK.
  absl::Time disabled_at() const { return disabled_at_; }
  // Says what was left when the wait in maintenance ended: open connections, or a load balancer that did not report
  // maintenance. The text is empty if nothing was.
  const std::string& still_open() const { return still_open_; }

 private:
  LbDrain BuildLbDrain(const ChangeTurn& turn) const;
  // Returns the length of the lease for a change of `server` that is sent now.
  absl::Duration LeaseLengthFor(const ServerRef& server, const ChangeTurn& turn) const;
  // Returns the first server whose load balancer has not answered the current request (first drain, later
  // maintenance), or nullptr.
  const LeasedServer* NextServer(const LbDrain& drain, const ActBook& book) const;
  // Returns when a load balancer last answered the current request (first drain, later maintenance). Before any
  // answer, it returns when that phase began.
  absl::Time LastConfirmedAt(const LbDrain& drain, const ActBook& book) const;
  StepResult CheckBeforeChange(const LbDrain& drain, const LeasedServer& server, ChangeTurn* turn);
  StepResult CheckSomebodyServes(const LbDrain& drain, const ClusterView& view);
  StepResult AwaitClients(const LbDrain& drain, ChangeTurn* turn);
  StepResult AwaitVerification(const LbDrain& drain, KeptConnections kept, ChangeTurn* turn);
  StepResult Disable(const LbDrain& drain, ChangeTurn* turn);
  StepResult CloseConnections(const LbDrain& drain, ChangeTurn* turn) const;
  // Works on ending the lease that an earlier coordinator process left on `server`. Returns why that lease may still be
  // in force, or nullopt if it is not. With `gives_up`, nothing more is sent.
  std::optional<std::string> UndoInheritedLease(const ServerRef& server, bool until_checked, bool gives_up,
                                                ChangeTurn* turn) const;
  // Writes a progress line for each new answer, and returns the first failure among them.
  absl::Status ReportAnswers(ChangeTurn* turn);

  const std::string node_;
  const DrainLimits limits_;
  const int number_;
  absl::Time began_at_ = absl::InfiniteFuture();
  std::optional<absl::Time> drained_at_;
  absl::Time disabled_at_ = absl::InfiniteFuture();
  absl::Time undo_began_at_ = absl::InfiniteFuture();
  // This holds the ids of the actions and leases for which a progress line has been written.
  std::set<std::string> reported_;
  std::string still_open_;
  // An earlier coordinator process began this drain, so the action log does not show which servers it changed.
  bool is_inherited_ = false;
  bool too_few_left_ = false;
  bool still_gets_requests_ = false;
  bool was_already_leased_ = false;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHANGE_CHANGE_DRAIN_H_
