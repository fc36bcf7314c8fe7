#include "common/render/closing_lines.h"

#include <csignal>
#include <cstdint>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/render/operation_views.h"
#include "common/render/real_traffic_view.h"
#include "common/render/report_parts.h"
#include "common/render/text.h"

namespace jettyfleet {
namespace {

std::string RequestsText(const v1::OperationReport& report) {
  std::string text;
  if (report.clients().requests() > 0 && !IsCountedByNodes(report)) {
    absl::StrAppend(&text, "; ", report.clients().errors(), " of ",
                    Count(report.clients().requests(), "client request"), " failed");
    // A deployment that 4xx have stopped must not seem to have harmed nobody.
    if (report.state() == v1::OPERATION_STATE_FAILED && report.clients().status_4xx() > 0) {
      absl::StrAppend(&text, ", and ", report.clients().status_4xx(), " got a 4xx");
    }
  }
  if (report.traffic().requests() > 0) {
    absl::StrAppend(&text, "; ", report.traffic().failures(), " of ",
                    Count(report.traffic().requests(), "test request"), " failed");
  }
  return text;
}

std::string LineOnRealRequests(const v1::OperationReport& report) {
  if (!report.spec().rollout().rolls_back().empty()) return "";
  if (!report.real_traffic().empty()) return WhatClientsHaveTried(report);
  const auto has_release = [](const v1::NodeReport& node) { return !node.release().sha256().empty(); };
  const auto was_returned = [](const v1::NodeReport& node) { return node.has_return_lb(); };
  if (absl::c_none_of(report.nodes(), has_release) || absl::c_any_of(report.nodes(), was_returned)) return "";
  return report.spec().without_drain() ? "" : "the new release was not put into service on any node";
}

std::string LineOnLostSessions(const v1::OperationReport& report) {
  const uint64_t lost = report.traffic().sessions_lost();
  if (lost == 0 || report.keeps_no_sessions()) return "";
  const bool can_wait_for_users =
      report.can_drain_sessions() && absl::c_any_of(report.nodes(), [](const auto& node) { return node.has_drain(); });
  return absl::StrCat("test users lost ", Count(lost, "session"),
                      ", so real users are likely to have lost theirs too; a shared session store keeps them",
                      can_wait_for_users ? ", and --drain-idle 5m lets users finish first" : "");
}

std::string LineOnCutConnections(const v1::OperationReport& report) {
  uint64_t cut = 0;
  for (const v1::NodeReport& node : report.nodes()) cut += node.cut_connections();
  if (cut == 0) return "";
  return absl::StrCat(Count(cut, "connection"), " outlasted the drain and ", cut == 1 ? "was" : "were", " cut",
                      report.spec().rollout().rolls_back().empty()
                          ? "; --drain-deadline 2m gives long requests more time"
                          : "; a rollback is brief unless the deployment was given a longer --drain-deadline");
}

// systemd's result is "timeout" if it has killed the unit. Pacemaker's own stop goes through systemd too.
std::string LineOnKilledUnits(const v1::OperationReport& report) {
  std::set<std::string> nodes;
  std::set<std::string> units;
  for (const v1::UnitFailure& failure : report.unit_failures()) {
    if (failure.result() != "timeout" || failure.signal() != SIGKILL) continue;
    nodes.insert(failure.node());
    units.insert(failure.unit());
  }
  if (nodes.empty()) return "";
  return absl::StrCat(
      absl::StrJoin(units, ", "), " did not stop in time and was killed on ", absl::StrJoin(nodes, ", "),
      "; to let its work finish, raise stop.timeout in the description, and then TimeoutStopSec in the unit");
}

bool BelongsInSummary(v1::RemarkCode code) {
  return code == v1::REMARK_CODE_NODE_FILES || code == v1::REMARK_CODE_CHANGE_ELSEWHERE ||
         code == v1::REMARK_CODE_NOT_BLAMED;
}

void AppendLines(const std::vector<std::string>& lines, std::string* text) {
  for (const std::string& line : lines) absl::StrAppend(text, kIndent, Harmless(line), "\n");
}

}  // namespace

std::vector<std::string> ClientImpactLines(const v1::OperationReport& report) {
  std::vector<std::string> lines = {LineOnRealRequests(report), LineOnLostSessions(report),
                                    LineOnCutConnections(report), LineOnKilledUnits(report)};
  std::erase(lines, "");
  return lines;
}

std::string RenderClosingLines(const v1::OperationReport& report, absl::Time now, bool colour) {
  std::string text = absl::StrCat(report.spec().rollout().rolls_back().empty() ? "" : "rollback ",
                                  Paint(StateCell(report.state()), colour), " after ", ElapsedText(report, now),
                                  RequestsText(report), "\n");
  const bool has_ended = HasEnded(report.state());
  if (has_ended && !report.reason().empty()) AppendLines({report.reason()}, &text);
  AppendLines(ClientImpactLines(report), &text);
  if (!has_ended) return text;
  for (const v1::Remark& remark : report.coded_remarks()) {
    if (BelongsInSummary(remark.code())) AppendLines({remark.text()}, &text);
  }
  if (report.state() != v1::OPERATION_STATE_REFUSED && !report.spec().rollout().task().has_by_hand()) {
    AppendLines(TaskNotes(report), &text);
  }
  if (report.state() == v1::OPERATION_STATE_PASSED) return text;
  if (const std::string rule = RuleText(report); !rule.empty()) absl::StrAppend(&text, kIndent, "rule: ", rule, "\n");
  return absl::StrCat(text, RenderUnitFailures(report, colour), RenderTaskOutput(report, TaskOutputs::kOfProblems));
}

}  // namespace jettyfleet
