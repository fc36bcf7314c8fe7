// The action RunSmokeTest through the Actor, with a fake application, clock and systemd.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "agent/act/actor.h"
#include "agent/application_client.h"
#include "tests/testing/agent/fake_clock.h"
#include "tests/testing/agent/loop_until.h"
#include "tests/testing/agent/scripted_runner.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::Each;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

constexpr char kWarmUp[] = " warm_up {seconds: 30} ";
constexpr int kProberDied = -1;

struct FakeResponse {
  int status = 200;
  absl::Duration takes = absl::Milliseconds(2);
};

struct FakeApplication {
  // It gets the path, and how many requests came before.
  std::function<FakeResponse(const std::string&, int)> respond = [](const std::string&, int) { return FakeResponse(); };
  std::vector<std::string> paths;
};

class FakeClient final : public ApplicationClient {
 public:
  FakeClient(Loop& loop, FakeClock& clock, FakeApplication& application)
      : loop_(loop), clock_(clock), application_(application) {}

  std::string Url() const override { return "http://127.0.0.1:8080"; }
  std::string Host() const override { return "shop.example"; }
  absl::Status Validate(const v1::HttpRequest& request) const override {
    return request.credentials().empty() ? absl::OkStatus() : absl::NotFoundError("no credentials file");
  }
  void Send(const v1::HttpRequest& request, absl::Duration timeout, std::function<void(v1::HttpFact)> done) override {
    FakeResponse response = application_.respond(request.path(), static_cast<int>(application_.paths.size()));
    application_.paths.push_back(request.path());
    if (response.takes > timeout) response = {.status = 0, .takes = timeout};
    clock_.Advance(response.takes);
    v1::HttpFact fact;
    fact.set_error(absl::StrCat(request.path(), ": ", response.status));
    if (response.status != kProberDied) {
      fact.set_status(response.status);
      fact.set_healthy(response.status == 200 ? v1::ANSWER_YES : v1::ANSWER_NO);
    }
    loop_.Post([done, fact] { done(fact); });
  }
  void LoadPage(const std::string& path, bool repeats, absl::Duration timeout,
                std::function<void(v1::HttpFact)> done) override {
    v1::HttpRequest request;
    request.set_path(absl::StrCat(repeats ? "page until it passes " : "page ", path));
    Send(request, timeout, std::move(done));
  }

 private:
  Loop& loop_;
  FakeClock& clock_;
  FakeApplication& application_;
};

class SmokeRunTest : public testing::Test {
 protected:
  SmokeRunTest() {
    std::filesystem::create_directories(directory_ / "tests.d");
    std::filesystem::create_directories(directory_ / "credentials");
    Write("tests.d/login", "#!/bin/sh\n", 0755);
    ProgramEnds(0, "jettyfleet-test-result success exited 0\n");
    ActorOptions options = {.node = "node-02", .state_dir = directory_ / "state"};
    options.smoke_test_paths = {.programs = directory_ / "tests.d", .credentials = directory_ / "credentials"};
    options.open_application = [this](const v1::RunSmokeTest&) -> absl::StatusOr<std::unique_ptr<ApplicationClient>> {
      return std::make_unique<FakeClient>(*loop_, clock_, application_);
    };
    actor_ = std::make_unique<Actor>(*loop_, runner_, clock_, options, [] {});
    EXPECT_TRUE(actor_->Open().ok());
  }

