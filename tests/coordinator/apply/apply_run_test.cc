#include "coordinator/change/apply_run.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "common/haproxy/server_state.h"
#include "common/proto_time.h"
#include "tests/coordinator/apply/scripted_cluster.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;
using Answer = ScriptedCluster::Answer;

std::string Message(const absl::Status& status) { return std::string(status.message()); }

// An existing clone exactly as described.
void AddDescribedClone(ScriptedCluster* cluster) {
  cluster->AddPrimitive("web", "jetty9")->set_clone("web-clone");
  cluster->StartInstances();
}

TEST(ApplyRunTest, CreatesAndClonesFromNothing) {
  ScriptedCluster cluster;
  const absl::Status status = cluster.Run();
  EXPECT_TRUE(status.ok()) << status;
  ASSERT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "create_resource to node-02",
                                                 "clone_resource to node-02", "release_lock to node-02"));
  EXPECT_TRUE(cluster.all_were_durable());
  EXPECT_FALSE(cluster.locked());
  const v1::Action& lock = cluster.sent()[0].action;
  EXPECT_EQ(lock.acquire_lock().holder(), "uuid-1");
  EXPECT_EQ(FromProto(lock.acquire_lock().duration()), absl::Minutes(10));
  EXPECT_EQ(cluster.sent()[1].action.create_resource().unit(), "jetty9");
  EXPECT_EQ(cluster.sent()[2].action.clone_resource().clone_max(), 3u);
  std::set<std::string> ids;
  for (const ScriptedCluster::Sent& sent : cluster.sent()) {
    ids.insert(sent.action.id());
    EXPECT_EQ(sent.action.operation_id(), "a-1");
    EXPECT_EQ(sent.action.epoch(), 7u);
    EXPECT_EQ(FromProto(sent.action.timeout()), absl::Seconds(60));
  }
  EXPECT_EQ(ids.size(), 4u) << "every action has an id of its own";
  EXPECT_THAT(
      cluster.ProgressInWords(),
      ElementsAre("DONE gate: quorum, idle, DC node-02",
                  "STARTED create web as systemd:jetty9: no resource runs systemd:jetty9",
                  "DONE create web as systemd:jetty9: ", StartsWith("STARTED clone web"), StartsWith("DONE clone web"),
                  "UNCHANGED resource web: as described",
                  StartsWith("DONE web on node-01: active, bound"), StartsWith("DONE web on node-02"),
                  StartsWith("DONE web on node-03"), StartsWith("DONE server app/node-01 on lb-01: UP"),
                  StartsWith("DONE server app/node-02"), StartsWith("DONE server app/node-03")));
}

TEST(ApplyRunTest, WhoListensIsAskedBeforeAResourceIsCreated) {
  ScriptedCluster cluster;
  cluster.units_are_read = [&cluster](const std::string& host) {
    v1::HostReport& report = cluster.view().nodes.at(host).report;
    report.clear_ports();
    v1::PortFact& port = *report.add_ports();
    port.set_resource("web");
    port.set_port(8080);
    v1::ListenerFact& listener = *port.add_listeners();
    listener.set_owner("71 java");
    listener.set_owned_by_unit(v1::ANSWER_NO);
  };
  EXPECT_THAT(Message(cluster.Run()), HasSubstr("port 8080 on node-01 by 71 java"));
  EXPECT_THAT(cluster.SentInWords(), IsEmpty());
}

TEST(ApplyRunTest, EveryActionAndItsEndAreInTheJournalWithWhoAndWhy) {
  ScriptedCluster cluster;
  ASSERT_TRUE(cluster.Run().ok());
  ASSERT_GT(cluster.journal().LastSequence(), 0u);
  std::vector<std::string> records;
  for (const v1::JournalRecord& record : cluster.journal().records()) {
    EXPECT_EQ(record.operation_id(), "a-1");
    EXPECT_EQ(record.cluster(), "c");
    EXPECT_EQ(record.who(), "operator alice");
    records.push_back(record.has_action_issued()   ? "issued " + record.action_issued().action().id()
                      : record.has_action_ended() ? "ended " + record.action_ended().result().action_id()
                                                   : "step " + record.apply_step_ended().step());
  }
  EXPECT_THAT(records, ElementsAre("issued a-1/lock/acquire/7.1", "ended a-1/lock/acquire/7.1", "issued a-1/act/7.1",
                                   "ended a-1/act/7.1", "step create web as systemd:jetty9", "issued a-1/act/7.2",
                                   "ended a-1/act/7.2", StartsWith("step clone web"), "issued a-1/lock/release/7.1",
                                   "ended a-1/lock/release/7.1"));
  EXPECT_EQ(cluster.journal().records()[0].why(), "a test");
}

TEST(ApplyRunTest, WhatIsAsDescribedIsLeftAlone) {
  ScriptedCluster cluster;
  AddDescribedClone(&cluster);
  EXPECT_TRUE(cluster.Run().ok());
  EXPECT_THAT(cluster.sent(), IsEmpty()) << "it needs not even the lock";
  EXPECT_THAT(cluster.ProgressInWords(), Contains("UNCHANGED resource web: as described"));
}

TEST(ApplyRunTest, WhatThePlannerRefusesChangesNothing) {
  ScriptedCluster cluster;
  AddDescribedClone(&cluster);
  cluster.AddPrimitive("other", "jetty9");
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(status), HasSubstr("2 resources run systemd:jetty9 (web, other)"));
  EXPECT_THAT(cluster.sent(), IsEmpty());
}

