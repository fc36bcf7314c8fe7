#include "coordinator/change/change.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "common/drill/actions.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/servers.h"
#include "coordinator/fleet/serving.h"
#include "coordinator/hold/timing.h"
#include "coordinator/limits/time_limits.h"
#include "coordinator/route/who_is_left.h"

namespace jettyfleet {
namespace {

bool AllHaveAnswered(const ClusterView& view, const ServerRef& server, absl::Time since) {
  if (!server.SeenSince(since)) return false;
  for (const auto& [name, node] : view.nodes) {
    if (node.connected && name != server.node && node.fresh.http < since) return false;
  }
  return true;
}

}  // namespace

absl::Status CheckConnected(const ClusterView& view, const std::string& host) {
  if (ConnectedNode(view, host) != nullptr || ConnectedLoadBalancer(view, host) != nullptr) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat("the agent on ", host, " is not connected"));
}

std::optional<absl::Status> AskWhoIsLeft(const ServerRef& server, absl::Time since, ChangeTurn* turn) {
  const absl::Duration timeout = LimitsFor(turn->view.description, {}).fresh_answer;
  if (AllHaveAnswered(turn->view, server, since) || turn->now - since >= timeout) {
    return CheckLeft(turn->view, server, since);
  }
  turn->LookAtServers(kLookAgain, since);
  for (const auto& [name, node] : turn->view.nodes) {
    if (node.connected && name != server.node) turn->Ask(node, Reach::Fact::kHttp, kLookAgain, since);
  }
  return std::nullopt;
}

void ChangeTurn::Say(v1::RouteProgress::State state, const std::string& step, const std::string& detail) {
  v1::RouteProgress& line = said.emplace_back();
  *line.mutable_at() = ToProto(now);
  line.set_step(step);
  line.set_state(state);
  line.set_detail(detail);
}

absl::StatusOr<std::string> ChangeTurn::Tell(const std::string& host, const v1::Action& action) {
  if (absl::Status connected = CheckConnected(view, host); !connected.ok()) return connected;
  const std::string purpose = absl::StrCat(book.id, "/act");
  const absl::Duration timeout = action.has_timeout() ? FromProto(action.timeout()) : kChangeTimeout;
  Undoes(action) ? Undo(host, "", purpose, action, timeout) : Act(host, "", purpose, action, timeout);
  return decision_.actions.back().action.id();
}

absl::Status ChangeTurn::Look(const std::string& host, v1::Action action) {
  if (absl::Status connected = CheckConnected(view, host); !connected.ok()) return connected;
  action.set_epoch(view.epoch);
  action.set_operation_id(book.id);
  *action.mutable_timeout() = ToProto(kChangeTimeout);
  decision_.actions.push_back({host, std::move(action)});
  return absl::OkStatus();
}

void ChangeTurn::EndStep(const std::string& step, const std::string& problem) {
  v1::ApplyStepEnded* const ended = Record("").mutable_apply_step_ended();
  ended->set_step(step);
  ended->set_detail(problem);
  ended->set_failed(!problem.empty());
}

absl::Status ChangeRun::Aborted() const { return absl::InternalError(absl::StrCat("aborted by ", aborted_by_)); }

void Change::Note(const Decision& decision) {
  // Records that follow from the book cannot contradict it.
  for (const v1::JournalRecord& record : decision.records) book_.Note(record).IgnoreError();
}

ChangeDecision Change::Step(const ClusterView& view, const ChangeInput& input, absl::Time now) {
  Reach heard(book_, view, now);
  for (const v1::ActionResult& answer : input.answers) {
    const IssuedAction* const action = book_.FindAction(answer.action_id());
    if (action != nullptr && !action->ended) heard.EndAction(*action, answer, /*unanswered=*/false);
  }
  const Decision answered = heard.Take();
  Note(answered);
  ChangeTurn turn(book_, view, input, now);
  const std::optional<absl::Status> ended = run_->Step(&turn);
  ChangeDecision decided{turn.Take(), std::move(turn.said), std::move(turn.walk), ended};
  Note(decided);
  // A change whose beginning the journal did not take needs no end there.
  if (input.unsent.ok() || absl::IsUnavailable(input.unsent)) {
    decided.records.insert(decided.records.begin(), answered.records.begin(), answered.records.end());
  }
  return decided;
}

