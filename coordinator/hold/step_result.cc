#include "coordinator/hold/step_result.h"

namespace jettyfleet {

StepResult StepResult::Failed(v1::ResultCode code, std::string reason) {
  StepResult result(State::kFailed, "", std::move(reason));
  result.code_ = code;
  return result;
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
