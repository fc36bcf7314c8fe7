// Described requests of health checks, ready_for_next and smoke tests, through the real prober.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <csignal>
#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "agent/observe/http_probe.h"
#include "agent/observe/probe_requests.h"
#include "agent/observe/prober_client.h"
#include "tests/agent/observe/test_prober.h"
#include "tests/testing/agent/handler_http_server.h"
#include "tests/testing/agent/loop_until.h"
#include "tests/testing/agent/tiny_http_server.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::EndsWith;
using testing::HasSubstr;
using testing::Not;
using testing::SizeIs;
using testing::StartsWith;

std::string Response(int status, const std::string& headers = "", const std::string& body = "") {
  return absl::StrCat("HTTP/1.1 ", status, " X\r\n", headers, "Content-Length: ", body.size(), "\r\n\r\n", body);
}

std::string Shop(const std::string& request) {
  const auto is = [&request](const char* start) { return request.starts_with(start); };
  if (is("POST /login ")) return Response(302, "Set-Cookie: s=1; Secure\r\nLocation: http://shop.example/home;s=1\r\n");
  if (is("GET /home"))
    return request.find("Cookie: s=1") == request.npos ? Response(401) : Response(200, "", "Welcome");
  if (is("POST /old ")) return Response(307, "Location: /orders\r\n");
  if (is("POST /orders ")) return Response(201, "", "created");
  if (is("POST /bad ")) return Response(400);
  if (is("GET /sso ")) return Response(302, "Location: https://login.invalid/\r\n");
  if (is("GET /hints ")) return "HTTP/1.1 103 Early Hints\r\nLink: </a.css>\r\n\r\n" + Response(200, "", "page");
  if (is("GET /loop ")) return Response(302, "Location: /loop\r\n");
  if (is("GET /large ")) return Response(200, "", std::string(200 << 10, 'x') + "end");
  if (is("HEAD / ")) return "HTTP/1.1 200 OK\r\nContent-Length: 100\r\n\r\n";
  return Response(404);
}

