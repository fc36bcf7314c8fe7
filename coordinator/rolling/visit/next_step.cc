#include <algorithm>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/rolling/applications.h"
#include "coordinator/rolling/gate/mending.h"
#include "coordinator/rolling/report.h"
#include "coordinator/rolling/scenario.h"
#include "coordinator/rolling/traffic_window.h"
#include "coordinator/rolling/visit/visit.h"

namespace jettyfleet {
namespace {

void BeginBaseline(const NodeVisit& visit, Turn* turn) {
  turn->Enter(visit.node, v1::NODE_STEP_BASELINE);
  turn->Traffic(TrafficCommand::kWindow, BaselineWindow(turn->op, visit));
}

// The gate lets a node in that is out of rotation where it was left so for a rollback alone. To drain it would send
// those clients back to it whose sessions it holds.
bool IsKeptOut(const NodeVisit& visit, const Turn& turn) {
  const std::vector<HeldServer> servers = ServersToHold(turn.op, turn.view, visit);
  return !servers.empty() && std::all_of(servers.begin(), servers.end(), [](const HeldServer& server) {
    return server.fact != nullptr && server.fact->admin_state() == v1::LbServerFact::ADMIN_STATE_MAINT;
  });
}

// Nobody is there whom a drain would spare.
bool HasNoClients(const NodeVisit& visit, const Turn& turn) {
  if (turn.op.spec.rollout().rolls_back().empty()) return visit.health == v1::NODE_HEALTH_SICK;
  return Mends(turn.op) && turn.dc != nullptr && turn.resource != nullptr &&
         !TakesClients(turn.view, turn.dc->report.cluster(), *turn.resource, visit.node, absl::InfinitePast());
}

void BeginToLeave(const NodeVisit& visit, Turn* turn) {
  // What comes without warning is not announced to the load balancers either.
  const bool without_warning = TraitsOf(turn->op.spec).without_warning;
  const bool at_once = IsKeptOut(visit, *turn) || HasNoClients(visit, *turn);
  turn->Enter(visit.node, without_warning ? v1::NODE_STEP_ACT : at_once ? v1::NODE_STEP_MAINT : v1::NODE_STEP_DRAIN);
  turn->Traffic(TrafficCommand::kWindow, VisitWindow(visit));
}

}  // namespace

bool ReturnsAtOnce(const Operation& operation, const v1::ClusterFact& fact) {
  if (operation.spec.has_rollout()) return operation.spec.rollout().restart_only();
  return operation.spec.scenario() == v1::SCENARIO_EVICT &&
         operation.instance_nodes.size() == static_cast<std::size_t>(fact.nodes_size());
}

void FinishVisit(const NodeVisit& visit, Turn* turn) {
  v1::NodeReport report = BuildNodeReport(turn->op, visit, turn->view, turn->input.traffic);
  *report.mutable_ended_at() = ToProto(turn->now);
  if (turn->op.stop.has_value()) {
    report.set_problem(turn->op.stop->reason());
  } else {
    report.set_step(v1::NODE_STEP_DONE);
  }
  turn->EndNode(report);
  // Whoever is stopped comes back when it can; the others' clients still count for them.
  if (turn->op.stop.has_value() && turn->op.UnderWay().size() > 1) return;
  turn->Traffic(TrafficCommand::kWindow, BakeWindow(visit));
  // How fast the node answers is judged by them.
  if (turn->op.spec.budget().slower_percent() > 0) turn->Traffic(TrafficCommand::kNewUsers);
}

void EnterNextStep(const NodeVisit& visit, Turn* turn) {
  switch (visit.step) {
    case v1::NODE_STEP_GATE:
      return BeginBaseline(visit, turn);
    case v1::NODE_STEP_BASELINE:
      return BeginToLeave(visit, turn);
    case v1::NODE_STEP_DRAIN:
      return turn->Enter(visit.node, v1::NODE_STEP_MAINT, DrainedHow(visit, *turn));
    case v1::NODE_STEP_MAINT:
      return turn->Enter(visit.node, v1::NODE_STEP_ACT);
    case v1::NODE_STEP_LEAVE:
      return turn->Enter(visit.node, v1::NODE_STEP_RESTORE,
                         IsByHand(turn->op.spec)  ? "it has left the cluster, and is in a person's hands"
                         : HasTask(turn->op.spec) ? "the task is over"
                                                  : "the instance has stopped and the others serve");
    case v1::NODE_STEP_CLUSTER_IDLE:
      return turn->Enter(visit.node, v1::NODE_STEP_AUDIT);
    case v1::NODE_STEP_AUDIT:
      return HasNextPage(visit, *turn) ? turn->Enter(visit.node, v1::NODE_STEP_NEXT) : FinishVisit(visit, turn);
    default:
      return FinishVisit(visit, turn);
  }
}

}  // namespace jettyfleet
