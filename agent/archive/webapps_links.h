// Finds the applications that Jetty names after the directory that a link leads to.
#ifndef JETTYFLEET_AGENT_ARCHIVE_WEBAPPS_LINKS_H_
#define JETTYFLEET_AGENT_ARCHIVE_WEBAPPS_LINKS_H_

#include <string>
#include <vector>

#include "agent/inspect/unit/unit_state.h"

namespace jettyfleet {

// Jetty resolves a link in webapps before it derives the context path from its name, and each tree has a name of its
// own. Returns a warning for each such link that is the link `target` or leads to it, and has no context file.
std::vector<std::string> WarnOfChangingUrls(const UnitState& unit, const std::string& target);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ARCHIVE_WEBAPPS_LINKS_H_
