#include "coordinator/rolling/fault/fault_means.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/leases.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/model/scenario.h"

namespace jettyfleet {
namespace {

// Empty: it is there.
std::string Missing(absl::string_view what, const v1::FaultMean& mean) {
  if (mean.available() == v1::ANSWER_YES) return "";
  return absl::StrCat(what, mean.available() == v1::ANSWER_NO ? ": " : " is unknown: ", mean.why());
}

// Returns what the node lacks for the fault, or "" if it has everything.
std::string FindMissingPrerequisite(const ScenarioTraits& fault, const Policy& policy, const v1::FaultMeans& means) {
  std::string missing;
  if (fault.needs_session_store) missing = Missing("a session store", means.store());
  if (fault.needs_disk_to_fill) missing = Missing("a disk to fill", means.disk());
  if (policy.slows_stop && !means.has_stop_timeout()) missing = "the unit's TimeoutStopSec is unknown";
  if (missing.empty() && fault.needs_packet_filter) missing = Missing("the packet filter", means.packet_filter());
  if (!missing.empty() || !policy.may_fence) return missing;
  missing = Missing("fencing", means.fencing());
  if (missing.empty()) missing = Missing("the cluster's start at boot", means.starts_at_boot());
  if (missing.empty() && fault.needs_peer_addresses && means.peers_size() == 0) {
    missing = absl::StrCat("the other nodes' addresses are unknown: ", means.peers_error());
  }
  return missing;
}

v1::InspectedResource CloseLookAt(const v1::ResourceDescription& resource) {
  v1::InspectedResource asked;
  asked.set_resource(resource.name());
  asked.set_unit(resource.unit());
  asked.set_store_address(resource.sessions().store_address());
  for (const auto* const paths : {&resource.paths().local(), &resource.paths().shared()}) {
    asked.mutable_paths()->MergeFrom(*paths);
  }
  return asked;
}

}  // namespace

const HostView* ChooseFaultAgent(const NodeRun& run, const StepContext& context) {
  if (!TraitsOf(context.op.spec).fences_node) return ConnectedNode(context.view, run.node);
  for (const auto& [name, host] : context.view.nodes) {
    if (host.connected && name != run.node && &host != context.dc) return &host;
  }
  return context.dc != nullptr && context.dc->host != run.node ? context.dc : nullptr;
}

v1::Action FaultFor(const NodeVisit& visit, const v1::ResourceDescription& resource, const Operation& operation) {
  const v1::DrillSpec& spec = operation.spec;
  v1::Action action;
  const auto on_lease = [&](auto* act) {
    act->set_lease_id(FaultLeaseId(operation.id, visit.node));
    *act->mutable_duration() = spec.lease();
    return act;
  };
  if (TraitsOf(spec).fences_node) {
    action.mutable_fence_node()->set_node(visit.node);
    return action;
  }
  switch (spec.scenario()) {
    case v1::SCENARIO_UNIT_STOP:
      action.mutable_stop_unit()->set_unit(resource.unit());
      break;
    case v1::SCENARIO_UNIT_KILL:
      action.mutable_kill_unit()->set_unit(resource.unit());
      break;
    case v1::SCENARIO_UNIT_FREEZE:
      on_lease(action.mutable_freeze_unit())->set_unit(resource.unit());
      break;
    case v1::SCENARIO_PORT_BLACKHOLE:
      on_lease(action.mutable_blackhole_port())->set_unit(resource.unit());
      action.mutable_blackhole_port()->set_port(resource.health().port());
      break;
    case v1::SCENARIO_PEER_PARTITION:
      *on_lease(action.mutable_partition_node())->mutable_peers() = FaultMeansOf(visit, operation)->peers();
      break;
    case v1::SCENARIO_STORE_OUTAGE:
      on_lease(action.mutable_block_store())->set_unit(resource.unit());
      *action.mutable_block_store()->mutable_stores() = FaultMeansOf(visit, operation)->stores();
      break;
    case v1::SCENARIO_DISK_FULL:
      on_lease(action.mutable_fill_disk())->set_unit(resource.unit());
      action.mutable_fill_disk()->set_mount_point(FaultMeansOf(visit, operation)->disk_mount_point());
      break;
    case v1::SCENARIO_DAEMON_KILL:
    case v1::SCENARIO_DC_LOSS:
      action.mutable_kill_daemon()->set_daemon(spec.daemon());
      break;
    default:  // no fault: agents refuse an action without a kind
      break;
  }
  return action;
}

const v1::FaultMeans* FaultMeansOf(const NodeVisit& visit, const Operation& operation) {
  const std::vector<const IssuedAction*> attempts = operation.Attempts(PurposeOn(operation, visit.node, "means"));
  if (attempts.empty() || !attempts.back()->Answered(v1::ActionResult::OUTCOME_DONE)) return nullptr;
  return &attempts.back()->result.fault_means();
}

StepResult CheckFaultCapabilities(const NodeRun& run, StepContext* context) {
  const ScenarioTraits fault = TraitsOf(context->op.spec);
  const Policy& policy = context->op.policy;
  // Only an inspection of the application shows where it writes and where its sessions are.
  const bool needs_inspection = fault.needs_session_store || fault.needs_disk_to_fill;
  if (!policy.may_fence && !policy.slows_stop && !fault.needs_packet_filter && !needs_inspection)
    return StepResult::Done();
  if (const v1::FaultMeans* const means = FaultMeansOf(run, context->op)) {
    const std::string missing = FindMissingPrerequisite(fault, policy, *means);
    if (missing.empty()) return StepResult::Done();
    return StepResult::Failed(v1::RESULT_CODE_UNSAFE_SETUP,
                              absl::StrCat("this scenario is not possible on node ", run.node, ": ", missing));
  }
  if (ConnectedNode(context->view, run.node) == nullptr || context->resource == nullptr) {
    return StepResult::Waiting("the node's agent to connect");
  }
  const std::string purpose = PurposeOn(context->op, run.node, "means");
  const Goal goal = JudgeGoal(context->op, purpose, context->now, /*seen=*/false);
  if (goal == Goal::kGaveUp) return NoAnswer(context->op, purpose, "report whether it can inject the fault");
  if (goal != Goal::kIssue) return StepResult::Waiting("the node to report whether the fault can be injected");
  v1::Action action;
  action.mutable_look_at_fault_means()->set_unit(context->resource->unit());
  if (needs_inspection) *action.mutable_look_at_fault_means()->mutable_resource() = CloseLookAt(*context->resource);
  return context->Send(run.node, run.node, purpose, action, kFaultActionTimeout);
}

}  // namespace jettyfleet