TEST(ApplyRunTest, WhatStopsAnInstanceNeedsToBeAllowed) {
  for (const bool allowed : {false, true}) {
    ScriptedCluster cluster;
    AddDescribedClone(&cluster);
    cluster.description().mutable_resources(0)->set_clone_max(2);
    cluster.predict = [](const v1::Action&) { return StopsOn({"node-03"}); };
    cluster.allow_disruption = allowed;
    const absl::Status status = cluster.Run();
    if (allowed) {
      EXPECT_TRUE(status.ok()) << status;
      EXPECT_THAT(cluster.SentInWords(),
                  ElementsAre("acquire_lock to node-02", "set_lb_server to lb-01", "set_lb_server to lb-01",
                              "set_meta to node-02", "set_lb_server to lb-01", "release_lock to node-02"));
      const v1::SetLbServer& drain = cluster.sent()[1].action.set_lb_server();
      EXPECT_EQ(drain.server(), "node-03");
      EXPECT_EQ(drain.state(), v1::LbServerFact::ADMIN_STATE_DRAIN);
      EXPECT_EQ(drain.lease_id(), "jettyfleet-a-1-lb2");
      EXPECT_EQ(cluster.sent()[2].action.set_lb_server().state(), v1::LbServerFact::ADMIN_STATE_MAINT);
      EXPECT_EQ(cluster.sent()[4].action.set_lb_server().state(), v1::LbServerFact::ADMIN_STATE_READY);
    } else {
      EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
      EXPECT_EQ(Message(status),
                "set clone-max=2 on web-clone would stop web on node-03; to do it anyway, use --allow-disruption");
      EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "release_lock to node-02"));
    }
  }
}

// Prepares an apply whose one step stops the instance on node-03.
void PrepareDisruptiveStep(ScriptedCluster* cluster) {
  AddDescribedClone(cluster);
  cluster->description().mutable_resources(0)->set_clone_max(2);
  cluster->predict = [](const v1::Action&) { return StopsOn({"node-03"}); };
  cluster->allow_disruption = true;
}

// Returns "STATE LEASE" for each change of a server.
std::vector<std::string> ServerChanges(const ScriptedCluster& cluster) {
  std::vector<std::string> changes;
  for (const ScriptedCluster::Sent& sent : cluster.sent()) {
    const v1::SetLbServer& set = sent.action.set_lb_server();
    if (sent.action.has_set_lb_server()) changes.push_back(absl::StrCat(AdminWord(set.state()), " ", set.lease_id()));
  }
  return changes;
}

TEST(ApplyRunTest, ADrainHasAProgressLineForEachChangeOfAServer) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  ASSERT_TRUE(cluster.Run().ok());
  const std::vector<std::string> lines = cluster.ProgressInWords();
  ASSERT_GE(lines.size(), 10u);
  EXPECT_THAT(std::vector(lines.begin() + 2, lines.begin() + 10),
              ElementsAre("STARTED drain node-03: ", "DONE lb-01 app/node-03: drain: ",
                          "DONE node-03: drain: no connection is open", "DONE lb-01 app/node-03: maint: ",
                          "DONE drain node-03: ", StartsWith("DONE set clone-max=2"),
                          "DONE lb-01 app/node-03: ready again: ", "DONE return node-03 to service: "));
}

TEST(ApplyRunTest, TwoStepsDrainTheSameNodeOnLeasesOfTheirOwn) {
  ScriptedCluster cluster;
  cluster.predict = [](const v1::Action&) { return StopsOn({"node-03"}); };
  cluster.allow_disruption = true;
  cluster.StartInstances();
  cluster.AddPrimitive("web", "jetty9")->set_clone("web-clone");
  cluster.description().mutable_resources(0)->set_clone_max(2);
  // The first step's outcome makes another step necessary.
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_set_meta() || ServerChanges(cluster).size() > 2) return;
    v1::MetaAttribute* const other = cluster.cib().mutable_primitives(0)->add_clone_meta();
    other->set_name("clone-node-max");
    other->set_value("2");
  };
  const absl::Status status = cluster.Run();
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_THAT(ServerChanges(cluster),
              ElementsAre("drain jettyfleet-a-1-lb2", "maint jettyfleet-a-1-lb2", "ready jettyfleet-a-1-lb2",
                          "drain jettyfleet-a-1-2-lb2", "maint jettyfleet-a-1-2-lb2", "ready jettyfleet-a-1-2-lb2"));
}

TEST(ApplyRunTest, AServerThatAnEarlierChangeHoldsStaysInMaint) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  Server(&cluster.view(), "node-03")->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  v1::LeaseFact& lease = *cluster.view().load_balancers.at("lb-01").report.add_leases();
  lease.set_id("jettyfleet-rt-9-lb2");
  lease.set_kind("lb-server");
  lease.set_target("app/node-03");
  cluster.answers["set_meta"] = Answer::kRefuses;
  EXPECT_THAT(Message(cluster.Run()), HasSubstr("a reason"));
  EXPECT_THAT(ServerChanges(cluster), ElementsAre("maint jettyfleet-rt-9-lb2", "maint jettyfleet-rt-9-lb2"));
}

TEST(ApplyRunTest, AnEarlierChangesLeaseIsNeverShortened) {
  for (const absl::Duration length : {absl::Hours(12), absl::Minutes(2)}) {
    ScriptedCluster cluster;
    PrepareDisruptiveStep(&cluster);
    v1::LbServerFact* const server = Server(&cluster.view(), "node-03");
    server->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
    // Closing this connection renews the lease as well.
    server->set_current_sessions(1);
    server->set_passes_connections_on(true);
    v1::HostReport& report = cluster.view().load_balancers.at("lb-01").report;
    v1::LeaseFact& lease = *report.add_leases();
    lease.set_id("jettyfleet-rt-9-lb2");
    lease.set_kind("lb-server");
    lease.set_target("app/node-03");
    *lease.mutable_ends_at() = ToProto(Noon() + length);
    // A lease that is too short for the step is extended.
    const absl::Time wanted_end = Noon() + std::max(length, absl::Minutes(7));
    cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
      if (!sent.action.has_set_lb_server()) return;
      EXPECT_GE(FromProto(report.leases(0).ends_at()), wanted_end) << sent.action.id();
      EXPECT_LE(FromProto(report.leases(0).ends_at()), wanted_end + absl::Seconds(15)) << sent.action.id();
    };
    EXPECT_EQ(cluster.Run(), absl::OkStatus());
    EXPECT_THAT(ServerChanges(cluster), testing::SizeIs(3));
  }
}

