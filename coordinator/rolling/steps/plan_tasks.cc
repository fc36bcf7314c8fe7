#include "coordinator/rolling/steps/plan_tasks.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "coordinator/rolling/node/task_plan.h"

namespace jettyfleet {
namespace {

std::vector<std::string> ProblemsInTaskPlans(const std::vector<const IssuedAction*>& plans) {
  std::vector<std::string> objections;
  std::map<std::string, std::vector<std::string>> nodes_by_unavailable_source;
  for (const IssuedAction* const plan : plans) {
    if (!plan->Answered(v1::ActionResult::OUTCOME_DONE)) objections.push_back(DescribeTaskRefusal(*plan));
    for (const std::string& source : plan->result.task_plan().unavailable()) {
      nodes_by_unavailable_source[source].push_back(plan->node);
    }
  }
  for (const auto& [source, nodes] : nodes_by_unavailable_source) {
    if (nodes.size() == plans.size()) continue;
    objections.push_back(absl::StrCat(source, " is unavailable on ", absl::StrJoin(nodes, ", "),
                                      " only, so the nodes would end up with different versions"));
  }
  return objections;
}

StepResult CheckTaskPlansOfAllNodes(StepContext* context) {
  const Operation& operation = context->op;
  // The step is over once the first node has begun. From then on, the step `check_task` checks each node's plan in its
  // turn.
  if (!operation.visits.empty()) return StepResult::Done();
  const absl::Time since = std::max(operation.began_at, operation.resumed_at);
  StepResult all = StepResult::Done();
  std::vector<const IssuedAction*> plans;
  for (const std::string& node : operation.nodes) {
    all.Merge(FetchTaskPlan(node, since, context, &plans.emplace_back()));
    if (all.failed()) break;
  }
  if (!all.done())
    return std::move(all).WithNode("").WithProgress(plans.size() - absl::c_count(plans, nullptr), plans.size(),
                                                    "nodes");
  const std::vector<std::string> objections = ProblemsInTaskPlans(plans);
  if (objections.empty()) return StepResult::Done();
  return StepResult::Failed(v1::RESULT_CODE_TASK_CANNOT_RUN, absl::StrJoin(objections, "; "));
}

}  // namespace

const OperationStep kPlanTasksStep = {
    .name = "plan tasks",
    .run = CheckTaskPlansOfAllNodes,
};

}  // namespace jettyfleet
