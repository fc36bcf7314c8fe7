#include "coordinator/change/route_runs.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/limits/time_limits.h"
#include "coordinator/route/route_steps.h"
#include "coordinator/route/who_is_left.h"

namespace jettyfleet {
namespace {

// In maint the load balancer sends nothing new: what is left is answers under way and connections that are kept open.
constexpr absl::Duration kEmptyingDeadline = absl::Seconds(30);

constexpr absl::Duration kSeeDeadline = absl::Seconds(8);

// A node may be in quarantine for one of its applications, and merely drained for another.
std::vector<ServerRef> ServersOutsideQuarantine(const ClusterView& view, const std::string& node) {
  std::vector<ServerRef> servers = ServersOf(view, node);
  std::erase_if(
      servers, [&](const ServerRef& server) { return FindQuarantine(view, node, server.resource->name()) != nullptr; });
  return servers;
}

}  // namespace

const v1::LeaseFact* RestoreRun::WeightToEnd(const ServerRef& server) const {
  return share_ == Share::kWhole ? server.Lease(kWeightLease) : nullptr;
}

std::string RestoreRun::UnobservedText() const {
  return absl::StrCat(absl::StrJoin(unobserved_, ", "), unobserved_.size() == 1 ? " was" : " were",
                      " not observed; check that the load balancer's agent is connected");
}

void RestoreRun::Enter(Phase phase, absl::Time now) {
  phase_ = phase;
  phase_began_ = now;
}

std::optional<absl::Status> RestoreRun::Gate(ChangeTurn* turn) {
  const std::vector<ServerRef> servers = ServersOf(turn->view, node_);
  if (servers.empty()) return absl::NotFoundError(absl::StrCat("no load balancer has a server for node ", node_));
  bool out = false;
  const v1::QuarantinedNode* quarantine = nullptr;
  for (const ServerRef& server : servers) {
    if (const auto* const found = FindQuarantine(turn->view, node_, server.resource->name())) {
      quarantine = found;
      continue;
    }
    if (!server.SeenSince(turn->book.began_at)) {
      unobserved_.insert(server.Name());
      continue;
    }
    const bool ready = server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_READY;
    const bool ours = server.Lease(kServerLease) != nullptr;
    if (!ready && !ours) {
      return absl::FailedPreconditionError(absl::StrCat(server.Name(), " is in ", AdminWord(server.fact->admin_state()),
                                                        ", set outside jettyfleet; 'jettyfleet route apply "
                                                        "--take-over --why TEXT' sets it to ready"));
    }
    out |= !ready || ours || WeightToEnd(server) != nullptr;
  }
  if (!out && quarantine != nullptr) return absl::FailedPreconditionError(DescribeQuarantine(*quarantine));
  if (!out && !unobserved_.empty()) return absl::FailedPreconditionError(UnobservedText());
  if (!out) {
    turn->Say(v1::RouteProgress::STATE_UNCHANGED, absl::StrCat(node_, " is ready everywhere"), "");
    return absl::OkStatus();
  }
  Enter(Phase::kAnswer, turn->now);
  return std::nullopt;
}

std::optional<absl::Status> RestoreRun::AwaitAnswer(ChangeTurn* turn) {
  bool answers = true;
  for (const ServerRef& server : ServersOutsideQuarantine(turn->view, node_)) {
    answers &= AnswersItself(turn->view, *server.resource, node_, phase_began_) == v1::ANSWER_YES;
  }
  if (!answers) {
    if (turn->now - phase_began_ > LimitsFor(turn->view.description, {}).gate) {
      return absl::FailedPreconditionError(
          absl::StrCat(node_,
                       " fails its local health check (see 'jettyfleet status'), so it stays out of service until "
                       "its lease expires"));
    }
    if (const HostView* const host = ConnectedNode(turn->view, node_)) {
      turn->Ask(*host, Reach::Fact::kHttp, kLookAgain, phase_began_);
    }
    return std::nullopt;
  }
  turn->Say(v1::RouteProgress::STATE_DONE, absl::StrCat(node_, " passes its local health check"), "");
  std::vector<RouteStep> steps;
  for (const ServerRef& server : ServersOutsideQuarantine(turn->view, node_)) {
    if (unobserved_.contains(server.Name())) continue;
    // Clients who have nowhere else to go do not wait for a check.
    steps.push_back(SetServerStep(server, v1::LbServerFact::ADMIN_STATE_READY, turn->book.id, turn->view,
                                  {.until_checked = OthersInService(turn->view, server, turn->book.began_at) > 0}));
    if (const v1::LeaseFact* const weight = WeightToEnd(server); weight != nullptr) {
      steps.push_back(ConfiguredWeightStep(server, weight->id()));
    }
  }
  list_.emplace(std::move(steps));
  Enter(Phase::kTell, turn->now);
  return std::nullopt;
}

std::optional<absl::Status> RestoreRun::Step(ChangeTurn* turn) {
  // It gives back by itself: what has begun to be made ready becomes so.
  if (aborted() && phase_ != Phase::kTell) return Aborted();
  switch (phase_) {
    case Phase::kGate:
      return Gate(turn);
    case Phase::kAnswer:
      return AwaitAnswer(turn);
    case Phase::kTell: {
      const std::optional<absl::Status> told = list_->Step(turn);
      if (!told.has_value()) return std::nullopt;
      if (!told->ok()) return absl::InternalError(told->message());
      Enter(Phase::kCheck, turn->now);
      return std::nullopt;
    }
    case Phase::kCheck: {
      const std::optional<absl::Status> checked = list_->AwaitChecks(turn);
      if (!checked.has_value() || !checked->ok()) return checked;
      if (!unobserved_.empty()) {
        return absl::InternalError(
            absl::StrCat(node_, " is in service at the other load balancers, but ", UnobservedText()));
      }
      turn->Say(v1::RouteProgress::STATE_DONE, absl::StrCat(node_, " is in service"),
                list_->checks_follow() ? "every load balancer's own health check has now passed"
                                       : "the node is in service on every load balancer, but one of them has not yet "
                                         "reported a new health check");
      return absl::OkStatus();
    }
  }
  return absl::InternalError("internal error: unknown phase");
}

DrainRun::DrainRun(const DrainOrder& order)
    : drain_(order.node, {order.lease, order.deadline, kEmptyingDeadline, order.time, /*with_consent=*/false}) {}

absl::Status DrainRun::Out(ChangeTurn* turn) {
  const std::string& node = drain_.node();
  if (!drain_.still_open().empty()) {
    for (const ServerRef& server : ServersOf(turn->view, node)) {
      if (!server.SeenSince(drain_.disabled_at()) || server.IsPutInto(v1::LbServerFact::ADMIN_STATE_MAINT)) continue;
      return absl::InternalError(absl::StrCat(server.Name(), " was put into maint, but is in ",
                                              AdminWord(server.fact->admin_state()),
                                              " now; for details, run 'jettyfleet route show'"));
    }
    return absl::InternalError(absl::StrCat(node, " is in maint, but ", drain_.still_open(),
                                            ". The node stays in maint until its lease expires; to bring it back "
                                            "sooner, run jettyfleet route restore --why TEXT ",
                                            node));
  }
  std::string until;
  for (const ServerRef& server : ServersOf(turn->view, node)) {
    const v1::LeaseFact* const lease = server.Lease(kServerLease);
    if (lease != nullptr) {
      until = absl::FormatTime(" until %H:%M:%SZ", FromProto(lease->ends_at()), absl::UTCTimeZone());
    }
  }
  turn->Say(v1::RouteProgress::STATE_DONE, absl::StrCat(node, " is out of service", until),
            absl::StrCat("no connection is open; 'jettyfleet route restore --why TEXT ", node,
                         "' returns the node to service before its lease expires"));
  return absl::OkStatus();
}

std::optional<absl::Status> DrainRun::Step(ChangeTurn* turn) {
  if (!may_begin_) {
    if (aborted()) return Aborted();
    if (const absl::Status may = CheckDrain(turn->view, drain_.node(), turn->book.began_at); !may.ok()) return may;
    if (const absl::Status may = CheckComesBack(turn->view, drain_.node(), turn->book.began_at); !may.ok()) return may;
    may_begin_ = true;
  }
  if (aborted() && !verdict_.has_value()) verdict_ = Aborted();
  if (!verdict_.has_value()) {
    if (turn->now >= drain_.lease_end()) {
      return absl::InternalError(absl::StrCat("the lease of ", drain_.node(),
                                              " expired before its drain was complete; check its state with "
                                              "'jettyfleet route show', and drain it again with a longer --lease"));
    }
    const std::optional<absl::Status> out = drain_.Drain(turn);
    if (!out.has_value()) return std::nullopt;
    if (out->ok()) return Out(turn);
    if (drain_.too_few_left()) {
      const std::string& node = drain_.node();
      verdict_ = absl::FailedPreconditionError(absl::StrCat(
          out->message(), "; ",
          drain_.was_already_leased()
              ? absl::StrCat("an earlier drain still keeps ", node,
                             " out of service; 'jettyfleet route restore --why TEXT ", node, "' ends that drain")
              : absl::StrCat(node, " stays in service")));
    } else if (drain_.still_gets_requests()) {
      verdict_ = absl::InternalError(out->message());
    } else if (drain_.is_drained()) {
      return absl::InternalError(absl::StrCat(out->message(),
                                              "; drained servers stay drained until their leases expire; to bring "
                                              "them back sooner, run jettyfleet route restore --why TEXT ",
                                              drain_.node()));
    } else {
      verdict_ = *out;
    }
  }
  const std::optional<absl::Status> back = drain_.Undo(/*until_checked=*/false, turn);
  if (!back.has_value()) return std::nullopt;
  if (back->ok()) return verdict_;
  return absl::InternalError(absl::StrCat(verdict_->message(), "; the drain could not be undone: ", back->message(),
                                          "; its lease will expire"));
}

absl::Status ReconcileRun::End(const ReconcilePlan& plan, ChangeTurn* turn) const {
  std::size_t wrong = 0;
  for (const RouteRemark& remark : plan.remarks) {
    turn->Say(remark.as_meant ? v1::RouteProgress::STATE_UNCHANGED : v1::RouteProgress::STATE_FAILED, remark.subject,
              remark.what);
    if (!remark.as_meant) ++wrong;
  }
  if (wrong > 0) {
    return absl::InternalError(
        absl::StrCat(wrong, " server", wrong == 1 ? " is" : "s are",
                     " not in line with the description (see above); for details, run 'jettyfleet route show'"));
  }
  turn->Say(is_settling() ? v1::RouteProgress::STATE_DONE : v1::RouteProgress::STATE_UNCHANGED,
            "load balancers as described", "");
  return absl::OkStatus();
}

std::optional<absl::Status> ReconcileRun::Settle(ChangeTurn* turn) {
  const auto& balancers = turn->view.load_balancers;
  const bool seen = std::all_of(balancers.begin(), balancers.end(), [this](const auto& balancer) {
    return !balancer.second.connected || balancer.second.fresh.lb_servers >= settling_since_;
  });
  if (!seen && turn->now - settling_since_ < kSeeDeadline) {
    turn->LookAtServers(kLookAgain, settling_since_);
    return std::nullopt;
  }
  const std::optional<absl::Status> checked = list_->AwaitChecks(turn);
  if (!checked.has_value() || !checked->ok()) return checked;
  const ReconcilePlan left = PlanReconcile(turn->view, turn->book.id, take_over_, turn->book.began_at, turn->now);
  if (!left.steps.empty()) {
    return absl::InternalError(absl::StrCat(left.steps.front().what, " was completed but is needed again (",
                                            left.steps.front().found,
                                            "); check whether an operator or another program reverts it"));
  }
  return End(left, turn);
}

std::optional<absl::Status> ReconcileRun::Step(ChangeTurn* turn) {
  if (aborted() && (is_settling() || !list_.has_value())) return Aborted();
  if (is_settling()) return Settle(turn);
  if (!list_.has_value()) {
    ReconcilePlan plan = PlanReconcile(turn->view, turn->book.id, take_over_, turn->book.began_at, turn->now);
    if (plan.steps.empty()) return End(plan, turn);
    list_.emplace(std::move(plan.steps));
  }
  if (aborted()) list_->EndAfterThis();
  const std::optional<absl::Status> told = list_->Step(turn);
  if (!told.has_value()) return std::nullopt;
  if (!told->ok()) return absl::InternalError(told->message());
  if (aborted()) return Aborted();
  settling_since_ = turn->now;
  return std::nullopt;
}

}  // namespace jettyfleet
