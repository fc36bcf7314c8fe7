#include "coordinator/server/rolling/operation_runner.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "common/log.h"
#include "common/proto_time.h"
#include "coordinator/rolling/procedure/apply.h"

namespace jettyfleet {
namespace {

// A decision goes no further than what has to be durable first, so a long way takes several; a drill's longest is far
// below this.
constexpr int kMostDecisionsPerStep = 200;

// Agents connect within this time after the coordinator's start.
constexpr absl::Duration kFirstConnection = absl::Seconds(10);

// How often records that the journal did not take are offered to it again.
constexpr absl::Duration kJournalRetry = absl::Seconds(5);

// Undo records may use the journal's reserve, and so may all that an operation writes once it only restores.
RecordUse UseOf(const Operation& operation, const std::vector<v1::JournalRecord>& records) {
  const bool undoes = std::any_of(records.begin(), records.end(), [](const v1::JournalRecord& record) {
    return record.has_stop_requested() || (record.has_action_issued() && record.action_issued().undo());
  });
  return operation.stop.has_value() || undoes ? RecordUse::kUndo : RecordUse::kOrdinary;
}

absl::Status ApplyAll(const std::vector<v1::JournalRecord>& records, Operation* operation) {
  for (const v1::JournalRecord& record : records) {
    const absl::Status status = Apply(record, operation);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

v1::Wait WaitForAgents() {
  v1::Wait wait;
  wait.set_step("connect");
  wait.set_reason("waiting for an agent of the cluster to connect");
  return wait;
}

void MoveBack(absl::Duration by, google::protobuf::Timestamp* time) { *time = ToProto(FromProto(*time) - by); }

// A clock that was set back has left records that are later than what came after them, or than now. They count as moved
// back with it, and so do all before them and the deadlines of their acts: an operation compares these times with those
// of facts.
absl::Status ApplyInOrder(std::vector<v1::JournalRecord> records, absl::Time now, Operation* operation) {
  std::vector<absl::Duration> back(records.size() + 1);
  absl::Time next = now;
  for (std::size_t i = records.size(); i-- > 0;) {
    back[i] = std::max(back[i + 1], FromProto(records[i].at()) - next);
    MoveBack(back[i], records[i].mutable_at());
    next = FromProto(records[i].at());
  }
  for (std::size_t i = 0; i < records.size(); ++i) {
    if (const absl::Status applied = Apply(records[i], operation); !applied.ok()) return applied;
    if (!records[i].action_issued().action().has_not_after()) continue;
    MoveBack(back[i], operation->actions.back().action.mutable_not_after());
  }
  return absl::OkStatus();
}

}  // namespace

OperationRunner::OperationRunner(Journal& journal, Dispatcher& dispatcher, const Clock& clock, Decider decide)
    : journal_(journal),
      dispatcher_(dispatcher),
      clock_(clock),
      decide_(std::move(decide)),
      outlet_(journal, dispatcher) {}

absl::Status OperationRunner::Begin(v1::JournalRecord operation_began) {
  // Tried first on a copy: a record that cannot be applied must not become durable.
  Operation operation;
  absl::Status status = Apply(operation_began, &operation);
  if (!status.ok()) return status;
  std::vector<v1::JournalRecord> records = {std::move(operation_began)};
  status = journal_.Append(&records, RecordUse::kOrdinary);
  if (!status.ok()) return status;
  operation_ = std::move(operation);
  trial_ = operation_;
  return absl::OkStatus();
}

absl::Status OperationRunner::Resume(const std::vector<v1::JournalRecord>& records, const std::string& coordinator_uuid,
                                     uint64_t epoch) {
  const absl::Status applied = ApplyInOrder(records, clock_.WallNow(), &operation_);
  if (!applied.ok()) return applied;
  if (operation_.end.has_value()) return absl::OkStatus();
  v1::OperationResumed how;
  how.set_coordinator(coordinator_uuid);
  how.set_epoch(epoch);
  return Note(ResumedRecord(HeadBy(coordinator_uuid, "resumed from the journal"), how));
}

RecordHead OperationRunner::HeadBy(const std::string& coordinator_uuid, const std::string& why) const {
  return {clock_.WallNow(), operation_.id, operation_.cluster, absl::StrCat("coordinator ", coordinator_uuid), why};
}

absl::Status OperationRunner::Note(v1::JournalRecord record) {
  std::vector<v1::JournalRecord> batch = {std::move(record)};
  trial_ = operation_;
  if (const absl::Status follows = ApplyAll(batch, &trial_); !follows.ok()) return follows;
  if (!outlet_.MakeDurable(operation_.id, &batch, RecordUse::kUndo)) outlet_.Keep(batch);
  return ApplyAll(batch, &operation_);
}

absl::Status OperationRunner::OnClockSetBack() {
  std::vector<v1::JournalRecord> records;
  const absl::Status read = journal_.ReadOperation(operation_.id, [&records](const v1::JournalRecord& record) {
    records.push_back(record);
    return true;
  });
  if (!read.ok()) return read;
  records.insert(records.end(), outlet_.kept().begin(), outlet_.kept().end());
  Operation anew;
  if (absl::Status applied = ApplyInOrder(std::move(records), clock_.WallNow(), &anew); !applied.ok()) return applied;
  operation_ = std::move(anew);
  trial_ = operation_;
  return absl::OkStatus();
}

absl::StatusOr<bool> OperationRunner::AwaitAgents(const ClusterView& view, const OperationInput& input) {
  const absl::Time now = clock_.WallNow();
  if (!IsHeard(view)) {
    cut_off_since_ = std::min(cut_off_since_, now);
    // An operation that never saw the cluster is refused, and whoever wants one to end waits for nobody.
    return (was_heard_ || operation_.planned) && !operation_.stop.has_value() && input.aborted_by.empty();
  }
  const absl::Duration usual = std::exchange(was_heard_, true) ? absl::ZeroDuration() : kFirstConnection;
  const bool was_cut_off = now - std::exchange(cut_off_since_, absl::InfiniteFuture()) >= usual;
  if (!was_cut_off || operation_.end.has_value()) return false;
  v1::OperationResumed how;
  how.set_coordinator(view.coordinator_uuid);
  how.set_epoch(view.epoch);
  how.set_was_cut_off(true);
  const absl::Status taken_up = Note(ResumedRecord(HeadBy(view.coordinator_uuid, "agents are connected again"), how));
  if (!taken_up.ok()) return taken_up;
  return false;
}

absl::Status OperationRunner::Step(const ClusterView& view, const OperationInput& input) {
  const absl::StatusOr<bool> waits = AwaitAgents(view, input);
  if (!waits.ok() || *waits) {
    waits_ = {WaitForAgents()};
    return waits.status();
  }
  absl::Status invariants;
  for (int i = 0; i < kMostDecisionsPerStep; ++i) {
    Decision decision = decide_(operation_, view, input, clock_.WallNow());
    for (const std::string& line : log_.NewLines(operation_.id, std::move(decision.trace))) LogDebug(line);
    for (const std::string& broken : decision.broken_invariants) {
      invariants.Update(absl::InternalError(absl::StrCat(broken, "; this is a bug in jettyfleet")));
    }
    const bool more = !decision.records.empty();
    bool only_undo = false;
    if (const absl::Status follows = ApplyAll(decision.records, &trial_); !follows.ok()) {
      if (const absl::Status stopped = StopForBadDecision(view, follows); !stopped.ok()) return stopped;
      continue;
    }
    if (more) {
      const RecordUse use = UseOf(operation_, decision.records);
      const bool stopped = operation_.stop.has_value();
      if (!outlet_.MakeDurable(operation_.id, &decision.records, use)) {
        const bool stops = std::any_of(decision.records.begin(), decision.records.end(),
                                       [](const v1::JournalRecord& record) { return record.has_stop_requested(); });
        if (!stopped && !stops) {
          // Without a record no act may leave, so this decision is dropped and the operation only restores from now on.
          const absl::Status status = StopForJournal(view, outlet_.failure());
          if (!status.ok()) return status;
          continue;
        }
        only_undo = true;
        outlet_.Keep(decision.records);
      }
      const absl::Status status = ApplyAll(decision.records, &operation_);
      if (!status.ok()) return status;
    }
    outlet_.LetOut(decision, only_undo);
    if (more) continue;
    waits_ = std::move(decision.waits);
    if (!outlet_.kept().empty()) {
      std::vector<v1::JournalRecord> none;
      if (!outlet_.MakeDurable(operation_.id, &none, RecordUse::kUndo)) {
        const absl::Time again = clock_.WallNow() + kJournalRetry;
        decision.wake_at = std::min(decision.wake_at.value_or(again), again);
      }
    }
    if (decision.wake_at.has_value()) dispatcher_.WakeAt(operation_.id, *decision.wake_at);
    return invariants;
  }
  return absl::InternalError(
      absl::StrCat("operation ", operation_.id, " ran its decision loop ", kMostDecisionsPerStep,
                   " times without finishing; this is a bug in jettyfleet. Its leases will expire"));
}

absl::Status OperationRunner::StopForBadDecision(const ClusterView& view, const absl::Status& problem) {
  trial_ = operation_;
  if (operation_.stop.has_value()) return problem;
  const std::string reason = absl::StrCat("a bug in jettyfleet stopped the operation: ", problem.message());
  return Note(StopRecord(HeadBy(view.coordinator_uuid, reason), v1::RESULT_CODE_COORDINATOR_FAULT, reason));
}

absl::Status OperationRunner::StopForJournal(const ClusterView& view, const absl::Status& failure) {
  const std::string reason =
      absl::StrCat("the journal cannot be written (", std::string(failure.message()), "); free space on its disk");
  return Note(StopRecord(HeadBy(view.coordinator_uuid, reason), v1::RESULT_CODE_COORDINATOR_FAULT, reason));
}

}  // namespace jettyfleet
