#include "coordinator/change/apply_run.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/limits/time_limits.h"
#include "coordinator/plan/planner.h"
#include "coordinator/verify/readiness.h"

namespace jettyfleet {
namespace {

// Once begun: a DC that crashed is fenced, and the cluster comes to rest, before the next step.
constexpr absl::Duration kRestDeadline = absl::Minutes(3);
constexpr absl::Duration kReadyDeadline = absl::Minutes(3);
constexpr absl::Duration kUnlockDeadline = absl::Seconds(20);
constexpr absl::Duration kApplyLock = absl::Minutes(10);
constexpr absl::Duration kAskAgain = absl::Milliseconds(100);
// A cluster may be idle for a moment before it begins with what it was told, and what an agent read of its instances
// may be a little older than what it read of its state.
constexpr absl::Duration kSurpriseGrace = absl::Seconds(5);
// What is forgotten by a cleanup may be the very thing that keeps the cluster from coming to rest.
constexpr absl::Duration kBusyWithFailures = absl::Seconds(15);
constexpr int kMostUnknownOutcomes = 5;
constexpr std::size_t kMostSteps = 200;

absl::Duration GateDeadline(const ClusterView& view) { return LimitsFor(view).gate; }

absl::Duration RestDeadline(const ClusterView& view) {
  const TimeLimits limits = LimitsFor(view);
  return std::max(kRestDeadline, limits.stop + limits.start);
}

absl::Duration ReadyDeadline(const ClusterView& view) { return std::max(kReadyDeadline, LimitsFor(view).start); }

// Each poll costs the nodes processor time that a starting application needs. The pause therefore grows with the wait,
// and delays its end by a twentieth at most.
absl::Duration ReadinessPoll(absl::Duration waited) { return std::clamp(waited / 20, kAskAgain, absl::Seconds(2)); }

// What a step does to an instance is over before the lease is.
DrainLimits DrainLimitsOf(const ClusterView& view) {
  return {.lease = RestDeadline(view) + ReadyDeadline(view),
          .drain_deadline = absl::Seconds(30),
          .maint_deadline = absl::Seconds(5),
          .time = {},
          .with_consent = true,
          .stops_instance = true,
          .keeps_longer_lease = true};
}

bool IsAtRest(const v1::ClusterFact& cluster, absl::Duration waited) {
  return cluster.idle() == v1::ANSWER_YES || (waited >= kBusyWithFailures && HasFailures(cluster));
}

// Failures on members without an instance, of the resources that have too few, while the cluster is idle; as it was
// seen at `since` or later. Empty: there are none.
std::string GivenUp(const v1::ClusterDescription& description, const std::set<std::string>& too_few,
                    const ClusterView& view, absl::Time since) {
  const HostView* const dc = DcView(view);
  if (dc == nullptr || dc->fresh.cluster < since) return "";
  const v1::ClusterFact& cluster = dc->report.cluster();
  if (cluster.idle() != v1::ANSWER_YES) return "";
  std::string failures;
  for (const v1::ResourceDescription& resource : description.resources()) {
    if (!too_few.contains(resource.name())) continue;
    const std::set<std::string> started = StartedOn(cluster, resource);
    const std::set<std::string> primitives = PrimitivesOf(cluster, resource);
    for (const v1::ClusterNodeFact& node : cluster.nodes()) {
      if (!node.online() || node.standby() || started.contains(node.name())) continue;
      for (const std::string& primitive : primitives) failures += FailureOn(view, primitive, node.name());
    }
  }
  return failures;
}

}  // namespace

std::optional<absl::Status> ApplyRun::Step(ChangeTurn* turn) {
  if (!ended_.has_value()) Decide(turn);
  return ended_;
}

bool ApplyRun::WasNotSent(ChangeTurn* turn) {
  const absl::Status& why = turn->input.unsent;
  if (why.ok()) return false;
  absl::IsUnavailable(why) ? StartOver(std::string(why.message()), turn) : End(why, turn);
  return true;
}

bool ApplyRun::Tell(const std::string& host, const v1::Action& action, ChangeTurn* turn) {
  const absl::StatusOr<std::string> told = turn->Tell(host, action);
  if (!told.ok()) StartOver(std::string(told.status().message()), turn);
  if (told.ok()) pending_ = *told;
  return told.ok();
}

const IssuedAction* ApplyRun::TakeAnswer(const ChangeTurn& turn) {
  const IssuedAction* const action = turn.book.FindAction(pending_);
  if (action == nullptr || !action->ended) return nullptr;
  pending_.clear();
  return action;
}

void ApplyRun::Decide(ChangeTurn* turn) {
  if (phase_began_ == absl::InfinitePast()) Enter(Phase::kGate, turn->now);
  TakePredictions(turn);
  AdoptInheritedDrain(turn);
  switch (phase_) {
    case Phase::kGate:
      Gate(turn);
      break;
    case Phase::kLock:
      Lock(turn);
      break;
    case Phase::kPlan:
      MakeNextStep(turn);
      break;
    case Phase::kPredict:
      // What was planned on has not changed by being looked at, but time has passed: everything is read again.
      if (pending_look_.empty()) Enter(Phase::kPlan, turn->now);
      break;
    case Phase::kDrain:
      Drain(turn);
      break;
    case Phase::kGiveBack:
      GiveBack(turn);
      break;
    case Phase::kAct:
      Act(turn);
      break;
    case Phase::kSettle:
      Settle(turn);
      break;
    case Phase::kReady:
      Ready(turn);
      break;
    case Phase::kUnlock:
      Unlock(turn);
      break;
  }
  // No renewal is sent while the step's own action runs, because it would wait behind that action on the agent. That
  // action's timeout is far shorter than the half of the lock that is left.
  if (phase_ == Phase::kDrain || phase_ == Phase::kSettle || phase_ == Phase::kGiveBack) {
    KeepLockToTheEnd(turn, OptionsForLock());
  }
}

void ApplyRun::Enter(Phase phase, absl::Time now) {
  phase_ = phase;
  phase_began_ = now;
}

void ApplyRun::AskDc(const HostView& dc, ChangeTurn* turn) const {
  turn->Ask(dc, Reach::Fact::kCluster, kAskAgain, phase_began_);
  turn->Ask(dc, Reach::Fact::kCib, kAskAgain, phase_began_);
}

void ApplyRun::AdoptInheritedDrain(ChangeTurn* turn) {
  if (drains_ > 0 || ending_) return;
  std::optional<ChangeDrain> inherited = ChangeDrain::FindInherited(*turn);
  if (!inherited.has_value()) return;
  drain_.emplace(*std::move(inherited));
  ++drains_;
  // A node is only drained under the lock, so there is one to release even if the CIB cannot be read now.
  if (!JudgeLock(turn->book).may_stand) inherited_lock_until_ = turn->now + kApplyLock;
  // Every other phase leads to the node's return by itself.
  if (phase_ == Phase::kReady) Enter(Phase::kGate, turn->now);
}

bool ApplyRun::AwaitsBalancerReports(const ChangeTurn& turn) const {
  const bool may_have_drained = inherited_lock_until_.has_value() && order_.allow_disruption && drains_ == 0;
  if (!may_have_drained || turn.now - turn.book.began_at > GateDeadline(turn.view)) return false;
  const std::vector<ServerRef> servers = ServersOf(turn.view);
  return std::any_of(servers.begin(), servers.end(),
                     [&turn](const ServerRef& server) { return !server.SeenSince(turn.book.began_at); });
}

void ApplyRun::Gate(ChangeTurn* turn) {
  // Returning a node needs no DC. Without a drained node, an abort waits for the CIB, which may show a lock to release.
  if (drain_.has_value() && EndsAborted(turn)) return;
  const std::string dc = QuorateDc(turn->view);
  std::string missing;
  if (dc.empty()) {
    // Views may be a minute old when idle: everyone has to look again before the answer can be no.
    turn->AskAllNodes(Reach::Fact::kCluster, kAskAgain, phase_began_);
    turn->AskAllNodes(Reach::Fact::kCib, kAskAgain, phase_began_);
    missing = DcClaims(turn->view);
  } else {
    const HostView& host = turn->view.nodes.at(dc);
    const v1::ClusterFact& cluster = host.report.cluster();
    const bool busy = cluster.idle() != v1::ANSWER_YES;
    const bool seen = host.fresh.cluster >= phase_began_ && host.fresh.cib >= phase_began_;
    if (seen) {
      // A resumed apply has an empty action log, so only the CIB shows the lock that it has to release.
      const v1::CibEntryFact* const lock = FindLock(host);
      if (lock != nullptr && lock->operation_id() == turn->book.id && !JudgeLock(turn->book).may_stand) {
        inherited_lock_until_ = turn->now + kApplyLock;
      }
      if (AwaitsBalancerReports(*turn)) {
        AskDc(host, turn);
        return turn->LookAtServers(kAskAgain, turn->book.began_at);
      }
      if (EndsAborted(turn)) return;
    }
    if (!seen) {
      missing = absl::StrCat("the DC ", dc, " does not answer");
    } else if (!host.report.cib().error().empty()) {
      missing = absl::StrCat("the CIB cannot be read on ", dc, ": ", host.report.cib().error());
    } else if (!IsAtRest(cluster, turn->now - phase_began_)) {
      missing = absl::StrCat("the cluster is in transition (", cluster.dc_state(), " on ", dc, ")");
    } else if (cluster.maintenance_mode()) {
      missing = absl::StrCat("the cluster is in maintenance mode; 'jettyfleet check ", turn->view.cluster,
                             " --only cluster.maintenance' shows how to end it");
    } else {
      if (said_.insert(absl::StrCat("gate ", dc)).second) {
        turn->Say(v1::RouteProgress::STATE_DONE, "gate",
                  absl::StrCat("quorum, ", busy ? "busy with failures" : "idle", ", DC ", dc));
      }
      // What is refused, or needs nothing, needs no lock.
      const Plan plan = MakePlan(order_.description, turn->view);
      if (!plan.refused.empty()) return End(absl::FailedPreconditionError(plan.refused), turn);
      if (plan.steps.empty()) return NothingLeft(plan, turn);
      // Not sent: asked for again when it is needed.
      AskForPredictions({plan.steps.front()}, dc, turn).IgnoreError();
      return Enter(Phase::kLock, turn->now);
    }
    AskDc(host, turn);
    // Nodes tell who listens there: a resource that is to be created needs its ports. That takes a node a tenth of the
    // time in which the DC tells how the cluster is.
    turn->AskAllNodes(Reach::Fact::kUnits, absl::InfiniteDuration(), phase_began_);
  }
  const bool has_begun = inherited_lock_until_.has_value() || JudgeLock(turn->book).may_stand;
  if (turn->now - phase_began_ > (has_begun ? RestDeadline(turn->view) : GateDeadline(turn->view))) {
    End(absl::FailedPreconditionError(missing), turn);
  }
}

LockOptions ApplyRun::OptionsForLock() const {
  return {.duration = kApplyLock,
          .action_timeout = kChangeTimeout,
          .release_attempts = static_cast<int>(kUnlockDeadline / kGatePoll),
          .take_since = phase_began_,
          .inherited_until = inherited_lock_until_};
}

void ApplyRun::Lock(ChangeTurn* turn) {
  if (WasNotSent(turn) || turn->book.AwaitsAnswer()) return;
  if (JudgeLock(turn->book).held) {
    // After a long wait at the gate, the lock is renewed before EnsureLock would count it as lost.
    KeepLockToTheEnd(turn, OptionsForLock());
    if (!turn->has_actions()) Enter(Phase::kPlan, turn->now);
    return;
  }
  if (QuorateDc(turn->view).empty()) return Enter(Phase::kGate, turn->now);
  const LockVerdict verdict = TakeLock(GateDeadline(turn->view), turn, OptionsForLock());
  if (verdict.has_value()) HandleLockFailure(*verdict, turn);
}

void ApplyRun::HandleLockFailure(const v1::StopRequested& verdict, ChangeTurn* turn) {
  const std::vector<IssuedAction>& actions = turn->book.actions;
  const bool was_requested = !actions.empty() && actions.back().issued_at >= phase_began_;
  if (!was_requested) return End(absl::FailedPreconditionError(verdict.reason()), turn);
  const v1::ActionResult& result = actions.back().result;
  if (result.outcome() == v1::ActionResult::OUTCOME_REFUSED && result.has_lock()) {
    return End(absl::AbortedError(result.message()), turn);
  }
  // Acquiring again is harmless if we already hold it.
  if (result.outcome() == v1::ActionResult::OUTCOME_TIMED_OUT) return StartOver(result.message(), turn);
  End(absl::FailedPreconditionError(result.message()), turn);
}

void ApplyRun::MakeNextStep(ChangeTurn* turn) {
  if (EndsAborted(turn)) return;
  const std::string dc = QuorateDc(turn->view);
  if (dc.empty()) return Enter(Phase::kGate, turn->now);
  const HostView& host = turn->view.nodes.at(dc);
  const v1::ClusterFact& cluster = host.report.cluster();
  const bool seen =
      host.fresh.cib >= phase_began_ && host.fresh.cluster >= phase_began_ && host.report.cib().error().empty();
  const bool at_rest = IsAtRest(cluster, turn->now - phase_began_);
  if (!seen || !at_rest) {
    AskDc(host, turn);
    if (turn->now - phase_began_ > RestDeadline(turn->view)) {
      End(absl::InternalError(absl::StrCat("the cluster did not become idle in time; the DC is ", dc)), turn);
    }
    return;
  }
  Plan plan = MakePlan(order_.description, turn->view);
  if (!plan.refused.empty()) return End(absl::FailedPreconditionError(plan.refused), turn);
  if (plan.steps.empty()) return NothingLeft(plan, turn);
  if (!EnsureLock(host, turn)) return;
  PlanStep& next = plan.steps.front();
  if (done_.contains(next.what) || done_.size() > kMostSteps) {
    const v1::CleanupResource& cleanup = next.action.cleanup_resource();
    return End(absl::InternalError(absl::StrCat("'", next.what, "' was completed but is needed again (", next.found,
                                                "). Possible causes: something reverts the change, a pcs command wrote "
                                                "back an older copy of the configuration, or the step fails each time",
                                                FailureOn(turn->view, cleanup.resource(), cleanup.node()))),
               turn);
  }
  if (!IsPredicted(next, turn->view)) {
    const absl::Status asked = AskForPredictions({next}, dc, turn);
    return asked.ok() ? Enter(Phase::kPredict, turn->now) : StartOver(std::string(asked.message()), turn);
  }
  next.action.set_also_in_transition(cluster.idle() != v1::ANSWER_YES);
  following_ = plan.steps.size() > 1 ? std::optional<PlanStep>(plan.steps[1]) : std::nullopt;
  Begin(std::move(next), turn);
}

bool ApplyRun::EnsureLock(const HostView& dc, ChangeTurn* turn) {
  const LockVerdict lost = KeepLock(turn, OptionsForLock());
  if (lost.has_value()) {
    const v1::CibEntryFact* const lock = FindLock(dc);
    const bool is_gone = lock == nullptr || !IsLockOf(*lock, turn->view, turn->book.id);
    const std::string why = is_gone ? "the operation's lock is gone from the CIB: it was removed, or a pcs command "
                                      "wrote back an older copy of the configuration"
                                    : lost->reason();
    End(absl::AbortedError(absl::StrCat(why, "; the apply stopped here")), turn);
    return false;
  }
  // The agent does one action after the other, so a step that followed a renewal at once might begin too late.
  const bool agent_may_be_busy = turn->has_actions() || turn->book.AwaitsAnswer();
  if (agent_may_be_busy) Enter(Phase::kLock, turn->now);
  return !agent_may_be_busy;
}

void ApplyRun::NothingLeft(const Plan& plan, ChangeTurn* turn) {
  if (drain_.has_value()) return Enter(Phase::kGiveBack, turn->now);
  for (const v1::ResourceDescription& resource : order_.description.resources()) {
    turn->Say(v1::RouteProgress::STATE_UNCHANGED, absl::StrCat("resource ", resource.name()), "as described");
  }
  for (const std::string& remark : plan.remarks) turn->Say(v1::RouteProgress::STATE_UNCHANGED, "remark", remark);
  Enter(Phase::kReady, turn->now);
}

bool ApplyRun::IsPredicted(const PlanStep& step, const ClusterView& view) const {
  // A prediction is for the members that there were.
  return predictions_.contains(step.what) && InstancesOf(view).members == predicted_for_;
}

absl::Status ApplyRun::AskForPredictions(const std::vector<PlanStep>& steps, const std::string& dc, ChangeTurn* turn) {
  if (!pending_look_.empty() || IsPredicted(steps.back(), turn->view)) return absl::OkStatus();
  v1::Action look;
  asked_steps_.clear();
  asked_for_ = InstancesOf(turn->view).members;
  for (const PlanStep& step : steps) {
    asked_steps_.push_back(step.what);
    *look.mutable_predict_actions()->add_actions() = step.action;
  }
  // A coordinator that takes the apply up again has an epoch of its own, so no id is used twice.
  look.set_id(absl::StrCat(turn->book.id, "/look-", turn->view.epoch, "-", ++looks_));
  const absl::Status asked = turn->Look(dc, look);
  if (asked.ok()) pending_look_ = look.id();
  return asked;
}

void ApplyRun::TakePredictions(ChangeTurn* turn) {
  const v1::ActionResult* const result = FindBy(turn->input.answers, &v1::ActionResult::action_id, pending_look_);
  if (pending_look_.empty() || result == nullptr) return;
  pending_look_.clear();
  if (result->outcome() != v1::ActionResult::OUTCOME_DONE && result->predictions_size() == 0) {
    // Elsewhere it is asked for again when it is needed.
    if (phase_ == Phase::kPredict) StartOver(result->message(), turn);
    return;
  }
  if (predicted_for_ != asked_for_) predictions_.clear();
  predicted_for_ = asked_for_;
  for (std::size_t i = 0; i < asked_steps_.size(); ++i) {
    v1::Prediction prediction;
    if (static_cast<int>(i) < result->predictions_size()) {
      prediction = result->predictions(static_cast<int>(i));
    } else {
      prediction.set_error(result->message().empty() ? "the agent returned no prediction" : result->message());
    }
    // What could not be predicted beside an act is asked for again after it.
    const bool beside = asked_steps_.size() > 1;
    if (!beside || prediction.predicted() == v1::ANSWER_YES) predictions_[asked_steps_[i]] = std::move(prediction);
  }
}

void ApplyRun::Begin(PlanStep step, ChangeTurn* turn) {
  const v1::Prediction& prediction = predictions_.at(step.what);
  const Disruption disruption = DisruptionOf(step.action, prediction, turn->view);
  // Drained for an earlier step, whose outcome was not known at first.
  if (drain_.has_value() && (disruption.nodes.size() != 1 || disruption.nodes.front() != drain_->node())) {
    return Enter(Phase::kGiveBack, turn->now);
  }
  if (disruption.nodes.size() > 1) {
    return End(absl::FailedPreconditionError(
                   absl::StrCat(step.what, " would stop ", absl::StrJoin(disruption.instances, " and "),
                                " at the same time; make this change manually, one node at a time")),
               turn);
  }
  if (!order_.allow_disruption && (disruption.unknown || !disruption.instances.empty())) {
    return End(absl::FailedPreconditionError(absl::StrCat(
                   step.what,
                   disruption.unknown ? absl::StrCat(" cannot be predicted (", prediction.error(), ")")
                                      : absl::StrCat(" would stop ", absl::StrJoin(disruption.instances, " and ")),
                   "; to do it anyway, use --allow-disruption")),
               turn);
  }
  step_prediction_ = prediction;
  step_ = std::move(step);
  before_ = InstancesOf(turn->view);
  turn->Say(v1::RouteProgress::STATE_STARTED, step_.what, step_.found);
  if (disruption.nodes.empty()) return IssueStep(turn);
  drain_.emplace(disruption.nodes.front(), DrainLimitsOf(turn->view), ++drains_);
  turn->Say(v1::RouteProgress::STATE_STARTED, absl::StrCat("drain ", drain_->node()), "");
  Enter(Phase::kDrain, turn->now);
}

void ApplyRun::Drain(ChangeTurn* turn) {
  if (EndsAborted(turn)) return;
  const std::optional<absl::Status> drained = drain_->Drain(turn);
  if (!drained.has_value()) return;
  if (!drained->ok()) return End(*drained, turn);
  turn->Say(v1::RouteProgress::STATE_DONE, absl::StrCat("drain ", drain_->node()),
            drain_->still_open().empty()
                ? ""
                : absl::StrCat("the instance will be stopped even though ", drain_->still_open()));
  IssueStep(turn);
}

void ApplyRun::IssueStep(ChangeTurn* turn) {
  const std::string dc = QuorateDc(turn->view);
  if (dc.empty() && step_.host.empty()) return StartOver("there is currently no DC with quorum", turn);
  if (!Tell(step_.host.empty() ? dc : step_.host, step_.action, turn)) return;
  has_acted_ = true;
  // On a copy on which this step may have been done by then, or not: it is tried there first where it is missing. Not
  // sent: asked for again when it is needed.
  if (following_.has_value() && !dc.empty()) AskForPredictions({step_, *following_}, dc, turn).IgnoreError();
  Enter(Phase::kAct, turn->now);
}

void ApplyRun::GiveBack(ChangeTurn* turn) {
  const std::optional<absl::Status> given = drain_->Undo(/*until_checked=*/true, turn);
  if (!given.has_value()) return;
  turn->Say(given->ok() ? v1::RouteProgress::STATE_DONE : v1::RouteProgress::STATE_FAILED,
            absl::StrCat("return ", drain_->node(), " to service"),
            given->ok() ? "" : absl::StrCat(given->message(), "; its lease will expire"));
  const std::string node = drain_->node();
  drain_.reset();
  if (!given->ok()) {
    const std::string earlier_failure = verdict_.ok() ? "" : absl::StrCat(verdict_.message(), "; ");
    return End(absl::InternalError(absl::StrCat(earlier_failure, node, " could not be returned to service: ",
                                                given->message(), "; its lease will expire; the apply stopped here")),
               turn);
  }
  if (ending_) return End(verdict_, turn);
  Enter(Phase::kGate, turn->now);
}

void ApplyRun::Act(ChangeTurn* turn) {
  if (WasNotSent(turn)) return;
  const IssuedAction* const answered = TakeAnswer(*turn);
  if (answered == nullptr) return;
  const v1::ActionResult& result = answered->result;
  surprised_at_ = absl::InfiniteFuture();
  if (result.outcome() == v1::ActionResult::OUTCOME_DONE) return Enter(Phase::kSettle, turn->now);
  turn->Say(v1::RouteProgress::STATE_STARTED, step_.what, absl::StrCat(result.message(), "; checking the result"));
  if (result.outcome() == v1::ActionResult::OUTCOME_TIMED_OUT || result.in_transition()) {
    return StartOver(result.message(), turn);
  }
  StepEnded(result.message(), turn);
  End(absl::InternalError(absl::StrCat(step_.what, ": ", result.message())), turn);
}

void ApplyRun::Settle(ChangeTurn* turn) {
  const std::string dc = QuorateDc(turn->view);
  if (dc.empty()) return StartOver("there is currently no DC with quorum", turn);
  const HostView& host = turn->view.nodes.at(dc);
  const v1::ClusterFact& cluster = host.report.cluster();
  const auto acted = turn->view.nodes.find(step_.host);
  const bool seen = host.fresh.cluster >= phase_began_ && host.fresh.cib >= phase_began_ &&
                    (acted == turn->view.nodes.end() || acted->second.fresh.units >= phase_began_);
  const bool at_rest = IsAtRest(cluster, turn->now - phase_began_);
  if (acted != turn->view.nodes.end()) {
    turn->Ask(acted->second, Reach::Fact::kUnits, absl::InfiniteDuration(), phase_began_);
  }
  if (seen && at_rest) {
    const std::string surprise = Surprise(step_prediction_, before_, turn->view);
    if (surprise.empty()) {
      done_.insert(step_.what);
      StepEnded("", turn);
      // What is only looked at follows no prediction: from what it is found to be the rest is predicted anew.
      if (AnyUnmanaged(cluster)) ForgetPredictions();
      if (drain_.has_value()) return Enter(Phase::kGiveBack, turn->now);
      // What has just been observed serves the next step as well.
      phase_ = Phase::kPlan;
      return MakeNextStep(turn);
    }
    surprised_at_ = std::min(surprised_at_, turn->now);
    if (turn->now - surprised_at_ > kSurpriseGrace) {
      StepEnded(surprise, turn);
      return End(absl::InternalError(absl::StrCat(step_.what, ": ", surprise, "; the apply stopped here")), turn);
    }
  } else if (seen) {
    surprised_at_ = absl::InfiniteFuture();
  }
  AskDc(host, turn);
  if (turn->now - phase_began_ > RestDeadline(turn->view)) {
    End(absl::InternalError(absl::StrCat("the cluster did not become idle after ", step_.what)), turn);
  }
}

void ApplyRun::StepEnded(const std::string& problem, ChangeTurn* turn) {
  turn->Say(problem.empty() ? v1::RouteProgress::STATE_DONE : v1::RouteProgress::STATE_FAILED, step_.what, problem);
  turn->EndStep(step_.what, problem);
}

void ApplyRun::Ready(ChangeTurn* turn) {
  if (EndsAborted(turn)) return;
  const Readiness readiness = JudgeReadiness(order_.description, turn->view, phase_began_);
  for (const v1::VerifyFinding& finding : readiness.ready) {
    if (said_.insert(finding.subject()).second) {
      turn->Say(v1::RouteProgress::STATE_DONE, finding.subject(), finding.detail());
    }
  }
  if (readiness.missing.empty()) return End(absl::OkStatus(), turn);
  // Pacemaker has given it up: nothing more will come.
  const std::string given_up = GivenUp(order_.description, readiness.too_few, turn->view, phase_began_);
  surprised_at_ = given_up.empty() ? absl::InfiniteFuture() : std::min(surprised_at_, turn->now);
  if (turn->now - surprised_at_ > kSurpriseGrace) {
    return End(absl::InternalError(absl::StrCat("not ready: ", absl::StrJoin(readiness.missing, "; "), given_up)),
               turn);
  }
  if (turn->now - phase_began_ > std::max(ReadyDeadline(turn->view), order_.ready_deadline)) {
    return End(absl::InternalError(absl::StrCat("not ready: ", absl::StrJoin(readiness.missing, "; "),
                                                "; the description is stored. If the application only needs longer to "
                                                "start, apply it again with --timeout 15m")),
               turn);
  }
  const absl::Duration poll = ReadinessPoll(turn->now - phase_began_);
  turn->WatchCluster(poll);
  turn->AskAllNodes(Reach::Fact::kUnits, poll, phase_began_);
  turn->AskAllNodes(Reach::Fact::kHttp, poll, phase_began_);
  turn->LookAtServers(poll, phase_began_);
}

void ApplyRun::ForgetPredictions() {
  predictions_.clear();
  pending_look_.clear();
}

void ApplyRun::StartOver(const std::string& why, ChangeTurn* turn) {
  pending_.clear();
  ForgetPredictions();
  if (++unknown_outcomes_ > kMostUnknownOutcomes) return End(absl::UnavailableError(why), turn);
  said_.erase(said_.lower_bound("gate "), said_.upper_bound("gate~"));
  turn->Say(v1::RouteProgress::STATE_STARTED, "gate", absl::StrCat(why, "; checking the cluster again"));
  // A node that is drained stays so: what was asked for may still stop its instance.
  Enter(Phase::kGate, turn->now);
}

bool ApplyRun::EndsAborted(ChangeTurn* turn) {
  if (!aborted()) return false;
  End(absl::InternalError(absl::StrCat(Aborted().message(), "; completed steps are kept")), turn);
  return true;
}

void ApplyRun::End(absl::Status status, ChangeTurn* turn) {
  verdict_ = std::move(status);
  pending_.clear();
  pending_look_.clear();
  ending_ = true;
  if (drain_.has_value()) return Enter(Phase::kGiveBack, turn->now);
  Enter(Phase::kUnlock, turn->now);
  Unlock(turn);
}

void ApplyRun::Unlock(ChangeTurn* turn) {
  std::string remark;
  const bool is_over = GiveLockBack(turn, &remark, OptionsForLock());
  const bool is_in_flight = turn->has_actions() || turn->book.AwaitsAnswer();
  if (!is_over && (is_in_flight || turn->now - phase_began_ <= kUnlockDeadline)) return;
  if (!is_over || !remark.empty()) {
    turn->Say(v1::RouteProgress::STATE_FAILED, "unlock",
              absl::StrCat("the lock could not be released; it expires after ", absl::FormatDuration(kApplyLock)));
  }
  ended_ = verdict_;
}

}  // namespace jettyfleet
