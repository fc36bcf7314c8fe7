#include "coordinator/rolling/steps/await_peers.h"

#include "coordinator/rolling/model/applications.h"

namespace jettyfleet {
namespace {

StepResult AwaitEnoughServingPeers(const NodeRun& run, StepContext* context) {
  const bool do_enough_serve =
      context->dc != nullptr && EnoughServe(context->op, context->view, run, run.Reached(v1::NODE_STEP_LEAVE));
  if (!do_enough_serve) return StepResult::Waiting("enough other nodes to serve");
  return StepResult::Done("the instance has stopped and the other nodes are serving");
}

}  // namespace

const Step kAwaitPeersStep = {
    .name = "await peers",
    .state = v1::NODE_STEP_LEAVE,
    .run = AwaitEnoughServingPeers,
};

}  // namespace jettyfleet
