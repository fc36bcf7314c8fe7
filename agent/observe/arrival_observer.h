// Reports which requests reach the applications on this node, so that a drain can be verified where it matters.
#ifndef JETTYFLEET_AGENT_OBSERVE_ARRIVAL_OBSERVER_H_
#define JETTYFLEET_AGENT_OBSERVE_ARRIVAL_OBSERVER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/time/time.h"
#include "agent/loop.h"
#include "agent/observe/arrival_log.h"
#include "agent/observe/client_connections.h"
#include "agent/sockets/tcp_tap.h"
#include "proto/observation.pb.h"
#include "proto/session.pb.h"

namespace jettyfleet {

// HostObserver owns it, and uses it on the loop's thread only. It starts to watch with the first call of Read, and
// stops some seconds after the last, so that it costs nothing between operations.
class ArrivalObserver {
 public:
  ArrivalObserver(Loop& loop, NodeFacts node) : loop_(loop), node_(std::move(node)) {}

  void SetWatch(const v1::Watch& watch);
  // Returns one ArrivalFact for each resource.
  v1::HostChange Read();
  // Returns true if HTTP/1 without TLS has arrived at the port during the present watch, and nothing else.
  bool GetsPlainHttp(uint16_t port) const;

 private:
  struct Watching {
    TcpTap tap;
    // This is a reading of the monotonic clock.
    absl::Duration since;
    ArrivalLog log;
    std::set<std::pair<uint16_t, TcpArrival::Protocol>> protocols = {};
  };

  absl::StatusOr<v1::ArrivalFact> ReadResource(const std::string& resource, const std::set<uint16_t>& ports);
  void Collect();

  Loop& loop_;
  const NodeFacts node_;
  // Both maps are keyed by resource.
  std::map<std::string, std::set<uint16_t>> ports_;
  std::map<std::string, Watching> watching_;
  std::optional<RepeatedCall> collecting_;
  std::unique_ptr<Timer> stop_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_ARRIVAL_OBSERVER_H_
