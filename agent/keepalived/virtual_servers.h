// Reads keepalived's configuration for virtual servers on which a drain locks clients out.
#ifndef JETTYFLEET_AGENT_KEEPALIVED_VIRTUAL_SERVERS_H_
#define JETTYFLEET_AGENT_KEEPALIVED_VIRTUAL_SERVERS_H_

#include <string>
#include <vector>

namespace jettyfleet {

inline constexpr char kKeepalivedConfiguration[] = "/etc/keepalived/keepalived.conf";

// Returns the virtual servers, such as "10.0.0.1 80", whose scheduler is sh or mh without its fallback flag. IPVS keeps
// the place of a server with weight 0 in its hash table, and refuses the clients who hash to it. Files that cannot be
// read count as empty.
std::vector<std::string> FindHashingWithoutFallback(const std::string& path);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_KEEPALIVED_VIRTUAL_SERVERS_H_
