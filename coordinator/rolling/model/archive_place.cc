#include "coordinator/rolling/model/archive_place.h"

#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/release_kind.h"
#include "coordinator/fleet/facts.h"

namespace jettyfleet {
namespace {

// nullptr: it is not described, or not said which.
const v1::ResourceDescription* Described(const v1::ClusterDescription& description, const std::string& resource) {
  if (resource.empty()) return description.resources_size() == 1 ? &description.resources(0) : nullptr;
  return FindResource(description, resource);
}

std::set<std::string> OwnersOf(const std::string& archive, const v1::ClusterDescription& description,
                               const v1::ListOperationsResponse& rollouts) {
  std::set<std::string> owners;
  for (const v1::OperationReport& rollout : rollouts.operations()) {
    const v1::DrillSpec& spec = rollout.spec();
    if (rollout.state() != v1::OPERATION_STATE_PASSED || spec.rollout().name() != archive) continue;
    if (FindResource(description, spec.resource()) != nullptr) owners.insert(spec.resource());
  }
  return owners;
}

bool IsCalled(const std::string& path, const std::string& name) {
  for (const char* const suffix : {"", ".war", ".jar", "/current"}) {
    if (absl::EndsWith(path, absl::StrCat("/", name, suffix))) return true;
  }
  return false;
}

// Holds the paths under identity.archives, in their order.
struct DescribedArchives {
  std::vector<std::string> wars;
  std::vector<std::string> jars;
  std::vector<std::string> others;
};

DescribedArchives DescribedArchivesOf(const v1::ResourceDescription& resource) {
  DescribedArchives archives;
  for (const std::string& path : resource.identity().archives()) {
    (IsWarPath(path) ? archives.wars : IsJarPath(path) ? archives.jars : archives.others).push_back(path);
  }
  return archives;
}

std::string PathCalled(const std::vector<std::string>& paths, const std::string& name) {
  const auto found = absl::c_find_if(paths, [&name](const std::string& path) { return IsCalled(path, name); });
  return found == paths.end() ? "" : *found;
}

// Returns the one target that a right to deploy `name` covers, or an empty string.
std::string TargetOfName(const v1::ResourceDescription& resource, bool is_only_resource, const std::string& name,
                         v1::ReleaseKind kind) {
  if (const auto found = resource.configuration().find(name); found != resource.configuration().end()) {
    return kind == v1::RELEASE_KIND_CONFIGURATION ? found->second : "";
  }
  if (kind == v1::RELEASE_KIND_CONFIGURATION) return "";
  const std::string place = ArchivePlaceOf(resource, name, kind);
  return is_only_resource || resource.name() == name || IsCalled(place, name) ? place : "";
}

}  // namespace

absl::StatusOr<std::string> ConfigurationPlaceOf(const v1::ClusterDescription& description, const std::string& resource,
                                                 const std::string& name) {
  const v1::ResourceDescription* const described = Described(description, resource);
  if (described == nullptr) {
    return absl::FailedPreconditionError(
        absl::StrCat("name the resource that configuration ", name, " belongs to, with --resource"));
  }
  if (const auto found = described->configuration().find(name); found != described->configuration().end()) {
    return found->second;
  }
  std::vector<std::string> folders;
  for (const std::string& path : described->identity().configuration()) {
    // A file is told by its ending; what it is on the nodes their agents say.
    const std::string last = path.substr(path.rfind('/') + 1);
    if (!absl::StrContains(last, '.') || absl::EndsWith(last, ".d")) folders.push_back(path);
  }
  if (folders.size() == 1 && described->configuration().empty()) return folders.front();
  return absl::FailedPreconditionError(
      absl::StrCat("the description does not say where configuration ", name, " belongs; add 'configuration: {", name,
                   ": /PATH/OF/ITS/FOLDER}' to resource ", described->name(), ", or use --target"));
}

std::string ArchivePlaceOf(const v1::ResourceDescription& resource, const std::string& name, v1::ReleaseKind kind) {
  const DescribedArchives archives = DescribedArchivesOf(resource);
  if (kind == v1::RELEASE_KIND_TREE) {
    const bool is_alone = resource.identity().archives_size() == 1 && !archives.others.empty();
    return is_alone ? archives.others.front() : PathCalled(archives.others, name);
  }
  if (std::string war = PathCalled(archives.wars, name); !war.empty()) return war;
  if (std::string jar = PathCalled(archives.jars, name); !jar.empty()) return jar;
  const std::vector<std::string>& files = archives.wars.empty() ? archives.jars : archives.wars;
  return files.size() == 1 ? files.front() : PathCalled(archives.others, name);
}

bool IsApplicationPath(const v1::ResourceDescription& resource, const std::string& target) {
  if (target.empty() || IsWarPath(target)) return true;
  const DescribedArchives archives = DescribedArchivesOf(resource);
  const std::vector<std::string>& paths = archives.jars.empty() ? archives.others : archives.jars;
  return archives.wars.empty() && (paths.empty() || paths.front() == target);
}

absl::Status CheckNothingInsideTrees(const v1::ResourceDescription& resource,
                                     const std::vector<v1::RolloutPart>& parts) {
  std::set<std::string> targets(resource.identity().archives().begin(), resource.identity().archives().end());
  for (const auto& [name, folder] : resource.configuration()) targets.insert(folder);
  for (const v1::RolloutPart& part : parts) targets.insert(part.target());
  for (const v1::RolloutPart& tree : parts) {
    if (tree.kind() != v1::RELEASE_KIND_TREE || tree.target().empty()) continue;
    for (const std::string& target : targets) {
      if (!absl::StartsWith(target, tree.target() + "/")) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          target, " is deployed inside the tree ", tree.target(), ", and would be lost when the tree is replaced; ",
          "move it out of the tree, or pack it into ", tree.name(), " and remove it from the description"));
    }
  }
  return absl::OkStatus();
}

bool IsDescribedTarget(const v1::ClusterDescription& description, const std::string& resource,
                       const v1::RolloutPart& part) {
  for (const v1::ResourceDescription& described : description.resources()) {
    if (!resource.empty() && described.name() != resource) continue;
    for (const v1::ReleaseKind kind : {v1::RELEASE_KIND_FILE, v1::RELEASE_KIND_TREE, v1::RELEASE_KIND_CONFIGURATION}) {
      if (part.kind() != v1::RELEASE_KIND_UNSPECIFIED && part.kind() != kind) continue;
      const std::string place = TargetOfName(described, description.resources_size() == 1, part.name(), kind);
      if (!place.empty() && (part.target().empty() || part.target() == place)) return true;
    }
  }
  return false;
}

absl::Status ChooseResource(const v1::ClusterDescription& description, const v1::ListOperationsResponse& rollouts,
                            v1::DrillSpec* spec) {
  const std::string& archive = spec->rollout().name();
  if (description.resources_size() < 2 || archive.empty()) return absl::OkStatus();
  const std::set<std::string> owners = OwnersOf(archive, description, rollouts);
  if (spec->resource().empty() && owners.size() == 1) spec->set_resource(*owners.begin());
  if (owners.empty() || spec->resource().empty() || owners.count(spec->resource()) > 0) return absl::OkStatus();
  if (!spec->rollout().target().empty() || FindResource(description, spec->resource()) == nullptr) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat("archive ", archive, " belongs to resource ",
                                                    absl::StrJoin(owners, ", "), " of cluster ", description.cluster(),
                                                    ", not to ", spec->resource(), "; if ", spec->resource(),
                                                    " also needs this archive, specify the path with --target"));
}

}  // namespace jettyfleet
