#include "coordinator/rolling/gate/gate.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "common/proto_time.h"
#include "coordinator/rolling/procedure/procedures.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

Operation AtGate() { return OperationFrom({Began(), Planned({"node-01", "node-03", "node-02"})}, Noon()); }

std::vector<GateProblem> Judge(const ClusterView& view, GateScope scope = GateScope::kBeforeVisit) {
  return JudgeGate(AtGate(), view, "node-01", scope, Noon(), Noon());
}

TEST(Gate, IsOpenWhenEverythingIsWell) {
  const std::vector<GateProblem> problems = Judge(HealthyView());
  EXPECT_TRUE(problems.empty()) << Describe(problems);
}

TEST(Gate, AResourceNeedsNoLoadBalancerBecauseAnotherHasOne) {
  ClusterView view = HealthyView();
  view.description.mutable_load_balancers(0)->set_resource("another");
  EXPECT_TRUE(Judge(view).empty()) << Describe(Judge(view));
}

TEST(Gate, RefusesToKillAUnitWithoutAMainProcess) {
  ClusterView view = HealthyView();
  const auto judge = [&view](v1::Scenario scenario) {
    Operation operation = AtGate();
    operation.spec.set_scenario(scenario);
    operation.policy = PolicyOf(operation.spec);
    return Describe(JudgeGate(operation, view, "node-01", GateScope::kBeforeVisit, Noon(), Noon()));
  };
  v1::UnitFact* const unit = view.nodes["node-01"].report.mutable_units(0);
  unit->set_sub_state("running");
  EXPECT_EQ(judge(v1::SCENARIO_UNIT_KILL), "");
  unit->set_main_pid(0);
  EXPECT_NE(judge(v1::SCENARIO_UNIT_KILL).find("does not track a main process for jetty9.service on node-01"),
            std::string::npos);
  EXPECT_EQ(judge(v1::SCENARIO_UNIT_STOP), "");
}

TEST(Gate, RefusesAnIdleDrainBehindNginxOrACheckPort) {
  const auto is_refused = [](const std::string& backend, absl::Duration idle) {
    ClusterView view = HealthyView();
    view.description.mutable_load_balancers(0)->set_backend(backend);
    for (v1::LbServerFact& server : *view.load_balancers["lb-01"].report.mutable_lb_servers()) {
      server.set_backend(backend);
    }
    Operation operation = AtGate();
    *operation.spec.mutable_drain_idle() = ToProto(idle);
    for (const GateProblem& problem : JudgeGate(operation, view, "node-01", GateScope::kBeforeVisit, Noon(), Noon())) {
      if (problem.text.contains("--drain-idle")) return problem.kind == GateProblem::kFirm;
    }
    return false;
  };
  EXPECT_FALSE(is_refused("app", absl::Minutes(5))) << "HAProxy can keep a drained node's users";
  for (const char* const backend : {"app@nginx", "check-port:8079"}) {
    EXPECT_TRUE(is_refused(backend, absl::Minutes(5))) << backend;
    EXPECT_FALSE(is_refused(backend, absl::ZeroDuration())) << backend;
  }
}

TEST(Gate, BeforeTheActTheNodesOwnServerMayBeOut) {
  ClusterView view = HealthyView();
  Server(&view, "node-01")->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  EXPECT_FALSE(Judge(view).empty());
  EXPECT_TRUE(Judge(view, GateScope::kBeforeAct).empty());
  Server(&view, "node-03")->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  EXPECT_FALSE(Judge(view, GateScope::kBeforeAct).empty());
}

TEST(Gate, ANodeThatServesAsALastResortMayOnlyBeRepairedOrTakenOut) {
  ClusterView view = HealthyView();
  v1::QuarantinedNode& quarantine = view.quarantined.emplace_back();
  quarantine.set_node("node-01");
  quarantine.set_resource(AtGate().spec.resource());
  quarantine.set_has_clients(true);
  const auto waits_for_quarantine = [&view](OperationKind kind, const std::string& node) {
    Operation operation = AtGate();
    operation.policy = ProcedureOf(kind).policy;
    return std::ranges::contains(JudgeGate(operation, view, node, GateScope::kBeforeVisit, Noon(), Noon()),
                                 v1::RESULT_CODE_NODE_IN_QUARANTINE, &GateProblem::code);
  };
  for (const char* const node : {"node-01", "node-02"}) {
    SCOPED_TRACE(node);
    EXPECT_TRUE(waits_for_quarantine(OperationKind::kEvictDrill, node));
    EXPECT_TRUE(waits_for_quarantine(OperationKind::kPatch, node));
    EXPECT_FALSE(waits_for_quarantine(OperationKind::kRestart, node));
    EXPECT_FALSE(waits_for_quarantine(OperationKind::kDeploy, node));
    EXPECT_FALSE(waits_for_quarantine(OperationKind::kManualMaintenance, node));
  }
}

