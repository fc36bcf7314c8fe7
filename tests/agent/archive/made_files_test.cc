#include <gtest/gtest.h>

#include "agent/archive/archive_acts.h"

namespace jettyfleet {
namespace {

TEST(MadeFilesTest, AFolderIsKnownByTheArchive) {
  // As Jetty 9.4.57 has named them.
  EXPECT_TRUE(IsMadeOf("jetty-127_0_0_1-18089-counter_war-_counter-any-", "counter.war"));
  EXPECT_TRUE(IsMadeOf("jetty-127_0_0_1-18089-portal-1_0_war-_portal-1_0-any-", "portal-1.0.war"));
  EXPECT_FALSE(IsMadeOf("jetty-127_0_0_1-18089-portal-1_0_war-_portal-1_0-any-", "counter.war"));
  EXPECT_FALSE(IsMadeOf("uploads-counter.war-", "counter.war"));
}

TEST(MadeFilesTest, OnlyTheWholeNameCounts) {
  for (const char* const other : {"shop", "admin.war", "shop.war", "shop-admin"}) {
    EXPECT_FALSE(IsMadeOf("jetty-0_0_0_0-8080-shop-admin_war-_shop-admin-any-", other)) << other;
  }
  EXPECT_FALSE(IsMadeOf("jetty-0_0_0_0-8080-shop-2-admin_war-_shop-2-admin-any-", "admin.war"));
  EXPECT_FALSE(IsMadeOf("jetty-0_0_0_0-8080-portal_war-_shop-any-", "shop")) << "that is the context's path";
  EXPECT_TRUE(IsMadeOf("jetty-0_0_0_0-8080-shop-_-any-", "shop"));
  EXPECT_TRUE(IsMadeOf("jetty-node-01-web-8080-ROOT_war-_-any-", "ROOT.war"));
}

}  // namespace
}  // namespace jettyfleet
