#include "coordinator/server/rolling/node_versions.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "coordinator/fleet/facts.h"
#include "coordinator/rolling/rollout/releases.h"
#include "tests/coordinator/rolling/healthy_view.h"

namespace jettyfleet {
namespace {

TEST(NodeVersionsTest, NamesWhatTheHealthPageShowsOrElseWhatWasDeployed) {
  ClusterView view = HealthyView();
  const v1::ResourceDescription& resource = view.description.resources(0);
  v1::DrillSpec spec;
  spec.set_resource(resource.name());
  spec.mutable_rollout()->set_target("/srv/shop.war");
  spec.mutable_rollout()->set_version("3");
  spec.mutable_rollout()->set_sha256("new");
  v1::ReleaseRuleFact* const rule = view.nodes["node-02"].report.mutable_cib()->add_release_rules();
  rule->set_mark(MarkOf(view.description, resource.name(), "/srv/shop.war"));
  rule->set_resource(CloneOf(*Dc(&view), resource));
  v1::ClusterStatus status;
  *status.mutable_description() = view.description;
  for (const auto& [node, digest] : {std::pair("node-01", "old"), {"node-02", "new"}, {"node-03", "foreign"}}) {
    v1::NodeMark* const mark = rule->add_nodes();
    mark->set_node(node);
    mark->set_release(digest);
    status.add_nodes()->set_host(node);
  }
  v1::ArchiveIndex index;
  index.add_entries()->set_sha256("old");
  index.mutable_entries(0)->set_version("1");
  NodeVersions versions(index);

  view.nodes["node-03"].report.mutable_http(0)->set_version("2");
  EXPECT_THAT(versions.ChangeOf(view, spec).before(), testing::ElementsAre("1", "2"));

  versions.AddRelease(spec.rollout());
  versions.FillDeployedVersions(view, &status);
  EXPECT_EQ(status.nodes(0).deployed_versions().at(resource.name()), "1");
  EXPECT_EQ(status.nodes(1).deployed_versions().at(resource.name()), "3");
  EXPECT_TRUE(status.nodes(2).deployed_versions().empty());
}

std::string NameWhileServingVersionOne(bool is_configuration) {
  ClusterView view = HealthyView();
  view.nodes["node-01"].report.mutable_http(0)->set_version("1");
  v1::ReleaseRuleFact* const rule = view.nodes["node-02"].report.mutable_cib()->add_release_rules();
  rule->set_resource(CloneOf(*Dc(&view), view.description.resources(0)));
  rule->add_nodes()->set_node("node-01");
  rule->mutable_nodes(0)->set_release("digest");
  v1::ArchiveIndex index;
  v1::ArchiveEntry* const entry = index.add_entries();
  entry->set_sha256("digest");
  entry->set_name("shop");
  entry->set_version("2");
  entry->set_configuration(is_configuration);
  v1::DrillSpec rollback;
  rollback.set_resource(view.description.resources(0).name());
  rollback.add_nodes("node-01");
  v1::RollbackRolloutResponse response;
  NodeVersions(index).DescribeRollback(view, rollback, &response);
  return response.changes(0).from();
}

TEST(NodeVersionsTest, AConfigurationsVersionDoesNotContradictTheHealthPage) {
  EXPECT_EQ(NameWhileServingVersionOne(/*is_configuration=*/true), "version 1 with configuration shop 2");
  EXPECT_EQ(NameWhileServingVersionOne(/*is_configuration=*/false), "shop 2 (serving 1)");
}

}  // namespace
}  // namespace jettyfleet