  void Write(const std::string& name, const std::string& text, mode_t mode) {
    std::ofstream(directory_ / name) << text;
    chmod((directory_ / name).c_str(), mode);
  }
  void ProgramEnds(int code, const std::string& output) {
    runner_.answers["systemd-run"] = ScriptedRunner::Exit(code, output);
  }
  void Start(const std::string& id, const std::string& kind) {
    v1::Action action;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(absl::StrCat("id: '", id, "' ", kind), &action));
    actor_->Execute(action, [this](v1::ActionResult result) { results_.push_back(std::move(result)); });
  }
  static std::string SmokeTestAction(const std::string& fields) {
    return absl::StrCat("run_smoke_test {resource: 'shop' time_limit {seconds: 60} ", fields, "}");
  }
  v1::ActionResult Run(const std::string& fields) {
    results_.clear();
    application_.paths.clear();
    Start("a", SmokeTestAction(fields));
    EXPECT_TRUE(LoopUntil(*loop_, [this] { return !results_.empty(); }));
    return results_.at(0);
  }
  v1::SmokeTestResult Verdict(const std::string& fields) {
    const v1::ActionResult result = Run(fields);
    EXPECT_EQ(result.outcome(), v1::ActionResult::OUTCOME_DONE) << result.message();
    EXPECT_EQ(result.smoke_test().passed(), result.smoke_test().problem().empty());
    return result.smoke_test();
  }
  // Returns the message.
  std::string NoVerdict(const std::string& fields, v1::ActionResult::Outcome outcome) {
    const v1::ActionResult result = Run(fields);
    EXPECT_EQ(result.outcome(), outcome);
    EXPECT_FALSE(result.has_smoke_test());
    return result.message();
  }
  std::string Refusal(const std::string& fields) { return NoVerdict(fields, v1::ActionResult::OUTCOME_REFUSED); }
  std::string Failure(const std::string& fields) { return NoVerdict(fields, v1::ActionResult::OUTCOME_FAILED); }
  void RespondFrom(int first, FakeResponse response) {
    application_.respond = [=](const std::string&, int before) { return before < first ? FakeResponse() : response; };
  }

  TemporaryDirectory directory_;
  std::unique_ptr<Loop> loop_ = *Loop::Create();
  FakeClock clock_;
  ScriptedRunner runner_{*loop_};
  FakeApplication application_;
  std::unique_ptr<Actor> actor_;
  std::vector<v1::ActionResult> results_;
};

TEST_F(SmokeRunTest, TheFirstFailedRequestEndsTheTest) {
  const std::string test = "requests {path: '/a'} requests {path: '/b'} requests {path: '/c'} program: 'login'";
  RespondFrom(1, {.status = 404});
  const v1::SmokeTestResult result = Verdict(test);
  EXPECT_EQ(result.problem(), "/b: 404");
  EXPECT_EQ(result.requests(), 2);
  EXPECT_THAT(runner_.calls, IsEmpty());
}

TEST_F(SmokeRunTest, RequestsAndProgramShareTheTimeLimit) {
  RespondFrom(0, {.takes = absl::Seconds(40)});
  EXPECT_EQ(Verdict("requests {path: '/a'} program: 'login'").duration().seconds(), 40);
  EXPECT_THAT(runner_.calls, ElementsAre(HasSubstr("RuntimeMaxSec=20000ms")));
  EXPECT_EQ(Verdict("requests {path: '/a'} requests {path: '/b'}").problem(), "/b: 0");
}

TEST_F(SmokeRunTest, ATrialLeavesOutWhatOnlyTheNewReleaseAnswers) {
  const std::string test = "requests {path: '/a'} requests {path: '/new' new_release_only: true}";
  Verdict(test + " is_trial: true");
  EXPECT_THAT(application_.paths, ElementsAre("/a"));
  Verdict(test);
  EXPECT_THAT(application_.paths, ElementsAre("/a", "/new"));
}

TEST_F(SmokeRunTest, WhatTheNodeLacksIsRefusedBeforeAnythingIsSent) {
  EXPECT_THAT(Refusal(""), HasSubstr("nothing would be tested"));
  EXPECT_EQ(Refusal("requests {path: '/a'} requests {path: '/b' credentials: 'x'}"), "no credentials file");
  EXPECT_THAT(application_.paths, IsEmpty());
  EXPECT_THAT(Refusal("requests {path: '/a'} program: 'none'"), HasSubstr("/none does not exist; install the smoke"));
  EXPECT_THAT(application_.paths, IsEmpty());
  EXPECT_THAT(Refusal("program: '../login'"), HasSubstr("field program"));
  Write("credentials/login", "secret", 0644);
  EXPECT_THAT(Refusal("program: 'login'"), HasSubstr("chmod 600"));
  Write("tests.d/login", "", 0700);
  EXPECT_THAT(Refusal("program: 'login'"), HasSubstr("chmod 755"));
  Write("tests.d/login", "", 0777);
  EXPECT_THAT(Refusal("program: 'login'"), HasSubstr("can be changed by users other than root"));
  EXPECT_THAT(runner_.calls, IsEmpty());
}

TEST_F(SmokeRunTest, AProberThatDiedGivesNoVerdict) {
  for (const int first : {0, 3}) {
    RespondFrom(first, {.status = kProberDied});
    EXPECT_EQ(Failure(absl::StrCat("requests {path: '/a'}", kWarmUp)), "/a: -1");
  }
}

