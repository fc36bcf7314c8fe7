#include "coordinator/rolling/turn.h"

#include "absl/strings/str_cat.h"

namespace jettyfleet {

void Turn::PlanNodes(const std::vector<std::string>& nodes, const std::vector<std::string>& instance_nodes,
                     const std::vector<std::string>& absent_nodes,
                     const std::map<std::string, std::set<std::string>>& others) {
  v1::NodesPlanned* planned = Record("the nodes that run an instance, the DC last").mutable_nodes_planned();
  planned->mutable_nodes()->Assign(nodes.begin(), nodes.end());
  planned->mutable_instance_nodes()->Assign(instance_nodes.begin(), instance_nodes.end());
  planned->mutable_absent_nodes()->Assign(absent_nodes.begin(), absent_nodes.end());
  for (const auto& [resource, holders] : others) {
    v1::ApplicationNodes* const other = planned->add_others();
    other->set_resource(resource);
    other->mutable_nodes()->Assign(holders.begin(), holders.end());
  }
}

void Turn::Enter(const std::string& node, v1::NodeStep step, const std::string& why, v1::NodeHealth health) {
  v1::StepEntered* entered = Record(why).mutable_step_entered();
  entered->set_node(node);
  entered->set_step(step);
  entered->set_remark(why);
  entered->set_health(health);
}

void Turn::Note(const std::string& node, v1::NodeStep step, const std::string& instance_went_to) {
  v1::MilestoneReached* reached = Record("observed").mutable_milestone_reached();
  reached->set_node(node);
  reached->set_step(step);
  reached->set_instance_went_to(instance_went_to);
}

void Turn::NoteOther(const std::string& node, const std::string& resource, v1::NodeStep step,
                     const std::string& instance_went_to) {
  Note(node, step, instance_went_to);
  decision_.records.back().mutable_milestone_reached()->set_resource(resource);
}

void Turn::EndNode(const v1::NodeReport& report) {
  *Record(report.problem()).mutable_node_ended()->mutable_report() = report;
}

void Turn::TakeBaseline(const std::string& node, const v1::AuditBaseline& baseline) {
  v1::AuditBaselineTaken* taken = Record("state before the operation, for the audits").mutable_audit_baseline_taken();
  taken->set_node(node);
  *taken->mutable_baseline() = baseline;
}

void Turn::Predict(const std::string& node, const v1::PredictedTransition& predicted) {
  v1::TransitionPredicted* record = Record("crm_simulate").mutable_transition_predicted();
  record->set_node(node);
  *record->mutable_predicted() = predicted;
}

void Turn::BeginAudit() { Record("all nodes are done").mutable_audit_began(); }

void Turn::EndAudit(const v1::AuditEnded& audit) { *Record("").mutable_audit_ended() = audit; }

void Turn::Stop(v1::StopRequested::Cause cause, const std::string& reason) {
  v1::StopRequested* stop = Record(reason).mutable_stop_requested();
  stop->set_cause(cause);
  stop->set_reason(reason);
}

Goal Turn::Pursue(const std::string& purpose, absl::Time fresh, bool seen, absl::string_view what) {
  const Goal goal = JudgeGoal(op, purpose, fresh, seen);
  if (goal != Goal::kGaveUp) return goal;
  Stop(v1::StopRequested::CAUSE_ACTION_FAILED, absl::StrCat("the agent on ", op.LastAttempt(purpose)->host, " did not ",
                                                            what, "; see its log: journalctl -u jettyfleet-agent"));
  return goal;
}

void Turn::Pause(const std::string& by) { Record(by).mutable_operation_paused()->set_by(by); }

void Turn::Continue(const std::string& by) { Record(by).mutable_operation_continued()->set_by(by); }

void Turn::EndOperation(const v1::OperationEnded& end) { *Record(end.reason()).mutable_operation_ended() = end; }

}  // namespace jettyfleet
