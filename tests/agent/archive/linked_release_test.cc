#include "agent/archive/linked_release.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <string>
#include <vector>

#include "tests/testing/archive/packing.h"
#include "tests/testing/archive/zips.h"
#include "tests/testing/files/temporary_directory.h"

namespace jettyfleet {
namespace {

using testing::HasSubstr;
using testing::UnorderedElementsAre;
namespace fs = std::filesystem;

// The site has installed version 1 as opt/app-1, and opt/app is a link to it.
class LinkedReleaseTest : public testing::Test {
 protected:
  LinkedReleaseTest() {
    for (const char* const path : {"opt", "opt/app-1", "opt/app-1/conf", "elsewhere", "elsewhere/1"}) {
      mkdir((directory_ / path).c_str(), 0755);
    }
    WriteBytes(directory_ / "opt/app-1/version", "1");
    fs::create_directory_symlink("./app-1/", target_);
  }

  static std::string Version(const std::string& version) { return Pack("a.tar", {{"app/version", version}}); }
  static std::string NameOf(const std::string& archive) { return "app-" + Sha256Of(archive).substr(0, 12); }

  auto Open(const std::string& sha256) const { return LinkedRelease::Open(target_, kind_, sha256, places_); }
  std::string InPlace() const { return *(*Open(""))->HashInPlace(); }

  // These two return the error, or an empty string.
  std::string Stage(const std::string& archive) const {
    const auto release = Open(Sha256Of(archive));
    if (!release.ok()) return std::string(release.status().message());
    const absl::StatusOr<UniqueFd> beside = (*release)->OpenReleaseDirectory();
    if (!beside.ok()) return std::string(beside.status().message());
    WriteBytes(directory_ / "archive", archive);
    const UniqueFd file(open((directory_ / "archive").c_str(), O_RDONLY));
    return std::string((*release)->Install(file.get(), beside->get()).message());
  }
  std::string Switch(const std::string& sha256) const {
    const auto release = Open(sha256);
    absl::Status status = (*release)->Prepare(InPlace());
    if (status.ok()) status = (*release)->Put("");
    return std::string(status.message());
  }
  void Deploy(const std::string& archive) const {
    EXPECT_EQ(Stage(archive), "");
    EXPECT_EQ(Switch(Sha256Of(archive)), "");
    EXPECT_EQ(InPlace(), Sha256Of(archive));
  }

  void Relink(const std::string& text) const {
    fs::remove(target_);
    fs::create_symlink(text, target_);
  }
  std::vector<std::string> InOpt() const {
    std::vector<std::string> names;
    for (const auto& entry : fs::directory_iterator(directory_ / "opt")) names.push_back(entry.path().filename());
    return names;
  }
  struct stat About(const std::string& path) const {
    struct stat about = {};
    EXPECT_EQ(stat((target_ + path).c_str(), &about), 0) << path;
    return about;
  }
  mode_t Mode(const std::string& path) const { return About(path).st_mode & 07777; }

