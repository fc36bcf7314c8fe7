#include "coordinator/hold/step_result.h"

#include <algorithm>

namespace jettyfleet {

StepResult StepResult::Failed(v1::ResultCode code, std::string reason) {
  StepResult result(State::kFailed, "", std::move(reason));
  result.code_ = code;
  return result;
}

StepResult StepResult::Watching(absl::string_view what) {
  StepResult result = Waiting(what);
  result.wait_.verb = "watching";
  return result;
}

StepResult StepResult::Until(absl::Time deadline) && {
  wait_.until = std::min(wait_.until, deadline);
  return std::move(*this);
}

StepResult StepResult::WithProgress(uint64_t done, uint64_t needed, absl::string_view unit) && {
  wait_.done = static_cast<uint32_t>(std::min(done, needed));
  wait_.needed = static_cast<uint32_t>(needed);
  wait_.unit = unit;
  return std::move(*this);
}

StepResult StepResult::WithNode(const std::string& node) && {
  wait_.node = node;
  return std::move(*this);
}

StepResult StepResult::Move(std::vector<v1::StepEntered> moves) {
  StepResult result(State::kMove, "", "");
  result.moves_ = std::move(moves);
  return result;
}

StepResult StepResult::EndNode(v1::NodeReport report) {
  StepResult result(State::kEndNode, "", report.problem());
  result.report_ = std::make_shared<const v1::NodeReport>(std::move(report));
  return result;
}

void StepResult::Merge(StepResult other) {
  if (other.state_ > state_) *this = std::move(other);
}

}  // namespace jettyfleet
