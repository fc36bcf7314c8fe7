// Tests when different releases make a cluster unhealthy.
#include "coordinator/verify/served_releases.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

#include "coordinator/verify/readiness.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

TEST(ServedReleasesTest, VersionsMayDifferOnlyAsARolloutHasLeftThem) {
  ClusterView view = HealthyView();
  v1::CibFact* const cib = view.nodes.at("node-02").report.mutable_cib();
  cib->clear_ours();
  const auto finding = [&view] {
    std::vector<v1::VerifyFinding> findings;
    JudgeServedReleases(view, &findings);
    return findings.empty() ? "" : findings.front().detail();
  };
  view.nodes.at("node-01").report.mutable_http(0)->set_version("1");
  EXPECT_EQ(finding(), "");
  view.nodes.at("node-03").report.mutable_http(0)->set_version("0.9");
  EXPECT_THAT(finding(), testing::HasSubstr("1 on node-01, 0.9 on node-03, but no rollout accounts for"));
  v1::ReleaseRuleFact* const rule = cib->add_release_rules();
  rule->set_resource("web-clone");
  rule->add_nodes()->set_node("node-01");
  rule->mutable_nodes(0)->set_release("abc");
  EXPECT_EQ(finding(), "");
  view.reinstalled.insert("node-01");
  EXPECT_THAT(finding(), testing::HasSubstr("node-01 was reinstalled"));
}

TEST(ServedReleasesTest, AnApplyDoesNotWaitForANodeThatHasToCatchUp) {
  ClusterView view = HealthyView();
  view.description.mutable_resources(0)->set_clone_node_max(1);
  Dc(&view)->mutable_instances()->RemoveLast();
  EXPECT_THAT(JudgeReadiness(view.description, view, Noon()).too_few, testing::ElementsAre("web"));
  v1::ReleaseRuleFact* const rule = view.nodes.at("node-02").report.mutable_cib()->add_release_rules();
  rule->set_resource("web-clone");
  rule->add_allowed("abc");
  for (const char* const node : {"node-01", "node-02"}) {
    v1::NodeMark* const mark = rule->add_nodes();
    mark->set_node(node);
    mark->set_release("abc");
  }
  EXPECT_THAT(JudgeReadiness(view.description, view, Noon()).too_few, testing::IsEmpty());
}

}  // namespace
}  // namespace jettyfleet
