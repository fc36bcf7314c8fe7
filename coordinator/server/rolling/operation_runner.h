// Carries out one operation: decides, makes the records durable, applies them, and only then lets the effects out. The
// order is the point: no action leaves before its record is on disk.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROLLING_OPERATION_RUNNER_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROLLING_OPERATION_RUNNER_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "common/clock.h"
#include "coordinator/fleet/view.h"
#include "coordinator/hold/reach.h"
#include "coordinator/journal/journal.h"
#include "coordinator/journal/records.h"
#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/model/operation.h"
#include "coordinator/rolling/model/operation_input.h"
#include "coordinator/server/outlet/change_outlet.h"
#include "coordinator/server/rolling/decision_log.h"

namespace jettyfleet {

// Core thread only; owned by whoever runs the cluster's operation, one for each operation. Borrows its constructor's
// arguments. It decides nothing itself, with one exception: when a record cannot be made durable it stops the
// operation, and undo goes on without the journal, on the strength of the act's own record.
class OperationRunner {
 public:
  using Decider = std::function<Decision(const Operation&, const ClusterView&, const OperationInput&, absl::Time)>;

  // `decide` is the engine (rolling/decide.h); a test may put another before it.
  OperationRunner(Journal& journal, Dispatcher& dispatcher, const Clock& clock, Decider decide = Decide);
  OperationRunner(const OperationRunner&) = delete;
  OperationRunner& operator=(const OperationRunner&) = delete;

  // Appends and applies the operation's first record. On error nothing has begun.
  absl::Status Begin(v1::JournalRecord operation_began);

  // Rebuilds the operation from its records, ascending, and takes it up: it is recorded that a coordinator did, and
  // nothing is sent before hosts have been observed anew. An error names the record that cannot be applied; one in
  // recording the resumption itself does not keep it from undoing what is in force.
  absl::Status Resume(const std::vector<v1::JournalRecord>& records, const std::string& coordinator_uuid,
                      uint64_t epoch);

  // The clock that it is told the time by was set back: what has happened is moved back as well, in its order.
  absl::Status OnClockSetBack();

  // Call after Begin or Resume, when the view or the input changed, and at the time asked for by Dispatcher::WakeAt.
  // Internal: the engine does not come to rest; the operation is then left as it is. Internal is also returned, after
  // everything was carried out, if a decision has broken one of the engine's invariants.
  absl::Status Step(const ClusterView& view, const OperationInput& input);

  const Operation& operation() const { return operation_; }
  // Returns what the operation was waiting for in its latest decision.
  const std::vector<v1::Wait>& waits() const { return waits_; }
  bool ended() const { return operation_.end.has_value() && outlet_.kept().empty(); }

 private:
  // True: nothing is decided while no agent is heard, since each limit would run out unwatched. They begin anew
  // afterwards, when it takes the operation up again.
  absl::StatusOr<bool> AwaitAgents(const ClusterView& view, const OperationInput& input);
  // Stops the operation for a decision that contradicts it. Returns `problem` if it is stopped already.
  absl::Status StopForBadDecision(const ClusterView& view, const absl::Status& problem);
  // For a record of the runner's own. It is applied even if the journal does not take it, and offered again later.
  absl::Status Note(v1::JournalRecord record);
  RecordHead HeadBy(const std::string& coordinator_uuid, const std::string& why) const;
  absl::Status StopForJournal(const ClusterView& view, const absl::Status& failure);

  Journal& journal_;
  Dispatcher& dispatcher_;
  const Clock& clock_;
  const Decider decide_;
  Operation operation_;
  // This copy gets each decision's records first, so that none becomes durable that could not be replayed.
  Operation trial_;
  absl::Time cut_off_since_ = absl::InfiniteFuture();
  bool was_heard_ = false;
  // It keeps what was applied and is not on disk, since the journal had no room even for undo.
  DecisionOutlet outlet_;
  DecisionLog log_;
  std::vector<v1::Wait> waits_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROLLING_OPERATION_RUNNER_H_
