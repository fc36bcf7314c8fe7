// Limits of a description's parts. Pure: no file is looked at and no name resolved.
#ifndef JETTYFLEET_COMMON_DESCRIPTION_CHECKS_H_
#define JETTYFLEET_COMMON_DESCRIPTION_CHECKS_H_

#include <google/protobuf/duration.pb.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "proto/description.pb.h"

namespace jettyfleet {

// What the checks of a description's parts share: a problem, and checks of single values.

struct DescriptionProblem {
  std::string path;  // as in the YAML: "resources[0].clone.max"
  std::string what;  // what is wrong and what to do
};

// Nothing: no problem found.
using MaybeProblem = std::optional<DescriptionProblem>;

// Bounds that more than one part of a description has.
inline constexpr std::size_t kLongestText = 1024;
inline constexpr uint32_t kMostInstances = 1024;

MaybeProblem ProblemAt(std::string path, std::string what);
// "PATH.KEY" and "PATH[INDEX]".
std::string Within(const std::string& path, absl::string_view key);
std::string Item(const std::string& path, int index);

// ASCII letters, digits and `others` only.
bool OnlyAlnumAnd(absl::string_view others, absl::string_view text);
// ASCII without spaces and control characters.
bool PrintableWithoutSpaces(absl::string_view text);

// A cluster, node or host (common/identity).
MaybeProblem CheckName(const std::string& path, absl::string_view name);
MaybeProblem CheckRange(std::string path, uint64_t value, uint64_t least, uint64_t most);
// At most `most` of them; `things` is what they are called.
MaybeProblem CheckCount(std::string path, std::size_t count, std::size_t most, absl::string_view things);
// In range, and a multiple of `step`.
MaybeProblem CheckDuration(std::string path, const google::protobuf::Duration& duration, absl::Duration least,
                           absl::Duration most, absl::Duration step);
// Free text of one line.
MaybeProblem CheckText(std::string path, absl::string_view text);
// A day that there is, from 1970 on, as YYYY-MM-DD and no other way.
MaybeProblem CheckDate(std::string path, const std::string& text);

// One resource of a description, taken for itself.

// What Pacemaker may do when a monitor fails, of what a description can say.
bool IsOnFail(absl::string_view text);

// Pure. `path` is "resources[N]"; `nodes` is how many nodes the description lists, 0: it leaves that to the cluster.
MaybeProblem CheckResource(const std::string& path, const v1::ResourceDescription& resource, int nodes);

// Directories that an application writes to: whether what is said about them can be true.

// Pure: no directory is looked at. Paths are compared after normalising: "/a//b/./" is "/a/b". A directory below a
// shared one is shared too, so it cannot be local; a shared one below a local one is an ordinary mount.

// `path` is that of the message, "resources[0].paths".
MaybeProblem CheckPaths(const std::string& path, const v1::PathsDescription& paths);

// Between resources: what one calls shared, no other can have for each node alone. Each has passed CheckPaths.
MaybeProblem CheckPathsAcross(const v1::ClusterDescription& description);

// How sessions survive more than one node: whether the described parts can work together.

// Pure. `path` is that of the message, "resources[0].sessions". Source: pacemaker-facts, "An external store alone is
// not enough", seen with Jetty 9 and PostgreSQL.
MaybeProblem CheckSessions(const std::string& path, const v1::SessionsDescription& sessions);

// What must be the same on every node, as described.

// Pure: no file is looked at. `path` is that of the message, "resources[0].identity".
MaybeProblem CheckIdentity(const std::string& path, const v1::IdentityDescription& identity);

// What may stand for a node's network address in a description.

// Pure: nothing is resolved. The first problem among `addresses`, whose nodes must be among `nodes` where those are
// given.
MaybeProblem CheckAddresses(const v1::ClusterDescription& description);

// HOST:PORT, the host an IPv4 address, an IPv6 address in brackets or a host name.
bool IsHostAndPort(absl::string_view text);

// What a host can be reached by: an address, but not the one that stands for all, or a name.
bool IsHost(const std::string& text);

// Regular expressions in a description.

// Pure. It compiles with the options that those who use it have: RE2, Latin-1, at most 1 MiB; at most 256 bytes long.
// An empty one is not given, and no problem. `with_group`: it must have exactly one group.
MaybeProblem CheckPattern(std::string path, const std::string& pattern, bool with_group = false);

// What schedules and blackouts must be. Whether there is such a calendar event only the coordinator can tell.

MaybeProblem CheckSchedules(const v1::ClusterDescription& description);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_DESCRIPTION_CHECKS_H_
