#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_replace.h"
#include "common/description/description_yaml.h"
#include "common/render/fleet_views.h"
#include "tests/common/render/golden.h"

namespace jettyfleet {
namespace {

constexpr char kDescription[] = R"(
apiVersion: jettyfleet/v1
kind: Cluster
cluster: blue
nodes: [node-01, node-02]
addresses: {node-01: 10.99.0.11, node-02: "fd00::2"}
resources:
  - name: jetty
    unit: jetty9
    ports: [8080, 8443]
    health: {port: 8443, path: "/he-alth?a=$b&c=#d", status: 204, timeout: 1500ms}
    SESSIONS
load_balancers:
  - host: lb-01
    resource: jetty
    backend: jetty
    servers: {node-01: a, node-02: b}
)";

v1::ClusterDescription Description(const std::string& sessions) {
  absl::StatusOr<v1::ClusterDescription> description =
      ParseDescription(absl::StrReplaceAll(kDescription, {{"SESSIONS", sessions}}), "test");
  EXPECT_TRUE(description.ok()) << description.status();
  return description.ok() ? *std::move(description) : v1::ClusterDescription();
}

std::string Rendered(const v1::ClusterDescription& description) {
  const absl::StatusOr<std::string> text = RenderHaproxy(description, "");
  EXPECT_TRUE(text.ok()) << text.status();
  return text.ok() ? *text : "";
}

TEST(HaproxyConfigTest, EachWayToKeepAClientWithItsServer) {
  ExpectGolden(Rendered(Description("sessions: {affinity: cookie, store: memory, cookie: SRV}")), "haproxy_cookie.cfg");
  const std::string by_worker = Rendered(Description("sessions: {affinity: worker-name, store: memory}"));
  ExpectShows(by_worker, {"\n    use-server a if { req.cook(JSESSIONID) -m end .node-01 }\n",
                          "\n    use-server b if { req.cook(JSESSIONID) -m end .node-02 }\n"});
  const std::string without = Rendered(Description("sessions: {affinity: none, store: jdbc, cache_null: true}"));
  EXPECT_THAT(without, testing::Not(testing::HasSubstr("use-server")));
  for (const std::string& text : {by_worker, without}) {
    EXPECT_THAT(text, testing::EndsWith("\n    server a 10.99.0.11:8080\n    server b [fd00::2]:8080\n"));
    EXPECT_THAT(text, testing::Not(testing::HasSubstr("\n    cookie ")));
  }
  EXPECT_THAT(Rendered(Description("sessions: {affinity: none, store: application}")),
              testing::HasSubstr("# No affinity: the application keeps its sessions itself"));
}

TEST(HaproxyConfigTest, JettysOwnCookieIsNotReplaced) {
  EXPECT_THAT(Rendered(Description("sessions: {affinity: cookie, store: memory, cookie: JSESSIONID}")),
              testing::HasSubstr("\n    cookie JSESSIONID prefix nocache\n"));
}

TEST(HaproxyConfigTest, WithoutSessionsAndAddresses) {
  v1::ClusterDescription description = Description("");
  description.clear_addresses();
  description.mutable_resources(0)->mutable_health()->set_port(8080);
  ExpectShows(Rendered(description),
              {" hdr Host \"127.0.0.1:8080\" ", " rise 2 weight 100 init-addr last,libc,none\n",
               "\n    cookie JETTYFLEET insert indirect nocache\n", "\n    server a node-01:8080 cookie node-01\n",
               "\n    server b node-02:8080 cookie node-02\n"});
}

TEST(HaproxyConfigTest, ServersAreAskedAsAgentsAskThem) {
  v1::ClusterDescription description = Description("");
  v1::HealthDescription* const health = description.mutable_resources(0)->mutable_health();
  health->set_host("app.example.com");
  health->set_credentials("health-check");
  EXPECT_THAT(
      Rendered(description),
      testing::HasSubstr(" ver HTTP/1.1 hdr Host \"app.example.com\" hdr User-Agent \"jettyfleet-agent/health\" "
                         "hdr Authorization \"Basic ${HEALTH_HEALTH_CHECK}\"\n"));
  EXPECT_THAT(Rendered(description), testing::Not(testing::HasSubstr("ssl")));
  health->set_tls(true);
  // Clients' requests go to another port, of which nothing is said.
  EXPECT_THAT(Rendered(description),
              testing::HasSubstr(" port 8443 check-ssl verify none check-sni app.example.com\n"));
  health->set_port(8080);
  EXPECT_THAT(Rendered(description),
              testing::HasSubstr(" weight 100 ssl verify none check-ssl sni str(app.example.com) "
                                 "check-sni app.example.com\n"));
  health->set_client_certificate("haproxy");
  health->set_proxy_protocol(true);
  EXPECT_THAT(Rendered(description),
              testing::HasSubstr(" ssl verify none check-ssl crt /etc/haproxy/haproxy.pem sni "));
  EXPECT_THAT(Rendered(description), testing::HasSubstr(" send-proxy check-send-proxy\n"));
  health->clear_client_certificate();
  health->clear_proxy_protocol();
  health->clear_host();
  EXPECT_THAT(Rendered(description), testing::HasSubstr(" weight 100 ssl verify none check-ssl\n"));
}

TEST(HaproxyConfigTest, TheSameTextEveryTime) {
  v1::ClusterDescription description = Description("");
  auto& servers = *description.mutable_load_balancers(0)->mutable_servers();
  for (int i = 3; i < 40; ++i) servers["node-" + std::to_string(i)] = "s" + std::to_string(i);
  v1::ClusterDescription copy;
  ASSERT_TRUE(copy.ParseFromString(description.SerializeAsString()));
  EXPECT_EQ(Rendered(description), Rendered(copy));
}

TEST(HaproxyConfigTest, LoadBalancersThatDifferAreRenderedOneByOne) {
  v1::ClusterDescription description = Description("");
  *description.add_load_balancers() = description.load_balancers(0);
  description.mutable_load_balancers(1)->set_host("lb-02");
  EXPECT_TRUE(RenderHaproxy(description, "").ok());
  (*description.mutable_load_balancers(1)->mutable_servers())["node-01"] = "other";
  EXPECT_THAT(std::string(RenderHaproxy(description, "").status().message()), testing::HasSubstr("--host"));
  EXPECT_THAT(*RenderHaproxy(description, "lb-02"), testing::HasSubstr("server other 10.99.0.11:8080 cookie node-01"));
  EXPECT_EQ(RenderHaproxy(description, "lb-03").status().code(), absl::StatusCode::kInvalidArgument);
  description.clear_load_balancers();
  EXPECT_EQ(RenderHaproxy(description, "").status().code(), absl::StatusCode::kInvalidArgument);
}

TEST(HaproxyConfigTest, WhatWouldLoseSessionsIsRefused) {
  v1::ClusterDescription description = Description("sessions: {affinity: none, store: jdbc, cache_null: true}");
  description.mutable_resources(0)->mutable_sessions()->set_cache_null(false);
  EXPECT_THAT(std::string(RenderHaproxy(description, "").status().message()), testing::HasSubstr("cache_null"));
  description = Description("sessions: {affinity: worker-name, store: memory}");
  (*description.mutable_load_balancers(0)->mutable_servers())["node.example"] = "c";
  EXPECT_THAT(std::string(RenderHaproxy(description, "").status().message()), testing::HasSubstr("node node.example"));
}

TEST(HaproxyConfigTest, TheCheckHasEachOfTheAgentsHeadersOnce) {
  v1::ClusterDescription description = Description("");
  EXPECT_THAT(
      Rendered(description),
      testing::HasSubstr(R"( ver HTTP/1.1 hdr Host "127.0.0.1:8443" hdr User-Agent "jettyfleet-agent/health")"));
  auto& headers = *description.mutable_resources(0)->mutable_health()->mutable_headers();
  headers["user-agent"] = "probe";
  headers["HOST"] = "shop";
  headers["X-Share"] = "100%";
  EXPECT_THAT(Rendered(description),
              testing::HasSubstr(" hdr Host \"shop\" hdr User-Agent \"probe\" hdr X-Share \"100%%\"\n"));
}

TEST(HaproxyConfigTest, NoUserTimeoutBreaksUploads) {
  EXPECT_THAT(Rendered(Description("")), testing::Not(testing::HasSubstr("tcp-ut")));
}

TEST(HaproxyConfigTest, MethodAndDataAreSentAndCredentialsComeFromTheEnvironment) {
  v1::ClusterDescription description = Description("");
  v1::HealthDescription* const health = description.mutable_resources(0)->mutable_health();
  health->set_data("{\"key\": \"${password}\", \"cost\": \"$5\"}\n");
  health->set_credentials("probe");
  (*health->mutable_headers())["Authorization"] = "Bearer ${secret}";
  const std::string text = Rendered(description);
  EXPECT_THAT(text, testing::HasSubstr("http-check send meth POST uri "));
  EXPECT_THAT(text, testing::HasSubstr(
                        R"( hdr Authorization "Bearer ${HEALTH_PROBE_SECRET}" hdr Content-Type "application/json")"
                        R"( body "{\"key\": \"${HEALTH_PROBE_DATA_PASSWORD}\", \"cost\": \"\$5\"}\x0a")"
                        "\n"));
  EXPECT_THAT(text,
              testing::HasSubstr("#     HEALTH_PROBE_DATA_PASSWORD='TEXT'\n    #     HEALTH_PROBE_SECRET='TEXT'\n"));
}

}  // namespace
}  // namespace jettyfleet
