// Tests traffic with described requests: what is sent, how responses count, and sessions with a login.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <atomic>
#include <cstdint>
#include <fstream>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "common/drill/traffic_failures.h"
#include "coordinator/probe/http_traffic_probe.h"
#include "coordinator/probe/reach_check.h"
#include "coordinator/probe/traffic_requests.h"
#include "tests/coordinator/probe/scripted_server.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Pair;

constexpr char kLoginAndCart[] = R"text(
  url_login: "ann:a&b"
  counter_pattern: "count=([0-9]+)"
  node_pattern: "node=([a-z0-9-]+)"
  requests { path: "/login" data: "p=${password}" }
  requests { path: "/cart" }
  requests { path: "/cart" })text";

v1::TrafficDescription Traffic(const std::string& url, const std::string& text) {
  v1::TrafficDescription traffic;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &traffic));
  traffic.set_url(url);
  traffic.set_requests_per_second(200);
  traffic.set_virtual_users(1);
  traffic.mutable_timeout()->set_seconds(30);
  return traffic;
}

// Returns the counts once the server has had 30 requests.
v1::TrafficSummary RunTraffic(const ScriptedServer& server, const std::string& text) {
  HttpTrafficProbe probe;
  EXPECT_EQ(probe.Start(Traffic(server.Url(), text)), absl::OkStatus());
  const absl::Time limit = absl::Now() + absl::Seconds(30);
  while (server.requests() < 30 && absl::Now() < limit) absl::SleepFor(absl::Milliseconds(1));
  probe.Stop();
  while (probe.Snapshot().running && absl::Now() < limit) absl::SleepFor(absl::Milliseconds(1));
  EXPECT_GE(server.requests(), 30);
  return probe.Snapshot().windows.at("");
}

// Each login starts a new session. The shop forgets its sessions right before request number `forgets_at`, and sends
// `refusal` to a client that it does not know.
ScriptedServer::Script Shop(int forgets_at, const Reply& refusal) {
  return [=, counters = std::map<std::string, int>()](const SeenRequest& request) mutable {
    if (request.total == forgets_at) counters.clear();
    if (request.target == "/login") {
      if (request.method != "POST" || request.body != "p=a%26b") return Respond(400);
      const std::string cookie = absl::StrCat("JSESSIONID=s", request.total);
      counters[cookie] = 0;
      return Respond(303, "", absl::StrCat("Location: /cart\r\nSet-Cookie: ", cookie, "\r\n"));
    }
    if (!counters.contains(request.cookie)) return refusal;
    return Respond(200, absl::StrCat("node=node-01 count=", ++counters[request.cookie]));
  };
}

TEST(DescribedTrafficTest, ALoginThatReplacesTheSessionLosesNone) {
  const ScriptedServer server(Shop(-1, Respond(401)));
  const v1::TrafficSummary summary = RunTraffic(server, kLoginAndCart);
  EXPECT_EQ(summary.failures(), 0u);
  EXPECT_EQ(summary.not_application(), 0u);
  EXPECT_EQ(summary.sessions_kept(), 1u);
  EXPECT_EQ(summary.sessions_lost() + summary.sessions_regressed(), 0u);
}

TEST(DescribedTrafficTest, BeingAskedToLogInAgainIsOneLostSession) {
  for (const Reply& refusal : {Respond(401), Respond(302, "", "Location: /login\r\n")}) {
    const ScriptedServer server(Shop(10, refusal));
    const v1::TrafficSummary summary = RunTraffic(server, kLoginAndCart);
    EXPECT_EQ(summary.sessions_lost(), 1u);
    EXPECT_EQ(summary.failures(), 0u);
  }
}

TEST(DescribedTrafficTest, APageThatKeepsRefusingFails) {
  const ScriptedServer server([shop = Shop(-1, Respond(401))](const SeenRequest& request) {
    return request.total >= 10 && request.target == "/cart" ? Respond(403) : shop(request);
  });
  const v1::TrafficSummary summary = RunTraffic(server, kLoginAndCart);
  EXPECT_EQ(summary.sessions_lost(), 1u);
  EXPECT_GE(summary.failures(), 5u);
  EXPECT_EQ(summary.first_wrong_response(), "GET /cart returned 403; check the user and password of traffic.url");
}

TEST(DescribedTrafficTest, ASiteThatLosesEverySessionIsNotExcused) {
  const ScriptedServer server([](const SeenRequest& request) {
    return Respond(200, "", absl::StrCat("Set-Cookie: JSESSIONID=s", request.total, "\r\n"));
  });
  EXPECT_GE(RunTraffic(server, "requests { path: '/a' } requests { path: '/b' }").sessions_lost(), 10u);
}

TEST(DescribedTrafficTest, FailuresNameTheStatusAndKeepTheirKind) {
  const ScriptedServer server([](const SeenRequest&) { return Respond(401); });
  const v1::TrafficSummary summary = RunTraffic(server, "");
  EXPECT_EQ(summary.failures_by_kind().at("status_4xx"), summary.failures());
  EXPECT_THAT(FailuresByCause(summary), ElementsAre(Pair("status 401", summary.failures())));
  EXPECT_EQ(summary.first_wrong_response(),
            "GET / returned 401; if the request needs a login, set traffic.credentials");
}

TEST(DescribedTrafficTest, StatusAndTextDecide) {
  const ScriptedServer server([](const SeenRequest& request) {
    if (request.method == "HEAD") return Reply{"HTTP/1.1 200 OK\r\nContent-Length: 999999\r\n\r\n"};
    return Respond(404, request.total == 3 ? "other" : "gone");
  });
  const v1::TrafficSummary summary =
      RunTraffic(server, "requests { method: 'HEAD' path: '/' } requests { path: '/old' status: 404 text: 'gone' }");
  EXPECT_THAT(FailuresByCause(summary), ElementsAre(Pair("unexpected_response", 1)));
}

