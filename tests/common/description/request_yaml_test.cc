#include <gmock/gmock.h>
#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "common/description/description_yaml.h"
#include "common/description/requests.h"
#include "common/description/url_login.h"
#include "common/description/validate.h"

namespace jettyfleet {
namespace {

using google::protobuf::util::MessageDifferencer;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;
using testing::Pair;

constexpr char kFile[] = R"(apiVersion: jettyfleet/v1
kind: Cluster
cluster: blue
resources:
  - name: jetty
    unit: jetty9
    health: {port: 8080, method: PUT, data: "{\"a\": 1}\n", text: UP}
    ready_for_next: {path: /safe, text: 'yes'}
    smoke_test:
      requests:
        - {path: /orders, data: a=b, status: 201, new_release_only: true}
      program: k6
      warm_up: 0s
traffic:
  url: http://lb-01/shop/
  headers: {X-Site: blue}
  requests:
    - {path: /login, data: 'u=${user}&p=${password}', credentials: shopper}
    - {path: /cart, headers: {x-site: green}}
alerts: {prometheus: 'http://prometheus:9090', stop_on: ALERTS}
)";

absl::StatusOr<v1::ClusterDescription> ParseWith(const std::string& old_text, const std::string& new_text) {
  EXPECT_THAT(kFile, HasSubstr(old_text));
  return ParseDescription(absl::StrReplaceAll(kFile, {{old_text, new_text}}), "f.yaml");
}

TEST(RequestYamlTest, ReadsAndWritesEveryPlace) {
  const absl::StatusOr<v1::ClusterDescription> read = ParseDescription(kFile, "f.yaml");
  ASSERT_TRUE(read.ok()) << read.status();
  const v1::ResourceDescription& resource = read->resources(0);
  EXPECT_EQ(HealthRequestOf(resource.health()).ShortDebugString(),
            R"(method: "PUT" path: "/" data: "{\"a\": 1}\n" status: 200 text: "UP")");
  EXPECT_EQ(ReadyForNextRequestOf(resource.ready_for_next()).ShortDebugString(),
            R"(path: "/safe" status: 200 text: "yes")");
  EXPECT_EQ(resource.smoke_test().ShortDebugString(),
            R"(requests { path: "/orders" data: "a=b" status: 201 new_release_only: true } program: "k6" )"
            "within { seconds: 60 } warm_up { }");
  const std::vector<v1::HttpRequest> traffic = TrafficRequestsOf(read->traffic());
  ASSERT_EQ(traffic.size(), 2u);
  EXPECT_EQ(traffic[0].headers().at("X-Site"), "blue");
  EXPECT_EQ(traffic[1].ShortDebugString(), R"(path: "/cart" headers { key: "x-site" value: "green" })");
  EXPECT_EQ(read->alerts().stop_on(), "ALERTS");

  const absl::StatusOr<v1::ClusterDescription> again = ParseDescription(EmitDescription(*read), "again.yaml");
  ASSERT_TRUE(again.ok()) << again.status();
  EXPECT_TRUE(MessageDifferencer::Equals(*again, *read)) << EmitDescription(*read);
}

TEST(RequestYamlTest, WhatEarlierVersionsCouldSayIsStoredAsTheyStoredIt) {
  EXPECT_EQ(ParseWith("text: UP", "body: UP")->resources(0).health().body(), "UP");
  EXPECT_FALSE(ParseWith(", text: 'yes'", "")->resources(0).ready_for_next().has_request());
  EXPECT_FALSE(ParseWith("      warm_up: 0s\n", "")->resources(0).smoke_test().has_warm_up());
}

TEST(RequestYamlTest, SaysWhatIsWrongAndWhere) {
  std::string many;
  for (int i = 0; i < 33; ++i) many += "    - {path: /a}\n";
  const struct {
    std::string old_text, new_text, error;
  } cases[] = {
      {"text: UP", "text: UP, body: UP", R"(health.text": means the same as body)"},
      {"text: UP", "text: '('", R"(f.yaml:7:61: key "resources[0].health.text": is not a valid regular expression)"},
      {"PUT", "put", R"(health.method": must be an HTTP method in capitals)"},
      {"data: a=b", "body: a=b",
       R"(smoke_test.requests[0].body": is not a valid key; use 'data' for the request body, or 'text')"},
      {"text: 'yes'", "body: 'yes'", R"(ready_for_next.body": is not a valid key; use 'data')"},
      {"text: 'yes'", "data: '${secret}'", R"(ready_for_next.credentials": is missing)"},
      {"path: /cart,", "path: /cart, new_release_only: true,", "is allowed only in smoke_test.requests"},
      {"path: /cart,", "", R"(traffic.requests[1].path": is missing)"},
      {", credentials: shopper", "", R"(traffic.requests[0].credentials": is missing)"},
      {"X-Site: blue", "Authorization: Bearer abc",
       R"(traffic.headers": must not contain a literal Authorization value)"},
      {"status: 201", "status: 0", "must be 100 to 599"},
      {"program: k6", "program: /bin/k6", R"(smoke_test.program": must be the name of a program)"},
      {"warm_up: 0s", "warm_up: 6m", "6m is out of range; use 0 to 5m"},
      {"warm_up: 0s", "within: 0s", "0 is out of range; use 1s to 10m"},
      {"    - {path: /cart, headers: {x-site: green}}\n", many, "more than 32 requests"},
      {", stop_on: ALERTS", "", R"(alerts.none_of": is missing; set none_of, stop_on or both)"},
      {"//lb-01/shop/", "//ann:hunter2@lb-01/\n  credentials: ann", "url also contains a login"},
      {"//lb-01", "//hunter2@lb-01", "must have USER:PASSWORD before '@'"},
      {"//lb-01", "//ann:hunter2%zz@lb-01", "must have USER:PASSWORD before '@'"},
      {"//lb-01", "//ann:hunter2/x@lb-01", "must be http[s]://[USER:PASSWORD@]HOST"},
  };
  for (const auto& one : cases) {
    const std::string error(ParseWith(one.old_text, one.new_text).status().message());
    EXPECT_THAT(error, HasSubstr(one.error));
    EXPECT_THAT(error, Not(HasSubstr("hunter2")));
  }
}

TEST(UrlLoginTest, TheLoginLeavesTheDescriptionAndComesBackOnlyForAProbe) {
  v1::ClusterDescription description = *ParseWith("//lb-01", "//ann:hunter2%2F@x@lb-01");
  EXPECT_THAT(EmitDescription(description), HasSubstr("url: http://***@lb-01/shop/"));
  const UrlLogins logins = *ExtractUrlLogins({}, &description);
  EXPECT_THAT(logins, ElementsAre(Pair("traffic http://lb-01", "ann:hunter2/@x")));
  EXPECT_THAT(description.DebugString(), Not(HasSubstr("hunter2")));
  EXPECT_EQ(ValidateDescription(description), absl::OkStatus());
  EXPECT_EQ(WithUrlLogin(description.traffic(), logins).url_login(), "ann:hunter2/@x");

  v1::ClusterDescription described = *ParseDescription(EmitDescription(description), "described.yaml");
  EXPECT_EQ(*ExtractUrlLogins(logins, &described), logins);
  EXPECT_TRUE(MessageDifferencer::Equals(described, description));
}

TEST(UrlLoginTest, AStoredLoginIsNotSentToAnotherHost) {
  const UrlLogins stored = {{"traffic http://lb-01", "ann:hunter2"}};
  v1::ClusterDescription moved = *ParseWith("//lb-01", "//***@lb-02");
  EXPECT_THAT(std::string(ExtractUrlLogins(stored, &moved).status().message()),
              HasSubstr("traffic.url: no login is stored for http://lb-02"));
  v1::ClusterDescription without = *ParseDescription(kFile, "f.yaml");
  EXPECT_EQ(*ExtractUrlLogins(stored, &without), UrlLogins{});
}

}  // namespace
}  // namespace jettyfleet
