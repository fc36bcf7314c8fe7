#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "coordinator/plan/unit_choice.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

class BalancerChoiceTest : public testing::Test {
 protected:
  BalancerChoiceTest() {
    v1::LoadBalancerDescription* const balancer = description_.add_load_balancers();
    balancer->set_host("lb-01");
    balancer->set_backend("app");
    (*balancer->mutable_servers())["node-01"] = "one";
    HostView& host = balancers_["lb-01"];
    host.connected = true;
    v1::LbServerFact* const fact = host.report.add_lb_servers();
    fact->set_backend("app");
    fact->set_server("one");
  }
  std::string Why() const { return std::string(CheckBalancers(description_, stored_, balancers_, view_).message()); }

  v1::ClusterDescription description_;
  v1::ClusterDescription stored_;
  std::map<std::string, HostView> balancers_;
  ClusterView view_;
};

TEST_F(BalancerChoiceTest, WhatIsThereIsFine) { EXPECT_EQ(Why(), ""); }

TEST_F(BalancerChoiceTest, AServerThatIsNotThereIsNamedWithWhatThereIs) {
  balancers_["lb-01"].report.mutable_lb_servers(0)->set_error("HAProxy has no server app/one; app has: two");
  EXPECT_EQ(Why(), "load balancer lb-01, server of node-01: HAProxy has no server app/one; app has: two");
  balancers_["lb-01"].report.clear_lb_servers();
  EXPECT_THAT(Why(), HasSubstr("app/one has not been reported by the load balancer's agent"));
}

TEST_F(BalancerChoiceTest, AHostThatNobodySpeaksForIsRefusedUntilItIsKnown) {
  description_.mutable_load_balancers(0)->set_host("lb-09");
  EXPECT_THAT(Why(), HasSubstr("load balancer lb-09: its agent is not connected; connected load balancers: lb-01"));
  stored_ = description_;
  EXPECT_EQ(Why(), "") << "it may be away for a while";
}

TEST_F(BalancerChoiceTest, ANodeWhoseAgentKnowsOfNoHaproxyIsToldSo) {
  view_.nodes["node-01"];
  description_.mutable_load_balancers(0)->set_host("node-01");
  EXPECT_THAT(Why(), HasSubstr("pki hosts --nodes node-01 --lb node-01"));
}

}  // namespace
}  // namespace jettyfleet