TEST(DescribedTrafficTest, TheLoginOfAUrlIsBasicAuthentication) {
  const ScriptedServer server(
      [](const SeenRequest& request) { return Respond(request.authorization == "Basic YTpi" ? 200 : 401); });
  EXPECT_EQ(RunTraffic(server, "url_login: 'a:b'").failures(), 0u);
}

TEST(DescribedTrafficTest, JettyMayRenewTheIdOfANewSessionOnceAfterALogin) {
  const auto verdicts = [](bool has_login, const std::vector<std::pair<std::string, std::optional<uint64_t>>>& seen) {
    SessionJudge judge;
    std::string lost;
    for (const auto& [id, counter] : seen) {
      const SessionVerdict verdict = judge.Judge({.cookie = id, .counter = counter, .has_login = has_login});
      lost += verdict == SessionVerdict::kLost ? 'L' : '.';
    }
    return lost;
  };
  EXPECT_EQ(verdicts(true, {{"a", 1}, {"b", 2}, {"b", 3}, {"c", 1}, {"d", 2}}), "...L.");
  EXPECT_EQ(verdicts(true, {{"a", 1}, {"b", 1}, {"c", 1}}), ".LL");
  EXPECT_EQ(verdicts(true, {{"a", {}}, {"b", {}}, {"c", {}}}), "..L");
  EXPECT_EQ(verdicts(false, {{"a", 1}, {"b", 2}}), ".L");
}

TEST(DescribedTrafficTest, ChecksSendTheSequenceToo) {
  const std::atomic<bool> stop = false;
  const ScriptedServer server(Shop(-1, Respond(401)));
  const v1::TrafficDescription traffic = Traffic(server.Url(), kLoginAndCart);
  const ReachAnswer reach = AskUntilAllAnswer({.traffic = traffic, .nodes = {"node-01"}}, stop);
  EXPECT_THAT(reach.by_node, ElementsAre(Pair("node-01", 1)));
  EXPECT_EQ(reach.requests, 3u);
  const WalkAnswer walk = WalkSession({.traffic = traffic, .urls = {server.Url()}}, stop);
  EXPECT_EQ(walk.kept, 12u);
  EXPECT_EQ(walk.counted, 8u);
  EXPECT_EQ(walk.without_counter, 4u);
}

TEST(DescribedTrafficTest, CredentialsComeFromAPrivateFile) {
  const TemporaryDirectory directory;
  const std::string file = absl::StrCat(directory.path(), "/probe");
  v1::ClusterDescription description;
  v1::TrafficDescription& traffic = *description.add_resources()->mutable_traffic();
  traffic = Traffic("http://lb-01/", "credentials: 'probe'");
  const auto problem = [&] { return std::string(CheckTrafficFiles(description, {}, directory.path()).message()); };
  EXPECT_THAT(problem(), HasSubstr(absl::StrCat("chown jettyfleet ", file)));
  std::ofstream(file) << "token\n";
  chmod(file.c_str(), 0644);
  EXPECT_THAT(problem(), HasSubstr("other users can read this file"));
  chmod(file.c_str(), 0600);
  EXPECT_THAT(problem(), HasSubstr("/probe: must contain USER:PASSWORD"));
  (*traffic.mutable_headers())["Authorization"] = "Bearer ${secret}";
  ASSERT_EQ(problem(), "");
  EXPECT_EQ(PrepareTrafficRequests(traffic, directory.path())->front().prepared.headers.at("Authorization"),
            "Bearer token");
}

TEST(DescribedTrafficTest, AuthoritiesThatCannotBeReadAreNamedWithTheCause) {
  const TemporaryDirectory directory;
  const std::string file = absl::StrCat(directory.path(), "/ca.pem");
  v1::ClusterDescription description;
  description.mutable_traffic()->set_url("https://lb-01/");
  description.mutable_traffic()->set_authorities(file);
  EXPECT_THAT(CheckTrafficFiles(description, {}).message(), HasSubstr("cannot read it (No such file or directory)"));
  std::ofstream(file) << "any content";
  EXPECT_TRUE(CheckTrafficFiles(description, {}).ok());
}

TEST(TrafficCredentialsTest, AFileGoesOnlyToTheHostsThatItNames) {
  const TemporaryDirectory directory;
  const std::string file = absl::StrCat(directory.path(), "/probe");
  std::ofstream(file) << "tester:secret\r\nhosts = LB-01, shop.example.com\r\n";
  chmod(file.c_str(), 0600);
  const auto prepare = [&](const std::string& url) {
    return PrepareTrafficRequests(Traffic(url, "credentials: 'probe'"), directory.path());
  };
  for (const char* const url : {"http://lb-01/", "https://Shop.example.com:8443/cart"}) {
    ASSERT_TRUE(prepare(url).ok()) << prepare(url).status();
    EXPECT_EQ(prepare(url)->front().prepared.headers.at("Authorization"), "Basic dGVzdGVyOnNlY3JldA==");
  }
  for (const char* const url : {"http://lb-011/", "http://lb-01.example.org/", "http://example.com/lb-01"}) {
    EXPECT_THAT(std::string(prepare(url).status().message()), HasSubstr("/probe may not be sent to")) << url;
  }
  for (const char* const mistake : {"hosts =", "host = lb-01", "hosts: lb-01"}) {
    std::ofstream(file) << "tester:secret\n" << mistake << "\n";
    EXPECT_FALSE(prepare("http://lb-01/").ok()) << mistake;
  }
}

}  // namespace
}  // namespace jettyfleet
