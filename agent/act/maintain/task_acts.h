// Actions about maintenance tasks: the beginning of one, and the question what it would do.
#ifndef JETTYFLEET_AGENT_ACT_MAINTAIN_TASK_ACTS_H_
#define JETTYFLEET_AGENT_ACT_MAINTAIN_TASK_ACTS_H_

#include <string>

#include "agent/act/cib/cib.h"
#include "agent/act/task.h"
#include "agent/act/tools.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// DONE: the operation may have this node leave the cluster now. REFUSED: it does not hold the cluster's lock, the node
// is not in standby by a lease of it, or the cluster has no quorum or does not run here.
Task<v1::ActionResult> CheckMayLeave(Cib& cib, std::string node, std::string operation_id);

// What this host would refuse a reboot for, and what to do about it; empty: nothing.
Task<std::string> WhyNoReboot(Tools& tools);

// Fields are checked. Refused where another task is under way here, its program is not as it has to be, the operation
// may not have this node leave.
Task<v1::ActionResult> MaintainNode(Cib& cib, std::string state_dir, std::string node, std::string operation_id,
                                    v1::MaintainNode act);

// This action stops nothing, so it needs neither quorum nor a lock. The agent refuses it while another task runs.
v1::ActionResult RestoreNodeOut(const std::string& state_dir, const std::string& node, const std::string& operation_id,
                                const v1::RestoreNodeOut& act);

// Refused where nobody has this host out by hand in that operation. It needs neither quorum nor a lock.
Task<v1::ActionResult> ReturnNode(Tools& tools, std::string state_dir, std::string operation_id);

// Reads the answer of a task's program to `plan`. If the answer is too long, the last line says how much is missing.
v1::TaskPlan ParseTaskPlan(const CommandResult& asked);

// `maintainer`: the path of jettyfleet-maintain. The program runs in a unit of its own, as the task will: the agent's
// restrictions would show it another host. Refused, with the program's last words, where it cannot say what it would
// do; also where a reboot is to follow and the host would refuse it.
Task<v1::ActionResult> PlanTask(Tools& tools, std::string maintainer, std::string state_dir, v1::PlanTask act);

// Lists the programs in `directory` that have the name of a task.
v1::ActionResult ListInstalledTasks(const std::string& directory);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_MAINTAIN_TASK_ACTS_H_
