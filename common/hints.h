// Builds the commands that messages, reports and pages recommend. They are the everyday commands wherever one can do
// the job, and this is the only place that falls back to `rollout`.
#ifndef JETTYFLEET_COMMON_HINTS_H_
#define JETTYFLEET_COMMON_HINTS_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// A hint in a report or a notification may be followed days later, and must not act on another deployment then.
enum class HintUse { kNow, kLater };

std::string ReportCommand(absl::string_view id);

// Returns the command that continues the paused rollout.
std::string ContinueCommand(const v1::DrillSpec& spec, absl::string_view id, HintUse use);
// This one continues whichever deployment is paused on the cluster.
std::string ContinueDeploymentCommand(absl::string_view cluster);
// This one is for rollouts through many clusters, and for operations of which only the id is known.
std::string ResumeByIdCommand(absl::string_view id);

// Returns the command that stops and undoes the latest deployment. `resource` is empty if the cluster has only one.
std::string RollbackCommand(absl::string_view cluster, absl::string_view resource);
std::string RollbackByIdCommand(absl::string_view id);

// Returns the command that stops a running operation without putting an unwanted release into service. It is empty for
// a rollback, which should run to its end.
std::string StopCommand(const v1::DrillSpec& spec, absl::string_view id);

// Each of `archives` is a NAME:VERSION in the coordinator's store.
std::string DeployCommand(absl::string_view cluster, const std::vector<std::string>& archives);
std::string RestartCommand(absl::string_view cluster, absl::string_view resource, absl::string_view node);
std::string PatchCommand(absl::string_view cluster, absl::string_view task, v1::RebootPolicy reboot,
                         const std::vector<std::string>& nodes);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_HINTS_H_
