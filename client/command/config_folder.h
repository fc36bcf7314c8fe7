// Writes the files of `route render --out`.
#ifndef JETTYFLEET_CLIENT_COMMAND_CONFIG_FOLDER_H_
#define JETTYFLEET_CLIENT_COMMAND_CONFIG_FOLDER_H_

#include <ostream>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "common/render/config_files.h"

namespace jettyfleet {

// Replaces each file in one step, and prints a line for it. Nothing is written if a driver has marked a server as out
// of service in one of the files.
absl::Status WriteConfigFiles(const std::vector<ConfigFile>& files, const std::string& folder, std::ostream& out);

}  // namespace jettyfleet

#endif  // JETTYFLEET_CLIENT_COMMAND_CONFIG_FOLDER_H_
