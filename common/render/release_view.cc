// Describes a cluster's releases and its latest rollouts, for `status`, the page and `rollout rollback`.
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/deployments.h"
#include "common/hints.h"
#include "common/render/fleet_views.h"

namespace jettyfleet {
namespace {

std::string DescribeRollout(const v1::Deployment& deployment) {
  const std::string parts = absl::StrJoin(
      deployment.parts(), " and ",
      [](std::string* out, const v1::RolloutPart& part) { absl::StrAppend(out, part.name(), " ", part.version()); });
  return absl::StrCat(deployment.operation_id(), " (", parts, ")");
}

const char* VerbFor(v1::OperationState state) {
  if (state == v1::OPERATION_STATE_PASSED) return "passed";
  if (state == v1::OPERATION_STATE_ABORTED) return "was aborted";
  return state == v1::OPERATION_STATE_REFUSED ? "was refused" : "failed";
}

std::string DescribeEnd(const v1::Deployment& deployment) {
  return absl::StrCat(DescribeRollout(deployment), " ", VerbFor(deployment.state()), " at ",
                      DateTimeText(deployment.ended_at()));
}

std::string DescribeStop(const v1::Deployment& deployment) {
  if (!deployment.has_rollback()) return absl::StrCat(DescribeEnd(deployment), ": ", deployment.reason());
  const v1::RollbackSummary& rollback = deployment.rollback();
  return absl::StrCat(DescribeEnd(deployment), ", and its rollback ", rollback.id(), " ", VerbFor(rollback.state()),
                      ": ", rollback.reason());
}

void AddRolloutLine(const v1::ReleaseStatus& release, std::vector<LabelledLine>* lines) {
  const v1::Deployment& deployment = release.deployment();
  switch (release.state()) {
    case v1::ReleaseStatus::STATE_PAUSED:
      // The line about the running operation covers a pause between two nodes.
      if (IsUnfinished(release)) lines->push_back({"paused", DescribeStop(deployment), Tone::kBad});
      return;
    case v1::ReleaseStatus::STATE_UNFINISHED:
      return lines->push_back({"unfinished", DescribeStop(deployment), Tone::kBad});
    case v1::ReleaseStatus::STATE_STOPPED:
      return lines->push_back({"stopped", DescribeStop(deployment)});
    case v1::ReleaseStatus::STATE_ROLLING_BACK:
      return lines->push_back({"rolling back", DescribeEnd(deployment), Tone::kUnknown});
    case v1::ReleaseStatus::STATE_ROLLED_BACK:
      return lines->push_back(
          {"rolled back", absl::StrCat(DescribeEnd(deployment), ", and was undone by ", deployment.rollback().id())});
    default:
      return;
  }
}

std::string RemarkOnRecordedNodes(const v1::NodesWithRelease& group) {
  if (group.recorded().empty()) return "";
  if (group.recorded_size() == group.nodes_size()) return " (recorded, not observed)";
  return absl::StrCat(" (recorded, not observed, on ", absl::StrJoin(group.recorded(), ", "), ")");
}

}  // namespace

std::vector<LabelledLine> ReleaseLines(const v1::ClusterStatus& cluster) {
  std::vector<LabelledLine> lines;
  if (cluster.operation_paused()) {
    lines.push_back(
        {"paused", absl::StrCat(cluster.running_operation(), " waits before its next node"), Tone::kUnknown});
  }
  for (const v1::ReleaseStatus& release : cluster.releases()) {
    AddRolloutLine(release, &lines);
    if (release.groups().empty()) continue;
    const std::string groups =
        absl::StrJoin(release.groups(), "; ", [](std::string* out, const v1::NodesWithRelease& group) {
          absl::StrAppend(out, group.release(), " on ", absl::StrJoin(group.nodes(), ", "),
                          RemarkOnRecordedNodes(group));
        });
    lines.push_back(
        {cluster.description().resources_size() > 1 ? absl::StrCat("release of ", release.resource()) : "release",
         release.is_replaced_by_site() ? absl::StrCat(groups, "; put in place without jettyfleet") : groups});
  }
  if (cluster.has_next()) {
    lines.push_back({"next", absl::StrCat(cluster.next().command(), "   # ", cluster.next().effect()), Tone::kUnknown});
  } else if (cluster.operation_paused()) {
    // An older coordinator names no next step.
    lines.push_back({"next", ResumeByIdCommand(cluster.running_operation()), Tone::kUnknown});
  }
  return lines;
}

std::string RenderRollbackStart(const v1::RollbackRolloutResponse& rollback) {
  // An older coordinator answers only with the id.
  if (rollback.cluster().empty()) return "";
  std::string text =
      Harmless(absl::StrCat("cluster ", rollback.cluster(), ": rolling back ", rollback.rolls_back())) + "\n";
  for (const v1::ReleaseChange& change : rollback.changes()) {
    absl::StrAppend(
        &text, kIndent,
        Harmless(absl::StrCat(absl::StrJoin(change.nodes(), ", "), ": from ", change.from(), " back to ", change.to())),
        "\n");
  }
  return text;
}

}  // namespace jettyfleet
