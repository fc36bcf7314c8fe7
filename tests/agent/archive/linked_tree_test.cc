// Unpacking, verifying and switching trees, and the permissions that they get.
#include <sys/xattr.h>

#include "absl/strings/escaping.h"
#include "tests/agent/archive/node_fixture.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::UnorderedElementsAre;
namespace fs = std::filesystem;

class LinkedTreeTest : public testing::Test, public TestNode {
 protected:
  std::string Attribute(const std::string& path, const char* name) const {
    char value[256];
    const ssize_t size = getxattr((target_ + path).c_str(), name, value, sizeof value);
    return size < 0 ? "" : std::string(value, size);
  }
  bool SetAttribute(const std::string& path, const char* name, const std::string& value) const {
    return setxattr((target_ + path).c_str(), name, value.data(), value.size(), 0) == 0;
  }
};

// The kernel stored these for `setfacl -m u::rwx,u:0:rwx,g::r-x,o::---` and `setcap cap_net_bind_service=+ep`.
const std::string kAcl =
    absl::HexStringToBytes("0200000001000700ffffffff020007000000000004000500ffffffff10000700ffffffff20000000ffffffff");
const std::string kCapability = absl::HexStringToBytes("0100000200040000000000000000000000000000");

TEST_F(LinkedTreeTest, UnpacksBesideThePreviousTreeAndRestoresTheSitesLink) {
  const v1::ActionResult staged = Stage(TreeVersion("2"));
  ASSERT_THAT(staged, Succeeds());
  EXPECT_EQ(RemarksOf(staged), "");
  EXPECT_EQ(ReadBytes(target_ + "/version"), "1");
  EXPECT_THAT(InOpt(), UnorderedElementsAre(target_, At("opt/app-1"), TreeOf(TreeVersion("2"))));
  ASSERT_THAT(Switch(Sha256Of(TreeVersion("2"))), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/version"), "2");
  const v1::ActionResult back = RollBack(staged.archive().in_place_sha256());
  ASSERT_THAT(back, Succeeds());
  EXPECT_EQ(fs::read_symlink(target_).string(), "./app-1/");
  EXPECT_EQ(back.archive().in_place_sha256(), staged.archive().in_place_sha256());
}

TEST_F(LinkedTreeTest, UnpacksEveryFormatWithOrWithoutATopDirectory) {
  for (const std::string format : {"a.tar.gz", "a.tar.xz", "a.zip", "64.zip"}) {
    for (const std::string top : {"", "./", "app-2/"}) {
      Deploy(Pack(
          format,
          {{top + "bin/run", format + top, 0755}, {top + "Größe €", "x"}, {.path = top + "run", .symlink = "bin/run"}},
          format == "64.zip" ? "zip:zip64" : ""));
      EXPECT_EQ(ReadBytes(target_ + "/run"), format + top);
      EXPECT_EQ(Mode("/bin/run"), 0755u);
      EXPECT_EQ(About("/Größe €").st_mtime, kPackedTime);
    }
  }
}

TEST_F(LinkedTreeTest, AFileKeepsItsHoles) {
  const std::string data(256 << 10, 'x');
  const std::string hole(1 << 20, '\0');
  Deploy(Pack("a.tar", {{.path = "only", .content = hole, .has_holes = true},
                        {.path = "after", .content = data + hole, .has_holes = true},
                        {.path = "before", .content = hole + data, .has_holes = true}}));
  EXPECT_TRUE(ReadBytes(target_ + "/only") == hole);
  EXPECT_TRUE(ReadBytes(target_ + "/after") == data + hole);
  EXPECT_TRUE(ReadBytes(target_ + "/before") == hole + data);
  EXPECT_EQ(About("/only").st_blocks, 0);
}

TEST_F(LinkedTreeTest, RefusesAnArchiveThatIsOneLevelTooDeep) {
  Deploy(TreeVersion("2"));
  EXPECT_THAT(Stage(Pack("a.tar", {{"app/lib/app.jar", "3"}, {"build.json", "{}"}})), IsRefusedNaming("'app'"));
  EXPECT_THAT(Stage(Pack("a.tar", {{"app/lib/app.jar", "3"}, {"start", "#!/bin/sh", 0755}})), Succeeds());
}

TEST_F(LinkedTreeTest, TakesPermissionsFromThePreviousTreeAndNoPrivilegeFromTheArchive) {
  const uid_t owner = kIsRealRoot ? 1234 : geteuid();
  ASSERT_EQ(chown((target_ + "/conf").c_str(), owner, getegid()), 0);
  chmod((target_ + "/conf").c_str(), 0750);
  chmod((target_ + "/version").c_str(), 0640);
  Deploy(Pack("a.tar", {{"version", "2"}, {"conf/new", "x"}, {"password", "x", 0600}, {"run", "x", 06777}}));
  EXPECT_EQ(Mode("/version"), 0640u);
  EXPECT_EQ(Mode("/conf"), 0750u);
  EXPECT_EQ(About("/conf/new").st_uid, owner);
  EXPECT_EQ(Mode("/password"), 0600u);
  EXPECT_EQ(Mode("/run"), 0755u);
  EXPECT_EQ(About("/run").st_uid, geteuid());
}

TEST_F(LinkedTreeTest, CarriesAclsCapabilitiesAndSpecialBitsBothWays) {
  if (!kIsRealRoot) GTEST_SKIP() << "only root may set capabilities";
  const std::vector<Packed> more = {{"spool/", "", 0755}, {"tmp/", "", 0755}, {"bin/java", "x", 0755}};
  Deploy(TreeVersion("2", more));
  const std::string previous = Deploy(TreeVersion("3", more));
  ASSERT_TRUE(SetAttribute("/conf", "system.posix_acl_access", kAcl));
  ASSERT_TRUE(SetAttribute("/conf", "system.posix_acl_default", kAcl));
  ASSERT_TRUE(SetAttribute("/bin/java", "security.capability", kCapability));
  chmod((target_ + "/spool").c_str(), 02775);
  chmod((target_ + "/tmp").c_str(), 01777);
  WriteBytes(target_ + "/conf/made-here", "");
  const std::string acl_of_new_file = Attribute("/conf/made-here", "system.posix_acl_access");
  const auto expect_all = [this] {
    EXPECT_EQ(Attribute("/conf", "system.posix_acl_access"), kAcl);
    EXPECT_EQ(Attribute("/conf", "system.posix_acl_default"), kAcl);
    EXPECT_EQ(Attribute("/bin/java", "security.capability"), kCapability);
    EXPECT_EQ(Mode("/spool"), 02775u);
    EXPECT_EQ(Mode("/tmp"), 01777u);
  };
  ASSERT_THAT(RollBack(previous), Succeeds());
  expect_all();
  Deploy(TreeVersion("4", {more[0], more[1], more[2], {"conf/new", "x"}}));
  expect_all();
  EXPECT_EQ(Attribute("/conf/new", "system.posix_acl_access").size(), acl_of_new_file.size());
  EXPECT_EQ(Mode("/conf/new"), 0640u);
}

TEST_F(LinkedTreeTest, AnotherUserCannotPassPrivilegesToTheNextRelease) {
  if (!kIsRealRoot) GTEST_SKIP() << "only root may set capabilities";
  const std::vector<Packed> more = {{"bin/java", "java", 0755}, {"bin/helper", "help", 0755}};
  Deploy(TreeVersion("2", more));
  ASSERT_EQ(chown((target_ + "/bin").c_str(), 1234, 1234), 0);
  chmod((target_ + "/bin/helper").c_str(), 04755);
  ASSERT_TRUE(SetAttribute("/bin/helper", "security.capability", kCapability));
  fs::rename(target_ + "/bin/helper", target_ + "/bin/java");
  Deploy(TreeVersion("3", more));
  EXPECT_EQ(Mode("/bin/java"), 0755u);
  EXPECT_EQ(Attribute("/bin/java", "security.capability"), "");
}

TEST_F(LinkedTreeTest, PermissionsAreThoseOfTheMomentOfTheSwitch) {
  ASSERT_THAT(Stage(TreeVersion("2")), Succeeds());
  chmod((target_ + "/version").c_str(), 0600);
  const uid_t owner = kIsRealRoot ? 1234 : geteuid();
  ASSERT_EQ(chown((target_ + "/conf").c_str(), owner, getegid()), 0);
  ASSERT_THAT(Switch(Sha256Of(TreeVersion("2"))), Succeeds());
  EXPECT_EQ(Mode("/version"), 0600u);
  EXPECT_EQ(About("/conf/app.ini").st_uid, owner);
}

TEST_F(LinkedTreeTest, APrivateFileStaysPrivate) {
  Deploy(Pack("a.tar", {{"version", "2", 0600}, {"keystore.p12", "x", 0600}, {"run", "x", 0700}}));
  EXPECT_EQ(Mode("/version"), 0644u);
  EXPECT_EQ(Mode("/keystore.p12"), 0600u);
  EXPECT_EQ(Mode("/run"), 0700u);
}

TEST_F(LinkedTreeTest, AReleaseMayTakeAccessAwayAndARollbackGivesItBack) {
  Deploy(TreeVersion("2", {{"conf/secret", "none"}, {"run", "x", 0755}}));
  const std::string previous = Deploy(TreeVersion("3", {{"conf/secret", "hunter2", 0600}, {"run", "x", 0644}}));
  EXPECT_EQ(Mode("/conf/secret"), 0600u);
  EXPECT_EQ(Mode("/run"), 0755u);
  ASSERT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(Mode("/conf/secret"), 0644u);
}

TEST_F(LinkedTreeTest, RefusesCodeThatThePackersUmaskHidesFromTheApplication) {
  stage_.mutable_place()->set_unit("app");
  places_.read_unit = [](const std::string&) -> absl::StatusOr<UnitState> { return UnitState{.user = "nobody"}; };
  Deploy(TreeVersion("2"));
  EXPECT_THAT(Stage(Pack("a.tar", {{"version", "3", 0600}, {"lib/new.jar", "x", 0600}})),
              IsRefusedNaming("lib/new.jar"));
  EXPECT_THAT(Stage(Pack("a.tar", {{"version", "3", 0600}, {"lib/app.jar", "x", 0600}})), Succeeds());
}

TEST_F(LinkedTreeTest, IsNotStagedIfTheApplicationsUserIsUnknown) {
  stage_.mutable_place()->set_unit("app");
  places_.read_unit = [](const std::string&) -> absl::StatusOr<UnitState> {
    return absl::UnavailableError("no answer");
  };
  EXPECT_THAT(Stage(TreeVersion("2")).message(), HasSubstr("no answer"));
}

TEST_F(LinkedTreeTest, AFailedOrInterruptedUnpackingLeavesNothing) {
  const std::string bad = Pack("a.tar", {{"version", "2"}, {.path = "out", .symlink = "/etc"}});
  ASSERT_THAT(Stage(bad).message(), HasSubstr("does not resolve to a path inside the archive"));
  const std::string work = At("opt/.jettyfleet-" + fs::directory_iterator(At("kept"))->path().filename().string());
  mkdir(work.c_str(), 0700);
  fs::create_directories(work + "/release/half");
  EXPECT_THAT(Stage(bad), testing::Not(Succeeds()));
  EXPECT_THAT(InOpt(), UnorderedElementsAre(target_, At("opt/app-1")));
  EXPECT_THAT(Switch(Sha256Of(bad)), IsRefusedNaming("has not been fetched"));
}

TEST_F(LinkedTreeTest, DoesNotSwitchToATreeThatSomebodyRemoved) {
  const std::string before = Deploy(TreeVersion("2"));
  fs::remove_all(At("opt/app-1"));
  EXPECT_THAT(Switch(before), IsRefusedNaming("or was removed"));
  EXPECT_EQ(ReadBytes(target_ + "/version"), "2");
}

TEST_F(LinkedTreeTest, DoesNotSwitchToAStagedTreeThatWasDamaged) {
  ASSERT_THAT(Stage(TreeVersion("2")), Succeeds());
  WriteBytes(TreeOf(TreeVersion("2")) + "/lib/app.jar", "code X");
  EXPECT_THAT(Switch(Sha256Of(TreeVersion("2"))), IsRefusedNaming("lib/app.jar"));
  Deploy(TreeVersion("2"));
  EXPECT_EQ(ReadBytes(target_ + "/lib/app.jar"), "code 2");
}

TEST_F(LinkedTreeTest, RollingOutTheSameVersionRepairsTheDeployedTreeAndCanBeUndone) {
  Deploy(TreeVersion("2"));
  EXPECT_EQ(Deploy(TreeVersion("2")), "");
  WriteBytes(target_ + "/lib/app.jar", "patched");
  stage_.mutable_tree_rules()->set_refuse_to_leave_files(true);
  const std::string patched = Deploy(TreeVersion("2"));
  EXPECT_EQ(ReadBytes(target_ + "/lib/app.jar"), "code 2");
  ASSERT_THAT(RollBack(patched), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/lib/app.jar"), "patched");
}

TEST_F(LinkedTreeTest, ACatchUpLeavesTheSameReleaseAloneIfTheSiteHasEditedIt) {
  Deploy(TreeVersion("2"));
  WriteBytes(target_ + "/conf/app.ini", "edited");
  stage_.mutable_tree_rules()->set_keep_tree_with_site_files(true);
  EXPECT_EQ(Deploy(TreeVersion("2")), "");
  EXPECT_EQ(ReadBytes(target_ + "/conf/app.ini"), "edited");
}

TEST_F(LinkedTreeTest, ARollbackUnpacksADamagedTreeAgainOrIsRefused) {
  Deploy(TreeVersion("2"));
  const std::string previous = Deploy(TreeVersion("3"));
  fs::remove_all(TreeOf(TreeVersion("2")) + "/lib");
  const ArchiveStore store = std::exchange(store_, {});
  EXPECT_THAT(RollBack(previous), IsRefusedNaming("lib is missing"));
  EXPECT_EQ(ReadBytes(target_ + "/version"), "3");
  store_ = store;
  EXPECT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(ReadBytes(target_ + "/lib/app.jar"), "code 2");
}

TEST_F(LinkedTreeTest, ARollbackIsRefusedIfTheSitesOwnInstallationWasDamaged) {
  Unpacked("opt/app-1/lib/old.jar", "code 1");
  const std::string previous = Deploy(TreeVersion("2"));
  fs::remove_all(At("opt/app-1/lib"));
  EXPECT_THAT(RollBack(previous), IsRefusedNaming("lib is missing"));
}

TEST_F(LinkedTreeTest, ARollbackGetsTheTreeAsItServed) {
  Deploy(TreeVersion("2", {{"demo/index.html", "x"}, {"logs/", "", 0755}}));
  const std::string tree = Deployed();
  WriteBytes(tree + "/conf/app.ini", "edited");
  Write(tree + "/data/orders.db", "orders");
  fs::remove_all(tree + "/demo");
  AwaitNextTick();
  const std::string previous = Deploy(TreeVersion("3"));
  fs::create_symlink(At("srv"), target_ + "/uploads");
  ASSERT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(Deployed(), tree);
  EXPECT_EQ(ReadBytes(target_ + "/conf/app.ini"), "edited");
}

TEST_F(LinkedTreeTest, ALogDirectoryThatWasRemovedToFreeSpaceIsCreatedAgain) {
  const std::vector<Packed> more = {{"logs/", "", 0755}};
  Deploy(TreeVersion("2", more));
  chmod((target_ + "/logs").c_str(), 0770);
  const std::string previous = Deploy(TreeVersion("3", more));
  fs::remove_all(TreeOf(TreeVersion("2", more)) + "/logs");
  store_.clear();
  ASSERT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(Mode("/logs"), 0770u);
}

TEST_F(LinkedTreeTest, AWebApplicationLosesItsCompiledPages) {
  if (!kIsRealRoot) GTEST_SKIP() << "the pages are removed with the rights of the unit's user";
  static std::string base;
  base = At("srv/base");
  places_.read_unit = [](const std::string&) -> absl::StatusOr<UnitState> {
    return UnitState{.environment = {{"JETTY_BASE", base}}};
  };
  Write(base + "/work/jetty-0_0_0_0-8080-app-_shop-any-/jsp/index_jsp.class", "old");
  Write(base + "/work/jetty-0_0_0_0-8080-other-_other-any-/jsp/index_jsp.class", "other");
  Deploy(TreeVersion("2", {{"WEB-INF/web.xml", "x"}}));
  EXPECT_FALSE(fs::exists(base + "/work/jetty-0_0_0_0-8080-app-_shop-any-/jsp"));
  EXPECT_TRUE(fs::exists(base + "/work/jetty-0_0_0_0-8080-other-_other-any-/jsp"));
}

// Returns the number of read calls that this process has made.
uint64_t ReadCalls() {
  std::ifstream io("/proc/self/io");
  std::string name;
  uint64_t value = 0;
  while (io >> name >> value && name != "syscr:") {
  }
  return value;
}

TEST_F(LinkedTreeTest, TheSwitchLeavesTheDepthsOfALargeTreeToStaging) {
  std::vector<Packed> more;
  for (int number = 0; number < 2500; ++number) more.push_back({absl::StrCat("static/", number), ""});
  Deploy(TreeVersion("2", more));
  const std::string next = TreeVersion("3", more);
  ASSERT_THAT(Stage(next), Succeeds());
  chmod((target_ + "/static/7").c_str(), 0600);
  chmod((target_ + "/version").c_str(), 0600);
  const uint64_t before = ReadCalls();
  const std::string previous = Switch(Sha256Of(next)).archive().previous_sha256();
  EXPECT_LT(ReadCalls() - before, 500u);
  EXPECT_EQ(Mode("/version"), 0600u);
  EXPECT_EQ(Mode("/static/7"), 0644u);
  chmod((target_ + "/static/8").c_str(), 0600);
  ASSERT_THAT(RollBack(previous), Succeeds());
  EXPECT_EQ(Mode("/static/8"), 0600u);
}

TEST_F(LinkedTreeTest, UnpacksNothingInWebapps) {
  mkdir(At("webapps").c_str(), 0755);
  target_ = At("webapps/shop");
  EXPECT_THAT(Stage(TreeVersion("2")), IsRefusedNaming("would also deploy every earlier release"));
}

TEST_F(LinkedTreeTest, WarnsThatALinkInWebappsChangesTheUrl) {
  SetJettyBase(At("srv"));
  stage_.mutable_place()->set_unit("app");
  fs::create_directory(At("srv/webapps"));
  fs::create_directory_symlink(At("opt"), At("srv/webapps/other"));
  EXPECT_EQ(RemarksOf(Stage(TreeVersion("2"))), "");

  fs::create_directory_symlink("../../opt/app/", At("srv/webapps/shop"));
  EXPECT_THAT(RemarksOf(Stage(TreeVersion("2"))), HasSubstr(At("srv/webapps/shop.xml")));
  Write(At("srv/webapps/shop.xml"), "<Configure/>");
  EXPECT_EQ(RemarksOf(Stage(TreeVersion("2"))), "");

  target_ = At("srv/webapps/portal");
  fs::create_directory_symlink(At("opt/app-1"), target_);
  places_.archives_below = {At("opt")};
  EXPECT_THAT(RemarksOf(Stage(TreeVersion("3"))), HasSubstr(At("srv/webapps/portal.xml")));
}

TEST_F(LinkedTreeTest, OnlyRootChoosesWhereTreesAreUnpacked) {
  if (!kIsRealRoot) GTEST_SKIP() << "only a link that root owns may lead to another directory";
  fs::create_directories(At("elsewhere/1"));
  Relink("../elsewhere/1");
  Deploy(TreeVersion("2"));
  EXPECT_TRUE(fs::equivalent(target_ + "/..", At("elsewhere")));
  for (const char* const path : {"", "elsewhere", "opt/app"}) chmod(At(path).c_str(), 0755);
  chmod(At("opt").c_str(), 0777);
  EXPECT_THAT(Stage(TreeVersion("3")), IsRefusedNaming("users other than root can change where the link points"));
  places_.archives_below = {At("elsewhere")};
  Deploy(TreeVersion("3"));
}

TEST_F(LinkedTreeTest, RefusesATargetThatIsNotALinkToADirectory) {
  Relink("app-1/version");
  EXPECT_THAT(Stage(TreeVersion("2")), IsRefusedNaming("is not a link to a directory"));
  Relink("nowhere");
  EXPECT_THAT(Stage(TreeVersion("2")), IsRefusedNaming("is a broken link"));
  target_ = At("opt/app-1");
  EXPECT_THAT(Stage(TreeVersion("2")), IsRefusedNaming("rename the directory"));
}

}  // namespace
}  // namespace jettyfleet
