#include "tests/simulation/sim_changes.h"

#include <algorithm>

#include "coordinator/change/apply_run.h"
#include "coordinator/change/end_all_run.h"
#include "coordinator/change/route_runs.h"
#include "coordinator/change/shift_run.h"

namespace jettyfleet {
namespace {

constexpr int kWantedInstances = 2;
constexpr int kWantedMonitor = 15;  // seconds
constexpr absl::Duration kDrainLease = absl::Minutes(5);

// `restore` also ends well where it names what it could not undo.
bool SaysAllIsUndone(const v1::RestoreResponse& restored) {
  return std::all_of(restored.items().begin(), restored.items().end(),
                     [](const v1::RestoreItem& item) { return item.undone() == v1::ANSWER_YES; });
}

}  // namespace

const char* NameOf(SimChange change) {
  switch (change) {
    case SimChange::kApply:
      return "Apply";
    case SimChange::kDrain:
      return "Drain";
    case SimChange::kShift:
      return "Shift";
    case SimChange::kRestore:
      return "Restore";
    case SimChange::kReconcile:
      return "Reconcile";
    case SimChange::kEndAll:
      return "EndAll";
    case SimChange::kReport:
      return "Report";
  }
  return "";
}

bool FollowsADrain(SimChange change) {
  return change != SimChange::kApply && change != SimChange::kDrain && change != SimChange::kReport;
}

void DescribeForChanges(v1::ClusterDescription* description) {
  v1::ResourceDescription* const resource = description->mutable_resources(0);
  resource->set_clone_max(kWantedInstances);
  resource->set_clone_node_max(1);
  resource->mutable_monitor_interval()->set_seconds(kWantedMonitor);
  resource->mutable_parallel_safe()->set_by("operator test");
  resource->mutable_sessions()->set_affinity(v1::SessionsDescription::AFFINITY_NONE);
  description->mutable_traffic()->set_counter_pattern("count=([0-9]+)");
}

std::unique_ptr<ChangeRun> MakeRun(SimChange change, const v1::ClusterDescription& description,
                                   v1::RestoreResponse* restored) {
  switch (change) {
    case SimChange::kApply:
      return std::make_unique<ApplyRun>(ApplyOrder{description, /*allow_disruption=*/true});
    case SimChange::kDrain:
      return std::make_unique<DrainRun>(DrainOrder{kSimChangedNode, kDrainLease, absl::Seconds(10), {}});
    case SimChange::kShift:
      return std::make_unique<ShiftRun>(ShiftOrder{{kSimChangedNode}, {25, 100}, absl::Seconds(5), 0});
    case SimChange::kRestore:
      return std::make_unique<RestoreRun>(kSimChangedNode, RestoreRun::Share::kWhole);
    case SimChange::kReconcile:
      return std::make_unique<ReconcileRun>(/*take_over=*/false);
    case SimChange::kEndAll:
      return std::make_unique<EndAllRun>(/*take_over=*/false, restored);
    case SimChange::kReport: {
      RouteStep tell{"node-01", "the instance has failed"};
      tell.action.mutable_fail_instance()->set_resource(kSimResource);
      tell.action.mutable_fail_instance()->set_node(kSimChangedNode);
      return std::make_unique<ActionList>(std::vector<RouteStep>{tell});
    }
  }
  return nullptr;
}

std::vector<std::string> LeftUndone(SimChange change, const SimCluster& cluster, const SimBalancers& balancers,
                                    bool lock_given_up, const v1::RestoreResponse& restored) {
  std::vector<std::string> undone;
  switch (change) {
    case SimChange::kApply:
      if (cluster.clone_max() != kWantedInstances) undone.push_back("as many instances as before");
      if (cluster.monitor_seconds != kWantedMonitor) undone.push_back("the monitor is as before");
      if (!lock_given_up && !cluster.InForce().empty()) undone.push_back("the lock is still held");
      break;
    case SimChange::kDrain:
    case SimChange::kReconcile:
      for (const SimBackend* const backend : balancers.BackendsOf()) {
        if (backend->IsReady(kSimChangedNode)) undone.push_back("the node is in service");
      }
      break;
    case SimChange::kShift:
    case SimChange::kRestore:
      if (!balancers.InRotationEverywhere(kSimChangedNode)) undone.push_back("the node is out of service");
      if (balancers.HasWeights()) undone.push_back("the node has less than its share");
      break;
    case SimChange::kEndAll:
      for (const SimBackend* const backend : balancers.BackendsOf()) {
        if (SaysAllIsUndone(restored) && !backend->leases().empty()) undone.push_back("the node is still held out");
      }
      break;
    case SimChange::kReport:
      if (cluster.nodes().at(kSimChangedNode).fail_count == 0) undone.push_back("Pacemaker knows of no failure");
      break;
  }
  return undone;
}

}  // namespace jettyfleet
