// How far a node is with the task that a rollout has it do. Pure.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_MODEL_NODE_TASK_H_
#define JETTYFLEET_COORDINATOR_ROLLING_MODEL_NODE_TASK_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/fleet/view.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/observation.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// What the node told of this operation's task last, connected or not; nullptr: nothing.
const v1::MaintenanceFact* FindTask(const Operation& operation, const ClusterView& view, const std::string& node);

// When the node's program had said what it would do; InfinitePast: it has not been asked. What is judged before the
// node leaves is looked at from then on.
absl::Time TaskPlannedAt(const Operation& operation, const std::string& node);

// Its agent was told to begin, and may have.
bool TaskBegan(const Operation& operation, const std::string& node);
// YES: it began, and the node comes back by itself when it has ended. UNSPECIFIED: its host has still to tell.
v1::Answer IsUnderTask(const Operation& operation, const ClusterView& view, const std::string& node);

// When the program has to have ended and the host to be back; InfiniteFuture: it has not begun.
absl::Time TaskDeadline(const Operation& operation, const std::string& node);

// Adds a node's task to its report: how far it is, for how long clients were kept from the node, and whether it
// serves.
void ReportTask(const Operation& operation, const NodeVisit& visit, const ClusterView& view, v1::NodeReport* report);
// Brings an ended operation's report up to date: a task, and the node's return, may have outlasted it.
void ReportTasksNow(const ClusterView& view, v1::OperationReport* report);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_MODEL_NODE_TASK_H_
