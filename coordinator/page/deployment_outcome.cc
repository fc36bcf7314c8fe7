#include "coordinator/page/deployment_outcome.h"

#include "absl/strings/str_cat.h"
#include "common/render/operation_views.h"

namespace jettyfleet {
namespace {

const char* OutcomeVerb(v1::OperationState state) {
  if (state == v1::OPERATION_STATE_PASSED) return "passed";
  if (state == v1::OPERATION_STATE_ABORTED) return "was aborted";
  return state == v1::OPERATION_STATE_REFUSED ? "was refused" : "failed";
}

}  // namespace

Cell DeploymentOutcomeCell(const std::string& release, v1::OperationState deployment, v1::OperationState rollback,
                           const std::string& restored) {
  const std::string outcome = absl::StrCat(release, " ", OutcomeVerb(deployment));
  if (rollback == v1::OPERATION_STATE_UNSPECIFIED) return {outcome, Tone::kBad};
  const std::string target = restored.empty() ? "" : absl::StrCat(" to ", restored);
  if (rollback == v1::OPERATION_STATE_PASSED) return {absl::StrCat(outcome, ", rolled back", target), Tone::kUnknown};
  if (HasEnded(rollback)) return {absl::StrCat(outcome, ", and its rollback ", OutcomeVerb(rollback)), Tone::kBad};
  const bool is_paused = rollback == v1::OPERATION_STATE_PAUSED;
  return {absl::StrCat(outcome, ", rolling back", target, is_paused ? " (paused)" : ""), Tone::kUnknown};
}

}  // namespace jettyfleet