std::optional<absl::Status> ActionList::CheckNextStep(ChangeTurn* turn) {
  const std::optional<ServerRef> server = TakenOutBy(steps_[next_], turn->view);
  if (!server.has_value()) return absl::OkStatus();
  if (asked_at_ == absl::InfinitePast()) asked_at_ = turn->now;
  std::optional<absl::Status> left = AskWhoIsLeft(*server, asked_at_, turn);
  too_few_left_ = left.has_value() && !left->ok();
  return left;
}

std::optional<absl::Status> ActionList::StepOne(const RouteStep& step, ChangeTurn* turn) {
  if (pending_.empty()) {
    const std::optional<absl::Status> left = CheckNextStep(turn);
    if (!left.has_value()) return std::nullopt;
    if (!left->ok()) return absl::FailedPreconditionError(left->message());
    const absl::StatusOr<std::string> told = turn->Tell(step.host, DelayedAction(step, turn->now - began_));
    if (!told.ok()) return absl::FailedPreconditionError(told.status().message());
    pending_ = *told;
    return std::nullopt;
  }
  const IssuedAction& action = *turn->book.FindAction(pending_);
  if (!action.ended) return std::nullopt;
  if (action.Answered(v1::ActionResult::OUTCOME_REFUSED)) return absl::FailedPreconditionError(action.result.message());
  if (!action.Answered(v1::ActionResult::OUTCOME_DONE)) return absl::InternalError(action.result.message());
  const bool makes_ready = step.action.set_lb_server().state() == v1::LbServerFact::ADMIN_STATE_READY;
  checks_follow_ = checks_follow_ && (!makes_ready || action.result.until_checked());
  return absl::OkStatus();
}

std::optional<absl::Status> ActionList::Step(ChangeTurn* turn) {
  began_ = std::min(began_, turn->now);
  while (next_ < steps_.size()) {
    const RouteStep& step = steps_[next_];
    const std::optional<absl::Status> result = StepOne(step, turn);
    if (!result.has_value()) return std::nullopt;
    if (result->ok()) {
      turn->Say(v1::RouteProgress::STATE_DONE, step.what, step.found);
    } else {
      turn->Say(v1::RouteProgress::STATE_FAILED, step.what, std::string(result->message()));
      const absl::Status failures(
          result->code(),
          absl::StrCat(undo_failures_.message(), undo_failures_.ok() ? "" : "; ", step.what, ": ", result->message()));
      if (!Undoes(step.action)) return failures;
      undo_failures_ = failures;
    }
    ++next_;
    pending_.clear();
    asked_at_ = absl::InfinitePast();
    done_at_ = turn->now;
  }
  return undo_failures_;
}

std::optional<absl::Status> ActionList::AwaitChecks(ChangeTurn* turn) const {
  std::string missing;
  absl::Time deadline = done_at_;
  for (const ServerRef& server : ServersOf(turn->view)) {
    const bool was_made_ready = std::any_of(steps_.begin(), steps_.end(), [&server](const RouteStep& step) {
      const v1::SetLbServer& set = step.action.set_lb_server();
      return set.state() == v1::LbServerFact::ADMIN_STATE_READY && step.host == server.host &&
             set.backend() == server.backend && set.server() == server.server;
    });
    if (!was_made_ready || InServiceSince(server, done_at_, checks_follow_)) continue;
    missing =
        absl::StrCat(server.Name(), " was set to ready, but has not passed the load balancer's health check since then",
                     server.fact == nullptr ? "" : absl::StrCat("; it is ", StateWords(*server.fact)));
    deadline = std::max(deadline, CheckDeadline(turn->view, server, done_at_));
  }
  if (missing.empty()) return absl::OkStatus();
  if (turn->now > deadline) return absl::InternalError(missing);
  turn->LookAtServers(kLookAgain, done_at_);
  return std::nullopt;
}

}  // namespace jettyfleet
