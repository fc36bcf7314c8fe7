#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>
#include <string>
#include <vector>

#include "coordinator/check/judge.h"
#include "tests/coordinator/check/healthy.h"

namespace jettyfleet {
namespace {

class SharingTest : public testing::Test {
 protected:
  v1::Answer ResultOf(const std::string& id) const {
    return FindBy(JudgeChecks(cluster_.Input()), &v1::Finding::id, id)->passed();
  }

  // Gives every node a deployed directory that gets no marker. `place` may change how a node has it.
  void AddStaticDirectory(bool is_described, const std::function<void(const std::string&, v1::PathFact*)>& place) {
    for (const auto& [node, host] : cluster_.hosts) {
      v1::ResourceInspection& inspected = cluster_.inspected(node);
      v1::PathFact* const fact = is_described ? inspected.add_paths() : inspected.add_release_directories();
      fact->set_path(kPictures);
      fact->set_exists(v1::ANSWER_YES);
      fact->set_exempt_from_marker(true);
      fact->set_fs_type("nfs4");
      fact->set_mount_source("files:/export");
      fact->set_mount_point("/mnt");
      fact->set_mount_root("/");
      place(node, fact);
    }
  }

  // node-01 puts its marker into WEB-INF, where the agents of the other nodes do not look. It sees theirs if `seen`.
  void MixVersions(v1::Answer seen) {
    cluster_.path("node-01").set_marked_in_web_inf(true);
    for (auto& [node, host] : cluster_.hosts) {
      for (v1::MarkerSighting& sighting : *host.sightings) {
        sighting.set_covers_web_inf(node == "node-01");
        sighting.set_seen(sighting.marker().ends_with("node-01") ? v1::ANSWER_NO : seen);
      }
    }
  }

  std::string Unknown(const std::vector<std::string>& targets) {
    return WhySharingIsUnknown(cluster_.Input(), cluster_.described(), targets);
  }

