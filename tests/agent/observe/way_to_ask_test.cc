// How an instance is asked: where it listens, by TLS, with a host name and with credentials.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <fstream>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "agent/observe/health_observer.h"
#include "agent/observe/host_observer.h"
#include "common/proto_time.h"
#include "tests/agent/observe/test_prober.h"
#include "tests/testing/agent/loop_until.h"
#include "tests/testing/agent/tiny_http_server.h"
#include "tests/testing/agent/tiny_tls_server.h"
#include "tests/testing/files/temporary_directory.h"
#include "tests/testing/pki/test_fleet.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr char kGood[] = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nUP";

class WayToAskTest : public testing::Test {
 protected:
  WayToAskTest()
      : loop_(*Loop::Create()), probe_(*loop_, {.program = TestProber(), .credentials_directory = directory_.path()}) {}

  v1::HttpFact Get(HttpProbe::Request request) {
    std::optional<v1::HttpFact> got;
    request.resource = "jetty";
    request.path = "/health";
    probe_.Get(request, [&got](v1::HttpFact fact) { got = std::move(fact); });
    EXPECT_TRUE(LoopUntil(*loop_, [&got] { return got.has_value(); }));
    return *got;
  }
  void WriteSecret(const std::string& name, const std::string& text, mode_t mode = 0600) {
    const std::string path = absl::StrCat(directory_.path(), "/", name);
    std::ofstream(path) << text;
    chmod(path.c_str(), mode);
  }

  TemporaryDirectory directory_;
  std::unique_ptr<Loop> loop_;
  HttpProbe probe_;
};

TEST_F(WayToAskTest, AtTheAddressWhereItListens) {
  TinyHttpServer server(kGood);
  // Nobody listens at the first, as on a node whose IPv6 address was given up.
  const v1::HttpFact fact = Get({.port = server.port(), .addresses = {"::1", "127.0.0.1"}});
  EXPECT_EQ(fact.healthy(), v1::ANSWER_YES) << fact.error();
  EXPECT_EQ(fact.address(), absl::StrCat("127.0.0.1:", server.port()));
  EXPECT_FALSE(fact.tls());
}

TEST_F(WayToAskTest, OverTlsWhereThePortSpeaksIt) {
  TinyTlsServer server(kGood, "DNS:app.example.com");
  for (const bool described : {false, true}) {
    const v1::HttpFact fact = Get({.port = server.port(), .tls = described, .body_pattern = "UP"});
    EXPECT_EQ(fact.healthy(), v1::ANSWER_YES) << fact.error();
    EXPECT_TRUE(fact.tls());
    const absl::Duration left = FromProto(fact.certificate_ends_at()) - absl::Now();
    EXPECT_GT(left, absl::Minutes(50));
    EXPECT_LT(left, absl::Minutes(61));
  }
  EXPECT_EQ(server.requests, 2);
}

TEST_F(WayToAskTest, AnswersUntilTheEndComeOverTlsToo) {
  TinyTlsServer server("HTTP/1.0 200 OK\r\n\r\nUP");
  const v1::HttpFact fact = Get({.port = server.port(), .tls = true, .body_pattern = "^UP$"});
  EXPECT_EQ(fact.healthy(), v1::ANSWER_YES) << fact.error();
}

TEST_F(WayToAskTest, PlainTextWhereTlsIsDescribedIsNoAnswer) {
  TinyHttpServer server(kGood);
  const v1::HttpFact fact = Get({.port = server.port(), .tls = true, .timeout = absl::Milliseconds(500)});
  EXPECT_EQ(fact.healthy(), v1::ANSWER_NO);
  EXPECT_FALSE(fact.tls());
}

TEST_F(WayToAskTest, WithTheDescribedHostName) {
  TinyHttpServer server(kGood);
  Get({.port = server.port(), .host = "app.example.com"});
  EXPECT_THAT(server.LastRequest(), HasSubstr("Host: app.example.com\r\n"));
  EXPECT_THAT(server.LastRequest(), testing::Not(HasSubstr("Authorization")));
}

TEST_F(WayToAskTest, WithCredentialsOfThisNode) {
  WriteSecret("monitor", "probe:s3cret\n");
  TinyHttpServer server(kGood);
  Get({.port = server.port(), .credentials = "monitor"});
  EXPECT_THAT(server.LastRequest(), HasSubstr("Authorization: Basic cHJvYmU6czNjcmV0\r\n"));
}

