// Asks HAProxy's admin socket in programs that have no event loop.
#ifndef JETTYFLEET_AGENT_HAPROXY_BLOCKING_SOCKET_H_
#define JETTYFLEET_AGENT_HAPROXY_BLOCKING_SOCKET_H_

#include <string>

namespace jettyfleet {

// Blocks for a few seconds at most. Returns HAProxy's answer, or "" with `error` set if the socket cannot be reached.
std::string AskHaproxyAndWait(const std::string& path, const std::string& command, std::string* error);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_HAPROXY_BLOCKING_SOCKET_H_
