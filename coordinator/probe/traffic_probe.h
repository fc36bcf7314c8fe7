// The traffic probe's interface: what a client of the load balancer feels, counted by window.
#ifndef JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_PROBE_H_
#define JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_PROBE_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "coordinator/fleet/traffic_view.h"
#include "proto/description.pb.h"
#include "proto/operation.pb.h"

namespace jettyfleet {

// Any thread may call it; owned by the Coordinator. One probe serves one operation.
class TrafficProbe {
 public:
  virtual ~TrafficProbe() = default;

  // Starts sending, at up to the described rate (request_pace.h). InvalidArgument: the description's URL or patterns
  // cannot be used. Calling it while it runs changes nothing.
  virtual absl::Status Start(const v1::TrafficDescription& description) = 0;

  // Requests that begin from now on are counted in `window` (and always in ""); "" ends the current window.
  virtual void EnterWindow(const std::string& window) = 0;

  // Half of the virtual users go, the other half the next time, and others come in their place, whom no cookie binds to
  // a node: where load balancers keep users with their nodes, one that has come back would get no request. Nothing
  // before Start.
  virtual void ReplaceUsers() = 0;

  // Has the users open new connections, so that a load balancer that passes connections on chooses their nodes again.
  // With `as_new_visitor` one of them also loses its cookies. Calls within a second of the last one have no effect.
  virtual void Reconnect(bool as_new_visitor) = 0;

  // Sends at most `requests_per_second` until the next call. The value 0 ends the limit.
  virtual void LimitRate(uint32_t requests_per_second) = 0;

  // Stops sending; requests in flight are waited for until their timeout and counted.
  virtual void Stop() = 0;

  // Counts so far. Cheap enough for four calls a second.
  virtual TrafficView Snapshot() const = 0;

  // The same second by second, ascending; not cheap, for the operation's record.
  virtual std::vector<v1::TrafficSecond> Seconds() const = 0;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_COORDINATOR_PROBE_TRAFFIC_PROBE_H_
