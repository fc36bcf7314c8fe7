#include <algorithm>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "coordinator/fleet/facts.h"
#include "coordinator/fleet/own_traffic.h"
#include "coordinator/hold/timing.h"
#include "coordinator/rolling/gate/budget.h"
#include "coordinator/rolling/gate/judge_stop.h"
#include "coordinator/rolling/report.h"
#include "coordinator/rolling/traffic_window.h"
#include "coordinator/rolling/visit/visit.h"

namespace jettyfleet {
namespace {

// Primitives that are no clones and ran on the node before the visit; not of described applications, nor fence devices,
// which do nothing where they run.
std::set<std::string> Undescribed(const NodeVisit& visit, const ClusterView& view, const v1::ClusterFact& fact) {
  std::set<std::string> primitives;
  if (!visit.audit_baseline.has_value()) return primitives;
  for (const v1::AuditBaseline::Place& place : visit.audit_baseline->instances()) {
    if (place.node() == visit.node && !place.cloned()) primitives.insert(place.resource());
  }
  for (const v1::InstanceFact& instance : fact.instances()) {
    if (absl::StartsWith(instance.agent(), "stonith:")) primitives.erase(PrimitiveOf(instance.resource()));
  }
  // Addresses move by themselves, before anything else (address_move.h).
  if (const HostView* const dc = DcView(view)) {
    for (const v1::PrimitiveFact& primitive : dc->report.cib().primitives()) {
      if (!primitive.virtual_address().empty()) primitives.erase(primitive.id());
    }
  }
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    for (const std::string& described : PrimitivesOf(fact, resource)) primitives.erase(described);
  }
  return primitives;
}

std::set<std::string> RunsOn(const v1::ClusterFact& fact, const std::string& primitive) {
  std::set<std::string> nodes;
  for (const v1::InstanceFact& instance : fact.instances()) {
    if (PrimitiveOf(instance.resource()) != primitive || !instance.active() || instance.orphaned()) continue;
    nodes.insert(instance.nodes().begin(), instance.nodes().end());
  }
  return nodes;
}

// Of what nobody has described: when it was gone from the node, and where it has started since.
void NoteMoves(const NodeVisit& visit, const v1::ClusterFact& fact, Turn* turn) {
  for (const std::string& primitive : Undescribed(visit, turn->view, fact)) {
    const std::set<std::string> nodes = RunsOn(fact, primitive);
    if (!visit.Other(primitive).HasReached(v1::NODE_STEP_LEAVE)) {
      if (nodes.count(visit.node) == 0) turn->NoteOther(visit.node, primitive, v1::NODE_STEP_LEAVE);
    } else if (!visit.Other(primitive).HasReached(v1::NODE_STEP_CLUSTER_START) && !nodes.empty()) {
      turn->NoteOther(visit.node, primitive, v1::NODE_STEP_CLUSTER_START, *nodes.begin());
    }
  }
}

std::vector<Application> Others(const Operation& operation, const ClusterView& view, const NodeVisit& visit) {
  std::vector<Application> others = ApplicationsOn(operation, view, visit);
  std::erase_if(others, [](const Application& application) { return application.is_own; });
  return others;
}

// Nobody drains it: what it costs is the time in which it ran nowhere.
v1::ApplicationReport MoveOf(const std::string& resource, const Milestones& other) {
  v1::ApplicationReport report;
  report.set_resource(resource);
  report.set_undescribed(true);
  report.set_instance_went_to(other.instance_went_to);
  SetSpan(other.Reached(v1::NODE_STEP_LEAVE), other.Reached(v1::NODE_STEP_CLUSTER_START),
          &v1::ApplicationReport::mutable_away, &report);
  return report;
}

// Empty: failures of its clients count for the budget.
std::string WhyNotJudged(const Operation& operation, const ClusterView& view, const TrafficView& traffic,
                         const std::string& resource) {
  const std::string url = TrafficOf(view.description, resource).traffic.url();
  if (url.empty()) return "it has no traffic of its own";
  return IsJudged(operation, traffic, resource)
             ? ""
             : absl::StrCat(url, " did not answer all requests before the operation began");
}

}  // namespace