// Expects that the server of node-03 is in rotation and that no lease is left.
void ExpectNodeReturned(ScriptedCluster* cluster) {
  EXPECT_EQ(Server(&cluster->view(), "node-03")->admin_state(), v1::LbServerFact::ADMIN_STATE_READY);
  EXPECT_EQ(cluster->view().load_balancers.at("lb-01").report.leases_size(), 0);
}

TEST(ApplyRunTest, AResumedApplyReturnsTheNodeThatItHadDrained) {
  for (const auto death : {ScriptedCluster::Death::kBeforeSending, ScriptedCluster::Death::kBeforeTheAnswer}) {
    // The acts are lock, drain, maint, the step, ready and unlock.
    for (int act = 0; act < 6; ++act) {
      SCOPED_TRACE(absl::StrCat("act ", act, ", death ", static_cast<int>(death)));
      ScriptedCluster cluster;
      PrepareDisruptiveStep(&cluster);
      cluster.death = death;
      cluster.dies_at_act = act;
      EXPECT_EQ(cluster.Run(), absl::OkStatus());
      ExpectNodeReturned(&cluster);
      EXPECT_FALSE(cluster.locked());
    }
  }
}

TEST(ApplyRunTest, AResumedApplyReturnsItsNodeAtRestAndBeforeItDrainsAnother) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  cluster.death = ScriptedCluster::Death::kBeforeTheAnswer;
  cluster.dies_at_act = 2;
  const auto set_idle = [&](v1::Answer idle) {
    cluster.InEveryFact([idle](v1::ClusterFact* fact) { fact->set_idle(idle); });
  };
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.set_lb_server().state() == v1::LbServerFact::ADMIN_STATE_READY) {
      EXPECT_GE(cluster.took(), absl::Seconds(40));
    }
    if (cluster.sent().size() != 3) return;
    cluster.predict = [](const v1::Action&) { return StopsOn({"node-01"}); };
    set_idle(v1::ANSWER_NO);
    cluster.At(absl::Seconds(40), [&] { set_idle(v1::ANSWER_YES); });
  };
  EXPECT_EQ(cluster.Run(), absl::OkStatus());
  EXPECT_THAT(ServerChanges(cluster),
              ElementsAre("drain jettyfleet-a-1-lb2", "maint jettyfleet-a-1-lb2", "ready jettyfleet-a-1-lb2",
                          StartsWith("drain"), StartsWith("maint"), StartsWith("ready")));
}

TEST(ApplyRunTest, AResumedApplyDoesNotCallANodeReturnedWhoseUndoWasRefused) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  cluster.death = ScriptedCluster::Death::kBeforeTheAnswer;
  cluster.dies_at_act = 3;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_set_meta()) cluster.answers["set_lb_server"] = Answer::kRefuses;
    if (sent.action.set_lb_server().state() == v1::LbServerFact::ADMIN_STATE_READY) {
      cluster.view().load_balancers.at("lb-01").report.clear_leases();
    }
  };
  cluster.Run().IgnoreError();
  EXPECT_THAT(cluster.ProgressInWords(), Contains(StartsWith("FAILED return node-03 to service")));
}

TEST(ApplyRunTest, AResumedApplyThatIsAbortedWaitsForItsLoadBalancerToReconnect) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  cluster.death = ScriptedCluster::Death::kBeforeTheAnswer;
  cluster.dies_at_act = 3;
  HostView& balancer = cluster.view().load_balancers.at("lb-01");
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_set_meta()) return;
    cluster.abort_by = "operator bob";
    balancer.connected = false;
    cluster.At(cluster.took() + absl::Seconds(5), [&] { balancer.connected = true; });
  };
  EXPECT_THAT(Message(cluster.Run()), StartsWith("aborted by operator bob"));
  ExpectNodeReturned(&cluster);
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, ANodeThatCannotBeReturnedEndsItBeforeTheNextDrain) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_set_meta()) return;
    // Another step becomes necessary, which stops another node.
    v1::MetaAttribute* const other = cluster.cib().mutable_primitives(0)->add_clone_meta();
    other->set_name("clone-node-max");
    other->set_value("2");
    cluster.predict = [](const v1::Action&) { return StopsOn({"node-01"}); };
    cluster.view().load_balancers.at("lb-01").connected = false;
    cluster.At(cluster.took() + absl::Seconds(21), [&] { cluster.view().load_balancers.at("lb-01").connected = true; });
  };
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_THAT(Message(status), StartsWith("node-03 could not be returned to service: lb-01 app/node-03"));
  EXPECT_THAT(cluster.ProgressInWords(), Not(Contains("STARTED drain node-01: ")));
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, TheLockIsRenewedWhileAStepSettles) {
  ScriptedCluster cluster;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_create_resource()) return;
    cluster.Pass(absl::Minutes(6));
    cluster.InEveryFact([](v1::ClusterFact* fact) { fact->set_idle(v1::ANSWER_NO); });
    cluster.At(cluster.took() + absl::Seconds(170),
               [&] { cluster.InEveryFact([](v1::ClusterFact* fact) { fact->set_idle(v1::ANSWER_YES); }); });
  };
  EXPECT_EQ(cluster.Run(), absl::OkStatus());
  EXPECT_THAT(cluster.SentInWords(),
              ElementsAre("acquire_lock to node-02", "create_resource to node-02", "renew_lock to node-02",
                          "clone_resource to node-02", "release_lock to node-02"));
}

TEST(ApplyRunTest, TheLockIsRenewedDuringADrain) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  Server(&cluster.view(), "node-03")->set_current_sessions(3);
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_acquire_lock()) cluster.Pass(absl::Seconds(290));
  };
  EXPECT_EQ(cluster.Run(), absl::OkStatus());
  EXPECT_THAT(cluster.SentInWords(),
              ElementsAre("acquire_lock to node-02", "set_lb_server to lb-01", "renew_lock to node-02",
                          "set_lb_server to lb-01", "set_meta to node-02", "set_lb_server to lb-01",
                          "release_lock to node-02"));
}