  static constexpr char kPictures[] = "/mnt/pictures";
  HealthyCluster cluster_;
};

TEST_F(SharingTest, AStaticDirectoryThatNothingNamesIsCheckedByItsMount) {
  const struct {
    const char* name;
    std::function<void(const std::string&, v1::PathFact*)> place;
    v1::Answer expected;
  } cases[] = {
      {"one export", [](auto&, auto*) {}, v1::ANSWER_NO},
      {"an export each", [](auto& node, auto* fact) { fact->set_mount_source("files:/" + node); }, v1::ANSWER_YES},
      {"a directory each", [](auto& node, auto* fact) { fact->set_path("/mnt/" + node); }, v1::ANSWER_YES},
      {"read-only", [](auto&, auto* fact) { fact->set_mount_options("ro,relatime"); }, v1::ANSWER_YES},
      {"local", [](auto&, auto* fact) { fact->set_fs_type("xfs"); }, v1::ANSWER_YES},
      {"unknown type", [](auto&, auto* fact) { fact->set_fs_type("fuse.rclone"); }, v1::ANSWER_UNSPECIFIED},
  };
  for (const auto& one : cases) {
    cluster_ = HealthyCluster();
    AddStaticDirectory(/*is_described=*/false, one.place);
    EXPECT_EQ(ResultOf("paths.proven"), one.expected) << one.name;
    cluster_.described().mutable_paths()->add_shared("/mnt");
    EXPECT_EQ(ResultOf("paths.proven"), v1::ANSWER_YES) << one.name;
  }
}

TEST_F(SharingTest, NoReleaseGoesIntoASharedStaticDirectoryThatNothingNames) {
  AddStaticDirectory(/*is_described=*/false, [](auto&, auto*) {});
  EXPECT_THAT(SharedDirectory(cluster_.Input(), cluster_.described(), {kPictures}), testing::HasSubstr(kPictures));
}

TEST_F(SharingTest, ASharedPathWithoutAMarkerIsUnknownOnDifferentExports) {
  cluster_.described().mutable_paths()->add_shared(kPictures);
  AddStaticDirectory(/*is_described=*/true, [](auto&, auto*) {});
  EXPECT_EQ(ResultOf("paths.shared"), v1::ANSWER_YES);
  cluster_.inspected("node-02").mutable_paths(1)->set_mount_source("files:/other");
  EXPECT_EQ(ResultOf("paths.shared"), v1::ANSWER_UNSPECIFIED);
}

TEST_F(SharingTest, AMarkerThatWasNeverCreatedIsNotMissing) {
  cluster_.described().mutable_paths()->add_shared("/srv/data");
  for (auto& [node, host] : cluster_.hosts) {
    for (v1::MarkerSighting& sighting : *host.sightings) {
      sighting.set_seen(sighting.marker().ends_with("node-03") ? v1::ANSWER_NO : v1::ANSWER_YES);
    }
  }
  EXPECT_EQ(ResultOf("paths.shared"), v1::ANSWER_NO);
  cluster_.path("node-03").set_marked(false);
  EXPECT_EQ(ResultOf("paths.shared"), v1::ANSWER_UNSPECIFIED);
}

TEST_F(SharingTest, ANewerAgentAnswersForOneThatDoesNotLookInWebInf) {
  MixVersions(v1::ANSWER_NO);
  EXPECT_EQ(ResultOf("paths.proven"), v1::ANSWER_YES);
  EXPECT_EQ(Unknown({"/srv/data"}), "");

  MixVersions(v1::ANSWER_YES);
  EXPECT_EQ(ResultOf("paths.proven"), v1::ANSWER_NO);
  cluster_.described().mutable_paths()->add_shared("/srv/data");
  EXPECT_EQ(ResultOf("paths.shared"), v1::ANSWER_YES);
}

TEST_F(SharingTest, AnAgentThatDoesNotLookInWebInfProvesNothingAlone) {
  MixVersions(v1::ANSWER_NO);
  cluster_.hosts.at("node-01").sightings->clear();
  EXPECT_EQ(ResultOf("paths.proven"), v1::ANSWER_UNSPECIFIED);
  EXPECT_THAT(Unknown({"/srv/data"}), testing::HasSubstr("WEB-INF"));
}

TEST_F(SharingTest, AnOperationDoesNotWaitForWhatCannotAffectIt) {
  const std::vector<std::string> targets = {"/srv/data/app.war"};
  const struct {
    const char* name;
    std::function<void(HealthyCluster&)> change;
  } cases[] = {
      {"a node is off",
       [](HealthyCluster& c) {
         c.dc().mutable_nodes(2)->set_online(false);
         c.dc().mutable_instances()->RemoveLast();
         c.hosts.erase("node-03");
       }},
      {"a spare node has no agent",
       [](HealthyCluster& c) {
         c.dc().mutable_instances()->RemoveLast();
         c.node("node-03").connected = false;
         c.hosts.erase("node-03");
       }},
      {"a person has taken a node out",
       [](HealthyCluster& c) {
         c.view.hosts_out["node-03"];
         c.inspected("node-03").mutable_unit()->set_error("no answer");
       }},
      {"the log directory has no marker",
       [](HealthyCluster& c) { c.inspected("node-03").add_paths()->set_path("/srv/logs"); }},
      {"the agents are older, and no application writes anywhere",
       [](HealthyCluster& c) {
         for (auto& [node, host] : c.hosts) {
           c.inspected(node).clear_paths();
           host.sightings = absl::FailedPreconditionError("no other node wrote a marker file");
         }
       }},
  };
  for (const auto& one : cases) {
    cluster_ = HealthyCluster();
    one.change(cluster_);
    EXPECT_EQ(Unknown(targets), "") << one.name;
  }
  cluster_ = HealthyCluster();
  cluster_.inspected("node-03").mutable_unit()->set_error("no answer");
  EXPECT_NE(Unknown(targets), "");
  EXPECT_EQ(Unknown({}), "") << "a drill needs no own directories where sessions are kept in memory";
}

}  // namespace
}  // namespace jettyfleet
