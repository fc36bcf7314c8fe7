// Asks a node's maintenance task, such as `os-update`, what it would do. The answer is called the task's plan.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_NODE_TASK_PLAN_H_
#define JETTYFLEET_COORDINATOR_ROLLING_NODE_TASK_PLAN_H_

#include <string>

#include "absl/time/time.h"
#include "coordinator/hold/act_book.h"
#include "coordinator/hold/step_result.h"
#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

// Asks `node` what its maintenance task would do. Returns Done, and points `plan` to the answered action, once there is
// an answer from at most 15 minutes before `since`. Fails at a deadline that counts from `since`.
StepResult FetchTaskPlan(const std::string& node, absl::Time since, StepContext* context, const IssuedAction** plan);

// Returns the message "task T cannot run on NODE: WHY" for a request for a task's plan that did not succeed.
std::string DescribeTaskRefusal(const IssuedAction& plan);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_NODE_TASK_PLAN_H_
