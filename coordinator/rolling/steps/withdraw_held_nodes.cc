#include "coordinator/rolling/steps/withdraw_held_nodes.h"

#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/changed_nodes.h"
#include "coordinator/rolling/node/keep_out.h"
#include "coordinator/rolling/rollout/kept_out.h"

namespace jettyfleet {
namespace {

StepResult WithdrawHeldNodes(StepContext* context) {
  const Operation& operation = context->op;
  StepResult all = StepResult::Done();
  for (const v1::Consequence::HeldNode& held : ConsequenceOf(operation).held()) {
    if (!IsKeptOut(operation, held.node()) && !MayWithdraw(held.node(), held.resource(), *context)) {
      context->AskAllNodes(Reach::Fact::kHttp, kGatePoll);
      context->LookAtServers(kGatePoll);
      continue;
    }
    all.Merge(KeepOut(*FindBy(operation.visits, &NodeRun::node, held.node()), context));
    // The next node's peers are counted only after this one's withdrawal is on record.
    if (all.ends_decision()) break;
  }
  return all;
}

}  // namespace

const OperationStep kWithdrawHeldNodesStep = {
    .name = "withdraw held nodes",
    .run = WithdrawHeldNodes,
};

}  // namespace jettyfleet