TEST(ApplyRunTest, AnAbortReturnsTheDrainedNodeWhileThereIsNoDc) {
  for (const bool is_resumed : {false, true}) {
    SCOPED_TRACE(is_resumed);
    ScriptedCluster cluster;
    PrepareDisruptiveStep(&cluster);
    cluster.death = ScriptedCluster::Death::kBeforeTheAnswer;
    if (is_resumed) cluster.dies_at_act = 3;
    cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
      if (sent.action.has_set_meta()) {
        cluster.InEveryFact([](v1::ClusterFact* fact) { fact->set_dc_present(v1::ANSWER_NO); });
      }
    };
    cluster.At(absl::Seconds(10), [&] { cluster.abort_by = "operator bob"; });
    cluster.At(absl::Seconds(12), [&] {
      ExpectNodeReturned(&cluster);
      cluster.InEveryFact([](v1::ClusterFact* fact) { fact->set_dc_present(v1::ANSWER_YES); });
    });
    EXPECT_THAT(Message(cluster.Run()), StartsWith("aborted by operator bob"));
    EXPECT_FALSE(cluster.locked());
  }
}

TEST(ApplyRunTest, ADrainWhoseOutcomeIsUnknownEndsItAndIsUndone) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  cluster.answers["set_lb_server"] = Answer::kDoesSilently;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_set_lb_server()) cluster.answers.clear();
  };
  EXPECT_EQ(cluster.Run(), absl::InternalError("lb-01 app/node-03: drain: no answer from the agent"));
  EXPECT_THAT(ServerChanges(cluster), ElementsAre("drain jettyfleet-a-1-lb2", "ready jettyfleet-a-1-lb2"));
}

TEST(ApplyRunTest, AnAbortUndoesADrainThatHasNotBeenAnsweredYet) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  cluster.answers["set_lb_server"] = Answer::kDoesSilently;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_set_lb_server()) return;
    cluster.answers.clear();
    cluster.abort_by = "operator bob";
  };
  EXPECT_THAT(Message(cluster.Run()), StartsWith("aborted by operator bob"));
  EXPECT_THAT(ServerChanges(cluster), ElementsAre("drain jettyfleet-a-1-lb2", "ready jettyfleet-a-1-lb2"));
}

TEST(ApplyRunTest, AJournalThatFillsUpDuringADrainStillLetsItBeUndone) {
  ScriptedCluster cluster;
  PrepareDisruptiveStep(&cluster);
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_set_lb_server()) cluster.journal().set_room(MemoryJournal::Room::kNone);
  };
  EXPECT_THAT(Message(cluster.Run()), StartsWith("lb-01 app/node-03: maint: "));
  EXPECT_THAT(ServerChanges(cluster), ElementsAre("drain jettyfleet-a-1-lb2", "ready jettyfleet-a-1-lb2"));
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, WhatWasDrainedIsGivenBackWhenTheStepFails) {
  ScriptedCluster cluster;
  AddDescribedClone(&cluster);
  cluster.description().mutable_resources(0)->set_clone_max(2);
  cluster.predict = [](const v1::Action&) { return StopsOn({"node-03"}); };
  cluster.allow_disruption = true;
  cluster.answers["set_meta"] = Answer::kRefuses;
  EXPECT_THAT(Message(cluster.Run()), HasSubstr("a reason"));
  EXPECT_THAT(cluster.SentInWords(),
              ElementsAre("acquire_lock to node-02", "set_lb_server to lb-01", "set_lb_server to lb-01",
                          "set_meta to node-02", "set_lb_server to lb-01", "release_lock to node-02"));
}

TEST(ApplyRunTest, ALoadBalancerThatCannotBeToldStopsItBeforeTheStep) {
  ScriptedCluster cluster;
  AddDescribedClone(&cluster);
  cluster.description().mutable_resources(0)->set_clone_max(2);
  cluster.predict = [](const v1::Action&) { return StopsOn({"node-03"}); };
  cluster.allow_disruption = true;
  cluster.reachable = [](const std::string& host) { return host != "lb-01"; };
  EXPECT_EQ(Message(cluster.Run()), "lb-01 app/node-03: drain: the agent on lb-01 is not connected");
  EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "release_lock to node-02"));
}

TEST(ApplyRunTest, SessionsAreWaitedForButNotForEver) {
  ScriptedCluster cluster;
  AddDescribedClone(&cluster);
  cluster.description().mutable_resources(0)->set_clone_max(2);
  cluster.predict = [](const v1::Action&) { return StopsOn({"node-03"}); };
  cluster.allow_disruption = true;
  for (v1::LbServerFact& fact : *cluster.view().load_balancers.at("lb-01").report.mutable_lb_servers()) {
    fact.set_current_sessions(3);
  }
  EXPECT_TRUE(cluster.Run().ok());
  EXPECT_GE(cluster.took(), absl::Seconds(35));
  EXPECT_LE(cluster.took(), absl::Seconds(45));
}

TEST(ApplyRunTest, ConnectionsInModeTcpAreClosedBeforeTheInstanceStops) {
  ScriptedCluster cluster;
  AddDescribedClone(&cluster);
  cluster.description().mutable_resources(0)->set_clone_max(2);
  cluster.predict = [](const v1::Action&) { return StopsOn({"node-03"}); };
  cluster.allow_disruption = true;
  for (v1::LbServerFact& fact : *cluster.view().load_balancers.at("lb-01").report.mutable_lb_servers()) {
    fact.set_current_sessions(3);
    fact.set_passes_connections_on(true);
  }
  EXPECT_TRUE(cluster.Run().ok());
  std::vector<std::string> acts;
  for (const ScriptedCluster::Sent& sent : cluster.sent()) {
    if (sent.action.set_lb_server().closes_connections()) acts.push_back(sent.action.set_lb_server().server());
    if (sent.action.has_set_meta()) acts.push_back("stop");
  }
  EXPECT_THAT(acts, ElementsAre("node-03", "stop"));
}

