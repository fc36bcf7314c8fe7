// Nodes that serve nobody, as both their own agent and every load balancer say, and what a rollout does with them.
#include <gtest/gtest.h>

#include <functional>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "common/proto_time.h"
#include "coordinator/rolling/decide.h"
#include "coordinator/rolling/gate/gate.h"
#include "coordinator/rolling/procedure/apply.h"
#include "coordinator/rolling/repair/repair.h"
#include "tests/coordinator/rolling/decide_case.h"

namespace jettyfleet {
namespace {

constexpr absl::Duration kGateBegan = absl::Seconds(10);

void AnswersErrors(const std::string& node, ClusterView* view) {
  view->nodes[node].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  view->nodes[node].report.mutable_http(0)->set_status(503);
}

void IsDownAtBalancer(const std::string& node, ClusterView* view) {
  Server(view, node)->set_status("DOWN");
  Server(view, node)->set_check_status("L7STS");
}

void IsSick(const std::string& node, ClusterView* view) {
  AnswersErrors(node, view);
  IsDownAtBalancer(node, view);
}

struct ClientsCase {
  const char* name;
  std::function<void(ClusterView*)> bend;
  v1::NodeHealth health;
};

TEST(AssessNodeHealth, BelievesBothOrNobody) {
  const std::string node = "node-01";
  const std::vector<ClientsCase> cases = {
      {"all is well", [](ClusterView*) {}, v1::NODE_HEALTH_SERVES},
      {"both say so", [&](ClusterView* v) { IsSick(node, v); }, v1::NODE_HEALTH_SICK},
      {"clients get what they want, and the description is wrong", [&](ClusterView* v) { AnswersErrors(node, v); },
       v1::NODE_HEALTH_UNCLEAR},
      {"only the load balancer", [&](ClusterView* v) { IsDownAtBalancer(node, v); }, v1::NODE_HEALTH_UNCLEAR},
      {"the load balancer was not asked since",
       [&](ClusterView* v) {
         IsSick(node, v);
         v->load_balancers["lb-01"].fresh.lb_servers = Noon() - absl::Seconds(1);
       },
       v1::NODE_HEALTH_UNCLEAR},
      {"its agent is gone",
       [&](ClusterView* v) {
         IsSick(node, v);
         v->nodes[node].connected = false;
       },
       v1::NODE_HEALTH_UNCLEAR},
      {"somebody has taken it out already",
       [&](ClusterView* v) {
         AnswersErrors(node, v);
         Server(v, node)->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
         Server(v, node)->set_status("MAINT");
       },
       v1::NODE_HEALTH_SICK},
      {"errors, and nobody knows who sends clients there",
       [&](ClusterView* v) {
         AnswersErrors(node, v);
         v->description.clear_load_balancers();
       },
       v1::NODE_HEALTH_UNCLEAR},
  };
  for (const ClientsCase& one : cases) {
    ClusterView view = HealthyView();
    one.bend(&view);
    const HealthAssessment clients = AssessNodeHealth(view, view.description.resources(0), node, Noon());
    EXPECT_EQ(clients.health, one.health) << one.name << ": " << clients.detail;
  }
}

Operation RestartAtGate() {
  v1::JournalRecord began = Began();
  v1::DrillSpec* const spec = began.mutable_operation_began()->mutable_spec();
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  spec->mutable_rollout()->set_restart_only(true);
  v1::JournalRecord planned = Planned({"node-01", "node-02", "node-03"});
  return OperationFrom({began, Issued("d-1/lock/acquire/7.1", "node-02", "", LockAction(), false, Noon()),
                        EndedWith("d-1/lock/acquire/7.1", v1::ActionResult::OUTCOME_DONE), planned,
                        Entered("node-01", v1::NODE_STEP_GATE)},
                       Noon());
}

// Decides until nothing is recorded any more; the visits that are under way then, with their steps.
std::set<std::string> GoOn(const std::function<void(ClusterView*)>& bend, absl::Duration at, Operation* operation,
                           const OperationInput& input = {}) {
  ClusterView view = HealthyView(Noon() + at);
  bend(&view);
  for (int i = 0; i < 10; ++i) {
    const Decision decision = Decide(*operation, view, input, Noon() + at);
    if (decision.records.empty()) break;
    for (const v1::JournalRecord& record : decision.records) {
      const absl::Status applied = Apply(record, operation);
      EXPECT_TRUE(applied.ok()) << applied << "\n" << record.ShortDebugString();
    }
    if (operation->stop.has_value()) return {operation->stop->reason()};
  }
  std::set<std::string> visits;
  for (const NodeVisit* const visit : operation->UnderWay()) {
    visits.insert(visit->node + " " + v1::NodeHealth_Name(visit->health).substr(12) + " " +
                  v1::NodeStep_Name(visit->step).substr(10));
  }
  return visits;
}

using Visits = std::set<std::string>;

TEST(SickNodes, OneOfThemComesFirst) {
  Operation operation = RestartAtGate();
  const auto all = [](ClusterView* view) {
    for (const char* const node : {"node-01", "node-02", "node-03"}) IsSick(node, view);
  };
  EXPECT_EQ(GoOn(all, kGateBegan, &operation), (Visits{"node-01 SICK MAINT"}));
}

TEST(SickNodes, ComeBeforeThoseThatServe) {
  Operation operation = RestartAtGate();
  EXPECT_EQ(GoOn([](ClusterView* view) { IsSick("node-03", view); }, kGateBegan, &operation),
            (Visits{"node-03 SICK MAINT"}));
}

TEST(SickNodes, AreDrainedWhereNobodyKnows) {
  Operation operation = RestartAtGate();
  const auto wrong_path = [](ClusterView* view) {
    for (const char* const node : {"node-01", "node-02", "node-03"}) AnswersErrors(node, view);
  };
  EXPECT_EQ(GoOn(wrong_path, kGateBegan, &operation), (Visits{"node-01 UNSPECIFIED GATE"}));
  EXPECT_EQ(GoOn(wrong_path, kGateBegan + absl::Seconds(16), &operation), (Visits{"node-01 UNCLEAR DRAIN"}));
}

void PutInMaintenance(const std::string& node, ClusterView* view) {
  Server(view, node)->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  Server(view, node)->set_status("MAINT");
}

// All nodes are unclear at first, and the peers lose their clients through `take_out` while node-01 is drained.
bool IsKeptAsLastServer(int own_status, int peers_status,
                        void (*take_out)(const std::string&, ClusterView*) = IsDownAtBalancer) {
  const auto fail_checks = [own_status](ClusterView* view) {
    for (auto& [node, host] : view->nodes) {
      AnswersErrors(node, view);
      host.report.mutable_http(0)->set_status(own_status);
    }
  };
  Operation operation = RestartAtGate();
  GoOn(fail_checks, kGateBegan, &operation);
  EXPECT_EQ(GoOn(fail_checks, kGateBegan + absl::Seconds(16), &operation), (Visits{"node-01 UNCLEAR DRAIN"}));

  const absl::Time now = Noon() + kGateBegan + absl::Seconds(18);
  ClusterView view = HealthyView(now);
  fail_checks(&view);
  PutInMaintenance("node-01", &view);
  for (const char* const peer : {"node-02", "node-03"}) {
    take_out(peer, &view);
    view.nodes[peer].report.mutable_http(0)->set_status(peers_status);
  }
  return absl::c_any_of(JudgeGate(operation, view, "node-01", GateScope::kBeforeAct, now, now),
                        [](const GateProblem& problem) { return problem.code == v1::RESULT_CODE_TOO_FEW_SERVING; });
}

TEST(SickNodes, ADrainedNodeIsRepairedIfItsPeersGoDownWithTheSameError) { EXPECT_FALSE(IsKeptAsLastServer(503, 503)); }

TEST(SickNodes, ADrainedNodeIsKeptIfItsPeersMayBeDownForAnotherReason) {
  EXPECT_TRUE(IsKeptAsLastServer(404, 503));
  EXPECT_TRUE(IsKeptAsLastServer(0, 0));
  EXPECT_TRUE(IsKeptAsLastServer(404, 404, PutInMaintenance));
}

TEST(SickNodes, DoNotWaitForAnAlertButTheOthersDo) {
  OperationInput firing;
  firing.alerts = "DatabaseFailover fires";
  Operation operation = RestartAtGate();
  EXPECT_EQ(GoOn([](ClusterView* view) { IsSick("node-03", view); }, kGateBegan, &operation, firing),
            (Visits{"node-03 SICK MAINT"}));
  // The same operation is at the gate of a healthy node, after it has repaired node-03.
  operation = RestartAtGate();
  NodeVisit repaired;
  repaired.node = "node-03";
  repaired.health = v1::NODE_HEALTH_SICK;
  repaired.ended = true;
  repaired.ended_at = Noon();
  operation.visits.insert(operation.visits.begin(), repaired);
  EXPECT_EQ(
      GoOn([](ClusterView*) {}, absl::Seconds(45), &operation, firing),
      (Visits{"gate closed for node-01: DatabaseFailover fires; to deploy anyway, add --despite-alerts and --why"}));
}

// Whose lease had ended when the coordinator came back, ten minutes after noon.
TEST(SickNodes, HaveTheirTimeToBeCheckedBeforeAnyOther) {
  std::vector<v1::JournalRecord> records = Visiting(v1::NODE_STEP_LEAVE);
  v1::DrillSpec* const spec = records[0].mutable_operation_began()->mutable_spec();
  spec->set_scenario(v1::SCENARIO_ROLLOUT);
  spec->mutable_rollout()->set_restart_only(true);
  records[4].mutable_step_entered()->set_health(v1::NODE_HEALTH_SICK);
  const absl::Duration back = absl::Minutes(10);
  records.push_back(Resumed(back));
  const auto answered = [&records](const char* id, const char* host, const char* node, const v1::Action& action) {
    records.push_back(Issued(id, host, node, action, /*undo=*/node[0] != '\0', Noon() + absl::Minutes(10)));
    records.push_back(EndedWith(id, v1::ActionResult::OUTCOME_DONE));
    *records.back().mutable_at() = ToProto(Noon() + absl::Minutes(10));
  };
  answered("d-1/lock/acquire/7.2", "node-02", "", LockAction());
  answered("d-1/node-01/ready-lb/7.1", "lb-01", "node-01",
           ServerAction("node-01", v1::LbServerFact::ADMIN_STATE_READY));
  Operation operation = OperationFrom(records, Noon());
  const auto is_to_be_checked = [](ClusterView* view) { AnswersErrors("node-01", view); };
  EXPECT_EQ(GoOn(is_to_be_checked, back + absl::Seconds(5), &operation), (Visits{"node-01 SICK LEAVE"}));
  EXPECT_EQ(GoOn([](ClusterView* view) { IsSick("node-01", view); }, back + absl::Seconds(6), &operation),
            (Visits{"node-01 SICK MAINT"}));
}

}  // namespace
}  // namespace jettyfleet
