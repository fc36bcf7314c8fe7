// What our programs settle about gRPC before they use it.
#ifndef JETTYFLEET_COMMON_GRPC_START_H_
#define JETTYFLEET_COMMON_GRPC_START_H_

#include <cstdlib>

#include "absl/synchronization/mutex.h"

namespace jettyfleet {

// To be called in main, while there is one thread.
inline void PrepareForGrpc() {
  // It writes lines of its own about what we tell in our words; whoever wants them sets the variable.
  setenv("GRPC_VERBOSITY", "NONE", /*overwrite=*/0);
  // Its own resolver ignores the modules in nsswitch.conf, such as myhostname and sss.
  setenv("GRPC_DNS_RESOLVER", "native", /*overwrite=*/0);
  // Debian builds Abseil with its search for cycles of locks, which has a part in every lock that gRPC takes.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_GRPC_START_H_
