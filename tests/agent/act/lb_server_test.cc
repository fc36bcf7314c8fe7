#include "absl/strings/match.h"
#include "agent/act/balancer/lb_server.h"
#include "tests/agent/act/actor_fixture.h"
#include "tests/testing/agent/loop_until.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::SizeIs;

constexpr char kLease[] = "jettyfleet-op-1-lb-node-01";
constexpr int kReady = 0;
constexpr int kMaint = 1;
constexpr int kDrain = 8;

TEST_F(ActorFixture, AClosedCheckPortIsALeaseLikeAServerInMaint) {
  static constexpr char kSocket[] = "jettyfleet-check@8079.socket";
  cluster_.open_sockets = {kSocket};
  const auto set = [this](v1::LbServerFact::AdminState state) {
    v1::Action action = Server(state);
    action.mutable_set_lb_server()->set_backend("check-port:8079");
    return action;
  };
  options_.haproxy_socket.clear();  // a node has none
  Restart();
  EXPECT_THAT(Execute(set(v1::LbServerFact::ADMIN_STATE_DRAIN)), IsDone());
  EXPECT_THAT(cluster_.open_sockets, IsEmpty());
  EXPECT_THAT(cluster_.timers, SizeIs(1)) << "it opens again without an agent";
  EXPECT_THAT(Execute(set(v1::LbServerFact::ADMIN_STATE_MAINT)), IsDone());
  EXPECT_THAT(LeaseIds(), ElementsAre(kLease));

  int code = 1;
  Say([](OneShot& shot) { return shot.UndoOne(kLease); }, &code);
  EXPECT_EQ(code, 0);
  EXPECT_THAT(cluster_.open_sockets, ElementsAre(kSocket));
  EXPECT_THAT(cluster_.timers, IsEmpty());

  cluster_.open_sockets.clear();
  EXPECT_THAT(Execute(set(v1::LbServerFact::ADMIN_STATE_MAINT)), IsRefused("outside jettyfleet"));
}

class LbServerTest : public ActorFixture {
 protected:
  int State() const { return haproxy_->servers.at("node-01"); }
};

TEST_F(LbServerTest, TheLastServerThatIsUpIsOnlyTakenOutWithConsent) {
  haproxy_->settings["node-02"].operation = 0;
  haproxy_->servers["node-03"] = kDrain;
  EXPECT_THAT(Execute(Drain()), IsRefused("last ready server"));
  EXPECT_EQ(State(), kReady);
  v1::Action with_consent = Drain();
  with_consent.mutable_set_lb_server()->set_may_be_last(true);
  EXPECT_THAT(Execute(with_consent), IsDone());
}

TEST_F(LbServerTest, AServerThatIsDownLikeAllOthersMayBeRepaired) {
  for (const auto& [name, state] : haproxy_->servers) haproxy_->settings[name].operation = 0;
  EXPECT_THAT(Execute(Drain()), IsDone());
}

TEST_F(LbServerTest, APersonCanEndTheLeaseOfAServerThatIsGone) {
  ASSERT_THAT(Execute(Maint()), IsDone());
  int code = 1;
  Say([](OneShot& shot) { return shot.Forget(kLease); }, &code);
  EXPECT_EQ(code, 0);
  EXPECT_THAT(cluster_.timers, IsEmpty());
  EXPECT_EQ(State(), kMaint);
  Say([](OneShot& shot) { return shot.Forget(kLease); }, &code);
  EXPECT_EQ(code, 1);
}

TEST_F(LbServerTest, DrainMaintReady) {
  const v1::ActionResult drained = Execute(Drain());
  EXPECT_THAT(drained, IsDone());
  EXPECT_EQ(FromProto(drained.lease_ends_at()), clock_.WallNow() + absl::Seconds(60));
  EXPECT_EQ(State(), kDrain);
  ASSERT_THAT(cluster_.timers, SizeIs(1));
  const std::string first_timer = cluster_.timers.begin()->first;
  EXPECT_EQ(first_timer, "jettyfleet-undo-op-1-lb-node-01-1763900060250");
  EXPECT_THAT(cluster_.timers.begin()->second,
              ElementsAre("/usr/bin/jettyfleet-agent", "--node=node-02", "--state=" + options_.state_dir,
                          "--haproxy-socket=" + options_.haproxy_socket, "undo", kLease));

  clock_.Advance(absl::Seconds(20));
  const v1::ActionResult in_maint = Execute(Maint());
  EXPECT_THAT(in_maint, IsDone());
  EXPECT_EQ(FromProto(in_maint.lease_ends_at()), clock_.WallNow() + absl::Seconds(60));
  EXPECT_EQ(State(), kMaint);
  ASSERT_THAT(cluster_.timers, SizeIs(1)) << "the renewed lease has one timer";
  EXPECT_NE(cluster_.timers.begin()->first, first_timer);
  EXPECT_THAT(LeaseIds(), ElementsAre(kLease));
  EXPECT_EQ(actor_->Leases()[0].target(), "be_jetty/node-01");

  EXPECT_THAT(Execute(Ready()), IsDone());
  EXPECT_EQ(State(), kReady);
  EXPECT_THAT(cluster_.timers, IsEmpty());
  EXPECT_THAT(LeaseIds(), IsEmpty());
  EXPECT_THAT(Execute(Ready()), IsDone());
}

