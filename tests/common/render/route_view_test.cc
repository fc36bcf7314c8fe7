#include "common/render/fleet_views.h"

#include <gtest/gtest.h>

#include "tests/common/render/golden.h"

namespace jettyfleet {
namespace {

TEST(RouteViewTest, Troubled) {
  ExpectGolden(RenderRoute(ReadMessage<v1::RouteShowResponse>("route_troubled.txtpb"), false), "route_troubled.txt");
}

TEST(RouteViewTest, Nothing) {
  v1::RouteShowResponse response;
  response.set_cluster("blue");
  response.mutable_as_of()->set_seconds(1795435223);
  EXPECT_EQ(RenderRoute(response, false),
            "cluster blue, 2026-11-23 12:00:23Z: unknown whether they agree\n\n  no node is described\n");
}

TEST(RouteViewTest, OfACheckPortOnlyTheNodesSideIsShown) {
  v1::RouteShowResponse response;
  v1::RouteServer* const server = response.add_nodes()->add_servers();
  server->set_load_balancer("node-01");
  server->set_backend("check-port:8079");
  server->set_seen(v1::ANSWER_YES);
  server->mutable_fact()->set_admin_state(v1::LbServerFact::ADMIN_STATE_MAINT);
  server->mutable_fact()->set_check_status("L7OK");
  const std::string shown = RenderRoute(response, false);
  EXPECT_NE(shown.find("not observed  check port 8079  closed"), std::string::npos) << shown;
  EXPECT_EQ(shown.find("L7OK"), std::string::npos) << shown;
}

TEST(RouteViewTest, ProgressIsOneLine) {
  v1::RouteProgress progress;
  progress.mutable_at()->set_seconds(1795435223);
  progress.set_step("lb-01 jetty/node-01: drain");
  progress.set_state(v1::RouteProgress::STATE_FAILED);
  progress.set_detail("no\nanswer");
  EXPECT_EQ(RenderRouteProgress(progress, false), "12:00:23Z  lb-01 jetty/node-01: drain: failed (no?answer)\n");
  EXPECT_NE(RenderRouteProgress(progress, true), RenderRouteProgress(progress, false));
}

}  // namespace
}  // namespace jettyfleet
