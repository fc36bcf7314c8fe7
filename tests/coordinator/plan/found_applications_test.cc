#include "coordinator/plan/found_applications.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "coordinator/plan/describe.h"
#include "tests/coordinator/plan/handmade_cluster.h"

namespace jettyfleet {
namespace {

using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;

class FoundApplicationsTest : public HandmadeCluster {
 protected:
  void Listen(const std::string& unit, uint32_t port, const std::string& address = "::") {
    for (const auto& [node, host] : view_.nodes) {
      v1::ListenerFact* const listener = java_[node][unit + ".service"].add_java_listeners();
      listener->set_address(address);
      listener->set_port(port);
    }
  }

  // Returns "UNIT:HEALTH PORT" of each described resource, or else the error.
  std::vector<std::string> Resources() {
    const absl::StatusOr<DescribeResult> result = Describe("blue", view_, java_);
    if (!result.ok()) return {std::string(result.status().message())};
    result_ = *result;
    std::vector<std::string> resources;
    for (const auto& resource : result->description.resources()) {
      resources.push_back(resource.unit() + ":" + std::to_string(resource.health().port()));
    }
    return resources;
  }

  JavaUnits java_;
  DescribeResult result_;
};

TEST_F(FoundApplicationsTest, PortsAreThoseOfClients) {
  Listen("solr", 7983, "::ffff:127.0.0.1");
  EXPECT_THAT(ServicePorts(java_, "solr"), ElementsAre(7983));
  for (const uint32_t port : {1099, 8983, 41234}) Listen("solr", port);
  java_["node-01"]["solr.service"].add_java_listeners()->set_port(5005);
  EXPECT_THAT(ServicePorts(java_, "solr"), ElementsAre(8983, 1099));
}

TEST_F(FoundApplicationsTest, OtherJvmsAreDescribedOnlyWithoutAJetty) {
  AddClone("search", "solr");
  AddClone("builds", "jenkins")->clear_clone();
  Listen("solr", 8983);
  Listen("jenkins", 8081);
  Listen("logstash", 5044);
  EXPECT_THAT(Resources(), ElementsAre("solr:8983"));
  AddClone("web", "jetty9");
  Listen("jetty9", 80);
  EXPECT_THAT(Resources(), ElementsAre("jetty9:80"));
  EXPECT_THAT(result_.remarks, Contains(HasSubstr("search has a JVM that listens on 8983")));
}

TEST_F(FoundApplicationsTest, AUnitOutsideTheClusterIsDescribedIfItIsTheOnlyOne) {
  Listen("wiremock", 9090);
  Listen("monitor", 9600, "127.0.0.1");
  EXPECT_THAT(Resources(), ElementsAre("wiremock:9090"));
  EXPECT_THAT(result_.remarks, Contains(HasSubstr("wiremock.service runs outside the cluster")));
  Listen("kafka", 9092);
  EXPECT_THAT(Resources(), ElementsAre(HasSubstr("listening JVM outside the cluster: kafka, wiremock")));
}

TEST_F(FoundApplicationsTest, TheReleaseComesFromAnInspection) {
  Listen("app", 9090);
  const struct {
    const char* root;
    const char* file;
    std::vector<std::string> archives;
  } cases[] = {
      {"/opt/app.jar", "", {"/opt/app.jar"}},
      {"/opt/solr", "server/start.jar", {"/opt/solr"}},
      {"/srv/webapps", "shop.war", {"/srv/webapps/shop.war"}},
      {"/srv/webapps", "shop/WEB-INF/lib/a.jar", {}},
      {"/srv/lib/ext", "driver.jar", {}},
      {"/opt/my app.jar", "", {}},
  };
  for (const auto& one : cases) {
    ASSERT_THAT(Resources(), ElementsAre("app:9090"));
    v1::ActionResult answer;
    v1::ResourceInspection* const inspected = answer.mutable_inspection()->add_resources();
    inspected->set_resource("app");
    inspected->mutable_runtime()->set_standalone_jetty(v1::ANSWER_NO);
    inspected->add_archives()->set_root(one.root);
    inspected->mutable_archives(0)->add_files()->set_path(one.file);
    DescribeReleases("node-01", answer, &result_);
    EXPECT_THAT(result_.description.resources(0).identity().archives(), testing::ElementsAreArray(one.archives));
    EXPECT_EQ(testing::Value(result_.remarks.back(), HasSubstr("set identity.archives")), one.archives.empty());
  }
}

}  // namespace
}  // namespace jettyfleet
