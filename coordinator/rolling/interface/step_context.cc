#include "coordinator/rolling/interface/step_context.h"

namespace jettyfleet {

StepResult StepContext::Send(const std::string& host, const std::string& node, const std::string& purpose,
                             const v1::Action& action, absl::Duration timeout, v1::ActionIssued::Role role) {
  Act(host, node, purpose, action, timeout, role);
  return StepResult::Recorded("an action");
}

StepResult StepContext::RecordMilestone(const std::string& node, v1::NodeStep milestone, const std::string& moved_to) {
  return RecordResourceMilestone(/*resource=*/"", node, milestone, moved_to);
}

StepResult StepContext::RecordResourceMilestone(const std::string& resource, const std::string& node,
                                                v1::NodeStep milestone, const std::string& moved_to) {
  v1::MilestoneReached* const reached = Record("observed").mutable_milestone_reached();
  reached->set_node(node);
  reached->set_step(milestone);
  reached->set_instance_went_to(moved_to);
  reached->set_resource(resource);
  return StepResult::Recorded("a milestone");
}

StepResult StepContext::RecordOpenConnections(const std::string& node, uint32_t count) {
  v1::MilestoneReached* const reached = Record("observed").mutable_milestone_reached();
  reached->set_node(node);
  reached->set_step(v1::NODE_STEP_CONNECTIONS_LEFT);
  reached->set_open_connections(count);
  return StepResult::Recorded("the connections that are still open");
}

StepResult StepContext::RecordPostponement(const std::string& node, const std::string& why) {
  v1::MilestoneReached* const reached = Record(why).mutable_milestone_reached();
  reached->set_node(node);
  reached->set_step(v1::NODE_STEP_POSTPONED);
  return StepResult::Recorded("that the node is postponed");
}

StepResult StepContext::RecordPlan(const v1::NodesPlanned& plan) {
  *Record("the nodes that run an instance, the DC last").mutable_nodes_planned() = plan;
  return StepResult::Recorded("the list of nodes");
}

StepResult StepContext::RecordBaseline(const std::string& node, const v1::AuditBaseline& baseline) {
  v1::AuditBaselineTaken* const taken =
      Record("state before the operation, for the audits").mutable_audit_baseline_taken();
  taken->set_node(node);
  *taken->mutable_baseline() = baseline;
  return StepResult::Recorded("the baseline");
}

StepResult StepContext::RecordPrediction(const std::string& node, const v1::PredictedTransition& predicted) {
  v1::TransitionPredicted* const record = Record("crm_simulate").mutable_transition_predicted();
  record->set_node(node);
  *record->mutable_predicted() = predicted;
  return StepResult::Recorded("the prediction");
}

StepResult StepContext::RecordAlertBaseline(const v1::AlertBaselineTaken& baseline) {
  *Record("alerts.stop_on").mutable_alert_baseline_taken() = baseline;
  return StepResult::Recorded("the alerts that were active at the start");
}

StepResult StepContext::RecordAlertsUnwatched(const std::string& problem) {
  Record("alerts.stop_on").mutable_alerts_unwatched()->set_problem(problem);
  return StepResult::Recorded("a gap in alert monitoring");
}

StepResult StepContext::RecordUnitFailure(const v1::UnitFailure& failure) {
  *Record("observed").mutable_unit_failed() = failure;
  return StepResult::Recorded("a unit's failure");
}

StepResult StepContext::RecordFinalAuditStart() {
  Record("all nodes are done").mutable_audit_began();
  return StepResult::Recorded("the start of the final audit");
}

StepResult StepContext::RecordAudit(const v1::AuditEnded& audit) {
  *Record("").mutable_audit_ended() = audit;
  return StepResult::Recorded("the audit's findings");
}

StepResult StepContext::RecordPause(const std::string& by) {
  Record(by).mutable_operation_paused()->set_by(by);
  return StepResult::Recorded("a pause");
}

StepResult StepContext::RecordEndOfPause(const std::string& by) {
  Record(by).mutable_operation_continued()->set_by(by);
  return StepResult::Recorded("the end of a pause");
}

}  // namespace jettyfleet
