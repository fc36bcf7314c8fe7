#include "coordinator/rolling/model/release_content.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/release_kind.h"
#include "common/archive/release_version.h"
#include "common/proto_time.h"
#include "coordinator/rolling/model/archive_place.h"

namespace jettyfleet {

std::vector<std::string> ContentsOf(const v1::RolloutSpec& rollout) {
  std::vector<std::string> contents;
  for (const v1::RolloutPart& part : PartsOf(rollout)) {
    if (!part.sha256().empty()) contents.push_back(part.sha256());
  }
  return contents;
}

std::string ReleaseWords(const v1::RolloutSpec& rollout) {
  return absl::StrJoin(PartsOf(rollout), " and ", [](std::string* out, const v1::RolloutPart& part) {
    absl::StrAppend(out, part.name(), " ", part.version());
  });
}

std::string VersionToServe(const v1::RolloutSpec& rollout, const v1::ResourceDescription& resource) {
  for (const v1::RolloutPart& part : PartsOf(rollout)) {
    if (IsConfigurationPart(part) || !IsApplicationPath(resource, part.target())) continue;
    return WithoutDigest(part.version()).empty() ? "" : part.version();
  }
  return "";
}

std::string ContentFor(const v1::DrillSpec& spec, const std::string& node, const std::string& target) {
  const v1::RolloutSpec& rollout = spec.rollout();
  if (std::string previous = DigestToRestore(rollout, node, target); !previous.empty()) return previous;
  for (const v1::RolloutPart& part : PartsOf(rollout)) {
    if (part.target() == target) return part.sha256();
  }
  return "";
}

std::string StagingPurpose(const Operation& operation, const std::string& node, std::size_t part) {
  const std::string first = PurposeOn(operation, node, "stage");
  return part == 0 ? first : absl::StrCat(first, "-", part + 1);
}

std::vector<std::string> NodesToStage(const Operation& operation) {
  std::vector<std::string> nodes = operation.nodes;
  if (operation.policy.release != Policy::Release::kNew) return nodes;
  for (const std::string& node : operation.instance_nodes) {
    if (std::count(nodes.begin(), nodes.end(), node) == 0) nodes.push_back(node);
  }
  return nodes;
}

std::string InPlaceWhenStaged(const Operation& operation, const std::string& node, std::size_t part) {
  for (const IssuedAction* const attempt : operation.Attempts(StagingPurpose(operation, node, part))) {
    if (attempt->Answered(v1::ActionResult::OUTCOME_DONE)) return attempt->result.archive().in_place_sha256();
  }
  return "";
}

bool HadReleaseWhenStaged(const Operation& operation, const std::string& node) {
  const std::vector<v1::RolloutPart> parts = PartsOf(operation.spec.rollout());
  for (std::size_t part = 0; part < parts.size(); ++part) {
    if (InPlaceWhenStaged(operation, node, part) != parts[part].sha256()) return false;
  }
  return true;
}

bool HadDifferentReleasesWhenStaged(const Operation& operation) {
  const std::size_t parts = PartsOf(operation.spec.rollout()).size();
  for (std::size_t part = 0; part < parts; ++part) {
    std::set<std::string> digests;
    for (const std::string& node : NodesToStage(operation)) digests.insert(InPlaceWhenStaged(operation, node, part));
    digests.erase("");
    if (digests.size() > 1) return true;
  }
  return false;
}

bool IsInPlace(const Operation& operation, const std::string& node) {
  return operation.ReleaseSwitchOf(node).is_in_place;
}

bool MayHaveChanged(const Operation& operation, const std::string& node) {
  return operation.ReleaseSwitchOf(node).may_have_run;
}

std::string SwitchPurpose(const Operation& operation, const std::string& node) {
  return PurposeOn(operation, node, "switch");
}

bool IsSwitchQuery(const v1::Action& action) {
  const v1::SwitchArchive& change = action.switch_archive();
  return change.has_before() && FromProto(change.before()) == absl::UnixEpoch();
}

}  // namespace jettyfleet