class ReloadTest : public LbServerTest {
 protected:
  // Until the agent has asked so often which process answers: by then it has done what it had to do before.
  void LetItAsk(int times) {
    const auto asked = [this] { return std::ranges::count(haproxy_->commands, "show info"); };
    const auto enough = asked() + times;
    ASSERT_TRUE(LoopUntil(*loop_, [&] { return asked() >= enough; }));
  }
  void ReloadWith(int state) {
    LetItAsk(2);
    haproxy_->servers["node-01"] = state;
    ++haproxy_->pid;
    LetItAsk(4);
  }
};

TEST_F(ReloadTest, AServerGetsTheStateAgainThatItsLeaseAskedForLast) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  ReloadWith(kReady);
  EXPECT_EQ(State(), kDrain) << "there is no state file";
  ASSERT_THAT(Execute(Maint()), IsDone());
  ReloadWith(kDrain);
  EXPECT_EQ(State(), kMaint) << "the state file was written a moment before";
  ASSERT_THAT(Execute(Drain()), IsDone());
  Restart();
  ReloadWith(kReady);
  EXPECT_EQ(State(), kDrain);
}

TEST_F(ReloadTest, AStateFileDoesNotBringBackWhatHasJustEnded) {
  ASSERT_THAT(Execute(Maint()), IsDone());
  ASSERT_THAT(Execute(Ready()), IsDone());
  ReloadWith(kMaint);
  EXPECT_EQ(State(), kReady);

  clock_.Advance(absl::Seconds(11));
  LoopFor(*loop_, absl::Milliseconds(300));
  haproxy_->commands.clear();
  LoopFor(*loop_, absl::Milliseconds(300));
  EXPECT_THAT(haproxy_->commands, IsEmpty()) << "nothing is left to watch";
}

TEST_F(ReloadTest, WhatPeopleHaveSetStays) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  haproxy_->servers["node-01"] = kReady;
  LetItAsk(4);
  EXPECT_EQ(State(), kReady) << "there was no reload";
  ReloadWith(kMaint);
  EXPECT_EQ(State(), kMaint) << "the lease never asked for it";
}

TEST_F(ReloadTest, ALeaseThatIsAboutToEndHoldsNothingAgain) {
  ASSERT_THAT(Execute(Maint()), IsDone());
  clock_.Advance(absl::Seconds(58));
  ReloadWith(kReady);
  EXPECT_EQ(State(), kReady);
}

TEST_F(LbServerTest, WhatEndsNearlyAsAskedKeepsItsTimer) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  const absl::Time end = clock_.WallNow() + absl::Seconds(60);
  const auto timers = cluster_.timers;
  clock_.Advance(absl::Seconds(1));
  const v1::ActionResult in_maint = Execute(Maint());
  EXPECT_THAT(in_maint, IsDone());
  EXPECT_EQ(FromProto(in_maint.lease_ends_at()), end);
  EXPECT_EQ(State(), kMaint);
  EXPECT_EQ(cluster_.timers, timers);
  clock_.Advance(absl::Seconds(2));
  EXPECT_EQ(FromProto(Execute(Maint()).lease_ends_at()), clock_.WallNow() + absl::Seconds(60));
  EXPECT_NE(cluster_.timers, timers);
}

TEST_F(LbServerTest, TheTimerIsAsItMustBe) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  for (const std::string& call : cluster_.calls) {
    if (!absl::StartsWith(call, "systemd-run")) continue;
    EXPECT_THAT(call, testing::HasSubstr("--on-active=60000ms"));
    // The same end as a time of day: a daemon-reload starts the count anew, and only this survives it.
    EXPECT_THAT(call, testing::ContainsRegex("--on-calendar=[0-9]+-[0-9][0-9]-[0-9][0-9] [0-9:.]+ UTC"));
    EXPECT_THAT(call, testing::HasSubstr("--timer-property=AccuracySec=100ms"));
    EXPECT_THAT(call, testing::HasSubstr("--property=Restart=on-failure"));
  }
}

