#include "coordinator/rolling/interface/step.h"

namespace jettyfleet {

v1::StepEntered MakeStateTransition(const std::string& node, v1::NodeStep state, const std::string& why,
                                    v1::NodeHealth health) {
  v1::StepEntered move;
  move.set_node(node);
  move.set_step(state);
  move.set_remark(why);
  move.set_health(health);
  return move;
}

}  // namespace jettyfleet
