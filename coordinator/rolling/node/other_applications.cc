#include "coordinator/rolling/node/other_applications.h"

#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/node/return_wait.h"

namespace jettyfleet {
namespace {

// Returns the uncloned primitives that ran on the node at its baseline and belong to no application in the cluster
// description. Fence devices are omitted because they do no work on their node, and virtual IPs because the step
// `move_addresses` reports them.
std::set<std::string> PrimitivesMissingFromDescription(const NodeRun& run, const ClusterView& view,
                                                       const HostView& dc) {
  std::set<std::string> primitives;
  if (!run.audit_baseline.has_value()) return primitives;
  for (const v1::AuditBaseline::Place& place : run.audit_baseline->instances()) {
    if (place.node() == run.node && !place.cloned()) primitives.insert(place.resource());
  }
  for (const v1::InstanceFact& instance : dc.report.cluster().instances()) {
    if (absl::StartsWith(instance.agent(), "stonith:")) primitives.erase(PrimitiveOf(instance.resource()));
  }
  for (const v1::PrimitiveFact& primitive : dc.report.cib().primitives()) {
    if (!primitive.virtual_address().empty()) primitives.erase(primitive.id());
  }
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    for (const std::string& described : PrimitivesOf(dc.report.cluster(), resource)) primitives.erase(described);
  }
  return primitives;
}

std::set<std::string> NodesRunningPrimitive(const v1::ClusterFact& fact, const std::string& primitive) {
  std::set<std::string> nodes;
  for (const v1::InstanceFact& instance : fact.instances()) {
    if (PrimitiveOf(instance.resource()) != primitive || !instance.active() || instance.orphaned()) continue;
    nodes.insert(instance.nodes().begin(), instance.nodes().end());
  }
  return nodes;
}

// Records when each resource that the cluster description lacks has left the node, and where it has started since.
StepResult RecordMovesOfUndescribedResources(const NodeRun& run, StepContext* context) {
  StepResult all = StepResult::Done();
  for (const std::string& primitive : PrimitivesMissingFromDescription(run, context->view, *context->dc)) {
    const std::set<std::string> nodes = NodesRunningPrimitive(context->dc->report.cluster(), primitive);
    const Milestones& milestones = run.Other(primitive);
    if (!milestones.HasReached(v1::NODE_STEP_LEAVE)) {
      if (!nodes.contains(run.node))
        all.Merge(context->RecordResourceMilestone(primitive, run.node, v1::NODE_STEP_LEAVE));
    } else if (!milestones.HasReached(v1::NODE_STEP_CLUSTER_START) && !nodes.empty()) {
      all.Merge(context->RecordResourceMilestone(primitive, run.node, v1::NODE_STEP_CLUSTER_START, *nodes.begin()));
    }
  }
  return all;
}

std::vector<Application> OtherApplicationsOn(const NodeRun& run, const StepContext& context) {
  std::vector<Application> others = ApplicationsOn(context.op, context.view, run);
  std::erase_if(others, [](const Application& application) { return application.is_own; });
  return others;
}

StepResult RecordApplicationStart(const NodeRun& run, const Application& other, absl::Time since,
                                  StepContext* context) {
  const v1::ClusterFact& fact = context->dc->report.cluster();
  // An instance that was not seen to stop may still be stopping, unless the cluster is idle.
  const bool has_stopped = SeenOf(run, other).HasReached(v1::NODE_STEP_LEAVE) || fact.idle() == v1::ANSWER_YES;
  if (context->dc->fresh.cluster < since || !has_stopped) return StepResult::Done();
  const std::string spare = SpareNodeThatTookOver(other, run, fact, *context);
  if (spare.empty() && !StartedOn(fact, *other.resource).contains(run.node)) return StepResult::Done();
  return context->RecordResourceMilestone(other.resource->name(), run.node, v1::NODE_STEP_CLUSTER_START, spare);
}

bool IsSeenServingAfter(const HostView& host, const v1::ResourceDescription& resource, absl::Time since) {
  return host.fresh.units >= since && host.fresh.http >= since && UnitActive(host, resource) == v1::ANSWER_YES &&
         PortsBound(host, resource) == v1::ANSWER_YES && HttpHealthy(host, resource) == v1::ANSWER_YES;
}

StepResult RecordApplicationReturn(const NodeRun& run, const Application& other, absl::Time since,
                                   StepContext* context) {
  const HostView* const host = ConnectedNode(context->view, run.node);
  context->Ask(*context->dc, Reach::Fact::kCluster, kClusterPoll, since);
  if (host != nullptr) {
    context->Ask(*host, Reach::Fact::kUnits, kUnitPoll, since);
    context->Ask(*host, Reach::Fact::kHttp, kHttpPoll, since);
  }
  const Milestones& milestones = SeenOf(run, other);
  if (!milestones.HasReached(v1::NODE_STEP_CLUSTER_START)) return RecordApplicationStart(run, other, since, context);
  if (host == nullptr || !IsSeenServingAfter(*host, *other.resource, milestones.Reached(v1::NODE_STEP_CLUSTER_START))) {
    return StepResult::Done();
  }
  return context->RecordResourceMilestone(other.resource->name(), run.node, v1::NODE_STEP_HTTP_READY);
}

}  // namespace

