// Has one row for each result code with which an operation can stop. The engine decides the consequence of a stop from
// its row, and the manual's table of stops is generated from the rows.
#ifndef JETTYFLEET_COMMON_STOP_RULES_H_
#define JETTYFLEET_COMMON_STOP_RULES_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "proto/codes.pb.h"
#include "proto/journal.pb.h"
#include "proto/rollout.pb.h"

namespace jettyfleet {

struct StopRule {
  // This says what has to be observed for `blame` to apply. Without it, the environment is blamed.
  enum class Evidence {
    kNoneNeeded,
    // The stop names a changed node that has failed before it got clients.
    kFailedTest,
    // The stop names a changed node, and that node is still seen to fail.
    kNodeSeenFailing,
    // Changed nodes have failed while they had clients.
    kFailureWithClients,
  };
  enum class End {
    kAsRequested,
    // A rollback is replaced by a pause, even if it was asked for.
    kNeverRollsBack,
    kAborted,
    // The operation is aborted if it has changed a node's release, because a rollback would meet the same fault.
    kAbortedOnceChanged,
  };

  v1::ResultCode code;
  // Earlier versions record only this category of the code.
  v1::StopRequested::Cause cause;
  v1::Blame blame = v1::BLAME_ENVIRONMENT;
  Evidence evidence = Evidence::kNoneNeeded;
  End end = End::kAsRequested;
  // A failure of the entire site, such as that of its database, can lead to this stop.
  bool may_follow_from_site_problem = false;
  // These two are Markdown for docs/reference/rules.md. They are empty for the gate's codes, which have a table of
  // their own there.
  absl::string_view meaning;
  absl::string_view advice;
};

// For each cause, the first row has the least specific code.
absl::Span<const StopRule> StopRules();

// Returns a row that blames the environment if `code` is unknown, as in a record of a later version.
const StopRule& StopRuleOf(v1::ResultCode code);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_STOP_RULES_H_
