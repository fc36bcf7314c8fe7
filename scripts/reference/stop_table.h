// Writes the table of stops in docs/reference/rules.md from the rows of common/stop_rules.cc.
#ifndef JETTYFLEET_SCRIPTS_REFERENCE_STOP_TABLE_H_
#define JETTYFLEET_SCRIPTS_REFERENCE_STOP_TABLE_H_

#include <string>

namespace jettyfleet {

// Returns the table in Markdown, with a newline after its last row.
std::string StopTable();

}  // namespace jettyfleet

#endif  // JETTYFLEET_SCRIPTS_REFERENCE_STOP_TABLE_H_
