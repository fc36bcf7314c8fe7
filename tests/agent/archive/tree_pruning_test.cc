// Removing old trees, and living with a full disk.
#include <sys/wait.h>

#include "tests/agent/archive/node_fixture.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::UnorderedElementsAre;
namespace fs = std::filesystem;

class TreePruningTest : public testing::Test, public TestNode {
 protected:
  // Deploys two more versions, so that the deployed tree is due for removal, and returns the remarks of that removal.
  std::string RetireDeployedTree() {
    Deploy(TreeVersion("newer"));
    keep_ = 0;
    return RemarksOfDeploying("newest");
  }

  std::string RemarksOfDeploying(const std::string& version) {
    const v1::ActionResult staged = Stage(TreeVersion(version));
    EXPECT_THAT(staged, Succeeds());
    const v1::ActionResult switched = Switch(Sha256Of(TreeVersion(version)));
    EXPECT_THAT(switched, Succeeds());
    return RemarksOf(staged) + RemarksOf(switched);
  }

  // Leaves what version 896db05b stored: the four lines of each .link file, and no record of the content.
  void ForgetRecords() const {
    for (const std::string& path : Below(At("kept"))) {
      if (path.ends_with(".tree") || path.ends_with(".staged")) fs::remove(At("kept/" + path));
    }
  }

  // gzip would store the time, so that each call would return another archive.
  static std::string Large(int version) {
    return Pack("a.tar.xz", {{"version", absl::StrCat(version)}, {"lib/large.jar", std::string(3 << 20, 'x')}});
  }
};

TEST_F(TreePruningTest, AMarkerOfACheckDoesNotKeepATree) {
  Deploy(TreeVersion("2"));
  Write(target_ + "/jettyfleet-marker-6ee9e888d7e2b101-node-02", "# It may be removed.");
  EXPECT_EQ(RetireDeployedTree(), "");
  EXPECT_FALSE(fs::exists(TreeOf(TreeVersion("2"))));
}

TEST_F(TreePruningTest, RemovesOnlyItsOwnOldTrees) {
  for (const char* const version : {"2", "3", "4", "5"}) Deploy(TreeVersion(version));
  fs::rename(TreeOf(TreeVersion("3")), At("moved"));
  fs::create_directory(TreeOf(TreeVersion("3")));
  keep_ = 0;
  EXPECT_EQ(RemarksOfDeploying("6"), "");
  EXPECT_THAT(InOpt(), UnorderedElementsAre(target_, At("opt/app-1"), TreeOf(TreeVersion("3")),
                                            TreeOf(TreeVersion("5")), TreeOf(TreeVersion("6"))));
}

TEST_F(TreePruningTest, ATreeThatHasServedIsRemovedByTheSwitchToANewRelease) {
  Deploy(TreeVersion("2"));
  Deploy(TreeVersion("3"));
  Deploy(TreeVersion("4"));
  keep_ = 1;
  ASSERT_THAT(Stage(TreeVersion("5")), Succeeds());
  EXPECT_EQ(ReadBytes(TreeOf(TreeVersion("2")) + "/lib/app.jar"), "code 2");
  ASSERT_THAT(RollBack(Sha256Of(TreeVersion("3"))), Succeeds());
  EXPECT_EQ(ReadBytes(TreeOf(TreeVersion("2")) + "/lib/app.jar"), "code 2") << "a rollback has no time for that";
  ASSERT_THAT(Switch(Sha256Of(TreeVersion("5"))), Succeeds());
  EXPECT_FALSE(fs::exists(TreeOf(TreeVersion("2"))));
}

TEST_F(TreePruningTest, ATreeStaysWhileALinkLeadsThroughIt) {
  Deploy(TreeVersion("2"));
  const std::string tree = Deployed();
  Write(At("srv/volume/orders.db"), "orders");
  fs::create_symlink(At("srv/volume"), tree + "/data");
  Deploy(TreeVersion("3"));
  fs::create_directories(target_ + "/a/b/c");
  fs::create_symlink(tree + "/data", target_ + "/a/b/c/data");
  EXPECT_THAT(RetireDeployedTree(), HasSubstr("used by the link " + target_ + "/a/b/c/data"));
  EXPECT_EQ(ReadBytes(target_ + "/a/b/c/data/orders.db"), "orders");
}

TEST_F(TreePruningTest, WhatTheSiteWroteStaysAndIsReportedUntilItIsRemoved) {
  Deploy(TreeVersion("2"));
  const std::string tree = Deployed();
  Write(tree + "/logs/audit.log", "1234");
  // The edit has the size and the time of the original.
  const auto time = fs::last_write_time(tree + "/conf/app.ini");
  AwaitNextTick();
  WriteBytes(tree + "/conf/app.ini", "changed");
  fs::last_write_time(tree + "/conf/app.ini", time);
  EXPECT_THAT(RetireDeployedTree(), AllOf(HasSubstr("(11 B, such as conf/app.ini)"), HasSubstr("rm -r " + tree)));
  EXPECT_THAT(Below(tree), UnorderedElementsAre("logs", "logs/audit.log", "conf", "conf/app.ini"));
  EXPECT_THAT(RemarksOf(Stage(TreeVersion("6"))), HasSubstr(tree));
  fs::remove_all(tree);
  EXPECT_EQ(RemarksOf(Stage(TreeVersion("7"))), "");
}

