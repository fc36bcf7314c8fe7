// What the agent reports about a Jetty whose application has failed to start, or is not ready yet.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/time/clock.h"
#include "agent/observe/health_observer.h"
#include "agent/observe/unit_log.h"
#include "agent/observe/unit_observer.h"
#include "tests/agent/observe/test_prober.h"
#include "tests/testing/agent/fake_systemd.h"
#include "tests/testing/agent/loop_until.h"
#include "tests/testing/agent/scripted_runner.h"
#include "tests/testing/agent/tiny_http_server.h"
#include "tests/testing/files/fixture.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Key;
using testing::Not;
using testing::Pair;
using testing::SizeIs;
using testing::StartsWith;

constexpr const char* kJettyVersions[] = {"9", "12"};
constexpr char kUnit[] = "jetty9.service";

std::string JettyFixture(const std::string& version, const std::string& name) {
  return Fixture("jetty", absl::StrCat(version, "/", name));
}

std::map<std::string, std::string> CausesByPath(const v1::UnitFact& unit) {
  std::map<std::string, std::string> causes;
  for (const v1::FailedContext& context : unit.failed_contexts()) causes[context.path()] = context.message();
  EXPECT_EQ(std::ssize(causes), unit.failed_contexts_size()) << "a context is listed twice";
  return causes;
}

std::map<std::string, std::string> CausesIn(const std::string& log) {
  v1::UnitFact unit;
  UpdateFailedContexts(log, &unit);
  return CausesByPath(unit);
}

std::string FailureLine(const std::string& path) {
  return absl::StrCat("WARN:oejw.WebAppContext:main: Failed startup of context o.e.j.w.WebAppContext@2892dae4{", path,
                      ",null,UNAVAILABLE}\n");
}

class ErrorPageTest : public testing::Test {
 protected:
  ErrorPageTest() {
    observer_.SetWatched(
        {{.request = {.resource = "jetty", .port = server_.port(), .path = "/", .expected_status = 200}}});
  }

  const std::unique_ptr<Loop> loop_ = *Loop::Create();
  TinyHttpServer server_{""};
  HttpProbe probe_{*loop_, {.program = TestProber()}};
  v1::HttpFact reported_;
  HealthObserver observer_{
      *loop_, probe_, [](const std::string&) { return HealthObserver::Surroundings{.port_bound = v1::ANSWER_YES}; },
      [this](const v1::HostChange& change) { reported_ = change.http(0); }};
};

TEST_F(ErrorPageTest, OnlyAPageThatNoApplicationHasCausedIsTheServers) {
  const std::pair<const char*, bool> kCases[] = {
      {"failed-context", true},
      {"failed-context-json", true},
      {"failed-context-text", true},
      {"broken-web-xml", true},
      {"no-context", true},
      {"no-root-context", true},
      {"set-status", false},
      {"send-error", false},
      {"send-error-json", false},
      {"send-error-text", false},
      {"send-error-async", false},
      {"unavailable-exception", false},
      {"filter", false},
      {"filter-without-servlet", false},
      {"missing-file", false},
  };
  for (const char* const version : kJettyVersions) {
    for (const auto& [name, expected] : kCases) {
      SCOPED_TRACE(absl::StrCat(version, "/", name));
      server_.SetAnswer(JettyFixture(version, absl::StrCat(name, ".http")));
      bool done = false;
      observer_.Read([&done] { done = true; });
      ASSERT_TRUE(LoopUntil(*loop_, [&done] { return done; }));
      EXPECT_GE(reported_.status(), 404u) << reported_.error();
      EXPECT_EQ(reported_.is_servers_error_page(), expected);
    }
  }
}

TEST_F(ErrorPageTest, AnotherPageWithTheSameStatusIsReported) {
  server_.SetAnswer(JettyFixture("9", "send-error.http"));
  ASSERT_TRUE(LoopUntil(*loop_, [this] { return reported_.status() == 503; }));
  server_.SetAnswer(JettyFixture("9", "failed-context.http"));
  EXPECT_TRUE(LoopUntil(*loop_, [this] { return reported_.is_servers_error_page(); }));
}

TEST(FailedContextsTest, NamesEachContextWithItsCause) {
  const auto database = AllOf(StartsWith("java.lang.IllegalStateException: cannot open the database"),
                              EndsWith("java.net.ConnectException: Connection refused"));
  for (const char* const version : kJettyVersions) {
    SCOPED_TRACE(version);
    EXPECT_THAT(CausesIn(JettyFixture(version, "start.log")),
                ElementsAre(Pair("/filter", HasSubstr("ServletException: no key")),
                            Pair("/servlet", EndsWith("ServletException: no price list")), Pair("/shop", database),
                            Pair("/webxml", StartsWith("org.xml.sax.SAXParseException"))));
    EXPECT_THAT(CausesIn(JettyFixture(version, "start-root.log")), ElementsAre(Pair("/", database)));
  }
}

TEST(FailedContextsTest, AContextStaysFailedUntilItIsDeployedAgain) {
  for (const char* const version : kJettyVersions) {
    SCOPED_TRACE(version);
    const std::string log = JettyFixture(version, "start.log");
    v1::UnitFact unit;
    for (const std::string& read : {log, log, std::string("later lines\n")}) UpdateFailedContexts(read, &unit);
    EXPECT_THAT(CausesByPath(unit), SizeIs(4));
    UpdateFailedContexts(absl::StrReplaceAll(log, {{"/shop", "/other"}, {"/good", "/shop"}}), &unit);
    EXPECT_THAT(CausesByPath(unit), Not(Contains(Key("/shop"))));
  }
}

