// Tests the contract of drivers, with a shell script as the load balancer.
#include "agent/driver/driver.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "agent/act/balancer/lb_server.h"
#include "agent/observe/driver_observer.h"
#include "agent/process_runner.h"
#include "common/file.h"
#include "common/proto_time.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/agent/loop_until.h"
#include "tests/testing/agent/scripted_runner.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using Fact = v1::LbServerFact;

auto Parse(const std::string& text) { return ParseDriverStatus("web@site", ScriptedRunner::Exit(0, text)); }

TEST(DriverStatusTest, WhatIsNotPrintedIsUnknown) {
  const auto servers =
      Parse("a ready\r\n\nb\tready health=up connections=2 address=::ffff:10.0.0.2 future=1\nc ready health=down");
  ASSERT_TRUE(servers.ok()) << servers.status();
  EXPECT_EQ(servers->at(0).server_state(), Fact::SERVER_STATE_ENABLED);
  EXPECT_EQ(servers->at(0).is_down(), v1::ANSWER_UNSPECIFIED);
  EXPECT_TRUE(servers->at(0).connections_unknown());
  EXPECT_EQ(servers->at(1).server_state(), Fact::SERVER_STATE_IN_SERVICE);
  EXPECT_EQ(servers->at(1).address(), "10.0.0.2");
  EXPECT_FALSE(servers->at(1).connections_unknown());
  EXPECT_EQ(servers->at(2).server_state(), Fact::SERVER_STATE_FAILING);
}

TEST(DriverStatusTest, AWrongLineIsQuoted) {
  for (const std::string line : {"a", "a up", "a;b ready", "a ready 3", "a ready health=ok", "a ready port=65536",
                                 "a ready connections=-1", "first maint"}) {
    EXPECT_THAT(std::string(Parse("first ready\n" + line).status().message()), HasSubstr("printed '" + line + "'"));
  }
}

// The driver really runs, and systemd is scripted.
class RealDriverRunner final : public ProcessRunner {
 public:
  explicit RealDriverRunner(Loop& loop) : processes_(CreateProcessRunner(loop)), systemd_(loop) {
    systemd_.answers = {{"systemd-run", ScriptedRunner::Exit(0, "")}, {"systemctl", ScriptedRunner::Exit(0, "")}};
  }

  void Run(Command command, std::function<void(CommandResult)> done) override {
    ProcessRunner& runner = command.argv[0].starts_with("/") ? *processes_ : systemd_;
    runner.Run(std::move(command), std::move(done));
  }

 private:
  const std::unique_ptr<ProcessRunner> processes_;
  ScriptedRunner systemd_;
};

class DriverTest : public testing::Test {
 protected:
  DriverTest() {
    std::ofstream(directory_ / "web") << "a ready\nb ready\n";
    Install(
        R"(if [ "$1" = status ]; then cat "$2"; else echo "$4" >> calls; sed -i "s/^$3 .*/$3 $4/; s/drain/maint/" "$2"; fi)");
    EXPECT_TRUE(leases_.Open().ok());
  }

  void Install(const std::string& script) {
    std::ofstream(directory_ / "site") << "#!/bin/sh\ncd " << directory_.path() << "\n" << script << "\n";
    std::filesystem::permissions(directory_ / "site", std::filesystem::perms::owner_all);
  }

  // Returns the error, or "".
  std::string Set(const std::string& server, Fact::AdminState state) {
    v1::SetLbServer act;
    act.set_backend(backend_);
    act.set_may_be_last(may_be_last_);
    act.set_server(server);
    act.set_state(state);
    act.set_lease_id("jettyfleet-" + server.substr(server.size() - 1));
    *act.mutable_duration() = ToProto(absl::Minutes(1));
    const UndoCommandOf undo = [](const std::string& id) { return std::vector<std::string>{"undo", id}; };
    const std::string operation = "d-1";
    Tools tools(runner_, nullptr, clock_, clock_.MonotonicNow() + absl::Minutes(1), directories_);
    v1::ActionResult result;
    const auto run = [&]() -> Task<int> {
      result = co_await SetLbServer(tools, leases_, undo, operation, act);
      co_return 0;
    };
    RunToEnd(*loop_, run());
    return result.message();
  }

