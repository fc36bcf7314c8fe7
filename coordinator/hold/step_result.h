// Defines StepResult, with which a step that is called repeatedly says whether it is done, is waiting or has failed.
#ifndef JETTYFLEET_COORDINATOR_HOLD_STEP_RESULT_H_
#define JETTYFLEET_COORDINATOR_HOLD_STEP_RESULT_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/journal.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Holds the node, the progress and the time limit that operators see beside a waiting step's reason.
struct WaitDetails {
  absl::string_view verb = "waiting for";
  // A step that runs once for the whole operation can name here the node that it is waiting for.
  std::string node;
  // The progress is `done` of `needed` in `unit`, such as 120 of 200 "requests". `needed` is 0 if nothing is counted.
  uint32_t done = 0;
  uint32_t needed = 0;
  absl::string_view unit;
  absl::Time until = absl::InfiniteFuture();
};

class [[nodiscard]] StepResult {
 public:
  // The states are ordered by precedence: when two results are merged, the one that is listed further down wins.
  enum class State {
    kDone,
    // The step has recorded nothing and waits. It is called again after the next observation, agent's answer or timer.
    kWaiting,
    // The step has added a journal record, which has to be stored and applied before anything else is decided.
    kRecorded,
    // The step asks for state transitions outside the usual order, such as sending a node back to WAITING.
    kMove,
    // The step ends the work on its node early, and supplies the node's report.
    kEndNode,
    // The step has found that the node's leases ended while the coordinator was away, so its steps have to start over.
    kLeaseLost,
    // The step has failed, which stops the whole operation.
    kFailed,
  };

  // Returns a result that says that the work is finished. The journal stores `remark` with the node's next transition.
  static StepResult Done(std::string remark = "") { return {State::kDone, "", std::move(remark)}; }
  // Returns a waiting result, which operators see as "waiting for" followed by `for_what`.
  static StepResult Waiting(absl::string_view for_what) { return {State::kWaiting, "", std::string(for_what)}; }
  // Returns a waiting result for a planned observation, which operators see as "watching" followed by `what`.
  static StepResult Watching(absl::string_view what);
  // Returns a result that says that the step has added a record. `what` is for the debug log, and must be a literal
  // because it is not copied.
  static StepResult Recorded(absl::string_view what) { return {State::kRecorded, what, ""}; }
  static StepResult DoneIf(bool done, absl::string_view waits_for) { return done ? Done() : Waiting(waits_for); }
  static StepResult Failed(v1::ResultCode code, std::string reason);
  static StepResult Move(std::vector<v1::StepEntered> moves);
  static StepResult EndNode(v1::NodeReport report);
  static StepResult LeaseLost() { return {State::kLeaseLost, "", ""}; }

  // Until, WithProgress and WithNode add details to a waiting result. WithNode also names the node of a failure.

  // Says that the step will have finished or failed by `deadline`. The earliest of several deadlines counts.
  StepResult Until(absl::Time deadline) &&;
  // Says how far the wait has got. `unit` must be a literal, because it is not copied.
  StepResult WithProgress(uint64_t done, uint64_t needed, absl::string_view unit) &&;
  StepResult WithNode(const std::string& node) &&;

  State state() const { return state_; }
  bool done() const { return state_ == State::kDone; }
  bool failed() const { return state_ == State::kFailed; }
  // Returns true if the result is neither Done nor Waiting. The caller must then skip all work that depends on it, and
  // pass it up.
  bool ends_decision() const { return state_ > State::kWaiting; }

  // Returns the remark of Done, the text of Waiting or Recorded, or the reason of Failed.
  absl::string_view text() const { return literal_.empty() ? absl::string_view(text_) : literal_; }
  v1::ResultCode code() const { return code_; }
  const WaitDetails& wait() const { return wait_; }
  const std::vector<v1::StepEntered>& moves() const { return moves_; }
  // Returns the node's report. It may be called only if state() is kEndNode.
  const v1::NodeReport& report() const { return *report_; }

  // Combines this result with that of parallel work, keeping the state of higher precedence. It is Done only if both
  // are.
  void Merge(StepResult other);

 private:
  StepResult(State state, absl::string_view literal, std::string text)
      : state_(state), literal_(literal), text_(std::move(text)) {}

  State state_;
  absl::string_view literal_;
  std::string text_;
  v1::ResultCode code_ = v1::RESULT_CODE_UNSPECIFIED;
  WaitDetails wait_;
  std::vector<v1::StepEntered> moves_;
  std::shared_ptr<const v1::NodeReport> report_;
};

// Evaluates `work`, and returns its StepResult from the calling function unless that is Done.
#define RETURN_UNLESS_DONE(work)                                                           \
  do {                                                                                     \
    if (StepResult result_of_work = (work); !result_of_work.done()) return result_of_work; \
  } while (false)

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_HOLD_STEP_RESULT_H_