// A node whose clients come by another's server would be stopped under them.
TEST(Gate, AServerThatLeadsElsewhereKeepsItShut) {
  ClusterView view = HealthyView();
  view.description.clear_addresses();
  for (const char* const n : {"1", "2", "3"}) {
    const std::string node = std::string("node-0") + n;
    view.nodes[node].report.mutable_balancer()->add_addresses(std::string("10.0.0.") + n);
    Server(&view, node)->set_address(std::string("10.0.0.") + n);
  }
  EXPECT_TRUE(Judge(view).empty()) << Describe(Judge(view));
  Server(&view, "node-01")->set_address("10.0.0.2");
  for (const GateScope scope : {GateScope::kBeforeVisit, GateScope::kBeforeAct}) {
    EXPECT_NE(Describe(Judge(view, scope)).find("leads to 10.0.0.2, which is node-02's address"), std::string::npos)
        << Describe(Judge(view, scope));
  }
  Server(&view, "node-01")->set_address("192.0.2.1");
  EXPECT_FALSE(Judge(view).empty()) << "where it leads is unknown";
}

TEST(Gate, ProbesThatFailedOfWhatNobodyDescribedHoldNothingUp) {
  ClusterView view = HealthyView();
  v1::FailureFact* const failure = Dc(&view)->add_failures();
  failure->set_resource("backup_ip");
  failure->set_operation("monitor");
  failure->set_node("node-03");
  EXPECT_FALSE(Judge(view).empty());
  failure->set_probe(true);
  EXPECT_TRUE(Judge(view).empty()) << Describe(Judge(view));
  failure->set_resource("web:1");
  EXPECT_FALSE(Judge(view).empty()) << "Jetty's own";
}

TEST(Gate, TwoNodesWithoutFencingNeedSomebodysConsent) {
  ClusterView view = HealthyView();
  Dc(&view)->mutable_quorum()->add_flags("2Node");
  Dc(&view)->set_stonith_enabled(false);
  const auto judge = [&view](v1::Scenario scenario, bool accepted) {
    Operation operation = AtGate();
    operation.spec.set_scenario(scenario);
    operation.policy = PolicyOf(operation.spec);
    operation.spec.set_without_fencing(accepted);
    return Describe(JudgeGate(operation, view, "node-01", GateScope::kBeforeVisit, Noon(), Noon()));
  };
  EXPECT_NE(judge(v1::SCENARIO_EVICT, false).find("--without-fencing"), std::string::npos);
  EXPECT_EQ(judge(v1::SCENARIO_EVICT, true), "");
  EXPECT_NE(judge(v1::SCENARIO_NODE_CRASH, true), "") << "it needs what is missing";
  view.description.mutable_without_fencing()->set_by("Ada Admin");
  EXPECT_EQ(judge(v1::SCENARIO_EVICT, false), "");
}

