#include "coordinator/change/shift_run.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/route/route_steps.h"
#include "coordinator/verify/reach.h"

namespace jettyfleet {
namespace {

// On top of a step: for coming back, for walks, and for telling every load balancer.
constexpr absl::Duration kWeightReserve = absl::Minutes(5);
constexpr absl::Duration kOutAgain = absl::Minutes(30);
constexpr absl::Duration kCountDeadline = absl::Seconds(15);

uint32_t WeightOf(const ServerRef& server, uint32_t per_cent) {
  return server.fact == nullptr ? 0 : server.fact->initial_weight() * per_cent / 100;
}

}  // namespace

void ShiftRun::Enter(Phase phase, absl::Time now) {
  phase_ = phase;
  phase_began_ = now;
  list_.reset();
}

std::string ShiftRun::StepName() const {
  return absl::StrCat(absl::StrJoin(order_.nodes, ", "), " at ", order_.steps[step_], " %");
}

std::optional<absl::Status> ShiftRun::Gate(ChangeTurn* turn) {
  if (const absl::Status may = CheckShift(turn->view, order_, turn->book.began_at); !may.ok()) return may;
  const v1::ResourceDescription& resource = *ServersOf(turn->view, order_.nodes.front()).front().resource;
  may_move_ = AlternatesDirectly(resource.sessions());
  if (!may_move_) {
    Enter(Phase::kWeights, turn->now);
    BeginWeights(v1::SetLbWeight::MODE_LEASED, *turn);
    return std::nullopt;
  }
  const absl::StatusOr<WalkOrder> walk = DirectWalk(turn->view, order_);
  if (!walk.ok()) return walk.status();
  BeginWalk(*walk, turn);
  Enter(Phase::kDirectWalk, turn->now);
  return std::nullopt;
}

void ShiftRun::BeginWalk(WalkOrder order, ChangeTurn* turn) {
  turn->walk = std::move(order);
  walking_ = true;
}

void ShiftRun::EndWalk() {
  walking_ = false;
  walked_.reset();
}

std::optional<absl::Status> ShiftRun::DirectWalkEnded(ChangeTurn* turn) {
  const std::string why_not = WhyNotKept(*walked_, may_move_);
  const std::string what = "two-node test: one session, alternating";
  if (!why_not.empty()) {
    turn->Say(v1::RouteProgress::STATE_FAILED, what, why_not);
    return absl::FailedPreconditionError(absl::StrCat(
        "a test session did not survive when its requests alternated between two nodes (", why_not,
        "), so no traffic was shifted. According to the description, any node should be able to serve any session"));
  }
  turn->Say(v1::RouteProgress::STATE_DONE, what, absl::StrCat(walked_->requests, " requests, the session was kept"));
  return std::nullopt;
}

void ShiftRun::BeginWeights(v1::SetLbWeight::Mode mode, const ChangeTurn& turn) {
  std::vector<RouteStep> steps;
  const std::vector<ServerRef> servers = ServersOf(turn.view);
  for (std::size_t i = 0; i < servers.size(); ++i) {
    const ServerRef& server = servers[i];
    if (std::find(order_.nodes.begin(), order_.nodes.end(), server.node) == order_.nodes.end()) continue;
    const uint32_t weight = WeightOf(server, order_.steps[step_]);
    RouteStep step;
    step.host = server.host;
    step.what = mode == v1::SetLbWeight::MODE_BACK ? absl::StrCat(server.Name(), ": restore the previous weight")
                                                   : absl::StrCat(server.Name(), ": weight ", weight);
    v1::SetLbWeight* const set = step.action.mutable_set_lb_weight();
    set->set_backend(server.backend);
    set->set_server(server.server);
    set->set_mode(mode);
    set->set_lease_id(absl::StrCat("jettyfleet-", turn.book.id, "-w", i));
    if (mode == v1::SetLbWeight::MODE_LEASED) {
      set->set_weight(weight);
      *set->mutable_duration() = ToProto(order_.hold + kWeightReserve);
    }
    steps.push_back(std::move(step));
  }
  if (mode == v1::SetLbWeight::MODE_BACK) {
    back_ = std::move(steps);
  } else {
    list_.emplace(std::move(steps));
  }
}

void ShiftRun::RestoreNodes(ChangeTurn* turn) {
  in_service_ = true;
  if (restore_ == nullptr) {
    restore_ = std::make_unique<RestoreRun>(order_.nodes[restored_], RestoreRun::Share::kAsItIs);
  }
  const std::optional<absl::Status> back = restore_->Step(turn);
  if (!back.has_value()) return;
  if (!back->ok()) return Fail(std::string(back->message()), turn);
  restore_.reset();
  if (++restored_ < order_.nodes.size()) return;
  if (may_move_) return Enter(Phase::kHold, turn->now);
  for (const ReachQuestion& question : ReachQuestions(turn->view)) urls_.push_back(question.traffic.url());
  Enter(Phase::kBalancerWalk, turn->now);
}

void ShiftRun::WalkBalancers(ChangeTurn* turn) {
  if (walking_) {
    if (!walked_.has_value()) return;
    const std::string what = absl::StrCat("affinity: one session through ", urls_.back());
    const std::string why_not = WhyNotKept(*walked_, may_move_);
    if (!why_not.empty()) return Fail(absl::StrCat(what, ": ", why_not), turn);
    turn->Say(v1::RouteProgress::STATE_DONE, what,
              absl::StrCat(walked_->requests, " requests, the session stayed on its node"));
    EndWalk();
    urls_.pop_back();
    walked_through_ = true;
  }
  if (urls_.empty()) {
    if (!walked_through_) return Fail("no load balancer could be tested", turn);
    return Enter(Phase::kHold, turn->now);
  }
  WalkOrder walk;
  walk.traffic = turn->view.description.traffic();
  walk.urls = {urls_.back()};
  BeginWalk(std::move(walk), turn);
}

void ShiftRun::Hold(ChangeTurn* turn) {
  if (!is_watched_) {
    // New clients for each step: those of the step before stay with their nodes, and would not see it.
    turn->Traffic(TrafficCommand::kStart);
    is_watched_ = true;
    turn->Say(v1::RouteProgress::STATE_STARTED, StepName(),
              absl::StrCat("watched for ", absl::FormatDuration(order_.hold)));
    return;
  }
  const absl::Status& started = turn->input.traffic_status;
  if (!started.ok()) return Fail(std::string(started.message()), turn);
  const TrafficView& felt = turn->input.traffic;
  const auto whole = felt.windows.find("");
  const std::string overspent =
      whole == felt.windows.end() ? "" : OverspentStep(whole->second, failures_, order_.budget_failures, may_move_);
  if (!overspent.empty()) return Fail(overspent, turn);
  if (turn->now - phase_began_ < order_.hold) return;
  turn->Traffic(TrafficCommand::kStop);
  Enter(Phase::kCount, turn->now);
}

void ShiftRun::CountStep(ChangeTurn* turn) {
  const TrafficView& felt = turn->input.traffic;
  if (felt.running && turn->now - phase_began_ < kCountDeadline) return;
  const auto whole = felt.windows.find("");
  if (whole == felt.windows.end() || whole->second.requests() == 0) return Fail("no request was sent", turn);
  const std::string overspent = OverspentStep(whole->second, failures_, order_.budget_failures, may_move_);
  if (!overspent.empty()) return Fail(overspent, turn);
  failures_ += static_cast<uint32_t>(whole->second.failures());
  turn->Say(v1::RouteProgress::STATE_DONE, StepName(),
            absl::StrCat(whole->second.requests(), " requests, ", whole->second.failures(), " failed, p99 ",
                         whole->second.p99_us() / 1000, " ms"));
  is_watched_ = false;
  const bool last = ++step_ == order_.steps.size();
  if (last) --step_;
  Enter(last ? Phase::kFinish : Phase::kWeights, turn->now);
  BeginWeights(last ? v1::SetLbWeight::MODE_CONFIGURED : v1::SetLbWeight::MODE_LEASED, *turn);
}

void ShiftRun::Fail(const std::string& why, ChangeTurn* turn) {
  turn->Say(v1::RouteProgress::STATE_FAILED, StepName(), why);
  why_ = why;
  if (std::exchange(is_watched_, false)) turn->Traffic(TrafficCommand::kStop);
  restore_.reset();
  Enter(Phase::kBack, turn->now);
  BeginWeights(v1::SetLbWeight::MODE_BACK, *turn);
  if (!in_service_) return;
  for (const std::string& node : order_.nodes) {
    for (const ServerRef& server : ServersOf(turn->view, node)) {
      back_.push_back(
          SetServerStep(server, v1::LbServerFact::ADMIN_STATE_MAINT, turn->book.id, turn->view, {.lease = kOutAgain}));
    }
  }
}

void ShiftRun::LeaveIn(const RouteStep& out, const std::string& why, const ClusterView& view) {
  const v1::SetLbServer& server = out.action.set_lb_server();
  for (const ServerRef& routed : ServersOf(view)) {
    const bool same = routed.host == out.host && routed.backend == server.backend();
    if (!same || routed.server != server.server()) continue;
    if (std::count(left_in_.begin(), left_in_.end(), routed.node) == 0) left_in_.push_back(routed.node);
    for (RouteStep& step : back_) {
      if (!step.action.has_set_lb_weight()) continue;
      v1::SetLbWeight& weight = *step.action.mutable_set_lb_weight();
      if (step.host != out.host || weight.backend() != routed.backend || weight.server() != routed.server) continue;
      step.what = absl::StrCat(routed.Name(), ": stays in service with weight ", WeightOf(routed, order_.steps[step_]));
      weight.set_mode(v1::SetLbWeight::MODE_LEASED);
      weight.set_weight(WeightOf(routed, order_.steps[step_]));
      *weight.mutable_duration() = ToProto(kOutAgain);
    }
  }
  why_left_in_ = why;
}

std::optional<absl::Status> ShiftRun::Back(ChangeTurn* turn) {
  if (list_.has_value()) {
    const std::optional<absl::Status> told = list_->Step(turn);
    if (!told.has_value()) return std::nullopt;
    if (list_->too_few_left()) {
      LeaveIn(taken_back_, std::string(told->message()), turn->view);
    } else if (!told->ok()) {
      not_back_.push_back(std::string(told->message()));
    }
    list_.reset();
  }
  if (!back_.empty()) {
    taken_back_ = std::move(back_.back());
    back_.pop_back();
    list_.emplace(std::vector<RouteStep>{taken_back_});
    return std::nullopt;
  }
  return absl::InternalError(absl::StrCat(why_, "; ", WhatIsInForce()));
}

std::string ShiftRun::WhatIsInForce() const {
  std::vector<std::string> out;
  for (const std::string& node : order_.nodes) {
    if (std::count(left_in_.begin(), left_in_.end(), node) == 0) out.push_back(node);
  }
  std::vector<std::string> words;
  if (!not_back_.empty()) {
    words.push_back(
        absl::StrCat("and some changes were not undone (their leases will expire): ", absl::StrJoin(not_back_, "; ")));
  } else if (!out.empty()) {
    words.push_back(absl::StrCat(absl::StrJoin(out, ", "),
                                 in_service_ ? " out of service again for 30 minutes" : " left out of service"));
  }
  if (!left_in_.empty()) {
    const std::string nodes = absl::StrJoin(left_in_, ", ");
    words.push_back(
        absl::StrCat(nodes, left_in_.size() == 1 ? " stays" : " stay", " in service at ", order_.steps[step_],
                     " %, because too few servers would be left otherwise (", why_left_in_,
                     "). When other nodes are serving again, run 'jettyfleet route restore --why TEXT NODE' to give a "
                     "node its full share, or 'jettyfleet route drain --why TEXT NODE' to take it out"));
  }
  return absl::StrJoin(words, "; ");
}

std::optional<absl::Status> ShiftRun::Step(ChangeTurn* turn) {
  if (turn->input.walked.has_value()) walked_ = turn->input.walked;
  if (aborted() && phase_ <= Phase::kDirectWalk) return Aborted();
  if (aborted() && phase_ < Phase::kFinish) Fail(std::string(Aborted().message()), turn);
  switch (phase_) {
    case Phase::kGate:
      return Gate(turn);
    case Phase::kDirectWalk: {
      if (!walked_.has_value()) return std::nullopt;
      std::optional<absl::Status> refused = DirectWalkEnded(turn);
      EndWalk();
      if (refused.has_value()) return refused;
      Enter(Phase::kWeights, turn->now);
      BeginWeights(v1::SetLbWeight::MODE_LEASED, *turn);
      return std::nullopt;
    }
    case Phase::kWeights:
    case Phase::kFinish: {
      const std::optional<absl::Status> told = list_->Step(turn);
      if (!told.has_value()) return std::nullopt;
      if (!told->ok()) {
        Fail(std::string(told->message()), turn);
        return std::nullopt;
      }
      if (phase_ == Phase::kWeights) {
        Enter(restored_ < order_.nodes.size() ? Phase::kRestore : Phase::kHold, turn->now);
        return std::nullopt;
      }
      turn->Say(v1::RouteProgress::STATE_DONE,
                absl::StrCat("traffic has been shifted to ", absl::StrJoin(order_.nodes, ", ")), "");
      return absl::OkStatus();
    }
    case Phase::kRestore:
      RestoreNodes(turn);
      return std::nullopt;
    case Phase::kBalancerWalk:
      WalkBalancers(turn);
      return std::nullopt;
    case Phase::kHold:
      Hold(turn);
      return std::nullopt;
    case Phase::kCount:
      CountStep(turn);
      return std::nullopt;
    case Phase::kBack:
      return Back(turn);
  }
  return absl::InternalError("internal error: unknown phase");
}

}  // namespace jettyfleet
