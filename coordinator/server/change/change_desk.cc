#include "coordinator/server/change/change_desk.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "common/description/url_login.h"
#include "common/log.h"
#include "common/operation_name.h"
#include "coordinator/change/end_all_run.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kTick = absl::Milliseconds(100);

}  // namespace

ChangeDesk::ChangeDesk(const Desk& desk, Agents& agents, FreshLook& look, Journal& journal, ClusterClaims& claims,
                       ProbeFactory make_probe)
    : Desk(desk),
      agents_(agents),
      look_(look),
      journal_(journal),
      claims_(claims),
      make_probe_(std::move(make_probe)) {}

ChangeDesk::Running::Running(Order ordered, ClusterClaims::Claim taken, ChangeDesk* desk)
    : order(std::move(ordered)),
      claim(std::move(taken)),
      change(order.book, std::move(order.run)),
      outlet(order.book.cluster, order.book.id, desk->journal_, desk->agents_,
             [this, desk](const TrafficCommand& command) { desk->Traffic(command, this); }) {}

absl::Status ChangeDesk::Begin(Order order) {
  const ActBook book = order.book;
  std::function<void(const std::string&)> abort;
  if (order.may_be_aborted) abort = [this, cluster = book.cluster](const std::string& by) { Abort(cluster, by); };
  absl::StatusOr<ClusterClaims::Claim> claim =
      claims_.Take(book.cluster, {book.id, book.who, book.why, std::move(abort)});
  if (!claim.ok()) return claim.status();
  if (!order.began.empty()) {
    if (absl::Status kept = journal_.Append(&order.began, RecordUse::kOrdinary); !kept.ok()) return kept;
  }
  if (absl::Status accepted = order.accept(); !accepted.ok()) {
    RecordEnd(order, accepted);
    return accepted;
  }
  const bool looks_first = order.looks_first;
  running_[book.cluster] = std::make_unique<Running>(std::move(order), *std::move(claim), this);
  const auto begin = [this, book](absl::Time since) {
    running_.at(book.cluster)->change.BeginAt(since);
    Tick(book.cluster, book.id);
  };
  if (looks_first) {
    look_.Everywhere(book.cluster, begin);
  } else {
    core_.Post([this, begin] { begin(clock_.WallNow()); });
  }
  return absl::OkStatus();
}

void ChangeDesk::Abort(const std::string& cluster, const std::string& by) {
  Running& running = *running_.at(cluster);
  const ActBook& book = running.order.book;
  std::vector records{StopRecord(HeadOf(book, clock_.WallNow()), v1::RESULT_CODE_ABORTED_BY_OPERATOR, by)};
  // Without it the next coordinator goes on with an apply.
  if (const absl::Status kept = journal_.Append(&records, RecordUse::kUndo); !kept.ok()) {
    LogError(absl::StrCat("the abort of ", book.id, " could not be recorded in the journal: ", kept.message()));
  }
  running.change.Abort(by);
  core_.Post([this, cluster] { Step(cluster); });
}

void ChangeDesk::Tick(const std::string& cluster, const std::string& id) {
  Step(cluster);
  // What follows it by itself ticks for itself.
  if (claims_.HolderOf(cluster) == id) core_.PostAfter(kTick, [this, cluster, id] { Tick(cluster, id); });
}

void ChangeDesk::Step(const std::string& cluster) {
  const auto found = running_.find(cluster);
  if (found == running_.end() || !found->second->change.has_begun()) return;
  Running& running = *found->second;
  ChangeInput input{running.outlet.TakeAnswers(),
                    running.unsent,
                    std::exchange(running.walked, std::nullopt),
                    {},
                    running.probe_status};
  if (running.probe != nullptr) input.traffic = running.probe->Snapshot();
  ChangeDecision decided = running.change.Step(*registry_.Find(cluster), input, clock_.WallNow());
  running.unsent = running.outlet.CarryOut(decided);
  for (const v1::RouteProgress& line : decided.said) running.order.say(line);
  if (decided.walk.has_value()) Walk(cluster, *std::move(decided.walk));
  if (decided.ended.has_value()) End(cluster, *decided.ended);
}

void ChangeDesk::RecordEnd(const Order& order, const absl::Status& status) {
  if (order.end_record == nullptr) return;
  std::vector records{order.end_record(HeadOf(order.book, clock_.WallNow()), status)};
  // Without it the next coordinator takes an apply up again, and finds out for itself that nothing is left to do.
  if (const absl::Status kept = journal_.Append(&records, RecordUse::kUndo); !kept.ok()) {
    LogError(absl::StrCat("the end of ", order.book.id, " could not be recorded in the journal: ", kept.message()));
  }
}

void ChangeDesk::End(const std::string& cluster, const absl::Status& status) {
  const std::unique_ptr<Running> running = std::move(running_.at(cluster));
  running_.erase(cluster);
  const std::string& id = running->order.book.id;
  LogInfo(absl::StrCat(OperationKindOf(id), " ", id, " on ", cluster, ": ", status.ok() ? "done" : status.message()));
  RecordEnd(running->order, status);
  running->claim.reset();
  running->order.ended(status);
}

void ChangeDesk::Walk(const std::string& cluster, WalkOrder order) {
  order.traffic = WithUrlLogin(order.traffic, registry_.Find(cluster)->url_logins);
  walking_.Run([order = std::move(order)](const std::atomic<bool>& stop) { return WalkSession(order, stop); },
               [this, cluster, id = claims_.HolderOf(cluster)](const WalkAnswer& answer) {
                 if (claims_.HolderOf(cluster) == id) running_.at(cluster)->walked = answer;
               });
}

void ChangeDesk::Traffic(const TrafficCommand& command, Running* running) {
  if (command.kind == TrafficCommand::kStart) {
    running->probe = make_probe_();
    const ClusterView& view = *registry_.Find(running->order.book.cluster);
    running->probe_status = running->probe->Start(WithUrlLogin(view.description.traffic(), view.url_logins));
  } else if (command.kind == TrafficCommand::kStop && running->probe != nullptr) {
    running->probe->Stop();
  }
}

void ChangeDesk::Restore(const std::string& cluster, const std::string& who, const std::string& why, bool take_over,
                         v1::RestoreResponse* response, Done done) {
  Order order;
  order.book = {NewOperationId("rs", clock_.WallNow()), cluster, who, why};
  order.run = std::make_unique<EndAllRun>(take_over, response);
  order.may_be_aborted = false;
  order.ended = done;
  if (const absl::Status begun = Begin(std::move(order)); !begun.ok()) done(begun);
}

}  // namespace jettyfleet