StepResult AwaitOtherApplicationsStop(const NodeRun& run, absl::Time since, StepContext* context) {
  if (!context->op.policy.empties_node) return StepResult::Done();
  const HostView* const host = ConnectedNode(context->view, run.node);
  if (context->dc == nullptr || host == nullptr || context->dc->fresh.cluster < since || host->fresh.units < since) {
    return StepResult::Waiting("reports from the DC and from the node");
  }
  StepResult all = StepResult::Done();
  for (const Application& other : OtherApplicationsOn(run, *context)) {
    const bool has_stopped = UnitActive(*host, *other.resource) == v1::ANSWER_NO &&
                             !HoldsInstance(context->dc->report.cluster(), *other.resource, run.node);
    if (has_stopped && !SeenOf(run, other).HasReached(v1::NODE_STEP_LEAVE)) {
      all.Merge(context->RecordResourceMilestone(other.resource->name(), run.node, v1::NODE_STEP_LEAVE));
    }
  }
  all.Merge(RecordMovesOfUndescribedResources(run, context));
  const std::string remaining = StillThere(context->op, context->view, run);
  all.Merge(StepResult::DoneIf(remaining.empty(), absl::StrCat(remaining, " to leave the node")));
  return all;
}

StepResult RecordOtherApplicationsReturn(const NodeRun& run, absl::Time since, StepContext* context) {
  StepResult all = StepResult::Done();
  if (!context->op.policy.empties_node || context->dc == nullptr) return all;
  if (context->dc->fresh.cluster >= since) all.Merge(RecordMovesOfUndescribedResources(run, context));
  for (const Application& other : OtherApplicationsOn(run, *context)) {
    if (!ServesAgain(run, other)) all.Merge(RecordApplicationReturn(run, other, since, context));
  }
  return all;
}

bool OtherApplicationsServe(const NodeRun& run, const StepContext& context) {
  return absl::c_all_of(OtherApplicationsOn(run, context),
                        [&run](const Application& other) { return ServesAgain(run, other); });
}

std::string SpareNodeThatTookOver(const Application& application, const NodeRun& run, const v1::ClusterFact& fact,
                                  const StepContext& context) {
  if (context.op.spec.return_policy() != v1::RETURN_POLICY_STAY || fact.idle() != v1::ANSWER_YES) return "";
  const std::set<std::string> started = StartedOn(fact, *application.resource);
  if (started.size() != application.holders.size() || HoldsInstance(fact, *application.resource, run.node)) return "";
  const std::set<std::string> before = HoldersBefore(context.op, run, application);
  const int clone_max = application.resource->clone_max() > 0 ? application.resource->clone_max() : fact.nodes_size();
  const bool are_all_started = std::ssize(started) >= clone_max;
  for (const std::string& node : started) {
    // A node that was away at the start gets an instance of its own if the clone has one for it.
    const bool has_own_instance = absl::c_linear_search(context.op.absent_nodes, node) && !are_all_started;
    if (!before.contains(node) && !has_own_instance) return node;
  }
  return "";
}

}  // namespace jettyfleet
