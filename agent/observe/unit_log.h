// Picks the lines that explain a failure out of a unit's log.
#ifndef JETTYFLEET_AGENT_OBSERVE_UNIT_LOG_H_
#define JETTYFLEET_AGENT_OBSERVE_UNIT_LOG_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Returns the last ten lines of `log`, shortened, with secrets masked and without Java's stack frames. If the log has a
// stack trace, the last one's exception and its last "Caused by" are among them, however much follows. systemd's own
// remarks about `unit` are left out, unless there is nothing else.
std::vector<std::string> ExplainingLogLines(absl::string_view log, const std::string& unit);

// Adds the contexts whose start has failed according to `log` to `unit`, and removes those that Jetty has deployed
// successfully since. `log` is the end of the log of the unit's current run, and may repeat lines of an earlier call.
// The number of contexts and their texts are bounded, and secrets are masked.
void UpdateFailedContexts(absl::string_view log, v1::UnitFact* unit);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_UNIT_LOG_H_