TEST(ApplyRunTest, ACoordinatorThatDiesAtAnyActIsFollowedByOneThatCompletesIt) {
  for (const ScriptedCluster::Death death :
       {ScriptedCluster::Death::kBeforeSending, ScriptedCluster::Death::kBeforeTheAnswer}) {
    // Lock, create, clone, unlock.
    for (int act = 0; act < 4; ++act) {
      SCOPED_TRACE(absl::StrCat("act ", act, death == ScriptedCluster::Death::kBeforeSending ? " unsent" : " unheard"));
      ScriptedCluster cluster;
      cluster.death = death;
      cluster.dies_at_act = act;
      const absl::Status status = cluster.Run();
      EXPECT_TRUE(status.ok()) << status;
      EXPECT_FALSE(cluster.locked());
      EXPECT_EQ(cluster.cib().primitives_size(), 1) << "created once";
      EXPECT_EQ(cluster.cib().primitives(0).clone_meta_size(), 2) << "cloned once";
      std::map<std::string, int> times;
      for (const ScriptedCluster::Sent& sent : cluster.sent()) ++times[KindOf(sent.action)];
      EXPECT_EQ(times["create_resource"], 1);
      EXPECT_EQ(times["clone_resource"], 1);
      std::set<std::string> ids;
      for (const ScriptedCluster::Sent& sent : cluster.sent()) {
        EXPECT_TRUE(ids.insert(sent.action.id()).second) << "no id twice, or an agent would think it done";
      }
    }
  }
}

TEST(ApplyRunTest, NoStepStopsTwoInstancesEvenWhereItIsAllowed) {
  ScriptedCluster cluster;
  AddDescribedClone(&cluster);
  cluster.description().mutable_resources(0)->set_clone_max(2);
  cluster.predict = [](const v1::Action&) { return StopsOn({"node-02", "node-03"}); };
  cluster.allow_disruption = true;
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(status), HasSubstr("would stop web on node-02 and web on node-03 at the same time"));
  EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "release_lock to node-02"));
}

TEST(ApplyRunTest, WhatCannotBePredictedNeedsToBeAllowed) {
  ScriptedCluster cluster;
  AddDescribedClone(&cluster);
  cluster.description().mutable_resources(0)->set_clone_max(2);
  cluster.predict = [](const v1::Action&) {
    v1::Prediction none;
    none.set_error("crm_simulate is not installed");
    return none;
  };
  EXPECT_THAT(Message(cluster.Run()), HasSubstr("cannot be predicted (crm_simulate is not installed)"));
}

TEST(ApplyRunTest, AStepIsPredictedBesideTheOneBeforeIt) {
  ScriptedCluster cluster;
  std::vector<std::string> tried;
  cluster.predict = [&](const v1::Action& action) {
    tried.push_back(absl::StrCat(KindOf(action), " after ", cluster.sent().size(), " acts"));
    v1::Prediction prediction;
    prediction.set_predicted(v1::ANSWER_YES);
    return prediction;
  };
  EXPECT_TRUE(cluster.Run().ok());
  EXPECT_THAT(tried, ElementsAre("create_resource after 0 acts", "create_resource after 2 acts",
                                 "clone_resource after 2 acts"));
}

TEST(ApplyRunTest, WhatCouldNotBePredictedBesideAnActIsPredictedAfterIt) {
  ScriptedCluster cluster;
  int clones = 0;
  cluster.predict = [&](const v1::Action& action) {
    v1::Prediction prediction;
    if (action.has_clone_resource() && ++clones == 1) {
      prediction.set_error("the CIB changed meanwhile");
    } else {
      prediction.set_predicted(v1::ANSWER_YES);
    }
    return prediction;
  };
  const absl::Status status = cluster.Run();
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_EQ(clones, 2);
}

TEST(ApplyRunTest, AnAgentThatCannotLookIsAskedAgainButNotForEver) {
  ScriptedCluster cluster;
  cluster.answers["predict_actions"] = Answer::kRefuses;
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(Message(status), "a reason");
  EXPECT_THAT(cluster.SentInWords(), Not(Contains("create_resource to node-02")));
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, AnAgentThatFindsTheClusterInTransitionIsToldAgainButNotForEver) {
  ScriptedCluster never_rests;
  never_rests.answers["create_resource"] = Answer::kIsBusy;
  EXPECT_EQ(Message(never_rests.Run()), "the cluster is in transition");
  EXPECT_FALSE(never_rests.locked());

  ScriptedCluster comes_to_rest;
  comes_to_rest.answers["create_resource"] = Answer::kIsBusy;
  comes_to_rest.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_create_resource()) comes_to_rest.answers.clear();
  };
  const absl::Status status = comes_to_rest.Run();
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_THAT(comes_to_rest.ProgressInWords(),
              Contains("STARTED gate: the cluster is in transition; checking the cluster again"));
}

TEST(ApplyRunTest, ASurpriseStopsIt) {
  ScriptedCluster cluster;
  cluster.most_instances = 2;
  cluster.predict = [](const v1::Action& action) {
    v1::Prediction prediction;
    prediction.set_predicted(v1::ANSWER_YES);
    if (!action.has_clone_resource()) return prediction;
    v1::PredictedPlacement* const placement = prediction.add_placements();
    placement->set_resource("web");
    for (const char* const node : {"node-01", "node-02", "node-03"}) placement->add_nodes(node);
    return prediction;
  };
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_THAT(Message(status), HasSubstr("Pacemaker was expected to run web on node-01, node-02, node-03, but the resource runs "
                                         "on node-01, node-02; the apply stopped here"));
  EXPECT_THAT(cluster.ProgressInWords(), Contains(StartsWith("FAILED clone web")));
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, AnothersLockIsNotGivenBack) {
  ScriptedCluster cluster;
  cluster.lock_is_anothers = true;
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kAborted);
  EXPECT_EQ(Message(status), "another operation is running in this cluster: d-9");
  EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02"));
}

TEST(ApplyRunTest, ALockThatIsLeftOfAnEndedOperationIsWaitedOut) {
  ScriptedCluster cluster;
  cluster.lock_is_anothers = true;
  cluster.lock_holder = "uuid-1";
  cluster.At(absl::Seconds(3), [&cluster] { cluster.lock_is_anothers = false; });
  EXPECT_TRUE(cluster.Run().ok());
  EXPECT_FALSE(cluster.locked());

  ScriptedCluster stays;
  stays.lock_is_anothers = true;
  stays.lock_holder = "uuid-1";
  EXPECT_EQ(stays.Run().code(), absl::StatusCode::kAborted);
  EXPECT_LT(stays.took(), absl::Minutes(1));
}

