// Sums up an operation in the few lines that everybody reads. They have all that went wrong for clients.
#ifndef JETTYFLEET_COMMON_RENDER_CLOSING_LINES_H_
#define JETTYFLEET_COMMON_RENDER_CLOSING_LINES_H_

#include <string>
#include <vector>

#include "absl/time/time.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Returns a line on the real requests that the change has answered, and one for each kind of harm, with its remedy.
std::vector<std::string> ClientImpactLines(const v1::OperationReport& report);

// Returns how the operation has ended or why it has paused, what its clients got, and what is left to do.
std::string RenderClosingLines(const v1::OperationReport& report, absl::Time now, bool colour);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_RENDER_CLOSING_LINES_H_
