#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

#include "common/render/apache_config.h"
#include "common/render/nginx_config.h"
#include "tests/common/render/golden.h"

namespace jettyfleet {
namespace {

class DriverConfigTest : public testing::Test {
 protected:
  DriverConfigTest() {
    Merge(R"(addresses {key: "node-01" value: "127.0.0.2"} addresses {key: "node-02" value: "0:0::1"}
             resources {name: "jetty" ports: 28181 health {port: 28181 path: "/health?a=b" status: 200}})",
          &description_);
    for (const char* const backend : {"other", "jetty@nginx", "jetty@apache"}) {
      v1::LoadBalancerDescription* const balancer = description_.add_load_balancers();
      Merge(R"(host: "lb-01" resource: "jetty"
               servers {key: "node-01" value: "node-01"} servers {key: "node-02" value: "b"})",
            balancer);
      balancer->set_backend(backend);
    }
  }

  static void Merge(const std::string& text, google::protobuf::Message* message) {
    EXPECT_TRUE(google::protobuf::TextFormat::MergeFromString(text, message)) << text;
  }

  // Returns the configuration or the error, after `changes` were merged into the resource.
  std::string Text(decltype(RenderNginx) render, const std::string& changes = "", const std::string& host = "") const {
    v1::ClusterDescription description = description_;
    Merge(changes, description.mutable_resources(0));
    const absl::StatusOr<std::string> text = render(description, host);
    return text.ok() ? *text : text.status().ToString();
  }

  v1::ClusterDescription description_;
};

TEST_F(DriverConfigTest, ACookieKeepsClientsWithTheirServerByDefault) {
  ExpectGolden(Text(RenderNginx), "nginx_cookie.cfg");
  ExpectGolden(Text(RenderApache), "apache_cookie.cfg");
}

TEST_F(DriverConfigTest, WorkerNamesAndTls) {
  const std::string changes = R"(sessions {affinity: AFFINITY_WORKER_NAME cookie: "my.id"}
                                 health {tls: true client_certificate: "lb"})";
  const std::string nginx = Text(RenderNginx, changes + R"(health {host: "app.example.com:8443"})");
  ExpectShows(nginx, {R"re("~(?:^|; *)my\.id=[^;]*\.node-01(?:;|$)" 10001101000111011111010010101110;)re",
                      R"re("~(?:^|; *)my\.id=[^;]*\.node-02(?:;|$)" 00101011101011001101000101010011;)re",
                      "\nproxy_pass https://jetty;", "\nproxy_ssl_server_name on;", "\nproxy_ssl_name app.example.com;",
                      "\nproxy_ssl_certificate jettyfleet/lb.pem;", "\nproxy_ssl_certificate_key jettyfleet/lb.pem;"});
  const std::string apache = Text(RenderApache, changes);
  ExpectShows(apache, {"ProxySet stickysession=my.id\n", "SSLProxyEngine on\n", "SSLProxyCheckPeerName off\n",
                       "SSLProxyCheckPeerExpire off\n", "SSLProxyMachineCertificateFile jettyfleet/lb.pem\n",
                       "\nBalancerMember https://127.0.0.2:28181 route=node-01 ",
                       "\nBalancerMember https://[::1]:28181 route=node-02 ", " hcmethod=TCP\n"});
  EXPECT_THAT(nginx + apache, testing::Not(testing::HasSubstr("Set-Cookie")));
  EXPECT_THAT(apache, testing::Not(testing::HasSubstr("ProxyHCExpr")));
}

TEST_F(DriverConfigTest, NamesNeedNoAddressesExceptForTheCookieOfNginx) {
  description_.clear_addresses();
  EXPECT_THAT(Text(RenderNginx), testing::HasSubstr("key \"addresses.node-01\""));
  for (const auto render : {RenderNginx, RenderApache}) {
    const std::string text = Text(render, "sessions {affinity: AFFINITY_NONE}");
    EXPECT_THAT(text, testing::HasSubstr("node-01:28181"));
    EXPECT_THAT(text, testing::Not(testing::ContainsRegex("Cookie|sticky|hash")));
  }
}

TEST_F(DriverConfigTest, ApacheOnlyConnectsIfItCannotSendTheHealthRequest) {
  for (const std::string health : {"port: 9", "host: 'a'", "credentials: 'a'", "method: 'POST'", "headers {key: 'a'}",
                                   "path: '/${JETTYFLEET_KEY}'", "path: '/a status=+D'", "path: '/a\\\\'"}) {
    EXPECT_THAT(Text(RenderApache, "health {" + health + "}"), testing::HasSubstr("hcmethod=TCP\n")) << health;
  }
}

TEST_F(DriverConfigTest, RefusesWhatWouldNotWork) {
  EXPECT_THAT(Text(RenderNginx, "health {proxy_protocol: true}"), testing::HasSubstr("health.proxy_protocol\""));
  EXPECT_THAT(Text(RenderApache, "sessions {affinity: AFFINITY_COOKIE cookie: 'JSESSIONID'}"),
              testing::HasSubstr("sessions.cookie\""));
  Merge("servers {key: 'a.b' value: 'c'}", description_.mutable_load_balancers(2));
  EXPECT_THAT(Text(RenderApache, "sessions {affinity: AFFINITY_WORKER_NAME}"), testing::HasSubstr("with node a.b"));
  description_.mutable_load_balancers(2)->set_backend("manager@apache");
  EXPECT_THAT(Text(RenderApache), testing::HasSubstr("would overwrite manager.conf"));
  description_.mutable_load_balancers(2)->set_backend("a:b@nginx");
  EXPECT_THAT(Text(RenderNginx), testing::HasSubstr("must not contain ':'"));
  EXPECT_THAT(Text(RenderApache), testing::HasSubstr("no entry with driver: apache"));
}

TEST_F(DriverConfigTest, HostsThatDifferMustBeSelected) {
  const std::string alone = Text(RenderNginx);
  Merge("host: 'lb-02' backend: 'jetty@nginx'", description_.mutable_load_balancers(0));
  EXPECT_EQ(Text(RenderNginx), alone);
  description_.mutable_load_balancers(0)->set_backend("shop@nginx");
  EXPECT_THAT(Text(RenderNginx), testing::HasSubstr("lb-01 and lb-02 need different configurations"));
  EXPECT_EQ(Text(RenderNginx, "", "lb-01"), alone);
  EXPECT_THAT(Text(RenderNginx, "", "lb-03"), testing::HasSubstr("the available hosts are lb-01, lb-02"));
}

}  // namespace
}  // namespace jettyfleet
