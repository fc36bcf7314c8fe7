// Lists drills and rollouts.
#ifndef JETTYFLEET_COORDINATOR_PAGE_OPERATIONS_TABLE_H_
#define JETTYFLEET_COORDINATOR_PAGE_OPERATIONS_TABLE_H_

#include <cstddef>

#include "absl/time/time.h"
#include "common/render/text.h"
#include "proto/fleet.pb.h"

namespace jettyfleet {

// Returns at most `max_rows` rows, the newest first. A deployment that did not pass shares one row with its rollbacks.
Table OperationsTable(const v1::ListOperationsResponse& operations, std::size_t max_rows, absl::Time now);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PAGE_OPERATIONS_TABLE_H_
