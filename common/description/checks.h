// Limits of a description's parts. Pure: no file is looked at and no name resolved.
#ifndef JETTYFLEET_COMMON_DESCRIPTION_CHECKS_H_
#define JETTYFLEET_COMMON_DESCRIPTION_CHECKS_H_

#include <google/protobuf/duration.pb.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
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

// A place in a description, at which checks note what is wrong. Only the first problem is kept, so that checks simply
// follow each other. A value; `first` outlives it and all that are made of it.
class Spot {
 public:
  // Without a path it is the whole description.
  explicit Spot(MaybeProblem* first, std::string path = "") : first_(first), path_(std::move(path)) {}

  // "PATH.KEY" and "PATH[INDEX]".
  Spot operator[](absl::string_view key) const {
    return Spot(first_, absl::StrCat(path_, path_.empty() ? "" : ".", key));
  }
  Spot operator[](int index) const { return Spot(first_, absl::StrCat(path_, "[", index, "]")); }

  template <typename... Words>
  void Fail(const Words&... what) const {
    if (!failed()) *first_ = DescriptionProblem{path_, absl::StrCat(what...)};
  }
  // Here or anywhere else.
  bool failed() const { return first_->has_value(); }

 private:
  MaybeProblem* first_;
  std::string path_;
};

// ASCII letters, digits and `others` only.
bool OnlyAlnumAnd(absl::string_view others, absl::string_view text);
// ASCII without spaces and control characters.
bool PrintableWithoutSpaces(absl::string_view text);

// A cluster, node or host (common/identity).
void CheckName(const Spot& at, absl::string_view name);
void CheckRange(const Spot& at, uint64_t value, uint64_t least, uint64_t most);
// At most `most` of them; `things` is what they are called. False: there is a problem, this one or an earlier one, and
// they are not to be gone through.
[[nodiscard]] bool CheckCount(const Spot& at, std::size_t count, std::size_t most, absl::string_view things);
// In range, and a multiple of `step`.
void CheckDuration(const Spot& at, const google::protobuf::Duration& duration, absl::Duration least,
                   absl::Duration most, absl::Duration step);
// Free text of one line.
void CheckText(const Spot& at, absl::string_view text);
// A day that there is, from 1970 on, as YYYY-MM-DD and no other way.
void CheckDate(const Spot& at, const std::string& text);

// One resource of a description, taken for itself.

// nullptr: none has that name.
const v1::ResourceDescription* ResourceNamed(const v1::ClusterDescription& description, const std::string& name);

// What Pacemaker may do when a monitor fails, of what a description can say.
bool IsOnFail(absl::string_view text);

// Pure. `at` is "resources[N]"; `nodes` is how many nodes the description lists, 0: it leaves that to the cluster.
void CheckResource(const Spot& at, const v1::ResourceDescription& resource, int nodes);

// Directories that an application writes to: whether what is said about them can be true.

// Pure: no directory is looked at. Paths are compared after normalising: "/a//b/./" is "/a/b". A directory below a
// shared one is shared too, so it cannot be local; a shared one below a local one is an ordinary mount.

// `at` is "resources[0].paths".
void CheckPaths(const Spot& at, const v1::PathsDescription& paths);
void CheckLinks(const Spot& at, const v1::ResourceDescription& resource);

// Between resources: what one calls shared, no other can have for each node alone. `at` is "resources".
void CheckPathsAcross(const Spot& at, const v1::ClusterDescription& description);

// How sessions survive more than one node: whether the described parts can work together.

// Pure. `at` is "resources[0].sessions". Source: pacemaker-facts, "An external store alone is
// not enough", seen with Jetty 9 and PostgreSQL.
void CheckSessions(const Spot& at, const v1::SessionsDescription& sessions);

// What must be the same on every node, as described.

// Pure: no file is looked at. `at` is "resources[0].identity".
void CheckIdentity(const Spot& at, const v1::IdentityDescription& identity);

// What may stand for a node's network address in a description.

// Pure: nothing is resolved. `at` is "addresses", whose nodes must be among `nodes` where those are given.
void CheckAddresses(const Spot& at, const v1::ClusterDescription& description);

// HOST:PORT, the host an IPv4 address, an IPv6 address in brackets or a host name.
bool IsHostAndPort(absl::string_view text);

// What a host can be reached by: an address, but not the one that stands for all, or a name.
bool IsHost(const std::string& text);

// Regular expressions in a description.

// Pure. It compiles with the options that those who use it have: RE2, Latin-1, at most 1 MiB; at most 256 bytes long.
// An empty one is not given, and no problem. `with_group`: it must have exactly one group.
void CheckPattern(const Spot& at, const std::string& pattern, bool with_group = false);

// What schedules and blackouts must be. Whether there is such a calendar event only the coordinator can tell.

void CheckSchedules(const Spot& at, const v1::ClusterDescription& description);

}  // namespace jettyfleet

#endif  // JETTYFLEET_COMMON_DESCRIPTION_CHECKS_H_
