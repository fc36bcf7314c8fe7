// Builds the shell commands that `jettyfleet setup` runs or prints. Everything here is pure.
#ifndef JETTYFLEET_CLIENT_SETUP_SETUP_STEPS_H_
#define JETTYFLEET_CLIENT_SETUP_SETUP_STEPS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace jettyfleet {

struct SetupHost {
  // ssh gets this, which may have USER@ before the name.
  std::string destination;
  std::string name;
  bool is_node = false;
  bool is_balancer = false;
};

// A path is empty if there is no such file. A package without files comes from the host's own repositories.
struct PackageFiles {
  std::string name;
  std::string deb;
  std::string rpm;
};

struct SetupSite {
  std::string cluster;
  std::vector<SetupHost> hosts;
  // The other hosts reach the coordinator at this HOST:PORT, or at one of several.
  std::string coordinator;
  // This is the path or name of the client itself.
  std::string program = "jettyfleet";
  std::string own_host;
  std::string operator_name;
  // The operator's certificate is put into this directory.
  std::string certs;
  // Commands on the coordinator's host need sudo unless the operator is root.
  bool is_root = true;
  PackageFiles coordinator_package;
  PackageFiles agent_package;
};

// Each step leaves what is already in place, so it can be repeated.
struct SetupStep {
  // This says what holds once the step has succeeded, such as "agent installed".
  std::string result;
  // This says what the step does, for the message if it fails.
  std::string action;
  std::string command;
  // This command runs if the step has failed, and prints what to do. It may be empty.
  std::string diagnosis;
};

// A host may be both a node and a load balancer. Returns InvalidArgument for a name that no certificate can have.
absl::StatusOr<std::vector<SetupHost>> ParseSetupHosts(const std::string& cluster,
                                                       const std::vector<std::string>& nodes,
                                                       const std::vector<std::string>& balancers);

std::vector<SetupStep> CoordinatorSteps(const SetupSite& site);
std::vector<SetupStep> AgentSteps(const SetupSite& site, const SetupHost& host);

// Returns a command that prints the line which opens the coordinator's port, if this host's firewall seems to block it.
std::string FirewallAdviceCommand(const SetupSite& site);

// Returns a command that fails if the host cannot resolve `name`.
std::string MayKnowNameCommand(const SetupHost& host, const std::string& name);

// The command fails if a requirement is missing, and prints what to do.
SetupStep DoctorStep(const SetupHost& host);

// Lets deployments replace the tree at `path`, which agents allow only if root has said so on the node.
SetupStep AllowTreeStep(const SetupHost& host, const std::string& path);

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_SETUP_SETUP_STEPS_H_
