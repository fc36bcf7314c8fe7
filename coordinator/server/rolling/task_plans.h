// What nodes say beforehand of a rollout: what a maintenance task would do there, what a configuration would
// change, and what a tree would leave behind.
#ifndef JETTYFLEET_COORDINATOR_SERVER_ROLLING_TASK_PLANS_H_
#define JETTYFLEET_COORDINATOR_SERVER_ROLLING_TASK_PLANS_H_

#include <functional>
#include <string>

#include "coordinator/fleet/view.h"
#include "coordinator/server/agent/agents.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Says in `response` that the nodes were not asked. Their answers need programs to run, which is only for somebody who
// may start the rollout.
void MarkNotTried(bool compare_archives, v1::PlanRolloutResponse* response);

// Both ask all nodes of `response` at once and put their answers there, or why there is none. `done` is called once, on
// the core; `response` lives until then. `id` is this question's, for the actions.
void AskTaskPlans(Agents& agents, const ClusterView& view, const std::string& id, v1::PlanRolloutResponse* response,
                  std::function<void()> done);
// The contents are held for the cluster meanwhile. Files and trees are left out unless `compare_archives` is set.
void AskForChanges(Agents& agents, const ClusterView& view, const std::string& id, bool compare_archives,
                   v1::PlanRolloutResponse* response, std::function<void()> done);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_ROLLING_TASK_PLANS_H_