TEST_F(LbServerTest, RecordThenTimerThenAct) {
  bool recorded = false;
  bool ready = false;
  cluster_.BeforeNext("systemd-run", [&] {
    recorded = std::filesystem::exists(LeasePath(kLease));
    ready = State() == kReady;
  });
  ASSERT_THAT(Execute(Drain()), IsDone());
  EXPECT_TRUE(recorded);
  EXPECT_TRUE(ready);
}

TEST_F(LbServerTest, WithoutRecordOrTimerNothingIsDone) {
  {
    std::filesystem::create_directories(LeasePath(kLease) + ".new");
    EXPECT_THAT(Execute(Drain()), IsRefused("cannot be recorded"));
    std::filesystem::remove(LeasePath(kLease) + ".new");
  }
  cluster_.Next("systemd-run", FakeCluster::Exit(1, "", "Failed to connect to bus: No such file or directory\n"));
  EXPECT_THAT(Execute(Drain()), IsRefused("Failed to connect to bus"));
  cluster_.Next("systemd-run", FakeCluster::Hang());
  EXPECT_THAT(Execute(Drain()), IsRefused("nothing was done"));
  EXPECT_EQ(State(), kReady);
  EXPECT_THAT(LeaseIds(), IsEmpty());
}

TEST_F(LbServerTest, ARenewalThatCannotBeArmedKeepsTheLeaseInForce) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  const auto timers = cluster_.timers;
  clock_.Advance(absl::Seconds(20));
  cluster_.Next("systemd-run", FakeCluster::Exit(1, "", "no\n"));
  EXPECT_THAT(Execute(Maint()), IsRefused("nothing was done"));
  EXPECT_EQ(State(), kDrain);
  EXPECT_EQ(cluster_.timers, timers);
  EXPECT_EQ(FromProto(actor_->Leases()[0].ends_at()), clock_.WallNow() + absl::Seconds(40));
}

TEST_F(LbServerTest, ARenewalToTheSameEndKeepsItsTimer) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  const auto timers = cluster_.timers;
  // As systemd would answer to a second timer of the same name.
  cluster_.Next("systemd-run", FakeCluster::Exit(1, "", "Unit was already loaded\n"));
  EXPECT_THAT(Execute(Maint()), IsDone());
  EXPECT_EQ(State(), kMaint);
  EXPECT_EQ(cluster_.timers, timers);
  EXPECT_THAT(Execute(Ready()), IsDone());
  EXPECT_EQ(State(), kReady);
}

TEST_F(LbServerTest, AnOperatorsStateIsLeftAlone) {
  for (const int theirs : {kDrain, kMaint, 5 /* disabled in the configuration */}) {
    haproxy_->servers["node-01"] = theirs;
    EXPECT_THAT(Execute(Drain()), IsRefused("be_jetty/node-01 was set to"));
    EXPECT_THAT(Execute(Ready()), IsRefused("The state was set outside jettyfleet and is left unchanged"));
    EXPECT_EQ(State(), theirs);
  }
  EXPECT_THAT(cluster_.timers, IsEmpty());
}

TEST_F(LbServerTest, AnOperatorsStateIsTakenOverOnlyWhenAskedTo) {
  haproxy_->servers["node-01"] = kMaint;
  v1::Action take_over = Ready();
  take_over.mutable_set_lb_server()->set_take_over(true);
  EXPECT_THAT(Execute(take_over), IsDone());
  EXPECT_EQ(State(), kReady);

  ASSERT_THAT(Execute(Drain()), IsDone());
  haproxy_->servers["node-01"] = kMaint;
  take_over = Server(v1::LbServerFact::ADMIN_STATE_READY, "jettyfleet-other");
  take_over.mutable_set_lb_server()->set_take_over(true);
  EXPECT_THAT(Execute(take_over), IsDone());
  EXPECT_EQ(State(), kReady);
  EXPECT_THAT(LeaseIds(), IsEmpty()) << "a lease of ours on it has nothing left to end";
  EXPECT_THAT(cluster_.timers, IsEmpty());
}

TEST_F(LbServerTest, AnOperatorWhoStepsInDuringOurLeaseKeepsHisState) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  haproxy_->servers["node-01"] = kMaint;
  EXPECT_THAT(Execute(Maint()), IsRefused("outside jettyfleet"));
  EXPECT_THAT(Execute(Ready()), IsRefused("did not set"));
  EXPECT_EQ(State(), kMaint);
  EXPECT_THAT(LeaseIds(), IsEmpty());
  EXPECT_THAT(cluster_.timers, IsEmpty());
}

