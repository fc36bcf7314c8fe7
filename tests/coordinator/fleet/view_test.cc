#include "coordinator/fleet/view.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/time/clock.h"
#include "coordinator/fleet/facts.h"

namespace jettyfleet {
namespace {

void Claim(ClusterView* view, const std::string& node, const std::string& dc, bool quorum) {
  HostView& host = view->nodes[node];
  host.host = node;
  host.connected = true;
  v1::ClusterFact* fact = host.report.mutable_cluster();
  fact->set_connected(v1::ANSWER_YES);
  fact->set_dc_present(v1::ANSWER_YES);
  fact->set_dc(dc);
  fact->set_dc_with_quorum(quorum ? v1::ANSWER_YES : v1::ANSWER_NO);
  fact->mutable_quorum()->set_quorate(quorum ? v1::ANSWER_YES : v1::ANSWER_NO);
}

TEST(QuorateDc, IsTheOneThatAllWithQuorumName) {
  ClusterView view;
  EXPECT_EQ(QuorateDc(view), "");
  Claim(&view, "a", "b", true);
  EXPECT_EQ(QuorateDc(view), "") << "the DC itself has not been heard";
  Claim(&view, "b", "b", true);
  EXPECT_EQ(QuorateDc(view), "b");
}

TEST(QuorateDc, IsNotTheMinoritys) {
  ClusterView view;
  Claim(&view, "a", "b", true);
  Claim(&view, "b", "b", true);
  Claim(&view, "c", "c", false);
  EXPECT_EQ(QuorateDc(view), "b");
}

TEST(QuorateDc, IsNobodyWhileTwoAreNamedWithQuorum) {
  ClusterView view;
  Claim(&view, "a", "a", true);
  Claim(&view, "b", "b", true);
  EXPECT_EQ(QuorateDc(view), "");
}

TEST(QuorateDc, NeedsBothSourcesOfQuorum) {
  ClusterView view;
  Claim(&view, "a", "a", true);
  view.nodes["a"].report.mutable_cluster()->mutable_quorum()->set_quorate(v1::ANSWER_UNSPECIFIED);
  EXPECT_EQ(QuorateDc(view), "");
  Claim(&view, "a", "a", true);
  view.nodes["a"].report.mutable_cluster()->set_dc_with_quorum(v1::ANSWER_UNSPECIFIED);
  EXPECT_EQ(QuorateDc(view), "");
}

TEST(QuorateDc, DoesNotBelieveWhoIsNotConnected) {
  ClusterView view;
  Claim(&view, "a", "b", true);
  Claim(&view, "b", "b", true);
  view.nodes["b"].connected = false;
  EXPECT_EQ(QuorateDc(view), "");
}

TEST(HasQuorum, IsWhatNodesSayThatAreHeard) {
  const auto quorum = [](const ClusterView& view) { return HasQuorum(view, absl::InfinitePast()); };
  ClusterView view;
  EXPECT_EQ(quorum(view), v1::ANSWER_UNSPECIFIED);
  Claim(&view, "a", "b", true);
  Claim(&view, "b", "b", true);
  view.nodes["b"].connected = false;
  EXPECT_EQ(quorum(view), v1::ANSWER_YES) << "of the DC itself nothing is heard";
  EXPECT_THAT(QuorumWithoutDc(view, absl::InfinitePast()),
              testing::StartsWith("the connected nodes have quorum, but no DC with quorum can be reached"));
  EXPECT_EQ(HasQuorum(view, absl::Now()), v1::ANSWER_UNSPECIFIED) << "heard too long ago";
  view.nodes["a"].report.mutable_cluster()->Clear();
  view.nodes["a"].report.mutable_cluster()->set_error("crm_mon: half an answer");
  EXPECT_EQ(quorum(view), v1::ANSWER_UNSPECIFIED);
  EXPECT_THAT(DcClaims(view), testing::HasSubstr("a cannot tell which node is DC: crm_mon: half an answer"));
  Claim(&view, "a", "a", false);
  EXPECT_EQ(quorum(view), v1::ANSWER_NO);
}

TEST(HasQuorum, IsNotLostWhereTheClusterDoesNotRunUnlessThatIsEverywhere) {
  ClusterView view;
  for (const char* node : {"a", "b"}) {
    view.nodes[node].connected = true;
    view.nodes[node].report.mutable_cluster()->set_connected(v1::ANSWER_NO);
  }
  EXPECT_EQ(HasQuorum(view, absl::InfinitePast()), v1::ANSWER_NO);
  view.nodes["b"].connected = false;
  EXPECT_EQ(HasQuorum(view, absl::InfinitePast()), v1::ANSWER_UNSPECIFIED);
}

TEST(DisabledProblem, NamesWhatTheClusterCallsIt) {
  ClusterView view;
  Claim(&view, "a", "a", true);
  v1::ResourceDescription* const described = view.description.add_resources();
  described->set_name("shop");
  described->set_unit("jetty9");
  v1::InstanceFact* const instance = view.nodes["a"].report.mutable_cluster()->add_instances();
  instance->set_resource("web:0");
  instance->set_agent("systemd:jetty9");
  EXPECT_EQ(DisabledProblem(view, "shop"), "");
  instance->set_disabled(true);
  EXPECT_THAT(DisabledProblem(view, "shop"), testing::StartsWith("web was disabled"));
  instance->set_clone("web-clone");
  EXPECT_THAT(DisabledProblem(view, "shop"), testing::StartsWith("web-clone was disabled"));
}

TEST(FailuresOf, FindsThoseOfNumberedInstances) {
  v1::ResourceDescription resource;
  resource.set_unit("jetty9");
  v1::ClusterFact fact;
  v1::InstanceFact* const instance = fact.add_instances();
  instance->set_resource("web:0");
  instance->set_agent("systemd:jetty9");
  for (const char* const failed : {"web:0", "database", "web"}) {
    v1::FailureFact* const failure = fact.add_failures();
    failure->set_resource(failed);
    failure->set_node("a");
  }
  EXPECT_THAT(FailuresOf(fact, resource, "a"), testing::ElementsAre(&fact.failures(0), &fact.failures(2)));
  EXPECT_THAT(FailuresOf(fact, resource, "b"), testing::IsEmpty());
}

}  // namespace
}  // namespace jettyfleet
