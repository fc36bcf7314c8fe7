// Declares the everyday commands that change a cluster, which are made of the calls behind `archive` and `rollout`.
#ifndef JETTYFLEET_CLIENT_DEPLOY_DEPLOY_COMMANDS_H_
#define JETTYFLEET_CLIENT_DEPLOY_DEPLOY_COMMANDS_H_

#include <string>

#include "client/command/commands.h"

namespace jettyfleet {

// These options come on top of those that `archive push` and `rollout start` have.
struct DeployArguments {
  std::string junit;
  // This is the VERSION or NAME:VERSION that `rollback` returns to.
  std::string to;
  bool continues = false;
  bool despite_blackout = false;
  absl::Duration wait = absl::Minutes(15);
};

// Returns kExitYes if the release is deployed, was deployed already, or has paused after its canaries.
ExitCode RunDeploy(Session& session, const Arguments& arguments, const DeployArguments& deploy);

// Aborts a deployment that is under way, and then goes back.
ExitCode RunRollback(Session& session, const Arguments& arguments, const DeployArguments& deploy);

// These two return kExitYes if every node is done, or the operation has paused after its canaries.
ExitCode RunPatch(Session& session, const Arguments& arguments, const DeployArguments& deploy);
ExitCode RunRestart(Session& session, const Arguments& arguments, const DeployArguments& deploy);

// Follows any drill or rollout, and ends as the everyday command that starts it would.
ExitCode RunWatch(Session& session, const Arguments& arguments);

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_DEPLOY_DEPLOY_COMMANDS_H_
