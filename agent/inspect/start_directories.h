// Keeps marker files out of the directories that Jetty lists at its start. It exits if a file disappears meanwhile.
#ifndef JETTYFLEET_AGENT_INSPECT_START_DIRECTORIES_H_
#define JETTYFLEET_AGENT_INSPECT_START_DIRECTORIES_H_

#include <string>

#include "proto/inspection.pb.h"

namespace jettyfleet {

// Returns true if `directory` is one of these for the Jetty in `base`, and is on this host's own disk. It needs no
// marker then: another host could reach it only through a mount, and this host would see that host's marker in it.
bool IsOwnStartDirectory(const v1::PathFact& directory, const std::string& base);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_INSPECT_START_DIRECTORIES_H_
