#include "common/archive/release_kind.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/archive/archive_name.h"
#include "common/configuration/configuration_set.h"

namespace jettyfleet {

bool IsWarPath(absl::string_view path) { return absl::EndsWithIgnoreCase(path, ".war"); }

bool IsJarPath(absl::string_view path) { return absl::EndsWithIgnoreCase(path, ".jar"); }

v1::ReleaseKind ReleaseKindOf(v1::ReleaseKind stated, absl::string_view target) {
  if (stated != v1::RELEASE_KIND_UNSPECIFIED) return stated;
  return IsConfigurationTarget(target) ? v1::RELEASE_KIND_CONFIGURATION : v1::RELEASE_KIND_FILE;
}

v1::ReleaseKind ReleaseKindOf(const v1::ArchiveEntry& entry) {
  if (entry.configuration()) return v1::RELEASE_KIND_CONFIGURATION;
  return entry.kind() == v1::RELEASE_KIND_TREE ? v1::RELEASE_KIND_TREE : v1::RELEASE_KIND_FILE;
}

const char* ReleaseKindName(v1::ReleaseKind kind) {
  if (kind == v1::RELEASE_KIND_CONFIGURATION) return "configuration";
  return kind == v1::RELEASE_KIND_TREE ? "tree" : "file";
}

absl::Status CheckReleaseTarget(v1::ReleaseKind kind, absl::string_view target) {
  if (!v1::ReleaseKind_IsValid(kind)) {
    return absl::InvalidArgumentError(
        "this version does not support that kind of release; update jettyfleet on this host");
  }
  if (kind == v1::RELEASE_KIND_CONFIGURATION) return CheckConfigurationTarget(target);
  if (absl::Status checked = CheckArchiveTarget(target); !checked.ok()) return checked;
  if (kind == v1::RELEASE_KIND_TREE && (IsWarPath(target) || IsJarPath(target))) {
    return absl::InvalidArgumentError(
        absl::StrCat(target,
                     " is the path of a WAR or JAR file, but this archive is unpacked into a directory (a tree); "
                     "specify the path of the symlink to that directory, or push the archive with --kind file"));
  }
  return absl::OkStatus();
}

}  // namespace jettyfleet
