// Names the oldest version that can take over what this one stores.
#ifndef JETTYFLEET_COORDINATOR_SERVER_STANDBY_OLDEST_READER_H_
#define JETTYFLEET_COORDINATOR_SERVER_STANDBY_OLDEST_READER_H_

namespace jettyfleet {

// Some versions of 0.3 do not read which nodes are held out of service, and would ignore paths.links and a resource's
// deploy defaults. None of them checks the restrictions of a restored journal. A test fails when a stored format
// changes, so that this limit is reconsidered.
inline constexpr char kOldestReaderOfState[] = "0.4";

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_SERVER_STANDBY_OLDEST_READER_H_