  TemporaryDirectory directory_;
  DriverDirectories directories_{.site = directory_.path(), .shipped = directory_ / "none"};
  std::string backend_ = "web@site";
  bool may_be_last_ = false;
  const std::unique_ptr<Loop> loop_ = *Loop::Create();
  RealDriverRunner runner_{*loop_};
  FakeClock clock_;
  LeaseStore leases_{directory_.path()};
};

TEST_F(DriverTest, ADrainThatBecomesMaintIsStillUndone) {
  EXPECT_EQ(Set("a", Fact::ADMIN_STATE_DRAIN), "");
  EXPECT_EQ(leases_.leases().size(), 1);
  EXPECT_EQ(Set("a", Fact::ADMIN_STATE_MAINT), "");
  EXPECT_EQ(Set("a", Fact::ADMIN_STATE_READY), "");
  EXPECT_THAT(leases_.leases(), IsEmpty());
  EXPECT_EQ(*ReadSmallFile(directory_ / "calls", 100), "drain\nready\n");
}

TEST_F(DriverTest, LeavesTheLastServerAndAnOperatorsAlone) {
  std::ofstream(directory_ / "web") << "a maint\nb ready\n";
  EXPECT_THAT(Set("b", Fact::ADMIN_STATE_DRAIN), HasSubstr("last ready server"));
  EXPECT_THAT(Set("a", Fact::ADMIN_STATE_READY), HasSubstr("outside jettyfleet"));
  EXPECT_FALSE(std::filesystem::exists(directory_ / "calls"));
}

TEST_F(DriverTest, ALeaseStaysWhileItsDriverIsBroken) {
  ASSERT_EQ(Set("a", Fact::ADMIN_STATE_MAINT), "");
  Install("echo first >&2; echo the token has expired >&2; exit 3");
  EXPECT_EQ(Set("a", Fact::ADMIN_STATE_READY), "driver site: the token has expired");
  Install("cat web");
  EXPECT_THAT(Set("a", Fact::ADMIN_STATE_READY), HasSubstr("still lists it as maint"));
  Install(R"([ "$1" = status ] || echo "$4" > calls)");
  EXPECT_THAT(Set("a", Fact::ADMIN_STATE_READY), HasSubstr("it has none"));
  EXPECT_EQ(*ReadSmallFile(directory_ / "calls", 100), "ready\n") << "the undo is tried all the same";
  std::filesystem::permissions(directory_ / "site", std::filesystem::perms::all);
  EXPECT_THAT(Set("a", Fact::ADMIN_STATE_READY), HasSubstr("can be changed by users other than root"));
  std::filesystem::remove(directory_ / "site");
  EXPECT_THAT(Set("a", Fact::ADMIN_STATE_READY), HasSubstr("there is no driver site"));
  EXPECT_EQ(leases_.leases().size(), 1);
}

TEST_F(DriverTest, TheLastServerThatIsUpIsOnlyTakenOutWithConsent) {
  Install(
      R"([ "$1" = set ] && echo "$4" > "$3"; echo "a $(cat a || echo ready) health=up"; echo "b $(cat b || echo ready) health=down")");
  EXPECT_THAT(Set("a", Fact::ADMIN_STATE_MAINT), HasSubstr("last ready server"));
  may_be_last_ = true;
  Set("a", Fact::ADMIN_STATE_MAINT);
  EXPECT_EQ(*ReadSmallFile(directory_ / "a", 100), "maint\n");
}

TEST_F(DriverTest, OnlyAShippedDriverEndsALeaseByLeavingOutItsServer) {
  ASSERT_EQ(Set("a", Fact::ADMIN_STATE_MAINT), "");
  Install(R"([ "$1" = status ] && echo b ready || echo "$4" > calls)");
  EXPECT_THAT(Set("a", Fact::ADMIN_STATE_READY), HasSubstr("has no server a"));
  EXPECT_EQ(*ReadSmallFile(directory_ / "calls", 100), "ready\n");
  EXPECT_EQ(leases_.leases().size(), 1);
  std::swap(directories_.site, directories_.shipped);
  EXPECT_EQ(Set("a", Fact::ADMIN_STATE_READY), "");
  EXPECT_THAT(leases_.leases(), IsEmpty());
}

