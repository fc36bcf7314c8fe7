#include "common/description/checks.h"

#include <cstddef>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace jettyfleet {
namespace {

constexpr int kMostPaths = 64;
constexpr int kMostPatterns = 64;

// Of an absolute path without "..".
std::string Normalised(absl::string_view path) {
  std::string normal;
  for (const absl::string_view part : absl::StrSplit(path, '/', absl::SkipEmpty())) {
    if (part != ".") absl::StrAppend(&normal, "/", part);
  }
  return normal.empty() ? "/" : normal;
}

MaybeProblem CheckDirectory(const std::string& path, absl::string_view directory) {
  if (!absl::StartsWith(directory, "/")) return ProblemAt(path, "must be an absolute path, beginning with '/'");
  if (directory.size() > kLongestText || !OnlyAlnumAnd("/_-.:@+,=~", directory)) {
    return ProblemAt(path, absl::StrCat("must be at most ", kLongestText,
                                        " of letters, digits and / _ - . : @ + , = ~, without spaces"));
  }
  for (const absl::string_view part : absl::StrSplit(directory, '/')) {
    if (part == "..") return ProblemAt(path, "must not contain '..'; write where it leads to");
  }
  if (Normalised(directory) == "/") return ProblemAt(path, "must be a directory below '/', not all of it");
  return std::nullopt;
}

// `local_path` is that of local[]; `whose` says in messages whose shared directory it is.
MaybeProblem CheckLocalAgainst(const std::string& local_path, const v1::PathsDescription& local,
                               const v1::PathsDescription& shared, absl::string_view whose) {
  for (int i = 0; i < local.local_size(); ++i) {
    const std::string own = Normalised(local.local(i));
    for (const std::string& other : shared.shared()) {
      const std::string common = Normalised(other);
      if (own == common) {
        return ProblemAt(Item(local_path, i), absl::StrCat(local.local(i), " is also among the shared paths", whose,
                                                           ", and it cannot be both; remove one"));
      }
      if (absl::StartsWith(own, absl::StrCat(common, "/"))) {
        return ProblemAt(Item(local_path, i),
                         absl::StrCat(local.local(i), " lies below ", other, ", which is among the shared paths", whose,
                                      ", so all nodes see the same there; remove one"));
      }
    }
  }
  return std::nullopt;
}

using Sessions = v1::SessionsDescription;

constexpr std::size_t kLongestCookie = 63;

MaybeProblem CheckStore(const std::string& path, const Sessions& sessions) {
  const bool memory = sessions.store() == Sessions::STORE_MEMORY;
  if (sessions.affinity() == Sessions::AFFINITY_NONE && memory) {
    return ProblemAt(Within(path, "store"),
                     "memory is each node's own, and with affinity none any node may be asked: sessions would be lost; "
                     "give affinity cookie or worker-name, or an external store");
  }
  if (sessions.affinity() == Sessions::AFFINITY_NONE && sessions.store() == Sessions::STORE_FILE) {
    return ProblemAt(
        Within(path, "store"),
        "Jetty reads a file store at its start only, so running nodes share nothing through it; give affinity "
        "cookie or worker-name, or store jdbc");
  }
  if (sessions.store() == Sessions::STORE_NONE || sessions.store() == Sessions::STORE_APPLICATION) {
    if (!sessions.cache_null()) return std::nullopt;
    return ProblemAt(Within(path, "cache_null"), "with this store Jetty has no sessions to cache; remove it");
  }
  if (sessions.affinity() == Sessions::AFFINITY_NONE && !sessions.cache_null()) {
    return ProblemAt(
        Within(path, "cache_null"),
        "must be true with affinity none: nodes answer from cached copies, updates are lost; enable Jetty's "
        "session-cache-null and say so, or give affinity cookie or worker-name");
  }
  if (memory && sessions.cache_null()) {
    return ProblemAt(Within(path, "cache_null"),
                     "with store memory no session would be kept at all; give false, or an external store");
  }
  return std::nullopt;
}

MaybeProblem CheckStoreAddress(const std::string& path, const Sessions& sessions) {
  if (sessions.store_address().empty()) return std::nullopt;
  if (sessions.store() != Sessions::STORE_JDBC && sessions.store() != Sessions::STORE_OTHER &&
      sessions.store() != Sessions::STORE_APPLICATION) {
    return ProblemAt(path,
                     "only a store that is reached over the network has one (jdbc, other, application); remove it");
  }
  if (IsHostAndPort(sessions.store_address())) return std::nullopt;
  return ProblemAt(path, "must be HOST:PORT, an IPv6 address in brackets");
}

MaybeProblem CheckCookie(const std::string& path, const Sessions& sessions) {
  if (sessions.affinity() == Sessions::AFFINITY_NONE) {
    if (sessions.cookie().empty()) return std::nullopt;
    return ProblemAt(path, "affinity none follows no cookie; remove it");
  }
  const std::string& cookie = sessions.cookie();
  if (!cookie.empty() && cookie.size() <= kLongestCookie && OnlyAlnumAnd("_-.", cookie)) return std::nullopt;
  return ProblemAt(path, "must be 1 to 63 of letters, digits, '_', '-' and '.'");
}

// A list of files or directories, each absolute and given once.
MaybeProblem CheckPathList(const std::string& path, const google::protobuf::RepeatedPtrField<std::string>& paths) {
  if (MaybeProblem bad = CheckCount(path, paths.size(), kMostPaths, "paths")) return bad;
  std::set<std::string> seen;
  for (int i = 0; i < paths.size(); ++i) {
    if (MaybeProblem bad = CheckDirectory(Item(path, i), paths[i])) return bad;
    if (!seen.insert(Normalised(paths[i])).second) {
      return ProblemAt(Item(path, i), absl::StrCat(paths[i], " is given twice; remove one"));
    }
  }
  return std::nullopt;
}

}  // namespace

