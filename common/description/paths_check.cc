#include <cstddef>
#include <map>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "common/archive/tree_paths.h"
#include "common/description/checks.h"

namespace jettyfleet {
namespace {

constexpr int kMostPaths = 64;
constexpr int kMostPatterns = 64;
// The agents have the same two limits (SharedLink in proto/action.proto).
constexpr int kMaxLinks = 32;
constexpr std::size_t kMaxLinkPathBytes = 512;

// Of an absolute path without "..".
std::string Normalised(absl::string_view path) {
  std::string normal;
  for (const absl::string_view part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (part != ".") absl::StrAppend(&normal, "/", part);
  }
  return normal.empty() ? "/" : normal;
}

void CheckDirectory(const Spot& at, absl::string_view directory) {
  if (!absl::StartsWith(directory, "/")) at.Fail("must be an absolute path, beginning with '/'");
  if (directory.size() > kLongestText || !OnlyAlnumAnd("/_-.:@+,=~", directory)) {
    at.Fail("must be at most ", kLongestText, " letters, digits and / _ - . : @ + , = ~, without spaces");
  }
  for (const absl::string_view part : absl::StrSplit(directory, '/')) {
    if (part == "..") at.Fail("must not contain '..'; write the resolved path");
  }
  if (Normalised(directory) == "/") at.Fail("must be a directory below '/', not '/' itself");
}

// `at` is local[]; `whose` says in messages whose shared directory it is.
void CheckLocalAgainst(const Spot& at, const v1::PathsDescription& local, const v1::PathsDescription& shared,
                       absl::string_view whose) {
  // Both lists are bounded only while there is no problem.
  for (int i = 0; i < local.local_size() && !at.failed(); ++i) {
    const std::string own = Normalised(local.local(i));
    for (const std::string& other : shared.shared()) {
      const std::string common = Normalised(other);
      if (own == common) {
        at[i].Fail(local.local(i), " is also among the shared paths", whose,
                   ", but a path cannot be both local and shared; remove one of the entries");
      }
      if (absl::StartsWith(own, absl::StrCat(common, "/"))) {
        at[i].Fail(local.local(i), " is inside ", other, ", which is among the shared paths", whose,
                   ", so it cannot be local; remove one of the entries");
      }
    }
  }
}

using Sessions = v1::SessionsDescription;

constexpr std::size_t kLongestCookie = 63;

void CheckStore(const Spot& at, const Sessions& sessions) {
  const bool memory = sessions.store() == Sessions::STORE_MEMORY;
  if (sessions.affinity() == Sessions::AFFINITY_NONE && memory) {
    at["store"].Fail(
        "sessions in memory would be lost, because affinity none sends a client to any node; "
        "use affinity cookie or worker-name, or an external store");
  }
  if (sessions.affinity() == Sessions::AFFINITY_NONE && sessions.store() == Sessions::STORE_FILE) {
    at["store"].Fail(
        "Jetty reads a file store only at startup, so running nodes cannot share sessions through it; use affinity "
        "cookie or worker-name, or set 'store: jdbc'");
  }
  if (sessions.store() == Sessions::STORE_NONE || sessions.store() == Sessions::STORE_APPLICATION) {
    if (sessions.cache_null()) at["cache_null"].Fail("with this store Jetty has no sessions to cache; remove the key");
    return;
  }
  if (sessions.affinity() == Sessions::AFFINITY_NONE && !sessions.cache_null()) {
    at["cache_null"].Fail(
        "must be true with affinity none; otherwise nodes use stale cached sessions and lose updates. Enable Jetty's "
        "session-cache-null and set this key, or use affinity cookie or worker-name");
  }
  if (memory && sessions.cache_null()) {
    at["cache_null"].Fail(
        "cannot be true with 'store: memory', because Jetty would keep no sessions at all; use false, or an external "
        "store");
  }
}

void CheckStoreAddress(const Spot& at, const Sessions& sessions) {
  if (sessions.store() != Sessions::STORE_JDBC && sessions.store() != Sessions::STORE_OTHER &&
      sessions.store() != Sessions::STORE_APPLICATION) {
    at.Fail("applies only to network stores (jdbc, other, application); remove it");
  }
  if (!IsHostAndPort(sessions.store_address())) at.Fail("must be HOST:PORT; put an IPv6 address in brackets");
}

void CheckCookie(const Spot& at, const Sessions& sessions) {
  const std::string& cookie = sessions.cookie();
  if (sessions.affinity() == Sessions::AFFINITY_NONE) {
    if (!cookie.empty()) at.Fail("affinity none uses no cookie; remove the key");
  } else if (sessions.affinity() == Sessions::AFFINITY_OTHER) {
    if (!cookie.empty()) at.Fail("affinity other names no cookie; remove the key");
  } else if (cookie.empty() || cookie.size() > kLongestCookie || !OnlyAlnumAnd("_-.", cookie)) {
    at.Fail("must be 1 to 63 letters, digits, '_', '-' and '.'");
  }
}

// A list of files or directories, each absolute and given once.
void CheckPathList(const Spot& at, const google::protobuf::RepeatedPtrField<std::string>& paths) {
  if (!CheckCount(at, paths.size(), kMostPaths, "paths")) return;
  std::set<std::string> seen;
  for (int i = 0; i < paths.size(); ++i) {
    CheckDirectory(at[i], paths[i]);
    if (!seen.insert(Normalised(paths[i])).second) at[i].Fail(paths[i], " is given twice; remove one");
  }
}

}  // namespace

void CheckPaths(const Spot& at, const v1::PathsDescription& paths) {
  if (paths.local().empty() && paths.shared().empty() && paths.volatile_().empty() && paths.links().empty() &&
      paths.min_free_percent() == 0) {
    at.Fail("is empty; add local, shared or volatile paths or links, or remove the key");
  }
  CheckPathList(at["local"], paths.local());
  CheckPathList(at["shared"], paths.shared());
  CheckPathList(at["volatile"], paths.volatile_());
  CheckRange(at["min_free_percent"], paths.min_free_percent(), 0, 99);
  CheckLocalAgainst(at["local"], paths, paths, "");
}

void CheckLinks(const Spot& at, const v1::ResourceDescription& resource) {
  if (!CheckCount(at, resource.paths().links().size(), kMaxLinks, "links")) return;
  const std::map<std::string, std::string> links(resource.paths().links().begin(), resource.paths().links().end());
  for (const auto& [path, destination] : links) {
    CheckDirectory(at[path], path);
    CheckDirectory(at[path], destination);
    if (path.size() > kMaxLinkPathBytes || destination.size() > kMaxLinkPathBytes) {
      at[path].Fail("a link and its destination may have at most ", kMaxLinkPathBytes, " characters each");
    }
    std::string tree;
    for (const std::string& archive : resource.identity().archives()) {
      if (PathInTree(path, archive).has_value()) tree = Normalised(archive);
    }
    if (tree.empty()) {
      at[path].Fail(path,
                    " is not inside a tree; begin it with the tree's link, and list that under identity.archives");
    } else if (IsAtOrBelow(Normalised(destination), tree)) {
      at[path].Fail(destination, " is inside the tree ", tree,
                    ", which each rollout replaces; choose a place outside it");
    }
    for (const auto& other : links) {
      if (other.first != path && IsAtOrBelow(Normalised(path), Normalised(other.first))) {
        at[path].Fail(path, " is at or below the link ", other.first, "; remove one of the entries");
      }
    }
  }
}

void CheckPathsAcross(const Spot& at, const v1::ClusterDescription& description) {
  for (int i = 0; i < description.resources_size(); ++i) {
    const Spot local = at[i]["paths"]["local"];
    for (const v1::ResourceDescription& other : description.resources()) {
      CheckLocalAgainst(local, description.resources(i).paths(), other.paths(), " of resource " + other.name());
    }
  }
}

void CheckSessions(const Spot& at, const Sessions& sessions) {
  // Proto3 keeps numbers that this version has no name for.
  if (sessions.affinity() < Sessions::AFFINITY_COOKIE || sessions.affinity() > Sessions::AFFINITY_OTHER) {
    at["affinity"].Fail("is missing or unknown; use cookie, worker-name, other or none");
  }
  if (sessions.store() < Sessions::STORE_MEMORY || sessions.store() > Sessions::STORE_APPLICATION) {
    at["store"].Fail("is missing or unknown; use memory, jdbc, file, other, application or none");
  }
  CheckStore(at, sessions);
  if (!sessions.store_address().empty()) CheckStoreAddress(at["store_address"], sessions);
  CheckCookie(at["cookie"], sessions);
}

void CheckIdentity(const Spot& at, const v1::IdentityDescription& identity) {
  if (identity.archives().empty() && identity.configuration().empty() && identity.may_differ().empty()) {
    at.Fail("is empty; add archives, configuration or may_differ, or remove the key");
  }
  CheckPathList(at["archives"], identity.archives());
  CheckPathList(at["configuration"], identity.configuration());
  const Spot may_differ = at["may_differ"];
  if (!CheckCount(may_differ, identity.may_differ_size(), kMostPatterns, "patterns")) return;
  std::set<std::string> seen;
  for (int i = 0; i < identity.may_differ_size(); ++i) {
    const std::string& pattern = identity.may_differ(i);
    if (pattern.empty())
      may_differ[i].Fail("is an empty pattern, which would allow any difference between nodes; remove it");
    CheckPattern(may_differ[i], pattern);
    if (!seen.insert(pattern).second) may_differ[i].Fail(pattern, " is given twice; remove one");
  }
}

}  // namespace jettyfleet
