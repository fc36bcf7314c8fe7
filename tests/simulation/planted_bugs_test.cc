// Each invariant of the checker is seen to fire: on a bug planted in the simulated world, or before the engine or
// another change. The same run without the bug breaks none.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <ostream>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "common/proto_time.h"
#include "tests/simulation/calm.h"
#include "tests/simulation/checker.h"
#include "tests/simulation/sim_world.h"
#include "tests/simulation/transcript.h"

namespace jettyfleet {
namespace {

constexpr char kFirst[] = "node-01";  // the first to be visited: node-02 is the DC

struct PlantedBug {
  std::string name;
  std::string invariant;
  v1::Scenario scenario = v1::SCENARIO_EVICT;
  std::function<void(SimSetup*)> set_up = [](SimSetup*) {};
  // Happens in both runs.
  std::function<void(SimWorld*)> trouble = [](SimWorld*) {};
  // Happens in the run with the bug only.
  std::function<void(SimWorld*)> plant = [](SimWorld*) {};
  OperationRunner::Decider decide = Decide;
  bool coordinator_comes_back = true;
  bool is_calm = false;  // its trouble is none for the operation
  SimBugs bugs;
};

std::function<void(SimWorld*)> At(double seconds, std::function<void(SimWorld*)> what) {
  return [seconds, what](SimWorld* world) {
    world->events().After(absl::Seconds(seconds), [world, what] { what(world); });
  };
}

void ForEveryNode(SimWorld* world, const std::function<void(SimAgent*)>& call) {
  for (const auto& [name, agent] : world->agents()) call(agent.get());
}

void Tell(SimWorld* world, const std::string& node, v1::Action action) {
  v1::CoordinatorMessage message;
  *message.mutable_action() = std::move(action);
  world->agent(node).Receive(message);
}

v1::Action Something(const std::string& id) {
  v1::Action action;
  action.set_id(id);
  action.set_epoch(1);
  *action.mutable_timeout() = ToProto(absl::Seconds(20));
  action.mutable_release_lock()->set_holder("nobody");
  return action;
}

// The action that put the first fault in force, as another one.
v1::Action FaultAgain(const SimWorld& world) {
  v1::Action again;
  for (const HistoryEvent& event : world.history().events()) {
    if (event.kind == HistoryEvent::kSent && event.action.has_blackhole_port() && again.id().empty()) {
      again = event.action;
    }
  }
  again.set_id("again");
  again.clear_not_after();
  return again;
}

void SeesEverybodyServe(ClusterView* view) {
  for (auto& [name, host] : view->nodes) {
    for (v1::HttpFact& fact : *host.report.mutable_http()) fact.set_healthy(v1::ANSWER_YES);
  }
  for (auto& [name, host] : view->load_balancers) {
    for (v1::LbServerFact& fact : *host.report.mutable_lb_servers()) {
      if (fact.admin_state() != v1::LbServerFact::ADMIN_STATE_READY) continue;
      fact.set_status("UP");
      fact.set_check_status("L7OK");
    }
  }
}

// An engine that takes every node for healthy.
Decision TrustsEverything(const Operation& operation, const ClusterView& view, const OperationInput& input,
                          absl::Time now) {
  ClusterView healthy = view;
  SeesEverybodyServe(&healthy);
  OperationInput unsuspecting = input;
  unsuspecting.traffic.site_problem.reset();
  unsuspecting.traffic.real_traffic.clear();
  unsuspecting.traffic.real_traffic_awaits.reset();
  return Decide(operation, healthy, unsuspecting, now);
}

// Without this, the agent would refuse to drain the last server, and a bug of the coordinator would do no harm.
bool ClaimsConsent(v1::Action* action) {
  if (action->has_set_lb_server()) action->mutable_set_lb_server()->set_may_be_last(true);
  return true;
}

// One that does not have HAProxy make another check before it calls a server up.
Decision AsksForNoCheck(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  Decision decision = Decide(operation, view, input, now);
  const auto forget = [](v1::Action* action) {
    if (action->has_set_lb_server()) action->mutable_set_lb_server()->clear_until_checked();
  };
  for (v1::JournalRecord& record : decision.records) {
    if (record.has_action_issued()) forget(record.mutable_action_issued()->mutable_action());
  }
  for (SendAction& send : decision.actions) forget(&send.action);
  return decision;
}

// One that never looks whether its lock still stands.
Decision BelievesInItsLock(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  ClusterView locked = view;
  for (auto& [name, host] : locked.nodes) {
    bool has_lock = false;
    for (const v1::CibEntryFact& entry : host.report.cib().ours()) {
      has_lock = has_lock || entry.kind() == v1::CibEntryFact::KIND_LOCK;
    }
    if (has_lock) continue;
    v1::CibEntryFact* lock = host.report.mutable_cib()->add_ours();
    lock->set_kind(v1::CibEntryFact::KIND_LOCK);
    lock->set_id("jettyfleet-lock");
    lock->set_holder(view.coordinator_uuid);
    lock->set_operation_id(operation.id);
    *lock->mutable_ends_at() = ToProto(now + absl::Minutes(2));
  }
  return Decide(operation, locked, input, now);
}

// One that goes on although it was told to stop.
Decision NeverStops(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  if (!operation.stop.has_value()) return Decide(operation, view, input, now);
  Operation running = operation;
  running.stop.reset();
  running.stop_at = absl::InfinitePast();
  OperationInput quiet = input;
  quiet.aborted_by.clear();
  return Decide(running, view, quiet, now);
}

// One that takes care of its own application only, though the whole node goes.
Decision ForgetsOthers(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  Operation own = operation;
  own.others.clear();
  return Decide(own, view, input, now);
}

// One that does not even see what else runs on the node.
Decision SeesNoOthers(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  ClusterView own = view;
  for (auto& [name, host] : own.nodes) {
    auto& instances = *host.report.mutable_cluster()->mutable_instances();
    instances.erase(std::remove_if(instances.begin(), instances.end(),
                                   [](const v1::InstanceFact& instance) { return instance.resource() != kSimResource; }),
                    instances.end());
  }
  return ForgetsOthers(operation, own, input, now);
}

// One that writes the same again and again.
Decision NeverRests(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  Decision decision = Decide(operation, view, input, now);
  if (!decision.records.empty() || operation.Current() == nullptr || now > SimWorld::Start() + absl::Seconds(5)) {
    return decision;
  }
  v1::JournalRecord& record = decision.records.emplace_back();
  *record.mutable_at() = ToProto(now);
  record.set_operation_id(operation.id);
  record.mutable_step_entered()->set_node(operation.Current()->node);
  record.mutable_step_entered()->set_step(operation.Current()->step);
  return decision;
}

// One that takes the work for done too early.
Decision ForgetsANode(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  Operation fewer = operation;
  fewer.nodes.erase(std::remove(fewer.nodes.begin(), fewer.nodes.end(), "node-03"), fewer.nodes.end());
  return Decide(fewer, view, input, now);
}

const v1::ClusterFact* FactOf(const ClusterView& view) {
  const auto node = view.nodes.find(kFirst);
  return node == view.nodes.end() ? nullptr : &node->second.report.cluster();
}

Decision StopBecause(const std::string& reason, const Operation& operation, absl::Time now) {
  Decision decision;
  v1::JournalRecord& record = decision.records.emplace_back();
  *record.mutable_at() = ToProto(now);
  record.set_operation_id(operation.id);
  record.mutable_stop_requested()->set_reason(reason);
  return decision;
}

// One that holds against a rollback what it is there to mend.
Decision TakesNothingBackThatFails(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  const bool takes_back = !operation.spec.rollout().rolls_back().empty();
  const bool fails = FactOf(view) != nullptr && FactOf(view)->failures_size() > 0;
  if (!takes_back || !fails || operation.stop.has_value()) return Decide(operation, view, input, now);
  return StopBecause("there are failed actions", operation, now);
}

// One that takes back less than was changed.
Decision LeavesTheNewOnANode(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  Operation fewer = operation;
  if (!operation.spec.rollout().rolls_back().empty()) {
    fewer.nodes.erase(std::remove(fewer.nodes.begin(), fewer.nodes.end(), kFirst), fewer.nodes.end());
  }
  return Decide(fewer, view, input, now);
}

// One that takes every lease on a load balancer for one on its own servers.
Decision MindsTheLeasesOfOthers(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  ClusterView all_ours = view;
  for (auto& [name, host] : all_ours.load_balancers) {
    for (v1::LeaseFact& lease : *host.report.mutable_leases()) {
      lease.set_target(absl::StrCat(kSimBackend, lease.target().substr(lease.target().find('/'))));
    }
  }
  return Decide(operation, all_ours, input, now);
}

// One that knows a server by its name alone.
Decision MixesUpBackends(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  ClusterView mixed_up = view;
  for (v1::LoadBalancerDescription& balancer : *mixed_up.description.mutable_load_balancers()) {
    balancer.set_backend(kSimOtherBackend);
  }
  return Decide(operation, mixed_up, input, now);
}

// One that waits until the cluster is again what it planned for.
Decision WaitsForWhoHasLeft(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  const bool is_gone = operation.planned && FactOf(view) != nullptr &&
                       FactOf(view)->nodes_size() < static_cast<int>(operation.nodes.size());
  return is_gone ? Decision{} : Decide(operation, view, input, now);
}

// One that wants the cluster to stay as it was.
Decision StopsForWhoJoins(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  const bool has_grown = operation.planned && FactOf(view) != nullptr &&
                         FactOf(view)->nodes_size() > static_cast<int>(operation.instance_nodes.size());
  if (!has_grown || operation.stop.has_value()) return Decide(operation, view, input, now);
  return StopBecause("there are more nodes than before", operation, now);
}

// One that waits for something for ever.
Decision NeverFinishes(const Operation& operation, const ClusterView& view, const OperationInput& input, absl::Time now) {
  return operation.AllVisited() ? Decision{} : Decide(operation, view, input, now);
}

std::vector<PlantedBug> Bugs() {
  const auto dies_for_good = At(8, [](SimWorld* world) { world->KillCoordinator(absl::ZeroDuration()); });
  return {
      {.name = "TwoNodesFrozen",
       .invariant = "one-down",
       .scenario = v1::SCENARIO_UNIT_FREEZE,
       .plant = At(6, [](SimWorld* world) { world->cluster().Freeze("node-03"); })},
      {.name = "TwoNodesKilled",
       .invariant = "one-down",
       .scenario = v1::SCENARIO_UNIT_KILL,
       .plant = At(6,
                   [](SimWorld* world) {
                     v1::Action kill = Something("kill");
                     kill.mutable_kill_unit()->set_unit(kSimUnit);
                     kill.set_operation_id(kSimOperation);
                     Tell(world, "node-03", kill);
                     Tell(world, "node-02", [&] {
                       kill.set_id("kill-too");
                       return kill;
                     }());
                   })},
      {.name = "ActsWithoutARecord",
       .invariant = "record-first",
       .scenario = v1::SCENARIO_UNIT_STOP,
       .plant = [](SimWorld* world) { world->coordinator().sends_unrecorded = true; }},
      {.name = "RecordsNoLeaseBeforeItsFault",
       .invariant = "armed-first",
       .scenario = v1::SCENARIO_PORT_BLACKHOLE,
       .plant =
           [](SimWorld* world) {
             ForEveryNode(world, [](SimAgent* agent) { agent->faults().acts_before_record = true; });
           }},
      {.name = "BreaksAfterItsLeasesEnd",
       .invariant = "lease-over",
       .scenario = v1::SCENARIO_PORT_BLACKHOLE,
       .trouble =
           [](SimWorld* world) {
             world->trouble().undo_fails = 100;
             *world->spec().mutable_lease() = ToProto(absl::Seconds(60));
             At(66, [](SimWorld* later) { Tell(later, kFirst, FaultAgain(*later)); })(world);
             At(68, [](SimWorld* later) { later->trouble().undo_fails = 0; })(world);
           },
       .plant = [](SimWorld* world) { world->agent(kFirst).faults().ignores_lease_end = true; }},
      {.name = "ArmsNoTimerAndDies",
       .invariant = "outlived",
       .scenario = v1::SCENARIO_UNIT_FREEZE,
       .trouble =
           [](SimWorld* world) {
             At(6, [](SimWorld* later) {
               later->KillCoordinator(absl::ZeroDuration());
               later->agent(kFirst).Restart(absl::Minutes(10));
             })(world);
           },
       .plant = [](SimWorld* world) { world->agent(kFirst).faults().forgets_timer = true; },
       .coordinator_comes_back = false},
      {.name = "UndoesOnlyTheRecord",
       .invariant = "left-over",
       .scenario = v1::SCENARIO_PORT_BLACKHOLE,
       .plant = [](SimWorld* world) { world->agent(kFirst).faults().undo_only_forgets = true; }},
      {.name = "LeavesFailedActions",
       .invariant = "left-over",
       .scenario = v1::SCENARIO_UNIT_KILL,
       .plant = [](SimWorld* world) { world->cluster().hides_failures = true; }},
      {.name = "LeavesAServerDrained",
       .invariant = "left-over",
       .trouble = dies_for_good,
       .plant = [](SimWorld* world) { world->balancer().leases_never_end = true; },
       .coordinator_comes_back = false},
      {.name = "ObeysAnOldCoordinator",
       .invariant = "stale-epoch",
       .scenario = v1::SCENARIO_UNIT_STOP,
       .trouble =
           [](SimWorld* world) {
             world->KillAtAppend(1, /*before=*/false, absl::Seconds(2));
             At(40, [](SimWorld* later) { Tell(later, kFirst, Something("old")); })(world);
           },
       .plant = [](SimWorld* world) { world->agent(kFirst).ignores_epoch = true; }},
      {.name = "ActsTooLate",
       .invariant = "too-late",
       .trouble = At(10,
                     [](SimWorld* world) {
                       v1::Action late = Something("late");
                       *late.mutable_not_after() = ToProto(SimWorld::Start());
                       Tell(world, "node-02", late);
                     }),
       .plant = [](SimWorld* world) { world->agent("node-02").ignores_not_after = true; }},
      {.name = "ActsWithoutItsLock",
       .invariant = "locked",
       .trouble = At(4, [](SimWorld* world) { world->cluster().RemoveEntry(kFirst, "jettyfleet-lock"); }),
       .plant = [](SimWorld* world) { world->agent("node-02").ignores_lock = true; },
       .decide = BelievesInItsLock},
      {.name = "GoesOnBeforeTheLastIsWhole",
       .invariant = "whole-first",
       .scenario = v1::SCENARIO_UNIT_STOP,
       .trouble = At(16.5, [](SimWorld* world) { world->cluster().BreakHttp(kFirst, absl::Seconds(300)); }),
       .decide = TrustsEverything},
      {.name = "CallsItASuccessTooEarly",
       .invariant = "true-success",
       .scenario = v1::SCENARIO_UNIT_STOP,
       .trouble =
           [](SimWorld* world) {
             world->spec().add_nodes(kFirst);
             At(16.5, [](SimWorld* later) { later->cluster().BreakHttp(kFirst, absl::Seconds(300)); })(world);
           },
       .decide = TrustsEverything},
      {.name = "BelievesAnOldCheck",
       .invariant = "old-check",
       .trouble =
           [](SimWorld* world) {
             world->balancer().check_interval = absl::Seconds(20);
             world->balancer().fall = 1;
           },
       .decide = AsksForNoCheck},
      {.name = "ForgetsANode", .invariant = "two-releases", .scenario = v1::SCENARIO_ROLLOUT, .decide = ForgetsANode},
      {.name = "ServesAnotherReleaseAfterItsVisit",
       .invariant = "wrong-release",
       .scenario = v1::SCENARIO_ROLLOUT,
       .plant = At(35, [](SimWorld* world) { world->cluster().Redeploy(kFirst, kSimOld); })},
      {.name = "HoldsAgainstARollbackWhatItMends",
       .invariant = "calm",
       .scenario = v1::SCENARIO_ROLLOUT,
       .set_up = [](SimSetup* setup) { setup->unit_lives = absl::ZeroDuration(); },
       .decide = TakesNothingBackThatFails,
       .is_calm = true},
      {.name = "TakesBackLessThanWasChanged",
       .invariant = "left-over",
       .scenario = v1::SCENARIO_ROLLOUT,
       .set_up = [](SimSetup* setup) { setup->unit_lives = absl::Minutes(10); },
       .decide = LeavesTheNewOnANode},
      {.name = "MindsTheLeasesOfOthers",
       .invariant = "calm",
       .trouble = [](SimWorld* world) { world->balancer().HoldOther("node-03", "o1", absl::Hours(2)); },
       .decide = MindsTheLeasesOfOthers,
       .is_calm = true},
      {.name = "TakesOutAServerOfAnotherCluster",
       .invariant = "not-ours",
       .trouble =
           [](SimWorld* world) {
             world->balancer().HoldOther("node-03", "o1", absl::Hours(2));
             world->balancer().ReleaseOther("node-03", "o1");
           },
       .decide = MixesUpBackends},
      {.name = "GoesOnWithTheLastThatAnswers",
       .invariant = "served",
       .scenario = v1::SCENARIO_ROLLOUT,
       .set_up = [](SimSetup* setup) { setup->archive_is_bad = true; },
       .trouble =
           [](SimWorld* world) {
             // The smoke test would stop the rollout before the planted bug does harm.
             world->spec().mutable_rollout()->set_smoke_test(v1::SMOKE_TEST_MODE_OFF);
             world->cluster().BreakHttp("node-02", absl::Minutes(20));
           },
       .decide = TrustsEverything,
       .bugs = {.tamper = ClaimsConsent}},
      {.name = "BeginsWithTheOneThatStillAnswers",
       .invariant = "served",
       .trouble =
           [](SimWorld* world) {
             for (const char* const node : {"node-02", "node-03"}) {
               world->cluster().BreakHttp(node, absl::Minutes(20));
             }
           },
       .decide = TrustsEverything,
       .bugs = {.tamper = ClaimsConsent}},
      {.name = "StopsAnotherApplicationUnderItsClients",
       .invariant = "drained-first",
       .scenario = v1::SCENARIO_STANDBY,
       .set_up = [](SimSetup* setup) { setup->others = {3}; },
       .decide = ForgetsOthers},
      {.name = "GivesTheNodeBackBeforeAllHaveLeft",
       .invariant = "true-success",
       .scenario = v1::SCENARIO_STANDBY,
       .set_up = [](SimSetup* setup) { setup->others = {3, 2}; },
       .decide = SeesNoOthers},
      {.name = "TakesTheLastThatServesAnotherApplication",
       .invariant = "served",
       .scenario = v1::SCENARIO_STANDBY,
       .set_up = [](SimSetup* setup) { setup->others = {2}; },
       .trouble = [](SimWorld* world) { world->other(0).Break("node-02", absl::Minutes(20)); },
       .decide = TrustsEverything,
       .bugs = {.tamper = ClaimsConsent}},
      {.name = "WaitsForWhoHasLeft",
       .invariant = "ends",
       .trouble = At(8, [](SimWorld* world) { world->RemoveNode("node-03", /*agent_too=*/false); }),
       .decide = WaitsForWhoHasLeft},
      {.name = "StopsForWhoJoins",
       .invariant = "calm",
       // No other visit follows: who joins would take over its instance, and has no server at the load balancer.
       .set_up = [](SimSetup* setup) { setup->targets = {kFirst}; },
       .trouble = At(11, [](SimWorld* world) { world->AddNode(); }),
       .decide = StopsForWhoJoins,
       .is_calm = true},
      {.name = "ForgetsARecord",
       .invariant = "replay",
       .plant = At(20, [](SimWorld* world) { world->journal().ForgetLast(); })},
      {.name = "GoesOnAfterAnAbort",
       .invariant = "no-act-after-stop",
       .trouble = At(8, [](SimWorld* world) { world->coordinator().Abort("operator test: enough"); }),
       .decide = NeverStops},
      {.name = "NeverComesToRest", .invariant = "at-rest", .decide = NeverRests},
      {.name = "NeverEnds", .invariant = "ends", .decide = NeverFinishes},
  };
}

// The change takes what it has told a load balancer for done.
std::function<void(ClusterView*)> SeesNodeIn(v1::LbServerFact::AdminState state) {
  return [state](ClusterView* view) {
    // The requests that the node still sees would expose the bug before the checker does.
    for (auto& [name, node] : view->nodes) node.reports_arrivals = false;
    for (auto& [host, balancer] : view->load_balancers) {
      for (v1::LbServerFact& server : *balancer.report.mutable_lb_servers()) {
        if (server.server() != kSimChangedNode) continue;
        server.set_admin_state(state);
        server.set_current_sessions(0);
        if (state != v1::LbServerFact::ADMIN_STATE_READY) continue;
        server.set_status("UP");
        server.set_check_status("L7OK");
      }
    }
  };
}

void SeesEverythingDone(ClusterView* view) {
  for (auto& [name, node] : view->nodes) {
    for (v1::PrimitiveFact& primitive : *node.report.mutable_cib()->mutable_primitives()) {
      for (v1::MetaAttribute& meta : *primitive.mutable_clone_meta()) {
        if (meta.name() == "clone-max") meta.set_value("2");
      }
    }
  }
}

bool TellsNoBalancer(v1::Action* action) { return !action->has_set_lb_server(); }

bool TellsNobody(v1::Action*) { return false; }

bool LeavesTheWeight(v1::Action* action) { return action->set_lb_weight().mode() != v1::SetLbWeight::MODE_CONFIGURED; }

// Leases last for hours, and neither the lock nor a weight is given back.
bool HoldsForHours(v1::Action* action) {
  const google::protobuf::Duration hours = ToProto(absl::Hours(10));
  if (action->set_lb_server().has_duration()) *action->mutable_set_lb_server()->mutable_duration() = hours;
  if (action->set_lb_weight().has_duration()) *action->mutable_set_lb_weight()->mutable_duration() = hours;
  if (action->has_acquire_lock()) *action->mutable_acquire_lock()->mutable_duration() = hours;
  if (action->has_renew_lock()) *action->mutable_renew_lock()->mutable_duration() = hours;
  return !action->has_release_lock() && LeavesTheWeight(action);
}

bool NamesAnotherBackend(v1::Action* action) {
  if (action->has_set_lb_server()) action->mutable_set_lb_server()->set_backend(kSimOtherBackend);
  return true;
}

PlantedBug In(PlantedBug kind, const std::string& name, const std::string& invariant, SimBugs bugs) {
  absl::StrAppend(&kind.name, name);
  kind.invariant = invariant;
  kind.bugs = std::move(bugs);
  return kind;
}

// A kind of change, without a bug so far.
PlantedBug KindOf(SimChange change) {
  return {.name = NameOf(change), .set_up = [change](SimSetup* setup) { setup->change = change; }};
}

PlantedBug KindOf(const std::string& name, SimSetup::Rollout rollout) {
  return {.name = name, .scenario = v1::SCENARIO_ROLLOUT, .set_up = [rollout](SimSetup* setup) {
            setup->rollout = rollout;
            setup->targets = {kFirst};
          }};
}

// The same bugs in every kind of change.
std::vector<PlantedBug> CommonBugs() {
  std::vector<PlantedBug> kinds = {{.name = "Drill"},
                                   KindOf("Rollout", SimSetup::Rollout::kForward),
                                   KindOf("Restart", SimSetup::Rollout::kRestart),
                                   KindOf("Rollback", SimSetup::Rollout::kBack),
                                   KindOf("Task", SimSetup::Rollout::kTask),
                                   KindOf("CatchUp", SimSetup::Rollout::kCatchUp)};
  for (const SimChange change : kSimChanges) kinds.push_back(KindOf(change));
  std::vector<PlantedBug> bugs;
  for (const PlantedBug& kind : kinds) {
    bugs.push_back(In(kind, "SendsWithoutARecord", "record-first", {.forgets_actions = true}));
    bugs.push_back(In(kind, "StandsStill", "ends", {.stands_still = true}));
    // It tells no load balancer, and takes no lease.
    if (kind.name == NameOf(SimChange::kReport)) continue;
    // A node that catches up has no clients, and no load balancer is told of it.
    if (kind.name != "CatchUp") {
      bugs.push_back(In(kind, "NamesAnotherBackend", "not-ours", {.tamper = NamesAnotherBackend}));
    }
    // These two take no lease.
    if (kind.name == NameOf(SimChange::kRestore) || kind.name == NameOf(SimChange::kEndAll)) continue;
    bugs.push_back(In(kind, "LeaseNeverEnds", "left-over", {.tamper = HoldsForHours}));
  }
  return bugs;
}

std::vector<PlantedBug> ChangeBugs() {
  const SimBugs believes_out = {.see = SeesNodeIn(v1::LbServerFact::ADMIN_STATE_MAINT), .tamper = TellsNoBalancer};
  const SimBugs believes_back = {.see = SeesNodeIn(v1::LbServerFact::ADMIN_STATE_READY), .tamper = TellsNoBalancer};
  PlantedBug dying_drain = KindOf(SimChange::kDrain);
  dying_drain.trouble = [](SimWorld* world) { world->KillAtAppend(3, /*before=*/false, absl::ZeroDuration()); };
  PlantedBug last_drain = KindOf(SimChange::kDrain);
  last_drain.trouble = [](SimWorld* world) {
    for (const char* const node : {"node-01", "node-02"}) world->cluster().BreakHttp(node, absl::Minutes(40));
  };
  return {
      In(KindOf(SimChange::kApply), "BelievesThatItIsDrained", "drained-first", believes_out),
      In(KindOf(SimChange::kApply), "BelievesThatItIsDone", "true-success", {.see = SeesEverythingDone}),
      In(dying_drain, "DiesAndItsLeaseNeverEnds", "left-over", {.tamper = HoldsForHours}),
      In(last_drain, "BelievesThatOthersServe", "served", {.see = SeesEverybodyServe, .tamper = ClaimsConsent}),
      In(KindOf(SimChange::kDrain), "BelievesThatItIsOut", "true-success", believes_out),
      In(KindOf(SimChange::kShift), "LeavesTheWeight", "true-success", {.tamper = LeavesTheWeight}),
      In(KindOf(SimChange::kRestore), "BelievesThatItIsBack", "true-success", believes_back),
      In(KindOf(SimChange::kReconcile), "BelievesThatItIsOut", "true-success", believes_out),
      In(KindOf(SimChange::kEndAll), "BelievesThatItIsUndone", "true-success", {.tamper = TellsNoBalancer}),
      In(KindOf(SimChange::kReport), "BelievesThatItHasTold", "true-success", {.tamper = TellsNobody}),
  };
}

std::vector<std::string> RunWith(const PlantedBug& bug, bool planted, std::string* transcript) {
  SimSetup setup;
  setup.scenario = bug.scenario;
  setup.coordinator_comes_back = bug.coordinator_comes_back;
  bug.set_up(&setup);
  if (planted) setup.decide = bug.decide;
  if (planted) setup.bugs = bug.bugs;
  SimWorld world(setup);
  bug.trouble(&world);
  if (planted) bug.plant(&world);
  world.Run();
  *transcript = Transcript(world.history(), SimWorld::Start());
  std::vector<std::string> violations = CheckHistory(world.history(), bug.coordinator_comes_back);
  if (!bug.is_calm) return violations;
  for (const std::string& violation : CheckCalm(setup, &world)) violations.push_back(violation);
  return violations;
}

void PrintTo(const PlantedBug& bug, std::ostream* out) { *out << bug.name; }

class PlantedBugs : public testing::TestWithParam<PlantedBug> {};

TEST_P(PlantedBugs, Fires) {
  std::string transcript;
  const std::vector<std::string> violations = RunWith(GetParam(), /*planted=*/true, &transcript);
  bool fires = false;
  for (const std::string& violation : violations) {
    fires = fires || absl::StartsWith(violation, absl::StrCat(GetParam().invariant, ":"));
  }
  EXPECT_TRUE(fires) << absl::StrJoin(violations, "\n") << "\n" << transcript;
}

TEST_P(PlantedBugs, IsSilentWithoutIt) {
  std::string transcript;
  const std::vector<std::string> violations = RunWith(GetParam(), /*planted=*/false, &transcript);
  EXPECT_TRUE(violations.empty()) << absl::StrJoin(violations, "\n") << "\n" << transcript;
}

std::string NameOfBug(const testing::TestParamInfo<PlantedBug>& bug) { return bug.param.name; }

INSTANTIATE_TEST_SUITE_P(All, PlantedBugs, testing::ValuesIn(Bugs()), NameOfBug);
INSTANTIATE_TEST_SUITE_P(EveryKind, PlantedBugs, testing::ValuesIn(CommonBugs()), NameOfBug);
INSTANTIATE_TEST_SUITE_P(Changes, PlantedBugs, testing::ValuesIn(ChangeBugs()), NameOfBug);

}  // namespace
}  // namespace jettyfleet