TEST_F(LbServerTest, LeaseIdsAndServersBelongTogether) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  EXPECT_THAT(Execute(Server(v1::LbServerFact::ADMIN_STATE_DRAIN, "jettyfleet-op-2-lb")),
              IsRefused("held by another lease"));
  v1::Action other = Drain();
  other.mutable_set_lb_server()->set_server("node-02");
  EXPECT_THAT(Execute(other), IsRefused("already used for be_jetty/node-01"));
  v1::Action ready = Ready();
  ready.mutable_set_lb_server()->set_server("node-02");
  EXPECT_THAT(Execute(ready), IsRefused("is for be_jetty/node-01"));
}

TEST_F(LbServerTest, AnEndedLeaseIsNotRenewed) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  clock_.Advance(absl::Seconds(60));
  EXPECT_THAT(Execute(Maint()), IsRefused("has expired"));
  EXPECT_EQ(State(), kDrain);
}

TEST_F(LbServerTest, UnknownServersAreRefused) {
  v1::Action action = Drain();
  action.mutable_set_lb_server()->set_server("node-09");
  EXPECT_THAT(Execute(action), IsRefused("no server node-09"));
  action = Drain();
  action.mutable_set_lb_server()->set_backend("be_other");
  EXPECT_THAT(Execute(action), IsRefused("no backend be_other"));
}

TEST_F(LbServerTest, WhatHaproxyWasToldIsReadBack) {
  haproxy_->ignores_set = true;
  EXPECT_THAT(Execute(Drain()), IsFailed("but it is ready"));
  EXPECT_THAT(LeaseIds(), ElementsAre(kLease)) << "what it did is unknown, so its end stays armed";
  EXPECT_THAT(cluster_.timers, SizeIs(1));
}

TEST_F(LbServerTest, ConnectionsAreClosedOnlyInMaintAndWhenAskedFor) {
  const auto closing = [](v1::Action action) {
    action.mutable_set_lb_server()->set_closes_connections(true);
    return action;
  };
  const auto closed = [this] {
    return std::ranges::count(haproxy_->commands, "shutdown sessions server be_jetty/node-01");
  };
  EXPECT_THAT(Execute(closing(Drain())), IsDone());
  EXPECT_THAT(Execute(Maint()), IsDone());
  EXPECT_EQ(closed(), 0);
  EXPECT_THAT(Execute(closing(Maint())), IsDone());
  EXPECT_EQ(closed(), 1);
  haproxy_->denies_set = true;
  EXPECT_THAT(Execute(closing(Maint())), IsFailed("did not close the connections to be_jetty/node-01: Permission"));
}

TEST_F(LbServerTest, WhatAnOperatorsSocketNeedsIsSaid) {
  haproxy_->denies_set = true;
  EXPECT_THAT(Execute(Drain()), IsFailed("Permission denied; add 'level admin' to HAProxy's 'stats socket' line"));
}

TEST_F(LbServerTest, AHaproxyThatIsDownRefusesTheActAndFailsTheUndo) {
  haproxy_->Down();
  EXPECT_THAT(Execute(Drain()), IsRefused("admin socket"));
  haproxy_->Up();
  ASSERT_THAT(Execute(Drain()), IsDone());
  haproxy_->Down();
  EXPECT_THAT(Execute(Ready()), IsFailed("admin socket"));
  EXPECT_THAT(LeaseIds(), ElementsAre(kLease));
  EXPECT_THAT(cluster_.timers, SizeIs(1));
  haproxy_->Up();
  EXPECT_THAT(Execute(Ready()), IsDone());
}

TEST_F(LbServerTest, HaproxyWaitsForItsNextCheckWhereItIsAskedTo) {
  constexpr int kDown = 0;
  constexpr int kUp = 2;
  constexpr int kStopping = 3;
  FakeHaproxy::Setting& server = haproxy_->settings["node-01"];
  const auto until_checked = [](v1::Action action) {
    action.mutable_set_lb_server()->set_until_checked(true);
    return action;
  };
  ASSERT_THAT(Execute(Maint()), IsDone());
  EXPECT_FALSE(Execute(Ready()).until_checked());
  EXPECT_EQ(server.operation, kUp) << "at a lease's end clients need it at once";

  ASSERT_THAT(Execute(Maint()), IsDone());
  EXPECT_TRUE(Execute(until_checked(Ready())).until_checked());
  EXPECT_EQ(server.operation, kStopping);
  EXPECT_TRUE(Execute(until_checked(Ready())).until_checked()) << "told again, it still waits";

  ASSERT_THAT(Execute(Maint()), IsDone());
  EXPECT_TRUE(Execute(until_checked(Drain())).until_checked());
  EXPECT_EQ(server.operation, kDown) << "not even those who stick to it";
  EXPECT_TRUE(Execute(until_checked(Ready())).until_checked());
  EXPECT_EQ(server.operation, kDown) << "what is down comes up by its checks";

  server.check = 2;  // switched off: nothing would ever end it
  ASSERT_THAT(Execute(Maint()), IsDone());
  EXPECT_FALSE(Execute(until_checked(Ready())).until_checked());
  EXPECT_EQ(server.operation, kUp);
}

