#include "common/archive/release_version.h"

#include <gtest/gtest.h>

namespace jettyfleet {
namespace {

TEST(ReleaseVersionTest, ADigestCanBeTakenOffAgain) {
  EXPECT_EQ(WithDigest("1.5-SNAPSHOT", "0123abcd99"), "1.5-SNAPSHOT+0123abcd");
  for (const char* const version : {"", "1.5-SNAPSHOT", "1.0+7"})
    EXPECT_EQ(WithoutDigest(WithDigest(version, "0123abcd99")), version);
  for (const char* const version : {"1.0", "1.0+7", "1.0+0123abcg", "build", "0123abcd"})
    EXPECT_EQ(WithoutDigest(version), version);
}

TEST(ReleaseVersionTest, AnApplicationNeedNotReportTheDigestOrTheV) {
  EXPECT_TRUE(IsSameVersion("1.5-SNAPSHOT", "1.5-SNAPSHOT+0123abcd"));
  EXPECT_TRUE(IsSameVersion("v1.4.2+0123abcd", "1.4.2"));
  EXPECT_FALSE(IsSameVersion("1.5+0123abcd", "1.5+fedcba98"));
  EXPECT_FALSE(IsSameVersion("1.4", "1.5+0123abcd"));
  EXPECT_FALSE(IsSameVersion("", "build+0123abcd"));
}

}  // namespace
}  // namespace jettyfleet