bool SeeOthersLeave(const NodeVisit& visit, absl::Time since, Turn* turn) {
  if (!TakesWholeNodes(turn->op.spec)) return true;
  const HostView* const host = ConnectedNode(turn->view, visit.node);
  if (turn->dc == nullptr || host == nullptr || turn->dc->fresh.cluster < since || host->fresh.units < since) {
    return false;
  }
  const v1::ClusterFact& fact = turn->dc->report.cluster();
  for (const Application& other : Others(turn->op, turn->view, visit)) {
    const bool gone =
        UnitActive(*host, *other.resource) == v1::ANSWER_NO && !HoldsInstance(fact, *other.resource, visit.node);
    if (gone && !SeenOf(visit, other).HasReached(v1::NODE_STEP_LEAVE)) {
      turn->NoteOther(visit.node, other.resource->name(), v1::NODE_STEP_LEAVE);
    }
  }
  NoteMoves(visit, fact, turn);
  return !turn->wrote() && StillThere(turn->op, turn->view, visit).empty();
}

void NoteOthersReturn(const NodeVisit& visit, absl::Time since, Turn* turn) {
  if (!TakesWholeNodes(turn->op.spec)) return;
  const HostView* const host = ConnectedNode(turn->view, visit.node);
  if (turn->dc == nullptr) return;
  const v1::ClusterFact& fact = turn->dc->report.cluster();
  const bool seen = turn->dc->fresh.cluster >= since;
  if (seen) NoteMoves(visit, fact, turn);
  for (const Application& other : Others(turn->op, turn->view, visit)) {
    if (ServesAgain(visit, other)) continue;
    turn->Ask(*turn->dc, Turn::Fact::kCluster, kClusterPoll, since);
    if (host != nullptr) turn->Ask(*host, Turn::Fact::kUnits, kUnitPoll, since);
    if (host != nullptr) turn->Ask(*host, Turn::Fact::kHttp, kHttpPoll, since);
    const std::string& name = other.resource->name();
    if (!SeenOf(visit, other).HasReached(v1::NODE_STEP_CLUSTER_START)) {
      // As of the operation's own: what was not seen to leave may still be on its way out, until the cluster rests.
      const bool has_left = SeenOf(visit, other).HasReached(v1::NODE_STEP_LEAVE) || fact.idle() == v1::ANSWER_YES;
      if (!seen || !has_left) continue;
      const std::string spare = SpareThatKeepsIt(visit, fact, other, *turn);
      if (!spare.empty() || StartedOn(fact, *other.resource).count(visit.node) > 0) {
        turn->NoteOther(visit.node, name, v1::NODE_STEP_CLUSTER_START, spare);
      }
      continue;
    }
    const absl::Time started = SeenOf(visit, other).Reached(v1::NODE_STEP_CLUSTER_START);
    if (host != nullptr && host->fresh.units >= started && host->fresh.http >= started &&
        UnitActive(*host, *other.resource) == v1::ANSWER_YES && PortsBound(*host, *other.resource) == v1::ANSWER_YES &&
        HttpHealthy(*host, *other.resource) == v1::ANSWER_YES) {
      turn->NoteOther(visit.node, name, v1::NODE_STEP_HTTP_READY);
    }
  }
}

bool OthersServe(const NodeVisit& visit, const Turn& turn) {
  const std::vector<Application> others = Others(turn.op, turn.view, visit);
  return std::all_of(others.begin(), others.end(), [&](const Application& other) { return ServesAgain(visit, other); });
}