TEST_F(SmokeRunTest, TheWarmUpRepeatsOnlyReadsUntilTheyStopGettingFaster) {
  const std::string test = absl::StrCat("requests {path: '/login' data: 'a'} requests {path: '/a'}", kWarmUp);
  EXPECT_EQ(Verdict(test).warm_up_requests(), 10);
  EXPECT_THAT(std::vector(application_.paths.begin() + 1, application_.paths.end()), Each("/a"));
  application_.respond = [](const std::string&, int before) {
    return FakeResponse{.takes = absl::Milliseconds(std::max(60, 900 - 40 * before))};
  };
  EXPECT_THAT(Verdict(test).warm_up_requests(), AllOf(testing::Gt(20), testing::Lt(35)));
  EXPECT_EQ(Verdict("requests {path: '/a'}").warm_up_requests(), 0);
}

TEST_F(SmokeRunTest, AFastApplicationLosesAboutHalfASecond) {
  std::string test = kWarmUp;
  for (int i = 0; i < 25; ++i) test += "requests {path: '/a'} ";
  RespondFrom(0, {.takes = absl::Milliseconds(10)});
  EXPECT_EQ(Verdict(test).warm_up_requests(), 50);
}

TEST_F(SmokeRunTest, AFailureInTheWarmUpFailsTheTestUnlessItIsARateLimit) {
  const std::string test = absl::StrCat("requests {path: '/a'}", kWarmUp);
  RespondFrom(4, {.status = 500});
  EXPECT_EQ(Verdict(test).problem(), "/a: 500 (request 4 of the warm-up)");
  RespondFrom(1, {.status = 404});
  EXPECT_FALSE(Verdict(test).passed());
  RespondFrom(4, {.takes = absl::Hours(1)});
  EXPECT_FALSE(Verdict(test).passed());
  RespondFrom(4, {.status = 429});
  EXPECT_TRUE(Verdict(test).passed());
  EXPECT_THAT(application_.paths, SizeIs(5));
}

TEST_F(SmokeRunTest, TheEndOfTheWarmUpIsNoFailure) {
  RespondFrom(0, {.takes = absl::Seconds(8)});
  const v1::SmokeTestResult result = Verdict(absl::StrCat("requests {path: '/a'}", kWarmUp));
  EXPECT_TRUE(result.passed());
  EXPECT_EQ(result.duration().seconds(), 38);
}

TEST_F(SmokeRunTest, APageThatTheSequenceHasClosedIsLeftOutOfTheWarmUp) {
  const std::string test = absl::StrCat("requests {path: '/account'} requests {path: '/logout'}", kWarmUp);
  for (const int status : {401, 500}) {
    application_.respond = [status](const std::string& path, int before) {
      return FakeResponse{.status = path == "/account" && before > 0 ? status : 200};
    };
    EXPECT_EQ(Verdict(test).passed(), status == 401);
  }
}

TEST_F(SmokeRunTest, TheProgramRunsWithoutRootAndGetsItsEnvironment) {
  Write("credentials/login", "ann:hunter22\n", 0600);
  EXPECT_TRUE(Verdict("program: 'login' cluster: 'blue' version: '1.4' is_trial: true").passed());
  ASSERT_THAT(runner_.calls, ElementsAre(AllOf(EndsWith("/tests.d/login"), Not(HasSubstr("hunter22")))));
  for (const char* const part : {"--unit=jettyfleet-test-shop-", "DynamicUser=yes", "LoadCredential=secret:/",
                                 "_URL=http://127.0.0.1:8080 ", "_HOST=shop.example ", "_NODE=node-02 ",
                                 "_RESOURCE=shop ", "_CLUSTER=blue ", "_VERSION=1.4 ", "_PHASE=trial "}) {
    EXPECT_THAT(runner_.calls[0], HasSubstr(part));
  }
  EXPECT_THAT(runner_.calls[0], AllOf(HasSubstr("StandardOutput=append:/run/"), Not(HasSubstr("--pipe"))));
}

TEST_F(SmokeRunTest, OnlyExitZeroPasses) {
  const struct {
    int code;
    const char* end;
    const char* problem;
  } kCases[] = {
      {99, "exit-code exited 99", "the program login exited with status 99"},
      {0, "success killed TERM", "the program login was killed by signal TERM"},
      {1, "timeout exited 0", "the program login did not finish within the test's time limit of 1m"},
      {1, "oom-kill killed KILL", "the program login ran out of memory"},
  };
  for (const auto& one : kCases) {
    ProgramEnds(one.code, absl::StrCat("no line breakjettyfleet-test-result ", one.end, "\n"));
    const v1::SmokeTestResult result = Verdict("program: 'login'");
    EXPECT_EQ(result.problem(), one.problem);
    EXPECT_THAT(result.output(), ElementsAre("no line break"));
  }
  ProgramEnds(203, "jettyfleet-test-result exit-code exited 203\n");
  EXPECT_THAT(Refusal("program: 'login'"), HasSubstr("cannot be executed"));
  ProgramEnds(1, "Failed to connect to bus\n");
  EXPECT_THAT(Failure("program: 'login'"), HasSubstr("Failed to connect to bus"));
}

