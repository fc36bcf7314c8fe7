#include "coordinator/rolling/fault/fault.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/gate/mending.h"
#include "coordinator/rolling/scenario.h"
#include "coordinator/rolling/timing.h"

namespace jettyfleet {
namespace {

// A fault that an application may get along with is over after this, unless it is felt: by then HAProxy has asked ten
// times at its default interval.
constexpr absl::Duration kBorneAfter = absl::Seconds(20);

// By the node's own clock: when the fault was begun. InfiniteFuture: it was not.
absl::Time BegunThere(const NodeVisit& visit, const Turn& turn) {
  const std::vector<const IssuedAction*> attempts = turn.op.Attempts(ActPurpose(turn.op, visit));
  if (attempts.empty()) return absl::InfiniteFuture();
  const IssuedAction& first = *attempts.front();
  return first.ended && first.result.has_began_at() ? FromProto(first.result.began_at()) : first.issued_at;
}

// When everything that was read at `since` or later shows the fault's effect.
bool SeenBroken(const NodeVisit& visit, const HostView& host, absl::Time since, const Turn& turn) {
  if (turn.resource == nullptr) return false;
  if (TraitsOf(turn.op.spec).leased_on_node) {
    return host.fresh.http >= since && HttpHealthy(host, *turn.resource) == v1::ANSWER_NO;
  }
  return host.fresh.units >= since && InstanceHasEnded(visit, turn);
}

// Clients are not sent to it any more: by HAProxy's own checks, since nobody drained it.
bool BalancersNoticed(const NodeVisit& visit, absl::Time since, Turn* turn) {
  bool all = true;
  for (const ServerRef& server : ServersFor(turn->view, turn->op.spec.resource(), visit.node)) {
    if (server.lb == nullptr) continue;  // its agent is gone: nobody can tell
    turn->Ask(*server.lb, Turn::Fact::kLbServers, kLbPoll, since);
    const bool down =
        server.lb->fresh.lb_servers >= since && server.fact != nullptr && IsDown(*server.fact) == v1::ANSWER_YES;
    all = all && down;
  }
  return all;
}

// What ends by itself where nobody can see for how long it was there: sent once, whatever its answer.
bool IsSentOnce(const v1::DrillSpec& spec) { return TraitsOf(spec).may_fence && !TraitsOf(spec).leased_on_node; }

// Fencing is asked of another node, and of the DC last: while its agent waits for it, it renews no lock. nullptr: of
// none that is connected.
const HostView* ActorFor(const NodeVisit& visit, const Turn& turn) {
  if (!Fences(turn.op.spec)) return ConnectedNode(turn.view, visit.node);
  for (const auto& [name, host] : turn.view.nodes) {
    if (host.connected && name != visit.node && &host != turn.dc) return &host;
  }
  return turn.dc != nullptr && turn.dc->host != visit.node ? turn.dc : nullptr;
}

// The fault has had its effect, though its answer may be lost.
bool HasHadItsEffect(const NodeVisit& visit, const HostView* host, absl::Time since, const Turn& turn) {
  const ScenarioTraits traits = TraitsOf(turn.op.spec);
  if (traits.may_fence && (NodeIsGone(visit, turn.view, since) || InstanceHasEnded(visit, turn))) return true;
  if (traits.leased_on_node) {
    if (host == nullptr || !HoldsLease(*host, FaultLeaseId(turn.op.id, visit.node))) return false;
    // The lease is armed first, and its agent may have died before the fault. What nobody feels has to be answered.
    return !traits.may_go_unfelt || SeenBroken(visit, *host, since, turn);
  }
  return !traits.may_fence && host != nullptr && SeenBroken(visit, *host, since, turn);
}

}  // namespace

bool InstanceHasEnded(const NodeVisit& visit, const Turn& turn) {
  const HostView* const host = ConnectedNode(turn.view, visit.node);
  const v1::UnitFact* const unit =
      turn.resource == nullptr || host == nullptr ? nullptr : UnitOf(*host, *turn.resource);
  if (unit == nullptr) return false;
  if (UnitActive(*host, *turn.resource) == v1::ANSWER_NO) return true;
  return unit->has_active_since() && FromProto(unit->active_since()) > BegunThere(visit, turn);
}

bool FaultUnanswered(const NodeVisit& visit, const Turn& turn) {
  const std::vector<const IssuedAction*> attempts = turn.op.Attempts(ActPurpose(turn.op, visit));
  return !attempts.empty() && attempts.back()->unanswered;
}

bool HasToBreak(const NodeVisit& visit, Turn* turn) {
  const std::string purpose = ActPurpose(turn->op, visit);
  const std::vector<const IssuedAction*> attempts = turn->op.Attempts(purpose);
  const HostView* const host = ConnectedNode(turn->view, visit.node);
  if (host == nullptr && attempts.empty()) return false;  // the step's deadline bounds the wait
  const absl::Time issued = attempts.empty() ? turn->op.resumed_at : attempts.back()->issued_at;
  const bool seen = HasHadItsEffect(visit, host, issued, *turn);
  const bool answered = !attempts.empty() && attempts.back()->Answered(v1::ActionResult::OUTCOME_DONE);
  const bool unknown = !attempts.empty() && attempts.back()->ended && IsSentOnce(turn->op.spec);
  const absl::Time fresh = host == nullptr || unknown ? turn->now : host->fresh.units;
  const Goal goal = turn->Pursue(purpose, fresh, seen || answered || unknown);
  if (goal == Goal::kMet) turn->Enter(visit.node, v1::NODE_STEP_LEAVE);
  if (host == nullptr) return false;
  if (goal == Goal::kWaiting) turn->Ask(*host, Turn::Fact::kUnits, kUnitPoll, turn->op.ShownSince(purpose));
  return goal == Goal::kIssue;
}

void Break(const NodeVisit& visit, Turn* turn) {
  const HostView* const actor = ActorFor(visit, *turn);
  if (turn->resource == nullptr || turn->dc == nullptr || actor == nullptr) return;
  if (turn->dc->host == visit.node && !visit.HasReached(v1::NODE_STEP_IS_DC)) {
    return turn->Note(visit.node, v1::NODE_STEP_IS_DC);
  }
  turn->Act(actor->host, visit.node, ActPurpose(turn->op, visit), FaultFor(visit, *turn->resource, *turn),
            Fences(turn->op.spec) ? kFenceActionTimeout : kFaultActionTimeout);
}

void SeeItBroken(const NodeVisit& visit, Turn* turn) {
  if (TraitsOf(turn->op.spec).may_fence) return SeeNodeLeave(visit, turn);
  const absl::Time since = turn->op.Since(visit, v1::NODE_STEP_ACT);
  const bool leased = TraitsOf(turn->op.spec).leased_on_node;
  const HostView* const host = ConnectedNode(turn->view, visit.node);
  for (const auto& [name, node] : turn->view.nodes) {
    if (!node.connected) continue;
    turn->Ask(node, Turn::Fact::kHttp, name == visit.node ? kHttpPoll : kClusterPoll, since);
    if (name == visit.node) turn->Ask(node, Turn::Fact::kUnits, kUnitPoll, since);
  }
  if (turn->resource == nullptr || host == nullptr || turn->dc == nullptr) return;
  if (!visit.HasReached(v1::NODE_STEP_LEAVE)) {
    if (SeenBroken(visit, *host, since, *turn)) return turn->Note(visit.node, v1::NODE_STEP_LEAVE);
    if (!TraitsOf(turn->op.spec).may_go_unfelt) return;
    const absl::Time borne = turn->op.Since(visit, v1::NODE_STEP_LEAVE) + kBorneAfter;
    turn->WakeAt(borne);
    if (turn->now >= borne) turn->Enter(visit.node, v1::NODE_STEP_RESTORE, "the application gets along with the fault");
    return;
  }
  if (CountServing(turn->view, turn->dc->report.cluster(), *turn->resource, {visit.node},
                   visit.Reached(v1::NODE_STEP_LEAVE)) < static_cast<int>(turn->op.spec.min_serving())) {
    return;
  }
  // What the cluster ends is over when the cluster says so; what stays in force is held until clients are spared.
  if (leased && !BalancersNoticed(visit, visit.Reached(v1::NODE_STEP_LEAVE), turn)) {
    // A check that does without what is broken passes all the time.
    const absl::Time unnoticed = std::max(visit.Reached(v1::NODE_STEP_LEAVE), turn->op.resumed_at) + kBorneAfter;
    turn->WakeAt(unnoticed);
    if (!TraitsOf(turn->op.spec).may_go_unfelt || turn->now < unnoticed) return;
    return turn->Enter(visit.node, v1::NODE_STEP_RESTORE, "the load balancer's check passes all the same");
  }
  turn->Enter(
      visit.node, v1::NODE_STEP_RESTORE,
      leased ? "the fault has taken effect and the others serve" : "its instance has ended and the others serve");
}

namespace {

std::set<std::string> FailedPrimitives(const std::vector<const v1::FailureFact*>& failures) {
  std::set<std::string> names;
  for (const v1::FailureFact* const failure : failures) names.insert(PrimitiveOf(failure->resource()));
  return names;
}

// What was refused because the cluster was in transition is asked for again when that is over, within the step's
// deadline. What stops an operation whose cleanup came to nothing cannot stop one that restores already: that one asks
// again, as long as its patience lasts.
Goal JudgeCleanup(const std::string& purpose, const HostView& dc, bool gone, Turn* turn) {
  const Goal goal = JudgeGoal(turn->op, purpose, dc.fresh.cluster, gone);
  if (goal == Goal::kMet || goal == Goal::kIssue) return goal;
  const std::vector<const IssuedAction*> attempts = turn->op.Attempts(purpose);
  const bool was_too_early = !attempts.empty() && attempts.back()->result.in_transition();
  if (!turn->op.stop.has_value() && !was_too_early) return goal;
  if (attempts.empty() || !attempts.back()->ended || dc.fresh.cluster < attempts.back()->ended_at) {
    return Goal::kWaiting;
  }
  if (was_too_early && dc.report.cluster().idle() == v1::ANSWER_YES) return Goal::kIssue;
  if (!turn->op.stop.has_value()) return Goal::kWaiting;
  const absl::Time again = attempts.back()->ended_at + kUndoBackoff;
  turn->WakeAt(again);
  return turn->now >= again ? Goal::kIssue : Goal::kWaiting;
}

// True when the primitive's failures are gone.
bool CleanUp(const NodeVisit& visit, const HostView& dc, const std::string& primitive, bool gone, Turn* turn) {
  const std::string purpose = PurposeOn(turn->op, visit.node, absl::StrCat("cleanup-", primitive));
  const Goal goal = JudgeCleanup(purpose, dc, gone, turn);
  if (goal == Goal::kGaveUp) {
    turn->Stop(
        v1::StopRequested::CAUSE_ACTION_FAILED,
        absl::StrCat("the agent on ", dc.host, " did not answer the request to clean up; run 'pcs resource cleanup ",
                     primitive, " node=", visit.node, "'"));
  }
  if (goal == Goal::kWaiting) turn->Ask(dc, Turn::Fact::kCluster, kClusterPoll, turn->op.ShownSince(purpose));
  if (goal != Goal::kIssue) return goal == Goal::kMet;
  v1::Action action;
  action.mutable_cleanup_resource()->set_resource(primitive);
  action.mutable_cleanup_resource()->set_node(visit.node);
  // What is to be mended may keep the cluster from ever coming to rest.
  action.set_also_in_transition(Mends(turn->op));
  turn->Act(dc.host, visit.node, purpose, action, kCibActionTimeout);
  return false;
}

// Of these primitives, and of those that were asked about before: true when nothing of theirs is left there.
bool CleanUp(const NodeVisit& visit, const HostView& dc, const std::set<std::string>& failed, Turn* turn) {
  std::set<std::string> all = failed;
  for (const IssuedAction& action : turn->op.actions) {
    if (action.node == visit.node && action.action.has_cleanup_resource()) {
      all.insert(action.action.cleanup_resource().resource());
    }
  }
  for (const std::string& primitive : all) {
    if (!CleanUp(visit, dc, primitive, failed.count(primitive) == 0, turn)) return false;
  }
  return true;
}

bool HasCleanedUp(const NodeVisit& visit, const Turn& turn) {
  return std::any_of(turn.op.actions.begin(), turn.op.actions.end(), [&visit](const IssuedAction& action) {
    return action.node == visit.node && action.action.has_cleanup_resource();
  });
}

}  // namespace

bool IsKeptOffByFault(const NodeVisit& visit, const Turn& turn) {
  if (!TraitsOf(turn.op.spec).leaves_failure || turn.resource == nullptr || turn.dc == nullptr) return false;
  const v1::ClusterFact& fact = turn.dc->report.cluster();
  const bool settled =
      turn.dc->fresh.cluster >= visit.Entered(v1::NODE_STEP_CLUSTER_START) && fact.idle() == v1::ANSWER_YES;
  if (!settled || HoldsInstance(fact, *turn.resource, visit.node)) return false;
  const std::vector<const v1::FailureFact*> failures = FailuresOf(fact, *turn.resource, visit.node);
  // A start that failed has a cause of its own.
  return !failures.empty() && std::all_of(failures.begin(), failures.end(), [](const v1::FailureFact* failure) {
    return failure->operation() == "monitor";
  });
}

bool CleanUpAfterFault(const NodeVisit& visit, Turn* turn) {
  const ScenarioTraits traits = TraitsOf(turn->op.spec);
  if ((!traits.leaves_failure && !traits.may_fence) || !turn->op.Touched(visit.node)) return true;
  if (turn->resource == nullptr || turn->dc == nullptr) return false;
  // Our fault has caused them: the gate let none pass that was there before.
  const std::set<std::string> failed =
      FailedPrimitives(OurFailures(turn->op.spec, turn->dc->report.cluster(), *turn->resource, visit.node));
  // The cluster has restarted the instance because it found the failure: it was there to be seen, and to be cleaned up.
  if (failed.empty() && !HasCleanedUp(visit, *turn)) {
    return turn->dc->fresh.cluster >= visit.Entered(v1::NODE_STEP_CLUSTER_IDLE);
  }
  return CleanUp(visit, *turn->dc, failed, turn);
}

bool CleanUpFailures(const NodeVisit& visit, Turn* turn) {
  if (turn->resource == nullptr || turn->dc == nullptr) return false;
  return CleanUp(visit, *turn->dc,
                 FailedPrimitives(FailuresOf(turn->dc->report.cluster(), *turn->resource, visit.node)), turn);
}

}  // namespace jettyfleet
