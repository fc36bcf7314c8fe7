#include "agent/archive/allowed_targets.h"

#include <filesystem>
#include <memory>
#include <system_error>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "agent/archive/kept_directory.h"
#include "agent/archive/staging_area.h"
#include "agent/configuration/allowed_files.h"
#include "agent/guarded/guarded_path.h"
#include "agent/inspect/jetty/jetty_facts.h"
#include "common/archive/release_kind.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

std::string Resolved(const std::string& path) {
  std::error_code error;
  const fs::path resolved = fs::weakly_canonical(path, error);
  return error ? path : resolved.string();
}

// The target's own name is not resolved, because it may be a link to a release that lies elsewhere. Links on the way
// that others have made are followed with their rights (guarded_path.h).
bool IsBelowAny(const std::string& target, const std::vector<std::string>& folders) {
  const std::string real = absl::StrCat(Resolved(ParentDirectory(target)), "/");
  return absl::c_any_of(folders, [&](const std::string& folder) {
    const std::string prefix = absl::StrCat(absl::StripSuffix(folder, "/"), "/");
    return prefix != "/" && (absl::StartsWith(target, prefix) || absl::StartsWith(real, prefix));
  });
}

// Returns the application's base first, and then where an administrator's links lead from it.
std::vector<std::string> FoldersOf(const UnitState& unit) {
  const std::string base = ApplicationBase(unit);
  if (base.empty()) return {};
  std::vector<std::string> folders = {base};
  // Whoever may write where the base is listed could replace it by a link.
  if (IsAdministratorsAlone(ParentDirectory(Resolved(base))) && IsAdministratorsAlone(ParentDirectory(base))) {
    folders.push_back(Resolved(base));
  }
  std::error_code error;
  const fs::path webapps = fs::read_symlink(fs::path(base) / "webapps", error);
  if (!error && IsAdministratorsAlone(base)) folders.push_back((Resolved(base) / webapps).lexically_normal().string());
  return folders;
}

bool CommandNames(const UnitState& unit, const std::string& target) {
  return absl::c_any_of(unit.exec_start, [&target](const std::string& word) {
    const std::vector<absl::string_view> class_path = absl::StrSplit(word, absl::ByAnyChar(":="));
    return word == target || absl::EndsWith(word, absl::StrCat("=", target)) ||
           absl::c_linear_search(class_path, target);
  });
}

bool WasStagedBefore(const std::string& target, const std::string& releases) {
  const absl::StatusOr<std::unique_ptr<StagingArea>> area = StagingArea::Open(target, releases, /*make=*/false);
  return area.ok() && (*area)->has_directory();
}

bool IsWarOfEarlierVersion(const v1::StageArchive& act) {
  std::error_code error;
  // A coordinator of the previous release names no unit.
  return fs::is_regular_file(act.target(), error) && (act.described_earlier() || act.place().unit().empty());
}

bool IsDeployedByJetty(const std::string& target, const UnitState& unit) {
  std::error_code error;
  if (!fs::is_regular_file(target, error)) return false;
  const JettyFacts jetty = ReadJetty(unit);
  return IsBelowAny(target, jetty.archive_roots) || IsBelowAny(target, {jetty.base});
}

// Other programs of the host use the jars of its packages, too.
bool BelongsToSystem(const std::string& target) {
  return IsBelowAny(target, {"/usr"}) && !IsBelowAny(target, {"/usr/local"});
}

}  // namespace

bool IsInFolders(const std::string& path, const std::vector<std::string>& folders) {
  return absl::c_any_of(folders, [&path](const std::string& folder) {
    const absl::StatusOr<GuardedDirectory> opened = OpenGuardedDirectory(folder);
    const std::string real = opened.ok() ? RealPathOf(opened->fd.get()) : folder;
    return path == absl::StripSuffix(folder, "/") || path == real || IsBelowAny(path, {folder, real});
  });
}

std::string HowToAllow(const std::string& path) {
  return absl::StrCat("; to allow this path, add 'archives-below = \"", path,
                      "\"' to /etc/jettyfleet/agent.conf on this node and restart jettyfleet-agent");
}

absl::Status CheckTargetAllowed(const v1::StageArchive& act, const absl::StatusOr<UnitState>& unit,
                                const StagerPlaces& places) {
  const std::string& target = act.target();
  if (IsInFolders(target, places.archives_below)) return absl::OkStatus();
  if (!IsWarPath(target) && (!IsJarPath(target) || BelongsToSystem(target))) {
    return absl::FailedPreconditionError(absl::StrCat("the ", ReleaseKindName(act.kind()), " ", target,
                                                      " is outside the paths that rollouts are allowed to replace",
                                                      HowToAllow(target)));
  }
  if (IsWarPath(target) && (WasStagedBefore(target, places.releases) || IsWarOfEarlierVersion(act))) {
    return absl::OkStatus();
  }
  if (!unit.ok()) return unit.status();
  const std::vector<std::string> own = FoldersOf(*unit);
  if (IsBelowAny(target, own) || CommandNames(*unit, target)) return absl::OkStatus();
  if (IsWarPath(target) && IsDeployedByJetty(target, *unit)) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(target, " is outside the application's base directory (",
                                                    own.empty() ? "unknown" : own.front(), ")",
                                                    HowToAllow(ParentDirectory(target))));
}

}  // namespace jettyfleet
