#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "common/description/description_yaml.h"

namespace jettyfleet {
namespace {

// `request` holds the keys of a smoke request, one on each line, and `more` further top-level keys.
std::vector<std::string> WarningsOnValid(const std::string& request, const std::string& more = "") {
  const std::string yaml = absl::StrCat(
      "apiVersion: jettyfleet/v1\nkind: Cluster\ncluster: blue\nresources:\n  - name: jetty\n    unit: jetty9\n"
      "    health: {port: 8080}\n    smoke_test:\n      requests:\n      - credentials: shop\n        ",
      request, absl::StartsWith(request, "path") ? "" : "\n        path: /", "\n", more);
  EXPECT_EQ(ParseDescription(yaml, "cluster.yaml").status(), absl::OkStatus());
  return WarningsOnDescription(yaml, "cluster.yaml");
}

std::string AlertsWith(const std::string& query) { return "alerts: {prometheus: 'http://p:9090', " + query + "}"; }

std::string BalancerWith(const std::string& keys) {
  return "load_balancers: [{host: lb, resource: jetty, " + keys + "}]";
}

TEST(LikelyMistakes, AreNamedWithTheirPlace) {
  const struct {
    std::string request;
    std::string more;
    const char* warning;
  } cases[] = {
      {"data: 'u=${username}'", "",
       "cluster.yaml:11:15: key \"resources[0].smoke_test.requests[0].data\": \"${username}\""},
      {"headers: {X-Login: $password}", "", "the placeholders are"},
      {"text: Order #1 placed", "", "YAML begins a comment"},
      {"text: 'Shop | Cart'", "", "either side"},
      {"data: user=bob&password=hunter2", "", "seems to contain a secret"},
      {"headers: {X-Api-Key: hunter2}", "", "seems to contain a secret"},
      {"path: /shop?api_key=hunter2", "", "seems to contain a secret"},
      {"path: /", AlertsWith(R"(stop_on: 'up{node="$node"} == 0')"), "can never match"},
      {"path: /", AlertsWith(R"(stop_on: 'rate(errors[$__rate_interval])')"), "$__rate_interval"},
      {"path: /", AlertsWith(R"(none_of: 'up{node="${node}"} == 0')"), "in stop_on"},
      {"path: /", BalancerWith("driver: NGINX, backend: web, servers: {n1: a}"), "write nginx"},
      {"path: /", BalancerWith("driver: HAProxy, backend: web, servers: {n1: a}"), "write haproxy"},
      {"path: /", BalancerWith("driver: f5, backend: web, servers: {n1: -a}"), "begins with '-'"},
  };
  for (const auto& one : cases) {
    const std::vector<std::string> warnings = WarningsOnValid(one.request, one.more);
    EXPECT_THAT(warnings, testing::ElementsAre(testing::AllOf(testing::HasSubstr(one.warning),
                                                              testing::Not(testing::HasSubstr("hunter2")))));
  }
}

TEST(LikelyMistakes, WhatIsMeantGetsNoWarning) {
  for (const char* const request :
       {"data: 'user=${user}&password=${password}'", R"(data: '{"password": "${password}"}')",
        "text: Order  # the heading", "text: 'Order #1'", "text: UP|OK",
        "headers: {X-Atlassian-Token: no-check, Idempotency-Key: a1, Cookie: lang=en}",
        "path: /?sortKey=name&showPassword=false",
        "headers: {Authorization: 'Bearer ${secret}', X-Api-Key: '${secret}'}", "path: /shop?token=${secret}&page=2"}) {
    EXPECT_THAT(WarningsOnValid(request), testing::IsEmpty()) << request;
  }
  for (const std::string& more :
       {AlertsWith(R"q(stop_on: 'label_replace(up{node=~"${node}$"}, "a", "$1", "b", "(.*)")')q"),
        BalancerWith("driver: f5, backend: /Common/pool, servers: {n1: '/Common/10.0.0.1%2:80'}")}) {
    EXPECT_THAT(WarningsOnValid("path: /", more), testing::IsEmpty()) << more;
  }
}

}  // namespace
}  // namespace jettyfleet
