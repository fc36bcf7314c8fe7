#include "coordinator/page/operations_table.h"

#include <map>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/render/html.h"
#include "common/render/operation_views.h"
#include "coordinator/page/deployment_outcome.h"

namespace jettyfleet {
namespace {

// Maps the id of each listed deployment that did not pass to its latest rollback, if it has one.
std::map<std::string, const v1::OperationReport*> RollbacksOfFailures(const v1::ListOperationsResponse& operations) {
  std::set<std::string> failures;
  std::map<std::string, const v1::OperationReport*> rollbacks;
  for (const v1::OperationReport& report : operations.operations()) {
    const std::string& undone = report.spec().rollout().rolls_back();
    if (undone.empty()) {
      if (report.state() != v1::OPERATION_STATE_PASSED) failures.insert(report.id());
    } else if (failures.contains(undone)) {
      rollbacks[undone] = &report;
    }
  }
  return rollbacks;
}

Cell OwnResultCell(const v1::OperationReport& report) {
  Cell cell = StateCell(report.state());
  if (!report.reason().empty()) absl::StrAppend(&cell.text, ": ", report.reason());
  // An automatic rollback has a row of its own only if the failed deployment is on an earlier page.
  if (report.spec().rollout().is_automatic() && cell.tone == Tone::kGood) cell.tone = Tone::kUnknown;
  return cell;
}

Cell JointResultCell(const v1::OperationReport& deployment, const v1::OperationReport& rollback) {
  const std::string& version = deployment.spec().rollout().version();
  Cell cell = DeploymentOutcomeCell(version.empty() ? "the release" : version, deployment.state(), rollback.state(),
                                    absl::StrJoin(rollback.spec().versions().before(), " and "));
  if (!deployment.reason().empty()) absl::StrAppend(&cell.text, ": ", deployment.reason());
  if (!rollback.reason().empty()) absl::StrAppend(&cell.text, "; rollback: ", rollback.reason());
  return cell;
}

}  // namespace

Table OperationsTable(const v1::ListOperationsResponse& operations, std::size_t max_rows, absl::Time now) {
  const std::map<std::string, const v1::OperationReport*> rollbacks = RollbacksOfFailures(operations);
  Table table({{"OPERATION"}, {"CLUSTER"}, {"WHAT"}, {"RESULT"}, {"BEGAN"}, {"TOOK"}, {"BY"}, {"WHY"}});
  for (auto report = operations.operations().rbegin(); report != operations.operations().rend(); ++report) {
    if (table.rows().size() == max_rows) break;
    if (rollbacks.contains(report->spec().rollout().rolls_back())) continue;
    const auto rollback = rollbacks.find(report->id());
    table.AddRow({OperationCell(report->id()),
                  {report->spec().cluster(), Tone::kPlain, AddressOf("/cluster/", report->spec().cluster())},
                  {WhatText(report->spec())},
                  rollback == rollbacks.end() ? OwnResultCell(*report) : JointResultCell(*report, *rollback->second),
                  {DateTimeText(report->began_at())},
                  {ElapsedText(*report, now)},
                  {report->spec().who()},
                  {report->spec().why()}});
  }
  return table;
}

}  // namespace jettyfleet