TEST(ApplyRunTest, WithoutItsLockNothingMoreIsChanged) {
  ScriptedCluster cluster;
  cluster.after_send = [&cluster](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_create_resource()) cluster.cib().clear_ours();
  };
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kAborted);
  EXPECT_THAT(Message(status), HasSubstr("the operation's lock is gone from the CIB: it was removed, or"));
  EXPECT_THAT(cluster.SentInWords(),
              ElementsAre("acquire_lock to node-02", "create_resource to node-02", "release_lock to node-02"));
}

TEST(ApplyRunTest, AnActionWithoutAnAnswerIsFoundDoneByLooking) {
  for (const Answer answer : {Answer::kDoesSilently, Answer::kGoesAwayDoing}) {
    ScriptedCluster cluster;
    cluster.answers["create_resource"] = answer;
    const absl::Status status = cluster.Run();
    EXPECT_TRUE(status.ok()) << status;
    EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "create_resource to node-02",
                                                   "clone_resource to node-02", "release_lock to node-02"));
    EXPECT_THAT(cluster.ProgressInWords(), Contains(HasSubstr("; checking the result")));
  }
}

TEST(ApplyRunTest, ALockWhoseAnswerWasLostIsAskedForAgain) {
  ScriptedCluster cluster;
  cluster.answers["acquire_lock"] = Answer::kGoesAwayDoing;
  cluster.after_send = [&](const ScriptedCluster::Sent&) { cluster.answers.clear(); };
  EXPECT_TRUE(cluster.Run().ok());
  EXPECT_THAT(cluster.SentInWords(),
              ElementsAre("acquire_lock to node-02", "acquire_lock to node-02", "create_resource to node-02",
                          "clone_resource to node-02", "release_lock to node-02"));
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, OutcomesThatStayUnknownEndIt) {
  for (const char* const kind : {"acquire_lock", "create_resource"}) {
    SCOPED_TRACE(kind);
    ScriptedCluster cluster;
    cluster.answers[kind] = Answer::kNothing;
    const absl::Status status = cluster.Run();
    EXPECT_FALSE(status.ok());
    EXPECT_THAT(Message(status), HasSubstr("no answer from the agent"));
    int asked = 0;
    for (const ScriptedCluster::Sent& sent : cluster.sent()) asked += KindOf(sent.action) == kind;
    ASSERT_EQ(asked, 6);
    EXPECT_EQ(cluster.SentInWords().back(), "release_lock to node-02") << "it may have been taken all the same";
  }
}

TEST(ApplyRunTest, DoneThatTheCibDoesNotShowIsNotDoneAgainForEver) {
  ScriptedCluster cluster;
  cluster.answers["create_resource"] = Answer::kLiesItIsDone;
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_THAT(Message(status), HasSubstr("create web as systemd:jetty9"));
  EXPECT_THAT(Message(status), HasSubstr("was completed but is needed again (no resource runs systemd:jetty9)"));
  EXPECT_THAT(cluster.SentInWords(),
              ElementsAre("acquire_lock to node-02", "create_resource to node-02", "release_lock to node-02"));
}

TEST(ApplyRunTest, TheNextStepGoesToTheDcOfThatMoment) {
  ScriptedCluster cluster;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_create_resource()) cluster.MoveDc("node-03");
  };
  EXPECT_TRUE(cluster.Run().ok());
  EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "create_resource to node-02",
                                                 "clone_resource to node-03", "release_lock to node-03"));
}

TEST(ApplyRunTest, ADcThatWasGoneForAWhileIsWaitedFor) {
  ScriptedCluster cluster;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_create_resource()) return;
    cluster.InEveryFact([](v1::ClusterFact* fact) { fact->set_dc_present(v1::ANSWER_NO); });
    cluster.At(absl::Seconds(20), [&] {
      cluster.InEveryFact([](v1::ClusterFact* fact) { fact->set_dc_present(v1::ANSWER_YES); });
      cluster.MoveDc("node-01");
    });
  };
  const absl::Status status = cluster.Run();
  EXPECT_TRUE(status.ok()) << status;
  EXPECT_THAT(cluster.SentInWords(),
              ElementsAre("acquire_lock to node-02", "create_resource to node-02", "clone_resource to node-01",
                          "release_lock to node-01"));
}

TEST(ApplyRunTest, WithoutAQuorateDcNeitherAnActNorItsUndoIsSent) {
  ScriptedCluster cluster;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_create_resource()) return;
    cluster.InEveryFact([](v1::ClusterFact* fact) { fact->set_dc_with_quorum(v1::ANSWER_NO); });
  };
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(status), HasSubstr("no DC with quorum can be reached"));
  EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "create_resource to node-02"));
  EXPECT_THAT(cluster.ProgressInWords().back(),
              HasSubstr("the lock could not be released; it expires after 10m"));
  EXPECT_LE(cluster.took(), absl::Minutes(4));
}

TEST(ApplyRunTest, GivingTheLockBackIsTriedAgain) {
  for (const Answer answer : {Answer::kGoesAwayDoing, Answer::kRefuses}) {
    ScriptedCluster cluster;
    cluster.answers["release_lock"] = answer;
    cluster.At(absl::Seconds(5), [&] { cluster.answers.clear(); });
    EXPECT_TRUE(cluster.Run().ok()) << "what was applied stays applied";
    EXPECT_FALSE(cluster.locked());
    EXPECT_EQ(cluster.SentInWords().back(), "release_lock to node-02");
    EXPECT_GT(cluster.sent().size(), 5u);
    EXPECT_LE(cluster.took(), absl::Seconds(7));
  }
}

