// One `apply`: brings a cluster from what it is to what its description says, a step at a time. Each step is planned
// from what has just been observed, predicted by Pacemaker, journaled before it is sent, and held against its
// prediction.
#ifndef JETTYFLEET_COORDINATOR_CHANGE_APPLY_RUN_H_
#define JETTYFLEET_COORDINATOR_CHANGE_APPLY_RUN_H_

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "coordinator/change/change.h"
#include "coordinator/change/change_drain.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/lock.h"
#include "coordinator/plan/planner.h"
#include "coordinator/plan/prediction.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// What an apply is to do. A coordinator that takes one up again after another's death gives the same order: nothing
// else has to be known, because each step follows from what is observed.
struct ApplyOrder {
  v1::ClusterDescription description;
  bool allow_disruption = false;
  // The instances have at least this long to become ready.
  absl::Duration ready_deadline = absl::ZeroDuration();
};

// Ends with OK, FailedPrecondition (a gate or what exists refuses, or a step would stop an instance), Aborted (the lock
// is another's), or Internal (a step failed or took too long, or what happened is not what Pacemaker predicted, or an
// operator has aborted it).
class ApplyRun final : public ChangeRun {
 public:
  explicit ApplyRun(ApplyOrder order) : order_(std::move(order)) {}

  std::optional<absl::Status> Step(ChangeTurn* turn) override;

  // Everything is as described, and it waits for the application to serve.
  bool only_waits() const { return phase_ == Phase::kReady && !ending_; }

  // A step was asked for: the cluster may not be as it was.
  bool has_acted() const { return has_acted_; }

 private:
  enum class Phase { kGate, kLock, kPlan, kPredict, kDrain, kAct, kSettle, kGiveBack, kReady, kUnlock };

  void Decide(ChangeTurn* turn);
  void Enter(Phase phase, absl::Time now);
  void AskDc(const HostView& dc, ChangeTurn* turn) const;
  // False: the host's agent is not connected, and it starts over.
  bool Tell(const std::string& host, const v1::Action& action, ChangeTurn* turn);
  // The act that was under way; nullptr while it has no answer.
  const IssuedAction* TakeAnswer(const ChangeTurn& turn);

  // Takes over the drain that an earlier coordinator process began for this apply, if a load balancer reports one.
  void AdoptInheritedDrain(ChangeTurn* turn);
  // Returns true while a resumed apply waits for load balancers, whose reports show whether it had drained a node.
  bool AwaitsBalancerReports(const ChangeTurn& turn) const;
  void Gate(ChangeTurn* turn);
  LockOptions OptionsForLock() const;
  void Lock(ChangeTurn* turn);
  // Ends the apply or starts over, because TakeLock has failed with `verdict`.
  void HandleLockFailure(const v1::StopRequested& verdict, ChangeTurn* turn);
  // Renews the lock if that is due, and ends the apply if the lock is lost. Returns true if the next step may begin.
  bool EnsureLock(const HostView& dc, ChangeTurn* turn);
  void MakeNextStep(ChangeTurn* turn);
  void NothingLeft(const Plan& plan, ChangeTurn* turn);
  // Asks for the last of `steps`, which follow each other, unless it is predicted or anything is being asked for.
  absl::Status AskForPredictions(const std::vector<PlanStep>& steps, const std::string& dc, ChangeTurn* turn);
  bool IsPredicted(const PlanStep& step, const ClusterView& view) const;
  void TakePredictions(ChangeTurn* turn);
  // What was predicted, or is being, no longer counts.
  void ForgetPredictions();
  void Begin(PlanStep step, ChangeTurn* turn);
  // The step that is under way is sent; to the DC of this moment, unless it has a host of its own.
  void IssueStep(ChangeTurn* turn);
  void Drain(ChangeTurn* turn);
  void GiveBack(ChangeTurn* turn);
  void Act(ChangeTurn* turn);
  void Settle(ChangeTurn* turn);
  void StepEnded(const std::string& problem, ChangeTurn* turn);
  void Ready(ChangeTurn* turn);
  void Unlock(ChangeTurn* turn);
  // The outcome of an action is not known: from the gate on, unless that has happened too often.
  void StartOver(const std::string& why, ChangeTurn* turn);
  // True: what was to be sent was not, and it ends or starts over with that.
  bool WasNotSent(ChangeTurn* turn);
  // True: it was aborted, and ends with that.
  bool EndsAborted(ChangeTurn* turn);
  // Ends with `status`, the lock given back first if we hold it.
  void End(absl::Status status, ChangeTurn* turn);

  const ApplyOrder order_;
  std::string pending_;  // id of the act that is under way; empty: none
  // The same of a look. Predictions are made beside the acts: the first step's while the lock is taken, each other's
  // while the one before it is carried out.
  std::string pending_look_;
  int looks_ = 0;

  Phase phase_ = Phase::kGate;
  absl::Time phase_began_ = absl::InfinitePast();
  // An earlier coordinator process took the lock for this apply, and it expires by this time.
  std::optional<absl::Time> inherited_lock_until_;
  int drains_ = 0;
  int unknown_outcomes_ = 0;
  bool has_acted_ = false;

  PlanStep step_;                                      // under way
  v1::Prediction step_prediction_;                     // what it is held against
  std::optional<PlanStep> following_;                  // by the plan that it stood in
  std::optional<ChangeDrain> drain_;                   // of the node that it stops an instance on
  bool ending_ = false;                                // `verdict_` stands, and what was drained is given back first
  Instances before_;                                   // when it began
  absl::Time surprised_at_ = absl::InfiniteFuture();   // what came of it is not what was predicted, since then
  std::set<std::string> done_;                         // steps that were answered as done
  std::map<std::string, v1::Prediction> predictions_;  // by step
  std::set<std::string> predicted_for_;                // the members then
  std::vector<std::string> asked_steps_;               // of the predictions under way
  std::set<std::string> asked_for_;                    // the members when they were asked for
  std::set<std::string> said_;                         // what Gate and Ready have already reported
  absl::Status verdict_;
  std::optional<absl::Status> ended_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_CHANGE_APPLY_RUN_H_
