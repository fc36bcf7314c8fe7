#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "coordinator/rolling/model/archive_place.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;

// Three applications, of which shop has had the archive "shop".
class ArchiveOwnerTest : public testing::Test {
 protected:
  ArchiveOwnerTest() {
    description_.set_cluster("apps");
    for (const char* const name : {"jetty", "shop", "blog"}) description_.add_resources()->set_name(name);
    Had("shop", v1::OPERATION_STATE_PASSED);
  }
  void Had(const std::string& resource, v1::OperationState state) {
    v1::OperationReport& rollout = *rollouts_.add_operations();
    rollout.set_state(state);
    rollout.mutable_spec()->set_resource(resource);
    rollout.mutable_spec()->mutable_rollout()->set_name("shop");
  }
  absl::Status Choose(const std::string& resource, const std::string& target = "") {
    spec_.set_resource(resource);
    spec_.mutable_rollout()->set_name("shop");
    spec_.mutable_rollout()->set_target(target);
    return ChooseResource(description_, rollouts_, &spec_);
  }

  v1::ClusterDescription description_;
  v1::ListOperationsResponse rollouts_;
  v1::DrillSpec spec_;
};

TEST_F(ArchiveOwnerTest, ItIsRefusedForAnotherApplicationUnlessItsPathIsNamed) {
  const absl::Status refused = Choose("blog");
  EXPECT_EQ(refused.code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(std::string(refused.message()), HasSubstr("archive shop belongs to resource shop of cluster apps"));
  EXPECT_TRUE(Choose("blog", "/srv/blog.war").ok());
  EXPECT_TRUE(Choose("shop").ok());
}

TEST_F(ArchiveOwnerTest, TheApplicationThatHasItNeedsNoName) {
  EXPECT_TRUE(Choose("").ok());
  EXPECT_EQ(spec_.resource(), "shop");
  Had("blog", v1::OPERATION_STATE_PASSED);
  EXPECT_TRUE(Choose("").ok());
  EXPECT_EQ(spec_.resource(), "");
}

TEST_F(ArchiveOwnerTest, WhatFailedOrIsNotDescribedOwnsNothing) {
  rollouts_.clear_operations();
  Had("shop", v1::OPERATION_STATE_FAILED);
  Had("former", v1::OPERATION_STATE_PASSED);
  EXPECT_TRUE(Choose("blog").ok());
}

}  // namespace
}  // namespace jettyfleet
