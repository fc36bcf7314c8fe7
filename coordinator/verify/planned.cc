#include "coordinator/verify/planned.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/membership.h"
#include "coordinator/fleet/quarantine.h"
#include "coordinator/plan/planner.h"
#include "coordinator/verify/judge.h"

namespace jettyfleet {
namespace {

// Returns true if the resource has too few instances, and only absent nodes lack one.
bool DoOnlyAbsentNodesLackInstance(const ClusterView& view, const std::string& name,
                                   const std::map<std::string, Absence>& absent) {
  const HostView* const dc = DcView(view);
  const v1::ResourceDescription* const resource = FindResource(view, name);
  if (dc == nullptr || resource == nullptr) return false;
  std::set<std::string> lacking = AllowedNodes(view.description, *resource, view);
  for (const std::string& node : StartedOn(dc->report.cluster(), *resource)) lacking.erase(node);
  return !lacking.empty() &&
         absl::c_all_of(lacking, [&absent](const std::string& node) { return absent.contains(node); });
}

// The last to end counts.
void Add(const std::string& node, const std::string& operation, absl::Time until, absl::Time now,
         std::map<std::string, Absence>* absent) {
  if (node.empty() || until <= now) return;
  Absence& absence = (*absent)[node];
  if (until < absence.until) return;
  absence.until = until;
  if (!operation.empty()) absence.operation = operation;
}

}  // namespace

std::map<std::string, Absence> PlannedAbsences(const ClusterView& view, absl::Time now) {
  std::map<std::string, Absence> absent;
  const HostView* const dc = DcView(view);
  const v1::CibEntryFact* const lock = dc == nullptr ? nullptr : FindLock(*dc);
  const std::string holder = lock == nullptr ? "" : lock->operation_id();
  // Each operation has the lock until it ends; without a DC nobody can tell.
  std::set<std::string> outlived;
  for (const auto& [name, host] : view.nodes) {
    const v1::MaintenanceFact& task = host.report.maintenance();
    if (task.operation_id().empty()) continue;
    if (IsOutByHand(task)) {
      Add(name, task.operation_id(), FromProto(task.due_at()), now, &absent);
      continue;
    }
    if (dc != nullptr && task.operation_id() != holder) outlived.insert(task.operation_id());
    if (task.phase() == v1::MaintenanceFact::PHASE_OVER || outlived.contains(task.operation_id())) continue;
    // An agent whose host boots, or whose own package is updated, is away: its last word counts until the limit.
    Add(name, task.operation_id(), task.has_due_at() ? FromProto(task.due_at()) : absl::InfiniteFuture(), now, &absent);
  }
  for (const auto& [host, balancer] : view.load_balancers) {
    for (const v1::LeaseFact& lease : balancer.report.leases()) {
      if (lease.kind() != "lb-server" || outlived.contains(lease.operation_id())) continue;
      if (QuarantineOfLease(view, host, lease) != nullptr) continue;
      Add(NodeOfServer(view.description, host, lease.target()), lease.operation_id(), FromProto(lease.ends_at()), now,
          &absent);
    }
  }
  // The node of a running operation has no lease during a fault, or just after its return.
  for (const auto& [node, operation] : view.nodes_in_operation)
    absent.try_emplace(node, Absence{operation, absl::InfiniteFuture()});
  for (const v1::QuarantinedNode& quarantine : view.quarantined) {
    if (!HasFailed(quarantine)) Add(quarantine.node(), "", FromProto(quarantine.returns_by()), now, &absent);
    for (const v1::Deployment& deployment : view.deployments) {
      const bool is_being_rolled_back = deployment.resource() == quarantine.resource() &&
                                        deployment.rollback().state() == v1::OPERATION_STATE_RUNNING;
      if (is_being_rolled_back)
        absent.try_emplace(quarantine.node(), Absence{deployment.rollback().id(), absl::InfiniteFuture()});
    }
  }
  if (dc == nullptr) return absent;
  for (const v1::CibEntryFact& entry : dc->report.cib().ours()) {
    if (entry.kind() != v1::CibEntryFact::KIND_LOCK && !view.quarantine_bans.contains(entry.id()))
      Add(entry.node(), holder, FromProto(entry.ends_at()), now, &absent);
  }
  return absent;
}

bool IsPlanned(const ClusterView& view, const v1::VerifyFinding& finding,
               const std::map<std::string, Absence>& absent) {
  switch (finding.kind()) {
    case v1::VerifyFinding::KIND_HOST:
      return absl::c_any_of(finding.hosts(), [&absent](const std::string& host) { return absent.contains(host); });
    case v1::VerifyFinding::KIND_INSTANCE_COUNT:
      return DoOnlyAbsentNodesLackInstance(view, finding.resource(), absent);
    case v1::VerifyFinding::KIND_FAILED_ACTION:
      return view.nodes_in_operation.contains(finding.hosts(0));
    default:
      return false;
  }
}

std::string UnplannedTroubleOf(const ClusterView& view, absl::Time now) {
  const std::map<std::string, Absence> absent = PlannedAbsences(view, now);
  for (const v1::VerifyFinding& finding : JudgeCluster(view, absl::InfinitePast())) {
    if (finding.passed() == v1::ANSWER_YES || IsPlanned(view, finding, absent)) continue;
    return absl::StrCat(finding.subject(), ": ", finding.detail());
  }
  return "";
}

}  // namespace jettyfleet
