#include "coordinator/rolling/rollout/served_release.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/archive/release_kind.h"
#include "coordinator/rolling/model/release_content.h"
#include "coordinator/rolling/rollout/rollout.h"

namespace jettyfleet {

v1::Action ComparisonOf(const ClusterView& view, const v1::DrillSpec& catch_up, const Policy& policy,
                        const std::string& node, const v1::RolloutPart& part) {
  v1::Action action;
  *action.mutable_stage_archive() = StagingOf(view, catch_up, policy, node, part);
  action.mutable_stage_archive()->set_only_compare(true);
  return action;
}

bool SaysWhatIsInPlace(const v1::ActionResult& result) {
  return result.outcome() == v1::ActionResult::OUTCOME_DONE || !result.archive().in_place_sha256().empty();
}

bool AreTheRecordedRelease(const FilesInPlace& files, const v1::RolloutSpec& catch_up) {
  return absl::c_equal(files, PartsOf(catch_up), [](const v1::ArchiveOutcome& found, const v1::RolloutPart& part) {
    return found.in_place_sha256() == part.sha256();
  });
}

bool AreSameFiles(const FilesInPlace& first, const FilesInPlace& second, const v1::RolloutSpec& catch_up) {
  const std::vector<v1::RolloutPart> parts = PartsOf(catch_up);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    // The digest of an edited configuration covers the node's own name and address, so the edits are compared.
    const bool has_same_edits = IsConfigurationPart(parts[i]) && !first[i].changes().empty() &&
                                absl::c_equal(first[i].changes(), second[i].changes());
    if (first[i].in_place_sha256() != second[i].in_place_sha256() && !has_same_edits) return false;
  }
  return true;
}

std::string ReplacedReleaseProblem(const v1::DrillSpec& catch_up) {
  const std::string targets =
      absl::StrJoin(PartsOf(catch_up.rollout()), " and ",
                    [](std::string* out, const v1::RolloutPart& part) { out->append(part.target()); });
  return absl::StrCat("the serving nodes no longer have the release that jettyfleet deployed to ", targets, ", and ",
                      catch_up.nodes(0), " does not have theirs");
}

std::string ComparisonPurpose(const Operation& catch_up, const std::string& node, std::size_t part) {
  return absl::StrCat(PurposeOn(catch_up, node, "compare"), "-", part + 1);
}

std::optional<FilesInPlace> ComparedFilesOf(const Operation& catch_up, const std::string& node) {
  FilesInPlace files;
  for (std::size_t part = 0; part < PartsOf(catch_up.spec.rollout()).size(); ++part) {
    const IssuedAction* const last = catch_up.LastAttempt(ComparisonPurpose(catch_up, node, part));
    if (last == nullptr || !last->ended || last->unanswered || !SaysWhatIsInPlace(last->result)) return std::nullopt;
    files.push_back(last->result.archive());
  }
  return files;
}

bool KeepsItsFiles(const Operation& operation) {
  if (operation.policy.release != Policy::Release::kSameAsServingNodes || operation.nodes.empty()) return false;
  // The node had missed no rollout, and the operation was begun for the files that it has.
  if (!operation.spec.rollout().back_to().empty()) return true;
  const std::optional<FilesInPlace> own = ComparedFilesOf(operation, operation.nodes.front());
  return own.has_value() && absl::c_any_of(operation.instance_nodes, [&](const std::string& peer) {
           const std::optional<FilesInPlace> served = ComparedFilesOf(operation, peer);
           return served.has_value() && AreSameFiles(*own, *served, operation.spec.rollout());
         });
}

}  // namespace jettyfleet