TEST_F(SmokeRunTest, OnlyTheLastLinesAreKeptAndSecretsAreMasked) {
  Write("credentials/login", "ann:hunter22\n", 0600);
  std::string output;
  for (int i = 0; i < 100; ++i) absl::StrAppend(&output, "line ", i, "\n");
  ProgramEnds(1, output + "tried hunter22 as YW5uOmh1bnRlcjIy\ndb.password=swordfish\n\xff\x1b\n" +
                     "jettyfleet-test-result exit-code exited 1\n");
  const v1::SmokeTestResult result = Verdict("program: 'login'");
  ASSERT_THAT(result.output(), SizeIs(20));
  EXPECT_EQ(result.output(16), "line 99");
  EXPECT_EQ(result.output(17), "tried *** as ***");
  EXPECT_THAT(result.output(18), Not(HasSubstr("swordfish")));
  EXPECT_EQ(result.output(19), "??");
}

TEST_F(SmokeRunTest, EncodedSecretsAndCookiesAreMasked) {
  Write("credentials/login", "ann:p@ss w/rd\n", 0600);
  ProgramEnds(1,
              "sent p%40ss+w%2frd and p@ss%20w/rd and p@ss w\\/rd\n< Set-Cookie: ID=node0abc; Path=/\n"
              "jettyfleet-test-result exit-code exited 1\n");
  EXPECT_THAT(Verdict("program: 'login'").output(),
              testing::ElementsAre("sent *** and *** and ***",
                                   testing::AllOf(HasSubstr("Set-Cookie"), Not(HasSubstr("node0abc")))));
}

TEST_F(SmokeRunTest, AMaskShowsOnlyWhichSecretsAreEqual) {
  ProgramEnds(1, "token=one\ntoken=two\njettyfleet-test-result exit-code exited 1\n");
  EXPECT_THAT(Verdict("program: 'login'").output(), testing::ElementsAre("token=***0001", "token=***0002"));
}

TEST_F(SmokeRunTest, LongTestsHoldUpNoOtherActionAndARepeatedOneRunsOnce) {
  runner_.held = true;
  for (const char* const id : {"a", "b", "c", "d", "a"}) Start(id, SmokeTestAction("program: 'login'"));
  ASSERT_TRUE(LoopUntil(*loop_, [this] { return runner_.calls.size() == 4; }));
  runner_.held = false;
  Start("undo", "remove_cib_lease {lease_id: 'jettyfleet-a'}");
  Start("look", "read_document {evidence: 'a'}");
  ASSERT_TRUE(LoopUntil(*loop_, [this] { return results_.size() == 2; }));
  runner_.calls.clear();
  runner_.Release();
  EXPECT_TRUE(LoopUntil(*loop_, [this] { return results_.size() == 7; }));
  EXPECT_THAT(runner_.calls, Each(Not(HasSubstr("systemd-run"))));
}

TEST_F(SmokeRunTest, ATrialReportsEachFrontPageAndFailsForNone) {
  application_.respond = [](const std::string& path, int) { return FakeResponse{path == "page /" ? 404 : 200}; };
  const v1::SmokeTestResult verdict = Verdict("is_trial: true requests {path: '/a'} front_pages: ['/', '/shop/']");
  EXPECT_TRUE(verdict.passed());
  EXPECT_THAT(verdict.passed_front_pages(), ElementsAre("/shop/"));
  EXPECT_THAT(application_.paths, ElementsAre("/a", "page /", "page /shop/"));
}

TEST_F(SmokeRunTest, AFrontPageComesFirstAndFailsTheTest) {
  const std::string test = "requests {path: '/a'} front_pages: '/shop/'";
  EXPECT_TRUE(Verdict(test).passed());
  EXPECT_THAT(application_.paths, ElementsAre("page until it passes /shop/", "/a"));
  RespondFrom(0, {500});
  const v1::SmokeTestResult verdict = Verdict(test);
  EXPECT_THAT(verdict.problem(), AllOf(HasSubstr("/shop/: 500"), HasSubstr("smoke_test")));
  EXPECT_TRUE(verdict.has_front_page_failed());
  EXPECT_THAT(Refusal("front_pages: 'no slash'"), HasSubstr("front page"));
}

}  // namespace
}  // namespace jettyfleet
