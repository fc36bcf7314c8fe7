// What becomes of the site's links, data and mounts when a tree is replaced.
#include <sys/wait.h>

#include "tests/agent/archive/node_fixture.h"

namespace jettyfleet {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;
using testing::UnorderedElementsAre;
namespace fs = std::filesystem;

class TreeSiteFilesTest : public testing::Test, public TestNode {
 protected:
  TreeSiteFilesTest() { RefuseToLeaveFiles(true); }

  void RefuseToLeaveFiles(bool refuse) {
    stage_.mutable_tree_rules()->set_refuse_to_leave_files(refuse);
    switch_.mutable_tree_rules()->set_refuse_to_leave_files(refuse);
  }
  void DescribeLink(const std::string& path, const std::string& destination) {
    v1::SharedLink* const link = stage_.mutable_tree_rules()->add_links();
    link->set_path(target_ + path);
    link->set_destination(destination);
    *switch_.mutable_tree_rules() = stage_.tree_rules();
  }
  v1::ActionResult Plan(const std::string& archive) {
    v1::StageArchive act = StagingOf(archive);
    act.set_only_compare(true);
    return TestNode::Run(act);
  }
};

TEST_F(TreeSiteFilesTest, DataAndEditedSettingsAreListedAndRefusedUnlessAccepted) {
  Deploy(TreeVersion("2"));
  const std::string tree = Deployed();
  WriteBytes(tree + "/conf/app.ini", "changed");
  WriteBytes(tree + "/lib/driver.jar", "added");
  for (const char* const name : {"a/1.pdf", "a/2.pdf", "work/3.pdf"}) Write(tree + "/uploads/" + name, "x");
  for (const v1::ActionResult& result : {Plan(TreeVersion("3")), Stage(TreeVersion("3"))}) {
    EXPECT_THAT(result, IsRefusedNaming("--leave-files-behind"));
    EXPECT_THAT(RemarksOf(result), AllOf(HasSubstr(target_ + "/conf/app.ini"), HasSubstr(target_ + "/lib/driver.jar"),
                                         HasSubstr(target_ + "/uploads (3 files")));
    EXPECT_THAT(InOpt(), UnorderedElementsAre(target_, At("opt/app-1"), tree));
  }
  RefuseToLeaveFiles(false);
  const v1::ActionResult accepted = Stage(TreeVersion("3"));
  EXPECT_THAT(accepted, Succeeds());
  EXPECT_THAT(RemarksOf(accepted), HasSubstr(tree + "/conf/app.ini"));
}

TEST_F(TreeSiteFilesTest, ThePrintedCommandMakesTheRolloutPassWithTheData) {
  Unpacked("opt/app-1/conf/app.ini", "default");
  for (const char* const path : {"/my data/it's.db", "/-n", "/conf/password"}) Write(target_ + path, "orders");
  chmod(target_.c_str(), 0750);
  chmod((target_ + "/conf").c_str(), 0700);
  const v1::ActionResult refused = Stage(TreeVersion("2"));
  ASSERT_THAT(refused, IsRefusedNaming("/-n"));
  const std::string remarks = RemarksOf(refused);
  const std::size_t start = remarks.find("mkdir ");
  ASSERT_EQ(std::system(remarks.substr(start, remarks.find('\n', start) - start).c_str()), 0);
  EXPECT_EQ(Mode("-shared"), 0750u);
  EXPECT_EQ(Mode("-shared/conf"), 0700u);
  const std::string previous = Deploy(TreeVersion("2"));
  for (const char* const path : {"/my data/it's.db", "/-n", "/conf/password"}) {
    EXPECT_EQ(ReadBytes(target_ + path), "orders");
  }
  ASSERT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/my data/it's.db"), "orders");
}

TEST_F(TreeSiteFilesTest, APlanOfAGoodRolloutStagesAndRemovesNothing) {
  for (const char* const version : {"2", "3"}) Deploy(TreeVersion(version));
  const std::vector<std::string> before = InOpt();
  keep_ = 0;
  EXPECT_THAT(Plan(TreeVersion("4")), Succeeds());
  EXPECT_THAT(InOpt(), testing::UnorderedElementsAreArray(before));
}

TEST_F(TreeSiteFilesTest, AHealthySiteIsNotRefused) {
  stage_.mutable_tree_rules()->add_volatile_paths(target_ + "/var/cache/");
  *switch_.mutable_tree_rules() = stage_.tree_rules();
  for (const char* const version : {"2", "3"}) {
    Deploy(TreeVersion(version, {{"webapps/shop.war", version}}));
    for (const char* const path :
         {"logs/request.txt", "server/tmp/x", "work/jsp/index_jsp.class", "gc.log.3", "nohup.out", "app.pid",
          "webapps/shop/index.html", "var/cache/index", "jettyfleet-marker-6ee9e888d7e2b101-node-02"}) {
      Write(target_ + "/" + path, "written");
    }
    // Configuration management writes the same content again, and gives the tree to the application's user.
    fs::remove(target_ + "/conf/app.ini");
    WriteBytes(target_ + "/conf/app.ini", "default");
    chmod((target_ + "/lib/app.jar").c_str(), 0640);
  }
  const v1::ActionResult staged = Stage(TreeVersion("4"));
  EXPECT_THAT(staged, Succeeds());
  ASSERT_EQ(staged.archive().remarks_size(), 1);
  EXPECT_THAT(RemarksOf(staged),
              AllOf(HasSubstr(Deployed() + "/logs,"), Not(HasSubstr("cache")), Not(HasSubstr("marker"))));
}

TEST_F(TreeSiteFilesTest, WhatIsTakenForALogIsNamedUnlessItIsDescribedAsVolatile) {
  Deploy(TreeVersion("2"));
  for (int number = 0; number < 200; ++number) Write(absl::StrCat(target_, "/access.log.", number), "x");
  for (const char* const path : {"/data/transactions/tmlog4.log", "/data/log/1.jdb", "/work/queue/job.json"}) {
    Write(target_ + path, "data");
  }
  const std::string tree = Deployed();
  EXPECT_THAT(RemarksOf(Plan(TreeVersion("3"))), AllOf(HasSubstr(tree + "/data/transactions/tmlog4.log"),
                                                       HasSubstr(tree + "/data/log"), HasSubstr(tree + "/work")));
  stage_.mutable_tree_rules()->add_volatile_paths(target_ + "/work");
  EXPECT_THAT(RemarksOf(Plan(TreeVersion("3"))), Not(HasSubstr(tree + "/work")));
}

TEST_F(TreeSiteFilesTest, DataThatStaysInTheFirstTreeIsReachedFromEveryTreeInBothDirections) {
  Unpacked("opt/app-1/conf/app.ini", "default");
  Write(At("opt/app-1/data/orders.db"), "orders");
  DescribeLink("/data", At("opt/app-1/data"));
  const std::string first = Deploy(TreeVersion("2"));
  for (int round = 0; round < 2; ++round) {
    EXPECT_EQ(ReadBytes(target_ + "/data/orders.db"), "orders");
    ASSERT_THAT(RollBack(first), Succeeds());
    EXPECT_EQ(ReadBytes(target_ + "/data/orders.db"), "orders");
    Deploy(TreeVersion("2"));
  }
}

TEST_F(TreeSiteFilesTest, SoIsDataBehindALinkThatWasMadeManually) {
  RefuseToLeaveFiles(false);
  Write(At("opt/app-1/data/orders.db"), "data");
  Write(At("opt/app-1/deep/live/orders.db"), "deep");
  const std::string first = Deploy(TreeVersion("2"));
  fs::create_symlink("../app-1/data", target_ + "/data");
  fs::create_symlink("../app-1/deep/live", target_ + "/deep");
  ASSERT_THAT(RollBack(first), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/data/orders.db"), "data");
  EXPECT_EQ(ReadBytes(target_ + "/deep/live/orders.db"), "deep");
  ASSERT_THAT(RollBack(Sha256Of(TreeVersion("2"))), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/data/orders.db"), "data");
}

TEST_F(TreeSiteFilesTest, AManualLinkIntoTheFirstTreeOutlastsARollbackToThatTree) {
  RefuseToLeaveFiles(false);
  Write(At("opt/app-1/data/orders.db"), "data");
  const std::string first = Deploy(TreeVersion("2"));
  fs::create_symlink("../app-1/data", target_ + "/data");
  RefuseToLeaveFiles(true);
  for (const char* const version : {"3", "4", "2"}) {
    ASSERT_THAT(RollBack(first), Succeeds());
    Deploy(TreeVersion(version));
    EXPECT_EQ(ReadBytes(target_ + "/data/orders.db"), "data") << version;
  }
}

TEST_F(TreeSiteFilesTest, AnEditedTreeIsNamedWhenItsReleaseIsDeployedAgain) {
  RefuseToLeaveFiles(false);
  Deploy(TreeVersion("2"));
  const std::string edited = Deployed();
  Write(edited + "/conf/site.xml", "edit");
  Deploy(TreeVersion("3"));
  const v1::ActionResult staged = TestNode::Run(StagingOf(TreeVersion("2")));
  EXPECT_THAT(staged.DebugString(), testing::HasSubstr(edited + " has files of yours"));
  EXPECT_EQ(ReadBytes(edited + "/conf/site.xml"), "edit");
}

TEST_F(TreeSiteFilesTest, WhatTheApplicationWritesIntoItsUnpackedWarCounts) {
  Deploy(TreeVersion("2", {{"webapps/shop.war", "2"}}));
  Unpacked("opt/app/webapps/shop/WEB-INF/lib/shop.jar", "code");
  Unpacked("opt/app/webapps/shop/index.html", "page");
  Write(target_ + "/webapps/shop/uploads/invoice.pdf", "invoice");
  const v1::ActionResult refused = Plan(TreeVersion("3", {{"webapps/shop.war", "3"}}));
  EXPECT_THAT(refused, IsRefusedNaming("invoice.pdf;"));
  EXPECT_THAT(RemarksOf(refused), Not(HasSubstr("mkdir")));
}

TEST_F(TreeSiteFilesTest, ACopyOfAnInstallationShowsItsEditedFilesByTheirTimes) {
  Unpacked("opt/app-1/lib/app.jar", "code");
  Unpacked("opt/app-1/conf/app.ini", "edited");
  const timespec next_month[] = {{0, UTIME_OMIT}, {kPackedTime + 30 * 24 * 3600, 0}};
  utimensat(AT_FDCWD, At("opt/app-1/conf/app.ini").c_str(), next_month, 0);
  EXPECT_THAT(Plan(TreeVersion("2")), IsRefusedNaming("conf/app.ini;"));
}

TEST_F(TreeSiteFilesTest, ALinkToAJarIsRefusedUntilItIsDescribed) {
  Write(At("srv/agent.jar"), "agent");
  fs::create_symlink(At("srv/agent.jar"), target_ + "/agent.jar");
  const v1::ActionResult refused = Plan(TreeVersion("2"));
  EXPECT_THAT(refused, IsRefusedNaming("agent.jar;"));
  EXPECT_THAT(RemarksOf(refused), AllOf(HasSubstr("paths.links"), Not(HasSubstr("mkdir"))));
  DescribeLink("/agent.jar", At("srv/agent.jar"));
  Deploy(TreeVersion("2"));
  EXPECT_EQ(ReadBytes(target_ + "/agent.jar"), "agent");
  EXPECT_THAT(RemarksOf(Plan(TreeVersion("3", {{"agent.jar", "new"}}))), HasSubstr("agent.jar will not run"));
}

TEST_F(TreeSiteFilesTest, SettingsThatArePackedIntoTheNextReleaseAreNotLeftBehind) {
  Deploy(TreeVersion("2"));
  WriteBytes(target_ + "/conf/site.ini", "ours");
  EXPECT_THAT(Stage(TreeVersion("3", {{"conf/site.ini", "mine"}})), IsRefusedNaming("conf/site.ini"));
  Deploy(TreeVersion("3", {{"conf/site.ini", "ours"}}));
}

TEST_F(TreeSiteFilesTest, InTheSitesOwnInstallationOnlyWhatWasWrittenSinceCounts) {
  Unpacked("opt/app-1/lib/old.jar", "code");
  Unpacked("opt/app-1/conf/unchanged.ini", "x");
  Unpacked("opt/app-1/conf/edited.ini", "x");
  EXPECT_THAT(Plan(TreeVersion("2")), Succeeds());
  WriteBytes(target_ + "/conf/edited.ini", "y");
  const v1::ActionResult refused = Stage(TreeVersion("2"));
  EXPECT_THAT(refused, IsRefusedNaming("conf/edited.ini"));
  EXPECT_THAT(RemarksOf(refused), Not(testing::AnyOf(HasSubstr("unchanged.ini"), HasSubstr("old.jar"))));
}

TEST_F(TreeSiteFilesTest, ARestoredDatabaseIsFoundBecauseItIsOpen) {
  Unpacked("opt/app-1/orders.db", "restored together with the installation");
  const UniqueFd database(open((target_ + "/orders.db").c_str(), O_RDWR));
  const pid_t application = fork();
  if (application == 0) pause();
  EXPECT_THAT(Stage(TreeVersion("2")), IsRefusedNaming("orders.db"));
  kill(application, SIGKILL);
  waitpid(application, nullptr, 0);
}

TEST_F(TreeSiteFilesTest, DataThatIsWrittenAfterStagingStopsTheSwitch) {
  for (const char* const version : {"2", "3"}) {
    const std::string tree = Deployed();
    ASSERT_THAT(Stage(TreeVersion(version)), Succeeds());
    Write(target_ + "/state/queue.ser", "written at the stop");
    EXPECT_THAT(Switch(Sha256Of(TreeVersion(version))), IsRefusedNaming("state/queue.ser"));
    EXPECT_EQ(Deployed(), tree);
    fs::remove_all(target_ + "/state");
    EXPECT_THAT(Switch(Sha256Of(TreeVersion(version))), Succeeds());
  }
}

TEST_F(TreeSiteFilesTest, AMountIsRefusedUnlessItIsVolatile) {
  if (!HasOwnMounts()) GTEST_SKIP() << "no mount namespace";
  Deploy(TreeVersion("2", {{"logs/", "", 0755}}));
  Bind(At("srv"), target_ + "/logs");
  EXPECT_THAT(Stage(TreeVersion("3")), IsRefusedNaming("the mount at " + target_ + "/logs"));
  stage_.mutable_tree_rules()->add_volatile_paths(target_ + "/logs");
  EXPECT_THAT(Stage(TreeVersion("3")), Succeeds());
}

TEST_F(TreeSiteFilesTest, KeepsTheSitesLinksToDataAndSettings) {
  WriteBytes(At("srv/env"), "the site's");
  fs::create_symlink("../../srv", target_ + "/uploads");
  fs::create_symlink(At("srv/env"), target_ + "/conf/env");
  fs::create_symlink("/usr/share/java", target_ + "/lib");
  fs::create_symlink("version", target_ + "/inner");
  keep_ = 0;
  for (const char* const version : {"2", "3", "4"}) {
    Deploy(Pack("a.tar", {{"version", version}, {"uploads/env", "a default"}, {"lib/a.jar", "new"}}));
    EXPECT_EQ(ReadBytes(target_ + "/uploads/env"), "the site's");
    EXPECT_EQ(ReadBytes(target_ + "/conf/env"), "the site's");
    EXPECT_EQ(ReadBytes(target_ + "/lib/a.jar"), "new");
    EXPECT_FALSE(fs::exists(target_ + "/inner"));
  }
  EXPECT_EQ(InOpt().size(), 4u);
  const v1::ActionResult staged = Stage(Pack("a.tar", {{"version", "5"}, {.path = "conf", .symlink = "uploads"}}));
  EXPECT_THAT(staged, Not(Succeeds()));
  EXPECT_THAT(staged.message(), HasSubstr("conf/env"));
  EXPECT_EQ(ReadBytes(At("srv/env")), "the site's");
}

TEST_F(TreeSiteFilesTest, LinksAreThoseOfTheMomentOfTheSwitchAlsoInARollback) {
  Deploy(TreeVersion("2"));
  fs::create_symlink(At("srv/old"), target_ + "/uploads");
  fs::create_symlink(At("srv/gone"), target_ + "/gone");
  ASSERT_THAT(Stage(TreeVersion("3")), Succeeds());
  fs::remove(target_ + "/uploads");
  fs::remove(target_ + "/gone");
  fs::create_symlink(At("srv/new"), target_ + "/uploads");
  ASSERT_THAT(Switch(Sha256Of(TreeVersion("3"))), Succeeds());
  EXPECT_EQ(fs::read_symlink(target_ + "/uploads").string(), At("srv/new"));
  EXPECT_FALSE(fs::is_symlink(target_ + "/gone"));
  fs::create_symlink(At("srv/keys"), target_ + "/conf/keys");
  ASSERT_THAT(RollBack(Sha256Of(TreeVersion("2"))), Succeeds());
  EXPECT_EQ(fs::read_symlink(target_ + "/conf/keys").string(), At("srv/keys"));
}

TEST_F(TreeSiteFilesTest, ALinkInARollbackReplacesNoDataOfTheSite) {
  Deploy(TreeVersion("2", {{"uploads/README", "x"}}));
  WriteBytes(target_ + "/uploads/1.pdf", "contract");
  RefuseToLeaveFiles(false);
  const std::string previous = Deploy(TreeVersion("3"));
  fs::create_symlink(At("srv"), target_ + "/uploads");
  ASSERT_THAT(RollBack(previous), Succeeds());
  EXPECT_TRUE(fs::is_symlink(target_ + "/uploads"));
  EXPECT_THAT(Below(target_ + "/uploads.before-link-1"), UnorderedElementsAre("1.pdf"));
}

TEST_F(TreeSiteFilesTest, ANewNodeGetsTheDescribedLinks) {
  fs::remove(target_);
  DescribeLink("/var/data", At("srv/data"));
  DescribeLink("/conf/app.ini", At("srv/app.ini"));
  WriteBytes(At("srv/app.ini"), "the site's");
  EXPECT_THAT(Stage(TreeVersion("2")), IsRefusedNaming(At("srv/data")));
  Write(At("srv/data/orders.db"), "orders");
  for (const char* const version : {"2", "3"}) {
    Deploy(TreeVersion(version));
    EXPECT_EQ(ReadBytes(target_ + "/var/data/orders.db"), "orders");
    EXPECT_EQ(ReadBytes(target_ + "/conf/app.ini"), "the site's");
  }
}

TEST_F(TreeSiteFilesTest, ARollbackGetsNoDescribedLinkThatLeadsNowhere) {
  Unpacked("opt/app-1/data/orders.db", "orders");
  const std::string previous = Deploy(TreeVersion("2"));
  DescribeLink("/data", At("srv/missing"));
  ASSERT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/data/orders.db"), "orders");
}

TEST_F(TreeSiteFilesTest, ADescribedLinkDoesNotHideDataThatHasNotBeenMoved) {
  Deploy(TreeVersion("2"));
  Write(target_ + "/data/orders.db", "orders");
  DescribeLink("/data", At("srv"));
  EXPECT_THAT(Stage(TreeVersion("2")), IsRefusedNaming("data/orders.db"));
  EXPECT_THAT(Stage(TreeVersion("3")), IsRefusedNaming("data/orders.db"));
}

}  // namespace
}  // namespace jettyfleet
