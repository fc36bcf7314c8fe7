#include <gtest/gtest.h>

#include <string>

#include "coordinator/fleet/own_traffic.h"

namespace jettyfleet {
namespace {

const absl::Time kBegan = absl::FromUnixSeconds(1'800'000'000);

// One backend with two servers, which have had so much since HAProxy began, and half of the requests in the last
// minutes.
class ClientErrorsTest : public testing::Test {
 protected:
  ClientErrorsTest() {
    v1::LoadBalancerDescription* const described = view_.description.add_load_balancers();
    described->set_host("lb-01");
    described->set_backend("web");
    HostView& balancer = view_.load_balancers["lb-01"];
    balancer.connected = true;
    balancer.fresh.lb_servers = kBegan;
    for (const char* const name : {"node-01", "node-02"}) {
      v1::LbServerFact* const server = balancer.report.add_lb_servers();
      server->set_backend("web");
      server->set_server(name);
    }
  }

  void Count(uint64_t requests, uint64_t errors_1, uint64_t errors_2) {
    for (v1::LbServerFact& server : *view_.load_balancers["lb-01"].report.mutable_lb_servers()) {
      server.mutable_clients()->set_backend_requests(requests);
      server.mutable_clients()->set_backend_errors(errors_1 + errors_2);
      server.mutable_clients()->set_errors(server.server() == "node-01" ? errors_1 : errors_2);
    }
  }

  void WasUsual(uint64_t requests, uint64_t errors) {
    for (v1::LbServerFact& server : *view_.load_balancers["lb-01"].report.mutable_lb_servers()) {
      *server.mutable_clients_before() = server.clients();
      server.mutable_clients_before()->set_backend_requests(server.clients().backend_requests() - requests);
      server.mutable_clients_before()->set_backend_errors(server.clients().backend_errors() - errors);
    }
  }

  v1::ClientsReport All(const TrafficWindows& sent = {}) const { return errors_.Counted(sent).at(""); }

  ClusterView view_;
  ClientErrors errors_{kBegan};
};

TEST_F(ClientErrorsTest, NewErrorsOfOneNodeAreNamed) {
  Count(100'000, 5, 5);
  WasUsual(10'000, 0);
  errors_.Take(view_, "");
  Count(105'000, 5, 55);
  errors_.Take(view_, "node-02/visit");
  const v1::ClientsReport all = All();
  EXPECT_EQ(all.requests(), 5000u);
  EXPECT_EQ(all.errors(), 50u);
  EXPECT_EQ(all.worst(), "web/node-02");
  EXPECT_EQ(all.worst_errors(), 50u);
  EXPECT_GE(all.unusual(), 45u);
  EXPECT_EQ(errors_.Counted({}).at("node-02/visit").errors(), 50u);
}

TEST_F(ClientErrorsTest, ASiteThatAlwaysHasSomeIsNotDisturbed) {
  Count(1'000'000, 10'000, 10'000);
  WasUsual(30'000, 600);
  errors_.Take(view_, "");
  // Two in a hundred as before, and ever so slightly more by chance.
  Count(1'060'000, 10'640, 10'640);
  errors_.Take(view_, "");
  EXPECT_EQ(All().expected(), 1200u);
  EXPECT_EQ(All().unusual(), 0u);
  // Twice as many are no chance.
  Count(1'120'000, 11'840, 11'840);
  errors_.Take(view_, "");
  EXPECT_GT(All().unusual(), 500u);
}

TEST_F(ClientErrorsTest, WhatWeSentOurselvesIsTakenOff) {
  Count(1000, 0, 0);
  WasUsual(1000, 0);
  errors_.Take(view_, "");
  Count(2000, 30, 0);
  errors_.Take(view_, "");
  TrafficWindows sent;
  sent[""].set_requests(600);
  sent[""].set_failures(30);
  EXPECT_EQ(All(sent).requests(), 400u);
  EXPECT_EQ(All(sent).errors(), 0u);
}

TEST_F(ClientErrorsTest, CutConnectionsAreNoErrors) {
  v1::LbServerFact* const server = view_.load_balancers["lb-01"].report.mutable_lb_servers(1);
  server->set_node("node-02");
  server->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  Count(1000, 0, 0);
  WasUsual(1000, 0);
  errors_.Take(view_, "");
  errors_.ExpectCutConnections("node-02", 30);
  Count(1100, 2, 24);
  errors_.Take(view_, "");
  EXPECT_EQ(All().errors(), 2u);
  EXPECT_EQ(All().worst(), "web/node-01");
  // The node's errors after its return count again, although fewer connections broke than were expected to.
  server->set_admin_state(v1::LbServerFact::ADMIN_STATE_READY);
  Count(1200, 2, 29);
  errors_.Take(view_, "");
  EXPECT_EQ(All().errors(), 7u);
}

TEST_F(ClientErrorsTest, ResponsesWith4xxAreCountedApartAndWithoutTheProbes) {
  v1::LbServerFact* const server = view_.load_balancers["lb-01"].report.mutable_lb_servers(0);
  Count(1000, 0, 0);
  server->mutable_clients()->set_status_4xx(100);
  errors_.Take(view_, "");
  Count(2000, 3, 0);
  server->mutable_clients()->set_status_4xx(150);
  errors_.Take(view_, "");
  TrafficWindows sent;
  sent[""].set_failures(10);
  (*sent[""].mutable_failures_by_kind())["status_4xx"] = 10;
  EXPECT_EQ(All(sent).status_4xx(), 40u);
  EXPECT_EQ(All(sent).errors(), 3u);
}

TEST_F(ClientErrorsTest, CountsThatBeginAnewAreUnknownAndNoErrors) {
  Count(1000, 0, 0);
  WasUsual(1000, 0);
  errors_.Take(view_, "");
  Count(10, 0, 0);
  errors_.Take(view_, "");
  EXPECT_EQ(All().requests(), 0u);
  EXPECT_TRUE(All().incomplete());
  Count(20, 0, 3);
  errors_.Take(view_, "");
  EXPECT_EQ(All().errors(), 3u);
}

TEST_F(ClientErrorsTest, WithoutABeforeNothingIsUnusual) {
  Count(1000, 0, 0);
  errors_.Take(view_, "");
  Count(2000, 500, 0);
  errors_.Take(view_, "");
  EXPECT_EQ(All().errors(), 500u);
  EXPECT_EQ(All().unusual(), 0u);
}

TEST_F(ClientErrorsTest, OnlyThisClustersBackendsCountAndOnlyFreshFacts) {
  view_.load_balancers["lb-01"].fresh.lb_servers = kBegan - absl::Seconds(1);
  Count(1000, 0, 0);
  errors_.Take(view_, "");
  EXPECT_TRUE(errors_.Counted({}).empty());
  view_.load_balancers["lb-01"].fresh.lb_servers = kBegan;
  view_.description.mutable_load_balancers(0)->set_backend("another");
  errors_.Take(view_, "");
  EXPECT_TRUE(errors_.Counted({}).empty());
}

TEST_F(ClientErrorsTest, ErrorsAfterTheRepairsAreCountedSeparately) {
  Count(1000, 0, 0);
  WasUsual(1000, 0);
  errors_.Take(view_, "");
  Count(2000, 300, 0);
  errors_.Take(view_, "");
  EXPECT_FALSE(errors_.Counted({}).contains(kAfterRepairsWindow));

  errors_.SetRepairsOver(true, {});
  Count(3000, 340, 0);
  errors_.Take(view_, "");
  EXPECT_EQ(errors_.Counted({}).at(kAfterRepairsWindow).errors(), 40u);
  EXPECT_EQ(All().errors(), 340u);

  errors_.SetRepairsOver(false, {});
  EXPECT_FALSE(errors_.Counted({}).contains(kAfterRepairsWindow)) << "another node has turned out to be broken";
}

}  // namespace
}  // namespace jettyfleet
