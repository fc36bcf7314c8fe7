#include "coordinator/rolling/operation.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "common/proto_time.h"
#include "coordinator/fleet/view.h"

namespace jettyfleet {
namespace {

NodeVisit* FindVisit(Operation* operation, const std::string& node) {
  for (NodeVisit& visit : operation->visits) {
    if (visit.node == node && !visit.ended) return &visit;
  }
  return nullptr;
}

absl::Status ApplyBegan(const v1::JournalRecord& record, Operation* operation) {
  if (!IsOperationId(record.operation_id())) {
    return DoesNotFollow(record, "the operation id must consist of at most 40 lower-case letters, digits and dashes");
  }
  operation->id = record.operation_id();
  operation->cluster = record.cluster();
  operation->spec = record.operation_began().spec();
  operation->change_timeout = FromProto(operation->spec.change_timeout());
  operation->began_at = FromProto(record.at());
  return absl::OkStatus();
}

// What takes a node out, and what was looked at for it. Archives stay where they were put.
bool IsOfOneVisit(const v1::Action& action) {
  return action.has_set_lb_server() || action.has_evict_node() || action.has_standby_node() ||
         action.has_cleanup_resource() || action.has_look_at_leftovers() || action.has_predict_transition() ||
         action.has_plan_task() || action.has_maintain_node();
}

absl::Status ApplyTurnPutOff(const v1::JournalRecord& record, Operation* operation) {
  const std::string& node = record.step_entered().node();
  std::vector<NodeVisit>& visits = operation->visits;
  const auto visit = std::find_if(visits.begin(), visits.end(),
                                  [&node](const NodeVisit& one) { return one.node == node && !one.ended; });
  if (visit == visits.end()) return DoesNotFollow(record, absl::StrCat("node ", node, " is not being processed"));
  const std::string group = visit->Group();
  visits.erase(visit);
  // Whoever went along with it has another one to go with, or is the first itself.
  std::string first;
  for (NodeVisit& along : visits) {
    if (along.ended || along.Group() != group || group != node) continue;
    along.along_with = first;
    if (first.empty()) first = along.node;
  }
  for (IssuedAction& action : operation->actions) {
    if (action.node == node && !action.undo && IsOfOneVisit(action.action)) action.of_past_visit = true;
  }
  return absl::OkStatus();
}

// Nodes that serve nobody do not count against how many may be out.
bool AreAllSick(const std::vector<const NodeVisit*>& visits) {
  return std::all_of(visits.begin(), visits.end(),
                     [](const NodeVisit* visit) { return visit->health == v1::NODE_HEALTH_SICK; });
}

absl::Status ApplyStep(const v1::JournalRecord& record, Operation* operation) {
  const v1::StepEntered& entered = record.step_entered();
  if (entered.step() == v1::NODE_STEP_WAITING) return ApplyTurnPutOff(record, operation);
  NodeVisit* visit = FindVisit(operation, entered.node());
  if (visit == nullptr) {
    const NodeVisit* const current = operation->Current();
    const std::size_t at_once = std::max<std::size_t>(1, operation->spec.rollout().max_unavailable());
    const bool is_sick = entered.health() == v1::NODE_HEALTH_SICK && AreAllSick(operation->UnderWay());
    if (operation->UnderWay().size() >= at_once && !is_sick) {
      return DoesNotFollow(record, absl::StrCat("node ", current->node, " is still being processed"));
    }
    const std::string along_with = current == nullptr ? "" : current->Group();
    visit = &operation->visits.emplace_back();
    visit->node = entered.node();
    visit->along_with = along_with;
  }
  visit->step = entered.step();
  if (entered.step() == v1::NODE_STEP_GATE) visit->health = entered.health();
  visit->entered.emplace(entered.step(), FromProto(record.at()));
  return absl::OkStatus();
}

// The node whose visit the record belongs to.
const std::string& VisitedBy(const v1::JournalRecord& record) {
  if (record.has_milestone_reached()) return record.milestone_reached().node();
  if (record.has_audit_baseline_taken()) return record.audit_baseline_taken().node();
  if (record.has_transition_predicted()) return record.transition_predicted().node();
  return record.has_audit_ended() ? record.audit_ended().node() : record.node_ended().report().node();
}

absl::Status ApplyToVisit(const v1::JournalRecord& record, Operation* operation) {
  NodeVisit* const visit = FindVisit(operation, VisitedBy(record));
  if (visit == nullptr)
    return DoesNotFollow(record, absl::StrCat("node ", VisitedBy(record), " is not being processed"));
  if (record.has_audit_baseline_taken()) visit->audit_baseline = record.audit_baseline_taken().baseline();
  if (record.has_transition_predicted()) visit->predicted = record.transition_predicted().predicted();
  if (record.has_audit_ended()) visit->audit = record.audit_ended();
  if (record.has_milestone_reached()) {
    const v1::MilestoneReached& reached = record.milestone_reached();
    Milestones& seen = reached.resource().empty() ? *visit : visit->others[reached.resource()];
    seen.reached.emplace(reached.step(), FromProto(record.at()));
    if (!reached.instance_went_to().empty()) seen.instance_went_to = reached.instance_went_to();
    if (reached.step() == v1::NODE_STEP_CONNECTIONS_LEFT) visit->open_connections = reached.open_connections();
  }
  if (record.has_node_ended()) {
    visit->ended = true;
    visit->ended_at = FromProto(record.at());
    visit->report = record.node_ended().report();
  }
  return absl::OkStatus();
}

}  // namespace

absl::Time NodeVisit::Entered(v1::NodeStep wanted) const {
  const auto found = entered.find(wanted);
  return found == entered.end() ? absl::InfinitePast() : found->second;
}

absl::Time Milestones::Reached(v1::NodeStep wanted) const {
  const auto found = reached.find(wanted);
  return found == reached.end() ? absl::InfinitePast() : found->second;
}

const Milestones& NodeVisit::Other(const std::string& resource) const {
  static const Milestones& none = *new Milestones();
  const auto other = others.find(resource);
  return other == others.end() ? none : other->second;
}

std::vector<const NodeVisit*> Operation::UnderWay() const {
  std::vector<const NodeVisit*> under_way;
  for (const NodeVisit& visit : visits) {
    if (!visit.ended) under_way.push_back(&visit);
  }
  return under_way;
}

std::set<std::string> Operation::NodesUnderWay() const {
  std::set<std::string> nodes;
  for (const NodeVisit* const visit : UnderWay()) nodes.insert(visit->node);
  return nodes;
}

const NodeVisit* Operation::Current() const { return FindBy(visits, &NodeVisit::ended, false); }

bool Operation::IsBusyForOthers(const std::string& host, const std::string& node) const {
  std::set<std::string> others = NodesUnderWay();
  others.erase(node);
  return std::any_of(actions.begin(), actions.end(), [&](const IssuedAction& action) {
    return !action.ended && !action.only_looks() && action.host == host && others.count(action.node) > 0;
  });
}

bool Operation::Touched() const {
  return std::any_of(actions.begin(), actions.end(),
                     [](const IssuedAction& action) { return !action.node.empty() && !action.only_looks(); });
}

bool Operation::Touched(const std::string& node) const {
  return std::any_of(actions.begin(), actions.end(),
                     [&node](const IssuedAction& action) { return action.node == node && !action.only_looks(); });
}

bool Operation::IsBeforeFirstBaseline() const {
  return std::none_of(visits.begin(), visits.end(),
                      [](const NodeVisit& visit) { return visit.ended || visit.step >= v1::NODE_STEP_BASELINE; });
}

bool Operation::IsAbsent(const std::string& node) const {
  return std::count(absent_nodes.begin(), absent_nodes.end(), node) > 0;
}

bool Operation::AllVisited() const {
  if (!planned) return false;
  return std::all_of(nodes.begin(), nodes.end(), [this](const std::string& node) {
    return std::any_of(visits.begin(), visits.end(),
                       [&node](const NodeVisit& visit) { return visit.node == node && visit.ended; });
  });
}

absl::Status Apply(const v1::JournalRecord& record, Operation* operation) {
  const bool begins = record.kind_case() == v1::JournalRecord::kOperationBegan;
  if (begins != operation->id.empty()) {
    return DoesNotFollow(record, begins ? "the operation has already begun" : "the operation has not begun");
  }
  if (!begins && record.operation_id() != operation->id)
    return DoesNotFollow(record, "the record belongs to another operation");
  if (operation->end.has_value()) return DoesNotFollow(record, "the operation has ended");

  switch (record.kind_case()) {
    case v1::JournalRecord::kOperationBegan:
      return ApplyBegan(record, operation);
    case v1::JournalRecord::kNodesPlanned:
      if (operation->planned) return DoesNotFollow(record, "the nodes were already planned");
      operation->planned = true;
      operation->nodes.assign(record.nodes_planned().nodes().begin(), record.nodes_planned().nodes().end());
      operation->instance_nodes.assign(record.nodes_planned().instance_nodes().begin(),
                                       record.nodes_planned().instance_nodes().end());
      operation->absent_nodes.assign(record.nodes_planned().absent_nodes().begin(),
                                     record.nodes_planned().absent_nodes().end());
      for (const v1::ApplicationNodes& other : record.nodes_planned().others()) {
        operation->others[other.resource()] = {other.nodes().begin(), other.nodes().end()};
      }
      return absl::OkStatus();
    case v1::JournalRecord::kStepEntered:
      return ApplyStep(record, operation);
    case v1::JournalRecord::kMilestoneReached:
    case v1::JournalRecord::kAuditBaselineTaken:
    case v1::JournalRecord::kTransitionPredicted:
    case v1::JournalRecord::kNodeEnded:
      return ApplyToVisit(record, operation);
    case v1::JournalRecord::kActionIssued:
    case v1::JournalRecord::kActionEnded:
      return operation->Note(record);
    case v1::JournalRecord::kStopRequested:
      if (operation->stop.has_value()) return DoesNotFollow(record, "it was already stopped");
      operation->stop = record.stop_requested();
      operation->stop_at = FromProto(record.at());
      return absl::OkStatus();
    case v1::JournalRecord::kAlertBaselineTaken:
      operation->alert_baseline = record.alert_baseline_taken();
      return absl::OkStatus();
    case v1::JournalRecord::kAlertsUnwatched:
      operation->alerts_unwatched = record.alerts_unwatched();
      return absl::OkStatus();
    case v1::JournalRecord::kUnitFailed:
      operation->unit_failures.push_back(record.unit_failed());
      return absl::OkStatus();
    case v1::JournalRecord::kAuditBegan:
      if (operation->Current() != nullptr) return DoesNotFollow(record, "a node is still being processed");
      operation->audit_began_at = FromProto(record.at());
      return absl::OkStatus();
    case v1::JournalRecord::kAuditEnded:
      if (!record.audit_ended().node().empty()) return ApplyToVisit(record, operation);
      if (operation->Current() != nullptr) return DoesNotFollow(record, "a node is still being processed");
      operation->audit = record.audit_ended();
      return absl::OkStatus();
    case v1::JournalRecord::kOperationResumed:
      ++(record.operation_resumed().was_cut_off() ? operation->cut_offs : operation->resumes);
      operation->resumed_at = FromProto(record.at());
      return absl::OkStatus();
    case v1::JournalRecord::kOperationPaused:
      if (!operation->paused_by.empty()) return DoesNotFollow(record, "it was already paused");
      if (record.operation_paused().by().empty()) return DoesNotFollow(record, "nobody paused it");
      operation->paused_by = record.operation_paused().by();
      operation->paused_at = FromProto(record.at());
      operation->visits_when_paused = operation->visits.size();
      return absl::OkStatus();
    case v1::JournalRecord::kOperationContinued:
      if (operation->paused_by.empty()) return DoesNotFollow(record, "it was not paused");
      operation->paused_by.clear();
      operation->continued_at = FromProto(record.at());
      operation->past_pauses[operation->paused_at] = operation->continued_at;
      return absl::OkStatus();
    case v1::JournalRecord::kOperationEnded:
      if (operation->Current() != nullptr) return DoesNotFollow(record, "a node is still being processed");
      operation->end = record.operation_ended();
      operation->ended_at = FromProto(record.at());
      return absl::OkStatus();
    case v1::JournalRecord::kCoordinatorStarted:
    case v1::JournalRecord::kDescriptionStored:
    case v1::JournalRecord::kHostEvent:
    case v1::JournalRecord::kApplyBegan:
    case v1::JournalRecord::kApplyStepEnded:
    case v1::JournalRecord::kApplyEnded:
    case v1::JournalRecord::kRouteBegan:
    case v1::JournalRecord::kRouteEnded:
    case v1::JournalRecord::KIND_NOT_SET:
      return DoesNotFollow(record, "this type of record does not belong to an operation");
  }
  return DoesNotFollow(record, "its kind is unknown");
}

std::string PurposeOn(const Operation& operation, const std::string& node, absl::string_view what) {
  return absl::StrCat(operation.id, "/", node, "/", what);
}

std::string ActPurpose(const Operation& operation, const NodeVisit& visit) {
  return PurposeOn(operation, visit.node, "act");
}

bool IsOperationId(const std::string& id) {
  return !id.empty() && id.size() <= 40 && std::all_of(id.begin(), id.end(), [](char c) {
    return absl::ascii_islower(c) || absl::ascii_isdigit(c) || c == '-';
  });
}

}  // namespace jettyfleet
