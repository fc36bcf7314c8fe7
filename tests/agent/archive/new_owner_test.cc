// Going back after `chown -R` has given the kept releases to another user.
#include "tests/agent/archive/node_fixture.h"

namespace jettyfleet {
namespace {

namespace fs = std::filesystem;

class NewOwnerTest : public testing::Test, public TestNode {
 protected:
  void SetUp() override {
    if (!kIsRealRoot) GTEST_SKIP() << "only root may give files away";
  }

  // The coordinator has none of the earlier releases either.
  void GiveKeptReleasesAway() {
    ASSERT_EQ(chown(At("kept").c_str(), 1234, 1234), 0);
    for (const std::string& path : Below(At("kept"))) ASSERT_EQ(lchown(At("kept/" + path).c_str(), 1234, 1234), 0);
    store_.clear();
  }
  std::string KeptFile(const std::string& name) const {
    for (const std::string& path : Below(At("kept"))) {
      if (path.ends_with(name)) return At("kept/" + path);
    }
    return "";
  }
  void UseWar() {
    target_ = At("opt/app.war");
    kind_ = v1::RELEASE_KIND_FILE;
    WriteBytes(target_, "one");
  }
};

TEST_F(NewOwnerTest, AWarIsRestoredEvenAfterASecondChange) {
  UseWar();
  const std::string first = Deploy("two");
  GiveKeptReleasesAway();
  Deploy("three");
  GiveKeptReleasesAway();
  EXPECT_THAT(RollBack(first), Succeeds());
  EXPECT_EQ(ReadBytes(target_), "one");
}

TEST_F(NewOwnerTest, AWarThatTheNewOwnerHasChangedIsNotUsed) {
  UseWar();
  const std::string first = Deploy("two");
  GiveKeptReleasesAway();
  WriteBytes(KeptFile(first + ".war"), "bad");
  EXPECT_THAT(RollBack(first), IsRefusedNaming("is no longer stored"));
  EXPECT_EQ(ReadBytes(target_), "two");
}

TEST_F(NewOwnerTest, TheSitesOwnTreeIsRestored) {
  const std::string first = Deploy(TreeVersion("2"));
  GiveKeptReleasesAway();
  EXPECT_THAT(RollBack(first), Succeeds());
  EXPECT_EQ(Deployed(), At("opt/app-1"));
}

TEST_F(NewOwnerTest, ARecordThatNamesAnotherTreeIsNotBelieved) {
  const std::string first = Deploy(TreeVersion("2"));
  GiveKeptReleasesAway();
  Write(At("opt/other/version"), "bad");
  WriteBytes(KeptFile(first + ".link"), "0\n" + At("opt/other") + "\nother\n0\n");
  EXPECT_THAT(RollBack(first), IsRefusedNaming("is no longer stored"));
}

TEST_F(NewOwnerTest, AJarBehindALinkIsRestored) {
  target_ = At("opt/app.jar");
  kind_ = v1::RELEASE_KIND_FILE;
  WriteBytes(At("opt/app-1.jar"), "one");
  Relink("app-1.jar");
  const std::string first = Deploy("two");
  GiveKeptReleasesAway();
  EXPECT_THAT(RollBack(first), Succeeds());
  EXPECT_EQ(fs::read_symlink(target_).string(), "app-1.jar");
}

}  // namespace
}  // namespace jettyfleet
