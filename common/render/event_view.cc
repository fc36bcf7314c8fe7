#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/drill/actions.h"
#include "common/haproxy/server_state.h"
#include "common/operation_name.h"
#include "common/proto_time.h"
#include "common/render/operation_views.h"
#include "common/render/text.h"
#include "common/unit_failure.h"

namespace jettyfleet {
namespace {

Cell OutcomeCell(v1::ActionResult::Outcome outcome) {
  Tone tone = Tone::kBad;
  if (outcome == v1::ActionResult::OUTCOME_DONE) tone = Tone::kGood;
  if (outcome == v1::ActionResult::OUTCOME_UNSPECIFIED) tone = Tone::kUnknown;
  return {OutcomeWord(outcome), tone};
}

absl::string_view CauseName(v1::StopRequested::Cause cause) {
  switch (cause) {
    case v1::StopRequested::CAUSE_OPERATOR:
      return "requested by an operator";
    case v1::StopRequested::CAUSE_BUDGET:
      return "the budget is exceeded";
    case v1::StopRequested::CAUSE_GATE:
      return "the gate is closed";
    case v1::StopRequested::CAUSE_DEADLINE:
      return "a deadline passed";
    case v1::StopRequested::CAUSE_ACTION_FAILED:
      return "an action failed";
    case v1::StopRequested::CAUSE_CLUSTER:
      return "the cluster is not healthy";
    case v1::StopRequested::CAUSE_CONNECTIONS:
      return "clients would be cut off";
    case v1::StopRequested::CAUSE_WINDOW:
      return "the schedule's window is closing";
    case v1::StopRequested::CAUSE_ALERT:
      return "an alert is firing";
    case v1::StopRequested::CAUSE_ALERTS_UNKNOWN:
      return "Prometheus does not answer";
    case v1::StopRequested::CAUSE_SMOKE_TEST:
      return "a node failed its test";
    case v1::StopRequested::CAUSE_AUDIT:
      return "an audit did not pass";
    default:
      return "for an unknown reason";
  }
}

std::string WeightWords(const v1::SetLbWeight& set) {
  const std::string server = absl::StrCat(set.backend(), "/", set.server());
  if (set.mode() == v1::SetLbWeight::MODE_LEASED) return absl::StrCat("give ", server, " weight ", set.weight());
  if (set.mode() == v1::SetLbWeight::MODE_CONFIGURED) return absl::StrCat("give ", server, " its configured weight");
  return absl::StrCat("give ", server, " its previous weight");
}

// As `jettyfleet archive list` shows digests.
std::string Short(const std::string& sha256) { return sha256.substr(0, kDigestShown); }

std::string MarkWords(const v1::MarkReleases& marks) {
  std::vector<std::string> words;
  for (const v1::NodeMark& node : marks.nodes()) {
    words.push_back(node.release().empty() ? absl::StrCat(node.node(), " has no permitted release")
                                           : absl::StrCat(node.node(), " has ", Short(node.release())));
  }
  std::vector<std::string> allowed;
  for (const std::string& release : marks.allowed()) allowed.push_back(Short(release));
  if (!allowed.empty()) words.push_back(absl::StrCat(absl::StrJoin(allowed, " and "), " may serve"));
  return absl::StrCat("record in the cluster: ", absl::StrJoin(words, ", "));
}

std::string DaemonWords(v1::KillDaemon::Daemon daemon) {
  const std::string name = DaemonName(daemon);
  return name.empty() ? "a daemon unknown to this version of jettyfleet" : name;
}

std::string ActionWords(const v1::Action& action) {
  switch (action.kind_case()) {
    case v1::Action::kAcquireLock:
      return "take the cluster's lock";
    case v1::Action::kRenewLock:
      return "renew the cluster's lock";
    case v1::Action::kReleaseLock:
      return "release the cluster's lock";
    case v1::Action::kEvictNode:
      return absl::StrCat("evict ", action.evict_node().clone(), " from ", action.evict_node().node());
    case v1::Action::kStandbyNode:
      return absl::StrCat("put ", action.standby_node().node(), " in standby");
    case v1::Action::kRemoveCibLease:
      return absl::StrCat("remove ", action.remove_cib_lease().lease_id());
    case v1::Action::kSetLbServer:
      return absl::StrCat("set ", action.set_lb_server().backend(), "/", action.set_lb_server().server(), " to ",
                          AdminWord(action.set_lb_server().state()),
                          action.set_lb_server().closes_connections() ? " and close its connections" : "");
    case v1::Action::kCreateResource:
      return absl::StrCat("create resource ", action.create_resource().name());
    case v1::Action::kCloneResource:
      return absl::StrCat("clone resource ", action.clone_resource().name());
    case v1::Action::kSetOperation:
      return absl::StrCat("change operation ", action.set_operation().operation(), " of ",
                          action.set_operation().resource());
    case v1::Action::kSetMeta:
      return absl::StrCat("change meta attributes of ", action.set_meta().target());
    case v1::Action::kAvoidNode:
      return absl::StrCat("keep ", action.avoid_node().resource(), " off ", action.avoid_node().node());
    case v1::Action::kAllowNode:
      return absl::StrCat("let ", action.allow_node().resource(), " run on ", action.allow_node().node());
    case v1::Action::kRemoveLocation:
      return absl::StrCat("remove constraint ", action.remove_location().id());
    case v1::Action::kFailInstance:
      return absl::StrCat("tell Pacemaker that ", action.fail_instance().resource(), " has failed on ",
                          action.fail_instance().node());
    case v1::Action::kCleanupResource:
      return absl::StrCat("clear failures of ", action.cleanup_resource().resource(),
                          action.cleanup_resource().node().empty() ? "" : " on ", action.cleanup_resource().node());
    case v1::Action::kDisableUnit:
      return absl::StrCat("disable ", action.disable_unit().unit(), " at boot");
    case v1::Action::kPredictActions:
      return "predict what Pacemaker would do";
    case v1::Action::kInspect:
      return "inspect the host";
    case v1::Action::kLookForMarkers:
      return "look for markers";
    case v1::Action::kRemoveMarkers:
      return absl::StrCat("remove the marker ", action.remove_markers().marker());
    case v1::Action::kPredictTransition:
      return absl::StrCat("predict Pacemaker's reaction when ", action.predict_transition().node(), " leaves");
    case v1::Action::kLookAtLeftovers:
      return "check for leftovers";
    case v1::Action::kSetLbWeight:
      return WeightWords(action.set_lb_weight());
    case v1::Action::kSetLbAddress:
      return absl::StrCat("reach ", action.set_lb_address().backend(), "/", action.set_lb_address().server(), " at ",
                          action.set_lb_address().address(), " port ", action.set_lb_address().port());
    case v1::Action::kStageArchive:
      return absl::StrCat("stage ", Short(action.stage_archive().sha256()), " for ", action.stage_archive().target());
    case v1::Action::kDropStaged:
      return absl::StrCat("drop ", Short(action.drop_staged().sha256()), " staged for ", action.drop_staged().target());
    case v1::Action::kSwitchArchive:
      return absl::StrCat("switch ", action.switch_archive().target(), " to ", Short(action.switch_archive().sha256()));
    case v1::Action::kMarkReleases:
      return MarkWords(action.mark_releases());
    case v1::Action::kRestoreNodeOut:
      return "keep cluster services stopped, as they were before the node was reinstalled";
    case v1::Action::kReturnNode:
      return "start the node's cluster services again";
    case v1::Action::kMaintainNode:
      return absl::StrCat("begin task ", action.maintain_node().task().name());
    case v1::Action::kPlanTask:
      return absl::StrCat("preview what task ", action.plan_task().task(), " would do");
    case v1::Action::kStopUnit:
      return absl::StrCat("stop unit ", action.stop_unit().unit(), " directly, bypassing Pacemaker");
    case v1::Action::kKillUnit:
      return absl::StrCat("kill the main process of unit ", action.kill_unit().unit());
    case v1::Action::kFreezeUnit:
      return absl::StrCat("freeze unit ", action.freeze_unit().unit());
    case v1::Action::kBlackholePort:
      return absl::StrCat("drop packets to port ", action.blackhole_port().port(), " of ",
                          action.blackhole_port().unit());
    case v1::Action::kPartitionNode:
      return absl::StrCat("drop packets to and from ", absl::StrJoin(action.partition_node().peers(), ", "));
    case v1::Action::kKillDaemon:
      return absl::StrCat("kill ", DaemonWords(action.kill_daemon().daemon()));
    case v1::Action::kFenceNode:
      return absl::StrCat("have ", action.fence_node().node(), " fenced");
    case v1::Action::kUndoFault:
      return absl::StrCat("undo ", action.undo_fault().lease_id());
    case v1::Action::kBlockStore:
      return absl::StrCat("drop packets from ", action.block_store().unit(), " to its session store");
    case v1::Action::kFillDisk:
      return absl::StrCat("fill the file system at ", action.fill_disk().mount_point());
    case v1::Action::kRunSmokeTest:
      return absl::StrCat("run the smoke test of ", action.run_smoke_test().resource());
    case v1::Action::kLookAtFaultMeans:
      return "check which faults the host supports";
    default:
      break;
  }
  const std::optional<ArmedFault> armed = ArmedBy(action);
  if (!armed.has_value()) return "perform an action unknown to this version of jettyfleet";
  return absl::StrCat("begin ", KindOf(armed->fault), armed->unit.has_value() ? " for unit " : "",
                      armed->unit.value_or(""));
}

std::string OrReason(const std::string& text) { return text.empty() ? "" : absl::StrCat(": ", text); }

Cell Ended(const v1::ActionEnded& ended) {
  if (ended.unanswered()) return {absl::StrCat(ended.result().action_id(), " unanswered"), Tone::kUnknown};
  const Cell outcome = OutcomeCell(ended.result().outcome());
  return {absl::StrCat(ended.result().action_id(), " ", outcome.text, OrReason(ended.result().message())),
          outcome.tone};
}

Cell Predicted(const v1::TransitionPredicted& record) {
  const v1::PredictedTransition& predicted = record.predicted();
  if (!predicted.error().empty()) {
    return {absl::StrCat(record.node(), ": nothing could be predicted: ", predicted.error()), Tone::kUnknown};
  }
  return {absl::StrCat(record.node(), ": predicted ", PredictionWords(predicted))};
}

Cell Audited(const v1::AuditEnded& audit) {
  const std::string what = audit.node().empty() ? "final audit" : absl::StrCat(audit.node(), ": audit");
  const auto has_passed = [](const v1::AuditFinding& one) { return one.verdict() == v1::AuditFinding::VERDICT_PASSED; };
  const int others = audit.findings_size() - absl::c_count_if(audit.findings(), has_passed) + audit.surprises_size();
  if (others == 0) return {absl::StrCat(what, " passed"), Tone::kGood};
  return {absl::StrCat(what, " did not pass: ", Count(others, "finding")), Tone::kBad};
}

// "node-01: back after 9.7s, 0 of 351 requests failed".
Cell NodeEnded(const v1::NodeReport& report) {
  const Tone tone = report.problem().empty() ? Tone::kGood : Tone::kBad;
  std::string words = absl::StrCat(report.node(), ": ", report.problem());
  if (report.problem().empty()) {
    absl::StrAppend(&words, "back after ", SpanText(FromProto(report.ended_at()) - FromProto(report.began_at())));
  }
  if (report.has_traffic()) {
    absl::StrAppend(&words, ", ", report.traffic().failures(), " of ", report.traffic().requests(), " requests failed");
  }
  return {std::move(words), tone};
}

std::string StartedText(const v1::DrillSpec& spec) {
  return absl::StrCat(WhatText(spec), PassesAlerts(spec) ? ", with --despite-alerts" : "");
}

// Without text: a detail.
Cell BriefWords(const v1::JournalRecord& event) {
  switch (event.kind_case()) {
    case v1::JournalRecord::kOperationBegan:
      return {absl::StrCat(OperationNoun(event.operation_began().spec()), " ", event.operation_id(),
                           " started: ", StartedText(event.operation_began().spec()))};
    case v1::JournalRecord::kOperationEnded: {
      const Cell state = StateCell(event.operation_ended().state());
      return {absl::StrCat(OperationKindOf(event.operation_id()), " ", event.operation_id(), " ", state.text,
                           OrReason(event.operation_ended().reason())),
              state.tone};
    }
    case v1::JournalRecord::kMilestoneReached: {
      const v1::MilestoneReached& reached = event.milestone_reached();
      if (reached.step() == v1::NODE_STEP_CONNECTIONS_LEFT) {
        return {absl::StrCat(reached.node(), ": ", Count(reached.open_connections(), "connection"),
                             " outlasted the drain and will be cut")};
      }
      if (reached.step() != v1::NODE_STEP_LEAVE || !reached.resource().empty()) return {};
      return {absl::StrCat(reached.node(), ": out of service")};
    }
    case v1::JournalRecord::kNodeEnded:
      return NodeEnded(event.node_ended().report());
    case v1::JournalRecord::kCoordinatorStarted:
      return {"coordinator started"};
    case v1::JournalRecord::kOperationResumed:
      return {event.operation_resumed().was_cut_off() ? "resumed, agents are connected again"
                                                      : "resumed after a restart of the coordinator",
              Tone::kUnknown};
    case v1::JournalRecord::kNodesPlanned:
    case v1::JournalRecord::kStepEntered:
    case v1::JournalRecord::kActionIssued:
    case v1::JournalRecord::kActionEnded:
    case v1::JournalRecord::kAuditBaselineTaken:
    case v1::JournalRecord::kTransitionPredicted:
    case v1::JournalRecord::kAuditBegan:
    case v1::JournalRecord::kAuditEnded:
    case v1::JournalRecord::kAlertBaselineTaken:
      return {};
    default:
      return EventWords(event);
  }
}

// "  (alice: quickstart)".
std::string By(const v1::JournalRecord& event) {
  return event.who().empty() || absl::StartsWith(event.who(), "coordinator")
             ? ""
             : absl::StrCat("  (", Harmless(event.who()), Harmless(OrReason(event.why())), ")");
}

}  // namespace

std::string RenderBriefEvent(const v1::JournalRecord& event, bool with_cluster, bool colour) {
  const Cell words = BriefWords(event);
  if (words.text.empty()) return "";
  const std::string cluster =
      !with_cluster || event.cluster().empty() ? "" : absl::StrCat(Harmless(event.cluster()), "  ");
  return absl::StrCat(DateTimeText(event.at()), "  ", cluster, Paint(Harmless(words.text), words.tone, colour),
                      By(event), "\n");
}

Cell EventWords(const v1::JournalRecord& event) {
  switch (event.kind_case()) {
    case v1::JournalRecord::kCoordinatorStarted:
      return {absl::StrCat("coordinator ", event.coordinator_started().uuid(), " started, epoch ",
                           event.coordinator_started().epoch())};
    case v1::JournalRecord::kDescriptionStored:
      return {"description applied"};
    case v1::JournalRecord::kOperationBegan:
      return {absl::StrCat(OperationNoun(event.operation_began().spec()),
                           " began: ", StartedText(event.operation_began().spec()))};
    case v1::JournalRecord::kNodesPlanned:
      return {absl::StrCat("will process ", absl::StrJoin(event.nodes_planned().nodes(), ", "))};
    case v1::JournalRecord::kStepEntered:
      return {absl::StrCat(event.step_entered().node(), ": ", StateActivity(event.step_entered().step()),
                           OrReason(event.step_entered().remark()))};
    case v1::JournalRecord::kMilestoneReached:
      return {absl::StrCat(event.milestone_reached().node(), ": reached ", StepName(event.milestone_reached().step()),
                           event.milestone_reached().resource().empty() ? "" : " of ",
                           event.milestone_reached().resource())};
    case v1::JournalRecord::kOperationResumed:
      return {absl::StrCat("resumed by coordinator ", event.operation_resumed().coordinator(), ", epoch ",
                           event.operation_resumed().epoch()),
              Tone::kUnknown};
    case v1::JournalRecord::kOperationPaused:
      return {absl::StrCat("paused before the next node by ", event.operation_paused().by()), Tone::kUnknown};
    case v1::JournalRecord::kOperationContinued:
      return {absl::StrCat("resumed by ", event.operation_continued().by())};
    case v1::JournalRecord::kApplyBegan:
      return {absl::StrCat("apply began", event.apply_began().allow_disruption() ? ", disruption allowed" : "")};
    case v1::JournalRecord::kApplyStepEnded:
      return {absl::StrCat(event.apply_step_ended().step(), event.apply_step_ended().failed() ? ": failed" : ": done",
                           OrReason(event.apply_step_ended().detail())),
              event.apply_step_ended().failed() ? Tone::kBad : Tone::kGood};
    case v1::JournalRecord::kApplyEnded:
      return {absl::StrCat("apply ended", event.apply_ended().succeeded() ? "" : " unsuccessfully",
                           OrReason(event.apply_ended().reason())),
              event.apply_ended().succeeded() ? Tone::kGood : Tone::kBad};
    case v1::JournalRecord::kRouteBegan:
      return {absl::StrCat("route ", event.route_began().what(), " began",
                           event.route_began().nodes().empty() ? "" : ": ",
                           absl::StrJoin(event.route_began().nodes(), ", "))};
    case v1::JournalRecord::kRouteEnded:
      return {absl::StrCat("route change ended", event.route_ended().succeeded() ? "" : " unsuccessfully",
                           OrReason(event.route_ended().reason())),
              event.route_ended().succeeded() ? Tone::kGood : Tone::kBad};
    case v1::JournalRecord::kActionIssued:
      return {absl::StrCat(event.action_issued().undo() ? "undo, " : "", event.action_issued().host(), " is told to ",
                           ActionWords(event.action_issued().action()), " (", event.action_issued().action().id(),
                           ")")};
    case v1::JournalRecord::kActionEnded:
      return Ended(event.action_ended());
    case v1::JournalRecord::kStopRequested:
      return {absl::StrCat("stopping, ", CauseName(event.stop_requested().cause()),
                           OrReason(event.stop_requested().reason())),
              Tone::kBad};
    case v1::JournalRecord::kAuditBaselineTaken:
      return {absl::StrCat(event.audit_baseline_taken().node(), ": state recorded for the audit")};
    case v1::JournalRecord::kTransitionPredicted:
      return Predicted(event.transition_predicted());
    case v1::JournalRecord::kAlertBaselineTaken:
      return {absl::StrCat("monitoring the alerts in alerts.stop_on; ", event.alert_baseline_taken().series_size(),
                           " alert series from before the operation will be ignored")};
    case v1::JournalRecord::kAlertsUnwatched:
      return {absl::StrCat("alerts are not watched: ", event.alerts_unwatched().problem()), Tone::kUnknown};
    case v1::JournalRecord::kUnitFailed:
      return {absl::StrCat(event.unit_failed().node(), ": ", DescribeUnitFailure(event.unit_failed())), Tone::kBad};
    case v1::JournalRecord::kAuditBegan:
      return {"final audit begins"};
    case v1::JournalRecord::kAuditEnded:
      return Audited(event.audit_ended());
    case v1::JournalRecord::kNodeEnded:
      return {absl::StrCat(event.node_ended().report().node(), ": finished",
                           OrReason(event.node_ended().report().problem()))};
    case v1::JournalRecord::kOperationEnded: {
      const Cell state = StateCell(event.operation_ended().state());
      return {absl::StrCat(OperationKindOf(event.operation_id()), " ended: ", state.text,
                           OrReason(event.operation_ended().reason())),
              state.tone};
    }
    case v1::JournalRecord::kHostEvent:
      // Of a cluster as a whole it names no host.
      return {absl::StrCat(event.host_event().host(), event.host_event().host().empty() ? "" : ": ",
                           event.host_event().text())};
    case v1::JournalRecord::KIND_NOT_SET:
      break;
  }
  return {"an event type unknown to this version of jettyfleet", Tone::kUnknown};
}

std::string RenderEvent(const v1::JournalRecord& event, bool colour) {
  std::vector<std::string> parts = {absl::StrCat(event.sequence()), DateTimeText(event.at())};
  for (const std::string& part : {event.cluster(), event.operation_id()}) {
    parts.push_back(part.empty() ? "-" : Harmless(part));
  }
  const Cell words = EventWords(event);
  parts.push_back(Paint(Harmless(words.text), words.tone, colour));
  if (!event.who().empty()) {
    parts.push_back(absl::StrCat("[", Harmless(event.who()), Harmless(OrReason(event.why())), "]"));
  }
  return absl::StrCat(absl::StrJoin(parts, "  "), "\n");
}

}  // namespace jettyfleet