TEST_F(TreePruningTest, NeverCrossesAMountAndNorDoesThePrintedCommand) {
  if (!kIsRealRoot) GTEST_SKIP() << "only root may run the printed umount";
  if (!HasOwnMounts()) GTEST_SKIP() << "no mount namespace";
  Deploy(TreeVersion("2", {{"documents/README", "x"}}));
  const std::string tree = Deployed();
  // The mounted directory has a file with the path and the content of one of the release.
  fs::copy(tree + "/documents", At("srv/documents"));
  Bind(At("srv/documents"), tree + "/documents");
  const std::string remarks = RetireDeployedTree();
  EXPECT_EQ(ReadBytes(At("srv/documents/README")), "x");
  EXPECT_FALSE(fs::exists(tree + "/lib"));
  ASSERT_EQ(std::system(remarks.substr(remarks.find("umount ")).c_str()), 0);
  EXPECT_FALSE(fs::exists(tree));
  EXPECT_EQ(ReadBytes(At("srv/documents/README")), "x");
}

TEST_F(TreePruningTest, ATreeStaysWhileALinkAProcessOrAMountUsesIt) {
  Deploy(TreeVersion("2"));
  const std::string tree = Deployed();
  fs::create_directory(At("opt/other"));
  fs::create_symlink(tree + "/lib", At("opt/other/lib"));
  EXPECT_THAT(RetireDeployedTree(), HasSubstr(At("opt/other/lib")));
  fs::remove(At("opt/other/lib"));

  UniqueFd jar(open((tree + "/lib/app.jar").c_str(), O_RDONLY));
  const pid_t application = fork();
  if (application == 0) pause();
  jar = UniqueFd();
  EXPECT_THAT(RemarksOfDeploying("5"), HasSubstr(absl::StrCat("process ", application)));
  kill(application, SIGKILL);
  waitpid(application, nullptr, 0);

  if (HasOwnMounts()) {
    Bind(tree + "/lib", At("srv"));
    EXPECT_THAT(RemarksOfDeploying("6"), HasSubstr("the mount at " + At("srv")));
    ASSERT_EQ(umount(At("srv").c_str()), 0);
  }
  EXPECT_EQ(ReadBytes(tree + "/lib/app.jar"), "code 2");
  EXPECT_EQ(RemarksOfDeploying("7"), "");
  EXPECT_FALSE(fs::exists(tree));
}

TEST_F(TreePruningTest, ATreeOfAnEarlierVersionGetsARecordFromItsArchiveOrIsTheSites) {
  for (const char* const version : {"2", "3", "4"}) Deploy(TreeVersion(version));
  ForgetRecords();
  store_.erase(Sha256Of(TreeVersion("2")));
  Unpacked("opt/app/conf/app.ini", "changed");
  keep_ = 0;
  const std::string remarks = RemarksOfDeploying("5");
  EXPECT_THAT(remarks, AllOf(HasSubstr("rm -r " + TreeOf(TreeVersion("2"))), HasSubstr("conf/app.ini")));
  EXPECT_EQ(ReadBytes(TreeOf(TreeVersion("2")) + "/lib/app.jar"), "code 2");
  EXPECT_FALSE(fs::exists(TreeOf(TreeVersion("3"))));
}

TEST_F(TreePruningTest, RollsBackToATreeOfAnEarlierVersion) {
  Deploy(TreeVersion("2"));
  const std::string previous = Deploy(TreeVersion("3"));
  ForgetRecords();
  store_.clear();
  EXPECT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/version"), "2");
}

TEST_F(TreePruningTest, StagedTreesDoNotDisplaceTheOneThatARollbackNeeds) {
  Deploy(TreeVersion("2"));
  const std::string previous = Deploy(TreeVersion("3"));
  for (const char* const version : {"4", "5", "6", "7", "8"}) ASSERT_THAT(Stage(TreeVersion(version)), Succeeds());
  EXPECT_EQ(InOpt().size(), 7u);
  store_.clear();
  EXPECT_THAT(RollBack(previous), Succeeds());
}

TEST_F(TreePruningTest, OldTreesMakeRoomExceptThePreviousOne) {
  if (!HasOwnMounts()) GTEST_SKIP() << "no mount namespace";
  std::string previous;
  for (int version = 2; version < 9; ++version) {
    AwaitNextTick();
    previous = Deploy(Large(version));
  }
  FillDisk(At("srv/filler"));
  EXPECT_EQ(Stage(Large(9)).outcome(), v1::ActionResult::OUTCOME_FAILED);
  EXPECT_THAT(InOpt(), UnorderedElementsAre(target_, At("opt/app-1"), TreeOf(Large(7)), TreeOf(Large(8))));
}

TEST_F(TreePruningTest, ARollbackNeedsNeitherFreeBytesNorFreeInodes) {
  if (!HasOwnMounts()) GTEST_SKIP() << "no mount namespace";
  const std::string previous = Deploy(TreeVersion("2", {{"logs/", "", 0755}}));
  fs::create_symlink(At("srv"), target_ + "/uploads");
  FillDisk(target_ + "/logs/app.log");
  for (int number = 0; mknod(absl::StrCat(target_, "/logs/", number).c_str(), S_IFREG | 0644, 0) == 0;) ++number;
  EXPECT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/version"), "1");
  EXPECT_TRUE(fs::is_symlink(target_ + "/uploads"));
}

TEST_F(TreePruningTest, UnpackingLeavesInodesForTheApplication) {
  if (!HasOwnMounts()) GTEST_SKIP() << "no mount namespace";
  for (int number = 0; number < 10'500; ++number) mknod(At(absl::StrCat("srv/", number)).c_str(), S_IFREG | 0644, 0);
  std::vector<Packed> more;
  for (int number = 0; number < 1000; ++number) more.push_back({absl::StrCat("static/", number), ""});
  EXPECT_THAT(Stage(TreeVersion("2", more)).message(), HasSubstr("inodes"));
  EXPECT_THAT(InOpt(), UnorderedElementsAre(target_, At("opt/app-1")));
}

}  // namespace
}  // namespace jettyfleet