std::string SpareThatKeepsIt(const NodeVisit& visit, const v1::ClusterFact& fact, const Application& application,
                             const Turn& turn) {
  if (turn.op.spec.return_policy() != v1::RETURN_POLICY_STAY || fact.idle() != v1::ANSWER_YES) return "";
  const std::set<std::string> started = StartedOn(fact, *application.resource);
  if (started.size() != application.holders.size() || HoldsInstance(fact, *application.resource, visit.node)) return "";
  const std::set<std::string> before = HoldersBefore(turn.op, visit, application);
  for (const std::string& node : started) {
    if (before.count(node) == 0) return node;
  }
  return "";
}

std::vector<v1::ApplicationReport> OthersOfVisit(const Operation& operation, const NodeVisit& visit,
                                                 const ClusterView& view, const TrafficView& traffic) {
  using R = v1::ApplicationReport;
  std::vector<R> reports;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    const std::string& name = resource.name();
    if (name == operation.spec.resource()) continue;
    const TrafficWindows& felt = TrafficFelt(operation, traffic, name);
    const v1::TrafficSummary* const before = FeltIn(felt, BaselineWindow(operation, visit));
    const v1::TrafficSummary* const out = FeltIn(felt, VisitWindow(visit));
    const auto other = visit.others.find(name);
    if (other == visit.others.end() && out == nullptr) continue;
    R& report = reports.emplace_back();
    report.set_resource(name);
    if (before != nullptr) *report.mutable_baseline() = *before;
    if (out != nullptr) *report.mutable_traffic() = *out;
    if (other == visit.others.end()) continue;
    report.set_remark(WhyNotJudged(operation, view, traffic, name));
    report.set_instance_went_to(other->second.instance_went_to);
    const absl::Time back = visit.Entered(v1::NODE_STEP_RESTORE);
    const Milestones& seen = other->second;
    SetSpan(visit.Entered(v1::NODE_STEP_ACT), seen.Reached(v1::NODE_STEP_LEAVE), &R::mutable_leave, &report);
    SetSpan(back, seen.Reached(v1::NODE_STEP_CLUSTER_START), &R::mutable_return_cluster, &report);
    SetSpan(back, seen.Reached(v1::NODE_STEP_HTTP_READY), &R::mutable_return_http, &report);
    SetSpan(back, seen.Reached(v1::NODE_STEP_LB_READY), &R::mutable_return_lb, &report);
  }
  for (const auto& [name, other] : visit.others) {
    if (FindResource(view, name) == nullptr) reports.push_back(MoveOf(name, other));
  }
  return reports;
}

std::vector<v1::ApplicationReport> OthersTraffic(const Operation& operation, const ClusterView& view,
                                                 const TrafficView& traffic) {
  std::vector<v1::ApplicationReport> reports;
  for (const v1::ResourceDescription& resource : view.description.resources()) {
    if (resource.name() == operation.spec.resource()) continue;
    const v1::TrafficSummary* const all = FeltIn(TrafficFelt(operation, traffic, resource.name()), "");
    const bool leaves_too = operation.others.count(resource.name()) > 0;
    if (all == nullptr && !leaves_too) continue;
    v1::ApplicationReport& report = reports.emplace_back();
    report.set_resource(resource.name());
    if (all != nullptr) *report.mutable_traffic() = *all;
    if (leaves_too) report.set_remark(WhyNotJudged(operation, view, traffic, resource.name()));
  }
  return reports;
}

std::string RemarkOnGuess(const Operation& operation, const ClusterView& view, const TrafficView& traffic) {
  const std::string& name = operation.spec.resource();
  const OwnTraffic own = TrafficOf(view.description, name);
  if (!own.is_guessed || !operation.Touched()) return "";
  const std::string advice = absl::StrCat("; describe 'traffic' for the resource ", name);
  const std::string why = WhyNotJudged(operation, view, traffic, name);
  if (!why.empty()) return absl::StrCat("the effect on clients of ", name, " is unknown, because ", why, advice);
  return absl::StrCat("clients of ", name, " were measured at ", own.traffic.url(), ", where its health requests go",
                      advice, " if they ask for something else");
}

}  // namespace jettyfleet