TEST(FailedContextsTest, TheResultIsBoundedAndHasNoSecrets) {
  std::string log;
  for (int i = 0; i < 100; ++i) {
    absl::StrAppend(&log, FailureLine(absl::StrCat("/app", i)),
                    "java.sql.SQLException: jdbc:postgresql://shop:hunter2@db/shop ", std::string(5000, 'x'), "\n");
  }
  const std::map<std::string, std::string> causes = CausesIn(log);
  ASSERT_THAT(causes, SizeIs(16));
  EXPECT_THAT(causes.at("/app0"), AllOf(HasSubstr("SQLException"), Not(HasSubstr("hunter2")), SizeIs(200)));
}

TEST(FailedContextsTest, AnUnrelatedLineIsNoCause) {
  EXPECT_THAT(CausesIn(FailureLine("/a") + "Started @339ms\n" + FailureLine("/b")),
              ElementsAre(Pair("/a", Not(HasSubstr("339"))), Pair("/b", Not(IsEmpty()))));
}

class FailedStartTest : public testing::Test {
 protected:
  FailedStartTest() {
    SetLog(JettyFixture("9", "start-root.log"));
    observer_.Start();
    StartRun("\x01");
  }

  void SetLog(const std::string& log) { runner_.answers["journalctl"] = ScriptedRunner::Exit(0, log); }
  void StartRun(const std::string& id) {
    systemd_.units[kUnit] = {.active_state = "active", .sub_state = "running", .invocation_id = id};
    ReadUnits();
  }
  void ReadUnits() {
    bool done = false;
    observer_.Read([&done] { done = true; });
    EXPECT_TRUE(LoopUntil(*loop_, [&done] { return done; }));
  }
  // Fails the health check again and again, as while the coordinator waits for the node.
  bool FailsUntil(const std::function<bool()>& condition) {
    for (int checks = 0; checks < 400; ++checks) {
      observer_.NoteFailingHealthCheck(kUnit, 503);
      if (LoopUntil(*loop_, condition, absl::Milliseconds(50))) return true;
    }
    return false;
  }

  const std::unique_ptr<Loop> loop_ = *Loop::Create();
  FakeSystemd systemd_{*loop_};
  ScriptedRunner runner_{*loop_};
  v1::UnitFact reported_;
  UnitObserver observer_{*loop_, runner_, [this](sd_bus** bus) { return systemd_.Open(bus); },
                         [this](const v1::HostChange& change) {
                           if (!change.units().empty()) reported_ = change.units(0);
                         }};
};

TEST_F(FailedStartTest, FailedContextsBelongToOneRun) {
  EXPECT_THAT(runner_.calls, IsEmpty());
  ASSERT_TRUE(FailsUntil([this] { return !reported_.failed_contexts().empty(); }));
  ReadUnits();
  EXPECT_THAT(CausesByPath(reported_), ElementsAre(Key("/")));

  StartRun("\x02");
  EXPECT_THAT(reported_.failed_contexts(), IsEmpty());
  // The reading for the earlier run does not delay this one.
  observer_.NoteFailingHealthCheck(kUnit, 503);
  EXPECT_TRUE(LoopUntil(*loop_, [this] { return !reported_.failed_contexts().empty(); }));
}

TEST_F(FailedStartTest, ALateReadingOfAnEarlierRunIsIgnored) {
  runner_.held = true;
  ASSERT_TRUE(FailsUntil([this] { return !runner_.calls.empty(); }));
  StartRun("\x02");
  runner_.Release();
  ASSERT_TRUE(LoopUntil(*loop_, [this] { return reported_.has_last_failure(); }));
  EXPECT_THAT(reported_.failed_contexts(), IsEmpty());
  EXPECT_THAT(reported_.starting_log(), IsEmpty());
}

TEST_F(FailedStartTest, ALogThatMayBeOfAnyRunNamesNoContext) {
  StartRun("");
  ASSERT_TRUE(FailsUntil([this] { return reported_.has_last_failure(); }));
  EXPECT_THAT(reported_.failed_contexts(), IsEmpty());
}

TEST_F(FailedStartTest, TheLogIsFollowedWhileTheHealthCheckFails) {
  SetLog("migrating table 1\n");
  ASSERT_TRUE(FailsUntil([this] { return !reported_.starting_log().empty(); }));
  EXPECT_THAT(reported_.starting_log(), ElementsAre("migrating table 1"));
  EXPECT_THAT(reported_.failed_contexts(), IsEmpty());

  SetLog(FailureLine("/shop"));
  const absl::Time logged_at = absl::Now();
  ASSERT_TRUE(FailsUntil([this] { return !reported_.failed_contexts().empty(); }));
  EXPECT_LT(absl::Now() - logged_at, absl::Seconds(4));
  EXPECT_THAT(reported_.starting_log(), ElementsAre(HasSubstr("/shop")));
  EXPECT_THAT(runner_.calls, SizeIs(2));
}

}  // namespace
}  // namespace jettyfleet
