#include "coordinator/page/fleet_row.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "common/render/fleet_views.h"
#include "common/render/operation_views.h"
#include "coordinator/page/deployment_outcome.h"
#include "coordinator/page/rollout_progress.h"

namespace jettyfleet {
namespace {

std::string ReleasesOfResource(const v1::ReleaseStatus& release) {
  if (release.groups().empty()) return "-";
  if (release.groups_size() == 1) return release.groups(0).release();
  return absl::StrJoin(release.groups(), ", ", [](std::string* out, const v1::NodesWithRelease& group) {
    absl::StrAppend(out, group.release(), " on ", Count(group.nodes_size(), "node"));
  });
}

Cell ClusterReleaseCell(const v1::ClusterStatus& cluster) {
  if (cluster.releases().empty()) return {"-"};
  if (cluster.releases_size() == 1) return {ReleasesOfResource(cluster.releases(0))};
  return {absl::StrJoin(cluster.releases(), "; ", [](std::string* out, const v1::ReleaseStatus& release) {
    absl::StrAppend(out, release.resource(), ": ", ReleasesOfResource(release));
  })};
}

// Returns an empty cell if the latest deployment has passed and is in effect.
Cell DeploymentStateCell(const v1::ReleaseStatus& release) {
  const v1::Deployment& deployment = release.deployment();
  const std::string parts = absl::StrJoin(
      deployment.parts(), " and ",
      [](std::string* out, const v1::RolloutPart& part) { absl::StrAppend(out, part.name(), " ", part.version()); });
  if (release.state() == v1::ReleaseStatus::STATE_DEPLOYED) return {};
  if (!HasEnded(deployment.state())) return {absl::StrCat("deploying ", parts)};
  return DeploymentOutcomeCell(parts, deployment.state(), deployment.rollback().state(), /*restored=*/"");
}

void AppendCell(const Cell& part, Cell* cell) {
  if (part.text.empty()) return;
  absl::StrAppend(&cell->text, cell->text.empty() ? "" : "; ", part.text);
  if (cell->tone != Tone::kBad && part.tone != Tone::kPlain) cell->tone = part.tone;
}

Cell WithRolloutProgress(Cell cell, const v1::ClusterStatus& cluster, const v1::OperationReport* rollout) {
  if (cluster.operation_paused()) cell = {absl::StrCat(cell.text, " (paused)"), Tone::kUnknown};
  if (rollout == nullptr) return cell;
  if (rollout->state() == v1::OPERATION_STATE_RESTORING) cell = {absl::StrCat(cell.text, " (stopping)"), Tone::kBad};
  const std::string progress = RolloutProgressText(*rollout, FromProto(cluster.as_of()));
  if (!progress.empty()) absl::StrAppend(&cell.text, ": ", progress);
  return cell;
}

bool IsDeploymentOrItsRollback(const std::string& operation_id, const v1::Deployment& deployment) {
  return !operation_id.empty() &&
         (deployment.operation_id() == operation_id || deployment.rollback().id() == operation_id);
}

// Returns the cell that stands for the column OPERATION of a terminal, and links to the running operation.
Cell OperationAndProgressCell(const v1::ClusterStatus& cluster, const RunningRollouts& rollouts,
                              const Cell& operation) {
  const auto found = rollouts.find(cluster.running_operation());
  const v1::OperationReport* const rollout =
      found != rollouts.end() && HasProgressToShow(found->second) ? &found->second : nullptr;
  Cell cell;
  bool is_operation_shown = false;
  for (const v1::ReleaseStatus& release : cluster.releases()) {
    const bool is_running = IsDeploymentOrItsRollback(cluster.running_operation(), release.deployment());
    const Cell state = DeploymentStateCell(release);
    AppendCell(is_running ? WithRolloutProgress(state, cluster, rollout) : state, &cell);
    is_operation_shown |= is_running;
  }
  // No deployment stands for a restart, a task or a drill.
  if (!is_operation_shown) {
    AppendCell(rollout == nullptr ? operation
                                  : WithRolloutProgress({RolloutWords(rollout->spec().rollout())}, cluster, rollout),
               &cell);
  }
  cell.link = operation.link;
  return cell;
}

}  // namespace

std::vector<Column> FleetColumns() {
  // A phone shows only the first columns without scrolling.
  return {{"CLUSTER"}, {"HEALTH"}, {"RELEASE"}, {"PROGRESS"},         {"PROBLEM"},
          {"LABELS"},  {"AGENTS"}, {"DC"},      {"LAST PASSED DRILL"}};
}

std::vector<Cell> FleetRow(const v1::ClusterStatus& cluster, const RunningRollouts& rollouts) {
  const Table terminal = ClustersTable({});
  const std::vector<Cell> terminal_row = ClusterRow(cluster);
  std::map<std::string, Cell> cells;
  for (std::size_t i = 0; i < terminal_row.size(); ++i) cells[terminal.columns()[i].title] = terminal_row[i];
  cells["RELEASE"] = ClusterReleaseCell(cluster);
  cells["PROGRESS"] = OperationAndProgressCell(cluster, rollouts, cells["OPERATION"]);
  std::vector<Cell> row;
  for (const Column& column : FleetColumns()) row.push_back(cells[column.title]);
  return row;
}

}  // namespace jettyfleet
