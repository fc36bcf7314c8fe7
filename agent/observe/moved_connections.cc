#include "agent/observe/moved_connections.h"

#include <algorithm>
#include <limits>

namespace jettyfleet {

void MovedConnections::Add(absl::Time now, std::vector<v1::LbServerFact>* facts) {
  std::map<Name, Server> earlier = std::exchange(servers_, {});
  std::map<End, uint64_t> held;
  for (const v1::LbServerFact& fact : *facts) {
    const Name name(fact.backend(), fact.server());
    const End end(fact.address(), fact.port());
    Server& server = servers_[name] = std::move(earlier[name]);
    if (server.end != end && !server.end.first.empty()) server.left[server.end] = {now, fact.current_sessions()};
    server.end = end;
    server.left.erase(end);
    std::erase_if(server.left, [now](const auto& one) { return now - one.second.at >= kLasts; });
    for (auto& [former, left] : server.left) {
      left.connections = std::min(left.connections, fact.current_sessions());
      held[former] += left.connections;
    }
  }
  for (v1::LbServerFact& fact : *facts) {
    const uint64_t all = fact.current_sessions() + held[{fact.address(), fact.port()}];
    fact.set_current_sessions(static_cast<uint32_t>(std::min<uint64_t>(all, std::numeric_limits<uint32_t>::max())));
  }
}

}  // namespace jettyfleet