TEST(ApplyRunTest, WhatTheAgentRefusesEndsIt) {
  for (const char* const kind : {"acquire_lock", "create_resource", "clone_resource"}) {
    SCOPED_TRACE(kind);
    ScriptedCluster cluster;
    cluster.answers[kind] = Answer::kRefuses;
    const absl::Status status = cluster.Run();
    EXPECT_FALSE(status.ok());
    EXPECT_THAT(Message(status), HasSubstr("a reason"));
    const bool had_lock = std::string(kind) != "acquire_lock";
    ASSERT_THAT(cluster.sent(), Not(IsEmpty()));
    EXPECT_EQ(cluster.SentInWords().back(), had_lock ? "release_lock to node-02" : "acquire_lock to node-02");
    EXPECT_FALSE(cluster.locked());
  }
}

TEST(ApplyRunTest, ANodeWithoutItsAgent) {
  ScriptedCluster nobody;
  for (auto& [name, host] : nobody.view().nodes) host.connected = false;
  const absl::Status none = nobody.Run();
  EXPECT_EQ(none.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(Message(none), StartsWith("no DC with quorum can be reached"));
  EXPECT_THAT(nobody.sent(), IsEmpty());

  ScriptedCluster gone;
  gone.reachable = [](const std::string&) { return false; };
  const absl::Status unsent = gone.Run();
  EXPECT_EQ(unsent.code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(Message(unsent), "the agent on node-02 is not connected");
  EXPECT_LT(gone.took(), absl::Seconds(10)) << "there is no lock to give back";

  ScriptedCluster later;
  later.reachable = [&](const std::string&) { return later.sent().size() != 1; };
  EXPECT_EQ(later.Run().code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(later.ProgressInWords().back(), HasSubstr("the lock could not be released"));
}

TEST(ApplyRunTest, ItGoesOnWhenTheAgentIsBack) {
  ScriptedCluster cluster;
  int refused = 0;
  cluster.reachable = [&](const std::string&) { return cluster.sent().size() != 1 || ++refused > 4; };
  EXPECT_TRUE(cluster.Run().ok());
  EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "create_resource to node-02",
                                                 "clone_resource to node-02", "release_lock to node-02"));
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, ABrokenStreamIsNoReasonToWaitForAnAnswer) {
  ScriptedCluster cluster;
  cluster.answers["create_resource"] = Answer::kGoesAwayDoing;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_create_resource()) return;
    cluster.view().nodes.at("node-02").connected = false;
    cluster.At(cluster.took() + absl::Seconds(2), [&] { cluster.view().nodes.at("node-02").connected = true; });
  };
  EXPECT_TRUE(cluster.Run().ok());
  EXPECT_LT(cluster.took(), absl::Seconds(10));
}

// As for a drill: the agent may have been busy for longer than the renewal was good for.
TEST(ApplyRunTest, ARefusedRenewalEndsItOnlyWhereTheLockIsGone) {
  for (const bool gone : {false, true}) {
    ScriptedCluster cluster;
    cluster.answers["renew_lock"] = Answer::kRefuses;
    cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
      if (sent.action.has_create_resource()) cluster.Pass(absl::Minutes(6));
      if (sent.action.has_renew_lock() && gone) cluster.cib().clear_ours();
    };
    const absl::Status status = cluster.Run();
    EXPECT_THAT(cluster.SentInWords(), Contains("renew_lock to node-02"));
    EXPECT_EQ(status.code(), gone ? absl::StatusCode::kAborted : absl::StatusCode::kOk) << status;
  }
}

TEST(ApplyRunTest, AFullJournalSendsNothing) {
  for (const MemoryJournal::Room room : {MemoryJournal::Room::kOnlyReserve, MemoryJournal::Room::kNone}) {
    ScriptedCluster cluster;
    cluster.journal().set_room(room);
    EXPECT_EQ(cluster.Run().code(), absl::StatusCode::kResourceExhausted);
    EXPECT_THAT(cluster.sent(), IsEmpty());
    EXPECT_THAT(cluster.journal().records(), IsEmpty());
  }
}

TEST(ApplyRunTest, AJournalThatFillsUpStopsTheActsAndNotTheUndo) {
  for (const MemoryJournal::Room room : {MemoryJournal::Room::kOnlyReserve, MemoryJournal::Room::kNone}) {
    ScriptedCluster cluster;
    cluster.after_send = [&](const ScriptedCluster::Sent&) { cluster.journal().set_room(room); };
    EXPECT_EQ(cluster.Run().code(), absl::StatusCode::kResourceExhausted);
    EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "release_lock to node-02"));
    EXPECT_FALSE(cluster.locked());
    EXPECT_EQ(cluster.all_were_durable(), room == MemoryJournal::Room::kOnlyReserve) << "the reserve is for the undo";
  }
}

struct GateCase {
  const char* name;
  void (*bend)(ScriptedCluster*);
  absl::StatusCode code;
  const char* says;
};

class ApplyGateTest : public testing::TestWithParam<GateCase> {};

TEST_P(ApplyGateTest, SaysWhatIsMissingAndSendsNothing) {
  ScriptedCluster cluster;
  GetParam().bend(&cluster);
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), GetParam().code);
  EXPECT_THAT(Message(status), HasSubstr(GetParam().says));
  EXPECT_THAT(cluster.sent(), IsEmpty());
  EXPECT_LE(cluster.took(), absl::Seconds(31));
}

