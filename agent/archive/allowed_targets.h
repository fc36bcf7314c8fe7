// Where a coordinator may put archives on this node.
#ifndef JETTYFLEET_AGENT_ARCHIVE_ALLOWED_TARGETS_H_
#define JETTYFLEET_AGENT_ARCHIVE_ALLOWED_TARGETS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "agent/archive/release_part.h"
#include "agent/inspect/unit/unit_state.h"
#include "proto/action.pb.h"

namespace jettyfleet {

// Returns FailedPrecondition, with the line of agent.conf that would allow the target, unless one of these holds:
// - It is at or below a path of `archives_below`, which comes from agent.conf.
// - It is a WAR or jar below the base that the unit's settings give the application, or the unit's command names it.
// - It is a WAR for which an earlier rollout has staged archives.
// - It is a WAR that is there already, and either the running Jetty deploys from that folder or the target is older
// than
//   this restriction. Neither the process nor the coordinator is trusted enough to have root create a file.
// A tree or any other file may hold programs that root runs, so only agent.conf can allow it.
// Returns the error of `unit` if the answer depends on a unit that could not be read.
absl::Status CheckTargetAllowed(const v1::StageArchive& act, const absl::StatusOr<UnitState>& unit,
                                const StagerPlaces& places);

// Returns true if `path` is one of `folders` or lies below one. Only links that root alone can replace are resolved.
bool IsInFolders(const std::string& path, const std::vector<std::string>& folders);

// Returns the end of a refusal, which says how agent.conf allows `path`.
std::string HowToAllow(const std::string& path);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_ALLOWED_TARGETS_H_
