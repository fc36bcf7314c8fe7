// Declares `jettyfleet setup`, which takes a Pacemaker cluster from the packages to a description.
#ifndef JETTYFLEET_CLIENT_SETUP_SETUP_COMMAND_H_
#define JETTYFLEET_CLIENT_SETUP_SETUP_COMMAND_H_

#include <string>
#include <vector>

#include "client/session.h"

namespace jettyfleet {

struct SetupArguments {
  std::string cluster;
  std::vector<std::string> nodes;
  std::vector<std::string> balancers;
  std::string url;
  std::string packages = ".";
  std::string out = "cluster.yaml";
  bool only_prints = false;
};

// The session is not open yet, because the operator's certificate may not exist.
ExitCode RunSetup(Session& session, const SetupArguments& arguments);

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_SETUP_SETUP_COMMAND_H_
