#include "coordinator/fleet/server_owner.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "tests/coordinator/fleet/editable_view.h"
#include "tests/coordinator/route/routed_view.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

// Cluster "c" is stored, and "copy" is about to be described with the same servers and addresses of its own.
class ServerOwnerTest : public testing::Test {
 protected:
  ServerOwnerTest() {
    registry_.Expect("c");
    registry_.Expect("copy");
    *Editable(registry_.Find("c")) = RoutedView();
    copy_.set_cluster("copy");
    for (auto& [node, address] : *copy_.mutable_addresses()) address.replace(0, 2, "11");
  }

  std::string Problem(const v1::ClusterDescription& description) const {
    return std::string(CheckOwnsServers(registry_, description).message());
  }

  Registry registry_{"uuid", 1, "ops-01"};
  v1::ClusterDescription copy_ = RoutedView().description;
};

TEST_F(ServerOwnerTest, AServerOfAnotherDescriptionIsRefused) {
  EXPECT_THAT(Problem(copy_), HasSubstr("is in the description of cluster c;"));
  registry_.set_hides_names(true);
  EXPECT_THAT(Problem(copy_), HasSubstr("is in the description of another cluster;"));
  EXPECT_EQ(Problem(registry_.Find("c")->description), "");
}

TEST_F(ServerOwnerTest, TwoClustersMayHaveDifferentServersOfOneBackend) {
  for (v1::LoadBalancerDescription& balancer : *copy_.mutable_load_balancers()) {
    for (auto& [node, server] : *balancer.mutable_servers()) server += "-copy";
  }
  EXPECT_EQ(Problem(copy_), "");
}

TEST_F(ServerOwnerTest, NodesOfOneNameInTwoClustersAreTwoLoadBalancers) {
  for (const char* const cluster : {"c", "copy"}) {
    for (const char* const host : {"lb-01", "lb-02"})
      Editable(registry_.Find(cluster))->nodes[host].also_balancer = true;
  }
  EXPECT_EQ(Problem(copy_), "");
}

TEST_F(ServerOwnerTest, OfTwoStoredDescriptionsTheOneThatItLeadsToKeepsIt) {
  *Editable(registry_.Find("copy")) = RoutedView();
  Editable(registry_.Find("copy"))->description = copy_;
  EXPECT_NE(Problem(copy_), "");
  EXPECT_EQ(Problem(registry_.Find("c")->description), "");
}

}  // namespace
}  // namespace jettyfleet
