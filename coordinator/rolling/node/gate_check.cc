#include "coordinator/rolling/node/gate_check.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/alerts/alert_steps.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/model/scenario.h"
#include "coordinator/rolling/model/trouble_elsewhere.h"
#include "coordinator/rolling/node/audit_run.h"
#include "coordinator/rolling/node/deadlines.h"
#include "coordinator/rolling/node/unverified_release.h"
#include "coordinator/rolling/repair/repair.h"

namespace jettyfleet {
namespace {

// Returns true if a new release is being deployed while other nodes serve. If nodes shared the release's directory, the
// switch would change those nodes too.
bool MayReleaseAffectServingNodes(const StepContext& context) {
  return context.op.policy.release == Policy::Release::kNew && AnyPeerTakesClients(context);
}

// Adds the reasons to keep a node in service that do not come from the cluster's state: firing alerts, and directories
// that nodes wrongly share.
void AddAlertAndSharedDirectoryProblems(const NodeRun& run, const StepContext& context,
                                        std::vector<GateProblem>* problems) {
  const bool is_repair = IsNodeUnderRepair(context.op, run.node);
  // A repair does not wait for alerts, because it may be what ends them.
  const std::string firing = is_repair ? "" : FiringAlertsProblem(context);
  if (!firing.empty()) problems->push_back({v1::RESULT_CODE_ALERT_ACTIVE, firing, GateProblem::kSettles});
  if (is_repair && !MayReleaseAffectServingNodes(context)) return;
  const std::optional<std::string>& shared = context.input.shared_directory;
  if (!shared.has_value()) {
    problems->push_back({v1::RESULT_CODE_AGENT_NOT_REPORTING,
                         "agents have not yet reported whether nodes share a directory", GateProblem::kSettles});
  } else if (!shared->empty() && !context.op.policy.leaves_node_out) {
    // A shared directory does not block `node out`, because work on the hardware cannot wait until it has been
    // separated.
    problems->push_back({v1::RESULT_CODE_UNSAFE_SETUP, *shared, GateProblem::kFirm});
  }
}

bool HasProblemOfKind(const std::vector<GateProblem>& problems, GateProblem::Kind kind) {
  return absl::c_any_of(problems, [kind](const GateProblem& problem) { return problem.kind == kind; });
}

// Returns true if the gate does not wait for `problems` to clear.
bool IsRefused(const NodeRun& run, const std::vector<GateProblem>& problems, const Operation& operation) {
  if (HasProblemOfKind(problems, GateProblem::kNotSeen)) return false;
  const auto has_code = [&problems](v1::ResultCode code) {
    return FindBy(problems, &GateProblem::code, code) != nullptr;
  };
  // A drained node whose health is unclear may be the last server, and another node may need the repair more.
  const bool may_be_last =
      run.was_broken() && run.step > v1::NODE_STEP_BASELINE && has_code(v1::RESULT_CODE_TOO_FEW_SERVING);
  if (may_be_last && MayPostpone(operation, run)) return true;
  const bool waits = run.step <= v1::NODE_STEP_BASELINE && operation.Touched() && WaitsForTroubleElsewhere(operation) &&
                     !has_code(v1::RESULT_CODE_CLUSTER_IN_USE);
  return !waits && HasProblemOfKind(problems, GateProblem::kFirm);
}

// Returns how long to wait for `problems` to clear. It is longer if all of them only await a load balancer health
// check, because those may be minutes apart.
absl::Duration GateTimeout(const NodeRun& run, const std::vector<GateProblem>& problems, const StepContext& context) {
  const bool awaits_only_checks =
      absl::c_all_of(problems, [](const GateProblem& problem) { return problem.awaits_check; });
  // A drained node does not wait for trouble elsewhere to end, because its lease would run out.
  const absl::Duration timeout =
      run.step <= v1::NODE_STEP_BASELINE ? TroubleTimeout(context.op) : FromProto(context.op.spec.gate_deadline());
  return awaits_only_checks ? std::max(timeout, BalancerCheckTimeout(run, context)) : timeout;
}

}  // namespace

absl::Time GateBeganAt(const NodeRun& run, const Operation& operation) {
  const NodeRun* const previous = FindRecentlyAuditedNodeRun(operation, run.Entered(v1::NODE_STEP_GATE));
  return previous != nullptr ? operation.Since(*previous, v1::NODE_STEP_AUDIT)
                             : operation.Since(run, v1::NODE_STEP_GATE);
}

void PollGateFacts(absl::Time since, StepContext* context) {
  context->AskAllNodes(Reach::Fact::kCluster, kGatePoll, since);
  context->AskAllNodes(Reach::Fact::kUnits, kGatePoll, since);
  context->AskAllNodes(Reach::Fact::kHttp, kGatePoll, since);
  if (context->dc != nullptr) context->Ask(*context->dc, Reach::Fact::kCib, kGatePoll, since);
  context->LookAtServers(kGatePoll, since);
}

StepResult AwaitOpenGate(const NodeRun& run, GateScope scope, absl::Time since, StepContext* context) {
  PollGateFacts(since, context);
  RETURN_UNLESS_DONE(AwaitKnownAlerts(run, since, context));
  std::vector<GateProblem> problems = JudgeGate(context->op, context->view, run.node, scope, since, context->now);
  AddAlertAndSharedDirectoryProblems(run, *context, &problems);
  if (problems.empty()) return StepResult::Done();
  const bool is_refused = IsRefused(run, problems, context->op);
  const absl::Time began_at = std::max(AlertsKnownSince(run, since, *context), run.Entered(v1::NODE_STEP_GATE));
  const absl::Time deadline = began_at + GateTimeout(run, problems, *context);
  if (is_refused || context->now >= deadline) {
    if (scope == GateScope::kBeforeAct && MayPostpone(context->op, run)) {
      return context->RecordPostponement(run.node, Describe(problems));
    }
    return GateClosedFailure(run, MainProblem(problems).code, Describe(problems));
  }
  context->WakeAt(deadline);
  return StepResult::Waiting(absl::StrCat("the safety checks to pass (", Describe(problems), ")")).Until(deadline);
}

StepResult GateClosedFailure(const NodeRun& run, v1::ResultCode code, const std::string& why) {
  return StepResult::Failed(code, absl::StrCat("gate closed for ", run.node, ": ", why));
}

}  // namespace jettyfleet
