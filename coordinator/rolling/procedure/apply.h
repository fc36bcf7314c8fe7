// Builds an Operation from its journal records. Nothing else changes one, so it is the same after a restart as before.
#ifndef JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_APPLY_H_
#define JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_APPLY_H_

#include "absl/status/status.h"
#include "coordinator/rolling/model/operation.h"
#include "proto/journal.pb.h"

namespace jettyfleet {

// Adds one record to `operation`. The first has to be OperationBegan. Returns InvalidArgument, and changes nothing, if
// the record contradicts the earlier ones, such as the answer to an unknown action or a record after the end.
absl::Status Apply(const v1::JournalRecord& record, Operation* operation);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_ROLLING_PROCEDURE_APPLY_H_