  const TemporaryDirectory directory_;
  StagerPlaces places_ = {.releases = directory_ / "kept", .unpack = UnpackHere};
  std::string target_ = directory_ / "opt/app";
  v1::ReleaseKind kind_ = v1::RELEASE_KIND_TREE;
};

TEST_F(LinkedReleaseTest, UnpacksBesideThePreviousTreeAndRestoresTheSitesLink) {
  const std::string before = InPlace();
  ASSERT_EQ(Stage(Version("2")), "");
  EXPECT_EQ(ReadBytes(target_ + "/version"), "1");
  EXPECT_THAT(InOpt(), UnorderedElementsAre("app", "app-1", NameOf(Version("2"))));
  ASSERT_EQ(Switch(Sha256Of(Version("2"))), "");
  EXPECT_EQ(ReadBytes(target_ + "/version"), "2");
  ASSERT_EQ(Switch(before), "");
  EXPECT_EQ(fs::read_symlink(target_).string(), "./app-1/");
  EXPECT_EQ(InPlace(), before);
}

TEST_F(LinkedReleaseTest, UnpacksEveryFormatWithOrWithoutATopDirectory) {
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

TEST_F(LinkedReleaseTest, TakesPermissionsFromThePreviousTreeAndNoPrivilegeFromTheArchive) {
  const uid_t owner = geteuid() == 0 ? 1234 : geteuid();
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

TEST_F(LinkedReleaseTest, ThePackersUmaskDoesNotLockTheApplicationOut) {
  chmod(target_.c_str(), 0755);
  Deploy(Pack("a.tar", {{"app/", "", 0700}, {"app/lib/", "", 0700}, {"app/lib/a.jar", "x", 0600}}));
  EXPECT_EQ(Mode("/lib"), 0755u);
  EXPECT_EQ(Mode("/lib/a.jar"), 0644u);
  Deploy(Pack("a.tar", {{"./", "", 0700}, {"./b.jar", "x", 0600}}));
  EXPECT_EQ(Mode("/b.jar"), 0644u);
  Deploy(Pack("a.tar", {{"c.jar", "x", 0600}, {"run", "x", 0700}}));
  EXPECT_EQ(Mode("/c.jar"), 0644u);
  EXPECT_EQ(Mode("/run"), 0755u);
}

TEST_F(LinkedReleaseTest, AFailedOrInterruptedUnpackingLeavesNothing) {
  const std::string key = fs::path((*Open(""))->kept().path()).filename();
  const std::string work = directory_ / ("opt/.jettyfleet-" + key);
  mkdir(work.c_str(), 0700);
  fs::create_directories(work + "/release/half");
  const std::string bad = Pack("a.tar", {{"version", "2"}, {.path = "out", .symlink = "/etc"}});
  EXPECT_THAT(Stage(bad), HasSubstr("does not resolve to a path inside the archive"));
  EXPECT_THAT(InOpt(), UnorderedElementsAre("app", "app-1"));
  EXPECT_THAT(Switch(Sha256Of(bad)), HasSubstr("has not been fetched"));
}

TEST_F(LinkedReleaseTest, RemovesOnlyItsOwnOldTrees) {
  for (const char* const version : {"2", "3", "4", "5"}) Deploy(Version(version));
  fs::rename(directory_ / ("opt/" + NameOf(Version("3"))), directory_ / "moved");
  fs::create_directory(directory_ / ("opt/" + NameOf(Version("3"))));
  ASSERT_TRUE((*Open(Sha256Of(Version("4"))))->Prune(InPlace(), 0).ok());
  EXPECT_THAT(InOpt(),
              UnorderedElementsAre("app", "app-1", NameOf(Version("3")), NameOf(Version("4")), NameOf(Version("5"))));
}

TEST_F(LinkedReleaseTest, LeavesAnOldTreeThatHasData) {
  for (const char* const version : {"2", "3", "4"}) Deploy(Version(version));
  // File times advance with the kernel's tick, so the data is written until its time is later than the unpacking.
  const std::string data = directory_ / ("opt/" + NameOf(Version("2")) + "/index");
  const auto unpacked = fs::file_time_type::clock::now();
  do {
    WriteBytes(data, "data");
  } while (fs::last_write_time(data) <= unpacked);
  WriteBytes(directory_ / ("opt/" + NameOf(Version("3")) + "/gc.log"), "log");
  ASSERT_TRUE((*Open(""))->Prune(InPlace(), 0).ok());
  EXPECT_THAT(InOpt(), UnorderedElementsAre("app", "app-1", NameOf(Version("2")), NameOf(Version("4"))));
}

TEST_F(LinkedReleaseTest, KeepsTheSitesLinksToDataAndSettings) {
  WriteBytes(directory_ / "elsewhere/env", "the site's");
  fs::create_symlink("../../elsewhere", target_ + "/uploads");
  fs::create_symlink(directory_ / "elsewhere/env", target_ + "/conf/env");
  fs::create_symlink("/usr/share/java", target_ + "/lib");
  fs::create_symlink("version", target_ + "/inner");
  for (const char* const version : {"2", "3"}) {
    Deploy(Pack("a.tar", {{"version", version}, {"uploads/env", "a default"}, {"lib/a.jar", "new"}}));
    EXPECT_EQ(ReadBytes(target_ + "/uploads/env"), "the site's");
    EXPECT_EQ(ReadBytes(target_ + "/conf/env"), "the site's");
    EXPECT_EQ(ReadBytes(target_ + "/lib/a.jar"), "new");
    EXPECT_FALSE(fs::exists(target_ + "/inner"));
  }
  EXPECT_THAT(Stage(Pack("a.tar", {{"version", "4"}, {.path = "conf", .symlink = "uploads"}})), HasSubstr("conf/env"));
  ASSERT_TRUE((*Open(""))->Prune(InPlace(), 0).ok());
  EXPECT_EQ(ReadBytes(directory_ / "elsewhere/env"), "the site's");
}

TEST_F(LinkedReleaseTest, UnpacksNothingInWebapps) {
  mkdir((directory_ / "webapps").c_str(), 0755);
  target_ = directory_ / "webapps/shop";
  EXPECT_THAT(Stage(Version("2")), HasSubstr("would also deploy every earlier release"));
}

TEST_F(LinkedReleaseTest, DoesNotSwitchToATreeThatSomebodyRemoved) {
  const std::string before = InPlace();
  Deploy(Version("2"));
  fs::remove_all(directory_ / "opt/app-1");
  EXPECT_THAT(Switch(before), HasSubstr("or was removed"));
  EXPECT_EQ(ReadBytes(target_ + "/version"), "2");
}

TEST_F(LinkedReleaseTest, OnlyRootChoosesWhereTreesAreUnpacked) {
  Relink("../elsewhere/1");
  Deploy(Version("2"));
  EXPECT_TRUE(fs::equivalent(target_ + "/..", directory_ / "elsewhere"));
  for (const char* const path : {"", "elsewhere", "opt/app"}) chmod((directory_ / path).c_str(), 0755);
  chmod((directory_ / "opt").c_str(), 0777);
  EXPECT_THAT(Stage(Version("3")), HasSubstr("users other than root can change where the link points"));
  places_.archives_below = {directory_ / "elsewhere"};
  Deploy(Version("3"));
}

TEST_F(LinkedReleaseTest, RefusesATargetThatIsNotALinkToADirectory) {
  Relink("app-1/version");
  EXPECT_THAT(Stage(Version("2")), HasSubstr("is not a link to a directory"));
  Relink("nowhere");
  EXPECT_THAT(Stage(Version("2")), HasSubstr("is a broken link"));
  target_ = directory_ / "opt/app-1";
  EXPECT_THAT(Stage(Version("2")), HasSubstr("rename the directory"));
}

TEST_F(LinkedReleaseTest, ALinkedJarStaysBesideItsLibraries) {
  target_ = directory_ / "opt/app.jar";
  kind_ = v1::RELEASE_KIND_FILE;
  WriteBytes(directory_ / "elsewhere/app-1.jar", "one");
  chmod((directory_ / "elsewhere/app-1.jar").c_str(), 0550);
  Relink("../elsewhere/app-1.jar");
  ASSERT_TRUE(IsLinkedRelease(kind_, target_));
  WriteBytes(directory_ / "elsewhere/app-1.conf", "JAVA_OPTS=-Xmx1g");
  Deploy("between");
  Deploy("two");
  ASSERT_TRUE((*Open(""))->Prune(InPlace(), 0).ok());
  EXPECT_EQ(ReadBytes(directory_ / ("elsewhere/" + NameOf("two") + ".conf")), "JAVA_OPTS=-Xmx1g");
  EXPECT_FALSE(fs::is_symlink(directory_ / ("elsewhere/" + NameOf("between") + ".conf")));
  EXPECT_TRUE(fs::equivalent(target_, directory_ / ("elsewhere/" + NameOf("two") + ".jar")));
  EXPECT_EQ(Mode(""), 0550u);
  EXPECT_EQ(Switch(Sha256Of("one")), "");
  EXPECT_EQ(fs::read_symlink(target_).string(), "../elsewhere/app-1.jar");
}

}  // namespace
}  // namespace jettyfleet
