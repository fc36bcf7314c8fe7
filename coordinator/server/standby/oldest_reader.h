// Names the oldest version that can take over what this one stores.
#ifndef JETTYFLEET_COORDINATOR_SERVER_STANDBY_OLDEST_READER_H_
#define JETTYFLEET_COORDINATOR_SERVER_STANDBY_OLDEST_READER_H_

namespace jettyfleet {

// 0.2 does not start with a tree in the table of archives, and would ignore smoke tests and alerts.stop_on. A test
// fails when a stored format changes, so that this limit is reconsidered.
inline constexpr char kOldestReaderOfState[] = "0.3";

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_STANDBY_OLDEST_READER_H_
