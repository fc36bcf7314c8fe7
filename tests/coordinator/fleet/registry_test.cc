#include "coordinator/fleet/registry.h"

#include <gtest/gtest.h>

namespace jettyfleet {
namespace {

const HostKey kNode{"blue", "node-01"};
const HostKey kBalancer{"", "lb-01"};
const absl::Time kNow = absl::FromUnixSeconds(1'800'000'000);

Registry MakeRegistry() { return Registry("uuid", 7, "node-01"); }

v1::ClusterDescription Description(const std::string& cluster) {
  v1::ClusterDescription description;
  description.set_cluster(cluster);
  v1::ResourceDescription* const resource = description.add_resources();
  resource->set_name("jetty");
  resource->set_unit("jetty9");
  resource->add_ports(8080);
  resource->mutable_health()->set_body("UP");
  v1::LoadBalancerDescription* const balancer = description.add_load_balancers();
  balancer->set_host("lb-01");
  balancer->set_backend("web");
  (*balancer->mutable_servers())["node-02"] = "s2";
  (*balancer->mutable_servers())["node-01"] = "s1";
  return description;
}

v1::HostChange UnitChange(const std::string& unit, const std::string& state) {
  v1::HostChange change;
  change.add_units()->set_unit(unit);
  change.mutable_units(0)->set_active_state(state);
  return change;
}

TEST(Registry, ANodeMakesItsClusterKnown) {
  Registry registry = MakeRegistry();
  EXPECT_EQ(registry.Find("blue"), nullptr);
  registry.Connected(kNode, v1::Hello(), kNow);
  const ClusterView* const view = registry.Find("blue");
  ASSERT_NE(view, nullptr);
  EXPECT_TRUE(view->nodes.at("node-01").connected);
  EXPECT_EQ(view->epoch, 7u);
  EXPECT_EQ(view->coordinator_node, "node-01");
}

TEST(Registry, TheCoordinatorsNodeIsRecognisedWithOrWithoutItsDomain) {
  const auto is_recognised = [](const std::string& host_name, const std::string& node) {
    Registry registry("uuid", 7, host_name);
    HostKey key = kNode;
    key.host = node;
    registry.Connected(key, v1::Hello(), kNow);
    return registry.Find("blue")->coordinator_node == node;
  };
  EXPECT_TRUE(is_recognised("web-1.example.com", "web-1"));
  EXPECT_TRUE(is_recognised("web-1", "web-1.example.com"));
  EXPECT_FALSE(is_recognised("web-10.example.com", "web-1"));
  EXPECT_FALSE(is_recognised("web-1.east.example.com", "web-1.west.example.com"));
}

TEST(Registry, ChangesReplaceTheFactWithTheSameKeyOnly) {
  Registry registry = MakeRegistry();
  registry.Connected(kNode, v1::Hello(), kNow);
  registry.TakeChange(kNode, UnitChange("a.service", "active"), kNow);
  registry.TakeChange(kNode, UnitChange("b.service", "active"), kNow);
  registry.TakeChange(kNode, UnitChange("a.service", "failed"), kNow);
  const v1::HostReport& report = registry.Find("blue")->nodes.at("node-01").report;
  ASSERT_EQ(report.units_size(), 2);
  EXPECT_EQ(report.units(0).active_state(), "failed");
  EXPECT_EQ(report.units(1).active_state(), "active");
  v1::HostChange gone;
  gone.add_units_gone("a.service");
  registry.TakeChange(kNode, gone, kNow);
  ASSERT_EQ(report.units_size(), 1);
  EXPECT_EQ(report.units(0).unit(), "b.service");
}

TEST(Registry, AFailedListingOfUnitsIsKeptUntilItIsWithdrawn) {
  Registry registry = MakeRegistry();
  registry.Connected(kNode, v1::Hello(), kNow);
  const v1::HostReport& report = registry.Find("blue")->nodes.at("node-01").report;
  for (const char* const error : {"no answer", ""}) {
    v1::HostChange change;
    change.set_unit_list_error(error);
    registry.TakeChange(kNode, change, kNow);
    registry.TakeChange(kNode, UnitChange("a.service", "active"), kNow);
    EXPECT_EQ(report.unit_list_error(), error);
  }
}

TEST(Registry, AServerThatIsGoneIsForgotten) {
  Registry registry = MakeRegistry();
  registry.Connected(kNode, v1::Hello(), kNow);
  v1::HostChange change;
  for (const char* const server : {"s1", "s2"}) {
    v1::LbServerFact* const fact = change.add_lb_servers();
    fact->set_backend("jetty");
    fact->set_server(server);
  }
  registry.TakeChange(kNode, change, kNow);
  const v1::HostReport& report = registry.Find("blue")->nodes.at("node-01").report;
  ASSERT_EQ(report.lb_servers_size(), 2);
  v1::HostChange gone;
  gone.add_lb_servers_gone()->set_backend("jetty");
  gone.mutable_lb_servers_gone(0)->set_server("s1");
  registry.TakeChange(kNode, gone, kNow);
  ASSERT_EQ(report.lb_servers_size(), 1);
  EXPECT_EQ(report.lb_servers(0).server(), "s2");
}

TEST(Registry, ANewStreamForgetsWhatTheOldOneSaid) {
  Registry registry = MakeRegistry();
  registry.Connected(kNode, v1::Hello(), kNow);
  registry.TakeChange(kNode, UnitChange("a.service", "active"), kNow);
  v1::Observe observe;
  observe.set_units(true);
  registry.TakeObserved(kNode, observe, kNow, kNow);
  registry.Disconnected(kNode, kNow);
  EXPECT_FALSE(registry.Find("blue")->nodes.at("node-01").connected);
  registry.Connected(kNode, v1::Hello(), kNow);
  EXPECT_EQ(registry.Find("blue")->nodes.at("node-01").report.units_size(), 0);
  EXPECT_EQ(registry.Find("blue")->nodes.at("node-01").fresh.units, absl::InfinitePast());
}

TEST(Registry, FreshMeansReadAfterTheQuestionWasAsked) {
  Registry registry = MakeRegistry();
  registry.Connected(kNode, v1::Hello(), kNow);
  v1::Observe observe;
  observe.set_http(true);
  registry.TakeObserved(kNode, observe, kNow, kNow + absl::Seconds(3));
  const HostView& host = registry.Find("blue")->nodes.at("node-01");
  EXPECT_EQ(host.fresh.http, kNow);
  EXPECT_EQ(host.fresh.units, absl::InfinitePast());
  // An answer to an older question that comes late takes nothing back.
  registry.TakeObserved(kNode, observe, kNow - absl::Seconds(1), kNow + absl::Seconds(4));
  EXPECT_EQ(host.fresh.http, kNow);
}

TEST(Registry, ALoadBalancerIsSeenByEveryClusterThatNamesIt) {
  Registry registry = MakeRegistry();
  registry.SetDescription(Description("blue"));
  registry.SetDescription(Description("green"));
  registry.Connected(kBalancer, v1::Hello(), kNow);
  v1::HostChange change;
  change.add_lb_servers()->set_backend("web");
  change.mutable_lb_servers(0)->set_server("s1");
  registry.TakeChange(kBalancer, change, kNow);
  EXPECT_EQ(registry.ClustersOf(kBalancer), (std::vector<std::string>{"blue", "green"}));
  for (const char* const cluster : {"blue", "green"}) {
    EXPECT_EQ(registry.Find(cluster)->load_balancers.at("lb-01").report.lb_servers_size(), 1) << cluster;
  }
  v1::ClusterDescription without = Description("green");
  without.clear_load_balancers();
  registry.SetDescription(without);
  EXPECT_EQ(registry.ClustersOf(kBalancer), (std::vector<std::string>{"blue"}));
}

TEST(Registry, ANodeSpeaksForItsOwnHaproxyToo) {
  Registry registry = MakeRegistry();
  v1::ClusterDescription description = Description("blue");
  description.mutable_load_balancers(0)->set_host("node-01");
  registry.SetDescription(description);
  v1::ClusterDescription other = Description("green");
  other.mutable_load_balancers(0)->set_host("node-01");
  registry.SetDescription(other);
  EXPECT_FALSE(registry.Find("blue")->load_balancers.at("node-01").connected);

  v1::Hello hello;
  hello.set_also_load_balancer(true);
  registry.Connected(kNode, hello, kNow);
  EXPECT_FALSE(registry.load_balancers().contains("node-01")) << "it has no agent of its own";
  EXPECT_EQ(registry.WatchFor(kNode).servers_size(), 2);
  v1::HostChange change;
  change.add_lb_servers()->set_backend("web");
  change.mutable_lb_servers(0)->set_server("s1");
  change.set_leases_changed(true);
  change.add_leases()->set_kind("lb-server");
  change.add_leases()->set_kind("evict");
  registry.TakeChange(kNode, change, kNow);
  v1::Observe servers;
  servers.set_lb_servers(true);
  registry.TakeObserved(kNode, servers, kNow, kNow);
  const HostView& balancer = registry.Find("blue")->load_balancers.at("node-01");
  EXPECT_TRUE(balancer.connected);
  EXPECT_EQ(balancer.report.lb_servers_size(), 1);
  EXPECT_EQ(balancer.report.leases_size(), 1) << "the node's own leases are the node's";
  EXPECT_EQ(balancer.fresh.lb_servers, kNow);
  EXPECT_FALSE(registry.Find("green")->load_balancers.at("node-01").connected) << "it is blue's node";
  EXPECT_TRUE(registry.BalancersFor("blue").at("node-01").connected);
  EXPECT_EQ(registry.FindBalancer("green", "node-01"), nullptr);

  registry.Disconnected(kNode, kNow);
  EXPECT_FALSE(registry.Find("blue")->load_balancers.at("node-01").connected);
}

TEST(Registry, ADescriptionSaysWhatToWatch) {
  Registry registry = MakeRegistry();
  EXPECT_EQ(registry.WatchFor(kNode).resources_size(), 0) << "an undescribed cluster's agents look for units only";
  registry.SetDescription(Description("blue"));
  const v1::Watch node = registry.WatchFor(kNode);
  ASSERT_EQ(node.resources_size(), 1);
  EXPECT_EQ(node.resources(0).unit(), "jetty9.service");
  EXPECT_EQ(node.resources(0).ports(0), 8080u);
  EXPECT_EQ(node.resources(0).health_body(), "UP");
  EXPECT_EQ(node.resources(0).health_interval().seconds(), 5) << "no event tells that an application answers errors";
  const v1::Watch balancer = registry.WatchFor(kBalancer);
  ASSERT_EQ(balancer.servers_size(), 2);
  EXPECT_EQ(balancer.servers(0).node(), "node-01");
  EXPECT_EQ(balancer.servers(0).server(), "s1");
  EXPECT_EQ(registry.WatchFor(HostKey{"", "lb-02"}).servers_size(), 0);
}

TEST(Registry, WhatAPlanNamesIsLookedAtMeanwhile) {
  Registry registry = MakeRegistry();
  registry.SetDescription(Description("blue"));
  v1::ClusterDescription planned = Description("blue");
  planned.mutable_resources(0)->set_unit("shop");
  (*planned.mutable_load_balancers(0)->mutable_servers())["node-03"] = "s3";
  EXPECT_TRUE(registry.AskAbout(planned));
  EXPECT_FALSE(registry.AskAbout(planned));
  EXPECT_EQ(registry.WatchFor(kNode).other_units(0), "shop.service");
  const v1::Watch balancer = registry.WatchFor(kBalancer);
  ASSERT_EQ(balancer.servers_size(), 3);
  EXPECT_EQ(balancer.servers(0).node(), "node-01");
  EXPECT_EQ(balancer.servers(2).server(), "s3");
  EXPECT_EQ(balancer.servers(2).node(), "") << "no node's, before it is applied";
  EXPECT_TRUE(registry.ForgetPlannedServers("blue"));
  EXPECT_FALSE(registry.ForgetPlannedServers("blue"));
  EXPECT_EQ(registry.WatchFor(kBalancer).servers_size(), 2);
}

TEST(Registry, WhereSilentUnitsAreRecoveredAgentsAskMoreOften) {
  Registry registry = MakeRegistry();
  v1::ClusterDescription described = Description("blue");
  described.mutable_resources(0)->set_recover(v1::RECOVER_AT_ONCE);
  registry.SetDescription(described);
  EXPECT_EQ(registry.WatchFor(kNode).resources(0).health_interval().seconds(), 5) << "a unit's end is an event";
  described.mutable_resources(0)->set_recover_after_failed_probes(3);
  registry.SetDescription(described);
  EXPECT_EQ(registry.WatchFor(kNode).resources(0).health_interval().seconds(), 3);
}

TEST(Registry, ForgetsAPortAndAResourceThatHaveLeftTheDescription) {
  Registry registry = MakeRegistry();
  v1::ClusterDescription earlier = Description("blue");
  earlier.mutable_resources(0)->add_ports(80);
  earlier.add_resources()->set_name("shop");
  registry.SetDescription(earlier);
  registry.Connected(kNode, v1::Hello(), kNow);
  v1::HostChange change;
  for (const uint32_t port : {8080, 80}) {
    v1::PortFact* const fact = change.add_ports();
    fact->set_resource("jetty");
    fact->set_port(port);
  }
  change.add_http()->set_resource("jetty");
  change.add_http()->set_resource("shop");
  registry.TakeChange(kNode, change, kNow);
  const v1::HostReport& report = registry.Find("blue")->nodes.at("node-01").report;
  ASSERT_EQ(report.ports_size(), 2);
  registry.SetDescription(Description("blue"));
  EXPECT_EQ(report.ports_size(), 1);
  // This change was on its way while the description was stored.
  registry.TakeChange(kNode, change, kNow);
  ASSERT_EQ(report.ports_size(), 1);
  EXPECT_EQ(report.ports(0).port(), 8080u);
  ASSERT_EQ(report.http_size(), 1);
  EXPECT_EQ(report.http(0).resource(), "jetty");
}

}  // namespace
}  // namespace jettyfleet
