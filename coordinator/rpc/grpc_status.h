// Answers of gRPC: how long one may be, and the one place where our statuses become gRPC's.
#ifndef JETTYFLEET_COORDINATOR_RPC_GRPC_STATUS_H_
#define JETTYFLEET_COORDINATOR_RPC_GRPC_STATUS_H_

#include <grpcpp/support/status.h>

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "common/result_codes.h"

namespace jettyfleet {

// Both count their codes alike (canonical codes).
inline grpc::Status ToGrpc(const absl::Status& status) {
  return grpc::Status(static_cast<grpc::StatusCode>(status.code()), std::string(status.message()),
                      RefusalCodeName(status));
}

// What grows with the fleet or with time comes in pages of about so much. The core makes one in a few milliseconds.
inline constexpr std::size_t kPageBytes = 1 << 20;
// For clients that know no pages. They would take four times as much, but the core is busy for as long as it makes it.
inline constexpr std::size_t kLongestAnswerBytes = 16 << 20;

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_RPC_GRPC_STATUS_H_