// Those that a rollout visits together go each at its own pace; nobody else may be missing.
TEST(Gate, BeforeTheActThoseAlongWithItMayBeOut) {
  ClusterView view = HealthyView();
  Server(&view, "node-03")->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  for (v1::InstanceFact& instance : *Dc(&view)->mutable_instances()) {
    if (instance.nodes(0) != "node-03") continue;
    instance.set_role("Stopped");
    instance.set_active(false);
    instance.clear_nodes();
    break;
  }
  v1::CibEntryFact* const rule = view.nodes["node-02"].report.mutable_cib()->add_ours();
  rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
  rule->set_id("jettyfleet-d-1-node-03");
  rule->set_node("node-03");
  v1::JournalRecord began = Began();
  began.mutable_operation_began()->mutable_spec()->mutable_rollout()->set_max_unavailable(2);
  const std::vector<v1::JournalRecord> alone = {began, Planned({"node-01", "node-03", "node-02"}),
                                                Entered("node-01", v1::NODE_STEP_ACT)};
  std::vector<v1::JournalRecord> together = alone;
  together.push_back(Entered("node-03", v1::NODE_STEP_LEAVE));
  const auto judge = [&view](const std::vector<v1::JournalRecord>& records, GateScope scope) {
    return JudgeGate(OperationFrom(records, Noon()), view, "node-01", scope, Noon(), Noon());
  };
  const std::vector<GateProblem> problems = judge(together, GateScope::kBeforeAct);
  EXPECT_TRUE(problems.empty()) << Describe(problems);
  EXPECT_FALSE(judge(alone, GateScope::kBeforeAct).empty());
  EXPECT_FALSE(judge(together, GateScope::kBeforeVisit).empty());
  view.nodes["node-02"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
  EXPECT_FALSE(judge(together, GateScope::kBeforeAct).empty()) << "nobody would serve";
}

Operation Rollback() {
  Operation rollback = AtGate();
  rollback.spec.mutable_rollout()->set_rolls_back("ro-1");
  rollback.policy = PolicyOf(rollback.spec);
  return rollback;
}

std::vector<GateProblem> JudgeRollback(const ClusterView& view, absl::Time now = Noon()) {
  ClusterView seen = view;
  for (auto& [name, host] : seen.nodes) host.fresh = {now, now, now, now, now};
  seen.load_balancers["lb-01"].fresh = {now, now, now, now, now};
  return JudgeGate(Rollback(), seen, "node-01", GateScope::kBeforeVisit, Noon(), now);
}

void Drop(const std::string& node, ClusterView* view) {
  v1::FailureFact* const failure = Dc(view)->add_failures();
  failure->set_resource("web");
  failure->set_node(node);
  failure->set_operation("monitor");
  for (v1::InstanceFact& instance : *Dc(view)->mutable_instances()) {
    if (instance.nodes_size() == 0 || instance.nodes(0) != node) continue;
    instance.set_role("Stopped");
    instance.set_active(false);
    instance.clear_nodes();
  }
}

// What a rollback takes back may have ended every instance, and the cluster starts them again and again.
TEST(Gate, ARollbackNeedsNothingOfTheNodesThatItMends) {
  ClusterView view = HealthyView();
  for (const char* node : {"node-01", "node-02", "node-03"}) Drop(node, &view);
  Dc(&view)->set_idle(v1::ANSWER_NO);
  EXPECT_FALSE(Judge(view).empty());
  const std::vector<GateProblem> problems = JudgeRollback(view);
  EXPECT_TRUE(problems.empty()) << Describe(problems);
}

TEST(Gate, ARollbackIsNotHeldUpByNodesThatAreAway) {
  ClusterView view = HealthyView();
  view.nodes["node-03"].connected = false;
  InEveryView(&view, [](v1::ClusterFact* fact) { fact->mutable_nodes(2)->set_online(false); });
  Drop("node-03", &view);
  const std::vector<GateProblem> problems = JudgeRollback(view);
  EXPECT_TRUE(problems.empty()) << Describe(problems);
}

// Who has clients keeps them until somebody else can have them.
TEST(Gate, ARollbackNeverTakesOutTheLastThatServes) {
  ClusterView view = HealthyView();
  Drop("node-02", &view);
  EXPECT_TRUE(JudgeRollback(view).empty());
  Drop("node-03", &view);
  ASSERT_EQ(JudgeRollback(view).size(), 1u);
  EXPECT_EQ(JudgeRollback(view)[0].kind, GateProblem::kSettles);
  EXPECT_FALSE(JudgeRollback(view, Noon() + absl::Minutes(1)).empty());
  Server(&view, "node-01")->set_status("DOWN");
  EXPECT_TRUE(JudgeRollback(view).empty());
}

// With fewer than min_serving it goes on when they did not come.
TEST(Gate, ARollbackWaitsForMinServingHoweverLong) {
  ClusterView view = HealthyView();
  Drop("node-02", &view);
  Operation rollback = Rollback();
  rollback.spec.set_min_serving(2);
  *rollback.spec.mutable_gate_deadline() = ToProto(absl::Seconds(30));
  const auto judge = [&](absl::Duration waited) {
    return JudgeGate(rollback, view, "node-01", GateScope::kBeforeVisit, Noon(), Noon() + waited);
  };
  EXPECT_FALSE(judge(absl::Seconds(14)).empty());
  EXPECT_FALSE(judge(absl::Seconds(29)).empty());
  rollback.spec.set_min_serving(1);
  EXPECT_TRUE(judge(absl::Seconds(14)).empty()) << Describe(judge(absl::Seconds(14)));
}

v1::LeaseFact* Hold(const std::string& operation, const std::string& target, ClusterView* view) {
  v1::LeaseFact* const lease = view->load_balancers["lb-01"].report.add_leases();
  lease->set_operation_id(operation);
  lease->set_target(target);
  *lease->mutable_ends_at() = ToProto(Noon() + absl::Minutes(1));
  return lease;
}

// A load balancer of two clusters: what the other one does with its servers holds up nobody here.
TEST(Gate, ServersOfOtherClustersAreNoAffairOfThisOne) {
  ClusterView view = HealthyView();
  v1::LeaseFact* const lease = Hold("d-0", "other/node-09", &view);
  EXPECT_TRUE(Judge(view).empty()) << Describe(Judge(view));
  lease->set_target("app/node-09");
  EXPECT_TRUE(Judge(view).empty()) << "they may share a backend, too";
  lease->set_target("app/node-03");
  EXPECT_FALSE(Judge(view).empty());
}

// What a rollout left out of rotation for its rollback, or an operator who saw what it does.
TEST(Gate, ARollbacksOwnNodeMayBeKeptOut) {
  ClusterView view = HealthyView();
  Server(&view, "node-01")->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  EXPECT_TRUE(JudgeRollback(view).empty()) << Describe(JudgeRollback(view));
  Hold("ro-1", "app/node-01", &view);
  EXPECT_TRUE(JudgeRollback(view).empty()) << Describe(JudgeRollback(view));
}

TEST(Gate, ANodeThatIsLeftOutMayBeInStandbyForGood) {
  ClusterView view = HealthyView();
  Dc(&view)->mutable_nodes(2)->set_standby(true);
  EXPECT_FALSE(Judge(view).empty());
  for (const char* node : {"node-01", "node-02"}) view.description.add_nodes(node);
  EXPECT_TRUE(Judge(view).empty()) << Describe(Judge(view));
  Dc(&view)->mutable_nodes(2)->set_standby_onfail(true);
  EXPECT_FALSE(Judge(view).empty());
}

struct Impossible {
  const char* name;
  std::function<void(ClusterView*)> bend;
  const char* says;
};

void PrintTo(const Impossible& impossible, std::ostream* out) { *out << impossible.name; }

class RollbackRefuses : public testing::TestWithParam<Impossible> {};

TEST_P(RollbackRefuses, WhatNobodyCouldDo) {
  ClusterView view = HealthyView();
  GetParam().bend(&view);
  const std::vector<GateProblem> problems = JudgeRollback(view);
  ASSERT_FALSE(problems.empty());
  EXPECT_NE(Describe(problems).find(GetParam().says), std::string::npos) << Describe(problems);
}

INSTANTIATE_TEST_SUITE_P(
    Each, RollbackRefuses,
    testing::Values(
        Impossible{"maintenance", [](ClusterView* v) { Dc(v)->set_maintenance_mode(true); }, "in maintenance mode"},
        Impossible{"leases_would_stay",
                   [](ClusterView* v) {
                     v1::MetaAttribute* const property = v->nodes["node-02"].report.mutable_cib()->add_properties();
                     property->set_name("cluster-recheck-interval");
                     property->set_value("0");
                   },
                   "would not notice that a lease has expired"},
        Impossible{"no_dc", [](ClusterView* v) { v->nodes["node-02"].connected = false; }, "no DC with quorum"},
        Impossible{"no_agent", [](ClusterView* v) { v->nodes["node-01"].connected = false; }, "is not connected"},
        Impossible{"unclean",
                   [](ClusterView* v) {
                     InEveryView(v, [](v1::ClusterFact* fact) { fact->mutable_nodes(2)->set_unclean(true); });
                   },
                   "node-03 is unclean"},
        Impossible{"disabled", [](ClusterView* v) { Dc(v)->mutable_instances(0)->set_disabled(true); }, "is disabled"},
        Impossible{"no_lock", [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->clear_ours(); },
                   "does not contain this operation's lock"},
        Impossible{"balancer", [](ClusterView* v) { v->load_balancers["lb-01"].connected = false; },
                   "the agent of load balancer lb-01"}),
    [](const auto& info) { return std::string(info.param.name); });

struct Refusal {
  const char* name;
  std::function<void(ClusterView*)> bend;
  const char* says;
  GateProblem::Kind kind;
};

void PrintTo(const Refusal& refusal, std::ostream* out) { *out << refusal.name; }

class GateRefuses : public testing::TestWithParam<Refusal> {};

TEST_P(GateRefuses, AndSaysWhy) {
  ClusterView view = HealthyView();
  GetParam().bend(&view);
  const std::vector<GateProblem> problems = Judge(view);
  bool found = false;
  for (const GateProblem& problem : problems) {
    found = found || (problem.text.find(GetParam().says) != std::string::npos && problem.kind == GetParam().kind);
  }
  EXPECT_TRUE(found) << "wanted: " << GetParam().says << "; it says: " << Describe(problems);
}

std::vector<Refusal> Refusals() {
  const auto firm = GateProblem::kFirm;
  const auto settles = GateProblem::kSettles;
  const auto not_seen = GateProblem::kNotSeen;
  const auto old = Noon() - absl::Seconds(1);
  return {
      {"quorum_lost_by_quorumtool", [](ClusterView* v) { Dc(v)->mutable_quorum()->set_quorate(v1::ANSWER_NO); },
       "no DC with quorum", settles},
      {"quorum_unknown_by_quorumtool",
       [](ClusterView* v) { Dc(v)->mutable_quorum()->set_quorate(v1::ANSWER_UNSPECIFIED); }, "no DC with quorum",
       settles},
      {"quorum_lost_by_pacemaker", [](ClusterView* v) { Dc(v)->set_dc_with_quorum(v1::ANSWER_NO); },
       "no DC with quorum", settles},
      {"two_dcs", [](ClusterView* v) { v->nodes["node-03"].report.mutable_cluster()->set_dc("node-03"); },
       "no DC with quorum", settles},
      {"another_node_without_quorum",
       [](ClusterView* v) {
         v->nodes["node-03"].report.mutable_cluster()->mutable_quorum()->set_quorate(v1::ANSWER_NO);
       },
       "node node-03 has no quorum", firm},
      {"another_node_cannot_tell",
       [](ClusterView* v) {
         v->nodes["node-03"].report.mutable_cluster()->mutable_quorum()->set_quorate(v1::ANSWER_UNSPECIFIED);
       },
       "node node-03 cannot determine", settles},
      {"another_node_not_in_the_cluster",
       [](ClusterView* v) { v->nodes["node-03"].report.mutable_cluster()->set_connected(v1::ANSWER_NO); },
       "node node-03 is not connected to the cluster", firm},
      {"another_node_sees_no_dc",
       [](ClusterView* v) {
         v->nodes["node-03"].report.mutable_cluster()->set_dc_present(v1::ANSWER_NO);
         v->nodes["node-03"].report.mutable_cluster()->clear_dc();
       },
       "node node-03 reports DC ''", settles},
      {"offline", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_online(false); }, "node-03 is offline", firm},
      {"standby", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_standby(true); }, "node-03 is in standby", firm},
      {"standby_onfail", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_standby_onfail(true); },
       "node-03 is in standby", firm},
      {"maintenance", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_maintenance(true); },
       "node-03 is in maintenance", firm},
      {"pending", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_pending(true); }, "node-03 is still joining",
       settles},
      {"unclean", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_unclean(true); }, "node-03 is unclean", firm},
      {"shutdown", [](ClusterView* v) { Dc(v)->mutable_nodes(2)->set_shutdown(true); }, "node-03 is shutting down",
       firm},
      {"maintenance_mode", [](ClusterView* v) { Dc(v)->set_maintenance_mode(true); }, "maintenance mode", firm},
      {"no_recheck",
       [](ClusterView* v) {
         v1::MetaAttribute* interval = v->nodes["node-02"].report.mutable_cib()->add_properties();
         interval->set_name("cluster-recheck-interval");
         interval->set_value("0");
       },
       "cluster-recheck-interval is 0", firm},
      {"busy", [](ClusterView* v) { Dc(v)->set_idle(v1::ANSWER_NO); }, "not idle", settles},
      {"idle_unknown", [](ClusterView* v) { Dc(v)->set_idle(v1::ANSWER_UNSPECIFIED); }, "not idle", settles},
      {"failed_action",
       [](ClusterView* v) {
         v1::FailureFact* failure = Dc(v)->add_failures();
         failure->set_resource("web");
         failure->set_operation("monitor");
         failure->set_node("node-03");
       },
       "failed action monitor of web on node-03", firm},
      {"no_vote_to_lose", [](ClusterView* v) { Dc(v)->mutable_quorum()->set_quorum(3); },
       "would lose quorum if it lost one vote", firm},
      {"not_cloned", [](ClusterView* v) { Dc(v)->mutable_instances(0)->clear_clone(); }, "is not cloned", firm},
      {"unmanaged", [](ClusterView* v) { Dc(v)->mutable_instances(0)->set_managed(false); }, "is unmanaged", firm},
      {"disabled", [](ClusterView* v) { Dc(v)->mutable_instances(0)->set_disabled(true); }, "is disabled", firm},
      {"failed_instance", [](ClusterView* v) { Dc(v)->mutable_instances(2)->set_failed(true); }, "is failed", firm},
      {"blocked_instance", [](ClusterView* v) { Dc(v)->mutable_instances(2)->set_blocked(true); }, "is blocked", firm},
      {"starting_instance", [](ClusterView* v) { Dc(v)->mutable_instances(2)->set_role("Starting"); }, "is Starting",
       settles},
      {"stopped_instance",
       [](ClusterView* v) {
         Dc(v)->mutable_instances(2)->set_role("Stopped");
         Dc(v)->mutable_instances(2)->set_active(false);
         Dc(v)->mutable_instances(2)->clear_nodes();
       },
       "is Stopped (none runs on node-03)", settles},
      {"instance_missing", [](ClusterView* v) { Dc(v)->mutable_instances()->RemoveLast(); },
       "2 instances are started, expected 3", settles},
      {"no_resource", [](ClusterView* v) { Dc(v)->clear_instances(); }, "runs no resource systemd:jetty9", firm},
      {"nothing_here", [](ClusterView* v) { Dc(v)->mutable_instances(0)->set_nodes(0, "node-04"); },
       "node-01 has no instance", firm},
      {"unit_not_active",
       [](ClusterView* v) { v->nodes["node-03"].report.mutable_units(0)->set_active_state("activating"); },
       "web on node-03: unit jetty9.service is activating", settles},
      {"unit_unknown", [](ClusterView* v) { v->nodes["node-03"].report.clear_units(); },
       "web on node-03: its unit has not been observed", settles},
      {"port_bound_by_another",
       [](ClusterView* v) { v->nodes["node-03"].report.mutable_ports(0)->set_bound_by_unit(v1::ANSWER_NO); },
       "web on node-03: port 8080 is held by an unknown process, not by the unit", settles},
      {"port_unknown", [](ClusterView* v) { v->nodes["node-03"].report.clear_ports(); },
       "web on node-03: port 8080 could not be observed", settles},
      {"http_unhealthy", [](ClusterView* v) { v->nodes["node-03"].report.mutable_http(0)->set_healthy(v1::ANSWER_NO); },
       "web on node-03: unit active, port bound, HTTP answered 0", settles},
      {"http_unknown", [](ClusterView* v) { v->nodes["node-03"].report.clear_http(); },
       "web on node-03: HTTP has not been checked yet", settles},
      {"too_few_others",
       [](ClusterView* v) {
         for (const char* node : {"node-02", "node-03"}) {
           v->nodes[node].report.mutable_http(0)->set_healthy(v1::ANSWER_NO);
         }
       },
       "other instances that answer HTTP: 0", settles},
      {"agent_gone", [](ClusterView* v) { v->nodes["node-03"].connected = false; },
       "the agent of node node-03 is not connected", settles},
      {"agent_never_seen", [](ClusterView* v) { v->nodes.erase("node-03"); },
       "the agent of node node-03 is not connected", settles},
      {"cluster_not_fresh", [old](ClusterView* v) { v->nodes["node-03"].fresh.cluster = old; },
       "node node-03 has not been observed", not_seen},
      {"units_not_fresh", [old](ClusterView* v) { v->nodes["node-03"].fresh.units = old; },
       "node node-03 has not been observed", not_seen},
      {"http_not_fresh", [old](ClusterView* v) { v->nodes["node-03"].fresh.http = old; },
       "node node-03 has not been observed", not_seen},
      {"cib_not_fresh", [old](ClusterView* v) { v->nodes["node-02"].fresh.cib = old; }, "the CIB has not been read",
       not_seen},
      {"cib_unreadable",
       [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->set_error("cibadmin: exit 1"); },
       "cibadmin: exit 1", not_seen},
      {"clock_ahead",
       [](ClusterView* v) {
         *v->nodes["node-03"].report.mutable_cluster()->mutable_observed_at() = ToProto(Noon() + absl::Seconds(9));
       },
       "the clock of node-03 is 9s ahead", firm},
      {"left_over_rule",
       [](ClusterView* v) {
         v1::CibEntryFact* rule = v->nodes["node-02"].report.mutable_cib()->add_ours();
         rule->set_kind(v1::CibEntryFact::KIND_EVICT_RULE);
         rule->set_id("jettyfleet-d-0-node-01");
       },
       "still holds jettyfleet-d-0-node-01", firm},
      {"lock_gone", [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->clear_ours(); },
       "does not contain this operation's lock", firm},
      {"lock_of_another",
       [](ClusterView* v) { v->nodes["node-02"].report.mutable_cib()->mutable_ours(0)->set_operation_id("d-0"); },
       "still holds jettyfleet-lock of operation d-0", firm},
      {"balancer_gone", [](ClusterView* v) { v->load_balancers["lb-01"].connected = false; },
       "the agent of load balancer lb-01 is not connected", settles},
      {"balancer_not_fresh", [old](ClusterView* v) { v->load_balancers["lb-01"].fresh.lb_servers = old; },
       "load balancer lb-01 has not been observed", not_seen},
      {"balancer_lease_left",
       [](ClusterView* v) {
         v1::LeaseFact* lease = v->load_balancers["lb-01"].report.add_leases();
         lease->set_id("jettyfleet-d-0-node-03-lb");
         lease->set_operation_id("d-0");
         *lease->mutable_ends_at() = ToProto(Noon() + absl::Seconds(60));
       },
       "still holds lease jettyfleet-d-0-node-03-lb", firm},
      {"server_not_ready",
       [](ClusterView* v) { Server(v, "node-03")->set_admin_state(v1::LbServerFact::ADMIN_STATE_DRAIN); },
       "server app/node-03 on lb-01 is UP, check L7OK, in drain", firm},
      {"server_going_down", [](ClusterView* v) { Server(v, "node-03")->set_status("UP 1/2"); },
       "server app/node-03 on lb-01 is UP 1/2", settles},
      {"server_check_fails", [](ClusterView* v) { Server(v, "node-03")->set_check_status("L4CON"); },
       "server app/node-03 on lb-01 is UP, check L4CON", settles},
      {"server_without_check", [](ClusterView* v) { Server(v, "node-03")->set_status("no check"); },
       "HAProxy does not check the application", firm},
      {"server_not_reported",
       [](ClusterView* v) { v->load_balancers["lb-01"].report.mutable_lb_servers()->RemoveLast(); },
       "server app/node-03 on lb-01 is not reported", settles},
      {"haproxy_says_why_not", [](ClusterView* v) { Server(v, "node-03")->set_error("HAProxy runs 4 processes"); },
       "load balancer lb-01: HAProxy runs 4 processes", settles},
      {"node_without_server",
       [](ClusterView* v) { v->description.mutable_load_balancers(0)->mutable_servers()->erase("node-03"); },
       "no load balancer in the description has a server for node node-03", firm},
  };
}

INSTANTIATE_TEST_SUITE_P(Each, GateRefuses, testing::ValuesIn(Refusals()),
                         [](const testing::TestParamInfo<Refusal>& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace jettyfleet
