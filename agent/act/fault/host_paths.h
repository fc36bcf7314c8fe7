// Where the kernel shows this host's processes and control groups, and what makes it a member of a cluster; tests have
// directories of their own.
#ifndef JETTYFLEET_AGENT_ACT_FAULT_HOST_PATHS_H_
#define JETTYFLEET_AGENT_ACT_FAULT_HOST_PATHS_H_

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "agent/sockets/listeners.h"

namespace jettyfleet {

// What the kernel says of a mounted file system, as far as it matters to who would fill it.

struct FileSystem {
  bool is_mounted_here = false;  // something is mounted at this very path
  uint64_t device = 0;           // the same for two paths: they are on one file system
  bool is_local = false;         // of a kind that this host alone writes to, and that gives a file its space at once
  bool is_in_memory = false;
  uint64_t total_bytes = 0;
  uint64_t free_bytes = 0;  // for programs without privileges
};

// NotFound: there is no such directory. Unavailable: the kernel did not say.
absl::StatusOr<FileSystem> ReadFileSystem(const std::string& directory);

// Where local file systems are mounted, by /proc/self/mounts. Unavailable: that could not be read.
absl::StatusOr<std::vector<std::string>> LocalMounts();

struct HostPaths {
  ControlGroupRoots groups;
  std::string proc = "/proc";
  // Removed when the host leaves its cluster.
  std::string corosync = "/etc/corosync/corosync.conf";
  // Where the system, Pacemaker, Corosync and their tools write: no file system of theirs is ever filled. Beside these,
  // none on which jettyfleet keeps its state.
  std::vector<std::string> never_filled = {"/",
                                           "/boot",
                                           "/dev/shm",
                                           "/etc",
                                           "/run",
                                           "/tmp",
                                           "/usr",
                                           "/var",
                                           "/var/lib",
                                           "/var/lib/corosync",
                                           "/var/lib/pacemaker",
                                           "/var/lib/pcsd",
                                           "/var/log",
                                           "/var/log/cluster",
                                           "/var/log/journal",
                                           "/var/log/pacemaker",
                                           "/var/tmp"};
  std::function<absl::StatusOr<FileSystem>(const std::string& directory)> file_system = ReadFileSystem;
};

}  // namespace jettyfleet

#endif  // JETTYFLEET_AGENT_ACT_FAULT_HOST_PATHS_H_
