#include <gtest/gtest.h>

#include "agent/observe/check_port_observer.h"
#include "common/proto_time.h"

namespace jettyfleet {
namespace {

using Fact = v1::LbServerFact;

class CheckPortTest : public testing::Test {
 protected:
  CheckPortTest() { *watched_.mutable_notices_within() = ToProto(absl::Seconds(10)); }
  Fact After(absl::Duration time) const { return FactOf(watched_, state_, since_ + time); }

  const absl::Time since_ = absl::FromUnixSeconds(1'790'000'000);
  v1::WatchedServer watched_;
  CheckPortState state_{.changed_at = since_};
};

TEST_F(CheckPortTest, AClosedOneIsPendingUntilItsBalancerCanHaveNoticed) {
  EXPECT_TRUE(After(absl::Seconds(9)).change_pending());
  EXPECT_EQ(After(absl::Seconds(9)).current_sessions(), 0u);
  EXPECT_FALSE(After(absl::Seconds(10)).change_pending());
  state_.connections = 4;  // a report that takes long
  EXPECT_EQ(After(absl::Minutes(1)).current_sessions(), 4u);
  EXPECT_EQ(After(absl::Minutes(1)).server_state(), Fact::SERVER_STATE_OUT);
}

TEST_F(CheckPortTest, AnOpenOneIsEnabledOnlyWhileItAnswersAndIsAsked) {
  state_.is_switched_on = state_.is_open = true;
  state_.own_request_error = "";
  EXPECT_EQ(After(absl::Seconds(15)).server_state(), Fact::SERVER_STATE_AWAITS_CHECK);
  EXPECT_EQ(After(absl::Seconds(21)).server_state(), Fact::SERVER_STATE_NOT_CHECKED);
  state_.asked_at = since_ + absl::Seconds(5);
  EXPECT_EQ(After(absl::Seconds(9)).server_state(), Fact::SERVER_STATE_AWAITS_CHECK);
  EXPECT_EQ(After(absl::Seconds(10)).server_state(), Fact::SERVER_STATE_ENABLED);
  EXPECT_EQ(After(absl::Seconds(26)).server_state(), Fact::SERVER_STATE_NOT_CHECKED);
  state_.own_request_error = "connection reset";
  EXPECT_EQ(After(absl::Seconds(10)).server_state(), Fact::SERVER_STATE_FAILING);
}

TEST_F(CheckPortTest, ARelayOrAnOlderCoordinatorGetsTheStatesOfTheFirstCheckPorts) {
  state_.is_switched_on = state_.is_open = state_.reports_health = true;
  state_.own_request_error = "";
  state_.asked_at = since_ + absl::Seconds(5);
  EXPECT_EQ(After(absl::Seconds(10)).server_state(), Fact::SERVER_STATE_AWAITS_CHECK);
  state_.health = v1::ANSWER_YES;
  EXPECT_EQ(After(absl::Seconds(10)).server_state(), Fact::SERVER_STATE_IN_SERVICE);
  state_.health = v1::ANSWER_NO;
  EXPECT_EQ(After(absl::Seconds(10)).server_state(), Fact::SERVER_STATE_FAILING);
}

TEST_F(CheckPortTest, FailsIfItIsCheckedOnlyOverTlsAndDoesNotRelay) {
  // A connection arrives every 2 s. T begins with TLS, H with plain HTTP, and C only connects.
  const struct {
    std::string connections;
    bool relays;
    Fact::ServerState expected;
  } cases[] = {
      {"TTTTTTTTTTTTT", false, Fact::SERVER_STATE_FAILING},   {"HCTTTTTTTTTTTTT", false, Fact::SERVER_STATE_FAILING},
      {"TTTTTTTTTTTTT", true, Fact::SERVER_STATE_ENABLED},    {"TTTTTTTTTTTTTH", false, Fact::SERVER_STATE_ENABLED},
      {"HHHHHHHHHHHHTTT", false, Fact::SERVER_STATE_ENABLED}, {"CTCTCTCTCTCTCTCT", false, Fact::SERVER_STATE_ENABLED},
  };
  for (const auto& one : cases) {
    state_ = {.is_switched_on = true, .is_open = true, .changed_at = since_, .relays = one.relays};
    state_.own_request_error = "";
    state_.asked_at = since_;
    for (const char kind : one.connections) {
      state_.asked_at += absl::Seconds(2);
      state_.tls_checks.Add({.at = state_.asked_at, .is_connection_attempt = true});
      if (kind == 'C') continue;
      const auto protocol = kind == 'T' ? TcpArrival::Protocol::kTlsOrHttp2 : TcpArrival::Protocol::kPlainHttp1;
      state_.tls_checks.Add({.at = state_.asked_at, .protocol = protocol});
    }
    EXPECT_EQ(After(state_.asked_at - since_).server_state(), one.expected) << one.connections;
  }
}

TEST_F(CheckPortTest, NeverSpeaksForTheBalancer) {
  state_.is_switched_on = true;
  const Fact closed = After(absl::Minutes(1));
  EXPECT_EQ(closed.admin_state(), Fact::ADMIN_STATE_READY);
  EXPECT_EQ(closed.status(), "closed");
  EXPECT_EQ(closed.check_status(), "");
  EXPECT_EQ(closed.is_down(), v1::ANSWER_UNSPECIFIED);
}

TEST(SpeaksPlainHttpTest, OnlyThePortThatAnsweredWithoutTls) {
  v1::HttpFact health;
  health.set_address("127.0.0.1:8080");
  EXPECT_FALSE(SpeaksPlainHttp(health, 8080));
  health.set_healthy(v1::ANSWER_YES);
  EXPECT_TRUE(SpeaksPlainHttp(health, 8080));
  EXPECT_FALSE(SpeaksPlainHttp(health, 80));
  health.set_tls(true);
  EXPECT_FALSE(SpeaksPlainHttp(health, 8080));
}

}  // namespace
}  // namespace jettyfleet
