// Whose is a listening socket, and which connections do processes hold that a successor has replaced?
#ifndef JETTYFLEET_AGENT_SOCKETS_SOCKET_OWNER_H_
#define JETTYFLEET_AGENT_SOCKETS_SOCKET_OWNER_H_

#include <sys/types.h>

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "agent/sockets/listeners.h"
#include "proto/observation.pb.h"

namespace jettyfleet {

// Where the kernel shows its control groups: a unified hierarchy alone, or beside systemd's own in a hybrid set-up.
struct ControlGroupRoots {
  std::vector<std::string> unified = {"/sys/fs/cgroup", "/sys/fs/cgroup/unified"};
  std::vector<std::string> with_processes = {"/sys/fs/cgroup", "/sys/fs/cgroup/unified", "/sys/fs/cgroup/systemd"};
};

// A control group's directory and those below it, 64 at most; empty when it is not there.
std::vector<std::string> GroupsUnder(const std::string& directory);

// Whether the socket belongs to a unit with this control group ("/system.slice/jetty9.service") or a group below it. By
// the kernel's word for the socket's control group where it names such a group's directory; otherwise by walking the
// groups' processes' descriptors, bounded. Unknown when the group is not there or its processes could not be looked at.
v1::Answer OwnedByControlGroup(const Listener& listener, const std::string& control_group,
                               const ControlGroupRoots& roots = {});

// "PID COMMAND" of a process that holds the socket; empty when none was found among the first few thousand. Walks every
// process: for what is asked seldom.
std::string DescribeHolder(uint32_t socket_inode);

// Connections from this host that processes hold which a successor has replaced.

// The other processes of `pid`'s program, but for its parent: HAProxy's has no clients. Walks all processes: for what
// is asked seldom.
std::vector<pid_t> OthersOfProgram(pid_t pid);

// How many connections to each address and port, among `ports`, `processes` hold and use. A process that listens on a
// TCP port serves for itself and does not count; one that has ended is taken out of the list.
absl::StatusOr<std::map<std::pair<std::string, uint32_t>, uint32_t>> LeftConnections(const std::set<uint16_t>& ports,
                                                                                     std::vector<pid_t>* processes);

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_SOCKETS_SOCKET_OWNER_H_
