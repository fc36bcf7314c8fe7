#include "tests/simulation/outline.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jettyfleet {
namespace {

std::string ActionArguments(const v1::Action& action) {
  if (action.has_evict_node()) return absl::StrCat(" ", action.evict_node().node());
  if (action.has_standby_node()) return absl::StrCat(" ", action.standby_node().node());
  if (action.has_remove_cib_lease()) return absl::StrCat(" ", action.remove_cib_lease().lease_id());
  if (!action.has_set_lb_server()) return "";
  const v1::SetLbServer& change = action.set_lb_server();
  return absl::StrCat(" ", change.server(), " ", v1::LbServerFact::AdminState_Name(change.state()));
}

std::string ActionLine(const HistoryEvent& sent) {
  const v1::Action& action = sent.action;
  if (action.has_renew_lock() || action.has_look_at_leftovers() || action.has_predict_transition()) return "";
  return absl::StrCat("  ", sent.host, ": ", v1::Action::descriptor()->FindFieldByNumber(action.kind_case())->name(),
                      ActionArguments(action), sent.undo ? " (undo)" : "");
}

std::string AuditLine(const v1::AuditEnded& audit) {
  std::string line = absl::StrCat("audit ", audit.node().empty() ? "operation" : audit.node());
  for (const v1::AuditFinding& finding : audit.findings()) {
    if (finding.verdict() == v1::AuditFinding::VERDICT_PASSED) continue;
    absl::StrAppend(&line, "\n  ", finding.id(), finding.node().empty() ? "" : " ", finding.node(), " ",
                    v1::AuditFinding::Verdict_Name(finding.verdict()));
  }
  return line;
}

std::string NodeEndLine(const v1::NodeReport& report) {
  return absl::StrCat(report.node(), " ended", report.was_dc() ? " was_dc" : "",
                      report.instance_went_to().empty() ? "" : " instance_went_to=", report.instance_went_to(),
                      report.problem().empty() ? "" : " problem");
}

std::string RecordLine(const v1::JournalRecord& record) {
  if (record.has_nodes_planned()) return absl::StrCat("planned ", absl::StrJoin(record.nodes_planned().nodes(), " "));
  if (record.has_step_entered()) {
    return absl::StrCat(record.step_entered().node(), " ", v1::NodeStep_Name(record.step_entered().step()));
  }
  if (record.has_stop_requested()) {
    return absl::StrCat("stop ", v1::StopRequested::Cause_Name(record.stop_requested().cause()));
  }
  if (record.has_audit_ended()) return AuditLine(record.audit_ended());
  if (record.has_node_ended()) return NodeEndLine(record.node_ended().report());
  if (record.has_operation_resumed()) return "resumed";
  if (!record.has_operation_ended()) return "";
  const v1::OperationEnded& end = record.operation_ended();
  return absl::StrCat(v1::OperationState_Name(end.state()), " remarks=", end.remarks_size());
}

std::string EventLine(const HistoryEvent& event) {
  if (event.kind == HistoryEvent::kDurable) return RecordLine(event.record);
  if (event.kind == HistoryEvent::kSent) return ActionLine(event);
  if (event.kind == HistoryEvent::kJournalFull) return "fault: journal full";
  if (event.kind == HistoryEvent::kCrashed) return "fault: coordinator killed";
  return "";
}

}  // namespace

std::string Outline(const History& history) {
  std::string outline;
  std::string previous;
  for (const HistoryEvent& event : history.events()) {
    const std::string line = EventLine(event);
    // The number of retries depends on timing.
    if (line.empty() || line == previous) continue;
    absl::StrAppend(&outline, line, "\n");
    previous = line;
  }
  return outline;
}

}  // namespace jettyfleet