MaybeProblem CheckPaths(const std::string& path, const v1::PathsDescription& paths) {
  if (paths.local().empty() && paths.shared().empty() && paths.volatile_().empty() && paths.min_free_percent() == 0) {
    return ProblemAt(path, "is empty; give local, shared or volatile paths, or remove the key");
  }
  const std::string local = Within(path, "local");
  if (MaybeProblem bad = CheckPathList(local, paths.local())) return bad;
  if (MaybeProblem bad = CheckPathList(Within(path, "shared"), paths.shared())) return bad;
  if (MaybeProblem bad = CheckPathList(Within(path, "volatile"), paths.volatile_())) return bad;
  if (MaybeProblem bad = CheckRange(Within(path, "min_free_percent"), paths.min_free_percent(), 0, 99)) return bad;
  return CheckLocalAgainst(local, paths, paths, "");
}

MaybeProblem CheckPathsAcross(const v1::ClusterDescription& description) {
  for (int i = 0; i < description.resources_size(); ++i) {
    const std::string path = Within(Within(Item("resources", i), "paths"), "local");
    for (const v1::ResourceDescription& other : description.resources()) {
      if (MaybeProblem bad = CheckLocalAgainst(path, description.resources(i).paths(), other.paths(),
                                               absl::StrCat(" of resource ", other.name()))) {
        return bad;
      }
    }
  }
  return std::nullopt;
}

MaybeProblem CheckSessions(const std::string& path, const Sessions& sessions) {
  // Proto3 keeps numbers that this version has no name for.
  if (sessions.affinity() < Sessions::AFFINITY_COOKIE || sessions.affinity() > Sessions::AFFINITY_NONE) {
    return ProblemAt(Within(path, "affinity"), "is missing or unknown; give cookie, worker-name or none");
  }
  if (sessions.store() < Sessions::STORE_MEMORY || sessions.store() > Sessions::STORE_APPLICATION) {
    return ProblemAt(Within(path, "store"),
                     "is missing or unknown; give memory, jdbc, file, other, application or none");
  }
  if (MaybeProblem bad = CheckStore(path, sessions)) return bad;
  if (MaybeProblem bad = CheckStoreAddress(Within(path, "store_address"), sessions)) return bad;
  return CheckCookie(Within(path, "cookie"), sessions);
}

MaybeProblem CheckIdentity(const std::string& path, const v1::IdentityDescription& identity) {
  if (identity.archives().empty() && identity.configuration().empty() && identity.may_differ().empty()) {
    return ProblemAt(path, "is empty; give archives, configuration or may_differ, or remove the key");
  }
  if (MaybeProblem bad = CheckPathList(Within(path, "archives"), identity.archives())) return bad;
  if (MaybeProblem bad = CheckPathList(Within(path, "configuration"), identity.configuration())) return bad;
  const std::string may_differ = Within(path, "may_differ");
  if (MaybeProblem bad = CheckCount(may_differ, identity.may_differ_size(), kMostPatterns, "patterns")) return bad;
  std::set<std::string> seen;
  for (int i = 0; i < identity.may_differ_size(); ++i) {
    const std::string& pattern = identity.may_differ(i);
    if (pattern.empty()) return ProblemAt(Item(may_differ, i), "is empty and would let everything differ; remove it");
    if (MaybeProblem bad = CheckPattern(Item(may_differ, i), pattern)) return bad;
    if (!seen.insert(pattern).second) {
      return ProblemAt(Item(may_differ, i), absl::StrCat(pattern, " is given twice; remove one"));
    }
  }
  return std::nullopt;
}

}  // namespace jettyfleet
