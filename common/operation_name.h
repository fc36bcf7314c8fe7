// What an operation's id says of it: its kind, and the commands that follow it and end it.
#ifndef JETTYFLEET_COMMON_OPERATION_NAME_H_
#define JETTYFLEET_COMMON_OPERATION_NAME_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jettyfleet {

// A drill or rollout through many clusters, each of which has its own.
bool IsThroughFleet(absl::string_view id);

// This is the author of the rollouts that bring a single node up to date. They are not deployments.
inline constexpr char kAutomaticRepairAuthor[] = "jettyfleet";

// Returns true for the id of a `route` command.
bool IsRouteChange(absl::string_view id);

// "drill", "rollout", "apply", "route change", "restore", "recovery"; "operation" for what this program does not know.
absl::string_view OperationKindOf(absl::string_view id);

// "jettyfleet watch ID"; of what has no picture of its own, the events of its cluster (empty: of all).
std::string FollowCommand(absl::string_view cluster, absl::string_view id);

// "jettyfleet abort ID --why REASON".
std::string AbortCommand(absl::string_view id);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_OPERATION_NAME_H_
