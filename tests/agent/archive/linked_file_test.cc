// A link to a jar.
#include "tests/agent/archive/node_fixture.h"

namespace jettyfleet {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
namespace fs = std::filesystem;

class LinkedFileTest : public testing::Test, public TestNode {
 protected:
  LinkedFileTest() {
    target_ = At("opt/app.jar");
    kind_ = v1::RELEASE_KIND_FILE;
    WriteBytes(At("opt/app-1.jar"), "one");
    Relink("app-1.jar");
  }

  static std::string NameOf(const std::string& content) { return "app-" + Sha256Of(content).substr(0, 12); }

  // Returns the contents that `java -cp 'opt/*'` would find.
  std::set<std::string> OnClassPath() const {
    std::set<std::string> contents;
    for (const std::string& path : InOpt()) {
      if (path.ends_with(".jar")) contents.insert(ReadBytes(path));
    }
    return contents;
  }
};

TEST_F(LinkedFileTest, StaysBesideItsLibraries) {
  if (!kIsRealRoot) GTEST_SKIP() << "only a link that root owns may lead to another directory";
  WriteBytes(At("srv/app-1.jar"), "one");
  chmod(At("srv/app-1.jar").c_str(), 0550);
  Relink("../srv/app-1.jar");
  WriteBytes(At("srv/app-1.conf"), "JAVA_OPTS=-Xmx1g");
  keep_ = 0;
  for (const char* const content : {"between", "later", "two"}) Deploy(content);
  EXPECT_EQ(ReadBytes(At("srv/" + NameOf("two") + ".conf")), "JAVA_OPTS=-Xmx1g");
  EXPECT_FALSE(fs::is_symlink(At("srv/" + NameOf("between") + ".conf")));
  EXPECT_TRUE(fs::equivalent(target_, At("srv/" + NameOf("two") + ".jar")));
  EXPECT_EQ(Mode(""), 0550u);
  chmod(target_.c_str(), 0500);
  EXPECT_THAT(RollBack(Sha256Of("one")), Succeeds());
  EXPECT_EQ(fs::read_symlink(target_).string(), "../srv/app-1.jar");
  EXPECT_EQ(Mode(""), 0500u);
}

TEST_F(LinkedFileTest, AWildcardFindsOnlyTheReleaseThatTheLinkNames) {
  ASSERT_THAT(Stage("two"), Succeeds());
  EXPECT_THAT(OnClassPath(), ElementsAre("one"));
  ASSERT_THAT(Switch(Sha256Of("two")), Succeeds());
  EXPECT_THAT(OnClassPath(), ElementsAre("two"));
  ASSERT_THAT(RollBack(Sha256Of("one")), Succeeds());
  EXPECT_THAT(OnClassPath(), ElementsAre("one"));
  EXPECT_EQ(fs::read_symlink(target_).string(), "app-1.jar");
  keep_ = 0;
  Deploy("three");
  EXPECT_THAT(OnClassPath(), ElementsAre("three"));
  EXPECT_FALSE(fs::exists(At("opt/" + NameOf("two") + ".jar.kept")));
}

TEST_F(LinkedFileTest, TheSitesJarKeepsItsNameIfTheUnitStartsTheLinkAlone) {
  static std::string directory;
  directory = At("opt");
  places_.read_unit = [](const std::string&) -> absl::StatusOr<UnitState> {
    return UnitState{.working_directory = directory, .exec_start = {"/usr/bin/java", "-jar", "app.jar"}};
  };
  Deploy("two");
  EXPECT_EQ(ReadBytes(At("opt/app-1.jar")), "one");
}

TEST_F(LinkedFileTest, TheSitesJarKeepsItsNameIfAnotherLinkUsesIt) {
  fs::create_symlink("app-1.jar", At("opt/batch"));
  ASSERT_THAT(Stage("two"), Succeeds());
  EXPECT_THAT(RemarksOf(Switch(Sha256Of("two"))), HasSubstr(At("opt/batch")));
  EXPECT_EQ(ReadBytes(At("opt/batch")), "one");
}

TEST_F(LinkedFileTest, AJarThatWasChangedOrIsInUseIsReportedAndNotRemoved) {
  for (const char* const content : {"two", "three", "four"}) Deploy(content);
  const std::string changed = At("opt/" + NameOf("two") + ".jar.kept");
  const std::string used = At("opt/" + NameOf("three") + ".jar.kept");
  WriteBytes(changed, "patched");
  fs::create_symlink(used, At("opt/batch"));
  keep_ = 0;
  ASSERT_THAT(Stage("five"), Succeeds());
  const v1::ActionResult switched = Switch(Sha256Of("five"));
  EXPECT_THAT(switched, Succeeds());
  EXPECT_THAT(RemarksOf(switched), testing::AllOf(HasSubstr("rm " + changed), HasSubstr(At("opt/batch"))));
  EXPECT_EQ(ReadBytes(changed), "patched");
  EXPECT_EQ(ReadBytes(used), "three");
}

TEST_F(LinkedFileTest, AJarThatHasServedOutlivesStagingAndCanStillBeRestored) {
  for (const char* const content : {"two", "three"}) Deploy(content);
  keep_ = 0;
  ASSERT_THAT(Stage("four"), Succeeds());
  EXPECT_EQ(ReadBytes(At("opt/" + NameOf("two") + ".jar.kept")), "two");
  store_.clear();
  EXPECT_THAT(RollBack(Sha256Of("two")), Succeeds());
  EXPECT_THAT(OnClassPath(), ElementsAre("two"));
}

}  // namespace
}  // namespace jettyfleet
