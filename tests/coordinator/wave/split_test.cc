#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "coordinator/wave/fleet_run.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;

class Split : public testing::Test {
 protected:
  Split() {
    for (int i = 0; i < 25; ++i) {
      v1::ClusterDescription& cluster = descriptions_.emplace_back();
      cluster.set_cluster(absl::StrCat("c", i / 10, i % 10));
      (*cluster.mutable_labels())["ring"] = i % 10 == 7 ? "early" : "late";
    }
    for (const v1::ClusterDescription& cluster : descriptions_) clusters_.push_back(&cluster);
  }

  std::string Refusal(const std::string& wave, const std::string& before = "1") {
    const auto split = SplitIntoWaves(clusters_, {before, wave});
    return split.ok() ? "" : std::string(split.status().message());
  }

  std::vector<v1::ClusterDescription> descriptions_;
  std::vector<const v1::ClusterDescription*> clusters_;
};

TEST_F(Split, NumbersAndSharesCountTheWavesBefore) {
  const auto split = SplitIntoWaves(clusters_, {"1", "10%", "50%", "100%"});
  ASSERT_TRUE(split.ok()) << split.status();
  EXPECT_THAT(*split, ElementsAre(ElementsAre("c00"), ElementsAre("c01", "c02"), SizeIs(10), SizeIs(12)));
}

TEST_F(Split, LabelsTakeWhoHasThem) {
  const auto split = SplitIntoWaves(clusters_, {"ring=early", "5", "ring=none", "100%"});
  ASSERT_TRUE(split.ok()) << split.status();
  EXPECT_THAT(*split, ElementsAre(ElementsAre("c07", "c17"), ElementsAre("c00", "c01", "c02"), SizeIs(20)));
}

TEST_F(Split, WithoutWavesAllGoTogether) { EXPECT_THAT(*SplitIntoWaves(clusters_, {}), ElementsAre(SizeIs(25))); }

TEST_F(Split, WhatIsNoWaveIsNamed) {
  for (const char* const wave : {"", "0", "-1", "5x", "101%", "%", "1.5", "99999999999", " 3"}) {
    EXPECT_THAT(Refusal(wave), HasSubstr("is not valid; give a number of clusters")) << wave;
  }
  EXPECT_THAT(Refusal("ring=a b"), HasSubstr("ring"));
  EXPECT_THAT(Refusal("10%", "5"), HasSubstr("'10%' is smaller than an earlier one"));
}

}  // namespace
}  // namespace jettyfleet
