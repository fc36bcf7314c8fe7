#include "agent/inspect/balancer/backends.h"

#include <gtest/gtest.h>

#include <string>

namespace jettyfleet {
namespace {

// HAProxy 2.6 printed this for `show servers state`.
constexpr char kServersState[] =
    "1\n"
    "# be_id be_name srv_id srv_name srv_addr srv_op_state srv_admin_state srv_uweight srv_iweight "
    "srv_time_since_last_change srv_check_status srv_check_result srv_check_health srv_check_state srv_agent_state "
    "bk_f_forced_id srv_f_forced_id srv_fqdn srv_port srvrecord srv_use_ssl srv_check_port srv_check_addr "
    "srv_agent_addr srv_agent_port\n"
    "3 jetty 1 node-01 10.99.0.11 2 0 100 100 33 15 3 3 6 0 0 0 - 8080 - 0 0 - - 0\n"
    "3 jetty 2 node-02 10.99.0.12 2 0 100 100 196 15 3 3 6 0 0 0 - 8080 - 0 0 - - 0\n\n";

v1::BackendFact BackendWith(const std::string& configuration) {
  const std::vector<v1::BackendFact> backends = ListBackends(ParseHaproxyConfiguration(configuration), kServersState);
  EXPECT_EQ(backends.size(), 1u);
  return backends.at(0);
}

TEST(BackendsTest, ServersComeFromTheRunningProcess) {
  const v1::BackendFact backend = BackendWith("");
  EXPECT_EQ(backend.name(), "jetty");
  ASSERT_EQ(backend.servers_size(), 2);
  EXPECT_EQ(backend.servers(1).ShortDebugString(), R"(name: "node-02" address: "10.99.0.12" port: 8080)");
}

TEST(BackendsTest, EachWayToWriteTheCheckGivesItsPath) {
  for (const char* const check : {"option httpchk /up", "option httpchk GET /up", "option httpchk GET /up HTTP/1.1",
                                  "option httpchk\n http-check send meth GET uri /up"}) {
    EXPECT_EQ(BackendWith(std::string("backend jetty\n ") + check).check_path(), "/up") << check;
  }
  EXPECT_EQ(BackendWith("defaults\n option httpchk /up\nbackend jetty\n http-check expect status 204").check_status(),
            204u);
  EXPECT_EQ(BackendWith("backend jetty\n option httpchk /up\n http-check expect ! status 500").check_status(), 0u);
  EXPECT_EQ(BackendWith("backend jetty\n option httpchk \"/up?key=${KEY}\"").check_path(), "");
}

TEST(BackendsTest, OnlyListenersThatLeadToTheBackendCount) {
  const v1::BackendFact backend = BackendWith(R"(
frontend public
    bind *:80
    bind 10.0.0.1:443 ssl crt a.pem
    bind unix@/run/a.sock
    http-request redirect scheme https unless { ssl_fc }
    default_backend jetty
frontend other
    bind :81
    use_backend jetty if { path_beg /shop }
backend jetty
)");
  ASSERT_EQ(backend.listeners_size(), 1);
  EXPECT_EQ(backend.listeners(0).ShortDebugString(), R"(address: "10.0.0.1" port: 443 tls: true)");
  EXPECT_EQ(BackendWith("listen jetty\n bind :::8000").listeners(0).ShortDebugString(), "port: 8000");
}

}  // namespace
}  // namespace jettyfleet