TEST_F(WayToAskTest, CredentialsThatCannotBeUsedAreUnknownAndNeverQuoted) {
  WriteSecret("open", "probe:s3cret", 0644);
  WriteSecret("colonless", "s3cret");
  WriteSecret("two-lines", "probe:s3cret\r\nX-Evil: 1");
  TinyHttpServer server(kGood);
  const struct {
    const char* name;
    const char* error;
  } kCases[] = {{"open", "chmod 600"},
                {"colonless", "USER:PASSWORD on one line"},
                {"two-lines", "USER:PASSWORD on one line"},
                {"none", "write USER:PASSWORD to it"},
                {"../../etc/shadow", "health.credentials"}};
  for (const auto& one : kCases) {
    const v1::HttpFact fact = Get({.port = server.port(), .credentials = one.name});
    EXPECT_EQ(fact.healthy(), v1::ANSWER_UNSPECIFIED) << one.name;
    EXPECT_THAT(fact.error(), HasSubstr(one.error));
    EXPECT_THAT(fact.error(), testing::Not(HasSubstr("s3cret")));
  }
  EXPECT_EQ(server.requests, 0);
}

TEST_F(WayToAskTest, WithTheProxyProtocolWhereThePortExpectsIt) {
  TinyHttpServer server(kGood);
  server.required_start = "PROXY TCP4 127.0.0.1 127.0.0.1 ";
  for (const bool described : {false, true}) {
    const v1::HttpFact fact = Get({.port = server.port(), .proxy_protocol = described});
    EXPECT_EQ(fact.healthy(), v1::ANSWER_YES) << fact.error();
    EXPECT_THAT(server.LastRequest(), HasSubstr(absl::StrCat(" ", server.port(), "\r\nGET /health")));
  }
}

TEST_F(WayToAskTest, WithACertificateWhereThePortAsksForOne) {
  TinyTlsServer server(kGood);
  server.AskForCertificates();
  EXPECT_THAT(Get({.port = server.port(), .tls = true}).error(), HasSubstr("health.client_certificate"));
  EXPECT_THAT(Get({.port = server.port(), .tls = true, .client_certificate = "haproxy"}).error(),
              HasSubstr("write a certificate and its key to it"));
  const TlsMaterial own = TestFleet("lab").Material(Role::kLb, "lb-01");
  WriteSecret("haproxy", absl::StrCat(own.certificate_pem, own.key_pem), 0644);
  EXPECT_THAT(Get({.port = server.port(), .tls = true, .client_certificate = "haproxy"}).error(),
              HasSubstr("chmod 600"));
  WriteSecret("haproxy", absl::StrCat(own.certificate_pem, own.key_pem));
  const v1::HttpFact fact = Get({.port = server.port(), .tls = true, .client_certificate = "haproxy"});
  EXPECT_EQ(fact.healthy(), v1::ANSWER_YES) << fact.error();
  WriteSecret("haproxy", own.certificate_pem);
  EXPECT_THAT(Get({.port = server.port(), .tls = true, .client_certificate = "haproxy"}).error(),
              HasSubstr("a certificate and its private key"));
}

v1::PortFact Listening(const std::vector<std::pair<std::string, v1::Answer>>& listeners) {
  v1::PortFact port;
  for (const auto& [address, own] : listeners) {
    v1::ListenerFact* const listener = port.add_listeners();
    listener->set_address(address);
    listener->set_owned_by_unit(own);
  }
  return port;
}

TEST(AddressesToAskTest, TheUnitsOwnAndTheNodesFirst) {
  constexpr v1::Answer kYes = v1::ANSWER_YES;
  constexpr v1::Answer kNo = v1::ANSWER_NO;
  EXPECT_THAT(AddressesToAsk(Listening({})), IsEmpty());
  EXPECT_THAT(AddressesToAsk(Listening({{"0.0.0.0", kYes}})), ElementsAre("127.0.0.1"));
  EXPECT_THAT(AddressesToAsk(Listening({{"::", kYes}})), ElementsAre("127.0.0.1", "::1"));
  EXPECT_THAT(AddressesToAsk(Listening({{"127.0.0.1", kYes}, {"10.0.0.1", kYes}})),
              ElementsAre("10.0.0.1", "127.0.0.1"));
  EXPECT_THAT(AddressesToAsk(Listening({{"::ffff:10.0.0.1", kYes}})), ElementsAre("10.0.0.1"));
  EXPECT_THAT(AddressesToAsk(Listening({{"fd00::1", kYes}, {"127.0.0.1", kNo}})), ElementsAre("fd00::1"));
  EXPECT_THAT(AddressesToAsk(Listening({{"10.0.0.1", v1::ANSWER_UNSPECIFIED}})), ElementsAre("10.0.0.1"));
}

}  // namespace
}  // namespace jettyfleet