template <typename Message>
Message Parse(const std::string& text) {
  Message message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

class DescribedRequestsTest : public testing::Test {
 protected:
  v1::WatchedResource Resource(const std::string& text = "") const {
    return Parse<v1::WatchedResource>(absl::StrCat("resource: 'shop' health_port: ", server_.port(), " ", text));
  }
  std::unique_ptr<ProberClient> Client(const std::string& resource = "") {
    return std::make_unique<ProberClient>(probe_, HealthRequestOf(Resource(resource)), v1::HttpFact(), "shop.example");
  }
  v1::HttpFact Await() {
    EXPECT_TRUE(LoopUntil(*loop_, [this] { return fact_.has_value(); }));
    return std::exchange(fact_, std::nullopt).value_or(v1::HttpFact());
  }
  v1::HttpFact Send(ProberClient& client, const std::string& request, absl::Duration timeout = absl::Seconds(15)) {
    client.Send(Parse<v1::HttpRequest>(request), timeout, [this](v1::HttpFact fact) { fact_ = std::move(fact); });
    return Await();
  }
  v1::HttpFact Get(const ProbeRequest& request) {
    probe_.Get(request, [this](v1::HttpFact fact) { fact_ = std::move(fact); });
    return Await();
  }
  void WriteCredentials(const std::string& name, const std::string& text) {
    std::ofstream(directory_ / name) << text;
    chmod((directory_ / name).c_str(), 0600);
  }

  TemporaryDirectory directory_;
  HandlerHttpServer server_{Shop};
  std::unique_ptr<Loop> loop_ = *Loop::Create();
  HttpProbe probe_{*loop_, {.program = TestProber(), .credentials_directory = directory_.path()}};
  std::optional<v1::HttpFact> fact_;
};

TEST_F(DescribedRequestsTest, HealthSendsItsMethodAndData) {
  WriteCredentials("token", "t0ken\n");
  const v1::HttpFact fact = Get(HealthRequestOf(
      Resource("health_path: '/orders' health_status: 201 health_data: '{}' health_credentials: 'token' "
               "health_headers {key: 'Authorization' value: 'Bearer ${secret}'}")));
  EXPECT_EQ(fact.healthy(), v1::ANSWER_YES) << fact.error();
  EXPECT_TRUE(fact.sent_described_request());
  EXPECT_THAT(server_.Requests(), ElementsAre(AllOf(HasSubstr("Authorization: Bearer t0ken\r\n"),
                                                    HasSubstr("application/json"), EndsWith("\r\n\r\n{}"))));
  EXPECT_EQ(Get(HealthRequestOf(Resource("health_method: 'HEAD'"))).healthy(), v1::ANSWER_YES);
}

TEST_F(DescribedRequestsTest, ReadyForNextHasItsOwnMethodStatusAndText) {
  const auto next = [this](const char* text) { return Get(ReadyForNextRequestOf(Resource(text))); };
  EXPECT_EQ(next("next_path: '/orders' next_request {method: 'POST' status: 201 text: 'created'}").healthy(),
            v1::ANSWER_YES);
  EXPECT_EQ(next("next_path: '/orders' next_request {method: 'POST' status: 201 text: 'safe'}").healthy(),
            v1::ANSWER_NO);
  EXPECT_EQ(next("health_data: 'a=1' next_path: '/sso' next_request {path: '/sso'}").error(),
            "answered 302, expected 200");
}

TEST_F(DescribedRequestsTest, ALoginIsFollowedAndItsCookieIsKeptForThisClientOnly) {
  WriteCredentials("login", "ann:a&b");
  const auto client = Client();
  const v1::HttpFact login =
      Send(*client, "path: '/login' data: 'u=${user}&p=${password}' credentials: 'login' text: 'Welcome'");
  EXPECT_EQ(login.healthy(), v1::ANSWER_YES) << login.error();
  EXPECT_THAT(server_.Requests(), ElementsAre(AllOf(HasSubstr("Host: shop.example\r\n"), EndsWith("u=ann&p=a%26b")),
                                              AllOf(StartsWith("GET /home;s=1 "), Not(HasSubstr("Content-")))));
  EXPECT_EQ(Send(*client, "path: '/home'").healthy(), v1::ANSWER_YES);
  EXPECT_THAT(Send(*Client(), "path: '/home'").error(), StartsWith("GET /home returned 401"));
}

TEST_F(DescribedRequestsTest, ASmokeRequestIsCheckedAfterItsRedirects) {
  const struct {
    const char* request;
    const char* problem;
  } kCases[] = {
      {"path: '/old' data: 'a=1' status: 201", ""},
      {"path: '/login' method: 'POST' status: 302", ""},
      {"path: '/sso' status: 302", ""},
      {"path: '/hints' text: 'page'", ""},
      {"path: '/large' text: 'end'", ""},
      {"path: '/' method: 'HEAD'", ""},
      {"path: '/none' method: 'PUT' status: 201", "PUT /none returned 404, expected 201"},
      {"path: '/bad' data: 'a=1'", "POST /bad returned 400"},
      {"path: '/sso'",
       "GET /sso returned 302, and a redirect to another host or to HTTPS is not followed; add the header "
       "'X-Forwarded-Proto: https', set health.host, or set the request's status to 302"},
      {"path: '/login' method: 'POST' text: 'Bye'",
       "POST /login returned 200 without the expected text \"Bye\" (after a redirect to /home)"},
      {"path: '/loop'", "GET /loop was redirected more than 10 times"},
  };
  for (const auto& one : kCases) {
    const v1::HttpFact fact = Send(*Client(), one.request);
    EXPECT_EQ(fact.error(), one.problem) << one.request;
    EXPECT_EQ(fact.healthy(), *one.problem == '\0' ? v1::ANSWER_YES : v1::ANSWER_NO) << one.request;
  }
}

TEST_F(DescribedRequestsTest, ASmokeRequestInheritsFromHealthWhatItDoesNotHave) {
  WriteCredentials("health", "h:h");
  WriteCredentials("own", "o:o");
  const auto client = Client(
      "health_host: 'health.example' health_credentials: 'health' health_headers {key: 'X-A' value: '1'} "
      "health_headers {key: 'Content-Type' value: 'text/xml'}");
  EXPECT_EQ(client->Host(), "health.example");
  EXPECT_EQ(client->Url(), absl::StrCat("http://127.0.0.1:", server_.port()));
  Send(*client, "path: '/'");
  Send(*client,
       "path: '/' credentials: 'own' headers {key: 'Host' value: 'own.example'} headers {key: 'x-a' value: '2'}");
  EXPECT_THAT(server_.Requests(),
              ElementsAre(AllOf(HasSubstr("Host: health.example"), HasSubstr("Basic aDpo"), HasSubstr("X-A: 1"),
                                Not(HasSubstr("text/xml"))),
                          AllOf(HasSubstr("Host: own.example"), HasSubstr("Basic bzpv"), HasSubstr("x-a: 2"))));
}

TEST_F(DescribedRequestsTest, ValidationNamesWhatIsMissingAndSendsNothing) {
  const auto problem = [this](const char* text) {
    return std::string(Client()->Validate(Parse<v1::HttpRequest>(text)).message());
  };
  EXPECT_EQ(problem("path: '/'"), "");
  EXPECT_THAT(problem("path: '/' credentials: 'none'"), AllOf(HasSubstr("/none"), HasSubstr("write USER:PASSWORD")));
  EXPECT_THAT(problem("path: '/' credentials: '../shadow'"), HasSubstr("must be the name of a file"));
  EXPECT_THAT(problem("path: '/' text: '('"), HasSubstr("regular expression"));
  EXPECT_THAT(server_.Requests(), SizeIs(0));
}

TEST_F(DescribedRequestsTest, ASmokeRequestHasItsOwnTimeout) {
  TinyHttpServer silent("");
  silent.silent = true;
  ProberClient client(probe_, {.port = silent.port(), .timeout = absl::Hours(1)}, v1::HttpFact(), "");
  const v1::HttpFact fact = Send(client, "path: '/'", absl::Milliseconds(100));
  EXPECT_EQ(fact.healthy(), v1::ANSWER_NO);
  EXPECT_EQ(fact.error(), "GET / got no complete response within 100ms");
}

TEST_F(DescribedRequestsTest, CookiesLostWithTheProberAreNotBlamedOnTheApplication) {
  const auto client = Client();
  ASSERT_EQ(Send(*client, "path: '/login' method: 'POST'").healthy(), v1::ANSWER_YES);
  ASSERT_EQ(kill(probe_.prober_pid(), SIGKILL), 0);
  siginfo_t info = {};
  ASSERT_EQ(waitid(P_PID, probe_.prober_pid(), &info, WEXITED | WNOWAIT), 0);
  const v1::HttpFact fact = Send(*client, "path: '/home'");
  EXPECT_EQ(fact.healthy(), v1::ANSWER_UNSPECIFIED);
  EXPECT_THAT(fact.error(), HasSubstr("lost its cookies"));
}

}  // namespace
}  // namespace jettyfleet