INSTANTIATE_TEST_SUITE_P(
    All, ApplyGateTest,
    testing::Values(
        GateCase{"InTransition",
                 [](ScriptedCluster* cluster) {
                   cluster->InEveryFact([](v1::ClusterFact* fact) {
                     fact->set_idle(v1::ANSWER_NO);
                     fact->set_dc_state("S_TRANSITION_ENGINE");
                   });
                 },
                 absl::StatusCode::kFailedPrecondition, "in transition (S_TRANSITION_ENGINE on node-02)"},
        GateCase{
            "IdleIsUnknown",
            [](ScriptedCluster* cluster) { cluster->InEveryFact([](v1::ClusterFact* fact) { fact->clear_idle(); }); },
            absl::StatusCode::kFailedPrecondition, "in transition"},
        GateCase{"Maintenance",
                 [](ScriptedCluster* cluster) {
                   cluster->InEveryFact([](v1::ClusterFact* fact) { fact->set_maintenance_mode(true); });
                 },
                 absl::StatusCode::kFailedPrecondition, "--only cluster.maintenance"},
        GateCase{"NoQuorumByCorosync",
                 [](ScriptedCluster* cluster) {
                   cluster->InEveryFact(
                       [](v1::ClusterFact* fact) { fact->mutable_quorum()->set_quorate(v1::ANSWER_UNSPECIFIED); });
                 },
                 absl::StatusCode::kFailedPrecondition, "no DC with quorum can be reached"},
        GateCase{"NobodyLooksAgain", [](ScriptedCluster* cluster) { cluster->observes = false; },
                 absl::StatusCode::kFailedPrecondition, "the DC node-02 does not answer"},
        GateCase{"NoCib", [](ScriptedCluster* cluster) { cluster->cib().set_error("cibadmin: timed out"); },
                 absl::StatusCode::kFailedPrecondition, "the CIB cannot be read on node-02: cibadmin: timed out"},
        GateCase{"ANodeThatIsNone", [](ScriptedCluster* cluster) { cluster->description().add_nodes("node-04"); },
                 absl::StatusCode::kFailedPrecondition,
                 "the description names node-04, but the cluster's nodes are node-01, node-02, node-03"}),
    [](const auto& info) { return info.param.name; });

TEST(ApplyRunTest, AnAbortedOneEndsBeforeItsNextStep) {
  ScriptedCluster cluster;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_create_resource()) cluster.abort_by = "operator bob: enough";
  };
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Message(status), "aborted by operator bob: enough; completed steps are kept");
  EXPECT_THAT(cluster.SentInWords(),
              ElementsAre("acquire_lock to node-02", "create_resource to node-02", "release_lock to node-02"));
  EXPECT_THAT(cluster.ProgressInWords(), Contains("DONE create web as systemd:jetty9: ")) << "its outcome is known";
}

TEST(ApplyRunTest, WhatAnAbortedOneHasDrainedIsGivenBack) {
  // While the load balancer is being told to drain, and while sessions are waited for.
  for (const absl::Duration after : {absl::ZeroDuration(), absl::Seconds(5)}) {
    ScriptedCluster cluster;
    AddDescribedClone(&cluster);
    cluster.description().mutable_resources(0)->set_clone_max(2);
    cluster.predict = [](const v1::Action&) { return StopsOn({"node-03"}); };
    cluster.allow_disruption = true;
    for (v1::LbServerFact& fact : *cluster.view().load_balancers.at("lb-01").report.mutable_lb_servers()) {
      fact.set_current_sessions(3);
    }
    cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
      if (sent.action.has_set_lb_server())
        cluster.At(cluster.took() + after, [&] { cluster.abort_by = "operator bob"; });
    };
    EXPECT_THAT(Message(cluster.Run()), HasSubstr("aborted by operator bob"));
    EXPECT_THAT(cluster.SentInWords(), ElementsAre("acquire_lock to node-02", "set_lb_server to lb-01",
                                                   "set_lb_server to lb-01", "release_lock to node-02"));
    EXPECT_EQ(cluster.sent()[2].action.set_lb_server().state(), v1::LbServerFact::ADMIN_STATE_READY);
  }
}

TEST(ApplyRunTest, AClusterThatDoesNotComeToRestIsADeadline) {
  ScriptedCluster cluster;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (sent.action.has_create_resource()) {
      cluster.InEveryFact([](v1::ClusterFact* fact) { fact->set_idle(v1::ANSWER_NO); });
    }
  };
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Message(status), "the cluster did not become idle after create web as systemd:jetty9");
  EXPECT_GE(cluster.took(), absl::Minutes(3));
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, InstancesThatDoNotComeAreADeadlineThatNamesThem) {
  ScriptedCluster cluster;
  cluster.most_instances = 2;
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Message(status),
            "not ready: 2 of 3 instances of web started; the description is stored. If the application only needs "
            "longer to start, apply it again with --timeout 15m");
  EXPECT_FALSE(cluster.locked());
}

TEST(ApplyRunTest, ANodeThatStartsSlowlyIsPolledAboutOnceASecond) {
  ScriptedCluster cluster;
  cluster.most_instances = 2;
  int polls = 0;
  cluster.units_are_read = [&polls](const std::string& host) { polls += host == "node-03" ? 1 : 0; };
  EXPECT_FALSE(cluster.Run().ok());
  EXPECT_GT(polls, absl::ToInt64Seconds(cluster.took()) / 2);
  EXPECT_LT(polls, absl::ToInt64Seconds(cluster.took()) * 2);
}

TEST(ApplyRunTest, AnInstanceThatPacemakerHasGivenUpIsNotWaitedFor) {
  ScriptedCluster cluster;
  cluster.most_instances = 2;
  cluster.after_send = [&](const ScriptedCluster::Sent& sent) {
    if (!sent.action.has_clone_resource()) return;
    // It fails once the clone has been seen at rest.
    cluster.At(absl::Seconds(20), [&cluster] {
      cluster.InEveryFact([](v1::ClusterFact* fact) {
        v1::FailureFact& failure = *fact->add_failures();
        failure.set_resource("web");
        failure.set_node("node-03");
        failure.set_operation("start");
        failure.set_exit_reason("failed");
      });
    });
  };
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_THAT(Message(status), StartsWith("not ready: 2 of 3 instances of web started; start failed on node-03: failed"));
  EXPECT_LT(cluster.took(), absl::Minutes(1));
}

TEST(ApplyRunTest, AnInstanceThatDoesNotAnswerIsNotReady) {
  ScriptedCluster cluster;
  v1::HttpFact* const http = cluster.view().nodes.at("node-03").report.mutable_http(0);
  http->set_healthy(v1::ANSWER_NO);
  http->set_status(503);
  const absl::Status status = cluster.Run();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal);
  EXPECT_EQ(Message(status),
            "not ready: web on node-03: unit active, port bound, HTTP answered 503; the description is stored. If the "
            "application only needs longer to start, apply it again with --timeout 15m");
  EXPECT_THAT(cluster.ProgressInWords(), Not(Contains(StartsWith("DONE web on node-03"))));
  EXPECT_FALSE(cluster.locked());
}

}  // namespace
}  // namespace jettyfleet
