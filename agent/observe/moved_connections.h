// Connections that a server of HAProxy still has to its former address.
#ifndef JETTYFLEET_AGENT_OBSERVE_MOVED_CONNECTIONS_H_
#define JETTYFLEET_AGENT_OBSERVE_MOVED_CONNECTIONS_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// DNS or `set server ... addr` gives a server another address, and its requests under way stay where they began.
// HAProxy goes on counting them for that server, so a drain of the server that now has the address would see none.
//
// Owned by who reads HAProxy, again and again.
class MovedConnections {
 public:
  // The counts do not tell old connections from new ones, and a busy server's never fall to zero.
  static constexpr absl::Duration kLasts = absl::Minutes(5);

  // Takes every server with HAProxy's own count. Each also gets as many connections as others may still have to its
  // address and port: the fewest that they had at any reading since they left it.
  void Add(absl::Time now, std::vector<v1::LbServerFact>* facts);

 private:
  using Name = std::pair<std::string, std::string>;  // backend and server
  using End = std::pair<std::string, uint32_t>;      // address and port
  struct Left {
    absl::Time at;
    uint32_t connections = 0;
  };
  struct Server {
    End end;
    std::map<End, Left> left;
  };

  std::map<Name, Server> servers_;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_OBSERVE_MOVED_CONNECTIONS_H_