TEST_F(DriverTest, NamesMayBePathsButNoOptions) {
  Install(
      R"([ "$1" = set ] && echo "$2 $3" >> calls && touch out; echo "-x ready"; [ -e out ] && s=maint; echo "/Common/10.0.0.1%2:80 ${s:-ready}")");
  backend_ = "/Common/pool@site";
  EXPECT_THAT(Set("-x", Fact::ADMIN_STATE_MAINT), HasSubstr("for an option"));
  EXPECT_EQ(Set("/Common/10.0.0.1%2:80", Fact::ADMIN_STATE_MAINT), "");
  EXPECT_EQ(*ReadSmallFile(directory_ / "calls", 100), "/Common/pool /Common/10.0.0.1%2:80\n");
  backend_ = "--help@site";
  EXPECT_THAT(Set("b", Fact::ADMIN_STATE_MAINT), HasSubstr("for an option"));
}

TEST_F(DriverTest, WhatADriverSaysHasNoSecrets) {
  Install("echo 'curl -sku a:b 503 for https://admin:Tr0ub4dor@lb/api?token=5ecre7&pool=web' >&2; exit 1");
  EXPECT_EQ(Set("a", Fact::ADMIN_STATE_MAINT),
            "driver site: curl -sku *** 503 for https://***@lb/api?token=***&pool=web");
}

TEST_F(DriverTest, AHangingDriverHoldsUpNoReadingOfAnother) {
  std::filesystem::copy(directory_ / "site", directory_ / "other");
  Install("while [ ! -e released ]; do sleep 0.1; done; cat web");
  DriverObserver observer(*loop_, runner_, directories_, [](v1::HostChange) {});
  std::vector<v1::WatchedServer> watched(2);
  for (v1::WatchedServer& server : watched) server.set_server("a");
  watched[0].set_backend("web@other");
  watched[1].set_backend("web@site");
  observer.SetWatched(watched);
  bool is_read = false;
  observer.Read([&is_read] { is_read = true; });
  ASSERT_TRUE(LoopUntil(*loop_, [&is_read] { return is_read; }));
  ASSERT_EQ(observer.servers().size(), 3);
  EXPECT_EQ(observer.servers()[0].error(), "");
  EXPECT_EQ(observer.servers()[2].error(), "driver site: it has not answered for 3s");
  std::ofstream(directory_ / "released") << "";
  EXPECT_TRUE(LoopUntil(*loop_, [&observer] { return observer.servers().size() == 4; }));
}

TEST_F(DriverTest, AServerIsIdleWhileItsCountOfRequestsStandsStill) {
  Install("echo a drain requests=7; echo b ready requests=$(date +%s%N); echo c ready");
  DriverObserver observer(*loop_, runner_, directories_, [](v1::HostChange) {});
  std::vector<v1::WatchedServer> watched(1);
  watched[0].set_backend("web@site");
  watched[0].set_server("a");
  observer.SetWatched(watched);
  for (int reading = 0; reading < 4; ++reading) {
    bool is_read = false;
    observer.Read([&is_read] { is_read = true; });
    ASSERT_TRUE(LoopUntil(*loop_, [&is_read] { return is_read; }));
  }
  EXPECT_GE(observer.servers()[0].last_request_s(), 1);
  EXPECT_EQ(observer.servers()[1].last_request_s(), 0);
  EXPECT_FALSE(observer.servers()[2].has_last_request_s());
}

TEST_F(DriverTest, TheObserverReportsListedMissingAndDroppedServers) {
  v1::HostChange last;
  DriverObserver observer(*loop_, runner_, directories_, [&last](v1::HostChange change) { last = std::move(change); });
  std::vector<v1::WatchedServer> watched(2);
  for (v1::WatchedServer& server : watched) server.set_backend("web@site");
  watched[0].set_server("a");
  watched[0].set_node("node-01");
  watched[1].set_server("c");
  observer.SetWatched(watched);
  ASSERT_TRUE(LoopUntil(*loop_, [&last] { return last.lb_servers_size() == 3; }));
  EXPECT_EQ(last.lb_servers(0).node(), "node-01");
  EXPECT_EQ(last.lb_servers(2).error(), "driver site has no server c in web; it has a, b");
  observer.SetWatched({});
  EXPECT_TRUE(LoopUntil(*loop_, [&last] { return last.lb_servers_gone_size() == 3; }));
}

}  // namespace
}  // namespace jettyfleet