TEST_F(LbServerTest, AServerThatIsGoneFromTheConfigurationIsUndone) {
  ASSERT_THAT(Execute(Drain()), IsDone());
  haproxy_->servers.erase("node-01");
  EXPECT_THAT(Execute(Ready()), IsDone());
  EXPECT_THAT(LeaseIds(), IsEmpty());
}

TEST_F(LbServerTest, SeveralProcessesBehindOneSocketAreRefused) {
  ASSERT_THAT(Execute(Maint()), IsDone());
  haproxy_->processes = 4;
  EXPECT_THAT(Execute(Maint()), IsRefused("HAProxy runs 4 processes (nbproc)"));
  EXPECT_THAT(Execute(Ready()), IsDone()) << "what was done is undone all the same";
  EXPECT_EQ(State(), kReady);
}

TEST_F(LbServerTest, AHostWithoutHaproxyRefuses) {
  options_.haproxy_socket.clear();
  Restart();
  EXPECT_THAT(Execute(Drain()), IsRefused("no HAProxy admin socket"));
}

TEST(LbStateTest, Parse) {
  const std::string answer =
      "1\n# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_uweight srv_iweight srv_port\n"
      "3 be_jetty 1 node-01 127.0.0.1 0 8 5 10 8080\n3 be_jetty 2 node-02 127.0.0.1 2 0 1 1 80\n3 be_jetty 3 node-03 - "
      "0 9 1 1 80\n"
      "4 be_other 1 node-04 - 2 32 1 1 80\n4 be_other 5 node-05 - 2 4 1 1 80\n4 be_other 2 bad - 2 x 1 1 80\n4 "
      "be_other 3\n\n";
  EXPECT_EQ(ParseServerState(answer, "be_jetty", "node-01")->admin, v1::LbServerFact::ADMIN_STATE_DRAIN);
  EXPECT_EQ(ParseServerState(answer, "be_jetty", "node-02")->admin, v1::LbServerFact::ADMIN_STATE_READY);
  EXPECT_EQ(ParseServerState(answer, "be_jetty", "node-03")->admin, v1::LbServerFact::ADMIN_STATE_MAINT);
  EXPECT_EQ(ParseServerState(answer, "be_other", "node-04")->admin, v1::LbServerFact::ADMIN_STATE_READY)
      << "maintenance for want of a DNS answer is nobody's decision";
  EXPECT_EQ(ParseServerState(answer, "be_other", "node-05")->admin, v1::LbServerFact::ADMIN_STATE_READY)
      << "disabled in the configuration, and made ready since";
  const LbServerState state = *ParseServerState(answer, "be_jetty", "node-01");
  EXPECT_EQ(state.weight, 5u);
  EXPECT_EQ(state.configured_weight, 10u);
  EXPECT_EQ(state.address, "127.0.0.1");
  EXPECT_EQ(state.port, 8080u);
  EXPECT_EQ(ParseServerState(answer, "be_other", "node-01").status().code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(ParseServerState("Can't find backend.\n\n", "b", "s").status().code(), absl::StatusCode::kNotFound);
  EXPECT_EQ(ParseServerState(answer, "be_other", "bad").status().code(), absl::StatusCode::kInvalidArgument);
  const std::string head = "1\n# be_name srv_name srv_addr srv_admin_state srv_uweight srv_iweight srv_port\nb s - 0 ";
  EXPECT_TRUE(ParseServerState(head + "256 0 65535\n", "b", "s").ok());
  for (const char* const numbers : {"257 1 80", "1 257 80", "1 1 65536", "-1 1 80"}) {
    EXPECT_EQ(ParseServerState(head + numbers + "\n", "b", "s").status().code(), absl::StatusCode::kInvalidArgument)
        << numbers;
  }
  for (const char* garbage : {"", "\n", "Permission denied\n\n", "2\n# a b\n", "1\n"}) {
    EXPECT_EQ(ParseServerState(garbage, "b", "s").status().code(), absl::StatusCode::kInvalidArgument) << garbage;
  }
}

}  // namespace
}  // namespace jettyfleet
